//! Counts an expiry while any number of other dates are due, and tests that they are all applied.

use std::collections::BTreeSet;

use super::assert_bounded;
use super::ballast::{Kind, LARGE, MONTH, SMALL, WORLD, id};
use super::trial::{Trial, command};
use crate::end_date::{self, EndDateCommand};
use crate::leader_work::{self, Work};
use crate::{Action, Actor, MAX_TRANSACTION, Principal, UserId};

#[test]
fn memberships_that_end_at_one_moment_expire_in_pages() {
    let (account, group) = (WORLD.stage.account, WORLD.stage.group);
    let end = WORLD.stage.at.plus(MONTH);

    let [small, large] = [(&WORLD.small, SMALL), (&WORLD.large, LARGE)].map(|(ballast, users)| {
        let mut trial = Trial::on_stage(ballast);
        let set_date = |n| {
            let member = Principal::User(UserId::new(id(Kind::User, n)));
            Action::EndDate(EndDateCommand::AddMember { group, member, expires_at: Some(end) })
        };
        let actions: Vec<_> = (0..users).map(set_date).collect();
        for some in actions.chunks(MAX_TRANSACTION) {
            trial.run(&Actor::System, Action::Transaction(some.to_vec())).unwrap();
        }

        trial.at = end;
        let mut counts = Vec::new();
        while leader_work::has(&trial.rows(), account, Work::EndDates) {
            let principals = end_date::list_due(&trial.rows(), account, end, &BTreeSet::new()).unwrap();
            let (result, count) =
                trial.count(&command(&Actor::System, Action::EndDate(EndDateCommand::Expire { principals })));
            result.unwrap();
            counts.push(count);
        }
        assert_eq!(counts.len(), users.div_ceil(end_date::MAX_PRINCIPALS));
        counts.into_iter().max().unwrap()
    });
    assert_bounded("an expiry", small, large);
}
