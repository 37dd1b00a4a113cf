//! The authors of links. A link works only as long as its author could still create it.
//!
//! A link acts later, and without a session. By then its author may be gone, or may no longer outrank the user. Links that an
//! anonymous caller or the cluster requested have no author, nor do those from before [`level::ADDRESSES`]. If an application
//! acted for the author, the limit of its token applies to the link too.
//!
//! # Why a link has co-authors
//! Whoever could sign in as its author may have created it, and keeps it after losing that credential.

use std::collections::BTreeSet;

use super::link::{LinkCommand, Purpose};
use super::{ItemId, outbox};
use crate::authority::{Caller, Me, is_allowed};
use crate::credential::origin::{AuthorSet, non_operators};
use crate::credential::{self, origin};
use crate::openid::api_access;
use crate::rows::tables;
use crate::rule::Rule;
use crate::{
    AccountId, Context, Email, Principal, Read, Rejection, Timestamp, UserId, effective, level, operator,
};

/// Stores the caller as the author of a link.
pub(super) fn record(context: &mut Context<'_>, link: ItemId) -> Result<(), Rejection> {
    if let Caller::SignedIn { principal, .. } = context.caller
        && context.level >= level::ADDRESSES
    {
        tables::LINK_AUTHOR.put(context.rows, context.account, &link.to_bytes(), principal)?;
    }
    record_session(context, link)
}

/// Stores who else may be in the caller's session, and its mark if it has a limit. The link may outlive the session.
pub(super) fn record_session(context: &mut Context<'_>, link: ItemId) -> Result<(), Rejection> {
    if let Caller::SignedIn { principal, .. } = *context.caller
        && context.level >= level::CREDENTIAL_REVIEWS
    {
        let others = origin::list_able_to_sign_in(context.rows, context.account, principal, context.at)?;
        if !others.principals.is_empty() && !origin::of_caller(context)?.is_empty() {
            tables::LINK_CO_AUTHORS.put(context.rows, context.account, &link.to_bytes(), &others)?;
        }

        let indirect = non_operators::behind_caller(context)?;
        if !indirect.is_empty() {
            tables::LINK_CO_AUTHORS.put(
                context.rows,
                context.account,
                &non_operators_key(link),
                &indirect,
            )?;
        }
    }

    if let Some(session) = context.caller.session()
        && let Some(mark) = api_access::mark_of(context.rows, context.account, session)?
        && mark.is_of_user()
    {
        tables::LINK_LIMIT.put(context.rows, context.account, &link.to_bytes(), &(session, mark))?;
    }
    Ok(())
}

pub(crate) fn of(rows: &dyn Read, account: AccountId, link: ItemId) -> Result<Option<Principal>, Rejection> {
    Ok(tables::LINK_AUTHOR.get(rows, account, &link.to_bytes())?.map(|row| row.value))
}

/// The limit of the application that has acted for the author, if any.
pub(crate) fn limit_of(
    rows: &dyn Read,
    account: AccountId,
    link: ItemId,
) -> Result<Option<api_access::Limit>, Rejection> {
    match tables::LINK_LIMIT.get(rows, account, &link.to_bytes())?.map(|row| row.value) {
        Some((session, mark)) => mark.limit(rows, account, session),
        None => Ok(None),
    }
}

/// The co-authors who can no longer sign in as the author, so that no review of the author finds them. A full list may omit
/// one of them, so it stays full.
pub(crate) fn list_former_co_authors(
    rows: &dyn Read,
    account: AccountId,
    (link, author): (ItemId, &Principal),
    now: Timestamp,
) -> Result<BTreeSet<Principal>, Rejection> {
    let Some(stored) = tables::LINK_CO_AUTHORS.get(rows, account, &link.to_bytes())? else {
        return Ok(BTreeSet::new());
    };
    if stored.value.principals.len() >= origin::MAX_AUTHORS {
        return Ok(stored.value.principals);
    }

    let current = origin::list_able_to_sign_in(rows, account, *author, now)?;
    Ok(&stored.value.principals - &current.principals)
}

