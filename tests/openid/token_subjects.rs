//! An access token as the subject of a permission check. Those of an organization's provider are tested with the providers.

use serde_json::{Value, json};
use support::browser::posted;
use support::client::Reply;
use support::harness::{OPENID_BASE, eventually};
use support::openid::{Application, revoke};
use support::proofs::Key;
use support::tokens::claims;

use crate::organizations::Product;

pub(super) const API: &str = "https://notes.stories.test";

pub(super) fn question(token: &str, action: &str, resource: &str) -> Value {
    let (kind, id) = resource.split_once('/').unwrap();
    json!({
        "subject": {"type": "access_token", "id": token, "properties": {"audience": API}},
        "action": {"name": action},
        "resource": {"type": kind, "id": id},
    })
}

impl Product {
    /// Sam edits all notes. Each organization has the note with its slug.
    async fn with_notes(api: Value) -> Self {
        let product = Self::new(json!({"organizations": "optional"})).await;
        product.add_notes(api).await;
        product.send("PUT", "/users/sam/roles/editor", json!({})).await.is(200);
        product
    }

    pub(super) async fn add_notes(&self, mut api: Value) {
        api["resources"] = json!([API]);
        api["name"] = json!("Notes");
        api["grant_types"] = json!([]);
        self.send("POST", "/clients", api).await.is(201);
        for (note, organization) in [("acme", &self.acme), ("globex", &self.globex)] {
            let parents = json!({"parents": [{"type": "organization", "id": organization}]});
            self.send("PUT", &format!("/resources/notes/{note}"), parents).await.is(200);
        }
    }

    async fn get_token(&self, login: &str, parameters: &[(&str, &str)]) -> String {
        let tab = self.sign_in(login, &[&[("resource", API)], parameters].concat()).await;
        self.redeem(&tab).await.text("access_token")
    }

    async fn ask(&self, endpoint: &str, body: &Value) -> Reply {
        self.client.post(0, format!("/access/v1/{endpoint}")).by(&self.account.token).json(body).await
    }

    /// `allowed`, or the reason. The explanation must agree.
    pub(super) async fn judge(&self, body: &Value) -> String {
        let decided = self.ask("evaluation", body).await.is(200).json;
        let reason = decided["context"]["reason"].as_str().unwrap_or("granted");
        assert_eq!(decided["decision"], reason == "granted", "{decided}");
        assert_eq!(self.send("POST", "/explain", body.clone()).await.is(200).json["code"], reason);
        reason.to_owned()
    }
}

#[tokio::test]
async fn an_invalid_token_is_401_and_a_missing_permission_403_and_no_log_has_the_token() {
    let product = Product::with_notes(json!({})).await;
    let tab = product.sign_in("sam", &[("resource", API)]).await;
    let tokens = product.redeem(&tab).await;
    let token = tokens.text("access_token");

    let allowed = product.ask("evaluation", &question(&token, "write", "notes/1")).await.json;
    let owner = json!({"sub": claims(&token)["sub"], "client_id": product.application.id});
    assert_eq!(allowed, json!({"decision": true, "context": owner}));
    let denied = product.ask("evaluation", &question(&token, "delete", "notes/1")).await.json;
    assert_eq!(
        [&denied["context"]["reason"], &denied["context"]["error"]["status"]],
        [&json!("no_role"), &json!(403)]
    );

    let mut for_another = question(&token, "write", "notes/1");
    for_another["subject"]["properties"]["audience"] = json!("https://other.stories.test");
    let stranger = Product::with_notes(json!({})).await.get_token("sam", &[]).await;
    let others = [
        "",
        "a.b.c",
        &tokens.text("id_token"),
        &tokens.text("refresh_token"),
        &stranger,
        &product.account.token,
    ];
    for body in others.map(|text| question(text, "write", "notes/1")).iter().chain([&for_another]) {
        assert_eq!(product.judge(body).await, "invalid_token");
    }

    revoke(&product.application, &token).await;
    let mut batch = question(&token, "write", "notes/1");
    batch["evaluations"] = json!([{}]);
    let error = json!({"status": 401, "message": "The token is revoked."});
    let context = json!({"reason": "invalid_token", "error": error});
    assert_eq!(
        product.ask("evaluations", &batch).await.json["evaluations"],
        json!([{"decision": false, "context": context}])
    );
    assert_eq!(product.ask("search/action", &batch).await.json["context"], context);

    let log = eventually("the checks are recorded", async || {
        Some(product.get("/audit?trail=checks").await.json.to_string())
            .filter(|log| log.contains("invalid token"))
    });
    assert!(!log.await.contains("eyJ"));
}

