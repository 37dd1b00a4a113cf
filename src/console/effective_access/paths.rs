//! The paths by which a user has something, with who granted each step and when.

use std::collections::BTreeSet;

use askama::Template;
use askama::filters::HtmlSafe;

use crate::app::effective_access::{Item, Kind, Path, Step};
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "access_paths.html", config = "pages/askama.toml")]
pub(crate) struct Paths {
    shown: Vec<ShownPath>,
    /// The number of paths that are not shown.
    more: usize,
    /// There are too many to count.
    pub(super) is_cut: bool,
    /// The user has the access only after an activation.
    pub(crate) are_all_eligible: bool,
}

impl HtmlSafe for Paths {}

struct ShownPath {
    tags: Vec<Tag>,
    /// One for each step.
    grants: Vec<Grant>,
    /// The grant that completed the path, and so gave the access. It stands for all until they are unfolded.
    newest: Option<Grant>,
    /// When the path ends, and whether that is the end of the membership with which it begins.
    end: Option<Moment>,
    ends_with_membership: bool,
    is_eligible: bool,
}

struct Tag {
    icon: &'static str,
    name: String,
    page: Option<String>,
}

/// Who granted a step, and when.
struct Grant {
    /// Such as `Added to Platform`, or `Vault assigned to Platform`.
    what: String,
    /// `None` if it was never recorded; the same for `at`.
    by: Option<String>,
    at: Option<Moment>,
}

impl Paths {
    /// The first `most` paths to one application, group or role. The page names it, so it has no tag.
    pub(crate) fn to_one(page: &Page<'_>, paths: &[Path], most: usize) -> Self {
        Self::new(page, paths, most, |steps| match steps {
            [] => Vec::new(),
            [only] => vec![Tag::direct(only)],
            [between @ .., _] => between.iter().map(|step| Tag::new(page, &step.to)).collect(),
        })
    }

    /// The same for paths with different ends, such as the roles that make somebody an administrator.
    pub(super) fn to_several(page: &Page<'_>, paths: &[Path], most: usize) -> Self {
        Self::new(page, paths, most, |steps| steps.iter().map(|step| Tag::new(page, &step.to)).collect())
    }

    /// Where the paths begin, each once: the user's own groups and roles, `Direct` or `Everyone`.
    pub(crate) fn sources(&self) -> BTreeSet<&str> {
        self.shown.iter().filter_map(|path| path.tags.first()).map(|tag| tag.name.as_str()).collect()
    }

    /// For a table that has a column for the end date of a direct membership.
    pub(crate) fn without_direct_end(mut self) -> Self {
        for path in self.shown.iter_mut().filter(|path| path.grants.len() == 1) {
            path.end = None;
        }
        self
    }

    fn new(page: &Page<'_>, paths: &[Path], most: usize, tags: impl Fn(&[Step]) -> Vec<Tag>) -> Self {
        let show = |path: &Path| {
            let previous = std::iter::once(None).chain(path.steps.iter().map(Some));
            let mut steps = path.steps.iter().zip(previous);
            let grant = |(step, previous): (&Step, Option<&Step>)| Grant::new(page, step, previous);
            let latest = path.latest_step();
            ShownPath {
                tags: tags(&path.steps),
                grants: steps.clone().map(grant).collect(),
                newest: steps.find(|(step, _)| Some(*step) == latest).map(grant),
                end: path.find_end().map(Moment::with_zone),
                ends_with_membership: path
                    .steps
                    .first()
                    .is_some_and(|step| step.to.kind == Kind::Group && step.expires_at == path.find_end()),
                is_eligible: path.is_eligible(),
            }
        };
        Self {
            shown: paths.iter().take(most).map(show).collect(),
            more: paths.len().saturating_sub(most),
            is_cut: false,
            are_all_eligible: Path::are_all_eligible(paths),
        }
    }
}

impl Tag {
    fn new(page: &Page<'_>, item: &Item) -> Self {
        let icon = match item.kind {
            Kind::Application => "apps",
            Kind::Group => "group",
            Kind::Role => "role",
            Kind::Root | Kind::Operator | Kind::ScimClient => "shield",
        };
        Self { icon, name: name_of(item), page: page_of(page, item) }
    }

    fn direct(step: &Step) -> Self {
        let (icon, name) = if step.is_open_to_all { ("globe", "Everyone") } else { ("user", "Direct") };
        Self { icon, name: name.to_owned(), page: None }
    }
}

impl Grant {
    fn new(page: &Page<'_>, step: &Step, previous: Option<&Step>) -> Self {
        // Unicode isolates keep the direction of a name from changing the rest.
        let name = |step: &Step| format!("\u{2068}{}\u{2069}", name_of(&step.to));
        let what = match (step.to.kind == Kind::Group, previous) {
            _ if step.is_eligible => format!("May activate {}, granted", name(step)),
            (true, None) => format!("Added to {}", name(step)),
            (true, Some(inner)) => format!("{} added to {}", name(inner), name(step)),
            (false, None) => "Granted".to_owned(),
            (false, Some(holder)) => format!("{} assigned to {}", name(step), name(holder)),
        };
        Self {
            what,
            by: step.granted_by.as_ref().map(ToString::to_string),
            at: step.granted_at.map(|at| Moment::new(at, page.now())),
        }
    }
}

/// The name of an item, or its kind if the signed-in user may not read it.
pub(crate) fn name_of(item: &Item) -> String {
    match item.kind {
        Kind::Root => "Root user".to_owned(),
        Kind::Operator => "Cluster operator".to_owned(),
        Kind::Application | Kind::Group | Kind::Role | Kind::ScimClient => {
            item.name.clone().unwrap_or_else(|| item.to_string())
        }
    }
}

/// The URL of an item's page, if the signed-in user may open it.
pub(crate) fn page_of(page: &Page<'_>, item: &Item) -> Option<String> {
    let (account, id) = (page.account, item.id.as_ref()?);
    match item.kind {
        Kind::Application => Some(format!("/console/{account}/applications/{id}?tab=access")),
        Kind::Group => Some(format!("/console/{account}/groups/{id}")),
        Kind::Role => Some(format!("/console/{account}/roles/{id}")),
        Kind::Root | Kind::Operator | Kind::ScimClient => None,
    }
}
