//! The section `conditions`.

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::domain::access_policy::PolicyState;
use crate::domain::authority::permission;
use crate::domain::condition::{self, ConditionCommand};
use crate::domain::configuration::Object;
use crate::domain::effective::GroupRight;
use crate::domain::{Action, group};
use crate::http::problem::Problem;
use crate::native::conditions::{ConditionSettings, ConditionView};
use crate::native::config::adoption::check_named_groups;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item, into_fields, parse, without};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::resolve_group;

pub(super) struct Conditions;

#[derive(Deserialize, ToSchema)]
struct AdoptionFields {
    /// Required to test for a group that is not listed, and has members.
    #[serde(default)]
    adopt: bool,
}

impl Kind for Conditions {
    fn section(&self) -> Section {
        Section {
            name: "conditions",
            about: "Conditions on permissions, by name.",
            is_single: false,
            permissions: &[permission::READ_ROLES, permission::READ_GROUPS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ConditionSettings>().without(&["name"]).and::<AdoptionFields>()
    }

    /// A forgotten `state` would lift the condition.
    fn reject_null(&self, field: &str) -> Option<&'static str> {
        (field != "adopt").then_some("has no value: add one, or omit the field")
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Condition(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for one in condition::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let mut fields = without(into_fields(json!(ConditionView::new(&one))), &["name"]);
            let alternatives = fields.get_mut("any").and_then(Value::as_array_mut).into_iter().flatten();
            let tests = alternatives.filter_map(Value::as_array_mut).flatten();
            for id in tests.filter_map(|test| test.get_mut("group")) {
                *id = json!(scope.group_names(id.as_str().and_then(|id| id.parse().ok()))?.pop_first());
            }

            let defaults = json!({"state": PolicyState::ReportOnly.name()});
            let object = Some(Object::Condition(one.name.clone()));
            entries.push(Entry::new(one.name.as_str(), object, Value::Object(fields), &defaults));
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let AdoptionFields { adopt } = item.parse()?;
        let settings: ConditionSettings = parse(&without(item.fields.clone(), &["adopt"]))?;
        // An export has only names, and one may look like an ID.
        let new = settings.to_fields(item.name).parse(&|name| match group::find_named(
            scope.rows,
            scope.account,
            name,
        )? {
            Some(row) => Ok(Some(row.value.id)),
            None => resolve_group(scope.rows, scope.account, name),
        })?;

        if !adopt {
            check_named_groups(scope, item, &GroupRight::Condition(new.name.clone()), new.list_groups())
                .map_err(|problem| problem.with("field", "any"))?;
        }
        Ok(vec![Action::Condition(ConditionCommand::Set(new))].into())
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let Object::Condition(name) = object else { return Ok(None) };
        let Some(row) = condition::find(scope.rows, scope.account, name)? else { return Ok(None) };

        let is_lifted = match (row.value.is_enforced(), change.action) {
            (is_enforced, Verb::Delete) => is_enforced,
            (true, _) => return Ok(Some("is enforced at once".to_owned())),
            (false, _) => change.action == Verb::Update && change.fields.contains_key("state"),
        };
        Ok(is_lifted.then(|| "will no longer be enforced, so roles alone grant its permissions".to_owned()))
    }
}
