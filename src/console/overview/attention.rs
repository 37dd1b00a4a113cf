//! "Needs attention": problems that an administrator can solve, the most urgent first.

use conclave_cluster::state::View;

use super::{counted, lifecycle, removals};
use crate::access_reviews::may_oversee;
use crate::alerts::AlertEntry;
use crate::app::read_budget::run_if_cheap;
use crate::app::user_list::State;
use crate::applications::needs_secret;
use crate::calendar::Date;
use crate::cluster::degradation;
use crate::directories::Expiry;
use crate::domain::access_review::{AccessReview, Reviewer, list_unreviewable};
use crate::domain::audit::retention::{self, RetentionChange};
use crate::domain::authority::permission;
use crate::domain::directory::ldap::{freshness, sync};
use crate::domain::federation::provider;
use crate::domain::mail::outbox::{self, MailState};
use crate::domain::mail::{invitation, is_configured};
use crate::domain::offboarding::items::{Delay, Item, State as ItemState};
use crate::domain::offboarding::record;
use crate::domain::openid::{client, secret};
use crate::domain::webhook::{self, WebhookStatus};
use crate::domain::{AccountId, Lifetime, Rejection, Timestamp, directory, factor, hook, sign_in, user};
use crate::http::problem::Problem;
use crate::me::request_entry::open_reader;
use crate::navigation::CLUSTER;
use crate::page::Page;

pub(super) struct Issue {
    /// `bad`, `warn` or `info`.
    pub(super) tone: &'static str,
    pub(super) icon: &'static str,
    pub(super) title: String,
    pub(super) hint: String,
    /// What follows `/console/{account}/`, or an absolute path.
    pub(super) path: String,
    pub(super) button: &'static str,
}

/// Users who need an administrator.
#[derive(Default)]
struct People {
    locked: usize,
    waiting: usize,
    /// If MFA is required, only users to whom that applies.
    without_mfa: usize,
    is_mfa_required: bool,
    /// Whether there may be more such users among those who were not checked.
    is_part: bool,
}

/// The maximum number of users that are checked, so that the page is fast in large accounts too.
const USERS: usize = 5_000;
/// The same for invitations, emails and review items.
const OTHERS: usize = 200;
/// The most applications that get a line of their own.
const SECRETS: usize = 3;
/// The same for alerts.
const ALERTS: usize = 3;
const TWO_DAYS: Lifetime = Lifetime::from_secs(2 * 86_400);
const WEEK: Lifetime = Lifetime::from_secs(7 * 86_400);
const TWO_WEEKS: Lifetime = Lifetime::from_secs(14 * 86_400);

/// The issues, and the number of users that were checked if the account may have more.
pub(super) async fn issues(page: &Page<'_>) -> Result<(Vec<Issue>, Option<String>), Problem> {
    let (view, account, now) = (page.view, page.account, page.now());
    let (mut issues, mut checked) = (Vec::new(), None);
    if page.holds(permission::READ_AUDIT)? {
        issues.extend(alerts(page)?);
    }
    if page.holds(permission::READ_USERS)? {
        let rows = view.clone();
        let people = page.app.scans.run(account, move || People::count(&rows, account, now)).await??;
        issues.extend(people.issues());
        checked = people.is_part.then(|| counted(USERS, "user", "users"));
        issues.extend(invitations(view, account, now)?);
        issues.extend(emails(view, account, now)?);
        issues.extend(lifecycle::issues(page)?);
        issues.extend(lifecycle::holds(page).await?);

        let rows = view.clone();
        issues.extend(page.app.scans.run(account, move || offboardings(&rows, account, now)).await??);
    }
    if page.holds(permission::READ_CLIENTS)? {
        let rows = view.clone();
        issues.extend(page.app.scans.run(account, move || secrets(&rows, account, now)).await??);
    }
    if page.holds(permission::READ_SETTINGS)? {
        issues.extend(directory_keys(view, account, now)?);
        issues.extend(ldap_syncs(view, account, now)?);
    }
    if page.holds(permission::READ_WEBHOOKS)? {
        issues.extend(webhooks(view, account)?);
        issues.extend(hooks(view, account)?);
    }
    if page.holds(permission::READ_SETTINGS)? || page.holds(permission::READ_AUDIT)? {
        issues.extend(retention::find_pending(view, account, now)?.as_ref().map(describe_retention));
    }
    issues.extend(list_own_decisions(page));
    let unreviewable = list_unreviewable(view, account)?;
    if !unreviewable.is_empty() && may_oversee(page)? {
        issues.extend(unreviewable.iter().map(describe_unreviewable));
    }
    issues.extend(removals::issues(page).await?);
    if let Some((title, hint)) = degradation(page).await? {
        issues.insert(0, Issue::new("bad", "cluster", title.to_owned(), &hint, CLUSTER));
    }
    issues.sort_by_key(|issue| ["bad", "warn", "info"].iter().position(|tone| *tone == issue.tone));
    Ok((issues, checked))
}

