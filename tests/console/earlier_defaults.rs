//! The console says which objects behave as before an upgrade, and leads to their switch.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn an_api_that_withholds_its_scopes_says_so_until_the_switch_is_cleared() {
    const NOTICE: &str = "Dynamic clients get none of this API";

    let world = World::new();
    let account = world.account().await;
    let api = json!({
        "id": "notes", "name": "Notes", "resources": ["https://notes.stories.test"], "scopes": ["notes:write"],
        "withhold_scopes": true,
    });
    account.send(&world, 0, "POST", "/clients", api).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let form = ada.get("/applications/notes?tab=scopes").await.says(NOTICE).form("/settings");
    let saved = form.with(&[("withhold_scopes", "")]).submit(&mut ada).await;
    assert!(!saved.text.contains(NOTICE));
    assert!(account.ask(&world, 0, "GET", "/clients/notes").await.is(200).json["withhold_scopes"].is_null());
}

#[tokio::test]
async fn a_provider_without_routing_says_so_until_the_switch_is_set() {
    const NOTICE: &str = "does not send its email domains";

    let world = World::new();
    let account = world.account().await;
    let provider = json!({
        "id": "corp", "kind": "google", "name": "Corp", "client_id": "c", "client_secret": "hunter2",
        "domains": ["acme.test"], "exclusive": true, "route_by_domain": false,
    });
    account.send(&world, 0, "POST", "/identity-providers", provider).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/identity-providers/corp").await.says(NOTICE);

    let form = ada.get("/identity-providers/corp/edit").await.form("/edit");
    let saved = form.with(&[("route_by_domain", "true")]).submit(&mut ada).await.says("was saved");
    assert!(!saved.text.contains(NOTICE));

    // The form of an earlier release has neither field.
    let mut form = ada.get("/identity-providers/corp/edit").await.form("/edit");
    form.values.retain(|(name, _)| !["route_by_domain", "has_routing"].contains(&name.as_str()));
    let saved = form.with(&[("name", "Corporate")]).submit(&mut ada).await.says("was saved");
    assert!(!saved.text.contains(NOTICE));
}
