//! Script verbs for groups. In the name of a group, `_` stands for a space.

use super::runner::listed;
use super::words::{Labels, Words};
use crate::group::{self, GroupChanges, GroupCommand, NewGroup};
use crate::{AccountId, Action, Label, Read};

/// The action of the line, if it is about a group.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let (name, description) = (words.option("name").map(text), words.option("text").map(text));
    let command = match words.verb() {
        "create-group" => {
            let name = name.unwrap_or_else(|| text(first));
            GroupCommand::Create(NewGroup { id: labels.group(first), name, description })
        }
        "update-group" => {
            let changes = GroupChanges { name, description };
            GroupCommand::Update { group: labels.group(first), changes }
        }
        "delete-group" => GroupCommand::Delete { group: labels.group(first) },
        "add-to-group" => {
            GroupCommand::AddMember { group: labels.group(first), member: labels.principal(second) }
        }
        "remove-from-group" => {
            GroupCommand::RemoveMember { group: labels.group(first), member: labels.principal(second) }
        }
        "set-group" => {
            let members = second.split(',').filter(|name| *name != "nobody-at-all");
            let members = members.map(|name| labels.principal(name)).collect();
            GroupCommand::SetMembers { group: labels.group(first), members }
        }
        "add-to-50-new-groups" => return Some(add_to_new_groups(labels, first, second)),
        _ => return None,
    };
    Some(Action::Group(command))
}

/// Uses one transaction, because the time for a command grows with the number of rows.
fn add_to_new_groups(labels: &mut Labels, member: &str, prefix: &str) -> Action {
    let member = labels.principal(member);
    let mut actions = Vec::new();
    for number in 0..50 {
        let name = format!("{prefix}-{number}");
        let group = labels.group(&name);
        let new = NewGroup { id: group, name: text(&name), description: None };
        actions.push(Action::Group(GroupCommand::Create(new)));
        actions.push(Action::Group(GroupCommand::AddMember { group, member }));
    }
    Action::Transaction(actions)
}

/// The reply to a query, if it is about groups.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    let first = words.at(1);
    Some(match words.verb() {
        "group" => match group::find(rows, account, labels.group(first)).unwrap().map(|row| row.value) {
            Some(group) => match group.description {
                Some(description) => format!("{}: {description}", group.name),
                None => group.name.to_string(),
            },
            None => "none".to_owned(),
        },
        "group-named" => {
            let found = group::find_named(rows, account, text(first).as_str()).unwrap();
            found.map_or("none".to_owned(), |row| labels.name(*row.value.id.uuid()))
        }
        "group-members" => {
            let members = group::members_of(rows, account, labels.group(first), None, 100).unwrap();
            listed(members.iter().map(|member| labels.principal_name(member)))
        }
        "groups-of" => {
            let groups = group::groups_of(rows, account, &labels.principal(first)).unwrap();
            listed(groups.iter().map(|group| labels.name(*group.uuid())))
        }
        _ => return None,
    })
}

fn text(word: &str) -> Label {
    Label::parse(&word.replace('_', " ")).unwrap()
}
