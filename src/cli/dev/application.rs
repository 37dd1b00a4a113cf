//! The demo application: a client of the development cluster, and a page where users sign in with it.
//!
//! The page uses the nodes in turn, like an application behind a load balancer: one shows the sign-in, the next redeems the code.
//! It skips a node that is down.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use askama::Template;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use warp::http::header::{CACHE_CONTROL, CONTENT_TYPE, COOKIE, HOST, HeaderValue, LOCATION, SET_COOKIE};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;
use warp::{Filter, Reply};

use super::inbox::Inbox;
use super::parsed_mail::ParsedMail;
use super::{good, random_password};
use crate::ask::{Answer, ask_as, ask_by_form, ask_until_served};
use crate::domain::openid::cli_client;
use crate::http::json::set;
use crate::http::query::{decode, encode};
use crate::secret::Secret;

/// The data that a library needs to sign users in.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Application {
    pub(super) account: String,
    pub(super) client: String,
    secret: String,
    /// Whether its users can switch between their organizations.
    #[serde(default)]
    has_organizations: bool,
}

/// The default callback paths of libraries.
const CALLBACKS: [&str; 9] = [
    "/callback",
    "/api/auth/callback/conclave",
    "/auth/callback",
    "/oauth/callback",
    "/oauth2/callback",
    "/oidc/callback",
    "/oidc/callback/",
    "/signin-oidc",
    "/login/oauth2/code/conclave",
];

const FILE: &str = "application.json";

impl Application {
    /// Loads the client of an earlier start.
    pub(super) fn load(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(folder.join(FILE)).ok()?).ok()
    }

    /// Creates the client as this administrator, and saves its data. Also creates the client of `conclave login`.
    pub(super) async fn create(
        node: SocketAddr,
        folder: &Path,
        account: &str,
        login: &str,
        password: &Secret<String>,
        has_organizations: bool,
    ) -> io::Result<Self> {
        let body = json!({ "login": login, "password": password.expose() }).to_string();
        let path = format!("/v1/accounts/{account}/sign-in");
        let signed_in = good(&ask_until_served(node, "POST", &path, None, Some(&body)).await?)?;
        let token = Secret::new(text(&signed_in, "access_token"));
        let uris =
            CALLBACKS.map(|path| ["localhost", "127.0.0.1"].map(|host| format!("http://{host}{path}")));
        // Links back to an application lead to the origin of its first redirect URI.
        let own = node
            .port()
            .checked_add(super::DEMO_ABOVE)
            .map(|port| format!("http://localhost:{port}/callback"));
        let uris: Vec<_> = own.into_iter().chain(uris.concat()).collect();
        let mut body = json!({
            "id": "demo", "name": "Demo application", "redirect_uris": uris,
            "logout_uris": ["http://localhost/", "http://127.0.0.1/"],
        });
        if has_organizations {
            set(&mut body, "organizations", "optional");
            set(&mut body, "organization_sign_up", true);
            // Its tokens may list the organizations of their own user.
            set(&mut body, "api_access", json!({"user": []}));
        }
        let path = format!("/v1/accounts/{account}/clients");
        let made =
            good(&ask_until_served(node, "POST", &path, Some(&token), Some(&body.to_string())).await?)?;
        let cli = json!({
            "id": cli_client::ID, "name": cli_client::NAME, "type": "public", "groups_claim": "groups",
            "grant_types": ["refresh_token", "device_code"], "api_access": {"user": ["*"]},
        });
        // The response is 409 if the setup has created it.
        ask_until_served(node, "POST", &path, Some(&token), Some(&cli.to_string())).await?;
        let (client, secret) = (text(&made, "id"), text(&made, "client_secret"));
        let application = Self { account: account.to_owned(), client, secret, has_organizations };
        let mut file =
            OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(folder.join(FILE))?;
        file.write_all(serde_json::to_string(&application)?.as_bytes())?;
        Ok(application)
    }

    /// The settings for a library, one per line.
    pub(super) fn settings(&self, issuers: &str) -> [(&'static str, String); 4] {
        [
            ("issuer", format!("{issuers}/oidc/{}", self.account)),
            ("client id", self.client.clone()),
            ("client secret", self.secret.clone()),
            ("redirect URI", "http://localhost:PORT/callback (any port)".to_owned()),
        ]
    }
}

/// The page, and the users who are signed in to it.
struct Site {
    application: Application,
    issuers: String,
    nodes: Vec<SocketAddr>,
    /// `None` if the cluster sends its emails to another server.
    inbox: Option<Arc<Inbox>>,
    /// Required to read the emails if other machines may reach the page: a password reset takes over any user.
    inbox_key: Option<Secret<String>>,
    visitors: Mutex<BTreeMap<String, Visitor>>,
}

