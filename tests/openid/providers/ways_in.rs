//! Every way in against the events that end access, on each of three nodes. `docs/reference/revocation.md` has the rules.

use Way::{
    AccessToken, ApiToken, AppPassword, Bind, Bound, OrganizationToken, OwnPage, Password, Provider,
    ProviderToken, ProxyCookie, RefreshToken, Saml, Sso,
};
use conclave_ldap::ResultCode;
use serde_json::{Value, json};
use support::browser::Browser;
use support::harness::{Account, NEW_PASSWORD, PASSWORD};
use support::hooks::{PASS, Receiver};
use support::ldap::Connection;
use support::openid::{Application, CALLBACK, code_in};
use support::themes;

use super::{Stage, click, come_back, open, person};
use crate::factors::text;
use crate::forward_auth::{Site, WIKI};

const NODES: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    ApiToken,
    AccessToken,
    /// An access token for an organization.
    OrganizationToken,
    RefreshToken,
    ProxyCookie,
    /// A new code for a browser that has signed in with the password.
    Sso,
    /// A new SAML assertion for that browser.
    Saml,
    ProviderToken,
    /// An open LDAP connection, bound with the user's password.
    Bound,
    Password,
    /// The password on an application's own sign-in page, in a new browser.
    OwnPage,
    Bind,
    AppPassword,
    Provider,
}

const ALL: &[Way] = &[
    ApiToken,
    AccessToken,
    OrganizationToken,
    RefreshToken,
    ProxyCookie,
    Sso,
    Saml,
    ProviderToken,
    Bound,
    Password,
    OwnPage,
    Bind,
    AppPassword,
    Provider,
];

/// What the user can do again after all sessions have ended.
const SIGN_INS: &[Way] = &[Password, OwnPage, Bind, AppPassword, Provider];

/// The method, the path below the account and the body of a request, and the ways in that are open afterwards.
type Event = (&'static str, &'static str, Value, Vec<Way>);

fn all_but(closed: &[Way]) -> Vec<Way> {
    ALL.iter().copied().filter(|way| !closed.contains(way)).collect()
}

/// Each history begins with a user who has used every way in. Most end with the request that undoes the first.
fn histories() -> Vec<Vec<Event>> {
    const MEMBER: &str = "/groups/STAFF/members/users/ann";
    const PROVIDER: &str = "/identity-providers/oidc";
    const IN_ACME: &str = "/organizations/acme/members/ann";
    let require_mfa =
        |required| json!({"second_factor": {"required": required, "grace_days": 0}, "confirm": true});
    let origins = |origin| json!({"proxy": {"origins": [origin]}});
    let none = || Value::Null;

    vec![
        vec![
            ("POST", "/users/ann/disable", none(), vec![]),
            ("POST", "/users/ann/enable", none(), vec![Password, OwnPage, Bind, Provider]),
        ],
        vec![("DELETE", "/users/ann", none(), vec![])],
        vec![("PUT", "/users/ann/password", json!({"new_password": NEW_PASSWORD}), vec![Provider])],
        vec![("POST", "/users/ann/recover", json!({"password": NEW_PASSWORD}), vec![])],
        vec![("DELETE", "/users/ann/sessions", none(), SIGN_INS.to_vec())],
        vec![
            ("DELETE", MEMBER, none(), vec![ApiToken, Password]),
            // The browser is still signed in, so it gets new codes and assertions.
            (
                "PUT",
                MEMBER,
                none(),
                vec![ApiToken, Sso, Saml, Password, OwnPage, Bind, AppPassword, Provider],
            ),
        ],
        vec![
            (
                "PATCH",
                "/settings",
                require_mfa(true),
                all_but(&[Bound, Password, OwnPage, Bind, AppPassword, Provider]),
            ),
            ("PATCH", "/settings", require_mfa(false), all_but(&[Bound])),
        ],
        vec![
            ("PATCH", PROVIDER, json!({"enabled": false}), all_but(&[ProviderToken, Provider])),
            ("PATCH", PROVIDER, json!({"enabled": true}), all_but(&[ProviderToken])),
        ],
        vec![
            ("DELETE", IN_ACME, none(), all_but(&[OrganizationToken])),
            ("PUT", IN_ACME, json!({}), all_but(&[OrganizationToken])),
        ],
        vec![("DELETE", "/organizations/acme", none(), all_but(&[OrganizationToken]))],
        vec![(
            "PATCH",
            PROVIDER,
            json!({"exclusive": true}),
            all_but(&[Sso, Saml, Bound, Password, OwnPage, Bind]),
        )],
        vec![
            ("PATCH", "/clients/wiki", origins("https://other.test"), all_but(&[ProxyCookie])),
            ("PATCH", "/clients/wiki", origins(WIKI), all_but(&[ProxyCookie])),
        ],
    ]
}

