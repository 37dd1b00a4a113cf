//! Derives for each application of a user how access ends there, and whether it has.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use super::allowed::{FURTHER_ID, FURTHER_NAME, Rules};
use super::assumed::AssumedUse;
use super::logouts::{self, LastLogout, LogoutFailure};
use super::record::{self, Offboarding};
use super::remote_accounts::{self, RemoteAccounts};
use super::uses::{self, RemoteUser, Use, Way};
use super::{links, logins, notes};
use crate::openid::client::{self, Client, ClientId};
use crate::openid::logout;
use crate::{AccountId, Label, Principal, Read, Rejection, Timestamp, UserId, level};

/// One application, and one channel through which access ends there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub client: ClientId,
    pub name: String,
    pub channel: Channel,
    pub state: State,
    /// Whether no use is known: the application only admitted a user from before the upgrade or a restore.
    pub is_assumed: bool,
    /// `None` unless the item has ended.
    pub proof: Option<Proof>,
}

/// What has ended an item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The application has shown the account as inactive or gone, or Conclave decides each request itself.
    Verified { at: Timestamp },
    /// The application has accepted a logout or a deactivation, whose effect nobody has seen.
    Told,
    /// A person's word. A deleted user has a login only with `keep_deleted_logins`.
    Confirmed { login: Option<String> },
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
    /// A matching account waits for confirmation, so it is not deactivated.
    Held,
    /// No account was found, not even by a linked ID.
    NoMatch,
    /// The application has never shown `active` for the account.
    ActiveNotShown,
    /// The user has signed in while no account was linked, or a second account has their email address.
    OwnAccount,
    /// The application admitted the user, but no sign-in or account is known.
    NeverOpened,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    Logout(LogoutFailure),
    /// The application's error.
    Scim(String),
}

/// The clients that were read so far, so that a command about many users reads each once.
#[derive(Default)]
pub(super) struct Clients {
    known: BTreeMap<ClientId, Option<Client>>,
    rules: Rules,
}

/// What the items of one user depend on.
struct Facts<'f> {
    rows: &'f dyn Read,
    account: AccountId,
    user: UserId,
    /// `None` for an active user.
    offboarding: Option<&'f Offboarding>,
    level: u32,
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
        let found = match self.known.entry(id.clone()) {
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
    let level = level::of(rows)?;
    let mut applications = BTreeMap::new();
    for (id, used) in uses::list(rows, account, user)? {
        let accounts = remote_accounts::find(rows, account, user, &id)?;

        // Deleting a client ends nothing in the application. Only what was retired before the user left is omitted.
        let is_kept = id.is_self_made()
            || used.remote == Some(RemoteUser::MayBeActive)
            || accounts.has_unlinked
            || accounts.has_own_account
            || offboarding.is_some_and(|offboarding| offboarding.clients.contains(&id));
        if is_kept || clients.find(rows, account, &id, used.first_at)?.is_some() {
            applications.insert(id, (used, accounts, false));
        }
    }
    for AssumedUse { client: id, until, ways } in assumed {
        let first = Use { first_at: *until, ..Use::default() };
        let (used, ..) = applications.entry(id.clone()).or_insert((first, RemoteAccounts::default(), true));
        used.ways.extend(ways);
        // Only a restore leaves a use that is older than the tracking.
        if level >= level::EVIDENCE && used.first_at < *until {
            used.assume_lost_session(*until);
        }
    }

    let queued = logouts::list_queued(rows, account, user)?;
    let is_queuing = logout::is_sweeping(rows, account, user)?;
    let facts = Facts { rows, account, user, offboarding, level, queued, is_queuing };

    let mut items = Vec::new();
    for (id, (used, accounts, is_assumed)) in applications {
        let client = clients.find(rows, account, &id, used.first_at)?;
        let name =
            client.map(|client| &client.name).or(used.name.as_ref()).map_or(id.as_str(), Label::as_str);
        for (channel, state) in facts.list_channels(&id, client, &used, accounts)? {
            let state = apply_confirmation(offboarding, &id, used.first_at, state);
            let proof = find_proof(rows, account, user, (channel, &state), accounts.verified_at)?;
            items.push(Item { client: id.clone(), name: name.to_owned(), channel, state, is_assumed, proof });
        }
    }
    Ok(items)
}

