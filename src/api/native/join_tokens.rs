//! Join tokens: each admits one new node to the cluster. For operators.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use uuid::Uuid;

use super::{Api, Call, Operation, bad_id, route};
use crate::access::Operator;
use crate::app::nodes::change::KeptToken;
use crate::clock::LogTime;
use crate::domain::node::{JoinTokenId, MemberRole};
use crate::domain::{AccountId, Lifetime, Timestamp};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Issued, Json, NoContent, Shown};
use crate::http::json::or_default;
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/join-tokens" => list)
            .read("listJoinTokens", "Lists the join tokens")
            .about("Including used and expired ones. The tokens themselves cannot be shown again."),
        route!(POST "/v1/cluster/join-tokens" => create)
            .write("createJoinToken", "Creates a join token")
            .about("With it, one machine can join the cluster, once, until it expires. Treat it like a password.")
            .example(json!({"expires_in_s": 3600}))
            .refuses(&[409]),
        route!(DELETE "/v1/cluster/join-tokens/{token}" => revoke, token)
            .write("revokeJoinToken", "Revokes a join token")
            .about("No node can join with it afterwards. A node that has already joined stays a member.")
            .refuses(&[404]),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewJoinToken {
    /// Seconds until the token expires: 1 to 604800 (7 days), by default 3600.
    #[schema(minimum = 1, maximum = 604_800)]
    expires_in_s: Option<u64>,
    /// Whether the node stays a learner, which never votes.
    #[serde(default, deserialize_with = "or_default")]
    learner: bool,
    /// The node to remove once the new one has replaced it.
    replaces: Option<u64>,
}

/// A join token, shown once.
#[derive(Serialize, ToSchema)]
struct CreatedToken {
    /// The token's ID, by which it is revoked.
    id: UuidText,
    /// The join token, for `conclave join`. It is shown only once.
    token: String,
    /// When the token expires (RFC 3339).
    expires_at: Rfc3339,
    /// The peer addresses that the token contains.
    addresses: Vec<String>,
}

#[derive(Serialize, ToSchema)]
struct JoinTokens {
    /// All join tokens, including used and expired ones.
    tokens: Vec<TokenView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = JoinToken)]
struct TokenView {
    /// The token's ID, by which it is revoked.
    id: UuidText,
    /// `open`, `used` or `expired`.
    state: &'static str,
    /// The role of the joining node: `voter` or `learner`.
    role: &'static str,
    /// The node that is removed once this one has replaced it.
    replaces: Option<u64>,
    /// The ID of the node that joined with it.
    used_by: Option<u64>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the token expires (RFC 3339).
    expires_at: Rfc3339,
}

impl TokenView {
    fn new(kept: &KeptToken, now: Timestamp) -> Self {
        let token = &kept.token;
        Self {
            id: UuidText::new(kept.id.0),
            state: match token.used_by {
                Some(_) => "used",
                None if token.expires_at <= now => "expired",
                None => "open",
            },
            role: super::cluster::role_of(token.role),
            replaces: token.replaces.map(|node| node.0),
            used_by: token.used_by.map(|node| node.0),
            created_at: Rfc3339::from(token.created_at),
            expires_at: Rfc3339::from(token.expires_at),
        }
    }
}

async fn list(_: Operator, api: &Api, call: &Call) -> Result<Shown<JoinTokens>, Problem> {
    let (revision, kept) = api.app.join_tokens(call.consistency()?, call.context.deadline).await?;
    let now = api.app.now(&api.app.cluster.view());
    let tokens = kept.iter().map(|kept| TokenView::new(kept, now)).collect();
    Ok(Shown::new(revision, &JoinTokens { tokens }))
}

async fn create(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, NewJoinToken>,
) -> Result<Issued<CreatedToken>, Problem> {
    let body = body.parse()?;
    let good_for = Lifetime::from_secs(body.expires_in_s.unwrap_or(DEFAULT_S));
    let role = if body.learner { MemberRole::Learner } else { MemberRole::Voter };
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;

    let (token, revision) = api.app.create_join_token(good_for, role, body.replaces, &request).await?;
    let created = CreatedToken {
        id: UuidText::new(token.id),
        token: token.text().expose().clone(),
        expires_at: Rfc3339::from(LogTime(token.expires_ms)),
        addresses: token.addresses.clone(),
    };
    Ok(Issued::new(revision, &created))
}

async fn revoke(_: Operator, api: &Api, call: &Call, token: &str) -> Result<NoContent, Problem> {
    let id = Uuid::try_parse(token).map_err(|_| bad_id())?;
    let request = call.request(AccountId::CLUSTER.as_str(), "operator")?;
    Ok(NoContent(api.app.revoke_join_token(JoinTokenId(id), &request).await?))
}

const DEFAULT_S: u64 = 3600;
