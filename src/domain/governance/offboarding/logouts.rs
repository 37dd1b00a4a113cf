//! Follows the queue of logout tokens: which are on their way for a user, and how the applications have responded.
//!
//! SAML single logout never ends an item. A sign-in from before the application had back-channel logout can add a
//! manual item, because no logout token names that session.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::record;
use super::uses::{self, Way};
use crate::openid::client::ClientId;
use crate::openid::logout::{Logout, TargetKey};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Timestamp, UserId, level};

/// How the delivery of a logout token has ended. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delivery {
    Acknowledged,
    GivenUp(LogoutFailure),
    /// The client no longer has a logout URI, or the command does not say.
    Unconfirmed,
}

/// Why a logout token was given up. It has no text, which could show a URL to readers who may not see the client. New variants go
/// at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogoutFailure {
    NoResponse,
    Status(u16),
}

/// What the logout tokens of a user have achieved at one application. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LastLogout {
    /// It counts until the next sign-in there.
    Acknowledged { at: Timestamp },
    /// It counts until the user is enabled again, because each token ends only one session.
    GivenUp { at: Timestamp, failure: LogoutFailure },
}

/// Indexes a queued token by its user.
pub(crate) fn note_queued(context: &mut Context<'_>, logout: &Logout) -> Result<(), Rejection> {
    if context.level < level::OFFBOARDING {
        return Ok(());
    }

    // The sign-in may be older than the upgrade.
    uses::change(context, logout.target.user, &logout.target.client, |used| {
        used.ways.insert(Way::OwnSession);
    })?;
    tables::USER_LOGOUT_DUE.put(context.rows, context.account, &key(logout), &())
}

/// Stores the results of tokens that have left the queue.
pub(crate) fn note_settled(
    context: &mut Context<'_>,
    settled: &[(&Logout, Delivery)],
) -> Result<(), Rejection> {
    if context.level < level::OFFBOARDING {
        return Ok(());
    }

    for (logout, delivery) in settled {
        tables::USER_LOGOUT_DUE.set(context.rows, context.account, &key(logout), None)?;
        store_result(context, &logout.target, *delivery)?;
    }

    let users = settled.iter().map(|(logout, _)| logout.target.user).collect();
    record::reconcile(context, &users).map(drop)
}

/// The clients for which a token of the user is queued.
pub(super) fn list_queued(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<BTreeSet<ClientId>, Rejection> {
    let found = tables::USER_LOGOUT_DUE.scan(rows, account, user.uuid().as_bytes(), None, usize::MAX)?;
    found.iter().map(|(key, _)| uses::parse_client(key.get(CLIENT_OFFSET..))).collect()
}

/// Lets the next offboarding of the user begin without the failures of this one.
pub(super) fn forget_failures(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for (client, mut used) in uses::list(context.rows, context.account, user)? {
        if used.logout.take_if(|last| matches!(last, LastLogout::GivenUp { .. })).is_some() {
            uses::save(context, user, &client, &used)?;
        }
    }
    Ok(())
}

fn store_result(context: &mut Context<'_>, target: &TargetKey, delivery: Delivery) -> Result<(), Rejection> {
    let Some(mut used) = uses::find(context.rows, context.account, target.user, &target.client)? else {
        return Ok(());
    };

    let at = context.at;
    used.forget_acknowledgement();
    used.logout = match delivery {
        Delivery::Acknowledged => used.logout.or(Some(LastLogout::Acknowledged { at })),
        Delivery::GivenUp(failure) => Some(LastLogout::GivenUp { at, failure }),
        Delivery::Unconfirmed => used.logout,
    };
    if delivery == Delivery::Unconfirmed {
        used.untracked_at = Some(at);
    }
    uses::save(context, target.user, &target.client, &used)
}

fn key(Logout { revision, target }: &Logout) -> Vec<u8> {
    let TargetKey { user, browser, client } = target;
    let revision = revision.to_be_bytes();
    let parts: [&[u8]; 4] =
        [user.uuid().as_bytes(), browser.uuid().as_bytes(), &revision, client.as_str().as_bytes()];
    parts.concat()
}

/// Two IDs and a revision precede the client in a key.
const CLIENT_OFFSET: usize = 16 + 16 + 8;
