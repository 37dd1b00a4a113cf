//! The commands that show effective access: `app users`, `group users`, `role users`, `user administrators` and `user access`.

use clap::builder::{NonEmptyStringValueParser, PossibleValue};
use clap::{Args, ValueEnum};
use conclave_client::native::Request;
use serde_json::{Value, json};

use super::connection::{Connection, Limit, get, items};
use super::end_dates::with_expiry;
use super::print::{self, Columns, Listing, list, text};
use super::users;
use crate::terminal::note;
use crate::{BadInput, Failure};

// The filters of all lists of users. The API ignores an empty one, and a script with an unset variable must not get all users.
#[derive(Debug, Args)]
pub(crate) struct Filter {
    /// Only users with this text in a name or in the email address.
    #[arg(short = 'S', long, value_name = "TEXT", value_parser = NonEmptyStringValueParser::new())]
    search: Option<String>,
    /// Only users whose attribute has this value, ignoring case. A name alone matches any value.
    #[arg(long, value_name = "NAME=VALUE", value_parser = NonEmptyStringValueParser::new())]
    attribute: Option<String>,
    /// Only users without MFA. Lists with the column MFA include those for whom it is optional.
    #[arg(long, alias = "no-mfa")]
    without_mfa: bool,
    /// Only users with this status. `active` includes `locked`, and `deleted` users can still be restored.
    #[arg(long)]
    status: Option<Status>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Status {
    Active,
    Locked,
    Disabled,
    Waiting,
    Deleted,
}

#[derive(Debug, Args)]
pub(crate) struct UsersArgs {
    #[command(flatten)]
    filter: Filter,
    /// Only users who have this role, directly or through a group.
    #[arg(long = "role", value_name = "ROLE", value_parser = NonEmptyStringValueParser::new())]
    with_role: Option<String>,
    /// Print all users as CSV for a spreadsheet, with one row for each path.
    #[arg(long, conflicts_with = "limit")]
    csv: bool,
    /// Attributes to add to the CSV file as columns, separated by commas.
    #[arg(long, value_name = "NAMES", requires = "csv")]
    attribute_columns: Option<String>,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
pub(crate) struct AdministratorsArgs {
    #[command(flatten)]
    users: UsersArgs,
    /// Also list service accounts and SCIM clients.
    #[arg(long, conflicts_with_all = ["search", "attribute", "without_mfa", "status", "with_role"])]
    machines: bool,
}

#[derive(Debug, Args)]
pub(crate) struct UserAccessArgs {
    /// Username, email address or ID.
    user: String,
    /// Print CSV for a spreadsheet, with one row for each path.
    #[arg(long)]
    csv: bool,
}

pub(super) const HELP: &str = "\
Each row is one path: the groups and roles that lead from the user to the access. GRANTED BY says who granted each step of
the path, and when. If that is the same for all steps, it says so once. A path with `(eligible)` gives nothing until the user
activates that group.";

const APPLICATION_USER_COLUMNS: Columns = &[
    ("USER", |row| text(row, "user")),
    ("STATUS", |row| text(row, "status")),
    ("MFA", |row| text(row, "mfa")),
    ("LAST SIGN-IN", |row| text(row, "last_sign_in")),
    ("PATH", |row| text(row, "path")),
    ("GRANTED BY", |row| text(row, "granted_by")),
    ("LAST USED HERE", |row| text(row, "last_used")),
];
const USER_COLUMNS: Columns = APPLICATION_USER_COLUMNS.split_at(APPLICATION_USER_COLUMNS.len() - 1).0;

const ACCESS_COLUMNS: Columns = &[
    ("TYPE", |row| text(row, "type")),
    ("NAME", |row| text(row, "name")),
    ("PATH", |row| text(row, "path")),
    ("GRANTED BY", |row| text(row, "granted_by")),
];

impl Filter {
    /// For the list of all users, which finds only those without any factor.
    pub(super) fn apply_to_users(self, request: Request) -> Request {
        let second_factor = self.without_mfa.then_some("none");
        self.apply_common(request).query("second_factor", second_factor)
    }

