//! The section `groups`. It never lists users: a username can pass to another person.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::grants::{COUNTED, Grants, counted};
use super::group_requests;
use crate::domain::authority::permission;
use crate::domain::binding::Grantee;
use crate::domain::configuration::Object;
use crate::domain::effective::GroupRight;
use crate::domain::group::{self, GroupChanges, GroupCommand, NewGroup, nested};
use crate::domain::{Action, GroupId, Label, Noun, Rejection, directory};
use crate::http::problem::Problem;
use crate::names::given;
use crate::native::access_requests::settings::RequestsField;
use crate::native::config::adoption::check_named_groups;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item};
use crate::native::config::kind::{Kind, Scope, Section, Steps, adoption_needed, new_id};
use crate::native::config::schema::Schema;

pub(in crate::native::config) struct Groups;

#[derive(Deserialize, ToSchema)]
struct GroupFields {
    /// What it is for: at most 200 characters.
    description: Option<String>,
    /// The names of the groups inside it. Their members get its roles.
    #[serde(default)]
    groups: Vec<String>,
    /// Who may request it, and for how long. By default, nobody.
    requests: Option<RequestsField>,
    /// Required to take over an existing group that has members, or to nest one that is not listed, or to let it activate this one.
    #[serde(default)]
    adopt: bool,
}

impl Kind for Groups {
    fn section(&self) -> Section {
        Section {
            name: "groups",
            about: "Groups, by name. A group of a directory has only roles and bindings.",
            is_single: false,
            permissions: &[permission::READ_GROUPS, permission::READ_ROLES],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<GroupFields>().and::<Grants>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Group(_))
    }

    fn key(&self, name: &str) -> String {
        group::parse_name(name).map_or_else(|_| name.to_owned(), |name| name.as_str().to_lowercase())
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for group in
            group::list(scope.rows, scope.account, None, usize::MAX)?.into_iter().map(|row| row.value)
        {
            let groups = scope.group_names(nested::children_of(scope.rows, scope.account, group.id)?)?;
            let requests = group_requests::read(scope, group.id)?;
            // The name can change its case, which applications see.
            let fields = json!({"name": group.name, "description": group.description, "groups": groups, "requests": requests});
            let identity = (group.name.as_str(), Object::Group(group.id), Grantee::Group(group.id));
            let mut entry =
                Grants::entry(scope, identity, fields, json!({"name": group.name, "groups": []}))?;
            if is_managed(scope, group.id)? {
                entry = entry.unexported("description").unexported("groups");
            }
            if needs_adoption(scope, group.id)? {
                entry.exported.insert("adopt".to_owned(), true.into());
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    fn declare(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let GroupFields { description, groups, .. } = item.parse()?;
        let (name, description) =
            (group::parse_name(item.name)?, given(description.as_deref(), Label::parse)?);
        let Some(&Object::Group(id)) = item.object() else {
            let new = NewGroup { id: GroupId::new(new_id()?), name, description };
            return Ok(vec![Action::Group(GroupCommand::Create(new))].into());
        };
        if is_managed(scope, id)? {
            let Some(field) =
                ["description", "groups"].into_iter().find(|field| item.fields.contains_key(*field))
            else {
                return Ok(Steps::default());
            };
            return Err(Rejection::invalid(
                field,
                "a directory manages this group, so it has only roles and bindings here",
            )
            .into());
        }
        let changes = GroupChanges {
            name: Some(name),
            description: Some(description.map_or_else(|| Label::parse(""), Ok)?),
        };
        let mut actions = vec![Action::Group(GroupCommand::Update { group: id, changes })];
        // Before any group is added: two groups that swap their places would form a cycle in between.
        let kept: BTreeSet<_> = groups.iter().filter_map(|name| scope.group(name, "groups").ok()).collect();
        let removed = nested::children_of(scope.rows, scope.account, id)?
            .into_iter()
            .filter(|child| !kept.contains(child));
        actions.extend(removed.map(|member| Action::Group(GroupCommand::RemoveGroup { group: id, member })));
        Ok(actions.into())
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let GroupFields { groups, requests, adopt, .. } = item.parse()?;
        let found = group::find_named(scope.rows, scope.account, group::parse_name(item.name)?.as_str())?;
        let (id, mut steps) = (found.ok_or(Rejection::NotFound(Noun::Group))?.value.id, Steps::default());
        let check_adoption = |right: GroupRight, named: &[GroupId]| {
            if adopt { Ok(()) } else { check_named_groups(scope, item, &right, named.iter().copied()) }
        };

        steps.actions.extend(group_requests::write(scope, id, requests.as_ref(), check_adoption)?);
        let members = BTreeSet::from_iter(&groups).into_iter().map(|name| scope.group(name, "groups"));
        let members = members.collect::<Result<Vec<_>, _>>()?;
        check_adoption(GroupRight::Nesting(id), &members)?;
        steps.actions.extend(
            members.into_iter().map(|member| Action::Group(GroupCommand::AddGroup { group: id, member })),
        );
        item.parse::<Grants>()?.write(scope, Grantee::Group(id), &mut steps)?;
        if !adopt && needs_adoption(scope, id)? {
            return Err(adoption_needed("this group exists already and has members"));
        }
        Ok(steps)
    }

    /// The group of a directory stays, and loses its roles.
    fn prune(&self, scope: Scope<'_>, object: &Object) -> Result<Vec<Action>, Problem> {
        if let &Object::Group(id) = object
            && is_managed(scope, id)?
        {
            let mut steps = Steps::default();
            Grants::NONE.write(scope, Grantee::Group(id), &mut steps)?;
            return Ok(steps.revocations);
        }
        Ok(vec![object.deletion()])
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let &Object::Group(id) = object else { return Ok(None) };
        let members = counted(nested::all_members_of(scope.rows, scope.account, id, None, COUNTED)?.len());
        if change.action == Verb::Delete {
            return Ok(members.map(|members| format!("{members} will lose this group")));
        }

        let has_effect = change.action == Verb::Update || members.is_some();
        let nesting = change.gains_and_losses("groups").filter(|_| has_effect);
        let nesting = nesting.map(|effect| format!("{effect}, with all members"));
        let requests = group_requests::describe_effect(change).map(str::to_owned);
        Ok(nesting.into_iter().chain(requests).reduce(|first, second| format!("{first}; {second}")))
    }
}

fn is_managed(scope: Scope<'_>, id: GroupId) -> Result<bool, Rejection> {
    Ok(directory::groups::manager_of(scope.rows, scope.account, id)?.is_some())
}

/// Otherwise anybody who may create groups could create this one, join it, and wait for its roles. Only direct members count,
/// because the configuration lists the groups inside it; for a group of a directory it does not.
fn needs_adoption(scope: Scope<'_>, id: GroupId) -> Result<bool, Rejection> {
    let has_members = !group::members_of(scope.rows, scope.account, id, None, 1)?.is_empty()
        || (is_managed(scope, id)? && !nested::children_of(scope.rows, scope.account, id)?.is_empty());
    Ok(has_members && !scope.has_adopted(&Object::Group(id))?)
}
