//! Finds usernames that were chosen here, and would still be a `sub` at a new client that knows its users by name.

use std::collections::BTreeMap;

use super::marks;
use crate::openid::keycloak::subject;
use crate::openid::mapping::Source;
use crate::rows::tables;
use crate::{AccountId, Read, Rejection, UserName, directory, user};

/// `digest` is that of [`super::Digests`]. This reads all users, and is too slow for `apply`.
pub fn list_local_subjects(
    rows: &dyn Read,
    account: AccountId,
    digest: &dyn Fn(&str) -> u32,
) -> Result<Vec<UserName>, Rejection> {
    let mut imported = BTreeMap::new();
    marks::visit_users(rows, account, |mark| {
        if !mark.is_matched {
            imported.insert(mark.user, mark.digests.name);
        }
        Ok::<(), Rejection>(())
    })?;
    // Otherwise the new client excludes the names of users who were not imported.
    let has_subjects = !subject::list_sources(rows, account)?.is_empty();

    let mut names = Vec::new();
    for (_, row) in tables::USER_NAME.scan(rows, account, &[], None, usize::MAX)? {
        let id = row.value;
        let Some(name) = user::existing(rows, account, id)?.name else { continue };
        let is_local = imported.get(&id).map_or(has_subjects, |known| *known != digest(name.as_str()));
        if is_local
            && directory::of_user(rows, account, id)?.is_none()
            && subject::is_own(rows, account, id, &Source::Login, name.as_str())?
        {
            names.push(name);
        }
    }
    Ok(names)
}