    fn apply_to_audience(self, request: Request) -> Request {
        let without_mfa = self.without_mfa.then_some(true);
        self.apply_common(request).query("without_mfa", without_mfa)
    }

    fn apply_common(self, request: Request) -> Request {
        let status = self.status.and_then(|status| status.to_possible_value());
        request
            .query("search", self.search)
            .query("attribute", self.attribute)
            .query("status", status.as_ref().map(PossibleValue::get_name))
    }
}

/// Prints the users of the list at `path`, ordered by name.
pub(super) async fn list_users(api: &mut Connection, path: &[&str], args: UsersArgs) -> Result<(), Failure> {
    print_users(api, get(path), args, USER_COLUMNS).await
}

pub(super) async fn list_administrators(
    api: &mut Connection,
    args: AdministratorsArgs,
) -> Result<(), Failure> {
    let request = get(&["administrators"]).query("machines", args.machines.then_some(true));
    print_users(api, request, args.users, USER_COLUMNS).await
}

pub(super) async fn list_application_users(
    api: &mut Connection,
    client: &str,
    unused_days: Option<u32>,
    args: UsersArgs,
) -> Result<(), Failure> {
    let request = get(&["clients", client, "users"]).query("unused_days", unused_days);
    print_users(api, request, args, APPLICATION_USER_COLUMNS).await
}

async fn print_users(
    api: &mut Connection,
    request: Request,
    args: UsersArgs,
    columns: Columns,
) -> Result<(), Failure> {
    let request = args.filter.apply_to_audience(request).query("role", args.with_role);
    if args.csv {
        return print_csv(api, request.query("attribute_columns", args.attribute_columns)).await;
    }
    if api.prints_json {
        return api.list(request, args.limit, columns).await;
    }

    let mut rows = Vec::new();
    let mut keep = |users: &[Value]| {
        rows.extend(users.iter().flat_map(rows_of_user));
        Ok(())
    };
    api.each_page(request, args.limit, &mut keep).await?;
    rows.sort_by_cached_key(|row| text(row, "user").to_lowercase());
    print_table(columns, &rows)
}

pub(super) async fn show_user_access(api: &mut Connection, args: UserAccessArgs) -> Result<(), Failure> {
    let user = args.user.as_str();
    api.peek("user", user).await?;

    let request = get(&["users", user, "access"]);
    if args.csv {
        return print_csv(api, request).await;
    }

    let access = api.send(request).await?;
    if api.prints_json {
        return print::json(&access);
    }

    let mut rows = Vec::new();
    for (kind, field) in [("application", "applications"), ("group", "groups"), ("role", "roles")] {
        rows.extend(list(&access, field).iter().flat_map(|entry| rows_of_entry(kind, entry)));
    }
    print_table(ACCESS_COLUMNS, &rows)?;

    if text(&access, "truncated") == "true" {
        note("Some roles or paths are missing: the user has too many. --csv lists all paths.");
    }
    Ok(())
}

/// Whether a role or group may have users who are not its direct members. `collection` is `roles` or `groups`.
pub(super) async fn has_inherited_members(
    api: &mut Connection,
    collection: &str,
    name: &str,
) -> Result<bool, Failure> {
    let request = get(&[collection, name, "users"]).query("limit", Some(200));
    // The caller may lack a permission, and an older cluster the route.
    let Ok(page) = api.try_send(request).await?.and_then(|response| response.json()) else {
        return Ok(false);
    };

    let is_inherited = |user: &Value| list(user, "paths").iter().all(|path| list(path, "steps").len() > 1);
    let mut members = items(&page).iter().filter(|user| text(user, "eligible") != "true");
    Ok(members.any(is_inherited) || page.get("next").is_some())
}

fn rows_of_user(listed: &Value) -> Vec<Value> {
    let user = listed.get("user").unwrap_or(&Value::Null);
    let more = if text(listed, "truncated") == "true" { " (and more: see --csv)" } else { "" };
    let row = |path: &Value| {
        if let Some(kind) = listed.get("principal_type").and_then(Value::as_str) {
            return json!({
                "user": format!("{} ({kind})", text(user, "name")),
                "status": text(user, "status"),
                "path": describe_path(path) + more,
                "granted_by": describe_grants(path),
            });
        }
        json!({
            "user": users::name(user),
            "status": text(user, "status"),
            "mfa": text(user, "mfa"),
            "last_sign_in": date(user, "last_sign_in_at").unwrap_or("never"),
            "last_used": date(listed, "last_used_at").unwrap_or("not seen"),
            "path": describe_path(path) + more,
            "granted_by": describe_grants(path),
        })
    };
    list(listed, "paths").iter().map(row).collect()
}

fn rows_of_entry(kind: &str, entry: &Value) -> Vec<Value> {
    let on = entry.get("on").map(|on| format!(" on {}", print::plain(on)));
    let until = date(entry, "expires_at").map(|end| format!(" until {end}"));
    let conditional = entry.get("conditional").map(|_| " (under a condition)".to_owned());
    let name: String = [Some(text(entry, "name")), on, until, conditional].into_iter().flatten().collect();

    let row = |path: &Value| json!({"type": kind, "name": name, "path": describe_path(path), "granted_by": describe_grants(path)});
    match list(entry, "paths") {
        [] => vec![row(&Value::Null)],
        paths => paths.iter().map(row).collect(),
    }
}

/// Only the first step, the user's own membership, can have an end date.
fn describe_path(path: &Value) -> String {
    with_expiry(text(path, "text"), list(path, "steps").first().unwrap_or(&Value::Null))
}

/// `Ben Novak, 2026-03-02 > Maya Lindqvist, 2026-01-15`, in the order of the steps.
fn describe_grants(path: &Value) -> String {
    let describe = |step: &Value| {
        let grantor = step.get("granted_by").map_or_else(|| "unknown".to_owned(), |by| text(by, "text"));
        match date(step, "granted_at") {
            Some(date) => format!("{grantor}, {date}"),
            None => grantor,
        }
    };

    let mut grants: Vec<String> = list(path, "steps").iter().map(describe).collect();
    if grants.iter().all(|grant| Some(grant) == grants.first()) {
        grants.truncate(1);
    }
    grants.join(" > ")
}

/// The day of a time in RFC 3339.
pub(super) fn date<'v>(object: &'v Value, field: &str) -> Option<&'v str> {
    object.get(field)?.as_str()?.split('T').next()
}

