//! What earlier imports have brought, and the files of an update lack.
//!
//! The node searches for these, because that reads all marks. `apply` gets a record for each, and checks its source again.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::report::Reason;
use super::step::Step;
use super::{Digests, Source, baseline, clients, marks, recognition};
use crate::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::group::{self, GroupCommand, nested};
use crate::openid::client::{self, ClientId, ClientSetting};
use crate::rows::tables;
use crate::user::{self, User};
use crate::{AccountId, Action, GroupId, Label, Read, Rejection, RoleName, UserId, directory};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Removal {
    User(UserId),
    Client(ClientId),
    GroupRole { group: GroupId, role: RoleName },
    Nesting { group: GroupId, parent: GroupId },
}

/// What the source has replaced or removed, for the report. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Lost {
    Password,
    App,
    ClientSecret,
    ClientKeys,
    User,
    Client,
    ServiceAccount,
    Settings,
    /// At this provider.
    Identity(String),
    Role(String),
    /// In this group.
    Nesting(String),
    /// Only perhaps: see [`super::NoPassword::Incomparable`].
    UnsaltedPassword,
    Email,
    /// The same for a user without a name.
    OnlyLogin(UserId),
    /// A credential that ends only if its client is disabled.
    ClientCredential,
}

/// What the imports from one source have brought.
pub struct Earlier<'r> {
    pub rows: &'r dyn Read,
    pub account: AccountId,
    pub source: &'r Source,
}

impl Lost {
    /// Whether an update follows it without `prune`.
    pub const fn is_credential(&self) -> bool {
        matches!(
            self,
            Self::Password
                | Self::UnsaltedPassword
                | Self::App
                | Self::ClientSecret
                | Self::ClientKeys
                | Self::Identity(_)
                | Self::Email
                | Self::OnlyLogin(_)
                | Self::ClientCredential
        )
    }
}

impl Earlier<'_> {
    /// The user with this ID at the source, or else with one of the folded logins, and what it came with.
    pub fn find_user(
        &self,
        id: Option<&str>,
        logins: &[String],
    ) -> Result<Option<(UserId, Digests)>, Rejection> {
        let by_id = id.map(|id| marks::id_key(self.source, id));
        let by_login = logins.iter().map(|login| marks::login_key(self.source, login));
        for key in by_id.into_iter().chain(by_login) {
            if let Some((_, mark)) = marks::resolve_user(self.rows, self.account, key)? {
                return Ok(Some((mark.user, mark.digests)));
            }
        }
        Ok(None)
    }

    /// Who has this login here, from whichever source.
    pub fn find_holder(&self, login: &str) -> Result<Option<UserId>, Rejection> {
        user::find_as_written(self.rows, self.account, login)
    }

    /// The active users who are not `named`. A directory decides about its own users.
    pub fn list_missing_users(&self, named: &BTreeSet<UserId>) -> Result<Vec<Removal>, Rejection> {
        let Self { rows, account, source } = *self;
        let mut missing = Vec::new();
        marks::visit_users::<Rejection>(rows, account, |mark| {
            if !mark.is_matched
                && !named.contains(&mark.user)
                && let Some(row) = user::find(rows, account, mark.user)?
                && row.value.is_active()
                && recognition::find_creating_mark(rows, account, source, &row.value)?.is_some()
                && directory::of_user(rows, account, mark.user)?.is_none()
                // The source lists such a user only while it stores something for her.
                && !directory::imported::is_known_by_login(rows, account, mark.user)?
            {
                missing.push(Removal::User(mark.user));
            }
            Ok(())
        })?;
        Ok(missing)
    }

    /// The enabled clients, including those whose source no row names.
    pub fn list_clients(&self) -> Result<Vec<ClientId>, Rejection> {
        let source = baseline::source_key(self.source);
        let mut clients = Vec::new();
        for id in baseline::list_clients(self.rows, self.account)? {
            let Some(row) = client::find(self.rows, self.account, &id)? else { continue };
            let known = baseline::find_client(self.rows, self.account, &id)?;
            if row.value.is_enabled
                && known
                    .is_none_or(|known| known.source == source && known.created_at == row.value.created_at)
            {
                clients.push(id);
            }
        }
        Ok(clients)
    }

    pub fn find_group(&self, name: &Label) -> Result<Option<GroupId>, Rejection> {
        let named = group::find_named(self.rows, self.account, name.as_str())?.map(|row| row.value.id);
        Ok(named.or(marks::find_group(self.rows, self.account, self.source, name)?))
    }

    /// The imported roles that the group still has.
    pub fn list_roles(&self, group: GroupId) -> Result<Vec<RoleName>, Rejection> {
        let filter = Filter { grantee: Some(Grantee::Group(group)), role: None, on: Some(Target::all()) };
        let keys = binding::bound(self.rows, self.account, &filter, None, usize::MAX)?
            .into_iter()
            .map(|one| one.key);
        let imported =
            keys.filter(|key| marks::has(self.rows, self.account, &marks::binding_key(self.source, key)));
        Ok(imported.map(|key| key.role).collect())
    }

    /// The same for the groups that contain it.
    pub fn list_parents(&self, group: GroupId) -> Result<Vec<GroupId>, Rejection> {
        let mut parents = nested::parents_of(self.rows, self.account, group)?;
        parents.retain(|parent| {
            marks::has(self.rows, self.account, &marks::nesting_key(self.source, *parent, group))
        });
        Ok(parents)
    }
}

