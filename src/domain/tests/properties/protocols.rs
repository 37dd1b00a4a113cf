//! Histories of SAML and LDAP, in both directions. The general properties run them too; this file has their own.

mod placeholders;
mod rows;
pub(super) mod steps;

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::config;
use super::indexes::{self, all};
use super::pools::account;
use super::restores::{backup, check_restored, restore};
use super::steps::Step;
use super::world::{Taken, World};
use crate::authority::{self, permission};
use crate::directory::ldap::LdapSourceCommand;
use crate::ldap::{LdapCommand, app_password};
use crate::openid::access;
use crate::openid::assurance::Assurance;
use crate::rows::tables;
use crate::saml::SamlCommand;
use crate::saml::key::Owner;
use crate::{Action, Actor, Principal, Reply, factor, user};
pub(super) use placeholders::fill_in;
pub(super) use rows::check;

/// The first steps, and fewer than `most` random ones.
pub(super) fn history(most: usize) -> BoxedStrategy<Vec<Step>> {
    prop::collection::vec(steps::step(), 1..most)
        .prop_map(|rest| [steps::first_steps(), rest].concat())
        .boxed()
}

/// Takes the steps, and checks each one that is accepted.
fn play(world: &mut World, steps: &[Step]) {
    let of = account(0);
    for step in steps {
        let numbers = all(world, of, &tables::POSIX_NUMBER);
        let taken = world.take(step);
        if taken.result.is_err() {
            continue;
        }
        check(world, of);
        assert!(is_authorized(&taken), "{:?}", taken.command);
        check_passwords(world, &taken);
        check_repetition(world, &taken);
        let after = all(world, of, &tables::POSIX_NUMBER);
        assert!(numbers.iter().all(|(id, number)| after.get(id) == Some(number)), "a number has changed");
        // This is not in `check`, because a restore keeps the keys of an application that it removes.
        for key in all(world, of, &tables::SAML_KEY).values() {
            assert_eq!(key.owner.must_exist(&world.rows, of), Ok(()), "a key of nobody");
        }
    }
}

/// Whether the caller of an accepted command had the permission that the manual names.
fn is_authorized(taken: &Taken) -> bool {
    let (Actor::SignedIn { principal, .. }, action) = (&taken.command.by, &taken.command.action) else {
        return true;
    };
    let holds = |wanted: &str| authority::holds(&taken.before, account(0), principal, wanted).unwrap();
    if let Action::Ldap(LdapCommand::CreateAppPassword(new)) = action {
        *principal == Principal::User(new.user)
    } else if let Action::Ldap(LdapCommand::RevokeAppPassword { user, .. }) = action {
        *principal == Principal::User(*user) || holds(permission::WRITE_USERS)
    } else if let Action::Saml(
        SamlCommand::AddKey { owner, .. }
        | SamlCommand::ActivateKey { owner, .. }
        | SamlCommand::DeleteKey { owner, .. },
    ) = action
    {
        holds(if let Owner::Client(_) = owner { permission::WRITE_CLIENTS } else { permission::EVERYTHING })
    } else if let Action::Federation(_) | Action::LdapSource(LdapSourceCommand::RequestSync { .. }) = action {
        holds(permission::EVERYTHING)
    } else {
        !matches!(action, Action::Saml(_) | Action::LdapSource(_))
    }
}

/// A bind succeeds only where a password is enough, and a new password revokes all app passwords.
fn check_passwords(world: &World, taken: &Taken) {
    let (rows, of) = (&world.rows, account(0));
    if let (Action::Ldap(LdapCommand::Bind(bind)), Ok(Reply::Done)) = (&taken.command.action, &taken.result) {
        let bound = user::existing(rows, of, bind.user).unwrap();
        assert!(bound.is_active() && !factor::is_required(rows, of, &bound, world.at).unwrap());
        let rule = access::of(rows, of, &bind.client).unwrap().unwrap();
        assert_eq!(rule.assurance, Assurance::Password);
        assert!(rule.admits(rows, of, &Principal::User(bind.user)).unwrap().is_some());
        let sessions = all(world, of, &tables::SESSION);
        assert!(
            sessions.keys().all(|id| tables::SESSION.has(&taken.before, of, id)),
            "a bind opened a session"
        );
    }
    for (key, password) in all(world, of, &tables::PASSWORD) {
        let before = tables::PASSWORD.get(&taken.before, of, &key).unwrap();
        if before.is_some_and(|row| row.value.set_at != password.set_at) {
            let id = tables::USER.get(rows, of, &key).unwrap().unwrap().value.id;
            assert!(app_password::list(rows, of, id).unwrap().is_empty(), "{:?}", taken.command);
        }
    }
}