/// The applications that admit the user, or admitted the leaver, and have none of the `items`. Ordered by client ID.
pub(super) fn list_unopened(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    (offboarding, items): (Option<&Offboarding>, &[Item]),
    now: Timestamp,
    clients: &mut Clients,
) -> Result<Vec<Item>, Rejection> {
    let at = offboarding.map_or(now, |offboarding| offboarding.ended_at);
    let noted = notes::of(rows, account, user)?.allowed.filter(|_| offboarding.is_some());
    let mut allowed = noted.map_or_else(|| clients.rules.select_for(rows, account, user, at), Ok)?;
    // A client that has taken this ID must not hide the further applications.
    for item in items.iter().filter(|item| item.client.as_str() != FURTHER_ID) {
        allowed.remove(&item.client);
    }

    let channel = Channel::Manual;
    let mut unopened = Vec::new();
    for id in allowed {
        let name = match clients.find(rows, account, &id, at)? {
            _ if id.as_str() == FURTHER_ID => FURTHER_NAME.to_owned(),
            Some(client) => client.name.to_string(),
            None => id.to_string(),
        };
        let state = apply_confirmation(offboarding, &id, at, State::Pending(Delay::NeverOpened));
        let proof = find_proof(rows, account, user, (channel, &state), None)?;
        unopened.push(Item { client: id, name, channel, state, is_assumed: false, proof });
    }
    Ok(unopened)
}

/// Why a provisioned account may still be active, for a user whom the application no longer admits. `None` if there is none.
pub(crate) fn judge_open_account(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    id: &ClientId,
) -> Result<Option<State>, Rejection> {
    let Some(used) = uses::find(rows, account, user, id)? else { return Ok(None) };
    let client = client::find(rows, account, id)?.map(|row| row.value);
    let level = level::of(rows)?;
    let facts =
        Facts { rows, account, user, offboarding: None, level, queued: BTreeSet::new(), is_queuing: false };

    let mut state = match used.remote {
        _ if remote_accounts::find(rows, account, user, id)?.has_unlinked => State::Pending(Delay::Unlinked),
        Some(remote) => facts.judge_scim(client.as_ref(), remote)?.1,
        None => return Ok(None),
    };
    if let Some(offboarding) = record::find_stored(rows, account, user)? {
        state = apply_confirmation(Some(&offboarding), id, used.first_at, state);
    }
    Ok((!matches!(state, State::Ended { .. })).then_some(state))
}

impl Facts<'_> {
    fn list_channels(
        &self,
        id: &ClientId,
        client: Option<&Client>,
        used: &Use,
        accounts: RemoteAccounts,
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

        if accounts.has_own_account && channels.iter().all(|(channel, _)| *channel != Channel::Manual) {
            channels.push((Channel::Manual, State::Pending(Delay::OwnAccount)));
        }
        if accounts.has_unlinked {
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
        if self.level >= level::EVIDENCE
            && let Some(client) = client
            && let Some(doubt) = links::find_doubt(self.rows, self.account, &client.id, self.user)?
        {
            return Ok((Channel::Manual, State::Pending(doubt)));
        }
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
}

/// The application's own response is the better proof, so a confirmation does not replace it. Nor does one from before `since` count.
fn apply_confirmation(
    offboarding: Option<&Offboarding>,
    id: &ClientId,
    since: Timestamp,
    state: State,
) -> State {
    let Some(offboarding) = offboarding else { return State::Active };
    if matches!(state, State::Ended { .. }) {
        return state;
    }

    match offboarding.confirmations.iter().find(|one| one.client == *id && since <= one.at) {
        Some(confirmation) => State::Ended { at: confirmation.at, confirmed_by: Some(confirmation.by) },
        None => state,
    }
}

/// `verified_at` is that of the provisioned account.
fn find_proof(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    (channel, state): (Channel, &State),
    verified_at: Option<Timestamp>,
) -> Result<Option<Proof>, Rejection> {
    let State::Ended { at, confirmed_by } = *state else { return Ok(None) };
    Ok(Some(match (confirmed_by, channel) {
        (Some(by), _) => Proof::Confirmed { login: logins::find(rows, account, user, by)? },
        (None, Channel::Conclave) => Proof::Verified { at },
        (None, Channel::Scim) => verified_at.map_or(Proof::Told, |at| Proof::Verified { at }),
        (None, Channel::BackchannelLogout | Channel::Manual) => Proof::Told,
    }))
}
