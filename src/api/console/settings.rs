//! `/console/{account}/settings`: the settings of an account, each with its default and its effect.

mod fields;
mod keys;
mod list;

use std::collections::BTreeMap;

use askama::Template;
use conclave_cluster::state::View;
use warp::http::StatusCode;

use super::forms::{Change, rule, undo_of};
use super::frame::{Frame, Section, Undo};
use super::members::{quoted, some_roles};
use super::numbers::grouped;
use super::page::{Page, Saved, page};
use super::undo::offered;
use crate::api::{Answer, Route};
use crate::app::permit::ReadSettings;
use crate::app::{Done, Failure};
use crate::domain::audit::{self, AuditHead, Trail};
use crate::domain::authority::permission;
use crate::domain::{AccountId, Rejection, Reply, Resource};
use crate::http::problem::Problem;
use fields::{Fields, InputError};
use keys::KeyRow;
use list::{Input, Known, ON, Part, Setting};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/settings", permission::READ_SETTINGS => settings_page),
        page!(POST "/console/{account}/settings/{part}", permission::WRITE_SETTINGS => save, part),
        page!(POST "/console/{account}/settings/{part}/restore", permission::WRITE_SETTINGS => restore, part),
        page!(POST "/console/{account}/signing-keys/replace", by_apply => keys::replace),
        page!(GET "/console/{account}/signing-keys/revoke", permission::WRITE_KEYS => keys::ask_to_revoke),
        page!(POST "/console/{account}/signing-keys/revoke", by_apply => keys::revoke),
    ]
}

#[derive(Template)]
#[template(path = "settings.html", config = "src/api/console/pages/askama.toml")]
struct SettingsPage {
    frame: Frame,
    parts: Vec<PartView>,
    /// The revision of the shown settings.
    revision: u64,
    may_write: bool,
    /// The names of roles to choose from.
    roles: Vec<String>,
    keys: Vec<KeyRow>,
    may_replace: bool,
}

/// A group of settings that one form saves together.
struct PartView {
    name: &'static str,
    title: &'static str,
    /// Further information about the group.
    about: String,
    fields: Vec<FieldView>,
    /// An error that belongs to no single field.
    error: Option<String>,
    /// Values that another user has saved in the meantime: the label of the setting, the saved value, and the typed one.
    theirs: Vec<(&'static str, String, String)>,
}

struct FieldView {
    id: String,
    setting: &'static Setting,
    value: String,
    default: String,
    error: Option<String>,
    /// The minimum and the maximum of a number.
    range: Option<(u64, u64)>,
    /// Whether a switch is on.
    switch: Option<bool>,
    /// The options, and whether each is selected.
    choices: Vec<(&'static str, &'static str, bool)>,
    takes_roles: bool,
}

/// A form that was rejected.
struct Rejected {
    input: Fields,
    reason: Reason,
}

enum Reason {
    /// Another user has changed these settings in the meantime.
    Stale,
    /// An error in this field, or in the whole form if the name is empty.
    Invalid(&'static str, String),
}

impl Rejected {
    const fn status(&self) -> StatusCode {
        match self.reason {
            Reason::Stale => StatusCode::PRECONDITION_FAILED,
            Reason::Invalid(..) => StatusCode::UNPROCESSABLE_ENTITY,
        }
    }

