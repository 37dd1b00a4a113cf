//! The SAML identity provider. The application is the service provider of `conclave-saml`, which verifies each response, and each
//! request of a browser goes to the next node.

mod keys;
mod logout;
mod requests;
mod settings;
mod sign_in;

use conclave::app::Request;
use conclave::clock::{Clock, SystemClock};
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave_saml::metadata::IdentityProvider;
use conclave_saml::sp::{Assertion, Outcome};
use conclave_saml::testing::{self, TestSp};
use conclave_saml::{Kind, Time};
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::{Client, Reply};
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, World, eventually};
use support::openid::set_address;

use crate::factors::{all_between, text};
use crate::pages::filled;

/// An account in which ann is in the group Staff.
struct Company {
    client: Client,
    account: Account,
    ann: String,
    staff: String,
}

/// An application that admits Staff, and what it knows about the identity provider.
struct Service {
    id: &'static str,
    sp: TestSp,
    idp: IdentityProvider,
}

/// The form that a page posts to an application.
#[derive(Debug)]
struct Posted {
    to: String,
    message: String,
    relay_state: Option<String>,
}

impl Company {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        set_address(&world, &account).await;
        Self::of(&world, account).await
    }

    /// On a node of its own, which may send requests to this machine.
    async fn with_outbound() -> (Own, Self) {
        let cluster = Own::start(1, "outbound_allow = ['127.0.0.1']\n").await;
        let request = Request::once(tokio::time::Instant::now() + TEST_TIMEOUT, Origin::default());
        let base = Base::new(Label::parse(OPENID_BASE).unwrap());
        cluster.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();
        let company = Self::of(&cluster, Account::open(&cluster).await).await;
        (cluster, company)
    }

    async fn of(client: &Client, account: Account) -> Self {
        let ann = json!({
            "name": "ann", "email": "ann@stories.test", "first_name": "Änne", "last_name": "<Berg> & Co", "password": PASSWORD,
        });
        let ann = account.send(client, 0, "POST", "/users", ann).await.is(201).text("id");
        let mut company = Self { client: client.clone(), account, ann, staff: String::new() };
        company.staff = company.group_of_ann("Staff").await;
        company
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    async fn ask(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.client, 0, method, path).await
    }

    async fn group_of_ann(&self, name: &str) -> String {
        let id = self.send("POST", "/groups", json!({"name": name})).await.is(201).text("id");
        self.ask("PUT", &format!("/groups/{id}/members/users/{}", self.ann)).await.is(200);
        id
    }

    /// An application without a key.
    async fn service(&self, id: &'static str, saml: Value) -> Service {
        self.register(id, TestSp::new(&format!("https://{id}.stories.test")), saml).await
    }

    /// An application with the key `testing::key(0)`.
    async fn signing_service(&self, id: &'static str, saml: Value) -> Service {
        let sp = TestSp {
            key: Some(testing::key(0).clone()),
            ..TestSp::new(&format!("https://{id}.stories.test"))
        };
        self.register(id, sp, saml).await
    }

    async fn register(&self, id: &'static str, sp: TestSp, mut saml: Value) -> Service {
        saml["metadata"] = sp.metadata().to_xml().into();
        let client = json!({"id": id, "name": id, "access": {"groups": ["Staff"]}, "saml": saml});
        self.send("POST", "/clients", client).await.is(201);
        Service { id, sp, idp: self.metadata(id).await }
    }

    async fn metadata(&self, id: &str) -> IdentityProvider {
        let reply = self.client.get(1, format!("/saml/{}/idp/{id}/metadata", self.account.id)).await.is(200);
        assert_eq!(reply.header("content-type"), Some("application/samlmetadata+xml"));
        IdentityProvider::read(&reply.body).unwrap()
    }

    async fn change(&self, service: &Service, saml: Value) -> Reply {
        self.send("PATCH", &format!("/clients/{}", service.id), json!({"saml": saml})).await
    }

    fn page(&self, name: &str) -> String {
        format!("/oidc/{}/{name}", self.account.id)
    }

    /// Sends the sign-in form of a page as ann, and returns the next page.
    async fn enter_password(&self, browser: &mut Browser, page: &str) -> Reply {
        assert!(is_sign_in(page), "{page}");
        let fields = hidden(page);
        follow(
            browser,
            "POST",
            &self.page("sign-in"),
            &filled(&fields, &[("login", "ann"), ("password", PASSWORD)]),
        )
        .await
    }

    /// A browser in which ann has signed in to the application, and its assertion.
    async fn signed_in(&self, service: &Service) -> (Browser, Assertion) {
        let mut browser = Browser::new(&self.client);
        let form = open(&mut browser, &service.request("", "")).await;
        let assertion = service.assertion(&text(&self.enter_password(&mut browser, &form).await));
        (browser, assertion)
    }

    /// Waits for a recorded rejection that has all these parts.
    async fn rejection(&self, parts: &[&str]) {
        eventually(&format!("a rejection with {parts:?}"), async || {
            let records =
                self.ask("GET", "/audit?trail=checks&action=client.refuse-saml&limit=200").await.is(200);
            let is_meant =
                |record: &Value| parts.iter().all(|part| record["detail"].as_str().unwrap().contains(part));
            records.items().iter().any(is_meant).then_some(())
        })
        .await;
    }
}

