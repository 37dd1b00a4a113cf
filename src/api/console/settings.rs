//! `/console/{account}/settings`: the settings of an account, each with its default and its effect.

mod fields;
mod keys;
mod list;

use std::collections::BTreeMap;

use askama::Template;
use conclave_cluster::state::View;
use warp::http::StatusCode;

use super::cluster_words::grouped;
use super::forms::{Change, execute, fields_of, rule, undo_of};
use super::frame::{Frame, Section, Undo, done, show};
use super::members::{quoted, some_roles};
use super::signed_in::SignedIn;
use super::undo::{must_hold, offered, rows_for};
use crate::api::call::Call;
use crate::api::{Answer, Api, Route, route};
use crate::app::permit::ReadSettings;
use crate::app::{Done, Failure};
use crate::domain::audit::{self, AuditHead, Trail};
use crate::domain::authority::permission;
use crate::domain::{AccountId, Expectation, Rejection, Reply, Resource};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use fields::{Fields, Refused};
use keys::KeyRow;
use list::{Input, Known, ON, Part, Setting};

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/settings", SignedIn => settings_page),
        route!(POST "/console/{account}/settings/{part}", SignedIn => save, part),
        route!(POST "/console/{account}/settings/{part}/restore", SignedIn => restore, part),
        route!(POST "/console/{account}/signing-keys/replace", SignedIn => keys::replace),
        route!(GET "/console/{account}/signing-keys/revoke", SignedIn => keys::ask_to_revoke),
        route!(POST "/console/{account}/signing-keys/revoke", SignedIn => keys::revoke),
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
struct Again {
    typed: Fields,
    why: Why,
}

enum Why {
    /// Another user has changed these settings in the meantime.
    Stale,
    /// An error in this field, or in the whole form if the name is empty.
    Wrong(&'static str, String),
}

impl Again {
    const fn status(&self) -> StatusCode {
        match self.why {
            Why::Stale => StatusCode::PRECONDITION_FAILED,
            Why::Wrong(..) => StatusCode::UNPROCESSABLE_ENTITY,
        }
    }

    fn error_at(&self, name: &str) -> Option<String> {
        match &self.why {
            Why::Wrong(field, text) if *field == name => Some(text.clone()),
            Why::Wrong(..) | Why::Stale => None,
        }
    }
}

impl PartView {
    fn new(stored: &Fields, about: String, again: Option<&Again>) -> Self {
        let part = stored.part;
        let again = again.filter(|again| again.typed.part == part);
        let shown = again.map_or(stored, |again| &again.typed);
        let is_stale = again.is_some_and(|again| matches!(again.why, Why::Stale));
        let differing = part.settings().iter().filter(|setting| {
            let name = setting.name;
            is_stale && stored.text(name) != shown.text(name)
        });
        let both = |setting: &Setting| {
            let [theirs, mine] = [stored, shown].map(|fields| setting.words(fields.text(setting.name)));
            (setting.label, theirs, mine)
        };
        let field = |setting: &'static Setting| {
            let error = again.and_then(|again| again.error_at(setting.name));
            FieldView::new(part, setting, shown.text(setting.name), error)
        };
        Self {
            name: part.name(),
            title: part.title(),
            about,
            theirs: differing.map(both).collect(),
            fields: part.settings().iter().map(field).collect(),
            error: again.and_then(|again| again.error_at("")),
        }
    }
}