/// Ann with all her credentials.
struct Holder<'s> {
    stage: &'s Stage,
    api_token: String,
    access_token: String,
    organization_token: String,
    refresh_token: String,
    provider_token: String,
    app_password: String,
    dn: String,
    browser: Browser,
    site: Site<'s>,
    with_own_page: Application,
    /// One for each node.
    connections: Vec<Connection>,
}

impl Stage {
    /// Moves to a new account, in which ann may use an application of each protocol as a member of Staff. Returns the ID of
    /// that group and ann's DN.
    async fn furnish_account(&mut self) -> (String, String) {
        self.account = Account::open(&self.client).await;
        self.provider("oidc", json!({})).await;
        self.user("ann").await;
        self.api("POST", "/users/ann/identities", json!({"provider": "oidc", "subject": "sub-ann"}))
            .await
            .is(201);

        let staff = self.api("POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
        self.account.ask(&self.client, 0, "PUT", &format!("/groups/{staff}/members/users/ann")).await.is(200);

        let access = json!({"groups": ["Staff"]});
        let saml =
            json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.test/acs"], "idp_initiated": true});
        self.application = Application::of(&self.client, &self.account, json!({"access": access})).await;
        for (id, protocol, settings) in
            [("wiki", "proxy", json!({"origins": [WIKI]})), ("chat", "saml", saml)]
        {
            self.api("POST", "/clients", json!({"id": id, "name": id, "access": access, protocol: settings}))
                .await
                .is(201);
        }

        let mail = json!({"id": "mail", "name": "Mail", "access": access, "ldap": {}});
        let mail = self.api("POST", "/clients", mail).await.is(201);
        (staff, format!("uid=ann,ou=people,{}", mail.json["ldap"]["base_dn"].as_str().unwrap()))
    }

    /// One for each point, with the name of the point.
    async fn add_hooks(&self, receiver: &Receiver) {
        for point in ["registration", "sign_in", "token"] {
            self.api("PUT", &format!("/hooks/{point}"), receiver.settings(point, point, &json!({})))
                .await
                .is(201);
        }
    }

    /// Makes ann a member of Acme, and returns her access token at an application that requires an organization.
    async fn sign_in_to_acme(&self, browser: &mut Browser) -> String {
        self.api("POST", "/organizations", json!({"slug": "acme", "name": "Acme"})).await.is(201);
        self.api("PUT", "/organizations/acme/members/ann", json!({})).await.is(200);
        let settings = json!({"organizations": "required", "access": {"groups": ["Staff"]}});
        let product = Application::of(&self.client, &self.account, settings).await;

        let back = open(browser, &product.request(&[])).await.unwrap_err();
        product.redeem(1, &code_in(&back)).await.is(200).text("access_token")
    }

    /// The URL at which a new browser leaves after ann's visit to the provider.
    async fn visit_as_ann(&self) -> Option<String> {
        let mut browser = self.browser();
        let page = open(&mut browser, &self.application.request(&[])).await.unwrap();
        if !page.contains("/providers/oidc/start") {
            return None;
        }

        let url = click(&mut browser, &page, "oidc").await.unwrap_err();
        come_back(&mut browser, &self.mock.authorize(&url, person("ann"))).await.err()
    }
}

impl<'s> Holder<'s> {
    async fn sign_in_everywhere(stage: &'s Stage, dn: String) -> Self {
        let Stage { client, account, application, .. } = stage;
        let api_token = account.member(client, "ann").await.token;
        let request = client.post(1, account.at("/users/me/app-passwords")).by(&api_token);
        let app_password =
            request.json(&json!({"client": "mail", "label": "Phone"})).await.is(201).text("password");

        let mut browser = stage.browser();
        let tokens = application.redeem(0, &application.sign_in(&mut browser, "ann").await).await.is(200);
        let organization_token = stage.sign_in_to_acme(&mut browser).await;
        let mut site = Site::of_wiki(client, account);
        site.sign_in(&mut browser, "ann").await;

        let code = code_in(&stage.visit_as_ann().await.unwrap());
        let provider_token = application.redeem(2, &code).await.is(200).text("access_token");

        let mut connections = Vec::new();
        for node in &stage.nodes {
            let mut connection = Connection::to(node).await;
            assert_eq!(connection.bind(&dn, PASSWORD).await, ResultCode::SUCCESS);
            connections.push(connection);
        }

        let settings = json!({"access": {"groups": ["Staff"]}, "sign_in_url": themes::OWN_PAGE});
        let with_own_page = Application::of(client, account, settings).await;

        let (access_token, refresh_token) = (tokens.text("access_token"), tokens.text("refresh_token"));
        Self {
            stage,
            api_token,
            access_token,
            organization_token,
            refresh_token,
            provider_token,
            app_password,
            dn,
            browser,
            site,
            with_own_page,
            connections,
        }
    }

