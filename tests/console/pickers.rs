//! Choosing among more groups and roles than a list shows.

use serde_json::json;
use support::access_preview::Company;
use support::console::Visitor;
use support::harness::World;

const GROUPS_CUT: &str = "Only the first 200 groups by name are listed.";
const ROLES_CUT: &str = "Only the first 200 roles by name are listed.";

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
        let page = ada.get(path).await.says(GROUPS_CUT).says(ROLES_CUT);
        // Admins, Night and Ops come first.
        let listed: Vec<_> = (0..210).filter(|n| page.text.contains(&format!("<bdi>Team {n:03}<"))).collect();
        assert_eq!(listed, (0..197).collect::<Vec<_>>(), "{path}");
    }
    ada.post("/bulk", &[("all", "true"), ("do", "add-group")]).await.says(GROUPS_CUT).says("list=\"known\"");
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
    ada.post("/new-user", &form("", "team-999")).await.answers(422, "There is no role");
    ada.post("/new-user", &form("Team 208\r\nteam 209", "team-208, team-209"))
        .await
        .says("without a password");

    for query in ["group=Ops", "group=Team%20208", "role=team-208", "role=team-209"] {
        ada.get(&format!("/users?{query}")).await.says("<bdi>zoe</bdi>");
    }
    ada.get("/users?group=team%20209").await.says("Group: <bdi>Team 209</bdi>").says("1–1 of 1");

    let zoe = account.ask(&world, 0, "GET", "/users/zoe").await.is(200).text("id");
    let page = ada.get(&format!("/users/{zoe}?pick=207")).await.says("?pick=\"");
    page.says("<bdi>Team 207</bdi> <small").says("<bdi>team-207</bdi> <small");
    ada.get(&format!("/groups/{ops}?pick=207")).await.says("<bdi>Team 207</bdi> <small");
}

#[tokio::test]
async fn a_short_list_has_no_notice() {
    let world = World::new();
    let Company { account, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for path in ["/new-user", "/invitations", "/users"] {
        assert!(!ada.get(path).await.says("<bdi>Ops</bdi>").text.contains("Only the first"), "{path}");
    }
}
