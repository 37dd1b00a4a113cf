//! Random commands about links, invitations and registration that often succeed, for the properties that need such histories.
//!
//! Links are placeholders, which [`super::mails::fill_in`] replaces by one of the newest.

use std::collections::BTreeSet;

use proptest::option::weighted;
use proptest::prelude::*;
use proptest::strategy::ValueTree;

use super::pools::{USERS, any_email, any_name, any_password, any_role, session, user};
use super::steps::{By, Step};
use super::world::World;
use crate::mail::ItemId;
use crate::mail::link::LinkCommand;
use crate::rule::{Callers, Rule};
use crate::settings::{Registration, SettingsChanges};
use crate::sign_in::SignInSetting;
use crate::user::{Login, NewUser, UserChanges};
use crate::{Action, Email, Label, UserId};

/// Steps in the first account of a [`World`]. Each has a caller that can run it, in most cases.
pub(super) fn step() -> impl Strategy<Value = Step> {
    let users = (1..4_u8).prop_map(user).boxed();
    let action = prop_oneof![6 => of_users(&users), 4 => of_newcomers(), 1 => settings()];
    let caller = prop_oneof![3 => Just(0), 1 => 1..4_u8];
    let wait = prop_oneof![6 => Just(0_u64), 1 => Just(900_000)];
    (action, caller, wait).prop_map(|(action, caller, wait_ms)| {
        let by = if is_anonymous(&action) { By::Anonymous } else { By::Session(session(caller)) };
        Step { account: 0, by, wait_ms, action, expect: None }
    })
}

/// Whether the action is sent without a session.
pub(super) fn is_anonymous(action: &Action) -> bool {
    matches!(action, Action::Register(_))
        || matches!(action, Action::Link(link) if link.spec().callers == Callers::Anyone)
}

/// Requests and uses links for these users, and changes their addresses without one.
pub(super) fn of_users(users: &BoxedStrategy<UserId>) -> BoxedStrategy<Action> {
    let with_link = || (users.clone(), link());
    let links = prop_oneof![
        6 => (users.clone(), address())
            .prop_map(|(user, email)| LinkCommand::AskAddress { user, email, language: None }),
        6 => with_link().prop_map(|(user, link)| LinkCommand::ConfirmAddress { user, link }),
        1 => with_link().prop_map(|(user, link)| LinkCommand::UndoAddress { user, link }),
        2 => users.clone().prop_map(|user| LinkCommand::CreatePasswordLink { user }),
        1 => with_link().prop_map(|(user, link)| LinkCommand::SetFirstPasskey { user, link, passkey: super::mails::first_passkey() }),
        2 => (with_link(), any_password()).prop_map(|((user, link), password)| {
            LinkCommand::SetPassword { user, link, password, history: 2 }
        }),
        2 => login().prop_map(|login| LinkCommand::AskNewPassword { login, others: Vec::new(), language: None }),
        2 => login().prop_map(|login| LinkCommand::AskSignIn { login, others: Vec::new(), language: None }),
        1 => (users.clone(), address()).prop_map(|(user, email)| LinkCommand::VerifyAddress { user, email }),
    ];
    let change = (users.clone(), weighted(0.9, address())).prop_map(|(user, email)| match email {
        Some(_) => Action::UpdateUser { user, changes: UserChanges { email, ..UserChanges::default() } },
        None => Action::RemoveLogin { user, login: Login::Email },
    });
    prop_oneof![6 => links.prop_map(Action::Link), 1 => change].boxed()
}

/// Invites people, registers them, and accepts their links.
pub(super) fn of_newcomers() -> BoxedStrategy<Action> {
    let links = prop_oneof![
        4 => (address(), weighted(0.5, any_role())).prop_map(|(email, role)| {
            LinkCommand::Invite { emails: vec![email], roles: Vec::from_iter(role), language: None }
        }),
        1 => link().prop_map(|invitation| LinkCommand::Uninvite { invitation }),
        2 => address().prop_map(|email| LinkCommand::AskRegistration { email, language: None }),
        5 => (link(), newcomer(), any::<bool>()).prop_map(super::mails::accept),
    ];
    prop_oneof![8 => links.prop_map(Action::Link), 1 => newcomer().prop_map(Action::Register)].boxed()
}

/// Changes who may register with which roles, and what users change themselves.
pub(super) fn settings() -> BoxedStrategy<Action> {
    let domains = prop::sample::subsequence(vec!["x", "corp", "*"], 0..=2)
        .prop_map(|domains| domains.into_iter().map(|domain| Label::parse(domain).unwrap()).collect());
    let setting = prop_oneof![
        3 => domains.prop_map(SignInSetting::Domains),
        3 => any::<bool>().prop_map(SignInSetting::NeedsApproval),
        1 => any::<bool>().prop_map(SignInSetting::ByMail),
        1 => any::<bool>().prop_map(SignInSetting::UsersChangeNames),
        1 => any::<bool>().prop_map(SignInSetting::UsersChangeEmail),
    ];
    let registration = weighted(0.8, prop::collection::vec(any_role(), 0..2)).prop_map(|roles| {
        let registration = Some(roles.map_or(Registration::Closed, |roles| Registration::Open { roles }));
        Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() })
    });
    prop_oneof![3 => prop::collection::vec(setting, 1..3).prop_map(Action::ChangeSignIn), 1 => registration]
        .boxed()
}

/// An address of the domain `x`. Most are free.
fn address() -> impl Strategy<Value = Email> {
    let free = (0..8_u8).prop_map(|n| Email::parse(&format!("free-{n}@x")).unwrap());
    prop_oneof![3 => free, 1 => any_email()]
}

fn login() -> impl Strategy<Value = String> {
    prop_oneof![address().prop_map(String::from), (1..4_u8).prop_map(|n| format!("user-{n}"))]
}

/// In most cases the newest link.
fn link() -> impl Strategy<Value = ItemId> {
    prop_oneof![2 => Just(0), 1 => 1..3_u16].prop_map(|number| ItemId { revision: 0, number })
}

/// A user whose id is not in the pool.
fn newcomer() -> impl Strategy<Value = NewUser> {
    (USERS..USERS + 12, weighted(0.2, any_name()), address(), any_password()).prop_map(
        |(n, name, email, password)| NewUser {
            id: user(n),
            name,
            email: Some(email),
            first_name: None,
            last_name: None,
            password,
            roles: Vec::new(),
        },
    )
}

#[test]
fn the_steps_reach_every_way_to_change_a_user() {
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut done = BTreeSet::new();
    for _ in 0..20 {
        let mut world = World::new();
        for step in prop::collection::vec(step(), 60).new_tree(&mut runner).unwrap().current() {
            let taken = world.take(&step);
            if let Ok(reply) = taken.result {
                done.insert(crate::audit::described(&taken.command.action, &reply).0);
            }
            super::mails::check(&world);
        }
    }
    for action in [
        "email.confirm",
        "email.undo",
        "email.verify",
        "invitation.accept",
        "password-reset.complete",
        "user.register",
        "user.update",
    ] {
        assert!(done.contains(action), "no {action} among {done:?}");
    }
}
