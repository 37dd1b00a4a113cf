//! The guards that follow from the rows that a command writes, whoever the writer is: the API, a plan, SCIM, an LDAP sync, a group
//! mapping or an import. A new command gets them without a line of its own.
//!
//! | the rows show | guard |
//! |---|---|
//! | a credential that somebody else has set | [`origin::record_authors`], [`machine::record_authors`], [`redirects::record_authors`] |
//! | a changed provider or directory in `default` | [`sources::record_author`] |
//! | a new username, email address or attribute | [`trust::record_caller`] |
//! | new administrative rights | [`promotion::review`] |
//! | lost eligibility for an activated or requested group | [`Lapses`] |
//! | lost access, or a tighter rule | [`Review`] |
//! | a new end date of a membership | [`DatedMembers`] |
//! | a new or removed member or MFA factor | [`members::find_unrecorded`] |
//! | a new or removed grant | [`grantor::record`] |
//! | a user who is no longer active, or is again; a changed SCIM link | [`StatusChanges`] |
//! | a later end date of the caller | [`end_date::guard::check_own`] |
//! | an administrative role on offer to organizations | [`organization::roles::check_changes`] |
//! | fewer administrators in `default` | [`administrators::check`] |
//!
//! Nodes of earlier releases decide by lists of commands. So only the last guard, whose results equal theirs, runs below
//! [`level::GUARDS`].

mod journal;
mod members;

pub(crate) use journal::{Change, Diff};

use crate::access_request::guard::Lapses;
use crate::authority::administrators;
use crate::credential::origin::sources;
use crate::credential::{machine, origin, promotion, redirects};
use crate::effective::Grantor;
use crate::effective::grantor::{self, Edges};
use crate::offboarding::StatusChanges;
use crate::openid::claimed::DatedMembers;
use crate::openid::revocation::Review;
use crate::provisioning::trust;
use crate::{AccountId, Context, Rejection, audit, end_date, level, organization};
use journal::Journal;

/// Runs `write`, and then the guards on what it has changed. Calls may be nested, if later steps of a command depend on the guards.
/// `by` becomes the grantor of what it grants.
pub(crate) fn run<T>(
    context: &mut Context<'_>,
    by: &Grantor,
    write: impl FnOnce(&mut Context<'_>) -> Result<T, Rejection>,
) -> Result<T, Rejection> {
    let has_all_guards = context.level >= level::GUARDS;
    let keeps_administrator = context.account == AccountId::DEFAULT && context.level >= level::CONSOLE;
    if !has_all_guards && !keeps_administrator {
        return write(context);
    }

    let (caller, at, revision) = (context.caller, context.at, context.revision);
    let mut journal = Journal::new(context.rows, context.account, context.level);
    let result = write(&mut Context { rows: &mut journal, ..*context })?;
    if journal.is_empty() {
        return Ok(result);
    }

    // These can remove identities, and with them memberships, which the other guards must see.
    if has_all_guards {
        let chosen = origin::find_chosen(&journal.diff(), context.level)?;
        let values = trust::find_changes(&journal.diff(), by, context.level)?;
        let has_reviews = context.level >= level::CREDENTIAL_REVIEWS;
        let machines = if has_reviews { machine::find_changes(&journal.diff())? } else { Vec::new() };
        let targets = if has_reviews { redirects::find_changes(&journal.diff())? } else { Vec::new() };
        let source = if has_reviews { sources::find_change(&journal.diff(), caller)? } else { None };
        let promotions = promotion::find(&journal.diff(), caller, context.level)?;
        let context = &mut Context { rows: &mut journal, ..*context };
        trust::record_caller(context, &values)?;
        origin::record_authors(context, &chosen)?;
        machine::record_authors(context, &machines)?;
        redirects::record_authors(context, targets)?;
        source.map_or(Ok(()), |change| sources::record_author(context, change))?;
        promotion::review(context, &promotions)?;
    }
    if context.level >= level::ACCESS_REQUESTS {
        let lapses = Lapses::of(&journal.diff())?;
        lapses.enforce(&mut Context { rows: &mut journal, ..*context })?;
    }

    let diff = journal.diff();
    if keeps_administrator {
        administrators::check(&diff, caller)?;
    }
    if has_all_guards {
        end_date::guard::check_own(&diff, caller)?;
        organization::roles::check_changes(&diff)?;
        let review = Review::of(&diff, at)?;
        let records = members::find_unrecorded(&diff, context.level, revision)?;
        let edges = Edges::of(&diff)?;
        let offboardings = StatusChanges::of(&diff, context.level, at)?;
        let dated = DatedMembers::of(&diff, context.level)?;

        review.store(context)?;
        dated.store(context)?;
        grantor::record(context, &edges, by)?;
        for record in records {
            audit::append_beside(context, record.action, record.target, &record.detail)?;
        }
        offboardings.store(context)?;
    }
    Ok(result)
}

/// Lets `read` see two states of an account as if one command lay between them.
#[cfg(test)]
pub(crate) fn compare<T>(
    [before, after]: [&crate::testing::MemoryRows; 2],
    account: AccountId,
    read: impl FnOnce(&Diff<'_>) -> T,
) -> T {
    use crate::Rows as _;

    let mut rows = before.clone();
    let mut journal = Journal::new(&mut rows, account, level::LEVEL);
    for key in before.rows.keys().filter(|key| !after.rows.contains_key(*key)) {
        journal.delete(key);
    }
    for (key, row) in after.rows.iter().filter(|(key, row)| before.rows.get(*key) != Some(row)) {
        journal.put(key, &row.value);
    }

    read(&journal.diff())
}

/// Runs `write`, and only the guard that can reject a loss. For one part of a command whose other parts go on.
pub(crate) fn keep_administrator<T>(
    context: &mut Context<'_>,
    write: impl FnOnce(&mut Context<'_>) -> Result<T, Rejection>,
) -> Result<T, Rejection> {
    if context.account != AccountId::DEFAULT || context.level < level::GUARDS {
        return write(context);
    }

    let caller = context.caller;
    let mut journal = Journal::new(context.rows, context.account, context.level);
    let result = write(&mut Context { rows: &mut journal, ..*context })?;

    administrators::check(&journal.diff(), caller)?;
    Ok(result)
}

/// Runs `write`, a part of a command whose grants have another grantor than the rest.
pub(crate) fn attribute<T>(
    context: &mut Context<'_>,
    by: &Grantor,
    write: impl FnOnce(&mut Context<'_>) -> Result<T, Rejection>,
) -> Result<T, Rejection> {
    if context.level < level::GRANTORS {
        return write(context);
    }

    let mut journal = Journal::new(context.rows, context.account, context.level);
    let result = write(&mut Context { rows: &mut journal, ..*context })?;

    let edges = Edges::of(&journal.diff())?;
    grantor::record(context, &edges, by)?;
    Ok(result)
}
