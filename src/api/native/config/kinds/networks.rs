//! The section `networks`.

use serde_json::json;

use crate::domain::Action;
use crate::domain::access_policy::{AccessPolicyCommand, network};
use crate::domain::authority::permission;
use crate::domain::condition::{self, ConditionName};
use crate::domain::configuration::Object;
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::networks::NetworkSettings;

pub(super) struct Networks;

impl Kind for Networks {
    fn section(&self) -> Section {
        Section {
            name: "networks",
            about: "The IP address ranges that access policies and conditions refer to, by name.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<NetworkSettings>().without(&["name"])
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Network(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for one in network::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let object = Some(Object::Network(one.name.clone()));
            entries.push(Entry::new(one.name.as_str(), object, json!({"ranges": one.ranges}), &json!({})));
        }
        Ok(entries)
    }

    fn write(&self, _: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let new = item.parse::<NetworkSettings>()?.parse(item.name)?;
        Ok(vec![Action::AccessPolicy(AccessPolicyCommand::SetNetwork(new))].into())
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let (Object::Network(name), Verb::Update) = (object, change.action) else { return Ok(None) };

        let policies = network::list_policies(scope.rows, scope.account, name)?;
        let policies: Vec<&str> = policies.iter().map(|policy| policy.name.as_str()).collect();
        let conditions = condition::list_naming_network(scope.rows, scope.account, name)?;
        let conditions: Vec<&str> = conditions.iter().map(ConditionName::as_str).collect();

        let effects = [("these access policies apply", policies), ("these conditions hold", conditions)];
        let effects = effects.into_iter().filter(|(_, names)| !names.is_empty());
        let effects: Vec<_> =
            effects.map(|(what, names)| format!("changes where {what}: {}", names.join(", "))).collect();
        Ok((!effects.is_empty()).then(|| effects.join("; ")))
    }
}
