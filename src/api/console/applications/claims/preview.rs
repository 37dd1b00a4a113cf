//! The token preview: the claims that the application would get for a user.

use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::console::controls::field_error;
use crate::api::console::page::Page;
use crate::api::native::references;
use crate::app::openid::preview::{Preview, PreviewRequest};
use crate::domain::authority::permission;
use crate::domain::openid::client::Client;
use crate::http::problem::Problem;

/// The form as it was typed, and its result.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(in crate::api::console) struct PreviewForm {
    pub(in crate::api::console) user: String,
    pub(in crate::api::console) scope: String,
    pub(in crate::api::console) resource: String,
    #[serde(skip)]
    pub(in crate::api::console) error: Option<String>,
    /// The heading and the JSON of each set of claims.
    #[serde(skip)]
    pub(in crate::api::console) results: Vec<(&'static str, String)>,
    /// The names of the claims that are too large, separated by commas.
    #[serde(skip)]
    pub(in crate::api::console) omitted: String,
}

const USUAL_SCOPES: &str = "openid profile email";

impl PreviewForm {
    pub(super) fn new(page: &Page<'_>, rows: &View, client: &Client) -> Result<Option<Self>, Problem> {
        if !page.holds(permission::READ_USERS)? {
            return Ok(None);
        }
        let mut form: Self = page.call.query()?;
        if form.user.is_empty() {
            USUAL_SCOPES.clone_into(&mut form.scope);
            return Ok(Some(form));
        }
        match form.run(page, rows, client) {
            Ok(Preview { id_token, access_token, userinfo, omitted }) => {
                let all =
                    [("ID token", id_token), ("Access token", Some(access_token)), ("UserInfo", userinfo)];
                let present = all.into_iter().filter_map(|(heading, claims)| Some((heading, claims?)));
                form.results = present.map(|(heading, claims)| (heading, format!("{claims:#}"))).collect();
                form.omitted = omitted.join(", ");
            }
            Err(problem) if problem.status().is_client_error() => form.error = Some(field_error(&problem)),
            Err(problem) => return Err(problem),
        }
        Ok(Some(form))
    }

    fn run(&self, page: &Page<'_>, rows: &View, client: &Client) -> Result<Preview, Problem> {
        let [scope, resource] =
            [&self.scope, &self.resource].map(|text| Some(text.trim()).filter(|text| !text.is_empty()));
        let request = PreviewRequest {
            user: references::user(rows, page.caller, self.user.trim(), "user")?,
            scope,
            resource,
        };
        Ok(page.app.preview_tokens(
            (&page.permit_at(rows)?, &page.permit_at(rows)?),
            client.clone(),
            request,
        )?)
    }
}