#[derive(Clone, Default)]
struct Visitor {
    verifier: String,
    /// Empty until the user has signed in.
    id_token: String,
    /// The claims of the ID token.
    claims: Vec<(String, String)>,
    userinfo: Vec<(String, String)>,
    /// The slug and the name of each organization of the user.
    organizations: Vec<(String, String)>,
}

impl Visitor {
    fn name(&self) -> &str {
        let names = ["name", "preferred_username", "email", "sub"];
        names.into_iter().find_map(|name| self.claim(name)).unwrap_or_default()
    }

    fn claim(&self, wanted: &str) -> Option<&str> {
        self.userinfo.iter().find(|(claim, _)| claim == wanted).map(|(_, value)| value.as_str())
    }

    fn is_in(&self, slug: &str) -> bool {
        self.claim("org_name") == Some(slug)
    }
}

/// The console's style sheet, and a rule for the frame that shows an email.
const STYLE: &str = concat!(
    include_str!("../../api/ui/base.css"),
    include_str!("../../console/pages/ui.css"),
    "iframe { display: block; width: 100%; height: 640px; border: 0; border-top: 1px solid var(--border) }"
);
/// The end of a page, with the icons.
const END: &str = concat!("<div hidden>", include_str!("../../api/ui/icons.svg"), "</div></body>");

const VISITOR_COOKIE: &str = "demo";
const INBOX_COOKIE: &str = "demo_inbox";

/// More visitors than a development cluster has. Beyond this number, all of them must sign in again.
const MAX_VISITORS: usize = 1_000;

#[derive(Template)]
#[template(path = "application.html", config = "dev/pages/askama.toml")]
struct Page<'p> {
    error: Option<&'p str>,
    visitor: Visitor,
    settings: Vec<(&'static str, String)>,
    /// The pages of the organization that the user has signed in to.
    organization_url: Option<String>,
    has_inbox: bool,
}

#[derive(Template)]
#[template(path = "mails.html", config = "dev/pages/askama.toml")]
struct Mails {
    mails: Vec<(u64, ParsedMail)>,
}

#[derive(Template)]
#[template(path = "locked_inbox.html", config = "dev/pages/askama.toml")]
struct LockedInbox;

#[derive(Template)]
#[template(path = "mail.html", config = "dev/pages/askama.toml")]
struct Mail {
    mail: ParsedMail,
}

/// Serves the page until the future is dropped.
pub(super) async fn serve(
    listener: TcpListener,
    application: Application,
    issuers: String,
    nodes: Vec<SocketAddr>,
    inbox: Option<Arc<Inbox>>,
    inbox_key: Option<Secret<String>>,
) {
    let site = Arc::new(Site { application, issuers, nodes, inbox, inbox_key, visitors: Mutex::default() });
    let query = warp::query::raw().or(warp::any().map(String::new)).unify();
    let routes = warp::get().and(warp::path::full()).and(query).and(warp::header::headers_cloned()).then(
        move |path: warp::path::FullPath, query: String, headers: HeaderMap| {
            let site = Arc::clone(&site);
            async move { site.answer(path.as_str(), &query, &headers).await }
        },
    );
    warp::serve(routes).incoming(listener).run().await;
}

