//! Gives a membership without approval, and decides which MFA that requires.
//!
//! With `strict_mfa`, the factor must not be one that a [password alone has added](crate::factor::unconfirmed). And the rights reach
//! all sessions of the user, so those without MFA end, and no new one opens while the activation lasts.

use uuid::Uuid;

use super::eligibility::Activatable;
use super::store::{self, OpenIndex};
use super::submission::check_room;
use super::{AccessRequest, MAX_ACTIVATIONS, RequestRef, RequestState, decision, settings};
use crate::factor::{self, unconfirmed};
use crate::guard::Diff;
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::rows::tables;
use crate::{AccountId, Context, GroupId, Read, Rejection, Reply, Timestamp, UserId, group, level};

const CONFIRMATION: &str =
    "an administrator who confirms your credentials, because your MFA was set up with only a password";

/// Whether the user has activated a group with `strict_mfa`.
pub fn requires_mfa(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    OpenIndex::StrictActivations.has_any(rows, account, user)
}

/// Whether an activation was rejected because an administrator must first confirm the user's credentials.
pub fn needs_confirmation(rejection: &Rejection) -> bool {
    matches!(rejection, Rejection::Forbidden(needed) if needed == CONFIRMATION)
}

/// The groups that the user had activated at that time, and can activate now.
pub(crate) fn list_repeatable(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    at: Timestamp,
) -> Result<Vec<GroupId>, Rejection> {
    let mut groups = Vec::new();
    for group in Activatable::read(rows, account, user)?.ids() {
        let latest = store::find_latest_until(rows, account, user, group, at)?;
        let end = latest.and_then(|one| Some(one.removed_at().unwrap_or(one.grant?.expires_at)));
        groups.extend(end.filter(|end| at <= *end).map(|_| group));
    }
    Ok(groups)
}

/// The users for whom a command has begun such an activation (`true`), or ended one.
pub(crate) fn list_mfa_changes(diff: &Diff<'_>) -> Result<Vec<(UserId, bool)>, Rejection> {
    let mut changes = Vec::new();
    for change in diff.of(&tables::ACCESS_REQUEST)? {
        if let Some(rest) = change.key.strip_prefix(&[OpenIndex::StrictActivations.tag()]) {
            let user = UserId::new(Uuid::from_bytes(*rest.first_chunk().ok_or(Rejection::Damaged)?));
            changes.push((user, !change.is_removed()));
        }
    }
    Ok(changes)
}

pub(super) fn activate(context: &mut Context<'_>, request: AccessRequest) -> Result<Reply, Rejection> {
    let of = request.reference;
    let is_strict = settings::has_strict_mfa(context.rows, context.account, of.group);
    check_factor(context, of.user)?;
    if is_strict && unconfirmed::is_unconfirmed(context.rows, context.account, of.user) {
        return Err(Rejection::Forbidden(CONFIRMATION.to_owned()));
    }
    let open = OpenIndex::Activations.count(context.rows, context.account, MAX_ACTIVATIONS);
    check_room("open activations", open, MAX_ACTIVATIONS)?;

    OpenIndex::Activations.add(context, &request)?;
    if is_strict {
        OpenIndex::StrictActivations.add(context, &request)?;
    }
    let grant = decision::grant(context, &of, request.duration)?;

    announce(context, &request)?;
    decision::record(context, AccessRequest { state: RequestState::Approved, grant, ..request })?;
    Ok(Reply::Changed(true))
}

/// Call this when the membership has ended, or is no longer that of the activation.
pub(super) fn close(context: &mut Context<'_>, of: &RequestRef) -> Result<(), Rejection> {
    OpenIndex::Activations.remove(context, of)?;
    OpenIndex::StrictActivations.remove(context, of)
}

fn check_factor(context: &Context<'_>, user: UserId) -> Result<(), Rejection> {
    if let Some(session) = context.caller.session()
        && factor::has_verified_factor(context.rows, context.account, session, context.at)?
    {
        return Ok(());
    }
    if factor::has_any(context.rows, context.account, user)? {
        return Err(Rejection::ProofTooOld);
    }
    Err(Rejection::Forbidden("a sign-in with MFA within the last 10 minutes".to_owned()))
}

fn announce(context: &mut Context<'_>, request: &AccessRequest) -> Result<(), Rejection> {
    let group = request.reference.group;
    if context.level < level::STRICT_MFA
        || group::select_administrative(context.rows, context.account, [group])?.is_empty()
    {
        return Ok(());
    }
    administrators::notify_all(context, &Notice::AccessActivated(request.group_name.clone(), group))
}
