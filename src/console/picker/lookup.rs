//! `/console/{account}/lookup`: searches the source of a picker.
//!
//! The script takes its matches from this page. Without the script, it opens in another tab, so that the form keeps its
//! passwords and files, and sends them nowhere.

use askama::Template;
use serde::Deserialize;

use super::source::{Matches, Source};
use crate::api::{Answer, Route};
use crate::domain::Rejection;
use crate::frame::{Frame, Section};
use crate::page::{Page, page};

pub(crate) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}/lookup", by_handler => look_up)]
}

#[derive(Template)]
#[template(path = "lookup.html", config = "pages/askama.toml")]
struct LookupPage {
    frame: Frame,
    source: Source,
    matches: Matches,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct LookupQuery {
    source: Source,
    find: String,
}

/// The text to find is appended.
pub(super) fn url_of(page: &Page<'_>, source: Source) -> String {
    format!("/console/{}/lookup?source={}&find=", page.account, source.name())
}

async fn look_up(page: &Page<'_>) -> Answer {
    let LookupQuery { source, find } = page.call.query()?;
    if !source.is_visible(page)? {
        return Err(Rejection::Forbidden(source.permission().to_owned()).into());
    }

    let mut matches = source.search(page, &find, &[])?;
    source.add_people(page, &mut matches, &[]).await?;
    page.show(&LookupPage { frame: Frame::new(page, Section::Users, "Look up a name")?, source, matches })
}
