//! Verifies what a browser posts to the ACS URL.

use conclave_cluster::state::View;
use conclave_saml::Incoming;
use conclave_saml::sp::{self, Expected, Outcome};
use serde::{Deserialize, Serialize};

use super::attributes::Attributes;
use super::groups::CarriedGroups;
use super::request::{RESTARTED, session_of};
use super::{ServiceProviderUrls, decode};
use crate::app::federation::gaps::{Gaps, Unread};
use crate::app::openid::IssuerUrls;
use crate::app::{App, Failure, Request};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::federation::failure::RejectedResponse;
use crate::domain::federation::{Assertion, Provider, ProviderRef, Saml};
use crate::domain::saml::key::{self, Owner};
use crate::domain::{AccountId, SessionId, Timestamp, level};
use crate::leader::Gate;

/// A response on its way from the ACS URL to the page that has the browser's cookies.
#[derive(Serialize, Deserialize)]
pub struct SamlResponse {
    pub provider: ProviderRef,
    pub outcome: SamlOutcome,
}

#[derive(Serialize, Deserialize)]
pub enum SamlOutcome {
    /// It answers the request that names this session. Whether this browser has sent that request is still to be checked.
    Verified { session: SessionId, request_id: String, verified: Box<VerifiedResponse> },
    /// It is valid, but answers no request. `is_restarted` if it came for the request that followed such a response.
    Unsolicited { is_restarted: bool },
    /// It has been recorded.
    Rejected { cause: RejectedResponse, at: Timestamp },
}

/// What a response with a valid signature says.
#[derive(Serialize, Deserialize)]
pub struct VerifiedResponse {
    pub assertion: Assertion,
    /// Why its email address allows neither a new user nor a link.
    pub email_fault: Option<RejectedResponse>,
    #[serde(deserialize_with = "sealed_value::appended")]
    unread_groups: Option<Unread>,
    /// In place of those in `assertion`.
    #[serde(deserialize_with = "sealed_value::appended")]
    groups: Option<CarriedGroups>,
}

const PROVIDER_ERROR: &str = "The response reports an error at the identity provider.";

impl VerifiedResponse {
    /// The assertion with its groups; `None` if the mapping has changed since.
    pub(in crate::app::federation) fn unpack(&self, provider: &Provider) -> Option<(Assertion, Gaps)> {
        let mut assertion = self.assertion.clone();
        if let Some(groups) = &self.groups {
            assertion.groups = groups.unpack(provider)?;
        }
        Some((assertion, Gaps { unread_groups: self.unread_groups, ..Gaps::default() }))
    }
}

/// Whether the status is one with which providers say that the user has canceled, or may not use the application.
pub fn is_denied_at_provider(rejected: &RejectedResponse) -> bool {
    let status = rejected.mismatch.as_ref().and_then(|values| values.received.split(':').next());
    rejected.rule == PROVIDER_ERROR && matches!(status, Some("AuthnFailed" | "RequestDenied"))
}

