//! An application is created, signs a user in, is changed, disabled and deleted.

use conclave::http::query::encode;
use serde_json::{Value, json};
use support::browser::posted;
use support::client::Client;
use support::console::{Page, Visitor};
use support::form::Form;
use support::harness::{Account, World};

const CALLBACK: &str = "https://orders.stories.test/callback";
/// Of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

/// The value with this label and a copy button.
#[track_caller]
pub(super) fn copied(page: &Page, label: &str) -> String {
    let rest =
        page.text.split(&format!(">{label}<")).nth(1).unwrap_or_else(|| panic!("no {label}: {}", page.text));
    let value = rest.split("<code id=\"").nth(1).unwrap().split('>').nth(1).unwrap();
    value.split('<').next().unwrap().to_owned()
}

async fn create(visitor: &mut Visitor, kind: &str, typed: &[(&str, &str)]) -> Page {
    let form = visitor.get(&format!("/new-application?type={kind}")).await.form(kind);
    form.with(typed).submit(visitor).await
}

async fn form_of(visitor: &mut Visitor, id: &str, tab: &str) -> Form {
    visitor.get(&format!("/applications/{id}?tab={tab}")).await.form("/settings")
}

async fn stored(client: &Client, account: &Account, id: &str) -> Value {
    let mut stored = account.ask(client, 1, "GET", &format!("/clients/{id}")).await.is(200).json;
    stored["updated_at"].take();
    stored
}

/// Whether the application is known by that secret.
async fn is_known(client: &Client, account: &Account, id: &str, secret: &str) -> bool {
    let form = [("client_id", id), ("client_secret", secret), ("token", "none")];
    let asked = posted(client.post(1, format!("/oidc/{}/introspect", account.id)), &form).await;
    assert!([200, 401].contains(&asked.status), "{asked:?}");
    asked.status == 200
}

#[tokio::test]
async fn a_developer_copies_four_settings_and_users_sign_in() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/applications").await.says("No applications yet");
    let wrong = ada.post("/new-application", &[("name", "Orders"), ("redirect_uris", "orders")]).await;
    wrong.answers(422, "A redirect URI must be absolute").answers(422, "value=\"Orders\"");
    ada.post("/new-application", &[("name", "Orders")]).await.answers(422, "This field is required");
    // Sent twice it makes one, and shows the same secret.
    let form = [("once", "a-form"), ("name", "Orders <b>"), ("public", "false"), ("redirect_uris", CALLBACK)];
    let page = ada.post("/new-application", &form).await.says("Application created").says("not shown again");
    let [issuer, id, secret, place] =
        ["Issuer", "Client ID", "Client secret", "Redirect URI"].map(|name| copied(&page, name));
    assert!(issuer.ends_with(&format!("/oidc/{}", account.id)) && place == CALLBACK, "{issuer} {place}");
    let again = ada.post("/new-application", &form).await;
    assert_eq!((copied(&again, "Client ID"), copied(&again, "Client secret")), (id.clone(), secret.clone()));
    ada.get("/applications").await.says("<bdi>Orders &#60;b&#62;</bdi>").says("orders.stories.test");
    assert!(is_known(&world, &account, &id, &secret).await);

    let request = encode(&[
        ("client_id", &id),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ]);
    let path = format!("/oidc/{}/authorize?{request}", account.id);
    let back = ada.browser.send("GET", &path, &[]).await;
    let code = back.header("location").and_then(|to| to.split("code=").nth(1)).unwrap();
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.split('&').next().unwrap()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &id),
        ("client_secret", &secret),
    ];
    posted(world.post(2, format!("/oidc/{}/token", account.id)), &form).await.is(200);
    let here = format!("/applications/{id}");
    let page = ada.get(&here).await.says("Client credentials");
    ada.get(&format!("{here}?tab=consents")).await.says("<bdi>Ada</bdi>");
    assert!(!page.text.contains(&secret), "secrets are shown once");
    ada.get("/consents").await.says("<bdi>Ada</bdi>").says(&here);
    let consent = format!("{} {id}", account.root);
    let page = ada.post(&format!("{here}/withdraw"), &[("consent", &consent)]).await;
    page.says("signed out of the application").says("No consents yet");
}

