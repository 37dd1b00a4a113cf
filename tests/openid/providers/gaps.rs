//! Claims that a provider leaves out, or sends in another shape.

use serde_json::{Value, json};

use super::{CANCELED, FAILED, Stage, come_back, person, says, with};

const TENANT: &str = "aaaaaaaa-0000-4000-8000-000000000001";

impl Stage {
    async fn names_after(&self, provider: &str, claims: Value) -> [Value; 2] {
        let token = self.sign_in(provider, claims).await;
        let user = self.get(&format!("/users/{}", token["sub"].as_str().unwrap())).await.json;
        [user["first_name"].clone(), user["last_name"].clone()]
    }

    /// Signs Ann in at `oidc`, and returns whether she is in each of the groups afterwards.
    async fn memberships_after(&self, more: Value, groups: &[String; 2]) -> [bool; 2] {
        self.sign_in("oidc", with(person("ann"), more)).await;
        [self.count_members(&groups[0]).await == 1, self.count_members(&groups[1]).await == 1]
    }
}

fn at_entra(more: Value) -> Value {
    with(with(person("ann"), json!({"tid": TENANT, "oid": "o1"})), more)
}

#[tokio::test]
async fn a_display_name_fills_only_empty_names() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({"create": true})).await;
    for (login, name, expected) in [
        ("ann", "Kim, Mara", [json!("Mara"), json!("Kim")]),
        ("ben", "Mara Kim (Finance)", [json!("Mara"), json!("Kim")]),
        ("cy", "Kim, Mara (Sales, EMEA) [External]", [json!("Mara"), json!("Kim")]),
        ("dee", "Mara (Finance)", [json!("Mara"), Value::Null]),
    ] {
        assert_eq!(
            stage.names_after("oidc", with(person(login), json!({"name": name}))).await,
            expected,
            "{name}"
        );
    }

    let renamed = |login| with(person(login), json!({"name": "Berg Olu"}));
    assert_eq!(stage.names_after("oidc", renamed("ann")).await, ["Mara", "Kim"]);
    assert_eq!(stage.names_after("oidc", renamed("dee")).await, ["Mara", "Olu"]);
    let stated = with(renamed("ann"), json!({"given_name": "Olu", "family_name": "Berg"}));
    assert_eq!(stage.names_after("oidc", stated).await, ["Olu", "Berg"]);
}

#[tokio::test]
async fn userinfo_is_asked_for_names_but_a_sign_in_does_not_depend_on_them() {
    let stage = Stage::new(1).await;
    stage.provider("entra", json!({"create": true, "tenants": [TENANT]})).await;
    let userinfo = json!({"sub": "sub-ann", "given_name": "Mara", "family_name": "Kim", "xms_edov": true});
    let claims = at_entra(json!({"name": "Kim Mara", "userinfo": userinfo}));
    assert_eq!(stage.names_after("entra", claims.clone()).await, ["Mara", "Kim"]);
    assert_eq!(stage.sign_in("entra", claims.clone()).await["email_verified"], false, "only names count");

    for (status, cause) in [(503, "status 503"), (0, "in time")] {
        stage.mock.state().broken = Some(("/entra/userinfo", status, String::new()));
        assert_eq!(stage.names_after("entra", claims.clone()).await, ["Mara", "Kim"]);
        assert!(stage.last_failure("entra").await.contains(cause));
    }
}

