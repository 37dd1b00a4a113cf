//! Makes records of what only our own format has: POSIX numbers, the marks of lazy migration, and disabled service accounts.

use conclave_import::{Client, Group, Position, User};

use super::Failure;
use super::batches::Batches;
use super::screen::{MAX_LOGIN, Screen, label, record, shortened};
use crate::auth::mint::Mint;
use crate::domain::group::{self, NewGroup};
use crate::domain::import::{Entry, Supplement};
use crate::domain::ldap::posix;
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::imported::ImportedClient;
use crate::domain::password_source::AwaitedPassword;
use crate::domain::{GroupId, Read, Rejection, level};

#[derive(Default)]
pub(super) struct Supplements {
    highest_posix_number: Option<u32>,
    posix_groups: Batches,
}

impl Supplements {
    /// The records that come before all users and groups.
    pub(super) fn into_batches(self) -> Batches {
        let mut batches = Batches::default();
        if let Some(number) = self.highest_posix_number {
            let entry = Entry::Supplement(Supplement::HighestPosixNumber(number));
            batches.push(&record(Position::default(), entry), None);
        }
        batches.append(self.posix_groups);
        batches
    }
}

impl Screen<'_> {
    pub(super) fn take_user_with_supplements(&mut self, user: &User) -> Result<(), Failure> {
        if let Some(entry_id) = &user.directory_entry {
            return self.take_directory_user(user, entry_id);
        }
        if user.posix_number.is_none() && user.awaited_password.is_none() {
            return self.take_user(user);
        }

        let position = user.position;
        let login = shortened(user.email.as_deref().or(user.name.as_deref()).unwrap_or_default(), MAX_LOGIN);
        let awaited = user.id.clone().zip(user.awaited_password.clone());
        if let Some(number) = user.posix_number
            && let Some(user) = user.id.as_deref().and_then(|id| id.parse().ok())
            && self.accept_posix_number(position, &login, number)?
        {
            let supplement = Supplement::PosixUser { user, login: login.clone(), number };
            self.users.push(&record(position, Entry::Supplement(supplement)), None);
        }

        self.take_user(user)?;

        if let Some((user, conclave_import::AwaitedPassword { login: at_source, id })) = awaited
            && self.has_level(position, &login, "The mark for lazy migration")?
        {
            let awaited = AwaitedPassword { login: at_source, source_id: id };
            let supplement = Supplement::AwaitedPassword { user, awaited };
            self.users.push(&record(position, Entry::Supplement(supplement)), None);
        }
        Ok(())
    }

    pub(super) fn take_group_with_supplements(&mut self, group: &Group) -> Result<(), Failure> {
        self.take_group(group);

        if let Some(number) = group.posix_number
            && let Ok(name) = group::parse_name(group.name.trim())
            && self.accept_posix_number(group.position, &group.name, number)?
        {
            let description = group.description.as_deref().and_then(|text| label(text).ok());
            let new = NewGroup { id: GroupId::new(Mint::random().uuid()?), name, description };
            let entry = Entry::Supplement(Supplement::PosixGroup { group: new, number });
            self.supplements.posix_groups.push(&record(group.position, entry), None);
        }
        Ok(())
    }

    fn accept_posix_number(&mut self, position: Position, login: &str, number: u32) -> Result<bool, Failure> {
        if !posix::ADOPTABLE.contains(&number) {
            let detail = "A POSIX number must be between 100,000 and 1,000,000,000.".to_owned();
            self.warn(position, "posix_number_left_out", login, detail);
            return Ok(false);
        }
        if !self.has_level(position, login, "The POSIX number")? {
            return Ok(false);
        }

        let highest = &mut self.supplements.highest_posix_number;
        *highest = Some(number).max(*highest);
        Ok(true)
    }

    /// Whether all nodes know supplements. Reports that `what` is left out otherwise.
    fn has_level(&mut self, position: Position, login: &str, what: &str) -> Result<bool, Failure> {
        let has_level = self.app.level()? >= level::IMPORT_DETAILS;
        if !has_level {
            let detail =
                format!("{what} is left out. Finish the upgrade of the cluster before you import this file.");
            self.warn(position, "record_left_out", login, detail);
        }
        Ok(has_level)
    }
}

/// The entry that creates a client. A cluster that cannot yet import a disabled service account disables the client instead.
pub(super) fn client_entry(
    rows: &dyn Read,
    client: &Client,
    mut new: ImportedClient,
) -> Result<Entry, Rejection> {
    let id = client.id.clone();
    if client.is_service_disabled {
        if level::of(rows)? >= level::IMPORT_DETAILS {
            return Ok(Entry::Supplement(Supplement::ClientWithDisabledService {
                id,
                client: Box::new(new),
            }));
        }
        new.client.settings.push(ClientSetting::IsEnabled(false));
    }
    Ok(Entry::Client { id, client: Box::new(new) })
}
