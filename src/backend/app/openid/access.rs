//! Handles tokens after they were issued: returns claims, checks validity, and revokes them.

use std::sync::Arc;

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Value, json};

use super::clients::KnownClient;
use super::keycloak::{self, Keycloak};
use super::keys::AccountKeys;
use super::lists::Lists;
use super::mapped::Subject;
use super::membership::Membership;
use super::profile::unpack_session;
use super::realm::is_realm_issuer;
use super::refresh_token::session_of_refresh;
use super::requested_claims::release;
use super::token::{AccessClaims, still_granted};
use super::{api_scope, claims};
use crate::app::caller::BadToken;
use crate::app::terms::scopes_of;
use crate::app::{App, Failure, Request};
use crate::auth::cache::TokenHash;
use crate::auth::jws;
use crate::auth::signer::ACCESS_TOKEN_TYP;
use crate::domain::access_policy::sessions::terms_of;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::mapping::Destination;
use crate::domain::openid::session as client_session;
use crate::domain::openid::{OpenIdCommand, legacy_id, requested_claims};
use crate::domain::session::{self, Live, TokenProfile};
use crate::domain::{AccountId, Action, Label, Permission, Rejection, SessionId, Timestamp};

/// The claims that are read from an ID token which a client sends back.
#[derive(Clone, Debug, Deserialize)]
pub struct IdHint {
    pub iss: String,
    /// The ID of the user, also if the token has a legacy ID or a mapped `sub`.
    pub sub: String,
    pub sid: SessionId,
    pub aud: String,
    /// Only access tokens have it. In the format of Keycloak, their header is that of an ID token.
    client_id: Option<String>,
    /// Ends in `:` and the ID of the user.
    jti: Option<String>,
}

/// A valid access token, and its session.
#[derive(Clone, Debug)]
pub struct GoodToken {
    pub claims: Arc<AccessClaims>,
    pub live: Live,
}

/// Longer tokens are verified each time, because clients determine how long their tokens are.
const MAX_REMEMBERED_BYTES: usize = 4 * 1_024;

