//! Formats dates and times of day, by default in UTC.

use crate::api::reply;
use crate::domain::{Lifetime, Timestamp};

pub(super) const DAY: Lifetime = Lifetime::from_secs(86_400);

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];

/// A moment in the calendar.
pub(super) struct Date(String);

impl Date {
    pub(super) fn new(at: Timestamp) -> Self {
        Self(reply::time(at))
    }

    pub(super) fn days_before(at: Timestamp, days: u64) -> Self {
        Self::new(Timestamp(at.0.saturating_sub(days * DAY.0)))
    }

    /// The value of a `datetime` attribute.
    pub(super) fn exact(&self) -> &str {
        &self.0
    }

    /// `2026-11-12`
    pub(super) fn iso(&self) -> &str {
        self.part(0, 10)
    }

    /// `14:30`
    pub(super) fn clock(&self) -> &str {
        self.part(11, 16)
    }

    /// `Nov 12`
    pub(super) fn day(&self) -> String {
        format!("{} {}", self.short_month(), self.day_of_month())
    }

    /// `Nov 12, 2026`
    pub(super) fn day_and_year(&self) -> String {
        format!("{}, {}", self.day(), self.year())
    }

    /// `Nov 2026`
    pub(super) fn month(&self) -> String {
        format!("{} {}", self.short_month(), self.year())
    }

    /// `Nov 12, 2026, 14:30:07 UTC`
    pub(super) fn full(&self) -> String {
        format!("{}, {} UTC", self.day_and_year(), self.part(11, 19))
    }

    /// `2026-11-12 14:30:07 UTC`, which the field for a date reads back.
    pub(super) fn typed(&self) -> String {
        format!("{} {} UTC", self.iso(), self.part(11, 19))
    }

    /// `2026-11-12 16:30`, in the zone that is this many minutes east of Greenwich.
    pub(super) fn local(at: Timestamp, east_minutes: i16) -> String {
        let local = Self::new(Timestamp(at.0.saturating_add_signed(i64::from(east_minutes) * 60_000)));
        format!("{} {}", local.iso(), local.clock())
    }

    /// The same with the zone: `2026-11-12 16:30 UTC+02:00`.
    pub(super) fn in_zone(at: Timestamp, east_minutes: i16) -> String {
        let sign = if east_minutes < 0 { '-' } else { '+' };
        let offset = match east_minutes.unsigned_abs() {
            0 => String::new(),
            minutes => format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60),
        };
        format!("{} UTC{offset}", Self::local(at, east_minutes))
    }

    /// The heading of a day in a list: `Today, November 12`, `November 10`, or with the year if that is not the current one.
    pub(super) fn heading(&self, now: Timestamp) -> String {
        let (today, day) = (Self::new(now), format!("{} {}", self.long_month(), self.day_of_month()));
        if self.iso() == today.iso() {
            format!("Today, {day}")
        } else if self.iso() == Self::days_before(now, 1).iso() {
            format!("Yesterday, {day}")
        } else if self.year() == today.year() {
            day
        } else {
            format!("{day}, {}", self.year())
        }
    }

    fn year(&self) -> &str {
        self.part(0, 4)
    }

    fn long_month(&self) -> &'static str {
        let index = self.part(5, 7).parse::<usize>().unwrap_or_default().saturating_sub(1);
        MONTHS.get(index).copied().unwrap_or_default()
    }

    fn short_month(&self) -> &'static str {
        self.long_month().get(..3).unwrap_or_default()
    }

    fn day_of_month(&self) -> &str {
        self.part(8, 10).trim_start_matches('0')
    }

    fn part(&self, from: usize, to: usize) -> &str {
        self.0.get(from..to).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_names_its_zone() {
        let at = Timestamp(1_800_000_000_000);
        assert_eq!(
            [0, 330, -570].map(|minutes| Date::in_zone(at, minutes)),
            ["2027-01-15 08:00 UTC", "2027-01-15 13:30 UTC+05:30", "2027-01-14 22:30 UTC-09:30"]
        );
    }

    #[test]
    fn a_heading_has_the_year_only_if_it_is_another_one() {
        let now = Timestamp(1_800_000_000_000);
        assert_eq!(Date::new(now).full(), "Jan 15, 2027, 08:00:00 UTC");
        let headings = [0, 1, 10, 15].map(|days| Date::days_before(now, days).heading(now));
        assert_eq!(
            headings,
            ["Today, January 15", "Yesterday, January 14", "January 5", "December 31, 2026"]
        );
    }
}
