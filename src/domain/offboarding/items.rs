//! Derives for each application of a user how access ends there, and whether it has.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::assumed::AssumedUse;
use super::logouts::{self, LastLogout, LogoutFailure};
use super::record::Offboarding;
use super::uses::{self, RemoteUser, Use, Way};
use super::{links, remote_accounts};
use crate::openid::client::{self, Client, ClientId};
use crate::openid::logout;
use crate::{AccountId, Label, Principal, Read, Rejection, Timestamp, UserId};

/// One application, and one channel through which access ends there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub client: ClientId,
    pub name: String,
    pub channel: Channel,
    pub state: State,
    /// Whether no use is known: the application only admitted a user from before the upgrade.
    pub is_assumed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Channel {
    Scim,
    BackchannelLogout,
    /// Conclave decides each request or bind.
    Conclave,
    /// Nothing reaches the application.
    Manual,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State {
    /// The user is active.
    Active,
    Pending(Delay),
    Failed {
        at: Timestamp,
        failure: Failure,
    },
    /// Without `confirmed_by`, the application has responded, or Conclave rejects the user itself.
    Ended {
        at: Timestamp,
        confirmed_by: Option<Principal>,
    },
}

/// What a pending item waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Delay {
    /// The request is on its way.
    Queued,
    Paused,
    ClientDisabled,
    /// The application rejects all SCIM requests with this error, or does not respond.
    Unavailable(String),
    /// The link or the provisioning settings were deleted before the deactivation.
    Unlinked,
    /// There is no SCIM link, and there may be a session that no logout token names.
    NoChannel,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    Logout(LogoutFailure),
    /// The application's error.
    Scim(String),
}

/// The clients that were read so far, so that a command about many users reads each once.
#[derive(Default)]
pub(super) struct Clients(BTreeMap<ClientId, Option<Client>>);

/// What the items of one user depend on.
struct Facts<'f> {
    rows: &'f dyn Read,
    account: AccountId,
    user: UserId,
    /// `None` for an active user.
    offboarding: Option<&'f Offboarding>,
    /// Where an earlier client or provisioning has left an account.
    unlinked: BTreeSet<ClientId>,
    queued: BTreeSet<ClientId>,
    /// Whether the user has more sign-ins than one command could queue tokens for.
    is_queuing: bool,
}

impl Item {
    pub const fn has_ended(&self) -> bool {
        matches!(self.state, State::Ended { .. })
    }
}

impl Clients {
    /// The client that had this ID at that time, unless it was deleted since.
    fn find(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        id: &ClientId,
        at: Timestamp,
    ) -> Result<Option<&Client>, Rejection> {
        let found = match self.0.entry(id.clone()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(client::find(rows, account, id)?.map(|row| row.value)),
        };
        Ok(found.as_ref().filter(|client| uses::is_same_client(id, Some(*client), at)))
    }
}

/// The items of a user, ordered by client ID. `offboarding` is `None` for an active user.
pub(super) fn list(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    (offboarding, assumed): (Option<&Offboarding>, &[AssumedUse]),
    clients: &mut Clients,
) -> Result<Vec<Item>, Rejection> {
    let mut applications = BTreeMap::new();
    let mut unlinked = BTreeSet::new();
    for (id, used) in uses::list(rows, account, user)? {
        if remote_accounts::find(rows, account, user, &id)?.has_unlinked {
            unlinked.insert(id.clone());
        }

        // Deleting a client ends nothing in the application. Only what was retired before the user left is omitted.
        let is_kept = id.is_self_made()
            || used.remote == Some(RemoteUser::MayBeActive)
            || unlinked.contains(&id)
            || offboarding.is_some_and(|offboarding| offboarding.clients.contains(&id));
        if is_kept || clients.find(rows, account, &id, used.first_at)?.is_some() {
            applications.insert(id, (used, false));
        }
    }
    for AssumedUse { client: id, until, ways } in assumed {
        let first = Use { first_at: *until, ..Use::default() };
        let (used, _) = applications.entry(id.clone()).or_insert((first, true));
        used.ways.extend(ways);
    }

    let queued = logouts::list_queued(rows, account, user)?;
    let is_queuing = logout::is_sweeping(rows, account, user)?;
    let facts = Facts { rows, account, user, offboarding, unlinked, queued, is_queuing };

    let mut items = Vec::new();
    for (id, (used, is_assumed)) in applications {
        let client = clients.find(rows, account, &id, used.first_at)?;
        let name =
            client.map(|client| &client.name).or(used.name.as_ref()).map_or(id.as_str(), Label::as_str);
        for (channel, state) in facts.list_channels(&id, client, &used)? {
            let state = facts.apply_confirmation(&id, &used, state);
            items.push(Item { client: id.clone(), name: name.to_owned(), channel, state, is_assumed });
        }
    }
    Ok(items)
}

