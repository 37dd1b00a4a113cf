//! What the parameter `claims` and the client's profile add to an authorization request.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::assurance::{Assurance, list_essential};
use super::authorize::Browser;
use super::clients::KnownClient;
use super::mapped::Subject;
use super::request::OAuthError;
use super::requested_claims;
use super::seen::id_of;
use crate::app::Failure;
use crate::auth::mint::Mint;
use crate::domain::openid::requested_claims::RequestedClaims;
use crate::domain::openid::{keycloak, profile};
use crate::domain::{AccountId, Label, SessionId, Timestamp, level};

/// Sealed requests and codes have these at their end, which earlier releases ignore.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Demands {
    pub(super) claims: RequestedClaims,
    /// A digest of the `sub` that the ID token must have.
    subject: Option<[u8; 16]>,
    /// With the profile: the levels of an essential `acr`, of which the user must reach one.
    levels: Option<Vec<Assurance>>,
    /// With the profile: the session that every code of this request names, so that only one of them yields tokens.
    pub(super) session: Option<SessionId>,
}

impl Demands {
    /// Ignores what is malformed in `claims`, as earlier releases do.
    pub(super) fn read(
        view: &View,
        account: AccountId,
        client: &KnownClient,
        claims: Option<&str>,
        scopes: &[Label],
    ) -> Result<Self, Failure> {
        let mut demands = Self::default();
        let is_fapi = profile::is_fapi(view, account, &client.row);
        if is_fapi {
            demands.session = Some(SessionId::new(Mint::random().session_id()?));
        }

        let claims = claims.filter(|_| scopes.iter().any(|scope| scope.as_str() == "openid"));
        let Some(claims) = claims.and_then(|text| serde_json::from_str::<Value>(text).ok()) else {
            return Ok(demands);
        };

        demands.subject =
            claims.pointer("/id_token/sub/value").and_then(Value::as_str).map(|sub| id_of(&[sub]));
        let essential = list_essential(&claims);
        if is_fapi && !essential.is_empty() {
            demands.levels = Some(essential.into_iter().filter_map(Assurance::named).collect());
        }
        // In Keycloak's format, scopes can require roles, and mappers decide about claims.
        if level::of(view)? >= level::REQUESTED_CLAIMS
            && keycloak::of(view, account, &client.row.id)?.is_none()
        {
            demands.claims = requested_claims::parse(&claims, scopes);
        }
        Ok(demands)
    }

    /// Whether the profile rejects the request: it has yielded tokens, or is older than the profile.
    pub(super) fn is_spent(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        now: Timestamp,
    ) -> Result<bool, Failure> {
        Ok(match self.session {
            Some(session) => profile::is_request_used(view, account, session, now)?,
            None => profile::is_fapi(view, account, &client.row),
        })
    }

    /// Why this browser gets no code.
    pub(super) fn find_unmet(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        browser: &Browser,
    ) -> Result<Option<OAuthError>, Failure> {
        let user = Subject::new(view, account, &browser.session.principal, None);
        if let Some(expected) = self.subject
            && expected != id_of(&[user.identify_at(&client.row.id)?.as_str()])
        {
            return Ok(Some(OTHER_USER));
        }

        let is_too_weak =
            self.levels.as_ref().is_some_and(|levels| levels.iter().all(|one| browser.assurance < *one));
        Ok(is_too_weak.then_some(TOO_WEAK))
    }

    /// The form in sealed values, which keeps the usual ones short.
    pub(super) fn unless_empty(&self) -> Option<Self> {
        (*self != Self::default()).then(|| self.clone())
    }
}

pub(super) const SPENT: OAuthError = OAuthError(
    "invalid_request_uri",
    "This `request_uri` was already used or is no longer valid: push a new request.",
);
const OTHER_USER: OAuthError = OAuthError(
    "login_required",
    "Another user is signed in than the `sub` in `claims`: repeat the request with `prompt=login`.",
);
const TOO_WEAK: OAuthError = OAuthError(
    "unmet_authentication_requirements",
    "The user has not reached the essential `acr` in `claims`.",
);
