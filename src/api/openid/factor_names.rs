//! The names of second factors: the one that a user types for a new factor, and the page that renames one.

use serde::Deserialize;
use warp::http::StatusCode;

use super::factors::{Step, back, change};
use super::pages::OneField;
use super::visit::Visit;
use crate::Answer;
use crate::app::Caller;
use crate::domain::factor::{self, FactorCommand};
use crate::domain::{FactorId, Label, Principal};
use crate::http::problem::Problem;

#[derive(Deserialize)]
struct Form {
    label: Option<String>,
}

/// The most characters of a [`Label`].
const MAX_CHARS: usize = 200;

/// The name in the form, unless it is empty. Pasted tabs and line ends become spaces, so that no name is rejected.
pub(super) fn typed(visit: &Visit<'_>) -> Option<Label> {
    let (Form { label }, _) = visit.call.form_with_resources().ok()?;
    let name: String = label?.replace(char::is_control, " ").trim().chars().take(MAX_CHARS).collect();
    Label::parse(&name).ok().filter(|_| !name.is_empty())
}

/// The name for a new factor: `usual`, with a number if the user already has one of that name.
pub(super) fn suggest(visit: &Visit<'_>, caller: &Caller, usual: &str) -> Result<Label, Problem> {
    let (mut name, mut number) = (usual.to_owned(), 1_u32);
    if let Principal::User(user) = caller.principal() {
        let known = factor::usable(&visit.view, visit.account, user)?;
        while known.iter().any(|factor| factor.label.as_str() == name) {
            number += 1;
            name = format!("{usual} {number}");
        }
    }
    Ok(Label::parse(&name)?)
}

/// Stores the name in the form, or asks for one.
pub(super) async fn rename(visit: &Visit<'_>, caller: &Caller, factor: FactorId) -> Answer {
    if let Some(label) = typed(visit) {
        return change(visit, caller, |user| FactorCommand::Rename { user, factor, label }).await;
    }
    let Principal::User(user) = caller.principal() else { return back(visit) };
    let Some(found) = factor::find(&visit.view, visit.account, user, factor)? else { return back(visit) };
    let t = visit.texts;
    let page = OneField {
        frame: visit.frame(None)?,
        title: t.rename,
        text: "",
        action: "factors",
        hidden: &[("step", Step::Rename.name().to_owned()), ("factor", factor.to_string())],
        field: "label",
        keyboard: "text",
        autocomplete: "off",
        label: t.name,
        typed: found.label.as_str(),
        error: None,
        button: t.rename,
        again: None,
        back: visit.at("factors", &[("ui_locales", t.tag)]),
    };
    visit.show_own(StatusCode::OK, &page)
}
