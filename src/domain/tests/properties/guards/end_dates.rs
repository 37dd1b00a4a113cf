//! Lets an end date pass. The oracles then judge what the expiry has left, as they do after a disabling or a removal.

use super::company::{Company, Team, acme};
use super::moves::{Channel, Rule};
use crate::end_date::{self, EndDateCommand};
use crate::{Action, Actor, Lifetime, Principal, Rejection, group, session};

const MINUTE: Lifetime = Lifetime::from_secs(60);

impl Company {
    pub(super) fn expire(&mut self, seat: usize, is_membership: bool, returns: bool) {
        let (user, group) = (self.seats[seat].user, Team::Employees.id());
        let (member, expires_at) = (Principal::User(user), Some(self.world.at.plus(MINUTE)));
        let (command, rule) = if is_membership {
            (EndDateCommand::AddMember { group, member, expires_at }, Rule::Member(seat))
        } else {
            (EndDateCommand::SetUser { user, expires_at }, Rule::UserEnabled(seat))
        };

        // A new member joins in person, as in every other move.
        if is_membership {
            self.set(rule, false, Channel::Api);
        }
        let is_member = |company: &Self| group::is_member(&company.world.rows, acme(), group, &member);
        if (is_membership && !is_member(self)) || self.run(&Actor::System, Action::EndDate(command)).is_err()
        {
            return;
        }

        self.wait(MINUTE.0);
        let (rows, now) = (&self.world.rows, self.world.at);
        for one in session::list(rows, acme(), &member, now).unwrap() {
            assert_eq!(session::live(rows, acme(), one.id, now).err(), Some(Rejection::ExpiryPending));
        }

        self.run(&Actor::System, Action::EndDate(EndDateCommand::Expire { principals: vec![member] }))
            .unwrap();
        assert_eq!(end_date::check(&self.world.rows, acme(), &member, self.world.at), Ok(()));
        assert!(if is_membership { !is_member(self) } else { !self.user(seat).unwrap().is_active() });

        if returns {
            self.set(rule, false, Channel::Api);
        }
    }
}
