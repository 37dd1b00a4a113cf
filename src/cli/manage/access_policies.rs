//! `conclave policy`.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, get, items};
use super::print::{self, Columns, Listing, list, text};
use crate::Failure;
use crate::terminal::note;

pub(super) const EXAMPLES: &str = "Examples:
  conclave policy set mfa-outside --all-apps --outside office --require mfa
  conclave policy test --app payroll --user amara --address 192.0.2.7
  conclave policy report mfa-outside
  conclave policy enforce mfa-outside";

#[derive(Debug, Subcommand)]
pub(crate) enum PolicyCommand {
    /// List access policies.
    #[command(alias = "ls")]
    List,
    /// Show a policy.
    #[command(alias = "view")]
    Show {
        /// Name of the policy.
        name: String,
    },
    /// Create a report-only policy, or replace everything of a policy but its state.
    Set(SetPolicyArgs),
    /// Count who has violated a policy in the last 7 days. With --json, also list them.
    Report {
        /// Name of the policy.
        name: String,
    },
    /// Enforce a policy. The application sessions that violate it end at once.
    Enforce {
        /// Name of the policy.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Stop enforcing a policy, and only record what it would do.
    ReportOnly {
        /// Name of the policy.
        name: String,
    },
    /// Test a sign-in, and show the result of each policy.
    Test(TestPolicyArgs),
    /// Delete a policy and its report.
    Delete {
        /// Name of the policy.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("target").required(true).multiple(true).args(["app", "all_apps", "administration"])))]
#[command(group(ArgGroup::new("rule").required(true).multiple(true).args(["require", "max_age"])))]
pub(crate) struct SetPolicyArgs {
    /// Name of the policy.
    name: String,
    /// Client ID of an application to cover. Repeatable.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    app: Vec<String>,
    /// Cover all applications.
    #[arg(long, conflicts_with = "app")]
    all_apps: bool,
    /// Cover each use of an administrative permission.
    #[arg(long)]
    administration: bool,
    /// Exempt the members of this group. Repeatable.
    #[arg(long, value_name = "GROUP")]
    except_group: Vec<String>,
    /// Apply only outside this network. Repeatable [default: everywhere].
    #[arg(long, value_name = "NETWORK", value_delimiter = ',')]
    outside: Vec<String>,
    /// Require `mfa` or a `passkey`, or `deny` access.
    #[arg(long, value_parser = parse_levels(["mfa", "passkey", "deny"]))]
    require: Option<String>,
    /// Longest time since authentication: 5m to 30d. A number alone is seconds.
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    max_age: Option<u64>,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("target").required(true).args(["app", "administration"])))]
pub(crate) struct TestPolicyArgs {
    /// Client ID of the application.
    #[arg(long, value_name = "ID")]
    app: Option<String>,
    /// Test administration instead of an application.
    #[arg(long, conflicts_with = "app")]
    administration: bool,
    /// Username, email address or ID [default: you].
    #[arg(long)]
    user: Option<String>,
    /// Name or ID of a service account, instead of a user.
    #[arg(long, value_name = "NAME", conflicts_with = "user")]
    service_account: Option<String>,
    /// IP address of the sign-in. An unknown one is outside every network.
    #[arg(long, value_name = "IP", default_value = "unknown")]
    address: String,
    /// Its authentication: `password`, `mfa` or `passkey`.
    #[arg(long, value_parser = parse_levels(["password", "mfa", "passkey"]), default_value = "password")]
    assurance: String,
    /// Time since that authentication, such as 2h.
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds, default_value_t = 0)]
    age: u64,
}

/// A policy with its `ETag`, so that a change does not overwrite that of somebody else.
struct StoredPolicy {
    fields: Value,
    tag: Option<u64>,
}

const COLLECTION: &str = "access-policies";
/// The console's word for each assurance level, and the API's.
const LEVELS: [(&str, &str); 3] = [("password", "aal1"), ("mfa", "aal2"), ("passkey", "phr")];

