//! Authenticates the callers of this API, and checks their account and scope.

use std::marker::PhantomData;

use conclave_cluster::state::View;
use serde::Deserialize;
use uuid::Uuid;
use warp::http::header::HeaderName;

use super::body::Credentials;
use super::error::{of_client, of_token};
use super::revocation::TokenForm;
use super::{Call, scope};
use crate::Api;
use crate::access::{Access, Authorized, Need};
use crate::app::caller::BadToken;
use crate::app::terms::scopes_of;
use crate::app::{Caller, Request};
use crate::domain::authority::permission::is_administrative;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Actor, Principal, SessionId};
use crate::http::problem::Problem;
use crate::secret::Secret;
use crate::signed::{Signed, account_id, view_for_response};

/// The header that names the account of a request; the default account is used without it.
const ACCOUNT: HeaderName = HeaderName::from_static("x-account-id");

/// The account of a request without a token. `None` for an invalid account id: such an account does not exist.
pub(super) fn account(call: &Call) -> Result<Option<AccountId>, Problem> {
    match call.one(&ACCOUNT)? {
        None => Ok(Some(AccountId::DEFAULT)),
        Some(text) => Ok(AccountId::parse(text).ok().filter(|id| *id != AccountId::CLUSTER)),
    }
}

/// Whether the account in a token is the one that the request names, if it names one.
pub(super) fn agrees(call: &Call, account: AccountId) -> Result<bool, Problem> {
    Ok(match call.one(&ACCOUNT)? {
        None => true,
        Some(text) => AccountId::parse(text).is_ok_and(|named| named == account),
    })
}

/// A caller with a valid token of this API: a user or a client.
#[derive(Debug)]
pub(super) struct Anyone(pub(super) Signed);

/// A user with a valid token.
#[derive(Debug)]
pub(super) struct Person(pub(super) Signed);

/// A user whose token has this scope, and who still holds the scope.
#[derive(Debug)]
pub(super) struct Scoped<S> {
    pub(super) signed: Signed,
    scope: PhantomData<S>,
}

/// A scope that routes require.
pub(super) trait Scope: Send + Sync {
    const NAME: &'static str;
}

/// Declares scopes.
macro_rules! scopes {
    ($($name:ident = $scope:path;)*) => {
        $(
            #[derive(Clone, Copy, Debug)]
            pub(super) struct $name;

            impl Scope for $name {
                const NAME: &'static str = $scope;
            }
        )*
    };
}

scopes! {
    ReadProfile = scope::READ_PROFILE;
    WriteProfile = scope::WRITE_PROFILE;
    AdminUsers = scope::ADMIN_USERS;
    AdminClients = scope::ADMIN_CLIENTS;
}

impl Authorized for Anyone {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    /// 401 without a valid token; 404 if the request names another account than that of the token, as in the other APIs.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let token = call.bearer()?;
        let now = api.view_for_authorization(call).await?;
        Self::authenticate(api, call, now, token)
    }
}

impl Anyone {
    fn authenticate(api: &Api, call: &Call, now: View, token: &str) -> Result<Self, Problem> {
        let caller = api.app.judge(&now, TokenProfile::Keystone, token, call.address())?.map_err(of_token)?;
        call.comes_from_caller(&caller);
        if let Some(named) = call.one(&ACCOUNT)? {
            caller.must_be_of(account_id(named)?)?;
        }
        let rows = view_for_response(call, &now)?;
        Ok(Self(Signed { caller, now, rows }))
    }
}

impl Authorized for Person {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    /// The token of a client gives 401 here, as in Keystone.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let Anyone(signed) = Anyone::authorize(api, call).await?;
        if signed.caller.is_client() {
            return Err(Problem::unauthenticated("invalid_token", "This needs the access token of a user."));
        }
        Ok(Self(signed))
    }
}

impl<S: Scope> Authorized for Scoped<S> {
    const ACCESS: Access = Access::Bearer(Need::Scope(S::NAME));

    /// 403 without the scope. Unlike in the native API, the state of this node is not enough to allow a write, because
    /// the log does not check scopes.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let Person(signed) = Person::authorize(api, call).await?;
        must_have(&signed, S::NAME)?;
        Ok(Self { signed, scope: PhantomData })
    }
}

/// A caller that introspects or revokes a token: the holder of a valid token of this API, or a client with its secret
/// (RFC 7662 section 2.1, RFC 7009 section 2.1).
#[derive(Debug)]
pub(super) struct Asker {
    pub(super) account: AccountId,
    pub(super) principal: Principal,
    pub(super) actor: Actor,
    /// Whether it may inspect every token of the account.
    pub(super) sees_all: bool,
    pub(super) now: View,
}

/// The credentials in the body, for a client without an access token.
#[derive(Default, Deserialize)]
struct ClientProof {
    #[serde(alias = "clientId")]
    client_id: Option<String>,
    #[serde(alias = "clientSecret")]
    client_secret: Option<Secret<String>>,
}

