//! Alerts about password spraying and repeated failed sign-ins.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, Write};
use crate::wire;

/// An attack on passwords or MFA codes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Alert {
    /// The ID by which it is dismissed.
    pub id: String,
    /// `password_spraying` or `repeated_failures`.
    pub kind: String,
    /// The IP address of the last attempt. For password spraying from one IPv6 network, its /64.
    pub address: String,
    /// The user whose sign-ins have failed repeatedly.
    #[serde(default)]
    pub user: Option<Uuid>,
    /// Whether it stands for all attacks beyond the hourly limit of alerts.
    pub is_summary: bool,
    /// How many users and unknown logins were tried.
    pub users: u32,
    /// At least this many attempts have failed.
    pub attempts: u32,
    /// The time of the first attempt.
    #[serde(deserialize_with = "wire::time")]
    pub first_at: SystemTime,
    /// The time of the last attempt.
    #[serde(deserialize_with = "wire::time")]
    pub last_at: SystemTime,
    /// When it leaves the list, unless the attack continues.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// An IP address from which no password is checked.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct BlockedAddress {
    /// An IPv4 address, or an IPv6 /64.
    pub address: String,
    /// When the block ends.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// When failed sign-ins raise an alert. A threshold of 0 disables its alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AlertsRule {
    /// For how many users the sign-ins from one IP address must fail within an hour.
    pub spraying_users: u8,
    /// How many sign-ins of one user must fail within an hour.
    pub user_failures: u8,
    /// Whether administrators get an email.
    pub email: bool,
}

/// The settings of an account that concern alerts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AlertSettings {
    /// The thresholds, and the email.
    pub alerts: AlertsRule,
}

impl Account {
    /// Lists the open alerts, the newest first.
    pub fn alerts(&self) -> Call<Answer<Page<Alert>>, Read> {
        self.get(self.below("alerts"))
    }

    /// Dismisses an alert.
    pub fn dismiss_alert(&self, id: impl Display) -> Call<Answer<()>, Write> {
        self.command(Method::DELETE, self.below("alerts").name(id))
    }

    /// Lists the blocked IP addresses.
    pub fn blocked_addresses(&self) -> Call<Answer<Page<BlockedAddress>>, Read> {
        self.get(self.below("blocked-addresses"))
    }

    /// Rejects all passwords from an IP address, or from its IPv6 /64, for 7 days.
    pub fn block_address(&self, address: impl Display) -> Call<Answer<()>, Write> {
        self.command(Method::PUT, self.below("blocked-addresses").name(address))
    }

    /// Ends the block of an IP address.
    pub fn unblock_address(&self, address: impl Display) -> Call<Answer<()>, Write> {
        self.command(Method::DELETE, self.below("blocked-addresses").name(address))
    }

    /// Shows when failed sign-ins raise an alert.
    pub fn alert_settings(&self) -> Call<Answer<AlertSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Sets when failed sign-ins raise an alert.
    pub fn set_alerts(&self, alerts: AlertsRule) -> Call<Answer<AlertSettings>, Write> {
        self.write(Method::PATCH, self.below("settings")).json(&AlertSettings { alerts })
    }
}