impl Issue {
    fn new(tone: &'static str, icon: &'static str, title: String, hint: &str, path: &str) -> Self {
        Self { tone, icon, title, hint: hint.to_owned(), path: path.to_owned(), button: "Review" }
    }
}

impl People {
    fn count(view: &View, account: AccountId, now: Timestamp) -> Result<Self, Rejection> {
        let (policy, users) = (sign_in::of(view, account)?, user::list(view, account, None, USERS)?);
        let (is_part, is_mfa_required) = (users.len() == USERS, policy.demand.is_some());
        let (mut people, mut is_mfa_used) = (Self { is_mfa_required, is_part, ..Self::default() }, false);
        for user in users.into_iter().map(|row| row.value) {
            if user.is_active() {
                people.locked += usize::from(State::Locked.is_of(view, account, &user, now)?);
                if factor::has_any(view, account, user.id)? {
                    is_mfa_used = true;
                } else if !people.is_mfa_required || sign_in::demanded_from(view, account, &user)?.is_some() {
                    people.without_mfa += 1;
                }
            } else if policy.needs_approval && State::Waiting.is_of(view, account, &user, now)? {
                people.waiting += 1;
            }
        }
        // If nobody uses MFA yet, the first steps suggest it.
        if !is_mfa_required && !is_mfa_used {
            people.without_mfa = 0;
        }
        Ok(people)
    }

    fn issues(&self) -> Vec<Issue> {
        let title = |count, one, many, rest| {
            let at_least = if self.is_part { "At least " } else { "" };
            (count > 0).then(|| format!("{at_least}{} {rest}", counted(count, one, many)))
        };
        let locked = title(self.locked, "user is", "users are", "locked out").map(|title| {
            Issue::new("bad", "lock", title, "Too many wrong passwords or codes", "users?state=locked")
        });
        let waiting = title(self.waiting, "user is", "users are", "waiting for approval").map(|title| {
            Issue::new("warn", "user", title, "They cannot sign in until then", "users?state=waiting")
        });
        let (tone, hint) = if self.is_mfa_required {
            ("warn", "Your settings require it of them")
        } else {
            ("info", "MFA is optional in this account")
        };
        let without_mfa = title(self.without_mfa, "user has", "users have", "no MFA")
            .map(|title| Issue::new(tone, "shield", title, hint, "users?factor=none&state=active"));
        [locked, waiting, without_mfa].into_iter().flatten().collect()
    }
}

fn alerts(page: &Page<'_>) -> Result<Vec<Issue>, Problem> {
    let open = AlertEntry::list(page)?;
    let others = open.len().saturating_sub(ALERTS);
    let rest = (others > 0).then(|| {
        let title = counted(others, "more alert", "more alerts");
        Issue::new("bad", "alert", title, "Somebody may be guessing passwords", "alerts")
    });

    let issue = |entry: AlertEntry| Issue::new("bad", "alert", entry.title, &entry.hint, "alerts");
    Ok(open.into_iter().take(ALERTS).map(issue).chain(rest).collect())
}

/// They lead to My account, where a team lead needs no permission.
fn list_own_decisions(page: &Page<'_>) -> Vec<Issue> {
    let count_items = || -> Result<usize, Rejection> {
        let reviewer = Reviewer::of_principal(page.view, page.account, page.caller.principal(), page.now())?;
        Ok(reviewer.count_open(page.now(), u32::try_from(OTHERS).unwrap_or(u32::MAX))? as usize)
    };
    let requests = run_if_cheap(|| open_reader(page).count_decidable()).and_then(Result::ok);
    let items = run_if_cheap(count_items).and_then(Result::ok);

    let describe = |title: Option<String>, uncounted: &str, tab: &str| {
        let hint = if title.is_some() {
            "Waiting for your decision"
        } else {
            "Some may be waiting for your decision"
        };
        let path = format!("/me/{}/{tab}", page.account);
        Issue::new("info", "user", title.unwrap_or_else(|| uncounted.to_owned()), hint, &path)
    };

    let mut issues = Vec::new();
    if requests != Some(0) {
        let title = requests.map(|count| counted(count, "access request", "access requests"));
        issues.push(describe(title, "Access requests", "approvals"));
    }
    if items != Some(0) {
        let title = items.map(|count| at_least(count, count, "review item", "review items"));
        issues.push(describe(title, "Review items", "reviews"));
    }
    issues
}

