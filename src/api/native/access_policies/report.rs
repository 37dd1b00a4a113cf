//! Whom a policy has stopped or would have, and which sessions its enforcement would end.

use serde::Serialize;
use utoipa::ToSchema;

use super::policy_name;
use crate::app::permit::ReadSettings;
use crate::call::bad_id;
use crate::domain::access_policy::report::{Entry, PolicyReport};
use crate::domain::access_policy::{self, forecast, report};
use crate::domain::authority::permission;
use crate::fields::Rfc3339;
use crate::handler::Shown;
use crate::http::problem::Problem;
use crate::native::{Api, Operation, route};
use crate::signed::Reader;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/access-policies/{policy}/report" => show, policy)
            .read("getAccessPolicyReport", "Shows whom an access policy affects")
            .about(
                "It counts the requests of the last 7 days that violated the policy, whether it was enforced or \
                 report-only. `details` also requires `iam:audit:read`.",
            ),
    ]
}

/// The violations of a policy in the last 7 days.
#[derive(Serialize, ToSchema)]
struct AccessPolicyReport {
    /// How many users and service accounts have violated it.
    users: usize,
    /// In how many applications. Administration counts as one.
    applications: usize,
    /// From how many IP addresses. All unknown ones count as one.
    addresses: usize,
    /// `false` if a count has reached its limit of 1,000, or for 7 days after the account has come from another cluster.
    is_complete: bool,
    /// What enforcing the policy now would end.
    would_end: AccessPolicyForecast,
    /// What was counted. Absent without `iam:audit:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    details: Option<AccessPolicyReportDetails>,
}

/// The application sessions that violate a policy.
#[derive(Serialize, ToSchema)]
struct AccessPolicyForecast {
    /// Their number.
    sessions: usize,
    /// How many users and service accounts have them.
    users: usize,
    /// `false` if the account has too many sessions to read, so that there may be more.
    is_complete: bool,
}

/// The entries of a report, the newest first.
#[derive(Serialize, ToSchema)]
struct AccessPolicyReportDetails {
    /// Users and service accounts, as the audit log names them: `user/ID`.
    users: Vec<AccessPolicyReportEntry>,
    /// `client/ID`, or `administration`.
    applications: Vec<AccessPolicyReportEntry>,
    /// IP addresses, or `unknown`.
    addresses: Vec<AccessPolicyReportEntry>,
}

/// A user, application or IP address in a report.
#[derive(Serialize, ToSchema)]
struct AccessPolicyReportEntry {
    /// Which one it is.
    value: String,
    /// The time of its last recorded violation (RFC 3339).
    last_at: Rfc3339,
}

impl AccessPolicyReportDetails {
    fn new(found: &PolicyReport) -> Self {
        Self {
            users: list_entries(&found.principals, ToString::to_string),
            applications: list_entries(&found.targets, |target| {
                target.as_ref().map_or_else(|| "administration".to_owned(), |id| format!("client/{id}"))
            }),
            addresses: list_entries(&found.addresses, |address| {
                address.map_or_else(|| "unknown".to_owned(), |known| known.to_string())
            }),
        }
    }
}

fn list_entries<T>(entries: &[Entry<T>], name: impl Fn(&T) -> String) -> Vec<AccessPolicyReportEntry> {
    let describe = |entry: &Entry<T>| AccessPolicyReportEntry {
        value: name(&entry.value),
        last_at: Rfc3339::from(entry.last_at),
    };
    entries.iter().map(describe).collect()
}

async fn show(by: Reader<ReadSettings>, api: &Api, name: &str) -> Result<Shown<AccessPolicyReport>, Problem> {
    let Reader { signed, permit } = &by;
    let account = permit.account();
    let name = policy_name(name)?;
    access_policy::find(permit.rows(), account, &name)?.ok_or_else(bad_id)?;

    let rows = permit.rows().clone();
    let now = api.app.now(&signed.now);
    let read = move || (report::of(&rows, account, &name, now), forecast::of(&rows, account, &name, now));
    let (found, ending) = api.app.scans.run(account, read).await?;
    let found = found?;
    let ending = ending?;

    let may_read_audit = signed.caller.holds(&signed.now, permission::READ_AUDIT)?;
    let view = AccessPolicyReport {
        users: found.principals.len(),
        applications: found.targets.len(),
        addresses: found.addresses.len(),
        is_complete: found.is_complete(),
        would_end: AccessPolicyForecast {
            sessions: ending.sessions,
            users: ending.principals,
            is_complete: ending.is_complete,
        },
        details: may_read_audit.then(|| AccessPolicyReportDetails::new(&found)),
    };
    Ok(Shown::new(signed.rows.revision(), &view))
}
