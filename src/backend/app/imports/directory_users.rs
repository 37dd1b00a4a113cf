//! Makes the records of a user whom the source has from an LDAP directory.

use conclave_import::User;

use super::Failure;
use super::screen::{Screen, record};
use super::user::MAX_ID_BYTES;
use crate::domain::directory::{ExternalName, imported};
use crate::domain::import::{Entry, EntryProtection, Supplement};
use crate::domain::level;

impl Screen<'_> {
    pub(super) fn take_directory_user(&mut self, user: &User, entry_id: &str) -> Result<(), Failure> {
        let position = user.position;
        let login = user.email.as_deref().or(user.name.as_deref()).unwrap_or_default();
        let has_mfa = user.loses_factor || !user.totp_secrets.is_empty();
        let awaited_login = user.directory_login.as_deref();
        if awaited_login.is_some() && self.app.level()? < level::AWAITED_LOGINS {
            // The user would hold the login, and keep the sync from creating the entry's user.
            let code = if has_mfa { "protection_lost" } else { "record_left_out" };
            self.warn(position, code, login, LOGIN_NEEDS_UPGRADE.to_owned());
            return Ok(());
        }
        if self.app.level()? < level::DIRECTORY_IMPORTS {
            self.warn(position, "protection_lost", login, NEEDS_UPGRADE.to_owned());
            return self.take_user(user);
        }

        let source_id = user.id.clone().filter(|id| id.len() <= MAX_ID_BYTES);
        let entry = awaited_login.map(imported::id_of_login).or_else(|| imported::parse_entry_id(entry_id));
        if source_id.is_none() || entry.is_none() {
            self.warn(position, "identity_left_out", login, NO_ID.to_owned());
        }
        if user.password.is_some() {
            self.warn(position, "protection_lost", login, OWN_PASSWORD.to_owned());
        }
        let Some(source_id) = source_id else { return self.take_user(user) };

        if self.providers.iter().any(|provider| provider.ldap().is_some())
            && let Ok(subject) = ExternalName::parse("id", awaited_login.unwrap_or(entry_id))
        {
            let is_disabled = user.is_disabled && !user.unstated.status;
            let stated = EntryProtection { user: source_id.clone(), subject, has_mfa, is_disabled };
            self.users.push(&record(position, Entry::Supplement(Supplement::EntryProtection(stated))), None);
        }

        // A skipped record may repeat the ID of another user.
        let count_before = self.counts.users;
        self.take_user(user)?;
        if self.counts.users > count_before {
            let supplement = Supplement::AwaitedEntry { user: source_id, entry };
            self.users.push(&record(position, Entry::Supplement(supplement)), None);
        } else if has_mfa {
            self.warn(position, "protection_lost", login, SKIPPED.to_owned());
        }
        Ok(())
    }
}

const NEEDS_UPGRADE: &str = "The link to the user's LDAP entry is left out, so a sync may remove the second factor. Finish the \
                             upgrade of the cluster, and import the file again before you sync.";
const LOGIN_NEEDS_UPGRADE: &str = "The user is left out, so a sync creates one without any second factor. Finish the upgrade of \
                                   the cluster, and import the file again before you sync.";
const SKIPPED: &str = "The user has MFA in Keycloak and is skipped, so a sync creates one whose password alone signs in. Import \
                       the file again after the sync, which requires MFA of that user.";
const NO_ID: &str = "The user comes from a directory, but `id` is missing or `LDAP_ID` is not a UUID. To link the user, change \
                     its source to the LDAP provider.";
const OWN_PASSWORD: &str = "The user has a password in Keycloak, which may replace the one in the directory. Once the user is \
                            linked, only the directory's password works. Reset it there if it is outdated.";
