//! Decisions equal a slow implementation of their definition. Explanations and searches agree with them, whatever the size of a page.

mod oracle;

use std::collections::BTreeSet;
use std::fmt::Debug;

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, TestRunner};

use super::pools::{
    SERVICES, USERS, account, any_group, any_principal, any_service, any_user, api_key, every_principal,
    role, secret, service, user,
};
use super::restores::execute;
use super::world::{START, World, new_user};
use super::{access, config, resources};
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::search::{self, Found, MAX_CANDIDATES, Paging, SubjectKind};
use crate::decision::{self, Decision, Facts, MAX_NEAR_MISSES, Question};
use crate::group::GroupCommand;
use crate::purge::{self, PurgeCommand};
use crate::role::NewRole;
use crate::service::{NewApiKey, NewServiceAccount};
use crate::tests::no_inputs;
use crate::user::UserStatus;
use crate::{Action, Actor, Lifetime, Permission, Principal, Rejection, UserName};
use oracle::Oracle;

/// Some IDs and types begin like others.
const RESOURCES: [&str; 8] =
    ["drive/1", "folder/1", "folder/10", "folder/2", "record/1", "record/1 b", "record/10", "records/1"];
const WILDCARDS: [&str; 4] = ["*", "drive/*", "folder/*", "record/*"];
const HELD: [&str; 8] = [
    "*",
    "record:*",
    "record:read",
    "record:read.all",
    "record:write",
    "record::Part:read",
    "folder:read",
    "iam:users:read",
];
const ASKED: [&str; 4] = ["record:read", "record:write", "folder:read", "iam:users:read"];
const ROLES: usize = 4;
/// It has 63 ancestors. So its children inherit, and their children do not.
const HUB: &str = "tier/hub";
/// After this time, some bindings have expired, and the questions are asked.
const TERM: Lifetime = Lifetime::from_secs(5);

fn create_role(n: usize) -> BoxedStrategy<Action> {
    let permission = select(HELD.to_vec()).prop_map(|text| Permission::parse(text).unwrap());
    let new = move |permissions| NewRole { name: role(n), description: None, permissions };
    btree_set(permission, 1..3).prop_map(new).prop_map(Action::CreateRole).boxed()
}

fn any_binding() -> BoxedStrategy<Action> {
    let grantee =
        prop_oneof![any_group().prop_map(Grantee::Group), any_principal().prop_map(Grantee::Principal)];
    let on = prop_oneof![4 => select(RESOURCES.to_vec()), 1 => select(WILDCARDS.to_vec())];
    let term = select(vec![None, None, Some(TERM), Some(Lifetime(TERM.0 + 1))]);
    let binding = (grantee, on, 0..ROLES, term).prop_map(|(grantee, on, n, term)| {
        let end = term.filter(|_| on != "*").map(|term| START.plus(term));
        BindingKey { grantee, on: Target::parse(on).unwrap(), role: role(n) }.create(end).unwrap()
    });
    binding.boxed()
}

fn any_group_change() -> BoxedStrategy<Action> {
    let command = prop_oneof![
        6 => (any_group(), any_principal()).prop_map(|(group, member)| GroupCommand::AddMember { group, member }),
        3 => (any_group(), any_group()).prop_map(|(group, member)| GroupCommand::AddGroup { group, member }),
        1 => (any_group(), vec(any_principal(), 0..2))
            .prop_map(|(group, members)| GroupCommand::SetMembers { group, members }),
    ];
    command.prop_map(Action::Group).boxed()
}

fn any_resource_change() -> BoxedStrategy<Action> {
    let any_resource = || select(RESOURCES.to_vec());
    prop_oneof![
        12 => (any_resource(), vec(any_resource(), 0..3))
            .prop_map(|(resource, parents)| resources::set(resource, &parents)),
        1 => any_resource().prop_map(|resource| resources::set(resource, &[HUB])),
        2 => any_resource().prop_map(resources::delete),
    ]
    .boxed()
}

