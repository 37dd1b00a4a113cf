//! The terms of a sign-in: what a surface and its clients request, and which part of it is granted.

use std::collections::BTreeSet;
use std::time::Duration;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::sign_in::RefreshStyle;
use super::{App, Failure};
use crate::domain::session::limits::SessionLimits;
use crate::domain::session::{Grant, TokenProfile};
use crate::domain::{
    AccountId, Label, Lifetime, Permission, Principal, Rejection, SessionId, effective, level, membership,
    role, service,
};
use crate::leader::Gate;

/// The terms of a sign-in. During a second step, the client carries them from node to node in a sealed value.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Terms {
    pub profile: TokenProfile,
    /// The kind of refresh token, if any.
    pub refresh: Option<RefreshStyle>,
    /// The lifetime of the session.
    pub session: Lifetime,
    /// The lifetime of each access token, unless the client has its own.
    pub access: Lifetime,
    /// The requested scopes; `None` requests all. Native sessions have only [`Grant::PROVES_PASSWORD`].
    pub scope: Option<Vec<Permission>>,
    /// The requested audience; `None` uses the client's own list.
    pub audience: Option<Vec<Label>>,
    /// The client through which a user signs in.
    pub client: Option<Label>,
    /// The session that the browser already has.
    pub before: Option<SessionId>,
    /// A user with a second factor must use it, even if the password would be enough.
    pub wants_more: bool,
}

/// The lifetime of a client's token, unless the client has its own, as in Keystone.
const CLIENT_TOKEN: Lifetime = Lifetime::from_secs(900);

/// The maximum size of a token's audiences in JSON, in bytes, so that nodes accept the token.
const MAX_AUDIENCE_BYTES: usize = 5_000;

/// The issuer of Keystone tokens, which its clients compare.
pub const KEYSTONE: &str = "keystone-auth";

impl App {
    /// The terms of `/v1`, for people.
    pub fn native_terms(&self, refresh: RefreshStyle) -> Terms {
        let scope = Some(Permission::parse(Grant::PROVES_PASSWORD).into_iter().collect());
        Terms { refresh: Some(refresh), scope, ..self.iam_terms() }
    }

    /// The terms of `/iam/v1`, whose sessions replace the password of their user without the current one.
    pub fn iam_terms(&self) -> Terms {
        let settings = self.settings();
        Terms {
            refresh: Some(RefreshStyle::Rotating),
            session: settings.refresh_token,
            ..Terms::bare(TokenProfile::Native, settings.access_token)
        }
    }

    /// The terms of the same APIs for programs. An API key is also valid for the next sign-in, so there is no refresh token.
    pub fn native_key_terms(&self) -> Terms {
        Terms::bare(TokenProfile::Native, self.settings().access_token)
    }

    /// The terms of a browser that signs in for applications. The log shortens the session to the account's limits.
    pub fn browser_terms(&self, before: Option<SessionId>, keep_signed_in: bool) -> Terms {
        Terms {
            refresh: Some(RefreshStyle::Fixed),
            session: if keep_signed_in { SessionLimits::MAX_KEPT } else { SessionLimits::MAX_LIFETIME },
            before,
            ..Terms::bare(TokenProfile::Browser, self.settings().access_token)
        }
    }

    /// The terms of Keystone for people. `client` is the client through which they sign in, if it names itself.
    pub fn keystone_terms(&self, scope: Option<Vec<Permission>>, client: Option<Label>) -> Terms {
        let settings = &self.settings().keystone;
        Terms {
            refresh: Some(RefreshStyle::Rotating),
            session: lasting(settings.refresh_token_lifetime),
            scope,
            client,
            ..Terms::bare(TokenProfile::Keystone, lasting(settings.access_token_lifetime))
        }
    }

    /// The terms of Keystone for clients that act for themselves.
    pub fn keystone_client_terms(
        &self,
        scope: Option<Vec<Permission>>,
        audience: Option<Vec<Label>>,
    ) -> Terms {
        Terms { scope, audience, ..Terms::bare(TokenProfile::Keystone, CLIENT_TOKEN) }
    }
}

fn lasting(span: Duration) -> Lifetime {
    Lifetime(u64::try_from(span.as_millis()).unwrap_or(u64::MAX))
}

impl Terms {
    /// The rate limit that counts a sign-in with these terms.
    pub(super) fn gate(&self) -> Gate {
        if self.profile == TokenProfile::Browser { Gate::Page } else { Gate::SignIn }
    }

