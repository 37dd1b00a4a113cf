//! The scopes that an API offers to dynamic clients, and the two IDs of such a client.

use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::harness::{Account, World, eventually};
use support::openid::{Application, CALLBACK, account_with, code_in};

use crate::pages::filled;
use crate::strictness::{consent, registered};

const NOTES: &str = "https://notes.stories.test";
const MAIL: &str = "https://mail.stories.test";
const DEVICE_CODE: &str = "urn:ietf:params:oauth:grant-type:device_code";
const REQUESTED: &str = "openid notes:write notes:delete iam:users:read admin:users";
const GRANTED: &str = "openid notes:write";

/// The API `notes` offers `notes:write`, which `ann` holds. The API `mail` offers nothing.
struct Stage {
    world: World,
    account: Account,
    vetted: Application,
    agent: Application,
}

impl Stage {
    async fn new() -> Self {
        let world = World::new();
        let (account, vetted) = account_with(&world, json!({})).await;
        account.send(&world, 0, "PATCH", "/openid", json!({"registration": "open"})).await.is(200);
        account.role(&world, "writer", &["notes:write", "notes:delete"]).await;
        account.user(&world, "ann", &["writer"]).await;
        for api in [
            json!({"id": "notes", "name": "Notes", "resources": [NOTES], "scopes": ["notes:write", "iam:users:read", "admin:users"]}),
            json!({"id": "mail", "name": "Mail", "resources": [MAIL]}),
        ] {
            account.send(&world, 0, "POST", "/clients", api).await.is(201);
        }

        let grants = ["authorization_code", "refresh_token", DEVICE_CODE];
        let agent = registered(&vetted, &json!({"redirect_uris": [CALLBACK], "grant_types": grants})).await;
        Self { world, account, vetted, agent }
    }

    async fn sign_in(&self, login: &str) -> Browser {
        let mut browser = Browser::new(&self.world);
        self.vetted.sign_in(&mut browser, login).await;
        browser
    }

    async fn authorize(&self, client: &Application, login: &str, more: &[(&str, &str)]) -> Reply {
        let mut request = vec![("scope", REQUESTED), ("prompt", "consent"), ("resource", NOTES)];
        request.extend_from_slice(more);
        let mut browser = self.sign_in(login).await;

        let back = consent(client, &mut browser, &request).await;
        client.redeem(0, &code_in(&back)).await.is(200)
    }

    async fn change_api(&self, settings: Value) {
        self.account.send(&self.world, 0, "PATCH", "/clients/notes", settings).await.is(200);
    }

    async fn call(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.world, 1, method, path).await
    }
}

#[tokio::test]
async fn only_holders_get_an_offered_scope_and_only_for_that_api() {
    let stage = Stage::new().await;
    stage.account.user(&stage.world, "bob", &[]).await;

    for (client, login, resource, expected) in [
        (&stage.agent, "ann", NOTES, GRANTED),
        (&stage.agent, stage.account.email.as_str(), NOTES, GRANTED),
        (&stage.agent, "bob", NOTES, "openid"),
        (&stage.agent, "ann", MAIL, "openid"),
        (&stage.agent, "ann", "", "openid"),
        (&stage.vetted, "ann", NOTES, "openid"),
    ] {
        let tokens = stage.authorize(client, login, &[("resource", resource)]).await;
        assert_eq!(tokens.text("scope"), expected, "{login} {resource}");
    }
}

#[tokio::test]
async fn a_device_gets_the_scope_only_in_a_token_for_that_api_alone() {
    let stage = Stage::new().await;
    let Application { issuer, id, secret, .. } = &stage.agent;
    let form = [
        ("client_id", id.as_str()),
        ("client_secret", secret),
        ("scope", REQUESTED),
        ("resource", NOTES),
        ("resource", MAIL),
    ];
    let codes = posted(stage.world.post(0, format!("{issuer}/device-authorization")), &form).await.is(200);

    let mut browser = stage.sign_in("ann").await;
    let path = format!("{issuer}/device");
    let page =
        browser.go("GET", &format!("{path}?user_code={}", codes.text("user_code")), &[]).await.unwrap();
    assert!(page.contains("notes:write") && !page.contains("notes:delete"), "{page}");
    browser.go("POST", &path, &filled(&hidden(&page), &[("answer", "allow")])).await.unwrap();

    let code = codes.text("device_code");
    let for_both = stage.agent.token(1, &[("grant_type", DEVICE_CODE), ("device_code", &code)]).await.is(200);
    assert_eq!(for_both.text("scope"), "openid");
    let refresh = for_both.text("refresh_token");
    for (resource, expected) in [(NOTES, GRANTED), (MAIL, "openid")] {
        let form = [("grant_type", "refresh_token"), ("refresh_token", &refresh), ("resource", resource)];
        assert_eq!(stage.agent.token(2, &form).await.is(200).text("scope"), expected);
    }
}

