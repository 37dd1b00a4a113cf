//! Connects the domain rules to the replicated cluster: runs `domain::apply` on the cluster's rows, and encodes commands
//! and replies.
//!
//! # Why a version byte
//! A log entry may be read by a newer program than wrote it. A command that this version does not know is
//! answered with [`Rejection::UnknownCommand`] on every node alike; it is never skipped in silence.

mod leases;

use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::pki::signed_at;
use conclave_cluster::state::{AsOfError, Transaction, View};
use conclave_cluster::{
    Cluster, Known, LeaseChange, LeaseRoster, LogTime, Machine, NodeId, Roster, Unavailable, Verdict,
};
use tokio::time::Instant;

use crate::domain::level::{self, FORGETTING, HISTORY, LEVEL};
use crate::domain::node;
use crate::domain::{self, Command, Read, Rejection, Reply, Timestamp};

const VERSION: u8 = 1;
/// In place of [`VERSION`]: the command is followed by the address of its request, for access policies.
const WITH_ADDRESS: u8 = 2;
/// Initial capacity: most commands are encoded without a reallocation.
const USUAL_BYTES: usize = 512;

/// The domain rules, as the state machine that the cluster replicates.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rules;

impl Machine for Rules {
    fn apply(&self, at: LogTime, revision: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
        let decoded = decode_with_address(command);
        let is_idempotent = decoded.as_ref().is_ok_and(|(command, _)| command.action.is_idempotent());
        let outcome = decoded.and_then(|(command, address)| {
            domain::apply_from(rows, Timestamp(at.0), revision, &command, address)
        });

        // A reply that cannot be encoded stays empty. `decode_reply` returns `Damaged` for it, on every node alike.
        let reply = postcard::to_vec(&(VERSION, &outcome)).unwrap_or_default();
        Verdict { reply: reply.into(), keep: outcome.is_ok(), is_idempotent }
    }

    fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
        domain::rows::account_of(key)
    }

    fn known_level(&self) -> u32 {
        LEVEL
    }

    fn level(&self, rows: &View) -> u32 {
        // If the row does not decode, report a level that no release knows, so that the cluster refuses these rows.
        level::of(rows).unwrap_or(u32::MAX)
    }

    fn has_brief_requests(&self, rows: &View) -> bool {
        self.level(rows) >= HISTORY
    }

    fn forgets_when_idle(&self, rows: &View) -> bool {
        self.level(rows) >= FORGETTING
    }

    fn is_transient(&self, reply: &[u8]) -> bool {
        matches!(
            decode_reply(reply),
            Err(Rejection::Restoring | Rejection::ExpiryPending | Rejection::DirectoryStale)
        )
    }

    fn frees_space(&self, command: &[u8]) -> bool {
        decode_command(command).is_ok_and(|command| command.action.frees_space())
    }

    fn describe(&self, command: &[u8]) -> String {
        decode_command(command).map_or_else(
            |_| "unknown".to_owned(),
            |command| format!("{} in account {}", command.action.kind(), command.account),
        )
    }

    fn roster(&self, rows: &View) -> Option<Roster> {
        roster(rows).ok()
    }

    fn lease_roster(&self, rows: &View) -> Option<LeaseRoster> {
        leases::read_roster(rows)
    }

    fn waiting_revision(&self, rows: &View) -> u64 {
        domain::lease::waiting_revision(rows)
    }

    fn encode_lease_change(&self, change: LeaseChange) -> Option<Bytes> {
        encode_command(&leases::command_for(change)).ok()
    }
}

fn roster(rows: &dyn Read) -> Result<Roster, Rejection> {
    let mut roster = Roster::default();
    for (number, node) in node::list(rows)? {
        let id = NodeId(number.0);
        if node.is_removed() {
            roster.removed.insert(id);
        }
        let last_end = node.certificates.iter().map(|issued| issued.expires_at).max();
        let newest = node.certificates.iter().filter_map(|issued| signed_at(&issued.serial)).max();
        let (revoked, good): (Vec<_>, Vec<_>) =
            node.certificates.into_iter().partition(|issued| issued.revoked_at.is_some());
        roster.revoked.extend(revoked.into_iter().map(|issued| issued.serial));
        if let Some(last_end) = last_end {
            let serials = good.into_iter().map(|issued| issued.serial).collect();
            let (newest, last_end) = (newest.unwrap_or_default(), LogTime(last_end.0));
            roster.known.insert(id, Known::ByGiven { serials, newest, last_end });
        }
    }
    Ok(roster)
}

/// The longest encoded command that the log accepts.
pub const MAX_COMMAND_BYTES: usize = conclave_cluster::Proposal::MAX_COMMAND_BYTES;

