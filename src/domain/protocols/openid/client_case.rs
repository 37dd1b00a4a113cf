//! One use of an application, with all that access rules and policies judge: its APIs, and both addresses of a device.

use core::net::IpAddr;

use super::access::{self, Denial};
use super::assurance::Assurance;
use super::client::ClientId;
use super::session::{ClientSession, factors};
use crate::access_policy::sessions::{self, Addresses};
use crate::access_policy::{self, Authenticated, Case, Circumstances, Target, Verdict};
use crate::organization::access::{self as organization, Obstacle, SignIn};
use crate::session::Session;
use crate::{AccountId, GroupId, Label, Principal, ProviderUid, Read, Rejection, Timestamp};

#[derive(Clone, Copy, Debug)]
pub struct ClientCase<'a> {
    pub who: Principal,
    pub client: &'a ClientId,
    pub resources: &'a [Label],
    pub assurance: Assurance,
    pub addresses: Addresses,
    pub authenticated: Authenticated,
    /// The organization for which the session acts.
    pub organization: Option<GroupId>,
    /// The provider at which the user has signed in.
    pub via: Option<ProviderUid>,
    pub now: Timestamp,
}

impl<'a> ClientCase<'a> {
    /// A session of an application, at the addresses of its sign-in.
    pub fn of_session(
        rows: &dyn Read,
        account: AccountId,
        session: &Session,
        own: &'a ClientSession,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        Ok(Self {
            who: session.principal,
            client: &own.client,
            resources: &own.resources,
            assurance: Assurance::of(&factors(rows, account, session.id)?),
            addresses: sessions::terms_of(rows, account, session.id)?.addresses,
            authenticated: Authenticated::At(own.authenticated_at),
            organization: organization::of_session(rows, account, session.id)?,
            via: session.method.via().map(|via| via.provider),
            now,
        })
    }

    pub const fn new(
        who: Principal,
        (client, resources): (&'a ClientId, &'a [Label]),
        circumstances: Circumstances,
    ) -> Self {
        let Circumstances { assurance, address, authenticated, now } = circumstances;
        Self {
            who,
            client,
            resources,
            assurance,
            addresses: [address; 2],
            authenticated,
            organization: None,
            via: None,
            now,
        }
    }

    /// The same use by a session of this provider, for this organization or without one.
    #[must_use]
    pub const fn in_organization(self, organization: Option<GroupId>, via: Option<ProviderUid>) -> Self {
        Self { organization, via, ..self }
    }

    #[must_use]
    pub const fn moved_to(self, address: Option<IpAddr>) -> Self {
        Self { addresses: [address; 2], ..self }
    }

    /// One for each distinct address.
    pub fn circumstances(&self) -> impl Iterator<Item = Circumstances> + use<> {
        let Self { assurance, addresses: [first, second], authenticated, now, .. } = *self;
        let distinct = std::iter::once(first).chain((second != first).then_some(second));
        distinct.map(move |address| Circumstances { assurance, address, authenticated, now })
    }

    /// The gravest [`access::denial`] at its addresses, or that of its organization.
    pub fn denial(&self, rows: &dyn Read, account: AccountId) -> Result<Option<Denial>, Rejection> {
        let mut gravest = self.find_organization_denial(rows, account)?;
        for circumstances in self.circumstances() {
            let found =
                access::denial(rows, account, &self.who, (self.client, self.resources), circumstances)?;
            gravest = gravest.into_iter().chain(found).min_by_key(Denial::rank);
        }
        Ok(gravest)
    }

    /// A service account belongs to no organization.
    fn find_organization_denial(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<Denial>, Rejection> {
        let Principal::User(user) = self.who else { return Ok(None) };
        let sign_in = SignIn { user, via: self.via, assurance: self.assurance };

        if self.via.is_some() {
            let apis = access::apis_of(rows, account, self.client, self.resources)?;
            for id in std::iter::once(self.client).chain(&apis) {
                if organization::is_closed_to(rows, account, id, self.via)? {
                    return Ok(Some(Denial::Organization(self.client.clone(), Obstacle::Confined)));
                }
            }
        }

        let obstacle =
            organization::find_obstacle_at(rows, account, self.client, sign_in, self.organization)?;
        Ok(obstacle.map(|obstacle| match obstacle {
            Obstacle::Assurance(required) => Denial::Assurance(self.client.clone(), required),
            Obstacle::Confined | Obstacle::Missing | Obstacle::NotMember | Obstacle::NeedsSso => {
                Denial::Organization(self.client.clone(), obstacle)
            }
        }))
    }

    /// Whether its tokens may also be for this client.
    pub fn is_admitted_at(
        &self,
        rows: &dyn Read,
        account: AccountId,
        api: &ClientId,
    ) -> Result<bool, Rejection> {
        for circumstances in self.circumstances() {
            if !access::admits_at(rows, account, &self.who, api, circumstances)? {
                return Ok(false);
            }
        }
        Ok(!organization::is_closed_to(rows, account, api, self.via)?)
    }

    /// What the enforced policies of the client and its APIs require.
    pub fn verdict(&self, rows: &dyn Read, account: AccountId) -> Result<Verdict, Rejection> {
        self.verdict_at(rows, account, &self.list_targets(rows, account)?)
    }

    /// The same for other clients.
    pub fn verdict_at(
        &self,
        rows: &dyn Read,
        account: AccountId,
        targets: &[ClientId],
    ) -> Result<Verdict, Rejection> {
        let mut verdict =
            Verdict { violation: None, assurance: Assurance::Password, max_age: None, ends_at: None };
        for case in self.list_cases(targets) {
            verdict = verdict.and(case.verdict(rows, account)?);
        }
        Ok(verdict)
    }

    /// The clients whose policies apply; none in an account without policies.
    pub fn list_targets(&self, rows: &dyn Read, account: AccountId) -> Result<Vec<ClientId>, Rejection> {
        if !access_policy::has_any(rows, account) {
            return Ok(Vec::new());
        }
        access::list_guarding(rows, account, (self.client, self.resources))
    }

    /// One for each target and address.
    pub fn list_cases<'t>(&self, targets: &'t [ClientId]) -> Vec<Case<'t>> {
        let mut cases = Vec::new();
        for target in targets.iter().map(Target::Application) {
            cases.extend(self.circumstances().map(|circumstances| Case {
                who: self.who,
                target,
                circumstances,
            }));
        }
        cases
    }
}
