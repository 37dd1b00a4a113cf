//! The state of the cluster and its accounts, for operators.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Answer, AuditHead, AuditQuery, AuditRecord, Call, Client, Page, PasswordLink, Read, Write};
use crate::call::{answer, nothing};
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The state of the cluster as the answering node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ClusterStatus {
    /// The cluster's id.
    pub cluster: String,
    /// The node that answered.
    pub node: u64,
    /// The role of the node.
    pub role: NodeRole,
    /// The leader, as far as the node knows.
    pub leader: Option<u64>,
    /// The term.
    pub term: u64,
    /// Index of the last log entry that the node has applied.
    pub applied: u64,
    /// Revision of the last command that the node has applied.
    pub revision: u64,
    /// Digest of the whole state at that revision, in hex: equal on all nodes.
    pub digest: String,
    /// Index up to which the state is safe on the node's disk without the log.
    pub durable: u64,
    /// The number of voters.
    #[serde(default)]
    pub voters: usize,
    /// How many more voters may fail before the cluster stops; `None` if no leader can be asked.
    #[serde(default)]
    pub tolerance: Option<usize>,
    /// The reason why the answering node is no longer a member, if the others say so.
    #[serde(default)]
    pub refused: Option<String>,
    /// All members.
    pub members: Vec<MemberStatus>,
}

/// The state of a node as another one sees it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MemberStatus {
    /// The id of the node.
    pub node: u64,
    /// Whether the node is a voter; a learner only replicates the log.
    pub is_voter: bool,
    /// The address for other nodes.
    pub peer_addr: String,
    /// The address for clients.
    pub api_url: String,
    /// The intended role: `voter` or `learner`.
    #[serde(default)]
    pub wanted: Option<String>,
    /// Whether the node is being removed.
    #[serde(default)]
    pub is_leaving: bool,
    /// The node that is removed when this one has its role.
    #[serde(default)]
    pub replaces: Option<u64>,
    /// The release of the node, if it answers.
    #[serde(default)]
    pub version: Option<String>,
    /// Log entries that the node has not confirmed yet, as far as the leader knows.
    #[serde(default)]
    pub lag: Option<u64>,
    /// Milliseconds since the node last answered the leader.
    #[serde(default)]
    pub last_contact_ms: Option<u64>,
    /// Whether the node answers the leader and keeps up.
    #[serde(default)]
    pub is_healthy: Option<bool>,
    /// The expiry of its certificate, if the node answers.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub certificate_expires_at: Option<SystemTime>,
}

/// The role of a node in Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeRole {
    /// Replicates the log without a vote.
    Learner,
    /// Replicates the log from the leader.
    Follower,
    /// Asks for votes to become the leader.
    Candidate,
    /// Leads the cluster.
    Leader,
    /// Has stopped.
    Stopped,
    /// A role of a later version.
    #[serde(other)]
    Unknown,
}

/// The keys that encrypt the data, as the answering node sees them. Only their ids are shown.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct KeyStatus {
    /// The key that encrypts comes first, then those that only decrypt, then those that the node lacks.
    pub keys: Vec<SealingKey>,
    /// How many data keys and secrets are not encrypted with the first key.
    pub outdated: u64,
}

/// A key-encryption key, by its id.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct SealingKey {
    /// The id of the key, which reveals nothing about it.
    pub id: String,
    /// The role of the key.
    pub role: SealingRole,
    /// The number of data keys on the node's disk that it encrypts.
    pub data_keys: u64,
    /// The number of secrets in the rows, which all nodes share, that it encrypts.
    pub secrets: u64,
}

/// The role of a key-encryption key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SealingRole {
    /// Encrypts and decrypts.
    Seals,
    /// Only decrypts older data.
    Opens,
    /// Is needed, but missing in the node's key file.
    Missing,
    /// A role of a later version.
    #[serde(other)]
    Unknown,
}

/// The result of reading the key file again.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ReloadedKeys {
    /// Data keys on the node's disk that were encrypted again.
    pub data_keys: u64,
    /// Secrets in the rows that were encrypted again.
    pub secrets: u64,
    /// The state after it. Repeat the call while [`KeyStatus::outdated`] is not 0.
    pub now: KeyStatus,
}

/// An account in the list for operators.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ListedAccount {
    /// Its id.
    pub id: String,
    /// The owner: `root`, `key_holder` or `cluster`.
    pub owner: String,
    /// `open` or `closed`.
    pub state: String,
    /// When it was opened.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
}

/// An account that was reopened.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ReopenedAccount {
    /// Its id.
    pub account: String,
    /// The e-mail address that its root user signs in with.
    pub email: Option<String>,
}

/// A new administrator of the default account.
#[derive(Clone, Debug, Serialize)]
pub struct NewAdmin {
    pub username: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    #[serde(serialize_with = "wire::exposed")]
    pub password: Secret<String>,
}

/// An administrator of the default account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Admin {
    /// Its user id.
    pub id: String,
    pub username: String,
    /// The default account.
    pub account: String,
}