fn print_table(columns: Columns, rows: &[Value]) -> Result<(), Failure> {
    let mut listing = Listing::new(columns, false);
    listing.add(rows)?;
    listing.finish()
}

pub(super) async fn print_csv(api: &mut Connection, request: Request) -> Result<(), Failure> {
    // `--json` is a global flag, whose conflicts clap does not see if it comes before the subcommand.
    if api.prints_json {
        return Err(BadInput("--csv cannot be used with --json".to_owned()).into());
    }

    download_csv(api, request, &mut print::bytes).await
}

pub(super) async fn download_csv(
    api: &mut Connection,
    request: Request,
    take: &mut impl FnMut(&[u8]) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let request = request.query("format", Some("csv"));
    let started = Box::pin(api.remote.try_call(|account| account.download(request.clone()))).await?;
    let mut file = started.map_err(|error| api.failure(&error))?;

    let broken_off = "the download broke off before the end of the file: run the command again";
    while let Some(part) = file.next_part().await.map_err(|_| broken_off)? {
        take(&part)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grants_line_up_with_the_steps_unless_all_are_the_same() {
        let by = |name: &str| json!({"granted_by": {"text": name}, "granted_at": "2026-03-02T09:14:07.000Z"});
        let old = json!({"granted_at": "2025-01-15T10:00:00.000Z"});
        for (steps, expected) in [
            (json!([by("Ben"), by("Ben")]), "Ben, 2026-03-02"),
            (json!([by("Ben"), by("Ben"), {}]), "Ben, 2026-03-02 > Ben, 2026-03-02 > unknown"),
            (json!([old, by("Maya")]), "unknown, 2025-01-15 > Maya, 2026-03-02"),
        ] {
            assert_eq!(describe_grants(&json!({"steps": steps})), expected);
        }
    }
}
