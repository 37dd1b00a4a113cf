//! The nodes of the cluster: how each was admitted, its role, its certificates, and which node ids must never be used
//! again.
//!
//! The Raft membership alone decides which nodes vote. This module stores what Raft does not: that a join token was
//! used, that an id belonged to a removed node, and that a node must stay a learner.
//!
//! # Why in the log
//! A join token can be used only once, even if several nodes receive it at the same time, and ids are never reused. Only
//! the order of the log can decide both.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::authority::{Me, system_only};
use crate::rows::tables;
use crate::rule::{Callers, Effect, Rule, Spec};
use crate::{
    AccountId, Context, Lifetime, Noun, Read, Rejection, Reply, Rows, Sealed, SecretHash, Stored, Timestamp,
    level,
};

mod certificates;

/// The number of a node, from 1. It is never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeNumber(pub u64);

/// The id of a join token; not secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct JoinTokenId(pub Uuid);

/// SHA-256 of a node's public key (`SubjectPublicKeyInfo`, DER). It identifies a node that repeats its join request.
pub type KeyPrint = [u8; 32];

/// The role of a node in Raft, after it has caught up with the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberRole {
    /// Votes in elections and on log entries.
    Voter,
    /// A read replica: receives the log and answers clients, but never votes.
    Learner,
}

/// Whether a node may be a member of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeState {
    /// The node was admitted. Raft knows whether it is already a member.
    Admitted,
    /// The node was removed: its id and its certificates are refused for ever.
    Removed { at: Timestamp },
}

/// A certificate that was issued to a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedCertificate {
    /// Its serial number, in lower-case hex.
    pub serial: String,
    /// After this time, the certificate is accepted only while its node is known by it. An expiry date alone must not
    /// lock a member out.
    pub expires_at: Timestamp,
    /// When the certificate was revoked; from then on it is refused.
    pub revoked_at: Option<Timestamp>,
}

/// A node, admitted or removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// The key with which the node was admitted; `None` for a member that existed before it was registered here.
    pub key: Option<KeyPrint>,
    pub role: MemberRole,
    pub state: NodeState,
    /// The node that must be removed after this one has joined.
    pub replaces: Option<NodeNumber>,
    pub admitted_at: Timestamp,
    /// The join token that admitted the node, if there was one.
    pub token: Option<JoinTokenId>,
    /// The unexpired certificates of the node, at most [`Node::MAX_CERTIFICATES`], oldest first. Before them comes the
    /// last expired one, unless it was revoked.
    pub certificates: Vec<IssuedCertificate>,
}

/// Admits one node, once, until the token expires.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinToken {
    pub secret: SecretHash,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    pub role: MemberRole,
    pub replaces: Option<NodeNumber>,
    /// The node that used it.
    pub used_by: Option<NodeNumber>,
}

/// The authority that issues the nodes' certificates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAuthority {
    /// Its certificate, PEM.
    pub certificate: String,
    /// Its private key, PEM, sealed.
    pub key: Sealed,
}

/// Commands about nodes. Only the cluster itself gives them, on behalf of its operators. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeCommand {
    /// Copies the authority from the disk of the first node into the rows, once.
    InstallAuthority(NodeAuthority),
    CreateToken {
        token: JoinTokenId,
        secret: SecretHash,
        good_for: Lifetime,
        role: MemberRole,
        replaces: Option<NodeNumber>,
    },
    RevokeToken {
        token: JoinTokenId,
    },
    /// Admits a node and assigns the next id to it. If the node is already admitted, it keeps its id.
    Admit {
        by: Admission,
        key: KeyPrint,
    },
    /// Registers a member that was not admitted by a command: a node of an earlier release, or one that was configured
    /// manually.
    Register {
        node: NodeNumber,
        role: MemberRole,
    },
    SetRole {
        node: NodeNumber,
        role: MemberRole,
    },
    /// Removes a node. Its id is never used again.
    Remove {
        node: NodeNumber,
    },
    /// Records a certificate before it is issued.
    IssueCertificate {
        node: NodeNumber,
        serial: String,
        good_for: Lifetime,
    },
    /// Revokes all certificates of a node except one.
    RevokeCertificates {
        node: NodeNumber,
        except: Option<String>,
    },
}

/// The credential with which a node asks to join.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Admission {
    /// A join token.
    Token { token: JoinTokenId, secret: SecretHash },
    /// The node has the key of the authority. This applies to all nodes of a cluster that was set up from files.
    Authority { role: MemberRole },
}

