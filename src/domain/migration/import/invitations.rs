//! Imported users who wait for their link to choose a password. The daily limit of the account spreads the emails over days.

use uuid::Uuid;

use super::step::attempt;
use crate::mail::{self, first_password};
use crate::rows::tables;
use crate::{AccountId, Context, Principal, Read, Rejection, Timestamp, UserId, audit};

/// The most emails of one command.
const AT_ONCE: usize = 50;

pub(super) fn queue(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::IMPORT_INVITATION.put(context.rows, context.account, user.uuid().as_bytes(), &())
}

pub(super) fn are_waiting(rows: &dyn Read, account: AccountId) -> bool {
    tables::IMPORT_INVITATION.count(rows, account, &[], 1) > 0
}

/// How many the next command would send.
pub(super) fn due(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<usize, Rejection> {
    let left = if mail::is_configured(rows)? { first_password::left(rows, account, now)? } else { 0 };
    Ok(tables::IMPORT_INVITATION.count(rows, account, &[], AT_ONCE).min(left))
}

/// A user who has a password by now, or is disabled, gets nothing.
pub(super) fn send(context: &mut Context<'_>) -> Result<(), Rejection> {
    let due = due(context.rows, context.account, context.at)?;
    let waiting = tables::IMPORT_INVITATION.scan(context.rows, context.account, &[], None, AT_ONCE)?;
    for (key, _) in waiting.iter().take(due) {
        let user = UserId::new(Uuid::from_slice(key).map_err(|_| Rejection::Damaged)?);
        tables::IMPORT_INVITATION.delete(context.rows, context.account, key);
        if attempt(context, |context| first_password::send(context, user))?.is_ok() {
            audit::append_beside(context, "password-link.send", Principal::User(user).to_string(), "import")?;
        }
    }
    Ok(())
}
