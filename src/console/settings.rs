//! `/console/{account}/settings`: the settings of an account and of its OpenID Provider, in tabs.

mod commands;
mod keys;
mod list;
mod parts;
mod retention;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::branding::{self, LogoChange};
use super::controls::{Controls, Rejected, field_error};
use super::forms::{Change, undo_of};
use super::frame::{Frame, Section, Undo};
use super::members::quoted;
use super::numbers::grouped;
use super::page::{Page, Saved, page};
use super::picker::Source;
use super::time::Moment;
use super::undo::{offered, seen};
use crate::api::{Answer, Route};
use crate::app::permit::ReadSettings;
use crate::app::{Done, Failure};
use crate::domain::audit::{self, AuditHead, Trail};
use crate::domain::authority::permission;
use crate::domain::ldap::app_password::{self, WithoutMfa};
use crate::domain::{AccountId, Principal, Rejection, Reply, factor, sign_in, user};
use crate::http::problem::Problem;
use commands::{Form, InputError, restoring};
use keys::KeyRow;
use parts::{KEYS, MFA, OPENID, TABS};
pub(super) use parts::{Known, Part};
use retention::PendingRetention;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/settings", permission::READ_SETTINGS => open),
        page!(POST "/console/{account}/settings/{part}", permission::WRITE_SETTINGS => save, part),
        page!(POST "/console/{account}/settings/{part}/restore", permission::WRITE_SETTINGS => restore, part),
        page!(POST "/console/{account}/retention/confirm", by_apply => retention::confirm),
        page!(POST "/console/{account}/retention/cancel", permission::WRITE_SETTINGS => retention::cancel),
        page!(POST "/console/{account}/signing-keys/replace", by_apply => keys::rotate),
        page!(GET "/console/{account}/signing-keys/revoke", permission::WRITE_KEYS => keys::ask_to_revoke),
        page!(POST "/console/{account}/signing-keys/revoke", by_apply => keys::revoke),
        page!(GET "/console/{account}/signing-keys/registrations", permission::WRITE_KEYS => keys::ask_to_revoke_registrations),
        page!(POST "/console/{account}/signing-keys/registrations", permission::WRITE_KEYS => keys::revoke_registrations),
    ]
}

#[derive(Template)]
#[template(path = "settings.html", config = "pages/askama.toml")]
struct SettingsPage {
    frame: Frame,
    /// The name and the label of each tab, and whether it is open.
    tabs: Vec<(&'static str, &'static str, bool)>,
    tab: &'static str,
    panels: Vec<Panel>,
    may_write: bool,
    keys: Vec<KeyRow>,
    may_rotate: bool,
    own_mfa: Option<OwnMfa>,
    /// Missing on other tabs, and if there is nothing to report.
    app_passwords: Option<WithoutMfa>,
    pending_retention: Option<PendingRetention>,
}

/// The form of a [`Part`].
struct Panel {
    name: &'static str,
    title: &'static str,
    /// Further information in its footer.
    about: String,
    revision: u64,
    controls: Controls,
}

/// What the MFA settings mean for the administrator who looks at them.
enum OwnMfa {
    Enrolled,
    Missing,
    /// Required from this future time, or already if there is none.
    Required(Option<Moment>),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    tab: String,
}

/// The rule that rejected a typed value, as a sentence.
pub(super) fn rule_of(failure: &Failure) -> Option<String> {
    let Failure::Rejected(rejection) = failure else { return None };
    // A permission contains no spaces; other reasons do.
    if let Rejection::Forbidden(lacking) = rejection
        && !lacking.contains(' ')
    {
        return Some(format!("This requires the permission {}, which you do not have.", quoted(lacking)));
    }
    let is_rule = matches!(rejection, Rejection::Invalid { .. } | Rejection::LimitReached { .. });
    let is_rule = is_rule || matches!(rejection, Rejection::Misplaced(_) | Rejection::NoMail);
    is_rule.then(|| field_error(&rejection.clone().into()))
}

