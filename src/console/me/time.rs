//! Times in the language of the page.

use std::fmt;

use crate::api::openid::texts::{Texts, fill};
use crate::api::reply;
use crate::domain::Timestamp;

/// A time in the past: relative within a day, else the date, which the script formats for the browser's time zone.
/// The units are abbreviated, so that no language needs plural forms.
pub(super) struct When {
    text: String,
    exact: String,
}

impl When {
    pub(super) fn new(t: &Texts, at: Timestamp, now: Timestamp) -> Self {
        let ago = |text, count: u64| fill(text, &[("count", &count.to_string())]);
        let text = match now.seconds().saturating_sub(at.seconds()) / 60 {
            0 => t.just_now.to_owned(),
            minutes @ 1..60 => ago(t.minutes_ago, minutes),
            minutes @ 60..1_440 => ago(t.hours_ago, minutes / 60),
            _ => date(at),
        };
        Self { text, exact: reply::time(at) }
    }

    pub(super) fn exact(&self) -> &str {
        &self.exact
    }

    /// The exact time without its seconds.
    pub(super) fn minute(&self) -> &str {
        self.exact.rsplit_once(':').map_or(self.exact.as_str(), |(minute, _)| minute)
    }
}

impl fmt::Display for When {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The date in UTC, as `2030-01-31`.
pub(super) fn date(at: Timestamp) -> String {
    reply::time(at).chars().take(10).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::openid::texts::choose;

    #[test]
    fn times_are_relative_within_a_day() {
        let (german, now) = (choose(&[Some("de")]), Timestamp(1_800_000_000_000));
        for (seconds_ago, text) in [
            (-5, "gerade eben"),
            (59, "gerade eben"),
            (60, "vor 1 Min."),
            (86_399, "vor 23 Std."),
            (86_400, "2027-01-14"),
        ] {
            let at = Timestamp(now.0.checked_add_signed(-seconds_ago * 1_000).unwrap());
            assert_eq!(When::new(german, at, now).to_string(), text);
        }
    }
}
