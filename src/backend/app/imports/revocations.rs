//! Tells `apply` which credentials the files of an update carry.

use conclave_import::{self as file, Client, Password, Problem, User};
use serde_json::{Map, Value};

use super::Failure;
use super::screen::{Screen, problem_record, record};
use super::user::digest_text;
use crate::domain::import::{
    Carried, CarriedEmail, DetailedRecord, Entry, ImportedEndDates, ImportedUser, NoPassword,
};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::imported::{self, ImportedClient};
use crate::domain::{AccountId, Read, Timestamp};

/// What only all files together show.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct Evidence {
    /// Otherwise the export has left them out, and an empty field means nothing.
    pub(super) has_passwords: bool,
    pub(super) has_apps: bool,
    pub(super) has_emails: bool,
    pub(super) has_secrets: bool,
    pub(super) has_service_roles: bool,
    pub(super) updates_clients: bool,
    pub(super) prunes: bool,
}

impl Evidence {
    pub(super) fn qualify(self, detailed: &mut DetailedRecord) {
        if let Entry::UpdatedUser(user, _, carried) = &mut detailed.record.entry {
            carried.apps &= self.has_apps;
            if user.email.is_none() && !self.has_emails {
                carried.email = CarriedEmail::Unstated;
            }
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
        convert: impl Fn(&Client) -> Option<ImportedClient>,
    ) -> Option<DetailedRecord> {
        let id = prepared.map(|new| new.client.id.clone()).or_else(|| ClientId::parse(&client.id).ok())?;
        if !self.updates_clients || !imported::was_imported(rows, account, &id) {
            return None;
        }

        // Credentials that cannot be read are not the imported ones, so they count as removed.
        let whole = prepared.filter(|new| new.client.build(Timestamp(0)).is_ok());
        let readable = whole
            .cloned()
            .or_else(|| convert(&reduce_client(client, &["name", "type", "jwks", "jwks_uri", "saml"])?))
            .or_else(|| convert(&reduce_client(client, &["name", "type"])?));
        let Some(mut new) = readable else {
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
        let states_secret = matches!(client.why_no_secret, file::NoPassword::Revoked)
            || (matches!(client.why_no_secret, file::NoPassword::Absent) && self.has_secrets);

        let entry =
            Entry::UpdatedClient { client: Box::new(new), states_roles, states_secret, prunes: self.prunes };
        Some(DetailedRecord { is_skipped: whole.is_none(), ..record(client.position, entry) })
    }
}

impl Screen<'_> {
    pub(super) const fn may_revoke(&self) -> bool {
        self.inventory.is_some()
    }

    pub(super) fn build_entry(
        &self,
        user: &User,
        new: ImportedUser,
        dates: Option<ImportedEndDates>,
    ) -> Result<Entry, Failure> {
        let key = self.app.mint_key.get().ok_or(Failure::NotReady)?;
        let email = find_stated_email(user).filter(|_| self.may_revoke());
        let carried = Carried {
            password: match user.carried.password {
                file::NoPassword::Unstated => NoPassword::Unstated,
                file::NoPassword::Absent => NoPassword::Absent,
                file::NoPassword::Unreadable => NoPassword::Unreadable,
                file::NoPassword::Revoked => NoPassword::Revoked,
            },
            apps: user.carried.apps,
            // One that was left out may be the imported one.
            identities: user.carried.identities
                && new.identities.len() == user.identities.len()
                && !user.identities.iter().any(|one| is_garbled(&one.subject)),
            email: email.map_or(CarriedEmail::Unstated, |field| {
                CarriedEmail::of_field(field, |text| digest_text(key, self.account, text))
            }),
        };

        Ok(match dates {
            dates if self.may_revoke() => Entry::UpdatedUser(Box::new(new), dates, carried),
            Some(dates) => Entry::DatedUser(Box::new(new), dates),
            None => Entry::User(Box::new(new)),
        })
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

/// The field, which may be empty or invalid. `None` for a missing column, a mask, or an error of a spreadsheet such as `#N/A`.
pub(super) fn find_stated_email(user: &User) -> Option<&str> {
    let text = user.email.as_deref().unwrap_or_default().trim();
    let is_masked = text.contains("**") || (text.starts_with(['*', '#']) && !text.contains('@'));
    (!user.carried.omits_email && !is_masked).then_some(text)
}

/// Whether a subject is masked, or a number that a spreadsheet has rounded.
fn is_garbled(subject: &str) -> bool {
    subject.contains("**") || (subject.contains('+') && subject.replace(',', ".").parse::<f64>().is_ok())
}

/// The client with only these members, and of its SAML settings only the certificates.
fn reduce_client(client: &Client, members: &[&str]) -> Option<Client> {
    let mut body: Map<String, Value> = serde_json::from_str(&client.body).ok()?;
    body.retain(|name, _| members.contains(&name.as_str()));
    if let Some(saml) = body.get_mut("saml").and_then(Value::as_object_mut) {
        saml.retain(|name, _| ["certificates", "encryption_certificate"].contains(&name.as_str()));
    }
    Some(Client { body: Value::Object(body).to_string(), ..client.clone() })
}