impl Authorized for Asker {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    /// As [`Anyone`]; a client with its secret gets the same 401 and 403 as at the token endpoint.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let proof = AskerProof::read(call)?;
        let now = api.view_for_authorization(call).await?;
        let Some(asker) = proof.authenticate(api, call, now)? else {
            return Err(proof.reject(api, call).await);
        };
        Ok(asker)
    }
}

/// An [`Asker`], and the owner of the token in the body if that is valid. One view decides about both.
#[derive(Debug)]
pub(super) struct Introspector {
    pub(super) asker: Asker,
    pub(super) found: Option<Caller>,
}

impl Authorized for Introspector {
    const ACCESS: Access = Asker::ACCESS;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let proof = AskerProof::read(call)?;
        let judge = |view: &View| -> Result<Option<Self>, Problem> {
            let Some(asker) = proof.authenticate(api, call, view.clone())? else { return Ok(None) };
            // The handler reports a malformed body.
            let Ok(body) = call.json_or_form::<TokenForm>() else {
                return Ok(Some(Self { asker, found: None }));
            };
            let found =
                api.app.introspect(view, asker.account, TokenProfile::Keystone, body.token.expose())?;
            Ok(Some(Self { asker, found }))
        };
        let is_active = |judged: &Option<Self>| judged.as_ref().is_some_and(|by| by.found.is_some());

        let (_, judged) = api.read_and_judge(call, judge, is_active).await?;
        let Some(introspector) = judged else { return Err(proof.reject(api, call).await) };
        Ok(introspector)
    }
}

/// The credential of an [`Asker`].
enum AskerProof<'c> {
    Token(&'c str),
    Client(AccountId, Credentials),
}

impl<'c> AskerProof<'c> {
    fn read(call: &'c Call) -> Result<Self, Problem> {
        // Other errors in the body are reported only after the caller is authenticated.
        let ClientProof { client_id, client_secret } = call.json_or_form().unwrap_or_default();
        Ok(match Credentials::if_any(call, client_id, client_secret)? {
            Some(client) => Self::Client(account(call)?.unwrap_or(AccountId::CLUSTER), client),
            None => Self::Token(call.bearer()?),
        })
    }

    /// `None` for a wrong secret, which only [`AskerProof::reject`] counts.
    fn authenticate(&self, api: &Api, call: &Call, now: View) -> Result<Option<Asker>, Problem> {
        match self {
            Self::Token(token) => {
                let Anyone(signed) = Anyone::authenticate(api, call, now, token)?;
                let sees_all = signed.caller.is_client()
                    || (has(&signed, scope::ADMIN_SYSTEM)?
                        && signed.caller.must_pass_policies(&signed.now).is_ok());
                let (account, actor) = signed.caller.asks();
                let principal = signed.caller.principal();
                Ok(Some(Asker { account, principal, actor, sees_all, now: signed.now }))
            }
            Self::Client(account, client) => {
                let found = api.app.check_client(&now, *account, &client.id, client.secret.expose());
                let Some(id) = found.map_err(|failure| of_client(failure, client.is_basic))? else {
                    return Ok(None);
                };
                call.consistency()?;

                // A client that authenticates with its secret has no session.
                let principal = Principal::Service(id);
                let actor = Actor::SignedIn { principal, session: SessionId::new(Uuid::nil()) };
                call.comes_from(*account, actor.clone());
                Ok(Some(Asker { account: *account, principal, actor, sees_all: true, now }))
            }
        }
    }

    async fn reject(&self, api: &Api, call: &Call) -> Problem {
        let Self::Client(account, client) = self else { return of_token(BadToken::NotOurs) };
        let failure = api.app.reject_client(*account, &client.id, &call.request_once()).await;
        of_client(failure, client.is_basic)
    }
}

/// The request of an authenticated caller.
pub(super) fn named(call: &Call, caller: &Caller) -> Result<Request, Problem> {
    call.request(caller.account().as_str(), &caller.principal().to_string())
}

/// Refuses a token that does not have this scope, or whose owner does not hold it.
fn must_have(signed: &Signed, scope: &'static str) -> Result<(), Problem> {
    if has(signed, scope)? {
        if is_administrative(scope) {
            signed.caller.must_pass_policies(&signed.now)?;
        }
        return Ok(());
    }
    Err(Problem::forbidden("insufficient_scope", format!("Missing scope: {scope}.")).with("scope", scope))
}

/// Whether the token has this scope and its owner holds it. For a token with all scopes, only the rows decide.
fn has(signed: &Signed, scope: &str) -> Result<bool, Problem> {
    let caller = &signed.caller;
    if !caller.claims().is_for(scope) {
        return Ok(false);
    }
    let held = scopes_of(&signed.now, caller.account(), &caller.principal())?;
    Ok(held.iter().any(|permission| permission.as_str() == scope))
}
