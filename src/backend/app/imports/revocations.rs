//! Tells `apply` which credentials the files of an update carry.

use conclave_import::{self as file, Client, Password, Problem, User};

use super::screen::{Screen, problem_record, record};
use crate::domain::import::{Carried, DetailedRecord, Entry, ImportedEndDates, ImportedUser, NoPassword};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::imported::{self, ImportedClient};
use crate::domain::{AccountId, Read};

/// What only all files together show.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Evidence {
    /// Otherwise the export has left them out, and an empty field means nothing.
    pub(super) has_passwords: bool,
    pub(super) has_apps: bool,
    pub(super) has_service_roles: bool,
    pub(super) updates_clients: bool,
    pub(super) prunes: bool,
}

impl Evidence {
    pub(super) fn qualify(self, detailed: &mut DetailedRecord) {
        if let Entry::UpdatedUser(_, _, carried) = &mut detailed.record.entry {
            carried.apps &= self.has_apps;
            if carried.password == NoPassword::Absent && !self.has_passwords {
                carried.password = NoPassword::Unstated;
            }
        }
    }

    /// The record that compares a client of an earlier import. `prepared` is `None` if the client is skipped.
    pub(super) fn compare_client(
        self,
        rows: &dyn Read,
        account: AccountId,
        client: &Client,
        prepared: Option<&ImportedClient>,
    ) -> Option<DetailedRecord> {
        let id = prepared.map(|new| new.client.id.clone()).or_else(|| ClientId::parse(&client.id).ok())?;
        if !self.updates_clients || !imported::was_imported(rows, account, &id) {
            return None;
        }

        let Some(mut new) = prepared.cloned() else {
            return Some(problem_record(&Problem {
                position: client.position,
                code: "protection_lost",
                login: client.id.clone(),
                detail:
                    "The client is skipped, so it keeps its old secret and settings. Compare them by hand."
                        .to_owned(),
                is_skipped: false,
            }));
        };
        new.service = new.service.filter(|_| !client.is_service_disabled);
        let states_roles =
            self.has_service_roles || client.service_roles.as_ref().is_some_and(|roles| !roles.is_empty());
        Some(record(
            client.position,
            Entry::UpdatedClient { client: Box::new(new), states_roles, prunes: self.prunes },
        ))
    }
}

impl Screen<'_> {
    pub(super) fn may_revoke(&self, user: &User) -> bool {
        self.inventory.is_some() && (user.password.is_some() || user.carried != file::Carried::default())
    }

    pub(super) fn build_entry(
        &self,
        user: &User,
        new: ImportedUser,
        dates: Option<ImportedEndDates>,
    ) -> Entry {
        let carried = Carried {
            password: match user.carried.password {
                file::NoPassword::Unstated => NoPassword::Unstated,
                file::NoPassword::Absent => NoPassword::Absent,
                file::NoPassword::Unreadable => NoPassword::Unreadable,
                file::NoPassword::Revoked => NoPassword::Revoked,
            },
            apps: user.carried.apps,
            // One that was left out may be the imported one.
            identities: user.carried.identities && new.identities.len() == user.identities.len(),
            prunes: self.new.prunes,
        };

        match dates {
            dates if self.may_revoke(user) => Entry::UpdatedUser(Box::new(new), dates, carried),
            Some(dates) => Entry::DatedUser(Box::new(new), dates),
            None => Entry::User(Box::new(new)),
        }
    }
}

/// Whether only the stored hash can show that the password has changed.
pub(super) fn is_unsalted(password: &Password) -> bool {
    match password {
        Password::Hash(_) => false,
        Password::Digest { prefix, .. } => prefix.ends_with('$'),
        Password::Plain(_) => true,
    }
}