/// Why a join token does not admit a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenFault {
    /// No token has this id and secret.
    Unknown,
    /// Another node has used the token.
    Used,
    /// The token has expired.
    Expired,
}

impl std::fmt::Display for TokenFault {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Unknown => "is not known here, or was revoked",
            Self::Used => "was used by another node",
            Self::Expired => "has expired",
        })
    }
}

impl Node {
    /// The most unexpired certificates of one node.
    pub const MAX_CERTIFICATES: usize = 16;

    /// Whether the node was removed.
    pub const fn is_removed(&self) -> bool {
        matches!(self.state, NodeState::Removed { .. })
    }
}

impl JoinToken {
    /// The longest lifetime of a token: seven days.
    pub const MAX_LIFETIME: Lifetime = Lifetime::from_secs(7 * 24 * 3600);
    /// The most stored tokens. Expired tokens are deleted to make room.
    pub const MAX_KEPT: usize = 100;
}

/// The node with this number, including removed nodes.
pub fn find(rows: &dyn Read, node: NodeNumber) -> Result<Option<Stored<Node>>, Rejection> {
    tables::NODE.get(rows, &node.0.to_be_bytes())
}

/// All nodes that were ever admitted or registered, ordered by number.
pub fn list(rows: &dyn Read) -> Result<Vec<(NodeNumber, Node)>, Rejection> {
    let found = tables::NODE.scan(rows, &[])?.into_iter();
    Ok(found.filter_map(|(key, row)| Some((number(&key)?, row.value))).collect())
}

/// The revision of the last change to any node.
pub fn changed_at(rows: &dyn Read) -> Result<u64, Rejection> {
    Ok(tables::NODE.scan(rows, &[])?.iter().map(|(_, row)| row.revision).max().unwrap_or_default())
}

/// The node with this key, including removed nodes.
pub fn find_by_key(rows: &dyn Read, key: &KeyPrint) -> Result<Option<(NodeNumber, Node)>, Rejection> {
    Ok(list(rows)?.into_iter().find(|(_, node)| node.key.as_ref() == Some(key)))
}

/// All stored tokens, with their ids.
pub fn tokens(rows: &dyn Read) -> Result<Vec<(JoinTokenId, JoinToken)>, Rejection> {
    let found = tables::JOIN_TOKEN.scan(rows, &[])?.into_iter();
    Ok(found.filter_map(|(key, row)| Some((token_id(&key)?, row.value))).collect())
}

/// The authority, if it is stored in the rows.
pub fn authority(rows: &dyn Read) -> Result<Option<Stored<NodeAuthority>>, Rejection> {
    tables::NODE_AUTHORITY.get(rows, &[])
}

