//! Gives imported users and memberships their end dates, in the step that creates them.
//!
//! An update follows the source, but keeps a date that was set here. The report names whoever then outlasts the file's date.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::marks::{self, Key, UserMark};
use super::report::{Part, Reason};
use super::step::Step;
use super::{DetailedRecord, ImportedUser};
use crate::audit::changes::BY_IMPORT;
use crate::end_date::{self, EndDateCommand, Expiring, or_never};
use crate::rows::tables;
use crate::user::User;
use crate::{Action, Email, GroupId, Label, Lifetime, Principal, Rejection, Timestamp, UserId, apply, group};

/// The end dates of one user. Since [`crate::level::IMPORTED_END_DATES`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedEndDates {
    pub user: Option<Timestamp>,
    pub groups: Vec<(Label, Timestamp)>,
    /// Whether a missing date of the user means "never". Otherwise the file does not say.
    pub states_user: bool,
    /// The same for memberships.
    pub states_groups: bool,
}

type GroupDates = BTreeMap<GroupId, Timestamp>;

impl Step<'_> {
    pub(super) fn import_dated_user(
        &mut self,
        new: &ImportedUser,
        dates: &ImportedEndDates,
        detailed: &DetailedRecord,
    ) -> Result<(), Rejection> {
        let groups = self.resolve_group_dates(dates)?;
        let new = &self.without_unfit_groups(new, &groups)?;
        let joining = self.select_new_memberships(new, &groups)?;
        let created_before = self.outcome.tally.created;
        let updated_before = self.outcome.tally.updated;
        let unchanged_before = self.outcome.tally.unchanged;

        if detailed.is_skipped {
            self.restrict_user(new, detailed.unstated)?;
        } else {
            self.import_user(new, detailed.unstated)?;
        }

        if let Some((_, mark)) = self.find_own_mark(new)? {
            self.date_new_memberships(mark.user, &joining)?;
            if self.outcome.tally.created > created_before {
                return dates.user.map_or(Ok(()), |date| self.date_new_user(mark.user, new, date));
            }

            for (of, date) in self.list_date_updates(&mark, dates, &groups)? {
                if self.update_date(new, of, date, detailed.is_skipped)? {
                    self.outcome.tally.updated = updated_before + 1;
                    self.outcome.tally.unchanged = unchanged_before;
                }
            }
        }
        self.review_end_dates(new, dates.user, &groups)
    }

    /// Of two spellings of a group, the earlier date counts.
    fn resolve_group_dates(&self, dates: &ImportedEndDates) -> Result<GroupDates, Rejection> {
        let mut groups = GroupDates::new();
        for (name, date) in &dates.groups {
            if let Some(id) = self.group_named(name)? {
                let earliest = groups.entry(id).or_insert(*date);
                *earliest = (*earliest).min(*date);
            }
        }
        Ok(groups)
    }

    /// Leaves out the memberships that have ended, and those that cannot have their date here.
    fn without_unfit_groups(
        &mut self,
        new: &ImportedUser,
        dates: &GroupDates,
    ) -> Result<ImportedUser, Rejection> {
        let mut groups = Vec::new();
        for name in &new.groups {
            match self.group_named(name)?.and_then(|id| dates.get_key_value(&id)) {
                Some((_, date)) if *date <= self.context.at => {}
                Some((id, _)) if !end_date::is_allowed_in(self.context.rows, self.context.account, *id)? => {
                    let rejection = Rejection::ManagedElsewhere;
                    self.report(
                        new.login(),
                        Reason::Rejected { part: Part::Group, name: name.to_string(), rejection },
                    );
                }
                Some(_) | None => groups.push(name.clone()),
            }
        }
        Ok(ImportedUser { groups, ..new.clone() })
    }

    /// Call this before the record is imported.
    fn select_new_memberships(
        &self,
        new: &ImportedUser,
        dates: &GroupDates,
    ) -> Result<GroupDates, Rejection> {
        let imported = self.find_own_mark(new)?.map(|(_, mark)| mark.user);
        let matched = self.find_holder(new.email.as_ref().map(Email::as_str))?;

        let mut joining = dates.clone();
        if let Some(member) = imported.or(matched).map(Principal::User) {
            joining.retain(|id, _| !group::is_member(self.context.rows, self.context.account, *id, &member));
        }
        Ok(joining)
    }

    /// Whoever may add a member may add it with a date. A rejection fails the step, and so undoes the membership too.
    fn date_new_memberships(&mut self, user: UserId, joining: &GroupDates) -> Result<(), Rejection> {
        for (group, date) in joining {
            let of = Expiring::Member(*group, Principal::User(user));
            if of.exists(self.context.rows, self.context.account)? {
                apply::perform_authorized(&mut self.context, &set_date(of, Some(*date)))?;
                self.remember_date(of, Some(*date))?;
            }
        }
        Ok(())
    }

    fn date_new_user(&mut self, id: UserId, new: &ImportedUser, date: Timestamp) -> Result<(), Rejection> {
        // Another system may extend an expired account, and no update could lift a date that has passed here.
        if new.is_disabled && date <= self.context.at && !self.plan.source.is_own() {
            return Ok(());
        }

        end_date::assign(&mut self.context, id, Some(date), BY_IMPORT)?;
        self.remember_date(Expiring::User(id), Some(date))
    }

    /// What the file says about the user, and about the memberships that imports have added.
    fn list_date_updates(
        &self,
        mark: &UserMark,
        dates: &ImportedEndDates,
        groups: &GroupDates,
    ) -> Result<Vec<(Expiring, Option<Timestamp>)>, Rejection> {
        let mut updates = Vec::new();
        if !self.plan.mode.updates || mark.is_matched || self.is_exempt(mark.user)? {
            return Ok(updates);
        }

        if dates.states_user || dates.user.is_some() {
            updates.push((Expiring::User(mark.user), dates.user));
        }
        for id in mark.groups.iter().filter(|id| dates.states_groups || groups.contains_key(*id)) {
            updates.push((Expiring::Member(*id, Principal::User(mark.user)), groups.get(id).copied()));
        }
        Ok(updates)
    }

    /// Returns whether the date has changed.
    fn update_date(
        &mut self,
        new: &ImportedUser,
        of: Expiring,
        date: Option<Timestamp>,
        only_shortens: bool,
    ) -> Result<bool, Rejection> {
        let (rows, account, now) = (&*self.context.rows, self.context.account, self.context.at);
        let last = tables::IMPORTED_END_DATE.get(rows, account, &self.date_key(of))?.map(|row| row.value);
        let is_disabled_by_it = new.is_disabled && or_never(date) <= now;
        if date == last || is_disabled_by_it || !of.exists(rows, account)? {
            return Ok(false);
        }

        if let Expiring::User(id) = of
            && end_date::has_passed(rows, account, id, now)?
        {
            if !new.is_disabled {
                self.report(new.login(), Reason::DisabledHere);
            }
            return Ok(false);
        }

        let current = of.stored_date(rows, account)?;
        let is_set_here = current.is_some() && current != last;
        if is_set_here || (only_shortens && or_never(current) < or_never(date)) {
            return Ok(false);
        }

        // The date may have passed since the node read the file.
        let date = date.map(|date| date.max(now.plus(Lifetime(1))));
        let result = self.perform(&set_date(of, date))?;
        if self.or_report(new.login(), (Part::Update, ""), result).is_none() {
            return Ok(false);
        }
        self.remember_date(of, date)?;
        Ok(current != date)
    }

    /// Call this last. Looks for an active user who keeps something for longer than the record says.
    fn review_end_dates(
        &mut self,
        new: &ImportedUser,
        date: Option<Timestamp>,
        groups: &GroupDates,
    ) -> Result<(), Rejection> {
        let Some(user) = self.find_namesake(new)?.filter(User::is_active) else { return Ok(()) };
        let (rows, account) = (&*self.context.rows, self.context.account);
        // The report has a line about a leaver already.
        let of_user = date.filter(|_| !new.is_disabled).map(|date| (Expiring::User(user.id), date));
        let of_groups =
            groups.iter().map(|(id, date)| (Expiring::Member(*id, Principal::User(user.id)), *date));

        let mut ends_later = false;
        for (of, date) in of_groups.chain(of_user) {
            ends_later |= of.exists(rows, account)? && date < or_never(of.stored_date(rows, account)?);
        }
        if ends_later {
            self.report(new.login(), Reason::EndsLaterHere);
        }
        Ok(())
    }

    fn remember_date(&mut self, of: Expiring, date: Option<Timestamp>) -> Result<(), Rejection> {
        let key = self.date_key(of);
        tables::IMPORTED_END_DATE.set(self.context.rows, self.context.account, &key, date.as_ref())
    }

    fn date_key(&self, of: Expiring) -> Key {
        marks::key(&self.plan.source, "end date", &of.key())
    }
}

fn set_date(of: Expiring, expires_at: Option<Timestamp>) -> Action {
    Action::EndDate(match of {
        Expiring::User(user) => EndDateCommand::SetUser { user, expires_at },
        Expiring::Member(group, member) => EndDateCommand::AddMember { group, member, expires_at },
    })
}
