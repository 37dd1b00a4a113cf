//! The token preview of a client.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use super::clients::client_id;
use super::{Api, Operation, references, route};
use crate::app::openid::preview::{Preview, PreviewRequest};
use crate::app::permit::{ReadClients, ReadUsers};
use crate::call::bad_id;
use crate::domain::openid::client;
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::Reader;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/clients/{client}/preview" => preview, client)
            .read("previewTokens", "Shows the claims that a client would get for a user")
            .about(
                "It also requires `iam:users:read`. The claims are those after a sign-in with a password, whether or not \
                 the client's access rule admits the user. No token is issued.",
            )
            .example(json!({"user": "me", "scope": "openid profile email"}))
            .refuses(&[409]),
    ]
}

/// The sign-in to preview.
#[derive(Deserialize, ToSchema)]
#[schema(as = TokenPreviewRequest)]
#[serde(deny_unknown_fields)]
struct PreviewBody {
    /// The user's ID, username or email address, or `me`.
    user: String,
    /// The requested scopes, separated by spaces. Default: the client's `default_scopes`.
    scope: Option<String>,
    /// The API that the access token is for. Default: the client's `default_resource`.
    resource: Option<String>,
    /// Sample values for the mappings from `hook.KEY`, because no hook is called: at most 2 KiB.
    #[schema(value_type = Option<Object>)]
    hook_values: Option<Map<String, Value>>,
}

/// Unsigned claims.
#[derive(Serialize, ToSchema)]
#[schema(as = TokenPreview)]
struct PreviewView {
    /// The claims of the ID token. Missing without the scope `openid`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, value_type = Option<Object>)]
    id_token: Option<Value>,
    /// The claims of the access token.
    #[schema(value_type = Object)]
    access_token: Value,
    /// The response of `userinfo`. Missing without the scope `openid`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, value_type = Option<Object>)]
    userinfo: Option<Value>,
    /// The names of the claims that are missing or truncated in a token because of their size.
    omitted: Vec<String>,
}

async fn preview(
    by: Reader<ReadClients>,
    api: &Api,
    client: &str,
    body: Json<'_, PreviewBody>,
) -> Result<Shown<PreviewView>, Problem> {
    let Reader { signed, permit } = &by;
    let users = signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;

    let body = body.parse()?;
    let client =
        client::find(permit.rows(), permit.account(), &client_id(client)?)?.ok_or_else(bad_id)?.value;
    let user = references::user(users.rows(), &signed.caller, &body.user, "user")?;
    if api.app.openid_issuer(permit.rows(), permit.account())?.is_none() {
        let how =
            "Tokens have no issuer until an operator has set the cluster's URL with `conclave openid base`.";
        return Err(Problem::conflict("openid_not_configured", how));
    }

    let hook_values = &body.hook_values.unwrap_or_default();
    let request = PreviewRequest {
        user,
        scope: body.scope.as_deref(),
        resource: body.resource.as_deref(),
        hook_values,
    };
    let Preview { id_token, access_token, userinfo, omitted } =
        api.app.preview_tokens((permit, &users), client, request)?;
    let body = PreviewView { id_token, access_token, userinfo, omitted };
    Ok(Shown::new(signed.rows.revision(), &body))
}
