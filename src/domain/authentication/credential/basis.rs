//! Decides whether a credential still holds, in every protocol.
//!
//! A session, an app password and a bound password each have a state of their own, such as an expiry. All else that they depend on
//! is here. Where one of them is exempt from a rule, an arm says so.
//!
//! When a provider's `trust_mfa` is turned off, the sessions and app passwords that relied on it count as `aal1` from
//! then on.

use crate::access_policy::Authenticated;
use crate::access_policy::sessions::{self as policy_sessions, Addresses};
use crate::access_request::activation;
use crate::factor::required::{self, Way};
use crate::federation::exclusive;
use crate::federation::sessions::{self as provider_sessions, Via};
use crate::ldap::app_password::{self, AppPassword};
use crate::openid::access::Denial;
use crate::openid::assurance::Assurance;
use crate::openid::claimed::ClaimedGrants;
use crate::openid::client::ClientId;
use crate::openid::client_case::ClientCase;
use crate::openid::federated::{self, CredentialRef};
use crate::openid::logout::{TargetKey, Terms};
use crate::openid::session::{self as client_session, ClientSession};
use crate::session::{Method, Session};
use crate::{
    AccountId, GroupId, Label, Principal, Read, Rejection, SessionId, Timestamp, UserId, level, organization,
    user,
};

/// What a credential rests on: who signed in, how, and to which application.
#[derive(Clone, Copy, Debug)]
pub struct Basis<'a> {
    principal: Principal,
    form: Form,
    via: Option<Via>,
    /// With which the client has opened a session for itself.
    federated: Option<CredentialRef>,
    /// Read only if there is a client, like the next two.
    assurance: Assurance,
    addresses: Addresses,
    authenticated: Authenticated,
    /// With the resources that its tokens are for.
    client: Option<(&'a ClientId, &'a [Label])>,
    claimed: Option<&'a ClaimedGrants>,
    organization: Option<GroupId>,
    /// A session that belongs to no application. Its assurance is read only if a rule needs it.
    session: Option<SessionId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    /// With its tokens and cookies, and what an application has made of them.
    Session,
    /// A browser's session that is about to sign its user in to an application.
    SingleSignOn,
    AppPassword,
    /// The user's own password, on an LDAP connection.
    BoundPassword,
}

/// Why a credential does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lapse {
    /// It has expired or was revoked. Unlike the others, no change of a setting can undo this.
    Ended,
    /// Its provider no longer admits the user's tenant.
    TenantRemoved,
    /// The user must sign in at an exclusive provider.
    NeedsProvider,
    NeedsMfa,
    Denied(Denial),
    /// Its client no longer allows such a session, or the consent is missing.
    ClientChanged,
    /// Its claims have named a group or a role that the principal has lost.
    ClaimLost,
}

impl<'a> Basis<'a> {
    /// A session that belongs to no application.
    pub(crate) const fn of_session(session: &Session) -> Self {
        let (principal, via) = (session.principal, session.method.via());
        let federated =
            if let Method::Workload(credential) = session.method { Some(credential) } else { None };
        Self {
            principal,
            form: Form::Session,
            via,
            federated,
            assurance: Assurance::Password,
            addresses: [None; 2],
            authenticated: Authenticated::NotApplicable,
            client: None,
            claimed: None,
            organization: None,
            session: Some(session.id),
        }
    }

    /// A browser's session, for a new sign-in to an application.
    pub const fn of_single_sign_on(browser: &Session) -> Self {
        Self { form: Form::SingleSignOn, ..Self::of_session(browser) }
    }

    pub(crate) fn of_client_session(
        rows: &dyn Read,
        account: AccountId,
        session: &Session,
        own: &'a ClientSession,
        addresses: Addresses,
    ) -> Result<Self, Rejection> {
        let assurance = Assurance::of(&client_session::factors(rows, account, session.id)?);
        Ok(Self {
            assurance,
            addresses,
            authenticated: Authenticated::At(own.authenticated_at),
            client: Some((&own.client, &own.resources)),
            claimed: Some(&own.claimed),
            organization: organization::access::of_session(rows, account, session.id)?,
            session: None,
            ..Self::of_session(session)
        })
    }

