//! Ends sessions for good when their principal loses access, and queues the logout tokens for them.
//!
//! [`access::denial`] already makes such a session invalid. But it would be valid again if the user rejoined the group, and the
//! application would keep its own session.
//!
//! # Who is reviewed, and when
//! A command that takes something from a few principals reviews them itself. Any other loss starts a [`Sweep`] over the account:
//! the command handles the first page, and the leader the rest. The review follows the whole command, so a transaction can move
//! a user from one admitted group to another.
//!
//! # Why a sweep holds back other changes
//! A session that the sweep has not reached must not become valid again. So a principal is reviewed before it gains something,
//! and a change that may admit many is rejected until the sweep has finished. Losses never wait.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::assurance::Assurance;
use super::client::{self, ClientId, ClientSetting};
use super::logout::{self, Scope, TargetKey};
use super::options::{self, ClientOption};
use super::{OpenIdCommand, access, session as client_session};
use crate::binding::{BindingCommand, BindingKey, Grantee};
use crate::directory::{DirectoryCommand, Provision};
use crate::group::{self, GroupCommand};
use crate::leader_work::{self, Work};
use crate::rows::tables;
use crate::{
    AccountId, Action, Context, GroupId, Principal, Read, Rejection, Reply, RoleName, SessionId, session,
};

/// The position of a sweep: the table, and the last key that was handled. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sweep {
    /// Logout targets come first, so that an ended session queues no second token.
    Targets(Option<Vec<u8>>),
    Sessions(Option<Vec<u8>>),
}

/// The principals whom a command may affect.
#[derive(Default)]
struct Affected {
    principals: Vec<Principal>,
    /// Whether there may be others.
    is_wide: bool,
}

/// What a command may do to access. It is read before the command runs, and acted on afterwards.
#[derive(Default)]
pub(crate) struct Review {
    losses: Affected,
    gains: Affected,
    /// Whether the gains could revive a session that a sweep has not reached.
    must_wait: bool,
    /// The roles that clients name. A plan has many actions, so the clients are read only once.
    named_roles: Option<BTreeSet<RoleName>>,
}

/// The most rows of a table that a command reads for a sweep, or for one principal.
const PAGE: usize = 500;
/// The most principals that a command reviews itself.
const MAX_PRINCIPALS: usize = 100;

impl Review {
    /// Call this before the command runs.
    pub(crate) fn begin(context: &mut Context<'_>, action: &Action) -> Result<Self, Rejection> {
        let mut review = Self::default();
        for one in action.each() {
            review.add(context.rows, context.account, one)?;
        }
        if review.gains.is_any() && is_sweeping(context.rows, context.account) {
            review.must_wait = !review.gains.revoke(context)?;
        }
        Ok(review)
    }

