//! A SAML client moves in with its persistent `NameID`s.

use conclave_saml::testing;
use serde_json::{Value, json};

use super::{Company, MARA, MARA_ID, assert_has, realm};

const KEY: &str = "saml.persistent.name.id.for.https://wiki.example.com/saml";

async fn preview(company: &Company, user: &str) -> Value {
    let path = format!("/clients/wiki-example-com-saml-b0f0a4ab/saml/preview?user={user}");
    company.get(&path).await.is(200).json
}

#[tokio::test]
async fn name_ids_stay_with_their_first_users() {
    let company = Company::new("").await;
    let id = |number: u8| format!("7c9e6679-7425-40de-944b-e07fc1f90ae{number}");
    let user = |number: u8, key: &str, value: &str| json!({"id": id(number), "username": format!("user-{number}"), "enabled": true, "attributes": {key: [value]}});
    let mut realm = realm();
    realm["users"].as_array_mut().unwrap().extend([
        user(1, KEY, "G-one"),
        user(2, "saml.persistent.name.id.for.*", "G-two"),
        user(3, KEY, "g-ONE"),
        user(4, KEY, MARA_ID),
    ]);
    realm["clients"] = json!([{"clientId": "shop"}, {
        "clientId": "https://wiki.example.com/saml", "protocol": "saml", "adminUrl": "https://wiki.example.com/acs",
        "attributes": {"saml_name_id_format": "persistent", "saml.client.signature": "false"},
        "protocolMappers": [{"protocolMapper": "saml-role-list-mapper", "config": {"attribute.name": "Role"}}],
    }]);
    realm["users"].as_array_mut().unwrap().last_mut().unwrap()["clientRoles"] =
        json!({"shop": ["orders-read"]});
    assert_has(&company.import(&realm).await.0, &json!({"clients_created": 2}));

    company.send("PUT", &format!("/users/{}/attributes", id(4)), json!({KEY: "G-one"})).await.is(200);
    for (number, expected) in [(1, "G-one".to_owned()), (2, "G-two".to_owned()), (3, id(3)), (4, id(4))] {
        assert_eq!(preview(&company, &id(number)).await["name_id"], expected);
    }
    assert!(preview(&company, &id(4)).await["xml"].as_str().unwrap().contains(">orders-read<"));
    assert_has(&company.import(&realm).await.0, &json!({"clients_created": 0}));

    company.send("PUT", &format!("/users/{}/attributes", id(1)), json!({})).await.is(200);
    let export = company.get("/export?format=keycloak").await.is(200).json;
    let users = export["users"].as_array().unwrap().iter();
    let holders: Vec<_> = users.filter(|user| !user["attributes"][KEY].is_null()).collect();
    assert_eq!(holders.len(), 1, "{export}");
    assert_eq!(holders[0]["username"], "user-1");
}

#[tokio::test]
async fn a_username_is_a_name_id_only_of_the_user_whom_the_application_knows() {
    let company = Company::new("").await;
    let create = async |name: &str| {
        let user = company
            .send("POST", "/users", json!({"name": name, "password": "seven kettles on a shelf"}))
            .await
            .is(201)
            .json;
        user["id"].as_str().unwrap().to_owned()
    };
    let delete = async |id: &str| {
        company.account.ask(&company.node, 0, "DELETE", &format!("/users/{id}")).await.is(204);
    };
    let mut realm = realm();
    let known = "7c9e6679-7425-40de-944b-e07fc1f90ae1";
    realm["users"]
        .as_array_mut()
        .unwrap()
        .push(json!({"id": known, "username": "early", "enabled": true, "attributes": {KEY: ["G-one"]}}));
    realm["clients"] = json!([{
        "clientId": "https://wiki.example.com/saml", "protocol": "saml", "adminUrl": "https://wiki.example.com/acs",
        "attributes": {"saml_name_id_format": "username", "saml.client.signature": "false"},
    }]);

    let stranger = create("early").await;
    company.import(&realm).await;
    assert_eq!(preview(&company, &stranger).await["name_id"], stranger);
    assert_eq!(preview(&company, MARA_ID).await["name_id"], MARA);

    let late = create("late").await;
    delete(&stranger).await;
    company.import(&realm).await;
    assert_eq!(preview(&company, known).await["name_id"], "early");
    assert_eq!(preview(&company, &late).await["name_id"], "late");

    delete(&late).await;
    let successor = create("late").await;
    assert_eq!(preview(&company, &successor).await["name_id"], successor);

    company.change("wiki-example-com-saml-b0f0a4ab", json!({"saml": {"name_id": "persistent"}})).await;
    assert_eq!(preview(&company, known).await["name_id"], "G-one");
}

#[tokio::test]
async fn a_client_that_knows_usernames_is_disabled_if_one_was_chosen_here() {
    for (name, is_enabled) in [(MARA, true), ("former-boss", false)] {
        let company = Company::new("").await;
        let mut realm = realm();
        realm["clients"] = json!([]);
        company.import(&realm).await;
        company.send("PATCH", &format!("/users/{MARA_ID}"), json!({"name": name})).await.is(200);

        realm["clients"] = json!([{
            "clientId": "https://wiki.example.com/saml", "protocol": "saml", "adminUrl": "https://wiki.example.com/acs",
            "attributes": {"saml_name_id_format": "username", "saml.client.signature": "false"},
        }]);
        company.import(&realm).await;
        let path = "/clients/wiki-example-com-saml-b0f0a4ab";
        let client = company.account.ask(&company.node, 0, "GET", path).await.is(200).json;
        assert_eq!(client["enabled"], is_enabled, "{name}");
    }
}

#[tokio::test]
async fn an_update_follows_a_certificate_unless_it_was_changed_here() {
    let company = Company::new("").await;
    let id = "wiki-example-com-saml-b0f0a4ab";
    let entity = "https://wiki.example.com/saml";
    let [old, new] = [0, 1].map(|number| testing::key(number).certificate().pem());
    let update = async |certificate: &str| {
        let mut realm = realm();
        realm["clients"] = json!([{
            "clientId": entity, "protocol": "saml", "adminUrl": "https://wiki.example.com/acs",
            "attributes": {"saml.signing.certificate": certificate},
        }]);
        company
            .account
            .import(&company.node, "update=true")
            .file("realm.json", realm.to_string())
            .run()
            .await;
        company.get(&format!("/clients/{id}")).await.is(200).json["saml"]["certificates"].clone()
    };

    assert_eq!(update(&old).await, json!([old]));
    assert_eq!(update(&new).await, json!([new]));
    company.change(id, json!({"saml": {"certificates": [old]}})).await;
    assert_eq!(update(&new).await, json!([old]));

    let changes = company.get("/export?changes_since_import=true").await.is(200).json;
    let last = changes.as_array().unwrap().last().unwrap();
    assert_has(last, &json!({"change": "client_keys_changed", "source_id": entity}));

    // The source removes the certificate that the client has.
    update(&old).await;
    for (certificate, is_enabled) in [(old.as_str(), true), ("", false)] {
        update(certificate).await;
        let client = company.get(&format!("/clients/{id}")).await.is(200).json;
        assert_eq!([&client["enabled"], &client["saml"]["require_signed_requests"]], [is_enabled, true]);
    }
}
