//! Who has access, why, and who granted it: the lists of users, a user's page, and their exports.

use serde_json::json;
use support::access_preview::Company;
use support::console::{Page, Visitor};
use support::harness::World;

/// The names in the rows of a list of users, in their order.
fn names(page: &Page) -> Vec<&str> {
    let list = page.text.split_once("id=\"list\"").unwrap().1;
    let cells = list.split("<td class=\"name\">").skip(1);
    cells.map(|cell| cell.split("<bdi>").nth(1).unwrap().split('<').next().unwrap()).collect()
}

/// The tags of all paths in the row with this name.
fn path_of<'p>(page: &'p Page, name: &str) -> Vec<&'p str> {
    let rows =
        page.text.split("<tr>").filter_map(|row| row.split("</tr>").next()?.split_once("class=\"path\""));
    let mut named = rows.filter(|(head, _)| head.contains(&format!("<bdi>{name}</bdi>")));
    let (_, paths) = named.next().unwrap_or_else(|| panic!("no {name}: {}", page.text));
    paths.split("</svg><bdi>").skip(1).map(|tag| tag.split('<').next().unwrap()).collect()
}

/// The URL of the first link that contains this text.
fn link(page: &Page, part: &str) -> String {
    let mut links = page.text.split(" href=\"").filter_map(|rest| rest.split('"').next()).skip(1);
    support::form::unescape(links.find(|link| link.contains(part)).unwrap())
}