    /// Call this after the command has run.
    pub(crate) fn finish(self, context: &mut Context<'_>, reply: &Reply) -> Result<(), Rejection> {
        if *reply == Reply::Changed(false) {
            return Ok(());
        }
        if self.must_wait {
            return Err(Rejection::RevocationPending);
        }
        if self.losses.is_any() && has_rules(context.rows, context.account) && !self.losses.revoke(context)? {
            advance(context, Sweep::Targets(None))?;
        }
        Ok(())
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "few actions change what an access rule reads")]
    fn add(&mut self, rows: &dyn Read, account: AccountId, action: &Action) -> Result<(), Rejection> {
        match action {
            Action::OpenId(OpenIdCommand::CreateClient(new)) => {
                self.losses.is_wide |= sets_rule(&new.settings);
            }
            Action::OpenId(OpenIdCommand::UpdateClient { client, settings }) => {
                self.add_client(rows, account, client, settings)?;
            }
            Action::OpenId(OpenIdCommand::DeleteClient { client }) => {
                self.add_client(rows, account, client, &[ClientSetting::Resources(Vec::new())])?;
            }
            Action::Group(command) if has_rules(rows, account) => self.add_group(rows, account, command)?,
            Action::Directory(DirectoryCommand::Provision(provision)) if has_rules(rows, account) => {
                self.add_provision(rows, account, provision)?;
            }
            Action::AssignRole { principal, .. } => self.gains.principals.push(*principal),
            Action::UnassignRole { principal, .. } => self.losses.principals.push(*principal),
            Action::SetRoles { principal, .. } => {
                self.gains.principals.push(*principal);
                self.losses.principals.push(*principal);
            }
            Action::DeleteRole { role } => {
                self.losses.is_wide |= self.is_named(rows, account, role)?;
            }
            Action::Binding(BindingCommand::Create { key, .. }) => {
                self.gains.is_wide |= self.may_admit(rows, account, key)?;
            }
            Action::Binding(BindingCommand::Delete { key }) => {
                self.losses.is_wide |= self.may_admit(rows, account, key)?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Whether a binding gives a group a role that a client names. The roles of a principal on `*` are memberships.
    fn may_admit(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        key: &BindingKey,
    ) -> Result<bool, Rejection> {
        Ok(matches!(key.grantee, Grantee::Group(_))
            && key.on.is_all()
            && self.is_named(rows, account, &key.role)?)
    }

    fn is_named(&mut self, rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<bool, Rejection> {
        let named = self.named_roles.take().map_or_else(|| options::named_roles(rows, account), Ok)?;
        Ok(self.named_roles.insert(named).contains(role))
    }

    /// The rule of a client also guards its resources, and the rules of its audiences guard it. So a change of these counts too.
    fn add_client(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        id: &ClientId,
        settings: &[ClientSetting],
    ) -> Result<(), Rejection> {
        self.losses.is_wide |= sets_rule(settings);
        let before = options::of(rows, account, id)?;
        let after = before.with(settings);
        self.gains.is_wide |= before.audiences().iter().any(|one| !after.audiences().contains(one));
        self.losses.is_wide |= after.audiences().iter().any(|one| !before.audiences().contains(one));
        let Some(rule) = before.access else { return Ok(()) };
        self.gains.is_wide |= after.access.unwrap_or_else(access::Access::open).is_wider_than(&rule);
        let owned = client::find(rows, account, id)?.map(|row| row.value.resources).unwrap_or_default();
        for setting in settings {
            if let ClientSetting::Resources(resources) = setting {
                self.gains.is_wide |= owned.iter().any(|one| !resources.contains(one));
                self.losses.is_wide |= resources.iter().any(|one| !owned.contains(one));
            }
        }
        Ok(())
    }

    /// A user who is disabled or deleted loses all sessions anyway, and a new group gives nothing.
    fn add_provision(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        provision: &Provision,
    ) -> Result<(), Rejection> {
        match provision {
            Provision::UpdateGroup { group: id, changes } => {
                if group::gives_rights(rows, account, *id)? {
                    self.gains
                        .principals
                        .extend(changes.joining(rows, account, *id).into_iter().map(Principal::User));
                    self.losses.principals.extend(changes.leaving(rows, account, *id)?);
                }
            }
            Provision::DeleteGroup { group: id } => {
                self.losses.is_wide |= group::gives_rights(rows, account, *id)?;
            }
            Provision::CreateUser { .. }
            | Provision::UpdateUser { .. }
            | Provision::DeleteUser { .. }
            | Provision::CreateGroup { .. } => {}
        }
        Ok(())
    }

    fn add_group(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        command: &GroupCommand,
    ) -> Result<(), Rejection> {
        let gives_rights = |id: &GroupId| group::gives_rights(rows, account, *id);
        match command {
            GroupCommand::Create(_) | GroupCommand::Update { .. } => {}
            GroupCommand::AddMember { member, .. } => self.gains.principals.push(*member),
            GroupCommand::RemoveMember { member, .. } => self.losses.principals.push(*member),
            GroupCommand::SetMembers { group: id, members } => {
                if gives_rights(id)? {
                    let before =
                        BTreeSet::from_iter(group::members_of(rows, account, *id, None, usize::MAX)?);
                    let after: BTreeSet<Principal> = members.iter().copied().collect();
                    self.gains.principals.extend(after.difference(&before));
                    self.losses.principals.extend(before.difference(&after));
                }
            }
            GroupCommand::AddGroup { group: id, .. } => {
                self.gains.is_wide = self.gains.is_wide || gives_rights(id)?;
            }
            GroupCommand::RemoveGroup { group: id, .. } | GroupCommand::Delete { group: id } => {
                self.losses.is_wide = self.losses.is_wide || gives_rights(id)?;
            }
        }
        Ok(())
    }
}

impl Affected {
    fn is_any(&self) -> bool {
        self.is_wide || !self.principals.is_empty()
    }

    /// Revokes what the rules deny to the named principals. Returns whether that has covered everybody who is affected.
    fn revoke(&self, context: &mut Context<'_>) -> Result<bool, Rejection> {
        let mut is_complete = !self.is_wide && self.principals.len() <= MAX_PRINCIPALS;
        for principal in self.principals.iter().take(MAX_PRINCIPALS) {
            if let Principal::User(user) = principal {
                is_complete &= notify_denied(context, user.uuid().as_bytes(), None)?.is_none();
            }
            is_complete &= end_denied(context, &principal.key(), None)?.is_none();
        }
        Ok(is_complete)
    }
}

fn has_rules(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_ACCESS.count(rows, account, &[], 1) > 0
}

fn is_sweeping(rows: &dyn Read, account: AccountId) -> bool {
    tables::REVOCATION_SWEEP.has(rows, account, &[])
}

fn sets_rule(settings: &[ClientSetting]) -> bool {
    settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::Access(Some(_)))))
}