/// Encodes a command for the log.
///
/// # Errors
/// [`Rejection::Damaged`] if the command cannot be encoded, which is the case for none of our commands.
pub fn encode_command(command: &Command) -> Result<Bytes, Rejection> {
    encode_with_address(command, None)
}

/// The same with the address of its request, which requires [`level::ACCESS_POLICIES`].
pub(crate) fn encode_with_address(command: &Command, address: Option<IpAddr>) -> Result<Bytes, Rejection> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    let encoded = if let Some(address) = address {
        bytes.push(WITH_ADDRESS);
        postcard::to_extend(&(command, address), &mut bytes)
    } else {
        bytes.push(VERSION);
        postcard::to_extend(command, &mut bytes)
    };
    encoded.map(|()| bytes.into()).map_err(|_| Rejection::Damaged)
}

/// The number of actions in an encoded command. A short one counts as one, which saves decoding it.
pub fn count_actions(command: &[u8]) -> usize {
    if command.len() <= USUAL_BYTES {
        return 1;
    }
    decode_command(command).map_or(1, |command| command.action.each().len())
}

/// Decodes the state machine's reply to a command.
///
/// # Errors
/// The command's rejection, or [`Rejection::Damaged`] if the bytes are not a reply.
pub fn decode_reply(reply: &[u8]) -> Result<Reply, Rejection> {
    let outcome: Result<Reply, Rejection> = match reply.split_first() {
        Some((&VERSION, rest)) => postcard::from_bytes(rest).map_err(|_| Rejection::Damaged)?,
        _ => return Err(Rejection::Damaged),
    };
    outcome
}

pub(crate) fn decode_command(command: &[u8]) -> Result<Command, Rejection> {
    decode_with_address(command).map(|(command, _)| command)
}

fn decode_with_address(bytes: &[u8]) -> Result<(Command, Option<IpAddr>), Rejection> {
    let decoded = match bytes.split_first() {
        Some((&VERSION, rest)) => postcard::from_bytes::<Command>(rest).map(|command| (command, None)),
        Some((&WITH_ADDRESS, rest)) => {
            postcard::from_bytes::<(Command, IpAddr)>(rest).map(|(command, address)| (command, Some(address)))
        }
        _ => return Err(Rejection::UnknownCommand),
    };
    let (command, address) = decoded.map_err(|_| Rejection::UnknownCommand)?;

    // Only a build with a lowered `LEVEL`, which acts as an older release, decodes commands that it must not know.
    if command.level_from(address) > LEVEL { Err(Rejection::UnknownCommand) } else { Ok((command, address)) }
}

/// The consistency of a read, as the caller requests it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consistency {
    /// Includes every write that any node acknowledged before the request. The default.
    Linearizable,
    /// Includes every acknowledged change of access. Only `App::read_and_judge` uses a read lease for it; [`read`] is linearizable.
    Acknowledged,
    /// At most this old; see [`MAX_STALENESS`].
    Bounded(Duration),
    /// At least this revision, and at most [`MAX_STALENESS`] old.
    AtLeast(u64),
    /// Exactly this revision, even if this node cannot reach the others.
    AsOf(u64),
}

/// The greatest age of the data that a bounded read returns.
pub const MAX_STALENESS: Duration = Duration::from_secs(1);

/// Why a read failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    #[error(transparent)]
    AsOf(#[from] AsOfError),
}

/// Returns the rows with the requested consistency. A request uses one view, so that all its reads see the same state.
///
/// # Errors
/// When the rows cannot be that fresh by the deadline, or the revision is no longer kept or does not exist yet.
pub async fn read(cluster: &Cluster, consistency: Consistency, deadline: Instant) -> Result<View, ReadError> {
    Ok(match consistency {
        Consistency::Linearizable | Consistency::Acknowledged => cluster.read_barrier(deadline).await?,
        Consistency::Bounded(age) => cluster.bounded_view(age.min(MAX_STALENESS), deadline).await?,
        Consistency::AtLeast(revision) => {
            // A partitioned node must not go on granting permissions, however old the requested revision is.
            let view = cluster.bounded_view(MAX_STALENESS, deadline).await?;
            reached(cluster, view, revision, deadline).await?
        }
        Consistency::AsOf(revision) => {
            reached(cluster, cluster.view(), revision, deadline).await?.as_of(revision)?
        }
    })
}

/// Returns a view with at least this revision. A client can only know a revision after it was committed, so a read
/// barrier includes it. If the barrier does not, the revision does not exist, and waiting would not help.
async fn reached(cluster: &Cluster, view: View, revision: u64, deadline: Instant) -> Result<View, ReadError> {
    if view.revision() >= revision {
        return Ok(view);
    }
    let view = cluster.read_barrier(deadline).await?;
    if view.revision() >= revision {
        return Ok(view);
    }
    Err(AsOfError::NotYet { newest: view.revision() }.into())
}

