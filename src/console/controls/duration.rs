//! Durations as people type them: `15 minutes`, `1h`, `900`.

const UNITS: [(&str, u64); 4] = [("day", 86_400), ("hour", 3_600), ("minute", 60), ("second", 1)];

/// The exact duration, in the largest unit that divides it.
pub(crate) fn format(seconds: u64) -> String {
    let (unit, length) =
        UNITS.into_iter().find(|(_, length)| seconds.is_multiple_of(*length)).unwrap_or(("second", 1));
    format!("{} {unit}{}", seconds / length, if seconds == length { "" } else { "s" })
}

/// The seconds in a whole number with a unit, which may be abbreviated. Without one, it is seconds.
pub(crate) fn parse(text: &str) -> Option<u64> {
    let text = text.trim().to_lowercase();
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let length = match unit.trim() {
        "" | "s" => 1,
        "ms" => return None,
        unit => {
            UNITS.into_iter().find(|(name, _)| name.starts_with(unit.strip_suffix('s').unwrap_or(unit)))?.1
        }
    };
    number.parse::<u64>().ok()?.checked_mul(length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_read_as_it_is_shown() {
        for (seconds, text) in
            [(90, "90 seconds"), (900, "15 minutes"), (3_600, "1 hour"), (604_800, "7 days")]
        {
            assert_eq!((format(seconds).as_str(), parse(text)), (text, Some(seconds)));
        }
        for text in ["900", "900s", "15m", " 15 Mins "] {
            assert_eq!(parse(text), Some(900), "{text}");
        }
        for text in ["", "soon", "-1", "1.5 hours", "2 months", "900 ms", "99999999999999999 days"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
