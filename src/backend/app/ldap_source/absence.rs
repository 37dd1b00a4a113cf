//! Decides what it means that an entry lacks a value which Conclave has stored. Syncs and sign-ins both ask here.
//!
//! LDAP omits an attribute that the reader may not see, without an error. So the value was either deleted, or could not be read.
//! The first rule that fits decides:
//!
//! | case | the stored value |
//! |---|---|
//! | an administrator has confirmed the sync, and it is no lock | goes |
//! | the attribute has an invalid value, or is one that every entry has | stays |
//! | many entries lose it at once | stays |
//! | the server shows that it hides the attribute | stays |
//! | otherwise | goes |
//!
//! What stays is reported, and holds a sync if a confirmation would remove it, unless only a few values are invalid.
//! Nothing here keeps a user enabled, or keeps an SSH key.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use tokio::task::coop::consume_budget;

use super::entries::Person;
use super::field::Field;
use super::groups::Group;
use super::mapped::MappedValue;
use super::server::Server;
use super::{Error, Fault, shorten};
use crate::domain::credential::ssh_key;
use crate::domain::directory::ldap::sync::{self, MAX_UNHELD, Mode};
use crate::domain::directory::ldap::{self, Expiry, LdapOptions, Preset, UserEntry};
use crate::domain::directory::{self, ExternalName};
use crate::domain::user::attributes;
use crate::domain::{AccountId, ProviderUid, Rejection, user};

/// Compares one reading of a server with what was stored when it began.
pub(super) struct AbsenceCheck {
    rows: View,
    account: AccountId,
    provider: ProviderUid,
    reading: Reading,
    /// A sentence for each field whose stored values stay.
    pub(super) warnings: Vec<String>,
    pub(super) needs_confirmation: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Reading {
    Sync(Mode),
    Poll,
    SignIn,
}

/// A group, and the positions of its stored members that it no longer lists.
pub(super) struct Departures<'g> {
    pub(super) group: &'g Group,
    pub(super) people: Vec<usize>,
}

/// An entry that lacks a stored value.
struct Loss<'e> {
    position: usize,
    /// How a warning names the entry.
    name: &'e str,
    subject: &'e ExternalName,
    /// Whether the entry itself shows that the value was not deleted.
    is_unreadable: bool,
}

/// The people for whom a server is asked whether it hides an attribute.
const SAMPLE: usize = 50;

impl AbsenceCheck {
    pub(super) const fn new(
        rows: View,
        (account, provider): (AccountId, ProviderUid),
        reading: Reading,
    ) -> Self {
        Self { rows, account, provider, reading, warnings: Vec::new(), needs_confirmation: false }
    }

    /// Gives people the stored email address, names, attributes and lock where theirs could not be read.
    pub(super) async fn complete_people(
        &mut self,
        server: &mut Server<'_>,
        people: &mut [Person],
    ) -> Result<(), Error> {
        let mut stored_counts = BTreeMap::<Field, usize>::new();
        let mut lacking = BTreeMap::<Field, Vec<usize>>::new();
        for (position, person) in people.iter().enumerate() {
            for field in self.stored_fields(&server.options, &person.entry)? {
                *stored_counts.entry(field).or_default() += 1;
                if person.absent.contains(&field) || person.unreadable.contains(&field) {
                    lacking.entry(field).or_default().push(position);
                }
            }
            consume_budget().await;
        }

        for (field, positions) in lacking {
            let losses =
                positions.iter().filter_map(|at| Some(Loss::of_person(*at, people.get(*at)?, field)));
            let losses = losses.collect();
            let stored = stored_counts.get(&field).copied().unwrap_or_default();
            for position in self.decide(server, field, losses, stored).await? {
                if let Some(person) = people.get_mut(position) {
                    self.restore(field, person)?;
                }
                consume_budget().await;
            }
        }
        Ok(())
    }