    /// Browsers choose the node themselves: each request goes to the next one.
    async fn gets_in(&mut self, way: Way, node: usize) -> bool {
        let Stage { client, account, application, nodes, .. } = self.stage;
        let binds = async |password| {
            Connection::to(&nodes[node]).await.bind(&self.dn, password).await == ResultCode::SUCCESS
        };
        let has_code =
            |url: Option<String>| url.is_some_and(|url| url.starts_with(CALLBACK) && url.contains("code="));

        match way {
            ApiToken => client.get(node, account.at("/users/me")).by(&self.api_token).await.status == 200,
            AccessToken => application.userinfo(node, &self.access_token).await.status == 200,
            OrganizationToken => application.userinfo(node, &self.organization_token).await.status == 200,
            RefreshToken => application.refresh(node, &self.refresh_token).await.status == 200,
            ProxyCookie => self.site.fetch("/").await.status == 200,
            Sso => has_code(open(&mut self.browser, &application.request(&[("prompt", "none")])).await.err()),
            Saml => {
                let page = open(&mut self.browser, &format!("/saml/{}/idp/chat/start", account.id)).await;
                page.is_ok_and(|page| page.contains("SAMLResponse"))
            }
            ProviderToken => application.userinfo(node, &self.provider_token).await.status == 200,
            Bound => self.connections[node].reads(&self.dn).await == ResultCode::SUCCESS,
            Password => {
                text(&account.sign_in(client, node, "ann", PASSWORD).await).contains("\"access_token\"")
            }
            OwnPage => has_code(self.pass_own_page().await),
            Bind => binds(PASSWORD).await,
            AppPassword => binds(&self.app_password).await,
            Provider => has_code(self.stage.visit_as_ann().await),
        }
    }

    /// The URL at which a new browser leaves.
    async fn pass_own_page(&self) -> Option<String> {
        let (Stage { client, account, .. }, mut browser) = (self.stage, self.stage.browser());
        let url = open(&mut browser, &self.with_own_page.request(&[])).await.err()?;
        let (_, handle) = url.strip_prefix(themes::OWN_PAGE)?.split_once("request=")?;

        let tokens = themes::sign_in(client, account, handle, "ann").await.json;
        let completed =
            themes::complete(client, account, handle, tokens["access_token"].as_str()?).await.is(200);
        open(&mut browser, &themes::path_of(&completed.json["continue_url"])).await.err()
    }

