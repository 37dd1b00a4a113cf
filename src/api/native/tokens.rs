//! Tokens: refresh, validate, revoke, introspect.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::sign_in::{TokensView, given};
use super::{Api, Call, Operation, route};
use crate::access::{Access, Anonymous, Authorized};
use crate::app::Caller;
use crate::app::permit::Introspect;
use crate::app::refresh::Asked;
use crate::auth::claims::Audience;
use crate::docs::{BodySchema, Contract};
use crate::domain::session::TokenProfile;
use crate::domain::{Rejection, effective};
use crate::fields::{PasswordText, RoleNameText};
use crate::handler::{Json, JsonOrForm, Shown};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::signed::{Asker, Signed, account_id};

pub(super) fn operations() -> Vec<Operation> {
    let token = json!({"token": "an access token"});
    let token_2 = json!({"token": "an access token"});
    let refresh_token = json!({"refresh_token": "a refresh token"});
    let token_3 = json!({"token": "an access or refresh token"});
    vec![
        route!(POST "/v1/accounts/{account}/tokens/introspect" => introspect)
            .read("introspectToken", "Introspects an access token: shows its owner and claims")
            .about("RFC 7662. The body is JSON or a form.")
            .example(token),
        route!(POST "/v1/accounts/{account}/tokens/validate" => validate, account)
            .read("validateToken", "Checks whether an access token is valid")
            .about("Needs no other token. It sees revocations at once.")
            .example(token_2),
        route!(POST "/v1/accounts/{account}/tokens/refresh" => refresh, account)
            .write("refreshToken", "Exchanges a refresh token for a new access token")
            .about(
                "A `rotating` refresh token works once, even if several nodes get it at the same time. If it is used again \
                 after 30 seconds, the session ends.",
            )
            .example(refresh_token)
            .refuses(&[401]),
        route!(POST "/v1/accounts/{account}/tokens/revoke" => revoke, account)
            .write("revokeToken", "Revokes an access or refresh token, and ends its session")
            .about(
                "After the response, every node rejects all tokens of the session. If there is no such session, \
                 the status is 200 too (RFC 7009). The body is JSON or a form.",
            )
            .example(token_3),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RefreshToken {
    /// The refresh token from the sign-in or the last refresh.
    refresh_token: PasswordText,
}

async fn refresh(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, RefreshToken>,
) -> Result<Shown<TokensView<'static>>, Problem> {
    let body = body.parse()?;
    let request = call.request(account, "")?;
    let token = body.refresh_token.expose();
    let asked = Asked { profile: TokenProfile::Native, token, scope: None, client: None };
    given(api.app.refresh(account_id(account)?, &asked, &request).await)
}

/// A token, and what OAuth libraries send with it (RFC 7662 section 2.1, RFC 7009 section 2.1).
#[derive(Deserialize, ToSchema)]
struct Token {
    /// The token that the request is about.
    token: PasswordText,
    /// The kind of token, such as `refresh_token`. It is ignored.
    #[expect(dead_code, reason = "typed all the same")]
    token_type_hint: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Validity)]
struct Valid {
    /// Whether the token is valid now.
    valid: bool,
}

/// Whether an access token is valid. The holder needs no other proof, as in KatamariIAM; the reply contains nothing else.
async fn validate(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: JsonOrForm<'_, Token>,
) -> Result<Shown<Valid>, Problem> {
    let body = body.parse()?;
    let consistency = call.consistency_or(Consistency::Acknowledged)?;
    let account = account_id(account)?;

    let judge = |view: &View| api.app.introspect(view, account, TokenProfile::Native, body.token.expose());
    let (view, owner) =
        api.app.read_and_judge(consistency, call.context.deadline, judge, Option::is_some).await?;
    let valid = owner.is_some();
    Ok(Shown::new(view.revision(), &Valid { valid }))
}

/// The owner and the claims of a token (RFC 7662).
#[derive(Serialize, ToSchema)]
struct Introspection<'t> {
    /// Always `true`: the token is valid.
    active: bool,
    /// The subject: the ID of the user or service account that the token belongs to.
    sub: &'t str,
    /// The name that the user signs in with.
    username: &'t str,
    /// Always `Bearer`.
    token_type: &'static str,
    /// The account ID: 12 digits, or `default`.
    account: &'t str,
    /// The session's ID.
    session: &'t str,
    /// The kind of principal: `root`, `user` or `service-account`.
    kind: &'t str,
    /// The current roles, even if the token has no room for all of them.
    roles: Vec<RoleNameText>,
    /// The issuer of the token.
    iss: &'t str,
    /// The audiences of the token.
    #[schema(value_type = String)]
    aud: &'t Audience,
    /// When the token was issued, in Unix time (seconds).
    iat: u64,
    /// When the token becomes valid, in Unix time (seconds).
    nbf: u64,
    /// When the token expires, in Unix time (seconds).
    exp: u64,
    /// The unique ID of the token.
    jti: &'t str,
    /// When the user last authenticated, in Unix time (seconds).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    auth_time: Option<u64>,
    /// The assurance level: `aal1`, `aal2` with MFA, or `phr` with a passkey.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    acr: Option<&'t str>,
}

