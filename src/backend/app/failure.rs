//! Why a step failed. Each surface maps a failure to a status code and a response format.

use std::time::Duration;

use conclave_cluster::Unavailable;
use conclave_cluster::state::AsOfError;

use super::factors::Challenge;
use crate::auth::hasher::HashError;
use crate::auth::mint::NoRandomness;
use crate::auth::passkey::PasskeyError;
use crate::auth::password::PasswordError;
use crate::auth::policy::Breach;
use crate::domain::federation::ProviderUrl;
use crate::domain::{AccountId, Rejection, Timestamp};
use crate::leader::LeaderError;
use crate::rate::Exceeded;
use crate::replica::ReadError;

/// Why a step failed: a rule refuses it, the cluster is not available now, or the node has a bug or damaged data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// A rule refuses the request.
    #[error(transparent)]
    Rejected(Rejection),
    /// The length of the password is not allowed.
    #[error(transparent)]
    Password(#[from] PasswordError),
    /// A new password breaks these rules of its policy; at least one.
    #[error("the password violates the password policy")]
    WeakPassword(Vec<Breach>),
    /// The password is correct, but too old to sign in with: the user must change it first.
    #[error("the password has expired")]
    PasswordExpired { account: AccountId },
    /// The LDAP server knows the password, but wants it changed first.
    #[error("the password has expired in the directory")]
    DirectoryPasswordExpired(Renewal),
    /// The password is correct, but there were too many wrong ones before it. Most surfaces do not reveal this.
    #[error("temporarily locked")]
    Locked { until: Timestamp },
    /// The credentials are correct, but their owner is not allowed to act. Most surfaces do not reveal this.
    #[error("disabled")]
    Disabled,
    /// The password or the code from a mail is correct, and a second factor must follow. No session was opened.
    #[error("MFA is required")]
    FactorNeeded(Box<Challenge>),
    /// The code does not belong to the new authenticator app or phone.
    #[error("the code is wrong")]
    WrongCode,
    /// The request needs a session that is at most a few minutes old.
    #[error("the sign-in is too old")]
    SignInAgain,
    /// The client has none of the scopes or audiences that it asks for.
    #[error("none of the requested scopes can be granted")]
    NothingGranted,
    /// The cluster is not available now, or the outcome is unknown.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// Too many requests are waiting already. Nothing was done.
    #[error("the node is overloaded")]
    Busy { retry_after: Duration },
    /// There were too many attempts. Nothing was done.
    #[error(transparent)]
    Limited(#[from] Exceeded),
    /// An operator has switched this off for unauthenticated clients, with this setting. Nothing was done.
    #[error("{setting} is off")]
    SwitchedOff { setting: &'static str },
    /// The request would endanger the cluster. The text says why, and what to do; for operators only.
    #[error("{0}")]
    Endangers(String),
    /// Not every node supports this yet; the text says more. Nothing was done.
    #[error("the cluster is being upgraded: {0}")]
    Upgrading(String),
    /// The idempotency key belongs to another request.
    #[error("the idempotency key was used for another request")]
    KeyReused,
    /// This node does not have the requested revision.
    #[error(transparent)]
    Revision(#[from] AsOfError),
    /// No node has these records of an audit log any more: the first and the last of them.
    #[error("records {first} to {last} are lost")]
    RecordsLost { first: u64, last: u64 },
    /// This node has not opened the cluster's secrets yet.
    #[error("this node is not ready yet")]
    NotReady,
    /// A bug or damaged data: the node's log has the details, the client does not get them.
    #[error("internal: {0}")]
    Internal(&'static str),
    /// The account is being restored in steps. The same request may succeed later.
    #[error("the account is being restored from a backup")]
    Restoring,
    /// The password source or an LDAP server of the account gave no usable response. This is no failed attempt of the user.
    #[error("the password source is unavailable")]
    SourceUnavailable,
    /// No DNS server has answered the lookup of a domain's record.
    #[error("the DNS did not respond")]
    DnsUnavailable,
    /// The SMS gateway did not accept a message. The reason is for administrators only.
    #[error("the SMS was not sent")]
    SmsNotSent(String),
    /// An end date has passed, and the leader has not applied it yet. Nothing was done, and the same request may succeed later.
    #[error("an end date is being applied")]
    ExpiryPending,
    /// No federated credential of the client accepts the token. The text is for the audit log only.
    #[error("the token of the workload was rejected")]
    WorkloadRejected(String),
    /// The token matches a federated credential, but the keys of its issuer cannot be read. The text is for the audit log only.
    #[error("the issuer of the workload's token is unavailable")]
    IssuerUnavailable(String),
    /// With its message for the user, which may be empty. Nothing was done.
    #[error("a hook has denied the request")]
    DeniedByHook(String),
    /// A hook gave no valid response in time, or a credential of the request may have been revoked while it waited. Nothing was done.
    #[error("a hook has failed")]
    HookFailed,
}

/// Where an expired password of an LDAP directory is changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Renewal {
    /// Like a local password of this account.
    Here(AccountId),
    /// With the provider's password URL, if it has one.
    Elsewhere(Option<ProviderUrl>),
}

impl From<Rejection> for Failure {
    /// Callers take [`Failure::Rejected`] as final: they end sessions, or drop what they were to write.
    fn from(rejection: Rejection) -> Self {
        if rejection == Rejection::ExpiryPending {
            return Self::ExpiryPending;
        }
        if rejection == Rejection::Restoring { Self::Restoring } else { Self::Rejected(rejection) }
    }
}

impl Failure {
    /// The same failure for a request that may have been executed before: the client must not read that nothing was done.
    #[must_use]
    pub fn after_the_fact(self) -> Self {
        if let Self::Unavailable(_) | Self::Busy { .. } | Self::ExpiryPending = self {
            return Self::Unavailable(Unavailable::Timeout { outcome_unknown: true });
        }
        self
    }
}

impl From<ReadError> for Failure {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Unavailable(unavailable) => Self::Unavailable(unavailable),
            ReadError::AsOf(revision) => Self::Revision(revision),
        }
    }
}

impl From<LeaderError> for Failure {
    fn from(error: LeaderError) -> Self {
        match error {
            LeaderError::Rejected(rejection) => rejection.into(),
            LeaderError::Mismatch => Self::KeyReused,
            LeaderError::Busy { retry_after } => Self::Busy { retry_after },
            LeaderError::Unavailable(unavailable) => Self::Unavailable(unavailable),
            LeaderError::InvalidResponse => Self::Internal("malformed response from a node"),
        }
    }
}

impl From<HashError> for Failure {
    fn from(error: HashError) -> Self {
        match error {
            HashError::Busy { retry_after } => Self::Busy { retry_after },
            HashError::Malformed => Self::Internal("a stored password hash is malformed"),
            HashError::Unavailable => Self::Internal("the password hasher stopped"),
        }
    }
}

impl From<PasskeyError> for Failure {
    fn from(error: PasskeyError) -> Self {
        match error {
            PasskeyError::ClockOutOfRange => Self::Internal("the clock of this node is out of range"),
            PasskeyError::Unreadable
            | PasskeyError::OtherRequest
            | PasskeyError::OtherOrigin
            | PasskeyError::OtherHost
            | PasskeyError::NotVerified
            | PasskeyError::BadSignature
            | PasskeyError::OtherUser
            | PasskeyError::OtherAlgorithm => Rejection::invalid("credential", &error.to_string()).into(),
        }
    }
}

impl From<NoRandomness> for Failure {
    fn from(NoRandomness: NoRandomness) -> Self {
        Self::Internal("the random number generator failed")
    }
}
