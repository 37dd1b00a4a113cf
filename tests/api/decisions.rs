//! All ways to ask for a decision agree, on every node, and also while others write or the leader changes.

mod tenant;

use std::sync::Arc;
use std::time::Duration;

use conclave::clock::{Clock, LogTime, rfc3339};
use conclave::http::query::encode;
use conclave_cluster::testing::Random;
use serde_json::{Value, json};
use support::clock::Forward;
use support::console::Visitor;
use support::harness::{Own, TEST_TIMEOUT, World, eventually};
use tokio::time::Instant;

use tenant::{Question, Tenant, bind, change_member, list_names, register};

/// The last user is disabled.
const SUBJECTS: [(&str, &str); 5] =
    [("user", "ann"), ("user", "ben"), ("user", "cem"), ("user", "dee"), ("service_account", "robot")];
/// In the order of their permissions.
const ACTIONS: [&str; 3] = ["read", "record:share.link", "write"];
/// Ordered by type and ID.
const RESOURCES: [&str; 6] = ["folder/1", "folder/10", "folder/2", "record/1", "record/1 b", "record/a/b"];

/// Whether `ann` may read this resource.
const fn ann_reads(resource: &str) -> Question<'_> {
    Question { subject: ("user", "ann"), action: "read", resource }
}

/// Adds random principals, bindings and parents to the usual ones.
async fn add_random_data(tenant: &Tenant<'_>, random: &Random) {
    tenant.create("/roles", json!({"name": "editor", "permissions": ["record:*", "folder:write"]})).await;
    tenant
        .create("/roles", json!({"name": "sharer", "permissions": ["record:share.link", "record:write"]}))
        .await;
    for name in ["ben", "cem", "dee"] {
        tenant.create("/users", json!({"name": name, "passwordless": true})).await;
    }
    tenant.create("/service-accounts", json!({"name": "robot", "roles": []})).await;
    let team = tenant.create("/groups", json!({"name": "team"})).await;
    let nesting = format!("/groups/staff/members/groups/{team}");
    tenant.account.ask(tenant.client, 0, "PUT", &nesting).await.is(200);

    let principals = ["users/ben", "users/cem", "users/dee", "service-accounts/robot"];
    let grantees = [principals.as_slice(), &["groups/staff", "groups/team"]].concat();
    let targets = [RESOURCES.as_slice(), &["folder/*", "drive/1"]].concat();
    let mut actions = vec![json!({"action": "disable_user", "user": "dee"})];
    for _ in 0..2 {
        actions
            .push(json!({"action": "add_group_member", "group": "team", "member": random.pick(&principals)}));
    }
    for _ in 0..8 {
        let role = *random.pick(&["reader", "editor", "sharer"]);
        let grantee = *random.pick(&grantees);
        let on = *random.pick(&targets);
        actions.push(bind(grantee, role, on));
    }

    // Parents come earlier in the list, so there is no cycle.
    actions.push(register(RESOURCES[0], "drive/1"));
    for (index, resource) in RESOURCES.into_iter().enumerate().skip(1) {
        let parent = *random.pick(&RESOURCES[..index.min(3)]);
        actions.push(register(resource, parent));
    }
    tenant.commit(0, &actions).await;
}

/// Compares all pages of every search with the questions that are allowed.
async fn check_searches(tenant: &Tenant<'_>, allowed: &[Question<'_>]) {
    for (node, action) in ACTIONS.into_iter().enumerate() {
        for resource in RESOURCES {
            for kind in ["user", "service_account"] {
                let question = Question { subject: (kind, ""), action, resource };
                let is_match = |subject: &(&str, &str)| {
                    subject.0 == kind && allowed.contains(&Question { subject: *subject, ..question })
                };
                let root = (kind == "user").then_some(tenant.account.root.as_str());
                let mut expected: Vec<_> =
                    SUBJECTS.into_iter().filter(is_match).map(|(_, name)| name).chain(root).collect();

                let mut found = tenant.search_all(node, "subject", question).await;
                found.sort();
                expected.sort_unstable();
                assert_eq!(found, expected, "{question:?}");
            }
        }
    }

    for (node, subject) in SUBJECTS.into_iter().enumerate() {
        for action in ACTIONS {
            let question = Question { subject, action, resource: "record/" };
            let is_allowed = |resource: &&str| allowed.contains(&Question { resource, ..question });
            let ids = RESOURCES.into_iter().filter(is_allowed).filter_map(|one| one.strip_prefix("record/"));
            let found = tenant.search_all(node, "resource", question).await;
            assert_eq!(found, ids.collect::<Vec<_>>(), "{question:?}");
        }

        for resource in RESOURCES.into_iter().filter(|one| one.starts_with("record/")) {
            let question = Question { subject, action: "", resource };
            let names =
                ACTIONS.into_iter().filter(|action| allowed.contains(&Question { action, ..question }));
            let found = tenant.search_all(node, "action", question).await;
            assert_eq!(found, names.collect::<Vec<_>>(), "{question:?}");
        }
    }
}

