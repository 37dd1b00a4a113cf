//! The token preview: the claims that the application would get for a user.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;
use serde_json::Value;

use crate::app::openid::preview::{Preview, PreviewRequest};
use crate::applications::detail::Context;
use crate::applications::tested_user::TestedUser;
use crate::controls::field_error;
use crate::domain::UserId;
use crate::domain::openid::mapping::{self, Destination, Mapping};
use crate::http::problem::Problem;
use crate::picker::read_query;
use crate::users::with;

#[derive(Template)]
#[template(path = "application_tokens.html", config = "pages/askama.toml")]
pub(super) struct TokenPreview {
    here: String,
    picker: TestedUser,
    query: Query,
    error: Option<String>,
    /// The label and the URL of each token that the request gets, and whether it is shown.
    segments: Vec<(&'static str, String, bool)>,
    claims: Vec<Claim>,
    /// The names of the claims that are too large, separated by commas.
    omitted: String,
}

impl HtmlSafe for TokenPreview {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Query {
    user: String,
    scope: String,
    resource: String,
    hook_values: String,
    token: String,
}

/// A line of the preview. Names and values are JSON.
struct Claim {
    name: String,
    /// The value, or the items of a list.
    values: Vec<String>,
    is_list: bool,
    is_mapped: bool,
}

const USUAL_SCOPES: &str = "openid profile email groups";

impl TokenPreview {
    pub(super) async fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, .. } = *context;
        let mut query: Query = read_query(page)?;
        if query.user.is_empty() && query.scope.is_empty() {
            USUAL_SCOPES.clone_into(&mut query.scope);
        }

        let kept = query.pairs(&query.token);
        let picker = TestedUser::new(page, rows, context.here(), kept, "Preview").await?.or_me(page, rows)?;
        let result = picker.user.as_ref().map(|user| query.run(context, user.id));

        let mut preview = Self {
            here: context.here(),
            picker,
            query,
            error: None,
            segments: Vec::new(),
            claims: Vec::new(),
            omitted: String::new(),
        };
        match result {
            Some(Ok(tokens)) => preview.show_tokens(context, tokens)?,
            Some(Err(problem)) if !problem.status().is_client_error() => return Err(problem),
            Some(Err(problem)) => preview.error = Some(field_error(&problem)),
            None => {}
        }
        Ok(preview)
    }

    /// Shows the requested token, or else the first.
    fn show_tokens(&mut self, context: &Context<'_>, tokens: Preview) -> Result<(), Problem> {
        let all = [
            ("id_token", "ID token", Destination::IdToken, tokens.id_token),
            ("access_token", "Access token", Destination::AccessToken, Some(tokens.access_token)),
            ("userinfo", "UserInfo", Destination::UserInfo, tokens.userinfo),
        ];
        let present: Vec<_> = all
            .into_iter()
            .filter_map(|(name, label, to, claims)| Some((name, label, to, claims?)))
            .collect();
        let selected = present.iter().position(|(name, ..)| *name == self.query.token).unwrap_or(0);

        for (position, (name, label, destination, claims)) in present.into_iter().enumerate() {
            let mut pairs = self.query.pairs(name);
            pairs.push(("user", self.picker.key()));
            self.segments.push((label, with(&self.here, &pairs), position == selected));

            if position == selected {
                let mappings = list_mappings(context, destination, &claims)?;
                let members = claims.as_object().into_iter().flatten();
                self.claims = members.map(|(name, value)| Claim::new(name, value, &mappings)).collect();
            }
        }

        self.claims.sort_by_key(|claim| claim.is_mapped);
        self.omitted = tokens.omitted.join(", ");
        Ok(())
    }
}

impl Query {
    /// The parameters of a preview of this token, except for the user.
    fn pairs(&self, token: &str) -> Vec<(&'static str, String)> {
        let all = [
            ("tab", "claims"),
            ("scope", self.scope.as_str()),
            ("resource", self.resource.as_str()),
            ("hook_values", self.hook_values.as_str()),
        ];
        let given = all.into_iter().chain([("token", token)]).filter(|(_, text)| !text.is_empty());
        given.map(|(name, text)| (name, text.to_owned())).collect()
    }

    fn run(&self, context: &Context<'_>, user: UserId) -> Result<Preview, Problem> {
        let Context { page, rows, client, .. } = *context;
        let typed = Some(self.hook_values.trim()).filter(|text| !text.is_empty()).unwrap_or("{}");
        let hook_values = &serde_json::from_str(typed)
            .map_err(|_| crate::domain::Rejection::invalid("hook_values", "must be a JSON object"))?;
        let request = PreviewRequest {
            hook_values,
            user,
            scope: Some(self.scope.trim()).filter(|text| !text.is_empty()),
            resource: Some(self.resource.trim()).filter(|text| !text.is_empty()),
        };
        Ok(page.app.preview_tokens(
            (&page.permit_at(rows)?, &page.permit_at(rows)?),
            client.clone(),
            request,
        )?)
    }
}

impl Claim {
    fn new(name: &str, value: &Value, mappings: &[Mapping]) -> Self {
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        Self {
            name: Value::from(name).to_string(),
            values: items.iter().map(Value::to_string).collect(),
            is_list: value.is_array(),
            is_mapped: mappings.iter().any(|mapping| mapping.name.as_str() == name),
        }
    }
}

/// The mappings for a token. Those of an access token belong to the APIs in its audience.
fn list_mappings(
    context: &Context<'_>,
    destination: Destination,
    claims: &Value,
) -> Result<Vec<Mapping>, Problem> {
    let Context { page, rows, client, .. } = *context;
    if destination != Destination::AccessToken {
        return Ok(mapping::for_destination(rows, page.account, &client.id, destination)?);
    }

    let audience = claims.get("aud").unwrap_or(&Value::Null);
    let resources = audience.as_array().map_or(std::slice::from_ref(audience), Vec::as_slice);
    let mut mappings = Vec::new();
    for resource in resources.iter().filter_map(Value::as_str) {
        mappings.extend(mapping::for_resource(rows, page.account, resource)?.into_iter().map(|(_, one)| one));
    }
    Ok(mappings)
}
