//! Ends some sessions of a user who has more than one command can read. Otherwise the caller ends them one by one.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Session, end, end_and_notify, find};
use crate::openid::client::ClientId;
use crate::openid::session as client_session;
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::{
    AccountId, Context, IdentityId, Principal, ProviderUid, Read, Rejection, SessionId, UserId, level,
};

/// What the sessions have in common. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Selection {
    Client(ClientId),
    Provider(ProviderUid),
    Identity(IdentityId),
}

impl Selection {
    pub(crate) fn end_page(
        &self,
        context: &mut Context<'_>,
        user: UserId,
        step: Step<'_>,
    ) -> Result<Position, Rejection> {
        let (page, position) =
            step.read(context, &tables::PRINCIPAL_SESSION, &Principal::User(user).key())?;
        for (key, _) in page.iter().filter(|(_, row)| row.revision <= step.revision) {
            let id = SessionId::new(Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
            let Some(session) = find(context.rows, context.account, id)? else { continue };
            if !Self::all_of(context.rows, context.account, &session.value)?.contains(self) {
                continue;
            }

            match self {
                // Its logout tokens are queued, and another one could end a later sign-in.
                Self::Client(_) => end(context, id).map(drop)?,
                Self::Provider(_) | Self::Identity(_) => end_and_notify(context, id)?,
            }
        }
        Ok(position)
    }

    fn all_of(rows: &dyn Read, account: AccountId, session: &Session) -> Result<Vec<Self>, Rejection> {
        let mut all = Vec::new();
        all.extend(client_session::find(rows, account, session.id)?.map(|own| Self::Client(own.client)));
        if let Some(via) = session.method.via() {
            all.extend([Self::Provider(via.provider), Self::Identity(via.identity)]);
        }
        Ok(all)
    }
}

/// The stored sessions of a user, counted up to one more than a page.
pub(crate) fn count_page(context: &Context<'_>, user: UserId) -> usize {
    let prefix = Principal::User(user).key();
    tables::PRINCIPAL_SESSION.count(context.rows, context.account, &prefix, purge::page_size() + 1)
}

/// Ends the selected sessions if the user has many sessions. Returns whether it did.
pub(crate) fn end_if_many(
    context: &mut Context<'_>,
    user: UserId,
    selection: Selection,
) -> Result<bool, Rejection> {
    let has_many = context.level >= level::PURGES && count_page(context, user) > purge::page_size();
    if has_many {
        purge::begin(context, Purge::Sessions(user, selection))?;
    }
    Ok(has_many)
}

/// Whether the session has ended, although its row may not say so yet.
pub(super) fn is_being_purged(
    rows: &dyn Read,
    account: AccountId,
    session: &Session,
) -> Result<bool, Rejection> {
    let Principal::User(user) = session.principal else { return Ok(false) };
    if !purge::has_tasks(rows, account) {
        return Ok(false);
    }

    // Unlike the session's own row, this one is written only once.
    let key = [session.principal.key().as_slice(), session.id.uuid().as_bytes()].concat();
    let opened = tables::PRINCIPAL_SESSION.revision(rows, account, &key).unwrap_or_default();

    for selection in Selection::all_of(rows, account, session)? {
        if Purge::Sessions(user, selection).pending_since(rows, account)?.is_some_and(|since| opened <= since)
        {
            return Ok(true);
        }
    }
    Ok(false)
}
