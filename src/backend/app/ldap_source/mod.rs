//! LDAP and Active Directory as a source of users, groups and passwords: the client, sign-ins, the sync and polls.
//!
//! This module reads entries. What becomes of them is decided in [`crate::domain::directory::ldap`].
//!
//! Any account's administrator chooses the server, so nothing that it sends is trusted: each connection has a budget of bytes,
//! and each use a deadline.

mod absence;
mod certificates;
mod connection;
mod entries;
mod failover;
mod field;
mod freshness;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
mod groups;
mod health;
mod mapped;
mod password;
mod password_policy;
mod poll;
mod replication;
mod server;
mod service_account;
mod sign_in;
mod sync;
mod writer;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use arc_swap::ArcSwapOption;
pub use certificates::{parse_certificates, to_pem};
pub(super) use sign_in::{PasswordChange, Verdict};

use super::Failure;
use super::slots::Slots;
use crate::domain::{ProviderUid, Rejection};

/// What a node remembers about the servers.
#[derive(Default)]
pub(super) struct Memory {
    providers: Mutex<BTreeMap<ProviderUid, Arc<ProviderMemory>>>,
    /// The sign-ins and tests that wait for a server.
    slots: Slots<64>,
    entry_locks: password::EntryLocks,
}

#[derive(Default)]
struct ProviderMemory {
    failures: failover::RecentFailures,
    bind_gate: service_account::BindGate,
    /// The last domain that a login has named, and that the provider has. In lower case.
    domain: ArcSwapOption<String>,
}

/// Why a server could not be read, for administrators. It contains no secret.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Fault {
    step: Step,
    detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Address,
    Tls,
    Bind,
    Search,
}

/// Why work with a server has stopped.
#[derive(Debug)]
enum Error {
    Server(Fault),
    Cluster(Failure),
}

impl Memory {
    fn of(&self, provider: ProviderUid) -> Arc<ProviderMemory> {
        Arc::clone(self.providers.lock().unwrap_or_else(PoisonError::into_inner).entry(provider).or_default())
    }
}

impl Step {
    fn fault(self, detail: impl fmt::Display) -> Fault {
        // A server's own words are part of some.
        let detail = detail.to_string().chars().filter(|c| !c.is_control()).take(400).collect();
        Fault { step: self, detail }
    }
}

/// A DN or a reason as a report shows it.
fn shorten(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(250).collect()
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let step = match self.step {
            Step::Address => "The address cannot be reached",
            Step::Tls => "TLS failed",
            Step::Bind => "The bind failed",
            Step::Search => "The search failed",
        };
        write!(f, "{step}: {}.", self.detail.trim_end_matches('.'))
    }
}

impl From<Fault> for Error {
    fn from(fault: Fault) -> Self {
        Self::Server(fault)
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        Self::Cluster(failure)
    }
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        Self::Cluster(rejection.into())
    }
}