impl Facts<'_> {
    fn list_channels(
        &self,
        id: &ClientId,
        client: Option<&Client>,
        used: &Use,
    ) -> Result<Vec<(Channel, State)>, Rejection> {
        let mut channels = Vec::new();
        if let Some(remote) = used.remote {
            channels.push(self.judge_scim(client, remote)?);
        }

        if used.ways.contains(&Way::OwnSession) {
            let logout = self.judge_logout(id, client, used);
            let is_missed = logout.is_none()
                || self
                    .offboarding
                    .is_some_and(|offboarding| used.has_untracked_session(offboarding.ended_at));

            channels.extend(logout.map(|state| (Channel::BackchannelLogout, state)));
            if is_missed && used.remote.is_none() {
                channels.push((Channel::Manual, State::Pending(Delay::NoChannel)));
            }
        }

        if self.unlinked.contains(id) {
            channels.retain(|(channel, _)| *channel != Channel::Manual);
            channels.push((Channel::Manual, State::Pending(Delay::Unlinked)));
        }

        if used.ways.contains(&Way::Checked) {
            let ended =
                |offboarding: &Offboarding| State::Ended { at: offboarding.ended_at, confirmed_by: None };
            channels.push((Channel::Conclave, self.offboarding.map_or(State::Active, ended)));
        }
        Ok(channels)
    }

    fn judge_scim(&self, client: Option<&Client>, remote: RemoteUser) -> Result<(Channel, State), Rejection> {
        if let RemoteUser::Deactivated { at } = remote {
            return Ok((Channel::Scim, State::Ended { at, confirmed_by: None }));
        }

        let state = match client {
            Some(client) => links::judge_deactivation(self.rows, self.account, client, self.user)?,
            None => None,
        };
        Ok(state.map_or((Channel::Manual, State::Pending(Delay::Unlinked)), |state| (Channel::Scim, state)))
    }

    /// `None` if no token was sent or can be sent.
    fn judge_logout(&self, id: &ClientId, client: Option<&Client>, used: &Use) -> Option<State> {
        let has_uri = client.is_some_and(|client| client.notice_uri.is_some());
        if self.offboarding.is_none() {
            return has_uri.then_some(State::Active);
        }

        let is_queued = self.queued.contains(id) || (self.is_queuing && has_uri);
        match used.logout {
            Some(LastLogout::GivenUp { at, failure }) => {
                Some(State::Failed { at, failure: Failure::Logout(failure) })
            }
            Some(LastLogout::Acknowledged { .. }) | None if is_queued => Some(State::Pending(Delay::Queued)),
            Some(LastLogout::Acknowledged { at }) => Some(State::Ended { at, confirmed_by: None }),
            None => None,
        }
    }

    /// The application's own response is the better proof, so a confirmation does not replace it.
    fn apply_confirmation(&self, id: &ClientId, used: &Use, state: State) -> State {
        let Some(offboarding) = self.offboarding else { return State::Active };
        if matches!(state, State::Ended { .. }) {
            return state;
        }

        let mut confirmations = offboarding.confirmations.iter();
        match confirmations.find(|one| one.client == *id && used.first_at <= one.at) {
            Some(confirmation) => State::Ended { at: confirmation.at, confirmed_by: Some(confirmation.by) },
            None => state,
        }
    }
}
