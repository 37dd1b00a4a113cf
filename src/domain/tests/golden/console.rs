//! Samples of the console commands.

use super::samples::{at, email, name, user};
use super::webhooks;
use crate::console::ConsoleCommand;
use crate::operator::{OperatorCommand, Rights};
use crate::user::deleted_logins::{DeletedLogin, Keeping};
use crate::user::deletion::{Deletion, DeletionCommand};
use crate::{Action, Principal};

pub(super) fn commands() -> Vec<ConsoleCommand> {
    vec![
        ConsoleCommand::Operators(operator_commands().remove(0)),
        ConsoleCommand::Webhooks(webhooks::commands().remove(0)),
        ConsoleCommand::Deletions(deletion_commands().remove(0)),
    ]
}

/// All console commands.
pub(super) fn actions() -> Vec<Action> {
    let operators = operator_commands().into_iter().map(ConsoleCommand::Operators);
    let webhooks = webhooks::commands().into_iter().map(ConsoleCommand::Webhooks);
    let deletions = deletion_commands().into_iter().map(ConsoleCommand::Deletions);
    operators.chain(webhooks).chain(deletions).map(Action::Console).collect()
}

pub(super) fn operator_commands() -> Vec<OperatorCommand> {
    let user = user();
    vec![OperatorCommand::Set { user, rights: Rights::Operate }, OperatorCommand::Remove { user }]
}

pub(super) fn deletion_commands() -> Vec<DeletionCommand> {
    let user = user();
    vec![
        DeletionCommand::Schedule { user },
        DeletionCommand::Finish { user },
        DeletionCommand::KeepLogins(true),
        DeletionCommand::EraseLogins { users: vec![user] },
        DeletionCommand::Cancel { user },
    ]
}

pub(super) fn stored_deletion() -> Deletion {
    Deletion { due: at(), by: Some(Principal::User(user())) }
}

pub(super) fn deleted_login() -> DeletedLogin {
    DeletedLogin { user: user(), name: Some(name()), email: Some(email()), deleted_at: at() }
}

pub(super) fn keeping() -> Keeping {
    Keeping { since: Some(at()) }
}