impl Site {
    async fn answer(&self, path: &str, query: &str, headers: &HeaderMap) -> Response {
        // A page of another site can make a browser send requests to this port, but only with its own host name.
        let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
        if !["localhost", "127.0.0.1"].iter().any(|own| host.split(':').next() == Some(own)) {
            return StatusCode::MISDIRECTED_REQUEST.into_response();
        }

        // The browser must return to the host that has its cookie.
        let own = format!("http://{host}");
        let visitor = read_cookie(headers, VISITOR_COOKIE);
        let known = visitor.as_ref().and_then(|id| self.visitors().get(id).cloned());
        let is_signed_in = known.as_ref().is_some_and(|known| !known.id_token.is_empty());

        match path {
            "/" => self.show(known, None),
            "/ui.css" => {
                let mut response = Response::new(STYLE.into());
                response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/css"));
                response
            }
            "/sign-in" => self.sign_in(&own, query, visitor.zip(known).filter(|_| !is_signed_in)),
            // From a second tab, or after the Back button.
            "/callback" if is_signed_in => redirect("/"),
            "/callback" => match self.callback(&own, query, visitor).await {
                Ok(id) => with_cookie(redirect("/"), VISITOR_COOKIE, &id),
                Err(error) => self.show(None, Some(&error)),
            },
            "/sign-out" => {
                let known = visitor.and_then(|id| self.visitors().remove(&id)).unwrap_or_default();
                let back = format!("{own}/");
                let parameters = [
                    ("id_token_hint", known.id_token.as_str()),
                    ("client_id", &self.application.client),
                    ("post_logout_redirect_uri", &back),
                ];
                redirect(&format!("{}/logout?{}", self.issuer(), encode(&parameters)))
            }
            _ => self.mails(path, query, headers).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response()),
        }
    }

    /// Returns the list of emails, or one of them.
    fn mails(&self, path: &str, query: &str, headers: &HeaderMap) -> Option<Response> {
        let (inbox, rest) = (self.inbox.as_ref()?, path.strip_prefix("/mails")?);
        if let Some(key) = self.inbox_key.as_ref().map(Secret::expose) {
            let is_key = |given: &str| verify_slices_are_equal(given.as_bytes(), key.as_bytes()).is_ok();
            if query.strip_prefix("key=").is_some_and(is_key) {
                return Some(with_cookie(redirect("/mails"), INBOX_COOKIE, key));
            }
            if !read_cookie(headers, INBOX_COOKIE).is_some_and(|given| is_key(&given)) {
                return Some(page(StatusCode::FORBIDDEN, &LockedInbox));
            }
        }

        if rest.is_empty() {
            return Some(page(StatusCode::OK, &Mails { mails: inbox.list() }));
        }
        let mail = inbox.find(rest.strip_prefix('/')?.parse().ok()?)?;
        Some(page(StatusCode::OK, &Mail { mail }))
    }

    fn visitors(&self) -> std::sync::MutexGuard<'_, BTreeMap<String, Visitor>> {
        self.visitors.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn issuer(&self) -> String {
        format!("{}/oidc/{}", self.issuers, self.application.account)
    }

    fn show(&self, visitor: Option<Visitor>, error: Option<&str>) -> Response {
        let values = self.application.settings(&self.issuers).map(|(_, value)| value);
        let settings =
            ["Issuer", "Client ID", "Client secret", "Redirect URI"].into_iter().zip(values).collect();
        let status = if error.is_some() { StatusCode::BAD_REQUEST } else { StatusCode::OK };

        let visitor = visitor.unwrap_or_default();
        let Application { account, client, .. } = &self.application;
        let organization_url = visitor
            .claim("org_name")
            .map(|slug| format!("{}/me/{account}/organizations/{slug}?client_id={client}", self.issuers));
        page(status, &Page { error, visitor, settings, organization_url, has_inbox: self.inbox.is_some() })
    }

    /// Redirects the browser to the cluster, with the state that it must return. A browser has one cookie, so a second
    /// tab joins the `pending` sign-in. To switch the organization, `query` names one.
    fn sign_in(&self, own: &str, query: &str, pending: Option<(String, Visitor)>) -> Response {
        let (Ok(state), Ok(verifier)) = (random_password(), random_password()) else {
            return StatusCode::INTERNAL_SERVER_ERROR.into_response();
        };
        // A verifier has at least 43 characters (RFC 7636, section 4.1).
        let new = (state.expose().clone(), verifier.expose().repeat(2));
        let (state, verifier) = pending.map_or(new, |(state, visitor)| (state, visitor.verifier));

        let challenge = URL_SAFE_NO_PAD.encode(digest::digest(&digest::SHA256, verifier.as_bytes()));
        let back = format!("{own}/callback");
        let api_scope = if self.application.has_organizations { " conclave" } else { "" };
        let scope = format!("openid profile email roles{api_scope}");
        let organization = query.strip_prefix("organization=").and_then(|slug| decode(slug, true));
        let mut parameters = vec![
            ("response_type", "code"),
            ("client_id", &self.application.client),
            ("redirect_uri", &back),
            ("scope", &scope),
            ("state", &state),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ];
        parameters.extend(organization.as_deref().map(|slug| ("organization", slug)));
        let to = format!("{}/authorize?{}", self.issuer(), encode(&parameters));
        let mut visitors = self.visitors();
        if visitors.len() >= MAX_VISITORS {
            visitors.clear();
        }
        visitors.insert(state.clone(), Visitor { verifier, ..Visitor::default() });
        with_cookie(redirect(&to), VISITOR_COOKIE, &state)
    }

    /// Redeems the code from the browser, and requests the claims of its user.
    async fn callback(&self, own: &str, query: &str, visitor: Option<String>) -> Result<String, String> {
        let given: BTreeMap<String, String> = query
            .split('&')
            .filter_map(|pair| pair.split_once('='))
            .map(|(name, value)| (name.to_owned(), decode(value, true).unwrap_or_default()))
            .collect();
        let of = |name: &str| given.get(name).map_or_default(String::as_str);
        if !of("error").is_empty() {
            return Err(format!("{}: {}", of("error"), of("error_description")));
        }
        let state = visitor.filter(|state| state == of("state"));
        let state = state.ok_or("This sign-in did not begin in this browser.")?;
        let known = self.visitors().get(&state).cloned().ok_or("This sign-in has expired.")?;
        let back = format!("{own}/callback");
        let form = encode(&[
            ("grant_type", "authorization_code"),
            ("code", of("code")),
            ("redirect_uri", &back),
            ("code_verifier", &known.verifier),
            ("client_id", &self.application.client),
            ("client_secret", &self.application.secret),
        ]);
        let path = format!("/oidc/{}/token", self.application.account);
        let tokens = self.call_nodes(1, |node| ask_by_form(node, &path, &form)).await?;

        let token = Secret::new(text(&tokens, "access_token"));
        let path = format!("/oidc/{}/userinfo", self.application.account);
        let userinfo = self.call_nodes(2, |node| ask_as(node, "GET", &path, Some(&token), None)).await?;
        let userinfo = members(&userinfo);

        let id_token = text(&tokens, "id_token");
        let claims = members(&payload(&id_token).ok_or("The token response has no valid ID token.")?);
        let organizations = self.list_organizations(&token).await;
        let visitor = Visitor { verifier: String::new(), id_token, claims, userinfo, organizations };
        // The state was in URLs, so it is no longer a secret.
        let id = random_password().map_err(|error| error.to_string())?.expose().clone();
        let mut visitors = self.visitors();
        visitors.remove(&state);
        visitors.insert(id.clone(), visitor);
        Ok(id)
    }

    /// Empty if the API denies the token, as after a sign-in through an organization's own provider.
    async fn list_organizations(&self, token: &Secret<String>) -> Vec<(String, String)> {
        if !self.application.has_organizations {
            return Vec::new();
        }

        let path = format!("/v1/accounts/{}/users/me/organizations", self.application.account);
        let list = self.call_nodes(0, |node| ask_as(node, "GET", &path, Some(token), None)).await;
        let list = list.unwrap_or_default();
        let items = list.get("items").and_then(Value::as_array).into_iter().flatten();
        items.map(|one| (text(one, "slug"), text(one, "name"))).collect()
    }

    /// Sends a request to one node after the other, from the index `first` on, until one is available.
    async fn call_nodes<F>(&self, first: usize, send: impl Fn(SocketAddr) -> F) -> Result<Value, String>
    where
        F: Future<Output = io::Result<Answer>>,
    {
        for node in self.nodes.iter().cycle().skip(first).take(self.nodes.len()) {
            if let Ok(response) = send(*node).await
                && response.status != 503
            {
                return good(&response).map_err(|error| error.to_string());
            }
        }
        Err("No node is available. The cluster needs more than half of its nodes.".to_owned())
    }
}

