//! The messages between nodes: requests to join a cluster, and requests between its members.
//!
//! The format is a version byte and postcard. Enums grow at the end only, because two releases may communicate.

use std::fmt;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use zeroize::{Zeroize, ZeroizeOnDrop};

use crate::app::backups::target::{RestoreCheck, TargetStatus};
use crate::app::trails::{LackedBlocks, TrailStatus};
use crate::domain::AccountId;
use crate::domain::audit::Trail;

/// A request on the enrolment channel, from a node that is not a member. The node checks the certificate of the member, and the
/// member checks the proof in the request.
#[derive(Serialize, Deserialize)]
pub enum EnrolmentRequest {
    /// The node wants to join.
    Join(Box<JoinRequest>),
    /// The node looks for a cluster, or for other nodes that look for one. `ticket` is its own.
    Look { ticket: Uuid },
    /// Asks the receiver to found no cluster, and to let the node with that ticket do it.
    Yield { to: Uuid },
}

/// The data of a node that wants to join.
#[derive(Serialize, Deserialize)]
pub struct JoinRequest {
    pub proof: JoinProof,
    /// A certificate request, PEM. The private key stays on the node.
    pub certificate_request: String,
    /// The node's clock, in milliseconds since 1970. Earlier releases refuse a clock that is far off.
    pub now_ms: u64,
    /// The node's release, and the newest feature level that it knows; see `domain::level`.
    pub version: String,
    pub level: u32,
    /// The ids of the node's key-encryption keys; none if it needs those of the cluster.
    pub keys: Vec<String>,
}

/// The proof that the node may join.
#[derive(Serialize, Deserialize)]
pub enum JoinProof {
    Token {
        id: Uuid,
        secret: [u8; 32],
    },
    /// The node's certificate, which only a holder of the authority's key can create.
    Authority {
        learner: bool,
    },
}

impl Drop for JoinProof {
    fn drop(&mut self) {
        match self {
            Self::Token { secret, .. } => secret.zeroize(),
            Self::Authority { .. } => {}
        }
    }
}

/// The response to an [`EnrolmentRequest`].
#[derive(Serialize, Deserialize)]
pub enum EnrolmentResponse {
    Admitted(Box<Admitted>),
    /// Refused permanently; the reason says what to do.
    Refused {
        code: String,
        reason: String,
    },
    /// Not possible now: the node can try again, at this member or at another.
    NotNow {
        reason: String,
    },
    /// The responding node is a member: there is a cluster.
    Member {
        cluster: Uuid,
        peers: Vec<String>,
    },
    /// The responding node is not a member of any cluster yet. `yielded_to` is the node that it lets found one.
    Seeking {
        ticket: Uuid,
        yielded_to: Option<Uuid>,
    },
}

/// The data that a new member needs.
#[derive(Serialize, Deserialize)]
pub struct Admitted {
    pub cluster: Uuid,
    pub node: u64,
    /// The certificate of the node, PEM.
    pub certificate: String,
    /// The certificate of the authority, PEM.
    pub authority: String,
    /// The addresses where members listen for peers.
    pub peers: Vec<String>,
    /// The cluster's key file, for a node that has none.
    pub key_file: Option<KeyFileText>,
    /// Whether the node stays a learner after it has caught up.
    pub is_learner: bool,
}

/// The text of a key file. The debug output does not show it.
#[derive(Serialize, Deserialize, Zeroize, ZeroizeOnDrop)]
pub struct KeyFileText(pub String);

impl fmt::Debug for KeyFileText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KeyFileText(..)")
    }
}

/// A request of a member to another.
#[derive(Debug, Serialize, Deserialize)]
pub enum NodeRequest {
    /// To the leader: change the membership.
    Change(Change),
    /// To the leader: sign this certificate request, for the node that sends it.
    Sign { certificate_request: String },
    /// To the leader: list the members and their health.
    Members,
    /// To any node: create a new key, have it signed, and use it.
    Rotate,
    /// To any node: report your state.
    Report,
    /// To any node: return your release and feature level.
    Describe,
    /// To any node: never start a program again that does not know this level; see `app::upgrade`.
    Promise { level: u32 },
    /// To any node: return a hash of the secret that signs tokens; see `app::nodes::token_secret`.
    TokenSecret,
    /// To any node: write the records up to `upto`, which has this hash, into files; see `app::trails`.
    StoreTrail { account: AccountId, trail: Trail, upto: u64, hash: [u8; 32] },
    /// To any node: return your file with this record of a trail.
    ReadBlock { account: AccountId, trail: Trail, sequence: u64 },
    /// To any node: return how many files of trails you lack.
    TrailStatus,
    /// To any node: return the blocks of trails that you lack, from your last check or from a new one (`anew`).
    LackedBlocks { anew: bool },
    /// To any node: store this block of a trail, of an account that is being restored.
    KeepBlock { account: AccountId, trail: Trail, number: u64, bytes: Bytes },
    /// To any node: return which file of breached passwords you use.
    BreachedPasswords,
    /// To the leader: return the state of the cluster without that node, and whether it can be removed. Changes nothing.
    PreviewRemoval { node: u64 },
    /// To the leader: return the state of your backup target.
    BackupTarget,
    /// To any node: apply all that is committed, and reject the removed nodes and revoked certificates.
    FollowRoster,
    /// To any node: return your last check of the backup target.
    RestoreCheck,
}

