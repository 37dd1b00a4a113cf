//! Reads whose inputs are within their limits, but multiply. The suite `budgets` has the full sizes.

use std::collections::BTreeSet;
use std::ops::Range;

use futures_util::future::join_all;
use serde_json::{Value, json};
use support::harness::{Account, Own};

const TEAMS: usize = 20;
const DEPTH: usize = 30;

/// Ann is in all teams. These are at the bottom of a chain of groups, whose top has a role on many records.
async fn create_company(node: &Own, records: usize) -> Account {
    let account = Account::open(node).await;
    account.role(node, "reader", &["record:read"]).await;

    let teams: Vec<_> = (0..TEAMS).map(|number| format!("team-{number}")).collect();
    let chain: Vec<_> = (0..DEPTH).map(|number| format!("level-{number}")).collect();
    let create = |name| account.send(node, 0, "POST", "/groups", json!({"name": name}));
    for created in join_all(teams.iter().chain(&chain).map(create)).await {
        created.is(201);
    }

    let nest = |inner, outer| json!({"action": "add_group_member", "group": outer, "member": format!("groups/{inner}")});
    let mut actions: Vec<_> = teams.iter().map(|team| nest(team, &chain[0])).collect();
    actions.extend(chain.windows(2).map(|pair| nest(&pair[0], &pair[1])));
    actions.extend((0..records).map(|number| {
        let top = format!("groups/{}", chain[DEPTH - 1]);
        json!({"action": "create_binding", "principal": top, "role": "reader", "on": format!("record/{number}")})
    }));
    for part in actions.chunks(100) {
        account.send(node, 0, "POST", "/transactions", json!({"actions": part})).await.is(200);
    }

    let ann = json!({"name": "ann", "password": support::harness::PASSWORD, "groups": teams});
    account.send(node, 0, "POST", "/users", ann).await.is(201);
    account
}

/// Each has about 50 KiB of permissions.
async fn create_wide_roles(node: &Own, account: &Account, numbers: Range<usize>) {
    let permissions: Vec<_> = (0..500).map(|number| format!("record:{number:0100}")).collect();
    for number in numbers {
        let role = json!({"name": format!("wide-{number}"), "permissions": permissions});
        account.send(node, 0, "POST", "/roles", role).await.is(201);
    }
}

fn count_paths(holdings: &Value) -> Vec<usize> {
    holdings.as_array().unwrap().iter().map(|held| held["paths"].as_array().unwrap().len()).collect()
}

#[tokio::test]
async fn a_user_with_too_many_paths_has_at_most_one_for_each_item() {
    let node = Own::start(1, "").await;
    let account = create_company(&node, 400).await;

    let access = account.ask(&node, 0, "GET", "/users/ann/access").await.is(200).json;
    assert_eq!(access["truncated"], true);
    for (list, items) in [("roles", 400), ("groups", TEAMS + DEPTH)] {
        let paths = count_paths(&access[list]);
        assert_eq!((paths.len(), paths.iter().max()), (items, Some(&1)), "{list}");
    }
}

#[tokio::test]
async fn a_read_beyond_the_memory_limit_is_cut_or_names_it_but_exports_and_revocations_go_on() {
    let node = Own::start(1, "max_read_bytes = 1048576\n").await;
    let account = create_company(&node, 5).await;

    assert_eq!(account.ask(&node, 0, "GET", "/users/ann/access").await.is(200).json["truncated"], true);

    create_wide_roles(&node, &account, 0..20).await;
    let rejected = account.ask(&node, 0, "GET", "/roles").await.says(422, "limit_reached");
    assert!(rejected.text("detail").contains("`max_read_bytes`"), "{}", rejected.json);

    let file = account.ask(&node, 0, "GET", "/users/ann/access?format=csv").await.is(200).body;
    assert_eq!(str::from_utf8(&file).unwrap().lines().count(), 1 + TEAMS * (1 + DEPTH + 5));

    account.ask(&node, 0, "DELETE", "/groups/level-0").await.is(204);
    let access = account.ask(&node, 0, "GET", "/users/ann/access").await.is(200).json;
    assert_eq!((&access["truncated"], &access["roles"]), (&json!(false), &json!([])));
}

#[tokio::test]
async fn a_configuration_is_whole_or_its_error_names_the_limit() {
    let node = Own::start(1, "max_read_bytes = 1048576\n").await;
    let account = Account::open(&node).await;

    create_wide_roles(&node, &account, 0..8).await;
    let config = account.ask(&node, 0, "GET", "/config").await.is(200).json;
    assert_eq!(config["roles"]["wide-7"]["permissions"].as_array().unwrap().len(), 500);

    create_wide_roles(&node, &account, 8..40).await;
    let rejected = account.ask(&node, 0, "GET", "/config").await.says(422, "limit_reached");
    assert!(rejected.text("detail").contains("twice `max_read_bytes`"), "{}", rejected.json);
    for path in ["/config/plan", "/config/apply"] {
        let body = json!({"config": {"version": 1, "roles": {"new": {}}}});
        account.send(&node, 0, "POST", path, body).await.says(422, "limit_reached");
    }

    let file = account.ask(&node, 0, "GET", "/export").await.is(200).body;
    assert_eq!(str::from_utf8(&file).unwrap().lines().filter(|line| line.contains("wide-")).count(), 40);
}

#[tokio::test]
async fn the_file_of_a_user_has_more_bindings_than_the_list() {
    const RECORDS: usize = 10_050;

    let node = Own::start(1, "").await;
    let account = Account::open(&node).await;
    account.role(&node, "reader", &["record:read"]).await;
    account.send(&node, 0, "POST", "/groups", json!({"name": "staff"})).await.is(201);

    let bind = |number: usize| {
        let on = format!("record/{number}");
        json!({"action": "create_binding", "principal": "groups/staff", "role": "reader", "on": on})
    };
    let actions: Vec<_> = (0..RECORDS).map(bind).collect();
    for part in actions.chunks(100) {
        account.send(&node, 0, "POST", "/transactions", json!({"actions": part})).await.is(200);
    }
    let ann = json!({"name": "ann", "password": support::harness::PASSWORD, "groups": ["staff"]});
    account.send(&node, 0, "POST", "/users", ann).await.is(201);

    let file = account.ask(&node, 0, "GET", "/users/ann/access?format=csv").await.is(200).body;
    let lines: Vec<_> = str::from_utf8(&file).unwrap().lines().collect();
    let records: BTreeSet<_> = lines.iter().filter(|line| line.contains("record/")).collect();
    assert_eq!((lines.len(), records.len()), (2 + RECORDS, RECORDS));
}
