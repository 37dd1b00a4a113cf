//! Sign-in through the provider of an organization, whose session is good for that organization alone.

mod native_api;

use conclave::dev::ParsedMail;
use conclave::http::query::encode;
use conclave_saml::testing::{self, TestIdp, TestSignIn};
use conclave_saml::{Attribute, Form, Kind, Time};
use serde_json::{Value, json};
use support::harness::sending::send_mails_to;
use support::harness::{Account, OPENID_BASE, PASSWORD, eventually};
use support::mailbox::Mailbox;
use support::openid::Application;
use support::organizations::tokens_in;
use support::phone::Phone;
use support::tokens::claims;

use super::mock::parameters;
use super::{REFUSED, Stage, person, with};
use crate::factors::all_between;
use crate::mails::tab::Tab;
use crate::organizations::{CHOOSE, Product, required};

const BUTTON: &str = "Continue with Mock oidc";
const FORM: &str = "Email or username";

/// Acme has verified `acme.test`, and has the mock as its provider.
struct Customer {
    stage: Stage,
    product: Product,
}

impl Customer {
    async fn new(settings: Value) -> Self {
        let stage = Stage::new(1).await;
        let product = Product::of(&stage.client, Account::open(&stage.client).await, settings).await;
        product.send("POST", "/organizations/acme/domains", json!({"domain": "acme.test"})).await.is(201);
        let verify = "/organizations/acme/domains/acme.test/verify";
        product.send("POST", verify, json!({"skip_dns": true})).await.is(200);

        let provider = with(stage.mock.settings("oidc"), json!({"create": true}));
        product.send("POST", "/organizations/acme/identity-providers", provider).await.is(201);
        Self { stage, product }
    }

    /// Signs in at the provider to which the browser has left.
    async fn answer<'t>(&self, tab: &'t mut Tab, claims: Value) -> &'t mut Tab {
        assert!(tab.page.is_empty(), "{}: {}", tab.url, tab.page);
        let back = self.stage.mock.authorize(&tab.url, claims);
        let fields: Vec<_> =
            back.fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        tab.open(&format!("{}?{}", back.url, encode(&fields))).await
    }

    async fn visit(&self, claims: Value) -> Tab {
        let mut tab = self.product.begin(&[("organization", "acme")]).await;
        self.answer(tab.follow_button(BUTTON).await, claims).await;
        tab
    }

    /// Links an existing user, and returns a browser that she has signed in to through the provider.
    async fn link_and_visit(&self, name: &str) -> Tab {
        let mut tab = self.visit(person(name)).await;
        tab.says("to connect Mock").submit(&[("login", name), ("password", PASSWORD)]).await;
        assert_eq!(self.product.signed_in_to(&tab).await, "acme");
        self.visit(person(name)).await
    }

    fn start_url(&self, query: &str) -> String {
        format!("{}/providers/~{}.oidc/start?{query}", self.product.application.issuer, self.product.acme)
    }

    fn pages(&self) -> String {
        format!("/me/{}/organizations/acme", self.product.account.id)
    }
}

/// Enters the code from nia's email, and then that of a new authenticator app.
async fn add_authenticator(tab: &mut Tab, mailbox: &Mailbox) {
    let letter = eventually("an email to nia", async || {
        let mut letters = mailbox.mails().into_iter().map(|(_, mail)| ParsedMail::read(mail.as_bytes()));
        letters.find(|letter| letter.to == "nia@acme.test")
    })
    .await;
    let is_code = |line: &&str| line.len() >= 6 && line.bytes().all(|byte| byte.is_ascii_digit());
    tab.submit(&[("code", letter.text.lines().find(is_code).unwrap())]).await.says("Scan this code");

    let secret = all_between(&tab.page, "<code class=\"key\" dir=\"ltr\">", "<")[0];
    let code = Phone::shown(&json!({"id": "", "secret": secret})).code(0);
    let step = tab.url.ends_with("/factors").then_some(("step", "confirm"));
    let typed: Vec<_> = step.into_iter().chain([("code", code.as_str())]).collect();
    tab.submit(&typed).await.says("Recovery codes");
    tab.go_on().await;
}

