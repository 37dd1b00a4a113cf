//! Passwords that stay in the directory: why it denies a sign-in, whose turn it is to try one, and their changes.
//!
//! # Why binds have leases
//! A node reads how many wrong passwords an entry has had, and sends another only if that cannot lock it. Nodes that read the same
//! count would each send one. So once an entry has a failure, only the holder of its lease reads and binds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::change::Source;
use super::replica::Replica;
use super::{UserEntry, subject_of};
use crate::credential::{self, Bounds, Cause};
use crate::directory::ExternalName;
use crate::federation::Provider;
use crate::mail::outbox::{self, Notice};
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, ProviderUid, Read, Rejection, Reply, Timestamp, UserId};

/// Why a directory denies a sign-in, other than a wrong or expired password. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Restriction {
    Locked,
    /// The password was not sent, because a wrong one would have locked the entry.
    NearLockout,
    Disabled,
    AccountExpired,
    LogonHours,
    Workstation,
    /// Above all, a member of Protected Users.
    Protected,
    LogonRight,
    TooManyGroups,
    NotFound,
    /// The server gives no reason that we know.
    Other,
}

/// When the lease of each entry expires, by the entry's ID.
pub type BindLeases = BTreeMap<String, Timestamp>;

/// Longer than a sign-in, so only the lease of an abandoned one expires.
const LEASE: Lifetime = Lifetime::from_secs(15);

impl Restriction {
    pub const ALL: [Self; 11] = [
        Self::Locked,
        Self::NearLockout,
        Self::Disabled,
        Self::AccountExpired,
        Self::LogonHours,
        Self::Workstation,
        Self::Protected,
        Self::LogonRight,
        Self::TooManyGroups,
        Self::NotFound,
        Self::Other,
    ];

    /// The text in the audit trail.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Locked => "locked out in the directory",
            Self::NearLockout => "paused to prevent a lockout in the directory",
            Self::Disabled => "disabled in the directory",
            Self::AccountExpired => "account expired in the directory",
            Self::LogonHours => "outside the directory's logon hours",
            Self::Workstation => "restricted to workstations in the directory",
            Self::Protected => "account restriction in the directory",
            Self::LogonRight => "no logon right in the directory",
            Self::TooManyGroups => "too many groups in the directory",
            Self::NotFound => "not found in the directory",
            Self::Other => "denied by the directory",
        }
    }
}

pub fn is_leased(
    rows: &dyn Read,
    (account, provider): (AccountId, ProviderUid),
    subject: &ExternalName,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(leases(rows, account, provider, now)?.contains_key(subject.as_str()))
}

/// Replies whether the caller has got the lease.
pub(super) fn acquire_lease(
    context: &mut Context<'_>,
    provider: ProviderUid,
    subject: &ExternalName,
) -> Result<Reply, Rejection> {
    let mut all = leases(context.rows, context.account, provider, context.at)?;
    if all.insert(subject.as_str().to_owned(), context.at.plus(LEASE)).is_some() {
        return Ok(Reply::Changed(false));
    }

    save_leases(context, provider, &all)?;
    Ok(Reply::Changed(true))
}

pub(super) fn release_lease(
    context: &mut Context<'_>,
    provider: ProviderUid,
    subject: &ExternalName,
) -> Result<Reply, Rejection> {
    let mut all = leases(context.rows, context.account, provider, context.at)?;
    let was_held = all.remove(subject.as_str()).is_some();

    save_leases(context, provider, &all)?;
    Ok(Reply::Changed(was_held))
}

/// Follows a change that the user has made at the server. With its version stored, no sync takes it for another change, which would
/// end the caller's session too.
pub(super) fn record_change(
    context: &mut Context<'_>,
    provider: &Provider,
    user: UserId,
    version: u64,
    replica: Option<&Replica>,
) -> Result<Reply, Rejection> {
    let subject =
        subject_of(context.rows, context.account, provider.uid, user)?.ok_or(Rejection::BadCredentials)?;

    // Other controllers still show the first password, which must not pass for a reset.
    let source = Source::new(context.rows, context.account, provider, (context.at, replica))?;
    if source.is_trusted(context, &subject)? {
        source.record_change(context, &subject, None)?;
    }
    if ![UserEntry::UNKNOWN_PASSWORD, UserEntry::TEMPORARY_PASSWORD].contains(&version) {
        tables::LDAP_PASSWORD_VERSION.put(context.rows, context.account, user.uuid().as_bytes(), &version)?;
    }

    let bounds = Bounds { own_session: context.caller.session(), ..Bounds::default() };
    credential::revoke_within(context, user, Cause::PasswordChanged, bounds)?;
    outbox::notify(context, user, Notice::PasswordChanged)?;
    Ok(Reply::Done)
}

/// The leases that have not expired.
fn leases(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    now: Timestamp,
) -> Result<BindLeases, Rejection> {
    let row = tables::LDAP_BIND_LEASES.get(rows, account, provider.uuid().as_bytes())?;
    let mut all = row.map_or_default(|row| row.value);
    all.retain(|_, expires_at| now < *expires_at);
    Ok(all)
}

fn save_leases(context: &mut Context<'_>, provider: ProviderUid, all: &BindLeases) -> Result<(), Rejection> {
    let row = Some(all).filter(|all| !all.is_empty());
    tables::LDAP_BIND_LEASES.set(context.rows, context.account, provider.uuid().as_bytes(), row)?;
    Ok(())
}