#[cfg(test)]
pub(crate) mod testing {
    use conclave_cluster::state::{LogPosition, State};
    use conclave_cluster::{Applied, LogTime, Proposal, RequestId};

    use super::{Rules, decode_reply, encode_command};
    use crate::domain::{AccountId, Action, Actor, Command, Origin};

    /// Applies an action of the cluster itself, which must succeed.
    pub(crate) fn apply(state: &mut State, account: AccountId, action: Action) {
        let (by, origin, index) = (Actor::System, Origin::default(), state.revision());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        let proposal = Proposal {
            request: RequestId(u128::from(index).to_be_bytes()),
            fingerprint: 1,
            command: encode_command(&command).unwrap(),
        };
        let position = LogPosition { term: 1, node: 1, index };
        let applied = state.apply_entry(&Rules, position, LogTime(1), &[proposal]);
        let [Applied::Done { reply, .. }] = &applied[..] else { panic!("{applied:?}") };
        decode_reply(reply).unwrap();
    }
}

#[cfg(test)]
mod tests {
    use conclave_cluster::state::{LogPosition, State};
    use conclave_cluster::{Applied, Proposal, RequestId};

    use super::testing::apply;
    use super::*;
    use crate::domain::restore::{NewPart, RestoreCommand, RestoredRow, WholeRestore};
    use crate::domain::rows::prefix_of;
    use crate::domain::{AccountId, Action, Actor, Origin, RestoreId, SecretHash};

    #[test]
    fn a_command_is_described_without_its_data() {
        let account = AccountId::parse("100000000001").unwrap();
        let encode = |action| {
            let command =
                Command { account, by: Actor::System, origin: Origin::default(), expect: Vec::new(), action };
            encode_command(&command).unwrap()
        };
        let key = Action::OpenKeyAccount { key: SecretHash::new([1; 32]) };
        let many = encode(Action::Transaction(vec![key.clone(); 100]));

        assert_eq!(Rules.describe(&encode(key)), "OpenKeyAccount in account 100000000001");
        assert_eq!(Rules.describe(&many), "Transaction in account 100000000001");
        let nested = encode(Action::Restore(RestoreCommand::Continue));
        assert_eq!(Rules.describe(&nested), "Restore.Continue in account 100000000001");
        assert_eq!((count_actions(&many), count_actions(&nested)), (100, 1));
    }

    /// Otherwise a client with an idempotency key would get 503 for a day.
    #[test]
    fn a_request_that_a_restore_rejected_is_decided_anew() {
        let (mut state, account) = (State::default(), AccountId::parse("100000000001").unwrap());
        apply(&mut state, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
        apply(&mut state, account, Action::OpenKeyAccount { key: SecretHash::new([1; 32]) });
        let (view, prefix, id) = (state.view(), prefix_of(account), RestoreId::new(uuid::Uuid::nil()));
        let rows = view
            .scan(&prefix, None)
            .map(|row| RestoredRow { key: row.key()[prefix.len()..].to_vec(), value: row.value().to_vec() });
        let rows: Vec<_> = rows.collect();
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };
        apply(&mut state, account, Action::BeginRestore { id });
        apply(&mut state, account, Action::RestoreRows(NewPart { id, number: 0, rows }));
        apply(&mut state, account, Action::Restore(RestoreCommand::Commit { whole, rows_per_step: 100 }));
        let send = |state: &mut State| {
            let (by, origin, action) = (Actor::System, Origin::default(), Action::BeginRestore { id });
            let command =
                encode_command(&Command { account, by, origin, expect: Vec::new(), action }).unwrap();
            let proposal = Proposal { request: RequestId([9; 16]), fingerprint: 1, command };
            let position = LogPosition { term: 1, node: 1, index: state.revision() };
            let applied = state.apply_entry(&Rules, position, LogTime(1), &[proposal]);
            let [Applied::Done { reply, .. }] = &applied[..] else { panic!("{applied:?}") };
            decode_reply(reply)
        };
        assert_eq!(send(&mut state), Err(Rejection::Restoring));
        apply(&mut state, account, Action::Restore(RestoreCommand::Continue));
        assert_eq!(send(&mut state), Ok(Reply::Done));
    }

    #[test]
    fn an_address_follows_the_unchanged_bytes_of_its_command() {
        let command = leases::command_for(LeaseChange::Enter(NodeId(1)));
        let address = Some(IpAddr::from([203, 0, 113, 7]));
        let plain = encode_command(&command).unwrap();
        let addressed = encode_with_address(&command, address).unwrap();

        assert_eq!(addressed.to_vec(), [&[2_u8][..], &plain[1..], &[0, 203, 0, 113, 7]].concat());
        assert_eq!(decode_with_address(&plain), Ok((command.clone(), None)));
        assert_eq!(decode_with_address(&addressed), Ok((command, address)));
    }
}
