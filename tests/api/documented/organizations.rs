//! Organizations against the document.

use serde_json::json;
use support::harness::{PASSWORD, eventually};
use support::mailbox::Mailbox;
use support::organizations::tokens_in;
use support::providers::settings as provider_settings;

use super::{Asker, IN, as_operator};

fn at(route: &str) -> String {
    route.replace("{o}", "../organizations/{organization}").replace("..", IN)
}

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    // An earlier story has created the role.
    asker.ask(&at("PATCH ../settings"), &[], Some(json!({"organization_roles": ["editor"]})), 200).await;
    let user = json!({"name": "maya", "email": "maya@acme.example", "password": PASSWORD});
    asker.ask(&at("POST ../users"), &[], Some(user), 201).await;

    let names = &[("organization", "acme"), ("user", "maya"), ("domain", "acme.example")];
    for (route, status) in [
        ("POST ../organizations", 201),
        ("POST ../organizations", 409),
        ("GET ../organizations", 200),
        ("GET {o}", 200),
        ("PATCH {o}", 200),
        ("GET {o}/roles", 200),
        ("PUT {o}/members/{user}", 200),
        ("GET {o}/members", 200),
        ("GET {o}/members/{user}", 200),
        ("GET ../users/{user}/organizations", 200),
        ("DELETE {o}/members/{user}", 204),
        ("POST {o}/domains", 201),
        ("GET {o}/domains", 200),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
    asker.ask(&at("POST {o}/domains/{domain}/verify"), names, Some(json!({"skip_dns": true})), 200).await;

    providers(asker).await;
    directories(asker).await;
    invitations(asker).await;
    for (route, status) in
        [("GET {o}/audit", 200), ("DELETE {o}/domains/{domain}", 204), ("DELETE {o}", 204), ("GET {o}", 404)]
    {
        asker.example_of(&at(route), names, status).await;
    }
}

async fn providers(asker: &mut Asker<'_>) {
    let names = &[("organization", "acme"), ("provider", "okta")];
    asker.example_of(&at("POST {o}/identity-providers"), names, 201).await;
    for (route, status) in [
        ("GET {o}/identity-providers", 200),
        ("GET {o}/identity-providers/{provider}", 200),
        ("PATCH {o}/identity-providers/{provider}", 200),
        ("DELETE {o}/identity-providers/{provider}", 204),
    ] {
        asker.example_of(&at(route), names, status).await;
    }

    // The test may send a request, so it gets a provider on this machine.
    let names = &[("organization", "acme"), ("provider", "own")];
    asker
        .ask(&at("POST {o}/identity-providers"), names, Some(provider_settings("own", &json!({}))), 201)
        .await;
    asker.ask(&at("POST {o}/identity-providers/{provider}/test"), names, None, 200).await;
    asker.ask(&at("DELETE {o}/identity-providers/{provider}"), names, None, 204).await;
}

async fn directories(asker: &mut Asker<'_>) {
    let created = asker.example_of(&at("POST {o}/directories"), &[("organization", "acme")], 201).await;
    let group = json!({"displayName": "Editors"});
    let group = asker
        .node
        .ask("POST", "/scim/v2/Groups", created["api_key"].as_str().unwrap(), Some(group))
        .await
        .json();

    let names = &[
        ("organization", "acme"),
        ("directory", created["id"].as_str().unwrap()),
        ("key", created["key_id"].as_str().unwrap()),
        ("group", group["id"].as_str().unwrap()),
    ];
    for (route, status) in [
        ("PUT {o}/groups/{group}/roles", 200),
        ("GET {o}/groups", 200),
        ("GET {o}/directories", 200),
        ("GET {o}/directories/{directory}", 200),
        ("POST {o}/directories/{directory}/keys", 201),
        ("GET {o}/directories/{directory}/keys", 200),
        ("DELETE {o}/directories/{directory}/keys/{key}", 204),
        ("DELETE {o}/directories/{directory}", 204),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
}

async fn invitations(asker: &mut Asker<'_>) {
    let mailbox = Mailbox::open().await;
    let root = asker.token.clone();
    as_operator(asker);
    let server = json!({"url": mailbox.url(), "from": "login@example.com"});
    asker.ask("PUT /v1/cluster/mail", &[], Some(server), 200).await;
    asker.token.clone_from(&root);

    let acme = ("organization", "acme");
    let sent = asker.example_of(&at("POST {o}/invitations"), &[acme], 201).await;
    let listed = asker.ask(&at("GET {o}/invitations"), &[acme], None, 200).await;
    assert_eq!(listed["items"], sent["items"]);
    let second = ("invitation", sent["items"][1]["id"].as_str().unwrap());
    asker.ask(&at("DELETE {o}/invitations/{invitation}"), &[acme, second], None, 204).await;

    let token =
        eventually("the email", async || tokens_in(&mailbox.mails(), "maya@acme.example").pop()).await;
    let own = asker
        .ask(&at("POST ../sign-in"), &[], Some(json!({"login": "maya", "password": PASSWORD})), 200)
        .await;
    own["access_token"].as_str().unwrap().clone_into(&mut asker.token);
    asker.ask(&at("POST ../invitations/join"), &[], Some(json!({"token": token})), 200).await;
    asker.example_of(&at("POST ../invitations/join"), &[], 410).await;

    as_operator(asker);
    asker.ask("DELETE /v1/cluster/mail", &[], None, 200).await;
    asker.token = root;
}
