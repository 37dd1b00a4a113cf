//! Choosing among more groups and roles than a list shows.

use serde_json::json;
use support::access_preview::Company;
use support::console::Visitor;
use support::harness::World;

const MORE: &str = "There are more.";

/// The company with the groups `Team 000` to `Team 209` and the roles `team-000` to `team-209`, and its root user.
async fn large_company(world: &World) -> (Company, Visitor) {
    let company = Company::new(world).await;
    for n in 0..210 {
        company
            .account
            .send(world, 0, "POST", "/groups", json!({"name": format!("Team {n:03}")}))
            .await
            .is(201);
    }
    for first in (0..210).step_by(30) {
        let actions = (first..first + 30).map(|n| {
            json!({"action": "create_role", "name": format!("team-{n:03}"), "permissions": ["record:read"]})
        });
        let body = json!({"actions": actions.collect::<Vec<_>>()});
        company.account.send(world, 0, "POST", "/transactions", body).await.is(200);
    }

    let root = Visitor::sign_in(world, &company.account, &company.account.email).await;
    (company, root)
}

#[tokio::test]
async fn a_list_is_cut_by_name_and_says_so() {
    let world = World::new();
    let (_, mut ada) = large_company(&world).await;

    for path in ["/new-user", "/invitations", "/users"] {
        let page = ada.get(path).await.says(MORE).says("Search in a new tab");
        // Admins, Night and Ops come first.
        let listed: Vec<_> = (0..210).filter(|n| page.text.contains(&format!("<bdi>Team {n:03}<"))).collect();
        assert_eq!(listed, (0..22).collect::<Vec<_>>(), "{path}");
    }
    ada.post("/bulk", &[("all", "true"), ("do", "add-group")]).await.says(MORE);
    let found = ada.get("/lookup?source=joinable-groups&find=209+TEAM").await.says("<bdi>Team 209</bdi>");
    assert!(!found.text.contains(MORE));
}

#[tokio::test]
async fn groups_and_roles_past_the_cut_are_chosen_by_name() {
    let world = World::new();
    let (Company { account, ops, .. }, mut ada) = large_company(&world).await;
    let form = |groups: &'static str, roles: &'static str| {
        [
            ("name", "zoe"),
            ("passwordless", "true"),
            ("groups", ops.as_str()),
            ("groups", groups),
            ("roles", roles),
        ]
    };

    ada.post("/new-user", &form("Team 999", ""))
        .await
        .answers(422, "There is no group")
        .answers(422, ">Team 999<");
    // Without the script, a part of a name brings its matches, and other choices stay.
    let searched = ada.post("/new-user", &form("208", "team-209")).await;
    searched.answers(422, "<bdi>Team 208</bdi> <small").answers(422, "value=\"team-209\" checked");
    ada.post("/new-user", &form("", "team-999")).await.answers(422, "There is no role");
    ada.post("/new-user", &form("Team 208\r\nteam 209", "team-208, team-209"))
        .await
        .says("without a password");

    for query in ["group=Ops", "group=Team%20208", "role=team-208", "role=team-209"] {
        ada.get(&format!("/users?{query}")).await.says("<bdi>zoe</bdi>");
    }
    ada.get("/users?group=team%20209").await.says("Group: <bdi>Team 209</bdi>").says("1–1 of 1");

    ada.get("/users?role.kept=team-000&role=team&role.picked=team-209&role.searched=team")
        .await
        .says("<bdi>zoe</bdi>");
    ada.get("/users?role=team-209&role.picked=team-000").await.says("<bdi>zoe</bdi>");

    let zoe = account.ask(&world, 0, "GET", "/users/zoe").await.is(200).text("id");
    let page = ada.get(&format!("/users/{zoe}?find=207")).await.says("?find=\"");
    page.says("<bdi>Team 207</bdi> <small").says("<bdi>team-207</bdi> <small");
    ada.get(&format!("/groups/{ops}?find=207")).await.says("<bdi>Team 207</bdi> <small");
}

#[tokio::test]
async fn an_unchanged_form_keeps_choices_that_its_list_lacks() {
    let world = World::new();
    let (Company { account, .. }, mut ada) = large_company(&world).await;
    let group =
        account.send(&world, 0, "POST", "/groups", json!({"name": "Team 210"})).await.is(201).text("id");
    let lead = json!({"name": "steward", "permissions": ["record:read"], "manages": {"roles": ["team-208", "team-209"], "groups": [group]}});
    account.send(&world, 0, "POST", "/roles", lead).await.is(201);

    let form = ada.get("/roles/steward/edit").await.form("/edit").with(&[("description", "Leads")]);
    form.submit(&mut ada).await.says("Leads");
    ada.get("/roles/steward").await.says("Leads").says("team-208").says("team-209").says("Team 210");
}

#[tokio::test]
async fn lists_and_the_search_read_past_their_first_rows() {
    let world = World::new();
    let (_, mut ada) = large_company(&world).await;

    ada.get("/search?q=209").await.says("Team 209").says("team-209");
    ada.get("/roles?q=209").await.says("team-209");
    ada.get("/groups?q=209").await.says("Team 209");
    ada.get("/groups?q=team").await.says("after=Team%20049");
    let next = ada.get("/groups?q=team&after=Team%20049").await.says("<bdi>Team 050<");
    assert!(!next.text.contains("<bdi>Team 049<"));
}

#[tokio::test]
async fn a_typed_name_replaces_the_selected_match() {
    let world = World::new();
    let Company { account, ops, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let add = format!("/groups/{ops}/add");
    ada.get(&format!("/groups/{ops}")).await.says("name=\"members.picked\" value=\"\">None of these");

    // The error shows which of the two names was read.
    for (path, field) in [(add.as_str(), "members"), ("/new-user", "like")] {
        let picked = format!("{field}.picked");
        for (typed, read) in [("who-is-typed", "who-is-typed"), ("", "who-is-picked")] {
            let form =
                [("name", "zoe"), ("sign_in", "without"), (field, typed), (picked.as_str(), "who-is-picked")];
            ada.post(path, &form).await.answers(422, read);
        }
    }
}

#[tokio::test]
async fn a_short_list_has_no_notice() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for path in ["/new-user", "/invitations", "/users"] {
        assert!(!ada.get(path).await.says("<bdi>Ops</bdi>").text.contains(MORE), "{path}");
    }
}

#[tokio::test]
async fn no_role_is_named_to_somebody_who_may_not_read_roles() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "merger", &[]).await;
    account.role(&world, "desk", &["iam:users:read", "iam:users:write"]).await;
    account.user(&world, "hank", &["desk"]).await;
    let mut hank = Visitor::sign_in(&world, &account, "hank").await;

    assert_eq!(hank.get("/lookup?source=roles&find=merg").await.status, 403);
    assert!(!hank.get("/lookup?source=assignees&find=merg").await.text.contains("merger"));
    let page = hank.post("/new-user", &[("name", "zoe"), ("sign_in", "without"), ("roles", "mergar")]).await;
    assert!(!page.answers(422, "There is no role").text.contains("merger"));
}
