//! Access rules and policies at the token endpoint, and the audit records of all denials.

use conclave_cluster::state::View;

use super::assurance::Assurance;
use super::clients::KnownClient;
use super::device::Allowed;
use super::request::OAuthError;
use crate::app::sign_in_failures::detail;
use crate::app::{App, Failure, Request};
use crate::domain::access_policy::{self, Authenticated, Circumstances};
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::access::Denial;
use crate::domain::openid::client::{ClientId, ClientType};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::session::{ClientSession, Program};
use crate::domain::organization;
use crate::domain::session::Session;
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
            Denial::NotAdmitted(client) | Denial::Organization(client, _) => {
                (client, detail::NOT_ADMITTED.to_owned())
            }
            Denial::Assurance(client, level) => (client, format!("requires {}", level.name())),
            Denial::Policy(client, violation) => (client, violation.detail()),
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
        let Some(usage) = self.find_program_case(view, account, client, program, request)? else {
            return Ok(None);
        };
        let denial = usage.denial(view, account)?;
        let session = program.subject.unwrap_or(program.session);
        self.record_decision(view, account, &usage, session, &request.origin, denial.as_ref());

        let Some(denial) = denial else { return Ok(None) };
        Ok(Some(match denial {
            Denial::NotAdmitted(id) if id == program.client => OAuthError(
                "invalid_request",
                "The access rule of this client does not admit the user of `subject_token`.",
            ),
            Denial::Organization(..) => {
                OAuthError("invalid_request", "This client requires a `subject_token` for an organization.")
            }
            Denial::NotAdmitted(_) => OAuthError(
                "invalid_target",
                "The access rule of this `resource` does not admit the user or service account.",
            ),
            Denial::Assurance(..) => OAuthError(
                "invalid_request",
                "An access rule requires stronger authentication than `subject_token` has: sign the user in with \
                 `acr_values`.",
            ),
            Denial::Policy(id, _) if id != program.client => {
                OAuthError("invalid_target", "An access policy of this `resource` denies the request.")
            }
            Denial::Policy(..) if program.subject.is_some() => {
                OAuthError("invalid_request", "An access policy denies the sign-in of `subject_token`.")
            }
            Denial::Policy(..) => {
                OAuthError("unauthorized_client", "An access policy denies this client at this IP address.")
            }
        }))
    }

    fn find_program_case<'p>(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        program: &'p Program,
        request: &Request,
    ) -> Result<Option<ClientCase<'p>>, Failure> {
        let now = self.now(view);
        let requested = (&program.client, program.resources.as_slice());
        let Some(subject) = program.subject else {
            let circumstances = Circumstances {
                assurance: Assurance::Password,
                address: request.address,
                authenticated: Authenticated::NotApplicable,
                now,
            };
            return Ok(client
                .row
                .acts_as
                .map(|id| ClientCase::new(Principal::Service(id), requested, circumstances)));
        };

        let Some(row) = session::find(view, account, subject)? else { return Ok(None) };
        let circumstances = Circumstances::of_session(view, account, &row.value, None, now)?;
        let addresses = access_policy::sessions::terms_of(view, account, subject)?.addresses;
        let usage =
            ClientCase { addresses, ..ClientCase::new(row.value.principal, requested, circumstances) };
        let via = row.value.method.via().map(|via| via.provider);
        Ok(Some(usage.in_organization(organization::access::of_session(view, account, subject)?, via)))
    }

    /// Whether a policy denies the refresh of a live session. A public client is where its user is, so its request counts.
    pub(super) fn denies_refresh(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        (own, open): (&ClientSession, &Session),
        request: &Request,
    ) -> Result<bool, Failure> {
        let now = self.now(view);
        if !access_policy::has_any(view, account) || session::find_live(view, account, open.id, now).is_err()
        {
            return Ok(false);
        }

        let mut usage = ClientCase::of_session(view, account, open, own, now)?;
        if client.row.client_type == ClientType::Public {
            usage = usage.moved_to(request.address);
        }
        let denial = usage.denial(view, account)?;
        self.record_decision(view, account, &usage, open.id, &request.origin, denial.as_ref());
        Ok(denial.is_some())
    }

    /// Whether a policy denies an approved device at the address from which it polls.
    pub(super) fn denies_device(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        allowed: &Allowed,
        request: &Request,
    ) -> Result<bool, Failure> {
        let Some(browser) = session::find(view, account, allowed.browser)? else { return Ok(false) };
        let circumstances =
            Circumstances::of_session(view, account, &browser.value, request.address, self.now(view))?;
        let requested = (&client.row.id, allowed.resources.as_slice());
        let via = browser.value.method.via().map(|via| via.provider);
        let usage = ClientCase::new(browser.value.principal, requested, circumstances)
            .in_organization(allowed.organization, via);

        let denial = usage.denial(view, account)?.filter(|one| matches!(one, Denial::Policy(..)));
        self.record_decision(view, account, &usage, allowed.browser, &request.origin, denial.as_ref());
        Ok(denial.is_some())
    }
}