impl App {
    /// Verifies a posted form, and seals the result.
    pub async fn receive_saml_response(
        &self,
        view: &View,
        (account, urls): (AccountId, &IssuerUrls),
        (provider, saml): (&Provider, &Saml),
        form: &[u8],
        request: &Request,
    ) -> Result<String, Failure> {
        // Anybody can post here, and an encrypted assertion costs private-key operations.
        self.admit(Gate::Page, None, request).await?;
        let ours = ServiceProviderUrls::new(urls, account, provider.id.as_str());
        let keys = key::list(view, account, &Owner::Provider(provider.reference()))?;
        let expected = Expected {
            issuer: &saml.entity_id,
            certificates: &saml.certificates.iter().map(decode).collect::<Result<Vec<_>, _>>()?,
            audience: &ours.entity_id,
            acs_url: &ours.acs_url,
            decryption_keys: &keys
                .iter()
                .map(|key| self.open_saml_key(account, key))
                .collect::<Result<Vec<_>, _>>()?,
            now: self.saml_now(view),
        };
        let outcome = match read(provider, form, &expected) {
            Ok(Read::Unsolicited { is_restarted }) => Ok(SamlOutcome::Unsolicited { is_restarted }),
            Ok(Read::Signed(signed)) => {
                let attributes = Attributes { provider, saml, signed: &signed };
                if let Some((_, detail)) = attributes.groups_fault() {
                    self.record_provider_failure(account, provider, &detail, request).await;
                }
                self.verified_outcome(view, &attributes, level::of(view)?)
            }
            Err(rejected) => Err(rejected),
        };
        let outcome = match outcome {
            Ok(outcome) => outcome,
            Err(rejected) => {
                self.record_rejected_response(account, provider, &rejected, request).await;
                SamlOutcome::Rejected { cause: rejected, at: self.now(view) }
            }
        };
        let response = SamlResponse { provider: provider.reference(), outcome };
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::SamlResponse, account.as_str(), &response)?)
    }

    /// `None` if it is not ours.
    pub fn open_saml_response(&self, account: AccountId, sealed: &str) -> Option<SamlResponse> {
        sealed_value::open(self.sealing_key().ok()?, Purpose::SamlResponse, account.as_str(), sealed).ok()
    }

    fn verified_outcome(
        &self,
        view: &View,
        attributes: &Attributes<'_>,
        cluster_level: u32,
    ) -> Result<SamlOutcome, RejectedResponse> {
        let request_id = attributes.signed.in_response_to.clone();
        let session = session_of(&request_id).ok_or_else(|| {
            RejectedResponse::new("The response answers a request of another service provider.")
                .with("the ID of our request in InResponseTo", &request_id)
        })?;
        let authenticated_at = self.ahead(view).time(Timestamp(attributes.signed.authn_instant.0));
        let mut assertion = attributes.assertion(self.now(view), authenticated_at)?;

        // A node of an older release would see no groups, and remove the user from all.
        let groups = (cluster_level >= level::GUARDS)
            .then(|| CarriedGroups::pack(attributes.provider, &std::mem::take(&mut assertion.groups)));
        let verified = Box::new(VerifiedResponse {
            assertion,
            email_fault: attributes.email_fault(),
            unread_groups: attributes.groups_fault().map(|(unread, _)| unread),
            groups,
        });
        Ok(SamlOutcome::Verified { session, request_id, verified })
    }
}

enum Read {
    Signed(Box<sp::Assertion>),
    Unsolicited { is_restarted: bool },
}

fn read(provider: &Provider, form: &[u8], expected: &Expected<'_>) -> Result<Read, RejectedResponse> {
    if !provider.is_enabled {
        return Err(RejectedResponse::new("The identity provider is disabled."));
    }
    let incoming = Incoming::from_form(form).map_err(|error| rejected(&error))?;
    match sp::read_response(&incoming, expected).map_err(|error| rejected(&error))? {
        Outcome::Success(signed) => Ok(Read::Signed(Box::new(signed))),
        Outcome::Unsolicited => {
            Ok(Read::Unsolicited { is_restarted: incoming.relay_state.as_deref() == Some(RESTARTED) })
        }
        Outcome::Failure { status, .. } => {
            let said = status.message.as_ref().map_or_default(|message| format!(": {message}"));
            let rejected = RejectedResponse::new(PROVIDER_ERROR);
            Err(rejected.with("Success", &format!("{}{said}", status.name())))
        }
    }
}

fn rejected(error: &conclave_saml::Error) -> RejectedResponse {
    match (&error.expected, &error.received) {
        (Some(expected), Some(received)) => RejectedResponse::new(&error.message).with(expected, received),
        (None, Some(received)) => {
            RejectedResponse::new(&format!("{} Received: `{}`.", error.message, received.replace('`', "'")))
        }
        (_, None) => RejectedResponse::new(&error.to_string()),
    }
}
