//! Rate limits: a count per time span, what remains of a limit, and the address that identifies a source.

use std::fmt;
use std::net::IpAddr;
use std::num::NonZeroU32;
use std::str::FromStr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A count per time span: `5/minute`, `500 per hour`, `40/s`, `5 per 5 minutes`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Claimed")]
pub struct Rate {
    count: NonZeroU32,
    per: Duration,
}

/// A rate that another node sent, not yet checked. The limits apply to it too: a huge span would overflow `now + per`.
#[derive(Deserialize)]
struct Claimed {
    count: NonZeroU32,
    per: Duration,
}

impl TryFrom<Claimed> for Rate {
    type Error = BadRate;

    fn try_from(Claimed { count, per }: Claimed) -> Result<Self, BadRate> {
        Self::within_limits(count, per)
    }
}

/// The text is not a rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "is not a rate like 5/minute, 500 per hour or 5 per 5 minutes (1 to {} times in at most a day), or off",
    Rate::MAX_COUNT
)]
pub struct BadRate;

impl Rate {
    /// The largest count.
    pub const MAX_COUNT: u32 = 1_000_000;
    /// The longest span. Counters stay in memory for this long.
    pub const MAX_PER: Duration = Duration::from_hours(24);

    /// How many times are allowed in [`Rate::per`].
    pub const fn count(self) -> NonZeroU32 {
        self.count
    }

    /// The time span of the count; never zero.
    pub const fn per(self) -> Duration {
        self.per
    }

    /// This rate with its count multiplied, for a budget that several sources share.
    #[must_use]
    pub const fn times(self, factor: NonZeroU32) -> Self {
        Self { count: self.count.saturating_mul(factor), per: self.per }
    }

    fn within_limits(count: NonZeroU32, per: Duration) -> Result<Self, BadRate> {
        let is_good = count.get() <= Self::MAX_COUNT && !per.is_zero() && per <= Self::MAX_PER;
        if is_good { Ok(Self { count, per }) } else { Err(BadRate) }
    }

    /// Reads a setting: a rate, or `off` for none.
    ///
    /// # Errors
    /// When the text is neither.
    pub fn parse_setting(text: &str) -> Result<Option<Self>, BadRate> {
        if text.trim().eq_ignore_ascii_case("off") { Ok(None) } else { text.parse().map(Some) }
    }
}

impl FromStr for Rate {
    type Err = BadRate;

    fn from_str(text: &str) -> Result<Self, BadRate> {
        let text = text.trim().to_ascii_lowercase();
        let (count, span) = text.split_once('/').or_else(|| text.split_once(" per ")).ok_or(BadRate)?;
        let count: u32 = count.trim().parse().map_err(|_| BadRate)?;
        let span = span.trim();
        let digits = span.find(|c: char| !c.is_ascii_digit()).unwrap_or(span.len());
        let (many, unit) = span.split_at_checked(digits).ok_or(BadRate)?;
        let many: u32 = if many.is_empty() { 1 } else { many.parse().map_err(|_| BadRate)? };
        let unit = match unit.trim() {
            "s" | "sec" | "secs" | "second" | "seconds" => Duration::from_secs(1),
            "m" | "min" | "mins" | "minute" | "minutes" => Duration::from_mins(1),
            "h" | "hr" | "hrs" | "hour" | "hours" => Duration::from_hours(1),
            "d" | "day" | "days" => Duration::from_hours(24),
            _ => return Err(BadRate),
        };
        let per = unit.checked_mul(many).ok_or(BadRate)?;
        Self::within_limits(NonZeroU32::new(count).ok_or(BadRate)?, per)
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} per {}", self.count, humantime::format_duration(self.per))
    }
}

/// What remains of a limit for a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allowance {
    /// Attempts allowed in one window.
    pub limit: u32,
    /// Attempts that remain.
    pub remaining: u32,
    /// Time until the full limit is available again. A duration, because the clocks of nodes differ.
    pub reset_after: Duration,
}

/// A limit is used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("the limit of {} is exceeded", allowance.limit)]
pub struct Exceeded {
    /// The state of the limit; nothing remains.
    pub allowance: Allowance,
    /// Time until another attempt may succeed.
    pub retry_after: Duration,
}

/// The address that identifies a source. For IPv6 it is the /64 network, because one host can use all of its addresses.
pub fn source_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(v4) => IpAddr::V4(v4),
        IpAddr::V6(v6) => IpAddr::V6((v6.to_bits() & (u128::MAX << 64)).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_read_as_the_older_systems_wrote_them() {
        for (text, count, seconds) in [
            ("5/minute", 5, 60),
            ("500 per hour", 500, 3600),
            ("40/second", 40, 1),
            ("5 per 5 minutes", 5, 300),
            (" 3 / hour ", 3, 3600),
            ("1000 PER Hour", 1000, 3600),
            ("2/10seconds", 2, 10),
            ("10 per day", 10, 86_400),
            ("5/s", 5, 1),
            ("5/min", 5, 60),
            ("5/15m", 5, 900),
            ("5/h", 5, 3600),
            ("1000000/24 hours", 1_000_000, 86_400),
        ] {
            let rate: Rate = text.parse().unwrap();
            assert_eq!((rate.count().get(), rate.per().as_secs()), (count, seconds), "{text}");
            assert_eq!(Rate::parse_setting(text), Ok(Some(rate)));
        }
        assert_eq!(Rate::parse_setting(" Off "), Ok(None));
    }

    #[test]
    fn what_is_no_rate_is_refused() {
        for text in [
            "",
            "5",
            "minute",
            "5/",
            "/minute",
            "0/minute",
            "-1/minute",
            "1.5/minute",
            "5/fortnight",
            "5/ms",
            "5/0 minutes",
            "5 per",
            "5perminute",
            "5/minute/hour",
            "1000001/second",
            "5 per 2 days",
            "5/99999999999 seconds",
            "5/4000000000 days",
            "offf",
            "5/é",
        ] {
            assert_eq!(Rate::parse_setting(text), Err(BadRate), "{text}");
        }
    }

    /// Also when another node sent it: the end of an endless window would overflow the clock.
    #[test]
    fn what_is_no_rate_is_not_decoded() {
        let written = |count: u32, per: Duration| postcard::to_vec(&(count, per)).unwrap();
        let read = |bytes: Vec<u8>| postcard::from_bytes::<Rate>(&bytes).ok();
        let rate: Rate = "5/minute".parse().unwrap();
        assert_eq!(postcard::to_vec(&rate).unwrap(), written(5, Duration::from_mins(1)));
        assert_eq!(read(written(5, Duration::from_mins(1))), Some(rate));
        let bad = [
            (0, Rate::MAX_PER),
            (1, Duration::ZERO),
            (1, Duration::MAX),
            (Rate::MAX_COUNT + 1, Rate::MAX_PER),
        ];
        for (count, per) in bad {
            assert_eq!(read(written(count, per)), None, "{count} per {per:?}");
        }
    }

    #[test]
    fn a_source_is_an_address_or_a_network_of_ipv6() {
        let source = |text: &str| source_of(text.parse().unwrap()).to_string();
        assert_eq!(source("10.0.0.1"), "10.0.0.1");
        assert_eq!(source("::ffff:10.0.0.1"), "10.0.0.1");
        assert_eq!(source("2001:db8::1:2:3:4"), "2001:db8::");
    }
}
