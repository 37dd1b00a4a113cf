//! Reads the value of `--to`.

use crate::app::backups::target::Goal;
use crate::clock::{DATE_LENGTH, LogTime, moment, split_zone};

pub(super) fn parse(text: &str, now: LogTime) -> Result<Goal, &'static str> {
    let text = text.trim();
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().map(Goal::Revision).map_err(|_| UNREADABLE);
    }

    let time = match text.strip_suffix("ago") {
        Some(duration) => subtract(now, duration.trim_end()).ok_or(UNREADABLE),
        None => parse_time(text),
    };
    time.map(Goal::Time)
}

fn subtract(now: LogTime, duration: &str) -> Option<LogTime> {
    let duration = crate::date::parse_duration(duration).ok()?;
    now.0.checked_sub(u64::try_from(duration.as_millis()).ok()?).map(LogTime)
}

/// The zone is never guessed: that of a rescue machine is rarely the operator's.
fn parse_time(text: &str) -> Result<LogTime, &'static str> {
    let mut text = text.to_ascii_uppercase().replace("UTC", "Z");
    // PostgreSQL omits the minutes of an offset.
    if text.rfind(['+', '-']).is_some_and(|at| at > DATE_LENGTH && text.len() - at == "+09".len()) {
        text.push_str(":00");
    }

    let (local, zone) =
        split_zone(&text).filter(|(local, _)| !local.contains(['Z', '+'])).ok_or(UNREADABLE)?;
    let seconds = if local.matches(':').count() == 1 { ":00" } else { "" };

    let time = moment(&format!("{}{seconds}", local.trim_end()), zone.unwrap_or(0)).ok_or(UNREADABLE)?;
    zone.map(|_| time).ok_or(NO_ZONE)
}

const UNREADABLE: &str =
    "use a revision, a time such as `2026-03-02 09:14Z` or `2026-03-02T10:14:30+01:00`, or `10m ago`";
const NO_ZONE: &str = "the time has no zone: add `Z` for UTC, or an offset such as `+01:00`";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::{parse_rfc3339, rfc3339};

    fn read(text: &str) -> Result<Goal, &'static str> {
        parse(text, parse_rfc3339("2026-03-02T09:24:00Z").unwrap())
    }

    #[test]
    fn times_are_read_as_people_type_them() {
        for text in [
            "2026-03-02T09:14:00.000Z",
            " 2026-03-02 09:14z ",
            "2026-03-02 09:14 UTC",
            "2026-03-02T10:14+01:00",
            "2026-03-02 03:44:00 -0530",
            "2026-03-02 18:14:00+09",
            "2026-03-02 04:14-05",
            "2026-03-02 09:14:00.00045+00",
            "10m ago",
            "10 minutes ago",
        ] {
            let Ok(Goal::Time(time)) = read(text) else { panic!("{text}") };
            assert_eq!(rfc3339(time), "2026-03-02T09:14:00.000Z", "{text}");
        }
        assert!(matches!(read("48211"), Ok(Goal::Revision(48_211))));
    }

    #[test]
    fn nothing_is_guessed() {
        for text in ["2026-03-02 09:14", "2026-03-02T09:14:00"] {
            assert_eq!(read(text).err(), Some(NO_ZONE), "{text}");
        }
        for text in [
            "",
            "+5",
            "10m",
            "ago",
            "100y ago",
            "09:14Z",
            "2026-03-02",
            "2026-02-30 09:14Z",
            "2026-03-02 09:14 CET",
        ] {
            assert_eq!(read(text).err(), Some(UNREADABLE), "{text}");
        }
    }
}