/// A change of the membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    Promote {
        node: u64,
    },
    Demote {
        node: u64,
    },
    Remove {
        node: u64,
    },
    /// Remove `old` as soon as `new` votes.
    Replace {
        old: u64,
        new: u64,
    },
    /// Transfer the leadership to this voter, or to the one with the most recent log.
    StepDown {
        to: Option<u64>,
    },
}

/// The response to a [`NodeRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub enum NodeResponse {
    Changed(Changed),
    Signed {
        certificate: String,
        authority: String,
        serial: String,
    },
    Members(Vec<Seen>),
    Rotated {
        serial: String,
        expires_ms: u64,
    },
    Report(Box<Report>),
    /// Not allowed; the reason says why, and what to do.
    Refused {
        reason: String,
    },
    /// Not possible now.
    NotNow {
        reason: String,
    },
    Described {
        release: String,
        level: u32,
    },
    Promised {
        level: u32,
    },
    /// A hash of the secret, if there is one.
    TokenSecret {
        hash: Option<[u8; 32]>,
    },
    /// The records are durable.
    TrailStored,
    Block(Option<Bytes>),
    /// `None` from a node that has not checked yet.
    TrailStatus(Option<TrailStatus>),
    /// In order; `None` from a node that does not know.
    LackedBlocks(Option<Vec<LackedBlocks>>),
    /// Identifies the file, if there is one.
    BreachedPasswords {
        file: Option<String>,
    },
    /// `None` from a node without the setting.
    BackupTarget(Option<Box<TargetStatus>>),
    RosterFollowed,
    /// `None` from a node that has not checked yet.
    RestoreCheck(Option<RestoreCheck>),
}

/// The state of the cluster after a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changed {
    pub is_changed: bool,
    pub voters: u64,
    /// Number of voters that may fail now without loss of the majority.
    pub tolerance: u64,
    /// 0 if the responding node does not know the leader, for example because it was just removed.
    pub leader: u64,
}

/// A member as the leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seen {
    pub node: u64,
    pub is_voter: bool,
    pub lag: Option<u64>,
    pub contact_ms: Option<u64>,
    pub is_healthy: Option<bool>,
}

/// The state of a node, as it reports it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub node: u64,
    pub version: String,
    pub now_ms: u64,
    pub uptime_s: u64,
    pub applied: u64,
    pub revision: u64,
    /// The digest of the node's whole state at `revision`.
    pub digest: String,
    pub certificate_serial: String,
    pub certificate_expires_ms: u64,
    /// Duration of the last sync of the log, in microseconds; `None` before the first sync.
    pub sync_us: Option<u64>,
    pub disk_free_bytes: Option<u64>,
    pub disk_used_bytes: Option<u64>,
    /// The maximum number of open files and connections of the process.
    pub open_files: Option<u64>,
}

const VERSION: u8 = 1;

/// Encodes a message. Encoding into a vector does not fail.
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    postcard::to_vec(&(VERSION, value)).unwrap_or_default()
}

