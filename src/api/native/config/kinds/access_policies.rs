//! The section `access_policies`.

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::domain::Action;
use crate::domain::access_policy::{self, AccessPolicyCommand, PolicyState};
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::effective::GroupRight;
use crate::http::problem::Problem;
use crate::native::access_policies::{
    AccessPolicySettings, PolicyView, find_stopped_binds, stops_enrollment,
};
use crate::native::config::adoption::check_named_groups;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item, into_fields, parse, without};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;

pub(super) struct AccessPolicies;

#[derive(Deserialize, ToSchema)]
struct PolicyFields {
    /// Required to exempt a group that is not listed, and has members.
    #[serde(default)]
    adopt: bool,
}

impl Kind for AccessPolicies {
    fn section(&self) -> Section {
        Section {
            name: "access_policies",
            about: "Access policies, by name.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS, permission::READ_GROUPS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<AccessPolicySettings>().without(&["name"]).and::<PolicyFields>()
    }

    /// A forgotten value would widen or weaken the policy.
    fn reject_null(&self, field: &str) -> Option<&'static str> {
        match field {
            "except_groups" | "adopt" => None,
            "outside" => Some("name a network, or omit the field to apply the policy everywhere"),
            _ => Some("has no value: add one, or omit the field"),
        }
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::AccessPolicy(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for policy in access_policy::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let mut fields = without(into_fields(json!(PolicyView::new(&policy))), &["name"]);
            if let Some(groups) = fields.get_mut("except_groups") {
                scope.name_groups(groups)?;
            }

            // Without `administration`, even an empty list is required.
            let applications = if policy.administration { json!([]) } else { Value::Null };
            let defaults = json!({
                "applications": applications,
                "administration": false,
                "except_groups": [],
                "state": PolicyState::ReportOnly.name(),
            });
            let object = Some(Object::AccessPolicy(policy.name.clone()));
            entries.push(Entry::new(policy.name.as_str(), object, Value::Object(fields), &defaults));
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let PolicyFields { adopt } = item.parse()?;
        let settings: AccessPolicySettings = parse(&without(item.fields.clone(), &["adopt"]))?;
        let policy = settings.parse(item.name, |name, field| scope.group(name, field))?;

        if !adopt {
            let right = GroupRight::Exemption(policy.name.clone());
            check_named_groups(scope, item, &right, policy.except_groups.iter().copied())
                .map_err(|problem| problem.with("field", "except_groups"))?;
        }
        Ok(vec![Action::AccessPolicy(AccessPolicyCommand::SetPolicy(policy))].into())
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        const LIFTED: &str = "will no longer be enforced";
        let Object::AccessPolicy(name) = object else { return Ok(None) };
        let Some(row) = access_policy::find(scope.rows, scope.account, name)? else { return Ok(None) };

        if row.value.covers_nothing() && change.action != Verb::Delete {
            return Ok(Some("has no effect: it covers neither an application nor administration".to_owned()));
        }
        if row.value.state == PolicyState::ReportOnly {
            return Ok(change.fields.contains_key("state").then(|| LIFTED.to_owned()));
        }
        if change.action == Verb::Delete {
            return Ok(Some(LIFTED.to_owned()));
        }

        let binds = find_stopped_binds(scope.rows, scope.account, &row.value)?;
        let mut rest = binds.map_or_default(|binds| format!(", and stops {binds}"));
        if stops_enrollment(scope.rows, &row.value)? {
            rest.push_str(
                "; where it applies, users cannot add the required factor until email is configured",
            );
        }
        Ok(Some(format!("is enforced at once, also for existing sessions{rest}")))
    }
}