/// What is deleted here leaves hidden rows, until the purge continues.
fn any_removal() -> BoxedStrategy<Action> {
    let replace_role = (0..ROLES).prop_flat_map(|n| {
        create_role(n)
            .prop_map(move |create| Action::Transaction(vec![Action::DeleteRole { role: role(n) }, create]))
    });
    prop_oneof![
        3 => replace_role,
        1 => any_group().prop_map(|group| Action::Group(GroupCommand::Delete { group })),
        1 => (1..USERS).prop_map(|n| Action::DeleteUser { user: user(n) }),
        1 => any_user().prop_map(|user| Action::SetUserStatus { user, status: UserStatus::Disabled }),
        1 => any_service().prop_map(|service| Action::SetServiceStatus { service, active: false }),
        2 => Just(Action::Purge(PurgeCommand::Continue)),
    ]
    .boxed()
}

fn history() -> impl Strategy<Value = Vec<Action>> {
    let roles: Vec<_> = (0..ROLES).map(create_role).collect();
    let action = prop_oneof![4 => any_binding(), 3 => any_group_change(), 4 => any_resource_change(), 1 => any_removal()];
    (roles, vec(action, 10..60)).prop_map(|(roles, actions)| [roles, actions].concat())
}

/// The principals, the groups and [`HUB`]. The last user of the pool does not exist.
fn list_first_actions() -> Vec<Action> {
    let mut actions: Vec<_> = access::new_groups().collect();
    for n in 1..USERS - 1 {
        actions.push(Action::CreateUser(new_user(n, &format!("user-{n}"), None, Vec::new())));
    }
    for n in 0..SERVICES {
        let key = NewApiKey { id: api_key(n), hash: secret(n), label: None, lifetime: Lifetime(u64::MAX) };
        let name = UserName::parse(&format!("service-{n}")).unwrap();
        let new = NewServiceAccount { id: service(n), name, roles: Vec::new(), key, client: None };
        actions.push(Action::CreateServiceAccount(new));
    }

    let middle: Vec<_> = (0..7).map(|n| format!("tier/{n}")).collect();
    for resource in &middle {
        let top: Vec<_> = (0..8).map(|n| format!("{resource}-{n}")).collect();
        actions.push(resources::set(resource, &top.iter().map(String::as_str).collect::<Vec<_>>()));
    }
    actions.push(resources::set(HUB, &middle.iter().map(String::as_str).collect::<Vec<_>>()));
    actions
}

/// Runs the history in the second account. Rejected commands are skipped.
fn build_world(history: Vec<Action>) -> World {
    let mut world = World::new();
    world.must(account(1), &Actor::System, Action::Transaction(list_first_actions()));

    purge::lower_limits(1);
    for action in history {
        drop(world.rows.apply(world.at, &execute(account(1), action)));
    }
    purge::lower_limits(usize::MAX);

    world.at = START.plus(TERM);
    world
}

fn facts_of(world: &World) -> Facts<'_> {
    Facts { rows: &world.rows, account: account(1), now: world.at }
}

fn list_permissions() -> Vec<Permission> {
    ASKED.iter().map(|text| Permission::parse(text).unwrap()).collect()
}

/// The resources of the pool, one that nothing names, and none.
fn list_places() -> Vec<Option<Target>> {
    RESOURCES.iter().chain(&["record/unknown"]).map(|text| Target::parse(text).ok()).chain([None]).collect()
}

