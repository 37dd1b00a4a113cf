//! Changes many users at once: a preview, then pages that each make a part of the change, and the undo. Each page contains all
//! the data that the next one needs.

mod example;
mod export;
mod keepers;
mod messages;

use askama::Template;
use serde::Deserialize;
use tokio::time::{Duration, Instant, sleep_until};
use warp::http::StatusCode;

use super::frame::{Frame, Section, Undo};
use super::members::{FieldInput, called, find_role};
use super::page::{Page, page};
use super::picker::{self, Picker, PickerField, Source, find_group};
use super::preview::{AccessPreview, ask_if_revoking};
use super::signed_in::SIGN_IN_FIRST;
use super::users::{Filters, with};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};
use crate::app::Failure;
use crate::app::console::bulk::{Change, Changed, Preview, Run, Whom};
use crate::app::permit::ReadUsers;
use crate::app::read_budget::BudgetClass;
use crate::domain::audit::{self, Trail};
use crate::domain::authority::permission;
use crate::domain::{Action, Rejection, UserId, effective, mail, user};
use crate::http::problem::Problem;
use crate::http::{form, query};
use example::api_request;
use keepers::{KEEPER, KeepersPanel};
use messages::{kind, question, refusal, result, text_of, warning, why_not};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/users.csv", permission::READ_USERS => export::all),
        page!(GET "/console/{account}/bulk", signed_in => reopened),
        page!(POST "/console/{account}/bulk", permission::READ_USERS => preview),
        page!(GET "/console/{account}/bulk/run", signed_in => reopened),
        page!(POST "/console/{account}/bulk/run", permission::READ_USERS => run)
            .budget(BudgetClass::Unlimited),
    ]
}

/// The preview of a change.
#[derive(Template)]
#[template(path = "bulk.html", config = "pages/askama.toml")]
struct Question {
    frame: Frame,
    /// The fields that the next page needs.
    hidden: Vec<(&'static str, String)>,
    /// The field for the role or the group, as long as that is unknown.
    choice: Option<Picker>,
    /// The label of the button that makes the change.
    button: &'static str,
    warning: String,
    first: Vec<(UserId, String)>,
    more: usize,
    left_out: Vec<String>,
    is_partial: bool,
    /// Who gains and loses what by a change of roles or groups, or why that is unknown.
    access: Option<Result<AccessPreview, String>>,
    keepers: Option<KeepersPanel>,
    /// The equivalent API request.
    same: String,
}

/// A change that the list of users offers.
pub(super) struct Offer {
    pub(super) value: &'static str,
    pub(super) label: &'static str,
    pub(super) icon: &'static str,
    permissions: &'static [&'static str],
}