fn describe_retention(change: &RetentionChange) -> Issue {
    let hint = if change.is_confirmed {
        format!("Older records will be deleted from {} on", Date::new(change.due_at()).day())
    } else {
        "It waits for an administrator with all permissions".to_owned()
    };
    let title = "A shorter retention of the audit log is pending".to_owned();
    Issue::new("warn", "log", title, &hint, "settings?tab=advanced")
}

fn describe_unreviewable(review: &AccessReview) -> Issue {
    let items = counted(review.unreviewable as usize, "item", "items");
    let title = format!("Nobody can review {items} of {}", review.settings.name);
    let path = format!("access-reviews/{}", review.id.0);
    Issue::new("warn", "user", title, "Add a second administrator or a manager", &path)
}

fn invitations(view: &View, account: AccountId, now: Timestamp) -> Result<Option<Issue>, Rejection> {
    let all = invitation::list(view, account, None, OTHERS, now)?;
    let count = all.iter().filter(|one| one.by.is_some() && one.expires_at < now.plus(TWO_DAYS)).count();
    let title =
        format!("{} within 2 days", at_least(count, all.len(), "invitation expires", "invitations expire"));
    Ok((count > 0).then(|| Issue {
        button: "Resend",
        ..Issue::new("info", "mail", title, "Not accepted yet", "invitations")
    }))
}

fn emails(view: &View, account: AccountId, now: Timestamp) -> Result<Option<Issue>, Rejection> {
    if !is_configured(view)? {
        return Ok(None);
    }
    let is_lost = |state: &MailState| match state {
        MailState::Failed { at } | MailState::Expired { at } => now < at.plus(WEEK),
        MailState::Queued { .. } | MailState::Sent { .. } | MailState::Shown { .. } => false,
    };
    let all = outbox::list(view, account, None, OTHERS)?;
    let count = all.iter().filter(|mail| is_lost(&mail.state)).count();
    let title = format!("{} not delivered", at_least(count, all.len(), "email was", "emails were"));
    Ok((count > 0)
        .then(|| Issue::new("bad", "mail", title, "Rejected by the SMTP server, or expired", "mail")))
}

/// Leavers who may still have access. A request that is on its way needs nobody.
fn offboardings(view: &View, account: AccountId, now: Timestamp) -> Result<Option<Issue>, Rejection> {
    let needs_help = |item: &Item| item.state != ItemState::Pending(Delay::Queued);
    let all = record::list_incomplete(view, account, None, OTHERS, now)?;
    let count = all.iter().filter(|report| report.list_open().any(needs_help)).count();

    let title = format!("{} incomplete", at_least(count, all.len(), "offboarding is", "offboardings are"));
    let hint = "Leavers may still have access to an application";
    Ok((count > 0).then(|| Issue::new("warn", "signout", title, hint, "offboardings")))
}

/// A count among `read` rows. If these are [`OTHERS`], the list was cut.
fn at_least(count: usize, read: usize, one: &str, many: &str) -> String {
    let text = counted(count, one, many);
    if read == OTHERS { format!("At least {text}") } else { text }
}

/// Applications whose last secret expires soon, or has expired lately.
fn secrets(view: &View, account: AccountId, now: Timestamp) -> Result<Vec<Issue>, Rejection> {
    let mut expiring = Vec::new();
    for client in client::list(view, account, None, usize::MAX)?.into_iter().map(|row| row.value) {
        if !needs_secret(view, account, &client) {
            continue;
        }
        let secrets = secret::list(view, account, &client.id)?;
        let last = secrets.iter().map(|secret| secret.expires_at.unwrap_or(Timestamp(u64::MAX))).max();
        let last =
            last.filter(|at| client.is_enabled && *at < now.plus(TWO_WEEKS) && now < at.plus(TWO_WEEKS));
        expiring.extend(last.map(|at| (at, client)));
    }
    expiring.sort_by_key(|(at, _)| *at);

    let others = expiring.len().saturating_sub(SECRETS);
    let rest = (others > 0).then(|| {
        let title =
            format!("{} a new secret", counted(others, "more application needs", "more applications need"));
        Issue::new(
            "warn",
            "key",
            title,
            "The last one has expired, or expires within 2 weeks",
            "applications",
        )
    });
    let issue = |(at, client): (Timestamp, client::Client)| {
        // The isolates keep the direction of the name from changing the sentence.
        let (name, day) = (format!("\u{2068}{}\u{2069}", client.name), Date::new(at).day());
        let (tone, title, hint) = if at <= now {
            ("bad", format!("The secret of {name} has expired"), format!("It cannot get tokens since {day}"))
        } else {
            (
                "warn",
                format!("The secret of {name} expires on {day}"),
                "After that, it cannot get tokens".to_owned(),
            )
        };
        Issue {
            button: "Rotate",
            ..Issue::new(tone, "key", title, &hint, &format!("applications/{}", client.id))
        }
    };
    Ok(expiring.into_iter().take(SECRETS).map(issue).chain(rest).collect())
}