#[tokio::test]
async fn an_application_lists_its_users_with_paths_and_grantors() {
    let world = World::new();
    let Company { account, ben, ops, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let tab = ada.get("/applications/vault?tab=access").await.says("The rule allows 2 users");
    assert_eq!(names(&tab), ["ann", "ben"]);
    assert_eq!(path_of(&tab, "ann"), ["Ops", "Admins"]);
    assert_eq!(path_of(&tab, "ben").len(), 4);
    let text = tab.says(&format!("/groups/{ops}\"")).text.replace(['\u{2068}', '\u{2069}'], "");
    for grant in ["<summary>Vault assigned to Admins", "<li>Added to Ops", "<li>Ops added to Admins"] {
        assert!(text.contains(&format!("{grant} by <bdi>Ada</bdi>, <time")), "{grant}: {text}");
    }

    let found = ada.get("/applications/vault?tab=access&q=ben").await;
    assert_eq!(names(&found), ["ben"]);
    let file = ada.get(&link(&found, "users.csv")).await.says(&ben.id).says("Night > Admins > Vault");
    assert!(!file.text.contains("\"ann\""), "{}", file.text);
    ada.get("/applications/vault?tab=access&q=cy").await.says("No matching users");

    let unused = ada.get(&link(&found, "unused_days=30")).await.says("Last used here").says("Not seen");
    assert!(link(&unused, "users.csv").ends_with("q=ben&unused_days=30"));
}

#[tokio::test]
async fn administrators_are_filtered_by_their_role() {
    let world = World::new();
    let account = world.account().await;
    for (role, permission) in
        [("desk", "iam:users:write"), ("reader", "iam:users:read"), ("seller", "orders:read")]
    {
        account.role(&world, role, &[permission]).await;
        account.user(&world, role, &[role]).await;
    }
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;

    let all = admin.get("/administrators").await;
    assert!(!all.text.contains("role=seller"));
    assert_eq!(names(&admin.get(&link(&all, "role=desk")).await), ["desk"]);
    assert_eq!(account.ask(&world, 1, "GET", "/administrators?role=desk").await.is(200).items().len(), 1);
}

#[tokio::test]
async fn administrators_are_easy_to_find_and_can_be_filtered_by_mfa() {
    let world = World::new();
    let Company { account, ann, .. } = Company::new(&world).await;
    support::phone::Phone::enrol(&world, &account, &ann.token).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for path in ["", "/users", "/roles"] {
        ada.get(path).await.says("/administrators\"");
    }

    let all = ada.get("/administrators").await.says("Root user");
    assert_eq!(names(&all).len(), 3);
    assert_eq!(path_of(&all, "ann"), ["Ops", "Admins", "boss"]);
    assert!(!all.text.contains("Filtered:"));
    ada.get("/administrators?q=ben").await.says("3 users in total").says("Filtered: 1 of 3 users");

    let without = ada.get(&link(&all, "factor=none")).await;
    assert!(names(&without).contains(&"ben") && !names(&without).contains(&"ann"));
    assert!(!ada.get(&link(&without, ".csv")).await.says("\"ben\"").text.contains(&ann.id));
}

#[tokio::test]
async fn groups_and_roles_count_and_list_their_inherited_members() {
    let world = World::new();
    let Company { account, ops, .. } = Company::new(&world).await;
    let wiki = json!({"id": "wiki", "name": "Wiki", "access": {"roles": ["boss"]}});
    account.send(&world, 0, "POST", "/clients", wiki).await.is(201);
    let admins = account.ask(&world, 0, "GET", "/groups/Admins").await.is(200).text("id");
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for path in [format!("/groups/{admins}"), "/roles/boss".to_owned()] {
        let page = ada.get(&path).await.says("2 users: 0 direct, 2 through groups").says("<bdi>Wiki</bdi>");
        assert!(!page.text.contains("No members yet"), "{path}");
        assert_eq!(names(&ada.get(&format!("{path}/users")).await), ["ann", "ben"]);
        ada.get(&format!("{path}/users.csv")).await.says("Ops > Admins");
    }
    for list in ["/groups", "/roles"] {
        ada.get(list).await.says(">0</td><td class=\"number\" data-label=\"Users\">2<");
    }
    ada.get(&format!("/groups/{ops}")).await.says("Through Admins").says("Through the role boss");
}

#[tokio::test]
async fn a_list_is_paged_by_name_and_keeps_its_filters() {
    let world = World::new();
    let account = world.account().await;
    let expected: Vec<String> = (0..60).map(|number| format!("many-{number:02}")).collect();
    account.import(&world, "").file("users.csv", format!("username\n{}\n", expected.join("\n"))).run().await;
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let first = ada.get("/applications/wiki?tab=access&q=many").await.says("1–50 of 60");
    let second = ada.get(&link(&first, "page=2")).await.says("51–60 of 60");
    assert_eq!([names(&first), names(&second)].concat(), expected);
    assert_eq!(path_of(&second, "many-59"), ["Everyone"]);
}

#[tokio::test]
async fn a_users_page_has_every_protocol_also_for_a_help_desk() {
    let world = World::new();
    let Company { account, ann, .. } = Company::new(&world).await;
    let aws =
        json!({"id": "aws", "name": "AWS", "grant_types": [], "saml": {}, "access": {"roles": ["boss"]}});
    account.send(&world, 0, "POST", "/clients", aws).await.is(201);
    account.role(&world, "desk", &["iam:users:read"]).await;
    account.user(&world, "hank", &["desk"]).await;
    let user = format!("/users/{}", ann.id);

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get(&user).await.says("<small>SAML</small>");
    assert_eq!(path_of(&page, "AWS"), ["Ops", "Admins", "boss"]);
    assert_eq!(path_of(&page, "boss"), ["Ops", "Admins"]);
    assert_eq!(path_of(&page, "Admins"), ["Ops"]);
    assert_eq!(path_of(&page, "Ops"), ["Direct"]);
    assert_eq!(page.text.matches("Remove from the group").count(), 1);
    ada.get(&link(&page, "access.csv")).await.says("Ops > Admins > role boss > AWS");

    let mut hank = Visitor::sign_in(&world, &account, "hank").await;
    let page = hank.get(&user).await.says("<b>boss</b>");
    assert_eq!(path_of(&page, "AWS"), ["a group", "a group", "a role"]);
    assert!(!page.text.contains("Admins") && !page.text.contains("/applications/aws"));
    assert!(!hank.get("/users").await.text.contains("/administrators"));
    for path in
        ["/administrators", "/administrators.csv", "/applications/aws/users.csv", "/roles/boss/users.csv"]
    {
        assert_eq!(hank.get(path).await.status, 403, "{path}");
    }
    assert!(!hank.get("/users.csv").await.says("inherited_roles").text.contains("groups"));
}

#[tokio::test]
async fn the_user_list_finds_inherited_members_and_bulk_changes_get_the_same() {
    let world = World::new();
    let Company { account, cy, .. } = Company::new(&world).await;
    let direct = json!({"principal": format!("users/{}", cy.id), "role": "boss", "on": "*"});
    account.send(&world, 0, "POST", "/bindings", direct).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for (query, expected) in [("", &["ann", "ben", "cy"][..]), ("&members=direct", &["cy"])] {
        let list = ada.get(&format!("/users?role=boss{query}")).await;
        let list = list.says("Direct and inherited (3)").says("Direct only (1)");
        assert_eq!(names(&list), expected);
        assert_eq!(list.text.matches(", inherited<").count(), expected.len() - 1);

        let mut all = list.form("/bulk");
        all.values
            .extend([("all", "true"), ("do", "disable")].map(|(name, value)| (name.into(), value.into())));
        assert_eq!(all.submit(&mut ada).await.field("total"), expected.len().to_string());
        assert_eq!(ada.get(&link(&list, "users.csv")).await.text.lines().count(), expected.len() + 1);
    }

    let released = [("role", "boss"), ("all", "true"), ("do", "disable")];
    assert_eq!(ada.post("/bulk", &released).await.field("total"), "1");
    let file = ada
        .get("/users.csv?q=ben")
        .await
        .says(r#""last_sign_in","inherited_roles","groups","inherited_groups""#);
    file.says(r#","boss","Night;Ops","Admins""#);
}

#[tokio::test]
async fn who_has_a_permission_is_exported_also_for_a_resource() {
    let world = World::new();
    let Company { account, ann, .. } = Company::new(&world).await;
    account.role(&world, "writer", &["record:write"]).await;
    let binding = json!({"principal": "groups/Night", "role": "writer", "on": "record/42"});
    account.send(&world, 0, "POST", "/bindings", binding).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let page = ada.get("/check?permission=iam:users:write").await;
    let file = ada.get(&link(&page, "check.csv")).await;
    let file = file.says(&format!(r#""user","{}","ann","ann","boss","*","Ops > Admins""#, ann.id));
    assert_eq!(file.text.lines().count(), 3);

    let page = ada.get("/check?permission=write&resource=record/42").await;
    let file = ada.get(&link(&page, "check.csv")).await.says(r#""ben","writer","record/42","Night""#);
    assert_eq!(file.text.lines().count(), 2);
}

#[tokio::test]
async fn the_export_and_the_picker_read_past_their_first_page() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    let roles: Vec<String> = (0..510).map(|n| format!("writer-{n:03}")).collect();
    for part in roles.chunks(50) {
        let actions = part.iter().flat_map(|role| {
            [
                json!({"action": "create_role", "name": role, "permissions": ["record:write"]}),
                json!({"action": "create_binding", "principal": "users/cy", "role": role, "on": "record/42"}),
            ]
        });
        let body = json!({"actions": actions.collect::<Vec<_>>()});
        account.send(&world, 0, "POST", "/transactions", body).await.is(200);
    }
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let file = ada.get("/check.csv?permission=write&resource=record/42").await.says("writer-509");
    assert_eq!(file.text.lines().count(), 1 + roles.len());
    ada.get("/applications/vault/assign?find=writer-509").await.says("role/writer-509");
}
