//! Decides whether a session may act for an organization.

use serde::{Deserialize, Serialize};

use super::{members, sso};
use crate::federation::{provider, sessions};
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, GroupId, ProviderUid, Read, Rejection, SessionId, UserId};

/// Whether the tokens of a client name an organization. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    #[default]
    Off,
    Optional,
    Required,
}

/// A client with the defaults has no row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientSettings {
    pub mode: Mode,
    /// Whether a user without an organization may create one.
    pub allows_sign_up: bool,
}

/// A user's sign-in, as far as organizations judge it.
#[derive(Clone, Copy, Debug)]
pub struct SignIn {
    pub user: UserId,
    /// The provider that opened the session.
    pub via: Option<ProviderUid>,
    pub assurance: Assurance,
}

/// Why a sign-in is not good for an organization, or for acting without one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It comes from the provider of another organization. The user must sign in again.
    Confined,
    /// The client requires an organization.
    Missing,
    /// Also if there is no such organization.
    NotMember,
    NeedsSso,
    Assurance(Assurance),
}

impl Mode {
    pub const ALL: [Self; 3] = [Self::Off, Self::Optional, Self::Required];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Optional => "optional",
            Self::Required => "required",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mode| mode.name() == name)
    }
}

impl SignIn {
    /// That of a session of the user, of any kind.
    pub fn of_session(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        session: SessionId,
    ) -> Result<Self, Rejection> {
        let via = sessions::via(rows, account, session)?.map(|via| via.provider);
        let assurance = Assurance::of(&crate::openid::session::factors(rows, account, session)?);
        Ok(Self { user, via, assurance })
    }
}

pub fn of_client(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<ClientSettings, Rejection> {
    let row = tables::CLIENT_ORGANIZATIONS.get(rows, account, client.as_str().as_bytes())?;
    Ok(row.map_or_default(|row| row.value))
}

/// The clients whose `organizations` is not `off`, ordered by ID.
pub fn list_clients(rows: &dyn Read, account: AccountId) -> Result<Vec<ClientId>, Rejection> {
    let all = tables::CLIENT_ORGANIZATIONS.scan(rows, account, &[], None, usize::MAX)?;
    all.iter().map(|(key, _)| crate::openid::options::parse_client_key(key)).collect()
}

/// The organization of an application's session. It never changes.
pub fn of_session(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
) -> Result<Option<GroupId>, Rejection> {
    Ok(tables::SESSION_ORGANIZATION.get(rows, account, session.uuid().as_bytes())?.map(|row| row.value))
}

/// The organization whose provider has opened the session. Such a session is good for nothing else.
pub fn confinement(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
) -> Result<Option<GroupId>, Rejection> {
    organization_of(rows, account, sessions::via(rows, account, session)?.map(|via| via.provider))
}

/// What keeps the sign-in from acting for the organization; with `None`, from acting without one.
pub fn find_obstacle(
    rows: &dyn Read,
    account: AccountId,
    sign_in: SignIn,
    organization: Option<GroupId>,
) -> Result<Option<Obstacle>, Rejection> {
    // First, so that the owner of a provider cannot ask where else its users are members.
    let confined_to = organization_of(rows, account, sign_in.via)?;
    if confined_to.is_some() && confined_to != organization {
        return Ok(Some(Obstacle::Confined));
    }

    let Some(id) = organization else { return Ok(None) };
    let found = super::find(rows, account, id)?;
    let Some(row) = found.filter(|_| members::is_member(rows, account, id, sign_in.user)) else {
        return Ok(Some(Obstacle::NotMember));
    };

    if confined_to.is_none() && sso::binds(rows, account, &row.value, sign_in.user)? {
        return Ok(Some(Obstacle::NeedsSso));
    }
    Ok((sign_in.assurance < row.value.require).then_some(Obstacle::Assurance(row.value.require)))
}

/// The same at a client, which may require an organization.
pub fn find_obstacle_at(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    sign_in: SignIn,
    organization: Option<GroupId>,
) -> Result<Option<Obstacle>, Rejection> {
    let obstacle = find_obstacle(rows, account, sign_in, organization)?;
    if obstacle.is_some() || organization.is_some() {
        return Ok(obstacle);
    }
    Ok((of_client(rows, account, client)?.mode == Mode::Required).then_some(Obstacle::Missing))
}

/// Whether the provider is an organization's, and the client or API would not read to which organization a token is limited.
pub(crate) fn is_closed_to(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    via: Option<ProviderUid>,
) -> Result<bool, Rejection> {
    Ok(organization_of(rows, account, via)?.is_some() && of_client(rows, account, client)?.mode == Mode::Off)
}

/// The organization that owns the provider.
pub(crate) fn organization_of(
    rows: &dyn Read,
    account: AccountId,
    provider: Option<ProviderUid>,
) -> Result<Option<GroupId>, Rejection> {
    let Some(uid) = provider else { return Ok(None) };
    Ok(provider::state(rows, account, uid)?.and_then(|state| state.id.organization()))
}