const COLUMNS: Columns = &[
    ("NAME", |policy| text(policy, "name")),
    ("STATE", |policy| text(policy, "state")),
    ("APPLICATIONS", |policy| text(policy, "applications")),
    ("ADMINISTRATION", |policy| text(policy, "administration")),
    ("OUTSIDE", |policy| text(policy, "outside")),
    ("REQUIRE", |policy| {
        let level = text(policy, "require");
        LEVELS.iter().find(|(_, name)| *name == level).map_or(level, |(word, _)| (*word).to_owned())
    }),
    ("MAX AGE", |policy| text(policy, "max_age_s")),
    ("EXEMPT GROUPS", |policy| list(policy, "except_groups").len().to_string()),
];

const RESULT_COLUMNS: Columns = &[
    ("POLICY", |result| text(result, "name")),
    ("STATE", |result| text(result, "state")),
    ("RESULT", |result| text(result, "result")),
    ("REASON", |result| text(result, "reason")),
];

/// Accepts both words for each level, and returns the API's.
fn parse_levels(words: [&'static str; 3]) -> impl TypedValueParser<Value = String> {
    let translate = |word: &str| LEVELS.into_iter().find(|(own, _)| *own == word).map(|(_, level)| level);
    let values = words.map(|word| PossibleValue::new(word).aliases(translate(word)));
    PossibleValuesParser::new(values).map(move |word| translate(&word).map_or(word, str::to_owned))
}

pub(super) async fn run(api: &mut Connection, command: PolicyCommand) -> Result<(), Failure> {
    match command {
        PolicyCommand::List => {
            let page = api.send(get(&[COLLECTION])).await?;
            let mut listing = Listing::new(COLUMNS, api.prints_json);
            items(&page).iter().for_each(warn_if_empty);
            listing.add(items(&page))?;
            listing.finish()
        }
        PolicyCommand::Show { name } => {
            let stored = read(api, &name).await?;
            warn_if_empty(&stored.fields);
            api.show(&stored.fields)
        }
        PolicyCommand::Set(args) => set(api, &args).await,
        PolicyCommand::Report { name } => show_report(api, &name).await,
        PolicyCommand::Enforce { name, confirmation } => {
            let stored = read(api, &name).await?;
            let ending = describe_ending(&read_report(api, &name).await?);
            let question = format!("Application sessions that end: {ending}. Enforce the policy {name}");
            api.confirm(confirmation, &question).await?;
            set_state(api, &name, stored, "enforced").await
        }
        PolicyCommand::ReportOnly { name } => {
            let stored = read(api, &name).await?;
            set_state(api, &name, stored, "report_only").await
        }
        PolicyCommand::Test(args) => test(api, args).await,
        PolicyCommand::Delete { name, confirmation } => {
            let stored = read(api, &name).await?;
            api.confirm(confirmation, &format!("Delete the policy {name}")).await?;
            let request = Request::new(Method::DELETE, &[COLLECTION, name.as_str()]).if_match(stored.tag);
            api.change(request, &format!("Deleted policy {name}")).await
        }
    }
}

async fn find(api: &mut Connection, name: &str) -> Result<Option<StoredPolicy>, Failure> {
    match api.try_send(get(&[COLLECTION, name])).await? {
        Ok(response) => {
            let fields = response.json().map_err(|error| api.failure(&error))?;
            Ok(Some(StoredPolicy { fields, tag: response.tag() }))
        }
        Err(error) if error.code() == Some("not_found") => Ok(None),
        Err(error) => Err(api.failure(&error)),
    }
}

async fn read(api: &mut Connection, name: &str) -> Result<StoredPolicy, Failure> {
    let found = find(api, name).await?;
    found.ok_or_else(|| api.unknown("policy", name))
}

async fn set(api: &mut Connection, args: &SetPolicyArgs) -> Result<(), Failure> {
    let stored = find(api, &args.name).await?;

    let applications = if args.all_apps { json!("all") } else { json!(args.app) };
    let fields = json!({
        "applications": applications,
        "administration": args.administration,
        "except_groups": args.except_group,
        "outside": (!args.outside.is_empty()).then_some(&args.outside),
        "require": args.require,
        "max_age_s": args.max_age,
        "state": stored.as_ref().map(|policy| text(&policy.fields, "state")),
    });
    save(api, &args.name, StoredPolicy { fields, tag: stored.and_then(|policy| policy.tag) }).await
}

async fn set_state(
    api: &mut Connection,
    name: &str,
    mut policy: StoredPolicy,
    state: &str,
) -> Result<(), Failure> {
    if let Some(fields) = policy.fields.as_object_mut() {
        fields.insert("state".to_owned(), state.into());
    }
    save(api, name, policy).await
}

async fn save(api: &mut Connection, name: &str, policy: StoredPolicy) -> Result<(), Failure> {
    let verb = if policy.tag.is_some() { "Updated" } else { "Created" };
    let request = Request::new(Method::PUT, &[COLLECTION, name]).json(policy.fields).if_match(policy.tag);
    let saved = api.send(request).await?;

    warn_if_empty(&saved);
    api.report(&saved, &format!("{verb} policy {name} ({})", text(&saved, "state")))
}

fn warn_if_empty(policy: &Value) {
    let lists_none = policy.get("applications").and_then(Value::as_array).is_some_and(Vec::is_empty);
    if lists_none && policy.get("administration") != Some(&Value::Bool(true)) {
        let name = text(policy, "name");
        note(&format!(
            "The policy {name} has no effect: it covers neither an application nor administration"
        ));
    }
}

fn parse_seconds(given: &str) -> Result<u64, &'static str> {
    let with_unit = || crate::date::parse_duration(given).ok().map(|duration| duration.as_secs());
    given.parse::<u64>().ok().or_else(with_unit).ok_or("expected a duration such as 15m, 1h or 7d")
}

