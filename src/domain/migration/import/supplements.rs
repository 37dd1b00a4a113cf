//! What an export says besides users, groups, roles and clients.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::report::{Part, Reason};
use super::step::{Step, recoverable};
use super::{EntryProtection, ImportedMember, ImportedOrganization, marks};
use crate::condition::ConditionFields;
use crate::group::NewGroup;
use crate::ldap::posix;
use crate::openid::imported::ImportedClient;
use crate::password_source::{self, AwaitedPassword};
use crate::{Principal, Rejection, UserId, audit, directory, service, user};

/// Since [`crate::level::IMPORT_DETAILS`]. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Supplement {
    /// Comes first, so that the account's counter assigns none of the file's numbers meanwhile.
    HighestPosixNumber(u32),
    /// Creates the group with this number.
    PosixGroup { group: NewGroup, number: u32 },
    /// Comes before its user, who would otherwise get the counter's next number.
    PosixUser { user: UserId, login: String, number: u32 },
    /// Follows its user, and marks it for lazy migration. `user` is [`super::ImportedUser::source_id`].
    AwaitedPassword { user: String, awaited: AwaitedPassword },
    /// Instead of [`super::Entry::Client`], if the client's service account is disabled.
    ClientWithDisabledService { id: String, client: Box<ImportedClient> },
    /// Follows a user whom the source has from a directory. `user` is as in [`Self::AwaitedPassword`].
    AwaitedEntry { user: String, entry: Option<Uuid> },
    /// Comes before such a user, whose record reports a namesake who is still active.
    EntryProtection(EntryProtection),
    /// Since [`crate::level::ORGANIZATIONS`].
    Organization(Box<ImportedOrganization>),
    /// Follows its organization and its user.
    Member(ImportedMember),
    /// Follows the roles and groups.
    Condition(ConditionFields),
}

impl Step<'_> {
    pub(super) fn apply_supplement(&mut self, supplement: &Supplement) -> Result<(), Rejection> {
        match supplement {
            Supplement::HighestPosixNumber(number) => {
                self.need_to_write_users()?;
                posix::skip_past(&mut self.context, *number)
            }
            Supplement::PosixGroup { group, number } => {
                let known = self.group_named(&group.name)?.or(self.find_marked_group(&group.name)?);
                self.adopt_number(group.name.as_str(), known.unwrap_or(group.id).uuid(), *number)?;
                if known.is_none() { self.create_group(group) } else { Ok(()) }
            }
            Supplement::PosixUser { user, login, number } => self.adopt_number(login, user.uuid(), *number),
            Supplement::AwaitedPassword { user, awaited } => self.keep_waiting(user, awaited),
            Supplement::AwaitedEntry { user, entry } => self.await_entry(user, *entry),
            Supplement::EntryProtection(stated) => self.protect_synced_user(stated),
            Supplement::Organization(organization) => self.create_organization(organization),
            Supplement::Condition(condition) => self.create_condition(condition),
            Supplement::Member(member) => self.add_member(member),
            Supplement::ClientWithDisabledService { id, client } => {
                self.create_client_with_disabled_service(id, client)
            }
        }
    }

    fn adopt_number(&mut self, login: &str, id: &Uuid, number: u32) -> Result<(), Rejection> {
        self.need_to_write_users()?;
        if !posix::adopt(&mut self.context, id, number)? {
            self.report(login, Reason::PosixNumberLeftOut);
        }
        Ok(())
    }

    /// The login at the source decides who signs in as the user, so it is guarded like a password.
    fn keep_waiting(&mut self, source_id: &str, awaited: &AwaitedPassword) -> Result<(), Rejection> {
        let (rows, account, source) = (&*self.context.rows, self.context.account, &self.plan.source);
        let mark = marks::find_user(rows, account, &marks::id_key(source, source_id))?;
        let Some(mark) = mark.filter(|mark| !mark.is_matched) else { return Ok(()) };
        let Ok(user) = recoverable(user::existing(rows, account, mark.user))? else { return Ok(()) };

        let key = marks::key(source, "awaited", source_id.as_bytes());
        let is_untouched = user.epoch == mark.epoch && mark.password_set_at.is_none();
        let is_first = is_untouched && !marks::has(rows, account, &key);
        let is_update = self.plan.mode.updates && password_source::is_waiting(rows, account, user.id);
        if !(is_first || is_update) || directory::of_user(rows, account, user.id)?.is_some() {
            return Ok(());
        }

        let allowed = recoverable(self.me()?.take_over_user(user.id))?;
        if self.or_report(&user.login(), (Part::Update, ""), allowed).is_none() {
            return Ok(());
        }

        let AwaitedPassword { login, source_id } = awaited;
        password_source::await_password(&mut self.context, user.id, login, source_id.as_deref())?;
        marks::set(&mut self.context, &key)
    }

    /// Whoever may create the service account may create it disabled.
    fn create_client_with_disabled_service(
        &mut self,
        id: &str,
        client: &ImportedClient,
    ) -> Result<(), Rejection> {
        let created_before = self.outcome.tally.clients_created;
        self.create_client(id, client)?;

        let is_created = self.outcome.tally.clients_created > created_before;
        let Some(service) = client.service.as_ref().filter(|_| is_created) else { return Ok(()) };
        service::set_active(&mut self.context, service.id, false)?;
        let target = Principal::Service(service.id).to_string();
        audit::append_beside(&mut self.context, "service-account.disable", target, "import")
    }
}