    /// Reduces each list of departures to the people who stay, because their membership could not be read. `filled` is the number
    /// of stored groups with members.
    pub(super) async fn retain_unread_members(
        &mut self,
        server: &mut Server<'_>,
        people: &[Person],
        departures: &mut [Departures<'_>],
        filled: usize,
    ) -> Result<(), Error> {
        let mut emptied = Vec::new();
        for (position, Departures { group, .. }) in departures.iter().enumerate() {
            emptied.extend((!group.lists_members).then(|| Loss::of_group(position, group, false)));
        }
        let unread = self.decide(server, Field::Members, emptied, filled).await?;

        let has_primary_groups = server.ldap.preset == Preset::ActiveDirectory && !self.is_confirmed();
        let mut primary = Vec::new();
        for (position, Departures { group, people: leaving }) in departures.iter_mut().enumerate() {
            if unread.binary_search(&position).is_err() {
                leaving.retain(|at| {
                    has_primary_groups
                        && people.get(*at).is_some_and(|person| group.may_be_primary_of(person))
                });
                primary.extend((!leaving.is_empty()).then(|| Loss::of_group(position, group, true)));
            }
        }
        self.needs_confirmation |= !primary.is_empty();
        self.warn(server, Field::PrimaryGroup, &primary);
        Ok(())
    }

    /// Whether a user who signs in stays in these groups, whose entries were not found or are unusable. A sync counts such groups
    /// as missing.
    pub(super) async fn keeps_missing_groups(
        &mut self,
        server: &mut Server<'_>,
        subjects: &[&ExternalName],
    ) -> Result<bool, Error> {
        if server.ldap.groups_base.is_empty() {
            return Ok(!subjects.is_empty() && sync::is_held(&self.rows, self.account, self.provider)?);
        }
        let mut losses = Vec::new();
        for (position, subject) in subjects.iter().enumerate() {
            losses.push(Loss { position, name: subject.as_str(), subject, is_unreadable: false });
        }
        Ok(!self.decide(server, Field::GroupName, losses, 0).await?.is_empty())
    }

    /// Returns the positions of the entries whose stored value stays, in order. Of all entries, `stored` have such a value.
    async fn decide(
        &mut self,
        server: &mut Server<'_>,
        field: Field,
        mut losses: Vec<Loss<'_>>,
        stored: usize,
    ) -> Result<Vec<usize>, Error> {
        // Whoever confirms that many people have left does not mean to bring others back.
        if losses.is_empty() || (self.is_confirmed() && !field.is_lock()) {
            return Ok(Vec::new());
        }

        let is_widespread = self.is_widespread(server, field, losses.len(), stored).await?;
        if !is_widespread {
            let unclear: Vec<_> =
                losses.iter().filter(|loss| !loss.is_unreadable).map(|loss| loss.subject).collect();
            let hiding = server.find_hiding(field, &unclear).await?;
            losses.retain(|loss| loss.is_unreadable || hiding.contains(loss.subject.as_str()));
        }

        // Many people can edit their own entry, and one invalid value must not hold the sync for everybody.
        let is_only_invalid =
            !is_widespread && !field.is_of_groups() && losses.iter().all(|loss| loss.is_unreadable);
        self.needs_confirmation |= !losses.is_empty() && !field.is_lock() && !is_only_invalid;
        self.warn(server, field, &losses);
        Ok(losses.iter().map(|loss| loss.position).collect())
    }

    async fn is_widespread(
        &self,
        server: &mut Server<'_>,
        field: Field,
        lost: usize,
        stored: usize,
    ) -> Result<bool, Error> {
        // Few entries have a lock, and users who were missing come back all at once. So numbers say nothing.
        if field.is_lock() {
            return Ok(false);
        }
        if let Reading::Sync(mode) = self.reading {
            return Ok(mode.holds(lost, stored));
        }
        if matches!(self.reading, Reading::Poll) && lost > MAX_UNHELD {
            return Ok(true);
        }

        // Sign-ins and polls cannot count. They go by the last sync, and by whether any entry still has the field.
        if sync::is_held(&self.rows, self.account, self.provider)? {
            return Ok(true);
        }
        let count = if field.is_of_groups() { directory::groups::count } else { directory::users::count };
        let managed = count(&self.rows, self.account, ldap::directory_id(self.provider), MAX_UNHELD + 1);
        Ok(managed > MAX_UNHELD && !server.shows(field).await?)
    }

    const fn is_confirmed(&self) -> bool {
        matches!(self.reading, Reading::Sync(mode) if mode.is_confirmed())
    }

    /// The fields whose absence from the entry would change its user.
    fn stored_fields(&self, options: &LdapOptions, entry: &UserEntry) -> Result<Vec<Field>, Rejection> {
        let Some(user) = self.find_user(entry)? else { return Ok(Vec::new()) };
        let disabled_by = directory::users::disabled_by(&self.rows, self.account, user.id)?;

        let mut fields = Vec::new();
        fields.extend(user.email.map(|_| Field::Email));
        fields.extend(user.first_name.map(|_| Field::GivenName));
        fields.extend(user.last_name.map(|_| Field::FamilyName));
        if !options.user_attributes.is_empty() {
            let stored = attributes::of(&self.rows, self.account, user.id)?;
            // A key that may have been revoked must not stay.
            let keys = options.user_attributes.keys().enumerate().filter(|(_, key)| *key != ssh_key::KEY);
            fields.extend(
                keys.filter(|(_, key)| stored.member(key).is_some())
                    .map(|(position, _)| Field::Mapped(position)),
            );
        }
        if !entry.is_disabled && disabled_by == Some(ldap::directory_id(self.provider)) {
            fields.extend(Field::LOCKS);
        } else if ldap::has_expiry(&self.rows, self.account, user.id) {
            fields.push(Field::EndTime);
        }
        Ok(fields)
    }

    fn restore(&self, field: Field, person: &mut Person) -> Result<(), Rejection> {
        let entry = &mut person.entry;
        let Some(user) = self.find_user(entry)? else { return Ok(()) };
        match field {
            Field::Email => entry.email = user.email,
            Field::GivenName => entry.first_name = user.first_name,
            Field::FamilyName => entry.last_name = user.last_name,
            Field::Mapped(position) => {
                if let Some(value) = person.mapped.get_mut(position) {
                    *value = MappedValue::Unknown;
                }
            }
            Field::LockedTime | Field::StartTime | Field::EndTime | Field::AccountExpires => {
                let disabled_by = directory::users::disabled_by(&self.rows, self.account, user.id)?;
                entry.is_disabled |= disabled_by == Some(ldap::directory_id(self.provider));
                person.expiry = Expiry::Unknown;
            }
            Field::ChangedTime
            | Field::PasswordLastSet
            | Field::PrimaryGroup
            | Field::GroupName
            | Field::Members => {}
        }
        Ok(())
    }

    fn find_user(&self, entry: &UserEntry) -> Result<Option<user::User>, Rejection> {
        let Some(id) = ldap::find_user(&self.rows, self.account, self.provider, &entry.subject)? else {
            return Ok(None);
        };
        Ok(user::find(&self.rows, self.account, id)?.map(|row| row.value))
    }

    fn warn(&mut self, server: &Server<'_>, field: Field, kept: &[Loss<'_>]) {
        let entries = match kept {
            [] => return,
            [only] => shorten(only.name),
            [first, ..] => format!("{} entries, such as {}", kept.len(), shorten(first.name)),
        };
        let effect = if field.is_lock() {
            "disabled users stay disabled"
        } else if field.is_of_groups() || field == Field::PrimaryGroup {
            "the stored memberships stay"
        } else {
            "the stored values stay"
        };
        self.warnings
            .push(format!("No valid {} could be read for {entries}, so {effect}.", field.describe(server)));
    }
}

