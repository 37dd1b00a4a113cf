//! The assertion preview: the attributes that a SAML application would get for a user.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use crate::app::saml::Preview;
use crate::applications::detail::Context;
use crate::applications::tested_user::TestedUser;
use crate::controls::field_error;
use crate::domain::UserId;
use crate::http::problem::Problem;
use crate::users::with;

#[derive(Template)]
#[template(path = "application_saml_preview.html", config = "pages/askama.toml")]
pub(super) struct AssertionPreview {
    picker: TestedUser,
    /// The URL of the preview for this user.
    url: String,
    shows_xml: bool,
    error: Option<String>,
    result: Option<Preview>,
}

impl HtmlSafe for AssertionPreview {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Query {
    view: String,
}

impl AssertionPreview {
    pub(super) async fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, .. } = *context;
        let query: Query = page.call.query()?;
        let tab = ("tab", context.tab.name().to_owned());
        let kept = vec![tab.clone(), ("view", query.view.clone())];
        let picker = TestedUser::new(page, rows, context.here(), kept, "Preview").await?.or_me(page, rows)?;

        let (result, error) = match picker.user.as_ref().map(|user| run(context, user.id)).transpose() {
            Ok(result) => (result, None),
            Err(problem) if problem.status().is_client_error() => (None, Some(field_error(&problem))),
            Err(problem) => return Err(problem),
        };
        let url = with(&context.here(), &[tab, ("user", picker.key())]);
        Ok(Self { picker, url, shows_xml: query.view == "xml", error, result })
    }
}

fn run(context: &Context<'_>, user: UserId) -> Result<Preview, Problem> {
    let Context { page, rows, client, .. } = *context;
    Ok(page.app.preview_saml((&page.permit_at(rows)?, &page.permit_at(rows)?), &client.id, user)?)
}
