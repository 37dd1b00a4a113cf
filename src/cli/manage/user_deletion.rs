//! `conclave user delete` and `conclave user restore`.

use conclave_client::native::Request;
use hyper::Method;

use super::connection::Connection;
use super::print::text;
use super::users::ConfirmedUser;
use crate::Failure;

pub(super) async fn delete_permanently(api: &mut Connection, args: &ConfirmedUser) -> Result<(), Failure> {
    let for_root = "Close the whole account by deleting the root user";
    let id = args.confirmed_id(api, "Permanently delete the user", for_root).await?;

    let request = Request::new(Method::DELETE, &["users", &id]);
    api.change(request, &format!("Deleted the user {} permanently", args.user)).await
}

/// This can be undone, so it asks no question.
pub(super) async fn schedule(api: &mut Connection, user: &str) -> Result<(), Failure> {
    api.peek("user", user).await?;
    let leaver = api.send(Request::new(Method::PUT, &["users", user, "deletion"])).await?;

    let due = text(&leaver, "deletion_due_at");
    api.report(&leaver, &format!("Deleted the user {user}. Until {due}, `conclave user restore` undoes this"))
}

pub(super) async fn restore(api: &mut Connection, user: &str) -> Result<(), Failure> {
    api.peek("user", user).await?;
    let restored = api.send(Request::new(Method::DELETE, &["users", user, "deletion"])).await?;

    let remark = if text(&restored, "status") == "disabled" { ", who is still disabled" } else { "" };
    api.report(&restored, &format!("Restored the user {user}{remark}"))
}
