//! Puts the end dates of a user into the user's record.

use conclave_import::User;

use super::Failure;
use super::screen::Screen;
use crate::domain::import::{Entry, ImportedEndDates, ImportedUser};
use crate::domain::{Timestamp, group, level};

impl Screen<'_> {
    /// Whether the cluster is too old to import a date that the user needs.
    pub(super) fn would_drop_end_date(&self, user: &User) -> Result<bool, Failure> {
        Ok(self.has_end_date(user) && self.app.level()? < level::IMPORTED_END_DATES)
    }

    /// A date that has disabled the user does not count.
    pub(super) fn has_end_date(&self, user: &User) -> bool {
        self.expires_later(user) || !user.end_dates.groups.is_empty()
    }

    pub(super) fn count_end_dates(&mut self, user: &User) {
        self.counts.expiring += u64::from(self.expires_later(user));
        self.counts.expiring_memberships += user.end_dates.groups.len();
    }

    pub(super) fn user_entry(&self, user: &User, new: ImportedUser) -> Result<Entry, Failure> {
        let dates = &user.end_dates;
        let may_remove = self.new.mode.updates && (dates.states_user || dates.states_groups);
        let is_dated = may_remove || dates.user.is_some() || !dates.groups.is_empty();
        if !is_dated || self.app.level()? < level::IMPORTED_END_DATES {
            return Ok(Entry::User(Box::new(new)));
        }

        let view = self.app.cluster.view();
        let time = |date: u64| self.app.time_of(&view, Timestamp(date));
        // A skipped user may have lost the groups for lack of room.
        let groups = dates.groups.iter().filter(|_| !new.groups.is_empty());
        let dates = ImportedEndDates {
            user: dates.user.map(time),
            groups: groups
                .filter_map(|(name, date)| Some((group::parse_name(name.trim()).ok()?, time(*date))))
                .collect(),
            states_user: dates.states_user,
            states_groups: dates.states_groups,
        };
        Ok(Entry::DatedUser(Box::new(new), dates))
    }

    fn expires_later(&self, user: &User) -> bool {
        user.end_dates.user.is_some() && !user.end_dates.has_passed(self.new.options.now)
    }
}
