//! The durations that requesters and approvers choose from.

use crate::api::openid::texts::{Texts, fill};
use crate::domain::Lifetime;

pub(super) struct DurationChoice {
    pub(super) seconds: u64,
    pub(super) label: String,
    pub(super) is_selected: bool,
}

const MINUTE: u64 = 60;
pub(super) const HOUR: u64 = 60 * MINUTE;
pub(super) const DAY: u64 = 24 * HOUR;
const USUAL: [u64; 11] =
    [5 * MINUTE, 30 * MINUTE, HOUR, 4 * HOUR, 8 * HOUR, DAY, 3 * DAY, 7 * DAY, 30 * DAY, 90 * DAY, 180 * DAY];

/// The usual durations between the two, and `longest` itself. The first that reaches `wanted_s` is selected, or else the last.
pub(super) fn list_choices(
    t: &Texts,
    above: Lifetime,
    longest: Lifetime,
    wanted_s: u64,
) -> Vec<DurationChoice> {
    let mut all: Vec<u64> =
        USUAL.into_iter().filter(|one| above.seconds() < *one && *one < longest.seconds()).collect();
    let selected = all.iter().copied().find(|one| *one >= wanted_s).unwrap_or(longest.seconds());
    all.push(longest.seconds());

    all.into_iter()
        .map(|seconds| DurationChoice {
            seconds,
            label: describe(t, seconds),
            is_selected: seconds == selected,
        })
        .collect()
}

/// One day is given in hours, so that no language needs a singular.
pub(super) fn describe(t: &Texts, seconds: u64) -> String {
    let (text, unit) = if seconds > DAY && seconds.is_multiple_of(DAY) {
        (t.requests.days, DAY)
    } else if seconds.is_multiple_of(HOUR) {
        (t.requests.hours, HOUR)
    } else {
        (t.requests.minutes, MINUTE)
    };
    fill(text, &[("count", &seconds.div_ceil(unit).to_string())])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::openid::texts::choose;

    #[test]
    fn choices_end_with_the_maximum_and_leave_out_what_would_extend_nothing() {
        for (above, longest, wanted, expected) in [
            (0, 300, HOUR, "[5 min]"),
            (0, 90 * MINUTE, HOUR, "5 min, 30 min, [1 h], 90 min"),
            (8 * HOUR, 7 * DAY, HOUR, "[24 h], 3 days, 7 days"),
        ] {
            let choices =
                list_choices(choose(&[]), Lifetime::from_secs(above), Lifetime::from_secs(longest), wanted);
            let labels = choices
                .into_iter()
                .map(|one| if one.is_selected { format!("[{}]", one.label) } else { one.label });
            assert_eq!(labels.collect::<Vec<_>>().join(", "), expected);
        }
    }
}
