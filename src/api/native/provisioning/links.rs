//! The users and groups of a provisioned application.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::readable_rows;
use crate::app::permit::ReadClients;
use crate::app::provisioning::listing::{
    LinkState, ProvisionedGroup, ProvisionedUser, list_provisioned_groups,
};
use crate::domain::provisioning::{Hold, HoldReason, ProvisioningCommand};
use crate::domain::{Action, GroupId, UserId};
use crate::fields::{PageSizeText, Rfc3339, UuidText};
use crate::handler::{Json, Listed, NoContent, Query};
use crate::http::problem::Problem;
use crate::native::clients::client_id;
use crate::native::{Api, Operation, find_user, route};
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteClients, Writer};

const HIDDEN_MEMBERS: &str = "Removals are unverified if the application hides the members.";

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/provisioning/users" => list_users, client)
            .read("listProvisionedUsers", "Lists the users of a provisioned application")
            .about("Those whom it should have, and those who were ever sent. The caller also needs `iam:users:read`."),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/provisioning/users/{user}" => forget_user, client, user)
            .write("forgetProvisionedUser", "Forgets the link of a user to an account in the application")
            .about(
                "Nothing is sent, and the account there is no longer changed or deactivated. A user who has access is \
                 searched and linked again. Name a deleted user by ID.",
            ),
        route!(POST "/v1/accounts/{account}/clients/{client}/provisioning/users/{user}/confirm" => confirm_link, client, user)
            .write("confirmProvisionedUser", "Confirms the held account of a user")
            .about("The account is then linked, and activated or deactivated as the user's access requires.")
            .example(json!({"remote_id": "U024BE7LH"})),
        route!(GET "/v1/accounts/{account}/clients/{client}/provisioning/groups" => list_groups, client)
            .read("listProvisionedGroups", "Lists the groups of a provisioned application")
            .about("The caller also needs `iam:users:read`."),
    ]
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct UserQuery {
    /// Only users in this state: `active`, `deactivated`, `pending`, `failed`, `held` or `unverified`.
    #[param(pattern = "^(active|deactivated|pending|failed|held|unverified)$")]
    state: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

/// A user in a provisioned application.
#[derive(Serialize, ToSchema)]
#[schema(as = ProvisionedUser)]
struct UserView {
    /// The user's ID.
    id: UuidText,
    /// The username, else the email address. A deleted user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login: Option<String>,
    /// The `userName` that was sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_name: Option<String>,
    /// The user's ID in the application.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    remote_id: Option<String>,
    /// `active`, `deactivated`, `pending` (something must still be sent), `failed` (it is retried hourly), `held`, or
    /// `unverified` (nothing shows that an account was deactivated).
    state: &'static str,
    /// The account that waits for confirmation.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    hold: Option<HoldView>,
    /// Whether the user should be active in the application.
    has_access: bool,
    /// Since when the user's deactivation has been waiting (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    deactivation_waiting_since: Option<Rfc3339>,
    /// Why the last attempt failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// When it failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error_at: Option<Rfc3339>,
}

/// An account that is left alone until an administrator confirms it.
#[derive(Serialize, ToSchema)]
#[schema(as = ProvisioningHold)]
struct HoldView {
    /// `match` (it may be somebody else's), `reactivation` (a restore may have brought a leaver back), `unchecked_creation`
    /// (a creation may overwrite an account), or `restored_creation` (it may reactivate a hidden one).
    reason: &'static str,
    /// The account's ID in the application. For a creation, a text that begins with `new:`.
    remote_id: String,
    /// Since when it has been waiting (RFC 3339).
    since: Rfc3339,
}

/// The account to confirm.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct LinkConfirmation {
    /// `remote_id` of the user's `hold`.
    remote_id: String,
}

/// A group in a provisioned application.
#[derive(Serialize, ToSchema)]
#[schema(as = ProvisionedGroup)]
struct GroupView {
    /// The group's ID.
    id: UuidText,
    /// Its name. For a deleted group, the name that was sent last.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The group's ID in the application.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    remote_id: Option<String>,
    /// `active`, `pending` or `failed`. Changes of members count in the state of each user.
    state: &'static str,
    /// A sentence for people, if removals from this group may be unverified.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    warning: Option<String>,
    /// Why the last attempt failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// When it failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error_at: Option<Rfc3339>,
}

