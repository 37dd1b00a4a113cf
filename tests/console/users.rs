//! Finding, creating and inviting users.

use serde_json::json;
use support::console::Visitor;
use support::harness::{OPENID_BASE, PASSWORD, World};
use support::phone::Phone;

use crate::bulk::HASH;

#[tokio::test]
async fn a_user_is_found_by_any_part_of_a_name_and_by_what_logs_say() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["docs:write"]).await;
    let ben = json!({
        "email": "ben.novak@example.com", "first_name": "Ben", "last_name": "<b>Novák</b>",
        "password": PASSWORD, "roles": ["writer"],
    });
    let ben = account.send(&world, 0, "POST", "/users", ben).await.is(201).text("id");
    let ann = account.user(&world, "ann", &[]).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;

    let page = visitor.get("/search?q=OV%C3%81K").await.says(&format!("/users/{ben}\""));
    assert!(!page.text.contains("<b>Nov"), "{}", page.text);
    visitor.get(&format!("/search?q={}", ann.session)).await.says("<bdi>ann</bdi>").says("Session");
    visitor.get(&format!("/search?q=user/{ben}")).await.says("Events about");
    let from = visitor.get("/search?q=198.51.100.7").await.says("Events from 198.51.100.7");
    assert!(from.text.contains("/audit?address=198.51.100.7"), "{}", from.text);
    visitor.get("/search?q=nobody").await.says("No results");
    account.send(&world, 1, "POST", "/groups", json!({"name": "Payroll"})).await.is(201);
    let client = json!({"name": "Pay slips", "redirect_uris": ["https://pay.example.com/back"]});
    let client = account.send(&world, 2, "POST", "/clients", client).await.is(201).text("id");
    visitor.get("/search?q=pay").await.says("<bdi>Payroll</bdi>").says("<bdi>Pay slips</bdi>");
    let found = visitor.get(&format!("/search?q=client/{client}")).await.says("<bdi>Pay slips</bdi>");
    found.says(&format!("/audit?about=client%2F{client}\""));

    let list = visitor.get("/users").await.says("1–3 of 3").says("ben.novak@example.com");
    assert!(list.text.len() < 30_000);
    for (filter, has_ann, has_ben) in [
        ("q=novak", false, true),
        ("role=writer", false, true),
        ("state=active&factor=none", true, true),
        ("sort=newest", true, true),
    ] {
        let page = visitor.get(&format!("/users?{filter}")).await.says("<h1>Users</h1>");
        let has = |id: &str| page.text.contains(&format!("href=\"users/{id}\""));
        assert_eq!((has(&ann.id), has(&ben)), (has_ann, has_ben), "{filter}");
    }
    let none = visitor.get("/users?q=ann&state=locked").await.says("No user matches all filters");
    // Without her name there is still nobody.
    assert_eq!(none.says(">Without Locked: 1<").text.matches(">Without ").count(), 1);
    visitor.get("/users.csv?role=writer").await.says("\"ben.novak@example.com\"").says("\"writer\"");
}

#[tokio::test]
async fn users_are_filtered_by_how_they_are_and_sorted_by_what_is_shown() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    // They never sign in.
    let add = async |body| account.send(&world, 0, "POST", "/users", body).await.is(201).text("id");
    let ben = add(json!({"name": "ben", "email": "a@x.example", "password": PASSWORD})).await;
    let abel = add(json!({"name": "zz", "first_name": "Abel", "password": PASSWORD})).await;
    Phone::enrol(&world, &account, &ann.token).await;
    for node in 0..5 {
        account.sign_in(&world, node, "ann", "wrong").await.is(401);
    }
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    for (query, expected) in [
        ("factor=none&state=active", &[&abel, &account.root, &ben][..]),
        ("state=locked", &[&ann.id]),
        ("state=disabled", &[]),
        ("state=leaving", &[]),
        ("unused=30", &[]),
        ("", &[&abel, &account.root, &ann.id, &ben]),
        ("sort=email", &[&ben, &account.root]),
        ("sort=newest", &[&abel, &ben, &ann.id, &account.root]),
        ("sort=recent", &[&account.root, &ann.id]),
        ("sort=unused", &[&ann.id, &account.root]),
    ] {
        let page = visitor.get(&format!("/users?{query}")).await;
        let rows = page.text.split("href=\"users/").skip(1).filter_map(|rest| rest.split('"').next());
        let mut rows: Vec<&str> = rows.collect();
        if query.starts_with("sort=") {
            // The others have no address, or never signed in.
            rows.retain(|id| expected.iter().any(|one| one.as_str() == *id));
        }
        assert_eq!(rows, expected, "{query}");
    }
}

