//! The Gregorian calendar, and the parts of a written date: day, time of day and offset.
//!
//! It is as lenient as imports must be with the files of other systems. What people type is checked more strictly.

use std::fmt;

use crate::clock::{LogTime, rfc3339};

/// A day as it was written. It may not exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Date {
    pub year: i64,
    pub month: i64,
    pub day: i64,
}

impl Date {
    /// Both readings of a day, month and year. They differ only for dates such as `01/02/2026`.
    pub fn parse(text: &str) -> Option<[Self; 2]> {
        let mut parts = text.split(SEPARATORS).filter(|part| !part.is_empty());
        let (a, b, c) = (parts.next()?, parts.next()?, parts.next()?);
        if parts.next().is_some() {
            return None;
        }

        let last: i64 = c.parse().ok()?;
        let year = if c.len() == 2 { (last + 30) % 100 + 1970 } else { last };
        let only = match (a.parse().ok(), b.parse().ok()) {
            (Some(year), Some(month)) if a.len() == 4 => Self { year, month, day: last },
            (Some(day), Some(month)) if text.contains('.') => Self { year, month, day },
            (Some(month), Some(day)) => {
                return Some([Self { year, month, day }, Self { year, month: day, day: month }]);
            }
            (Some(day), None) => Self { year, month: parse_month(b)?, day },
            (None, Some(day)) => Self { year, month: parse_month(a)?, day },
            (None, None) => return None,
        };
        Some([only; 2])
    }

    /// Days since 1970, if the day exists and its year is from 1970 to 9999.
    pub fn number(self) -> Option<i64> {
        let Self { year, month, day } = self;
        let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        let lengths = [31, 28 + i64::from(is_leap), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
        let index = usize::try_from(month).ok()?.checked_sub(1)?;
        if !(1970..=9999).contains(&year) || !(1..=*lengths.get(index)?).contains(&day) {
            return None;
        }

        let leap_days = |year: i64| year / 4 - year / 100 + year / 400;
        let before_year = (year - 1970) * 365 + leap_days(year - 1) - leap_days(1969);
        Some(before_year + lengths.iter().take(index).sum::<i64>() + day - 1)
    }

    /// The reverse of [`Self::number`].
    pub(super) fn of_number(number: i64) -> Option<Self> {
        let midnight = rfc3339(LogTime(u64::try_from(number * DAY_MS).ok()?));
        Self::parse(midnight.get(..10)?).map(|[date, _]| date)
    }

    /// The same day in a later month, or that month's last day if it is shorter.
    pub(super) fn plus_months(self, months: i64) -> Option<Self> {
        let index = (self.year * 12 + self.month - 1).checked_add(months)?;
        let mut days = (1..=self.day).rev().map(|day| Self { year: index / 12, month: index % 12 + 1, day });
        days.find(|date| date.number().is_some())
    }

    /// `31 March 2027`
    pub(super) fn in_words(self) -> String {
        let name = MONTHS.iter().zip(1..).find(|(_, month)| *month == self.month).map(|(name, _)| *name);
        format!("{} {} {}", self.day, name.unwrap_or_default(), self.year)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.year, self.month, self.day)
    }
}

/// A time of day as it was written. No part but the milliseconds exceeds 60.
#[derive(Clone, Copy, Debug)]
pub struct TimeOfDay {
    pub hour: i64,
    pub minute: i64,
    pub second: i64,
    pub millisecond: i64,
}

impl TimeOfDay {
    /// Reads `17:00`, `17:00:30` or `17:00:30.25`.
    pub fn parse(text: &str) -> Option<Self> {
        let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
        let mut parts =
            whole.split(':').map(|part| part.parse::<u8>().ok().filter(|part| *part <= 60).map(i64::from));
        Some(Self {
            hour: parts.next()??,
            minute: parts.next()??,
            second: parts.next().unwrap_or(Some(0))?,
            millisecond: parse_milliseconds(fraction)?,
        })
    }

    /// The time on the 24-hour clock, if this one is on the 12-hour clock.
    #[must_use]
    pub fn with_meridiem(self, is_pm: bool) -> Self {
        Self { hour: self.hour % 12 + if is_pm { 12 } else { 0 }, ..self }
    }

    /// Milliseconds since midnight.
    pub fn as_ms(self) -> i64 {
        ((self.hour * 60 + self.minute) * 60 + self.second) * 1000 + self.millisecond
    }
}

/// Splits before the hour of the first `17:00`. The time is empty if there is none.
pub fn split_time(text: &str) -> (&str, &str) {
    let Some((before, _)) = text.split_once(':') else { return (text, "") };
    let day = before.trim_end_matches(|c: char| c.is_ascii_digit());
    (day, text.get(day.len()..).unwrap_or_default())
}

/// Minutes east of Greenwich, for `+02`, `+0200` or `+02:00`.
pub fn parse_offset(text: &str) -> Option<i64> {
    let (sign, digits) =
        text.strip_prefix('+').map(|rest| (1, rest)).or_else(|| Some((-1, text.strip_prefix('-')?)))?;
    let number = i64::from(digits.replace(':', "").parse::<u16>().ok()?);
    Some(sign * if digits.len() <= 2 { number * 60 } else { number / 100 * 60 + number % 100 })
}

/// The thousandths in the digits after a decimal point.
pub fn parse_milliseconds(fraction: &str) -> Option<i64> {
    format!("{fraction}000").get(..3)?.parse().ok()
}

fn parse_month(name: &str) -> Option<i64> {
    find_name(&MONTHS, name.get(..3)?)
}

/// The position, from 1, of the name that begins with these three or more letters.
pub(super) fn find_name(names: &[&str], word: &str) -> Option<i64> {
    let matches = |name: &str| name.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    names.iter().zip(1..).find(|(name, _)| word.len() >= 3 && matches(name)).map(|(_, position)| position)
}

pub const DAY_MS: i64 = 86_400_000;

pub(super) const SEPARATORS: [char; 5] = ['-', '/', '.', ',', ' '];

pub(super) const MONTHS: [&str; 12] = [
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
