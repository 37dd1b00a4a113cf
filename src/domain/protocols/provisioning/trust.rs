//! Decides whether a value of a user may link an existing account. Whoever sets that value chooses the account, and can then have it
//! renamed and deactivated.
//!
//! | who has set the value | trusted |
//! |---|---|
//! | somebody who may change provisioning, also by an import or an invitation | yes |
//! | a directory, or the cluster | yes |
//! | anybody, if it is an email address that its owner or an identity provider has confirmed | yes |
//! | any other administrator, or the user | no |
//! | for an ID: an import from before [`level::EVIDENCE`] that is no longer kept | no |
//! | for a username: anybody before that level, except a directory | no |
//!
//! # Why not the authors of credentials
//! They are forgotten once they cannot sign in as the user, and say nothing about attributes. They only stand in for a missing row,
//! as of users from before [`level::EVIDENCE`].

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::may_change;
use crate::authority::{Caller, Me, is_allowed};
use crate::credential::origin::{self, Authors};
use crate::effective::{self, Grantor};
use crate::guard::{Change, Diff};
use crate::mail::{self, ItemId, author};
use crate::openid::api_access::{self, Limit};
use crate::openid::email;
use crate::openid::mapping::Source;
use crate::rows::{encode, from_bytes, tables};
use crate::user::{self, User, UserStatus, attributes};
use crate::{
    AccountId, Context, Principal, Read, Rejection, UserId, UserName, directory, import, is_same_address,
    level,
};

/// Some values of one user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent values")]
pub struct UserValues {
    /// An import can choose it, and so copy the `externalId` that another identity provider gave an account.
    pub has_id: bool,
    pub has_email: bool,
    /// The confirmation of that address, which an import can claim too.
    pub has_confirmation: bool,
    /// Their keys, as the JSON text has them.
    pub attributes: BTreeSet<String>,
    /// The username.
    pub has_name: bool,
}

/// Whether an existing account that the value from `source` has found may be linked without a confirmation.
///
/// A username proves nothing, so for [`Source::Login`] the account must also have the user's email address, which then decides.
pub fn is_match_trusted(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    source: &Source,
) -> Result<bool, Rejection> {
    if level::of(rows)? < level::EVIDENCE {
        return Ok(true);
    }
    let Some(user) = find_existing(rows, account, user)? else { return Ok(*source == Source::Id) };
    if user.is_root {
        return Ok(true);
    }

    let untrusted = find_untrusted(rows, account, &user)?;
    // A login can be the ID.
    let has_login =
        user.name.is_some() || (user.email.is_some() && !email::is_claimed(rows, account, &user)?);
    let is_by_id = *source == Source::Id || (*source == Source::Login && !has_login);
    if is_by_id && has_doubtful_importer(rows, account, &user)? {
        return Ok(false);
    }
    if *source == Source::Id || (*source == Source::Login && untrusted.has_id) {
        return Ok(!untrusted.has_id);
    }
    if let Source::Attribute(key) = source {
        let escaped = key.as_str().replace('\\', "\\\\").replace('"', "\\\"");
        return Ok(!untrusted.attributes.contains(&escaped));
    }

    let is_by_email = matches!(source, Source::Email | Source::Login);
    let is_confirmed = !untrusted.has_confirmation && mail::is_confirmed(rows, account, &user)?;
    Ok(is_by_email && (!untrusted.has_email || is_confirmed))
}

/// Like [`is_match_trusted`], but for a creation, where the author of a username decides.
pub fn is_value_trusted(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    source: &Source,
) -> Result<bool, Rejection> {
    if *source == Source::Login
        && level::of(rows)? >= level::EVIDENCE
        && let Some(named) = find_existing(rows, account, user)?.filter(|found| found.name.is_some())
    {
        return Ok(named.is_root || !find_untrusted(rows, account, &named)?.has_name);
    }
    is_match_trusted(rows, account, user, source)
}

/// The values that a command has set.
pub(crate) fn find_changes(
    diff: &Diff<'_>,
    by: &Grantor,
    level: u32,
) -> Result<BTreeMap<UserId, UserValues>, Rejection> {
    let mut changes = BTreeMap::<UserId, UserValues>::new();
    if level < level::EVIDENCE {
        return Ok(changes);
    }

    for Change { before, after, .. } in diff.of(&tables::USER)? {
        let Some(after) = after else { continue };
        if before.is_none() && by.source == effective::Source::Import {
            changes.entry(after.id).or_default().has_id = true;
        }
        let is_renamed = before.as_ref().is_none_or(|before| before.name != after.name);
        if is_renamed && after.name.is_some() && after.status != UserStatus::Deleted {
            changes.entry(after.id).or_default().has_name = true;
        }
        if after.email.is_some()
            && before
                .is_none_or(|before| !is_same_address(level, before.email.as_ref(), after.email.as_ref()))
        {
            changes.entry(after.id).or_default().has_email = true;
        }
    }

    for change in diff.of(&tables::CONFIRMED_EMAIL)?.into_iter().filter(|change| !change.is_removed()) {
        changes.entry(parse_user(&change.key)?).or_default().has_confirmation = true;
    }

    for Change { key, before, after } in diff.of(&tables::USER_ATTRIBUTES)? {
        let user = parse_user(&key)?;
        let [before, after] = [before, after].map(Option::unwrap_or_default);
        let earlier: BTreeSet<_> = before.members().into_iter().collect();
        let set = after.members().into_iter().filter(|member| !earlier.contains(member));
        changes.entry(user).or_default().attributes = set.map(|(name, _)| name.to_owned()).collect();
    }
    Ok(changes)
}

