//! Federated credentials: a client authenticates with a token of its platform, such as GitHub Actions or Kubernetes, in place of
//! a secret.
//!
//! # Why a credential never changes
//! A session names the revision of its credential's row, and is valid as long as that row exists. So a deletion ends any number of
//! sessions with one write, and a later credential with the same ID inherits none of them.

mod issuer;
mod tenancy;
mod trust;

use std::fmt;

use serde::{Deserialize, Serialize};

pub use issuer::WorkloadIssuer;
pub use trust::{IssuerKeys, MAX_CLAIMS, MAX_VALUES, Trust, is_numeric_id, is_of_cluster, matches_value};

use super::client::{self, ClientId, ClientType};
use super::session::{self, Program};
use crate::credential::clients::{self, Cause};
use crate::rows::tables;
use crate::session::Method;
use crate::{AccountId, Context, Label, Read, Rejection, Reply, Stored, Timestamp, level};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FederatedCredentialId(pub uuid::Uuid);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FederatedCredential {
    pub id: FederatedCredentialId,
    pub trust: Trust,
    pub created_at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFederatedCredential {
    pub id: FederatedCredentialId,
    pub trust: Trust,
}

/// A credential, as the node that verified a token has read it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialRef {
    pub id: FederatedCredentialId,
    /// That of its row.
    pub revision: u64,
}

/// The job or pod whose token a node has verified.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workload {
    pub credential: CredentialRef,
    /// The token's `sub`, shortened and escaped for the audit log.
    pub subject: Label,
}

/// The most federated credentials of a client.
pub const MAX_CREDENTIALS: usize = 20;

impl Workload {
    /// The detail of its audit records. It counts in the digest.
    pub fn describe(&self) -> String {
        format!("federated credential {}, sub \"{}\"", self.credential.id, self.subject)
    }
}

/// The federated credentials of a client, oldest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Vec<FederatedCredential>, Rejection> {
    Ok(list_stored(rows, account, client)?.into_iter().map(|row| row.value).collect())
}

/// The same, with their revisions.
pub fn list_stored(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Vec<Stored<FederatedCredential>>, Rejection> {
    let page = tables::FEDERATED_CREDENTIAL.scan(rows, account, &prefix(client), None, usize::MAX)?;
    let mut found: Vec<_> = page.into_iter().map(|(_, row)| row).collect();
    found.sort_by(|a, b| (a.revision, &a.value.trust.label).cmp(&(b.revision, &b.value.trust.label)));
    Ok(found)
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    id: FederatedCredentialId,
) -> Result<Option<FederatedCredential>, Rejection> {
    Ok(tables::FEDERATED_CREDENTIAL.get(rows, account, &key(client, id))?.map(|row| row.value))
}

/// Whether the client has a federated credential. It decodes none.
pub fn has_any(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::FEDERATED_CREDENTIAL.count(rows, account, &prefix(client), 1) > 0
}

/// Whether the client still has this credential, and it admits no strangers.
pub(crate) fn is_valid(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    credential: CredentialRef,
) -> Result<bool, Rejection> {
    let stored = tables::FEDERATED_CREDENTIAL.get(rows, account, &key(client, credential.id))?;
    let Some(row) = stored.filter(|row| row.revision == credential.revision) else { return Ok(false) };

    Ok(row.value.trust.find_tenancy_fault().is_none() || level::of(rows)? < level::SHARED_ISSUERS)
}

pub(super) fn add(
    context: &mut Context<'_>,
    client: &ClientId,
    new: &NewFederatedCredential,
) -> Result<Reply, Rejection> {
    if client::existing(context, client)?.client_type == ClientType::Public {
        return Err(Rejection::invalid(
            "federated_credentials",
            "a public client has no federated credentials",
        ));
    }
    super::profile::check_credential(context, client, "federated_credentials")?;
    if context.level < level::SHARED_ISSUERS {
        new.trust.check_fields()?;
    } else {
        new.trust.check()?;
        if let Some(rule) = new.trust.find_tenancy_fault() {
            return Err(Rejection::invalid("claims", &rule));
        }
    }
    if super::base(context.rows)?.is_some_and(|base| is_of_cluster(&new.trust.issuer, &base)) {
        return Err(Rejection::invalid("issuer", "the issuer must not be this cluster"));
    }

    let others = list(context.rows, context.account, client)?;
    if others.iter().any(|other| other.id == new.id) {
        return Err(Rejection::IdTaken);
    }
    if others.iter().any(|other| other.trust.label == new.trust.label) {
        return Err(Rejection::NameTaken);
    }
    if others.len() >= MAX_CREDENTIALS {
        let what = "federated credentials of a client".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_CREDENTIALS as u64 });
    }

    let credential = FederatedCredential { id: new.id, trust: new.trust.clone(), created_at: context.at };
    tables::FEDERATED_CREDENTIAL.put(context.rows, context.account, &key(client, new.id), &credential)?;
    Ok(Reply::Done)
}

pub(super) fn delete(
    context: &mut Context<'_>,
    client: &ClientId,
    id: FederatedCredentialId,
) -> Result<Reply, Rejection> {
    client::existing(context, client)?;
    let was_there = tables::FEDERATED_CREDENTIAL.has(context.rows, context.account, &key(client, id));
    clients::revoke(context, client, Cause::FederatedCredentialDeleted, Some(id.0))?;
    Ok(Reply::Changed(was_there))
}

pub(crate) fn forget(context: &mut Context<'_>, client: &ClientId, id: FederatedCredentialId) {
    tables::FEDERATED_CREDENTIAL.delete(context.rows, context.account, &key(client, id));
}

/// Opens the session, unless the credential was deleted while the node verified the token.
pub(super) fn open_session(
    context: &mut Context<'_>,
    program: &Program,
    workload: &Workload,
) -> Result<Reply, Rejection> {
    if !is_valid(context.rows, context.account, &program.client, workload.credential)? {
        return Err(Rejection::BadCredentials);
    }
    session::open_program_as(context, program, Method::Workload(workload.credential), program.access)
}

/// Client IDs contain no NUL.
fn prefix(client: &ClientId) -> Vec<u8> {
    [client.as_str().as_bytes(), &[0]].concat()
}

fn key(client: &ClientId, id: FederatedCredentialId) -> Vec<u8> {
    [prefix(client).as_slice(), id.0.as_bytes()].concat()
}

impl fmt::Display for FederatedCredentialId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