impl Tab {
    async fn follow_button(&mut self, label: &str) -> &mut Self {
        let (before, _) = self.page.split_once(label).unwrap_or_else(|| panic!("{}", self.page));
        let url = all_between(before, "href=\"http", "\"").pop().unwrap().replace("&#38;", "&");
        self.open(&format!("http{url}")).await
    }
}

#[tokio::test]
async fn a_provider_is_found_by_its_organization_or_domain_and_only_for_applications_that_use_them() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    let token = claims(&product.redeem(&customer.visit(person("nia")).await).await.text("id_token"));
    assert_eq!((&token["org_name"], &token["amr"]), (&json!("acme"), &json!(["fed"])));

    let by_domain = [("login", "nia@acme.test"), ("sso", "yes")];
    let mut tab = product.begin(&[]).await;
    assert!(!tab.says("Continue with SSO").page.contains("Mock oidc"));
    customer.answer(tab.submit(&by_domain).await, person("nia")).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");

    let mut tab = product.begin(&[("organization", "globex")]).await;
    assert!(!tab.page.contains("Mock oidc"));
    tab.submit(&by_domain).await.says("SSO is not available");

    let staff = Application::of(&product.client, &product.account, json!({})).await;
    let hint = format!("~{}.oidc", product.acme);
    tab.open(&staff.request(&[("organization", "acme"), ("idp_hint", &hint)])).await.says(FORM);
    assert!(!tab.page.contains(" SSO") && !tab.page.contains("Mock oidc"), "{}", tab.page);
    let start = customer.start_url(tab.url.split_once('?').unwrap().1);
    tab.submit(&by_domain).await.says("SSO is not available");
    tab.open(&start).await.says(FORM);
}

#[tokio::test]
async fn an_own_sign_in_page_gives_way_to_the_sso_of_the_requested_organization() {
    let own_page = "https://shop.stories.test/sign-in";
    let customer = Customer::new(json!({"organizations": "required", "sign_in_url": own_page})).await;

    let tab = customer.visit(person("nia")).await;
    assert_eq!(customer.product.signed_in_to(&tab).await, "acme");

    let without_sso = customer.product.begin(&[("organization", "globex")]).await;
    assert!(without_sso.url.starts_with(own_page), "{}", without_sso.url);
}

/// better-auth#9013.
#[tokio::test]
async fn a_consultant_in_both_must_sign_in_again() {
    let customer = Customer::new(json!({"organizations": "optional"})).await;
    let Product { client, account, application, .. } = &customer.product;
    let mut tab = customer.link_and_visit("carla").await;

    // Not even the choice shows her other organization.
    tab.open(&application.request(&[])).await;
    let of_acme = customer.product.redeem(&tab).await;
    assert_eq!(claims(&of_acme.text("id_token"))["org_name"], "acme");

    let staff = Application::of(client, account, json!({"consent": "ask"})).await;
    for request in [application.request(&[("organization", "globex")]), staff.request(&[])] {
        tab.open(&format!("{request}&prompt=none")).await;
        assert!(tab.url.contains("error=login_required"), "{}", tab.url);
        assert!(!tab.open(&request).await.says(FORM).page.contains("Globex"));
    }
    for page in ["apps", "identities", "factors"] {
        tab.open(&format!("{}/{page}", application.issuer)).await.says(FORM);
    }

    tab.open(&application.request(&[("organization", "globex")])).await;
    tab.submit(&[("login", "carla"), ("password", PASSWORD)]).await;
    assert_eq!(customer.product.signed_in_to(&tab).await, "globex");
    tab.open(&application.request(&[])).await.says(CHOOSE);

    let refreshed = application.refresh(0, &of_acme.text("refresh_token")).await.is(200);
    assert_eq!(claims(&refreshed.text("access_token"))["org_name"], "acme", "the other tab keeps working");
}

