//! Records the user and the cause of failures whose response, and whose own audit record, deliberately name neither.

use conclave_cluster::state::View;

use super::detail;
use crate::app::{App, Request};
use crate::domain::audit::{Observation, Trail};
use crate::domain::directory::ldap;
use crate::domain::federation::{Assertion, Denial, exclusive, identity};
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::session::ClientSession;
use crate::domain::session::{self, Session};
use crate::domain::sign_in::failures::SIGN_IN_DENIED;
use crate::domain::{AccountId, Actor, Principal, Rejection, UserId, user};

impl App {
    /// Records why no password was compared, if the login is that of a user.
    pub(in crate::app) fn record_unusable_password(
        &self,
        view: &View,
        account: AccountId,
        login: &str,
        request: &Request,
    ) -> Result<(), Rejection> {
        let Some(user) = user::find_by_login(view, account, login)? else { return Ok(()) };

        let reason = if ldap::password_holder(view, account, user)?.is_some() {
            detail::NOT_IN_DIRECTORY
        } else if exclusive::applies_to(view, account, user)? {
            detail::NEEDS_PROVIDER
        } else if user::find_password(view, account, user)?.is_none() {
            detail::NO_PASSWORD
        } else {
            return Ok(());
        };
        self.record_cause(account, user, None, reason, request);
        Ok(())
    }

    /// Records why a user's session at an application is no longer live, if it is not.
    pub(in crate::app) fn record_refresh_denial(
        &self,
        view: &View,
        account: AccountId,
        (own, session): (&ClientSession, &Session),
        request: &Request,
    ) -> Result<(), Rejection> {
        let now = self.now(view);
        let Principal::User(user) = session.principal else { return Ok(()) };
        if session::find_live(view, account, session.id, now).is_ok() {
            return Ok(());
        }

        let Some(found) = user::find(view, account, user)? else { return Ok(()) };
        let usage = ClientCase::of_session(view, account, session, own, now)?;
        let denial = usage.denial(view, account)?;

        let reason = if !found.value.is_active() {
            detail::DISABLED
        } else if let Some(denial) = denial {
            self.record_decision(view, account, &usage, session.id, &request.origin, Some(&denial));
            return Ok(());
        } else if session.expires_at <= now {
            detail::SESSION_EXPIRED
        } else {
            detail::SESSION_ENDED
        };
        self.record_cause(account, user, Some(format!("client/{}", own.client)), reason, request);
        Ok(())
    }

    /// Records a denial for the user who has the identity, or else its email address.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn record_denied_identity(
        &self,
        account: AccountId,
        assertion: &Assertion,
        denial: Denial,
        request: &Request,
    ) -> Result<(), Rejection> {
        let view = self.cluster.view();
        let user = match (
            identity::owner(&view, account, assertion.provider.uid, &assertion.subject)?,
            &assertion.email,
        ) {
            (None, Some(email)) => user::find_by_login(&view, account, email.address.as_str())?,
            (owner, _) => owner,
        };

        if let Some(user) = user {
            let provider = format!("identity-provider/{}", assertion.provider.id);
            self.record_cause(account, user, Some(provider), &denial.to_string(), request);
        }
        Ok(())
    }

    fn record_cause(
        &self,
        account: AccountId,
        user: UserId,
        at: Option<String>,
        reason: &str,
        request: &Request,
    ) {
        let user = Principal::User(user);
        let observation = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin: request.origin.clone(),
            action: SIGN_IN_DENIED.to_owned(),
            target: at.map_or_else(|| user.to_string(), |at| format!("{at} {user}")),
            success: false,
            detail: reason.to_owned(),
            count: 1,
            used: None,
        };
        self.observe(account, observation);
    }
}
