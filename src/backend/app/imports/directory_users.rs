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
        if self.app.level()? < level::DIRECTORY_IMPORTS {
            self.warn(position, "protection_lost", login, NEEDS_UPGRADE.to_owned());
            return self.take_user(user);
        }

        let source_id = user.id.clone().filter(|id| id.len() <= MAX_ID_BYTES);
        let entry = imported::parse_entry_id(entry_id);
        if source_id.is_none() || entry.is_none() {
            self.warn(position, "identity_left_out", login, NO_ID.to_owned());
        }
        if user.password.is_some() {
            self.warn(position, "protection_lost", login, OWN_PASSWORD.to_owned());
        }
        let Some(source_id) = source_id else { return self.take_user(user) };

        if self.providers.iter().any(|provider| provider.ldap().is_some())
            && let Ok(subject) = ExternalName::parse("id", entry_id)
        {
            let has_mfa = user.loses_factor || !user.totp_secrets.is_empty();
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
        }
        Ok(())
    }
}

const NEEDS_UPGRADE: &str = "The link to the user's LDAP entry is left out, so a sync may remove the second factor. Finish the \
                             upgrade of the cluster, and import the file again before you sync.";
const NO_ID: &str = "The user comes from a directory, but `id` is missing or `LDAP_ID` is not a UUID. To link the user, change \
                     its source to the LDAP provider.";
const OWN_PASSWORD: &str = "The user has a password in Keycloak, which may replace the one in the directory. Once the user is \
                            linked, only the directory's password works. Reset it there if it is outdated.";