/// Directories whose last key expires soon, or that have none.
fn directory_keys(view: &View, account: AccountId, now: Timestamp) -> Result<Vec<Issue>, Rejection> {
    let mut issues = Vec::new();
    for row in directory::list(view, account)? {
        let (id, name) = (row.value.id, row.value.name);
        let Some(Expiry { day }) = Expiry::of(view, account, id, now)? else { continue };
        let (tone, title) = match day {
            Some(day) => ("warn", format!("The key of the SCIM client {name} expires on {day}")),
            None => ("bad", format!("The SCIM client {name} has no valid key")),
        };
        let hint = "Without a key, people who leave keep their access";
        issues.push(Issue {
            button: "Rotate",
            ..Issue::new(tone, "key", title, hint, &format!("directories/{id}"))
        });
    }
    issues.truncate(SECRETS);
    Ok(issues)
}

/// LDAP providers whose last sync was held, has failed, is overdue, or could not read an attribute.
fn ldap_syncs(view: &View, account: AccountId, now: Timestamp) -> Result<Vec<Issue>, Rejection> {
    let mut issues = Vec::new();
    for provider in
        provider::list(view, account)?.into_iter().map(|row| row.value).filter(|one| one.is_enabled)
    {
        let run = sync::find(view, account, provider.uid)?;
        let result = run.as_ref().and_then(|run| run.result.as_ref());
        let has_warning =
            result.is_some_and(|(_, report)| report.state == sync::State::Done && report.error.is_some());
        let is_stale = freshness::of(view, account, &provider)?.is_stale(now);

        let (tone, what) = match run.and_then(|run| run.last_real) {
            Some((_, sync::State::Held)) => ("warn", "is held"),
            Some((_, sync::State::Failed)) => ("bad", "has failed"),
            Some(_) | None if is_stale => ("bad", "is overdue"),
            Some(_) if has_warning => ("warn", "cannot read an attribute"),
            Some((_, sync::State::Done)) | None => continue,
        };
        let (title, path) =
            (format!("The sync of {} {what}", provider.name), format!("identity-providers/{}", provider.id));
        issues.push(Issue::new(
            tone,
            "sync",
            title,
            "Until this is fixed, people can keep access that the directory has withdrawn",
            &path,
        ));
    }
    issues.truncate(SECRETS);
    Ok(issues)
}

fn hooks(view: &View, account: AccountId) -> Result<Option<Issue>, Rejection> {
    let mut count = 0;
    for row in hook::list(view, account)? {
        let is_enforced = row.value.settings.state == hook::State::Enforced;
        count += usize::from(
            is_enforced && hook::activity::of(view, account, &row.value.name)?.failing_since.is_some(),
        );
    }

    let title = format!("{} failing", counted(count, "hook is", "hooks are"));
    Ok((count > 0)
        .then(|| Issue::new("bad", "branch", title, "Sign-ins fail, or pass without its decision", "hooks")))
}

fn webhooks(view: &View, account: AccountId) -> Result<Option<Issue>, Rejection> {
    let mut count = 0;
    for row in webhook::list(view, account)? {
        let state = webhook::state(view, account, row.value.id)?;
        let is_failing = state
            .is_some_and(|state| state.status == WebhookStatus::Disabled || state.failing_since.is_some());
        count += usize::from(is_failing);
    }
    let title = format!("{} failing", counted(count, "webhook is", "webhooks are"));
    Ok((count > 0)
        .then(|| Issue::new("bad", "bolt", title, "The endpoint does not accept events", "webhooks")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_among_some_of_the_users_is_a_lower_bound() {
        let titles =
            |people: People| people.issues().into_iter().map(|issue| issue.title).collect::<Vec<_>>();
        let people = People { locked: 1, without_mfa: 1_200, ..People::default() };
        assert_eq!(titles(people), ["1 user is locked out", "1,200 users have no MFA"]);
        let people = People { waiting: 2, is_part: true, ..People::default() };
        assert_eq!(titles(people), ["At least 2 users are waiting for approval"]);
    }
}
