//! The messages between nodes. They consist of this crate's own types; new variants of enums are added at the end only.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::clock::LogTime;
use crate::conditions::Conditions;
use crate::config::Placement;
use crate::error::Unavailable;
use crate::identity::{Member, NodeId};
use crate::log::VoteRecord;
use crate::state::LogPosition;

/// A request to another node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Request {
    /// Entries to append, or none: then it is a heartbeat.
    Append {
        vote: VoteRecord,
        prev: Option<LogPosition>,
        entries: Vec<(LogPosition, Bytes)>,
        committed: Option<LogPosition>,
    },
    Vote(Candidacy),
    PreVote(Candidacy),
    /// The leader hands over.
    Transfer {
        from: VoteRecord,
        to: NodeId,
        last: Option<LogPosition>,
    },
    /// A part of the snapshot `session`. Parts come in order; the one at offset 0 begins a new transfer.
    SnapshotPart {
        session: u64,
        offset: u64,
        bytes: Bytes,
    },
    /// The snapshot has arrived whole: install it.
    SnapshotEnd {
        session: u64,
        length: u64,
        vote: VoteRecord,
        last: Option<LogPosition>,
        membership: Bytes,
    },
    /// Asks up to which position a node must have applied the log, for a read that starts now to see all acknowledged writes.
    ReadIndex,
    /// A call from the layers above. With `to_leader`, only a leader may answer.
    Call {
        to_leader: bool,
        request: Bytes,
    },
    /// The sender wants to join the cluster.
    Join {
        member: Member,
        is_fresh: bool,
    },
    /// Checks which node answers at an address, how fast, and how it is.
    Ping,
    /// The sender's report about itself; the answer is the same for the receiver.
    Gossip(NodeReport),
    /// Asks whether a process other than `besides` runs as `node`. Sent by a process that is about to start as that node.
    FindRun {
        node: NodeId,
        besides: RunId,
    },
    /// Asks for the receiver's revision, once it has reached this one or the time is over. Sent only with read leases.
    AwaitRevision {
        revision: u64,
        within: Duration,
    },
    /// The sender is about to stop, and asks the leader to take it off the roster of read leases.
    ResignLease,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Candidacy {
    pub(crate) vote: VoteRecord,
    pub(crate) last: Option<LogPosition>,
    pub(crate) is_transfer: bool,
}

/// An answer. Its kind follows from the request; any request may also get `Failed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Response {
    Append(AppendAnswer),
    Vote {
        vote: VoteRecord,
        is_granted: bool,
        last: Option<LogPosition>,
    },
    /// Why the node will not lead; `None` if it will.
    Transfer(Option<String>),
    /// Asks for the part that begins at `next`.
    SnapshotPart {
        next: u64,
    },
    Snapshot {
        vote: VoteRecord,
    },
    ReadIndex(Result<LogPosition, Unavailable>),
    Call(Result<Bytes, Unavailable>),
    Join(JoinAnswer),
    /// The request was not understood, or this node cannot answer any more.
    Failed(String),
    Pong(Trailing<Vitals>),
    Gossip(NodeReport),
    FindRun(Option<RunningNode>),
    Revision(u64),
    ResignLease(Result<(), Unavailable>),
    /// Replaces `ReadIndex` while nodes hold read leases, and adds the highest revision that has settled.
    SettledReadIndex {
        position: LogPosition,
        settled: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum AppendAnswer {
    Success,
    /// No release sends this.
    Partial(Option<LogPosition>),
    /// With some positions of the sender's log, which save the leader a search of several round trips.
    Conflict(Trailing<Vec<LogPosition>>),
    HigherVote(VoteRecord),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum JoinAnswer {
    /// The sender is a member, and a voter if nodes that join are made voters.
    Done,
    /// The sender is a learner, and must ask again.
    CatchingUp,
    /// The sender must ask this node.
    Leader { node: NodeId, addr: String },
    /// The sender must ask again later, here or at another node.
    NotNow(String),
    /// The sender can never join.
    Refused(String),
}

/// A field that a later release has added at the very end of a message. Earlier releases ignore it, and do not send it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trailing<T>(pub(crate) Option<T>);

impl<T: Serialize> Serialize for Trailing<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Some(value) => value.serialize(serializer),
            None => serializer.serialize_unit(),
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Trailing<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(T::deserialize(deserializer).ok()))
    }
}

/// What a member says about itself in response to each ping. A new field must be [`Trailing`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Vitals {
    pub(crate) placement: Placement,
    pub(crate) conditions: Conditions,
    /// Its round trips to the members that respond to it.
    pub(crate) round_trips: BTreeMap<NodeId, Duration>,
}

/// Identifies one process that runs as a node. It is random for each start, and never stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RunId(pub [u8; 16]);

impl RunId {
    /// # Errors
    /// When the system has no randomness.
    pub(crate) fn random() -> Result<Self, String> {
        let mut bytes = [0; 16];
        aws_lc_rs::rand::fill(&mut bytes)
            .map_err(|_| "cannot generate a process ID: the random number generator failed".to_owned())?;
        Ok(Self(bytes))
    }
}

/// A member's report about itself. Nodes of different releases exchange it: no field can be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NodeReport {
    pub(crate) node: NodeId,
    /// Its wall clock.
    pub(crate) clock: LogTime,
    /// The time of the log now, if it leads.
    pub(crate) log_time: Option<LogTime>,
    pub(crate) run: RunId,
    /// Its present addresses.
    pub(crate) member: Member,
    /// What it knows of other members.
    pub(crate) others: Vec<KnownNode>,
}

