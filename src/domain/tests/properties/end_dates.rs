//! Random commands about end dates, what holds for their rows, and what a restore makes of them.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::select;

use super::indexes::all;
use super::pools::{
    GROUPS, USERS, account, any_group, any_principal, any_user, every_principal, group, user,
};
use super::restores::{backup, execute, restore};
use super::world::{START, World};
use super::{access, config};
use crate::end_date::{self, EndDateCommand, Expiring, Pending};
use crate::group::GroupCommand;
use crate::leader_work::{self, Work};
use crate::purge::{self, PurgeCommand};
use crate::restore::{Renewal, move_back, renew};
use crate::rows::tables;
use crate::user::{self as users, UserStatus};
use crate::{AccountId, Action, Actor, Lifetime, Principal, Timestamp};

const HOUR: Lifetime = Lifetime::from_secs(3_600);

pub(super) fn action() -> BoxedStrategy<Action> {
    let date = || {
        weighted(0.85, select(vec![1, 3, 8, 24]).prop_map(|hours: u64| START.plus(Lifetime(hours * HOUR.0))))
    };
    let command = prop_oneof![
        2 => (any_user(), date()).prop_map(|(user, expires_at)| EndDateCommand::SetUser { user, expires_at }),
        3 => (any_group(), any_principal(), date())
            .prop_map(|(group, member, expires_at)| EndDateCommand::AddMember { group, member, expires_at }),
    ];
    command.prop_map(Action::EndDate).boxed()
}

/// The leader's command, which no transaction can hold.
pub(super) fn expiry() -> BoxedStrategy<Action> {
    Just(Action::EndDate(EndDateCommand::Expire { principals: every_principal() })).boxed()
}

/// Each date has its entries in both indexes, and the leader knows of it.
pub(super) fn check_indexes(world: &World, account: AccountId) {
    let dates = all(world, account, &tables::END_DATE);
    let pending: Vec<_> =
        dates.iter().map(|(key, at)| Pending { of: Expiring::from_key(key).unwrap(), at: *at }).collect();

    let stored = |table| all::<()>(world, account, table).into_keys().collect::<BTreeSet<_>>();
    assert_eq!(stored(&tables::END_DATE_DUE), pending.iter().map(Pending::due_key).collect::<BTreeSet<_>>());
    assert_eq!(
        stored(&tables::PRINCIPAL_END_DATE),
        pending.iter().map(Pending::principal_key).collect::<BTreeSet<_>>()
    );
    assert_eq!(leader_work::has(&world.rows, account, Work::EndDates), !pending.is_empty());

    let has_owners = pending.iter().all(|one| one.of.exists(&world.rows, account).unwrap());
    assert!(has_owners || purge::is_pending(&world.rows, account), "a date has outlived its owner");
}

/// Hours to wait, and the command after that.
fn history() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let other = prop_oneof![
        2 => (any_group(), any_principal())
            .prop_map(|(group, member)| Action::Group(GroupCommand::AddMember { group, member })),
        2 => (any_group(), vec(any_principal(), 0..2))
            .prop_map(|(group, members)| Action::Group(GroupCommand::SetMembers { group, members })),
        1 => any_user().prop_map(|user| Action::SetUserStatus { user, status: UserStatus::Active }),
        1 => Just(Action::Purge(PurgeCommand::Continue)),
    ];
    vec(
        (select(vec![0, 0, 0, 0, 0, 0, 1]), prop_oneof![4 => action(), 2 => expiry(), 2 => other.boxed()]),
        10..50,
    )
}

fn new_world() -> World {
    let mut world = World::new();
    for action in access::new_groups() {
        world.must(account(0), &Actor::System, action);
    }
    world
}

fn play(world: &mut World, history: Vec<(u64, Action)>) {
    for (hours, action) in history {
        world.at = world.at.plus(Lifetime(hours * HOUR.0));
        drop(world.rows.apply(world.at, &execute(account(0), action)));
        check_indexes(world, account(0));
    }
}

