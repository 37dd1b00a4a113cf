//! Compares the permission checks, which use indexes, with slow implementations of their definitions.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::pools::{ACCOUNTS, GROUPS, PERMISSIONS, account, every_principal, group};
use super::world::World;
use super::{config, history};
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::{Decision, Facts, Question, decide};
use crate::group::{self as groups, nested};
use crate::rows::tables;
use crate::tests::no_inputs;
use crate::{AccountId, Permission, Principal, RoleName, authority, membership, role};

/// Queries in addition to the permissions in the pool.
const ASKED: [&str; 8] = ["doc:", "doc:read:more", "a", "a/", "a/b.d", "iam:users", "zzz", "iam:users:read"];

/// A permission covers itself, and with a final star all permissions with the same beginning.
fn slowly_covers(held: &str, wanted: &str) -> bool {
    match held.split_once('*') {
        Some((start, "")) => wanted.as_bytes().get(..start.len()) == Some(start.as_bytes()),
        Some(_) | None => held == wanted,
    }
}

/// The principal, its groups, and all groups that contain these.
fn slowly_grantees(world: &World, account: AccountId, principal: &Principal) -> BTreeSet<Grantee> {
    let mut found = BTreeSet::from([Grantee::Principal(*principal)]);
    for _ in 0..GROUPS {
        for parent in (0..GROUPS).map(group) {
            let has = |member: &Grantee| match member {
                Grantee::Principal(one) => groups::is_member(&world.rows, account, parent, one),
                Grantee::Group(child) => nested::is_child(&world.rows, account, parent, *child),
            };
            if found.iter().any(has) {
                found.insert(Grantee::Group(parent));
            }
        }
    }
    found
}

/// The roles that the principal has now on one of these targets.
fn slowly_roles(world: &World, account: AccountId, principal: &Principal, targets: &[&str]) -> Vec<RoleName> {
    let grantees = slowly_grantees(world, account, principal);
    let mut roles = membership::roles_of(&world.rows, account, principal).unwrap();
    for (bytes, row) in tables::BINDING.scan(&world.rows, account, &[], None, usize::MAX).unwrap() {
        let key = BindingKey::from_bytes(&bytes).unwrap();
        let is_valid = row.value.expires_at.is_none_or(|end| world.at < end);
        if is_valid && grantees.contains(&key.grantee) && targets.contains(&key.on.as_str()) {
            roles.push(key.role);
        }
    }
    roles
}

/// A principal holds a permission if it may act, and is the root user or has a role that covers the permission.
fn slowly_holds(
    world: &World,
    account: AccountId,
    principal: &Principal,
    wanted: &str,
    targets: &[&str],
) -> Option<bool> {
    let standing = principal.standing(&world.rows, account).ok()?;
    let which = slowly_which(world, account, wanted);
    Some(
        standing.is_root
            || slowly_roles(world, account, principal, targets).iter().any(|role| which.contains(role)),
    )
}

fn slowly_which(world: &World, account: AccountId, wanted: &str) -> BTreeSet<RoleName> {
    let roles = tables::ROLE.scan(&world.rows, account, &[], None, usize::MAX).unwrap();
    let holding = roles
        .into_iter()
        .filter(|(_, role)| role.value.permissions.iter().any(|held| slowly_covers(held.as_str(), wanted)));
    holding.map(|(_, role)| role.value.name).collect()
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn holding_is_as_defined(steps in history()) {
        let mut world = World::new();
        for step in &steps {
            world.take(step);
        }
        let record = Target::parse("record/1").unwrap();
        for account in (0..ACCOUNTS).map(account) {
            for wanted in PERMISSIONS.iter().chain(&ASKED) {
                let permission = Permission::parse(wanted).unwrap();
                let which = role::which_hold(&world.rows, account, wanted).unwrap();
                prop_assert_eq!(which, slowly_which(&world, account, wanted), "{}", wanted);
                for principal in every_principal() {
                    let holds = authority::holds(&world.rows, account, &principal, wanted).ok();
                    let slowly = slowly_holds(&world, account, &principal, wanted, &["*"]);
                    prop_assert_eq!(holds, slowly, "{} {}", principal, wanted);
                    // Roles on resources never give administrative permissions.
                    let is_administrative = *wanted == "*" || wanted.starts_with("iam:");
                    let targets: &[&str] = if is_administrative { &["*"] } else { &["*", "record/*", "record/1"] };
                    let facts = Facts { rows: &world.rows, account, now: world.at };
                    let question = Question { principal: &principal, permission: &permission, resource: Some(&record), inputs: &no_inputs() };
                    let decision = decide(facts, question).unwrap();
                    let holds = (decision != Decision::Inactive).then_some(decision.is_allowed());
                    let slowly = slowly_holds(&world, account, &principal, wanted, targets);
                    prop_assert_eq!(holds, slowly, "{} {} on a record", principal, wanted);
                }
            }
        }
    }
}

/// All texts over a small alphabet, up to a maximum length.
fn texts(longest: usize) -> Vec<String> {
    let mut all = vec![String::new()];
    let mut last = all.clone();
    for _ in 0..longest {
        last = last.iter().flat_map(|text| "ab:/.*".chars().map(move |c| format!("{text}{c}"))).collect();
        all.extend(last.clone());
    }
    all
}

#[test]
fn covering_finds_whatever_covers() {
    let held: Vec<Permission> = texts(4).iter().filter_map(|text| Permission::parse(text).ok()).collect();
    assert!(held.len() > 500);
    for wanted in texts(4) {
        let covering: BTreeSet<String> = Permission::covering(&wanted).collect();
        for held in &held {
            let is_found = covering.contains(held.as_str());
            assert_eq!(held.covers(&wanted), is_found, "{held} for {wanted}");
            assert_eq!(slowly_covers(held.as_str(), &wanted), is_found, "{held} for {wanted}");
        }
    }
}
