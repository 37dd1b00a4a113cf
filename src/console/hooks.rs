//! `/console/{account}/hooks`: the hooks of the account, their recent calls, and their test.

mod form;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::native::hooks::{hook_name, parse_test};
use crate::api::{Answer, Route};
use crate::app::hooks::HookTest;
use crate::app::permit::ReadWebhooks;
use crate::controls::field_error;
use crate::domain::authority::permission;
use crate::domain::hook::activity::{self, Activity, Call, Outcome};
use crate::domain::hook::{
    self, HeaderChange, Hook, HookCommand, HookName, HookSettings, NewHook, OnFailure, Point, State,
};
use crate::domain::{Action, Rejection, Resource, Stored, Timestamp};
use crate::forms::{Errors, ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::numbers::grouped;
use crate::page::{Page, Saved, page};
use crate::time::Moment;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/hooks", permission::READ_WEBHOOKS => list),
        page!(GET "/console/{account}/hooks/{hook}", permission::READ_WEBHOOKS => show),
        page!(POST "/console/{account}/hooks/{hook}/test", permission::EVERYTHING => test),
        page!(POST "/console/{account}/hooks/{hook}/state", permission::EVERYTHING => set_state),
        page!(POST "/console/{account}/hooks/{hook}/new-secret", by_apply => replace_secret),
        page!(GET "/console/{account}/hooks/{hook}/delete", permission::EVERYTHING => ask_to_delete),
        page!(POST "/console/{account}/hooks/{hook}/delete", by_apply => delete),
        page!(GET "/console/{account}/new-hook", permission::EVERYTHING => form::show_new),
        page!(POST "/console/{account}/new-hook", permission::EVERYTHING => form::create),
        page!(GET "/console/{account}/hooks/{hook}/edit", permission::EVERYTHING => form::show_stored),
        page!(POST "/console/{account}/hooks/{hook}/edit", permission::EVERYTHING => form::update),
    ]
}

#[derive(Template)]
#[template(path = "hooks.html", config = "pages/askama.toml")]
struct HookList {
    frame: Frame,
    lines: Vec<HookLine>,
    may_change: bool,
}

struct HookLine {
    name: String,
    host: String,
    point: &'static str,
    applications: Vec<String>,
    /// The CSS class and a word.
    status: (&'static str, &'static str),
    /// Of the last 24 hours.
    calls: String,
    mean: String,
}

