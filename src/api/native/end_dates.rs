//! End dates of users and of group memberships.

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::groups::{change_members, resolve_for_writing};
use super::memberships::Changed;
use super::transactions::named;
use super::{Operation, route};
use crate::app::App;
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::group::GroupCommand;
use crate::domain::{AccountId, Action, GroupId, Principal, Rejection, Timestamp};
use crate::fields::Rfc3339;
use crate::handler::{Json, Shown};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::signed::{WriteGroups, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let member = json!({"member": "users/me", "expires_at": "2099-03-31T17:00:00Z"});
    vec![
        route!(POST "/v1/accounts/{account}/groups/{group}/members" => add_member, group)
            .write("addGroupMember", "Adds a member to a group, or changes its end date")
            .about(
                "An earlier date requires the right to remove the member; a later one, or none, the right to add it. Nobody \
                 can extend their own membership. A group that a directory manages or an identity provider maps has no end \
                 dates: `managed_elsewhere`.",
            )
            .example(member)
            .refuses(&[409]),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewGroupMember {
    /// `users/{user}` or `service-accounts/{service}`.
    member: String,
    /// When the membership ends: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC. `null` removes
    /// the date. If it is absent, a member keeps its date.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    expires_at: Patch<String>,
}

async fn add_member(
    by: Writer<WriteGroups>,
    group: &str,
    body: Json<'_, NewGroupMember>,
) -> Result<Shown<Changed>, Problem> {
    let body = body.parse()?;
    let change = parse_change(&by.app, &body.expires_at)?;

    let group = resolve_for_writing(&by, group).await?;
    let member = named(&by.read_rows().await?, &by.caller, &body.member)?;

    let action = match change {
        Some(expires_at) => Action::EndDate(EndDateCommand::AddMember { group, member, expires_at }),
        None => Action::Group(GroupCommand::AddMember { group, member }),
    };
    change_members(&by, action).await
}

/// The time to store for `expires_at`.
pub(super) fn parse(app: &App, text: &str) -> Result<Timestamp, Problem> {
    parse_field(app, "expires_at", text)
}

pub(super) fn parse_field(app: &App, field: &'static str, text: &str) -> Result<Timestamp, Problem> {
    let date = crate::date::parse_end(text, &|_| 0).map_err(|error| {
        Problem::bad_request("invalid_value", format!("{field}: {error}")).with("field", field)
    })?;
    Ok(app.time_of(&app.cluster.view(), Timestamp(date)))
}

/// `None` keeps the date, and `Some(None)` removes it.
#[expect(clippy::option_option, reason = "the inner one is the value of the command")]
pub(super) fn parse_change(app: &App, patch: &Patch<String>) -> Result<Option<Option<Timestamp>>, Problem> {
    Ok(patch.as_deref().try_map(|text| parse(app, text).map(Some))?.or(None))
}

/// A stored date as responses show it.
pub(super) fn show(app: &App, rows: &View, stored: Option<Timestamp>) -> Option<Rfc3339> {
    stored.map(|end| Rfc3339::from(app.date_of(rows, end)))
}

/// The same for the date of a direct membership.
pub(super) fn show_member(
    app: &App,
    rows: &View,
    account: AccountId,
    group: GroupId,
    member: &Principal,
) -> Result<Option<Rfc3339>, Rejection> {
    Ok(show(app, rows, end_date::of_member(rows, account, group, member)?))
}
