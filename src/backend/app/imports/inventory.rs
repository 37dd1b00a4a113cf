//! Notes what the files of an update name, to find what the source has removed.
//!
//! No file says that it is whole. So a missing user counts as deleted only if nothing suggests a partial export.

use std::collections::{BTreeMap, BTreeSet};

use conclave_import::{Format, Grantee, Item, NoPassword, Only, Password, Position, User};

use super::Failure;
use super::revocations::{Evidence, find_stated_email};
use super::screen::{Screen, record};
use super::user::parse_logins;
use crate::domain::import::{Earlier, Entry, Removal, Source};
use crate::domain::{Email, Label, UserId, UserName, directory, group, user};

#[derive(Default)]
pub(super) struct Inventory {
    people: Vec<Person>,
    /// By the index of the file.
    people_per_file: BTreeMap<u16, usize>,
    /// The users and clients that a line of the report skips.
    skipped: BTreeSet<String>,
    clients: BTreeSet<String>,
    /// The roles and the parents of each group, all by their names at the source.
    groups: BTreeMap<String, (Vec<String>, Vec<String>)>,
    hashes: usize,
    apps: usize,
    has_malformed_row: bool,
    states_groups: bool,
    /// Folded.
    emails: BTreeSet<String>,
    secrets: usize,
}

struct Person {
    position: Position,
    id: Option<String>,
    /// Folded.
    logins: Vec<String>,
    lacks_password: bool,
    /// Whether the field is empty, invalid, or repeats an earlier one.
    lacks_email: bool,
}

/// The users of earlier imports whom the files name.
#[derive(Default)]
struct Recognized {
    /// Also those who only may be meant.
    named: BTreeSet<UserId>,
    certain: usize,
    /// They came with a password, and have none now.
    without_password: usize,
    /// The same for addresses.
    without_email: usize,
}

impl Inventory {
    pub(super) fn note(&mut self, item: &Item) {
        if let Item::User(user) | Item::Skipped(user) = item {
            self.note_user(user);
        } else if let Item::Client(client) = item {
            self.clients.insert(client.id.clone());
            self.secrets += usize::from(client.secret.is_some());
        } else if let Item::Group(group) = item {
            let (roles, parents) = self.groups.entry(group.name.clone()).or_default();
            roles.extend_from_slice(&group.roles);
            parents.extend_from_slice(&group.parents);
        } else if let Item::Binding(binding) = item
            && let Grantee::Group(name) = &binding.grantee
            && binding.expires_at.is_some()
        {
            self.groups.entry(name.clone()).or_default().0.push(binding.role.clone());
        } else if let Item::Problem(problem) = item {
            self.has_malformed_row |= ["row_malformed", "row_above_header"].contains(&problem.code);
            if problem.is_skipped {
                self.skipped.insert(problem.login.clone());
            }
        }
    }

    fn note_user(&mut self, user: &User) {
        let (name, email) = parse_logins(user);
        let email = email.ok().flatten().as_ref().map(Email::folded);
        let has_email = email.clone().is_some_and(|email| self.emails.insert(email));
        let logins = [
            name.ok().flatten().as_ref().map(UserName::folded),
            email,
            user.source_login.as_deref().map(str::to_ascii_lowercase),
        ];
        self.people.push(Person {
            position: user.position,
            id: user.id.clone(),
            logins: logins.into_iter().flatten().collect(),
            lacks_password: user.password.is_none() && user.carried.password == NoPassword::Absent,
            lacks_email: !has_email && find_stated_email(user).is_some(),
        });

        *self.people_per_file.entry(user.position.file).or_default() += 1;
        // A list may have initial passwords for its new users only.
        self.hashes +=
            usize::from(matches!(user.password, Some(Password::Hash(_) | Password::Digest { .. })));
        self.apps += user.totp_secrets.len();
        self.states_groups |= !user.unstated.groups;
    }

    fn recognize(&self, earlier: &Earlier<'_>, format: Format) -> Result<Recognized, Failure> {
        let mut found = Recognized::default();
        let mut loose_logins: Vec<&String> = self.skipped.iter().collect();
        for person in &self.people {
            if let Some((id, last)) = earlier.find_user(person.id.as_deref(), &person.logins)? {
                found.certain += usize::from(found.named.insert(id));
                found.without_password += usize::from(last.password != 0 && person.lacks_password);
                found.without_email += usize::from(last.email != 0 && person.lacks_email);
            } else if let Some(login) = person.logins.first().filter(|_| person.lacks_email) {
                // `apply` also recognizes a row that has lost its ID.
                found.without_email += usize::from(earlier.find_holder(login)?.is_some());
            }
            // Elsewhere, a known login with a new ID is a successor.
            if person.id.is_none() || is_list(format) || format == Format::Ldif {
                loose_logins.extend(&person.logins);
            }
        }

        for login in loose_logins {
            found.named.extend(earlier.find_holder(login)?);
        }
        Ok(found)
    }
}

