//! What needs attention where access ends: end dates that come soon, and applications that do not learn of leavers.

use conclave_cluster::state::View;

use super::attention::Issue;
use super::counted;
use crate::app::provisioning::listing::count_holds;
use crate::app::read_budget::run_optional;
use crate::domain::authority::permission;
use crate::domain::openid::client;
use crate::domain::provisioning::{self, OVERDUE_AFTER, State};
use crate::domain::{AccountId, Lifetime, Rejection, end_date};
use crate::end_field;
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{Names, quoted};
use crate::page::Page;
use crate::time::Moment;

const TWO_WEEKS: Lifetime = Lifetime::from_secs(14 * 86_400);
/// The most end dates that are counted.
const COUNTED: usize = 200;

/// The caller has checked that the signed-in user may read users.
pub(super) fn issues(page: &Page<'_>) -> Result<Vec<Issue>, Problem> {
    let mut issues = if page.holds(permission::READ_CLIENTS)? { applications(page)? } else { Vec::new() };
    issues.extend(end_dates(page)?);
    Ok(issues)
}

/// One line for each application with held links. Holds have no index, so the page does without them if that takes too long.
pub(super) async fn holds(page: &Page<'_>) -> Result<Vec<Issue>, Problem> {
    let account = page.account;
    if !page.holds(permission::READ_CLIENTS)? || !provisioning::is_used(page.view, account) {
        return Ok(Vec::new());
    }

    let rows = page.view.clone();
    let found = page.app.scans.run(account, move || run_optional(|| list_holds(&rows, account))).await?;
    Ok(found.transpose()?.unwrap_or_default())
}

fn list_holds(rows: &View, account: AccountId) -> Result<Vec<Issue>, Rejection> {
    let mut issues = Vec::new();
    for (id, row) in provisioning::list(rows, account)? {
        let count = count_holds(rows, account, row.value.id)?;
        let Some(client) = client::find(rows, account, &id)?.filter(|_| count > 0) else { continue };

        let name = quoted(client.value.name.as_str());
        issues.push(Issue {
            tone: "warn",
            icon: "link",
            title: format!("{} for confirmation in {name}", counted(count, "account waits", "accounts wait")),
            hint: "A held account is neither activated nor deactivated".to_owned(),
            path: format!("applications/{id}?tab=provisioning&state=held"),
            button: "Review",
        });
    }
    Ok(issues)
}

/// The most urgent problem of each provisioned application.
fn applications(page: &Page<'_>) -> Result<Vec<Issue>, Problem> {
    let (view, account, now) = (page.view, page.account, page.now());
    let mut issues = Vec::new();
    for (id, row) in provisioning::list(view, account)? {
        let Some(client) = client::find(view, account, &id)? else { continue };
        let (name, state) = (quoted(client.value.name.as_str()), row.value.state);
        let oldest = provisioning::oldest_waiting(view, account, row.value.id)?;
        let error = provisioning::status(view, account, &id)?.error.filter(|_| state != State::Paused);

        let (tone, title, hint) = if let Some(since) = oldest.filter(|since| since.plus(OVERDUE_AFTER) <= now)
        {
            let hint =
                format!("A user who lost access may still be active there ({})", Moment::new(since, now));
            ("bad", format!("A deactivation in {name} is overdue"), hint)
        } else if let Some(fault) = error {
            ("bad", format!("The provisioning of {name} is failing"), fault.detail.to_string())
        } else if state == State::RemovalsOnly {
            let hint = "A restore sets this. New users and changes wait until you start it".to_owned();
            ("warn", format!("{name} gets only removals"), hint)
        } else {
            continue;
        };

        let path = format!("applications/{id}?tab=provisioning");
        issues.push(Issue { tone, icon: "sync", title, hint, path, button: "Review" });
    }
    Ok(issues)
}

/// One line for all dates of the next two weeks, which leads to the first.
fn end_dates(page: &Page<'_>) -> Result<Option<Issue>, Problem> {
    let mut next = end_date::list_next(page.view, page.account, page.now().plus(TWO_WEEKS), COUNTED)?;
    let at_least = if next.len() == COUNTED { "At least " } else { "" };
    let reads_groups = page.holds(permission::READ_GROUPS)?;
    next.retain(|(.., group)| reads_groups || group.is_none());
    let Some(&(time, principal, group)) = next.first() else { return Ok(None) };

    let who = quoted(&Names::new(page)?.of(&principal)?.name);
    let (what, path) = match group {
        Some(id) => (format!("leaves {}", quoted(&GroupLink::new(page, id)?.name)), format!("groups/{id}")),
        None => ("will be disabled".to_owned(), format!("users/{}", principal.id())),
    };
    Ok(Some(Issue {
        tone: "info",
        icon: "calendar",
        title: format!(
            "{at_least}{} within 2 weeks",
            counted(next.len(), "user or membership expires", "users or memberships expire")
        ),
        hint: format!("{who} {what} on {}", end_field::show(page, time)),
        path,
        button: "Review",
    }))
}
