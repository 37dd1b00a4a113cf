//! The tab Access of an application, and the launcher My apps.

use serde_json::json;
use support::console::Visitor;
use support::harness::{OPENID_BASE, PASSWORD, World};

const TAB: &str = "/applications/wiki?tab=access";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n an icon";

#[tokio::test]
async fn a_rule_is_previewed_saved_tested_and_undone() {
    let world = World::new();
    let account = world.account().await;
    let carla = json!({"name": "crossi", "first_name": "Carla", "last_name": "Rossi", "password": PASSWORD});
    let carla = account.send(&world, 0, "POST", "/users", carla).await.is(201).text("id");
    let group = account.send(&world, 0, "POST", "/groups", json!({"name": "sales"})).await.is(201).text("id");
    account.role(&world, "sales", &[]).await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let stored = async || account.ask(&world, 2, "GET", "/clients/wiki").await.is(200).json["access"].clone();
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let [assign, unassign] = ["assign", "unassign"].map(|verb| format!("/applications/wiki/{verb}"));
    let (user_key, group_key) = (format!("user/{carla}"), format!("group/{group}"));

    let tab = ada.get(TAB).await.says(&group_key);
    assert!(!tab.text.contains("<textarea"));
    let stale = tab.form("/access-rule");
    stale.submit(&mut ada).await.says("no changes to save");
    ada.get(&format!("{assign}?find=carla+rossi")).await.says(&user_key);
    ada.post(&assign, &[("assignee", "Carla Rossi")]).await.answers(422, &user_key);
    ada.post(&assign, &[("assignee", "sales")]).await.answers(422, "more than one match");

    let question = ada.post(&assign, &[("assignee", "crossi")]).await.says("Loses:");
    assert_eq!(stored().await, json!(null));
    question.confirm(&mut ada).await.says("was saved").says("The rule allows 1 user.");
    // Nobody is in the group, so there is nothing to ask.
    let tab = ada.post(&assign, &[("assignee", &group_key)]).await.says("was saved").says(">0 users<");
    let question = tab.form("/access-rule").with(&[("assurance", "aal2")]).submit(&mut ada).await;
    question.says("must add one at their next sign-in").confirm(&mut ada).await.says("was saved");
    let rule =
        json!({"everyone": false, "groups": [group], "roles": [], "users": [carla], "assurance": "aal2"});
    assert_eq!(stored().await, rule);
    stale.with(&[("assurance", "phr")]).submit(&mut ada).await.answers(412, "Someone else has changed");

    ada.get(&format!("{TAB}&user=Carla+Rossi")).await.says("<b>Allowed").says("The sign-in requires MFA.");
    ada.get(&format!("{TAB}&user=me")).await.says("<b>Denied");
    ada.get(&format!("{TAB}&user=nobody")).await.says("There is no user");
    ada.get("/applications").await.says("1 group, 1 user · MFA");
    ada.get(&format!("/users/{carla}")).await.says(TAB);
    ada.get(&format!("/users/{}", account.root)).await.says("No application allows this user.");

    let removed =
        ada.post_and_confirm(&unassign, &[("assignee", &user_key)]).await.says("The rule allows 0 users.");
    removed.form("/restore").submit(&mut ada).await.says("The change was undone.");
    assert_eq!(stored().await, rule);
}

#[tokio::test]
async fn a_change_of_the_groups_in_tokens_is_confirmed_even_if_nobody_gains_or_loses() {
    let world = World::new();
    let account = world.account().await;
    let mut keys = Vec::new();
    for name in ["Sales", "Ops"] {
        let group = account.send(&world, 0, "POST", "/groups", json!({"name": name})).await.is(201);
        keys.push(format!("group/{}", group.text("id")));
    }
    let wiki = json!({"id": "wiki", "name": "Wiki", "groups_claim": "groups", "access": {"users": []}});
    account.send(&world, 0, "POST", "/clients", wiki).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for (verb, key, effect) in [
        ("assign", &keys[0], "will get only"),
        ("assign", &keys[1], "will also get"),
        ("unassign", &keys[0], "will no longer get"),
        ("unassign", &keys[1], "will get all groups"),
    ] {
        let question = ada.post(&format!("/applications/wiki/{verb}"), &[("assignee", key)]).await;
        question.says(effect).confirm(&mut ada).await.says("was saved");
    }

    account.send(&world, 0, "PATCH", "/clients/wiki", json!({"shared_groups": "all"})).await.is(200);
    ada.post("/applications/wiki/assign", &[("assignee", "Ops")]).await.says("was saved");
}

