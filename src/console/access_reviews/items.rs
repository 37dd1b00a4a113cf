//! One page of a review's items, with its filters and the form that decides them.

use std::collections::BTreeSet;

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::ReviewVisit;
use super::row::{ItemRow, label_state, sort_items};
use crate::api::openid::texts::Texts;
use crate::app::Failure;
use crate::app::access_reviews::{ItemFilter, ReviewReader, ShownReview};
use crate::domain::access_review::{ItemCounts, ItemState, MAX_DECISIONS, ReviewItemId};
use crate::domain::authority::permission;
use crate::http::query::encode;

#[derive(Template)]
#[template(path = "review_items.html", config = "me/pages/askama.toml")]
pub(crate) struct ItemList {
    t: &'static Texts,
    url: String,
    /// With the filter and the position.
    here: String,
    once: String,
    input: ItemInput,
    error: Option<String>,
    states: Vec<StateFilter>,
    rows: Vec<ItemRow>,
    next: Option<String>,
    has_pending: bool,
    is_console: bool,
}

impl HtmlSafe for ItemList {}

/// The query of the page, or the fields of its form.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct ItemInput {
    /// The name of a state, or `all`.
    pub(super) state: String,
    /// The last item of the previous page.
    pub(super) after: String,
    /// `all` or `unused`. Links set it, so selecting needs no script. They add a changing `reload`, or a second click would
    /// only scroll.
    select: String,
    #[serde(skip)]
    pub(super) items: BTreeSet<ReviewItemId>,
    /// Empty after Cancel, which returns to the selection.
    pub(super) decision: String,
    pub(super) comment: String,
    pub(super) confirmed: bool,
}

struct StateFilter {
    name: &'static str,
    label: &'static str,
    count: u32,
    is_current: bool,
}

const ALL: &str = "all";
/// One command decides a whole page.
const PAGE_SIZE: usize = MAX_DECISIONS;

impl ItemList {
    pub(super) async fn read(
        visit: &ReviewVisit<'_>,
        reader: &ReviewReader,
        shown: &ShownReview,
        input: &ItemInput,
        error: Option<String>,
    ) -> Result<Self, Failure> {
        // Without this permission, an administrator sees the whole progress, but not all items.
        let is_part = shown.is_whole && !visit.page.recall_permission(permission::READ_AUDIT)?;
        let counts = if is_part { reader.read_review(visit.id, true).await?.counts } else { shown.counts };
        let filter = ItemFilter { state: input.choose_state(counts), is_mine: !visit.is_console };
        let state = filter.state.map_or(ALL, ItemState::name);

        let after = input.after.parse::<ReviewItemId>().ok().filter(|_| input.state == state);
        let mut found = reader.list_items(visit.id, filter, after, PAGE_SIZE + 1).await?;
        // When the last page is decided, the skipped items come again.
        if found.is_empty() && after.is_some() {
            found = reader.list_items(visit.id, filter, None, PAGE_SIZE + 1).await?;
        }

        // Pages follow each other by ID.
        let last = found.get(PAGE_SIZE - 1).filter(|_| found.len() > PAGE_SIZE).map(|one| one.id);
        found.truncate(PAGE_SIZE);
        sort_items(&mut found);

        let mut rows = Vec::new();
        for one in &found {
            let mut row = ItemRow::new(visit, one, shown.review.created_at);
            row.is_selected = input.items.contains(&one.id)
                || input.select == ALL
                || (input.select == "unused" && row.is_unused);
            rows.push(row);
        }

        let after = after.map_or_default(|id| id.to_string());
        Ok(Self {
            t: visit.t,
            url: visit.url.clone(),
            here: link_to_page(visit, state, &after),
            once: visit.draw_key()?,
            input: ItemInput { state: state.to_owned(), after, ..input.clone() },
            error,
            states: list_filters(visit.t, counts, filter.state),
            next: last.map(|id| link_to_page(visit, state, &id.to_string())),
            rows,
            has_pending: counts.removal_pending > 0,
            is_console: visit.is_console,
        })
    }

    fn can_decide(&self) -> bool {
        self.rows.iter().any(|row| row.can_decide)
    }

    fn has_unused(&self) -> bool {
        self.rows.iter().any(|row| row.can_decide && row.is_unused)
    }
}

impl ItemInput {
    /// Open items by default. All items take the place of an empty list.
    fn choose_state(&self, counts: ItemCounts) -> Option<ItemState> {
        let state = ItemState::parse(&self.state).unwrap_or(ItemState::Open);
        (self.state != ALL && counts.get(state) > 0).then_some(state)
    }
}

pub(super) fn link_to_page(visit: &ReviewVisit<'_>, state: &str, after: &str) -> String {
    let mut pairs = vec![("state", state)];
    pairs.extend((!after.is_empty()).then_some(("after", after)));
    format!("{}?{}", visit.url, encode(&pairs))
}

fn list_filters(t: &Texts, counts: ItemCounts, current: Option<ItemState>) -> Vec<StateFilter> {
    let of_states = ItemState::ALL.map(|state| StateFilter {
        name: state.name(),
        label: label_state(t, state).0,
        count: counts.get(state),
        is_current: current == Some(state),
    });
    let all =
        StateFilter { name: ALL, label: t.review_all, count: counts.total(), is_current: current.is_none() };
    of_states.into_iter().chain([all]).filter(|filter| filter.count > 0).collect()
}
