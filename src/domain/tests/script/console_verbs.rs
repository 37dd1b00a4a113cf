//! Script verbs for operators and scheduled deletions.
//!
//! ```text
//! set-operator alice read       remove-operator alice
//! operators                     -> alice=read,bob=operate
//! schedule-delete alice         finish-delete alice
//! users-leave yes               deletion alice   -> by bob
//! ```

use super::runner::listed;
use super::words::{Labels, Words};
use crate::console::ConsoleCommand;
use crate::operator::{self, OperatorCommand, Rights};
use crate::sign_in::SignInSetting;
use crate::user::deletion::{self, DeletionCommand};
use crate::{AccountId, Action, Read, UserId};

/// The command of the line, if it is about operators or deletions.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let command = match words.verb() {
        "set-operator" => {
            let rights = Rights::ALL.into_iter().find(|rights| rights.text() == words.at(2));
            OperatorCommand::Set { user: labels.user(words.at(1)), rights: rights.expect("read or operate") }
        }
        "remove-operator" => OperatorCommand::Remove { user: labels.user(words.at(1)) },
        "users-leave" => {
            return Some(Action::ChangeSignIn(vec![SignInSetting::UsersLeave(words.at(1) == "yes")]));
        }
        "schedule-delete" | "cancel-delete" | "finish-delete" => {
            let user = labels.user(words.at(1));
            let command = match words.verb() {
                "schedule-delete" => DeletionCommand::Schedule { user },
                "cancel-delete" => DeletionCommand::Cancel { user },
                _ => DeletionCommand::Finish { user },
            };
            return Some(Action::Console(ConsoleCommand::Deletions(command)));
        }
        _ => return None,
    };
    Some(Action::Console(ConsoleCommand::Operators(command)))
}

/// The reply to a query, if it is about operators or deletions.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    match words.verb() {
        "operators" => {
            let found = operator::list(rows).unwrap();
            let named =
                |(id, rights): &(UserId, Rights)| format!("{}={}", labels.name(*id.uuid()), rights.text());
            Some(listed(found.iter().map(named)))
        }
        "deletion" => {
            let found = deletion::find(rows, account, labels.user(words.at(1))).unwrap();
            Some(match found.map(|deletion| deletion.by) {
                Some(Some(principal)) => format!("by {}", labels.principal_name(&principal)),
                Some(None) => "by the system".to_owned(),
                None => "none".to_owned(),
            })
        }
        _ => None,
    }
}