    fn error_at(&self, name: &str) -> Option<String> {
        match &self.reason {
            Reason::Invalid(field, text) if *field == name => Some(text.clone()),
            Reason::Invalid(..) | Reason::Stale => None,
        }
    }
}

impl PartView {
    fn new(stored: &Fields, about: String, rejected: Option<&Rejected>) -> Self {
        let part = stored.part;
        let rejected = rejected.filter(|rejected| rejected.input.part == part);
        let shown = rejected.map_or(stored, |rejected| &rejected.input);
        let is_stale = rejected.is_some_and(|rejected| matches!(rejected.reason, Reason::Stale));
        let differing = part.settings().iter().filter(|setting| {
            let name = setting.name;
            is_stale && stored.text(name) != shown.text(name)
        });
        let both = |setting: &Setting| {
            let [theirs, mine] = [stored, shown].map(|fields| setting.display(fields.text(setting.name)));
            (setting.label, theirs, mine)
        };
        let field = |setting: &'static Setting| {
            let error = rejected.and_then(|rejected| rejected.error_at(setting.name));
            FieldView::new(part, setting, shown.text(setting.name), error)
        };
        Self {
            name: part.name(),
            title: part.title(),
            about,
            theirs: differing.map(both).collect(),
            fields: part.settings().iter().map(field).collect(),
            error: rejected.and_then(|rejected| rejected.error_at("")),
        }
    }
}

impl FieldView {
    fn new(part: Part, setting: &'static Setting, value: &str, error: Option<String>) -> Self {
        let mut view = Self {
            id: format!("{}-{}", part.name(), setting.name),
            setting,
            value: value.to_owned(),
            default: setting.display(&(setting.text)(&Known::default())),
            error,
            range: None,
            switch: None,
            choices: Vec::new(),
            takes_roles: false,
        };
        match setting.input {
            Input::Number(least, most, _) => view.range = Some((least, most)),
            Input::Switch => view.switch = Some(value == ON),
            Input::Choice(all) => {
                let choices = all.iter().map(|(choice, label)| (*choice, *label, *choice == value));
                view.choices = choices.collect();
            }
            Input::Roles => view.takes_roles = true,
            Input::Domains => {}
        }
        view
    }
}

/// The rule that rejected a typed value, as a sentence.
pub(super) fn rule_of(failure: &Failure) -> Option<String> {
    let Failure::Rejected(rejection) = failure else { return None };
    // A permission contains no spaces; other reasons do.
    if let Rejection::Forbidden(lacking) = rejection
        && !lacking.contains(' ')
    {
        return Some(format!("This gives {} away, which you may not do yourself.", quoted(lacking)));
    }
    let is_rule = matches!(rejection, Rejection::Invalid { .. } | Rejection::LimitReached { .. });
    let is_rule = is_rule || matches!(rejection, Rejection::Misplaced(_) | Rejection::NoMail);
    is_rule.then(|| rule(rejection.clone()))
}

async fn settings_page(page: &Page<'_>) -> Answer {
    show_settings(page, page.view, None)
}

fn show_settings(page: &Page<'_>, rows: &View, rejected: Option<&Rejected>) -> Answer {
    let permit = page.permit_at::<ReadSettings>(rows)?;
    let (rows, account) = (permit.rows(), permit.account());
    let known = Known::of(rows, account)?;
    let kept = kept(rows, account)?;
    let part = |part: Part| {
        let about = if part == Part::Retention { kept.clone() } else { String::new() };
        PartView::new(&Fields::of(part, &known), about, rejected)
    };
    let may_write = page.holds(permission::WRITE_SETTINGS)?;
    let template = SettingsPage {
        frame: Frame::new(page, Section::Settings, "Settings")?,
        parts: Part::ALL.into_iter().map(part).collect(),
        revision: Resource::Settings.revision(rows, account)?,
        may_write,
        roles: if may_write { some_roles(page, rows)? } else { Vec::new() },
        keys: keys::list(rows, account, page.now())?,
        may_replace: page.holds(permission::WRITE_KEYS)?,
    };
    page.render(rejected.map_or(StatusCode::OK, Rejected::status), &template)
}

/// The number of audit records.
fn kept(rows: &View, account: AccountId) -> Result<String, Rejection> {
    let count = |trail| {
        let AuditHead { sequence, first, .. } = audit::head(rows, account, trail)?;
        Ok::<_, Rejection>(grouped(if first == 0 { 0 } else { (sequence + 1).saturating_sub(first) }))
    };
    let (acts, checks) = (count(Trail::Acts)?, count(Trail::Checks)?);
    Ok(format!("Records kept now: {acts} of changes and sign-ins, {checks} of permission checks."))
}

fn named(part: &str) -> Result<Part, Problem> {
    Part::named(part).ok_or_else(|| Problem::not_found("There are no such settings."))
}

async fn save(page: &Page<'_>, part: &str) -> Answer {
    let (part, account) = (named(part)?, page.account);
    let input: BTreeMap<String, String> = page.form()?;
    let seen = input.get("revision").and_then(|revision| revision.parse().ok());
    let input = Fields::from_form(part, input);
    let rows = page.rows()?;
    let (known, revision) = (Known::of(&rows, account)?, Resource::Settings.revision(&rows, account)?);
    let stored = Fields::of(part, &known);
    if input != stored && is_stale(&rows, account, &stored, seen.unwrap_or(revision), revision)? {
        return show_settings(page, &rows, Some(&Rejected { input, reason: Reason::Stale }));
    }
    let action = match input.action(&known, page) {
        Ok(action) => action,
        Err(InputError::Problem(problem)) => return Err(problem),
        Err(InputError::Field(name, text)) => {
            let rejected = Rejected { input, reason: Reason::Invalid(name, text) };
            return show_settings(page, &rows, Some(&rejected));
        }
    };
    let saved = match page.save(Resource::Settings, revision, action).await? {
        Saved::Done(saved) => saved,
        Saved::Conflict(newest) => {
            return show_settings(page, &newest, Some(&Rejected { input, reason: Reason::Stale }));
        }
        Saved::Failed(failure) => {
            let Some(text) = rule_of(&failure) else { return Err(page.problem(failure)) };
            let rejected = Rejected { input, reason: Reason::Invalid("", text) };
            return show_settings(page, &rows, Some(&rejected));
        }
    };
    let path = format!("/console/{account}/settings");
    if saved.reply == Reply::Changed(false) {
        return page.done(&path, "Nothing was changed: it was so already.", None);
    }
    let message = format!("The settings under {} are saved.", quoted(part.title()));
    // The settings are saved, even if the undo cannot be created.
    page.done(&path, &message, undo(page, &saved, part, &known).unwrap_or_default())
}

/// Whether another user has changed these settings since the revision `seen`. Other settings share the revision.
fn is_stale(
    rows: &View,
    account: AccountId,
    stored: &Fields,
    seen: u64,
    revision: u64,
) -> Result<bool, Rejection> {
    if seen == revision {
        return Ok(false);
    }
    let then = match rows.as_of(seen) {
        // At revision 0, no settings were stored.
        _ if seen == 0 => Known::default(),
        Ok(then) => Known::of(&then, account)?,
        // The revision is no longer kept.
        Err(_) => return Ok(true),
    };
    Ok(Fields::of(stored.part, &then) != *stored)
}

/// The form behind "Undo", if the user may run it.
fn undo(page: &Page<'_>, saved: &Done, part: Part, before: &Known) -> Result<Option<Undo>, Problem> {
    let opposite = Fields::of(part, before).action(before, page).map_err(InputError::problem)?;
    let action = format!("/console/{}/settings/{}/restore", page.account, part.name());
    Ok(offered(page, &saved.view, &opposite, undo_of(saved, action), None))
}

/// Undoes the change of this revision.
async fn restore(page: &Page<'_>, part: &str) -> Answer {
    let part = named(part)?;
    let change: Change = page.form()?;
    let before = Known::of(&change.before(page)?, page.account)?;
    let action = Fields::of(part, &before).action(&before, page).map_err(InputError::problem)?;
    page.execute_if(Resource::Settings, change.revision, action).await?;
    let message = format!("The settings under {} are as they were before.", quoted(part.title()));
    page.done(&format!("/console/{}/settings", page.account), &message, None)
}
