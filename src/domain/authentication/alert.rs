//! Alerts about password spraying, and about many failed sign-ins of one user.
//!
//! # Why `apply` detects them
//! Every wrong password is a command already, whichever protocol and node it arrives at. So the log sees the whole attack, raises
//! its alert once, and a new leader forgets nothing.

pub mod attempt;
pub mod block;
mod raising;
pub(crate) mod spraying;
pub(crate) mod state;

use core::net::IpAddr;
use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::rule::{Callers, Rule, Spec};
use crate::{
    AccountId, Context, Effect, Lifetime, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId, level,
};
use attempt::{LoginMark, network_of};
pub use raising::{list_raised_by, parse_detail};
use state::AlertState;

/// One attack, with its attempts of one day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alert {
    /// The sequence number of its audit record.
    pub id: u64,
    pub subject: AlertSubject,
    /// The IP address of the last attempt.
    pub address: String,
    pub(crate) logins: BTreeSet<LoginMark>,
    pub attempts: u32,
    pub first_at: Timestamp,
    pub raised_at: Timestamp,
    pub last_at: Timestamp,
    pub is_dismissed: bool,
}

/// What an alert is about. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AlertSubject {
    /// The source of password spraying: an IPv4 address, or an IPv6 /64.
    Network(String),
    /// The user whose sign-ins fail.
    User(UserId),
    /// All attacks beyond the hourly limit of alerts.
    Many(AlertKind),
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AlertKind {
    PasswordSpraying,
    RepeatedFailures,
}

/// The setting `alerts`. A threshold of 0 disables its alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertSettings {
    /// How many users one network must try within an hour.
    pub spraying_users: u8,
    /// How many sign-ins of one user must fail within an hour.
    pub user_failures: u8,
    pub sends_email: bool,
}

pub const MAX_SPRAYING_USERS: u8 = 50;
pub const MAX_USER_FAILURES: u8 = 100;

/// Commands about alerts. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AlertCommand {
    Dismiss { id: u64 },
    Block { address: IpAddr },
    Unblock { address: IpAddr },
}

/// How long an attempt counts.
const WINDOW: Lifetime = Lifetime::from_secs(3_600);
const KEPT_FOR: Lifetime = Lifetime::from_secs(7 * 86_400);

impl Alert {
    /// The number of different users and unknown logins that were tried.
    pub fn count_users(&self) -> usize {
        self.logins.len()
    }

    pub const fn expires_at(&self) -> Timestamp {
        self.last_at.plus(KEPT_FOR)
    }

    fn save(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        state::put(context, &state::alert_key(&self.subject), self.expires_at(), AlertState::Alert(self))
    }
}

impl AlertSubject {
    pub const fn kind(&self) -> AlertKind {
        match self {
            Self::Network(_) => AlertKind::PasswordSpraying,
            Self::User(_) => AlertKind::RepeatedFailures,
            Self::Many(kind) => *kind,
        }
    }

    /// The target of the audit record.
    fn target(&self) -> String {
        match self {
            Self::Network(network) => format!("address/{network}"),
            Self::User(user) => Principal::User(*user).to_string(),
            Self::Many(_) => "many".to_owned(),
        }
    }
}

impl AlertKind {
    pub const ALL: [Self; 2] = [Self::PasswordSpraying, Self::RepeatedFailures];

    pub const fn event(self) -> &'static str {
        match self {
            Self::PasswordSpraying => "alert.password_spraying",
            Self::RepeatedFailures => "alert.repeated_failures",
        }
    }

    /// The name in the API and in metrics.
    pub fn name(self) -> &'static str {
        self.event().trim_start_matches("alert.")
    }
}

impl Default for AlertSettings {
    fn default() -> Self {
        Self { spraying_users: 10, user_failures: 15, sends_email: false }
    }
}

impl Rule for AlertCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Dismiss { .. } => Spec::new(level::ALERTS, Callers::SignedIn),
            Self::Block { .. } | Self::Unblock { .. } => {
                Spec::new(level::BLOCKED_ADDRESSES, Callers::SignedIn)
            }
        }
    }

    /// Hiding one alert requires as much as disabling all, and a block can keep out any administrator.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(if matches!(self, Self::Dismiss { .. }) {
            permission::WRITE_SETTINGS
        } else {
            permission::EVERYTHING
        })
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(!matches!(self, Self::Dismiss { .. }))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        Vec::new()
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Dismiss { id } => dismiss(context, *id),
            Self::Block { address } => block::add(context, *address),
            Self::Unblock { address } => block::remove(context, *address),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let target = |address: &IpAddr| AlertSubject::Network(network_of(*address)).target();
        match self {
            Self::Dismiss { id } => ("alert.dismiss", format!("alert/{id}")),
            Self::Block { address } => ("address.block", target(address)),
            Self::Unblock { address } => ("address.unblock", target(address)),
        }
    }
}

fn dismiss(context: &mut Context<'_>, id: u64) -> Result<Reply, Rejection> {
    let open = list_open(context.rows, context.account, context.at)?;
    let alert = open.into_iter().find(|alert| alert.id == id).ok_or(Rejection::NotFound(Noun::Alert))?;

    // The row stays, so that the same attack raises no second alert.
    Alert { is_dismissed: true, ..alert }.save(context)?;
    Ok(Reply::Done)
}

/// The alerts that are neither dismissed nor expired, the newest first.
pub fn list_open(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Vec<Alert>, Rejection> {
    let mut alerts = Vec::new();
    for kind in AlertKind::ALL {
        alerts.extend(state::list_alerts(rows, account, kind)?);
    }

    alerts.retain(|alert| !alert.is_dismissed && now < alert.expires_at());
    alerts.sort_by_key(|alert| Reverse(alert.id));
    Ok(alerts)
}

pub fn settings(rows: &dyn Read, account: AccountId) -> Result<AlertSettings, Rejection> {
    Ok(tables::ALERT_SETTINGS.get(rows, account, &[])?.map_or_default(|row| row.value))
}

/// Returns whether the settings have changed.
pub(crate) fn configure(context: &mut Context<'_>, new: AlertSettings) -> Result<bool, Rejection> {
    if new.spraying_users > MAX_SPRAYING_USERS || new.user_failures > MAX_USER_FAILURES {
        return Err(Rejection::invalid(
            "alerts",
            "`spraying_users` is at most 50, and `user_failures` at most 100",
        ));
    }

    let is_changed = new != settings(context.rows, context.account)?;
    if is_changed {
        tables::ALERT_SETTINGS.put(context.rows, context.account, &[], &new)?;
    }
    Ok(is_changed)
}
