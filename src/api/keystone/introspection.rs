//! Token introspection (RFC 7662), for callers that may inspect the token.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Introspector;
use super::revocation::TokenForm;
use super::{Answer, Api, Call, Operation, route};
use crate::app::Caller;
use crate::app::terms::scopes_of;
use crate::auth::claims::Audience;
use crate::domain::Permission;
use crate::http::problem::Problem;
use crate::reply;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/api/v1/auth/introspect", Introspector => introspect)
            .read("keystoneIntrospect", "Shows the owner and the claims of an access token")
            .about(
                "RFC 7662. A client can introspect any access token of its account; a user can introspect their \
                 own, and with `admin:system` any. For all other tokens, including refresh tokens, the response \
                 is only `{\"active\": false}`. Instead of an access token, a client can send its ID and secret, \
                 by HTTP Basic or in the body. The body is JSON or a form.",
            )
            .takes::<TokenForm>(json!({"token": "an access token"}))
            .gives_either::<Introspection<'_>, Inactive>(),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneIntrospection)]
struct Introspection<'t> {
    /// Always `true`: the token is valid.
    active: bool,
    /// The subject: the ID of the user or service account that the token belongs to.
    sub: &'t str,
    /// The username, for a user's token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    username: Option<&'t str>,
    /// The client that the token was issued to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_id: Option<&'t str>,
    /// The token's scopes that its owner still holds, separated by spaces.
    scope: String,
    /// When the token expires, in Unix time (seconds).
    exp: u64,
    /// When the token was issued, in Unix time (seconds).
    iat: u64,
    /// When the token becomes valid, in Unix time (seconds).
    nbf: u64,
    /// The audiences of the token.
    #[schema(value_type = Vec<String>)]
    aud: &'t Audience,
    /// The issuer of the token.
    iss: &'t str,
    /// The unique ID of the token.
    jti: &'t str,
    /// Always `Bearer`.
    token_type: &'static str,
}

#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneInactive)]
struct Inactive {
    /// Always `false`: the token is invalid, expired or revoked, or the caller may not see it.
    active: bool,
}

async fn introspect(api: &Api, call: &Call, by: &Introspector) -> Answer {
    let Introspector { asker, found } = by;
    call.json_or_form::<TokenForm>()?;

    let of = found.as_ref().map_or_else(String::new, |owner| owner.principal().to_string());
    let told = found.as_ref().filter(|owner| asker.sees_all || owner.principal() == asker.principal);
    api.saw(call, (asker.account, asker.actor.clone()), "token.introspect", of, told.is_some());
    let revision = asker.now.revision();
    Ok(match told {
        Some(owner) => reply::at(revision, StatusCode::OK, &tell(owner, &asker.now)?),
        None => reply::at(revision, StatusCode::OK, &Inactive { active: false }),
    })
}

fn tell<'t>(owner: &'t Caller, now: &View) -> Result<Introspection<'t>, Problem> {
    let claims = owner.claims();
    let held = scopes_of(now, owner.account(), &owner.principal())?;
    let held: BTreeSet<&str> = held.iter().map(Permission::as_str).collect();
    let scope: Vec<&str> = if claims.all_scopes {
        held.into_iter().collect()
    } else {
        claims.scopes.iter().flatten().map(String::as_str).filter(|scope| held.contains(scope)).collect()
    };
    Ok(Introspection {
        active: true,
        sub: &claims.sub,
        username: (!owner.is_client()).then(|| owner.name()),
        client_id: claims.client_id.as_deref(),
        scope: scope.join(" "),
        exp: claims.exp,
        iat: claims.iat,
        nbf: claims.nbf,
        aud: &claims.aud,
        iss: &claims.iss,
        jti: &claims.jti,
        token_type: "Bearer",
    })
}