impl Rule for NodeCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::InstallAuthority(_)
            | Self::CreateToken { .. }
            | Self::RevokeToken { .. }
            | Self::Admit { .. }
            | Self::Register { .. }
            | Self::SetRole { .. }
            | Self::Remove { .. }
            | Self::IssueCertificate { .. }
            | Self::RevokeCertificates { .. } => Spec::new(level::OPERATIONS, Callers::System),
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::InstallAuthority(_)
            | Self::CreateToken { .. }
            | Self::RevokeToken { .. }
            | Self::Admit { .. }
            | Self::Register { .. }
            | Self::SetRole { .. }
            | Self::Remove { .. }
            | Self::IssueCertificate { .. }
            | Self::RevokeCertificates { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        if context.account != AccountId::CLUSTER {
            return Err(Rejection::Misplaced("nodes belong to the cluster".to_owned()));
        }
        match self {
            Self::InstallAuthority(authority) => install_authority(context, authority),
            Self::CreateToken { token, secret, good_for, role, replaces } => {
                let new = JoinToken {
                    secret: *secret,
                    created_at: context.at,
                    expires_at: context.at.plus(*good_for),
                    role: *role,
                    replaces: *replaces,
                    used_by: None,
                };
                create_token(context, *token, *good_for, &new)
            }
            Self::RevokeToken { token } => {
                if tables::JOIN_TOKEN.get(context.rows, token.0.as_bytes())?.is_none() {
                    return Err(Rejection::NotFound(Noun::JoinToken));
                }
                tables::JOIN_TOKEN.delete(context.rows, token.0.as_bytes());
                Ok(Reply::Done)
            }
            Self::Admit { by, key } => admit(context, by, key),
            Self::Register { node, role } => register(context, *node, *role),
            Self::SetRole { node, role } => set_role(context, *node, *role),
            Self::Remove { node } => remove(context, *node),
            Self::IssueCertificate { node, serial, good_for } => {
                let expires_at = context.at.plus(*good_for);
                let new = IssuedCertificate { serial: serial.clone(), expires_at, revoked_at: None };
                certificates::issue(context, *node, new)
            }
            Self::RevokeCertificates { node, except } => {
                certificates::revoke(context, *node, except.as_deref())
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let node = |node: &NodeNumber| format!("node/{}", node.0);
        let token = |token: &JoinTokenId| format!("join-token/{}", token.0.as_hyphenated());
        match self {
            Self::InstallAuthority(_) => ("cluster.install-authority", String::new()),
            Self::CreateToken { token: id, .. } => ("join-token.create", token(id)),
            Self::RevokeToken { token: id } => ("join-token.revoke", token(id)),
            Self::Admit { by: Admission::Token { token: id, .. }, .. } => ("node.admit", token(id)),
            Self::Admit { by: Admission::Authority { .. }, .. } => ("node.admit", "authority".to_owned()),
            Self::Register { node: id, .. } => ("node.register", node(id)),
            Self::SetRole { node: id, role: MemberRole::Voter } => ("node.promote", node(id)),
            Self::SetRole { node: id, role: MemberRole::Learner } => ("node.demote", node(id)),
            Self::Remove { node: id } => ("node.remove", node(id)),
            Self::IssueCertificate { node: id, serial, .. } => {
                ("certificate.issue", format!("{} certificate/{serial}", node(id)))
            }
            Self::RevokeCertificates { node: id, .. } => ("certificate.revoke", node(id)),
        }
    }
}

/// Deletes all nodes, tokens and the authority, because a new cluster is created from the rows of another one.
pub(crate) fn forget_all(rows: &mut dyn Rows) -> Result<(), Rejection> {
    for (key, _) in tables::NODE.scan(rows, &[])? {
        tables::NODE.delete(rows, &key);
    }
    for (key, _) in tables::JOIN_TOKEN.scan(rows, &[])? {
        tables::JOIN_TOKEN.delete(rows, &key);
    }
    tables::NODE_AUTHORITY.delete(rows, &[]);
    Ok(())
}

fn install_authority(context: &mut Context<'_>, new: &NodeAuthority) -> Result<Reply, Rejection> {
    if authority(context.rows)?.is_some() {
        return Ok(Reply::Changed(false));
    }
    tables::NODE_AUTHORITY.put(context.rows, &[], new)?;
    Ok(Reply::Changed(true))
}

fn create_token(
    context: &mut Context<'_>,
    id: JoinTokenId,
    good_for: Lifetime,
    new: &JoinToken,
) -> Result<Reply, Rejection> {
    if good_for == Lifetime(0) || good_for > JoinToken::MAX_LIFETIME {
        return Err(Rejection::invalid("expires_in", "a join token is good for 1 second to 7 days"));
    }
    if let Some(old) = new.replaces {
        let stored = find(context.rows, old)?.ok_or(Rejection::NotFound(Noun::Node))?;
        if stored.value.is_removed() {
            return Err(Rejection::NodeRemoved);
        }
    }
    let kept = tokens(context.rows)?;
    let mut room = JoinToken::MAX_KEPT.saturating_sub(kept.len());
    for (old, token) in &kept {
        if token.expires_at <= context.at && (room == 0 || token.used_by.is_none()) {
            tables::JOIN_TOKEN.delete(context.rows, old.0.as_bytes());
            room += 1;
        }
    }
    if room == 0 {
        let limit = u64::try_from(JoinToken::MAX_KEPT).unwrap_or(u64::MAX);
        return Err(Rejection::LimitReached { what: "join tokens".to_owned(), limit });
    }
    if kept.iter().any(|(taken, _)| *taken == id) {
        return Err(Rejection::IdTaken);
    }
    tables::JOIN_TOKEN.put(context.rows, id.0.as_bytes(), new)?;
    Ok(Reply::Done)
}

fn admit(context: &mut Context<'_>, by: &Admission, key: &KeyPrint) -> Result<Reply, Rejection> {
    let known = find_by_key(context.rows, key)?;
    if known.as_ref().is_some_and(|(_, node)| node.is_removed()) {
        return Err(Rejection::NodeRemoved);
    }
    let known = known.map(|(number, _)| number);
    let number = match known {
        Some(number) => number,
        None => NodeNumber(list(context.rows)?.last().map_or(0, |(last, _)| last.0) + 1),
    };
    let (role, replaces, token) = match by {
        Admission::Authority { role } => (*role, None, None),
        Admission::Token { token: id, secret } => {
            let stored = tables::JOIN_TOKEN.get(context.rows, id.0.as_bytes())?;
            // Both are hashes of 256 random bits, so the duration of the comparison reveals nothing.
            let token = stored.map(|row| row.value).filter(|token| token.secret == *secret);
            let mut token = token.ok_or(Rejection::JoinToken(TokenFault::Unknown))?;
            match token.used_by {
                Some(node) if Some(node) == known => {}
                Some(_) => return Err(Rejection::JoinToken(TokenFault::Used)),
                None if token.expires_at <= context.at => {
                    return Err(Rejection::JoinToken(TokenFault::Expired));
                }
                None => {
                    token.used_by = Some(number);
                    tables::JOIN_TOKEN.put(context.rows, id.0.as_bytes(), &token)?;
                }
            }
            (token.role, token.replaces, Some(*id))
        }
    };
    if known.is_some() {
        return Ok(Reply::Changed(false));
    }
    let node = Node {
        key: Some(*key),
        role,
        state: NodeState::Admitted,
        replaces,
        admitted_at: context.at,
        token,
        certificates: Vec::new(),
    };
    put(context, number, &node)?;
    Ok(Reply::Changed(true))
}

fn register(context: &mut Context<'_>, number: NodeNumber, role: MemberRole) -> Result<Reply, Rejection> {
    if number.0 == 0 || number.0 == u64::MAX {
        return Err(Rejection::invalid("node", "a node has a number from 1"));
    }
    if find(context.rows, number)?.is_some() {
        return Ok(Reply::Changed(false));
    }
    let node = Node {
        key: None,
        role,
        state: NodeState::Admitted,
        replaces: None,
        admitted_at: context.at,
        token: None,
        certificates: Vec::new(),
    };
    put(context, number, &node)?;
    Ok(Reply::Changed(true))
}

fn set_role(context: &mut Context<'_>, number: NodeNumber, role: MemberRole) -> Result<Reply, Rejection> {
    let mut node = admitted(context.rows, number)?;
    if node.role == role {
        return Ok(Reply::Changed(false));
    }
    if role == MemberRole::Learner {
        another_voter(context.rows, number)?;
    }
    node.role = role;
    put(context, number, &node)?;
    Ok(Reply::Changed(true))
}

fn remove(context: &mut Context<'_>, number: NodeNumber) -> Result<Reply, Rejection> {
    let mut node = find(context.rows, number)?.ok_or(Rejection::NotFound(Noun::Node))?.value;
    if node.is_removed() {
        return Ok(Reply::Changed(false));
    }
    another_voter(context.rows, number)?;
    node.state = NodeState::Removed { at: context.at };
    put(context, number, &node)?;
    Ok(Reply::Changed(true))
}

fn admitted(rows: &dyn Read, number: NodeNumber) -> Result<Node, Rejection> {
    let node = find(rows, number)?.ok_or(Rejection::NotFound(Noun::Node))?.value;
    if node.is_removed() { Err(Rejection::NodeRemoved) } else { Ok(node) }
}

/// Refuses to remove or demote the last voter. The leader checks health and quorum before it proposes the command, because the
/// rows do not show them.
fn another_voter(rows: &dyn Read, number: NodeNumber) -> Result<(), Rejection> {
    let is_other = |(other, node): &(NodeNumber, Node)| {
        *other != number && node.role == MemberRole::Voter && !node.is_removed()
    };
    if list(rows)?.iter().any(is_other) {
        return Ok(());
    }
    Err(Rejection::Misplaced(format!("node {} is the last that votes: let another one in first", number.0)))
}

fn put(context: &mut Context<'_>, number: NodeNumber, node: &Node) -> Result<(), Rejection> {
    tables::NODE.put(context.rows, &number.0.to_be_bytes(), node)
}

fn number(key: &[u8]) -> Option<NodeNumber> {
    Some(NodeNumber(u64::from_be_bytes(key.try_into().ok()?)))
}

fn token_id(key: &[u8]) -> Option<JoinTokenId> {
    Some(JoinTokenId(Uuid::from_bytes(key.try_into().ok()?)))
}

#[cfg(test)]
mod tests;
