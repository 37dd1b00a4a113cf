//! Stands in for the uses that earlier releases did not store: a user from before the upgrade may have used each application that
//! existed then, and that admits the user. A cluster from a backup has lost uses too, so it begins its tracking anew.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::uses::{self, Way};
use crate::openid::access::{self, Access, Applicant};
use crate::openid::client::{self, Client, ClientId, GrantType};
use crate::openid::{prefix, proxy};
use crate::rows::tables;
use crate::user::User;
use crate::{AccountId, Principal, Read, Rejection, Rows, Timestamp, ldap, level, saml};

/// An application that a user may have used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssumedUse {
    pub client: ClientId,
    /// A client that was created later only has the same ID.
    pub until: Timestamp,
    pub ways: BTreeSet<Way>,
}

/// The applications from before the upgrade with their rules. They are read once, when the first user needs them.
#[derive(Default)]
pub(super) struct Candidates(Option<Vec<(AssumedUse, Access)>>);

/// The key of a second row beside the start of the tracking. The last release has no table for restores, and ignores this row.
const BY_RESTORE: &[u8] = b"restore";

/// Stores that all uses are tracked from now on.
pub(crate) fn begin_tracking(rows: &mut dyn Rows, now: Timestamp) -> Result<(), Rejection> {
    tables::USES_TRACKED_SINCE.put(rows, &[], &now)
}

/// For a cluster from a backup, which has lost the later sign-ins.
pub(crate) fn restart_tracking(rows: &mut dyn Rows, now: Timestamp) -> Result<(), Rejection> {
    if level::of(rows)? < level::EVIDENCE {
        tables::USES_TRACKED_SINCE.put(rows, BY_RESTORE, &Timestamp(0))?;
    }
    begin_tracking(rows, now)
}

/// When the cluster was created from a backup whose level could not store that for each account.
pub(crate) fn find_restart(rows: &dyn Read) -> Result<Option<Timestamp>, Rejection> {
    let is_restored = tables::USES_TRACKED_SINCE.revision(rows, BY_RESTORE).is_some();
    Ok(tracked_since(rows)?.filter(|_| is_restored))
}

/// Whether uses were not tracked yet at that time.
pub(super) fn is_untracked(rows: &dyn Read, at: Timestamp) -> Result<bool, Rejection> {
    Ok(tracked_since(rows)?.is_some_and(|since| at < since))
}

impl Candidates {
    pub(super) fn select_for(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        user: &User,
    ) -> Result<Vec<AssumedUse>, Rejection> {
        let Some(since) = tracked_since(rows)?.filter(|since| user.created_at < *since) else {
            return Ok(Vec::new());
        };
        if self.0.is_none() {
            self.0 = Some(list_candidates(rows, account, since)?);
        }

        let mut applicant = Applicant::new(rows, account, Principal::User(user.id));
        let mut selected = Vec::new();
        for (assumed, rule) in self.0.iter().flatten() {
            if applicant.find_match(rule)?.is_some() {
                selected.push(assumed.clone());
            }
        }
        Ok(selected)
    }
}

fn tracked_since(rows: &dyn Read) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::USES_TRACKED_SINCE.get(rows, &[])?.map(|row| row.value))
}

fn list_candidates(
    rows: &dyn Read,
    account: AccountId,
    until: Timestamp,
) -> Result<Vec<(AssumedUse, Access)>, Rejection> {
    let mut candidates = Vec::new();
    for client in client::list(rows, account, None, usize::MAX)?.into_iter().map(|row| row.value) {
        if !client.is_enabled || until < client.created_at || !uses::is_application(&client.id) {
            continue;
        }

        let ways = ways_into(rows, account, &client)?;
        if !ways.is_empty() {
            let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);
            candidates.push((AssumedUse { client: client.id, until, ways }, rule));
        }
    }
    Ok(candidates)
}

/// None for an API or a machine-to-machine client.
pub(crate) fn ways_into(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
) -> Result<BTreeSet<Way>, Rejection> {
    let id = &client.id;
    let has_redirect =
        !client.redirect_uris.is_empty() || !prefix::of(rows, account, id)?.redirect.is_empty();
    let mut ways = BTreeSet::new();

    if (has_redirect && client.grants.contains(&GrantType::AuthorizationCode))
        || client.grants.contains(&GrantType::DeviceCode)
        || saml::application::of(rows, account, id)?.is_some()
    {
        ways.insert(Way::OwnSession);
    }
    if proxy::of(rows, account, id)?.is_some() || ldap::of(rows, account, id)?.is_some() {
        ways.insert(Way::Checked);
    }
    Ok(ways)
}
