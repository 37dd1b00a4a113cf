//! Finishes a visit to a provider: verifies its response, and opens the session.
//!
//! # Why a repeated callback gets the same cookie
//! Browsers and link scanners repeat requests, and the provider accepts a code once. So the session's cookie is derived from
//! `state` and the code. A repetition, which also needs the cookie that binds `state`, finds the session with it.

use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::{Instant, sleep};

use super::attempt::{Attempt, AuthorizationResponse, ProviderResponse};
use super::claims::Claims;
use super::exchange::Secrets;
use super::gaps::Gaps;
use super::groups_claim::GroupsClaim;
use super::id_token::SKEW_MS;
use super::saml::VerifiedResponse;
use super::upstream::Upstream;
use super::{Fault, redirect_uri};
use crate::app::openid::IssuerUrls;
use crate::app::sign_in::Opening;
use crate::app::terms::Terms;
use crate::app::tokens::Tokens;
use crate::app::{App, Failure, Request};
use crate::domain::federation::{
    Assertion, Denial, Provider, ProviderProof, Step, Wanted, former_owner, link, options, provider,
};
use crate::domain::session::{self, Proof};
use crate::domain::{AccountId, Lifetime, Principal, Rejection, UserId};
use crate::leader::Gate;
use crate::replica::Consistency;

/// The result of a provider's response.
pub enum Callback {
    Verified(Box<Assertion>),
    /// Another request has finished this attempt.
    Repeated,
    /// Another request has used the code, but has opened no session: the user has reloaded the page that asks for MFA. Or the
    /// user's session at a SAML provider is too old, and the request had no `ForceAuthn`. Or the group mapping has
    /// changed since the ACS URL read the response.
    TryAgain,
    /// The user authenticated at the provider too long ago, although it was asked to authenticate again.
    NotRecent,
    /// The user cancelled at the provider, or it denies this user the application. Neither is a failure to record.
    Cancelled,
    Failed,
}

/// How long a request whose code was used waits for the request that used it.
const OTHER_REQUEST: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(25);
const ID_TOKEN_ALONE: &str = "The sign-in used the ID token alone. Have the provider put `email`, `given_name`, `family_name` \
    and any groups into it.";

impl App {
    /// Asks the provider who has signed in. The caller has checked that the attempt is this browser's.
    pub async fn verify_callback(
        &self,
        (account, urls): (AccountId, &IssuerUrls),
        provider: &Provider,
        attempt: &Attempt,
        response: &ProviderResponse,
        request: &Request,
    ) -> Result<Callback, Failure> {
        if self.is_finished(account, attempt)? {
            return Ok(Callback::Repeated);
        }
        match response {
            ProviderResponse::OAuth(response) => {
                self.verify_code((account, urls), provider, attempt, response, request).await
            }
            ProviderResponse::Saml(verified) => {
                self.accept_saml(account, provider, attempt, verified, request).await
            }
        }
    }

    fn is_finished(&self, account: AccountId, attempt: &Attempt) -> Result<bool, Failure> {
        Ok(session::find(&self.cluster.view(), account, attempt.session)?.is_some())
    }

    async fn accept_saml(
        &self,
        account: AccountId,
        provider: &Provider,
        attempt: &Attempt,
        verified: &VerifiedResponse,
        request: &Request,
    ) -> Result<Callback, Failure> {
        if !is_recent(attempt, &verified.assertion) {
            if !attempt.is_forced {
                return Ok(Callback::TryAgain);
            }
            let detail = "The provider ignored `ForceAuthn`: `AuthnInstant` is too old.";
            self.record_provider_failure(account, provider, detail, request).await;
            return Ok(Callback::NotRecent);
        }
        let Some((mut assertion, gaps)) = verified.unpack(provider) else { return Ok(Callback::TryAgain) };

        // Neither the request nor its verification may be older than the provider.
        assertion.saml_version = assertion.saml_version.min(attempt.saml_version);
        let assertion = self.fill_gaps((account, provider), assertion, gaps, request).await?;
        Ok(Callback::Verified(Box::new(assertion)))
    }

