//! One item of a review, in the language of the page.

use super::ReviewVisit;
use crate::api::openid::texts::Texts;
use crate::app::access_reviews::{ShownItem, name_source};
use crate::app::named_principal::NamedPrincipal;
use crate::calendar::Date;
use crate::domain::access_review::{ItemState, ReviewItem, ReviewPath, ReviewSubject};
use crate::domain::effective::{Mfa, Source};
use crate::domain::openid::client;
use crate::domain::{Lifetime, Principal, Timestamp, group};
use crate::page::Page;

pub(super) struct ItemRow {
    pub(super) id: String,
    pub(super) holder: String,
    pub(super) name: String,
    /// The login, if it is not the name.
    pub(super) about: String,
    pub(super) warnings: Vec<&'static str>,
    pub(super) paths: Vec<PathLine>,
    pub(super) folded_paths: Vec<PathLine>,
    pub(super) facts: Vec<ItemFact>,
    pub(super) state: &'static str,
    pub(super) tone: &'static str,
    pub(super) can_decide: bool,
    pub(super) is_unused: bool,
    pub(super) is_selected: bool,
}

pub(super) struct PathLine {
    pub(super) steps: Vec<String>,
    /// Of the application at its end.
    pub(super) last_use: Option<Date>,
    pub(super) warning: Option<&'static str>,
}

pub(super) struct ItemFact {
    pub(super) label: &'static str,
    pub(super) text: String,
    pub(super) date: Option<Date>,
}

/// The text `review_unused` has this number too.
const UNUSED_AFTER: Lifetime = Lifetime::from_secs(90 * 86_400);
const UNFOLDED_PATHS: usize = 3;

impl ItemRow {
    /// The facts of an item are those of `started_at`, so their age counts until then.
    pub(super) fn new(visit: &ReviewVisit<'_>, shown: &ShownItem, started_at: Timestamp) -> Self {
        let t = visit.t;
        let item = &shown.item;
        let (state, tone) = label_state(t, item.state);

        let mut paths: Vec<_> =
            shown.section.paths.iter().map(|path| PathLine::new(t, path, item, started_at)).collect();
        let is_unused = paths.iter().all(|path| path.warning.is_some());
        // What is in use must not hide behind what is not.
        paths.sort_by_key(|path| path.warning.is_some());
        let folded_paths = paths.split_off(paths.len().min(UNFOLDED_PATHS));

        Self {
            id: shown.id.to_string(),
            holder: item.holder.id(),
            name: shown.holder.display_name(),
            about: describe_holder(t, &shown.holder),
            warnings: list_warnings(visit, shown),
            paths,
            folded_paths,
            facts: list_facts(visit, shown),
            state,
            tone,
            can_decide: shown.can_decide,
            is_unused,
            is_selected: false,
        }
    }
}

impl PathLine {
    fn new(t: &Texts, path: &ReviewPath, item: &ReviewItem, started_at: Timestamp) -> Self {
        let last_use = path.application.as_ref().and_then(|(id, _)| item.find_last_use(id));
        let last_activity = if path.application.is_some() { last_use } else { item.last_sign_in };
        // Nothing records what a service account uses.
        let is_recorded = matches!(item.holder, Principal::User(_));

        Self {
            steps: path.text.split(" > ").map(|step| translate_step(t, step)).collect(),
            last_use: last_use.map(Date::new),
            warning: warn_if_unused(t, last_activity, started_at).filter(|_| is_recorded),
        }
    }
}

/// The label and the tone.
pub(super) const fn label_state(t: &Texts, state: ItemState) -> (&'static str, &'static str) {
    match state {
        ItemState::Open => (t.review_open, "info"),
        ItemState::Kept => (t.review_kept, "good"),
        ItemState::Removed => (t.review_removed, "bad"),
        ItemState::RemovalPending => (t.review_pending, "warn"),
        ItemState::NotReviewed => (t.review_missed, "off"),
    }
}

/// What tells namesakes apart.
pub(super) fn describe_holder(t: &Texts, holder: &NamedPrincipal) -> String {
    if matches!(holder.principal, Principal::Service(_)) {
        return t.review_service.to_owned();
    }
    holder.display_login().unwrap_or_default()
}

/// By section, then by name.
pub(super) fn sort_items(items: &mut [ShownItem]) {
    items.sort_by_cached_key(|one| (one.id.section, one.holder.display_name().to_lowercase()));
}

fn warn_if_unused(t: &Texts, last: Option<Timestamp>, started_at: Timestamp) -> Option<&'static str> {
    let Some(last) = last else { return Some(t.review_no_use) };
    (last.plus(UNUSED_AFTER) <= started_at).then_some(t.review_unused)
}