/// The result of a change, or of a part of it.
#[derive(Template)]
#[template(path = "bulk_run.html", config = "pages/askama.toml")]
struct Progress {
    frame: Frame,
    /// The progress, such as `1,200 of 4,213`.
    count: String,
    /// Whether the user has stopped the change while a part was running.
    is_stopped: bool,
    /// Whether the users have left, so that the page links to their offboardings.
    has_leavers: bool,
    skipped: usize,
    /// The users for whom the change was rejected, and why.
    refused: Vec<(UserId, String, String)>,
    more_refused: usize,
    /// The error that stopped the change.
    stopped: Option<String>,
    /// The fields that the next part needs, if there is one.
    next: Option<Vec<(&'static str, String)>>,
    undo: Option<Undo>,
    keepers: Option<KeepersPanel>,
    same: String,
}

/// A form of these pages, without its list of users.
#[derive(Deserialize)]
struct BulkCommand {
    #[serde(rename = "do")]
    what: String,
    /// The role or the group.
    with: Option<String>,
    /// Whether the change is for all users that match the filters.
    #[serde(default)]
    all: bool,
    /// The last user of the previous part, if the change is for all.
    after: Option<String>,
    /// The last record of the audit log before the change started.
    #[serde(default)]
    since: u64,
    /// For an undo: the session that made the change, and the last record of the change.
    of: Option<String>,
    #[serde(default)]
    last: u64,
    /// Whether the user may undo the change for at least one of the changed users.
    #[serde(default)]
    may_undo: bool,
    /// Whether to stop, and leave the remaining users as they are.
    #[serde(default)]
    stop: bool,
    #[serde(default)]
    total: usize,
    #[serde(default)]
    done: usize,
    #[serde(default)]
    skipped: usize,
    #[serde(default)]
    refused: usize,
    #[serde(default)]
    keepers: usize,
}

/// How long a page works before it responds.
const WORK_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a preview searches for more users.
const PREVIEW_TIMEOUT: Duration = Duration::from_millis(1_500);
/// The maximum number of rejected users that are listed.
const NAMED: usize = 50;

/// The changes for many users. The first ones that a user may make get buttons of their own.
static OFFERS: [Offer; 11] = [
    offer("add-group", "Add to group", "group", &[permission::READ_GROUPS, permission::WRITE_GROUPS]),
    offer("add-role", "Assign role", "role", &[permission::ASSIGN_ROLES]),
    offer("end-sessions", "Sign out", "signout", &[permission::END_SESSIONS]),
    offer("remove-group", "Remove from group", "group", &[permission::READ_GROUPS, permission::WRITE_GROUPS]),
    offer("remove-role", "Remove role", "role", &[permission::ASSIGN_ROLES]),
    offer(NEW_PASSWORD, "Force password reset", "lock", &[permission::WRITE_USERS]),
    offer(EXPORT, "Export as CSV", "upload", &[permission::READ_USERS]),
    offer("enable", "Enable", "check", &[permission::WRITE_USERS]),
    offer("restore", "Restore", "sync", &[permission::WRITE_USERS]),
    offer("disable", "Disable", "ban", &[permission::WRITE_USERS]),
    offer("delete", "Delete", "trash", &[permission::WRITE_USERS]),
];
const NEW_PASSWORD: &str = "new-password";
const EXPORT: &str = "export";

const fn offer(
    value: &'static str,
    label: &'static str,
    icon: &'static str,
    permissions: &'static [&'static str],
) -> Offer {
    Offer { value, label, icon, permissions }
}