#[tokio::test]
async fn a_search_offers_what_it_asks_to_do_where_that_is_possible() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    account.role(&world, "checker", &["iam:checks:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    account.user(&world, "ben", &["checker"]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let form = |verb: &str| format!("/users/{}/{verb}\"", ann.id);
    admin.get("/search?q=Disable+ann").await.says(&form("disable"));
    admin.post(&format!("/users/{}/disable", ann.id), &[]).await.says("Undo");
    admin.get("/search?q=enable+ann").await.says(&form("enable"));
    // She is disabled already, and not locked; and nobody disables the root user.
    for (text, user) in [("disable+ann", &ann.id), ("unlock+ann", &ann.id), ("disable+root", &account.root)] {
        let page = admin.get(&format!("/search?q={text}")).await.says(&format!("/users/{user}\""));
        assert!(!page.text.contains(&format!("/users/{user}/")), "{text}: {}", page.text);
    }
    account.ask(&world, 0, "POST", "/users/ann/enable").await.is(200);

    // Whoever may only read has no buttons, and whoever finds nothing no search.
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.get("/search?q=disable+ben").await.says("<bdi>ben</bdi>").says("role=\"search\"");
    assert!(!page.text.contains("/disable\""), "{}", page.text);
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/check").await.says("Check").text.contains("role=\"search\""));
}

#[tokio::test]
async fn who_waits_for_approval_is_counted_and_listed() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    account.ask(&world, 1, "POST", "/users/ann/disable").await.is(200);
    let settings = json!({"registration": {"open": true}, "registration_needs_approval": true});
    account.send(&world, 2, "PATCH", "/settings", settings).await.is(200);
    let body = json!({"name": "joan", "password": PASSWORD});
    let joan = world.post(0, account.at("/register")).json(&body).await.is(201).text("id");
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let list = "/users?state=waiting";
    admin.get("").await.says("1 user is waiting for approval").says(list);
    admin.get(list).await.says("1–1 of 1").says(&format!("users/{joan}\""));
}

#[tokio::test]
async fn a_new_user_is_made_once_nothing_is_wrong_with_the_form() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["docs:write"]).await;
    account.user(&world, "ann", &["writer"]).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let once = visitor.get("/new-user").await.says("<h1>Create user</h1>").field("once");
    let typed = |name, like, password| {
        let (once, bob) = (("once", once.as_str()), ("first_name", "Bob"));
        [once, bob, ("name", name), ("like", like), ("password", password)]
    };
    let taken = visitor.post("/new-user", &typed("ann", "ann", PASSWORD)).await;
    taken.answers(422, "Another user has this username.");
    visitor.post("/new-user", &typed("bob", "anm", PASSWORD)).await.answers(422, "Did you mean “");
    let short = visitor.post("/new-user", &typed("bob", "ann", "short")).await;
    let short = short.answers(422, "The password must have at least");
    assert!(short.text.contains("value=\"bob\"") && !short.text.contains("value=\"short\""));
    for _ in 0..2 {
        visitor
            .post("/new-user", &typed("bob", "ann", PASSWORD))
            .await
            .says("was created and can sign in now.");
    }
    let bob = account.member(&world, "bob").await;
    let check = account.at("/check?permission=docs:write");
    assert_eq!(world.get(1, check).by(&bob.token).await.is(200).json["allowed"], true);
}