impl Screen<'_> {
    /// Adds a record for each removal.
    pub(super) fn review_inventory(
        &mut self,
        source: &Source,
        format: Format,
        notes: &mut Vec<String>,
    ) -> Result<Evidence, Failure> {
        let Some(inventory) = self.inventory.take() else { return Ok(Evidence::default()) };
        let view = self.app.cluster.view();
        let earlier = Earlier { rows: &view, account: self.account, source };
        let only = self.new.options.only;

        let found = inventory.recognize(&earlier, format)?;
        let missing = if only == Some(Only::Clients) {
            Vec::new()
        } else {
            earlier.list_missing_users(&found.named)?
        };
        let is_foreign = found.certain == 0 && !missing.is_empty();
        let doubt = self.doubt_files(&inventory, format);
        let too_many = is_too_many(missing.len(), found.certain).then_some(TOO_MANY);
        self.push_removals(missing, "Users", doubt.or(too_many), format, notes);

        // Keycloak omits empty addresses, so a small realm may have none left.
        let most_lost = inventory.emails.len().max(if format == Format::Keycloak { FEW } else { 0 });
        let has_emails = found.without_email <= most_lost;
        if !has_emails {
            notes.push(
                "Most users have no email address in the files, so they keep their imported ones.".to_owned(),
            );
        }

        if !is_foreign && only != Some(Only::Clients) {
            self.report_kept_emails(&inventory, &earlier, format, has_emails)?;
            let links = self.list_missing_links(&inventory, &earlier, format)?;
            self.push_removals(links, "Roles and parents of groups", None, format, notes);
        }
        if only != Some(Only::Users) && matches!(format, Format::Keycloak | Format::Conclave) {
            let (named, missing): (Vec<_>, Vec<_>) = earlier.list_clients()?.into_iter().partition(|id| {
                inventory.clients.contains(id.as_str()) || inventory.skipped.contains(id.as_str())
            });
            let too_many = (is_foreign || is_too_many(missing.len(), named.len())).then_some(TOO_MANY);
            self.push_removals(
                missing.into_iter().map(Removal::Client).collect(),
                "Clients",
                too_many,
                format,
                notes,
            );
        }

        // An LDAP search may show only the password of whoever runs it.
        let has_passwords = found.without_password <= inventory.hashes;
        if !has_passwords {
            notes.push(
                "Most users have no password hash in the files, so they keep their imported passwords."
                    .to_owned(),
            );
        }
        Ok(Evidence {
            has_passwords,
            has_emails,
            has_secrets: inventory.hashes + inventory.secrets > 0,
            has_apps: inventory.hashes + inventory.apps > 0,
            updates_clients: !is_foreign,
            has_service_roles: only.is_none() && doubt.is_none(),
            prunes: self.new.prunes,
        })
    }

    /// Reports addresses that stay because too many are missing, or because no mark shows that they were imported. An update by
    /// an earlier release has forgotten that.
    fn report_kept_emails(
        &mut self,
        inventory: &Inventory,
        earlier: &Earlier<'_>,
        format: Format,
        has_emails: bool,
    ) -> Result<(), Failure> {
        let states_emails = format == Format::Keycloak || !inventory.emails.is_empty();
        if !states_emails {
            return Ok(());
        }

        for person in inventory.people.iter().filter(|person| person.lacks_email) {
            if let Some((id, last)) = earlier.find_user(person.id.as_deref(), &person.logins)?
                && (last.email == 0 || !has_emails)
                && let Some(row) = user::find(earlier.rows, self.account, id)?
                && let Some(email) = &row.value.email
                && directory::of_user(earlier.rows, self.account, id)?.is_none()
            {
                self.warn(person.position, "protection_lost", email.as_str(), EMAIL_KEPT.to_owned());
            }
        }
        Ok(())
    }

    /// With a `doubt`, they are only counted.
    fn push_removals(
        &mut self,
        removals: Vec<Removal>,
        what: &str,
        doubt: Option<&str>,
        format: Format,
        notes: &mut Vec<String>,
    ) {
        if removals.is_empty() {
            return;
        }

        let prunes = self.new.prunes;
        let count =
            format!("{what} of earlier imports that the files lack: {}. They stay active", removals.len());
        if is_list(format) && !prunes {
            // A list often has only leavers or new hires.
            notes.push(format!("{count}."));
        } else if let Some(doubt) = doubt {
            let detail = format!("{count}, also with `prune`, because {doubt}.");
            self.warn(Position::default(), "protection_lost", format.name(), detail);
        } else {
            for removal in removals {
                self.users.push(&record(Position::default(), Entry::Removal { removal, prunes }), None);
            }
        }
    }

    /// Why a user who still exists at the source may be missing.
    fn doubt_files(&self, inventory: &Inventory, format: Format) -> Option<&'static str> {
        let batches = self.new.files.iter().zip(0..=u16::MAX).filter_map(|((name, _), index)| {
            let number = name.strip_suffix(".json")?.rsplit_once("-users-")?.1.parse::<usize>().ok()?;
            let is_of_realm = !name.contains("-federated-users-") && !name.starts_with("master-users-");
            is_of_realm.then(|| (number, inventory.people_per_file.get(&index).copied().unwrap_or_default()))
        });

        if self.new.options.only_connection.is_some() {
            Some("`only_connection` reads a part of the users")
        } else if inventory.has_malformed_row {
            Some("some rows cannot be read")
        } else if is_list(format) && self.new.source_name.is_none() {
            Some("all tables without `source` count as one source")
        } else if format == Format::Keycloak && may_lack_batch(&batches.collect()) {
            Some("a file of users may be missing. Export with `--users realm_file`")
        } else {
            None
        }
    }

    /// Only for groups that the files define.
    fn list_missing_links(
        &self,
        inventory: &Inventory,
        earlier: &Earlier<'_>,
        format: Format,
    ) -> Result<Vec<Removal>, Failure> {
        let mut ids = BTreeMap::new();
        for name in inventory.groups.keys() {
            let label: Option<Label> = group::parse_name(name.trim()).ok();
            if let Some(id) = label.map(|label| earlier.find_group(&label)).transpose()?.flatten() {
                ids.insert(name, id);
            }
        }
        let defined: BTreeSet<_> = ids.values().copied().collect();

        let mut missing = Vec::new();
        for (name, (roles, parents)) in &inventory.groups {
            let Some(group) = ids.get(name).copied() else { continue };
            let roles: BTreeSet<_> = roles.iter().filter_map(|role| self.find_role(role)).collect();
            let lost_roles = earlier.list_roles(group)?.into_iter().filter(|role| !roles.contains(role));
            missing.extend(lost_roles.map(|role| Removal::GroupRole { group, role }));

            for parent in earlier.list_parents(group)? {
                // In LDIF, it is the parent that lists its members.
                let is_stated =
                    format != Format::Ldif || (inventory.states_groups && defined.contains(&parent));
                if is_stated && parents.iter().all(|name| ids.get(name).is_some_and(|id| *id != parent)) {
                    missing.push(Removal::Nesting { group, parent });
                }
            }
        }
        Ok(missing)
    }
}