/// Decodes a message.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let (version, rest) = bytes.split_first()?;
    if *version == VERSION { postcard::from_bytes(rest).ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(value: &impl Serialize) -> String {
        encode(value).iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"))
    }

    /// All releases write this encoding: append variants, change none.
    #[test]
    fn requests_and_responses_keep_their_encoding() {
        let account = AccountId::CLUSTER;
        let bytes = || Bytes::from_static(b"ab");
        let digits = "30".repeat(12);
        let store = format!("01080c{digits}00ac02{}", "07".repeat(32));
        let read = format!("01090c{digits}01ac02");
        let keep = format!("010c0c{digits}00ac02026162");
        let kept = NodeRequest::KeepBlock { account, trail: Trail::Acts, number: 300, bytes: bytes() };
        let requests = [
            (NodeRequest::Change(Change::Promote { node: 300 }), "010000ac02"),
            (NodeRequest::Change(Change::Demote { node: 300 }), "010001ac02"),
            (NodeRequest::Change(Change::Remove { node: 300 }), "010002ac02"),
            (NodeRequest::Change(Change::Replace { old: 1, new: 2 }), "0100030102"),
            (NodeRequest::Change(Change::StepDown { to: Some(2) }), "0100040102"),
            (NodeRequest::Sign { certificate_request: "r".to_owned() }, "01010172"),
            (NodeRequest::Members, "0102"),
            (NodeRequest::Rotate, "0103"),
            (NodeRequest::Report, "0104"),
            (NodeRequest::Describe, "0105"),
            (NodeRequest::Promise { level: 300 }, "0106ac02"),
            (NodeRequest::TokenSecret, "0107"),
            (
                NodeRequest::StoreTrail { account, trail: Trail::Acts, upto: 300, hash: [7; 32] },
                store.as_str(),
            ),
            (NodeRequest::ReadBlock { account, trail: Trail::Checks, sequence: 300 }, read.as_str()),
            (NodeRequest::TrailStatus, "010a"),
            (NodeRequest::LackedBlocks { anew: true }, "010b01"),
            (kept, keep.as_str()),
            (NodeRequest::BreachedPasswords, "010d"),
            (NodeRequest::PreviewRemoval { node: 300 }, "010eac02"),
            (NodeRequest::BackupTarget, "010f"),
            (NodeRequest::FollowRoster, "0110"),
            (NodeRequest::RestoreCheck, "0111"),
        ];
        for (asked, golden) in requests {
            assert_eq!(written(&asked), golden);
        }
        let changed = Changed { is_changed: true, voters: 3, tolerance: 1, leader: 2 };
        let seen = Seen { node: 2, is_voter: true, lag: Some(5), contact_ms: None, is_healthy: Some(true) };
        let signed = NodeResponse::Signed {
            certificate: "c".to_owned(),
            authority: "a".to_owned(),
            serial: "s".to_owned(),
        };
        let lacked = LackedBlocks { account, trail: Trail::Checks, first: 1, last: 300 };
        let lacking = format!("010d01010c{digits}0101ac02");
        let answers = [
            (NodeResponse::Changed(changed), "010001030102"),
            (signed, "0101016301610173"),
            (NodeResponse::Members(vec![seen]), "0102010201010500 0101"),
            (NodeResponse::Rotated { serial: "s".to_owned(), expires_ms: 300 }, "01030173ac02"),
            (NodeResponse::Refused { reason: "no".to_owned() }, "0105026e6f"),
            (NodeResponse::NotNow { reason: "no".to_owned() }, "0106026e6f"),
            (NodeResponse::Described { release: "1".to_owned(), level: 300 }, "01070131ac02"),
            (NodeResponse::Promised { level: 300 }, "0108ac02"),
            (NodeResponse::TokenSecret { hash: None }, "010900"),
            (NodeResponse::TrailStored, "010a"),
            (NodeResponse::Block(Some(bytes())), "010b01026162"),
            (NodeResponse::TrailStatus(Some(TrailStatus { lacks: 300, lost: 1 })), "010c01ac0201"),
            (NodeResponse::LackedBlocks(Some(vec![lacked])), lacking.as_str()),
            (NodeResponse::BreachedPasswords { file: Some("f".to_owned()) }, "010e010166"),
            (NodeResponse::BackupTarget(Some(Box::default())), "010f01 000000 0000 00000000 0000000000"),
            (NodeResponse::RosterFollowed, "0110"),
            (
                NodeResponse::RestoreCheck(Some(RestoreCheck {
                    at: conclave_cluster::LogTime(5),
                    verdict: crate::app::backups::target::Verdict::Failed("f".to_owned()),
                })),
                "011101 05 03 0166",
            ),
        ];
        for (answer, golden) in answers {
            assert_eq!(written(&answer), golden.replace(' ', ""));
        }
    }

    #[test]
    fn what_a_newcomer_says_and_hears_is_written_as_ever() {
        let (ticket, to) = (Uuid::from_bytes([1; 16]), Uuid::from_bytes([2; 16]));
        let join = |proof| {
            EnrolmentRequest::Join(Box::new(JoinRequest {
                proof,
                certificate_request: "r".to_owned(),
                now_ms: 300,
                version: "v".to_owned(),
                level: 2,
                keys: vec!["k".to_owned()],
            }))
        };
        let (ones, twos) = ("01".repeat(16), "02".repeat(16));
        let token = JoinProof::Token { id: ticket, secret: [2; 32] };
        let requests = [
            (join(token), format!("01000010{ones}{twos}{twos}0172ac0201760201016b")),
            (join(JoinProof::Authority { learner: true }), "010001010172ac0201760201016b".to_owned()),
            (EnrolmentRequest::Look { ticket }, format!("010110{ones}")),
            (EnrolmentRequest::Yield { to }, format!("010210{twos}")),
        ];
        for (asked, golden) in requests {
            assert_eq!(written(&asked), golden);
        }
        let no = || "no".to_owned();
        let replies = [
            (EnrolmentResponse::Refused { code: "c".to_owned(), reason: no() }, "01010163026e6f".to_owned()),
            (EnrolmentResponse::NotNow { reason: no() }, "0102026e6f".to_owned()),
            (
                EnrolmentResponse::Member { cluster: to, peers: vec!["p".to_owned()] },
                format!("010310{twos}010170"),
            ),
            (EnrolmentResponse::Seeking { ticket, yielded_to: None }, format!("010410{ones}00")),
        ];
        for (reply, golden) in replies {
            assert_eq!(written(&reply), golden);
        }
    }
}