impl<'t> Introspection<'t> {
    fn new(caller: &'t Caller, now: &View) -> Result<Self, Rejection> {
        let claims = caller.claims();
        let roles = effective::roles_of(now, caller.account(), &caller.principal())?;
        Ok(Self {
            active: true,
            sub: &claims.sub,
            username: caller.name(),
            token_type: "Bearer",
            account: &claims.acct,
            session: &claims.sid,
            kind: &claims.kind,
            roles: roles.iter().map(RoleNameText::new).collect(),
            iss: &claims.iss,
            aud: &claims.aud,
            iat: claims.iat,
            nbf: claims.nbf,
            exp: claims.exp,
            jti: &claims.jti,
            auth_time: claims.auth_time,
            acr: claims.acr.as_deref(),
        })
    }
}

#[derive(Serialize, ToSchema)]
struct Inactive {
    /// Always `false`: the token is invalid, expired or revoked, or the caller may not see it.
    active: bool,
}

#[derive(Serialize)]
#[serde(untagged)]
enum IntrospectedToken<'t> {
    Active(Box<Introspection<'t>>),
    Inactive(Inactive),
}

impl BodySchema for IntrospectedToken<'_> {
    /// Not `oneOf`, because the body for an active token matches both schemas.
    fn describe_body(contract: &mut Contract) -> Value {
        json!({"anyOf": [contract.add_schema::<Introspection<'_>>(), contract.add_schema::<Inactive>()]})
    }
}

/// A caller, and the owner of the token in the body if that is valid. One view decides about both.
struct Introspector {
    signed: Signed,
    found: Option<Caller>,
}

impl Authorized for Introspector {
    const ACCESS: Access = <Asker<Introspect> as Authorized>::ACCESS;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let bearer = call.bearer()?;
        let judge = |view: &View| -> Result<(Caller, Option<Caller>), Problem> {
            let caller = api.authenticate(view, call, bearer)?;
            // The handler reports a malformed body.
            let Ok(body) = call.json_or_form::<Token>() else { return Ok((caller, None)) };
            let found =
                api.app.introspect(view, caller.account(), TokenProfile::Native, body.token.expose())?;
            Ok((caller, found))
        };

        let (now, (caller, found)) = api.read_and_judge(call, judge, |(_, found)| found.is_some()).await?;
        Ok(Self { signed: Signed::new(call, caller, now)?, found })
    }
}

/// Every caller may inspect its own tokens; tokens of others need a permission. Every caller may learn that a token is
/// invalid (RFC 7662 section 2.2).
async fn introspect(
    by: Introspector,
    api: &Api,
    call: &Call,
    body: JsonOrForm<'_, Token>,
) -> Result<Shown<IntrospectedToken<'static>>, Problem> {
    let Introspector { signed, found } = by;
    body.parse()?;
    if found.as_ref().is_some_and(|owner| owner.principal() != signed.caller.principal()) {
        signed.caller.authorize::<Introspect>(&signed.now, &signed.rows)?;
    }
    let of = found.as_ref().map_or_else(String::new, |owner| owner.principal().to_string());
    api.saw(call, signed.caller.asks(), "token.introspect", of, found.is_some());

    let view = match &found {
        Some(owner) => IntrospectedToken::Active(Box::new(Introspection::new(owner, &signed.now)?)),
        None => IntrospectedToken::Inactive(Inactive { active: false }),
    };
    Ok(Shown::new(signed.now.revision(), &view))
}

/// An empty object. Without the braces, it would be `null`.
#[derive(Serialize)]
struct RevokedToken {}

impl BodySchema for RevokedToken {
    fn describe_body(_: &mut Contract) -> Value {
        json!({"type": "object"})
    }
}

/// Ends the session of an access or refresh token. The token is enough proof; the reply is 200 even if there was
/// nothing to end (RFC 7009 section 2.2). After the reply, no node accepts any token of the session.
async fn revoke(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: JsonOrForm<'_, Token>,
) -> Result<Shown<RevokedToken>, Problem> {
    let body = body.parse()?;
    let request = call.request(account, "")?;
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let account = account_id(account)?;
    let ended = api.app.revoke_token(&view, account, body.token.expose(), None, &request).await?;
    let revision = ended.map_or(view.revision(), |ended| ended.revision);
    Ok(Shown::new(revision, &RevokedToken {}))
}
