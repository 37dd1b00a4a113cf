//! Reads dates as people type them: `2027-03-31`, `31.03.2027 17:00`, `Mar 31, 2027 5pm UTC`, `in 2 weeks`.
//!
//! These dates end somebody's access, so a text with two meanings is an error, never a guess.

pub mod calendar;
mod error;
#[cfg(test)]
mod tests;

use std::time::Duration;

use calendar::{DAY_MS, Date, MONTHS, SEPARATORS, TimeOfDay, find_name};
pub use error::DateError;

use crate::clock::LAST_MS;

/// Milliseconds since 1970 of an absolute date. A day without a time means its last second.
///
/// `zone` gets a local time in milliseconds, and returns its offset in seconds east of Greenwich. It is called only
/// if the text has no zone.
pub fn parse_end(text: &str, zone: &dyn Fn(i64) -> i32) -> Result<u64, DateError> {
    parse_date(&normalize(text)?, None, zone)
}

/// Like [`parse_end`], but also accepts `today`, `tomorrow 17:00`, and durations such as `30d` or `in 2 weeks`.
/// Months and years are those of the calendar, and last until the end of their last day.
pub fn parse_end_from(text: &str, now_ms: u64, zone: &dyn Fn(i64) -> i32) -> Result<u64, DateError> {
    let text = normalize(text)?;
    let now_ms = i64::try_from(now_ms.min(LAST_MS)).unwrap_or_default();

    let duration = text.strip_prefix("in ").or_else(|| text.strip_prefix('+')).unwrap_or(&text);

    if let Some(months) = parse_months(duration)? {
        let today = Date::of_number(find_today(now_ms, &|local_ms| i64::from(zone(local_ms)) * 1000));
        let last = today.and_then(|today| today.plus_months(months)).ok_or(DateError::OutOfRange)?;
        return parse_date(&last.to_string(), None, zone);
    }
    match parse_seconds(duration) {
        Some(seconds) => check_range((now_ms / 1000).saturating_add(seconds).saturating_mul(1000)),
        None => parse_date(&text, Some(now_ms), zone),
    }
}

/// Reads a duration such as `1h 30m`. Use it instead of `humantime`, which can panic when the sum of the terms overflows.
pub fn parse_duration(text: &str) -> Result<Duration, humantime::DurationError> {
    text.as_bytes()
        .chunk_by(|left, right| !left.is_ascii_alphabetic() || right.is_ascii_alphabetic())
        .filter_map(|term| humantime::parse_duration(std::str::from_utf8(term).ok()?).ok())
        .try_fold(Duration::ZERO, Duration::checked_add)
        .ok_or(humantime::DurationError::NumberOverflow)?;

    humantime::parse_duration(text)
}

/// The local day, in days since 1970. The offset depends on the local time, so the first call only estimates that.
fn find_today(now_ms: i64, offset_at: &dyn Fn(i64) -> i64) -> i64 {
    (now_ms + offset_at(now_ms + offset_at(now_ms))).div_euclid(DAY_MS)
}

fn parse_date(text: &str, now_ms: Option<i64>, zone: &dyn Fn(i64) -> i32) -> Result<u64, DateError> {
    let (local, offset_ms) = split_zone(text)?;
    let (day, time_ms) = split_time(local)?;
    let offset_at = |local_ms: i64| offset_ms.unwrap_or_else(|| i64::from(zone(local_ms)) * 1000);

    let words: Vec<&str> = day.split([' ', ',']).filter(|word| !FILLERS.contains(word)).collect();
    let day = match (words.as_slice(), now_ms) {
        (["today"], Some(now_ms)) => find_today(now_ms, &offset_at),
        (["tomorrow"], Some(now_ms)) => find_today(now_ms, &offset_at) + 1,
        _ => parse_day(&words)?,
    };

    let local_ms = day * DAY_MS + time_ms;
    check_range(local_ms - offset_at(local_ms))
}

/// Lower-case ASCII with single spaces. Pasted dates bring typographic spaces and dashes, and marks of direction.
fn normalize(text: &str) -> Result<String, DateError> {
    if text.len() > MAX_BYTES {
        return Err(DateError::Unreadable);
    }

    let visible = text.chars().filter(|c| !is_invisible(*c));
    let ascii = visible.map(to_ascii).collect::<Option<String>>().ok_or(DateError::Unreadable)?;
    let mut text = ascii.split_whitespace().collect::<Vec<_>>().join(" ");
    // `6M` is months, whereas `6m` is ambiguous.
    if text.strip_suffix('M').is_some_and(|rest| rest.trim_end().ends_with(|c: char| c.is_ascii_digit())) {
        text.push_str("onths");
    }
    Ok(text.to_ascii_lowercase().replace("a.m.", "am").replace("p.m.", "pm"))
}

