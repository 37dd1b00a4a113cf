//! Judges an access token that is the subject of a permission check. The check must read the same view.

use std::sync::Arc;

use conclave_cluster::state::View;

use super::access::GoodToken;
use crate::app::caller::BadToken;
use crate::app::terms::scopes_of;
use crate::app::{AUDIENCE, App, Failure};
use crate::domain::decision::TokenFacts;
use crate::domain::openid::api_access;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::keycloak::clients_behind;
use crate::domain::openid::session as client_session;
use crate::domain::organization::access;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Permission, Principal, Rejection};

/// A token, and what the API that received it expects of it.
pub struct TokenCheck<'t> {
    pub token: &'t str,
    pub audience: &'t str,
    /// Of the key whose DPoP proof the API has verified.
    pub thumbprint: Option<&'t str>,
    /// Separated by spaces.
    pub required_scopes: &'t str,
}

#[derive(Clone, Debug)]
pub struct TokenSubject {
    pub principal: Principal,
    /// The claim, which may be a legacy ID or a client ID.
    pub sub: String,
    pub facts: Arc<TokenFacts>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidToken {
    #[error("The token is not an access token of this account.")]
    Unknown,
    #[error("The token has expired.")]
    Expired,
    #[error("The token is revoked.")]
    Revoked,
    #[error("The token is for another audience.")]
    OtherAudience,
    #[error("The token is bound to a key, and `jkt` is not its thumbprint.")]
    KeyBound,
}

type Judged = Result<Result<TokenSubject, InvalidToken>, Failure>;

impl From<BadToken> for InvalidToken {
    fn from(bad: BadToken) -> Self {
        match bad {
            BadToken::NotOurs | BadToken::OfOtherApi => Self::Unknown,
            BadToken::Expired => Self::Expired,
            BadToken::Ended => Self::Revoked,
        }
    }
}

impl App {
    /// Fails only if this node cannot check the token.
    pub fn judge_token_subject(&self, view: &View, account: AccountId, check: &TokenCheck<'_>) -> Judged {
        if check.audience == AUDIENCE {
            return self.judge_native_subject(view, account, check);
        }

        let good = match self.judge_openid_access(view, account, check.token)? {
            Ok(good) => good,
            Err(bad) => return Ok(Err(bad.into())),
        };
        let GoodToken { claims, live } = &good;
        if !self.is_meant_for(view, account, &good, check.audience)? {
            return Ok(Err(InvalidToken::OtherAudience));
        }
        if claims.cnf.as_ref().is_some_and(|key| Some(key.jkt.as_str()) != check.thumbprint) {
            return Ok(Err(InvalidToken::KeyBound));
        }
        let scopes = match self.scopes_now(view, account, &good) {
            Ok(scopes) => scopes,
            // An API in the audience of the token was deleted.
            Err(Failure::Rejected(Rejection::BadRefreshToken)) => return Ok(Err(InvalidToken::Revoked)),
            Err(failure) => return Err(failure),
        };

        let confinement = access::confinement(view, account, claims.sid)?;
        let facts = TokenFacts {
            acr: claims.acr.clone(),
            auth_time: claims.auth_time,
            client: Some(claims.client_id.clone()),
            organization: confinement.or(access::of_session(view, account, claims.sid)?),
            is_confined: confinement.is_some(),
            scopes: parse_scopes(&scopes),
            scoped: list_scoped(view, account, &good, check.audience)?,
            lacks_required_scope: check.lacks_scope(&scopes),
        };
        Ok(Ok(TokenSubject {
            principal: live.session.principal,
            sub: claims.sub.clone(),
            facts: Arc::new(facts),
        }))
    }

    /// The tokens of `/v1` have no scopes.
    fn judge_native_subject(&self, view: &View, account: AccountId, check: &TokenCheck<'_>) -> Judged {
        let owner = match self.judge_for(view, TokenProfile::Native, check.token, None)? {
            Ok(owner) if owner.account() == account => owner,
            Ok(_) => return Ok(Err(InvalidToken::Unknown)),
            Err(bad) => return Ok(Err(bad.into())),
        };

        let claims = owner.claims();
        let facts = TokenFacts {
            acr: claims.acr.clone(),
            auth_time: claims.auth_time,
            organization: owner.confinement(),
            is_confined: owner.confinement().is_some(),
            lacks_required_scope: check.lacks_scope(""),
            // The `client_id` of such a token is a name that its owner has chosen.
            ..TokenFacts::default()
        };
        Ok(Ok(TokenSubject { principal: owner.principal(), sub: claims.sub.clone(), facts: Arc::new(facts) }))
    }

    /// In Keycloak's format, an audience is not part of the session, so its access rule and policies are applied here.
    fn is_meant_for(
        &self,
        view: &View,
        account: AccountId,
        good: &GoodToken,
        audience: &str,
    ) -> Result<bool, Failure> {
        // A token for Conclave's own API has a limit that only that API applies.
        if audience == api_access::AUDIENCE || !good.claims.aud.contains(audience) {
            return Ok(false);
        }
        if !good.claims.is_of_keycloak() {
            return Ok(true);
        }

        let Some(own) = client_session::find(view, account, good.claims.sid)? else { return Ok(false) };
        let usage = ClientCase::of_session(view, account, &good.live.session, &own, self.now(view))?;
        for api in clients_behind(view, account, audience)? {
            if api != own.client && !usage.is_admitted_at(view, account, &api)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl TokenCheck<'_> {
    fn lacks_scope(&self, granted: &str) -> bool {
        self.required_scopes.split_whitespace().any(|wanted| !granted.split(' ').any(|scope| scope == wanted))
    }
}

/// See [`TokenFacts::scoped`]. A machine can request each of its permissions as a scope.
fn list_scoped(
    view: &View,
    account: AccountId,
    good: &GoodToken,
    audience: &str,
) -> Result<Vec<Permission>, Failure> {
    let mut scoped = parse_scopes(&good.claims.scope);

    let mut clients = clients_behind(view, account, audience)?;
    clients.extend(ClientId::parse(&good.claims.client_id));
    for id in &clients {
        let found = client::find(view, account, id)?.map(|row| row.value);
        scoped.extend(found.into_iter().flat_map(|one| one.scopes.into_iter().chain(one.open_scopes)));
    }

    if let principal @ Principal::Service(_) = &good.live.session.principal {
        scoped.extend(scopes_of(view, account, principal)?);
    }
    Ok(scoped)
}

fn parse_scopes(text: &str) -> Vec<Permission> {
    text.split(' ').filter_map(|scope| Permission::parse(scope).ok()).collect()
}
