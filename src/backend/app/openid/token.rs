//! Creates tokens for applications, with their claims (RFC 9068; OpenID Connect Core, section 2).

use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::LogTime;
use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::assurance::{Assurance, methods};
use super::clients::KnownClient;
use super::grants::Narrower;
use super::jwt_refresh::KeycloakResponse;
use super::keycloak::{self, Keycloak};
use super::lists::{Lists, MAX_ROLES_IN_TOKEN};
use super::mapped::Subject;
use super::membership::Membership;
use super::profile::pack_session;
use super::request::{SCOPES, are_foreign, are_known};
use super::requested_claims::release;
use super::{api_scope, claims};
use crate::app::{App, Failure, status_lists};
use crate::auth::claims::{Status, dated_id, made_at};
use crate::auth::mint::Mint;
use crate::auth::signer::ACCESS_TOKEN_TYP;
use crate::domain::access_policy::sessions::{self as policy_sessions, Addresses};
use crate::domain::access_policy::{self, Authenticated};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::key::Algorithm;
use crate::domain::openid::keycloak::clients_behind;
use crate::domain::openid::keycloak::mapper::ClaimPlace;
use crate::domain::openid::mapping::Destination;
use crate::domain::openid::session::{self as client_session, ClientSession};
use crate::domain::openid::{
    api_access, client, idle, legacy_id, profile, requested_claims, resource, settings,
};
use crate::domain::session::Session;
use crate::domain::status_list::Issuer;
use crate::domain::{
    AccountId, Label, Lifetime, Principal, Rejection, SessionId, Timestamp, authority, end_date,
};
use crate::secret::Secret;

/// The tokens that an application gets.
pub struct OpenIdTokens {
    pub access: Secret<String>,
    pub id: Option<Secret<String>>,
    pub refresh: Option<Secret<String>>,
    pub expires_in: u64,
    pub scope: String,
    /// Whether the access token is bound to a key.
    pub is_key_bound: bool,
    pub keycloak: Option<KeycloakResponse>,
}

/// The claims of an access token for applications. They contain dates, not times of the log.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a claim of its own")]
pub struct AccessClaims {
    pub iss: String,
    pub sub: String,
    pub aud: Audience,
    pub client_id: String,
    /// Equal to `client_id`, for APIs that look for this claim. Tokens of earlier releases lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub azp: Option<String>,
    /// `Bearer` in the format of Keycloak.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub typ: Option<String>,
    pub exp: u64,
    pub iat: u64,
    /// Contains the time of creation, by the time of the log: see [`dated_id`].
    pub jti: Uuid,
    pub sid: SessionId,
    pub scope: String,
    /// Some scopes are missing: `introspect` returns all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub scopes_omitted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auth_time: Option<u64>,
    /// The level of assurance: see [`Assurance`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acr: Option<String>,
    /// The methods by which the user was authenticated (RFC 8176).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub amr: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub roles: Option<Vec<String>>,
    /// Some roles are missing: `userinfo` returns all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub roles_omitted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
    /// Some groups are missing: `userinfo` returns all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub groups_omitted: bool,
    /// The key to which the token is bound.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cnf: Option<Confirmation>,
    /// The client that acts for the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub act: Option<Acting>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// The mapped claims are missing: `userinfo` and `introspect` return them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub claims_omitted: bool,
    /// The claims that the API in the audience has mapped.
    #[serde(flatten)]
    pub mapped: Map<String, Value>,
}

impl AccessClaims {
    /// When the token was created, by the time of the log.
    pub(in crate::app) fn made_at(&self) -> Timestamp {
        Timestamp(made_at(&self.jti).0)
    }

    /// The remaining lifetime, in seconds.
    pub(super) fn left_at(&self, now: Timestamp) -> u64 {
        let lifetime = self.exp.saturating_sub(self.iat);
        self.made_at().seconds().saturating_add(lifetime).saturating_sub(now.seconds())
    }
}

/// A key, identified by its thumbprint (RFC 9449, section 6.1).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirmation {
    pub jkt: String,
}

/// The party that acts for another one (RFC 8693, section 4.1).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Acting {
    pub sub: String,
}

