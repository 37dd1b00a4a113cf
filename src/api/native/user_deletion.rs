//! Deletions of users that can be undone for 7 days, as in the console.

use super::factors::named;
use super::users::{UserView, changed};
use super::{Answer, Api, Call, Operation, route};
use crate::app::console::bulk::{restoring, revision_for_restoring};
use crate::domain::console::ConsoleCommand;
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{Action, Expectation, Reply, Resource};
use crate::http::problem::Problem;
use crate::signed::{WriteUsers, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(PUT "/v1/accounts/{account}/users/{user}/deletion", Writer<WriteUsers> => schedule, user)
            .write("scheduleUserDeletion", "Disables a user now, and deletes the user after 7 days")
            .about(
                "The user's sessions end at once. Until `deletion_due_at`, the user keeps the username, the email \
                 address, roles and groups, and can be restored. This is not possible for the root user.",
            )
            .guarded()
            .gives_tagged::<UserView>()
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}/deletion", Writer<WriteUsers> => restore, user)
            .write("restoreUser", "Restores a user whose deletion is scheduled")
            .about("A user who was disabled before the deletion stays disabled, or pending approval. Without a scheduled deletion, the status is 404.")
            .guarded()
            .gives_tagged::<UserView>()
            .refuses(&[409]),
    ]
}

async fn schedule(api: &Api, call: &Call, by: &Writer<WriteUsers>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let user = named(api, call, caller, text).await?;

    let action = Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user }));
    let command = signed_command(call, caller, request, Some(Resource::User(user)), action)?;
    changed(api, caller, user, &api.app.execute(&command, request).await?)
}

async fn restore(api: &Api, call: &Call, by: &Writer<WriteUsers>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let user = named(api, call, caller, text).await?;
    let rows = api.app.rows_for(request).await?;
    let not_scheduled = || Problem::not_found("The user is not scheduled for deletion.");
    deletion::find(&rows, caller.account(), user)?.ok_or_else(not_scheduled)?;

    let action = restoring(&rows, caller.account(), user)?;
    let mut command = signed_command(call, caller, request, Some(Resource::User(user)), action)?;
    if let Some(revision) = revision_for_restoring(&rows, caller.account(), user)? {
        command.expect.push(Expectation { resource: Resource::User(user), revision });
    }

    let done = api.app.execute(&command, request).await?;
    if done.reply == Reply::Changed(false) {
        return Err(not_scheduled());
    }
    changed(api, caller, user, &done)
}