#[tokio::test]
async fn the_id_token_decides_if_userinfo_rejects_the_token_but_not_during_an_outage() {
    let stage = Stage::new(1).await;
    let groups = [stage.group("Staff").await, stage.group("Admins").await];
    stage
        .provider(
            "oidc",
            json!({"create": true, "groups": {"map": {"staff": groups[0], "admins": groups[1]}}}),
        )
        .await;

    for (status, body) in [(401, ""), (403, r#"{"error": "insufficient_scope"}"#)] {
        assert_eq!(stage.memberships_after(json!({"groups": "staff"}), &groups).await, [true, false]);
        stage.mock.state().broken = Some(("/oidc/userinfo", 503, String::new()));
        says(stage.visit(&mut stage.browser(), "oidc", person("ann")).await, FAILED);
        assert!(stage.last_failure("oidc").await.contains("503"));
        assert_eq!(stage.count_members(&groups[0]).await, 1);

        stage.mock.state().broken = Some(("/oidc/userinfo", status, body.to_owned()));
        assert_eq!(stage.memberships_after(json!({}), &groups).await, [false, false]);
        assert!(stage.last_failure("oidc").await.contains(&format!("status {status}")));
    }
}

#[tokio::test]
async fn groups_that_cannot_be_read_stay_and_absent_ones_end() {
    let stage = Stage::new(1).await;
    let groups = [stage.group("Staff").await, stage.group("Admins").await];
    stage
        .provider(
            "oidc",
            json!({"create": true, "groups": {"map": {"staff": groups[0], "admins": groups[1]}}}),
        )
        .await;

    for (unread, cause, absent) in [
        (json!({"groups": [{"name": "admins"}]}), "not a list of texts", json!({})),
        (json!({"_claim_names": {"groups": "src1"}}), "too many groups", json!({"groups": []})),
        (json!({"groups": {"admins": {}}}), "not a list of texts", json!({"groups": null})),
        (json!({"hasgroups": true}), "too many groups", json!({"_claim_names": {"roles": "src1"}})),
        (json!({"groups": [7]}), "not a list of texts", json!({"groups": ""})),
        (json!({"groups": true}), "not a list of texts", json!({"groups": {}})),
    ] {
        assert_eq!(stage.memberships_after(json!({"groups": ["staff"]}), &groups).await, [true, false]);
        assert_eq!(stage.memberships_after(unread.clone(), &groups).await, [true, false], "{unread}");
        assert!(stage.last_failure("oidc").await.contains(cause), "{unread}");
        assert_eq!(stage.memberships_after(absent.clone(), &groups).await, [false, false], "{absent}");
    }
    assert_eq!(stage.memberships_after(json!({"groups": ["admins", 7]}), &groups).await, [false, true]);
}

#[tokio::test]
async fn too_many_groups_keep_no_rights() {
    let stage = Stage::new(1).await;
    let groups = [stage.group("Staff").await, stage.group("Admins").await];
    stage.api("POST", "/roles", json!({"name": "editor"})).await.is(201);
    stage
        .api("POST", "/bindings", json!({"principal": "groups/Admins", "role": "editor", "on": "*"}))
        .await
        .is(201);
    let map = json!({"staff": groups[0], "admins": groups[1]});
    stage.provider("oidc", json!({"create": true, "groups": {"map": map}})).await;

    assert_eq!(stage.memberships_after(json!({"groups": ["staff", "admins"]}), &groups).await, [true, true]);
    assert_eq!(stage.memberships_after(json!({"hasgroups": true}), &groups).await, [true, false]);
}

#[tokio::test]
async fn a_path_grants_groups_only_after_an_administrator_has_said_that_it_is_one() {
    let stage = Stage::new(1).await;
    let groups = [stage.group("Staff").await, stage.group("Admins").await];
    let map = json!({"staff": groups[0], "admins": groups[1]});
    stage
        .provider("oidc", json!({"create": true, "groups": {"claim": "realm_access.roles", "map": map}}))
        .await;
    let of_keycloak = json!({"realm_access": {"roles": ["staff"]}});
    assert_eq!(stage.memberships_after(of_keycloak.clone(), &groups).await, [false, false]);
    assert!(stage.last_failure("oidc").await.contains("`structured`"));

    for (claim, claims) in [
        ("realm_access.roles", of_keycloak),
        (
            "resource_access.id.acme.roles",
            json!({"resource_access": {"id.acme": {"roles": "staff"}, "id": {}}}),
        ),
        ("teams.name", json!({"teams": [{"name": "staff"}, {"name": "other"}]})),
        ("urn:roles", json!({"urn:roles": {"staff": {"1": "acme.test"}, "admins": false}})),
        ("a.b", json!({"userinfo": {"sub": "sub-ann", "a": {"b": ["staff"]}}})),
    ] {
        let mapping = json!({"claim": claim, "map": map, "structured": true});
        let changed =
            stage.api("PATCH", "/identity-providers/oidc", json!({"groups": mapping})).await.is(200);
        assert_eq!(changed.json["groups"], mapping);
        assert_eq!(stage.memberships_after(json!({}), &groups).await, [false, false], "{claim}");
        assert_eq!(stage.memberships_after(claims, &groups).await, [true, false], "{claim}");
    }
    for wrong in
        [json!({"a": "admins"}), json!({"a": [{"c": "admins"}]}), json!({"a": {"b": {"admins": "no"}}})]
    {
        assert_eq!(stage.memberships_after(wrong.clone(), &groups).await, [true, false], "{wrong}");
    }
    assert!(stage.last_failure("oidc").await.contains("The path does not lead"));

    let exported = stage.get("/config").await.json;
    let plain = stage.api("PATCH", "/identity-providers/oidc", json!({"groups": {"map": map}})).await.is(200);
    assert_eq!(plain.json["groups"].get("structured"), None);
    stage.api("POST", "/config/apply", json!({"config": exported})).await.is(200);
    assert_eq!(stage.get("/identity-providers/oidc").await.json["groups"]["structured"], true);
}

#[tokio::test]
async fn errors_of_entra_id_keep_their_numbers_and_a_canceled_sign_in_is_none() {
    let stage = Stage::new(1).await;
    stage.provider("entra", json!({"create": true, "tenants": [TENANT]})).await;
    let mut browser = stage.browser();
    let mut sent_back = async |error: &str| {
        let mut back =
            stage.mock.authorize(&stage.leave(&mut browser, "entra", &[]).await, at_entra(json!({})));
        back.fields.insert("error".into(), error.into());
        back.fields.insert("error_description".into(), "AADSTS650053: ann@acme.test asked".into());
        come_back(&mut browser, &back).await
    };
    assert!(!says(sent_back("access_denied").await, CANCELED).contains(FAILED));
    assert_eq!(stage.last_failure("entra").await, "null");

    says(sent_back("invalid_client").await, FAILED);
    let failure = stage.last_failure("entra").await;
    assert!(failure.contains("`invalid_client` (AADSTS650053)") && !failure.contains("ann@"), "{failure}");

    let body = json!({"error": "invalid_request", "error_codes": [50146, "text"]});
    stage.mock.state().broken = Some(("/entra/token", 400, body.to_string()));
    says(stage.visit(&mut stage.browser(), "entra", at_entra(json!({}))).await, FAILED);
    assert!(stage.last_failure("entra").await.contains("`invalid_request` (AADSTS50146)"));
}
