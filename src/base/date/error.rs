//! Why a typed date is rejected.

use std::fmt;

use super::calendar::Date;

/// Why a text is not a date. It displays as sentences that say what to write, and never repeats the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DateError {
    Unreadable,
    /// Day and month could be swapped. Holds the earlier and the later reading.
    Ambiguous(Date, Date),
    /// `6m` could be minutes or months.
    AmbiguousUnit,
    /// The year is missing or abbreviated: `27-03-31` could be in 2027 or in 2031.
    IncompleteYear,
    NoSuchDay,
    NoSuchTime,
    NoSuchOffset,
    WrongWeekday,
    /// `CST` is in America and in China, and people write `CET` in summer too.
    NamedZone,
    OutOfRange,
}

impl fmt::Display for DateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ambiguous(earlier, later) => {
                let readings = format!("{} or {}", earlier.in_words(), later.in_words());
                return write!(f, "This date can mean {readings}. Write {earlier} or {later}.");
            }
            Self::Unreadable => "This is not a date. Write it like 2027-03-31 or 2027-03-31 17:00.",
            Self::AmbiguousUnit => "The unit m can mean minutes or months. Write it like 30 min or 6 months.",
            Self::IncompleteYear => "Write the year with four digits, as in 2027-03-31.",
            Self::NoSuchDay => "This day does not exist. Check the day and the month.",
            Self::NoSuchTime => "This time does not exist. Write it like 17:00 or 5pm.",
            Self::NoSuchOffset => "No time zone has this offset. Write it like +02:00 or -05:00.",
            Self::WrongWeekday => "This date is on another day of the week. Check both.",
            Self::NamedZone => {
                "Names of time zones can be ambiguous. Write UTC or an offset instead, such as +02:00."
            }
            Self::OutOfRange => "The date must be in the years 1970 to 9999.",
        })
    }
}

impl std::error::Error for DateError {}