fn for_each_question(mut visit: impl FnMut(Question<'_>)) {
    let permissions = list_permissions();
    let places = list_places();
    for principal in &every_principal() {
        for permission in &permissions {
            for resource in &places {
                visit(Question { principal, permission, resource: resource.as_ref(), inputs: &no_inputs() });
            }
        }
    }
}

fn check_explanation(facts: Facts<'_>, oracle: &Oracle<'_>, question: Question<'_>) {
    let expected = oracle.decide(question);
    assert_eq!(decision::decide(facts, question), Ok(expected), "{question:?}");

    let explanation = decision::explain(facts, question).unwrap();
    assert_eq!((explanation.decision, explanation.is_truncated), (expected, false), "{question:?}");

    let granting = if expected == Decision::Granted { oracle.list_granting(question) } else { Vec::new() };
    let mut reasons: Vec<_> = explanation.allowed_by.iter().map(|grant| &grant.binding.key).collect();
    reasons.sort();
    assert_eq!(reasons, granting, "{question:?}");

    let is_explained = matches!(expected, Decision::NoRole | Decision::TooManyAncestors)
        && oracle.list_roles_with(question.permission).next().is_some();
    assert_eq!(!explanation.closest.is_empty(), is_explained, "{question:?}");
    assert!(explanation.closest.len() <= MAX_NEAR_MISSES);
    for miss in &explanation.closest {
        assert!(oracle.list_roles_with(question.permission).any(|role| role == miss.role()), "{miss:?}");
    }

    let missed = explanation.closest.iter().filter_map(decision::NearMiss::grant);
    for grant in explanation.allowed_by.iter().chain(missed) {
        let mut holder = Grantee::Principal(*question.principal);
        for group in &grant.through() {
            assert!(oracle.is_member(*group, &holder), "{grant:?}");
            holder = Grantee::Group(*group);
        }
        assert_eq!(holder, grant.binding.key.grantee, "{grant:?}");
    }
}

/// Checks that the pages have exactly the expected results, in their order. A small budget forces a scan, and short pages.
fn check_pages<T: PartialEq + Debug>(
    (limit, budget): (usize, usize),
    expected: &[T],
    what: &dyn Debug,
    search: impl Fn(&Paging) -> Result<Found<T>, Rejection>,
) {
    let empty = search(&Paging::new(String::new(), 0)).unwrap();
    assert_eq!((empty.results.len(), empty.next.is_none()), (0, expected.is_empty()), "{what:?}");

    for budget in [budget, MAX_CANDIDATES] {
        let mut paging = Paging { budget, ..Paging::new(String::new(), limit) };
        let mut results = Vec::new();
        loop {
            let page = search(&paging).unwrap();
            let may_be_short = page.next.is_none() || budget < MAX_CANDIDATES;
            assert!(page.results.len() == limit || (page.results.len() < limit && may_be_short), "{what:?}");
            results.extend(page.results);

            let Some(next) = page.next else { break };
            assert!(next > paging.after, "{what:?} stays at {paging:?}");
            paging.after = next;
        }
        assert_eq!(results, expected, "{what:?}, {paging:?}");
    }
}

fn check_subjects(facts: Facts<'_>, oracle: &Oracle<'_>, sizes: (usize, usize)) {
    for permission in &list_permissions() {
        for resource in list_places().iter().map(Option::as_ref) {
            let (users, services): (Vec<_>, Vec<_>) = every_principal()
                .into_iter()
                .filter(|principal| {
                    oracle
                        .decide(Question { principal, permission, resource, inputs: &no_inputs() })
                        .is_allowed()
                })
                .partition(|principal| matches!(principal, Principal::User(_)));

            for (kind, expected) in [(SubjectKind::User, users), (SubjectKind::ServiceAccount, services)] {
                check_pages(sizes, &expected, &(permission, resource), |paging| {
                    search::subjects(facts, kind, (permission, resource), &no_inputs(), paging)
                });
            }
        }
    }
}

fn check_resources(facts: Facts<'_>, oracle: &Oracle<'_>, sizes: (usize, usize)) {
    for principal in &every_principal() {
        for permission in &list_permissions() {
            for kind in ["folder", "record"] {
                let mut expected = oracle.list_known(kind);
                expected.retain(|one| {
                    oracle
                        .decide(Question { principal, permission, resource: Some(one), inputs: &no_inputs() })
                        .is_allowed()
                });

                check_pages(sizes, &expected, &(principal, permission, kind), |paging| {
                    search::resources(facts, (principal, permission), kind, &no_inputs(), paging)
                });
            }
        }
    }
}

fn check_actions(facts: Facts<'_>, oracle: &Oracle<'_>, sizes: (usize, usize)) {
    for principal in &every_principal() {
        for resource in list_places().iter().map(Option::as_ref) {
            let kind = resource.and_then(Target::kind).unwrap_or("record");
            let mut expected = oracle.list_actions(kind);
            expected.retain(|permission| {
                oracle.decide(Question { principal, permission, resource, inputs: &no_inputs() }).is_allowed()
            });

            check_pages(sizes, &expected, &(principal, resource), |paging| {
                search::actions(facts, principal, (kind, resource), &no_inputs(), paging)
            });
        }
    }
}

proptest! {
    #![proptest_config(Config { cases: config().cases * 2, ..config() })]

    #[test]
    fn decisions_explanations_and_searches_agree(history in history(), sizes in (1..5_usize, 1..8_usize)) {
        let world = build_world(history);
        let facts = facts_of(&world);
        let oracle = Oracle::read(facts);

        for_each_question(|question| check_explanation(facts, &oracle, question));
        check_subjects(facts, &oracle, sizes);
        check_resources(facts, &oracle, sizes);
        check_actions(facts, &oracle, sizes);
    }
}

/// A scan would spend the budget on the records of others, and reading all children would exceed it.
#[test]
fn a_page_tries_only_the_children_that_it_needs() {
    let principal = Principal::User(user(1));
    let permission = Permission::parse("record:read").unwrap();
    let reader = NewRole { name: role(0), description: None, permissions: [permission.clone()].into() };
    let on = Target::parse("drive/1").unwrap();
    let mut history = vec![
        Action::CreateRole(reader),
        BindingKey { grantee: Grantee::Principal(principal), on, role: role(0) }.create(None).unwrap(),
        resources::set("folder/0", &["drive/1"]),
        resources::set("folder/1", &["drive/1"]),
    ];
    for n in 10..40 {
        history.push(resources::set(&format!("record/1{n}"), &["folder/other"]));
        history.push(resources::set(&format!("record/2{n}"), &[&format!("folder/{}", n % 2)]));
    }
    let world = build_world(history);

    let paging = Paging { budget: 5, ..Paging::new(String::new(), 3) };
    let page =
        search::resources(facts_of(&world), (&principal, &permission), "record", &no_inputs(), &paging)
            .unwrap();

    let found: Vec<_> = page.results.iter().map(Target::as_str).collect();
    assert_eq!(found, ["record/210", "record/211", "record/212"]);
    assert_eq!(page.next.as_deref(), Some("212"));
}

/// Without these, the property could pass because the oracle never has anything to judge.
#[test]
fn histories_reach_every_situation() {
    let mut missing = BTreeSet::from([
        "limit_reached",
        "inactive_subject",
        "hidden rows",
        "expired",
        "inherited",
        "inherited from a type",
        "nested group",
    ]);
    let mut runner = TestRunner::deterministic();
    for _ in 0..100 {
        let world = build_world(history().new_tree(&mut runner).unwrap().current());
        if purge::is_pending(&world.rows, account(1)) {
            missing.remove("hidden rows");
        }

        for_each_question(|question| {
            let explanation = decision::explain(facts_of(&world), question).unwrap();
            missing.remove(explanation.decision.code());
            if matches!(explanation.closest.first(), Some(decision::NearMiss::Expired(_))) {
                missing.remove("expired");
            }

            for grant in &explanation.allowed_by {
                let on = &grant.binding.key.on;
                if !on.is_all() && on.kind() != question.resource.and_then(Target::kind) {
                    missing.remove(if on.is_single() { "inherited" } else { "inherited from a type" });
                }
                if grant.through().len() > 1 {
                    missing.remove("nested group");
                }
            }
        });
        if missing.is_empty() {
            return;
        }
    }
    panic!("no history has {missing:?}");
}
