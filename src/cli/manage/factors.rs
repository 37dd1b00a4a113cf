//! `conclave user factors` and `conclave user remove-factor`.

use clap::Args;
use conclave_client::native::Request;
use hyper::Method;
use uuid::Uuid;

use super::connection::{Connection, get, items};
use super::end_dates::local_time;
use super::print::{Columns, Listing, text};
use super::users::ConfirmedUser;
use crate::Failure;

#[derive(Debug, Args)]
pub(crate) struct RemoveFactorArgs {
    #[command(flatten)]
    user: ConfirmedUser,
    /// ID of the factor, from `conclave user factors`.
    factor: Uuid,
    /// Leave the user signed in, also on a lost device. Without this flag, `iam:sessions:end` is required too.
    #[arg(long)]
    keep_sessions: bool,
}

const COLUMNS: Columns = &[
    ("ID", |factor| text(factor, "id")),
    ("KIND", |factor| text(factor, "kind")),
    ("NAME", |factor| text(factor, "label")),
    ("LAST USED", |factor| local_time(factor, "used_at")),
];

pub(super) async fn list(api: &mut Connection, user: &str) -> Result<(), Failure> {
    api.peek("user", user).await?;
    let page = api.send(get(&["users", user, "factors"])).await?;

    let mut listing = Listing::new(COLUMNS, api.prints_json);
    listing.add(items(&page))?;
    listing.finish()
}

pub(super) async fn remove(api: &mut Connection, args: RemoveFactorArgs) -> Result<(), Failure> {
    let RemoveFactorArgs { user, factor, keep_sessions } = args;
    let (question, outcome) = if keep_sessions {
        ("Remove this MFA factor of", "who stays signed in")
    } else {
        ("Remove this MFA factor and revoke the sessions of", "and revoked their sessions")
    };
    let id = user.confirmed_id(api, question, &format!("{question} the root user")).await?;

    let request = Request::new(Method::DELETE, &["users", &id, "factors", &factor.to_string()])
        .query("sign_out", (!keep_sessions).then_some(true));
    api.change(request, &format!("Removed the MFA factor of {}, {outcome}", user.user)).await
}
