//! Keeps a restore from bringing back what a review has removed, until somebody grants it anew.
//!
//! A membership of a group counts as expired. Roles and entries of access rules cannot expire, so they get marks, which outlast
//! the review.

use super::Reviewed;
use super::store::{KEPT_OUT, ReviewPart};
use crate::authority::administrators::{self, Administrators};
use crate::authority::permission::EVERYTHING;
use crate::binding::BindingKey;
use crate::effective::grantor::Edge;
use crate::end_date::Expiring;
use crate::openid::access::{Access, Match};
use crate::openid::client::ClientId;
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::tables::{self, ACCESS_REVIEW_PART};
use crate::rows::{TableTag, encode, from_bytes};
use crate::{AccountId, Context, Principal, Read, Rejection, Rows, end_date, level, membership, role};

const MEMBERSHIP: TableTag = tables::MEMBERSHIP.tag();
const ROLE_MEMBER: TableTag = tables::ROLE_MEMBER.tag();
const CLIENT_ACCESS: TableTag = tables::CLIENT_ACCESS.tag();
const GRANTED: TableTag = tables::GRANTED.tag();

pub(super) fn mark(
    context: &mut Context<'_>,
    reviewed: &Reviewed,
    holder: Principal,
) -> Result<(), Rejection> {
    if let Reviewed::Group(group) = reviewed {
        return end_date::keep_out(context, *group, holder);
    }

    // The restore of an account adds no operator.
    let Some(edge) = reviewed.edge_key(holder) else { return Ok(()) };
    ACCESS_REVIEW_PART.put(context.rows, context.account, &mark_key(&edge), &ReviewPart::Mark)
}

/// Call this if a review keeps a grant whose removal was pending.
pub(super) fn unmark(
    context: &mut Context<'_>,
    reviewed: &Reviewed,
    holder: Principal,
) -> Result<(), Rejection> {
    if let Reviewed::Group(group) = reviewed {
        end_date::forget_expiry(context, Expiring::Member(*group, holder));
    }
    forget(context, reviewed.edge_key(holder).as_slice())
}

/// Call this with the key of each [`Edge`] that a command has granted.
pub(crate) fn forget(context: &mut Context<'_>, edges: &[Vec<u8>]) -> Result<(), Rejection> {
    if context.level < level::ACCESS_REVIEWS || edges.is_empty() || !has_any(context.rows, context.account) {
        return Ok(());
    }
    for edge in edges {
        ACCESS_REVIEW_PART.set(context.rows, context.account, &mark_key(edge), None)?;
    }
    Ok(())
}

pub(crate) fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    ACCESS_REVIEW_PART.count(rows, account, KEPT_OUT, 1) > 0
}

/// Corrects the value that the other rules of a restore have `merged` for the row under `rest`.
pub(crate) fn correct(
    rows: &dyn Read,
    account: AccountId,
    (table, rest): (TableTag, &[u8]),
    merged: Option<Vec<u8>>,
) -> Result<Option<Vec<u8>>, Rejection> {
    let Some(value) = merged else { return Ok(None) };
    let is_marked = |edge: &[u8]| ACCESS_REVIEW_PART.has(rows, account, &mark_key(edge));

    let edge: Vec<u8> = match table {
        GRANTED => rest.to_vec(),
        MEMBERSHIP => MEMBERSHIP.path(&[rest]),
        ROLE_MEMBER => {
            let mut parts = rest.splitn(2, |byte| *byte == 0);
            let role = parts.next().ok_or(Rejection::Damaged)?;
            let member = parts.next().ok_or(Rejection::Damaged)?;
            MEMBERSHIP.path(&[member, role])
        }
        CLIENT_ACCESS => {
            let client = ClientId::parse(std::str::from_utf8(rest).map_err(|_| Rejection::Damaged)?)?;
            let mut rule: Access = from_bytes(&value)?;
            rule.users.retain(|user| !is_marked(&Edge::Rule(&client, &Match::User(*user)).key()));
            return encode(&rule).map(Some);
        }
        _ => return Ok(Some(value)),
    };
    Ok((!is_marked(&edge)).then_some(value))
}

/// The rows that give one user a removed role back, if the `merged` account `default` has no other user who administers it.
pub(crate) fn spare_last_administrator(
    merged: &dyn Read,
    backup: &dyn Read,
    account: AccountId,
) -> Result<Changes, Rejection> {
    if account != AccountId::DEFAULT
        || !has_any(merged, account)
        || administrators::find(merged)? == Administrators::People
    {
        return Ok(Changes::default());
    }

    for name in role::which_hold(merged, account, EVERYTHING)? {
        for holder in membership::members_of(backup, account, &name, None, usize::MAX)? {
            let edge = Edge::Binding(&BindingKey::of_member(holder, name.clone())).key();
            if !ACCESS_REVIEW_PART.has(merged, account, &mark_key(&edge)) {
                continue;
            }

            let by_role = [name.as_str().as_bytes(), &[0], holder.key().as_slice()].concat();
            let keys = [
                tables::MEMBERSHIP.key(account, &membership::key(&holder, &name)),
                tables::ROLE_MEMBER.key(account, &by_role),
                tables::GRANTED.key(account, &edge),
            ];
            let mut changes = Changes::default();
            let mut after = Overlay { base: merged, changes: &mut changes, revision: u64::MAX };
            for key in keys {
                if let Some(row) = backup.get(&key) {
                    after.put(&key, row.value);
                }
            }

            if administrators::find(&after)? == Administrators::People {
                return Ok(changes);
            }
        }
    }
    Ok(Changes::default())
}

fn mark_key(edge: &[u8]) -> Vec<u8> {
    [KEPT_OUT, edge].concat()
}
