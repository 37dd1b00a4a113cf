//! Reads how long a server asks its client to wait.

use std::time::{Duration, UNIX_EPOCH};

use hyper::HeaderMap;

use crate::clock::{Clock, SystemClock};

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
/// A smaller `x-ratelimit-reset` is a number of seconds to wait.
const MIN_UNIX_TIME: u64 = 1_000_000_000;
/// For an exhausted limit without the time of its reset.
const DEFAULT_SECONDS: u64 = 60;

/// From `Retry-After` (RFC 9110, section 10.2.3), or from the headers of an exhausted rate limit, as GitHub sends them.
pub(super) fn read_delay(status: u16, headers: &HeaderMap) -> Option<Duration> {
    let text =
        |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().trim();
    // The server's own clock counts, if it shows it.
    let until =
        |at: u64| at.saturating_sub(parse_date(text("date")).unwrap_or_else(|| SystemClock.now().0 / 1_000));

    let requested = text("retry-after");
    if let Some(seconds) = requested.parse::<u64>().ok().or_else(|| parse_date(requested).map(until)) {
        return Some(Duration::from_secs(seconds));
    }
    if !matches!(status, 403 | 429) || text("x-ratelimit-remaining") != "0" {
        return None;
    }

    let reset: u64 = text("x-ratelimit-reset").parse().unwrap_or(DEFAULT_SECONDS);
    Some(Duration::from_secs(if reset < MIN_UNIX_TIME { reset } else { until(reset) }))
}

/// The Unix time of an HTTP date in any of its three formats.
fn parse_date(text: &str) -> Option<u64> {
    let words: Vec<&str> = text.split([' ', '-']).filter(|word| !word.is_empty()).collect();
    let ([_, day, month, year, time, "GMT"] | [_, month, day, time, year]) = words.as_slice() else {
        return None;
    };
    let month = MONTHS.iter().position(|name| name == month)? + 1;
    let century = if year.len() == 2 { "20" } else { "" };

    let at = humantime::parse_rfc3339(&format!("{century}{year}-{month:02}-{day:0>2}T{time}Z")).ok()?;
    Some(at.duration_since(UNIX_EPOCH).ok()?.as_secs())
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    #[test]
    fn a_delay_is_read_in_every_form() {
        for (status, name, value, seconds) in [
            (429, "retry-after", "7", Some(7)),
            (503, "retry-after", "Sun, 09 Sep 2001 01:47:00 GMT", Some(20)),
            (503, "retry-after", "Sunday, 09-Sep-01 01:47:00 GMT", Some(20)),
            (503, "retry-after", "Sun Sep  9 01:00:00 2001", Some(0)),
            (503, "retry-after", "soon", None),
            (403, "x-ratelimit-reset", "1000000030", Some(30)),
            (404, "x-ratelimit-reset", "1000000030", None),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("date", HeaderValue::from_static("Sun, 09 Sep 2001 01:46:40 GMT"));
            headers.insert("x-ratelimit-remaining", HeaderValue::from_static("0"));
            headers.insert(name, HeaderValue::from_static(value));
            assert_eq!(read_delay(status, &headers), seconds.map(Duration::from_secs), "{value}");
        }
    }
}