#[tokio::test]
async fn a_provider_ends_no_other_session_of_the_browser_but_a_sign_out_does() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    customer.link_and_visit("carla").await;
    product.send("PATCH", "/organizations/acme", json!({"require_sso": true})).await.is(200);

    for (signs_out, status) in [(true, 400), (false, 200)] {
        let mut tab = product.sign_in("carla", &[("organization", "globex")]).await;
        let in_globex = product.redeem(&tab).await.text("refresh_token");
        tab.open(&product.application.request(&[("organization", "acme")])).await;
        customer.answer(&mut tab, person("carla")).await;
        assert_eq!(product.signed_in_to(&tab).await, "acme");

        if signs_out {
            tab.open(&format!("{}/logout", product.application.issuer))
                .await
                .submit(&[("confirmed", "yes")])
                .await;
        } else {
            product.send("PATCH", "/organizations/acme", json!({"require_sso": false})).await.is(200);
            product.delete("/organizations/acme/identity-providers/oidc").await;
        }

        product.application.refresh(0, &in_globex).await.is(status);
    }
}

#[tokio::test]
async fn a_link_from_elsewhere_reaches_a_customers_provider_only_after_a_click() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    product.send("PATCH", "/organizations/acme", json!({"require_sso": true})).await.is(200);

    for site in ["cross-site", "same-site", "none"] {
        let mut stranger = Tab::new(&product.client);
        let start = customer.start_url(&encode(&[("page", "console"), ("to", &customer.pages())]));
        let mut member = product.sign_in("carla", &[("organization", "globex")]).await;
        let hinted = product.application.request(&[("login_hint", "nia@acme.test")]);
        let switch = product.application.request(&[("organization", "acme")]);

        stranger.browser.site = Some(site);
        member.browser.site = Some(site);
        stranger.open(&start).await.says(BUTTON).open(&hinted).await.says(BUTTON);
        assert!(!member.open(&switch).await.says(BUTTON).page.contains(FORM));

        stranger.browser.site = Some("same-origin");
        customer.answer(stranger.follow_button(BUTTON).await, person("nia")).await;
        assert_eq!(product.signed_in_to(&stranger).await, "acme");
    }
}

#[tokio::test]
async fn a_first_factor_takes_the_email_code_and_is_only_for_users_of_that_organization_alone() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    customer.link_and_visit("carla").await;
    let mailbox = Mailbox::open().await;
    send_mails_to(&customer.stage.nodes[0], &mailbox.url()).await;
    let require_mfa = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    product.send("PATCH", "/settings", require_mfa).await.is(200);

    customer.visit(person("carla")).await.says("Sign in without SSO").says("requires two-step verification");

    let mut tab = customer.visit(person("nia")).await;
    tab.says("Code from the email");
    add_authenticator(&mut tab, &mailbox).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");
}

#[tokio::test]
async fn a_confined_session_adds_the_factor_that_its_organization_requires() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    let mailbox = Mailbox::open().await;
    send_mails_to(&customer.stage.nodes[0], &mailbox.url()).await;
    product.send("PATCH", "/organizations/acme", json!({"require": "aal2"})).await.is(200);

    let mut tab = customer.visit(person("nia")).await;
    tab.says("two-step verification").go_on().await.says("Add an authenticator app").submit(&[]).await;
    add_authenticator(&mut tab, &mailbox).await;
    assert_eq!(tab.url, "https://orders.stories.test/");
    assert_eq!(product.signed_in_to(tab.open(&product.application.request(&[])).await).await, "acme");
}

#[tokio::test]
async fn an_invited_user_joins_through_the_provider_and_a_removed_one_needs_that() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    let mailbox = Mailbox::open().await;
    send_mails_to(&customer.stage.nodes[0], &mailbox.url()).await;
    product.redeem(&customer.visit(person("nia")).await).await;
    product.delete("/organizations/acme/members/nia@acme.test").await;
    customer.visit(person("nia")).await.says("Ask for an invitation");

    let invitation = json!({"emails": ["nia@acme.test"], "roles": ["editor"]});
    assert!(product.send("POST", "/organizations/acme/invitations", invitation).await.status < 300);
    let token =
        eventually("an invitation", async || tokens_in(&mailbox.mails(), "nia@acme.test").pop()).await;

    let mut tab = Tab::new(&product.client);
    tab.open(&format!("{}/link?t={token}", product.application.issuer)).await;
    customer.answer(tab.follow_button(BUTTON).await, person("nia")).await;
    assert_eq!(tab.url, "https://orders.stories.test/");
    let tokens = product.redeem(tab.open(&product.application.request(&[])).await).await;
    assert_eq!(claims(&tokens.text("id_token"))["org_roles"], json!(["editor"]));
}

