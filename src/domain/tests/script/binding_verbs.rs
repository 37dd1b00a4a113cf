//! Script verbs for nested groups and role bindings. `group:staff` is a group where a principal can stand too.

use super::runner::listed;
use super::words::{Labels, Words, moment};
use crate::binding::{self, BindingCommand, BindingKey, Filter, Grantee, Target};
use crate::group::GroupCommand;
use crate::{AccountId, Action, Read, effective};

/// `nest staff team` adds the second group to the first. `bind alice editor record/1 end=60` expires a minute after the script's start.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let mut key = || {
        let grantee = match first.strip_prefix("group:") {
            Some(group) => Grantee::Group(labels.group(group)),
            None => Grantee::Principal(labels.principal(first)),
        };
        BindingKey { grantee, role: words.role(2), on: Target::parse(words.at(3)).unwrap() }
    };
    Some(match words.verb() {
        "bind" => Action::Binding(BindingCommand::Create {
            key: key(),
            expires_at: words.option("end").map(moment),
        }),
        "unbind" => Action::Binding(BindingCommand::Delete { key: key() }),
        "nest" => {
            Action::Group(GroupCommand::AddGroup { group: labels.group(first), member: labels.group(second) })
        }
        "unnest" => Action::Group(GroupCommand::RemoveGroup {
            group: labels.group(first),
            member: labels.group(second),
        }),
        _ => return None,
    })
}

/// The reply to a query, if it is about bindings.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    let first = words.at(1);
    Some(match words.verb() {
        "effective-roles" => {
            let roles = effective::roles_of(rows, account, &labels.principal(first)).unwrap();
            listed(roles.iter().map(ToString::to_string))
        }
        "bound-on" => {
            let found = binding::list(rows, account, &Filter::of_role(words.role(1)), None, 100).unwrap();
            listed(found.iter().map(|binding| binding.key.on.to_string()))
        }
        _ => return None,
    })
}