impl From<ProvisionedUser> for UserView {
    fn from(user: ProvisionedUser) -> Self {
        Self {
            id: UuidText::new(user.id),
            login: user.login,
            user_name: user.user_name,
            remote_id: user.remote_id,
            state: user.state.name(),
            hold: user.hold.map(HoldView::from),
            has_access: user.is_wanted,
            deactivation_waiting_since: user.waiting_since.map(Rfc3339::from),
            error_at: user.error.as_ref().map(|error| Rfc3339::from(error.at)),
            error: user.error.map(|error| error.detail.into()),
        }
    }
}

impl From<Hold> for HoldView {
    fn from(hold: Hold) -> Self {
        let reason = match hold.reason {
            HoldReason::Match => "match",
            HoldReason::Reactivation => "reactivation",
            HoldReason::UncheckedCreation => "unchecked_creation",
            HoldReason::RestoredCreation => "restored_creation",
        };
        Self { reason, remote_id: hold.remote_id, since: Rfc3339::from(hold.since) }
    }
}

impl From<ProvisionedGroup> for GroupView {
    fn from(group: ProvisionedGroup) -> Self {
        Self {
            id: UuidText::new(group.id),
            name: group.name.map(String::from),
            remote_id: group.remote_id,
            state: group.state.name(),
            warning: group.may_hide_members.then(|| HIDDEN_MEMBERS.to_owned()),
            error_at: group.error.as_ref().map(|error| Rfc3339::from(error.at)),
            error: group.error.map(|error| error.detail.into()),
        }
    }
}

async fn list_users(
    by: Reader<ReadClients>,
    api: &Api,
    client: &str,
    query: Query<'_, UserQuery>,
) -> Result<Listed<UserView>, Problem> {
    let rows = readable_rows(&by)?;
    let UserQuery { state, limit, cursor } = query.parse()?;
    let state = state.as_deref().map(LinkState::parse).transpose()?;
    let query = PageQuery { limit, cursor };
    let limit = query.limit()?;
    let range = (query.after()?, limit + 1);
    let client = client_id(client)?;

    // No time limit: clients may take a short page for the last one.
    let found = api
        .app
        .list_provisioned_users(rows, by.permit.account(), &client, state, range, Duration::MAX)
        .await?;
    let page = Page::new(found.users, limit, |user| user.id.to_string(), UserView::from);
    Ok(Listed::new(rows.revision(), &page))
}

async fn list_groups(
    by: Reader<ReadClients>,
    client: &str,
    query: Query<'_, PageQuery>,
) -> Result<Listed<GroupView>, Problem> {
    let rows = readable_rows(&by)?;
    let query = query.parse()?;
    let limit = query.limit()?;
    let after: Option<GroupId> = query.after()?;

    let mut groups = list_provisioned_groups(rows, by.permit.account(), &client_id(client)?)?;
    groups.retain(|group| Some(group.id) > after);
    let page = Page::new(groups, limit, |group| group.id.to_string(), GroupView::from);
    Ok(Listed::new(rows.revision(), &page))
}

async fn forget_user(by: Writer<WriteClients>, client: &str, user: &str) -> Result<NoContent, Problem> {
    let client = client_id(client)?;
    let rows = by.read_rows().await?;
    // A link outlives its user.
    let user = user.parse::<UserId>().or_else(|_| find_user(&rows, &by.caller, user))?;

    let action = Action::Provisioning(ProvisioningCommand::ForgetUser { client, user });
    let done = by.execute(action).await?;
    Ok(NoContent(done.revision))
}

async fn confirm_link(
    by: Writer<WriteClients>,
    client: &str,
    user: &str,
    body: Json<'_, LinkConfirmation>,
) -> Result<NoContent, Problem> {
    let LinkConfirmation { remote_id } = body.parse()?;
    let client = client_id(client)?;
    let rows = by.read_rows().await?;
    let user = user.parse::<UserId>().or_else(|_| find_user(&rows, &by.caller, user))?;

    let action = Action::Provisioning(ProvisioningCommand::ConfirmLink { client, user, remote_id });
    let done = by.execute(action).await?;
    Ok(NoContent(done.revision))
}
