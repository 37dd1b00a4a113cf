//! Script verbs for delegated administration.

use super::runner::listed;
use super::words::{Labels, Words, session_id};
use crate::delegation::{self, DelegationCommand, Manages, Template};
use crate::openid::api_access::{ApiAccess, ApiSession};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Action, Permission, Read, Rows};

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

/// `limit s1 iam:users:*` makes the session that of an application with this `api_access.user`.
pub(super) fn limit(words: &Words<'_>, rows: &mut dyn Rows, account: AccountId) {
    let (client, permissions) =
        (ClientId::parse("portal").unwrap(), Some(vec![Permission::parse(words.at(2)).unwrap()]));
    let access = ApiAccess { service: false, user: permissions.clone() };
    tables::CLIENT_API_ACCESS.put(rows, account, client.as_str().as_bytes(), &access).unwrap();
    let mark = ApiSession { client, permissions };
    tables::API_SESSION.put(rows, account, session_id(words.at(1)).uuid().as_bytes(), &mark).unwrap();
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
