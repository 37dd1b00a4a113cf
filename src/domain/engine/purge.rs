//! Deletes, in the background, rows that are too many for one command. All accounts wait while a command is applied.
//!
//! The command that makes the rows obsolete has its whole effect at once. Then the leader sends [`PurgeCommand::Continue`], which
//! deletes one page. The position is a row, so a new leader goes on from there.
//!
//! | obsolete rows | why they no longer count | entry point |
//! |---|---|---|
//! | members and bindings of a group or role | `rows::void` hides them from every reader | `hide_if_large` |
//! | others | their readers ask for the owner first, or for `Purge::pending_since` | `begin` |

mod grants;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::authority::{Me, system_only};
use crate::credential::promotion;
use crate::directory::ldap::migration;
use crate::ldap::app_password;
use crate::leader_work::{self, Work};
use crate::mail::invitation;
use crate::openid::client::ClientId;
use crate::openid::logout;
use crate::organization::{leaving, lifecycle};
use crate::rows::{Page, Table, encode, tables};
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::session::Selection;
use crate::{
    AccountId, Context, ImportId, ProviderUid, ProvisioningId, Read, Rejection, Reply, RoleName, ServiceId,
    UserId, import, level, provisioning, service,
};
pub(crate) use grants::{hide, hide_if_large};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PurgeCommand {
    /// Deletes the next page of the account.
    Continue,
}

/// Rows that no reader counts any more. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Purge {
    /// Those for a client that is deleted, or no longer uses LDAP.
    AppPasswords(ClientId),
    /// Sessions are only marked as ended. They are deleted when they expire.
    Sessions(UserId, Selection),
    /// The logout targets of a user's browsers whose sessions are gone.
    OrphanedTargets(UserId),
    /// The ended keys of a deleted service account.
    ApiKeys(ServiceId),
    /// A deleted role, in invitations.
    InvitedRole(RoleName),
    ImportReport(ImportId),
    /// The links of provisioning settings that are deleted, or have a new URL.
    Links(ProvisioningId),
    /// The passwords of the users of an LDAP provider that no longer migrates them.
    MigratedPasswords(ProviderUid),
    /// The members and groups of a deleted organization.
    Organization(crate::GroupId),
    /// The sessions that no longer meet what an organization requires.
    OrganizationSessions(crate::GroupId),
    /// The bindings of a former member below an organization.
    MemberBindings(UserId, crate::GroupId),
}

/// A purge that has begun.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Task {
    pub(crate) purge: Purge,
    /// That of the command that began it.
    pub(crate) revision: u64,
    /// The last key that was handled.
    pub(crate) after: Vec<u8>,
}

/// The most objects, each of a few rows, that one command deletes. That takes about 10 ms.
const PAGE: usize = 500;

/// The part of a purge that one command handles.
#[derive(Clone, Copy)]
pub(crate) struct Step<'s> {
    /// That of the command that began the purge. Later objects are not obsolete.
    pub(crate) revision: u64,
    after: Option<&'s [u8]>,
    limit: usize,
}

/// The key after which a purge continues; `None` at its end.
pub(crate) type Position = Option<Vec<u8>>;

impl Purge {
    /// The feature level from which all nodes can decode it.
    pub(crate) const fn level(&self) -> u32 {
        match self {
            Self::AppPasswords(_)
            | Self::Sessions(..)
            | Self::OrphanedTargets(_)
            | Self::ApiKeys(_)
            | Self::InvitedRole(_)
            | Self::ImportReport(_)
            | Self::Links(_) => level::PURGES,
            Self::MigratedPasswords(_) => level::REVOKED_MIGRATIONS,
            Self::Organization(_) | Self::OrganizationSessions(_) | Self::MemberBindings(..) => {
                level::ORGANIZATIONS
            }
        }
    }

    /// A restore keeps the task, and may bring the owner of the rows back.
    fn delete_page(&self, context: &mut Context<'_>, step: Step<'_>) -> Result<Position, Rejection> {
        match self {
            Self::AppPasswords(client) => app_password::purge_client(context, client, step),
            Self::Sessions(user, selection) => selection.end_page(context, *user, step),
            Self::OrphanedTargets(user) => logout::purge_orphans(context, *user, step),
            Self::ApiKeys(id) => service::purge_keys(context, *id, step),
            Self::InvitedRole(role) => invitation::deleted_roles::purge_role(context, role, step),
            Self::ImportReport(id) => import::report::purge_lines(context, *id, step),
            Self::Links(id) => provisioning::purge_links(context, *id, step),
            Self::MigratedPasswords(provider) => migration::purge_passwords(context, *provider, step),
            Self::Organization(id) => lifecycle::purge_page(context, *id),
            Self::OrganizationSessions(id) => lifecycle::review_page(context, *id, step),
            Self::MemberBindings(user, id) => leaving::purge_bindings(context, (*user, *id), step),
        }
    }