async fn open(page: &Page<'_>) -> Answer {
    let selected: Selected = page.call.query()?;
    show(page, page.view, &selected.tab, None)
}

fn show(page: &Page<'_>, rows: &View, tab: &str, rejected: Option<(Part, &Rejected)>) -> Answer {
    let permit = page.permit_at::<ReadSettings>(rows)?;
    let (rows, account) = (permit.rows(), permit.account());
    let (known, may_write) = (Known::of(rows, account)?, page.holds(permission::WRITE_SETTINGS)?);
    // The API shows the OpenID settings to these callers.
    let has_openid = may_write || page.holds(permission::READ_CLIENTS)?;
    let tabs = || TABS.into_iter().filter(|(name, _)| *name != OPENID || has_openid);
    let tab = tabs().find(|(name, _)| *name == tab).map_or(MFA, |(name, _)| name);
    let roles = if tab == Part::Registration.tab() { Source::AssignableRoles } else { Source::Roles };
    let panel = |part: Part| -> Result<Panel, Problem> {
        let rejected = rejected.filter(|(of, _)| *of == part).map(|(_, rejected)| rejected);
        let controls = Controls::new(&part.fields(), &part.values(&known), rejected);
        Ok(Panel {
            name: part.name(),
            title: part.title(),
            about: if part == Part::Retention { kept(rows, account)? } else { String::new() },
            revision: part.resource().revision(rows, account)?,
            controls: controls
                .with_defaults(&part.values(&Known::default()))
                .disabled_unless(may_write)
                .with_pickers(page, roles)?,
        })
    };
    let template = SettingsPage {
        frame: Frame::new(page, Section::Settings, "Settings")?,
        tabs: tabs().map(|(name, label)| (name, label, name == tab)).collect(),
        tab,
        panels: Part::ALL
            .into_iter()
            .filter(|part| part.tab() == tab)
            .map(panel)
            .collect::<Result<_, _>>()?,
        may_write,
        keys: if tab == KEYS { keys::list(rows, account, page.now())? } else { Vec::new() },
        may_rotate: page.holds(permission::WRITE_KEYS)?,
        own_mfa: if tab == MFA { own_mfa(page, rows)? } else { None },
        app_passwords: if tab == MFA { count_app_passwords(page, rows)? } else { None },
        pending_retention: if tab == Part::Retention.tab() { PendingRetention::read(page)? } else { None },
    };
    page.render(Rejected::status(rejected.map(|(_, rejected)| rejected)), &template)
}

fn show_rejected(page: &Page<'_>, rows: &View, part: Part, rejected: &Rejected) -> Answer {
    if part == Part::Branding {
        return branding::show(page, rows, Some(rejected));
    }
    show(page, rows, part.tab(), Some((part, rejected)))
}

fn own_mfa(page: &Page<'_>, rows: &View) -> Result<Option<OwnMfa>, Rejection> {
    let Principal::User(id) = page.caller.principal() else { return Ok(None) };
    let Some(me) = user::find(rows, page.account, id)? else { return Ok(None) };
    if factor::has_any(rows, page.account, id)? {
        return Ok(Some(OwnMfa::Enrolled));
    }
    let (from, now) = (sign_in::demanded_from(rows, page.account, &me.value)?, page.now());
    Ok(Some(
        from.map_or(OwnMfa::Missing, |from| OwnMfa::Required((now < from).then(|| Moment::new(from, now)))),
    ))
}

fn count_app_passwords(page: &Page<'_>, rows: &View) -> Result<Option<WithoutMfa>, Rejection> {
    /// Bounds the work of the page.
    const MAX_READ: usize = 2_000;

    let count = app_password::count_without_mfa(rows, page.account, page.now(), MAX_READ)?;
    Ok((count != WithoutMfa::default()).then_some(count))
}

