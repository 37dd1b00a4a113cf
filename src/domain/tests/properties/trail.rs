//! Tests that every change of rows adds an audit record, and that any changed byte in a record is detected.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::isolation::changed;
use super::pools::{ACCOUNTS, account};
use super::world::World;
use super::{config, core_history, history};
use crate::audit::ACTIVE_FACTOR;
use crate::audit::changes::Changes;
use crate::audit::{self, Chain, Trail};
use crate::console::ConsoleCommand;
use crate::directory::ldap::{Change, LdapSourceCommand};
use crate::end_date::EndDateCommand;
use crate::ldap::LdapCommand;
use crate::rows::{split_key, tables};
use crate::saml::SamlCommand;
use crate::session::{NewSession, Proof};
use crate::testing::MemoryRows;
use crate::webhook::WebhookCommand;
use crate::{AccountId, Action, Reply};

/// The records that a command writes for a lockout, and for each credential that it adds or revokes on the way.
const SIDE_EFFECTS: [&str; 9] = [
    "user.lock",
    "factor.confirm",
    "app-password.revoke",
    "identity.add",
    "identity.remove",
    "service-account.revoke-credentials",
    "credentials.warn",
    "client.revoke-credentials",
    "client.warn-credentials",
];

const DERIVED: [&str; 5] =
    ["factor.remove", "role.assign", "role.unassign", "group.add-member", "group.remove-member"];

proptest! {
    #![proptest_config(config())]

    #[test]
    fn every_update_says_what_has_changed(steps in history()) {
        let mut world = World::new();
        for step in &steps {
            let taken = world.take(step);
            let account = taken.command.account;
            let before = audit::head(&taken.before, account, Trail::Acts).unwrap().sequence;
            let new = audit::list(&world.rows, account, Trail::Acts, before, usize::MAX).unwrap();
            for record in new.iter().filter(|record| record.action.rsplit('.').next() == Some("update")) {
                let has_changes = Changes::parse(&record.detail).is_some_and(|found| !found.changes.is_empty());
                prop_assert!(has_changes && !record.detail.contains('@'), "{:?}: {:?}", record, taken.command);
            }
        }
    }

    #[test]
    fn every_change_leaves_a_record(steps in history()) {
        let mut world = World::new();
        for step in &steps {
            let taken = world.take(step);
            let account = taken.command.account;
            let before = audit::head(&taken.before, account, Trail::Acts).unwrap().sequence;
            let new = audit::list(&world.rows, account, Trail::Acts, before, usize::MAX).unwrap();
            if new.is_empty() && taken.result.is_ok() && repeats_entry(&taken.command.action) {
                continue;
            }

            let changed = changed(&taken, &world);
            let has_changed = changed.iter().any(|key| !is_pruned(&world.rows, key));
            // Only the first of several similar refreshes is recorded, and for webhooks only that one is disabled.
            // Nodes record binds in batches, and a sync without news has no record. Nor has the expiry of a disabled user.
            let is_silent = matches!(
                taken.command.action,
                Action::ContinueSession(_)
                    | Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Settle(_) | WebhookCommand::SettleDenials(_)))
                    | Action::EndDate(EndDateCommand::Expire { .. })
                    | Action::Saml(SamlCommand::ConfirmLogout(_))
                    | Action::Ldap(LdapCommand::Bind(_))
                    | Action::LdapSource(LdapSourceCommand::ScheduleSync { .. } | LdapSourceCommand::FinishSync { .. })
            );
            prop_assert!(new.is_empty() != has_changed || (is_silent && new.is_empty()), "{:?}", &taken.command);
            // Further records about users may follow the command's own one: see `events`.
            let mut names: Vec<_> = new.iter().map(|record| record.action.as_str()).collect();
            names.retain(|name| !SIDE_EFFECTS.contains(name));
            // So may records about the members and factors that it has changed.
            let derived = new.iter().filter(|record| DERIVED.contains(&record.action.as_str()) && record.detail == new[0].action);
            // An added factor has a detail of its own.
            let derived = derived.chain(new.iter().skip(1).filter(|record| record.action == "factor.add" && record.detail == ACTIVE_FACTOR));
            names.truncate(names.len() - derived.count());
            let others = names.iter().skip(1).filter(|name| !name.starts_with("user.")).count();
            let own = usize::from(!new.is_empty()) + others;
            match (&taken.result, &taken.command.action) {
                (Err(_), _) => prop_assert!(changed.is_empty()),
                (Ok(Reply::Changed(false)), _) => prop_assert!(new.is_empty()),
                (Ok(_), Action::Transaction(actions)) => prop_assert!(own <= actions.len()),
                (Ok(_), Action::EndDate(EndDateCommand::Expire { .. })) => {
                    prop_assert!(names.iter().all(|name| name.starts_with("user.") || *name == "group.remove-member"), "{:?}", names);
                }
                (Ok(_), _) if is_silent => prop_assert!(new.len() <= 1),
                (Ok(_), Action::ClearUp(_)) => prop_assert!(new.is_empty()),
                // These also record each user and group that they create or change.
                (Ok(_), Action::LdapSource(LdapSourceCommand::Store { .. })
                    | Action::OpenSession(NewSession { proof: Proof::Provider(_), .. })) => prop_assert!(own > 0),
                (Ok(_), _) => prop_assert_eq!(own, 1, "{:?}", names),
            }
            for record in &new {
                prop_assert_eq!(record.revision, taken.revision);
                prop_assert_eq!(record.at, taken.at);
                prop_assert_eq!(&record.by, &taken.command.by);
            }
        }
        for account in (0..ACCOUNTS).map(account).chain([AccountId::CLUSTER]) {
            prop_assert!(is_whole(&world.rows, account));
        }
    }
}

