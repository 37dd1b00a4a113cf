//! Stores alerts, the counts behind them, and blocked addresses. They share one table, whose rows all expire.

use serde::{Deserialize, Serialize};

use super::spraying::NetworkTally;
use super::{Alert, AlertKind, AlertSubject};
use crate::openid::expiry::{self, Expires};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Timestamp, UserId};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AlertRow {
    pub(crate) expires_at: Timestamp,
    pub(crate) state: AlertState,
}

/// The first byte of a key decides the variant. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AlertState {
    Alert(Alert),
    /// When the latest sign-ins of a user failed, or the latest alerts of a kind were raised.
    Times(Vec<Timestamp>),
    Network(NetworkTally),
    /// The network that has this slot of the ring.
    Slot(String),
    NextSlot(u16),
    Block,
}

impl Expires for AlertRow {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

pub(super) const NEXT_SLOT_KEY: &[u8] = b"c";

pub(super) fn alert_key(subject: &AlertSubject) -> Vec<u8> {
    [alerts_prefix(subject.kind()).as_slice(), subject.target().as_bytes()].concat()
}

const fn alerts_prefix(kind: AlertKind) -> [u8; 2] {
    [b'a', kind as u8]
}

pub(super) const fn raised_key(kind: AlertKind) -> [u8; 2] {
    [b'r', kind as u8]
}

pub(super) fn block_key(network: &str) -> Vec<u8> {
    [b"b".as_slice(), network.as_bytes()].concat()
}

pub(super) fn network_key(network: &str) -> Vec<u8> {
    [b"n".as_slice(), network.as_bytes()].concat()
}

pub(super) fn slot_key(slot: u16) -> Vec<u8> {
    [b"s".as_slice(), slot.to_be_bytes().as_slice()].concat()
}

pub(super) fn user_key(user: UserId) -> Vec<u8> {
    [b"u".as_slice(), user.uuid().as_bytes().as_slice()].concat()
}

/// `None` also if the row has expired.
pub(super) fn find(context: &Context<'_>, key: &[u8]) -> Result<Option<AlertState>, Rejection> {
    let found = tables::ALERT_STATE.get(context.rows, context.account, key)?;
    Ok(found.filter(|row| context.at < row.value.expires_at).map(|row| row.value.state))
}

/// The times in a row that are within the last hour, the oldest first.
pub(super) fn list_recent(context: &Context<'_>, key: &[u8]) -> Result<Vec<Timestamp>, Rejection> {
    let Some(AlertState::Times(mut times)) = find(context, key)? else { return Ok(Vec::new()) };
    times.retain(|at| context.at < at.plus(super::WINDOW));
    Ok(times)
}

/// Includes dismissed and expired alerts.
pub(super) fn list_alerts(
    rows: &dyn Read,
    account: AccountId,
    kind: AlertKind,
) -> Result<Vec<Alert>, Rejection> {
    let mut alerts = Vec::new();
    for (_, row) in tables::ALERT_STATE.scan(rows, account, &alerts_prefix(kind), None, usize::MAX)? {
        let AlertState::Alert(alert) = row.value.state else { return Err(Rejection::Damaged) };
        alerts.push(alert);
    }
    Ok(alerts)
}

pub(super) fn put(
    context: &mut Context<'_>,
    key: &[u8],
    expires_at: Timestamp,
    state: AlertState,
) -> Result<(), Rejection> {
    expiry::put(context, &tables::ALERT_STATE, key, &AlertRow { expires_at, state })
}

/// Writes a row that expires in an hour.
pub(super) fn put_recent(context: &mut Context<'_>, key: &[u8], state: AlertState) -> Result<(), Rejection> {
    let expires_at = context.at.plus(super::WINDOW);
    put(context, key, expires_at, state)
}

pub(super) fn delete(context: &mut Context<'_>, key: &[u8]) -> Result<(), Rejection> {
    expiry::delete(context, &tables::ALERT_STATE, key)
}

/// Deletes the count of a deleted user. An alert stays, as the audit log does.
pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    delete(context, &user_key(user))
}
