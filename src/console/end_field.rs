//! The field for an end date: of a user, a membership or a role binding.
//!
//! It has a day and an optional time. They are in the zone of the browser, whose offset the script puts into a hidden field.
//! Without the script, they are in UTC. "Undo" and pages of earlier releases send any text that `date` reads instead.

use askama::Template;
use askama::filters::HtmlSafe;

use super::calendar::Date;
use super::forms::Errors;
use super::page::Page;
use super::settings::rule_of;
use super::time::Moment;
use crate::api::reply;
use crate::app::Failure;
use crate::date::{parse_end, parse_end_from};
use crate::domain::{Rejection, Timestamp};
use crate::http::problem::Problem;
use crate::http::query::all_pairs;

#[derive(Clone, Template)]
#[template(path = "end_field.html", config = "pages/askama.toml")]
pub(super) struct EndField {
    texts: &'static EndTexts,
    /// The day and the time, separated by a space.
    pub(super) text: String,
    /// The stored date that the form showed, in UTC. While `text` is the same minute, the date stays as it is.
    pub(super) shown: String,
    /// Minutes east of Greenwich, once the script has converted `text`.
    offset: Option<i16>,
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
const TIME: &str = "expires_time";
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

        let shown = value(SHOWN).unwrap_or_default();
        let text = match (value(FIELD), value(TIME)) {
            (Some(day), Some(time)) if is_day(&day) => format!("{day} {time}"),
            // Clearing the day removes a stored end. Otherwise, a time alone is an error, and not "never".
            (None, Some(time)) if shown.is_empty() => format!(" {time}"),
            (text, _) => text.unwrap_or_default(),
        };

        let offset = value(OFFSET).and_then(|text| text.parse::<i16>().ok());
        Self {
            texts,
            text,
            shown,
            offset: offset.filter(|minutes| (-MAX_OFFSET..=MAX_OFFSET).contains(minutes)),
            error: None,
        }
    }

    /// The field for a date that is stored. It keeps what the user has typed instead.
    pub(super) fn replacing(self, page: &Page<'_>, stored: Option<Timestamp>) -> Self {
        let date = stored.map(|time| page.app.date_of(page.view, time));
        let shown = date.map_or_default(|date| Date::new(date).typed());
        if self.is_changed() {
            return Self { shown, ..self };
        }

        let text = date.map_or_default(|date| Date::local(date, 0));
        Self { text, shown, offset: None, ..self }
    }

    pub(super) fn is_changed(&self) -> bool {
        let offset = self.offset.unwrap_or_default();
        let is_same = |ms| Date::local(Timestamp(ms), offset) == self.text;
        self.text != self.shown && !parse_end(&self.shown, &|_| 0).is_ok_and(is_same)
    }

    /// The values of the controls for the day and the time, if they can hold the text.
    fn split(&self) -> Option<(&str, &str)> {
        let (day, time) = self.text.split_once(' ').unwrap_or((self.text.as_str(), ""));
        let fits = (day.is_empty() || is_day(day)) && (time.is_empty() || has_shape(time, "00:00"));
        fits.then_some((day, time))
    }

    /// `None` if the field is empty. The error is a sentence.
    pub(super) fn parse(&self, page: &Page<'_>) -> Result<Option<End>, String> {
        if self.text.is_empty() {
            return Ok(None);
        }
        if self.text.starts_with(' ') {
            return Err("Choose a day, or clear the time.".to_owned());
        }

        let offset = self.offset.unwrap_or_default();
        let now = page.app.date_of(page.view, page.now());
        let date = parse_end_from(&self.text, now.0, &|_| i32::from(offset) * 60);
        let date = Timestamp(date.map_err(|error| error.to_string())?);
        let text = Date::in_zone(date, offset);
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

fn is_day(text: &str) -> bool {
    has_shape(text, "0000-00-00") && parse_end(text, &|_| 0).is_ok()
}

/// In `shape`, a zero stands for any digit.
fn has_shape(text: &str, shape: &str) -> bool {
    text.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).eq(shape.chars())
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

#[cfg(test)]
mod tests {
    use super::*;

    const TEXTS: EndTexts = EndTexts { id: FIELD, label: "", hint: "" };

    #[test]
    fn the_shown_minute_is_no_change_in_any_zone() {
        for (sent, is_changed) in [
            ("expires_at=2030-03-31&expires_time=23:59", false),
            ("expires_at=2030-04-01&expires_time=05:29&utc_offset=330", false),
            ("expires_at=2030-03-31+23:59:59+UTC&utc_offset=330", false),
            ("expires_at=2030-03-31&expires_time=23:59&utc_offset=330", true),
            ("expires_time=23:59", true),
        ] {
            let field = EndField::in_form(&format!("{sent}&shown_end=2030-03-31+23:59:59+UTC"), &TEXTS);
            assert_eq!(field.is_changed(), is_changed, "{sent}");
        }
    }

    #[test]
    fn a_rejected_form_keeps_its_end() {
        for (name, text) in [(FIELD, "30d"), (FIELD, "2030-03-31"), (TIME, "17:00")] {
            let html = EndField::in_form(&format!("{name}={text}"), &TEXTS).to_string();
            assert!(html.contains(&format!("name=\"{name}\" value=\"{text}\"")), "{html}");
        }
    }
}
