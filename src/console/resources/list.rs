//! The registered resources of one type, and the links to the other types.

use askama::Template;
use serde::Deserialize;

use super::{PAGE, url_of, url_with};
use crate::api::Answer;
use crate::app::permit::ReadResources;
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::resource;
use crate::frame::{Frame, Section};
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "resources.html", config = "pages/askama.toml")]
struct ResourcesPage {
    frame: Frame,
    /// The type that is listed; empty if nothing is registered.
    kind: String,
    kinds: Vec<KindLink>,
    /// The URL of the next types.
    more_kinds: Option<String>,
    rows: Vec<ResourceRow>,
    next: Option<String>,
    evaluation_url: String,
    may_write: bool,
}

struct KindLink {
    name: String,
    url: String,
    is_selected: bool,
}

struct ResourceRow {
    id: String,
    url: String,
    /// The name and the URL of each.
    parents: Vec<(String, String)>,
    updated: Moment,
}

#[derive(Deserialize)]
struct ResourcesQuery {
    #[serde(rename = "type")]
    kind: Option<String>,
    /// The last ID on the previous page.
    after: Option<String>,
    /// The last of the previous types.
    types_after: Option<String>,
}

/// The number of types that are linked at once.
const KINDS: usize = 20;

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadResources>()?;
    let (view, account) = (permit.rows(), permit.account());
    let query: ResourcesQuery = page.call.query()?;

    let mut kinds = resource::list_kinds(view, account, query.types_after.as_deref(), KINDS + 1)?;
    let last_kind = kinds.get(KINDS - 1).filter(|_| kinds.len() > KINDS);
    let more_kinds = last_kind.map(|last| url_with(page, "resources", &[("types_after", last.as_str())]));
    kinds.truncate(KINDS);
    if let Some(kind) = &query.kind {
        Target::resource(kind, "*")?;
    }
    let kind = query.kind.or_else(|| kinds.first().cloned()).unwrap_or_default();

    let types_after = query.types_after.unwrap_or_default();
    let url_of_list = |kind: &str, after: &str| {
        url_with(
            page,
            "resources",
            &[("type", kind), ("after", after), ("types_after", types_after.as_str())],
        )
    };
    let link = |name: String| KindLink { url: url_of_list(&name, ""), is_selected: name == kind, name };
    let kinds = kinds.into_iter().map(link).collect();

    let after = query.after.map(|id| Target::resource(&kind, &id)).transpose()?;
    let found = resource::list(view, account, &kind, after.as_ref(), PAGE + 1)?;
    let last = found.get(PAGE - 1).filter(|_| found.len() > PAGE);
    let next = last.map(|(last, _)| url_of_list(&kind, last.id().unwrap_or_default()));
    let rows = found.iter().take(PAGE).map(|(target, row)| ResourceRow {
        id: target.id().unwrap_or_default().to_owned(),
        url: url_of(page, "resource", target),
        parents: row
            .value
            .parents
            .iter()
            .map(|one| (one.to_string(), url_of(page, "resource", one)))
            .collect(),
        updated: Moment::new(row.value.updated_at, page.now()),
    });

    let frame = Frame::new(page, Section::Resources, "Resources")?;
    page.show(&ResourcesPage {
        evaluation_url: frame.authzen_url("evaluation"),
        frame,
        kind,
        kinds,
        more_kinds,
        rows: rows.collect(),
        next,
        may_write: page.holds(permission::WRITE_RESOURCES)?,
    })
}
