//! The section `directories`. Their keys are not part of it.

use serde_json::json;

use crate::app::directories::{DirectorySettings, posix_change, provider_id};
use crate::app::users::unused_api_key;
use crate::auth::mint::Mint;
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::directory::{self, DirectoryChanges, DirectoryCommand, posix};
use crate::domain::{Action, ServiceId};
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item, parse};
use crate::native::config::kind::{Kind, Scope, Section, Steps, new_id};
use crate::native::config::schema::Schema;
use crate::native::directories::NewDirectory;

pub(super) struct Directories;

impl Kind for Directories {
    fn section(&self) -> Section {
        Section {
            name: "directories",
            about: "SCIM directories, by name. A new one has no valid key.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<NewDirectory>().without(&["name"])
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Directory(_))
    }

    fn key(&self, name: &str) -> String {
        name.to_lowercase()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let defaults = json!({"trusted_domains": [], "passwords": false, "posix_attributes": false});
        let mut entries = Vec::new();
        for one in directory::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let provider = provider_id(scope.rows, scope.account, &one)?;
            let fields = json!({
                "trusted_domains": one.trusted_domains,
                "passwords": one.passwords,
                "posix_attributes": posix::is_allowed(scope.rows, scope.account, one.id),
                "provider": provider,
            });
            entries.push(Entry::new(one.name.as_str(), Some(Object::Directory(one.id)), fields, &defaults));
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let mut fields = item.fields.clone();
        fields.insert("name".to_owned(), item.name.into());
        let DirectorySettings { name, provider, trusted_domains, passwords, posix_attributes } =
            parse::<NewDirectory>(&fields)?.parse(scope.rows, scope.account)?;
        let allow_posix = |id| posix_change(scope.rows, scope.account, id, Some(posix_attributes));

        if let Some(&Object::Directory(directory)) = item.object() {
            let changes = DirectoryChanges {
                name: None,
                provider: Some(provider),
                trusted_domains: Some(trusted_domains),
                passwords: Some(passwords),
            };
            let mut actions = vec![Action::Directory(DirectoryCommand::Update { directory, changes })];
            actions.extend(allow_posix(directory));
            return Ok(actions.into());
        }
        let (id, key) = (ServiceId::new(new_id()?), unused_api_key(&mut Mint::random())?);
        let revocation = Action::RevokeApiKey { service: id, key: key.id };
        let new = directory::NewDirectory { id, name, provider, trusted_domains, passwords, key };
        let mut actions = vec![Action::Directory(DirectoryCommand::Create(new)), revocation];
        actions.extend(allow_posix(id));
        Ok(actions.into())
    }

    fn effect(&self, _: Scope<'_>, _: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let effect = match change.action {
            Verb::Create => "has no key: create one afterwards",
            Verb::Delete => "its users and groups will stay, and it will no longer disable leavers",
            Verb::Update => return Ok(None),
        };
        Ok(Some(effect.to_owned()))
    }
}
