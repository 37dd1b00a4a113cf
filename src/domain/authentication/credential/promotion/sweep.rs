//! Reviews the members of a promoted group and the holders of a promoted role, who can be any number.
//!
//! A sweep walks over the service accounts, and then over the users who have authors. The command handles the first page, and the
//! leader the rest, as a step of its purges. Meanwhile [`awaits_revocation`] holds back exactly those who will lose a credential.
//!
//! # Why it does not walk over the members
//! They can move between nested groups, behind the position of the walk.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::judge::{Judge, Verdict};
use super::{Promoted, Promotion, enforce, list_machines};
use crate::access_request::eligibility::GuardWalk;
use crate::credential::{machine, origin};
use crate::effective::{self, Grantor, Source};
use crate::rows::tables;
use crate::{
    AccountId, Context, Principal, Read, Rejection, Timestamp, UserId, guard, membership, purge, service,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PromotionSweep {
    pub(crate) promotions: BTreeSet<Promotion>,
    /// The last principal that was reviewed.
    pub(crate) after: Option<Principal>,
}

/// A sweep with so many promotions takes no more, because every request reads it.
const MAX_PENDING: usize = 1_000;
/// A page ends once its principals are in so many groups together.
const MAX_PAGE_GROUPS: usize = 20_000;

pub(crate) fn is_sweeping(rows: &dyn Read, account: AccountId) -> bool {
    tables::PROMOTION_SWEEP.has(rows, account, &[])
}

/// Whether the sweep has yet to revoke a credential of the principal.
pub(crate) fn awaits_revocation(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<bool, Rejection> {
    // Every request comes here, and this is the cheapest lookup.
    if !is_sweeping(rows, account) || origin::behind(rows, account, principal, now)?.is_empty() {
        return Ok(false);
    }
    let Some(sweep) = tables::PROMOTION_SWEEP.get(rows, account, &[])? else { return Ok(false) };

    let promotions = sweep.value.select_reaching(rows, account, principal)?;
    let machines = match principal {
        Principal::Service(service) => machine::list_recorded(rows, account, service)?,
        Principal::User(_) | Principal::Subject(_) => Vec::new(),
    };
    let verdicts = Judge::new(rows, account, now).decide(principal, &machines, &promotions)?;
    Ok(verdicts.iter().any(|verdict| !matches!(verdict, Verdict::Warn(_))))
}

/// Reviews the next page. Returns whether there was a sweep.
pub(crate) fn resume_sweep(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let Some(sweep) = tables::PROMOTION_SWEEP.get(context.rows, context.account, &[])? else {
        return Ok(false);
    };

    // A revoked identity takes its memberships with it.
    guard::run(context, &Grantor::of(Source::System), |context| sweep.value.advance(context))?;
    Ok(true)
}

/// A running sweep starts again, with both its promotions and these.
pub(super) fn begin(context: &mut Context<'_>, mut promotions: BTreeSet<Promotion>) -> Result<(), Rejection> {
    if promotions.is_empty() {
        return Ok(());
    }

    if let Some(running) = tables::PROMOTION_SWEEP.get(context.rows, context.account, &[])? {
        if running.value.promotions.len() >= MAX_PENDING {
            return Err(Rejection::RevocationPending);
        }
        promotions.extend(running.value.promotions);
    }

    PromotionSweep { promotions, after: None }.advance(context)?;
    purge::note_work(context)
}

fn count_affordable(rows: &dyn Read, account: AccountId, page: &[Principal]) -> Result<usize, Rejection> {
    let mut groups = 0;
    for (count, principal) in page.iter().enumerate() {
        if groups >= MAX_PAGE_GROUPS {
            return Ok(count);
        }
        groups += GuardWalk::new(rows, account).all_groups_of(principal)?.ids().count();
    }
    Ok(page.len())
}

impl PromotionSweep {
    fn advance(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        let limit = purge::page_size().max(1);
        let mut page = self.read_page(context.rows, context.account, limit)?;
        let affordable = count_affordable(context.rows, context.account, &page)?;
        let has_more = page.len() == limit || affordable < page.len();
        page.truncate(affordable);

        for verdict in self.judge_page(context, &page)? {
            enforce(context, verdict)?;
        }

        let rest = has_more.then(|| Self { after: page.last().copied(), ..self });
        tables::PROMOTION_SWEEP.set(context.rows, context.account, &[], rest.as_ref())
    }

    /// Service accounts come first: one that is held back cannot use its other credentials either.
    fn read_page(
        &self,
        rows: &dyn Read,
        account: AccountId,
        limit: usize,
    ) -> Result<Vec<Principal>, Rejection> {
        let (services, after_user) = match &self.after {
            Some(Principal::User(user)) => (Vec::new(), Some(user.uuid().as_bytes().as_slice())),
            Some(Principal::Service(id)) => (service::list(rows, account, Some(*id), limit)?, None),
            Some(Principal::Subject(_)) | None => (service::list(rows, account, None, limit)?, None),
        };

        let mut page: Vec<_> = services.iter().map(|row| Principal::Service(row.value.id)).collect();
        for (key, _) in
            tables::CREDENTIAL_AUTHORS.scan(rows, account, &[], after_user, limit - services.len())?
        {
            page.push(Principal::User(UserId::new(Uuid::from_slice(&key).map_err(|_| Rejection::Damaged)?)));
        }
        Ok(page)
    }

    fn judge_page(&self, context: &Context<'_>, page: &[Principal]) -> Result<Vec<Verdict>, Rejection> {
        let mut judge = Judge::new(context.rows, context.account, context.at);
        let mut clients = None;
        let mut verdicts = Vec::new();
        for principal in page.iter().copied() {
            let promotions = self.select_reaching(context.rows, context.account, principal)?;
            if !promotions.is_empty() {
                let machines = list_machines(context, principal, &mut clients)?;
                verdicts.extend(judge.decide(principal, &machines, &promotions)?);
            }
        }
        Ok(verdicts)
    }

    fn select_reaching(
        &self,
        rows: &dyn Read,
        account: AccountId,
        principal: Principal,
    ) -> Result<Vec<&Promotion>, Rejection> {
        let groups = GuardWalk::new(rows, account).all_groups_of(&principal)?;
        let mut roles = effective::roles_of_groups(rows, account, &groups)?;
        roles.extend(membership::roles_of(rows, account, &principal)?);

        let reaches = |promotion: &&Promotion| match &promotion.of {
            Promoted::Members(group) => groups.contains(*group),
            Promoted::Holders(role) => roles.contains(role),
            Promoted::Principal(_) | Promoted::Client(..) | Promoted::UserTokens(_) => false,
        };
        Ok(self.promotions.iter().filter(reaches).collect())
    }
}
