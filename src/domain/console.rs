//! The variant of [`Action`](crate::Action) under which the log stores commands about operators, webhooks and deletions.

use serde::{Deserialize, Serialize};

use crate::authority::Me;
use crate::operator::OperatorCommand;
use crate::user::deletion::DeletionCommand;
use crate::webhook::WebhookCommand;
use crate::{Context, Rejection, Reply};

// Released paths.
pub use crate::user::deletion as deletions;
pub use crate::{leader_work as work, operator as operators, webhook as webhooks};

/// Add new variants only at the end: the log stores variants by index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConsoleCommand {
    /// Changes which users may operate the cluster.
    Operators(OperatorCommand),
    Webhooks(WebhookCommand),
    /// Schedules and finishes the deletion of users.
    Deletions(DeletionCommand),
}

impl ConsoleCommand {
    /// The feature level that all nodes must support before the command is applied.
    pub(super) fn level(&self) -> u32 {
        match self {
            Self::Operators(command) => command.level(),
            Self::Webhooks(command) => command.level(),
            Self::Deletions(command) => command.level(),
        }
    }

    /// Whether only the system may run the command, and no signed-in caller.
    pub(super) fn is_for_system(&self) -> bool {
        match self {
            Self::Operators(_) => false,
            Self::Webhooks(command) => command.is_for_system(),
            Self::Deletions(command) => command.is_for_system(),
        }
    }

    /// Whether the command leaves no audit record.
    pub(super) fn is_silent(&self) -> bool {
        match self {
            Self::Operators(_) | Self::Deletions(_) => false,
            Self::Webhooks(command) => command.is_silent(),
        }
    }

    /// Whether callers with a second factor must have verified it in the last few minutes.
    pub(super) fn is_sensitive(&self) -> bool {
        match self {
            Self::Operators(command) => command.is_sensitive(),
            Self::Webhooks(command) => command.is_sensitive(),
            Self::Deletions(command) => command.is_sensitive(),
        }
    }

    /// Whether a signed-in caller may run the command.
    pub(super) fn may(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Operators(command) => command.may(me),
            Self::Webhooks(command) => command.may(me),
            Self::Deletions(command) => command.may(me),
        }
    }

    pub(super) fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Operators(command) => command.apply(context),
            Self::Webhooks(command) => command.apply(context),
            Self::Deletions(command) => command.apply(context),
        }
    }

    /// The name of the command in the audit log, and its target.
    pub(super) fn audit(&self) -> (&'static str, String) {
        match self {
            Self::Operators(command) => command.audit(),
            Self::Webhooks(command) => command.audit(),
            Self::Deletions(command) => command.audit(),
        }
    }
}
