//! Tests that an inactive user is listed until access has ended in every application, whoever has disabled the user.

use proptest::prelude::*;

use super::company::{App, Company, acme};
use super::moves::{self, Move, Staff, history};
use crate::offboarding::record::{self, Report};
use crate::offboarding::{OffboardingCommand, upkeep};
use crate::rows::tables;
use crate::sign_in::SignInSetting;
use crate::user::UserStatus;
use crate::{Action, Actor, Reply};

proptest! {
    #![proptest_config(super::super::config())]

    #[test]
    fn a_leaver_is_listed_until_all_items_have_ended(moves in history(moves::REVOCATIONS)) {
        let mut company = Company::new();
        for one in &moves {
            company.make(one);
            // Only a restore changes users without the guards.
            if matches!(one, Move::Restore) {
                run_upkeep(&mut company);
            }
            check_list(&company)?;
        }

        for seat in 0..company.seats.len() {
            let user = company.seats[seat].user;
            drop(company.run(&Actor::System, Action::SetUserStatus { user, status: UserStatus::Disabled }));
            check_list(&company)?;

            for app in App::ALL {
                let confirm = OffboardingCommand::Confirm { user, client: app.id() };
                drop(company.run_as(Staff::Administrator, Action::Offboarding(confirm)));
                check_list(&company)?;
            }
        }

        run_upkeep(&mut company);
        check_list(&company)?;

        // The upkeep must also catch up with the setting.
        drop(company.run(&Actor::System, Action::ChangeSignIn(vec![SignInSetting::StrictOffboarding(true)])));
        run_upkeep(&mut company);
    }
}

/// Each command must make progress, or the leader would send it for ever.
fn run_upkeep(company: &mut Company) {
    loop {
        let users = upkeep::find_outdated(&company.world.rows, acme(), company.world.at).unwrap();
        if users.is_empty() {
            return;
        }
        let reply = company.run(&Actor::System, Action::Offboarding(OffboardingCommand::Reconcile { users }));
        assert_eq!(reply, Ok(Reply::Changed(true)));
    }
}

fn check_list(company: &Company) -> Result<(), TestCaseError> {
    let rows = &company.world.rows;
    let now = company.world.at;

    let mut open: Vec<Report> = Vec::new();
    for (_, row) in tables::USER.scan(rows, acme(), &[], None, usize::MAX).unwrap() {
        let report = record::find(rows, acme(), row.value.id, now).unwrap();
        open.extend(report.filter(|report| report.status != UserStatus::Active && !report.is_complete()));
    }

    // A leaver whom a restore has removed stays listed.
    let mut listed = record::list_incomplete(rows, acme(), None, usize::MAX, now).unwrap();
    listed.retain(|report| tables::USER.has(rows, acme(), report.user.uuid().as_bytes()));
    prop_assert_eq!(listed, open, "{}", company.trace.join("\n"));
    Ok(())
}
