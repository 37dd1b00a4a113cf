//! `conclave request`. It reads no user and no group, because requesters and approvers have no permission for that.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::access::print_csv;
use super::audit::complete_time;
use super::connection::{Confirmation, Connection, Limit, get, items};
use super::durations::{format_seconds, parse_seconds};
use super::end_dates::local_time;
use super::preview::name_privilege;
use super::print::{self, Columns, Listing, list, member, text};
use crate::Failure;
use crate::terminal::{note, printable};

#[derive(Debug, Subcommand)]
pub(crate) enum RequestCommand {
    /// List the groups that you can request.
    Groups {
        /// Only groups that give the application with this client ID.
        #[arg(long, value_name = "APP")]
        app: Option<String>,
    },
    /// Request a group for yourself. One without approval is activated at once, which requires MFA.
    #[command(alias = "activate")]
    Create {
        /// Name or ID of the group.
        group: String,
        /// For how long, such as `30m`, `8h` or `7d`. The time starts with the approval.
        #[arg(long, value_parser = parse_seconds)]
        duration: u64,
        /// Why you need it.
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// List your requests and those for your groups, the newest first. Auditors get all.
    #[command(alias = "ls")]
    List(ListArgs),
    /// Show a request. An approver also sees what the user would gain.
    #[command(alias = "view")]
    Show {
        /// ID of the request.
        request: String,
    },
    /// Approve a request. It asks first if somebody else has set the requester's credentials.
    Approve(ApprovalArgs),
    /// Deny a request.
    Deny {
        /// ID of the request.
        request: String,
        /// A note to the requester.
        #[arg(long, value_name = "TEXT")]
        comment: Option<String>,
    },
    /// Cancel your request, or give back the access that it has granted.
    Cancel {
        /// ID of the request.
        request: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Only requests in this state.
    #[arg(long, value_parser = ["pending", "approved", "denied", "canceled", "expired"])]
    state: Option<String>,
    /// Only requests for the group with this name or ID.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    group: Option<String>,
    /// Only requests of this user: a username, an email address, an ID, or `me`.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    user: Option<String>,
    /// Only requests from this time on: an RFC 3339 time, or a date for its start in UTC.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new())]
    since: Option<String>,
    /// Only requests before this time.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new())]
    until: Option<String>,
    /// Only requests that you can approve or deny now.
    #[arg(long)]
    decidable: bool,
    /// Print CSV for a spreadsheet.
    #[arg(long, conflicts_with = "limit")]
    csv: bool,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
pub(crate) struct ApprovalArgs {
    /// ID of the request.
    request: String,
    /// A shorter time than was requested, such as `1h`.
    #[arg(long, value_parser = parse_seconds)]
    duration: Option<u64>,
    /// A note to the requester.
    #[arg(long, value_name = "TEXT")]
    comment: Option<String>,
    #[command(flatten)]
    confirmation: Confirmation,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave request groups
  conclave request create 'AWS developers' --duration 8h --reason 'Incident 4711'
  conclave request list --decidable
  conclave request approve 2c9a8f8e-6d0b-4f5e-9a51-0d7c6f1f8b11 --duration 1h";

const COLLECTION: &str = "access-requests";

const GROUP_COLUMNS: Columns = &[
    ("GROUP", |group| text(group, "name")),
    ("APPROVAL", |group| String::from(if text(group, "approval") == "true" { "required" } else { "none" })),
    ("MAX DURATION", |group| format_seconds(group, "max_duration_s")),
    ("APPLICATIONS", |group| {
        list(group, "applications").iter().map(|one| text(one, "name")).collect::<Vec<_>>().join(", ")
    }),
    ("STATUS", describe_standing),
];

const COLUMNS: Columns = &[
    ("ID", |request| text(request, "id")),
    ("STATE", |request| text(request, "state")),
    ("USER", |request| name_party(member(request, "user"))),
    ("GROUP", name_group),
    ("DURATION", |request| format_seconds(request, "duration_s")),
    ("EXPIRES", describe_end),
    ("REASON", |request| text(request, "reason")),
];

pub(super) async fn run(api: &mut Connection, command: RequestCommand) -> Result<(), Failure> {
    match command {
        RequestCommand::Groups { app } => {
            let groups =
                api.send(get(&["users", "me", "requestable-groups"]).query("application", app)).await?;
            let mut listing = Listing::new(GROUP_COLUMNS, api.prints_json);
            listing.add(items(&groups))?;
            listing.finish()
        }
        RequestCommand::Create { group, duration, reason } => create(api, &group, duration, &reason).await,
        RequestCommand::List(ListArgs { state, group, user, since, until, decidable, csv, limit }) => {
            let request = get(&[COLLECTION])
                .query("state", state)
                .query("group", group)
                .query("user", user)
                .query("since", since.map(complete_time))
                .query("until", until.map(complete_time))
                .query("decidable", decidable.then_some(true));
            if csv { print_csv(api, request).await } else { api.list(request, limit, COLUMNS).await }
        }
        RequestCommand::Show { request } => show(api, &request).await,
        RequestCommand::Approve(args) => approve(api, args).await,
        RequestCommand::Deny { request, comment } => {
            let denied = api.send(post(&request, "deny").json(json!({"comment": comment}))).await?;
            api.report(&denied, &format!("Denied {}", name_request(&denied)))
        }
        RequestCommand::Cancel { request } => {
            let canceled = api.send(post(&request, "cancel")).await?;
            api.report(&canceled, &format!("Canceled your request for {}", name_group(&canceled)))
        }
    }
}

/// The login of a user or service account, or its ID after its deletion.
pub(super) fn name_party(party: &Value) -> String {
    text(party, if party.get("login").is_some() { "login" } else { "id" })
}

async fn create(api: &mut Connection, group: &str, duration_s: u64, reason: &str) -> Result<(), Failure> {
    let body = json!({"group": group, "duration_s": duration_s, "reason": reason});
    let result = api.try_send(Request::new(Method::POST, &[COLLECTION]).json(body)).await?;
    let created = match result.and_then(|response| response.json()) {
        Ok(created) => created,
        Err(error) if error.code() == Some("not_found") => {
            return Err(
                printable(&format!("you cannot request {group}: see `conclave request groups`")).into()
            );
        }
        Err(error)
            if error
                .refusal()
                .is_some_and(|refusal| refusal.status == 403 && refusal.detail.contains("MFA")) =>
        {
            let page = format!("{}/me/{}", api.remote.url().trim_end_matches('/'), api.remote.name());
            return Err(format!(
                "activating a group requires MFA: set it up at {page}, then run `conclave login --step-up`"
            )
            .into());
        }
        Err(error) => return Err(api.failure(&error)),
    };

    let id = text(&created, "id");
    let group = name_group(&created);
    let message = if text(&created, "activation") == "true" {
        let end = local_time(&created, "expires_at");
        format!("Activated {group} until {end}. `conclave request cancel {id}` ends it")
    } else {
        format!(
            "Requested {group} for {}. The request {id} is pending",
            format_seconds(&created, "duration_s")
        )
    };
    api.report(&created, &message)
}

async fn approve(api: &mut Connection, args: ApprovalArgs) -> Result<(), Failure> {
    let pending = read(api, &args.request).await?;
    let briefing = member(&pending, "briefing");
    if text(briefing, "eligible") == "false" {
        return Err("the user is no longer eligible, so the request can only be denied".into());
    }
    if let Some(warning) = describe_warning(briefing) {
        note(&printable(&format!("Warning: {warning}")));
        api.confirm(args.confirmation, &format!("Approve {}", name_request(&pending))).await?;
    }

    let body = json!({"duration_s": args.duration, "comment": args.comment});
    let approved = api.send(post(&args.request, "approve").json(body)).await?;

    let end = local_time(&approved, "expires_at");
    let term =
        if end.is_empty() { ", who already has it for longer".to_owned() } else { format!(" until {end}") };
    api.report(&approved, &format!("Approved {}{term}", name_request(&approved)))
}

async fn show(api: &mut Connection, id: &str) -> Result<(), Failure> {
    let request = read(api, id).await?;
    if api.prints_json {
        return print::json(&request);
    }

    let briefing = member(&request, "briefing");
    let mut pairs = vec![
        ("id", text(&request, "id")),
        ("state", text(&request, "state")),
        ("active", text(&request, "active")),
        ("removed", text(&request, "removed")),
        ("user", name_party(member(&request, "user"))),
        ("eligible", text(briefing, "eligible")),
        ("group", name_group(&request)),
        ("duration", format_seconds(&request, "duration_s")),
        ("reason", text(&request, "reason")),
        ("decided_by", name_party(member(&request, "decided_by"))),
        ("independence", text(&request, "independence")),
        ("comment", text(&request, "comment")),
    ];
    pairs.extend(
        ["created_at", "decided_at", "canceled_at", "removed_at", "expires_at"]
            .map(|field| (field, local_time(&request, field))),
    );

    for gain in list(briefing, "gains") {
        pairs.push((
            "gains",
            name_privilege(&text(gain, "kind"), &text(gain, "name"), member(gain, "on").as_str()),
        ));
    }
    if text(briefing, "complete") == "false" {
        pairs.push(("gains", "Possibly more: the preview is incomplete".to_owned()));
    }
    for earlier in list(briefing, "earlier_requests") {
        let parts = [local_time(earlier, "created_at"), name_group(earlier), text(earlier, "state")];
        let removal = if earlier.get("removed").is_some() { ", removed" } else { "" };
        pairs.push(("earlier", parts.join(", ") + removal));
    }
    pairs.extend(describe_warning(briefing).map(|warning| ("warning", warning)));

    pairs.retain(|(_, value)| !value.is_empty());
    print::pairs(&pairs)
}

async fn read(api: &mut Connection, id: &str) -> Result<Value, Failure> {
    api.find(get(&[COLLECTION, id])).await?.ok_or_else(|| api.unknown("request", id))
}

fn post(id: &str, verb: &str) -> Request {
    Request::new(Method::POST, &[COLLECTION, id, verb])
}

fn describe_warning(briefing: &Value) -> Option<String> {
    let warning = briefing.get("credential_warning")?;
    let mut authors: Vec<String> = list(warning, "authors").iter().map(name_party).collect();
    if text(warning, "has_unknown_author") == "true" {
        authors.push("somebody unknown".to_owned());
    }

    let revocation =
        if text(warning, "revokes_credentials") == "true" { " An approval revokes them." } else { "" };
    Some(format!(
        "The user's credentials were set by {}, who could have sent this request.{revocation}",
        authors.join(", ")
    ))
}

/// An end date that no longer applies would read as access.
fn describe_end(request: &Value) -> String {
    if request.get("removed").is_some() {
        return format!("removed {}", local_time(request, "removed_at")).trim_end().to_owned();
    }
    local_time(request, if request.get("canceled_at").is_some() { "canceled_at" } else { "expires_at" })
}

fn describe_standing(group: &Value) -> String {
    let membership =
        group.get("member_until").map(|_| format!("member until {}", local_time(group, "member_until")));
    let pending = group.get("pending_request").map(|_| "pending".to_owned());
    membership.into_iter().chain(pending).collect::<Vec<_>>().join(", ")
}

fn name_request(request: &Value) -> String {
    format!("{} for {}", name_group(request), name_party(member(request, "user")))
}

fn name_group(request: &Value) -> String {
    text(member(request, "group"), "name")
}