#[tokio::test]
async fn a_confined_session_sees_only_the_pages_of_its_organization() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    for slug in ["acme", "globex"] {
        product
            .send("PUT", &format!("/organizations/{slug}/members/carla"), json!({"administrator": true}))
            .await
            .is(200);
    }
    let mut tab = customer.link_and_visit("carla").await;
    let me = format!("/me/{}", product.account.id);

    tab.open(&customer.pages()).await.says("Invite people");
    for path in ["/organizations", "/security"] {
        assert!(!tab.open(&format!("{me}{path}")).await.says("Manage").page.contains("Globex"), "{path}");
    }

    let of_user = [
        "",
        "/edit",
        "/sessions",
        "/applications",
        "/activity",
        "/export",
        "/organizations/globex",
        "/organizations/none",
    ];
    let of_staff =
        ["", "/organizations/acme", "/search"].map(|path| format!("/console/{}{path}", product.account.id));
    for url in of_user.map(|path| format!("{me}{path}")).iter().chain(&of_staff) {
        tab.open(url).await;
        assert!(tab.status == 403 && tab.page.contains("Sign in another way"), "{url}: {}", tab.page);
    }
}

#[tokio::test]
async fn a_confined_session_gives_consent() {
    let customer = Customer::new(json!({"organizations": "required", "consent": "ask"})).await;
    let mut tab = customer.visit(person("nia")).await;
    tab.says("Allow Orders").submit(&[("answer", "allow")]).await;
    assert_eq!(customer.product.signed_in_to(&tab).await, "acme");
}

/// `bike_index#4101`.
#[tokio::test]
async fn a_provider_cannot_assert_another_customers_user() {
    let customer = Customer::new(required()).await;
    let sam = json!({"sub": "sub-sam", "email": "sam@elsewhere.test", "email_verified": true});
    customer.visit(sam).await.says(REFUSED);

    let mut before = customer.product.begin(&[("organization", "acme")]).await;
    before.follow_button(BUTTON).await;
    customer.product.redeem(&customer.visit(person("nia")).await).await;
    customer.product.delete("/organizations/acme/domains/acme.test").await;
    customer.answer(&mut before, person("nia")).await.says(FORM);
}

#[tokio::test]
async fn required_sso_sends_a_member_to_the_provider_and_spares_her_password_elsewhere() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    product.send("PATCH", "/organizations/acme", json!({"require_sso": true})).await.is(200);

    // Her first visit ends with the confirmation of the link, and then with a second visit.
    let mut tab = product.sign_in("carla", &[]).await;
    tab.says(CHOOSE).submit(&[("organization", &product.acme)]).await;
    customer.answer(&mut tab, person("carla")).await.says("to connect Mock");
    tab.submit(&[("login", "carla@acme.test"), ("password", PASSWORD)]).await;
    customer.answer(&mut tab, person("carla")).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");

    let mut tab = product.sign_in("carla@acme.test", &[("organization", "globex")]).await;
    assert_eq!(product.signed_in_to(&tab).await, "globex");
    tab.open(&product.application.request(&[("organization", "acme"), ("prompt", "none")])).await;
    assert!(tab.url.contains("error=login_required"), "{}", tab.url);

    let hinted = product.begin(&[("organization", "acme"), ("login_hint", "carla@acme.test")]).await;
    assert_eq!(parameters(&hinted.url)["login_hint"], "carla@acme.test");
    let typed = product.sign_in("carla@acme.test", &[("organization", "acme")]).await;
    assert!(typed.url.starts_with(&customer.stage.mock.origin), "{}", typed.url);

    // A guest has no account at the provider.
    product.set_member("acme", "sam", "viewer").await;
    assert_eq!(product.signed_in_to(&product.sign_in("sam", &[]).await).await, "acme");
}

#[tokio::test]
async fn the_customers_pages_offer_its_provider() {
    let customer = Customer::new(required()).await;
    let mut tab = Tab::new(&customer.product.client);
    let query = encode(&[("page", "console"), ("to", &customer.pages())]);
    tab.open(&format!("{}/sign-in?{query}", customer.product.application.issuer)).await;
    customer.answer(tab.follow_button(BUTTON).await, person("nia")).await;
    assert!(
        tab.url.starts_with(&format!("/me/{}/organizations", customer.product.account.id)),
        "{}",
        tab.url
    );
}

