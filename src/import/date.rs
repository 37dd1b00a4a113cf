//! Reads the times that databases, directories and spreadsheets write. A time without a zone is UTC.

use conclave_base::date::calendar::{self, DAY_MS, Date, TimeOfDay, parse_milliseconds};

/// Milliseconds since 1970, for a text that can mean only one time.
pub(crate) fn parse(text: &str) -> Option<u64> {
    range(text).filter(|(earliest, latest)| earliest == latest).map(|(time, _)| time)
}

/// The earliest and the latest time that a text can mean. They differ for dates such as `01/02/2026`.
pub(crate) fn range(text: &str) -> Option<(u64, u64)> {
    let text = text.trim();
    if text.len() > 64 {
        return None;
    }
    if let Some(time) = number(text) {
        return Some((time, time));
    }

    let (date, clock) = calendar::split_time(text);
    let date = if clock.is_empty() { date } else { date.trim_end_matches(['T', 't', ' ', ',']) };
    let clock = clock_ms(clock)?;

    let times = Date::parse(date)?.map(|day| u64::try_from(day.number()? * DAY_MS + clock).ok());
    times.into_iter().flatten().min().zip(times.into_iter().flatten().max())
}

/// Seconds or milliseconds since 1970, a spreadsheet's days since 1900, or LDAP's `20260102030000.0Z`.
fn number(text: &str) -> Option<u64> {
    let (whole, fraction) =
        text.trim_end_matches('Z').split_once('.').unwrap_or((text.trim_end_matches('Z'), ""));
    if !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let part = |from: usize, to: usize| whole.get(from..to)?.parse::<i64>().ok();
    let day = || Date { year: part(0, 4)?, month: part(4, 6)?, day: part(6, 8)? }.number();
    let time = match whole.len() {
        5 => {
            let thousandths =
                (whole.parse::<i64>().ok()? - DAYS_1900_TO_1970) * 1000 + parse_milliseconds(fraction)?;
            thousandths * (DAY_MS / 1000)
        }
        8 => day()? * DAY_MS,
        9 | 10 => whole.parse::<i64>().ok()? * 1000 + parse_milliseconds(fraction)?,
        12 | 13 => whole.parse().ok()?,
        14 => {
            let seconds = (part(8, 10)? * 60 + part(10, 12)?) * 60 + part(12, 14)?;
            day()? * DAY_MS + seconds * 1000
        }
        _ => return None,
    };
    u64::try_from(time).ok()
}

/// Milliseconds since midnight in UTC.
fn clock_ms(text: &str) -> Option<i64> {
    if text.is_empty() {
        return Some(0);
    }
    let end = text.find(|c: char| !c.is_ascii_digit() && !":.,".contains(c)).unwrap_or(text.len());
    let (clock, zone) = text.split_at_checked(end)?;
    let time = TimeOfDay::parse(clock)?;
    let (time, offset) = match zone.trim().to_ascii_uppercase().as_str() {
        "AM" => (time.with_meridiem(false), 0),
        "PM" => (time.with_meridiem(true), 0),
        "" | "Z" | "UTC" | "GMT" => (time, 0),
        zone => (time, calendar::parse_offset(zone)?),
    };
    (time.hour < 24).then_some(time.as_ms() - offset * 60_000)
}

/// As spreadsheets count them.
const DAYS_1900_TO_1970: i64 = 25_569;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_programs_write_them() {
        for text in [
            "2026-01-02T03:00:00Z",
            "2026-01-02 03:00:00.000000+00",
            "2026-01-02T04:30:00+01:30",
            "2026-01-01 22:00:00 -0500",
            "2026-01-02 03:00:00 UTC",
            "2026/01/02 3:00 AM",
            "02.01.2026 03:00",
            "2-Jan-26 03:00",
            "January 2, 2026 3:00",
            "20260102030000.0Z",
            "46024.125",
            "1767322800",
            "1767322800000",
        ] {
            assert_eq!(parse(text), Some(1_767_322_800_000), "{text}");
        }
        assert_eq!(parse("1767322800.412"), Some(1_767_322_800_412));
        assert_eq!(parse("13/01/2026"), parse("01/13/2026"));
        assert_eq!(range("01/02/2026"), parse("2026-01-02").zip(parse("2026-02-01")));
        for text in ["", "01/02/2026", "2026-02-30", "0000-00-00 00:00:00", "2026-01-02 25:00", "soon", "7"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