#[tokio::test]
async fn an_application_is_changed_disabled_and_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mut eve = Visitor::sign_in(&world, &account, &account.email).await;
    let form = [("name", "Orders"), ("redirect_uris", CALLBACK)];
    let page = ada.post("/new-application", &form).await.says("Application created");
    let (id, first) = (copied(&page, "Client ID"), copied(&page, "Client secret"));
    let here = format!("/applications/{id}");
    let at = |verb: &str| format!("{here}/{verb}");

    let (form, tokens) = (form_of(&mut ada, &id, "settings").await, form_of(&mut ada, &id, "tokens").await);
    form_of(&mut eve, &id, "settings")
        .await
        .with(&[("name", "Shop")])
        .submit(&mut eve)
        .await
        .says("was saved");
    // A change on another tab is no conflict.
    tokens.with(&[("algorithm", "ES256")]).submit(&mut ada).await.says("was saved");
    let both = form.with(&[("name", "Till")]).submit(&mut ada).await.answers(412, "Save my version");
    let both = both.answers(412, "<bdi>Shop</bdi>").answers(412, "<bdi>Till</bdi>");
    let saved = both.form("/settings").submit(&mut ada).await.says("<bdi>Till</bdi>");
    saved.form("/restore").submit(&mut ada).await.says("was undone").says("<bdi>Shop</bdi>");
    // The form of release 0.3.0.
    let seen = ada.get(&at("edit")).await.says(CALLBACK).field("revision");
    let released =
        [("name", "Shop"), ("redirect_uris", CALLBACK), ("asks_consent", "true"), ("revision", &seen)];
    ada.post(&at("edit"), &released).await.says("was saved");
    let client = stored(&world, &account, &id).await;
    assert_eq!([&client["consent"], &client["algorithm"]], ["ask", "ES256"]);

    let page = ada.post(&at("add-secret"), &[("label", "second"), ("days", "30")]).await;
    let second = copied(&page.says("Secret created"), "Client secret");
    let page = ada.get(&here).await.says("<bdi>second</bdi>");
    // The first one has none.
    let row = page.text.split("<bdi>Client secret</bdi>").nth(1).unwrap();
    let revoke = at(row.split(&at("")).nth(1).unwrap().split('"').next().unwrap());
    ada.get(&revoke).await.says("Revoke the secret?");
    ada.post(&revoke, &[]).await.says("The secret was revoked");
    assert!(!is_known(&world, &account, &id, &first).await && is_known(&world, &account, &id, &second).await);

    let undo = ada.post(&at("disable"), &[]).await.says("Loses:").confirm(&mut ada).await;
    let undo = undo.says("was disabled").says("Undo").field("revision");
    assert!(!is_known(&world, &account, &id, &second).await);
    ada.post(&at("enable"), &[("revision", &undo), ("confirmed", "true")]).await.says("was enabled");
    assert!(is_known(&world, &account, &id, &second).await);
    let question = ada.get(&at("delete")).await.says("Delete the application").says("Loses:");
    question.says(&format!("/clients/{id} -H"));
    ada.post(&at("delete"), &[]).await.says("was deleted").says("No applications yet");
    ada.get(&at("edit")).await.answers(404, "This application does not exist");
}

#[tokio::test]
async fn applications_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains(&format!("/console/{}/applications", account.id)));
    for path in ["/applications", "/consents"] {
        ben.get(path).await.answers(403, "iam:clients:read");
    }
    let form = [("name", "Mine"), ("redirect_uris", CALLBACK), ("consent", "a b")];
    for path in ["/new-application", "/consents/withdraw"] {
        ben.post(path, &form).await.answers(403, "iam:clients:write");
    }
}

