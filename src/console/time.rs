//! Formats times for people.

use std::fmt;

use super::calendar::Date;
use crate::api::reply;
use crate::domain::Timestamp;

/// A time as HTML: relative text, and the exact time, which the script shows in the time zone of the browser.
pub(super) struct Moment {
    text: String,
    exact: String,
}

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

impl Moment {
    /// A time before or after `now`.
    pub(super) fn new(at: Timestamp, now: Timestamp) -> Self {
        let exact = reply::time(at);
        let (is_past, apart) = (at <= now, at.seconds().abs_diff(now.seconds()));
        let many = |count: u64, unit: &str| {
            let plural = if count == 1 { "" } else { "s" };
            if is_past { format!("{count} {unit}{plural} ago") } else { format!("in {count} {unit}{plural}") }
        };
        let text = match apart {
            0..MINUTE if is_past => "just now".to_owned(),
            0..MINUTE => "in less than a minute".to_owned(),
            MINUTE..HOUR => many(apart / MINUTE, "minute"),
            HOUR..DAY => many(apart / HOUR, "hour"),
            DAY.. if apart < 30 * DAY => many(apart / DAY, "day"),
            _ => exact.chars().take(10).collect(),
        };
        Self { text, exact }
    }

    /// The day, the time and the zone, for a date at which access ends. The script converts all three.
    pub(super) fn with_zone(date: Timestamp) -> Self {
        Self { text: Date::in_zone(date, 0), exact: reply::time(date) }
    }

    pub(super) fn exact(&self) -> &str {
        &self.exact
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_said_as_people_do() {
        let now = Timestamp(1_800_000_000_000);
        for (seconds_ago, text) in [
            (0, "just now"),
            (60, "1 minute ago"),
            (7_200, "2 hours ago"),
            (29 * 86_400, "29 days ago"),
            (40 * 86_400, "2026-12-06"),
            (-30, "in less than a minute"),
            (-3_600, "in 1 hour"),
        ] {
            let at = Timestamp(now.0.checked_add_signed(-seconds_ago * 1_000).unwrap());
            assert_eq!(Moment::new(at, now).to_string(), text);
        }
    }
}
