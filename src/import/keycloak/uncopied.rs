//! Users whom Keycloak reads from a directory without copying them. `federatedUsers` has only what Keycloak stores for them, such
//! as factors and roles, under the ID `f:PROVIDER:LOGIN`.

use super::Document;
use super::unread::member_text;
use crate::json::Json;
use crate::output::Output;
use crate::unread::LOST;
use crate::{Carried, Error, Position, Unstated, User};

/// The realm's providers of user federation.
pub(super) struct Storage {
    /// The ID and the kind of each.
    providers: Vec<(String, String)>,
}

impl Storage {
    pub(super) fn read(realm: &Document<'_>) -> Self {
        let listed = realm.get("components").and_then(|all| all.get(COMPONENT_TYPE));
        let describe = |one| (member_text(Some(one), "id"), member_text(Some(one), "providerId"));
        Self { providers: listed.into_iter().flat_map(Json::elements).map(describe).collect() }
    }

    /// `None` unless it names one person: logins repeat between directories, and other providers have IDs of their own.
    pub(super) fn find_login<'i>(&self, id: &'i str) -> Option<&'i str> {
        let (provider, login) = id.strip_prefix("f:")?.split_once(':')?;
        let is_only_directory =
            self.providers.iter().all(|(own, kind)| kind == "ldap" && (own == provider || own.is_empty()));
        Some(login).filter(|login| is_only_directory && !login.is_empty())
    }
}

/// Passes on a user who waits for the entry with this login.
pub(super) fn emit(mut user: User, login: &str, out: &mut Output<'_>) -> Result<(), Error> {
    out.note(
        "Some users come from LDAP, and the export has only their usernames. Add the LDAP provider after the import, with \
         the login attribute that Keycloak uses (`usernameLDAPAttribute`). Otherwise a sync creates them without their factors.",
    );

    // Only the directory says who has left, so nothing may sign the user in without it.
    if user.password.take().is_some() {
        let detail = "The user has a password in Keycloak. Here only the directory's works. Reset it there if it is outdated.";
        out.warn(user.position, LOST, login, detail)?;
    }
    if !std::mem::take(&mut user.identities).is_empty() {
        let detail = "The export does not say whether the user is still in the directory. The user must link it again.";
        out.warn(user.position, "identity_left_out", login, detail)?;
    }

    out.user(User {
        directory_entry: Some(String::new()),
        directory_login: Some(login.to_owned()),
        unstated: Unstated { first_name: true, last_name: true, status: !user.is_disabled, ..user.unstated },
        carried: Carried { apps: user.carried.apps, omits_email: true, ..Carried::default() },
        ..user
    })
}

/// For a user whose entry nothing identifies.
pub(super) fn leave_out(
    position: Position,
    id: &str,
    has_mfa: bool,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    out.note("Users whom Keycloak has not copied are left out, unless the realm has exactly one directory and that is LDAP.");
    if !has_mfa {
        return Ok(());
    }

    let detail = "The user has MFA in Keycloak, but the export does not say which directory entry this is. After a sync, the \
                  password alone signs in. Require MFA in the account's sign-in settings.";
    out.warn(position, LOST, id, detail)
}

const COMPONENT_TYPE: &str = "org.keycloak.storage.UserStorageProvider";