#[derive(Template)]
#[template(path = "hook.html", config = "pages/askama.toml")]
struct HookPage {
    frame: Frame,
    here: String,
    line: HookLine,
    hook: Hook,
    revision: u64,
    failing_since: Option<Moment>,
    /// The label and the value.
    figures: [(&'static str, String); 4],
    calls: Vec<CallLine>,
    input: TestInput,
    errors: Errors,
    result: Option<TestResult>,
    may_change: bool,
}

struct CallLine {
    at: Moment,
    status: (&'static str, &'static str),
    duration: String,
    application: Option<String>,
    error: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TestInput {
    user: String,
    application: String,
}

struct TestResult {
    status: (&'static str, &'static str),
    duration: String,
    error: Option<String>,
    request: String,
    /// The status and the body.
    response: Option<String>,
}

#[derive(Template)]
#[template(path = "hook_secret.html", config = "pages/askama.toml")]
struct SecretPage<'s> {
    frame: Frame,
    secret: &'s str,
    back: String,
    is_new: bool,
}

#[derive(Deserialize)]
struct StateChoice {
    state: String,
    revision: u64,
}

impl HookLine {
    fn new(hook: &Hook, activity: &Activity, now: Timestamp) -> Self {
        let settings = &hook.settings;
        let day = activity.sum_day(now);
        let applications = match &settings.applications {
            Some(ids) => ids.iter().map(ToString::to_string).collect(),
            None if settings.point == Point::Registration => Vec::new(),
            None => vec!["All applications".to_owned()],
        };

        Self {
            name: hook.name.to_string(),
            host: settings.url.host().to_owned(),
            point: label_point(settings.point),
            applications,
            status: match settings.state {
                State::Paused => ("off", "Paused"),
                State::Enforced if activity.failing_since.is_some() => ("bad", "Failing"),
                State::Enforced => ("", "Enforced"),
                State::ReportOnly => ("warn", "Report-only"),
            },
            calls: grouped(day.outcomes.values().sum()),
            mean: format_duration(day.mean_us()),
        }
    }
}

impl HookPage {
    fn new(page: &Page<'_>, rows: &View) -> Result<Self, Problem> {
        let Stored { value: hook, revision } = existing(page, rows)?;
        let (activity, now) = (activity::of(rows, page.account, &hook.name)?, page.now());
        let line = HookLine::new(&hook, &activity, now);
        let day = activity.sum_day(now);
        let first = hook.settings.applications.iter().flatten().next();

        Ok(Self {
            frame: Frame::new(page, Section::Hooks, hook.name.as_str())?,
            here: url_of(page, &hook.name),
            failing_since: activity.failing_since.map(|at| Moment::new(at, now)),
            figures: [
                ("Calls in 24 hours", line.calls.clone()),
                ("Denied", grouped(day.count(Outcome::Denied))),
                ("Failed", grouped(day.count(Outcome::Failed))),
                ("Mean latency", line.mean.clone()),
            ],
            calls: activity.recent.into_iter().map(|call| CallLine::new(call, now)).collect(),
            input: TestInput { user: String::new(), application: first.map_or_default(ToString::to_string) },
            errors: Errors::default(),
            result: None,
            may_change: page.holds(permission::EVERYTHING)?,
            line,
            hook,
            revision,
        })
    }

    fn is_in(&self, state: State) -> bool {
        self.hook.settings.state == state
    }

    fn denies_on_failure(&self) -> bool {
        self.hook.settings.on_failure == OnFailure::Deny
    }
}

impl CallLine {
    fn new(call: Call, now: Timestamp) -> Self {
        let Call { at, outcome, duration_us, application, error } = call;
        Self {
            at: Moment::new(at, now),
            status: label_outcome(outcome),
            duration: format_duration(duration_us),
            application,
            error,
        }
    }
}

impl TestResult {
    fn new(test: HookTest) -> Self {
        let body = test
            .body
            .unwrap_or_else(|| "(The body is withheld: it might repeat the custom header.)".to_owned());
        Self {
            status: label_outcome(test.outcome),
            duration: format_duration(Some(test.duration_us)),
            error: test.error,
            request: serde_json::to_string_pretty(&test.request).unwrap_or_default(),
            response: test.status.map(|status| format!("HTTP {status}\n{body}").trim_end().to_owned()),
        }
    }
}

const fn label_point(point: Point) -> &'static str {
    match point {
        Point::Registration => "Registration",
        Point::SignIn => "Sign-in",
        Point::Token => "Token",
    }
}

const fn label_outcome(outcome: Outcome) -> (&'static str, &'static str) {
    match outcome {
        Outcome::Continued => ("", "Continued"),
        Outcome::Denied => ("warn", "Denied"),
        Outcome::Redirected => ("off", "Redirected"),
        Outcome::Failed => ("bad", "Failed"),
    }
}

fn format_duration(microseconds: Option<u32>) -> String {
    match microseconds {
        None => "–".to_owned(),
        Some(short @ ..10_000) => format!("{:.1} ms", f64::from(short) / 1e3),
        Some(long) => format!("{} ms", grouped((long / 1_000).into())),
    }
}

/// The hook in the path.
fn existing(page: &Page<'_>, rows: &View) -> Result<Stored<Hook>, Problem> {
    let permit = page.permit_at::<ReadWebhooks>(rows)?;
    let missing = || Problem::not_found("This hook does not exist, or was deleted.");
    hook::find(permit.rows(), permit.account(), &hook_name(page.call.parameter("hook"))?)?.ok_or_else(missing)
}

fn url_of(page: &Page<'_>, name: &HookName) -> String {
    format!("/console/{}/hooks/{name}", page.account)
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadWebhooks>()?;
    let (rows, account) = (permit.rows(), permit.account());
    let describe = |row: Stored<Hook>| {
        Ok::<_, Rejection>(HookLine::new(
            &row.value,
            &activity::of(rows, account, &row.value.name)?,
            page.now(),
        ))
    };

    page.show(&HookList {
        frame: Frame::new(page, Section::Hooks, "Hooks")?,
        lines: hook::list(rows, account)?.into_iter().map(describe).collect::<Result<_, _>>()?,
        may_change: page.holds(permission::EVERYTHING)?,
    })
}

async fn show(page: &Page<'_>) -> Answer {
    page.show(&HookPage::new(page, page.view)?)
}

async fn test(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let shown = HookPage { input: page.form()?, ..HookPage::new(page, &rows)? };
    let user = Some(shown.input.user.trim()).filter(|text| !text.is_empty()).unwrap_or("me");
    let application = Some(shown.input.application.trim()).filter(|text| !text.is_empty());

    let tested = match parse_test(&rows, page.caller, shown.hook.settings.point, user, application) {
        Ok(tested) => tested,
        Err(problem) => {
            return page.invalid(&HookPage { errors: Errors::one("", field_error(&problem)), ..shown });
        }
    };
    match page.app.test_hook(page.caller, &shown.hook.name, tested, &page.request()?).await {
        Ok((test, _)) => page.show(&HookPage { result: Some(TestResult::new(test)), ..shown }),
        Err(failure) => match Errors::of(&failure, &["user", "application"]) {
            Some(errors) => page.invalid(&HookPage { errors, ..shown }),
            None => Err(page.problem(failure)),
        },
    }
}

async fn set_state(page: &Page<'_>) -> Answer {
    let StateChoice { state, revision } = page.form()?;
    let Hook { name, settings, secret, .. } = existing(page, &page.rows()?)?.value;
    let state = State::parse(&state)?;

    let new = NewHook {
        name: name.clone(),
        settings: HookSettings { state, ..settings },
        header: HeaderChange::Keep,
        secret,
    };
    let message = match state {
        State::Enforced => "The hook is enforced.",
        State::ReportOnly => "The hook is report-only.",
        State::Paused => "The hook is paused.",
    };
    match page
        .save(Resource::Hook(name.clone()), revision, Action::Hook(HookCommand::Set(Box::new(new))))
        .await?
    {
        Saved::Done(_) => page.done(&url_of(page, &name), message, None),
        Saved::Conflict(_) => {
            Err(Problem::precondition_failed("Someone else has changed this hook. Look at it again first."))
        }
        Saved::Failed(failure) => Err(page.problem(failure)),
    }
}

async fn replace_secret(page: &Page<'_>) -> Answer {
    let name = hook_name(page.call.parameter("hook"))?;
    let replaced = page.app.replace_hook_secret(page.caller, name.clone(), &page.request()?).await;
    let (secret, _) = replaced.map_err(|failure| page.problem(failure))?;
    show_secret(page, &name, secret.expose(), false)
}

/// The secret can be seen again only by sending the same form again.
fn show_secret(page: &Page<'_>, name: &HookName, secret: &str, is_new: bool) -> Answer {
    let frame =
        Frame::new(page, Section::Hooks, if is_new { "Hook created" } else { "Signing secret rotated" })?;
    page.show(&SecretPage { frame, secret, back: url_of(page, name), is_new })
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let frame = Frame::new(page, Section::Hooks, format!("Delete the hook {}?", quoted(name.as_str())))?;
    let same = by_api(&frame, "DELETE", &format!("hooks/{name}"));

    let effect = "It no longer denies anybody, and claims lose its values.";
    ask_first(page, frame, effect, "Delete hook", url_of(page, &name), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let hook = hook_name(page.call.parameter("hook"))?;
    let message = format!("The hook {} was deleted.", quoted(hook.as_str()));

    page.execute(Action::Hook(HookCommand::Delete { hook })).await?;
    page.done(&format!("/console/{}/hooks", page.account), &message, None)
}