impl<'e> Loss<'e> {
    fn of_person(position: usize, person: &'e Person, field: Field) -> Self {
        let is_unreadable = person.unreadable.contains(&field);
        Self { position, name: &person.dn, subject: &person.entry.subject, is_unreadable }
    }

    fn of_group(position: usize, group: &'e Group, is_unreadable: bool) -> Self {
        Self { position, name: &group.dn, subject: &group.entry.subject, is_unreadable }
    }
}

/// A sentence that names the hidden attributes in which a lock, a new password or a primary group would show. No stored value is
/// at stake, but a change would go unnoticed.
pub(super) async fn describe_blind_spots(
    server: &mut Server<'_>,
    people: &[Person],
) -> Result<Option<String>, Fault> {
    let (mut names, mut example) = (Vec::new(), None);
    for field in Field::PPOLICY.into_iter().chain(Field::ACTIVE_DIRECTORY) {
        let sample: Vec<&Person> =
            people.iter().filter(|person| person.absent.contains(&field)).take(SAMPLE).collect();
        let subjects: Vec<_> = sample.iter().map(|person| &person.entry.subject).collect();
        let hiding = server.find_hiding(field, &subjects).await?;

        let hidden = sample.into_iter().find(|person| hiding.contains(person.entry.subject.as_str()));
        if let Some(person) =
            hidden.or_else(|| people.iter().find(|person| person.unreadable.contains(&field)))
        {
            names.push(field.describe(server));
            example.get_or_insert(&person.dn);
        }
    }
    Ok(example.map(|dn| {
        format!(
            "Changes go unnoticed, because `bind_dn` may not read {} of entries such as {}.",
            names.join(", "),
            shorten(dn)
        )
    }))
}