/// Stores whether the caller is trusted with these values, except where an inner part of the command has named their author.
pub(crate) fn record_caller(
    context: &mut Context<'_>,
    changes: &BTreeMap<UserId, UserValues>,
) -> Result<(), Rejection> {
    if changes.is_empty() {
        return Ok(());
    }

    let is_trusted = is_caller_trusted(context)?;
    for (id, changed) in changes {
        let (rows, account) = (&*context.rows, context.account);
        let Some(user) = find_existing(rows, account, *id)?.filter(|user| !user.is_root) else { continue };
        if tables::UNTRUSTED_VALUES.revision(rows, account, id.uuid().as_bytes()) == Some(context.revision) {
            continue;
        }

        let before = find_untrusted(rows, account, &user)?;
        let is_own_email = email::is_own(rows, account, &user)?;
        let mut attributes = list_attributes(rows, account, *id)?;
        attributes.retain(|key| {
            if changed.attributes.contains(key) { !is_trusted } else { before.attributes.contains(key) }
        });
        let has_email = if changed.has_email { !is_trusted || is_own_email } else { before.has_email };
        let is_by_other = matches!(context.caller, Caller::SignedIn { principal, .. } if *principal != Principal::User(*id));
        let has_confirmation = match (changed.has_confirmation, changed.has_email) {
            (true, _) => is_by_other && has_email,
            // The confirmation of an earlier address may count again, whoever has stored it.
            (false, true) => has_email && mail::is_confirmed(rows, account, &user)?,
            (false, false) => before.has_confirmation,
        };

        // What the authors of credentials say may be forgotten.
        let has_new_value =
            (changed.has_email && !is_own_email) || changed.has_name || !changed.attributes.is_empty();
        let has_id = before.has_id || (changed.has_id && !is_trusted);
        let has_name = if changed.has_name { !is_trusted } else { before.has_name };
        let after = UserValues { has_id, has_email, has_confirmation, attributes, has_name };
        if after != before || (!is_trusted && has_new_value) {
            save(context, *id, &after)?;
        }
    }
    Ok(())
}

/// For a user who has just accepted an invitation, whose author has chosen the email address and the attributes.
pub(crate) fn record_inviter(
    context: &mut Context<'_>,
    user: UserId,
    invitation: ItemId,
    inviter: &Principal,
    offered_name: Option<&UserName>,
) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE {
        return Ok(());
    }

    let (rows, account) = (&*context.rows, context.account);
    let limit = author::limit_of(rows, account, invitation)?;
    let mut is_trusted = may_provision(rows, account, inviter, limit)?;
    for former in author::list_former_co_authors(rows, account, (invitation, inviter), context.at)? {
        is_trusted &= may_provision(rows, account, &former, None)?;
    }

    let untrusted = if is_trusted { UserValues::default() } else { list_all(rows, account, user)? };
    let name = user::existing(rows, account, user)?.name;
    let has_name = name.is_some_and(|name| !is_trusted || offered_name != Some(&name));
    save(context, user, &UserValues { has_name, ..untrusted })
}

/// For a user whom a sign-in at a provider has just created. Its users may enter any address that it does not verify.
pub(crate) fn record_provider(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    if context.level < level::EVIDENCE || mail::is_confirmed(context.rows, context.account, &user)? {
        return Ok(());
    }
    save(context, id, &UserValues { has_email: true, ..UserValues::default() })
}

/// Call this if a directory names the user's current email address as the owner's.
pub(crate) fn trust_email(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let stored = tables::UNTRUSTED_VALUES.get(context.rows, context.account, user.uuid().as_bytes())?;
    stored.map_or(Ok(()), |row| save(context, user, &UserValues { has_email: false, ..row.value }))
}

