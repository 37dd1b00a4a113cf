//! A browser tab without JavaScript: it follows redirects, fills in forms and presses the main button.

use support::browser::{Browser, hidden};
use support::client::Client;
use support::harness::OPENID_BASE;

use super::text;

pub(crate) struct Tab {
    pub(crate) browser: Browser,
    /// A path of the cluster, or the URL of an application.
    pub(crate) url: String,
    pub(crate) status: u16,
    pub(crate) page: String,
}

impl Tab {
    pub(crate) fn new(client: &Client) -> Self {
        Self { browser: Browser::new(client), url: String::new(), status: 0, page: String::new() }
    }

    pub(crate) async fn open(&mut self, url: &str) -> &mut Self {
        self.go("GET", url, &[]).await
    }

    /// Sends the first form of the page with these values.
    pub(crate) async fn submit(&mut self, typed: &[(&str, &str)]) -> &mut Self {
        let action = self.attribute_after("<form method=\"post\" action=\"");
        self.submit_to(&action, typed).await
    }

    pub(crate) async fn submit_to(&mut self, action: &str, typed: &[(&str, &str)]) -> &mut Self {
        let fields = hidden(&self.page);
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let path = format!("{}/{action}", self.url.split('?').next().unwrap().rsplit_once('/').unwrap().0);
        self.go("POST", &path, &fields.chain(typed.iter().copied()).collect::<Vec<_>>()).await
    }

    /// Follows the link with this text.
    pub(crate) async fn follow(&mut self, label: &str) -> &mut Self {
        let (before, _) =
            self.page.split_once(&format!("\">{label}</a>")).unwrap_or_else(|| panic!("{}", self.page));
        let url = before.rsplit_once("href=\"").unwrap().1.replace("&#38;", "&");
        self.open(&url).await
    }

    /// The URL of the main button.
    pub(crate) fn way_on(&self) -> String {
        self.attribute_after("<a class=\"button primary\" href=\"")
    }

    pub(crate) async fn go_on(&mut self) -> &mut Self {
        self.open(&self.way_on()).await
    }

    #[track_caller]
    pub(crate) fn says(&mut self, words: &str) -> &mut Self {
        assert!(self.page.contains(words), "no {words:?} at {}: {}", self.url, self.page);
        self
    }

    #[track_caller]
    fn attribute_after(&self, start: &str) -> String {
        let (_, rest) = self.page.split_once(start).unwrap_or_else(|| panic!("{}: {}", self.url, self.page));
        rest.split('"').next().unwrap().replace("&#38;", "&")
    }

    pub(crate) async fn go(&mut self, mut method: &str, url: &str, form: &[(&str, &str)]) -> &mut Self {
        let mut url = url.to_owned();
        loop {
            url.strip_prefix(OPENID_BASE).unwrap_or(&url).clone_into(&mut self.url);
            if !self.url.starts_with('/') {
                self.page.clear();
                return self;
            }
            let reply = self.browser.send(method, &self.url, form).await;
            let Some(next) = reply.header("location") else {
                (self.status, self.page) = (reply.status, text(&reply));
                return self;
            };
            (method, url) = ("GET", next.to_owned());
        }
    }
}
