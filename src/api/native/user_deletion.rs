//! Deletions of users that can be undone for 7 days, as in the console.

use super::factors::named;
use super::users::{UserView, changed};
use super::{Operation, route};
use crate::app::console::bulk::{restoring, revision_for_restoring};
use crate::domain::console::ConsoleCommand;
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{Action, Expectation, Reply, Resource};
use crate::handler::Tagged;
use crate::http::problem::Problem;
use crate::signed::{WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(PUT "/v1/accounts/{account}/users/{user}/deletion" => schedule, user)
            .write("scheduleUserDeletion", "Disables a user now, and deletes the user after 7 days")
            .about(
                "The user's sessions end at once. Until `deletion_due_at`, the user keeps the username, the email \
                 address, roles and groups, and can be restored. This is not possible for the root user.",
            )
            .guarded()
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}/deletion" => restore, user)
            .write("restoreUser", "Restores a user whose deletion is scheduled")
            .about("A user who was disabled before the deletion stays disabled, or pending approval. Without a scheduled deletion, the status is 404.")
            .guarded()
            .refuses(&[409]),
    ]
}

async fn schedule(by: Writer<WriteUsers>, text: &str) -> Result<Tagged<UserView>, Problem> {
    let user = named(&by, text).await?;

    let action = Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user }));
    let done = by.execute_on(Resource::User(user), action).await?;
    changed(&by, user, &done)
}

async fn restore(by: Writer<WriteUsers>, text: &str) -> Result<Tagged<UserView>, Problem> {
    let user = named(&by, text).await?;
    let rows = by.read_rows().await?;
    let not_scheduled = || Problem::not_found("The user is not scheduled for deletion.");
    deletion::find(&rows, by.account(), user)?.ok_or_else(not_scheduled)?;

    let action = restoring(&rows, by.account(), user)?;
    let mut command = by.build_command(Some(Resource::User(user)), action)?;
    if let Some(revision) = revision_for_restoring(&rows, by.account(), user)? {
        command.expect.push(Expectation { resource: Resource::User(user), revision });
    }

    let done = by.app.execute(&command, &by.request).await?;
    if done.reply == Reply::Changed(false) {
        return Err(not_scheduled());
    }
    changed(&by, user, &done)
}
