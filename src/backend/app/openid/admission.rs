//! Access rules at the token endpoint, and the audit records of all denials.

use conclave_cluster::state::View;

use super::assurance::Assurance;
use super::clients::KnownClient;
use super::request::OAuthError;
use crate::app::sign_in_failures::detail;
use crate::app::{App, Failure, Request};
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::access::{self, Denial};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::session::{Program, factors};
use crate::domain::sign_in::failures;
use crate::domain::{AccountId, Actor, Origin, Principal, session};

/// The event of a denial. Its target is the client whose rule denied.
pub const DENIAL_EVENT: &str = failures::ACCESS_DENIED;

impl App {
    /// Records a denial in the trail of checks, with a short delay. `requester` is the client that sent the request.
    pub fn record_denial(
        &self,
        account: AccountId,
        by: Actor,
        origin: Origin,
        requester: &ClientId,
        denial: &Denial,
    ) {
        let (client, reason) = match denial {
            Denial::NotAdmitted(client) => (client, detail::NOT_ADMITTED.to_owned()),
            Denial::Assurance(client, level) => (client, format!("requires {}", level.name())),
        };
        let observation = Observation {
            trail: Trail::Checks,
            by,
            origin,
            action: DENIAL_EVENT.to_owned(),
            target: format!("client/{client}"),
            success: false,
            detail: if client == requester {
                reason
            } else {
                format!("{reason}{}{requester}", detail::REQUESTED_BY)
            },
            count: 1,
            used: None,
        };
        self.observe(account, observation);
    }

    /// The error for client credentials or a token exchange that an access rule denies. The command decides again, but its
    /// rejection does not say why.
    pub(super) fn program_denial(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        program: &Program,
        request: &Request,
    ) -> Result<Option<OAuthError>, Failure> {
        let principal = match program.subject {
            Some(subject) => session::find(view, account, subject)?.map(|row| row.value.principal),
            None => client.row.acts_as.map(Principal::Service),
        };
        let Some(principal) = principal else { return Ok(None) };
        let session = program.subject.unwrap_or(program.session);
        let reached = Assurance::of(&factors(view, account, session)?);
        let requested = (&program.client, program.resources.as_slice());
        let Some(denial) = access::denial(view, account, &principal, requested, reached)? else {
            return Ok(None);
        };
        let by = Actor::SignedIn { principal, session };
        self.record_denial(account, by, request.origin.clone(), &program.client, &denial);
        Ok(Some(match denial {
            Denial::NotAdmitted(id) if id == program.client => OAuthError(
                "invalid_request",
                "The access rule of this client does not admit the user of `subject_token`.",
            ),
            Denial::NotAdmitted(_) => OAuthError(
                "invalid_target",
                "The access rule of this `resource` does not admit the user or service account.",
            ),
            Denial::Assurance(..) => OAuthError(
                "invalid_request",
                "An access rule requires stronger authentication than `subject_token` has: sign the user in with \
                 `acr_values`.",
            ),
        }))
    }
}
