//! Which users have a number in their attributes, and in which order they got it.
//!
//! The index covers all users, whether an application serves their attributes or not. So the first holder of a number is the same
//! in every tree, and does not depend on when an application opts in.
//!
//! # Why only users with a row have POSIX values
//! Earlier releases stored these attributes without regard to who wrote them: an import from Keycloak brought whatever users had
//! typed there. Such attributes have no row here, also after a restore, and get none until somebody vouches for them.
//!
//! # Why a former holder can stay in the index
//! Whoever has the same UID would inherit her files without anybody deciding that. So she keeps her place while others wait, and
//! somebody must remove the number from them and set it again.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::values::{GID_NUMBER, KEYS, UID_NUMBER, UNVERIFIED, is_verified, read_number};
use crate::rows::tables;
use crate::user::attributes::{self, Attributes};
use crate::{AccountId, Context, Read, Rejection, UserId, level};

/// The numbers in the attributes of a user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    pub uid: Option<Claim>,
    pub gid: Option<Claim>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub number: u32,
    /// Orders the users who have this number: usually the revision of the command that has set it.
    pub position: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NumberKind {
    Uid,
    Gid,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Holder {
    pub user: UserId,
    pub position: u64,
}

pub(super) fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Claims, Rejection> {
    let stored = tables::POSIX_CLAIMS.get(rows, account, user.uuid().as_bytes())?;
    Ok(stored.map_or_default(|row| row.value))
}

/// Whether the user has POSIX values that count.
pub(super) fn has_row(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::POSIX_CLAIMS.has(rows, account, user.uuid().as_bytes())
}

/// The first `limit` users whose attribute has this number.
pub fn list_holders(
    rows: &dyn Read,
    account: AccountId,
    (kind, number): (NumberKind, u32),
    limit: usize,
) -> Result<Vec<Holder>, Rejection> {
    let page = tables::POSIX_HOLDER.scan(rows, account, &kind.prefix(number), None, limit)?;
    page.iter().map(|(key, _)| Holder::parse(key).ok_or(Rejection::Damaged)).collect()
}

pub fn first_holder(
    rows: &dyn Read,
    account: AccountId,
    number: (NumberKind, u32),
) -> Result<Option<Holder>, Rejection> {
    Ok(list_holders(rows, account, number, 1)?.pop())
}

/// Whether an attribute has this number, of either kind.
pub(super) fn is_claimed(context: &Context<'_>, number: u32) -> bool {
    let has_holder = |kind: NumberKind| {
        tables::POSIX_HOLDER.count(context.rows, context.account, &kind.prefix(number), 1) > 0
    };
    context.level >= level::POSIX_ATTRIBUTES && (has_holder(NumberKind::Uid) || has_holder(NumberKind::Gid))
}

/// Call this before the user's attributes become `new`. A number that stays keeps its position.
pub(crate) fn update(context: &mut Context<'_>, user: UserId, new: &Attributes) -> Result<(), Rejection> {
    if context.level < level::POSIX_ATTRIBUTES {
        return Ok(());
    }

    let old = attributes::of(context.rows, context.account, user)?;
    let is_from_earlier_release =
        has_values(&old) && is_verified(&old) && !has_row(context.rows, context.account, user);
    let is_vouched_for = new.member(UNVERIFIED) == Some("false");
    if !has_values(new) || !is_verified(new) || (is_from_earlier_release && !is_vouched_for) {
        return forget(context, user);
    }

    let before = of(context.rows, context.account, user)?;
    let uid = claim(context, user, NumberKind::Uid, before.uid, read_number(new, UID_NUMBER))?;
    let gid = claim(context, user, NumberKind::Gid, before.gid, read_number(new, GID_NUMBER))?;
    store(context, user, before, Some(Claims { uid, gid }))
}

fn has_values(attributes: &Attributes) -> bool {
    attributes.members().iter().any(|(key, _)| KEYS.contains(key))
}

/// For a deleted user, or one without values that count.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let before = of(context.rows, context.account, user)?;
    store(context, user, before, None)
}

fn claim(
    context: &Context<'_>,
    user: UserId,
    kind: NumberKind,
    before: Option<Claim>,
    number: Option<u32>,
) -> Result<Option<Claim>, Rejection> {
    let Some(number) = number else { return Ok(None) };
    if before.is_some_and(|claim| claim.number == number) {
        return Ok(before);
    }

    let first = first_holder(context.rows, context.account, (kind, number))?;
    if let Some(own) = first.filter(|holder| holder.user == user) {
        return Ok(Some(Claim { number, position: own.position }));
    }

    // One command can set many, and a restored account may come from a cluster with more revisions.
    let after_first = first.map_or(0, |holder| holder.position.saturating_add(1));
    Ok(Some(Claim { number, position: context.revision.max(after_first) }))
}

fn store(
    context: &mut Context<'_>,
    user: UserId,
    before: Claims,
    row: Option<Claims>,
) -> Result<(), Rejection> {
    let after = row.unwrap_or_default();
    if before == after && row.is_some() == has_row(context.rows, context.account, user) {
        return Ok(());
    }

    for (kind, old, new) in
        [(NumberKind::Uid, before.uid, after.uid), (NumberKind::Gid, before.gid, after.gid)]
    {
        if let Some(claim) = old.filter(|_| old != new) {
            release(context, user, kind, claim)?;
        }
        if let Some(claim) = new.filter(|_| old != new) {
            tables::POSIX_HOLDER.put(context.rows, context.account, &kind.key(claim, user), &())?;
        }
    }

    tables::POSIX_CLAIMS.set(context.rows, context.account, user.uuid().as_bytes(), row.as_ref())
}

fn release(context: &mut Context<'_>, user: UserId, kind: NumberKind, claim: Claim) -> Result<(), Rejection> {
    let (account, number) = (context.account, claim.number);
    let holders = list_holders(context.rows, account, (kind, number), 3)?;
    if kind == NumberKind::Uid && matches!(holders.as_slice(), [first, _, ..] if first.user == user) {
        return Ok(());
    }
    tables::POSIX_HOLDER.delete(context.rows, account, &kind.key(claim, user));

    if let (NumberKind::Uid, [first, _]) = (kind, holders.as_slice())
        && of(context.rows, account, first.user)?.uid.is_none_or(|own| own.number != number)
    {
        tables::POSIX_HOLDER.delete(
            context.rows,
            account,
            &kind.key(Claim { number, position: first.position }, first.user),
        );
    }
    Ok(())
}

impl NumberKind {
    fn prefix(self, number: u32) -> Vec<u8> {
        let tag = match self {
            Self::Uid => b'u',
            Self::Gid => b'g',
        };
        [[tag].as_slice(), &number.to_be_bytes()].concat()
    }

    fn key(self, claim: Claim, user: UserId) -> Vec<u8> {
        [self.prefix(claim.number).as_slice(), &claim.position.to_be_bytes(), user.uuid().as_bytes()].concat()
    }
}

impl Holder {
    fn parse(key: &[u8]) -> Option<Self> {
        let (head, id) = key.split_last_chunk()?;
        let position = u64::from_be_bytes(*head.last_chunk()?);
        Some(Self { user: UserId::new(Uuid::from_bytes(*id)), position })
    }
}
