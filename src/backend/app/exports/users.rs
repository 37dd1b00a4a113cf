//! Decides which users an export has, and what it says about them.

use conclave_import as item;
use conclave_import::export::{Entry, ExportFormat, ExportedUser};
use serde_json::{Map, Value};

use super::contents::{Contents, Output, PAGE, Written, each, text};
use crate::domain::federation::identity;
use crate::domain::ldap::posix;
use crate::domain::openid::{email, legacy_id};
use crate::domain::saml::imported as name_ids;
use crate::domain::user::{self, User, UserStatus, deletion};
use crate::domain::{
    Principal, Rejection, Stored, UserId, end_date, factor, group, language, lockout, operator,
    password_source, settings,
};

impl Contents<'_> {
    pub(super) fn write_users(&self, out: &mut Output) -> Written {
        let (rows, account) = (self.rows, self.account);
        let page =
            |last: Option<&Stored<User>>| user::list(rows, account, last.map(|row| row.value.id), PAGE);
        each(page, |row| {
            let id = row.value.id;
            if !self.is_exported(&row.value)? {
                return Ok(());
            }
            let with_passwords = self.export.settings.with_passwords;
            let stored = if with_passwords { user::find_password(rows, account, id)? } else { None };
            // An operator's password opens the whole cluster, which is more than `*` in one account.
            let is_operator =
                stored.is_some() && operator::rights(rows, account, &Principal::User(id))?.is_some();
            let hash = stored.filter(|_| !is_operator).map(|row| row.value.hash.phc().to_owned());
            let password = hash.map(|hash| item::Password::Hash(hash.into()));
            let user = item::User { password, ..self.user(&row.value)? };
            out.write(Entry::User(ExportedUser { user: &user, is_operator }))
        })
    }

    /// The user, if the principal is one and the export has it.
    pub(super) fn exported_user(&self, principal: &Principal) -> Result<Option<User>, Rejection> {
        let Principal::User(id) = principal else { return Ok(None) };
        let Some(row) = user::find(self.rows, self.account, *id)? else { return Ok(None) };
        Ok(self.is_exported(&row.value)?.then_some(row.value))
    }

    /// An account that imports our own format has a root user already.
    fn is_exported(&self, user: &User) -> Result<bool, Rejection> {
        if user.status == UserStatus::Deleted || (user.is_root && self.format == ExportFormat::Conclave) {
            return Ok(false);
        }
        Ok(deletion::find(self.rows, self.account, user.id)?.is_none())
    }

    fn user(&self, user: &User) -> Result<item::User, Rejection> {
        let (rows, account, id, principal) = (self.rows, self.account, user.id, Principal::User(user.id));
        let mut identities: Vec<item::Identity> = identity::of_user(rows, account, id)?
            .into_iter()
            // No import can create an organization's provider first.
            .filter(|(_, provider)| provider.id.organization().is_none())
            .map(|(identity, provider)| item::Identity {
                provider: provider.id.as_str().to_owned(),
                subject: identity.subject,
            })
            .collect();
        identities
            .sort_by(|one, other| (&one.provider, &one.subject).cmp(&(&other.provider, &other.subject)));
        let has_expired = end_date::of_user(rows, account, id)?.is_some_and(|end| end <= self.app.now(rows));

        Ok(item::User {
            id: Some(id.to_string()),
            legacy_id: legacy_id::of(rows, account, id)?,
            name: user.name.as_ref().map(ToString::to_string),
            email: user.email.as_ref().map(ToString::to_string),
            email_state: self.email_state(user)?,
            first_name: text(user.first_name.as_ref()),
            last_name: text(user.last_name.as_ref()),
            is_disabled: !user.is_active() || has_expired,
            end_dates: self.end_dates(id)?,
            lost_restrictions: self.lost_restrictions(id)?,
            created_at: Some(user.created_at.0),
            language: text(language::of(rows, account, id)?.as_ref()),
            attributes: self.read_attributes(id)?,
            groups: self.group_names(group::groups_of(rows, account, &principal)?),
            roles: self.roles_of(&principal)?,
            identities,
            loses_factor: factor::has_any(rows, account, id)?
                || factor::demand::applies_to(rows, account, id),
            posix_number: posix::number_of(rows, account, id.uuid())?,
            awaited_password: password_source::find_awaited(rows, account, id)?
                .map(|awaited| item::AwaitedPassword { login: awaited.login, id: awaited.source_id }),
            ..item::User::default()
        })
    }

    /// The target takes `NameID`s from attributes. So it gets the recorded ones, whatever somebody has written there since.
    fn read_attributes(&self, id: UserId) -> Result<Option<String>, Rejection> {
        let stored = posix::values::read_for_export(self.rows, self.account, id)?;
        let recorded = name_ids::list(self.rows, self.account, id)?;
        let has_name_ids = !recorded.is_empty() || stored.as_str().contains(name_ids::PREFIX);
        if !has_name_ids || !name_ids::is_in_use(self.rows, self.account)? {
            return Ok((!stored.is_empty()).then(|| stored.as_str().to_owned()));
        }

        let mut members: Map<String, Value> =
            serde_json::from_str(stored.as_str()).map_err(|_| Rejection::Damaged)?;
        members.retain(|key, _| !key.starts_with(name_ids::PREFIX));
        members.extend(recorded.into_iter().map(|(key, text)| (key, Value::String(text))));
        Ok((!members.is_empty()).then(|| Value::Object(members).to_string()))
    }

    fn end_dates(&self, id: UserId) -> Result<item::EndDates, Rejection> {
        let (rows, account, member) = (self.rows, self.account, Principal::User(id));
        let user = end_date::of_user(rows, account, id)?.map(|end| self.app.date_of(rows, end).0);
        let mut dates = item::EndDates { user, ..item::EndDates::default() };
        if end_date::earliest(rows, account, &member)?.is_none() {
            return Ok(dates);
        }

        for group in group::groups_of(rows, account, &member)? {
            if let Some(end) = end_date::of_member(rows, account, group, &member)?
                && let Some(name) = self.group_names([group]).pop()
            {
                dates.groups.insert(name, self.app.date_of(rows, end).0);
            }
        }
        Ok(dates)
    }

    /// What keeps an exported password from signing in here, but not in a copy.
    fn lost_restrictions(&self, id: UserId) -> Result<Option<String>, Rejection> {
        if !self.export.settings.with_passwords {
            return Ok(None);
        }
        let (rows, account) = (self.rows, self.account);
        let Some(password) = user::find_password(rows, account, id)? else { return Ok(None) };

        let now = self.app.now(rows);
        let restrictions = [
            lockout::find(rows, account, id)?.locked_until(now).map(|_| "lockout"),
            settings::of(rows, account)?
                .passwords
                .has_expired(password.value.set_at, now)
                .then_some("expired password"),
        ];
        let names: Vec<_> = restrictions.into_iter().flatten().collect();
        Ok((!names.is_empty()).then(|| names.join(", ")))
    }

    /// Other systems get what applications are told. Our own format leaves the setting `emails_are_verified` out of it.
    fn email_state(&self, user: &User) -> Result<item::EmailState, Rejection> {
        let is_verified =
            if self.format == ExportFormat::Conclave { email::is_proven } else { email::is_verified };
        Ok(if is_verified(self.rows, self.account, user)? {
            item::EmailState::Verified
        } else if email::is_claimed(self.rows, self.account, user)? {
            item::EmailState::Claimed
        } else {
            item::EmailState::Entered
        })
    }
}