    async fn verify_code(
        &self,
        (account, urls): (AccountId, &IssuerUrls),
        provider: &Provider,
        attempt: &Attempt,
        response: &AuthorizationResponse,
        request: &Request,
    ) -> Result<Callback, Failure> {
        if matches!(response.error.as_deref(), Some("access_denied" | "user_cancelled_authorize")) {
            return Ok(Callback::Cancelled);
        }
        let Some(oauth) = provider.oauth() else { return Ok(Callback::Failed) };
        self.admit(Gate::Page, None, request).await?;

        let (nonce, verifier) = self.attempt_secrets(account, attempt)?;
        let client = self.open_provider_secret(account, provider)?;
        let secrets =
            Secrets { redirect_uri: redirect_uri(urls, provider.id.as_str()), nonce, verifier, client };
        let is_structured = options::of(&self.cluster.view(), account, provider.uid)?.has_structured_groups;
        let claim = provider
            .groups
            .as_ref()
            .map(|mapping| GroupsClaim { name: mapping.claim.as_str(), is_structured });
        let upstream = Upstream::new(self, account, provider, oauth, request.deadline);
        let exchanged = match upstream.in_slot(upstream.claims(response, &secrets, claim)).await {
            Ok(exchanged) => exchanged,
            Err(fault) => return self.fail_callback(account, provider, attempt, &fault, request).await,
        };

        let groups = claim.map_or_default(|claim| claim.read(&exchanged.claims));
        let claims = Claims { provider, oauth, json: &exchanged.claims, groups: &groups.values };
        let view = self.cluster.view();
        let assertion = match claims.assertion(response.user.as_deref(), self.now(&view), self.ahead(&view)) {
            Ok(assertion) => assertion,
            Err(fault) => return self.fail_callback(account, provider, attempt, &fault, request).await,
        };
        if !is_recent(attempt, &assertion) {
            let detail = "The provider ignored `prompt=login` or `max_age`: `auth_time` is too old.";
            self.record_provider_failure(account, provider, detail, request).await;
            return Ok(Callback::NotRecent);
        }

        // A provider has only one last failure, and groups matter more.
        let of_groups = claim.zip(groups.unread).map(|(claim, unread)| claim.explain(unread));
        let of_userinfo =
            exchanged.userinfo_fault.as_ref().map(|fault| format!("{} {ID_TOKEN_ALONE}", fault.detail));
        if let Some(detail) = of_groups.or(of_userinfo) {
            self.record_provider_failure(account, provider, &detail, request).await;
        }

        let gaps = Gaps { unread_groups: groups.unread, has_guessed_names: claims.has_guessed_names() };
        let assertion = self.fill_gaps((account, provider), assertion, gaps, request).await?;
        Ok(Callback::Verified(Box::new(assertion)))
    }

    /// Records the fault, unless it comes from a repeated request.
    async fn fail_callback(
        &self,
        account: AccountId,
        provider: &Provider,
        attempt: &Attempt,
        fault: &Fault,
        request: &Request,
    ) -> Result<Callback, Failure> {
        let until = Instant::now() + OTHER_REQUEST;
        while fault.is_used_code && Instant::now() < until && until < request.deadline {
            sleep(POLL).await;
            if self.is_finished(account, attempt)? {
                return Ok(Callback::Repeated);
            }
        }
        if fault.is_used_code && !attempt.is_retry && attempt.connecting.is_none() {
            return Ok(Callback::TryAgain);
        }

        self.record_provider_failure(account, provider, &fault.detail, request).await;
        Ok(Callback::Failed)
    }