/// The claims of an ID token. It came straight from the token endpoint of a local node, so the demo does not verify it.
fn payload(id_token: &str) -> Option<Value> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(id_token.split('.').nth(1)?).ok()?).ok()
}

/// The members of a JSON object, as text.
fn members(object: &Value) -> Vec<(String, String)> {
    let shown = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    object.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), shown(value))).collect()
}

fn read_cookie(headers: &HeaderMap, wanted: &str) -> Option<String> {
    let cookies = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = cookies.flat_map(|text| text.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| *name == wanted).map(|(_, value)| value.to_owned())
}

fn with_cookie(mut response: Response, name: &str, value: &str) -> Response {
    if let Ok(cookie) = HeaderValue::from_str(&format!("{name}={value}; Path=/; HttpOnly; SameSite=Lax")) {
        response.headers_mut().insert(SET_COOKIE, cookie);
    }
    response
}

fn page(status: StatusCode, page: &impl Template) -> Response {
    let mut response = Response::new(page.render().unwrap_or_default().replace("</body>", END).into());
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn redirect(to: &str) -> Response {
    let mut response = StatusCode::SEE_OTHER.into_response();
    if let Ok(to) = HeaderValue::from_bytes(to.as_bytes()) {
        response.headers_mut().insert(LOCATION, to);
    }
    response
}

fn text(value: &Value, member: &str) -> String {
    value.get(member).and_then(Value::as_str).unwrap_or_default().to_owned()
}