async fn read_report(api: &mut Connection, name: &str) -> Result<Value, Failure> {
    let found = api.find(get(&[COLLECTION, name, "report"])).await?;
    found.ok_or_else(|| api.unknown("policy", name))
}

async fn show_report(api: &mut Connection, name: &str) -> Result<(), Failure> {
    let report = read_report(api, name).await?;
    if api.prints_json {
        return print::json(&report);
    }

    print::pairs(&[
        ("Users", describe_count(&report, "users")),
        ("Applications", describe_count(&report, "applications")),
        ("IP addresses", describe_count(&report, "addresses")),
        ("Sessions that would end", describe_ending(&report)),
    ])
}

fn describe_ending(report: &Value) -> String {
    report.get("would_end").map_or_default(|forecast| describe_count(forecast, "sessions"))
}

fn describe_count(counts: &Value, field: &str) -> String {
    let count = text(counts, field);
    if counts.get("is_complete") == Some(&Value::Bool(false)) { format!("at least {count}") } else { count }
}

async fn test(api: &mut Connection, args: TestPolicyArgs) -> Result<(), Failure> {
    let route = if args.administration {
        get(&["administration", "access"])
    } else {
        get(&["clients", args.app.as_deref().unwrap_or_default(), "access"])
    };
    let request = route
        .query("user", args.user)
        .query("service_account", args.service_account)
        .query("address", Some(args.address))
        .query("assurance", Some(args.assurance))
        .query("age_s", Some(args.age));

    let decision = api.send(request).await?;
    if api.prints_json {
        return print::json(&decision);
    }

    let word = if decision.get("allowed") == Some(&Value::Bool(true)) { "Allowed" } else { "Denied" };
    print::line(&format!("{word}. {}", text(&decision, "reason")))?;
    let mut listing = Listing::new(RESULT_COLUMNS, false);
    listing.add(list(&decision, "policies"))?;
    listing.finish()
}
