//! Rankings: the applications, methods, reasons and IP addresses with the most sign-ins or failures.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::tile::share;
use crate::app::statistics::Statistics;
use crate::audit::{self, capitalized, phrases};
use crate::domain::authority::permission;
use crate::domain::federation;
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::numbers::grouped;
use crate::page::Page;

pub(super) struct Ranking {
    pub(super) title: &'static str,
    /// The color of the bars.
    pub(super) class: &'static str,
    /// A label and its URL.
    pub(super) link: Option<(&'static str, String)>,
    pub(super) ranks: Vec<Rank>,
}

pub(super) struct Rank {
    pub(super) label: String,
    pub(super) count: String,
    pub(super) percent: u64,
    pub(super) to: Option<String>,
}

const TOP: usize = 5;

/// The rankings that have entries.
pub(super) fn all(page: &Page<'_>, statistics: &Statistics) -> Result<Vec<Ranking>, Problem> {
    let (sum, base) = (statistics.sum(), format!("/console/{}", page.account));
    let failures = format!("{base}/{}", super::failed_sign_ins(statistics));
    let names = audit::names(page)?;
    let mut applications = ranks(sum.applications.clone(), sum.applications.values().sum(), TOP);
    for rank in &mut applications {
        if let Some(name) = names.of_word(&format!("client/{}", rank.label))? {
            rank.label = name.label();
        }
    }
    let mut addresses = ranks(statistics.addresses.iter().cloned(), sum.all_refused(), TOP);
    for rank in &mut addresses {
        rank.to = Some(format!("{failures}&{}", encode(&[("address", &rank.label)])));
    }
    let mut by_provider = BTreeMap::<String, u64>::new();
    for (detail, count) in &sum.sign_ins {
        if let Some((id, _)) = federation::parse_detail(detail)
            && let Some(name) = names.of_word(&format!("identity-provider/{id}"))?
        {
            *by_provider.entry(name.label()).or_default() += count;
        }
    }
    let all_providers =
        page.holds(permission::READ_SETTINGS)?.then(|| ("View all", format!("{base}/identity-providers")));
    let method = |detail: &str| phrases::method(detail).map_or("Unknown", |(label, _)| label).to_owned();
    let reason = |detail: &str| capitalized(phrases::reason(detail));
    let all_applications =
        page.holds(permission::READ_CLIENTS)?.then(|| ("View all", format!("{base}/applications")));
    let rankings = [
        Ranking { title: "Top applications", class: "", link: all_applications, ranks: applications },
        Ranking {
            title: "Sign-in methods",
            class: "",
            link: None,
            ranks: ranks(relabeled(&sum.sign_ins, method), sum.all_sign_ins(), usize::MAX),
        },
        Ranking {
            title: "Sign-ins by identity provider",
            class: "",
            link: all_providers,
            ranks: ranks(by_provider, sum.all_sign_ins(), usize::MAX),
        },
        Ranking {
            title: "Why sign-ins failed",
            class: "bad",
            link: Some(("View events", failures)),
            ranks: ranks(relabeled(&sum.refused, reason), sum.all_refused(), usize::MAX),
        },
        Ranking { title: "Failed sign-ins by IP address", class: "bad", link: None, ranks: addresses },
    ];
    Ok(rankings.into_iter().filter(|ranking| !ranking.ranks.is_empty()).collect())
}

/// Adds up the counts that get the same label.
fn relabeled(counts: &BTreeMap<String, u64>, label: impl Fn(&str) -> String) -> BTreeMap<String, u64> {
    let mut sums = BTreeMap::new();
    for (key, count) in counts {
        *sums.entry(label(key)).or_default() += count;
    }
    sums
}

/// The most frequent first.
fn ranks(counts: impl IntoIterator<Item = (String, u64)>, total: u64, most: usize) -> Vec<Rank> {
    let mut counts: Vec<(String, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let rank = |(label, count)| Rank {
        label,
        count: grouped(count),
        percent: share(count, total).unwrap_or_default(),
        to: None,
    };
    counts.into_iter().take(most).map(rank).collect()
}