/// The row of a user who gets some values from a backup, and keeps others.
pub(crate) fn merge_rows(current: Option<&[u8]>, saved: Option<&[u8]>) -> Result<Option<Vec<u8>>, Rejection> {
    let (Some(one), Some(other)) = (current, saved) else { return Ok(current.or(saved).map(<[u8]>::to_vec)) };

    let mut merged: UserValues = from_bytes(one)?;
    let other: UserValues = from_bytes(other)?;
    merged.has_id |= other.has_id;
    merged.has_name |= other.has_name;
    merged.has_email |= other.has_email;
    merged.has_confirmation |= other.has_confirmation;
    merged.attributes.extend(other.attributes);
    encode(&merged).map(Some)
}

pub(super) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::UNTRUSTED_VALUES.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

fn find_untrusted(rows: &dyn Read, account: AccountId, user: &User) -> Result<UserValues, Rejection> {
    if let Some(row) = tables::UNTRUSTED_VALUES.get(rows, account, user.id.uuid().as_bytes())? {
        return Ok(row.value);
    }

    let has_email = email::is_own(rows, account, user)?;
    let has_name = is_name_untracked(rows, account, user)?;
    let own = UserValues { has_email, has_name, ..UserValues::default() };
    let Some(authors) = origin::authors_of(rows, account, user.id)? else { return Ok(own) };
    let mut is_trusted = !authors.has_unknown;
    for principal in &authors.principals {
        is_trusted = is_trusted && may_provision(rows, account, principal, None)?;
    }
    if is_trusted {
        return Ok(own);
    }

    let has_id = may_have_imported(rows, account, &authors, user)?;
    if !authors.may_read_email() {
        return Ok(UserValues { has_id, ..own });
    }

    // An import dates its confirmation before the user's creation.
    let has_confirmation =
        mail::confirmed_email(rows, account, user)?.is_some_and(|one| one.at < authors.since);
    Ok(UserValues { has_id, has_confirmation, has_name, ..list_all(rows, account, user.id)? })
}

/// Whether the username may be from before [`level::EVIDENCE`], so that its author is unknown.
fn is_name_untracked(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    let Some(since) = tables::NAMES_TRACKED_SINCE.get(rows, &[])? else { return Ok(false) };
    let arrival = import::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
    Ok(user.name.is_some() && arrival < since.value && directory::of_user(rows, account, user.id)?.is_none())
}

/// No row leads from a user to its import. So in an account with imports, every user whom these authors have created counts.
fn may_have_imported(
    rows: &dyn Read,
    account: AccountId,
    authors: &Authors,
    user: &User,
) -> Result<bool, Rejection> {
    let arrival = import::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
    Ok(authors.since <= arrival && tables::IMPORTED_USER.count(rows, account, &[], 1) > 0)
}

/// Whether an import from before [`level::EVIDENCE`] may have chosen the ID, and its author is unknown or not trusted.
fn has_doubtful_importer(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    let Some(importers) = import::find_early_importers(rows, account, user)? else { return Ok(false) };
    for importer in &importers {
        if !may_provision(rows, account, importer, None)? {
            return Ok(true);
        }
    }
    Ok(importers.is_empty())
}

fn is_caller_trusted(context: &Context<'_>) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    match context.caller {
        Caller::Anonymous | Caller::SignedIn { withheld: Some(_), .. } => Ok(false),
        Caller::System | Caller::KeyHolder(_) => Ok(true),
        Caller::SignedIn { principal, session, .. } => Ok(directory::is_one(rows, account, principal)
            || may_provision(rows, account, principal, api_access::limit_of(rows, account, *session)?)?),
    }
}

fn may_provision(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    limit: Option<Limit>,
) -> Result<bool, Rejection> {
    is_allowed(Me::of(rows, account, principal).and_then(|me| may_change(&me.limited(limit))))
}

fn find_existing(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Option<User>, Rejection> {
    Ok(user::find(rows, account, id)?.map(|row| row.value).filter(|user| user.status != UserStatus::Deleted))
}

fn list_all(rows: &dyn Read, account: AccountId, user: UserId) -> Result<UserValues, Rejection> {
    Ok(UserValues {
        has_id: false,
        has_email: true,
        has_confirmation: false,
        attributes: list_attributes(rows, account, user)?,
        has_name: true,
    })
}

fn list_attributes(rows: &dyn Read, account: AccountId, user: UserId) -> Result<BTreeSet<String>, Rejection> {
    let all = attributes::of(rows, account, user)?;
    Ok(all.members().into_iter().map(|(key, _)| key.to_owned()).collect())
}

fn parse_user(key: &[u8]) -> Result<UserId, Rejection> {
    Uuid::from_slice(key).map(UserId::new).map_err(|_| Rejection::Damaged)
}

fn save(context: &mut Context<'_>, user: UserId, untrusted: &UserValues) -> Result<(), Rejection> {
    tables::UNTRUSTED_VALUES.put(context.rows, context.account, user.uuid().as_bytes(), untrusted)
}
