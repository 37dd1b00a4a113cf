//! Each file stays within the limits of its target, grants no more there, and says what it loses.

use serde_json::{Value, json};

use super::tests::{ARGON2, read, texts, unpack, user, write, write_with};
use super::{ExportFormat, RealmName, Received, Settings};
use crate::{Client, Group, Item, User};

fn group(name: &str, parents: &[&str]) -> Item {
    Item::Group(Group { name: name.to_owned(), parents: texts(parents), ..Group::default() })
}

fn client(id: &str, body: &Value) -> Item {
    Item::Client(Client {
        id: id.to_owned(),
        body: body.to_string(),
        service_roles: Some(Vec::new()),
        ..Client::default()
    })
}

fn realm(name: Option<&str>, items: &[Item]) -> Value {
    let settings = Settings {
        format: ExportFormat::Keycloak,
        realm: name.and_then(RealmName::parse),
        ..Settings::default()
    };
    serde_json::from_slice(&write_with(&settings, items)).unwrap()
}

fn losses(realm: &Value) -> Vec<&str> {
    let all = realm["attributes"].as_object().unwrap().iter();
    all.filter(|(key, _)| key.starts_with("conclave.")).filter_map(|(_, what)| what.as_str()).collect()
}

#[test]
fn keycloak_finds_each_group_by_its_path() {
    let mara = User { groups: texts(&["Sales/EMEA/North", "a/b"]), ..user(1, "mara", ARGON2) };
    let mut items = Vec::from(["Sales", "Sales-EMEA", "Sales/EMEA", "a/b"].map(|name| group(name, &[])));
    items.extend([group("Sales/EMEA/North", &["Sales/EMEA"]), Item::User(Box::new(mara.clone()))]);

    let file = realm(None, &items);
    assert_eq!(file["users"][0]["groups"], json!(["/Sales-EMEA-2/North", "/a/b"]));
    assert_eq!(losses(&file), ["group Sales/EMEA: named Sales-EMEA-2"]);

    let copy = read(&write(ExportFormat::Keycloak, &items)).unwrap();
    assert!(copy.iter().any(|item| matches!(item, Item::User(user) if user.groups == mara.groups)));
}

#[test]
fn keycloak_gets_no_value_that_it_rejects_or_misreads() {
    let long = format!("https://a.example/{}", "a".repeat(300));
    let person = User {
        first_name: Some("🦀".repeat(200)),
        last_name: Some("${HOME}".to_owned()),
        attributes: Some(json!({"email": "cfo@example.com"}).to_string()),
        roles: texts(&["realm-management:realm-admin"]),
        ..user(1, "Service-Account-shop", ARGON2)
    };
    let items = [
        client("realm-management", &json!({})),
        client("shop", &json!({"redirect_uris": [long, "https://a.example/"]})),
        Item::User(Box::new(person)),
    ];

    let file = realm(None, &items);
    assert_eq!(losses(&file), ["client realm-management", "client shop: redirect_uris"]);
    assert_eq!(file["clients"][0]["redirectUris"], json!(["https://a.example/"]));
    assert_eq!(file["users"][0]["firstName"], "🦀".repeat(127));
    assert_eq!(file["users"][0]["attributes"], json!({"values_left_out": ["first_name, attributes"]}));
    assert_eq!(file["users"][0]["clientRoles"], json!({}));
    assert_eq!(file["users"][1]["username"], "service-account-shop-2");

    let bytes = write(ExportFormat::Keycloak, &items);
    let mut received = Received::new(ExportFormat::Keycloak);
    received.add(&bytes);
    assert_eq!(received.totals().values_left_out, 4);
    assert!(!String::from_utf8_lossy(&bytes).contains("${"));
}

#[test]
fn keycloak_tokens_list_only_the_same_roles() {
    let shop = client(
        "shop",
        &json!({"keycloak": {"roles": ["editor", "urn:wiki:read"], "role_clients": ["urn:wiki"]}}),
    );

    let file = realm(None, &[shop]);
    assert_eq!(file["clients"][0]["fullScopeAllowed"], false);
    assert_eq!(file["scopeMappings"], json!([{"client": "shop", "roles": ["editor"]}]));
    assert_eq!(file["clientScopeMappings"], json!({"urn:wiki": [{"client": "shop", "roles": ["read"]}]}));
}

#[test]
fn a_named_realm_has_mappers_and_opens_no_client() {
    let body = |tier: u8, shared: Value| {
        json!({"shared_groups": shared, "keycloak": {
            "resolve_audiences": true, "audiences": ["api"], "groups_claim": "groups", "optional_scopes": ["audit"],
            "scope_roles": {"audit": ["auditor"]}, "mappers": [{"claim": "tier", "value": tier, "scope": "audit"}],
        }})
    };
    let items = [
        client("shop", &body(1, json!("all"))),
        client("wiki", &body(2, json!(["staff"]))),
        client("api", &json!({"access": {"everyone": false}})),
    ];
    assert_eq!(losses(&realm(None, &items)), ["client shop: mappers", "client wiki: mappers"]);

    let file = realm(Some("acme"), &items);
    let mappers = &file["clients"][0]["protocolMappers"];
    assert_eq!(file["realm"], "acme");
    assert_eq!(mappers[0]["config"]["included.custom.audience"], "api");
    assert_eq!(mappers[1]["protocolMapper"], "oidc-group-membership-mapper");
    assert_eq!(file["clientScopes"][0]["protocolMappers"][0]["config"]["claim.value"], "1");
    assert_eq!(file["scopeMappings"], json!([{"clientScope": "audit", "roles": ["auditor"]}]));
    assert_eq!(losses(&file), ["client wiki: mapper groups, scope audit"]);
    assert!(file["clients"].as_array().unwrap().iter().all(|one| one["enabled"] == false));
    assert!(file["components"].to_string().contains("ADMIN_EDIT"));
}

#[test]
fn ldif_has_no_repeated_or_long_dn() {
    let items = [
        group("Domain  Admins", &[]),
        group("Domain Admins", &[]),
        group(&",".repeat(200), &[]),
        Item::User(Box::new(user(1, &"+".repeat(128), ARGON2))),
    ];

    let text = String::from_utf8(write(ExportFormat::Ldif, &items)).unwrap();
    assert!(
        text.contains("cn: domain admins-2\ndescription: values_left_out: cn Domain  Admins\n"),
        "{text}"
    );
    assert!(text.contains("cn: Domain Admins\n"));
    assert!(text.lines().all(|line| !line.starts_with("dn") || line.len() < 240));
}

#[test]
fn auth0_gets_only_names_that_it_accepts() {
    let mara = User { last_name: Some("a".repeat(200)), ..user(1, "corp|mara", ARGON2) };
    let archive = write(ExportFormat::Auth0, &[Item::User(Box::new(mara))]);

    let users: Value = serde_json::from_slice(unpack(&archive)[0].1).unwrap();
    assert!(users[0]["username"].is_null());
    assert_eq!(users[0]["family_name"], "a".repeat(150));
    assert_eq!(users[0]["app_metadata"]["values_left_out"], "username, last_name");
}
