//! Who has an application, a group or a role, and what one user has: as JSON pages, or as one CSV file.

mod administrators;
mod views;

use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use super::clients::resolve_client;
use super::export::begin_long_read;
use super::users::list::{StatusFilter, parse_filter};
use super::{Answer, Api, Call, Operation, csv_file, find_user, references, resolve_group, route};
use crate::app::effective_access::{AccessReader, Report, parse_unused_days};
use crate::app::permit::{ReadClients, ReadGroups, ReadRoles, ReadUsers};
use crate::app::user_list::{AttributeColumns, AttributeFilter, Wanted};
use crate::body::BodyLimit;
use crate::call::bad_id;
use crate::domain::effective::{Audience, Entitlement};
use crate::domain::{Rejection, RoleName};
use crate::fields::PageSizeText;
use crate::handler::{JsonOrCsv, Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{self, Page, PageQuery};
use crate::signed::{Reader, Signed};
use views::{ListedUserView, UserAccessView};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/users" => list_of_client, client)
            .body_limit(BodyLimit::WITH_METADATA)
            .read("listClientUsers", "Lists the users who may use an application, and why")
            .about(
                "These are the users whom its access rule allows, also while they or the application are disabled. A \
                 machine-to-machine client has none. It also requires `iam:users:read`.",
            ),
        route!(GET "/v1/accounts/{account}/groups/{group}/users" => list_of_group, group)
            .read("listGroupUsers", "Lists the users of a group and of the groups in it")
            .about("It also requires `iam:users:read`."),
        route!(GET "/v1/accounts/{account}/roles/{role}/users" => list_of_role, role)
            .read("listRoleUsers", "Lists the users who have a role, directly or through a group")
            .about("For roles on a type or a resource, see `GET /bindings`. It also requires `iam:users:read`."),
        route!(GET "/v1/accounts/{account}/administrators" => list_administrators)
            .read("listAdministrators", "Lists the users with administrative rights")
            .about(
                "These are the root user, the cluster's operators, and all users with a role that has an administrative \
                 permission or manages roles or groups. It also requires `iam:users:read`. `machines=true` adds \
                 the service accounts with such a role, and the SCIM clients.",
            ),
        route!(GET "/v1/accounts/{account}/users/{user}/access" => show_user_access, user)
            .read("getUserAccess", "Shows a user's applications, groups and roles, and why the user has them")
            .about(
                "It has only the groups and roles that the caller may read. Without `iam:clients:read`, applications have \
                 only their names and paths.",
            ),
    ]
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct UsersQuery {
    /// Only users who have all these words in their username, email address, first or last name, ignoring case and accents. At
    /// most 200 characters.
    search: Option<String>,
    /// `true`: only users who can sign in without MFA. Their `mfa` is `none` or `optional`.
    without_mfa: Option<bool>,
    /// Only users with this status. `active` includes `locked`. `waiting` users have registered and wait for approval.
    #[param(inline)]
    status: Option<StatusFilter>,
    /// Only users who have this role on `*`, directly or through a group.
    role: Option<String>,
    /// `NAME=VALUE`: only users whose attribute is this value, or a list with it, ignoring case. `NAME` alone matches any value.
    attribute: Option<String>,
    /// With `format=csv`: up to 20 names of attributes, separated by commas. Each becomes a column `attributes.NAME`.
    attribute_columns: Option<String>,
    /// For an application: only users without a known sign-in to it in so many days.
    #[param(value_type = Option<u32>)]
    unused_days: Option<String>,
    /// `csv` streams the whole list as a file with one row for each path, and is audited as `access.export`. If that fails, the
    /// connection breaks before the end of the body.
    #[param(inline)]
    format: Option<Format>,
    /// The page size: 1 to 200, by default 50. Users are ordered by ID. With a filter, a page scans a limited number of users: it
    /// can be short or empty and still have a `next`.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
    /// For administrators, without a filter: `true` also lists service accounts and SCIM clients. That requires
    /// `iam:service-accounts:read` and `iam:settings:read`, and adds the column `principal_type` to a CSV file.
    machines: Option<bool>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct FormatQuery {
    /// `csv` gives a file with one row for each path, and is audited as `access.export`.
    #[param(inline)]
    format: Option<Format>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Format {
    Json,
    Csv,
}

/// Audits the export of a report, and responds with its CSV file.
pub fn download(api: &Api, call: &Call, reader: AccessReader, report: Report) -> Answer {
    let name = report.file_name();
    let reading = begin_long_read(&api.app, reader.caller())?;
    let file = api.app.export_access(reader, report, reading, call.origin())?;
    csv_file::reply(&name, file)
}

async fn list_of_client(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
    query: Query<'_, UsersQuery>,
) -> Result<JsonOrCsv<Listed<ListedUserView>>, Problem> {
    let id = resolve_client(&api.app, by.permit.rows(), by.permit.account(), client)?;
    let audience = Audience::Of(Entitlement::Application(id));
    list_users(api, call, &by.signed, query, audience).await
}

async fn list_of_group(
    by: Reader<ReadGroups>,
    api: &Api,
    call: &Call,
    group: &str,
    query: Query<'_, UsersQuery>,
) -> Result<JsonOrCsv<Listed<ListedUserView>>, Problem> {
    let group = resolve_group(by.permit.rows(), by.permit.account(), group)?.ok_or_else(bad_id)?;
    list_users(api, call, &by.signed, query, Audience::Of(Entitlement::Group(group))).await
}

async fn list_of_role(
    by: Reader<ReadRoles>,
    api: &Api,
    call: &Call,
    role: &str,
    query: Query<'_, UsersQuery>,
) -> Result<JsonOrCsv<Listed<ListedUserView>>, Problem> {
    let role = RoleName::parse(role).map_err(|_| bad_id())?;
    list_users(api, call, &by.signed, query, Audience::Of(Entitlement::Role(role))).await
}

async fn list_administrators(
    by: Reader<ReadRoles>,
    api: &Api,
    call: &Call,
    query: Query<'_, UsersQuery>,
) -> Result<JsonOrCsv<Listed<ListedUserView>>, Problem> {
    list_users(api, call, &by.signed, query, Audience::Administrators).await
}

async fn list_users(
    api: &Api,
    call: &Call,
    signed: &Signed,
    query: Query<'_, UsersQuery>,
    audience: Audience,
) -> Result<JsonOrCsv<Listed<ListedUserView>>, Problem> {
    let reader = AccessReader::new(&api.app, &signed.caller, &signed.now, &signed.rows)?;
    let UsersQuery {
        search,
        without_mfa,
        status,
        role,
        attribute,
        attribute_columns,
        unused_days,
        format,
        limit,
        cursor,
        machines,
    } = query.parse()?;
    let filter = Wanted {
        lacks_mfa: without_mfa == Some(true),
        role: role.map(|text| references::role(&text, "role")).transpose()?,
        is_effective: true,
        attribute: attribute.as_deref().map(AttributeFilter::parse),
        unused_in: unused_days.map(|days| parse_unused_days(&audience, &days)).transpose()?,
        ..parse_filter(search.as_deref(), None, status)?
    };

    let has_machines = machines == Some(true);
    if has_machines && (audience != Audience::Administrators || !filter.is_empty()) {
        return Err(
            Rejection::invalid("machines", "applies only to the administrators, without a filter").into()
        );
    }

    if format == Some(Format::Csv) {
        csv_file::reject_paging(limit.as_deref(), cursor.as_deref())?;
        let columns = AttributeColumns::parse(attribute_columns.as_deref())?;
        let report = if has_machines {
            Report::Administrators(columns)
        } else {
            Report::Users { audience, filter: Box::new(filter), columns }
        };
        return download(api, call, reader, report).map(JsonOrCsv::Csv);
    }

    let query = PageQuery { limit, cursor };
    if has_machines {
        let page = administrators::read_page(&reader, query.after()?, query.limit()?).await?;
        return Ok(JsonOrCsv::Json(Listed::new(signed.rows.revision(), &page)));
    }

    let page = reader.list_users(&audience, &filter, query.after()?, query.limit()?).await?;
    let items: Vec<_> = page.users.into_iter().map(ListedUserView::from).collect();
    let page = Page { items, next: page.next.map(reply::cursor) };
    Ok(JsonOrCsv::Json(Listed::new(signed.rows.revision(), &page)))
}

async fn show_user_access(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    user: &str,
    query: Query<'_, FormatQuery>,
) -> Result<JsonOrCsv<Shown<UserAccessView>>, Problem> {
    let Signed { caller, now, rows } = &by.signed;
    let reader = AccessReader::new(&api.app, caller, now, rows)?;
    let FormatQuery { format } = query.parse()?;
    let user = find_user(rows, caller, user)?;

    if format == Some(Format::Csv) {
        return download(api, call, reader, Report::User(user)).map(JsonOrCsv::Csv);
    }
    let access = reader.access_of(user).await?;
    Ok(JsonOrCsv::Json(Shown::new(rows.revision(), &UserAccessView::from(access))))
}
