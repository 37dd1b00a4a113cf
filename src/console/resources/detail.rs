//! The page of a resource. An unregistered one has a page too: it can be a parent, and have bindings.

use askama::Template;
use serde::Deserialize;

use super::{NO_INHERITANCE, PAGE, ResourceLink, Selected, is_inherited, url_of, url_with};
use crate::api::Answer;
use crate::app::permit::ReadResources;
use crate::attribute_rows::list_of;
use crate::bindings::{Grantees, MAX_GRANTEES, list_on};
use crate::domain::Action;
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::decision::Reach;
use crate::domain::resource::{self, ResourceCommand};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "resource.html", config = "pages/askama.toml")]
struct ResourcePage {
    frame: Frame,
    /// The list of its type, below the account.
    list_path: String,
    /// When it was created and updated; `None` if it is not registered.
    times: Option<(Moment, Moment)>,
    /// Nearest first, and whether each is a parent.
    ancestors: Vec<(ResourceLink, bool)>,
    warning: Option<&'static str>,
    children: Vec<ResourceLink>,
    next: Option<String>,
    /// Empty if the user may not read bindings.
    panels: Vec<Panel>,
    attributes: Vec<(String, String)>,
    check_url: String,
    /// `None` if the user may not change it.
    actions: Option<Actions>,
    /// The same as an API path below the account.
    api: String,
}

/// A list of bindings.
struct Panel {
    title: &'static str,
    hint: &'static str,
    grantees: Grantees,
}

/// The URLs of the forms.
struct Actions {
    /// It registers a resource that is not registered.
    edit: String,
    add_child: String,
    delete: String,
}

#[derive(Deserialize)]
struct Cursor {
    /// The last child on the previous page.
    after: Option<String>,
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadResources>()?;
    let (view, account) = (permit.rows(), permit.account());
    let target = page.call.query::<Selected>()?.parse_typed(page)?;
    let kind = target.kind().unwrap_or_default();
    let id = target.id().unwrap_or_default();

    let registered = resource::find(view, account, &target)?.map(|row| row.value);
    let parents = registered.as_ref().map_or_default(|found| found.parents.clone());
    let all_ancestors = resource::ancestors_of(view, account, &target)?;
    let warning = all_ancestors.is_none().then_some(NO_INHERITANCE);
    let mut ancestors = Vec::new();
    for ancestor in all_ancestors.unwrap_or_else(|| parents.iter().cloned().collect()) {
        ancestors.push((ResourceLink::new(page, &ancestor)?, parents.contains(&ancestor)));
    }

    let after = page.call.query::<Cursor>()?.after.as_deref().map(Target::parse).transpose()?;
    let found = resource::children_of(view, account, (&target, None), after.as_ref(), PAGE + 1)?;
    let last = found.get(PAGE - 1).filter(|_| found.len() > PAGE);
    let next =
        last.map(|last| url_with(page, "resource", &[("type", kind), ("id", id), ("after", last.as_str())]));
    let children = found.iter().take(PAGE).map(|child| ResourceLink::new(page, child));

    let show_time = |at| Moment::new(at, page.now());
    page.show(&ResourcePage {
        frame: Frame::new(page, Section::Resources, target.as_str())?,
        list_path: format!("/resources?{}", encode(&[("type", kind)])),
        times: registered.as_ref().map(|found| (show_time(found.created_at), show_time(found.updated_at))),
        ancestors,
        warning,
        children: children.collect::<Result<_, _>>()?,
        next,
        panels: list_panels(page, &target)?,
        attributes: list_of(&resource::attributes_of(view, account, &target)?),
        check_url: url_with(page, "check", &[("resource", target.as_str())]),
        actions: list_actions(page, &target, registered.is_some())?,
        api: format!("resources/{kind}?{}", encode(&[("id", id)])),
    })
}

fn list_panels(page: &Page<'_>, target: &Target) -> Result<Vec<Panel>, Problem> {
    if !page.holds(permission::READ_ROLES)? {
        return Ok(Vec::new());
    }

    let targets = Reach::of(page.facts(), Some(target))?.targets;
    let (inherited, own): (Vec<_>, Vec<_>) = targets.into_iter().partition(|on| is_inherited(on, target));
    let list = |targets: &[Target]| Grantees::new(page, &list_on(page.facts(), targets, MAX_GRANTEES + 1)?);

    let hint = "Assigned on this resource or its type. Roles on all resources apply too";
    let mut panels = vec![Panel { title: "Roles", hint, grantees: list(&own)? }];
    if !inherited.is_empty() {
        let hint = "Assigned on an ancestor or its type. They grant only permissions of this resource's type";
        panels.push(Panel { title: "Inherited roles", hint, grantees: list(&inherited)? });
    }
    Ok(panels)
}

fn list_actions(page: &Page<'_>, target: &Target, is_registered: bool) -> Result<Option<Actions>, Problem> {
    // Every change requires at least what a deletion does.
    let deletion = Action::Resource(ResourceCommand::Delete { resource: target.clone() });
    Ok(page.may(page.view, &deletion)?.then(|| Actions {
        edit: url_of(page, if is_registered { "resources/edit" } else { "new-resource" }, target),
        add_child: url_with(page, "new-resource", &[("parents", target.as_str())]),
        delete: url_of(page, "resources/delete", target),
    }))
}