    /// The session that an application keeps itself.
    pub(crate) fn of_logout_target(
        rows: &dyn Read,
        account: AccountId,
        key: &'a TargetKey,
        terms: &'a Terms,
    ) -> Result<Self, Rejection> {
        let factors = provider_sessions::trusted_factors(rows, account, terms.via, terms.factors.clone())?;
        let sign_in = policy_sessions::terms_of_target(rows, account, key)?;
        Ok(Self {
            principal: Principal::User(key.user),
            form: Form::Session,
            via: terms.via,
            federated: None,
            assurance: Assurance::of(&factors),
            addresses: sign_in.addresses,
            authenticated: Authenticated::At(sign_in.authenticated_at),
            client: Some((&key.client, &terms.resources)),
            claimed: Some(&terms.claims.grants),
            organization: organization::sessions::of_target(rows, account, key)?,
            session: None,
        })
    }

    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn of_app_password(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        password: &'a AppPassword,
    ) -> Result<Self, Rejection> {
        Ok(Self {
            principal: Principal::User(user),
            form: Form::AppPassword,
            via: password.via,
            federated: None,
            assurance: password.current_assurance(rows, account, user)?,
            addresses: [None; 2],
            authenticated: Authenticated::NotApplicable,
            client: Some((&password.client, &[])),
            claimed: None,
            organization: None,
            session: None,
        })
    }

    pub(crate) const fn of_bound_password(user: UserId, client: &'a ClientId) -> Self {
        Self {
            principal: Principal::User(user),
            form: Form::BoundPassword,
            via: None,
            federated: None,
            assurance: Assurance::Password,
            addresses: [None; 2],
            authenticated: Authenticated::NotApplicable,
            client: Some((client, &[])),
            claimed: None,
            organization: None,
            session: None,
        }
    }

    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn holds(&self, rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<bool, Rejection> {
        Ok(self.lapse(rows, account, now)?.is_none())
    }

    /// Why the credential does not hold at `now`; `None` if it does.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn lapse(
        &self,
        rows: &dyn Read,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Option<Lapse>, Rejection> {
        if let (Principal::User(user), Some(via)) = (self.principal, self.via) {
            if !provider_sessions::is_valid(rows, account, Method::Provider(via))? {
                return Ok(Some(Lapse::Ended));
            }
            if !provider_sessions::is_admitted(rows, account, user, via)? {
                return Ok(Some(Lapse::TenantRemoved));
            }
        }

        if let Some(credential) = self.federated
            && !self
                .client
                .map_or(Ok(false), |(client, _)| federated::is_valid(rows, account, client, credential))?
        {
            return Ok(Some(Lapse::Ended));
        }

        if let Some((client, resources)) = self.client {
            let Self { principal: who, assurance, addresses, authenticated, organization, .. } = *self;
            let via = self.via.map(|via| via.provider);
            let case = ClientCase {
                who,
                client,
                resources,
                assurance,
                addresses,
                authenticated,
                organization,
                via,
                now,
            };
            if let Some(denial) = case.denial(rows, account)? {
                return Ok(Some(Lapse::Denied(denial)));
            }
        }

        if let Some(claimed) = self.claimed
            && let Authenticated::At(signed_in_at) = self.authenticated
            && !claimed.are_held(rows, account, &self.principal, signed_in_at)?
        {
            return Ok(Some(Lapse::ClaimLost));
        }

        let Principal::User(user) = self.principal else { return Ok(None) };
        if self.lacks_mfa(rows, account, user, now)? {
            return Ok(Some(Lapse::NeedsMfa));
        }
        Ok(self.needs_provider(rows, account, user, now)?.then_some(Lapse::NeedsProvider))
    }

    fn lacks_mfa(
        &self,
        rows: &dyn Read,
        account: AccountId,
        id: UserId,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        match self.form {
            // A session from before a requirement of the account continues, so that its user can add a factor. It cannot step up.
            Form::Session | Form::SingleSignOn if !activation::requires_mfa(rows, account, id) => Ok(false),
            Form::Session | Form::SingleSignOn => {
                let shown =
                    self.session.map(|own| client_session::factors(rows, account, own)).transpose()?;
                Ok(shown.map_or(self.assurance, |shown| Assurance::of(&shown)) == Assurance::Password)
            }
            Form::AppPassword | Form::BoundPassword => {
                let user = user::existing(rows, account, id)?;
                required::lacks_mfa(rows, account, &user, Way::Standing(self.assurance), now)
            }
        }
    }

    fn needs_provider(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        match self.form {
            // A session continues, so that the administrator who has made a provider exclusive can undo that. For a password,
            // the bind has decided, and the connection ends if the user's providers change.
            Form::Session | Form::BoundPassword => Ok(false),
            Form::SingleSignOn => {
                let only = exclusive::providers_of(rows, account, user)?;
                let is_theirs = only.is_empty()
                    || only.iter().any(|one| self.via.is_some_and(|via| via.provider == one.uid));
                Ok(!is_theirs && level::of(rows)? >= level::GUARDS)
            }
            Form::AppPassword => Ok(app_password::expiry(rows, account, user)?.is_some_and(|end| end <= now)),
        }
    }
}
