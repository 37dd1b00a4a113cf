//! Reads the permission and the resource of a question.

use crate::api::permissions::nearest;
use crate::app::Failure;
use crate::app::permit::ReadRoles;
use crate::domain::authority::permission;
use crate::domain::binding::Target;
use crate::domain::{Permission, Rejection};
use crate::forms::rule;
use crate::http::problem::Problem;
use crate::members::FieldInput;
use crate::page::Page;
use crate::resources::trim_unless_known;
use crate::roles::form::known;

const BAD_RESOURCE: &str = "Enter a type and an ID, such as record/42, or only a type.";

/// The permissions in the account, as far as the user may see them.
pub(super) fn known_to(page: &Page<'_>) -> Result<Vec<String>, Problem> {
    match page.caller.authorize::<ReadRoles>(page.view, page.view) {
        Ok(permit) => Ok(known(&permit)?.into_iter().collect()),
        Err(Failure::Rejected(Rejection::Forbidden(_))) => {
            Ok(permission::ALL.into_iter().map(str::to_owned).collect())
        }
        Err(failure) => Err(failure.into()),
    }
}

/// With a resource, a single word is an action on its type.
pub(super) fn read(text: &str, on: Option<&Target>, known: &[String]) -> Result<Permission, FieldInput> {
    let parsed = Permission::parse(text.trim()).and_then(|typed| match on {
        Some(on) => on.permission(typed),
        None => Ok(typed),
    });
    parsed.map_err(|_| FieldInput {
        text: text.to_owned(),
        error: Some(
            "A permission has ASCII letters, digits and _ - . : / only, such as orders:read.".to_owned(),
        ),
        nearest: nearest(text, 2, known.iter().map(String::as_str)).map(str::to_owned),
    })
}

/// The most similar known permission, if no role contains the wanted one.
pub(super) fn unheard_of(requested: &Permission, known: &[String]) -> Option<String> {
    let is_known = known.iter().any(|known| known == requested.as_str());
    let nearest = nearest(requested.as_str(), 2, known.iter().map(String::as_str)).filter(|_| !is_known);
    nearest.map(str::to_owned)
}

/// A type alone stands for all its resources.
pub(super) fn read_resource(page: &Page<'_>, text: &str) -> Result<Target, FieldInput> {
    let trimmed = trim_unless_known(page, text);
    let target = match trimmed.split_once('/') {
        Some((kind, id)) => Target::resource(kind, id).map_err(rule),
        None => Target::resource(trimmed, "*").map_err(|_| BAD_RESOURCE.to_owned()),
    };
    target.map_err(|error| FieldInput { text: text.to_owned(), error: Some(error), nearest: None })
}