#[tokio::test]
async fn the_caller_needs_both_permissions_an_audience_and_a_safe_consistency() {
    let product = Product::with_notes(json!({})).await;
    let Product { client, account, .. } = &product;
    let token = product.get_token("sam", &[]).await;
    let body = question(&token, "write", "notes/1");

    for (name, permissions, status) in [
        ("checker", &["iam:checks:read"][..], 403),
        ("inspector", &["iam:tokens:introspect"], 403),
        ("gateway", &["iam:checks:read", "iam:tokens:introspect"], 200),
    ] {
        account.role(client, name, permissions).await;
        let caller = account.service(client, name, &[name]).await.token;
        client.post(2, "/access/v1/evaluation").by(&caller).json(&body).await.is(status);
    }
    for (consistency, status) in
        [("linearizable", 200), ("acknowledged", 200), ("bounded", 400), ("at-least=1", 400)]
    {
        let ask = client
            .post(1, "/access/v1/evaluation")
            .by(&account.token)
            .header("conclave-consistency", consistency);
        ask.json(&body).await.is(status);
    }
    for properties in [
        json!(null),
        json!({"audience": ""}),
        json!({"audience": [API]}),
        json!({"audience": API, "scope": ["a"]}),
    ] {
        let mut incomplete = body.clone();
        incomplete["subject"]["properties"] = properties;
        let error = product.ask("evaluation", &incomplete).await.is(400);
        assert!(!String::from_utf8_lossy(&error.body).contains("eyJ"));
    }

    let mut batch = body.clone();
    batch["evaluations"] = json!([{"subject": {"type": "access_token", "id": token}}, {}]);
    let items = product.ask("evaluations", &batch).await.is(200).json["evaluations"].clone();
    assert_eq!([&items[0]["context"]["error"]["status"], &items[1]["decision"]], [&json!(400), &json!(true)]);

    let mut native = question(&account.member(client, "sam").await.token, "write", "notes/1");
    native["subject"]["properties"]["audience"] = json!("conclave");
    assert_eq!(product.judge(&native).await, "granted");
}

#[tokio::test]
async fn a_token_reaches_only_its_organization_whatever_its_owner_may_do() {
    let product = Product::with_notes(json!({"organizations": "optional"})).await;
    product.send("PUT", "/users/carla/roles/editor", json!({})).await.is(200);
    let for_acme = product.get_token("carla", &[("organization", "acme")]).await;
    let plain = product.get_token("sam", &[]).await;
    let acme = format!("organization/{}", product.acme);

    for (resource, expected) in [
        ("notes/acme", ["granted", "wrong_organization"]),
        (&acme, ["granted", "wrong_organization"]),
        ("notes/globex", ["wrong_organization", "wrong_organization"]),
        ("organization/acme", ["wrong_organization", "wrong_organization"]),
        ("organization/42", ["wrong_organization", "granted"]),
        ("organization/0b6f1c3e-6a1b-4c3d-8e4f-0123456789a1", ["wrong_organization", "granted"]),
        ("notes/unregistered", ["wrong_organization", "granted"]),
        ("user/sam", ["wrong_organization", "granted"]),
    ] {
        for (token, expected) in [&for_acme, &plain].into_iter().zip(expected) {
            assert_eq!(
                product.judge(&question(token, "notes:write", resource)).await,
                expected,
                "{resource}"
            );
        }
    }
    let found = product.ask("search/resource", &question(&for_acme, "write", "notes/*")).await.is(200);
    assert_eq!(found.json["results"], json!([{"type": "notes", "id": "acme"}]));

    product.delete("/organizations/acme/members/carla").await;
    assert_eq!(product.judge(&question(&for_acme, "write", "notes/acme")).await, "invalid_token");
    product.delete("/organizations/acme").await;
    product.delete("/organizations/globex").await;
    assert_eq!(product.judge(&question(&plain, "write", "notes/acme")).await, "wrong_organization");
}