fn is_invisible(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

fn to_ascii(c: char) -> Option<char> {
    let code = u32::from(c);
    match c {
        '!'..='~' => Some(c),
        '\u{2010}'..='\u{2015}' | '\u{2212}' => Some('-'),
        // Full-width forms, from East Asian keyboards.
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(code - 0xfee0),
        _ if c.is_whitespace() => Some(' '),
        _ => ZEROS.iter().find_map(|zero| char::from_digit(code.checked_sub(u32::from(*zero))?, 10)),
    }
}

/// The months in `3 months` or `1y`; `None` for any other text.
fn parse_months(text: &str) -> Result<Option<i64>, DateError> {
    let unit = text.trim_start_matches(|c: char| c.is_ascii_digit());
    let Some(count) = text.strip_suffix(unit).and_then(|count| count.parse::<i64>().ok()) else {
        return Ok(None);
    };

    match unit.trim_start() {
        "m" => Err(DateError::AmbiguousUnit),
        "mo" | "month" | "months" => Ok(Some(count)),
        "y" | "yr" | "yrs" | "year" | "years" => Ok(Some(count.saturating_mul(12))),
        _ => Ok(None),
    }
}

/// The length of a duration, in the units that settings have.
fn parse_seconds(text: &str) -> Option<i64> {
    if is_number(text) || text.split(|c: char| !c.is_ascii_digit()).any(|number| number.len() > 9) {
        return None;
    }
    i64::try_from(parse_duration(text).ok()?.as_secs()).ok()
}

/// Splits off `Z`, `UTC`, `+02:00` or `UTC+2`, and returns the offset in milliseconds.
fn split_zone(text: &str) -> Result<(&str, Option<i64>), DateError> {
    let signed = text.rfind(['+', '-']).and_then(|at| text.split_at_checked(at));
    // A hyphen inside the day is no sign.
    let signed = signed.filter(|(before, offset)| {
        offset.starts_with('+')
            || before.contains(':')
            || [" ", "am", "pm", "utc", "gmt"].iter().any(|end| before.ends_with(end))
    });
    let (rest, offset_ms) = match signed {
        Some((before, offset)) => (before.trim_end(), Some(parse_offset_ms(offset)?)),
        None => (text, None),
    };

    if let Some(local) = ["utc", "gmt", "z"].iter().find_map(|name| rest.strip_suffix(name)) {
        return Ok((local.trim_end(), offset_ms.or(Some(0))));
    }
    if rest.rsplit_once(' ').is_some_and(|(_, word)| is_zone_name(word)) {
        return Err(DateError::NamedZone);
    }
    Ok((rest, offset_ms))
}

fn parse_offset_ms(text: &str) -> Result<i64, DateError> {
    let digits = text.get(1..).unwrap_or_default();
    let split = digits.split_once(':').or_else(|| digits.split_at_checked(2).filter(|_| digits.len() == 4));
    let (hours, minutes) = split.unwrap_or((digits, "00"));
    if !is_number(hours) || !is_number(minutes) {
        return Err(DateError::Unreadable);
    }

    let is_well_formed = hours.len() <= 2 && minutes.len() == 2 && minutes < "60";
    let offset = calendar::parse_offset(text).filter(|offset| is_well_formed && offset.abs() <= 14 * 60);
    Ok(offset.ok_or(DateError::NoSuchOffset)? * 60_000)
}

/// `cest`, `pt` or `europe/berlin`.
fn is_zone_name(word: &str) -> bool {
    let word = word.trim_matches(['(', ')']);
    let is_abbreviation = (2..=5).contains(&word.len()) && (word.ends_with('t') || word == "msk");
    (is_abbreviation || word.contains('/'))
        && word.chars().all(|c| c.is_ascii_alphabetic() || "/_".contains(c))
        && find_name(&MONTHS, word).or_else(|| find_name(&WEEKDAYS, word)).is_none()
        && !FILLERS.contains(&word)
}

/// Splits off `17:00` or `5pm`, and returns the milliseconds since midnight.
fn split_time(text: &str) -> Result<(&str, i64), DateError> {
    let meridiem = text.strip_suffix("am").or_else(|| text.strip_suffix("pm")).map(str::trim_end);
    let (day, clock) = match (calendar::split_time(meridiem.unwrap_or(text)), meridiem) {
        ((day, ""), None) => return Ok((day, DAY_MS - 1000)),
        ((whole, ""), Some(_)) => {
            let day = whole.trim_end_matches(|c: char| c.is_ascii_digit());
            (day, format!("{}:00", whole.get(day.len()..).unwrap_or_default()))
        }
        ((day, clock), _) => (day, clock.to_owned()),
    };
    // After a hyphen, `05:00` could be an offset as well.
    if !day.ends_with([' ', ',', 't']) || !is_clock(&clock) {
        return Err(DateError::Unreadable);
    }

    let time = TimeOfDay::parse(&clock).filter(|time| time.minute < 60 && time.second < 60);
    let time = time.ok_or(DateError::NoSuchTime)?;
    let time_ms = match meridiem {
        Some(_) if (1..=12).contains(&time.hour) => time.with_meridiem(text.ends_with("pm")).as_ms(),
        // `24:00` is the end of the day.
        None if time.as_ms() <= DAY_MS => time.as_ms(),
        _ => return Err(DateError::NoSuchTime),
    };
    Ok((day.strip_suffix('t').unwrap_or(day), time_ms))
}

/// Whether the text has the form of `5:00`, `17:00:30` or `17:00:30.25`.
fn is_clock(text: &str) -> bool {
    let (whole, fraction) = text.split_once(['.', ',']).map_or((text, None), |(a, b)| (a, Some(b)));
    let lengths: Vec<usize> = whole.split(':').map(str::len).collect();
    let has_form = match fraction {
        Some(fraction) => is_number(fraction) && matches!(lengths.as_slice(), [1 | 2, 2, 2]),
        None => matches!(lengths.as_slice(), [1 | 2, 2] | [1 | 2, 2, 2]),
    };
    has_form && whole.split(':').all(is_number)
}

/// Days since 1970.
fn parse_day(words: &[&str]) -> Result<i64, DateError> {
    let weekday_of = |word: &str| find_name(&WEEKDAYS, word.trim_end_matches('.'));
    let weekdays: Vec<i64> = words.iter().copied().filter_map(weekday_of).collect();
    let others: Vec<&str> = words.iter().copied().filter(|word| weekday_of(word).is_none()).collect();

    let mut readings = read_day(&others.join(" "))?.to_vec();
    if readings.iter().any(|day| day.year < 1970) {
        return Err(DateError::OutOfRange);
    }
    readings.sort_unstable();
    readings.dedup();

    let mut days: Vec<(Date, i64)> =
        readings.into_iter().filter_map(|day| Some((day, day.number()?))).collect();
    if days.is_empty() {
        return Err(DateError::NoSuchDay);
    }
    // 1 January 1970 was a Thursday.
    days.retain(|(_, number)| weekdays.iter().all(|weekday| *weekday == (number + 3) % 7 + 1));
    match days.as_slice() {
        [] => Err(DateError::WrongWeekday),
        [(_, number)] => Ok(*number),
        [(earlier, _), (later, _), ..] => Err(DateError::Ambiguous(*earlier, *later)),
    }
}

/// The calendar's readings of a text, without what it would guess: a century, or a month from three letters of a word.
fn read_day(text: &str) -> Result<[Date; 2], DateError> {
    let mut parts: Vec<&str> =
        text.split(SEPARATORS).filter(|part| !part.is_empty()).map(strip_ordinal).collect();
    let is_year = |part: &str| is_number(part) && part.len() == 4;
    if !(2..=3).contains(&parts.len())
        || !parts.iter().all(|part| is_number(part) || find_name(&MONTHS, part).is_some())
    {
        return Err(DateError::Unreadable);
    }
    if !parts.iter().any(|part| is_year(part)) {
        return Err(DateError::IncompleteYear);
    }

    match parts.as_slice() {
        [_, _, year] if is_year(year) => {}
        [year, month, _] if is_year(year) && is_number(month) => {}
        [year, _, day] if is_year(year) && is_number(day) => parts.reverse(),
        _ => return Err(DateError::Unreadable),
    }
    // Dots say that the day comes first, but not the full stop after `1/2/2027`.
    let is_dotted = text.trim_end_matches('.').contains('.') && !text.contains(['/', '-']);
    Date::parse(&parts.join(if is_dotted { "." } else { "/" })).ok_or(DateError::Unreadable)
}

/// `31` for `31st`.
fn strip_ordinal(word: &str) -> &str {
    let number = ["st", "nd", "rd", "th"].iter().find_map(|suffix| word.strip_suffix(suffix));
    number.filter(|number| is_number(number) && number.len() <= 2).unwrap_or(word)
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn check_range(ms: i64) -> Result<u64, DateError> {
    u64::try_from(ms).ok().filter(|ms| *ms <= LAST_MS).ok_or(DateError::OutOfRange)
}

const MAX_BYTES: usize = 200;

const FILLERS: [&str; 5] = ["", "at", "of", "on", "the"];

const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// Zero in Arabic, Persian, Devanagari, Bengali and Thai. The other digits follow it.
const ZEROS: [char; 5] = ['\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{e50}'];
