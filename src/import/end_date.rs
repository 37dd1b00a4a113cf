//! End dates, as all formats share them. A date that cannot be read never means "no end".

use std::collections::BTreeMap;

use conclave_base::date::calendar::DAY_MS;

use crate::output::Output;
use crate::{Error, User, date, export, text};

/// When a user and the user's memberships end, in milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EndDates {
    pub user: Option<u64>,
    /// By the name of the group.
    pub groups: BTreeMap<String, u64>,
    /// Whether a missing date of the user means "never". Otherwise an update leaves the date as it is.
    pub states_user: bool,
    /// The same for memberships.
    pub states_groups: bool,
}

/// What a value says about the end of a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Never,
    At(u64),
    /// The earlier and the later reading of a date such as `01/02/2036`.
    Either(u64, u64),
}

impl EndDates {
    /// Whether the user's own date has passed. `now` is in seconds since 1970.
    pub fn has_passed(&self, now: u64) -> bool {
        self.user.is_some_and(|end| end / 1000 <= now)
    }

    /// Of all dates and readings, the earliest counts.
    pub(crate) fn add(&mut self, end: End) {
        self.states_user = true;
        if let End::At(time) | End::Either(time, _) = end {
            self.user = Some(self.user.map_or(time, |other| other.min(time)));
        }
    }

    /// The dates of the memberships in RFC 3339.
    pub(crate) fn write_groups(&self) -> BTreeMap<String, String> {
        self.groups.iter().map(|(name, end)| (name.clone(), export::time(*end))).collect()
    }

    /// The reverse of [`Self::write_groups`].
    pub(crate) fn read_groups(texts: BTreeMap<String, String>) -> Option<BTreeMap<String, u64>> {
        texts.into_iter().map(|(name, end)| Some((name, date::parse(&end)?))).collect()
    }
}

impl End {
    /// A time, the beginning of a day, or a word for "never".
    pub(crate) fn parse(value: &str) -> Option<Self> {
        let is_word = value.chars().all(|letter| !letter.is_ascii_digit()) && !value.starts_with('-');
        if ["0", LAST_SPREADSHEET_DAY].contains(&value)
            || (is_word && NEVER.contains(&text::fold(value).as_str()))
        {
            return Some(Self::Never);
        }

        // A spreadsheet rounds the times of Active Directory to `1.37E+17`.
        let rounded = value.replace(',', ".").parse::<f64>().ok().filter(|ticks| *ticks >= 1e17);
        if let Some(ticks) = rounded {
            return Self::parse_ticks(value).or_else(|| Self::parse_ticks(&format!("{ticks:.0}")));
        }

        let (earliest, latest) = date::range(value)?;
        Some(if earliest == latest { Self::from_ms(earliest) } else { Self::Either(earliest, latest) })
    }

    /// As people write it, and as the API reads it: a day without a time is the last day with access.
    pub(crate) fn parse_last_day(value: &str) -> Option<Self> {
        let day = DAY_MS.unsigned_abs();
        let is_timestamp = value.bytes().take_while(u8::is_ascii_digit).count() > 8;
        let has_time = is_timestamp || value.contains(':');
        let extend = |time: u64| if has_time || !time.is_multiple_of(day) { time } else { time + day - 1000 };

        match Self::parse(value) {
            Some(Self::Never) => Some(Self::Never),
            Some(Self::At(time)) => Some(Self::At(extend(time))),
            Some(Self::Either(earlier, later)) => Some(Self::Either(extend(earlier), extend(later))),
            None => conclave_base::date::parse_end(value, &|_| 0).ok().map(Self::At),
        }
    }

    /// Active Directory counts in 100 ns since 1601; 0 and -1 are never.
    pub(crate) fn parse_ticks(value: &str) -> Option<Self> {
        let ticks = u64::try_from(value.parse::<i128>().ok()?.max(0)).ok()?;
        Some(if ticks == 0 {
            Self::Never
        } else {
            Self::from_ms((ticks / 10_000).saturating_sub(MS_1601_TO_1970))
        })
    }

    /// `shadow` counts in days since 1970; nothing and -1 are never.
    pub(crate) fn parse_days(value: &str) -> Option<Self> {
        if ["", "-1"].contains(&value) {
            return Some(Self::Never);
        }
        Some(Self::from_ms(value.parse::<u64>().ok()?.saturating_mul(DAY_MS.unsigned_abs())))
    }

    /// HR systems write the year 9999 for "never".
    const fn from_ms(time: u64) -> Self {
        if time < YEAR_9999_MS { Self::At(time) } else { Self::Never }
    }
}

impl Output<'_> {
    /// `end` is `None` if the value of `field` cannot be read.
    pub(crate) fn set_end_date(
        &mut self,
        user: &mut User,
        field: &str,
        end: Option<End>,
    ) -> Result<(), Error> {
        if let Some(end @ (End::Never | End::At(_))) = end {
            user.end_dates.add(end);
            return Ok(());
        }

        user.is_disabled = true;
        user.unstated.status = false;
        let detail =
            format!("The value of {field} cannot be read, so the user is disabled. Correct or remove it.");
        self.warn(user.position, "status_unknown", user.login(), detail)
    }
}

/// Folded.
const NEVER: [&str; 13] = [
    "never",
    "none",
    "permanent",
    "indefinite",
    "infinity",
    "ongoing",
    "present",
    "unlimited",
    "openended",
    "unbefristet",
    "nie",
    "jamais",
    "nunca",
];
/// 31 December 9999.
const LAST_SPREADSHEET_DAY: &str = "2958465";
const YEAR_9999_MS: u64 = 253_370_764_800_000;
const MS_1601_TO_1970: u64 = 11_644_473_600_000;