/// Handles the next page of the account's sweep.
pub(super) fn resume(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    let Some(row) = tables::REVOCATION_SWEEP.get(context.rows, context.account, &[])? else {
        leader_work::set(context.rows, context.account, Work::Revocations, false)?;
        return Ok(Reply::Changed(false));
    };
    advance(context, row.value)?;
    Ok(Reply::Changed(true))
}

/// Stores the sweep only if there is more to do.
fn advance(context: &mut Context<'_>, sweep: Sweep) -> Result<(), Rejection> {
    let next = match sweep {
        Sweep::Targets(after) => match notify_denied(context, &[], after.as_deref())? {
            Some(last) => Some(Sweep::Targets(Some(last))),
            None => return advance(context, Sweep::Sessions(None)),
        },
        Sweep::Sessions(after) => {
            end_denied(context, &[], after.as_deref())?.map(|last| Sweep::Sessions(Some(last)))
        }
    };
    tables::REVOCATION_SWEEP.set(context.rows, context.account, &[], next.as_ref())?;
    leader_work::set(context.rows, context.account, Work::Revocations, next.is_some())
}

/// Queues logout tokens for a page of targets, whose sessions here may have expired long ago. Returns the last key if there may
/// be more.
fn notify_denied(
    context: &mut Context<'_>,
    prefix: &[u8],
    after: Option<&[u8]>,
) -> Result<Option<Vec<u8>>, Rejection> {
    let mut page = tables::LOGOUT_TARGET.scan(context.rows, context.account, prefix, after, PAGE)?;
    let mut denied = BTreeSet::new();
    for (key, _) in &page {
        let TargetKey { user, client, .. } = TargetKey::from_bytes(key).ok_or(Rejection::Damaged)?;
        if let Some(rule) = access::of(context.rows, context.account, &client)?
            && rule.admits(context.rows, context.account, &Principal::User(user))?.is_none()
        {
            denied.insert((user, client));
        }
    }
    for (user, client) in denied {
        logout::notify(context, Scope::Consent(user, client))?;
    }
    let is_full = page.len() == PAGE;
    Ok(page.pop().filter(|_| is_full).map(|(key, _)| key))
}

/// Ends the denied ones of a page of sessions. Returns the last key if there may be more.
fn end_denied(
    context: &mut Context<'_>,
    prefix: &[u8],
    after: Option<&[u8]>,
) -> Result<Option<Vec<u8>>, Rejection> {
    let mut page = tables::PRINCIPAL_SESSION.scan(context.rows, context.account, prefix, after, PAGE)?;
    for (key, _) in &page {
        let id = key.get(Principal::KEY_BYTES..).and_then(|id| Uuid::from_slice(id).ok());
        end_if_denied(context, SessionId::new(id.ok_or(Rejection::Damaged)?))?;
    }
    let is_full = page.len() == PAGE;
    Ok(page.pop().filter(|_| is_full).map(|(key, _)| key))
}

fn end_if_denied(context: &mut Context<'_>, id: SessionId) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Some(own) = client_session::find(rows, account, id)? else { return Ok(()) };
    let found = session::find(rows, account, id)?.map(|row| row.value);
    let Some(open) = found.filter(|one| one.ended_at.is_none() && context.at < one.expires_at) else {
        return Ok(());
    };
    let reached = Assurance::of(&client_session::factors(rows, account, id)?);
    if access::denial(rows, account, &open.principal, (&own.client, &own.resources), reached)?.is_none() {
        return Ok(());
    }
    session::end(context, id)?;
    // `end` tells no application about a command of the system, which continues a sweep.
    if let (Principal::User(user), Some(browser)) = (open.principal, own.parent) {
        logout::notify(context, Scope::Session(TargetKey { user, browser, client: own.client }))?;
    }
    Ok(())
}