/// The rights of a user to the cluster, in the console.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OperatorRights {
    /// The user may see the cluster.
    Read,
    /// The user may also change its nodes and operators.
    Operate,
    /// Rights of a later version.
    #[serde(other)]
    Unknown,
}

/// A user who may see the cluster in the console.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Operator {
    /// Its user id, in the account `default`.
    pub id: String,
    /// The name or e-mail address that the user signs in with.
    pub login: String,
    pub rights: OperatorRights,
}

/// All operators.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Operators {
    pub operators: Vec<Operator>,
}

#[derive(Serialize)]
struct NewOperator {
    rights: OperatorRights,
}

/// For the operator of one machine. Use a client of one node, because each node has its own key file.
impl Client {
    /// Shows which key encrypts what on a node.
    pub fn key_status(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<KeyStatus>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/keys"), answer)
    }

    /// Lets a node read its key file again and encrypt with the first key. Repeating the call is safe.
    pub fn reload_keys(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<ReloadedKeys>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::POST, Target::new("/v1/cluster/keys/reload"), answer)
    }

    /// Records that the keys with these IDs have a copy away from the nodes. The caller must have checked the copy.
    pub fn confirm_key_copy(
        &self,
        operator_token: impl Into<Secret<String>>,
        key_ids: &[&str],
    ) -> Call<Answer<()>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::POST, Target::new("/v1/cluster/keys/confirm"), nothing)
            .json(&serde_json::json!({"keys": key_ids}))
    }

    /// Searches an audit log of the cluster itself. It contains events that belong to no account, such as sign-ins to
    /// an unknown one.
    pub fn cluster_audit(
        &self,
        operator_token: impl Into<Secret<String>>,
        query: &AuditQuery,
    ) -> Call<Answer<Page<AuditRecord>>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, query.ask(Target::new("/v1/cluster/audit")), answer)
    }

    /// The same as OCSF events.
    pub fn cluster_audit_ocsf(
        &self,
        operator_token: impl Into<Secret<String>>,
        query: &AuditQuery,
    ) -> Call<Answer<Page<serde_json::Value>>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, query.ask(Target::new("/v1/cluster/audit/ocsf")), answer)
    }

    /// Returns the ends of the cluster's own audit log of actions.
    pub fn cluster_audit_head(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<AuditHead>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/audit/head"), answer)
    }

    /// Lists the accounts of the cluster after a cursor, ordered by id.
    pub fn accounts(
        &self,
        operator_token: impl Into<Secret<String>>,
        cursor: Option<&str>,
    ) -> Call<Answer<Page<ListedAccount>>, Read> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/accounts").query("cursor", cursor);
        Call::reading(self, &proof, Method::GET, target, answer)
    }

    /// Reopens an account that its root user has closed in the last 30 days.
    pub fn reopen_account(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
    ) -> Call<Answer<ReopenedAccount>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/accounts").name(account).word("reopen");
        Call::writing(self, &proof, Method::POST, target, answer)
    }

    /// Removes the second factors of an account's root user, and ends all their sessions.
    pub fn reset_root_factors(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
    ) -> Call<Answer<()>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/accounts").name(account).word("reset-factors");
        Call::writing(self, &proof, Method::POST, target, nothing)
    }

    /// Sets an account's access policies for administration to report-only, for administrators who are locked out.
    pub fn suspend_access_policies(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
    ) -> Call<Answer<super::memberships::Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/accounts").name(account).word("suspend-policies");
        Call::writing(self, &proof, Method::POST, target, answer)
    }

    /// Creates a link for an account's root user to choose a new password. No mail is sent.
    pub fn create_root_password_link(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
    ) -> Call<Answer<PasswordLink>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/accounts").name(account).word("password-link");
        Call::writing(self, &proof, Method::POST, target, answer)
    }

    /// Creates an administrator of the default account. There may be several.
    pub fn create_admin(
        &self,
        operator_token: impl Into<Secret<String>>,
        new: &NewAdmin,
    ) -> Call<Answer<Admin>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::POST, Target::new("/v1/cluster/admins"), answer).json(new)
    }

    /// Lists the users who may see the cluster in the console.
    pub fn operators(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<Operators>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/operators"), answer)
    }

    /// Lets a user of the account `default` see the cluster, or also change it.
    pub fn set_operator(
        &self,
        operator_token: impl Into<Secret<String>>,
        user: impl Display,
        rights: OperatorRights,
    ) -> Call<Answer<()>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/operators").name(user);
        Call::writing(self, &proof, Method::PUT, target, nothing).json(&NewOperator { rights })
    }

    /// Removes a user's rights to the cluster.
    pub fn remove_operator(
        &self,
        operator_token: impl Into<Secret<String>>,
        user: impl Display,
    ) -> Call<Answer<()>, Write> {
        let proof = Proof::Token(operator_token.into());
        let target = Target::new("/v1/cluster/operators").name(user);
        Call::writing(self, &proof, Method::DELETE, target, nothing)
    }

    /// Shows the state of the cluster as one node sees it, with an operator's token. With a client of one node, it is that node.
    pub fn cluster_status(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<ClusterStatus>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/members"), answer)
    }
}