    /// Whether the hosted pages send the browser to the callback of the wiki's proxy.
    async fn gets_new_cookie(&mut self) -> bool {
        let start = Site::of_wiki(&self.stage.client, &self.stage.account).open("/").await.is(302);
        open(&mut self.browser, start.header("location").unwrap())
            .await
            .is_err_and(|url| url.starts_with(WIKI) && url.contains("code="))
    }

    async fn find_open_ways(&mut self, node: usize) -> Vec<Way> {
        let mut open = Vec::new();
        for way in ALL {
            if self.gets_in(*way, node).await {
                open.push(*way);
            }
        }

        // A lockout must not hide a way that is open.
        self.stage.account.ask(&self.stage.client, node, "DELETE", "/users/ann/lockout").await;
        open
    }
}

#[tokio::test]
async fn each_event_closes_its_ways_in_on_all_nodes_at_once() {
    run_histories(false).await;
}

#[tokio::test]
async fn hooks_that_always_continue_change_nothing() {
    run_histories(true).await;
}

/// hydra#3244, zitadel#11095. What was issued before stays valid, and the API's own sign-in belongs to no application.
#[tokio::test]
async fn a_denying_hook_closes_every_new_way_in_on_all_nodes() {
    const ISSUED: [Way; 6] = [ApiToken, AccessToken, OrganizationToken, ProxyCookie, ProviderToken, Bound];
    let (mut stage, receiver) = (Stage::new(3).await, Receiver::open());
    let (_, dn) = stage.furnish_account().await;
    let mut ann = Holder::sign_in_everywhere(&stage, dn).await;
    stage.add_hooks(&receiver).await;

    receiver.deny("sign_in", "No.");
    for node in 0..NODES {
        let open = ann.find_open_ways(node).await;
        assert!(
            ALL.iter()
                .all(|way| open.contains(way)
                    == (ISSUED.contains(way) || [RefreshToken, Password].contains(way))),
            "{open:?}"
        );
    }
    assert!(!ann.gets_new_cookie().await);

    receiver.respond_raw("sign_in", PASS);
    assert!(ann.gets_new_cookie().await);
    receiver.deny("token", "No.");
    for node in 0..NODES {
        let code = code_in(&open(&mut ann.browser, &stage.application.request(&[])).await.unwrap_err());
        stage.application.redeem(node, &code).await.is(400);
        assert!(
            !ann.gets_in(Saml, node).await
                && !ann.gets_in(RefreshToken, node).await
                && !ann.gets_new_cookie().await
        );
    }
}

async fn run_histories(has_hooks: bool) {
    let mut stage = Stage::new(3).await;
    let mut surprises = Vec::new();

    for history in histories() {
        let (staff, dn) = stage.furnish_account().await;
        if has_hooks {
            stage.add_hooks(&Receiver::open()).await;
        }
        let mut ann = Holder::sign_in_everywhere(&stage, dn).await;
        assert_eq!(ann.find_open_ways(0).await, ALL);

        for (method, path, body, expected) in history {
            let request = stage.account.ask(&stage.client, 0, method, &path.replace("STAFF", &staff));
            let done = if body.is_null() { request.await } else { request.json(&body).await };
            assert!(done.status < 300, "{method} {path}: {done:?}");

            // The node that has taken the request is asked last.
            for node in (0..NODES).rev() {
                let open = ann.find_open_ways(node).await;
                if open != expected {
                    surprises
                        .push(format!("{method} {path} {body}, node {node}: {open:?}, not {expected:?}"));
                }
            }
        }
    }
    assert!(surprises.is_empty(), "{surprises:#?}");
}
