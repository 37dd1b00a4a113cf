//! Finds the users whose ID an import may have chosen before [`level::EVIDENCE`], which stores whether its author is trusted.
//!
//! # Why the answer is often a guess
//! Only the key of a mark shows whether the file had the ID, and it is a hash that includes the source. The source and the author
//! are deleted with the import.

use std::ops::ControlFlow;

use super::{Source, list, marks};
use crate::openid::legacy_id;
use crate::rows::{encode, tables};
use crate::user::User;
use crate::{
    AccountId, Context, Email, Label, Principal, Read, Rejection, Timestamp, UserId, UserName, level,
};

/// Who may have chosen the user's ID in such an import. `None` if nobody, and empty if no row names them.
pub(crate) fn find_early_importers(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
) -> Result<Option<Vec<Principal>>, Rejection> {
    let arrival = marks::arrived_at(rows, account, user.id)?.unwrap_or(user.created_at);
    if tables::IMPORT_ARRIVAL.get(rows, account, CUTOFF)?.is_some_and(|row| row.value <= arrival) {
        return Ok(None);
    }
    if tables::IMPORTED_USER.count(rows, account, &[], MAX_SEARCHED_MARKS + 1) > MAX_SEARCHED_MARKS {
        return Ok(Some(Vec::new()));
    }
    let Some(key) = find_creation_key(rows, account, user.id)? else { return Ok(None) };

    let imports = list(rows, account)?;
    let table = Source { format: Label::parse("csv")?, name: None };
    let legacy = legacy_id::of(rows, account, user.id)?;
    let logins = [user.name.as_ref().map(UserName::folded), user.email.as_ref().map(Email::folded)];
    let is_generated = imports.iter().map(|import| &import.plan.source).chain([&table]).any(|source| {
        legacy.as_ref().is_some_and(|id| marks::id_key(source, id) == key)
            || logins.iter().flatten().any(|login| marks::login_key(source, login) == key)
    });
    if is_generated {
        return Ok(None);
    }

    let id = user.id.to_string();
    let candidates = imports.iter().filter(|import| {
        !import.plan.is_dry_run
            && (import.started_at..=import.updated_at).contains(&arrival)
            && marks::id_key(&import.plan.source, &id) == key
    });
    Ok(Some(candidates.map(|import| import.by).collect()))
}

/// Call this before a step creates its first user.
pub(super) fn record_cutoff(context: &mut Context<'_>) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE || tables::IMPORT_ARRIVAL.has(context.rows, context.account, CUTOFF) {
        return Ok(());
    }

    let has_marks = tables::IMPORTED_USER.count(context.rows, context.account, &[], 1) > 0;
    let cutoff = if has_marks { context.at } else { Timestamp(0) };
    tables::IMPORT_ARRIVAL.put(context.rows, context.account, CUTOFF, &cutoff)
}

/// No row leads from a user to its mark. So this reads all marks, undecoded, and is too slow for `apply`.
fn find_creation_key(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<marks::Key>, Rejection> {
    // A mark begins with `user` and `is_matched`.
    let start = encode(&(user, false))?;
    let mut found: Option<marks::Key> = None;

    rows.scan(&tables::IMPORTED_USER.key(account, &[]), None, &mut |key, row| {
        if !row.value.starts_with(&start) {
            return ControlFlow::Continue(());
        }
        found = key.last_chunk().copied();
        ControlFlow::Break(())
    });
    Ok(found)
}

/// Each user of a first sync searches them. With more, all users from before the cutoff count as imported.
const MAX_SEARCHED_MARKS: usize = 2_000;
/// The key in `IMPORT_ARRIVAL` of the time from which no user comes from such an import.
const CUTOFF: &[u8] = &[];
