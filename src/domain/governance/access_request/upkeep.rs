//! The leader's hourly [cleanup](crate::upkeep) of requests: it records expiries, erases the texts of users who are gone, and
//! deletes what is older than the audit retention.

use super::store::{self, OpenIndex};
use super::{AccessRequest, DAY, PENDING_FOR, RequestState};
use crate::mail::outbox::{self, Notice};
use crate::{AccessRequestId, AccountId, Context, Lifetime, Read, Rejection, Reply, Timestamp, audit};

/// The most closed requests of an account. The oldest go first.
const MAX_KEPT: u64 = 500_000;
/// The most requests of one command.
const AT_ONCE: usize = 500;

enum Chore {
    Expire,
    EraseTexts,
    Delete,
}

struct Retention {
    account: AccountId,
    now: Timestamp,
    kept_for: Lifetime,
    newest: u64,
}

impl Retention {
    fn read(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Self, Rejection> {
        // The daily limit counts the stored requests.
        let kept_for = audit::retention::in_force(rows, account, now)?.acts.max(DAY);
        Ok(Self { account, now, kept_for, newest: store::newest_number(rows, account)? })
    }

    fn find_chore(&self, rows: &dyn Read, request: &AccessRequest) -> Result<Option<Chore>, Rejection> {
        if request.state == RequestState::Pending {
            return Ok(request.is_overdue(self.now).then_some(Chore::Expire));
        }

        let granted_until = request.grant.as_ref().map(|grant| grant.expires_at);
        let ended_at = request.canceled_at.or(granted_until).or(request.decided_at);
        let ended_at = ended_at.unwrap_or(request.created_at.plus(PENDING_FOR));
        let is_old =
            ended_at.plus(self.kept_for) < self.now || request.number.saturating_add(MAX_KEPT) <= self.newest;
        if is_old && !self.is_open(rows, request)? {
            return Ok(Some(Chore::Delete));
        }

        let has_lost_user =
            !request.reason.is_empty() && !super::keeps_texts(rows, self.account, request.reference.user)?;
        Ok(has_lost_user.then_some(Chore::EraseTexts))
    }

    fn is_open(&self, rows: &dyn Read, request: &AccessRequest) -> Result<bool, Rejection> {
        let of = request.reference;
        let activation = OpenIndex::Activations.find(rows, self.account, of.user, of.group)?;
        Ok(activation.is_some_and(|open| open.reference == of) || request.is_active(rows, self.account)?)
    }
}

/// The requests of the next command. It may read all, so only the leader's job calls it.
pub(crate) fn find_due(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
) -> Result<Vec<AccessRequestId>, Rejection> {
    let retention = Retention::read(rows, account, now)?;
    let mut due = Vec::new();
    let mut before = None;
    while due.len() < AT_ONCE {
        let page = store::list_newest(rows, account, None, before, AT_ONCE)?;
        let Some(last) = page.last() else { break };
        before = Some(last.number);

        for request in &page {
            due.extend(retention.find_chore(rows, request)?.map(|_| request.reference.id));
        }
    }
    due.truncate(AT_ONCE);
    Ok(due)
}

pub(super) fn clear_up(context: &mut Context<'_>, ids: &[AccessRequestId]) -> Result<Reply, Rejection> {
    let retention = Retention::read(context.rows, context.account, context.at)?;
    let mut is_changed = false;
    for id in ids.iter().take(AT_ONCE) {
        let Some(request) = store::find(context.rows, context.account, *id)? else { continue };
        let Some(chore) = retention.find_chore(context.rows, &request)? else { continue };

        match chore {
            Chore::Expire => {
                outbox::notify(
                    context,
                    request.reference.user,
                    Notice::AccessNotApproved(request.group_name.clone()),
                )?;
                expire(context, request)?;
            }
            Chore::EraseTexts => store::update(context, request.without_texts())?,
            Chore::Delete => store::delete(context, &request),
        }
        is_changed = true;
    }
    Ok(Reply::Changed(is_changed))
}

pub(super) fn expire(context: &mut Context<'_>, request: AccessRequest) -> Result<(), Rejection> {
    let of = request.reference;
    OpenIndex::Pending.remove(context, &of)?;
    store::update(context, AccessRequest { state: RequestState::Expired, ..request })?;
    audit::append_beside(context, "access-request.expire", of.to_string(), "")
}
