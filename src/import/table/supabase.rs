//! What Supabase keeps beside the columns of a user: JSON metadata, `auth.identities` and `auth.mfa_factors`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::delimited::Rows;
use super::{Row, objects};
use crate::limits::MAX_USERS;
use crate::output::Output;
use crate::source::Source;
use crate::{Error, User, json, text};

/// The rows of the other tables, by user ID.
#[derive(Default)]
pub(super) struct Related {
    users: BTreeMap<String, Vec<Extra>>,
    rows: usize,
    /// Who has a row in `auth.identities`. Nobody can unlink the last one, so the export has left out the others.
    listed: BTreeSet<String>,
}

enum Extra {
    Identity { provider: String, subject: String },
    Factor,
}

impl Related {
    /// Returns false if the file is neither of the two tables.
    pub(super) fn read(&mut self, source: &Source<'_>) -> Result<bool, Error> {
        if json::is_json(source) {
            return self.read_rows(source, objects::rows(source)?.map(Ok));
        }
        self.read_rows(source, Rows::new(source, |row| usize::from(column(row, "userid").is_some())))
    }

    fn read_rows<'r>(
        &mut self,
        source: &Source<'_>,
        mut rows: impl Iterator<Item = Result<Row<'r>, Error>>,
    ) -> Result<bool, Error> {
        let Some(Ok(header)) = rows.next() else { return Ok(false) };
        let [user, provider, data, factor_type, status] =
            ["userid", "provider", "identitydata", "factortype", "status"].map(|name| column(&header, name));
        if user.is_none() || provider.and(data).or(factor_type).is_none() {
            return Ok(false);
        }
        // Older versions keep the subject in `id`.
        let subject = column(&header, "providerid").or_else(|| column(&header, "id"));
        for row in rows {
            let row = row?;
            let cell = |index: Option<usize>| index.map_or("", |index| row.text(index));
            if factor_type.is_none() && self.listed.len() < MAX_USERS {
                self.listed.insert(cell(user).to_owned());
            }

            let extra = match (factor_type, cell(provider)) {
                (Some(_), _) if cell(status) == "unverified" => continue,
                (Some(_), _) => Extra::Factor,
                (None, "email" | "phone" | "") => continue,
                (None, provider) => {
                    Extra::Identity { provider: provider.to_owned(), subject: cell(subject).to_owned() }
                }
            };
            self.rows += 1;
            if self.rows > MAX_USERS {
                return Err(
                    source.error("there are more than 2,000,000 identities and factors; split the import")
                );
            }
            self.users.entry(cell(user).to_owned()).or_insert_with(|| Vec::with_capacity(1)).push(extra);
        }
        Ok(true)
    }

    pub(super) fn add_to(&mut self, user: &mut User, out: &mut Output<'_>) -> Result<(), Error> {
        user.carried.identities = user.id.as_ref().is_some_and(|id| self.listed.contains(id));
        for extra in user.id.as_ref().and_then(|id| self.users.remove(id)).unwrap_or_default() {
            match extra {
                Extra::Identity { provider, subject } => out.add_identity(user, &provider, &subject)?,
                Extra::Factor => out.factor_left_out(user)?,
            }
        }
        Ok(())
    }
}

/// Users can write their `profile`, so it gives only their name. Attributes give rights in applications.
pub(super) fn read_metadata(user: &mut User, profile: &str, metadata: &str) {
    let object = |json| serde_json::from_str::<Map<String, Value>>(json).unwrap_or_default();
    let profile = object(profile);
    let get = |keys: [&str; 2]| keys.iter().find_map(|key| profile.get(*key)?.as_str()).unwrap_or_default();
    if user.first_name.is_none() && user.last_name.is_none() {
        (user.first_name, user.last_name) = text::names(
            get(["first_name", "given_name"]),
            get(["last_name", "family_name"]),
            get(["full_name", "name"]),
        );
    }
    let mut attributes = object(metadata);
    attributes.retain(|key, _| key != "provider" && key != "providers");
    user.attributes = (!attributes.is_empty()).then(|| Value::Object(attributes).to_string());
}

fn column(header: &Row<'_>, name: &str) -> Option<usize> {
    header.texts().position(|heading| heading.len() < 64 && text::fold(heading) == name)
}
