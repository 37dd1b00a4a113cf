//! Decides about one user of an import, and creates a new one.

use uuid::Uuid;

use super::marks::{self, Key, UserMark};
use super::report::{Part, Reason};
use super::step::{Step, attempt, recoverable};
use super::{Digests, EmailState, ImportedUser, Unstated, baseline, chosen_ids, invitations, recognition};
use crate::authority::permission;
use crate::federation::identity::AddedBy;
use crate::offboarding::uses;
use crate::openid::{self, legacy_id};
use crate::saml::imported as name_ids;
use crate::user::{self, User, UserStatus};
use crate::{
    Noun, Principal, Rejection, UserId, audit, factor, federation, group, language, level, mail, membership,
    operator, password_source, provisioning,
};

impl Step<'_> {
    pub(super) fn import_user(&mut self, new: &ImportedUser, unstated: Unstated) -> Result<(), Rejection> {
        self.need_to_write_users()?;

        match recognition::find_mark(self.context.rows, self.context.account, self.plan, new)? {
            Some((key, mark)) => self.revisit(&key, &mark, new, unstated)?,
            None => self.admit_user(new)?,
        }
        self.remember_alias(new)?;
        self.review_leaver(new, unstated)
    }

    /// A user whom no import has brought yet.
    fn admit_user(&mut self, new: &ImportedUser) -> Result<(), Rejection> {
        let key = marks::user_key(&self.plan.source, new);
        if let Some(holder) = self.find_holder(new.email.as_ref().map(crate::Email::as_str))? {
            return self.match_user(&key, holder, new);
        }
        if self.find_holder(new.name.as_ref().map(crate::UserName::as_str))?.is_some() {
            self.report(new.login(), Reason::NameTaken);
            return Ok(());
        }
        self.create_user(&key, new)
    }

    pub(super) fn find_holder(&self, login: Option<&str>) -> Result<Option<UserId>, Rejection> {
        login.map_or(Ok(None), |login| user::find_as_written(self.context.rows, self.context.account, login))
    }

    fn create_user(&mut self, key: &Key, new: &ImportedUser) -> Result<(), Rejection> {
        let (at, login) = (self.context.at, new.login());
        let (id, legacy) = self.ids_of(new)?;
        let user = User {
            id,
            is_root: false,
            name: new.name.clone(),
            email: new.email.clone(),
            first_name: new.first_name.clone(),
            last_name: new.last_name.clone(),
            status: if new.is_disabled { UserStatus::Disabled } else { UserStatus::Active },
            epoch: 0,
            created_at: new.created_at.map_or(at, |then| then.min(at)),
            updated_at: at,
        };
        if self.outcome.tally.created == 0 {
            chosen_ids::record_cutoff(&mut self.context)?;
        }
        user::store_new(&mut self.context, &user, new.password.clone())?;
        openid::keycloak::subject::assign_name(&mut self.context, &user)?;
        if new.is_disabled || user.created_at != at {
            marks::set_arrival(&mut self.context, id, at)?;
        }
        if let Some(legacy) = legacy {
            legacy_id::set(&mut self.context, id, legacy)?;
        }
        self.set_email_state(&user, new.email_state)?;
        language::adopt(&mut self.context, id, new.language.as_ref())?;
        // A later update brings attributes that are left out now.
        let attributes = if self.add_attributes(id, new)? { new.digests.attributes } else { 0 };
        self.add_identities(id, new)?;
        self.add_factors(id, new)?;
        baseline::record_user(&mut self.context, &user, new)?;
        if new.password.is_none() {
            self.outcome.tally.without_password += 1;
            self.offer_password(&user, new)?;
        }
        // Limits reject before they write.
        let (member, mut roles, mut groups) = (Principal::User(id), Vec::new(), Vec::new());
        for role in self.allowed_roles(login, &new.roles)? {
            let result = recoverable(membership::add(&mut self.context, &member, &role))?;
            if self.or_report(login, (Part::Role, role.as_str()), result).is_some() {
                roles.push(role);
            }
        }
        for group in self.allowed_groups(login, &new.groups)? {
            if groups.len() < group::MAX_GROUPS {
                group::store_member(&mut self.context, group, &member)?;
                groups.push(group);
                continue;
            }
            let result = recoverable(group::add_member(&mut self.context, group, &member))?;
            groups.extend(self.or_report(login, (Part::Group, &group.to_string()), result).map(|_| group));
        }
        let mark = UserMark {
            user: id,
            is_matched: false,
            epoch: 0,
            password_set_at: new.password.as_ref().map(|_| at),
            is_disabled: new.is_disabled,
            is_verified: new.email_state == EmailState::Verified,
            digests: Digests { attributes, ..new.digests },
            groups,
            roles,
        };
        marks::save_user(&mut self.context, key, &mark)?;
        self.outcome.tally.created += 1;
        self.outcome.disabled += u64::from(new.is_disabled);
        let detail = self.describe_memberships(&mark)?;
        audit::append_beside(&mut self.context, "user.import", member.to_string(), &detail)
    }

    /// The roles and groups of a new user, for its audit record.
    fn describe_memberships(&mut self, mark: &UserMark) -> Result<String, Rejection> {
        let roles: Vec<String> = mark.roles.iter().map(ToString::to_string).collect();
        let mut groups = Vec::new();
        if self.context.level >= crate::level::GUARDS {
            for id in &mark.groups {
                groups.push(self.name_of_group(*id)?);
            }
        }

        let lists = [("roles", roles), ("groups", groups)].into_iter().filter(|(_, names)| !names.is_empty());
        Ok(lists.map(|(kind, names)| format!("{kind}: {}", names.join(", "))).collect::<Vec<_>>().join("; "))
    }

    /// The ID of a new user, and its legacy ID. Applications know users by these, so neither may be or have been another's.
    fn ids_of<'n>(&mut self, new: &'n ImportedUser) -> Result<(UserId, Option<&'n str>), Rejection> {
        let mut id = new.fresh_id;
        let mut legacy = None;
        for text in new.source_id.iter().chain(&new.legacy_id) {
            let uuid = Uuid::try_parse(text).ok();
            if uuid.map(UserId::new) == Some(id) {
                continue;
            }
            // Another spelling of a UUID would change the `sub`.
            match uuid.filter(|uuid| uuid.hyphenated().to_string() == *text && !is_reserved(uuid)) {
                _ if self.is_id_taken(text, uuid)? => self.report(new.login(), Reason::LegacyIdTaken),
                Some(uuid) if new.source_id.as_ref() == Some(text) => id = UserId::new(uuid),
                Some(_) | None if legacy_id::is_valid(text) => legacy = Some(text.as_str()),
                // Such as a long DN, which no application has as a `sub`.
                Some(_) | None => {}
            }
        }
        Ok((id, legacy))
    }

    /// Operators are rows of the cluster. So their rights outlive a restore of `default` from before their user existed.
    fn is_id_taken(&self, text: &str, uuid: Option<Uuid>) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        if let Some(uuid) = uuid
            && operator::rights(rows, account, &Principal::User(UserId::new(uuid)))?.is_some()
        {
            return Ok(true);
        }
        if let Some(uuid) = uuid
            && self.is_of_former_user(UserId::new(uuid))?
        {
            return Ok(true);
        }
        Ok(legacy_id::is_taken(rows, account, text)
            || openid::keycloak::subject::is_of_other(rows, account, text, uuid.map(UserId::new))?)
    }

    /// A restore removes users without a trace in their table, but applications still know them. The ID would give an importer
    /// their accounts there. One who may link those anyway can repeat an import after a restore, and keep the IDs.
    fn is_of_former_user(&self, id: UserId) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        if self.context.level < level::FORMER_USER_IDS || !provisioning::restore::has_happened(rows, account)?
        {
            return Ok(false);
        }
        if recoverable(provisioning::may_change(&self.me()?))?.is_ok() {
            return Ok(false);
        }
        Ok(uses::has_any(rows, account, id) || provisioning::has_link(rows, account, id)?)
    }

    pub(super) fn set_email_state(&mut self, user: &User, state: EmailState) -> Result<(), Rejection> {
        let Some(email) = &user.email else { return Ok(()) };
        match state {
            EmailState::Verified => mail::confirm_assigned(&mut self.context, user.id, email),
            EmailState::Claimed if !self.plan.mode.trusts_emails => {
                openid::email::set_own(&mut self.context, user.id, email)
            }
            EmailState::Claimed | EmailState::Entered => Ok(()),
        }
    }

    /// Returns whether the user got any.
    fn add_attributes(&mut self, user: UserId, new: &ImportedUser) -> Result<bool, Rejection> {
        let Some(attributes) = &new.attributes else { return Ok(false) };
        let allowed = self.may_set_first_attributes(user)?;
        if self.or_report(new.login(), (Part::Attributes, ""), allowed).is_none() {
            return Ok(false);
        }
        user::attributes::replace(&mut self.context, user, attributes)?;
        self.keep_name_ids(user, new)?;
        Ok(true)
    }

    /// Requires the right to set the user's attributes.
    pub(super) fn keep_name_ids(&mut self, id: UserId, new: &ImportedUser) -> Result<(), Rejection> {
        let Some(attributes) = new.attributes.as_ref().filter(|all| name_ids::may_be_in(all)) else {
            return Ok(());
        };
        let is_allowed = recoverable(user::attributes::may_set(&self.me()?, id))?.is_ok();
        if is_allowed && !name_ids::keep(&mut self.context, id, attributes)? {
            let rule = "a persistent NameID is not valid or identifies somebody else";
            let left_out: Result<(), Rejection> = Err(Rejection::invalid("attributes", rule));
            self.or_report(new.login(), (Part::Attributes, "NameID"), left_out);
        }
        Ok(())
    }

    /// Whoever adds an identity can sign in as its user.
    fn add_identities(&mut self, user: UserId, new: &ImportedUser) -> Result<(), Rejection> {
        for (provider, subject) in &new.identities {
            let result = match recoverable(self.me()?.need(permission::EVERYTHING))? {
                Ok(()) => attempt(&mut self.context, |context| {
                    let found = federation::provider::find(context.rows, context.account, provider)?;
                    let found = found.ok_or(Rejection::NotFound(Noun::Provider))?.value;
                    federation::identity::add(context, user, &found, subject, AddedBy::Administrator)
                })?,
                Err(denial) => Err(denial),
            };
            self.or_report(new.login(), (Part::Identity, provider.as_str()), result);
        }
        Ok(())
    }

    fn add_factors(&mut self, user: UserId, new: &ImportedUser) -> Result<(), Rejection> {
        let mut loses_factor = new.loses_factor;
        for (id, secret) in &new.apps {
            let result =
                attempt(&mut self.context, |context| factor::import_app(context, user, *id, secret))?;
            loses_factor |= self.or_report(new.login(), (Part::Factor, ""), result).is_none();
        }
        if loses_factor { factor::demand::from_user(&mut self.context, user) } else { Ok(()) }
    }

    /// For a user without a password.
    pub(super) fn offer_password(&mut self, user: &User, new: &ImportedUser) -> Result<(), Rejection> {
        if self.plan.mode.is_lazy {
            self.await_password(user.id, new)?;
        }
        if self.plan.mode.invites && user.is_active() && user.email.is_some() {
            invitations::queue(&mut self.context, user.id)?;
        }
        Ok(())
    }

    /// Marks the user for lazy migration, with the login that the source has now.
    pub(super) fn await_password(&mut self, user: UserId, new: &ImportedUser) -> Result<(), Rejection> {
        let name = new.name.as_ref().map(crate::UserName::as_str);
        let login = new.source_login.as_deref().or(name).unwrap_or_else(|| new.login());
        password_source::await_password(&mut self.context, user, login, new.source_id.as_deref())
    }
}

/// Emails to people who are not users are stored under the nil UUID, or under one of version 8.
fn is_reserved(id: &Uuid) -> bool {
    id.is_nil() || id.get_version_num() == 8
}
