//! The language of each user, for emails and hosted pages.

use crate::rows::tables;
use crate::{AccountId, Context, Label, Read, Rejection, Reply, UserId, level, user};

/// The stored language of a user, as a BCP 47 tag.
pub fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Label>, Rejection> {
    Ok(tables::USER_LANGUAGE.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Sets or removes the language.
pub(crate) fn set(
    context: &mut Context<'_>,
    id: UserId,
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    let mut user = user::existing(context.rows, context.account, id)?;
    if of(context.rows, context.account, id)?.as_ref() == language {
        return Ok(Reply::Changed(false));
    }
    match language {
        Some(language) => {
            tables::USER_LANGUAGE.put(context.rows, context.account, id.uuid().as_bytes(), language)?;
        }
        None => forget(context, id),
    }
    // The API shows the language as a field of the user, so the user's entity tag must change with it.
    user.updated_at = context.at;
    tables::USER.put(context.rows, context.account, id.uuid().as_bytes(), &user)?;
    Ok(Reply::Changed(true))
}

/// Stores the language of a user who has none. It never replaces a language that somebody chose.
pub(crate) fn adopt(
    context: &mut Context<'_>,
    user: UserId,
    language: Option<&Label>,
) -> Result<(), Rejection> {
    let key = user.uuid().as_bytes();
    let is_missing = context.level >= level::HOSTED_FLOWS
        && !tables::USER_LANGUAGE.has(context.rows, context.account, key);
    match language.filter(|_| is_missing) {
        Some(language) => tables::USER_LANGUAGE.put(context.rows, context.account, key, language),
        None => Ok(()),
    }
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    if context.level >= level::HOSTED_FLOWS {
        tables::USER_LANGUAGE.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}