    /// The revision of the command that began this purge, until it has finished.
    pub(crate) fn pending_since(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<u64>, Rejection> {
        Ok(tables::PURGE.get(rows, account, &encode(self)?)?.map(|row| row.value.revision))
    }
}

impl Step<'_> {
    /// The same step for rows that each cost much more than usual.
    pub(crate) fn at_most(self, limit: usize) -> Self {
        Self { limit: self.limit.min(limit), ..self }
    }

    /// The rows with this prefix that the step handles.
    pub(crate) fn read<V: Serialize + DeserializeOwned>(
        self,
        context: &Context<'_>,
        table: &Table<V>,
        prefix: &[u8],
    ) -> Result<(Page<V>, Position), Rejection> {
        let page = table.scan(context.rows, context.account, prefix, self.after, self.limit)?;
        let position = page.last().filter(|_| page.len() == self.limit).map(|(key, _)| key.clone());
        Ok((page, position))
    }
}

impl Rule for PurgeCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Continue => Spec::new(level::PURGES, Callers::System).standalone(UNAUDITED).unaudited(),
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    /// The guards ran with the command that made the rows obsolete.
    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Continue => vec![Effect::RunsOwnGuards],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Continue => resume(context).map(Reply::Changed),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        ("", String::new())
    }
}

/// Whether the account has obsolete rows.
pub fn is_pending(rows: &dyn Read, account: AccountId) -> bool {
    tables::VOID.count(rows, account, &[], 1) > 0
        || has_tasks(rows, account)
        || promotion::is_sweeping(rows, account)
}

/// Whether any [`Purge`] is pending. Frequent readers ask this first, because it is quicker than to ask for several.
pub(crate) fn has_tasks(rows: &dyn Read, account: AccountId) -> bool {
    tables::PURGE.count(rows, account, &[], 1) > 0
}

/// Deletes the first page now, and leaves the rest to the leader. Below [`level::PURGES`], it deletes everything now.
pub(crate) fn begin(context: &mut Context<'_>, purge: Purge) -> Result<(), Rejection> {
    let step = Step { revision: context.revision, after: None, limit: page_size() };
    if context.level < level::PURGES {
        return purge.delete_page(context, Step { limit: usize::MAX, ..step }).map(drop);
    }

    advance(context, purge, step)?;
    note_work(context)
}

/// Tells the leader whether the account has obsolete rows.
pub(crate) fn note_work(context: &mut Context<'_>) -> Result<(), Rejection> {
    let is_pending = is_pending(context.rows, context.account);
    leader_work::set(context.rows, context.account, Work::Purges, is_pending)
}

/// The most objects that one command deletes.
pub(crate) fn page_size() -> usize {
    scale(PAGE)
}

/// The limit itself, unless a test has lowered all limits with [`lower_limits`].
pub(crate) fn scale(limit: usize) -> usize {
    #[cfg(test)]
    let limit = limit.min(LOWERED.get());
    limit
}

#[cfg(test)]
thread_local! {
    static LOWERED: std::cell::Cell<usize> = const { std::cell::Cell::new(usize::MAX) };
}

/// Lets a few rows count as many, in this thread.
#[cfg(test)]
pub(crate) fn lower_limits(to: usize) {
    LOWERED.set(to);
}

/// Returns whether there was anything to do.
fn resume(context: &mut Context<'_>) -> Result<bool, Rejection> {
    // Nobody waits for hidden rows, but sign-ins wait for a sweep, and logout tokens and new app passwords for tasks.
    let is_changed =
        promotion::resume_sweep(context)? || resume_task(context)? || grants::delete_page(context)?;
    note_work(context)?;
    Ok(is_changed)
}

fn resume_task(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let Some((_, row)) = tables::PURGE.scan(context.rows, context.account, &[], None, 1)?.pop() else {
        return Ok(false);
    };
    let Task { purge, revision, after } = row.value;
    advance(context, purge, Step { revision, after: Some(&after), limit: page_size() })?;
    Ok(true)
}

fn advance(context: &mut Context<'_>, purge: Purge, step: Step<'_>) -> Result<(), Rejection> {
    let key = encode(&purge)?;
    let rest = purge.delete_page(context, step)?.map(|after| Task { purge, revision: step.revision, after });
    tables::PURGE.set(context.rows, context.account, &key, rest.as_ref())
}