/// A repeated command changes nothing. A batch may: its later changes can free a name that an earlier one needs.
fn check_repetition(world: &World, taken: &Taken) {
    let action = &taken.command.action;
    let is_idempotent = if let Action::LdapSource(LdapSourceCommand::Store { changes, .. }) = action {
        changes.len() == 1
    } else {
        matches!(action, Action::Saml(_) | Action::Ldap(_) | Action::LdapSource(_))
            && !matches!(
                action,
                Action::Ldap(LdapCommand::Bind(_))
                    | Action::LdapSource(LdapSourceCommand::RequestSync { .. })
            )
    };
    if is_idempotent {
        let again = world.rows.clone().apply(world.at, &taken.command);
        assert!(matches!(again, Err(_) | Ok(Reply::Changed(false))), "{again:?} for {action:?}");
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn the_rules_hold_after_each_command_and_after_a_restore(
        first in history(50),
        then in prop::collection::vec(steps::step(), 1..40),
    ) {
        let (mut world, of) = (World::new(), account(0));
        play(&mut world, &first);
        let saved = backup(&world.rows, of);
        play(&mut world, &then);
        let kept = |world: &World| (all(world, of, &tables::POSIX_NUMBER), all(world, of, &tables::PROVIDER));
        let (before, (numbers, mut providers)) = (world.rows.clone(), kept(&world));
        // The next version ends the sign-ins that have begun.
        for provider in providers.values_mut() {
            if let crate::federation::Protocol::Saml(saml) = &mut provider.protocol {
                saml.version += 1;
            }
        }
        restore(&mut world.rows, world.at, of, &saved).unwrap();
        check_restored(&before, &world.rows, of, world.at);
        prop_assert_eq!(kept(&world), (numbers, providers));
        indexes::check(&world);
        if crate::account::open_account(&world.rows, of).is_ok() {
            world.must(of, &Actor::System, Action::Ldap(LdapCommand::ContinueNumbering));
            prop_assert!(all(&world, of, &tables::POSIX_NUMBERING).values().all(|one| one.sweep.is_none()));
            check(&world, of);
        }
    }
}

#[test]
fn the_first_steps_are_accepted() {
    let mut world = World::new();
    for step in steps::first_steps() {
        let taken = world.take(&step);
        assert!(has_succeeded(&taken), "{:?} for {:?}", taken.result, step.action);
    }
}

/// The first steps do not count. In accounts of this size, `ContinueNumbering` has work only after a restore.
#[test]
fn histories_reach_these_actions() {
    let mut missing = BTreeSet::from([
        "Saml(AddFirstKey",
        "Saml(AddKey { owner: Client",
        "Saml(AddKey { owner: Provider",
        "Saml(ActivateKey",
        "Saml(DeleteKey",
        "Saml(WarnOfExpiry",
        "Saml(RefreshCertificates",
        "Saml(SignIn",
        "Saml(ConfirmLogout",
        "Ldap(CreateAppPassword",
        "Ldap(RevokeAppPassword",
        "Ldap(Bind",
        "LdapSource(RequestSync",
        "LdapSource(ScheduleSync",
        "LdapSource(FinishSync",
        "LdapSource(MigratePassword",
        "changes: [User",
        "changes: [MissingUser",
        "changes: [Group",
        "changes: [RetireGroup",
        "changes: [AddMembers",
        "changes: [RemoveMembers",
        "Federation(CreateProvider",
        "Federation(UpdateProvider",
        "Federation(DeleteProvider",
        "Federation(RecordRejection",
        "Federation(RefreshCertificates",
        "Directory(SetUserManager",
        "Directory(SetGroupManager",
        "OpenId(DeleteClient",
        "Option(Saml(None",
        "Option(Ldap(None",
        "has_posix: Some(true",
        "proof: Provider(",
        "proof: Ldap(",
    ]);
    let (mut runner, histories) = (TestRunner::deterministic(), history(90));
    let first = steps::first_steps().len();
    for _ in 0..500 {
        let mut world = World::new();
        for (n, step) in histories.new_tree(&mut runner).unwrap().current().iter().enumerate() {
            // The reply to a batch does not tell which of its changes had an effect.
            let is_batch = matches!(&step.action, Action::LdapSource(LdapSourceCommand::Store { changes, .. }) if changes.len() > 1);
            if has_succeeded(&world.take(step)) && n >= first && !is_batch {
                let action = format!("{:?}", step.action);
                missing.retain(|name| !action.contains(*name));
            }
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("no history has {missing:?}");
}

fn has_succeeded(taken: &Taken) -> bool {
    matches!(taken.result, Ok(Reply::Done | Reply::Changed(true) | Reply::SessionOpened { .. }))
}