/// Stored paths are evidence, and so are in English.
fn translate_step(t: &Texts, step: &str) -> String {
    for (english, own) in [("role ", t.review_role), ("eligible for ", t.review_eligible)] {
        if let Some(name) = step.strip_prefix(english) {
            return format!("{own} {name}");
        }
    }
    step.to_owned()
}

/// Those for auditors are only in the console, which is not translated.
fn list_warnings(visit: &ReviewVisit<'_>, shown: &ShownItem) -> Vec<&'static str> {
    let mut warnings = Vec::from_iter((!shown.item.is_active).then_some(visit.t.account_disabled));
    if !visit.is_console {
        return warnings;
    }

    let has_access =
        shown.at_close.as_ref().is_some_and(|one| !one.held.is_empty() || !one.eligible.is_empty());
    warnings.extend((has_access && shown.item.state == ItemState::Removed).then_some("Had other access"));
    warnings.extend(shown.is_conditional.then_some("Under a condition"));
    warnings.extend(shown.is_added_at_close.then_some("Granted during the review"));
    warnings.extend(shown.is_self_decided.then_some("Not independent"));
    warnings
}

/// What is deleted has only its ID.
fn name_subjects(page: &Page<'_>, subjects: &[ReviewSubject]) -> String {
    let find_name = |subject: &ReviewSubject| match subject {
        ReviewSubject::Application(id) => {
            Some(client::find(page.view, page.account, id).ok()??.value.name.to_string())
        }
        ReviewSubject::Group(id) => {
            Some(group::find_any(page.view, page.account, *id).ok()??.value.name.to_string())
        }
        ReviewSubject::Administrators => Some("Administrator rights".to_owned()),
    };

    let names = subjects.iter().map(|subject| find_name(subject).unwrap_or_else(|| subject.to_string()));
    names.collect::<Vec<_>>().join(", ")
}

fn list_facts(visit: &ReviewVisit<'_>, shown: &ShownItem) -> Vec<ItemFact> {
    let t = visit.t;
    let item = &shown.item;
    let mut facts = Vec::new();
    let mut add = |label: &'static str, text: &str, at: Option<Timestamp>| {
        if !text.is_empty() || at.is_some() {
            facts.push(ItemFact { label, text: text.to_owned(), date: at.map(Date::new) });
        }
    };

    if let Some(mfa) = item.mfa {
        let setting = match mfa {
            Mfa::On => t.review_on,
            Mfa::Optional => t.optional,
            Mfa::None => t.review_off,
        };
        add(t.review_last_sign_in, item.last_sign_in.map_or(t.review_never, |_| ""), item.last_sign_in);
        add(if visit.is_console { "MFA" } else { t.factors }, setting, None);
    }
    add(t.review_granted_by, name_grantor(visit, shown).as_deref().unwrap_or("–"), item.granted_at);
    add(t.review_ends, "", item.expires_at);

    let verdict = item.verdict.as_ref();
    let decider = shown.decider.as_ref().map_or_default(NamedPrincipal::display_name);
    // Such an item has a decision only if its grant is back after a removal.
    let is_undecided = matches!(item.state, ItemState::Open | ItemState::NotReviewed);
    let outcome = if is_undecided { ItemState::Removed } else { item.state };
    add(label_state(t, outcome).0, &decider, verdict.map(|one| one.at).or(item.removed_at));
    add(t.review_comment, verdict.and_then(|one| one.comment.as_deref()).unwrap_or_default(), None);

    if let Some(found) = shown.at_close.as_ref().filter(|_| visit.is_console) {
        let held = name_subjects(visit.page, &found.held);
        add("Access at the close", if held.is_empty() { "none" } else { &held }, None);
        add("Eligible at the close", &name_subjects(visit.page, &found.eligible), None);
        add("Account not deactivated", &name_subjects(visit.page, &found.accounts), None);
    }
    facts
}

fn name_grantor(visit: &ReviewVisit<'_>, shown: &ShownItem) -> Option<String> {
    if let Some(grantor) = &shown.grantor {
        return Some(grantor.display_name());
    }

    let source = &shown.item.granted_by.as_ref()?.source;
    if visit.is_console {
        return Some(name_source(source).replace('_', " "));
    }
    matches!(source, Source::Directory(_) | Source::Provider(_) | Source::Import)
        .then(|| visit.t.review_other_system.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::openid::texts::choose;

    #[test]
    fn access_is_unused_after_90_days() {
        let t = choose(&[]);
        let started_at = Timestamp(0).plus(UNUSED_AFTER);

        assert_eq!(warn_if_unused(t, None, started_at), Some("No recorded use"));
        assert_eq!(warn_if_unused(t, Some(Timestamp(0)), started_at), Some("Unused for 90 days"));
        assert_eq!(warn_if_unused(t, Some(Timestamp(1)), started_at), None);
    }
}