#[tokio::test]
async fn checks_evaluations_searches_explanations_and_the_console_agree() {
    let world = World::new();
    let tenant = Tenant::open(&world).await;
    add_random_data(&tenant, &Random::new(1)).await;

    let mut questions = Vec::new();
    for subject in SUBJECTS {
        for action in ACTIONS {
            questions.extend(RESOURCES.map(|resource| Question { subject, action, resource }));
        }
    }

    let checks: Vec<_> = questions.iter().copied().map(Question::to_check).collect();
    let checked = tenant.post(0, "/check/batch", &json!({"checks": checks})).await.is(200).json;
    let evaluations: Vec<_> = questions.iter().copied().map(Question::to_evaluation).collect();
    let evaluated = tenant.ask(1, "evaluations", &json!({"evaluations": evaluations})).await.is(200).json;

    let mut allowed = Vec::new();
    for (index, question) in questions.iter().enumerate() {
        let is_allowed = checked["results"][index]["allowed"].as_bool().unwrap();
        assert_eq!(evaluated["evaluations"][index]["decision"], is_allowed, "{question:?}");
        allowed.extend(is_allowed.then_some(*question));
    }
    assert!(allowed.contains(&ann_reads("record/1")), "the role on the folder reaches its records");
    assert!(allowed.iter().all(|question| question.subject.1 != "dee"), "a disabled user has nothing");
    check_searches(&tenant, &allowed).await;

    let mut visitor = Visitor::sign_in(&world, &tenant.account, &tenant.account.email).await;
    // This step meets every subject, action and resource.
    for (node, question) in questions.iter().step_by(5).enumerate() {
        let is_allowed = allowed.contains(question);
        for (route, answer) in tenant.decide_every_way(node, *question).await {
            assert_eq!(answer, Some(is_allowed), "{route}: {question:?}");
        }

        let Question { subject: (_, who), action, resource } = *question;
        let query = encode(&[("who", who), ("permission", action), ("resource", resource)]);
        visitor.get(&format!("/check?{query}")).await.says(if is_allowed { "Allowed." } else { "Denied." });
    }
}

/// Between the pages, records are added before the position, and others after it are changed or hidden among them.
async fn list_while_others_write(tenant: &Tenant<'_>) {
    let ids: Vec<_> = (0..5_000).map(|n| format!("r{n:04}")).collect();
    for (node, some) in ids.chunks(100).enumerate() {
        let actions: Vec<_> = some.iter().map(|id| register(&format!("record/{id}"), "folder/1")).collect();
        tenant.commit(node, &actions).await;
    }

    let mut found = Vec::new();
    let mut page = json!({});
    for number in 1..=50 {
        let response = tenant.search(number, "resource", ann_reads("record/"), page).await.is(200).json;
        found.extend(list_names(&response));
        assert_eq!(response["page"]["next_token"] == "", number == 50, "page {number}");
        page = json!({"token": response["page"]["next_token"]});

        let next = format!("record/r{:04}", number * 100 % 5_000);
        let mut change = register(&next, "folder/1");
        change["attributes"] = json!({"page": number});
        let earlier = register(&format!("record/q{number}"), "folder/1");
        let hidden = register(&format!("{next}-private"), "folder/private");
        tenant.commit(number + 1, &[change, earlier, hidden]).await;
    }
    assert!(found == ids, "{} records, or in another order", found.len());
}

async fn revoke_between_pages(tenant: &Tenant<'_>) {
    let first = tenant.search(0, "resource", ann_reads("record/"), json!({})).await.is(200).json;
    assert_eq!(list_names(&first).len(), 100);
    tenant.commit(1, &[change_member("remove_group_member")]).await;

    for node in 0..3 {
        let page = json!({"token": first["page"]["next_token"]});
        let second = tenant.search(node, "resource", ann_reads("record/"), page).await.is(200).json;
        assert_eq!((&second["results"], &second["page"]["next_token"]), (&json!([]), &Value::from("")));
    }
}

/// A cache would show new content to the former member.
async fn revoke_while_the_leader_changes(tenant: &Tenant<'_>, cluster: &Own) {
    for round in 0..3 {
        // These IDs are on the first page of a search.
        let [old, new] = ["old", "new"].map(|age| format!("record/0-{age}-{round}"));
        tenant.commit(round, &[change_member("add_group_member"), register(&old, "folder/1")]).await;
        for node in 0..3 {
            tenant.await_decision(node, ann_reads(&old), true).await;
        }

        let leader = cluster.nodes[cluster.leader().await].cluster();
        let revoking = async {
            tenant.commit(round + 1, &[change_member("remove_group_member")]).await;
            tenant.commit(round + 2, &[register(&new, "folder/1")]).await;
            for node in 0..3 {
                tenant.await_decision(node, ann_reads(&new), false).await;
            }
        };
        let (transfer, ()) =
            tokio::join!(leader.transfer_leader(None, Instant::now() + TEST_TIMEOUT), revoking);
        transfer.unwrap();
    }
}

#[tokio::test]
async fn long_lists_are_whole_and_a_revocation_holds_everywhere_at_once() {
    let cluster = Own::start(3, "").await;
    let tenant = Tenant::open(&cluster).await;

    list_while_others_write(&tenant).await;
    revoke_between_pages(&tenant).await;
    revoke_while_the_leader_changes(&tenant, &cluster).await;
}

/// The leader applies the date up to half a second later. Until then, the status is 503.
#[tokio::test]
async fn nothing_is_granted_after_the_end_date_of_a_membership() {
    let clock = Arc::new(Forward::default());
    let cluster = Own::start_by(1, &clock).await;
    let tenant = Tenant::open(&cluster).await;
    tenant.commit(0, &[register("record/1", "folder/1")]).await;

    let end = LogTime(clock.now().0 + 120_000);
    let member = json!({"member": "users/ann", "expires_at": rfc3339(end)});
    tenant.post(0, "/groups/staff/members", &member).await.is(200);
    tenant.await_decision(0, ann_reads("record/1"), true).await;

    clock.pass(Duration::from_mins(3));
    eventually("the end date", async || (cluster.nodes[0].cluster().now().0 > end.0).then_some(())).await;
    tenant.await_decision(0, ann_reads("record/1"), false).await;
}