#[tokio::test]
async fn once_a_kind_of_permission_has_scopes_each_needs_its_own() {
    let product = Product::with_notes(json!({})).await;
    product.account.role(&product.client, "janitor", &["notes:purge", "bin:empty"]).await;
    product.send("PUT", "/users/sam/roles/janitor", json!({})).await.is(200);
    let set_scopes = async |scopes: Value| {
        product
            .send("PATCH", &format!("/clients/{}", product.application.id), json!({"scopes": scopes}))
            .await
            .is(200)
    };
    set_scopes(json!(["notes:read", "notes:write"])).await;
    let token = product.get_token("sam", &[("scope", "openid notes:read")]).await;

    for (action, required, expected) in [
        ("read", "", "granted"),
        ("write", "", "insufficient_scope"),
        ("purge", "", "insufficient_scope"),
        ("share", "", "no_role"),
        ("bin:empty", "openid notes:read", "granted"),
        ("bin:empty", "bin:empty", "insufficient_scope"),
    ] {
        let mut body = question(&token, action, "notes/1");
        body["subject"]["properties"]["scope"] = json!(required);
        assert_eq!(product.judge(&body).await, expected, "{action} {required}");
    }

    set_scopes(json!([])).await;
    assert_ne!(product.judge(&question(&token, "write", "notes/1")).await, "granted");
}

#[tokio::test]
async fn a_machine_is_held_to_its_scopes_and_its_key() {
    let product = Product::with_notes(json!({})).await;
    product.account.role(&product.client, "all-notes", &["notes:*"]).await;
    product.account.service(&product.client, "job", &["all-notes"]).await;
    let job = Application::of(&product.client, &product.account, json!({"service_account": "job"})).await;
    let key = Key::new();
    let path = format!("{}/token", job.issuer);
    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", &job.id),
        ("client_secret", &job.secret),
        ("resource", API),
        ("scope", "notes:read"),
    ];
    let proof = key.proof("POST", &format!("{OPENID_BASE}{path}"), None);
    let token = posted(product.client.post(0, &path), &form)
        .header("dpop", &proof)
        .await
        .is(200)
        .text("access_token");

    for (action, thumbprint, expected) in [
        ("read", None, "invalid_token"),
        ("read", Some(Key::new().thumbprint()), "invalid_token"),
        ("read", Some(key.thumbprint()), "granted"),
        ("write", Some(key.thumbprint()), "insufficient_scope"),
    ] {
        let mut body = question(&token, action, "notes/1");
        body["subject"]["properties"]["jkt"] = json!(thumbprint);
        assert_eq!(product.judge(&body).await, expected, "{action}");
    }
}

#[tokio::test]
async fn conditions_read_the_token_and_no_property_stands_in_for_it() {
    let product = Product::with_notes(json!({"organizations": "optional"})).await;
    let token = product.get_token("carla", &[("organization", "acme")]).await;
    let mut by_name = question("carla", "write", "notes/acme");
    by_name["subject"] =
        json!({"type": "user", "id": "carla", "properties": {"acr": "aal1", "token": {"acr": "aal1"}}});
    by_name["context"] = json!({"token": {"acr": "aal1"}});

    for (test, expected) in [
        (json!({"path": "token.acr", "op": "eq", "value": "aal1"}), "granted"),
        (json!({"path": "token.acr", "op": "in", "value": ["aal2", "phr"]}), "condition_failed"),
        (json!({"path": "token.auth_time", "op": "eq", "value": claims(&token)["auth_time"]}), "granted"),
        (json!({"path": "token.client", "op": "eq", "value": product.application.id}), "granted"),
        (json!({"path": "token.organization", "op": "eq", "value": product.acme}), "granted"),
    ] {
        let condition = json!({"permissions": ["notes:write"], "any": [[test]], "state": "enforced"});
        assert!(product.send("PUT", "/conditions/token", condition).await.status < 300);
        assert_eq!(product.judge(&question(&token, "write", "notes/acme")).await, expected, "{test}");
        assert_eq!(product.ask("evaluation", &by_name).await.json["decision"], false, "{test}");
    }
}