/// The audience of a token: one text, or a list if there are several.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Audience {
    One(String),
    Several(Vec<String>),
}

impl Audience {
    /// Whether the audience contains one of these.
    pub fn is_for(&self, resources: &[Label]) -> bool {
        resources.iter().any(|own| self.contains(own.as_str()))
    }

    pub(super) fn contains(&self, name: &str) -> bool {
        match self {
            Self::One(one) => one == name,
            Self::Several(several) => several.iter().any(|one| one == name),
        }
    }
}

/// The data from which tokens are created.
pub(super) struct TokenInput<'g> {
    pub(super) client: &'g KnownClient,
    pub(super) session: &'g Session,
    pub(super) nonce: Option<String>,
    pub(super) refresh: Option<Secret<String>>,
    /// The key to which the access token is bound.
    pub(super) key: Option<Label>,
    /// Fewer scopes and resources than the session has.
    pub(super) narrower: Option<Narrower>,
    /// Whether the session lacks scopes of its owner, because they do not fit into a token.
    pub(super) scopes_omitted: bool,
    /// What access policies judge in place of the addresses of the session.
    pub(super) moved_to: Option<Addresses>,
    /// See [`Subject::sample_values`].
    pub(super) sample_values: Option<&'g Map<String, Value>>,
}

impl<'g> TokenInput<'g> {
    /// For client credentials and token exchanges, which get only an access token.
    pub(super) const fn of_program(
        client: &'g KnownClient,
        session: &'g Session,
        key: Option<Label>,
        scopes_omitted: bool,
    ) -> Self {
        Self {
            client,
            session,
            nonce: None,
            refresh: None,
            key,
            narrower: None,
            scopes_omitted,
            moved_to: None,
            sample_values: None,
        }
    }
}

/// The claims of an access token before it is signed, and what the ID token beside it is made of.
pub(super) struct Draft {
    pub(super) access: AccessClaims,
    pub(super) has_id_token: bool,
    /// The names of the mapped claims that did not fit into their token.
    pub(super) omitted: Vec<String>,
    lists: Lists,
    resources: Vec<Label>,
    membership: Option<Membership>,
}

/// The default lifetime of access tokens.
pub(super) const ACCESS_LIFETIME: Lifetime = Lifetime::from_secs(15 * 60);

impl App {
    pub(super) fn openid_tokens(
        &self,
        view: &View,
        account: AccountId,
        mut given: TokenInput<'_>,
        at: Timestamp,
    ) -> Result<OpenIdTokens, Failure> {
        let own = client_session::find(view, account, given.session.id)?.ok_or(Rejection::Unauthenticated)?;
        let is_api_session = api_scope::is_of_token(view, account, given.session.id, &own.scopes)?;
        let mut draft = self.draft_tokens(view, account, &given, &own, is_api_session, at)?;
        let keys = self.openid_keys(view, account)?;
        let unsigned = |_| Failure::Internal("a token could not be signed");
        let own_algorithm = given.client.row.algorithm;
        // An API may have RS256, which the profile forbids.
        let is_fapi = profile::is_fapi(view, account, &given.client.row);
        let algorithm =
            algorithm_of(view, account, &draft.resources)?.filter(|_| !is_fapi).unwrap_or(own_algorithm);
        let typ = if draft.access.is_of_keycloak() { keycloak::HEADER_TYP } else { ACCESS_TOKEN_TYP };
        let signed = keys.signing(algorithm, at)?.sign(typ, &draft.access).map_err(unsigned)?;
        let id = if draft.has_id_token {
            let told = id_claims(view, account, &given, &own, &mut draft, &signed)?;
            Some(Secret::new(keys.signing(own_algorithm, at)?.sign("JWT", &told).map_err(unsigned)?))
        } else {
            None
        };
        let keycloak = self.wrap_refresh_token(view, account, &mut given, &own, &draft.access)?;
        Ok(OpenIdTokens {
            keycloak,
            access: Secret::new(signed),
            id,
            refresh: given.refresh,
            expires_in: draft.access.exp.saturating_sub(draft.access.iat),
            is_key_bound: draft.access.cnf.is_some(),
            scope: draft.access.scope,
        })
    }