#[tokio::test]
async fn a_test_sign_in_changes_no_session_and_no_user() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    product.send("PUT", "/organizations/acme/members/carla", json!({"administrator": true})).await.is(200);
    let start = customer.start_url(&encode(&[("page", "provider_test"), ("to", &customer.pages())]));
    product.sign_in("ann", &[]).await.open(&start).await.says(FORM);

    let mut tab = product.sign_in("carla", &[]).await;
    let outsider = json!({"sub": "sub-sam", "email": "sam@elsewhere.test", "email_verified": true});
    let for_other_client = with(person("nia"), json!({"aud": "other"}));
    for (claims, result) in [(person("nia"), "passed"), (outsider, "denied"), (for_other_client, "failed")] {
        customer.answer(tab.open(&start).await, claims).await;
        assert_eq!(tab.url, format!("{}?test={result}", customer.pages()));
    }
    product.get("/users/nia@acme.test").await.is(404);
    tab.open(&product.application.request(&[])).await.says(CHOOSE);
}

#[tokio::test]
async fn a_saml_provider_has_its_own_metadata_and_acs_url() {
    let customer = Customer::new(required()).await;
    let product = &customer.product;
    let idp = TestIdp::new("https://idp.stories.test");
    let provider = json!({"id": "corp", "kind": "saml", "name": "Corp", "metadata": idp.metadata().to_xml(), "create": true});
    product.send("POST", "/organizations/acme/identity-providers", provider).await.is(201);
    let own = format!("/saml/{}/sp/~{}.corp", product.account.id, product.acme);
    product.client.get(0, format!("{own}/metadata")).await.is(200);

    let mut tab = product.begin(&[("organization", "acme")]).await;
    tab.follow_button("Continue with Corp").await;
    let now = Time(customer.stage.mock.now_s() * 1_000);
    let sign_in = TestSignIn::new(testing::from_url(&tab.url).unverified_xml(), "id-nia", now);
    let sign_in = TestSignIn { attributes: vec![Attribute::new("email", ["nia@acme.test"])], ..sign_in };

    let post = product.client.post(0, format!("{own}/acs"));
    let post = post.header("content-type", "application/x-www-form-urlencoded");
    let next = post.body(Form::new(Kind::Response, &idp.response(&sign_in), "", None).body()).await.is(303);
    tab.open(next.header("location").unwrap().strip_prefix(OPENID_BASE).unwrap()).await;
    assert_eq!(product.signed_in_to(&tab).await, "acme");
}

#[tokio::test]
async fn a_token_from_the_provider_has_nothing_that_the_user_holds_in_the_account() {
    let claims_of_client =
        json!([{"name": "mapped", "from": "roles"}, {"name": "staff", "value": true, "if_role": "support"}]);
    let scopes = ["openid", "roles", "tickets:read"];
    let settings = json!({"organizations": "optional", "scopes": scopes});
    let customer = Customer::new(settings).await;
    let product = &customer.product;
    product.send("POST", "/roles", json!({"name": "support", "permissions": ["tickets:read"]})).await.is(201);
    product.account.ask(&product.client, 0, "PUT", "/users/carla/roles/support").await.is(200);
    let client = format!("/clients/{}", product.application.id);
    product.send("PATCH", &client, json!({"claims": claims_of_client})).await.is(200);
    let scope = scopes.join(" ");
    let request = [("organization", "acme"), ("scope", scope.as_str())];

    let by_password = product.redeem(&product.sign_in("carla", &request).await).await;
    let mut tab = customer.link_and_visit("carla").await;
    tab.open(&product.application.request(&request)).await;
    let by_provider = product.redeem(&tab).await;

    for (tokens, is_own) in [(by_password, true), (by_provider, false)] {
        let id_token = claims(&tokens.text("id_token"));
        assert_eq!(tokens.text("scope").contains("tickets:read"), is_own);
        assert_eq!(id_token.get("staff").is_some(), is_own);
        for claim in ["roles", "mapped"] {
            assert_eq!(id_token[claim] == json!(["support"]), is_own, "{id_token}");
        }
    }
}