#[tokio::test]
async fn people_are_invited_as_their_addresses_are_pasted() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["docs:write"]).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    visitor.get("/users").await.says("Invite users</a>");
    let page = visitor.get("/invitations").await.says("No pending invitations");
    let once = page.says("No SMTP server is configured").says("Create invitation links").field("once");
    let typed = |emails| [("once", once.as_str()), ("emails", emails), ("roles", "writer")];
    let wrong = visitor.post("/invitations/send", &typed("ann@x.example, bob")).await;
    wrong.answers(422, "Not an email address: bob.").answers(422, "ann@x.example, bob</textarea>");
    let taken = visitor.post("/invitations/send", &typed(&account.email)).await;
    taken.answers(422, "These already belong to users");

    let people = "Ann Lee <ann@x.example>;\r\n\"Bob\" <bob@x.example>";
    let page = visitor.post("/invitations/send", &typed(people)).await.says("Pass on these links");
    assert_eq!(page.text.matches(&format!("{OPENID_BASE}/oidc/")).count(), 2, "{}", page.text);
    let page = visitor.get("/invitations").await.says("ann@x.example").says("Invited by");
    assert!(!page.text.contains("/link?t="), "links are shown once");
    let id = page.text.split("name=\"invitation\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let withdrawn = visitor.post("/invitations/withdraw", &[("invitation", id)]).await;
    withdrawn.says("The invitation of ann@x.example was revoked");
    let left = account.ask(&world, 1, "GET", "/invitations").await.is(200);
    assert_eq!((left.items().len(), &left.items()[0]["email"]), (1, &json!("bob@x.example")));
}

#[tokio::test]
async fn whoever_may_not_read_users_neither_sees_nor_changes_them() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "carl", &[]).await;
    let mut visitor = Visitor::sign_in(&world, &account, "carl").await;
    let page = visitor.get("/me").await;
    assert!(!page.text.contains("/users\""), "{}", page.text);
    for path in ["/users", "/users.csv", "/search?q=ann", "/invitations", "/new-user"] {
        visitor.get(path).await.answers(403, "Missing permission: iam:users:");
    }
    for path in ["/new-user", "/invitations/send", "/invitations/withdraw", "/bulk"] {
        let form = [("emails", "ann@x.example"), ("name", "ann"), ("do", "disable"), ("all", "true")];
        visitor.post(path, &form).await.answers(403, "Missing permission: iam:users:");
    }
    // Nor is it said which roles there are.
    let form = [("do", "add-role"), ("with", "reader"), ("all", "true")];
    visitor.post("/bulk/run", &form).await.answers(403, "Missing permission: iam:users:");
}

#[tokio::test]
async fn a_new_user_gets_a_language_and_may_bring_a_password_hash() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["docs:write"]).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    visitor.get("/new-user").await.says("<option value=\"ja\"");
    let typed = [("name", "ann"), ("language", "ja"), ("roles", "writer"), ("password_hash", "$2b$secret")];
    let page = visitor.post("/new-user", &typed).await.answers(422, "Invalid hash");
    let page = page.answers(422, "lang=\"ja\" selected").answers(422, "value=\"writer\" checked");
    assert!(!page.text.contains("$2b$secret"));
    let both = [("name", "ann"), ("password", PASSWORD), ("password_hash", HASH)];
    visitor.post("/new-user", &both).await.answers(422, "not both");
    let unknown = [("name", "ann"), ("password", PASSWORD), ("language", "xx")];
    visitor.post("/new-user", &unknown).await.answers(400, "language");

    visitor
        .post("/new-user", &[typed[0], typed[1], typed[2], ("password_hash", HASH)])
        .await
        .says("was created");
    assert_eq!(account.ask(&world, 1, "GET", "/users/ann").await.is(200).json["language"], "ja");
    visitor.get("/users?role=writer").await.says("<bdi>ann</bdi>");
}

#[tokio::test]
async fn a_filter_keeps_the_others_and_the_one_by_group_requires_its_permission() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    let sales = account.send(&world, 0, "POST", "/groups", json!({"name": "Sales"})).await.is(201).text("id");
    account.ask(&world, 1, "PUT", &format!("/groups/{sales}/members/users/ann")).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = admin.get(&format!("/users?group={sales}")).await.says("1–1 of 1").says("2 in total");
    let page = page.says(&format!("users/{}\"", ann.id)).says("Group: <bdi>Sales</bdi>");
    page.says(&format!("href=\"users?group={sales}&#38;members=all&#38;state=locked\""));

    let mut reader = Visitor::sign_in(&world, &account, "ann").await;
    assert!(!reader.get("/users").await.says("1–2 of 2").text.contains("Sales"));
    for path in ["/users", "/users.csv"] {
        reader.get(&format!("{path}?group={sales}")).await.answers(403, "iam:groups:read");
    }
    let export = [("group", sales.as_str()), ("all", "true"), ("do", "disable")];
    reader.post("/bulk", &export).await.answers(403, "iam:groups:read");
}
