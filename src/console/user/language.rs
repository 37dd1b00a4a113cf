//! The field for a user's language, on the form that edits the user.

use warp::reply::Response;

use super::About;
use crate::api::Answer;
use crate::api::openid::named_languages;
use crate::api::openid::visit::{LANGUAGE, set_cookie};
use crate::domain::{Label, Rejection, language, level};
use crate::http::problem::Problem;
use crate::page::Page;

/// The value for no language. Forms treat an empty value like a missing field, which keeps the language.
const NONE: &str = "none";

/// The value of the field for the stored language.
pub(super) fn stored(about: &About<'_>) -> Result<String, Problem> {
    let stored = language::of(about.permit.rows(), about.permit.account(), about.user.id)?;
    Ok(stored.map_or_else(|| NONE.to_owned(), String::from))
}

/// The value and the name of each option, and whether it is selected.
pub(super) fn options(
    about: &About<'_>,
    input: Option<&str>,
) -> Result<Vec<(&'static str, &'static str, bool)>, Problem> {
    if level::of(about.permit.rows())? < level::HOSTED_FLOWS {
        return Ok(Vec::new());
    }
    let stored = stored(about)?;
    let all = [(NONE, "Not set")].into_iter().chain(named_languages());
    Ok(all.map(|(tag, name)| (tag, name, tag == input.unwrap_or(&stored))).collect())
}

/// The value for [`crate::app::users::NameChanges::language`].
pub(super) fn change(about: &About<'_>, input: Option<&str>) -> Result<Option<Label>, Problem> {
    let stored = stored(about)?;
    let Some(input) = input.filter(|input| *input != stored) else { return Ok(None) };
    if input != NONE && named_languages().all(|(tag, _)| tag != input) {
        return Err(Rejection::invalid("language", "choose a language from the list").into());
    }
    Ok(Some(Label::parse(if input == NONE { "" } else { input })?))
}

/// Deletes the language that was chosen in this browser, which hosted pages would prefer to the new one.
pub(super) fn forget_chosen(page: &Page<'_>, mut response: Response) -> Answer {
    set_cookie(&mut response, page.issuer, LANGUAGE, "", Some(0))?;
    Ok(response)
}
