//! The section `roles`.

use serde_json::{Value, json};

use super::grants::{COUNTED, counted};
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::delegation::{self, DelegationCommand, Manages};
use crate::domain::role::{self, RoleChanges};
use crate::domain::{Action, Label, RoleName, effective};
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Fields, Item, into_fields, parse, remove_defaults, without};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::roles::NewRole;

pub(super) struct Roles;

impl Kind for Roles {
    fn section(&self) -> Section {
        Section {
            name: "roles",
            about: "Roles, by name.",
            is_single: false,
            permissions: &[permission::READ_ROLES],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<NewRole>().without(&["name"])
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Role(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for role in role::list(scope.rows, scope.account, None, usize::MAX)?.into_iter().map(|row| row.value)
        {
            let manages = match delegation::of_role(scope.rows, scope.account, &role.name)? {
                None => Value::Null,
                Some(Manages::All) => "all".into(),
                Some(Manages::Named { roles, groups }) => {
                    let mut named =
                        into_fields(json!({"roles": roles, "groups": scope.group_names(groups)?}));
                    remove_defaults(&mut named, &json!({"roles": [], "groups": []}));
                    named.into()
                }
            };
            let fields =
                json!({"description": role.description, "permissions": role.permissions, "manages": manages});
            let object = Some(Object::Role(role.name.clone()));
            entries.push(Entry::new(role.name.as_str(), object, fields, &json!({"permissions": []})));
        }
        Ok(entries)
    }

    fn declare(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let creation = creation(item.name, without(item.fields.clone(), &["manages"]))?;
        let Some(Action::CreateRole(new)) = creation.into_iter().next() else {
            return Err(Problem::internal());
        };
        let Some(old) = role::find(scope.rows, scope.account, &new.name)?.map(|row| row.value) else {
            return Ok(vec![Action::CreateRole(new)].into());
        };
        let description = Some(new.description.map_or_else(|| Label::parse(""), Ok)?);
        let (add, remove) = (&new.permissions - &old.permissions, &old.permissions - &new.permissions);
        let update = |changes| vec![Action::UpdateRole { role: old.name.clone(), changes }];
        Ok(Steps {
            actions: update(RoleChanges { description, add, ..RoleChanges::default() }),
            revocations: update(RoleChanges { remove, ..RoleChanges::default() }),
            ..Steps::default()
        })
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let mut fields = item.fields.clone();
        if let Some(Value::Array(groups)) =
            fields.get_mut("manages").and_then(|manages| manages.get_mut("groups"))
        {
            groups.iter_mut().try_for_each(|group| scope.resolve_group(group, "manages.groups"))?;
        }
        let mut steps = Steps::from(creation(item.name, fields)?);
        steps.actions.retain(|action| matches!(action, Action::Delegation(_)));
        if steps.actions.is_empty() {
            let role = RoleName::parse(item.name)?;
            steps.revocations.push(Action::Delegation(DelegationCommand::SetManages { role, manages: None }));
        }
        Ok(steps)
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let Object::Role(name) = object else { return Ok(None) };
        if change.action == Verb::Delete || !change.fields.contains_key("manages") {
            return Ok(None);
        }

        let holders = effective::holders_of(scope.rows, scope.account, name, COUNTED)?.len();
        Ok(counted(holders).map(|members| format!("{members} will manage other roles and groups")))
    }
}

/// The actions of `POST /roles`: one that creates the role, and one for `manages` if it has that.
fn creation(name: &str, mut fields: Fields) -> Result<Vec<Action>, Problem> {
    fields.insert("name".to_owned(), name.into());
    parse::<NewRole>(&fields)?.parse()
}