/// The co-authors for whom only a grant of operator rights asks.
pub(crate) fn read_non_operators(
    rows: &dyn Read,
    account: AccountId,
    link: ItemId,
) -> Result<AuthorSet, Rejection> {
    let stored = tables::LINK_CO_AUTHORS.get(rows, account, &non_operators_key(link))?;
    Ok(stored.map_or_default(|row| row.value))
}

/// Deletes the author of a link whose mail is deleted.
pub(super) fn forget(context: &mut Context<'_>, link: ItemId) {
    if tables::LINK_AUTHOR.has(context.rows, context.account, &link.to_bytes()) {
        tables::LINK_AUTHOR.delete(context.rows, context.account, &link.to_bytes());
    }
    if tables::LINK_LIMIT.has(context.rows, context.account, &link.to_bytes()) {
        tables::LINK_LIMIT.delete(context.rows, context.account, &link.to_bytes());
    }
    for key in [link.to_bytes().to_vec(), non_operators_key(link)] {
        if tables::LINK_CO_AUTHORS.has(context.rows, context.account, &key) {
            tables::LINK_CO_AUTHORS.delete(context.rows, context.account, &key);
        }
    }
}

/// Whether the author of the link is active and may run the command now. If the link leads to administrative rights, the same
/// goes for its former co-authors.
pub(super) fn may_repeat(
    rows: &dyn Read,
    account: AccountId,
    (link, author): (ItemId, &Principal),
    command: &LinkCommand,
    is_administrative: impl FnOnce() -> Result<bool, Rejection>,
    now: Timestamp,
) -> Result<bool, Rejection> {
    // An intruder may have created it in the author's name.
    if let Principal::User(user) = author
        && credential::last_lasting(rows, account, *user)?
            .is_some_and(|last| link.revision < last.recovered_at)
    {
        return Ok(false);
    }

    // Its new rights must not count before they are reviewed.
    if credential::promotion::awaits_revocation(rows, account, *author, now)? {
        return Ok(false);
    }

    let created_at = outbox::find(rows, account, link)?.map_or(now, |mail| mail.created_at);
    let limit = limit_of(rows, account, link)?;
    let me = Me::of_author(rows, account, author, created_at);
    if !is_allowed(me.and_then(|me| command.authorize(&me.limited(limit))))? {
        return Ok(false);
    }

    let co_authors = list_former_co_authors(rows, account, (link, author), now)?;
    if co_authors.len() >= origin::MAX_AUTHORS {
        return Ok(!is_administrative()?);
    }
    for former in co_authors {
        if !is_allowed(
            Me::of_author(rows, account, &former, created_at).and_then(|me| command.authorize(&me)),
        )? {
            return Ok(!is_administrative()?);
        }
    }
    Ok(true)
}

/// Whether a link to a user has no author, or one who could create it again without costing the user the rights of an operator.
pub(super) fn stands_behind(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    (purpose, link): (Purpose, ItemId),
    email: &Email,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let Some(author) = of(rows, account, link)? else { return Ok(true) };
    let command = match purpose {
        Purpose::Address => LinkCommand::AskAddress { user, email: email.clone(), language: None },
        Purpose::NewPassword => LinkCommand::CreatePasswordLink { user },
        Purpose::Support => {
            let command = LinkCommand::AskSupport { email: email.clone(), language: None };
            return may_repeat(rows, account, (link, &author), &command, || Ok(false), now);
        }
        Purpose::Undo | Purpose::Invitation | Purpose::SignIn => return Ok(true),
    };
    let is_of_application = tables::LINK_LIMIT.has(rows, account, &link.to_bytes());
    let in_person = (!is_of_application).then_some(&author);
    let is_administrative = || effective::is_privileged(rows, account, user);
    Ok(may_repeat(rows, account, (link, &author), &command, is_administrative, now)?
        && !operator::yields_to(rows, account, user, in_person)?)
}

fn non_operators_key(link: ItemId) -> Vec<u8> {
    link.to_bytes().into_iter().chain([0]).collect()
}
