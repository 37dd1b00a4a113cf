//! `/console/{account}`: the problems that need an administrator, and the latest changes.

use askama::Template;
use conclave_cluster::state::View;
use tokio::time::{Duration, Instant};

use super::audit::labels;
use super::frame::{Frame, Section};
use super::members::Names;
use super::numbers::grouped;
use super::page::{Page, page};
use super::time::Moment;
use crate::api::{Answer, Route};
use crate::app::permit::ReadAudit;
use crate::app::statistics::Period;
use crate::app::user_list::State;
use crate::domain::audit::search::{Order, Wanted};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::domain::mail::outbox::{self, MailState};
use crate::domain::mail::{invitation, is_configured};
use crate::domain::webhook::{self, WebhookStatus};
use crate::domain::{AccountId, Actor, Lifetime, Principal, Rejection, Timestamp, factor, sign_in, user};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}", by_handler => overview)]
}

#[derive(Template)]
#[template(path = "overview.html", config = "src/api/console/pages/askama.toml")]
struct Overview {
    frame: Frame,
    needs: Vec<Need>,
    /// The sign-ins of the last 24 hours, in a sentence.
    sign_ins: Option<String>,
    /// `None` if the user may not read the audit log, or if it cannot be read now.
    changes: Option<Vec<Change>>,
}

/// A problem that an administrator should solve.
struct Need {
    what: String,
    why: &'static str,
    to: String,
    /// The label of the link.
    way: &'static str,
}

struct Change {
    at: Moment,
    what: String,
    who: String,
    /// The page of the audit record.
    to: String,
}

/// Users who need an administrator.
#[derive(Default)]
struct People {
    waiting: usize,
    without_factor: usize,
    /// Whether there may be more such users among those who were not checked.
    is_part: bool,
}

/// The maximum number of users that are checked, so that the page is fast in large accounts too.
const LOOKED_AT: usize = 5_000;
/// The number of the newest mails, and of the newest records, that are searched.
const NEWEST: usize = 200;
const SHOWN: usize = 10;
const SOON: Lifetime = Lifetime::from_secs(2 * 86_400);
const WEEK: Lifetime = Lifetime::from_secs(7 * 86_400);
/// How long the page waits for the count of sign-ins. After that, it shows the incomplete count.
const COUNT_TIMEOUT: Duration = Duration::from_millis(50);
/// How long the page waits for records that are in files.
const READ_TIMEOUT: Duration = Duration::from_secs(1);
/// The prefixes of the actions that change the account.
const CHANGES: [&str; 14] = [
    "api-key.",
    "client.create",
    "client.delete",
    "client.update",
    "client-secret.",
    "factor.reset",
    "group.",
    "invitation.",
    "role.",
    "service-account.",
    "settings.",
    "signing-key.",
    "user.",
    "webhook.",
];

async fn overview(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Overview, "Overview")?;
    // Every user who sees a section of the console may open this page.
    if !frame.leads_to(Section::Overview) {
        page.require(permission::READ_USERS)?;
    }
    let now = page.now();
    let mut needs = Vec::new();
    if page.holds(permission::READ_USERS)? {
        needs = about_users(page, now).await?;
    }
    needs.extend(about_webhooks(page)?);
    let changes = if page.holds(permission::READ_AUDIT)? { changes(page, now).await? } else { None };
    let sign_ins = sign_ins(page).await;
    page.show(&Overview { frame, needs, sign_ins, changes })
}

/// `None` if the user may not read the audit log, or if it cannot be read now: the rest of the page works without it.
async fn sign_ins(page: &Page<'_>) -> Option<String> {
    let permit = page.caller.authorize::<ReadAudit>(page.view, page.view).ok()?;
    let soon = page.deadline.min(Instant::now() + COUNT_TIMEOUT);
    let found = page.app.statistics(&permit, Period::Day, soon).await.ok()?;
    let sum = found.sum();
    let [done, refused] = [sum.all_sign_ins(), sum.all_refused()].map(grouped);
    let more = if found.counted_until.is_some() { " Still being counted." } else { "" };
    Some(format!("Sign-ins: {done}. Refused: {refused}.{more}"))
}

async fn about_users(page: &Page<'_>, now: Timestamp) -> Result<Vec<Need>, Problem> {
    let (view, account) = (page.view.clone(), page.account);
    let counting = tokio::task::spawn_blocking(move || People::count(&view, account, now));
    let people = counting.await.unwrap_or_else(|error| {
        tracing::error!(%error, "counting users failed");
        Ok(People::default())
    })?;
    let (view, at) = (page.view, |page: &str| format!("/console/{account}/{page}"));
    let mut needs = Vec::new();
    if people.waiting > 0 {
        needs.push(Need {
            what: people.label(people.waiting, "person waits", "people wait"),
            why: "Registered, and let in only when somebody enables them.",
            to: at("users?state=waiting"),
            way: "Look at them",
        });
    }
    if people.without_factor > 0 {
        needs.push(Need {
            what: people.label(people.without_factor, "user lacks", "users lack") + " a second factor",
            why: "The account requires one. The sign-in page asks them to add it.",
            to: at("users?factor=none&state=active"),
            way: "Show them",
        });
    }
    let invitations = invitation::list(view, account, None, NEWEST, now)?;
    let ending = invitations.iter().filter(|one| one.by.is_some() && one.expires_at < now.plus(SOON)).count();
    if ending > 0 {
        needs.push(Need {
            what: counted(ending, "invitation ends", "invitations end") + " within two days",
            why: "Nobody has used it yet.",
            to: at("invitations"),
            way: "Send again",
        });
    }
    if is_configured(view)? {
        let is_lost = |state: &MailState| match state {
            MailState::Failed { at } | MailState::Expired { at } => now < at.plus(WEEK),
            MailState::Queued { .. } | MailState::Sent { .. } | MailState::Shown { .. } => false,
        };
        let mails = outbox::list(view, account, None, NEWEST)?;
        let lost = mails.iter().filter(|mail| is_lost(&mail.state)).count();
        if lost > 0 {
            needs.push(Need {
                what: counted(lost, "mail has", "mails have") + " not arrived",
                why: "The mail server has refused it, or nobody took it in time.",
                to: at("mail"),
                way: "See why",
            });
        }
    }
    Ok(needs)
}