#[tokio::test]
async fn each_type_gets_its_flow() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let (code, device) = ("authorization_code", "urn:ietf:params:oauth:grant-type:device_code");
    for (kind, field, client_type, grants, endpoint) in [
        ("web", Some("redirect_uris"), "confidential", json!([code, "refresh_token"]), "Authorization URL"),
        ("browser", Some("redirect_uris"), "public", json!([code, "refresh_token"]), "Authorization URL"),
        ("machine", None, "confidential", json!([]), "Token URL"),
        ("api", Some("resources"), "confidential", json!([]), "Introspection URL"),
        ("device", None, "public", json!([device, "refresh_token"]), "Device authorization URL"),
    ] {
        let mut typed = vec![("name", "Orders"), ("id", kind)];
        typed.extend(field.map(|field| (field, CALLBACK)));
        let page = create(&mut ada, kind, &typed).await.says("Application created").says(endpoint);
        assert_eq!(page.text.contains("id=\"client-secret\""), client_type == "confidential");
        let client = stored(&world, &account, kind).await;
        assert_eq!(
            [&client["type"], &client["grant_types"], &client["groups_claim"]],
            [&json!(client_type), &grants, &json!("groups")]
        );
        let listed =
            ada.get(&format!("/applications?type={kind}")).await.says(&format!("/applications/{kind}\""));
        assert_eq!(listed.text.matches("<td class=\"name\"").count(), 1, "{kind}");
    }
    create(&mut ada, "device", &[("name", "TV"), ("id", "web")])
        .await
        .answers(422, "Another application has this client ID");
    let pattern = [("name", "Orders"), ("redirect_uris", "https://orders.stories.test/*"), ("id", "a b")];
    let page = create(&mut ada, "web", &pattern)
        .await
        .answers(422, "list each URI")
        .answers(422, "test/*</textarea>");
    page.answers(422, "id=\"id-error\"");
}

#[tokio::test]
async fn a_machine_client_is_created_in_one_step_and_its_tokens_are_revoked() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "billing", &["invoices:write"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/new-application?type=machine").await.form("machine");
    let form = form.with(&[("name", "Billing worker"), ("roles", "billing")]);
    let page = form.submit(&mut ada).await.says("Application created");
    let [id, secret] = ["Client ID", "Client secret"].map(|label| copied(&page, label));
    assert_eq!(copied(&form.submit(&mut ada).await, "Client secret"), secret, "a double click");
    let credentials = [("client_id", id.as_str()), ("client_secret", &secret)];
    let ask = async |endpoint: &str, field| {
        let form = [credentials[0], credentials[1], field];
        posted(world.post(1, format!("/oidc/{}/{endpoint}", account.id)), &form).await.is(200)
    };
    let granted = ask("token", ("grant_type", "client_credentials")).await;
    assert_eq!(granted.text("scope"), "invoices:write");
    let token = granted.text("access_token");
    assert_eq!(ask("introspect", ("token", &token)).await.json["active"], true);
    let created = account.ask(&world, 0, "GET", &format!("/clients/{id}")).await.is(200);
    assert_eq!(created.json["shared_sessions"], true);
    let here = format!("/applications/{id}");
    ada.get(&here).await.says("value=\"billing-worker\"").says("billing</span>");
    ada.post(&format!("{here}/revoke-tokens"), &[]).await.says("were revoked").says(">Active<");
    assert_eq!(ask("introspect", ("token", &token)).await.json["active"], false);
    let fresh = ask("token", ("grant_type", "client_credentials")).await.text("access_token");
    let active = posted(
        world.post(2, format!("/oidc/{}/introspect", account.id)),
        &[credentials[0], credentials[1], ("token", &fresh)],
    );
    assert_eq!(active.await.json["active"], true);

    // A rejected client leaves no service account behind, and an existing one is used only on request.
    create(&mut ada, "machine", &[("name", "Reports"), ("id", &id)]).await.answers(422, "has this client ID");
    account.ask(&world, 0, "GET", "/service-accounts/reports").await.is(404);
    create(&mut ada, "machine", &[("name", "Billing worker")]).await.answers(422, "exists already");
    create(&mut ada, "machine", &[("name", "Second"), ("service_account", "billing-worker")])
        .await
        .says("created");
}