impl Step<'_> {
    pub(super) fn apply_removal(&mut self, removal: &Removal, prunes: bool) -> Result<(), Rejection> {
        match removal {
            Removal::User(id) => self.prune_user(*id, prunes),
            Removal::Client(id) => self.prune_client(id, prunes),
            Removal::GroupRole { group, role } => {
                let binding =
                    BindingKey { grantee: Grantee::Group(*group), on: Target::all(), role: role.clone() };
                let key = marks::binding_key(&self.plan.source, &binding);
                self.prune_link(&key, *group, Lost::Role(role.to_string()), prunes, &binding.delete())
            }
            Removal::Nesting { group, parent } => {
                let Some(outer) = group::find(self.context.rows, self.context.account, *parent)? else {
                    return Ok(());
                };
                let key = marks::nesting_key(&self.plan.source, *parent, *group);
                let remove = Action::Group(GroupCommand::RemoveGroup { group: *parent, member: *group });
                self.prune_link(&key, *group, Lost::Nesting(outer.value.name.to_string()), prunes, &remove)
            }
        }
    }

    /// Runs the action if `is_applied`. Reports and returns whether the account has followed the source.
    pub(super) fn follow(
        &mut self,
        login: &str,
        lost: Lost,
        is_applied: bool,
        action: &Action,
    ) -> Result<bool, Rejection> {
        let is_followed = is_applied && self.perform(action)?.is_ok();
        self.report_loss(login, lost, is_followed);
        Ok(is_followed)
    }

    fn report_loss(&mut self, login: &str, lost: Lost, is_followed: bool) {
        self.report(login, if is_followed { Reason::Followed(lost) } else { Reason::Unfollowed(lost) });
    }

    /// As if the file had disabled the user, so that a later file can enable it again.
    fn prune_user(&mut self, id: UserId, prunes: bool) -> Result<(), Rejection> {
        self.need_to_write_users()?;
        let Some(user) = self.find_user(id)?.filter(User::is_active) else { return Ok(()) };
        let Some((key, mut mark)) = self.find_mark_of(&user)? else { return Ok(()) };
        let login = user.email.as_ref().map_or_else(|| user.login(), ToString::to_string);
        let was_disabled = mark.is_disabled;

        if prunes && !self.is_exempt(id)? {
            let is_untouched = user.epoch == mark.epoch;
            self.update_status(&user, &mut mark, &login, true, is_untouched)?;
        }

        let is_followed = mark.is_disabled && !was_disabled;
        self.report_loss(&login, Lost::User, is_followed);
        if is_followed {
            self.outcome.tally.updated += 1;
            marks::save_user(&mut self.context, &key, &mark)?;
        }
        Ok(())
    }

    fn prune_client(&mut self, id: &ClientId, prunes: bool) -> Result<(), Rejection> {
        let source = baseline::source_key(&self.plan.source);
        let known = baseline::find_client(self.context.rows, self.context.account, id)?;
        let known = known.filter(|known| known.source == source && known.is_enabled);

        let disable = clients::change_setting(id, ClientSetting::IsEnabled(false));
        if self.follow(id.as_str(), Lost::Client, prunes && known.is_some(), &disable)?
            && let Some(mut known) = known
        {
            known.is_enabled = false;
            baseline::save_client(&mut self.context, id, &known)?;
        }
        Ok(())
    }

    /// Deletes the mark too, so that a later file can bring the link back.
    fn prune_link(
        &mut self,
        key: &marks::Key,
        group: GroupId,
        lost: Lost,
        prunes: bool,
        action: &Action,
    ) -> Result<(), Rejection> {
        let Some(row) = group::find(self.context.rows, self.context.account, group)? else { return Ok(()) };
        if marks::has(self.context.rows, self.context.account, key)
            && self.follow(row.value.name.as_str(), lost, prunes, action)?
        {
            tables::IMPORTED_OTHER.delete(self.context.rows, self.context.account, key);
        }
        Ok(())
    }
}
