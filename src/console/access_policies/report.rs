//! Whom a policy has stopped in the last 7 days, or would have.

use askama::Template;
use askama::filters::HtmlSafe;

use super::{Named, sentence};
use crate::domain::access_policy::report::{self, Entry};
use crate::domain::access_policy::{AccessPolicy, PolicyState};
use crate::domain::authority::permission;
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::members::Names;
use crate::overview::counted;
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "policy_report.html", config = "pages/askama.toml")]
pub(super) struct ReportPanel {
    is_enforced: bool,
    is_full: bool,
    /// The restore before which the report knows nothing.
    restored: Option<Moment>,
    /// Empty if nothing has violated the policy.
    columns: Vec<Column>,
}

impl HtmlSafe for ReportPanel {}

struct Column {
    /// Such as `12 users`.
    heading: String,
    /// Empty if the signed-in user may not read the audit log.
    newest: Vec<(Named, Moment)>,
    more: usize,
}

const SHOWN: usize = 8;

impl ReportPanel {
    pub(super) async fn new(page: &Page<'_>, policy: &AccessPolicy) -> Result<Self, Problem> {
        let rows = page.view.clone();
        let account = page.account;
        let name = policy.name.clone();
        let now = page.now();
        let found = page.app.scans.run(account, move || report::of(&rows, account, &name, now)).await??;

        let names = Names::new(page)?;
        let users = Column::new(page, ["user", "users"], &found.principals, |principal| {
            names.of(principal).map(|somebody| Named { name: somebody.name, page: somebody.page })
        })?;
        let targets =
            Column::new(page, ["application", "applications"], &found.targets, |target| match target {
                Some(id) => sentence::name_application(page, id),
                None => Ok(Named::plain("Administration")),
            })?;
        let addresses = Column::new(page, ["IP address", "IP addresses"], &found.addresses, |address| {
            let Some(name) = address.map(|known| known.to_string()) else {
                return Ok(Named::plain("Unknown"));
            };
            let url = format!("/console/{account}/audit?{}", encode(&[("address", name.as_str())]));
            Ok(Named { name, page: Some(url) })
        })?;

        Ok(Self {
            is_enforced: policy.state == PolicyState::Enforced,
            is_full: found.is_full,
            restored: found.restored_at.map(|at| Moment::new(at, now)),
            columns: if found.principals.is_empty() { Vec::new() } else { vec![users, targets, addresses] },
        })
    }
}

impl Column {
    fn new<T>(
        page: &Page<'_>,
        [one, many]: [&str; 2],
        entries: &[Entry<T>],
        name: impl Fn(&T) -> Result<Named, Problem>,
    ) -> Result<Self, Problem> {
        let readable: &[Entry<T>] = if page.holds(permission::READ_AUDIT)? { entries } else { &[] };
        let mut newest = Vec::new();
        for entry in readable.iter().take(SHOWN) {
            newest.push((name(&entry.value)?, Moment::new(entry.last_at, page.now())));
        }
        Ok(Self {
            heading: counted(entries.len(), one, many),
            newest,
            more: readable.len().saturating_sub(SHOWN),
        })
    }
}
