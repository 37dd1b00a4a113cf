//! The point `registration`.

use serde_json::json;
use support::harness::sending::send_mails_to;
use support::harness::{PASSWORD, eventually};
use support::hooks::PASS;
use support::mailbox::Mailbox;
use support::organizations::{Customer, tokens_in};
use support::scim;

use super::Hooked;
use crate::mails::tab::Tab;
use crate::providers::{come_back, person, says};

const MESSAGE: &str = "Use your work address.";

impl Hooked {
    async fn with_denied_registration() -> Self {
        let hooked = Self::new(1).await;
        hooked.stage.api("PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
        hooked.add("signup", "registration", json!({})).await;
        hooked.receiver.deny("signup", MESSAGE);
        hooked
    }

    async fn count_users(&self) -> usize {
        self.stage.get("/users").await.items().len()
    }
}

/// kratos#2767.
#[tokio::test]
async fn a_denial_leaves_no_user_in_any_api_and_reveals_no_taken_address() {
    let hooked = Hooked::with_denied_registration().await;
    let (stage, users) = (&hooked.stage, hooked.count_users().await);
    stage.provider("oidc", json!({"create": true})).await;

    for email in ["nia@acme.test", "ann@acme.test"] {
        let body = json!({"email": email, "password": PASSWORD});
        let denied =
            stage.client.post(0, stage.account.at("/register")).json(&body).await.says(403, "denied_by_hook");
        assert_eq!(denied.text("detail"), MESSAGE);
    }
    let mut tab = Tab::new(&stage.client);
    tab.open(&stage.application.request(&[("prompt", "create")])).await;
    tab.submit(&[("email", "nia@acme.test"), ("new", PASSWORD)]).await.says(MESSAGE);
    says(stage.visit(&mut stage.browser(), "oidc", person("nia")).await, MESSAGE);

    let mut signed_in = hooked.sign_in(&stage.application).await.browser;
    let url = stage.leave(&mut signed_in, "oidc", &[("prompt", "login")]).await;
    says(come_back(&mut signed_in, &stage.mock.authorize(&url, person("nia"))).await, MESSAGE);

    let sent = hooked.receiver.take();
    assert!(sent.iter().all(|one| !one.text.contains(PASSWORD)));
    assert_eq!(
        [&sent[2].data["application"], &sent[3].data["application"]],
        [&stage.application.id; 2].map(String::as_str)
    );
    assert_eq!([&sent[3].data["flow"], &sent[3].data["provider"]], ["provider", "oidc"]);
    assert_eq!(hooked.count_users().await, users);

    stage.user("ben").await;
    hooked.receiver.respond_raw("signup", PASS);
    stage.sign_in("oidc", person("nia")).await;
    stage.sign_in("oidc", person("nia")).await;
    assert_eq!(
        hooked.receiver.take().len(),
        1,
        "neither an administrator's user nor a second sign-in is a registration"
    );
}

#[tokio::test]
async fn no_email_is_sent_after_a_denial_and_a_link_is_judged_again() {
    let hooked = Hooked::with_denied_registration().await;
    let (stage, mailbox) = (&hooked.stage, Mailbox::open().await);
    send_mails_to(&stage.nodes[0], &mailbox.url()).await;
    let mut tab = Tab::new(&stage.client);
    let accept = async |email: &str| {
        let token = eventually("an email", async || tokens_in(&mailbox.mails(), email).pop()).await;
        let mut tab = Tab::new(&stage.client);
        tab.open(&format!("{}/link?t={token}", stage.application.issuer))
            .await
            .submit(&[("new", PASSWORD)])
            .await;
        tab
    };

    tab.open(&stage.application.request(&[("prompt", "create")])).await;
    tab.submit(&[("email", "spam@acme.test")]).await.says(MESSAGE);
    hooked.receiver.respond_raw("signup", PASS);
    tab.submit(&[("email", "nia@acme.test")]).await;

    hooked.receiver.deny("signup", MESSAGE);
    accept("nia@acme.test").await.says(MESSAGE);
    assert_eq!(hooked.receiver.take().pop().unwrap().data["user"]["email_verified"], true);
    assert!(tokens_in(&mailbox.mails(), "spam@acme.test").is_empty());

    stage.api("POST", "/invitations", json!({"emails": ["guest@acme.test"]})).await;
    accept("guest@acme.test").await;
    stage.get("/users/guest@acme.test").await;
    assert!(hooked.receiver.take().is_empty());
}

#[tokio::test]
async fn what_a_customer_creates_is_a_registration_that_names_the_organization() {
    let hooked = Hooked::with_denied_registration().await;
    let (stage, mailbox) = (&hooked.stage, Mailbox::open().await);
    send_mails_to(&stage.nodes[0], &mailbox.url()).await;

    let product =
        hooked.add_application(json!({"organizations": "required", "organization_sign_up": true})).await;
    hooked.sign_in(&product).await.submit(&[("name", "Acme Inc")]).await.says(MESSAGE);
    let sent = hooked.receiver.take().remove(0).data;
    assert_eq!(
        [&sent["flow"], &sent["organization"]["name"], &sent["user"]["id"]],
        ["organization_sign_up", "Acme Inc", &hooked.ann]
    );
    assert!(stage.get("/organizations").await.items().is_empty());

    let customer = Customer::create(&stage.client, &stage.account).await;
    let user = json!({"userName": format!("nia@{}", customer.domain), "emails": [{"value": format!("nia@{}", customer.domain)}]});
    let ask =
        stage.client.post(0, "/scim/v2/Users").by(&customer.key).header("content-type", scim::MEDIA_TYPE);
    assert_eq!(ask.body(user.to_string()).await.is(403).text("detail"), MESSAGE);

    let at = |path: &str| format!("/organizations/{}{path}", customer.id);
    let emails = json!({"emails": ["one@else.test", "two@else.test"]});
    stage.api("PUT", &at("/members/ann"), json!({"administrator": true})).await.is(200);
    let token = stage.account.member(&stage.client, "ann").await.token;
    let denied =
        stage.client.post(0, stage.account.at(&at("/invitations"))).by(&token).json(&emails).await.is(403);
    assert_eq!(denied.text("detail"), format!("one@else.test: {MESSAGE}"));
    assert!(
        hooked.receiver.take().iter().all(|sent| sent.data["organization"]["id"] == customer.id.as_str())
    );

    assert_eq!(stage.api("POST", &at("/invitations"), emails).await.items().len(), 2);
}

#[tokio::test]
async fn a_retry_gets_the_first_response_whatever_the_hook_says_by_then() {
    let hooked = Hooked::with_denied_registration().await;
    let (client, path) = (&hooked.stage.client, hooked.stage.account.at("/register"));
    let register =
        |email| client.post(0, &path).key("first").json(&json!({"email": email, "password": PASSWORD}));

    hooked.receiver.respond_raw("signup", PASS);
    let id = register("nia@acme.test").await.is(201).text("id");
    hooked.receiver.deny("signup", MESSAGE);
    assert_eq!(register("nia@acme.test").await.is(201).text("id"), id);
    register("spam@acme.test").await.says(422, "idempotency_key_reused");
}