/// The number of audit records.
fn kept(rows: &View, account: AccountId) -> Result<String, Rejection> {
    let count = |trail| {
        let AuditHead { sequence, first, .. } = audit::head(rows, account, trail)?;
        Ok::<_, Rejection>(grouped(if first == 0 { 0 } else { (sequence + 1).saturating_sub(first) }))
    };
    Ok(format!("Stored now: {} events, {} access decisions", count(Trail::Acts)?, count(Trail::Checks)?))
}

fn named(part: &str) -> Result<Part, Problem> {
    Part::named(part).ok_or_else(|| Problem::not_found("There are no such settings."))
}

pub(super) async fn save(page: &Page<'_>, part: &str) -> Answer {
    let (part, account, rows) = (named(part)?, page.account, page.rows()?);
    let (before, revision) = (Known::of(&rows, account)?, part.resource().revision(&rows, account)?);
    let stored = part.values(&before);
    let typed = part.typed(page.call.form_text()?, &stored);
    // Other settings share the revision, so the fields are compared.
    if let Some(seen) = seen(page.call)?.filter(|seen| *seen != revision) {
        let shown = known_at(&rows, account, seen)?.map(|known| part.values(&known));
        if typed.overwrites(&part.fields(), &stored, shown.as_ref()) {
            return show_rejected(page, &rows, part, &typed.stale());
        }
    }
    let mut action = match (Form { part, values: &typed, before: &before }).action(page) {
        Ok(action) => action,
        Err(InputError::Problem(problem)) => return Err(problem),
        Err(InputError::Rejected(rejected)) => return show_rejected(page, &rows, part, &rejected),
    };
    if part == Part::Branding {
        match LogoChange::read(page, &typed)? {
            Ok(change) => change.add_to(&mut action, &before),
            Err(rejected) => return show_rejected(page, &rows, part, &rejected),
        }
    }
    if part == Part::DynamicClients {
        // Registrations need these keys, and an unauthenticated request must not create them.
        page.app
            .make_openid_keys(account, &page.request()?)
            .await
            .map_err(|failure| page.problem(failure))?;
    }
    let saved = match page.save(part.resource(), revision, action).await? {
        Saved::Done(saved) => saved,
        Saved::Conflict(newest) => return show_rejected(page, &newest, part, &typed.stale()),
        Saved::Failed(failure) => {
            let Some(rejected) = typed.failed(&failure) else { return Err(page.problem(failure)) };
            return show_rejected(page, &rows, part, &rejected);
        }
    };
    // A transaction does not say whether it has changed anything.
    if saved.reply == Reply::Changed(false) || part.resource().revision(&saved.view, account)? == revision {
        return page.done(&part.page(account), "There were no changes to save.", None);
    }
    page.done(
        &part.page(account),
        &format!("{}: your changes were saved.", part.title()),
        undo(page, &saved, part, &before),
    )
}

/// The settings at an earlier revision, if that is still kept.
fn known_at(rows: &View, account: AccountId, revision: u64) -> Result<Option<Known>, Rejection> {
    if revision == 0 {
        return Ok(Some(Known::default()));
    }
    rows.as_of(revision).ok().map(|then| Known::of(&then, account)).transpose()
}

/// The form behind "Undo", if the user may run it. The settings are saved even if it cannot be offered.
pub(super) fn undo(page: &Page<'_>, saved: &Done, part: Part, before: &Known) -> Option<Undo> {
    // Erased logins do not come back.
    if part == Part::DeletedUsers {
        return None;
    }

    let action = format!("/console/{}/settings/{}/restore", page.account, part.name());
    offered(page, &saved.view, &restoring(part, before, page).ok()?, undo_of(saved, action), None)
}

/// Undoes the change of this revision.
async fn restore(page: &Page<'_>, part: &str) -> Answer {
    let (part, change) = (named(part)?, page.form::<Change>()?);
    let before = Known::of(&change.before(page)?, page.account)?;
    page.execute_if(part.resource(), change.revision, restoring(part, &before, page)?).await?;
    page.done(&part.page(page.account), &format!("{}: the change was undone.", part.title()), None)
}