#[tokio::test]
async fn every_setting_is_edited_and_no_tab_changes_another() {
    let world = World::new();
    let account = world.account().await;
    let service =
        account.send(&world, 0, "POST", "/service-accounts", json!({"name": "robot"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    create(&mut ada, "web", &[("name", "Orders"), ("id", "orders"), ("redirect_uris", CALLBACK)])
        .await
        .says("created");
    let url = "https://orders.stories.test/x";
    let mut expected = stored(&world, &account, "orders").await;
    for (tab, name, typed, value) in [
        ("settings", "name", "Shop", json!("Shop")),
        ("settings", "home_page", url, json!(url)),
        (
            "settings",
            "redirect_uris",
            "https://a.test/1,\r\n https://a.test/2",
            json!(["https://a.test/1", "https://a.test/2"]),
        ),
        ("settings", "logout_uris", url, json!([url])),
        ("settings", "backchannel_logout_uri", url, json!(url)),
        ("settings", "pkce", "", json!("optional")),
        ("settings", "consent", "ask", json!("ask")),
        ("flows", "grant_types", "authorization_code", json!(["authorization_code"])),
        ("flows", "service_account", "robot", service.json["id"].clone()),
        ("flows", "require_pushed_authorization_requests", "true", json!(true)),
        ("compatibility", "redirect_prefixes", url, json!([url])),
        ("compatibility", "logout_prefixes", url, json!([url])),
        ("compatibility", "subject", "legacy_id", json!("legacy_id")),
        ("tokens", "access_token_seconds", "90", json!(90)),
        ("tokens", "refresh_token_seconds", "30 days", json!(2_592_000)),
        ("tokens", "algorithm", "ES256", json!("ES256")),
        ("tokens", "groups_claim", "roles", json!("roles")),
        ("tokens", "id_token_claims", "minimal", json!("minimal")),
        ("tokens", "dpop_bound_access_tokens", "true", json!(true)),
        ("scopes", "scopes", "a:read, a:write", json!(["a:read", "a:write"])),
        ("scopes", "default_scopes", "a:read", json!(["a:read"])),
        ("scopes", "default_resource", url, json!(url)),
        ("scopes", "exchange_to", url, json!([url])),
        ("scopes", "resources", url, json!([url])),
        ("scopes", "open_scopes", "a:read", json!(["a:read"])),
        ("keys", "jwks", "{\"keys\": []}", json!({"keys": []})),
        ("keys", "assertion_audience", "token_endpoint", json!("token_endpoint")),
        ("keys", "assertion_reuse", "until_expiry", json!("until_expiry")),
    ] {
        form_of(&mut ada, "orders", tab)
            .await
            .with(&[(name, typed)])
            .submit(&mut ada)
            .await
            .says("was saved");
        expected[name] = value;
        assert_eq!(stored(&world, &account, "orders").await, expected, "{name}");
    }
    let format =
        [("token_format", "keycloak"), ("keycloak.audiences", "account"), ("keycloak.roles", "[\"a, b\"]")];
    let saved = form_of(&mut ada, "orders", "compatibility").await.with(&format).submit(&mut ada).await;
    saved.says("was saved").says("accepts any redirect URI under");
    expected["token_format"] = json!("keycloak");
    expected["keycloak"] = json!({
        "scopes": ["profile", "email", "roles"], "audiences": ["account"], "resolve_audiences": true, "roles": ["a, b"],
        "groups_claim": null, "group_paths": true, "groups_in": ["id_token", "userinfo", "access_token"],
    });
    assert_eq!(stored(&world, &account, "orders").await, expected);
    for tab in ["settings", "flows", "tokens", "scopes", "api-access", "keys", "compatibility"] {
        form_of(&mut ada, "orders", tab).await.submit(&mut ada).await.says("no changes");
    }
    let keys = form_of(&mut ada, "orders", "keys").await.with(&[("jwks_uri", url)]);
    keys.submit(&mut ada).await.answers(422, "not both");
    let saved = keys.with(&[("jwks", "")]).submit(&mut ada).await.says("was saved");
    assert_eq!(stored(&world, &account, "orders").await["jwks_uri"], url);
    saved.form("/restore").submit(&mut ada).await.says("was undone");
    assert_eq!(stored(&world, &account, "orders").await, expected);

    for (tab, name, typed) in [
        ("settings", "home_page", "javascript:alert(1)"),
        ("flows", "service_account", "nobody"),
        ("compatibility", "redirect_prefixes", "https://a.test"),
        ("tokens", "access_token_seconds", "2 days"),
        ("compatibility", "keycloak.groups_claim", "sub"),
        ("scopes", "scopes", "iam:usres:read"),
        ("scopes", "resources", "orders"),
        ("keys", "jwks", "{"),
    ] {
        let page = form_of(&mut ada, "orders", tab).await.with(&[(name, typed)]).submit(&mut ada).await;
        page.answers(422, &format!("id=\"{name}-error\"")).answers(422, typed);
    }
}

#[tokio::test]
async fn each_type_has_few_tabs_and_its_rare_settings_under_advanced() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let links = |page: &Page, label: &str| {
        let (_, rest) = page.text.split_once(&format!("aria-label=\"{label}\">")).unwrap();
        let links = rest.split("</nav>").next().unwrap().split_terminator("</a>");
        links.map(|link| link.rsplit('>').next().unwrap()).collect::<Vec<_>>().join(", ")
    };

    for (kind, own, tabs) in [
        ("web", &[("redirect_uris", CALLBACK)][..], "Settings, Access, Claims, Provisioning, Consents"),
        ("machine", &[], "Settings, Access, Claims, Provisioning"),
        ("saml", &[("source", "later")], "Settings, SAML, Access, Attributes, Provisioning"),
        (
            "proxy",
            &[("origins", "https://orders.stories.test")],
            "Settings, Forward auth, Access, Provisioning",
        ),
        ("ldap", &[], "Settings, LDAP, Access, Provisioning"),
    ] {
        create(&mut ada, kind, &[own, &[("name", kind), ("id", kind)]].concat()).await.says("created");
        let page = ada.get(&format!("/applications/{kind}")).await;
        assert_eq!(links(&page, "Application"), format!("{tabs}, Advanced, Activity"));
    }

    let page = ada.get("/applications/web?tab=ldap").await.says("aria-current=\"page\">Advanced");
    let sections = "Flows, Tokens, Scopes and APIs, Conclave API, Client keys, Compatibility, LDAP";
    assert_eq!(links(&page, "Advanced"), sections);
}

#[tokio::test]
async fn the_profile_requires_keys_and_revokes_the_secret_for_good() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let body = json!({"id": "orders", "name": "Orders", "redirect_uris": [CALLBACK]});
    let secret = account.send(&world, 0, "POST", "/clients", body).await.is(201).text("client_secret");
    let jwks = json!({"keys": [support::proofs::Key::new().jwk]}).to_string();

    let form = form_of(&mut ada, "orders", "keys").await.with(&[("profile", "fapi2")]);
    form.submit(&mut ada).await.answers(422, "is required");
    assert!(is_known(&world, &account, "orders", &secret).await);

    let saved = form.with(&[("jwks", &jwks)]).submit(&mut ada).await.says("were revoked");
    assert!(!saved.text.contains("/orders/restore"));
    assert_eq!(stored(&world, &account, "orders").await["profile"], "fapi2");
    form_of(&mut ada, "orders", "keys").await.submit(&mut ada).await.says("no changes");

    form_of(&mut ada, "orders", "keys")
        .await
        .with(&[("profile", "")])
        .submit(&mut ada)
        .await
        .says("was saved");
    assert_eq!(stored(&world, &account, "orders").await["profile"], Value::Null);
    assert!(!is_known(&world, &account, "orders", &secret).await);

    let typed = [("name", "Bank"), ("redirect_uris", CALLBACK), ("profile", "fapi2"), ("jwks", &jwks)];
    create(&mut ada, "web", &typed).await.says("authenticates with its keys");
}

#[tokio::test]
async fn the_profile_hides_what_it_forbids_and_a_save_keeps_that() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let jwks = json!({"keys": [support::proofs::Key::new().jwk]});
    let body =
        json!({"id": "bank", "name": "Bank", "redirect_uris": [CALLBACK], "profile": "fapi2", "jwks": jwks});
    account.send(&world, 0, "POST", "/clients", body).await.is(201);
    let before = stored(&world, &account, "bank").await;

    for (tab, hidden) in [
        ("settings", "New secret, Federated credentials, Require PKCE, Add SAML"),
        ("flows", "Device flow, Allow HTTP, Require PAR, bank?tab=ldap, bank?tab=api-access"),
        ("tokens", "Require DPoP, Signing algorithm"),
        ("keys", "assertion_audience, assertion_reuse"),
        ("compatibility", "redirect_prefixes"),
    ] {
        let page = ada.get(&format!("/applications/bank?tab={tab}")).await;
        assert!(page.text.contains(">FAPI 2.0</span>"), "{tab}");
        for text in hidden.split(", ") {
            assert!(!page.text.contains(text), "{tab}: {text}");
        }
        page.form("/settings").submit(&mut ada).await.says("no changes");
    }
    assert_eq!(stored(&world, &account, "bank").await, before);
}