    fn bare(profile: TokenProfile, access: Lifetime) -> Self {
        Self {
            profile,
            refresh: None,
            session: access,
            access,
            scope: None,
            audience: None,
            client: None,
            before: None,
            wants_more: false,
        }
    }
}

/// The scopes of a principal: the permissions that its roles name explicitly. `*` is no scope, and neither are the permissions
/// of the native API, because their holders use that API.
pub fn scopes_of(
    view: &View,
    account: AccountId,
    principal: &Principal,
) -> Result<BTreeSet<Permission>, Failure> {
    let held = effective::permissions_of(view, account, principal)?;
    let is_scope = |held: &Permission| !held.as_str().ends_with('*') && !held.as_str().starts_with("iam:");
    Ok(held.into_iter().filter(is_scope).collect())
}

/// The scopes in the order in which the roles were given: if there is no room for all, a new role displaces none. The
/// scopes that only groups give come last.
pub(super) fn scopes_as_given(
    view: &View,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<Permission>, Failure> {
    let mut owned = scopes_of(view, account, principal)?;
    let mut scopes = Vec::with_capacity(owned.len());
    for name in membership::roles_as_given(view, account, principal)? {
        let role = role::find(view, account, &name)?;
        let held = role.iter().flat_map(|role| &role.value.permissions);
        scopes.extend(held.filter_map(|held| owned.take(held)));
    }
    scopes.extend(owned);
    Ok(scopes)
}

/// The scopes with those of administrators first, so that these are included if there is no room for all.
pub(super) fn by_weight(scopes: BTreeSet<Permission>) -> Vec<Permission> {
    let mut scopes: Vec<Permission> = scopes.into_iter().collect();
    scopes.sort_by_key(|scope| !scope.as_str().starts_with("admin:"));
    scopes
}

/// The scopes that are stored if none were requested.
fn all_scopes(view: &View, account: AccountId, principal: &Principal) -> Result<Vec<Permission>, Failure> {
    let all = Permission::parse(Grant::ALL_SCOPES)?;
    if level::of(view)? >= level::ORDINARY_LIFE {
        return Ok(vec![all]);
    }
    // Nodes of the previous release refresh tokens by the names in this list.
    let mut named = by_weight(scopes_of(view, account, principal)?);
    named.truncate(Grant::MAX_SCOPES - 1);
    named.push(all);
    Ok(named)
}

/// The part of the terms that is granted to a principal, according to the rows of `view`.
///
/// # Errors
/// [`Failure::NothingGranted`] if a program requests scopes or audiences and gets none, as in Keystone; [`Rejection::Invalid`]
/// for audiences that do not fit into a token.
pub(super) fn grant(
    view: &View,
    account: AccountId,
    principal: &Principal,
    terms: &Terms,
) -> Result<Grant, Failure> {
    let mut grant = Grant { client: terms.client.clone(), ..Grant::native(terms.access) };
    grant.profile = terms.profile;
    if terms.profile != TokenProfile::Keystone {
        grant.scope = terms.scope.clone().unwrap_or_default();
        return Ok(grant);
    }
    grant.scope = match &terms.scope {
        Some(asked) => {
            let owned = scopes_of(view, account, principal)?;
            asked.iter().filter(|scope| owned.contains(scope)).cloned().collect()
        }
        None => all_scopes(view, account, principal)?,
    };
    grant.audience = terms.audience.clone().unwrap_or_default();
    if let Principal::Service(id) = principal {
        let asked_in_vain = terms.scope.as_ref().is_some_and(|asked| !asked.is_empty());
        if grant.scope.is_empty() && asked_in_vain {
            return Err(Failure::NothingGranted);
        }
        if let Some(client) = service::find(view, account, *id)?.and_then(|row| row.value.client) {
            grant.access = client.token_lifetime.unwrap_or(terms.access);
            grant.audience = match &terms.audience {
                Some(asked) => asked.iter().filter(|who| client.audiences.contains(who)).cloned().collect(),
                None => client.audiences,
            };
        }
        if grant.audience.is_empty() && terms.audience.as_ref().is_some_and(|asked| !asked.is_empty()) {
            return Err(Failure::NothingGranted);
        }
        if serde_json::to_vec(&grant.audience).is_ok_and(|json| json.len() > MAX_AUDIENCE_BYTES) {
            let rule = "the audiences are too long for one token: request fewer";
            return Err(Rejection::invalid("audience", rule).into());
        }
    }
    Ok(grant)
}