const fn is_list(format: Format) -> bool {
    matches!(format, Format::Csv | Format::Xlsx)
}

fn is_too_many(missing: usize, named: usize) -> bool {
    missing > named || missing > FEW.max((missing + named) / 10)
}

/// Whether the numbers of the files have a gap, or the last file looks full. Service accounts take places that are not counted.
fn may_lack_batch(people: &BTreeMap<usize, usize>) -> bool {
    let Some((last, count)) = people.last_key_value() else { return false };
    let full = people.range(..*last).map(|(_, count)| *count).min().unwrap_or(USERS_PER_FILE);
    *last >= people.len() || (*count * 2 > full && (*last > 0 || *count <= USERS_PER_FILE))
}

const FEW: usize = 5;
/// The default of `kc.sh export`.
const USERS_PER_FILE: usize = 50;
const EMAIL_KEPT: &str = "The source has no valid email address for this user. This one stays, and can reset the password. \
                          Unless it is still the user's, replace it or disable the user.";
const TOO_MANY: &str = "so many suggest a partial export, or another system";

#[cfg(test)]
mod tests {
    use super::{is_too_many, may_lack_batch};

    #[test]
    fn a_partial_export_is_noticed() {
        for (missing, named, expected) in [(1, 0, true), (1, 1, false), (6, 40, true), (100, 900, false)] {
            assert_eq!(is_too_many(missing, named), expected, "{missing} {named}");
        }
        for (files, expected) in [
            (vec![], false),
            (vec![(0, 50), (1, 7)], false),
            (vec![(0, 900)], false),
            (vec![(0, 48)], true),
            (vec![(0, 50), (1, 47)], true),
            (vec![(0, 50), (2, 7)], true),
        ] {
            assert_eq!(may_lack_batch(&files.iter().copied().collect()), expected, "{files:?}");
        }
    }
}
