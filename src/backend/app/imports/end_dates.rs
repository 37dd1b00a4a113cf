//! Puts the end dates of a user into the user's record.

use conclave_import::{EndDates, User};

use super::Failure;
use super::screen::Screen;
use crate::domain::import::{Entry, ImportedEndDates, ImportedUser};
use crate::domain::{Timestamp, group, level};

impl Screen<'_> {
    /// Whether the cluster is too old to import a date that the user needs.
    pub(super) fn would_drop_end_date(&self, user: &User) -> Result<bool, Failure> {
        Ok(needs_upgrade(&user.end_dates, self.new.options.now, self.app.level()?))
    }

    pub(super) fn has_end_date(&self, user: &User) -> bool {
        is_temporary(&user.end_dates, self.new.options.now)
    }

    pub(super) fn count_end_dates(&mut self, user: &User) {
        self.counts.expiring += u64::from(expires_later(&user.end_dates, self.new.options.now));
        self.counts.expiring_memberships += user.end_dates.groups.len();
    }

    pub(super) fn user_entry(&self, user: &User, new: ImportedUser) -> Result<Entry, Failure> {
        let dates = &user.end_dates;
        let may_remove = self.new.mode.updates && (dates.states_user || dates.states_groups);
        let is_dated = may_remove || dates.user.is_some() || !dates.groups.is_empty();
        if !is_dated || self.app.level()? < level::IMPORTED_END_DATES {
            return self.build_entry(user, new, None);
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
        self.build_entry(user, new, Some(dates))
    }
}

fn needs_upgrade(dates: &EndDates, now: u64, cluster_level: u32) -> bool {
    cluster_level < level::IMPORTED_END_DATES && is_temporary(dates, now)
}

/// A date that has disabled the user does not count.
fn is_temporary(dates: &EndDates, now: u64) -> bool {
    expires_later(dates, now) || !dates.groups.is_empty()
}

fn expires_later(dates: &EndDates, now: u64) -> bool {
    dates.user.is_some() && !dates.has_passed(now)
}

#[cfg(test)]
mod tests {
    use super::{EndDates, level, needs_upgrade};

    #[test]
    fn an_older_cluster_skips_only_whom_it_would_make_permanent() {
        let until = |user| EndDates { user, ..EndDates::default() };
        let member = |end| EndDates { groups: [("ops".to_owned(), end)].into(), ..EndDates::default() };

        for (dates, is_skipped) in [
            (until(None), false),
            (until(Some(4_000)), false),
            (until(Some(6_000)), true),
            (member(4_000), true),
            (member(6_000), true),
        ] {
            assert_eq!(needs_upgrade(&dates, 5, level::IMPORTED_END_DATES - 1), is_skipped, "{dates:?}");
            assert!(!needs_upgrade(&dates, 5, level::IMPORTED_END_DATES));
        }
    }
}
