//! Passes on what a skipped user says about access: an update disables a leaver, whatever else in the record is wrong.

use conclave_import::{Position, User};

use super::Failure;
use super::repetitions::Kind;
use super::revocations::is_unsalted;
use super::screen::{Screen, record};
use super::user::{MAX_ID_BYTES, email_state, parse_apps, unstated_parts};
use crate::auth::mint::Mint;
use crate::domain::import::{DetailedRecord, Digests, Entry, ImportedUser, Unstated};
use crate::domain::{Email, UserId, UserName, group, level};

impl Screen<'_> {
    /// The report has a line about this user already.
    pub(super) fn take_skipped(&mut self, user: &User) -> Result<(), Failure> {
        let is_leaver = user.is_disabled && !user.unstated.status;
        let may_lose_memberships = self.new.mode.updates && !(user.unstated.groups && user.unstated.roles);
        // No import has brought a user with such an ID.
        let is_unknown = user.id.as_ref().is_some_and(|id| id.len() > MAX_ID_BYTES);
        if is_unknown || !(is_leaver || may_lose_memberships || self.may_revoke() || self.has_end_date(user))
        {
            return Ok(());
        }

        let (name, email) = self.read_logins(user)?;
        let (name, email) = (name.ok().flatten(), email.ok().flatten());
        let login = name.as_ref().map(UserName::folded).or_else(|| email.as_ref().map(Email::folded));
        // A list may have one person in two rows, each with its own number.
        let is_second_row = user.has_list_id
            && login.as_ref().is_some_and(|login| self.repetitions.first_seen(Kind::Login, login).is_some());
        let id = user.id.clone().filter(|_| !is_second_row);
        let key = id.map(|id| (Kind::Id, id)).or_else(|| Some((Kind::Login, login?)));
        let Some((kind, key)) = key else { return Ok(()) };
        if is_leaver {
            self.repetitions.note_leaver(kind, &key);
        }

        let is_repeated = |kind, value: &str| self.repetitions.first_seen(kind, value).is_some();
        // An earlier record speaks for the same user.
        if is_repeated(kind, &key) {
            if is_leaver {
                self.warn_of_two_statuses(user.position, user.email.as_ref().unwrap_or(&key));
            } else if self.has_end_date(user) {
                let detail =
                    "An earlier line is about the same user, so the end date of this line is not imported.";
                self.warn(
                    user.position,
                    "end_date_left_out",
                    user.email.as_ref().unwrap_or(&key),
                    detail.to_owned(),
                );
            }
            return Ok(());
        }

        // A login that an earlier record has taken says nothing about this user.
        let name = name.filter(|name| !is_repeated(Kind::Login, &name.folded()));
        let email = email.filter(|email| !is_repeated(Kind::Login, &email.folded()));

        self.push_skipped(user, name, email)
    }

    pub(super) fn warn_of_two_statuses(&mut self, position: Position, login: &str) {
        let detail = "Two lines are about this user, and one of them disables the user. So the user counts as disabled. \
                      Remove the line that is out of date.";
        self.warn(position, "status_repeated", login, detail.to_owned());
    }

    pub(super) fn push_skipped(
        &mut self,
        user: &User,
        name: Option<UserName>,
        email: Option<Email>,
    ) -> Result<(), Failure> {
        // An older cluster would drop the record, which the total must then not count.
        if self.app.level()? < level::IMPORT_DETAILS {
            return Ok(());
        }

        // The names are not entered in the definitions: a skipped user creates no group or role.
        let mut skipped = ImportedUser {
            fresh_id: UserId::new(Mint::random().uuid()?),
            source_id: user.id.clone(),
            legacy_id: None,
            source_login: None,
            name,
            email,
            email_state: email_state(user),
            first_name: None,
            last_name: None,
            password: None,
            is_disabled: user.is_disabled,
            created_at: None,
            language: None,
            attributes: None,
            groups: user.groups.iter().filter_map(|name| group::parse_name(name.trim()).ok()).collect(),
            roles: user.roles.iter().filter_map(|name| self.find_role(name)).collect(),
            identities: Vec::new(),
            apps: parse_apps(user)?,
            loses_factor: user.loses_factor,
            digests: Digests::default(),
        };
        skipped.digests = self.digests(&skipped, user.password.as_ref())?;
        self.review_list_id(user, &mut skipped)?;

        let mut unstated = unstated_parts(user);
        let detail =
            |entry, unstated| DetailedRecord { unstated, is_skipped: true, ..record(user.position, entry) };
        if self.may_be_another_person(user, &skipped)? {
            // A renamed leaver must not stay active. If it was somebody else, the next import enables them again.
            if user.is_disabled {
                let only_status = Unstated { groups: true, roles: true, ..unstated };
                self.users.push(&detail(Entry::User(Box::new(skipped)), only_status), None);
            }
            return Ok(());
        }

        let entry = self.user_entry(user, skipped.clone())?;
        let unsalted = user.password.clone().filter(is_unsalted);
        if self.users.push(&detail(entry, unstated), unsalted.clone()) {
            return Ok(());
        }

        // No command has room for the memberships.
        (unstated.groups, unstated.roles) = (true, true);
        let without_memberships = ImportedUser { groups: Vec::new(), roles: Vec::new(), ..skipped };
        let entry = self.user_entry(user, without_memberships)?;
        self.users.push(&detail(entry, unstated), unsalted);
        Ok(())
    }
}
