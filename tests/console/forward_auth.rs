//! An application behind a reverse proxy is created, and its proxy is configured.

use serde_json::json;
use support::console::Visitor;
use support::harness::{OPENID_BASE, World};

#[tokio::test]
async fn a_new_application_admits_its_creator_and_shows_each_configuration() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form =
        ada.get("/new-application?type=proxy").await.form("proxy").with(&[("name", "Wiki"), ("id", "wiki")]);
    let form = form.with(&[("origins", "wiki.stories.test")]);
    form.submit(&mut ada).await.answers(422, "An origin is");
    let page = form.with(&[("origins", "https://wiki.stories.test:8443")]).submit(&mut ada).await;
    let url = format!("{OPENID_BASE}/forward-auth/{}/wiki", account.id);
    page.says("Behind a reverse proxy").says(&format!("proxy_pass {url}/nginx;"));
    assert!(ada.get("/applications/wiki?tab=proxy").await.text.contains("X-Forwarded-Host $host:8443;"));
    for (proxy, line) in [
        ("caddy", "https://wiki.stories.test:8443 {"),
        ("traefik", "Host(`wiki.stories.test`)"),
        ("haproxy", "core.register_action"),
    ] {
        let page = ada.get(&format!("/applications/wiki?tab=proxy&proxy={proxy}")).await.says(line);
        assert!(!page.text.contains("{{"), "{}", page.text);
    }

    let form = ada.get("/applications/wiki?tab=proxy").await.form("/settings");
    form.with(&[("public_paths", "/health"), ("session_seconds", "1 hour"), ("allow_preflight", "true")])
        .submit(&mut ada)
        .await
        .says("was saved");
    let client = account.ask(&world, 1, "GET", "/clients/wiki").await.is(200).json;
    let origins = json!(["https://wiki.stories.test:8443"]);
    assert_eq!(
        client["proxy"],
        json!({"origins": origins, "public_paths": ["/health"], "session_seconds": 3_600, "allow_preflight": true})
    );
    assert_eq!((&client["access"]["users"], &client["home_page"]), (&json!([account.root]), &origins[0]));
}