impl App {
    /// The claims of an access token, if it is valid now.
    ///
    /// # Errors
    /// If this node cannot check the token.
    pub fn openid_access(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<GoodToken>, Failure> {
        Ok(self.judge_openid_access(view, account, token)?.ok())
    }

    /// The same, with the reason.
    pub(super) fn judge_openid_access(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Result<GoodToken, BadToken>, Failure> {
        let Some(issuer) = self.openid_issuer(view, account)? else { return Ok(Err(BadToken::NotOurs)) };
        let now = self.now(view);
        let Some(claims) = self.signed_claims(&*self.openid_keys(view, account)?, token, now) else {
            return Ok(Err(BadToken::NotOurs));
        };
        if claims.left_at(now) == 0 {
            return Ok(Err(BadToken::Expired));
        }
        if claims.iss != issuer && !is_realm_issuer(view, account, &claims.iss)? {
            return Ok(Err(BadToken::NotOurs));
        }

        // Only the full client id shows at which host a client describes itself, and so whether the account still allows it.
        let is_described = claims.client_id.starts_with("https://");
        if is_described && self.find_client(view, account, &claims.client_id)?.is_none() {
            return Ok(Err(BadToken::Ended));
        }
        let live = match session::live(view, account, claims.sid, now) {
            Ok(live) if live.session.grant.profile == TokenProfile::OpenId => live,
            Ok(_) | Err(Rejection::Unauthenticated) => return Ok(Err(BadToken::Ended)),
            Err(rejection) => return Err(rejection.into()),
        };
        let own = client_session::find(view, account, claims.sid)?;
        let is_void = own.is_none_or(|own| claims.made_at() <= own.void_until);
        Ok(if is_void { Err(BadToken::Ended) } else { Ok(GoodToken { claims, live }) })
    }

    /// The claims of an access token that one of these keys has signed. Each signature is checked once.
    fn signed_claims(&self, keys: &AccountKeys, token: &str, now: Timestamp) -> Option<Arc<AccessClaims>> {
        let (known, hash) = (&self.openid.tokens.0, TokenHash::of(token));
        if let Some(claims) = known.get(&hash, |kid, _| keys.is_for_access(kid, now)) {
            return Some(claims);
        }
        let jws::Header { kid, typ, .. } = jws::header(token)?;
        if !keys.is_for_access(&kid, now) {
            return None;
        }
        let claims: Arc<AccessClaims> = Arc::new(keys.verify(&typ, token)?);
        let expected = if claims.is_of_keycloak() { keycloak::HEADER_TYP } else { ACCESS_TOKEN_TYP };
        if typ != expected {
            return None;
        }
        if token.len() <= MAX_REMEMBERED_BYTES {
            // No other key ever has the same id, so the id is enough.
            known.put(hash, &kid, [0; 32], Arc::clone(&claims));
        }
        Some(claims)
    }

    /// The claims of a user, for a valid access token.
    ///
    /// # Errors
    /// If this node cannot read the claims.
    pub fn userinfo(&self, view: &View, account: AccountId, token: &GoodToken) -> Result<Value, Failure> {
        let client =
            self.find_client(view, account, &token.claims.client_id)?.ok_or(Rejection::Unauthenticated)?;
        let session = &token.live.session;
        let membership = Membership::of_session(view, account, session, self.now(view))?;
        let subject = Subject::new(view, account, &session.principal, membership.as_ref());
        userinfo_of(subject, &client, membership.as_ref(), &token.claims)
    }

    /// The introspection of a token (RFC 7662). A token is inactive for a client unless it is the client's own, or for an API
    /// of the client.
    ///
    /// # Errors
    /// If this node cannot check the token.
    pub fn introspect_openid(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
    ) -> Result<Value, Failure> {
        let inactive = json!({"active": false});
        if let Some(good) = self.openid_access(view, account, token)? {
            if good.claims.client_id != client.name
                && !is_audience(view, account, client, &good, self.now(view))?
            {
                return Ok(inactive);
            }
            let scope = match self.scopes_now(view, account, &good) {
                Ok(scope) => scope,
                // An API in the audience of the token was deleted.
                Err(Failure::Rejected(Rejection::BadRefreshToken)) => return Ok(inactive),
                Err(failure) => return Err(failure),
            };
            // Nobody has vetted such a client, so it learns only what the user has consented to.
            let may_see_name = !client.is_self_made() || scope.split(' ').any(|scope| scope == "profile");
            let mut claims = AccessClaims { scope, scopes_omitted: false, ..(*good.claims).clone() };
            let membership = Membership::of_session(view, account, &good.live.session, self.now(view))?;
            let subject = Subject::new(view, account, &good.live.session.principal, membership.as_ref());
            if claims.is_of_keycloak() {
                let id = ClientId::parse(&claims.client_id)?;
                if let Some(keycloak) = Keycloak::of(subject, &id, &claims.scope)? {
                    keycloak.complete(&mut claims, &good.claims.scope)?;
                }
            } else if std::mem::take(&mut claims.claims_omitted) {
                subject.mapped_for_audience(&good.claims, membership.as_ref())?.add_all(&mut claims.mapped);
            }
            if let Some(own) = membership.filter(|own| own.is_named_in(&good.claims.mapped)) {
                claims.mapped.extend(own.claims());
            }
            let told = serde_json::to_value(&claims);
            let mut told = told.map_err(|_| Failure::Internal("the claims are not valid JSON"))?;
            if let Some(members) = told.as_object_mut() {
                let kind = if good.claims.cnf.is_some() { "DPoP" } else { "Bearer" };
                members.insert("active".to_owned(), true.into());
                members.insert("token_type".to_owned(), kind.into());
                if may_see_name {
                    members.insert("username".to_owned(), good.live.standing.name.into());
                }
            }
            return Ok(told);
        }
        let Some((own, session)) = session_of_refresh(view, account, token)? else {
            return Ok(inactive);
        };
        let is_good = own.client == client.row.id && self.is_current_refresh(view, account, token)?;
        Ok(if is_good {
            let scopes: Vec<String> = own.scopes.iter().map(ToString::to_string).collect();
            let subject =
                Subject::new(view, account, &session.principal, None).identify_at(&client.row.id)?;
            let expires_at = terms_of(view, account, session.id)?.cap(session.expires_at);
            let membership = Membership::of_session(view, account, &session, self.now(view))?;
            let mut told = json!({
                "active": true,
                "client_id": client.name, "sub": subject, "scope": scopes.join(" "),
                "exp": self.ahead(view).date(expires_at).seconds(), "token_type": "refresh_token",
            });
            if let Some(members) = told.as_object_mut() {
                members.extend(membership.iter().flat_map(Membership::claims));
            }
            told
        } else {
            inactive
        })
    }

    /// The scopes of a token that are still granted: its owner may have lost a role since.
    pub(super) fn scopes_now(
        &self,
        view: &View,
        account: AccountId,
        good: &GoodToken,
    ) -> Result<String, Failure> {
        let own = client_session::find(view, account, good.claims.sid)?.ok_or(Rejection::Unauthenticated)?;
        let Some(client) = self.find_client(view, account, &good.claims.client_id)? else {
            return Ok(String::new());
        };
        let scopes = good.claims.scope.split(' ').filter_map(|scope| Label::parse(scope).ok());
        let scopes: Vec<Label> = scopes.collect();
        let session = &good.live.session;
        // Of the APIs of the session, those in the audience of this token.
        let is_meant = |one: &Label| good.claims.aud.is_for(std::slice::from_ref(one));
        let resources = own.resources.into_iter().filter(is_meant).collect();
        let is_for_api = api_scope::is_of_token(view, account, session.id, &scopes)?;
        let membership = Membership::of_session(view, account, session, self.now(view))?;
        let (named, _) = still_granted(
            view,
            account,
            &client,
            (session, membership.as_ref()),
            &scopes,
            resources,
            is_for_api,
        )?;
        if !good.claims.scopes_omitted {
            return Ok(named.join(" "));
        }
        let all = scopes_of(view, account, &session.principal)?;
        Ok(all.iter().map(Permission::as_str).collect::<Vec<_>>().join(" "))
    }

    /// Revokes a token of the client (RFC 7009). A refresh token ends its session; an access token becomes invalid, with all
    /// earlier ones of its session. An invalid token, or one of another client, is no error.
    pub async fn revoke_openid(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
        request: &Request,
    ) -> Result<(), Failure> {
        let action = if let Some(good) = self.openid_access(view, account, token)? {
            if good.claims.client_id != client.name {
                return Ok(());
            }
            let (session, until) = (good.claims.sid, good.claims.made_at());
            Action::OpenId(OpenIdCommand::VoidTokens { session, until })
        } else {
            match session_of_refresh(view, account, token)? {
                Some((own, session))
                    if own.client == client.row.id && !session::has_ended(view, account, &session)? =>
                {
                    Action::EndSession { session: session.id }
                }
                Some(_) | None => return Ok(()),
            }
        };
        self.execute_as_system_for(account, action, request).await.map(drop)
    }

    /// Signs a user out by a refresh token of the client: the browser session ends as by a hint, and so does the session of the token,
    /// even with `offline_access`. Returns whether the token is one of this client.
    pub async fn sign_out_by_refresh(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
        request: &Request,
    ) -> Result<bool, Failure> {
        let found = session_of_refresh(view, account, token)?;
        let Some((own, session)) = found.filter(|(own, _)| own.client == client.row.id) else {
            return Ok(false);
        };
        // A token that was revoked has no power over the browser.
        if session::has_ended(view, account, &session)? {
            return Ok(true);
        }
        if let Some(browser) = own.parent {
            self.sign_out_session(view, account, (&session.principal.id(), browser), &request.step(1))
                .await?;
        }
        let action = Action::EndSession { session: session.id };
        self.execute_as_system_for(account, action, &request.step(2)).await.map(|_| true)
    }

    /// The claims of an ID token of this cluster, expired or not.
    ///
    /// # Errors
    /// If this node cannot check the token.
    pub fn openid_hint(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<IdHint>, Failure> {
        let Some(issuer) = self.openid_issuer(view, account)? else { return Ok(None) };
        let signed = self.openid_keys(view, account)?.verify("JWT", token).map(unpack_session);
        let hint: Option<IdHint> = signed.and_then(|claims| serde_json::from_value(claims).ok());
        let Some(mut hint) = hint.filter(|hint| hint.client_id.is_none()) else { return Ok(None) };
        if hint.iss != issuer && !is_realm_issuer(view, account, &hint.iss)? {
            return Ok(None);
        }
        if let Some((_, user)) = hint.jti.as_deref().and_then(|jti| jti.split_once(':')) {
            user.clone_into(&mut hint.sub);
        } else if let Some(user) = legacy_id::user_of(view, account, &hint.sub)? {
            hint.sub = user.to_string();
        }
        Ok(Some(hint))
    }
}

/// Whether a token is for an API of the client. In the format of Keycloak, the audience may be the client's ID. Such an audience
/// is not part of the session, so its access rule and policies are applied here.
fn is_audience(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    good: &GoodToken,
    now: Timestamp,
) -> Result<bool, Failure> {
    let names_resource = good.claims.aud.is_for(&client.row.resources);
    if !good.claims.is_of_keycloak() {
        return Ok(names_resource);
    }
    let Some(own) = client_session::find(view, account, good.claims.sid)? else { return Ok(false) };
    let usage = ClientCase::of_session(view, account, &good.live.session, &own, now)?;
    Ok((names_resource || good.claims.aud.contains(&client.name))
        && usage.is_admitted_at(view, account, &client.row.id)?)
}

/// The response of `userinfo` for an access token. It also has the mapped claims that were too large for their token.
pub(super) fn userinfo_of(
    subject: Subject<'_>,
    client: &KnownClient,
    membership: Option<&Membership>,
    access: &AccessClaims,
) -> Result<Value, Failure> {
    let Subject { view, account, principal, .. } = subject;
    let mut told = claims::of(view, account, &client.row.id, principal, &access.scope)?;
    let names = requested_claims::of(view, account, access.sid)?.userinfo;
    told.extend(release(view, account, client, principal, &names)?);
    let of_id_token = subject.mapped(&client.row.id, Destination::IdToken, access, membership)?;
    let may_be_omitted = of_id_token.may_exceed_id_token(&told, access);

    if let Some(keycloak) = Keycloak::of(subject, &client.row.id, &access.scope)? {
        keycloak.add_to_userinfo(&mut told)?;
    } else {
        Lists::read(subject, &access.scope, &client.row, usize::MAX)?.add_to_userinfo(&mut told);
    }
    if may_be_omitted {
        of_id_token.add_all(&mut told);
    }
    if access.claims_omitted && !access.is_of_keycloak() {
        subject.mapped_for_audience(access, membership)?.add_all(&mut told);
    }
    subject.mapped(&client.row.id, Destination::UserInfo, access, membership)?.add_all(&mut told);
    told.extend(membership.into_iter().flat_map(Membership::claims));
    Ok(Value::Object(told))
}