#[tokio::test]
async fn the_scope_ends_with_the_offer_or_the_permission() {
    let stage = Stage::new().await;
    let settings =
        json!({"redirect_uris": [], "resources": [NOTES], "exchange_to": [MAIL], "scopes": ["notes:write"]});
    let relay = Application::of(&stage.world, &stage.account, settings).await;
    let tokens = stage.authorize(&stage.agent, "ann", &[]).await;
    let access = tokens.text("access_token");
    let exchange = [
        ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ("subject_token", &access),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
        ("resource", MAIL),
    ];
    let expect = async |scope: &str| {
        assert_eq!(stage.agent.refresh(0, &tokens.text("refresh_token")).await.is(200).text("scope"), scope);
        assert_eq!(relay.introspect(1, &access).await.is(200).text("scope"), scope);
        assert_eq!(relay.token(2, &exchange).await.is(200).text("scope"), scope);
    };

    // The `scopes` of a client that requests tokens itself are no offer.
    for (field, without, with) in [
        ("scopes", json!([]), json!(["notes:write"])),
        ("redirect_uris", json!([CALLBACK]), json!([])),
        ("grant_types", json!(["device_code"]), json!([])),
        ("withhold_scopes", json!(true), json!(false)),
    ] {
        stage.change_api(json!({field: without})).await;
        expect("openid").await;
        stage.change_api(json!({field: with})).await;
        expect(GRANTED).await;
    }

    stage.call("DELETE", "/users/ann/roles/writer").await.is(200);
    expect("openid").await;
}

#[tokio::test]
async fn both_ids_revoke_a_consent_and_filter_the_audit_log() {
    let stage = Stage::new().await;
    stage.authorize(&stage.agent, "ann", &[]).await;
    let consents = stage.call("GET", "/users/ann/consents").await.is(200);
    let short = consents.items()[0]["client"].as_str().unwrap();

    for id in [stage.agent.id.as_str(), short] {
        let refresh = stage.authorize(&stage.agent, "ann", &[]).await.text("refresh_token");
        let revoked = stage.call("DELETE", &format!("/users/ann/consents/{id}")).await.is(200);
        assert_eq!(revoked.json["changed"], true);
        stage.agent.refresh(2, &refresh).await.is(400);

        for query in [
            format!("about={id}"),
            format!("action=consent.withdraw&target=client/{id}*"),
            format!("trail=checks&action=client.refuse-grant&about=client/{id}"),
        ] {
            let path = format!("/audit?{query}");
            eventually(&path, async || stage.call("GET", &path).await.is(200).items().first().cloned()).await;
        }
    }
}

#[tokio::test]
async fn the_id_in_tokens_blocks_and_unblocks_a_client() {
    let stage = Stage::new().await;
    let refresh = stage.authorize(&stage.agent, "ann", &[]).await.text("refresh_token");

    for (id, encoded) in [
        (stage.agent.id.as_str(), stage.agent.id.as_str()),
        ("https://agent.stories.test/client.json", "https%3A%2F%2Fagent.stories.test%2Fclient.json"),
    ] {
        let body = json!({"id": id, "name": "Blocked", "type": "public"});
        let short = stage.account.send(&stage.world, 0, "POST", "/clients", body).await.is(201).text("id");
        assert_ne!(short, id);

        let path = format!("/clients/{encoded}");
        stage.account.send(&stage.world, 0, "PATCH", &path, json!({"enabled": false})).await.is(200);
        assert_eq!(stage.call("GET", &path).await.is(200).text("id"), short);
        stage.agent.refresh(2, &refresh).await.is(401);
    }

    stage.call("DELETE", &format!("/clients/{}", stage.agent.id)).await.is(204);
    stage.authorize(&stage.agent, "ann", &[]).await;
}
