//! Formats counts, sizes and durations.

use std::time::Duration;

/// A number with separators.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// An amount of data.
pub(super) fn bytes(bytes: u64) -> String {
    const UNITS: [(&str, u64); 4] =
        [("TB", 1_000_000_000_000), ("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1_000)];
    let Some((name, unit)) = UNITS.into_iter().find(|(_, unit)| bytes >= *unit) else {
        return format!("{bytes} B");
    };
    let (whole, tenth) = (bytes / unit, bytes % unit * 10 / unit);
    let whole_only = format!("{} {name}", grouped(whole));
    if whole < 10 && tenth > 0 { format!("{whole}.{tenth} {name}") } else { whole_only }
}

/// A duration in the largest unit of which there are at least two: one unit would be too imprecise.
pub(super) fn span(span: Duration) -> String {
    for (unit, seconds) in [("days", 86_400), ("hours", 3_600), ("minutes", 60), ("seconds", 1)] {
        let many = span.as_secs() / seconds;
        if many >= 2 {
            return format!("{} {unit}", grouped(many));
        }
    }
    format!("{} ms", span.as_millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_short() {
        for (number, text) in [(0, "0"), (999, "999"), (1_000, "1,000"), (12_345_678, "12,345,678")] {
            assert_eq!(grouped(number), text);
        }
        for (number, text) in
            [(0, "0 B"), (999, "999 B"), (1_500, "1.5 kB"), (412_300_000, "412 MB"), (9_000_000_000, "9 GB")]
        {
            assert_eq!(bytes(number), text);
        }
        for (ms, text) in [(7, "7 ms"), (1_999, "1999 ms"), (90_000, "90 seconds"), (172_800_000, "2 days")] {
            assert_eq!(span(Duration::from_millis(ms)), text);
        }
    }
}
