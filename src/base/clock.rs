//! The clocks of a machine, behind a trait so that a simulation can control them, and RFC 3339 times.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};

/// Milliseconds since 1970-01-01T00:00:00Z. The leader stamps each log entry with a time that never decreases
/// along the log. It is the only time that a state machine knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LogTime(pub u64);

/// The source of time of a node.
pub trait Clock: Send + Sync + 'static {
    /// The time now, by the wall clock. It is set by people and time servers, and may be wrong.
    fn now(&self) -> LogTime;

    /// The time since some moment before this process. It cannot be set, and continues while the machine sleeps.
    fn steady(&self) -> Duration {
        let now = clock_gettime(STEADY);
        let whole = Duration::from_secs(u64::try_from(now.tv_sec).unwrap_or_default());
        whole + Duration::from_nanos(u64::try_from(now.tv_nsec).unwrap_or_default())
    }
}

#[cfg(target_os = "linux")]
const STEADY: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const STEADY: ClockId = ClockId::Monotonic;

/// The clock of the operating system.
#[derive(Clone, Copy, Debug, Default)]
pub struct SystemClock;

impl Clock for SystemClock {
    #[expect(clippy::disallowed_methods, reason = "the one place that reads the system time")]
    fn now(&self) -> LogTime {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        LogTime(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
    }
}

impl<C: Clock + ?Sized> Clock for Arc<C> {
    fn now(&self) -> LogTime {
        (**self).now()
    }

    fn steady(&self) -> Duration {
        (**self).steady()
    }
}

/// `2026-11-23T14:33:00.123Z`: UTC, always with milliseconds, so that texts sort as times do.
pub fn rfc3339(time: LogTime) -> String {
    // RFC 3339 has no times after the year 9999; a later time is written as the last valid one.
    let at = UNIX_EPOCH + Duration::from_millis(time.0.min(LAST_MS));
    humantime::format_rfc3339_millis(at).to_string()
}

/// Reads an RFC 3339 time in any zone, with or without fractions. Digits below a millisecond are dropped.
pub fn parse_rfc3339(text: &str) -> Option<LogTime> {
    let (local, zone) = split_zone(text)?;
    moment(local, zone?)
}

/// Converts a local time to UTC. `east_minutes` is the offset of its zone east of Greenwich.
pub fn moment(local: &str, east_minutes: i16) -> Option<LogTime> {
    let local = local.to_ascii_uppercase();
    let at = humantime::parse_rfc3339_weak(&local).ok()?.duration_since(UNIX_EPOCH).ok()?;
    let shift = Duration::from_secs(60 * u64::from(east_minutes.unsigned_abs()));
    let at = if east_minutes < 0 { at.checked_add(shift)? } else { at.checked_sub(shift)? };
    // A later time than RFC 3339 can write becomes the last valid one.
    u64::try_from(at.as_millis()).ok().map(|ms| LogTime(ms.min(LAST_MS)))
}

/// Splits the zone (`Z`, `+hh:mm` or `+hhmm`) off and returns it in minutes east of Greenwich, if there is one. Only a
/// sign after the date counts, because a date contains `-` too.
pub fn split_zone(text: &str) -> Option<(&str, Option<i16>)> {
    if let Some(local) = text.strip_suffix(['Z', 'z']) {
        return Some((local, Some(0)));
    }
    let Some(at) = text.rfind(['+', '-']).filter(|at| *at > DATE_LENGTH) else { return Some((text, None)) };
    let (local, offset) = text.split_at(at);
    let (sign, digits) = if offset.starts_with('-') { (-1, offset) } else { (1, offset) };
    let digits = digits.get(1..)?;
    let (hours, minutes) = digits.split_once(':').or_else(|| digits.split_at_checked(2))?;
    if hours.len() != 2
        || minutes.len() != 2
        || !digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b':')
    {
        return None;
    }
    let (hours, minutes): (i16, i16) = (hours.parse().ok()?, minutes.parse().ok()?);
    (hours < 24 && minutes < 60).then_some((local, Some(sign * (hours * 60 + minutes))))
}

/// `2026-11-22`
pub const DATE_LENGTH: usize = 10;

/// 9999-12-31T23:59:59.999Z.
pub(crate) const LAST_MS: u64 = 253_402_300_799_999;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_go_to_text_and_back() {
        for (ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (1_795_617_180_123, "2026-11-25T14:33:00.123Z"),
            (LAST_MS, "9999-12-31T23:59:59.999Z"),
        ] {
            assert_eq!(rfc3339(LogTime(ms)), text);
            assert_eq!(parse_rfc3339(text), Some(LogTime(ms)));
        }
        assert_eq!(rfc3339(LogTime(u64::MAX)), "9999-12-31T23:59:59.999Z");
        assert_eq!(parse_rfc3339("1970-01-01T00:00:01Z"), Some(LogTime(1000)));
        for text in ["2026-11-25T15:33:00+01:00", "2026-11-25t09:03:00.0-05:30", "2026-11-25 14:33:00z"] {
            assert_eq!(parse_rfc3339(text), Some(LogTime(1_795_617_180_000)), "{text}");
        }
        let no_zone = "2026-11-25T14:33:00";
        for bad in ["", "1969-12-31T23:59:59Z", "1970-01-01", "1970-01-01T00:00:00+01:00", "now", no_zone] {
            assert_eq!(parse_rfc3339(bad), None, "{bad}");
        }
    }
}
