//! End dates from files.

use uuid::Uuid;

use super::super::pools::{account, group, session, user};
use super::super::world::{START, World};
use super::{IMPORTED, record, verified};
use crate::end_date::{self, EndDateCommand};
use crate::group::{self as groups, NewGroup};
use crate::import::report::Tally;
use crate::import::{Entry, ImportCommand, ImportedEndDates, ImportedUser};
use crate::rule::Rule;
use crate::{Action, Actor, ImportId, Label, Principal, Rejection, Timestamp, level};

const SOON: Option<Timestamp> = Some(Timestamp(START.0 + 1_000_000));
const LATER: Option<Timestamp> = Some(Timestamp(START.0 + 2_000_000));
const MEMBER: Principal = Principal::User(IMPORTED);

fn staff() -> Label {
    Label::parse("Staff").unwrap()
}

/// A user who ends together with a membership.
fn dated(date: Option<Timestamp>) -> Entry {
    let groups = Vec::from_iter(date.map(|date| (staff(), date)));
    let dates = ImportedEndDates { user: date, groups, states_user: true, states_groups: true };
    Entry::DatedUser(Box::new(ImportedUser { groups: vec![staff()], ..verified() }), dates)
}

fn update(world: &mut World, date: Option<Timestamp>) -> Tally {
    let import = world.start_update();
    let staff = Entry::Group(NewGroup { id: group(0), name: staff(), description: None });
    world.import_step(import, 0, vec![staff, dated(date)]).tally
}

fn dates(world: &World) -> [Option<Timestamp>; 2] {
    [
        end_date::of_user(&world.rows, account(0), IMPORTED).unwrap(),
        end_date::of_member(&world.rows, account(0), group(0), &MEMBER).unwrap(),
    ]
}

#[test]
fn one_step_brings_user_and_dates_and_updates_follow_the_source() {
    let mut world = World::new();
    for (date, updated) in [(SOON, 0), (SOON, 0), (LATER, 1), (None, 1), (SOON, 1)] {
        let tally = update(&mut world, date);
        assert_eq!((dates(&world), tally.updated, tally.warnings), ([date; 2], updated, 0));
    }
}

#[test]
fn a_date_that_was_set_here_stays_and_is_reported_if_later() {
    let mut world = World::new();
    let root = Actor::SignedIn { principal: Principal::User(user(0)), session: session(0) };
    update(&mut world, SOON);
    world.must(
        account(0),
        &root,
        Action::EndDate(EndDateCommand::SetUser { user: IMPORTED, expires_at: LATER }),
    );

    for date in [None, SOON] {
        let tally = update(&mut world, date);
        assert_eq!(dates(&world), [LATER, date]);
        assert_eq!(tally.codes.contains_key("ends_later_here"), date.is_some());
    }
}

#[test]
fn a_date_that_has_passed_meanwhile_holds_at_once() {
    let mut world = World::new();
    update(&mut world, Some(START));

    assert_eq!(end_date::check(&world.rows, account(0), &MEMBER, world.at), Err(Rejection::ExpiryPending));
    assert!(!groups::is_member(&world.rows, account(0), group(0), &MEMBER));
}

#[test]
fn a_step_with_dates_requires_their_level() {
    for known in [level::IMPORTS, level::IMPORT_DETAILS] {
        let step =
            ImportCommand::step(known, ImportId::new(Uuid::nil()), 0, vec![record(dated(SOON)).into()]);
        assert_eq!(step.spec().level, level::IMPORTED_END_DATES);
    }
}