/// Everything that can expire, each with its date, whether applied or not.
fn list_dates(world: &World) -> Vec<(Expiring, Option<Timestamp>)> {
    let (rows, of) = (&world.rows, account(0));
    let memberships = |member: Principal| (0..GROUPS).map(move |n| Expiring::Member(group(n), member));
    let everything =
        (0..USERS).map(user).map(Expiring::User).chain(every_principal().into_iter().flat_map(memberships));

    let date_of = |one: Expiring| {
        let applied = tables::EXPIRY.get(rows, of, &one.key()).unwrap().map(|row| row.value);
        let kept = tables::KEPT_END_DATE.get(rows, of, &one.key()).unwrap().map(|row| row.value);
        applied.or(one.stored_date(rows, of).unwrap().filter(|_| one.exists(rows, of).unwrap())).or(kept)
    };
    everything.map(|one| (one, date_of(one))).collect()
}

fn gives_access(world: &World, one: Expiring) -> bool {
    match one {
        Expiring::User(id) => {
            users::find(&world.rows, account(0), id).unwrap().is_some_and(|row| row.value.is_active())
        }
        Expiring::Member(..) => one.exists(&world.rows, account(0)).unwrap(),
    }
}

proptest! {
    #![proptest_config(config())]

    /// With a limit of one row, the members that a group loses are hidden first.
    #[test]
    fn no_restore_lets_anything_last_longer(first in history(), then in history(), limit in select(vec![1, usize::MAX])) {
        purge::lower_limits(limit);
        let mut world = new_world();
        play(&mut world, first);
        let saved = backup(&world.rows, account(0));
        let of_backup = list_dates(&world);
        play(&mut world, then);
        let of_cluster = list_dates(&world);

        restore(&mut world.rows, world.at, account(0), &saved).unwrap();
        check_indexes(&world, account(0));

        for (one, date) in of_backup.into_iter().chain(of_cluster) {
            if date.is_some() && gives_access(&world, one) {
                let kept = one.stored_date(&world.rows, account(0)).unwrap();
                prop_assert!(kept.is_some() && kept <= date, "{:?} ends at {:?}, not {:?}", one, kept, date);
            }
        }
    }

    #[test]
    fn a_new_cluster_finds_the_dates_that_it_has_moved(steps in history()) {
        let mut world = new_world();
        play(&mut world, steps);
        let earliest = |world: &World| -> Vec<bool> {
            let has_date = |one: &Principal| end_date::earliest(&world.rows, account(0), one).unwrap().is_some();
            every_principal().iter().map(has_date).collect()
        };
        let before = earliest(&world);

        let revision = world.rows.revision + 1;
        move_back(&mut world.rows, world.at, START).unwrap();
        renew(&mut world.rows, START, revision, Renewal::Restored { keep_api_keys: false }, "").unwrap();

        check_indexes(&world, account(0));
        prop_assert_eq!(earliest(&world), before);
    }
}

#[test]
fn a_removed_member_whose_date_has_passed_is_not_reported_as_regained() {
    let mut world = new_world();
    let (group, member) = (group(0), Principal::User(user(2)));
    world.must(account(0), &Actor::System, Action::Group(GroupCommand::AddMember { group, member }));
    let saved = backup(&world.rows, account(0));

    let date = START.plus(HOUR);
    let add = EndDateCommand::AddMember { group, member, expires_at: Some(date) };
    world.must(account(0), &Actor::System, Action::EndDate(add));
    world.must(account(0), &Actor::System, Action::Group(GroupCommand::RemoveMember { group, member }));

    for (at, regained) in [(START, 1), (date, 0)] {
        let options = crate::restore::RestoreOptions::default();
        let report = crate::restore::preview(&world.rows, account(0), at, saved.clone(), &options).unwrap();
        assert_eq!(report.regained.total, regained);
    }

    restore(&mut world.rows, date, account(0), &saved).unwrap();
    assert_eq!(end_date::check(&world.rows, account(0), &member, date), Err(crate::Rejection::ExpiryPending));
    assert_eq!(end_date::list_due(&world.rows, account(0), date, &BTreeSet::new()), Ok(vec![member]));
}
