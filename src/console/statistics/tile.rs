//! Tiles: the total of a period, and how it has changed.

use super::chart::Line;
use crate::app::statistics::{Counts, Statistics, Totals, shares};
use crate::numbers::grouped;

pub(crate) struct Tile {
    pub(crate) label: &'static str,
    pub(crate) value: String,
    /// Both are missing unless the log covers the period before.
    pub(crate) previous: Option<String>,
    pub(crate) change: Option<Change>,
    pub(crate) line: Option<Line>,
    /// The color of the line.
    pub(crate) class: &'static str,
    pub(crate) to: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) text: String,
    pub(crate) tone: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Figure {
    ActiveUsers,
    SignIns,
    Failed,
    NewUsers,
    /// The percentage of people's sign-ins with MFA.
    Mfa,
}

impl Tile {
    pub(crate) fn new(figure: Figure, statistics: &Statistics, to: Option<String>) -> Self {
        let (now, before) =
            (figure.total(&statistics.totals), statistics.previous.and_then(|all| figure.total(&all)));
        let text = |value| if figure == Figure::Mfa { format!("{value}%") } else { grouped(value) };
        // The last part is not over, and would look like a drop. Before the log begins, nothing is known.
        let complete = statistics.parts.split_last().map_or(&[][..], |(_, complete)| complete);
        let known =
            complete.iter().filter(|(start, _)| statistics.begins_at.is_none_or(|begins| begins <= *start));
        Self {
            label: figure.label(),
            value: now.map_or_else(|| "–".to_owned(), text),
            previous: before.map(text),
            change: now.zip(before).and_then(|(now, before)| figure.change(now, before)),
            line: Line::spark(&known.map(|(_, counts)| figure.of_part(counts)).collect::<Vec<_>>()),
            class: if figure == Figure::Failed { "bad" } else { "" },
            to,
        }
    }
}

impl Figure {
    const fn label(self) -> &'static str {
        match self {
            Self::ActiveUsers => "Active users",
            Self::SignIns => "Sign-ins",
            Self::Failed => "Failed sign-ins",
            Self::NewUsers => "New users",
            Self::Mfa => "Sign-ins with MFA",
        }
    }

    fn total(self, totals: &Totals) -> Option<u64> {
        match self {
            Self::ActiveUsers => Some(totals.active_users),
            Self::SignIns => Some(totals.sign_ins),
            Self::Failed => Some(totals.failed),
            Self::NewUsers => Some(totals.new_users),
            Self::Mfa => share(totals.with_mfa, totals.by_people),
        }
    }

    fn of_part(self, counts: &Counts) -> Option<u64> {
        match self {
            Self::ActiveUsers => Some(counts.active_users),
            Self::SignIns => Some(counts.all_sign_ins()),
            Self::Failed => Some(counts.all_refused()),
            Self::NewUsers => Some(counts.new_users),
            Self::Mfa => {
                let [by_people, with_mfa, _] = shares(&counts.sign_ins);
                share(with_mfa, by_people)
            }
        }
    }

    /// `None` for a rise from zero, which has no percentage.
    fn change(self, now: u64, before: u64) -> Option<Change> {
        let (difference, is_up) = (now.abs_diff(before), now > before);
        let amount = match (self, difference) {
            (_, 0) => return Some(Change { text: "No change".to_owned(), tone: "off" }),
            (Self::Mfa, 1) => "1 pt".to_owned(),
            (Self::Mfa, _) => format!("{difference} pts"),
            _ => match (difference * 1_000 + before / 2).checked_div(before)? {
                tenths @ 0..100 => format!("{}.{}%", tenths / 10, tenths % 10),
                tenths => format!("{}%", grouped((tenths + 5) / 10)),
            },
        };
        let tone = match (self, is_up) {
            (Self::Failed, true) | (Self::Mfa, false) => "bad",
            (Self::Failed, false) | (_, true) => "good",
            (_, false) => "off",
        };
        Some(Change { text: format!("{} {amount}", if is_up { '↑' } else { '↓' }), tone })
    }
}

/// A rounded percentage. It is 100 only for all, and 0 only for none.
pub(super) fn share(part: u64, whole: u64) -> Option<u64> {
    let percent = (part * 100 + whole / 2).checked_div(whole)?;
    Some(if part == 0 || part == whole { percent } else { percent.clamp(1, 99) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_has_a_direction_and_a_meaning() {
        for (figure, now, before, expected) in [
            (Figure::ActiveUsers, 471, 452, Some(("↑ 4.2%", "good"))),
            (Figure::Failed, 1_054, 886, Some(("↑ 19%", "bad"))),
            (Figure::Failed, 0, 3, Some(("↓ 100%", "good"))),
            (Figure::NewUsers, 23, 25, Some(("↓ 8.0%", "off"))),
            (Figure::Mfa, 88, 94, Some(("↓ 6 pts", "bad"))),
            (Figure::SignIns, 0, 0, Some(("No change", "off"))),
            (Figure::SignIns, 5, 0, None),
        ] {
            let change = figure.change(now, before);
            assert_eq!(change.as_ref().map(|change| (change.text.as_str(), change.tone)), expected);
        }
        assert_eq!(
            [(0, 0), (999, 1_000), (7, 7)].map(|(part, whole)| share(part, whole)),
            [None, Some(99), Some(100)]
        );
    }
}
