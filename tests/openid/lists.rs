//! The claims `roles` and `groups`, in ID tokens, in access tokens and at `userinfo`.

use serde_json::{Value, json};
use support::browser::Browser;
use support::harness::{Account, World};
use support::openid::{Application, code_in};
use support::tokens::claims;

/// The ID token of a sign-in with this scope, and the claims of the ID token, the access token and `userinfo`.
async fn sign_in(application: &Application, browser: &mut Browser, scope: &str) -> (String, [Value; 3]) {
    let back = browser.go("GET", &application.request(&[("scope", scope)]), &[]).await.unwrap_err();
    let tokens = application.redeem(1, &code_in(&back)).await.is(200);
    let (id, access) = (tokens.text("id_token"), tokens.text("access_token"));
    assert!(id.len() < 8_192 && access.len() < 8_192, "{} {}", id.len(), access.len());
    let all = [claims(&id), claims(&access), application.userinfo(2, &access).await.is(200).json];
    (id, all)
}

async fn join(world: &World, account: &Account, user: &str, group: &str) {
    let id = account.send(world, 0, "POST", "/groups", json!({"name": group})).await.is(201).text("id");
    account.ask(world, 0, "PUT", &format!("/groups/{id}/members/users/{user}")).await.is(200);
}

async fn send_group_names(world: &World, account: &Account, application: &Application) {
    let path = format!("/clients/{}", application.id);
    assert_eq!(account.ask(world, 0, "GET", &path).await.is(200).json["groups_claim"], "roles");
    let changed = account.send(world, 0, "PATCH", &path, json!({"groups_claim": "groups"})).await.is(200);
    assert_eq!(changed.json["groups_claim"], "groups");
}

#[tokio::test]
async fn the_claim_groups_has_roles_or_groups_as_the_client_says() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &[]).await;
    account.user(&world, "gus", &["writer"]).await;
    for group in ["staff", "Design Team"] {
        join(&world, &account, "gus", group).await;
    }
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "gus").await;
    let (roles, groups) = (json!(["writer"]), json!(["Design Team", "staff"]));
    let (_, [id, access, info]) = sign_in(&application, &mut browser, "openid groups").await;
    assert_eq!([&id["groups"], &access["groups"], &info["groups"], &access["roles"]], [&roles; 4]);
    assert_eq!((id.get("roles"), &access["azp"]), (None, &json!(application.id)));

    send_group_names(&world, &account, &application).await;
    for told in sign_in(&application, &mut browser, "openid roles groups").await.1 {
        assert_eq!((&told["roles"], &told["groups"]), (&roles, &groups), "{told}");
    }
    for told in sign_in(&application, &mut browser, "openid roles").await.1 {
        assert_eq!((&told["roles"], told.get("groups")), (&roles, None), "{told}");
    }
    let request = application.request(&[("scope", "openid groups"), ("prompt", "consent")]);
    assert!(browser.go("GET", &request, &[]).await.unwrap().contains("see your groups"));
    let wrong = json!({"name": "Wiki", "groups_claim": "both"});
    account.send(&world, 0, "POST", "/clients", wrong).await.is(400);
}

