//! The tab Access of an application: its access rule.

pub(super) mod form;

use std::time::Duration;

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;
use tokio::time::Instant;

use super::{page_of, shared_groups};
use crate::api::console::audit::{self as audit_page, Day};
use crate::api::console::controls::{Controls, Rejected};
use crate::api::console::members::quoted;
use crate::api::console::page::Page;
use crate::api::native::client_access::Decision;
use crate::app::openid::admission::DENIAL_EVENT;
use crate::app::permit::ReadAudit;
use crate::domain::audit::search::{self, Order, Pattern, Wanted};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::domain::openid::access::Access;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::Client;
use crate::domain::openid::options;
use crate::domain::settings::{self, Registration};
use crate::domain::{AccountId, Stored, federation};
use crate::http::problem::Problem;
use crate::http::query::encode;

#[derive(Template)]
#[template(path = "application_access.html", config = "src/api/console/pages/askama.toml")]
pub(super) struct AccessTab {
    account: AccountId,
    /// The URL of the application's page.
    here: String,
    /// The idempotency key of the forms.
    once: String,
    controls: Controls,
    revision: u64,
    may_edit: bool,
    /// The heading and the text of each.
    warnings: Vec<(&'static str, &'static str)>,
    group_warnings: Vec<shared_groups::Warning>,
    /// The user to test, as it was typed.
    tested: String,
    /// The CSS class, the result and the reason.
    result: Option<(&'static str, &'static str, String)>,
    /// `None` if the signed-in user may not read the audit log.
    denials: Option<Vec<Day>>,
    /// The query of the audit log for all denials.
    all_denials: String,
}

impl HtmlSafe for AccessTab {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Test {
    user: String,
}

/// The number of denials on the tab, which links to the rest.
const SHOWN: usize = 10;
/// How long to wait for the denials. The tab is useful without them.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

impl AccessTab {
    pub(super) async fn new(
        page: &Page<'_>,
        rows: &View,
        client: Stored<&Client>,
        rejected: Option<&Rejected>,
        may_edit: bool,
    ) -> Result<Self, Problem> {
        let (Stored { revision, value: client }, account) = (client, page.account);
        let (options, Test { user }) = (options::of(rows, account, &client.id)?, page.call.query::<Test>()?);
        let stored = form::Shown::new(page, rows, &options)?.values;
        let target = format!("client/{}", client.id);
        let all_denials = encode(&[("trail", "checks"), ("action", DENIAL_EVENT), ("target", &target)]);
        let denials = denials(page, target).await?;
        Ok(Self {
            account,
            here: page_of(account, &client.id),
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            controls: Controls::new(&form::FIELDS, &stored, rejected, &[]).disabled_unless(may_edit),
            revision,
            may_edit,
            warnings: warnings(rows, account, &options)?,
            group_warnings: shared_groups::warnings(page, rows, client)?,
            result: (!user.is_empty()).then(|| test(page, rows, client, &user)).transpose()?,
            tested: user,
            denials,
            all_denials,
        })
    }
}

fn test(
    page: &Page<'_>,
    rows: &View,
    client: &Client,
    user: &str,
) -> Result<(&'static str, &'static str, String), Problem> {
    match Decision::new(rows, page.caller, client, user) {
        Ok(Decision { allowed: true, reason }) => Ok(("", "Allowed", reason)),
        Ok(Decision { allowed: false, reason }) => Ok(("bad", "Denied", reason)),
        Err(problem) if problem.code() == "not_found" => {
            Ok(("warn", "Not found", format!("There is no user {}.", quoted(user))))
        }
        Err(problem) if problem.code() == "ambiguous_name" => {
            Ok(("warn", "Ambiguous", problem.detail().to_owned()))
        }
        Err(problem) => Err(problem),
    }
}

fn warnings(
    rows: &View,
    account: AccountId,
    options: &options::Options,
) -> Result<Vec<(&'static str, &'static str)>, Problem> {
    let rule = options.access.clone().unwrap_or_else(Access::open);
    let mut warnings = Vec::new();
    if let Registration::Open { roles } = settings::of(rows, account)?.registration
        && (rule.everyone || rule.roles.iter().any(|role| roles.contains(role)))
    {
        warnings.push((
            "Everyone who registers can use this application.",
            "Self-service registration is open, and new users match the access rule.",
        ));
    }
    if rule.everyone
        && federation::provider::list(rows, account)?.iter().any(|row| row.value.creates_anyone())
    {
        warnings.push((
            "Anyone with an account at an identity provider can use this application.",
            "The provider creates users, and is not limited to your email domains.",
        ));
    }
    if !rule.everyone && federation::is_any_mapped(rows, account, &rule.groups)? {
        warnings.push((
            "An identity provider sets the members of a group in the access rule.",
            "A change there takes effect only at the user's next sign-in through it. Until then, sessions go on.",
        ));
    }
    if !rule.everyone && rule.groups.is_empty() && rule.roles.is_empty() && rule.users.is_empty() {
        warnings.push(("Nobody can use this application.", "Its access rule has no group, role or user."));
    }
    Ok(warnings)
}

async fn denials(page: &Page<'_>, target: String) -> Result<Option<Vec<Day>>, Problem> {
    let Some(records) = recent_checks(page, DENIAL_EVENT, target).await? else { return Ok(None) };
    let filtered = |name: &str, value: &str| {
        Some(format!("/console/{}/audit?{}", page.account, encode(&[("trail", "checks"), (name, value)])))
    };
    Ok(Some(audit_page::days(&audit_page::names(page)?, &records, page.now(), &filtered, &|_| None)?))
}

/// The newest records of an event in the trail of checks. `None` if the signed-in user may not read the audit log.
pub(super) async fn recent_checks(
    page: &Page<'_>,
    event: &str,
    target: String,
) -> Result<Option<Vec<AuditRecord>>, Problem> {
    if !page.holds(permission::READ_AUDIT)? {
        return Ok(None);
    }
    let log = page.current_permit::<ReadAudit>()?;
    let (rows, account) = (log.rows(), log.account());
    let head = audit::head(rows, account, Trail::Checks)?;
    let filter = Wanted {
        action: Some(Pattern::Exact(event.to_owned())),
        target: Some(Pattern::Exact(target)),
        ..Wanted::default()
    };
    let deadline = page.deadline.min(Instant::now() + READ_TIMEOUT);
    let reading = page.app.read_trail(rows, account, Trail::Checks, deadline, move |records| {
        search::page(records, &head, &filter, (Order::NewestFirst, None), SHOWN)
    });
    let found =
        reading.await.inspect_err(|error| tracing::info!(%error, event, "recent records are left out"));
    Ok(Some(found.map(|found| found.records).unwrap_or_default()))
}

/// An access rule in a few words, such as `2 groups, 1 user · MFA`.
pub(super) fn summary(rule: Option<Access>) -> String {
    let rule = rule.unwrap_or_else(Access::open);
    let counts = [(rule.groups.len(), "group"), (rule.roles.len(), "role"), (rule.users.len(), "user")];
    let counted = counts.into_iter().filter(|(count, _)| *count > 0);
    let named: Vec<String> =
        counted.map(|(count, noun)| format!("{count} {noun}{}", if count == 1 { "" } else { "s" })).collect();
    let who = match (rule.everyone, named.is_empty()) {
        (true, _) => "All users".to_owned(),
        (false, true) => "Nobody".to_owned(),
        (false, false) => named.join(", "),
    };
    match rule.assurance {
        Assurance::Password => who,
        Assurance::TwoFactors => format!("{who} · MFA"),
        Assurance::Passkey => format!("{who} · Passkey"),
    }
}
