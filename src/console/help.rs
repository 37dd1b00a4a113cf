//! `/console/{account}/help`: leads to the manual, wherever the operator has published it.

use askama::Template;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};

/// Says where to find the manual, while the node has no `manual_url`.
#[derive(Template)]
#[template(path = "help.html", config = "pages/askama.toml")]
struct Help {
    frame: Frame,
}

pub(super) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}/help", signed_in => show)]
}

async fn show(page: &Page<'_>) -> Answer {
    match &page.app.settings().manual_url {
        Some(url) => redirect(url),
        None => page.show(&Help { frame: Frame::new(page, Section::Me, "Manual")? }),
    }
}