/// The changes that the signed-in user can make.
pub(super) fn offers(page: &Page<'_>) -> Result<Vec<&'static Offer>, Problem> {
    let has_mail = mail::is_configured(page.view)?;
    let mut offers = Vec::new();
    for offer in &OFFERS {
        let mut is_possible = has_mail || offer.value != NEW_PASSWORD;
        for permission in offer.permissions {
            is_possible &= page.holds(permission)?;
        }
        offers.extend(is_possible.then_some(offer));
    }
    Ok(offers)
}

impl Offer {
    pub(super) fn is_destructive(&self) -> bool {
        matches!(self.value, "disable" | "delete")
    }
}

impl BulkCommand {
    /// The change, or the error in the role or the group of the form.
    fn change(&self, page: &Page<'_>) -> Result<Result<Change, FieldInput>, Problem> {
        let role = |name: &str| find_role(page, page.view, name);
        Ok(match (self.what.as_str(), self.with.as_deref()) {
            ("disable", _) => Ok(Change::Disable),
            ("enable", _) => Ok(Change::Enable),
            ("end-sessions", _) => Ok(Change::EndSessions),
            (NEW_PASSWORD, _) => Ok(Change::NewPassword),
            ("delete", _) => Ok(Change::Delete),
            ("restore", _) => Ok(Change::Restore),
            ("add-role", Some(name)) => role(name)?.map(|found| Change::Assign(found.value.name)),
            ("remove-role", Some(name)) => role(name)?.map(|found| Change::Unassign(found.value.name)),
            ("add-group", Some(name)) => find_group(page, name)?.map(Change::Join),
            ("remove-group", Some(name)) => find_group(page, name)?.map(Change::Leave),
            ("add-role" | "remove-role" | "add-group" | "remove-group", None) => Err(FieldInput::default()),
            _ => return Err(Rejection::invalid("do", "a change that the list of users offers").into()),
        })
    }

    fn whom(&self, page: &Page<'_>, filters: &Filters, users: &[String]) -> Result<Whom, Problem> {
        if self.all {
            filters.authorize(page)?;
            let after = self.after.as_deref().and_then(|id| id.parse().ok());
            return Ok(Whom::Matching(filters.filter(page.now())?.fit_to(page.view, page.account), after));
        }
        Ok(Whom::These(users.iter().filter_map(|id| id.parse().ok()).collect()))
    }

    /// The users of an earlier change, if this form undoes one. That change is the opposite of this one.
    fn changed(&self, change: &Change) -> Option<Whom> {
        let session = self.of.as_deref()?.parse().ok()?;
        let (change, after, last) = (change.opposite()?, self.since, self.last);
        Some(Whom::Changed(Changed { change, session, after, last }))
    }
}

/// The users of a form, as fields of the next form.
fn fields_of(whom: &Whom, filters: &Filters) -> Vec<(&'static str, String)> {
    match whom {
        Whom::These(ids) => ids.iter().map(|id| ("user", id.to_string())).collect(),
        Whom::Matching(_, after) => {
            let mut fields = filters.pairs();
            fields.push(("all", "true".to_owned()));
            fields.extend(after.map(|id| ("after", id.to_string())));
            fields
        }
        Whom::Changed(changed) => vec![
            ("of", changed.session.to_string()),
            ("since", changed.after.to_string()),
            ("last", changed.last.to_string()),
        ],
    }
}

/// The user has reloaded a page that was the result of a form. The data of the form is gone.
async fn reopened(page: &Page<'_>) -> Answer {
    redirect(&format!("/console/{}/users", page.account))
}

async fn preview(page: &Page<'_>) -> Answer {
    let permit = page.current_permit::<ReadUsers>()?;
    let (users, rest) = query::split_off(page.call.form_text()?, "user");
    let rest = picker::keep_last(&rest);
    let (command, filters): (BulkCommand, Filters) =
        (form::parse(rest.as_bytes())?, form::parse(rest.as_bytes())?);
    let list = format!("/console/{}/users", page.account);
    if users.is_empty() && !command.all {
        return page.done(&list, "Nothing was changed. Select users first.", None);
    }
    if command.what == EXPORT {
        if command.all {
            return redirect(&with(&format!("{list}.csv"), &filters.pairs()));
        }
        return export::these(page, &permit, &users, &filters.columns()?);
    }
    let whom = command.whom(page, &filters, &users)?;
    let mut hidden = fields_of(&whom, &filters);
    hidden.push(("do", command.what.clone()));
    let change = match command.change(page)? {
        Ok(change) => change,
        Err(input) => return ask_which(page, &command, hidden, &input),
    };
    let _reading = page.begin_long_read()?;
    let (caller, previewed, now) = (page.caller.clone(), change.clone(), page.now());
    let until = Instant::now() + PREVIEW_TIMEOUT;
    let preview = move || Preview::new(&permit, &caller, &previewed, whom, now, until);
    let found = page.app.scans.run(page.account, preview).await??;
    hidden.extend(command.with.map(|role| ("with", role)));
    hidden.push(("since", audit::head(page.view, page.account, Trail::Acts)?.sequence.to_string()));
    if !found.is_partial {
        hidden.push(("total", found.count.to_string()));
    }
    let title = question(&change, found.count, found.is_partial);
    let frame = Frame::new(page, Section::Users, title)?;
    let access = preview_access(page, found.actions, found.is_partial).await?;
    let template = Question {
        same: api_request(&frame, &command.what, Some(&change)),
        frame,
        access,
        keepers: KeepersPanel::new(page, &change, &found.keepers)?,
        hidden,
        choice: None,
        button: OFFERS
            .iter()
            .find(|offer| offer.value == command.what)
            .map_or("Continue", |offer| offer.label),
        warning: warning(&change, found.lasting),
        more: found.count.saturating_sub(found.first.len()),
        first: found.first.iter().map(|user| (user.id, called(user))).collect(),
        left_out: found.skipped.iter().map(|(why, count)| why_not(why, *count)).collect(),
        is_partial: found.is_partial,
    };
    page.show(&template)
}

/// `is_partial` says that the change has more actions than these.
async fn preview_access(
    page: &Page<'_>,
    actions: Vec<Action>,
    is_partial: bool,
) -> Result<Option<Result<AccessPreview, String>>, Problem> {
    if actions.is_empty() {
        return Ok(None);
    }

    match page.app.preview_access(page.caller, page.call.address(), page.view, actions).await {
        Ok(mut preview) => {
            preview.is_complete &= !is_partial;
            Ok(Some(Ok(AccessPreview::new(page, &preview)?)))
        }
        Err(Failure::Rejected(rejection)) => Ok(Some(Err(refusal(&rejection)))),
        Err(failure) => Err(page.problem(failure)),
    }
}

async fn preview_undo(
    page: &Page<'_>,
    change: &Change,
    whom: &Whom,
) -> Result<Option<AccessPreview>, Problem> {
    let unknown = || AccessPreview::new(page, &effective::preview::Preview::UNKNOWN);
    let Ok(_reading) = page.begin_long_read() else { return unknown().map(Some) };

    let permit = page.current_permit::<ReadUsers>()?;
    let limits = (Instant::now() + PREVIEW_TIMEOUT, page.deadline);
    let listed = page.app.list_undo_actions(&permit, page.caller, change, whom.clone(), limits).await;
    let Some(actions) = listed.map_err(|failure| page.problem(failure))? else { return unknown().map(Some) };

    // If one user is rejected, the others are still changed.
    preview_access(page, actions, false).await?.map(|found| found.or_else(|_| unknown())).transpose()
}

/// Asks for the role or the group.
fn ask_which(
    page: &Page<'_>,
    command: &BulkCommand,
    hidden: Vec<(&'static str, String)>,
    input: &FieldInput,
) -> Answer {
    let status = if input.error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let (title, label, source) = if command.what.ends_with("-group") {
        ("Choose a group", "Group", Source::JoinableGroups)
    } else if command.what == "add-role" {
        ("Choose a role", "Role", Source::AssignableRoles)
    } else {
        ("Choose a role", "Role", Source::Roles)
    };
    let mut choice =
        Picker::one(page, PickerField::new("with", label, source, ""), &input.text)?.with_focus();
    choice.set_error(input.error.is_some().then(|| input.sentence()));

    let frame = Frame::new(page, Section::Users, title)?;
    let template = Question {
        same: api_request(&frame, &command.what, None),
        frame,
        access: None,
        keepers: None,
        hidden,
        choice: Some(choice),
        button: "Continue",
        warning: String::new(),
        first: Vec::new(),
        more: 0,
        left_out: Vec::new(),
        is_partial: false,
    };
    page.render(status, &template)
}

async fn run(page: &Page<'_>) -> Answer {
    let (users, rest) = query::split_off(page.call.form_text()?, "user");
    let (earlier, rest) = query::split_off(&rest, "why");
    let (kept, rest) = query::split_off(&rest, KEEPER);
    let (command, filters): (BulkCommand, Filters) =
        (form::parse(rest.as_bytes())?, form::parse(rest.as_bytes())?);
    let change = command.change(page)?.map_err(|input| Problem::not_found(input.sentence()))?;
    let whom = match command.changed(&change) {
        Some(whom) => whom,
        None => command.whom(page, &filters, &users)?,
    };

    let begins_undo = command.of.is_some() && command.done == 0 && !command.stop;
    if begins_undo && matches!(change, Change::Assign(_) | Change::Join(_)) {
        let preview = Box::pin(preview_undo(page, &change, &whom));
        let back = format!("/console/{}/users", page.account);
        if let Some(confirmation) = ask_if_revoking(page, preview, Section::Users, back).await? {
            return Ok(confirmation);
        }
    }

    let keepers = keepers::from_fields(&kept, command.keepers);
    let mut run = Run { may_undo: command.may_undo, keepers, ..Run::new(change, whom) };
    let until = Instant::now() + WORK_TIMEOUT;
    let changed = if command.stop {
        // The previous part may still be running. It ends within this time, and "Undo" includes it.
        sleep_until(until).await;
        run.whom = Whom::These(Vec::new());
        Ok(())
    } else {
        // If a form is sent twice, the second request skips the users who are already changed. So it needs no idempotency key.
        page.app.change_users(page.caller, &mut run, until, &page.call.request_once()).await
    };
    let stopped = match changed {
        Ok(()) => None,
        Err(failure) => {
            let problem = page.problem(failure);
            // If some users are already changed, the page must offer the undo.
            let is_first = command.done == 0 && run.done == 0;
            if problem.code() == SIGN_IN_FIRST || (is_first && problem.status().is_client_error()) {
                return Err(problem);
            }
            Some(problem.detail().to_owned())
        }
    };
    let template = Progress::new(page, &command, &filters, &run, (earlier, stopped))?;
    page.show(&template)
}

impl Progress {
    fn new(
        page: &Page<'_>,
        command: &BulkCommand,
        filters: &Filters,
        run: &Run,
        (earlier, stopped): (Vec<String>, Option<String>),
    ) -> Result<Self, Problem> {
        let refusals = run.refused.iter().map(|(id, why)| format!("{id} {}", refusal(why)));
        let named: Vec<String> = earlier.into_iter().chain(refusals).take(NAMED).collect();
        let done = command.done.saturating_add(run.done);
        let refused = command.refused.saturating_add(run.refused.len());
        let skipped = command.skipped.saturating_add(run.skipped.values().sum());
        let is_over = run.whom.is_nobody();
        let next = (!is_over).then(|| {
            let mut fields = fields_of(&run.whom, filters);
            let since = ("since", command.since.to_string());
            fields.extend(command.of.is_none().then_some(since));
            fields.extend(run.may_undo.then(|| ("may_undo", "true".to_owned())));
            fields.push(("do", command.what.clone()));
            fields.extend(command.with.clone().map(|role| ("with", role)));
            let counts =
                [("total", command.total), ("done", done), ("skipped", skipped), ("refused", refused)];
            fields.extend(counts.map(|(name, count)| (name, count.to_string())));
            fields.extend(named.iter().map(|refusal| ("why", refusal.clone())));
            fields.extend(keepers::to_fields(&run.keepers));
            fields
        });
        let title = if is_over { result(&run.change, done) } else { kind(&run.change) };
        let frame = Frame::new(page, Section::Users, title)?;
        Ok(Self {
            same: api_request(&frame, &command.what, Some(&run.change)),
            frame,
            keepers: KeepersPanel::new(page, &run.change, &run.keepers)?,
            count: text_of(done, command.total),
            is_stopped: command.stop,
            has_leavers: done > 0
                && matches!(run.change, Change::Disable | Change::Delete)
                && super::offboarding::is_available(page)?,
            skipped,
            more_refused: refused.saturating_sub(named.len()),
            refused: named.iter().filter_map(|text| refused_user(page, text)).collect::<Result<_, _>>()?,
            stopped,
            undo: if is_over && run.may_undo { undo(page, command, run)? } else { None },
            next,
        })
    }
}

/// A user of a rejected change, from a text with the ID and the reason.
fn refused_user(page: &Page<'_>, text: &str) -> Option<Result<(UserId, String, String), Problem>> {
    let (id, why) = text.split_once(' ')?;
    let id: UserId = id.parse().ok()?;
    let found = user::find(page.view, page.account, id).map_err(Problem::from);
    let name = found.map(|row| row.map_or_default(|row| called(&row.value)));
    Some(name.map(|name| (id, name, why.to_owned())))
}

/// The form that undoes a change. It contains the range of the change's audit records, from which the users are found.
fn undo(page: &Page<'_>, command: &BulkCommand, run: &Run) -> Result<Option<Undo>, Problem> {
    let what = match run.change.opposite() {
        Some(Change::Enable) => "enable",
        Some(Change::Disable) => "disable",
        Some(Change::Delete) => "delete",
        Some(Change::Restore) => "restore",
        Some(Change::Assign(_)) => "add-role",
        Some(Change::Unassign(_)) => "remove-role",
        Some(Change::Join(_)) => "add-group",
        Some(Change::Leave(_)) => "remove-group",
        Some(Change::EndSessions | Change::NewPassword) | None => return Ok(None),
    };
    // This node has already applied the user's change.
    let last = audit::head(&page.app.cluster.view(), page.account, Trail::Acts)?.sequence;
    // If this was an undo, its records start after those of the original change.
    let since = if command.of.is_some() { command.last } else { command.since };
    let mut fields = vec![
        ("do".to_owned(), what.to_owned()),
        ("of".to_owned(), page.caller.session().to_string()),
        ("since".to_owned(), since.to_string()),
        ("last".to_owned(), last.to_string()),
    ];
    fields.extend(command.with.clone().map(|role| ("with".to_owned(), role)));
    Ok(Some(Undo { action: format!("/console/{}/bulk/run", page.account), fields }))
}