    pub(super) fn draft_tokens(
        &self,
        view: &View,
        account: AccountId,
        given: &TokenInput<'_>,
        own: &ClientSession,
        is_api_session: bool,
        at: Timestamp,
    ) -> Result<Draft, Failure> {
        let TokenInput { client, session, scopes_omitted, .. } = *given;
        let (narrower, key) = (given.narrower.clone(), given.key.as_ref());
        let issuer = self.choose_issuer(view, account, client.is_at_realm)?;
        let (scopes, resources) = narrower.unwrap_or_else(|| (own.scopes.clone(), own.resources.clone()));
        let is_for_api = is_api_session && api_access::has_scope(&scopes);
        let membership = Membership::of_session(view, account, session, at)?;
        let (scopes, resources) = still_granted(
            view,
            account,
            client,
            (session, membership.as_ref()),
            &scopes,
            resources,
            is_for_api,
        )?;
        let has = |wanted: &str| scopes.iter().any(|scope| scope == wanted);
        let is_user = matches!(session.principal, Principal::User(_));
        let subject = Subject::new(view, account, &session.principal, membership.as_ref())
            .with_sample_values(given.sample_values);
        let scope = scopes.join(" ");
        let keycloak =
            Keycloak::of(subject, &client.row.id, &scope)?.filter(|_| resources.is_empty() && !is_for_api);
        let apis = keycloak.as_ref().map(Keycloak::audiences);
        let lifetime = longest_for(view, account, apis.as_deref().unwrap_or(&resources))?
            .unwrap_or(session.grant.access);
        let expires_at = at.plus(lifetime.min(session.grant.access)).min(session.expires_at);
        let expires_at = idle::deadline(view, account, &own.client, session)?
            .map_or(expires_at, |idle| idle.min(expires_at));
        // A lost role sets no bit in a status list.
        let expires_at = if keycloak.is_some() || is_for_api || membership.is_some() {
            // Any group or role may shape these tokens.
            end_date::cap(view, account, &session.principal, expires_at)?
        } else {
            let scopes: Vec<_> = scopes.iter().map(String::as_str).collect();
            let asserted =
                end_date::Asserted::Tokens { client: &client.row.id, resources: &resources, scopes: &scopes };
            asserted.cap(view, account, &session.principal, expires_at)?
        };
        let ahead = self.ahead(view);
        let lists = Lists::read(subject, &scope, &client.row, MAX_ROLES_IN_TOKEN)?;
        let shown = if is_user { Some(client_session::factors(view, account, session.id)?) } else { None };
        let terms = policy_sessions::terms_of(view, account, session.id)?;
        let usage = ClientCase {
            who: session.principal,
            client: &own.client,
            resources: &own.resources,
            assurance: shown.as_deref().map_or_default(Assurance::of),
            addresses: given.moved_to.unwrap_or(terms.addresses),
            authenticated: Authenticated::At(own.authenticated_at),
            organization: membership.as_ref().map(Membership::organization_id),
            via: session.method.via().map(|via| via.provider),
            now: at,
        };

        let mut access = AccessClaims {
            iss: issuer.clone(),
            sub: subject_of(view, account, client, session, own, &resources)?,
            aud: audience(if is_for_api { api_access::AUDIENCE } else { &issuer }, &resources),
            client_id: client.name.clone(),
            azp: Some(client.name.clone()),
            typ: None,
            exp: ahead.date(terms.cap(expires_at)).seconds(),
            iat: ahead.date(at).seconds(),
            jti: dated_id(Mint::random().jti()?, LogTime(at.0)),
            sid: session.id,
            scope,
            scopes_omitted,
            auth_time: is_user.then(|| ahead.date(own.authenticated_at).seconds()),
            acr: shown.as_deref().map(|shown| Assurance::of(shown).name().to_owned()),
            amr: shown.as_deref().map(methods),
            roles: None,
            roles_omitted: false,
            groups: None,
            groups_omitted: false,
            cnf: key.map(|key| Confirmation { jkt: key.to_string() }),
            act: own.is_delegated.then(|| Acting { sub: client.name.clone() }),
            status: status_lists::claim_of(view, account, Issuer::OpenId, session.id)?,
            claims_omitted: false,
            mapped: Map::new(),
        };
        access.mapped = membership.as_ref().map_or_default(Membership::claims);
        let omitted = if let Some(keycloak) = keycloak {
            keycloak.shape_access_token(&mut access, &usage)?
        } else {
            lists.add_to_access_token(&mut access);
            subject.mapped_for_audience(&access, membership.as_ref())?.add_to_access_token(&mut access)
        };
        if let Some(end) = find_policy_end(view, account, &usage, &access)? {
            access.exp = access.exp.min(ahead.date(end).seconds());
        }

        let has_id_token = has("openid") && is_user && !own.is_delegated;
        Ok(Draft { access, has_id_token, omitted, lists, resources, membership })
    }
}

