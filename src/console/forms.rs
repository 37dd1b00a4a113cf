//! Shared code for forms: reads a form, shows it again with its errors, and asks before an irreversible change.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde::Deserialize;

use super::frame::{Frame, Undo};
use super::page::Page;
use super::undo::Irreversible;
use crate::api::Answer;
use crate::app::{Done, Failure};
use crate::domain::Rejection;
use crate::http::problem::Problem;
use crate::http::query;

/// The blank rows after a list of rows. `ui.css` shows the next one as soon as the one before is used.
pub(super) const SPARE_ROWS: usize = 8;

/// The errors in a form, by the name of the field. The empty name is for errors of the whole form.
#[derive(Default)]
pub(super) struct Errors(BTreeMap<&'static str, String>);

/// A form with a revision: that of the change to undo, or of the resource to delete.
#[derive(Deserialize)]
pub(super) struct Change {
    pub(super) revision: u64,
}

impl Errors {
    pub(super) fn one(field: &'static str, error: impl Into<String>) -> Self {
        Self(BTreeMap::from([(field, error.into())]))
    }

    /// The broken rule, if a change was rejected because of one of these fields.
    pub(super) fn of(failure: &Failure, fields: &[&'static str]) -> Option<Self> {
        let Failure::Rejected(rejection @ Rejection::Invalid { field, .. }) = failure else { return None };
        let field = fields.iter().copied().find(|known| known == field)?;
        Some(Self::one(field, rule(rejection.clone())))
    }

    /// The same for the names and the password of a user.
    pub(super) fn of_user(failure: &Failure) -> Option<Self> {
        if let Failure::WeakPassword(breaches) = failure {
            let sentences: Vec<String> = breaches.iter().map(ToString::to_string).collect();
            return Some(Self::one("password", sentences.join(" ")));
        }
        if let Failure::Password(_) = failure {
            return Some(Self::one("password", Problem::from(failure.clone()).detail()));
        }
        let Failure::Rejected(rejection) = failure else { return None };
        if *rejection == Rejection::NameTaken {
            return Some(Self::one("name", "Another user has this username."));
        }
        if *rejection == Rejection::EmailTaken {
            return Some(Self::one("email", "Another user has this email address."));
        }
        let other = || {
            let is_rule = matches!(rejection, Rejection::Invalid { .. });
            is_rule.then(|| Self::one("", rule(rejection.clone())))
        };
        Self::of(failure, &["name", "email", "first_name", "last_name", "password"]).or_else(other)
    }

    /// The value of a field. If it is invalid, keeps the error and returns `None`.
    pub(super) fn check<T>(&mut self, field: &'static str, read: Result<T, impl Into<String>>) -> Option<T> {
        read.map_err(|error| self.0.insert(field, error.into())).ok()
    }

    pub(super) fn at(&self, field: &str) -> Option<&str> {
        self.0.get(field).map(String::as_str)
    }
}

impl Change {
    /// The rows before the change.
    pub(super) fn before(&self, page: &Page<'_>) -> Result<View, Problem> {
        Ok(page.view.as_of(self.revision.saturating_sub(1)).map_err(Failure::from)?)
    }
}

/// The rows of a list in a submitted form, without those that are marked for removal. Their fields are called `LIST.NUMBER.COLUMN`:
/// positions would not do, because a form that is kept for a new sign-in loses its empty fields.
pub(super) fn rows<const N: usize>(form: &str, list: &str, columns: [&str; N]) -> Vec<[String; N]> {
    let mut rows: BTreeMap<u32, BTreeMap<String, String>> = BTreeMap::new();
    for (name, text) in query::all_pairs(form) {
        let cell = name.strip_prefix(list).and_then(|rest| rest.strip_prefix('.')?.split_once('.'));
        if let Some((Ok(number), column)) = cell.map(|(number, column)| (number.parse(), column)) {
            rows.entry(number).or_default().insert(column.to_owned(), text);
        }
    }

    let kept = rows.into_values().filter(|row| !row.contains_key("remove"));
    kept.map(|mut row| columns.map(|column| row.remove(column).unwrap_or_default())).collect()
}

/// The reason for a rejection, as a sentence.
pub(super) fn rule(rejection: Rejection) -> String {
    let rejection = rejection.reworded();
    if let Rejection::Invalid { rule, .. } = rejection {
        format!("Invalid value: {rule}.")
    } else {
        Problem::from(rejection).detail().to_owned()
    }
}

/// The form behind "Undo". Its address is `action`, which reads it as a [`Change`].
pub(super) fn undo_of(change: &Done, action: String) -> Undo {
    Undo { action, fields: vec![("revision".to_owned(), change.revision.to_string())] }
}

/// The equivalent API request. `path` follows the account in the address.
pub(super) fn by_api(frame: &Frame, method: &str, path: &str) -> String {
    format!("curl -X {method} {}/{path} -H \"authorization: Bearer $TOKEN\"", frame.api)
}

/// The page before an irreversible change. The title of the frame is the question; `same` is the equivalent shell command.
pub(super) fn ask_first(
    page: &Page<'_>,
    frame: Frame,
    text: impl Into<String>,
    button: &'static str,
    back: String,
    same: String,
) -> Answer {
    let (text, preview, fields) = (text.into(), None, Vec::new());
    let template = Irreversible { frame, text, preview, fields, button, back, same };
    page.show(&template)
}