/// Whether a batch has one LDAP entry twice. The second may undo the first, and records describe only the net change.
fn repeats_entry(action: &Action) -> bool {
    let Action::LdapSource(LdapSourceCommand::Store { changes, .. }) = action else { return false };
    let mut seen = BTreeSet::new();
    changes
        .iter()
        .any(|change| matches!(change, Change::User { entry, .. } if !seen.insert(entry.subject.as_str())))
}

/// Whether the row was deleted and belongs to a session. Each command may delete expired sessions.
fn is_pruned(after: &MemoryRows, key: &[u8]) -> bool {
    let own = tables::SESSION.tag()..=tables::SESSION_PROOF.tag();
    let of_applications =
        [tables::CLIENT_SESSION.tag(), tables::SAML_SESSION.tag(), tables::SESSION_TERMS.tag()];
    let is_of_session =
        split_key(key).is_some_and(|(_, tag, _)| own.contains(&tag) || of_applications.contains(&tag));
    is_of_session && !after.rows.contains_key(key)
}

/// Whether the chain is valid and ends with the record that its head names.
pub(super) fn is_whole(rows: &MemoryRows, account: AccountId) -> bool {
    let head = audit::head(rows, account, Trail::Acts);
    let (Ok(head), Ok(records)) = (head, audit::list(rows, account, Trail::Acts, 0, usize::MAX)) else {
        return false;
    };
    let chain = Chain { account, trail: Trail::Acts };
    let end = records.last().map_or((0, [0; 32]), |last| (last.sequence, last.hash));
    chain.first_break(0, [0; 32], &records).is_none() && (head.sequence, head.hash) == end
}

/// The rows after one history with a trail of some length, and the keys of its records.
fn trail() -> (MemoryRows, Vec<Vec<u8>>) {
    let mut runner = TestRunner::deterministic();
    let mut world = World::new();
    for step in core_history().new_tree(&mut runner).unwrap().current() {
        world.take(&step);
    }
    let head = tables::AUDIT.key(account(0), &[]);
    let keys: Vec<_> = world.rows.rows.keys().filter(|key| key.starts_with(&head)).cloned().collect();
    assert!(keys.len() > 8 && is_whole(&world.rows, account(0)));
    (world.rows, keys)
}

#[test]
fn a_changed_byte_is_noticed() {
    let (rows, keys) = trail();
    for key in &keys {
        let row = &rows.rows[key];
        for (at, by) in (0..row.value.len()).flat_map(|at| [0x01, 0x20, 0x80, 0xff].map(|by| (at, by))) {
            let mut value = row.value.clone();
            value[at] ^= by;
            let mut tampered = rows.clone();
            tampered.rows.get_mut(key).unwrap().value = value;
            assert!(!is_whole(&tampered, account(0)), "byte {at} of {key:?} xor {by}");
        }
    }
}

#[test]
fn a_missing_moved_or_longer_record_is_noticed() {
    let (rows, keys) = trail();
    for (at, key) in keys.iter().enumerate() {
        let mut without = rows.clone();
        without.rows.remove(key);
        assert!(!is_whole(&without, account(0)), "without record {at}");

        let mut longer = rows.clone();
        let row = longer.rows.get_mut(key).unwrap();
        row.value = [&row.value[..], &[0]].concat();
        assert!(!is_whole(&longer, account(0)), "record {at} with a byte behind it");
    }
    for pair in keys.windows(2) {
        let mut swapped = rows.clone();
        let first = swapped.rows[&pair[0]].clone();
        let second = swapped.rows.insert(pair[1].clone(), first).unwrap();
        swapped.rows.insert(pair[0].clone(), second);
        assert!(!is_whole(&swapped, account(0)));
    }
}
