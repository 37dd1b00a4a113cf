//! The section `password_source`.

use serde_json::json;

use crate::domain::authority::permission;
use crate::domain::credential::CredentialCommand;
use crate::domain::password_source::{self, DEFAULT_LIFETIME};
use crate::domain::{Action, Rejection, Sealed};
use crate::http::problem::Problem;
use crate::native::config::entry::{Entry, Item, is_same_secret};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::password_source::NewPasswordSource;
use crate::reply::time;

pub(super) struct PasswordSource;

impl Kind for PasswordSource {
    fn section(&self) -> Section {
        Section {
            name: "password_source",
            about: "The password source of a lazy migration; `null` deletes it. Without `until`, an existing one keeps its expiry.",
            is_single: true,
            permissions: &[permission::EVERYTHING],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<NewPasswordSource>()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let Some(source) = password_source::find(scope.rows, scope.account)?.map(|row| row.value) else {
            return Ok(Vec::new());
        };
        let until = time(source.until);
        let fields = json!({"kind": source.kind.name(), "url": source.url.as_str(), "client_id": source.client_id, "until": until});
        let entry = Entry::new("", None, fields, &json!({"until": until}));
        Ok(vec![entry.with_secret("client_secret", source.client_secret.as_ref().map(Sealed::as_bytes))])
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        if item.fields.is_empty() {
            return Ok(vec![Action::Credential(CredentialCommand::DeleteSource)].into());
        }
        let stored = password_source::find(scope.rows, scope.account)?.map(|row| row.value);
        let until = stored.as_ref().map_or(scope.now.plus(DEFAULT_LIFETIME), |stored| stored.until);
        let new = item.parse::<NewPasswordSource>()?.parse(until)?;
        let mut action = scope.app.set_password_source(scope.rows, scope.account, new)?;
        if let (Some(stored), Action::Credential(CredentialCommand::SetSource(new))) = (stored, &mut action) {
            let [old_secret, new_secret] =
                [&stored, new].map(|source| scope.app.open_source_secret(scope.account, source));
            if stored.client_secret.is_some()
                && new.client_secret.is_none()
                && !item.fields.contains_key("client_secret")
            {
                return Err(Rejection::invalid(
                    "client_secret",
                    "must be entered again when the URL changes",
                )
                .into());
            }
            if is_same_secret(old_secret?, new_secret?) {
                new.client_secret.clone_from(&stored.client_secret);
            }
            if *new == stored {
                return Ok(Steps::default());
            }
        }
        Ok(vec![action].into())
    }
}
