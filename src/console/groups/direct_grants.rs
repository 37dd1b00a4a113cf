//! Lists what a member has without any group, for the confirmation of a removal: a move to another team leaves it in place.

use crate::domain::Principal;
use crate::domain::authority::permission;
use crate::domain::binding::{self, Filter, Grantee};
use crate::domain::openid::{client, options};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;

/// The most names in a sentence.
const SHOWN: usize = 20;

/// A sentence for each kind of direct grant that the member has, and that the signed-in user may read.
pub(super) fn describe(page: &Page<'_>, member: Principal) -> Result<Vec<String>, Problem> {
    let mut notes = Vec::new();
    if page.holds(permission::READ_ROLES)? {
        let filter = Filter::of_grantee(Grantee::Principal(member));
        let found = binding::list(page.view, page.account, &filter, None, SHOWN + 1)?;

        let mut names = Vec::new();
        for one in found.iter().take(SHOWN).filter(|one| !one.validity.has_expired(page.now())) {
            let place = if one.key.on.is_all() {
                String::new()
            } else {
                format!(" on {}", quoted(one.key.on.as_str()))
            };
            names.push(format!("{}{place}", one.key.role));
        }
        notes.extend(write_sentence("roles", names, found.len()));
    }

    if let Principal::User(user) = member
        && page.holds(permission::READ_CLIENTS)?
    {
        let found = options::clients_naming_user(page.view, page.account, user)?;

        let mut names = Vec::new();
        for id in found.iter().take(SHOWN) {
            names.extend(
                client::find(page.view, page.account, id)?.map(|row| quoted(row.value.name.as_str())),
            );
        }
        notes.extend(write_sentence("applications", names, found.len()));
    }
    Ok(notes)
}

fn write_sentence(kind: &str, mut names: Vec<String>, count: usize) -> Option<String> {
    names.extend((count > SHOWN).then(|| "and more".to_owned()));
    (!names.is_empty())
        .then(|| format!("Review the directly assigned {kind}, which stay: {}.", names.join(", ")))
}
