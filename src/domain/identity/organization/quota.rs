//! The daily limits of organizations, which are apart from those of the account.

use serde::{Deserialize, Serialize};

use super::{MAX_ORGANIZATIONS, check_limit, invitations};
use crate::rows::tables;
use crate::{Context, GroupId, Lifetime, Rejection, Timestamp};

#[derive(Clone, Copy, Debug)]
pub(super) enum Quota {
    Invitations(GroupId),
    /// Those of all organizations: they share the SMTP server and its reputation.
    Emails,
    SignUps,
}

/// What was used in the day that began at `since`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Usage {
    pub(crate) since: Timestamp,
    pub(crate) count: u32,
}

const MAX_EMAILS_A_DAY: usize = 10_000;
const MAX_SIGN_UPS_A_DAY: usize = 1_000;
const DAY: Lifetime = Lifetime::from_secs(86_400);

impl Quota {
    fn key(self) -> Vec<u8> {
        match self {
            Self::Invitations(organization) => organization.uuid().as_bytes().to_vec(),
            Self::Emails => b"e".to_vec(),
            Self::SignUps => b"s".to_vec(),
        }
    }

    const fn limit(self) -> (usize, &'static str) {
        match self {
            Self::Invitations(_) => {
                (invitations::MAX_A_DAY, "invitations of an organization in a day: try again tomorrow")
            }
            Self::Emails => {
                (MAX_EMAILS_A_DAY, "invitations of all organizations in a day: try again tomorrow")
            }
            Self::SignUps => {
                (MAX_SIGN_UPS_A_DAY, "new organizations by sign-up in a day: try again tomorrow")
            }
        }
    }
}

pub(super) fn spend(context: &mut Context<'_>, quota: Quota, amount: usize) -> Result<(), Rejection> {
    let stored = tables::ORGANIZATION_USAGE.get(context.rows, context.account, &quota.key())?;
    let today = stored.map(|row| row.value).filter(|usage| context.at < usage.since.plus(DAY));
    let usage = today.unwrap_or(Usage { since: context.at, count: 0 });

    let count = usage.count.saturating_add(u32::try_from(amount).unwrap_or(u32::MAX));
    let (limit, what) = quota.limit();
    check_limit(what, count as usize, limit)?;
    tables::ORGANIZATION_USAGE.put(context.rows, context.account, &quota.key(), &Usage { count, ..usage })
}

/// Rejects an organization beyond [`MAX_ORGANIZATIONS`]. The number is stored, because counting would take time in proportion
/// to it.
pub(super) fn count_organization(context: &mut Context<'_>) -> Result<(), Rejection> {
    let count = read_count(context)? + 1;
    check_limit("organizations", count as usize, MAX_ORGANIZATIONS)?;
    tables::ORGANIZATION_COUNT.put(context.rows, context.account, &[], &count)
}

pub(super) fn forget_organization(context: &mut Context<'_>, id: GroupId) -> Result<(), Rejection> {
    let count = read_count(context)?.saturating_sub(1);
    tables::ORGANIZATION_COUNT.put(context.rows, context.account, &[], &count)?;
    tables::ORGANIZATION_USAGE.set(context.rows, context.account, &Quota::Invitations(id).key(), None)
}

/// A restore deletes the number, so it is counted once after that.
fn read_count(context: &Context<'_>) -> Result<u32, Rejection> {
    let stored = tables::ORGANIZATION_COUNT.get(context.rows, context.account, &[])?;
    let counted = || super::count(context.rows, context.account, MAX_ORGANIZATIONS);
    Ok(stored.map_or_else(|| u32::try_from(counted()).unwrap_or(u32::MAX), |row| row.value))
}
