//! Lends the company and its histories to tests that run the commands themselves.

use super::super::{directories, pools};
use super::company::{Company, Team, acme};
use super::coverage::draw_histories;
pub(in crate::tests) use super::coverage::{has_reason as is_left_out, is_named_by, name_of};
use super::model::Person;
use super::moves::{Hire, Move, Staff};
use crate::testing::MemoryRows;
use crate::{AccountId, Actor, Command, GroupId, Timestamp, UserId, directory};

/// The company with its first employee, whom most moves of the histories are about.
pub(in crate::tests) struct Stage {
    pub(in crate::tests) rows: MemoryRows,
    pub(in crate::tests) at: Timestamp,
    pub(in crate::tests) account: AccountId,
    pub(in crate::tests) root: UserId,
    pub(in crate::tests) employee: UserId,
    /// A group that gives no role, and one that SCIM manages.
    pub(in crate::tests) group: GroupId,
    pub(in crate::tests) scim_group: GroupId,
    pub(in crate::tests) administrator: Actor,
    pub(in crate::tests) desk: Actor,
    pub(in crate::tests) scim: Actor,
}

/// The first rows, and the accepted commands with their times and revisions.
pub(in crate::tests) type Recording = (MemoryRows, Vec<(Timestamp, u64, Command)>);

pub(in crate::tests) fn set_stage() -> Stage {
    let mut company = Company::new();
    company.hire(0, Hire::Create { by: Staff::Administrator, mailbox: Person::Owner, has_password: true });
    let administrator = company.sign_in_staff(Staff::Administrator);
    let desk = company.sign_in_staff(Staff::Desk);

    let key = directories::key(directories::FIRST).hash;
    let (_, scim) =
        directory::authenticate(&company.world.rows, acme(), &key, company.world.at).unwrap().unwrap();
    Stage {
        at: company.world.at,
        account: acme(),
        root: pools::user(0),
        employee: company.seats[0].user,
        group: Team::Employees.id(),
        scim_group: Team::Scim.id(),
        administrator,
        desk,
        scim,
        rows: company.world.rows,
    }
}

pub(in crate::tests) fn record_histories() -> impl Iterator<Item = Recording> {
    draw_histories().map(|history| {
        let mut company = Company::new();
        // A recording has no addresses.
        company.address = None;
        let first = company.world.rows.clone();
        for one in history.iter().filter(|one| !matches!(one, Move::BackUp | Move::Restore)) {
            company.make(one);
        }
        (first, company.accepted)
    })
}