fn about_webhooks(page: &Page<'_>) -> Result<Option<Need>, Problem> {
    let (view, account) = (page.view, page.account);
    if !page.holds(permission::READ_WEBHOOKS)? {
        return Ok(None);
    }
    let mut failing = 0;
    for row in webhook::list(view, account)? {
        let state = webhook::state(view, account, row.value.id)?;
        let fails = state
            .is_some_and(|state| state.status == WebhookStatus::Disabled || state.failing_since.is_some());
        failing += usize::from(fails);
    }
    Ok((failing > 0).then(|| Need {
        what: counted(failing, "webhook gets", "webhooks get") + " no events",
        why: "The receiver does not answer as it should.",
        to: format!("/console/{account}/webhooks"),
        way: "See why",
    }))
}

impl People {
    /// Counts only if the settings of the account require an approval or a second factor.
    fn count(view: &View, account: AccountId, now: Timestamp) -> Result<Self, Rejection> {
        let (policy, mut people) = (sign_in::of(view, account)?, Self::default());
        if policy.demand.is_none() && !policy.needs_approval {
            return Ok(people);
        }
        let users = user::list(view, account, None, LOOKED_AT)?;
        people.is_part = users.len() == LOOKED_AT;
        for row in users {
            let user = row.value;
            if user.is_active() {
                let is_meant = sign_in::demanded_from(view, account, &user)?.is_some();
                let lacks = is_meant && !factor::has_any(view, account, user.id)?;
                people.without_factor += usize::from(lacks);
            } else if policy.needs_approval && State::Waiting.is_of(view, account, &user, now)? {
                people.waiting += 1;
            }
        }
        Ok(people)
    }

    /// A count as text.
    fn label(&self, count: usize, one: &str, many: &str) -> String {
        let text = counted(count, one, many);
        if self.is_part { format!("At least {text}") } else { text }
    }
}

fn counted(count: usize, one: &str, many: &str) -> String {
    if count == 1 { format!("1 {one}") } else { format!("{count} {many}") }
}

/// The latest changes by users and service accounts. In an account with few changes, all records may be in files.
async fn changes(page: &Page<'_>, now: Timestamp) -> Result<Option<Vec<Change>>, Problem> {
    let (view, account) = (page.view, page.account);
    let head = audit::head(view, account, Trail::Acts)?;
    let soon = page.deadline.min(Instant::now() + READ_TIMEOUT);
    let reading = page.app.read_trail(view, account, Trail::Acts, soon, move |records| {
        audit::search::page(records, &head, &Wanted::default(), (Order::NewestFirst, None), NEWEST)
    });
    let newest = match reading.await {
        Ok(found) => found.records,
        Err(error) => {
            tracing::info!(%error, "the last changes are left out");
            return Ok(None);
        }
    };
    let (names, mut changes) = (Names::new(page)?, Vec::new());
    for record in newest.iter().filter(|record| is_change(record)).take(SHOWN) {
        let Actor::SignedIn { principal, .. } = &record.by else { continue };
        let what = labels::done(&record.action);
        let whom = match user_in(&record.target) {
            Some(user) => format!("{what}: {}", names.of(&user)?.name),
            None => what.to_owned(),
        };
        changes.push(Change {
            at: Moment::new(record.at, now),
            what: whom,
            who: names.of(principal)?.name,
            to: format!("/console/{account}/audit/{}", record.sequence),
        });
    }
    Ok(Some(changes))
}

fn is_change(record: &AuditRecord) -> bool {
    record.success
        && matches!(record.by, Actor::SignedIn { .. })
        && record.action != "user.prove-password"
        && CHANGES.iter().any(|beginning| record.action.starts_with(beginning))
}

/// The user in a target such as `role/ops to user/…`.
fn user_in(target: &str) -> Option<Principal> {
    let id = target.split("user/").nth(1)?.split(' ').next()?;
    id.parse().ok().map(Principal::User)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserId;

    #[test]
    fn a_target_says_whom_a_change_was_about() {
        let id = "00000000-0000-0000-0000-000000000007";
        let user = id.parse::<UserId>().map(Principal::User).ok();
        for (target, found) in [
            (format!("user/{id}"), user),
            (format!("role/ops to user/{id}"), user),
            (format!("group/{id}"), None),
            ("user/nobody".to_owned(), None),
        ] {
            assert_eq!(user_in(&target), found, "{target}");
        }
        assert_eq!(counted(1, "mail has", "mails have"), "1 mail has");
        assert_eq!(counted(2, "mail has", "mails have"), "2 mails have");
        let people = People { is_part: true, ..People::default() };
        assert_eq!(people.label(1, "person waits", "people wait"), "At least 1 person waits");
    }
}