#[tokio::test]
async fn an_id_token_has_a_whole_list_or_none() {
    let world = World::new();
    let account = world.account().await;
    let roles: Vec<String> = (0..100).map(|number| format!("project-{number:02}-developers")).collect();
    account.user(&world, "gus", &[]).await;
    let give = async |role: &str| {
        account.role(&world, role, &[]).await;
        account.ask(&world, 0, "PUT", &format!("/users/gus/roles/{role}")).await.is(200);
    };
    for role in &roles {
        give(role).await;
    }
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "gus").await;
    let (token, [id, access, _]) =
        sign_in(&application, &mut browser, "openid profile email roles groups").await;
    assert_eq!((&id["roles"], &id["groups"], id.get("roles_omitted")), (&json!(roles), &json!(roles), None));
    for list in ["roles", "groups"] {
        assert_eq!((&access[list], &access[format!("{list}_omitted")]), (&json!(roles[..42]), &json!(true)));
    }
    // Such a token is longer than an authorization request may otherwise be.
    let hinted = application.request(&[("id_token_hint", &token), ("prompt", "none")]);
    code_in(&browser.go("GET", &hinted, &[]).await.unwrap_err());

    for number in 0..60 {
        give(&format!("{}-{number}", "x".repeat(55))).await;
    }
    for list in ["roles", "groups"] {
        let (_, [id, _, info]) = sign_in(&application, &mut browser, &format!("openid {list}")).await;
        assert_eq!((id.get(list), &id["roles_omitted"]), (None, &json!(true)), "{id}");
        assert_eq!(info[list].as_array().unwrap().len(), 160);
    }

    send_group_names(&world, &account, &application).await;
    join(&world, &account, "gus", "staff").await;
    let (_, [id, ..]) = sign_in(&application, &mut browser, "openid roles groups").await;
    assert_eq!((id.get("roles"), &id["groups"], id.get("groups_omitted")), (None, &json!(["staff"]), None));
    // JSON doubles the length of these names.
    for number in 0..16 {
        join(&world, &account, "gus", &format!("{number}{}", "\"".repeat(190))).await;
    }
    let (_, [id, access, info]) = sign_in(&application, &mut browser, "openid groups").await;
    assert_eq!((id.get("groups"), id.get("roles_omitted")), (None, None));
    assert_eq!([&id["groups_omitted"], &access["groups_omitted"]], [true; 2]);
    assert_eq!(info["groups"].as_array().unwrap().len(), 17);
}

#[tokio::test]
async fn an_application_is_told_only_the_shared_ones_of_the_nested_groups() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "gus", &[]).await;
    join(&world, &account, "gus", "design").await;
    let design =
        account.ask(&world, 0, "GET", "/users/gus/groups").await.is(200).json["items"][0]["id"].take();
    let staff = account.send(&world, 0, "POST", "/groups", json!({"name": "staff"})).await.is(201).text("id");
    let nesting = format!("/groups/{staff}/members/groups/{}", design.as_str().unwrap());
    account.ask(&world, 0, "PUT", &nesting).await.is(200);
    let application = Application::make(&world, &account).await;
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "gus").await;
    for (change, groups) in [
        (json!({"groups_claim": "groups"}), json!(["design", "staff"])),
        (json!({"access": {"groups": ["staff"]}}), json!(["staff"])),
        (json!({"shared_groups": ["design"]}), json!(["design"])),
    ] {
        account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), change).await.is(200);
        for told in sign_in(&application, &mut browser, "openid groups").await.1 {
            assert_eq!(told["groups"], groups, "{told}");
        }
    }
}

/// The client is confidential, so its refreshes write nothing unless they bring new claims.
#[tokio::test]
async fn a_session_ends_on_every_node_with_a_group_that_a_refresh_has_claimed() {
    for (has_opted_in, is_temporary) in [(false, false), (false, true), (true, false)] {
        let world = World::new();
        let account = world.account().await;
        account.user(&world, "gus", &[]).await;
        let application = Application::make(&world, &account).await;
        let settings = json!({"groups_claim": "groups", "revoke_on_lost_claims": has_opted_in});
        account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);

        let mut browser = Browser::new(&world);
        application.sign_in(&mut browser, "gus").await;
        let back =
            browser.go("GET", &application.request(&[("scope", "openid groups")]), &[]).await.unwrap_err();
        let refresh = application.redeem(1, &code_in(&back)).await.is(200).text("refresh_token");

        account.send(&world, 0, "POST", "/groups", json!({"name": "Prod"})).await.is(201);
        let member =
            json!({"member": "users/gus", "expires_at": is_temporary.then_some("2099-01-01T00:00:00Z")});
        account.send(&world, 0, "POST", "/groups/Prod/members", member).await;
        let access = application.refresh(2, &refresh).await.is(200).text("access_token");
        assert_eq!(claims(&access)["groups"], json!(["Prod"]));

        account.ask(&world, 0, "DELETE", "/groups/Prod/members/users/gus").await.is(200);
        for node in 0..3 {
            let is_active = application.introspect(node, &access).await.is(200).json["active"] == true;
            assert_eq!(is_active, !has_opted_in && !is_temporary, "{has_opted_in} {is_temporary}");
        }
    }
}
