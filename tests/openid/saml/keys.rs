//! The keys of an application.

use futures_util::future::join_all;

use super::*;

#[tokio::test]
async fn a_key_is_rotated_without_a_failed_sign_in_here_or_elsewhere() {
    let company = Company::new().await;
    let (mut wiki, chat) =
        (company.service("wiki", json!({})).await, company.service("chat", json!({})).await);
    let (mut browser, _) = company.signed_in(&wiki).await;
    let published = async || {
        company
            .metadata("wiki")
            .await
            .signing_certificates
            .iter()
            .map(|one| json!(one.pem()))
            .collect::<Vec<_>>()
    };
    let old = company.ask("GET", "/clients/wiki/saml/keys").await.is(200).items()[0].clone();
    let new = company.ask("POST", "/clients/wiki/saml/keys").await.is(201).json;
    let path = |key: &Value| format!("/clients/wiki/saml/keys/{}", key["id"].as_str().unwrap());
    assert_eq!((&old["active"], &new["active"]), (&json!(true), &json!(false)));
    assert_eq!(published().await, [old["certificate"].clone(), new["certificate"].clone()]);
    wiki.assertion(&open(&mut browser, &wiki.request("", "")).await);
    company.ask("DELETE", &path(&old)).await.is(400);

    company.ask("POST", &format!("{}/activate", path(&new))).await.is(200);
    assert_eq!(published().await, [new["certificate"].clone(), old["certificate"].clone()]);
    company.ask("DELETE", &path(&old)).await.is(204);
    wiki.idp = company.metadata("wiki").await;
    assert_eq!(
        company.ask("GET", "/clients/wiki/saml").await.is(200).json["certificate"],
        new["certificate"]
    );
    for _ in 0..3 {
        wiki.assertion(&open(&mut browser, &wiki.request("", "")).await);
    }
    chat.assertion(&open(&mut browser, &chat.request("", "")).await);

    // A new application with the same ID inherits no key.
    company.ask("DELETE", "/clients/wiki").await.is(204);
    assert_ne!(
        company.service("wiki", json!({})).await.idp.signing_certificates,
        wiki.idp.signing_certificates
    );
}

#[tokio::test]
async fn a_missing_key_is_created_once_whichever_nodes_race() {
    use conclave::domain::openid::OpenIdCommand;
    use conclave::domain::openid::client::{ClientId, ClientSetting};
    use conclave::domain::openid::options::ClientOption;
    use conclave::domain::{AccountId, Action, Actor, Command};

    let company = Company::new().await;
    company
        .send("POST", "/clients", json!({"id": "wiki", "name": "Wiki", "access": {"everyone": true}}))
        .await
        .is(201);
    // The command alone, as if its node had crashed afterwards.
    let settings = vec![ClientSetting::Option(ClientOption::Saml(Some(Vec::new())))];
    let action =
        Action::OpenId(OpenIdCommand::UpdateClient { client: ClientId::parse("wiki").unwrap(), settings });
    let account = AccountId::parse(&company.account.id).unwrap();
    let command =
        Command { account, by: Actor::System, origin: Origin::default(), expect: Vec::new(), action };
    let request = Request::once(tokio::time::Instant::now() + TEST_TIMEOUT, Origin::default());
    World::node(0).app().execute(&command, &request).await.unwrap();

    let path = format!("/saml/{account}/idp/wiki/metadata");
    let replies = join_all((0..6).map(async |node| company.client.get(node, &path).await.is(200).body)).await;
    assert!(replies.iter().all(|body| *body == replies[0]));
    assert_eq!(company.ask("GET", "/clients/wiki/saml/keys").await.items().len(), 1);
}

#[tokio::test]
async fn a_cached_key_does_not_stand_in_for_another_with_its_id() {
    use conclave::domain::AccountId;
    use conclave::domain::saml::{Certificate, key};
    use conclave::replica::Consistency;

    let company = Company::new().await;
    company.service("wiki", json!({})).await;
    let (app, account) = (World::node(0).app(), AccountId::parse(&company.account.id).unwrap());
    let view = app.view(Consistency::Linearizable, tokio::time::Instant::now() + TEST_TIMEOUT).await.unwrap();
    let mut key = key::list_all(&view, account).unwrap().remove(0);
    let cached = app.open_saml_key(account, &key).unwrap();
    key.certificate = Certificate(testing::key(0).certificate().der().to_vec());
    assert!(
        app.open_saml_key(account, &key).ok().is_none_or(|other| other.certificate() != cached.certificate())
    );
}
