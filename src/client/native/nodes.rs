//! The nodes of the cluster, for operators: join tokens, voters and learners, and certificates.

use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Answer, Call, Client, Read, Write};
use crate::call::{answer, nothing};
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The state of the cluster after a change of its members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct ChangedMembership {
    /// Whether the call changed anything.
    pub changed: bool,
    /// The number of voters.
    pub voters: u64,
    /// How many voters may fail now.
    pub tolerance: u64,
    /// The leader; 0 if the answering node does not know it, for example because it was just removed.
    pub leader: u64,
}

/// The settings of a new join token.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewJoinToken {
    /// The lifetime in seconds, at most 7 days; one hour by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_in_s: Option<u64>,
    /// Whether the new node remains a learner.
    pub learner: bool,
    /// The node that is removed once the new one has its role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<u64>,
}

/// A new join token. It cannot be shown again.
#[derive(Debug, Deserialize)]
pub struct CreatedJoinToken {
    /// The id of the token.
    pub id: Uuid,
    /// The token for `conclave join`. It lets one node join, so keep it secret.
    pub token: Secret<String>,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// The addresses of the members that the new node contacts.
    pub addresses: Vec<String>,
}

/// A join token in the list, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct JoinToken {
    /// The id of the token.
    pub id: Uuid,
    /// The state of the token.
    pub state: JoinTokenState,
    /// The role of the new node: `voter` or `learner`.
    pub role: String,
    /// The node that is removed once the new one has its role.
    pub replaces: Option<u64>,
    /// The node that joined with it.
    pub used_by: Option<u64>,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The state of a join token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JoinTokenState {
    /// A node can still join with it.
    Open,
    /// A node has joined with it.
    Used,
    /// The token has expired.
    Expired,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// All stored join tokens.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct JoinTokens {
    /// The tokens, including used and expired ones.
    pub tokens: Vec<JoinToken>,
}

/// A certificate of a node.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct NodeCertificate {
    /// The node.
    pub node: u64,
    /// The serial number, in hex.
    pub serial: String,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// When it was revoked, if it was.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub revoked_at: Option<SystemTime>,
}

/// The certificates of all nodes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct NodeCertificates {
    /// The recorded certificates, except those that were removed after their expiry.
    pub certificates: Vec<NodeCertificate>,
}

/// The current certificate of a node.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RotatedCertificate {
    /// The node.
    pub node: u64,
    /// The serial number, in hex.
    pub serial: String,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The result of revoking a node's certificates.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RevokedCertificates {
    /// The node.
    pub node: u64,
    /// The new certificate of the node; `None` if it did not answer and can no longer connect.
    pub kept: Option<String>,
}

/// A link to create the first administrator of a new cluster.
#[derive(Debug, Deserialize)]
pub struct SetupOffer {
    /// The link for a browser; the text after `#` is the secret.
    pub url: Secret<String>,
    /// The expiry.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The data of the first administrator, with the secret of a setup link.
#[derive(Clone, Debug, Serialize)]
pub struct Setup {
    /// The text after `#` in the link.
    #[serde(serialize_with = "wire::exposed")]
    pub secret: Secret<String>,
    /// The user name of the administrator.
    pub username: String,
    /// The e-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The password.
    #[serde(serialize_with = "wire::exposed")]
    pub password: Secret<String>,
}

#[derive(Serialize)]
struct Replacement {
    with: u64,
}

#[derive(Serialize)]
struct Successor {
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<u64>,
}

/// For operators: any node accepts these calls, and repeating a change has the same result.
impl Client {
    /// Turns a learner into a voter, once it has caught up.
    pub fn promote_member(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
    ) -> Call<Answer<ChangedMembership>, Write> {
        let target = member(node).word("promote");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// Turns a voter into a permanent learner.
    pub fn demote_member(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
    ) -> Call<Answer<ChangedMembership>, Write> {
        let target = member(node).word("demote");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// Turns the member `with` into a voter, then removes `node` for good.
    pub fn replace_member(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
        with: u64,
    ) -> Call<Answer<ChangedMembership>, Write> {
        let target = member(node).word("replace");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
            .json(&Replacement { with })
    }

    /// Removes a node for good. Refused if the remaining voters could not continue.
    pub fn remove_member(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
    ) -> Call<Answer<ChangedMembership>, Write> {
        Call::writing(self, &Proof::Token(operator_token.into()), Method::DELETE, member(node), answer)
    }

    /// Transfers the leadership to the voter `to`, or to the one with the most complete log.
    pub fn step_down(
        &self,
        operator_token: impl Into<Secret<String>>,
        to: Option<u64>,
    ) -> Call<Answer<ChangedMembership>, Write> {
        let target = Target::new("/v1/cluster/step-down");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
            .json(&Successor { to })
    }

    /// The certificates of all nodes.
    pub fn node_certificates(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<NodeCertificates>, Read> {
        let target = Target::new("/v1/cluster/certificates");
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, target, answer)
    }

    /// Lets a node create a new private key and use a new certificate.
    pub fn rotate_node_certificate(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
    ) -> Call<Answer<RotatedCertificate>, Write> {
        let target = member(node).word("certificates").word("rotate");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// Revokes all certificates of a node except a new one. If the node answers, it gets the new one first.
    pub fn revoke_node_certificates(
        &self,
        operator_token: impl Into<Secret<String>>,
        node: u64,
    ) -> Call<Answer<RevokedCertificates>, Write> {
        let target = member(node).word("certificates").word("revoke");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// Lists the stored join tokens.
    pub fn join_tokens(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<JoinTokens>, Read> {
        let target = Target::new(JOIN_TOKENS);
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, target, answer)
    }

    /// Makes a join token.
    pub fn create_join_token(
        &self,
        operator_token: impl Into<Secret<String>>,
        new: &NewJoinToken,
    ) -> Call<Answer<CreatedJoinToken>, Write> {
        let target = Target::new(JOIN_TOKENS);
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer).json(new)
    }

    /// Revokes a join token.
    pub fn revoke_join_token(
        &self,
        operator_token: impl Into<Secret<String>>,
        id: Uuid,
    ) -> Call<Answer<()>, Write> {
        let target = Target::new(JOIN_TOKENS).name(id);
        Call::writing(self, &Proof::Token(operator_token.into()), Method::DELETE, target, nothing)
    }

    /// Creates a setup link; an earlier one becomes invalid.
    pub fn offer_setup(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<SetupOffer>, Write> {
        let target = Target::new("/v1/cluster/setup");
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// Creates the first administrator with a setup link. Works once.
    pub fn set_up(&self, setup: &Setup) -> Call<Answer<super::Admin>, Write> {
        Call::writing(self, &Proof::Nobody, Method::POST, Target::new("/v1/setup"), answer).json(setup)
    }
}

fn member(node: u64) -> Target {
    Target::new("/v1/cluster/members").name(node)
}

const JOIN_TOKENS: &str = "/v1/cluster/join-tokens";
