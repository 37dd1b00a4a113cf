//! The names that imported roles had at their source, where those are not valid here. Tokens in Keycloak's format list them.

use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, RoleName};

/// Keycloak allows 255 characters for a client's ID, and as many for the name of its role.
const MAX_CHARS: usize = 511;

/// The name of a role at its source; its own name if it has no other.
pub fn name_of(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<String, Rejection> {
    let found = tables::SOURCE_ROLE.get(rows, account, role.as_str().as_bytes())?;
    Ok(found.map_or_else(|| role.to_string(), |row| row.value))
}

/// Records the old name of a role that an import has just created.
pub(crate) fn set(context: &mut Context<'_>, role: &RoleName, old_name: &str) -> Result<(), Rejection> {
    if old_name == role.as_str() || old_name.chars().count() > MAX_CHARS {
        return Ok(());
    }
    tables::SOURCE_ROLE.put(context.rows, context.account, role.as_str().as_bytes(), &old_name.to_owned())
}

/// A new role with the name of a deleted one does not inherit its old name.
pub(crate) fn forget(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    tables::SOURCE_ROLE.set(context.rows, context.account, role.as_str().as_bytes(), None)
}
