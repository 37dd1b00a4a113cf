//! Script verbs for delegated administration.

use super::runner::listed;
use super::words::{Labels, Words};
use crate::delegation::{self, DelegationCommand, Manages, Template};
use crate::{AccountId, Action, Read};

/// `manage lead roles=a,b groups=team` sets what a role manages, as do `manage lead all` and `manage lead nothing`.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let command = match words.verb() {
        "copy-template" => {
            let template = Template::named(words.at(1)).expect("a template");
            return Some(Action::Transaction(template.copy(words.role(1), None).unwrap()));
        }
        "manage" => {
            let manages = match words.at(2) {
                "nothing" => None,
                "all" => Some(Manages::All),
                _ => {
                    let groups = words.options("groups").flat_map(|names| names.split(','));
                    let groups = groups.map(|name| labels.group(name)).collect();
                    Some(Manages::Named { roles: words.roles().into_iter().collect(), groups })
                }
            };
            DelegationCommand::SetManages { role: words.role(1), manages }
        }
        "strict-delegation" => DelegationCommand::SetStrict(words.at(1) == "on"),
        _ => return None,
    };
    Some(Action::Delegation(command))
}

/// The reply to a query, if it is about delegation.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    (words.verb() == "managed-by").then(|| {
        match delegation::of_role(rows, account, &words.role(1)).unwrap() {
            None => "nothing".to_owned(),
            Some(Manages::All) => "all".to_owned(),
            Some(Manages::Named { roles, groups }) => {
                let groups = groups.iter().map(|group| labels.name(*group.uuid()));
                listed(roles.iter().map(ToString::to_string).chain(groups))
            }
        }
    })
}
