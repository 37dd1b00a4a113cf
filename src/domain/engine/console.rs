//! The variant of [`Action`](crate::Action) under which the log stores commands about operators, webhooks and deletions.

use serde::{Deserialize, Serialize};

use crate::operator::OperatorCommand;
use crate::user::deletion::DeletionCommand;
use crate::webhook::WebhookCommand;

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
