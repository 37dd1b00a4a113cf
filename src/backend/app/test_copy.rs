//! Creates a test copy, and keeps it away from production's people and applications.
//!
//! # Why connections are blocked, and no feature is turned off
//! An administrator could turn a feature on again, and the next feature would be forgotten.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use conclave_cluster::Cluster;

use super::{App, Failure};
use crate::auth::mint::Mint;
use crate::auth::seal::Sealer;
use crate::config::ListedHost;
use crate::domain::test_copy::{self, NewKeys};
use crate::domain::{AccountId, Label, Read, Rows, Timestamp, account, key, openid};

/// Decides whether this cluster may contact a host. Every HTTP, LDAP and SMTP connection asks it before it resolves the name.
#[derive(Clone, Default)]
pub(super) struct Isolation {
    /// Its rows are read each time, because a node that joins gets them after its start. `None` in unit tests.
    cluster: Option<Cluster>,
    allowed: Arc<[ListedHost]>,
}

impl Isolation {
    pub(super) fn of(cluster: Cluster, allowed: &[ListedHost]) -> Self {
        Self { cluster: Some(cluster), allowed: allowed.into() }
    }

    pub(super) fn check(&self, host: &str, port: u16) -> io::Result<()> {
        let is_test_copy = self.cluster.as_ref().is_some_and(|cluster| test_copy::is_active(&cluster.view()));
        if !is_test_copy || self.allowed.iter().any(|entry| entry.matches(host, port)) {
            return Ok(());
        }

        let why = format!(
            "this cluster is a test copy: it contacts {host} only if an operator lists it in `test_copy_allow`"
        );
        Err(io::Error::new(io::ErrorKind::PermissionDenied, why))
    }
}

impl App {
    /// Whether the cluster is a test copy. On a node that is joining, ask after a linearizable read.
    pub fn is_test_copy(&self) -> bool {
        test_copy::is_active(&self.cluster.view())
    }

    /// Keeps the traces of a test copy away from production's collector. A node that joins must repeat this once it has rows.
    pub fn isolate_traces(&self) {
        if self.is_test_copy() {
            crate::telemetry::restrict_export(&self.settings().test_copy_allow);
        }
    }

    /// Logs what a test copy does differently, if this is one.
    pub fn warn_of_test_copy(&self) {
        if self.is_test_copy() {
            tracing::warn!(
                "this cluster is a test copy: it contacts only the hosts in test_copy_allow, and ignores jwt_secret, \
                 backup_folder and backup_target"
            );
        }
    }
}

/// Turns the rows of a restored cluster into a test copy with this URL and new keys, before its first start.
pub fn create(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    url: &Label,
    sealer: &Sealer,
) -> Result<(), Failure> {
    test_copy::mark(rows, url)?;

    let mut after = None;
    while let Some(account) = account::next(rows, after) {
        after = Some(account);
        let keys = generate_keys(rows, account, sealer)?;
        test_copy::replace_keys(rows, at, revision, &keys)?;
    }
    Ok(())
}

/// One key of each kind that the account has.
fn generate_keys(rows: &dyn Read, account: AccountId, sealer: &Sealer) -> Result<NewKeys, Failure> {
    let mut keys = NewKeys { account, signing: None, openid: Vec::new() };
    if !key::list(rows, account)?.is_empty() {
        let id = Mint::random().uuid()?.simple().to_string();
        keys.signing = Some(super::keys::generate_key(sealer, account, id)?);
    }

    let algorithms: BTreeSet<_> = openid::key::list(rows, account)?.iter().map(|old| old.algorithm).collect();
    for algorithm in algorithms {
        keys.openid.push(super::openid::keys::generate_key(sealer, account, algorithm)?);
    }
    Ok(keys)
}
