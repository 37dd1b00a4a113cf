//! A browser without JavaScript, which keeps cookies and posts forms.

use std::collections::BTreeMap;

use conclave::http::query::encode;

use crate::client::{Ask, Client, Reply};
use crate::harness::{OPENID_BASE, World};

/// A person's browser: it keeps cookies, and comes to the next node with each request.
pub struct Browser {
    pub client: Client,
    pub cookies: BTreeMap<String, String>,
    pub asked: usize,
    /// What a proxy in front of the nodes reports.
    pub address: Option<&'static str>,
    /// The header `Sec-Fetch-Site`.
    pub site: Option<&'static str>,
}

impl Browser {
    pub fn new(client: &Client) -> Self {
        Self { client: client.clone(), cookies: BTreeMap::new(), asked: 0, address: None, site: None }
    }

    /// The cookies that it sends.
    pub fn cookies(&self) -> String {
        let pairs = self.cookies.iter().map(|(name, value)| format!("{name}={value}"));
        pairs.collect::<Vec<_>>().join("; ")
    }

    pub async fn send(&mut self, method: &str, path: &str, form: &[(&str, &str)]) -> Reply {
        self.asked += 1;
        // Without a session, the sign-in page is a bounded read. Tests expect the settings that they have just changed.
        if self.client.is_shared && method == "GET" {
            World::view(self.asked).await;
        }

        let mut ask = self.client.ask(self.asked, method, path).header("cookie", &self.cookies());
        if let Some(address) = self.address {
            ask = ask.header("x-forwarded-for", address);
        }
        if let Some(site) = self.site {
            ask = ask.header("sec-fetch-site", site);
        }
        if method == "POST" {
            ask = posted(ask, form).header("origin", OPENID_BASE);
        }
        let reply = ask.await;
        for cookie in reply.headers.get_all("set-cookie") {
            let (name, rest) = cookie.to_str().unwrap().split_once('=').unwrap();
            self.cookies.insert(name.to_owned(), rest.split(';').next().unwrap().to_owned());
        }
        reply
    }

    /// Follows redirects until a page comes, or the application is next: then its address.
    pub async fn go(&mut self, method: &str, path: &str, form: &[(&str, &str)]) -> Result<String, String> {
        let mut reply = self.send(method, path, form).await;
        while let Some(location) = reply.header("location").map(str::to_owned) {
            let Some(path) = location.strip_prefix(OPENID_BASE) else { return Err(location) };
            reply = self.send("GET", path, &[]).await;
        }
        Ok(String::from_utf8(reply.is(200).body.to_vec()).unwrap())
    }
}

pub fn posted(ask: Ask, form: &[(&str, &str)]) -> Ask {
    ask.header("content-type", "application/x-www-form-urlencoded").body(encode(form))
}

/// The hidden fields of a form.
pub fn hidden(page: &str) -> Vec<(String, String)> {
    let between = |text: &str, start: &str| {
        text.split_once(start).and_then(|(_, rest)| rest.split_once('"')).unwrap().0.replace("&#38;", "&")
    };
    // The form in the foot chooses another language.
    let page = page.split("</form>").next().unwrap();
    let fields = page.split("<input type=\"hidden\"").skip(1);
    fields.map(|field| (between(field, "name=\""), between(field, "value=\""))).collect()
}
