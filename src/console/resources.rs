//! `/console/{account}/resources`: the registered resources of applications, with their parents.
//!
//! An ID may contain any character, so no path has one: it is in the query, and in the fields of a form.

mod detail;
mod form;
mod list;

use serde::Deserialize;

use super::bindings::list_on;
use super::page::{Page, page};
use crate::api::{Route, typed};
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::{Rejection, resource};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/resources", permission::READ_RESOURCES => list::show),
        page!(GET "/console/{account}/resource", permission::READ_RESOURCES => detail::show),
        page!(GET "/console/{account}/new-resource", permission::WRITE_RESOURCES => form::new_form),
        page!(POST "/console/{account}/new-resource", permission::WRITE_RESOURCES => form::create),
        page!(GET "/console/{account}/resources/edit", permission::WRITE_RESOURCES => form::edit_form),
        page!(POST "/console/{account}/resources/edit", permission::WRITE_RESOURCES => form::update),
        page!(GET "/console/{account}/resources/delete", permission::WRITE_RESOURCES => form::ask_to_delete),
        page!(POST "/console/{account}/resources/delete", permission::WRITE_RESOURCES => form::delete),
    ]
}

/// A resource in a list, for `linked_name.html`.
pub(super) struct ResourceLink {
    pub(super) name: String,
    pub(super) page: Option<String>,
}

/// The resource that a query or a form names.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    #[serde(rename = "type")]
    kind: String,
    id: String,
}

/// The number of resources on a page.
pub(super) const PAGE: usize = 50;
pub(super) const NO_INHERITANCE: &str = "This resource has too many ancestors, so it inherits no roles.";

impl ResourceLink {
    pub(super) fn new(page: &Page<'_>, resource: &Target) -> Result<Self, Problem> {
        Ok(Self { name: resource.to_string(), page: link_to(page, resource)? })
    }
}

impl Selected {
    /// Exactly this resource, for the links and hidden fields of our own pages.
    fn parse(&self) -> Result<Target, Rejection> {
        let resource = Target::resource(&self.kind, &self.id)?;
        if !resource.is_single() {
            return Err(Rejection::invalid("resource.id", "the ID `*` stands for all resources of a type"));
        }
        Ok(resource)
    }

    /// The same for typed values, without the spaces that a copy adds.
    fn parse_typed(&self, page: &Page<'_>) -> Result<Target, Rejection> {
        let kind = self.kind.trim();
        let is_exact = is_known(page, &format!("{kind}/{}", self.id));
        let id = if is_exact { self.id.as_str() } else { typed::trim(&self.id) };
        Self { kind: kind.to_owned(), id: id.to_owned() }.parse()
    }
}

/// The page of a single resource, if the user may open it.
pub(super) fn link_to(page: &Page<'_>, resource: &Target) -> Result<Option<String>, Problem> {
    let has_page = resource.is_single() && page.holds(permission::READ_RESOURCES)?;
    Ok(has_page.then(|| url_of(page, "resource", resource)))
}

/// The URL of a page about this resource. `path` follows the account.
fn url_of(page: &Page<'_>, path: &str, resource: &Target) -> String {
    url_with(
        page,
        path,
        &[("type", resource.kind().unwrap_or_default()), ("id", resource.id().unwrap_or_default())],
    )
}

/// The URL of a page, with the parameters that have a value.
pub(super) fn url_with(page: &Page<'_>, path: &str, parameters: &[(&str, &str)]) -> String {
    let given: Vec<_> = parameters.iter().copied().filter(|(_, value)| !value.is_empty()).collect();
    format!("/console/{}/{path}?{}", page.account, encode(&given))
}

/// Whether a binding that reaches the resource does so through an ancestor.
pub(super) fn is_inherited(on: &Target, resource: &Target) -> bool {
    !on.is_all() && on != resource && resource.whole_type().as_ref() != Some(on)
}

/// Removes the spaces that a copy adds to `TYPE/ID`, unless they belong to the ID.
pub(super) fn trim_unless_known<'t>(page: &Page<'_>, text: &'t str) -> &'t str {
    if is_known(page, text) { text } else { typed::trim(text) }
}

/// Whether exactly this resource is registered, is a parent, or has a binding.
fn is_known(page: &Page<'_>, text: &str) -> bool {
    Target::parse(text).is_ok_and(|target| {
        resource::has_children(page.view, page.account, &target)
            || matches!(resource::find(page.view, page.account, &target), Ok(Some(_)))
            || list_on(page.facts(), &[target], 1).is_ok_and(|found| !found.is_empty())
    })
}
