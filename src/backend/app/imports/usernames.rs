//! Disables new clients that know their users by name, while a name here may be another person's there.

use conclave_import::Client;
use serde_json::{Map, Value};

use super::Failure;
use super::screen::Screen;
use super::user::digest_text;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::imported::was_imported;
use crate::domain::{UserName, import};

impl Screen<'_> {
    pub(super) fn review_usernames(&mut self, client: &mut Client) -> Result<(), Failure> {
        let Ok(mut body) = serde_json::from_str::<Map<String, Value>>(&client.body) else { return Ok(()) };
        let subject = body.get("keycloak").and_then(|format| format.get("subject_from")?.as_str());
        let view = self.app.cluster.view();
        let is_new = ClientId::parse(&client.id).is_ok_and(|id| !was_imported(&view, self.account, &id));
        if subject != Some("login") || !is_new {
            return Ok(());
        }

        if self.local_subjects.is_none() {
            let key = self.app.mint_key.get().ok_or(Failure::NotReady)?;
            let digest = |text: &str| digest_text(key, self.account, text);
            self.local_subjects = Some(import::list_local_subjects(&view, self.account, &digest)?);
        }
        let Some(names) = self.local_subjects.as_ref().filter(|names| !names.is_empty()) else {
            return Ok(());
        };

        let first: Vec<_> = names.iter().take(MAX_NAMED).map(UserName::as_str).collect();
        let detail = format!(
            "It is imported disabled, because it knows users by their username. Enable it if no username that was chosen here is \
             another person's there. Such usernames: {}, beginning with {}.",
            names.len(),
            first.join(", ")
        );
        self.warn(client.position, "protection_changed", &client.id, detail);

        body.insert("enabled".to_owned(), false.into());
        client.body = Value::Object(body).to_string();
        Ok(())
    }
}

const MAX_NAMED: usize = 10;
