//! The tab Access of an application, and the launcher My apps.

use serde_json::json;

use super::Visitor;
use crate::harness::{OPENID_BASE, World};

const TAB: &str = "/applications/wiki?tab=access";
const PNG: &[u8] = b"\x89PNG\r\n\x1a\n an icon";

#[tokio::test]
async fn a_rule_is_saved_tested_and_undone() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let group = json!({"name": "Sales, North"});
    let group = account.send(&world, 0, "POST", "/groups", group).await.is(201).text("id");
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let stored = async || account.ask(&world, 2, "GET", "/clients/wiki").await.is(200).json;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get(TAB).await.form("/access");
    form.submit(&mut ada).await.says("no changes to save");
    for (typed, error) in [
        (&[("users", "ann")][..], "no effect while all users are admitted"),
        (&[("everyone", "false"), ("groups", "Sales")], "id=\"groups-error\""),
        (&[("everyone", "false"), ("roles", "none")], "id=\"roles-error\""),
    ] {
        form.clone().with(typed).submit(&mut ada).await.answers(422, error);
    }

    let typed = [
        ("everyone", "false"),
        ("groups", "Sales, North"),
        ("users", "ann"),
        ("assurance", "aal2"),
        ("share", "all"),
    ];
    let saved =
        form.clone().with(&typed).submit(&mut ada).await.says("was saved").says("told about all groups");
    let rule =
        json!({"everyone": false, "groups": [group], "roles": [], "users": [ann.id], "assurance": "aal2"});
    assert_eq!((&stored().await["access"], &stored().await["shared_groups"]), (&rule, &json!("all")));
    form.with(&[("assurance", "phr")]).submit(&mut ada).await.answers(412, "Someone else has changed");
    ada.get(&format!("{TAB}&user=ann")).await.says("Allowed").says("The sign-in requires MFA.");
    ada.get(&format!("{TAB}&user=me")).await.says("Denied");
    ada.get(&format!("{TAB}&user=nobody")).await.says("There is no user");
    ada.get("/applications").await.says("1 group, 1 user · MFA");
    ada.get(&format!("/users/{}", ann.id)).await.says("/applications/wiki?tab=access");
    ada.get(&format!("/users/{}", account.root)).await.says("No application admits this user.");

    saved.form("/restore").submit(&mut ada).await.says("The change was undone.");
    assert_eq!(stored().await.get("access"), None);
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

    ada.get(TAB).await.form("/remove-icon").submit(&mut ada).await.says("was saved");
    ann.browser.send("GET", &icon, &[]).await.is(404);
}