/// When a `max_age` ends the token. In Keycloak's format, it may have audiences that its session has not.
fn find_policy_end(
    view: &View,
    account: AccountId,
    usage: &ClientCase<'_>,
    access: &AccessClaims,
) -> Result<Option<Timestamp>, Rejection> {
    if !access_policy::has_any(view, account) {
        return Ok(None);
    }
    let audiences = match &access.aud {
        Audience::One(one) => std::slice::from_ref(one),
        Audience::Several(several) => several.as_slice(),
    };

    let mut targets = usage.list_targets(view, account)?;
    for audience in audiences.iter().filter(|_| access.is_of_keycloak()) {
        targets.extend(clients_behind(view, account, audience)?);
    }
    Ok(usage.verdict_at(view, account, &targets)?.ends_at)
}

/// The claims of the ID token beside the access token `signed`. Mapped claims get their room before the lists, because they may
/// identify the user.
pub(super) fn id_claims(
    view: &View,
    account: AccountId,
    given: &TokenInput<'_>,
    own: &ClientSession,
    draft: &mut Draft,
    signed: &str,
) -> Result<Map<String, Value>, Failure> {
    let (client, session, access) = (given.client, given.session, &draft.access);
    // A client with small ID tokens reads the other claims from `userinfo`.
    let scope = if client.row.has_small_id_tokens { "" } else { access.scope.as_str() };
    let mut told = claims::of(view, account, &client.row.id, &session.principal, scope)?;
    if !client.row.has_small_id_tokens {
        let names = requested_claims::of(view, account, session.id)?.id_token;
        told.extend(release(view, account, client, &session.principal, &names)?);
    }
    let of_token = json!({
        "iss": access.iss, "aud": client.name, "exp": access.exp, "iat": access.iat,
        "auth_time": access.auth_time, "amr": access.amr, "acr": access.acr,
        "sid": own.parent.unwrap_or(session.id), "at_hash": left_half(signed),
    });
    told.extend(of_token.as_object().cloned().unwrap_or_default());
    told.extend(draft.membership.iter().flat_map(Membership::claims));
    told.extend(given.nonce.clone().map(|nonce| ("nonce".to_owned(), Value::from(nonce))));
    let subject = Subject::new(view, account, &session.principal, draft.membership.as_ref())
        .with_sample_values(given.sample_values);
    let keycloak = Keycloak::of(subject, &client.row.id, &access.scope)?;
    if let Some(keycloak) = &keycloak {
        keycloak.begin_id_token(&mut told, access);
        if !client.row.has_small_id_tokens {
            keycloak.adjust_built_in(&mut told, ClaimPlace::IdToken);
        }
    }
    if profile::is_fapi(view, account, &client.row) {
        pack_session(&client.row, access.jti, &mut told);
    }
    let mapped = subject.mapped(&client.row.id, Destination::IdToken, access, draft.membership.as_ref())?;
    draft.omitted.extend(mapped.add_to_id_token(&mut told));
    match keycloak {
        _ if client.row.has_small_id_tokens => {}
        Some(keycloak) => draft.omitted.extend(keycloak.add_to_id_token(&mut told)?),
        None => draft.lists.add_to_id_token(&mut told),
    }
    Ok(told)
}

