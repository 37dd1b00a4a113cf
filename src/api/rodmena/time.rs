//! Times in the format of this API's clients: ISO 8601, in UTC if there is no time zone.

use crate::clock::{DATE_LENGTH, moment, split_zone};
use crate::domain::Timestamp;

/// `2026-11-22T03:55:33.734000`: UTC without a time zone.
pub fn naive(at: Timestamp) -> String {
    let mut text = crate::reply::time(at);
    text.truncate(text.len().saturating_sub(1));
    text.push_str("000");
    text
}

/// Reads a date, or a date with a time and an optional zone. Digits below a millisecond are cut.
pub fn parse(text: &str) -> Option<Timestamp> {
    let (local, zone) = split_zone(text.trim())?;
    let local = if local.len() == DATE_LENGTH { format!("{local}T00:00:00") } else { local.to_owned() };
    moment(&local, zone.unwrap_or_default()).map(|at| Timestamp(at.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_written_with_microseconds_and_no_zone() {
        assert_eq!(naive(Timestamp(1_795_617_180_123)), "2026-11-25T14:33:00.123000");
        assert_eq!(naive(Timestamp(0)), "1970-01-01T00:00:00.000000");
        assert_eq!(parse(&naive(Timestamp(1_795_617_180_123))), Some(Timestamp(1_795_617_180_123)));
    }

    #[test]
    fn every_spelling_of_a_moment_is_read() {
        let at = Timestamp(1_795_617_180_000);
        for text in [
            "2026-11-25T14:33:00",
            "2026-11-25 14:33:00",
            "2026-11-25T14:33:00Z",
            "2026-11-25T14:33:00z",
            " 2026-11-25T14:33:00.000000+00:00 ",
            "2026-11-25T14:33:00-00:00",
            "2026-11-25T16:03:00+01:30",
            "2026-11-25T16:03:00+0130",
            "2026-11-25T09:33:00-05:00",
        ] {
            assert_eq!(parse(text), Some(at), "{text}");
        }
        assert_eq!(parse("2026-11-25"), Some(Timestamp(1_795_564_800_000)));
        assert_eq!(parse("2026-11-25T14:33:00.123456"), Some(Timestamp(1_795_617_180_123)));
        for bad in [
            "",
            "Z",
            "now",
            "2026",
            "2026-13-01",
            "2026-11-25T25:00:00",
            "2026-11-25T14:33:00+1:30",
            "2026-11-25T14:33:00+24:00",
            "2026-11-25T14:33:00+01:60",
            "2026-11-25T14:33:00+é0",
            "1969-12-31T23:59:59",
            "1970-01-01T00:00:00+00:01",
            "1795617180",
        ] {
            assert_eq!(parse(bad), None, "{bad}");
        }
    }
}
