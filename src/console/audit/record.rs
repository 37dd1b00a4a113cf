//! Shows one record of the audit log, and the state of its target at that time.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::Sentence;
use super::changes::ChangeTable;
use crate::api::Answer;
use crate::api::events;
use crate::api::sentence::names::{self, Name};
use crate::app::permit::ReadAudit;
use crate::app::record::{RecordView, TrailName};
use crate::calendar::Date;
use crate::domain::authority::permission;
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, Principal, Rejection, RoleName, audit, membership, role, service};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;

#[derive(Template)]
#[template(path = "audit_record.html", config = "pages/askama.toml")]
struct Record {
    frame: Frame,
    what: String,
    sentence: Sentence,
    at: Date,
    number: String,
    /// The record as the API shows it.
    shown: RecordView,
    /// Each name with the URL of its page.
    actor: (String, Option<String>),
    targets: Vec<(String, Option<String>)>,
    changes: Option<ChangeTable>,
    list: String,
    before: Option<String>,
    after: Option<String>,
    /// The state of the target at that time. Empty if the target has no rows, or if the user may not see them.
    then: Vec<Compared>,
    /// Whether the record is older than the kept revisions of its rows.
    is_too_old: bool,
    api_query: String,
}

/// A value before the record, after it, and now.
struct Compared {
    name: &'static str,
    before: String,
    after: String,
    now: String,
}

/// A target whose earlier state can be shown.
enum Target {
    Principal(Principal),
    Role(RoleName),
}

#[derive(Deserialize)]
struct RecordQuery {
    trail: Option<TrailName>,
}

pub(super) async fn record(page: &Page<'_>, sequence: &str) -> Answer {
    let permit = page.permit::<ReadAudit>()?;
    let trail = page.call.query::<RecordQuery>()?.trail.unwrap_or_default();
    let (rows, account) = (permit.rows(), permit.account());
    let head = audit::head(rows, account, trail.into())?;
    let missing = || Problem::not_found("There is no such event, or it has expired.");
    let sequence: u64 = sequence.parse().map_err(|_| missing())?;
    if head.first == 0 || !(head.first..=head.sequence).contains(&sequence) {
        return Err(missing());
    }
    let deadline = page.deadline;
    let reading = page.app.read_trail(rows, account, trail.into(), deadline, move |log| log.at(sequence));
    let found = reading.await?;
    page.audit("audit.read", trail.text().to_owned(), true);
    let list = format!("/console/{account}/audit");
    let query = if trail == TrailName::Checks { "?trail=checks" } else { "" };
    let url_of = |sequence: u64| format!("{list}/{sequence}{query}");
    let names = super::names(page)?;
    let sentence = Sentence::new(&names, &found)?;
    let linked = |name: &Name| (name.label(), super::pages::page_of(&names, name));
    let what = events::label(&found.action).to_owned();
    let then = as_it_was(page, &found.target, found.revision)?;
    let template = Record {
        frame: Frame::new(page, Section::Audit, what.clone())?,
        what,
        at: Date::new(found.at),
        number: grouped(sequence),
        actor: linked(&sentence.actor),
        targets: sentence.targets.iter().map(linked).collect(),
        changes: ChangeTable::of(&sentence),
        sentence,
        before: (sequence > head.first).then(|| url_of(sequence - 1)),
        after: (sequence < head.sequence).then(|| url_of(sequence + 1)),
        is_too_old: then.is_none(),
        then: then.unwrap_or_default(),
        api_query: format!("?trail={}&after={}&limit=1&raw=true", trail.text(), sequence - 1),
        list: format!("{list}{query}"),
        shown: RecordView::new(found),
    };
    page.show(&template)
}

/// The state of the target before and after a revision. `None` if the revision is no longer kept.
fn as_it_was(page: &Page<'_>, target: &str, revision: u64) -> Result<Option<Vec<Compared>>, Problem> {
    let Some(resource) = Target::of(target) else { return Ok(Some(Vec::new())) };
    if !page.holds(resource.permission())? {
        return Ok(Some(Vec::new()));
    }
    let past = |revision: u64| page.view.as_of(revision);
    let (Ok(before), Ok(after)) = (past(revision.saturating_sub(1)), past(revision)) else {
        return Ok(None);
    };
    let of = |rows: &View| resource.facts(rows, page.account);
    let (before, after, now) = (of(&before)?, of(&after)?, of(page.view)?);
    let rows = before.into_iter().zip(after).zip(now).map(|((before, after), now)| Compared {
        name: now.0,
        before: before.1,
        after: after.1,
        now: now.1,
    });
    Ok(Some(rows.collect()))
}

impl Compared {
    fn is_changed(&self) -> bool {
        self.before != self.after
    }
}

impl Target {
    /// The last principal in a target, or else the role.
    fn of(target: &str) -> Option<Self> {
        let principal = target.split(' ').filter_map(names::principal).next_back();
        let role = || RoleName::parse(target.strip_prefix("role/")?.split([' ', ',']).next()?).ok();
        principal.map(Self::Principal).or_else(|| role().map(Self::Role))
    }

    fn permission(&self) -> &'static str {
        match self {
            Self::Principal(Principal::User(_) | Principal::Subject(_)) => permission::READ_USERS,
            Self::Principal(Principal::Service(_)) => permission::READ_SERVICES,
            Self::Role(_) => permission::READ_ROLES,
        }
    }

    /// Names and values. The names are always the same; the values are empty if the principal or role does not exist.
    fn facts(&self, rows: &View, account: AccountId) -> Result<Vec<(&'static str, String)>, Rejection> {
        Ok(match self {
            Self::Principal(principal @ Principal::User(id)) => {
                let user = user::find(rows, account, *id)?.map(|row| row.value);
                let status = user.as_ref().map(|user| match user.status {
                    UserStatus::Active => "active",
                    UserStatus::Disabled => "disabled",
                    UserStatus::Deleted => "deleted",
                });
                let user = user.as_ref();
                vec![
                    ("Username", listed(user.and_then(|user| user.name.as_ref()))),
                    ("Email address", listed(user.and_then(|user| user.email.as_ref()))),
                    ("First name", listed(user.and_then(|user| user.first_name.as_ref()))),
                    ("Last name", listed(user.and_then(|user| user.last_name.as_ref()))),
                    ("Status", listed(status)),
                    ("Roles", listed(membership::roles_of(rows, account, principal)?)),
                ]
            }
            Self::Principal(principal @ Principal::Service(id)) => {
                let service = service::find(rows, account, *id)?.map(|row| row.value);
                let status = |is_active: bool| if is_active { "active" } else { "disabled" };
                vec![
                    ("Name", listed(service.as_ref().map(|service| &service.name))),
                    ("Status", listed(service.as_ref().map(|service| status(service.is_active)))),
                    ("Roles", listed(membership::roles_of(rows, account, principal)?)),
                ]
            }
            Self::Principal(principal @ Principal::Subject(_)) => {
                vec![("Roles", listed(membership::roles_of(rows, account, principal)?))]
            }
            Self::Role(name) => {
                let role = role::find(rows, account, name)?.map(|row| row.value);
                let permissions = role.as_ref().into_iter().flat_map(|role| &role.permissions);
                vec![
                    ("Description", listed(role.as_ref().and_then(|role| role.description.as_ref()))),
                    ("Permissions", listed(permissions)),
                ]
            }
        })
    }
}

fn listed<T: std::fmt::Display>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}