/// The part of a grant that is still valid: an administrator may have removed a scope from the client, or a role from the user.
pub(super) fn still_granted(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    (session, membership): (&Session, Option<&Membership>),
    scopes: &[Label],
    resources: Vec<Label>,
    is_for_api: bool,
) -> Result<(Vec<String>, Vec<Label>), Failure> {
    if !are_known(view, account, &resources)? && !settings::of(view, account)?.takes_any_resource {
        return Err(Rejection::BadRefreshToken.into());
    }
    let is_foreign = are_foreign(view, account, &resources)?;
    let is_program = matches!(session.principal, Principal::Service(_));
    let open = resource::open_scopes(view, account, &resources)?;
    let optional = keycloak::list_optional_scopes(view, account, &client.row.id, &resources, is_for_api)?;
    let allowed = client.list_allowed_scopes(view, account, &resources)?;
    let is_free =
        |scope: &str| is_foreign || SCOPES.contains(&scope) || open.iter().any(|open| open.as_str() == scope);
    let is_confined = membership.is_some_and(|own| own.is_confined);
    let mut granted = Vec::with_capacity(scopes.len());
    for scope in scopes {
        let scope = scope.as_str();
        let is_of_client = is_program || allowed.iter().any(|one| one.as_str() == scope);
        if is_free(scope)
            || optional.iter().any(|one| one.as_str() == scope)
            || (is_for_api && scope == api_access::SCOPE)
            || (is_of_client && !is_confined && authority::holds(view, account, &session.principal, scope)?)
            || (is_of_client
                && membership.map_or(Ok(false), |own| own.gives_scope(view, account, &resources, scope))?)
        {
            granted.push(scope.to_owned());
        }
    }
    Ok((granted, resources))
}

/// The subject of a token: a user, or the client that acts for itself, even if another client uses its token.
fn subject_of(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    session: &Session,
    own: &ClientSession,
    resources: &[Label],
) -> Result<String, Failure> {
    if let Principal::User(_) = session.principal {
        return Ok(legacy_id::subject_at(view, account, (&client.row.id, resources), &session.principal)?);
    }
    let mut first = own.clone();
    while let Some(parent) = first.parent.filter(|_| first.is_delegated) {
        first = client_session::find(view, account, parent)?.ok_or(Rejection::Unauthenticated)?;
    }
    Ok(if first.client == client.row.id { client.name.clone() } else { first.client.to_string() })
}

/// The algorithm that signs access tokens for these APIs: that of the first API that belongs to a client.
fn algorithm_of(view: &View, account: AccountId, resources: &[Label]) -> Result<Option<Algorithm>, Failure> {
    for resource in resources {
        if let Some(owner) = resource::owner_of(view, account, resource.as_str())?
            && let Some(api) = client::find(view, account, &owner.client)?
        {
            return Ok(Some(api.value.algorithm));
        }
    }
    Ok(None)
}

/// The maximum lifetime of access tokens for these APIs: the shortest one that their clients have set.
fn longest_for(view: &View, account: AccountId, resources: &[Label]) -> Result<Option<Lifetime>, Failure> {
    let mut longest: Option<Lifetime> = None;
    for resource in resources {
        if let Some(owner) = resource::owner_of(view, account, resource.as_str())?
            && let Some(api) = client::find(view, account, &owner.client)?
        {
            longest = api.value.access.into_iter().chain(longest).min();
        }
    }
    Ok(longest)
}

fn audience(default: &str, resources: &[Label]) -> Audience {
    match resources {
        [] => Audience::One(default.to_owned()),
        [one] => Audience::One(one.to_string()),
        several => Audience::Several(several.iter().map(ToString::to_string).collect()),
    }
}

pub(super) fn s256(verifier: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest::digest(&digest::SHA256, verifier.as_bytes()))
}

/// The `at_hash`, which binds an ID token to the access token beside it.
fn left_half(token: &str) -> String {
    let hash = digest::digest(&digest::SHA256, token.as_bytes());
    URL_SAFE_NO_PAD.encode(hash.as_ref().get(..16).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of RFC 7636, appendix B.
    #[test]
    fn a_challenge_is_the_hash_of_its_verifier() {
        let verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
        assert_eq!(s256(verifier), "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    }
}
