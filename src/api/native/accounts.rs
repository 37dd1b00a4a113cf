//! Accounts: opens and shows them, and rotates their signing keys.

use std::time::Duration;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;
use warp::http::header::{CACHE_CONTROL, HeaderValue};

use super::users::UserView;
use super::{Api, Call, Operation, PASSWORDS, route};
use crate::access::Anonymous;
use crate::app::Done;
use crate::app::accounts::Person;
use crate::app::keys::KEYS_KEPT;
use crate::app::passwords::WantedPassword;
use crate::auth::keys::Jwks;
use crate::call::bad_id;
use crate::docs::{BodySchema, Contract};
use crate::domain::account::{self, Account};
use crate::domain::{AccountId, Email, Label, Resource, Stored, UserId, UserName, slug, user};
use crate::fields::{EmailText, LabelText, PasswordText, Rfc3339, SlugText, UserNameText};
use crate::handler::{Created, Issued, Json, OptionalJson, Shown, Tagged};
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::{Signed, WriteKeys, Writer, account_id};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts" => create)
            .write("createAccount", "Creates an account (tenant) with its root user")
            .about(
                "The root user may do everything in the account. No other root user can have the same email address.",
            )
            .example(
                json!({"email": "admin@example.com", "password": "SecurePass123", "first_name": "Alice"}),
            )
            .refuses(&[403, 409]),
        route!(GET "/v1/accounts/{account}" => show)
            .read("getAccount", "Shows the account")
            .about("Every signed-in user and service account of the account may call it."),
        route!(GET "/v1/accounts/{account}/jwks.json" => jwks, account)
            .read("getSigningKeys", "Shows the public keys for the account's tokens")
            .about(
                "A JSON Web Key Set (RFC 7517), for services that validate tokens offline. To see revocations, they \
                 also need the token's status list.",
            ),
        route!(POST "/v1/accounts/{account}/signing-keys" => rotate)
            .write("rotateSigningKey", "Rotates the key that signs the account's tokens")
            .about(
                "The new key signs after a minute, so that services can get it first. Tokens with the old signature stay \
                 valid until they expire. If the old key has leaked, set `immediately`: the new key signs at once, and all \
                 access tokens with the old signature become invalid. Sessions continue: use the refresh token to get the next \
                 access token.",
            )
            .guarded()
            .example(json!({"immediately": false})),
    ]
}

/// The public keys of an account.
#[derive(Serialize)]
#[serde(transparent)]
struct JwksView(Jwks);

impl BodySchema for JwksView {
    fn describe_body(_: &mut Contract) -> Value {
        let text = |about: &str| json!({"type": "string", "description": about});
        json!({
            "type": "object",
            "required": ["keys"],
            "properties": {"keys": {"type": "array", "description": "The public keys.", "items": {
                "type": "object",
                "required": ["kty", "crv", "alg", "use", "kid", "x"],
                "properties": {
                    "kty": text("The key type: `OKP`."),
                    "crv": text("The curve: `Ed25519`."),
                    "alg": text("The signing algorithm: `EdDSA`."),
                    "use": text("Always `sig`."),
                    "kid": text("The key ID, which tokens have in their header."),
                    "x": text("The public key, in base64url."),
                },
            }}},
        })
    }
}

/// The root user of a new account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewAccount {
    /// The root user's email address. No other root user may have it.
    pub(super) email: EmailText,
    /// The root user's password.
    pub(super) password: PasswordText,
    /// The root user's username.
    pub(super) name: Option<UserNameText>,
    /// The user's first name: at most 200 characters.
    pub(super) first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    pub(super) last_name: Option<LabelText>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Account)]
struct AccountView {
    /// The account ID: 12 digits, or `default`.
    id: String,
    /// The name that works in URLs in place of the ID, if an operator has set one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    slug: Option<SlugText>,
    /// The ID of the root user. The account `default` has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    root: Option<String>,
    /// The `iss` claim of the account's tokens from `/v1`.
    issuer: String,
    /// The issuer of OpenID Connect, with which applications compare `iss`. It is missing until the cluster has a URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oidc_issuer: Option<String>,
    /// `open`, `suspended` or `closed`.
    state: &'static str,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
}

