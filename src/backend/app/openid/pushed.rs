//! Requests that an application sends before the browser arrives (RFC 9126). They are sealed, like codes, so nothing is stored.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::authorize::REQUEST_LIFETIME_MS;
use super::clients::ClientProof;
use super::demands::Demands;
use super::organization::OrganizationRequest;
use super::request::{AuthorizationRequest, Fault, OAuthError, Parameters, Refused};
use crate::app::{App, Failure, Request};
use crate::auth::mint::{MintKey, NoRandomness};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::{AccountId, Lifetime, Timestamp};
use crate::leader::Gate;

/// The beginning of the `request_uri` of such a request.
pub(super) const URN: &str = "urn:ietf:params:oauth:request_uri:";

/// The time within which the browser must arrive.
pub const PUSHED_SECS: u64 = 90;

/// Limited, because the browser sends it in a URL.
const MAX_URI_BYTES: usize = 4_500;

#[derive(Serialize, Deserialize)]
struct Pushed {
    authorization: AuthorizationRequest,
    until: Timestamp,
    #[serde(deserialize_with = "sealed_value::appended")]
    provider_hint: Option<String>,
    #[serde(deserialize_with = "sealed_value::appended")]
    demands: Option<Demands>,
    #[serde(deserialize_with = "sealed_value::appended")]
    organization: Option<OrganizationRequest>,
}

/// The `request_uri` of a request. It is valid for `lifetime` after the application has sent the request.
fn address(
    key: &MintKey,
    account: AccountId,
    authorization: AuthorizationRequest,
    lifetime: Lifetime,
) -> Result<String, NoRandomness> {
    let until = authorization.asked_at.plus(lifetime);
    let demands = authorization.demands.unless_empty();
    let organization = authorization.organization.unless_empty();
    let pushed = Pushed {
        provider_hint: authorization.provider_hint.clone(),
        authorization,
        until,
        demands,
        organization,
    };
    let sealed = sealed_value::seal(key, Purpose::Pushed, account.as_str(), &pushed)?;
    Ok(format!("{URN}{sealed}"))
}

/// The request in a `request_uri`, if it is still valid.
fn opened(key: &MintKey, account: AccountId, uri: &str, now: Timestamp) -> Option<AuthorizationRequest> {
    let sealed = uri.strip_prefix(URN)?;
    let pushed = sealed_value::open::<Pushed>(key, Purpose::Pushed, account.as_str(), sealed).ok()?;
    let demands = pushed.demands.unwrap_or_default();
    (now <= pushed.until).then_some(AuthorizationRequest {
        provider_hint: pushed.provider_hint,
        demands,
        organization: pushed.organization.unwrap_or_default(),
        ..pushed.authorization
    })
}

impl App {
    /// Accepts a request, and returns the `request_uri` with which the browser refers to it.
    ///
    /// # Errors
    /// [`crate::domain::Rejection::BadCredentials`] if the client is not authenticated; or if this node cannot check the
    /// request.
    pub async fn push_request(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
        mut authorization: Parameters,
        resources: &[String],
        request: &Request,
    ) -> Result<Result<String, OAuthError>, Failure> {
        // Only its document has the keys of such a client. Anybody can send an assertion, so this is rate-limited. Without one,
        // the request is that of a public client, and `read_request` rejects it if the document turns out to have keys.
        if proof.assertion.is_some() && self.wants_document(view, account, &proof.id)? {
            self.admit(Gate::Service, None, request).await?;
            if let Err(error) = self.require_document(view, account, &proof.id).await? {
                return Ok(Err(error));
            }
        }
        let client = self.prove_client(view, account, proof, request).await?;
        authorization.client_id = Some(client.name.clone());
        if authorization.request_uri.is_some() {
            return Ok(Err(OAuthError(
                "invalid_request",
                "A pushed authorization request must not contain `request_uri`.",
            )));
        }
        authorization.is_pushed = true;
        let authorization = match self.read_request(view, account, authorization, resources)? {
            Ok((authorization, _)) => authorization,
            Err(Refused::Application(_, error)) => return Ok(Err(error)),
            Err(Refused::Page(Fault::NoRedirectUri)) => {
                return Ok(Err(OAuthError("invalid_request", "`redirect_uri` is missing.")));
            }
            Err(Refused::Page(Fault::UnknownRedirectUri { cause: Some(cause), .. })) => {
                return Ok(Err(OAuthError("invalid_request", cause)));
            }
            Err(Refused::Page(_)) => {
                let description = "`redirect_uri` is not registered for this client.";
                return Ok(Err(OAuthError("invalid_request", description)));
            }
        };
        let uri = address(self.sealing_key()?, account, authorization, Lifetime::from_secs(PUSHED_SECS))?;
        if uri.len() > MAX_URI_BYTES {
            let description = "The authorization request is too long. Shorten it, for example in `state`.";
            return Ok(Err(OAuthError("invalid_request", description)));
        }
        Ok(Ok(uri))
    }

    /// The request that a client has pushed, if the `request_uri` is valid and in time.
    ///
    /// # Errors
    /// While this node does not have the cluster's secrets yet.
    pub fn pushed_request(
        &self,
        view: &View,
        account: AccountId,
        uri: &str,
    ) -> Result<Option<AuthorizationRequest>, Failure> {
        Ok(opened(self.sealing_key()?, account, uri, self.now(view)))
    }

    /// Another `request_uri` for a request that a browser has brought in time. It is valid as long as pages are.
    pub fn keep_pushed(
        &self,
        account: AccountId,
        authorization: AuthorizationRequest,
    ) -> Result<String, Failure> {
        Ok(address(self.sealing_key()?, account, authorization, Lifetime(REQUEST_LIFETIME_MS))?)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_request_that_was_brought_in_time_lasts_as_long_as_a_page() {
        let (key, account) = (MintKey::random().unwrap(), AccountId::DEFAULT);
        let authorization: AuthorizationRequest = serde_json::from_value(json!({
            "client": "orders", "client_type": "Public",
            "to": {"uri": "https://a.example/cb", "is_trusted": true, "mode": "Query"},
            "scopes": [], "resources": [], "wants_sign_in": false, "wants_consent": false, "is_silent": false,
            "asked_at": 0,
        }))
        .unwrap();
        let opens = |uri: &str, ms| opened(&key, account, uri, Timestamp(ms));
        let pushed = address(&key, account, authorization.clone(), Lifetime::from_secs(PUSHED_SECS)).unwrap();
        assert_eq!(opens(&pushed, 90_000), Some(authorization));
        assert_eq!(opens(&pushed, 90_001), None);
        let mut kept = pushed;
        // A repeated use does not extend the lifetime.
        for ms in [90_000, REQUEST_LIFETIME_MS] {
            let brought = opens(&kept, ms).unwrap();
            kept = address(&key, account, brought, Lifetime(REQUEST_LIFETIME_MS)).unwrap();
        }
        assert_eq!(opens(&kept, REQUEST_LIFETIME_MS + 1), None);
    }
}