    /// Opens the session of an attempt.
    ///
    /// # Errors
    /// [`Failure::FactorNeeded`]; [`ProviderDenied`](Rejection::ProviderDenied) if the linking rules sign nobody in.
    pub async fn sign_in_with_provider(
        &self,
        account: AccountId,
        (attempt, response): (&Attempt, &ProviderResponse),
        (assertion, wanted): (&Assertion, Wanted),
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        Box::pin(self.deny_ended_subject(&view, account, assertion, request)).await?;

        let request = &keyed(request, account, attempt, response);
        let new_user = UserId::new(self.draw_id(&request.step(1))?);
        // The log decides again. A denial that this node can see needs no entry.
        let user = link::decide(&view, account, assertion)?.user().unwrap_or(new_user);
        let step = Step::Callback { new_user, wanted };
        let proof = Proof::Provider(Box::new(ProviderProof { assertion: assertion.clone(), step }));
        let opening =
            Opening { principal: Principal::User(user), proof, terms, session: Some(attempt.session) };
        let tokens = self.open_named(&view, account, opening, request).await;
        self.counts.tried(&tokens);
        tokens
    }

    /// Such a person may have no user whose page could show the reason, so it becomes the provider's last failure.
    async fn deny_ended_subject(
        &self,
        view: &View,
        account: AccountId,
        assertion: &Assertion,
        request: &Request,
    ) -> Result<(), Failure> {
        let uid = assertion.provider.uid;
        let Some(ended) = former_owner::find_ended(view, account, uid, &assertion.subject, self.now(view))?
        else {
            return Ok(());
        };

        let found = provider::find_by_uid(view, account, uid)?;
        if let Some(provider) = found {
            let detail = format!("A user was denied: {ended}.");
            self.record_provider_failure(account, &provider, &detail, request).await;
        }
        Err(Rejection::from(Denial::EndDatePassed).into())
    }

    /// The session that an earlier request with the same `state` and code has opened, while it lives.
    pub fn repeated_sign_in(
        &self,
        account: AccountId,
        (attempt, response): (&Attempt, &ProviderResponse),
        request: &Request,
    ) -> Result<Option<Tokens>, Failure> {
        let view = self.cluster.view();
        // The same draws as in `open_session`.
        let mut mint = self.mint(&keyed(request, account, attempt, response))?;
        mint.session_id()?;
        let cookie = mint.refresh_token()?;
        let browser = self.browser(&view, account, cookie.expose())?;
        Ok(browser.map(|browser| Tokens::of_browser(account, browser.session, Some(cookie), view.revision())))
    }

    /// Records why the linking rules signed nobody in, if an administrator can change that.
    pub async fn record_provider_denial(
        &self,
        account: AccountId,
        provider: &Provider,
        (response, denial): (&ProviderResponse, Denial),
        request: &Request,
    ) {
        if let (ProviderResponse::Saml(verified), Denial::NoEmail | Denial::DomainNotAllowed) =
            (response, denial)
            && let Some(fault) = &verified.email_fault
        {
            self.record_rejected_response(account, provider, fault, request).await;
        } else if let Denial::NoEmail
        | Denial::DomainNotAllowed
        | Denial::NotLinked
        | Denial::OperatorNeedsFactor = denial
        {
            self.record_provider_failure(
                account,
                provider,
                &format!("A user was denied: {denial}."),
                request,
            )
            .await;
        }
    }
}

fn is_recent(attempt: &Attempt, assertion: &Assertion) -> bool {
    let dates = assertion.authenticated_at.zip(attempt.not_before);
    dates.is_none_or(|(at, not_before)| not_before <= at.plus(Lifetime(SKEW_MS)))
}

/// A SAML response can be verified any number of times, so its repetition gets nothing.
fn keyed(request: &Request, account: AccountId, attempt: &Attempt, response: &ProviderResponse) -> Request {
    let ProviderResponse::OAuth(response) = response else { return request.clone() };
    let (session, code) = (attempt.session.to_string(), response.code.as_deref().unwrap_or_default());
    request.clone().keyed(account.as_str(), "", &session, "provider callback", code.as_bytes()).attempt(0)
}
