//! Statistics of sign-ins and users.

use std::time::SystemTime;

use serde::Deserialize;

use super::{Account, Answer, Call, Read};
use crate::wire;

/// The period that is counted, in UTC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StatisticsPeriod {
    /// The last 24 hours, by hour.
    Day,
    /// The last 30 days, by day.
    #[default]
    Month,
    /// The last 12 months, by month.
    Year,
}

/// Statistics from the audit log.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Statistics {
    /// The hours, days or months, oldest first. The last one has not ended yet.
    pub parts: Vec<StatisticsPart>,
    /// Sign-ins of users whose method is in the log.
    pub sign_ins: u64,
    /// How many of them were with a second factor.
    pub with_second_factor: u64,
    /// How many of them were with a passkey.
    pub with_passkey: u64,
    /// The IP addresses from which most sign-ins were refused.
    pub refused_addresses: Vec<StatisticsCount>,
    /// Set if the log contains more records: the time up to which they were counted. Call it again for the rest.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub counted_until: Option<SystemTime>,
}

/// One hour, day or month.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct StatisticsPart {
    /// The beginning.
    #[serde(deserialize_with = "wire::time")]
    pub from: SystemTime,
    /// Sign-ins by method, such as `password`.
    pub sign_ins: Vec<StatisticsCount>,
    /// Refused sign-ins by reason, such as `wrong password`.
    pub refused: Vec<StatisticsCount>,
    /// Users who signed in, or used a session.
    pub active_users: u64,
    /// New users.
    pub new_users: u64,
}

/// A value and how often it occurred.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct StatisticsCount {
    /// The value.
    pub what: String,
    /// The number of occurrences.
    pub count: u64,
}

impl StatisticsPeriod {
    const fn name(self) -> &'static str {
        match self {
            Self::Day => "day",
            Self::Month => "month",
            Self::Year => "year",
        }
    }
}

impl Account {
    /// Counts sign-ins, refused sign-ins and users.
    pub fn statistics(&self, period: StatisticsPeriod) -> Call<Answer<Statistics>, Read> {
        self.get(self.below("statistics").query("period", Some(period.name())))
    }
}
