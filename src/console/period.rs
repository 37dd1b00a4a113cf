//! The filter of a list by its first and last day.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::audit::moment;
use super::page::Page;
use crate::domain::{Lifetime, TimeRange};
use crate::http::problem::Problem;

/// The days in a query. Both belong to the period.
#[derive(Deserialize)]
pub(super) struct Period {
    since: Option<String>,
    until: Option<String>,
}

/// The component. A page renders it outside its forms, and opens it with a button for the popover `period`.
#[derive(Template)]
#[template(path = "period.html", config = "pages/askama.toml")]
pub(super) struct PeriodDialog {
    path: String,
    /// The other filters of the list.
    kept: Vec<(&'static str, String)>,
    first_day: String,
    last_day: String,
    /// The period in words, if there is one.
    pub(super) chosen: Option<String>,
}

impl HtmlSafe for PeriodDialog {}

const DAY: Lifetime = Lifetime::from_secs(86_400);

impl Period {
    pub(super) fn of(page: &Page<'_>) -> Result<Self, Problem> {
        page.call.query()
    }

    pub(super) fn parse(&self) -> Result<TimeRange, Problem> {
        Ok(TimeRange {
            since: self.since.as_deref().map(|text| moment(text, Lifetime(0))).transpose()?,
            until: self.until.as_deref().map(|text| moment(text, DAY)).transpose()?,
        })
    }

    pub(super) fn list_pairs(&self) -> Vec<(&'static str, String)> {
        let all = [("since", &self.since), ("until", &self.until)];
        all.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect()
    }

    pub(super) fn into_dialog(self, path: &str, kept: Vec<(&'static str, String)>) -> PeriodDialog {
        let chosen = match (&self.since, &self.until) {
            (Some(first), Some(last)) => Some(format!("{first} to {last}")),
            (Some(first), None) => Some(format!("from {first}")),
            (None, Some(last)) => Some(format!("through {last}")),
            (None, None) => None,
        };
        PeriodDialog {
            path: path.to_owned(),
            kept,
            first_day: self.since.unwrap_or_default(),
            last_day: self.until.unwrap_or_default(),
            chosen,
        }
    }
}
