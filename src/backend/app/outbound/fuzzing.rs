//! The fuzz check for the headers with which a server asks its client to wait.

use std::time::Duration;

use hyper::HeaderMap;
use hyper::header::HeaderValue;

use super::retry_after::read_delay;

/// Each line is the value of one header.
pub(crate) fn check_delay(text: &str) {
    let names = ["retry-after", "date", "x-ratelimit-remaining", "x-ratelimit-reset"];
    let mut headers = HeaderMap::new();
    for (name, line) in names.into_iter().zip(text.split('\n')) {
        let Ok(value) = HeaderValue::from_bytes(line.as_bytes()) else { return };
        headers.insert(name, value);
    }

    let delay = read_delay(429, &headers);
    let requested = text.split('\n').next().unwrap_or_default();
    if let Ok(seconds) = requested.parse::<u64>() {
        assert_eq!(delay, Some(Duration::from_secs(seconds)));
    } else if requested.contains(':')
        && let Some(date) = headers.get("retry-after").cloned()
    {
        headers.insert("date", date);
        let delay = read_delay(503, &headers).unwrap_or_default();
        assert!(delay.is_zero(), "the server's own time is in its future: {requested}");
    }
}