impl FieldView {
    fn new(part: Part, setting: &'static Setting, value: &str, error: Option<String>) -> Self {
        let mut view = Self {
            id: format!("{}-{}", part.name(), setting.name),
            setting,
            value: value.to_owned(),
            default: setting.words(&(setting.text)(&Known::default())),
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
                let choices = all.iter().map(|(choice, words)| (*choice, *words, *choice == value));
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

async fn settings_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    show_settings(api, call, signed, &signed.view, None)
}

fn show_settings(api: &Api, call: &Call, signed: &SignedIn, rows: &View, again: Option<&Again>) -> Answer {
    let permit = signed.caller.authorize::<ReadSettings>(&signed.view, rows)?;
    let (rows, account) = (permit.rows(), permit.account());
    let known = Known::of(rows, account)?;
    let kept = kept(rows, account)?;
    let part = |part: Part| {
        let about = if part == Part::Retention { kept.clone() } else { String::new() };
        PartView::new(&Fields::of(part, &known), about, again)
    };
    let may_write = signed.holds(permission::WRITE_SETTINGS)?;
    let page = SettingsPage {
        frame: Frame::new(api, call, signed, Section::Settings, "Settings")?,
        parts: Part::ALL.into_iter().map(part).collect(),
        revision: Resource::Settings.revision(rows, account)?,
        may_write,
        roles: if may_write { some_roles(signed, rows)? } else { Vec::new() },
        keys: keys::list(rows, account, signed.now(api))?,
        may_replace: signed.holds(permission::WRITE_KEYS)?,
    };
    show(signed, call, again.map_or(StatusCode::OK, Again::status), &page)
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

async fn save(api: &Api, call: &Call, signed: &SignedIn, part: &str) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let (part, account) = (named(part)?, signed.account);
    let typed: BTreeMap<String, String> = fields_of(call)?;
    let seen = typed.get("revision").and_then(|revision| revision.parse().ok());
    let typed = Fields::typed(part, typed);
    let request = signed.request(call)?;
    let rows = rows_for(api, signed, &request);
    let (known, revision) = (Known::of(&rows, account)?, Resource::Settings.revision(&rows, account)?);
    let stored = Fields::of(part, &known);
    if typed != stored && is_stale(&rows, account, &stored, seen.unwrap_or(revision), revision)? {
        return show_settings(api, call, signed, &rows, Some(&Again { typed, why: Why::Stale }));
    }
    let action = match typed.action(&known, signed) {
        Ok(action) => action,
        Err(Refused::Problem(problem)) => return Err(problem),
        Err(Refused::Field(name, text)) => {
            let again = Again { typed, why: Why::Wrong(name, text) };
            return show_settings(api, call, signed, &rows, Some(&again));
        }
    };
    let expect = vec![Expectation { resource: Resource::Settings, revision }];
    let saved = match signed.execute(api, &request, expect, action).await {
        Ok(saved) => saved,
        Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
            let newest = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            return show_settings(api, call, signed, &newest, Some(&Again { typed, why: Why::Stale }));
        }
        Err(failure) => {
            let Some(text) = rule_of(&failure) else { return Err(signed.refused(call, failure)) };
            let again = Again { typed, why: Why::Wrong("", text) };
            return show_settings(api, call, signed, &rows, Some(&again));
        }
    };
    let page = format!("/console/{account}/settings");
    if saved.reply == Reply::Changed(false) {
        return done(signed, &page, "Nothing was changed: it was so already.", None);
    }
    let said = format!("The settings under {} are saved.", quoted(part.title()));
    // The settings are saved, even if the undo cannot be created.
    done(signed, &page, &said, undo(api, signed, &saved, part, &known).unwrap_or_default())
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
fn undo(
    api: &Api,
    signed: &SignedIn,
    saved: &Done,
    part: Part,
    before: &Known,
) -> Result<Option<Undo>, Problem> {
    let opposite = Fields::of(part, before).action(before, signed).map_err(Refused::problem)?;
    let action = format!("/console/{}/settings/{}/restore", signed.account, part.name());
    Ok(offered(api, signed, &saved.view, &opposite, undo_of(saved, action), None))
}

/// Undoes the change of this revision.
async fn restore(api: &Api, call: &Call, signed: &SignedIn, part: &str) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let part = named(part)?;
    let change: Change = fields_of(call)?;
    let before = Known::of(&change.before(signed)?, signed.account)?;
    let action = Fields::of(part, &before).action(&before, signed).map_err(Refused::problem)?;
    let expect = vec![Expectation { resource: Resource::Settings, revision: change.revision }];
    execute(api, call, signed, expect, action).await?;
    let said = format!("The settings under {} are as they were before.", quoted(part.title()));
    done(signed, &format!("/console/{}/settings", signed.account), &said, None)
}
