//! Durations such as `8h`, for the fields of the API that count seconds.

use std::time::Duration;

use serde_json::Value;

const UNITS: [(u64, &str); 4] = [(86_400, "d"), (3_600, "h"), (60, "m"), (1, "s")];

pub(super) fn parse_seconds(text: &str) -> Result<u64, &'static str> {
    // `humantime` reads `30M` as months, which would be a surprising length for a grant.
    let duration = crate::date::parse_duration(&text.trim().to_lowercase());
    duration.as_ref().map(Duration::as_secs).map_err(|_| "expected a duration such as 30m, 8h or 7d")
}

/// A field in the largest unit that divides it; empty if it is missing.
pub(super) fn format_seconds(resource: &Value, field: &str) -> String {
    let Some(seconds) = resource.get(field).and_then(Value::as_u64) else { return String::new() };
    let unit = UNITS.into_iter().find(|(length, _)| seconds.is_multiple_of(*length));
    unit.map_or_default(|(length, name)| format!("{}{name}", seconds / length))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_duration_needs_a_unit_and_is_shown_in_one() {
        for (given, shown) in
            [("8h", "8h"), (" 1h 30m ", "90m"), ("30M", "30m"), ("2 weeks", "14d"), ("301s", "301s")]
        {
            assert_eq!(format_seconds(&json!({"s": parse_seconds(given).unwrap()}), "s"), shown);
        }
        for bad in ["", "8", "-1h", "never", "99999999999999999999d"] {
            assert!(parse_seconds(bad).is_err(), "{bad}");
        }
    }
}
