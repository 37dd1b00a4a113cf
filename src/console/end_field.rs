//! The field for an end date: of a user, a membership or a role binding.
//!
//! It takes text, so that dates can be pasted and typed in any usual form. A date without a time zone is in that of the browser,
//! whose offset the script puts into a hidden field. Without the script, it is in UTC.

use askama::Template;
use askama::filters::HtmlSafe;

use super::calendar::Date;
use super::forms::Errors;
use super::page::Page;
use super::settings::rule_of;
use super::time::Moment;
use crate::api::reply;
use crate::app::Failure;
use crate::date::parse_end_from;
use crate::domain::{Rejection, Timestamp};
use crate::http::problem::Problem;
use crate::http::query::all_pairs;

#[derive(Clone, Template)]
#[template(path = "end_field.html", config = "pages/askama.toml")]
pub(super) struct EndField {
    texts: &'static EndTexts,
    pub(super) text: String,
    /// The stored date as the form showed it. While `text` is the same, the date stays as it is.
    pub(super) shown: String,
    /// Minutes east of Greenwich.
    offset: i16,
    error: Option<String>,
}

impl HtmlSafe for EndField {}

pub(super) struct EndTexts {
    /// A dialog can open above a page that has such a field too.
    pub(super) id: &'static str,
    pub(super) label: &'static str,
    pub(super) hint: &'static str,
}

/// A typed date.
pub(super) struct End {
    /// In the time of the log.
    pub(super) time: Timestamp,
    /// How it was understood, such as `2027-03-31 23:59 UTC+02:00`.
    pub(super) text: String,
}

pub(super) const FIELD: &str = "expires_at";
const SHOWN: &str = "shown_end";
const OFFSET: &str = "utc_offset";
const MAX_OFFSET: i16 = 14 * 60;

impl EndField {
    /// The field in the submitted form, or an empty one.
    pub(super) fn read(page: &Page<'_>, texts: &'static EndTexts) -> Result<Self, Problem> {
        Ok(Self::in_form(page.call.form_text()?, texts))
    }

    pub(super) fn in_form(form: &str, texts: &'static EndTexts) -> Self {
        let pairs = all_pairs(form);
        let value = |field: &str| pairs.iter().find(|(name, _)| name == field).map(|(_, text)| text.clone());

        let offset = value(OFFSET).and_then(|text| text.parse::<i16>().ok());
        Self {
            texts,
            text: value(FIELD).unwrap_or_default(),
            shown: value(SHOWN).unwrap_or_default(),
            offset: offset.filter(|minutes| (-MAX_OFFSET..=MAX_OFFSET).contains(minutes)).unwrap_or_default(),
            error: None,
        }
    }

    /// The field for a date that is stored. It keeps what the user has typed instead.
    pub(super) fn replacing(self, page: &Page<'_>, stored: Option<Timestamp>) -> Self {
        let shown =
            stored.map(|time| Date::new(page.app.date_of(page.view, time)).typed()).unwrap_or_default();
        let text = if self.is_changed() { self.text } else { shown.clone() };
        Self { text, shown, ..self }
    }

    pub(super) fn is_changed(&self) -> bool {
        self.text != self.shown
    }

    /// `None` if the field is empty. The error is a sentence.
    pub(super) fn parse(&self, page: &Page<'_>) -> Result<Option<End>, String> {
        if self.text.is_empty() {
            return Ok(None);
        }

        let now = page.app.date_of(page.view, page.now());
        let date = parse_end_from(&self.text, now.0, &|_| i32::from(self.offset) * 60);
        let date = Timestamp(date.map_err(|error| error.to_string())?);
        let text = Date::in_zone(date, self.offset);
        if date <= now {
            return Err(format!("The date must be in the future, and {text} has passed."));
        }
        Ok(Some(End { time: page.app.time_of(page.view, date), text }))
    }

    pub(super) fn with_error(self, error: Option<String>) -> Self {
        Self { error, ..self }
    }

    pub(super) fn with_errors(&self, errors: &Errors) -> Self {
        self.clone().with_error(errors.at(FIELD).map(str::to_owned))
    }
}

/// A stored date, as pages show it.
pub(super) fn show(page: &Page<'_>, stored: Timestamp) -> Moment {
    Moment::with_zone(page.app.date_of(page.view, stored))
}

/// The fields with which "Undo" replaces the stored date `after` by `before`.
pub(super) fn undo_fields(
    page: &Page<'_>,
    before: Option<Timestamp>,
    after: Option<Timestamp>,
) -> Vec<(String, String)> {
    let field = |name: &str, stored: Option<Timestamp>| {
        stored.map(|time| (name.to_owned(), reply::time(page.app.date_of(page.view, time))))
    };
    field(FIELD, before).into_iter().chain(field(SHOWN, after)).collect()
}

/// Why a new date was rejected, if another date could help. `is_own` says that it concerns the signed-in user.
pub(super) fn explain(failure: &Failure, is_own: bool) -> Option<String> {
    let Failure::Rejected(Rejection::Forbidden(needed)) = failure else { return rule_of(failure) };

    // A permission contains no spaces; other reasons do.
    if is_own && needed.contains(' ') {
        return Some("You cannot extend or remove your own end date. Ask another administrator.".to_owned());
    }
    rule_of(failure).or_else(|| Some(Problem::from(failure.clone()).detail().to_owned()))
}
