//! The paths by which a user has something, with who granted each step and when.

use askama::Template;
use askama::filters::HtmlSafe;

use crate::api::console::page::Page;
use crate::api::console::time::Moment;
use crate::app::effective_access::{Item, Kind, Path, Step};

#[derive(Template)]
#[template(path = "access_paths.html", config = "src/api/console/pages/askama.toml")]
pub(in crate::api::console) struct Paths {
    paths: Vec<Vec<Hop>>,
    /// The number of paths that are not shown.
    more: usize,
}

impl HtmlSafe for Paths {}

/// A [`Step`] as a tag.
struct Hop {
    icon: &'static str,
    name: String,
    page: Option<String>,
    /// `None` if it was never recorded; the same for `at`.
    by: Option<String>,
    at: Option<Moment>,
}

impl Paths {
    /// The first `most` paths to one application, group or role, which the page names.
    pub(in crate::api::console) fn to_one(page: &Page<'_>, paths: &[Path], most: usize) -> Self {
        Self::new(paths, most, |path| match path.steps.as_slice() {
            [only] => vec![Hop::direct(page, only)],
            steps => steps.iter().map(|step| Hop::named(page, step)).collect(),
        })
    }

    /// The same for paths with different ends, such as the roles that make somebody an administrator.
    pub(super) fn to_several(page: &Page<'_>, paths: &[Path], most: usize) -> Self {
        Self::new(paths, most, |path| path.steps.iter().map(|step| Hop::named(page, step)).collect())
    }

    fn new(paths: &[Path], most: usize, hops: impl Fn(&Path) -> Vec<Hop>) -> Self {
        Self { paths: paths.iter().take(most).map(hops).collect(), more: paths.len().saturating_sub(most) }
    }
}

impl Hop {
    fn named(page: &Page<'_>, step: &Step) -> Self {
        Self {
            icon: match step.to.kind {
                Kind::Application => "apps",
                Kind::Group => "group",
                Kind::Role => "role",
                Kind::Root | Kind::Operator => "shield",
            },
            name: name_of(&step.to),
            page: page_of(page, &step.to),
            by: step.granted_by.as_ref().map(ToString::to_string),
            at: step.granted_at.map(|at| Moment::new(at, page.now())),
        }
    }

    fn direct(page: &Page<'_>, step: &Step) -> Self {
        let (icon, name) = if step.is_open_to_all { ("globe", "Everyone") } else { ("user", "Direct") };
        Self { icon, name: name.to_owned(), page: None, ..Self::named(page, step) }
    }
}

/// The name of an item, or its kind if the signed-in user may not read it.
pub(in crate::api::console) fn name_of(item: &Item) -> String {
    match item.kind {
        Kind::Root => "Root user".to_owned(),
        Kind::Operator => "Cluster operator".to_owned(),
        Kind::Application | Kind::Group | Kind::Role => item.name.clone().unwrap_or_else(|| item.to_string()),
    }
}

/// The URL of an item's page, if the signed-in user may open it.
pub(in crate::api::console) fn page_of(page: &Page<'_>, item: &Item) -> Option<String> {
    let (account, id) = (page.account, item.id.as_ref()?);
    match item.kind {
        Kind::Application => Some(format!("/console/{account}/applications/{id}?tab=access")),
        Kind::Group => Some(format!("/console/{account}/groups/{id}")),
        Kind::Role => Some(format!("/console/{account}/roles/{id}")),
        Kind::Root | Kind::Operator => None,
    }
}