impl Service {
    fn endpoint(&self, name: &str) -> String {
        format!("{}/{name}", self.idp.entity_id)
    }

    fn request_xml(&self, attributes: &str, children: &str) -> String {
        self.sp.authn_request("_request", &self.endpoint("sso"), now(), attributes, children)
    }

    /// The URL of a request, signed if the application has a key.
    fn request(&self, attributes: &str, children: &str) -> String {
        self.redirect(Kind::Request, &self.request_xml(attributes, children), "sso", None)
    }

    fn redirect(&self, kind: Kind, xml: &str, endpoint: &str, relay_state: Option<&str>) -> String {
        testing::redirect(kind, xml, &self.endpoint(endpoint), relay_state, self.sp.key.as_ref())
    }

    #[track_caller]
    fn outcome(&self, page: &str) -> Outcome {
        let form = Posted::in_page(page);
        assert_eq!(form.to, self.sp.acs_url);
        self.sp.read_response(&form.message, &self.idp, now()).unwrap()
    }

    #[track_caller]
    fn assertion(&self, page: &str) -> Assertion {
        let Outcome::Success(assertion) = self.outcome(page) else { panic!("no assertion in {page}") };
        assertion
    }

    /// The status of a signed error response.
    #[track_caller]
    fn failure(&self, page: &str) -> String {
        let Outcome::Failure { status, is_signed: true } = self.outcome(page) else {
            panic!("no error in {page}")
        };
        status.name().to_owned()
    }
}

impl Posted {
    #[track_caller]
    fn in_page(page: &str) -> Self {
        let fields = hidden(page);
        let field =
            |name: &str| fields.iter().find(|(own, _)| own == name).map(|(_, value)| unescaped(value));
        let message = field("SAMLResponse").or_else(|| field("SAMLRequest"));
        Self {
            message: message.unwrap_or_else(|| panic!("no SAML message in {page}")),
            to: unescaped(all_between(page, "method=\"post\" action=\"", "\"")[0]),
            relay_state: field("RelayState"),
        }
    }

    fn xml(&self) -> String {
        testing::from_field(Kind::Response, &self.message).unverified_xml().to_owned()
    }
}

fn now() -> Time {
    Time(SystemClock.now().0)
}

fn unescaped(html: &str) -> String {
    [("&#34;", "\""), ("&#39;", "'"), ("&#60;", "<"), ("&#62;", ">"), ("&#38;", "&")]
        .into_iter()
        .fold(html.to_owned(), |text, (entity, character)| text.replace(entity, character))
}

fn path_of(url: &str) -> &str {
    url.strip_prefix(OPENID_BASE).unwrap_or(url)
}

/// Follows our own redirects, and returns the last response, whatever its status.
async fn follow(browser: &mut Browser, method: &str, url: &str, form: &[(&str, &str)]) -> Reply {
    let mut reply = browser.send(method, path_of(url), form).await;
    while let Some(path) =
        reply.header("location").and_then(|url| url.strip_prefix(OPENID_BASE)).map(str::to_owned)
    {
        reply = browser.send("GET", &path, &[]).await;
    }
    reply
}

/// The page that a URL leads to.
async fn open(browser: &mut Browser, url: &str) -> String {
    text(&follow(browser, "GET", url, &[]).await.is(200))
}

fn is_sign_in(page: &str) -> bool {
    page.contains("name=\"password\"")
}