/// What one member knows of another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KnownNode {
    pub(crate) node: NodeId,
    /// The last known process of that node, if any.
    pub(crate) run: Option<RunId>,
    pub(crate) peer_addr: String,
}

/// A process that runs as a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RunningNode {
    pub(crate) peer_addr: String,
    /// When it started, by its own clock; earlier releases do not report it.
    pub(crate) since: Option<LogTime>,
    /// How long it has run.
    pub(crate) age: Duration,
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::clock::LogTime;
    use crate::raft::convert::{decode, encode};

    fn position() -> LogPosition {
        LogPosition { term: 3, node: 2, index: 300 }
    }

    fn vote() -> VoteRecord {
        VoteRecord { term: 4, node: 1, committed: true }
    }

    fn report() -> NodeReport {
        let run = RunId([3; 16]);
        NodeReport {
            node: NodeId(1),
            clock: LogTime(300),
            log_time: Some(LogTime(1)),
            run,
            member: Member { peer_addr: "h:1".to_owned(), api_url: "u".to_owned() },
            others: vec![KnownNode { node: NodeId(2), run: None, peer_addr: "i:2".to_owned() }],
        }
    }

    const MET: &str = "010a01ac02010103030303030303030303030303030303 03683a310175 01020003693a32";

    fn hex(bytes: &[u8]) -> String {
        bytes.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"))
    }

    /// The encoding of one request of each kind. Nodes of different releases exchange them while a cluster is
    /// upgraded: append variants, or raise the version.
    #[test]
    fn requests_are_written_as_ever() {
        let candidacy = Candidacy { vote: vote(), last: Some(position()), is_transfer: true };
        let member = Member { peer_addr: "h:1".to_owned(), api_url: "u".to_owned() };
        let bytes = Bytes::from_static(b"ab");
        let append = Request::Append {
            vote: vote(),
            prev: None,
            entries: vec![(position(), bytes.clone())],
            committed: Some(position()),
        };
        let end = Request::SnapshotEnd {
            session: 7,
            length: 2,
            vote: vote(),
            last: Some(position()),
            membership: bytes.clone(),
        };
        let golden = [
            (append, "010004010100010302ac020261620103 02ac02"),
            (Request::Vote(candidacy), "0101040101010302ac0201"),
            (Request::PreVote(candidacy), "0102040101010302ac0201"),
            (Request::Transfer { from: vote(), to: NodeId(9), last: None }, "01030401010900"),
            (Request::SnapshotPart { session: 7, offset: 300, bytes: bytes.clone() }, "010407ac02026162"),
            (end, "01050702040101010302ac02026162"),
            (Request::ReadIndex, "0106"),
            (Request::Call { to_leader: true, request: bytes }, "010701026162"),
            (Request::Join { member, is_fresh: true }, "010803683a31017501"),
            (Request::Ping, "0109"),
            (Request::Gossip(report()), MET),
            (Request::AwaitRevision { revision: 300, within: Duration::from_secs(1) }, "010c ac02 0100"),
            (Request::ResignLease, "010d"),
        ];
        for (request, expected) in golden {
            let bytes = encode(&request).unwrap();
            assert_eq!(hex(&bytes), expected.replace(' ', ""), "{request:?}");
            assert_eq!(decode::<Request>(&bytes).unwrap(), request);
        }
    }

    #[test]
    fn answers_are_written_as_ever() {
        let vitals = Vitals {
            placement: Placement { zone: Some("a".to_owned()), leader_priority: 50 },
            conditions: Conditions::default(),
            round_trips: BTreeMap::from([(NodeId(2), Duration::from_nanos(5))]),
        };
        let golden = [
            (Response::Join(JoinAnswer::Done), "010700"),
            (Response::Failed("no".to_owned()), "0108026e6f"),
            (Response::Pong(Trailing(None)), "0109"),
            (Response::Pong(Trailing(Some(vitals))), "0109 01016132 00 01020005"),
            (Response::Append(AppendAnswer::Conflict(Trailing(None))), "010002"),
            (Response::Append(AppendAnswer::Conflict(Trailing(Some(vec![position()])))), "010002 010302ac02"),
            (Response::Gossip(report()), MET),
            (Response::Revision(300), "010c ac02"),
            (Response::ResignLease(Ok(())), "010d 00"),
            (Response::SettledReadIndex { position: position(), settled: 7 }, "010e 0302ac02 07"),
        ];
        for (response, expected) in golden {
            let bytes = encode(&response).unwrap();
            assert_eq!(hex(&bytes), expected.replace(' ', ""), "{response:?}");
            assert_eq!(decode::<Response>(&bytes).unwrap(), response);
        }
    }

    #[test]
    fn another_version_is_refused() {
        let mut bytes = encode(&Request::ReadIndex).unwrap().to_vec();
        bytes[0] = 2;
        assert!(decode::<Request>(&bytes).unwrap_err().to_string().contains("version 2"));
        assert!(decode::<Request>(&[]).is_err());
    }

    proptest! {
        #[test]
        fn garbage_is_an_error_or_a_request(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let mut bytes = bytes;
            if let Some(version) = bytes.first_mut() {
                *version = 1;
            }
            drop(decode::<Request>(&bytes));
            drop(decode::<Response>(&bytes));
        }
    }
}