#[tokio::test]
async fn the_form_of_earlier_releases_is_still_saved() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let group = json!({"name": "Sales, North"});
    let group = account.send(&world, 0, "POST", "/groups", group).await.is(201).text("id");
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let revision = ada.get(TAB).await.field("revision");
    let mut post = async |everyone: &str, groups: &str| {
        let lists = [("everyone", everyone), ("groups", groups), ("roles", ""), ("users", "ann")];
        let rest = [("assurance", "aal2"), ("share", "all"), ("revision", revision.as_str())];
        ada.post("/applications/wiki/access", &[&lists[..], &rest].concat()).await
    };

    post("true", "").await.answers(400, "no effect while all users are allowed");
    post("false", "Sales").await.answers(400, "no group");
    post("false", "Sales, North").await.says("was saved");
    post("false", "").await.answers(412, "Someone else has changed");

    let stored = account.ask(&world, 2, "GET", "/clients/wiki").await.is(200).json;
    let rule =
        json!({"everyone": false, "groups": [group], "roles": [], "users": [ann.id], "assurance": "aal2"});
    assert_eq!((&stored["access"], &stored["shared_groups"]), (&rule, &json!("all")));
}

#[tokio::test]
async fn users_start_at_their_tiles_and_see_no_others() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    for (id, options) in [
        ("wiki", json!({"access": {"users": ["ann"]}, "launcher": {"description": "Team <notes>"}})),
        ("chat", json!({})),
        ("payroll", json!({"access": {"users": []}})),
        ("secret", json!({"launcher": {"hidden": true}})),
    ] {
        let mut new = json!({"id": id, "name": id, "home_page": format!("https://{id}.stories.test")});
        new.as_object_mut().unwrap().extend(options.as_object().unwrap().clone());
        account.send(&world, 0, "POST", "/clients", new).await.is(201);
    }
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for (file, status) in [(&b"<svg/>"[..], 422), (PNG, 303)] {
        let head = b"--x\r\nContent-Disposition: form-data; name=\"logo\"; filename=\"icon\"\r\n\r\n";
        let upload = world.post(1, format!("/console/{}/applications/wiki/icon", account.id));
        let upload = upload.header("cookie", &ada.browser.cookies()).header("origin", OPENID_BASE);
        let upload = upload.header("content-type", "multipart/form-data; boundary=x");
        upload.body([&head[..], file, b"\r\n--x--\r\n"].concat()).await.is(status);
    }

    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.send("GET", "/", &[]).await.says("My apps").says("Team &#60;notes&#62;");
    assert_eq!(page.path, format!("/me/{}/applications", account.id));
    let tiles =
        |text: &str| ["chat", "wiki", "payroll", "secret"].map(|id| text.contains(&format!("//{id}.")));
    assert_eq!(tiles(&page.text), [true, true, false, false]);
    assert_eq!(tiles(&ann.get("/me/applications?q=NOTES").await.text), [false, true, false, false]);
    ann.get("/me/applications?q=payroll").await.says("No apps match");
    let icon = format!("/me/{}/applications/wiki/icon", account.id);
    assert!(page.text.contains(&icon), "{}", page.text);
    assert_eq!(ann.browser.send("GET", &icon, &[]).await.is(200).body, PNG);
    ada.browser.send("GET", &icon, &[]).await.is(404);

    ada.get("/applications/wiki").await.form("/remove-icon").submit(&mut ada).await.says("was saved");
    ann.browser.send("GET", &icon, &[]).await.is(404);
}