impl AccountView {
    fn new(api: &Api, rows: &View, account: &Account) -> Result<Self, Problem> {
        let state = account.state.name();
        Ok(Self {
            id: account.id.to_string(),
            slug: slug::of(rows, account.id)?.map(SlugText::new),
            root: account.root().map(|root| root.to_string()),
            issuer: api.app.issuer(account.id),
            oidc_issuer: api.app.openid_issuer(rows, account.id)?,
            state,
            created_at: Rfc3339::from(account.created_at),
        })
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = OpenedAccount)]
pub(super) struct Opened {
    /// The new account.
    account: AccountView,
    /// The root user of the new account.
    root: UserView,
}

impl NewAccount {
    pub(super) fn root_user(self) -> Result<Person, Problem> {
        Ok(Person {
            name: given(self.name.as_deref(), UserName::parse)?,
            email: Some(Email::parse(&self.email)?),
            first_name: given(self.first_name.as_deref(), Label::parse)?,
            last_name: given(self.last_name.as_deref(), Label::parse)?,
            password: WantedPassword::parse(self.password.into(), PASSWORDS)?,
        })
    }
}

async fn create(
    _: Anonymous,
    api: &Api,
    call: &Call,
    body: Json<'_, NewAccount>,
) -> Result<Created<Opened>, Problem> {
    let person = body.parse()?.root_user()?;
    let (id, root, done) = api.app.sign_up(person, &call.request("", "")?).await?;
    created(api, id, root, &done)
}

/// The response to the creation of an account.
pub(super) fn created(
    api: &Api,
    id: AccountId,
    root: UserId,
    done: &Done,
) -> Result<Created<Opened>, Problem> {
    let Stored { revision, value } = account::find(&done.view, id)?.ok_or_else(bad_id)?;
    let root = user::find(&done.view, id, root)?.ok_or_else(bad_id)?;
    let root = UserView::new(&api.app, &done.view, id, &root.value)?;
    let body = Opened { account: AccountView::new(api, &done.view, &value)?, root };
    Ok(Created::new(done.revision, revision, &format!("/v1/accounts/{id}"), &body))
}

/// Every member of an account may read it.
async fn show(signed: Signed, api: &Api) -> Result<Tagged<AccountView>, Problem> {
    let stored = account::find(&signed.rows, signed.caller.account())?.ok_or_else(bad_id)?;
    let body = AccountView::new(api, &signed.rows, &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

/// Deliberately public (RFC 7517): programs that verify tokens offline need the keys.
async fn jwks(_: Anonymous, api: &Api, call: &Call, account: &str) -> Result<Shown<JwksView>, Problem> {
    let rows = api.read_cacheable(call, call.consistency()?, Duration::from_millis(KEYS_KEPT.0)).await?;
    let keys = api
        .app
        .jwks(&rows.view, account_id(account)?)
        .or_else(|failure| rows.require_fresh().and(Err(failure)))?;

    let cache_control = HeaderValue::try_from(rows.cache_control()).map_err(|_| Problem::internal())?;
    Ok(Shown::new(rows.view.revision(), &JwksView(keys)).with_header(CACHE_CONTROL, cache_control))
}

/// Options of a signing key rotation.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct KeyRotation {
    /// Set it if the old key has leaked: the new key signs at once, and the old one becomes invalid. Default:
    /// `false`.
    #[serde(default)]
    immediately: bool,
}

async fn rotate(
    by: Writer<WriteKeys>,
    body: OptionalJson<'_, KeyRotation>,
) -> Result<Issued<JwksView>, Problem> {
    let body = body.parse()?;
    let expect = by.expect_revision(Some(Resource::Account))?;

    let done = by.app.rotate_signing_key(&by.caller, body.immediately, expect, &by.request).await?;

    let keys = by.app.jwks(&done.view, by.account())?;
    Ok(Issued::new(done.revision, &JwksView(keys)))
}
