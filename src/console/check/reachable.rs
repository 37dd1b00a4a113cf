//! The resources of a type on which a principal has a permission.

use super::{CheckQuery, CheckResult, verdict};
use crate::api::checked::Checked;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::domain::binding::Target;
use crate::domain::condition;
use crate::domain::decision::Question;
use crate::domain::decision::search::Paging;
use crate::http::problem::Problem;
use crate::members::{Names, quoted};
use crate::page::Page;
use crate::resources::{PAGE, ResourceLink, url_with};

/// A page of the search.
pub(super) struct Reachable {
    /// Each resource, and the URL of the question about it alone.
    pub(super) list: Vec<(ResourceLink, String)>,
    pub(super) next: Option<String>,
}

/// `all` is a whole type, such as `record/*`.
pub(super) async fn list(
    page: &Page<'_>,
    permit: &Permit<Check>,
    question: Question<'_>,
    all: &Target,
    after: Option<String>,
) -> Result<CheckResult, Problem> {
    let Question { principal: &who, permission: requested, inputs, .. } = question;
    let on_all = verdict::explain(page, permit, question).await?;
    let is_first = after.is_none();
    let kind = all.kind().unwrap_or_default();
    let paging = Paging::new(after.unwrap_or_default(), PAGE);
    let search = (who, requested.clone());
    let found = page
        .app
        .search_resources((permit, page.view), search, kind.to_owned(), inputs.clone(), paging)
        .await?;
    page.audit_check(Checked::resources(who, requested, all), !found.results.is_empty());

    let name = quoted(&Names::new(page)?.of(&who)?.name);
    let has_none = is_first && found.results.is_empty() && found.next.is_none();
    // A condition may hold for the type as a whole, and fail for one of its resources.
    let is_for_all =
        on_all.is_allowed() && !condition::is_restricted(page.view, page.account, requested.as_str());
    let result = if is_for_all || (has_none && !on_all.is_allowed()) {
        on_all
    } else if found.results.is_empty() {
        let sentence = format!("This page has no resource on which {name} has {requested}.");
        CheckResult { state: "off", sentence, ..CheckResult::default() }
    } else {
        let sentence = format!("{name} has {requested} on these resources of the type {kind}.");
        CheckResult { sentence, ..CheckResult::default() }
    };

    let CheckQuery { who: typed, values, .. } = page.call.query()?;
    let ask = |on: &Target, after: &str| {
        let pairs = [
            ("who", typed.as_deref().unwrap_or_default()),
            ("permission", requested.as_str()),
            ("resource", on.as_str()),
            ("values", values.as_deref().unwrap_or_default()),
            ("after", after),
        ];
        url_with(page, "check", &pairs)
    };
    let mut list = Vec::new();
    for resource in &found.results {
        list.push((ResourceLink::new(page, resource)?, ask(resource, "")));
    }
    let next = found.next.map(|position| ask(all, &position));
    Ok(CheckResult { reachable: Some(Reachable { list, next }), ..result })
}
