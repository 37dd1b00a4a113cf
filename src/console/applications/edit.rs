//! Saves a tab of an application. The form names its fields, and only those that were changed are sent.

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::detail::show;
use super::fields::{self, ALLOW_HTTP, CONSENT, JWKS, JWKS_URI, SERVICE_ACCOUNT, values_of};
use super::tab::Tab;
use super::{api_access, compatibility, existing, ldap, page_of, proxy, shared_groups, tile};
use crate::api::Answer;
use crate::api::native::{client_changes, client_json};
use crate::app::openid::profile::check_profile_keys;
use crate::app::permit::ReadClients;
use crate::app::{Done, Failure};
use crate::controls::{Field, ON, Rejected, Values};
use crate::domain::openid::client::{self, Client, ClientId, ClientSetting};
use crate::domain::openid::{OpenIdCommand, access, pattern, profile};
use crate::domain::{Action, Noun, Rejection, Reply, Resource, Stored};
use crate::forms::{Change, undo_of};
use crate::frame::Section;
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::page::{Page, Saved};
use crate::preview::{AccessPreview, ask_if_revoking};
use crate::undo::offered;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Hidden {
    tab: String,
    /// The names of the form's fields, separated by spaces.
    fields: String,
    revision: u64,
    /// The name of `consent` in the form of earlier releases.
    asks_consent: bool,
}

impl Hidden {
    fn of(page: &Page<'_>) -> Result<Self, Problem> {
        let mut rest = page.call.form_text()?.to_owned();
        for repeated in ["grant_types", compatibility::GROUPS_IN.name, shared_groups::SELECTED.name] {
            rest = query::split_off(&rest, repeated).1;
        }
        form::parse(rest.as_bytes())
    }
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let hidden = Hidden::of(page)?;
    let fields = fields::named(&hidden.fields);
    save_fields(page, &hidden, &fields, &Values::typed(&fields, page.call.form_text()?)).await
}

/// The form of earlier releases. It has another URL, because their nodes would clear the fields that a tab lacks.
pub(super) async fn save_released(page: &Page<'_>) -> Answer {
    let (hidden, fields) = (Hidden::of(page)?, fields::named("name redirect_uris logout_uris consent"));
    let mut typed = Values::typed(&fields, page.call.form_text()?);
    if hidden.asks_consent {
        typed.set(CONSENT.name, "ask");
    }
    save_fields(page, &hidden, &fields, &typed).await
}

/// The patch for the shared groups and the tile, which the Access form of earlier releases has. It is empty for other forms.
pub(super) fn moved_from_access(
    page: &Page<'_>,
    rows: &View,
    client: &Stored<Client>,
    revision: u64,
) -> Result<Map<String, Value>, Problem> {
    let fields = [shared_groups::FIELDS, tile::FIELDS].concat();
    let typed = Values::typed(&fields, page.call.form_text()?);
    if typed.text("share").is_empty() {
        return Ok(Map::new());
    }
    if overwrites(page, rows, client, revision, (&fields, &typed))? {
        return Err(Problem::conflict(
            "conflict",
            "Someone else has changed this application. Reload its page.",
        ));
    }

    let stored = values_of(page, rows, &client.value)?;
    let mut patch = typed.parse_changes(&fields, &stored, Ok).map_err(|_| Problem::internal())?;
    shared_groups::nest(&mut patch, &typed);
    tile::nest(&mut patch);
    Ok(patch)
}

/// Whether a form that showed this revision would overwrite a later change of its fields.
fn overwrites(
    page: &Page<'_>,
    rows: &View,
    client: &Stored<Client>,
    revision: u64,
    (fields, typed): (&[Field], &Values),
) -> Result<bool, Problem> {
    if revision == client.revision {
        return Ok(false);
    }

    let mut shown = None;
    if let Ok(then) = rows.as_of(revision)
        && let Some(row) = client::find(&then, page.account, &client.value.id)?
    {
        shown = Some(values_of(page, &then, &row.value)?);
    }
    Ok(typed.overwrites(fields, &values_of(page, rows, &client.value)?, shown.as_ref()))
}

async fn save_fields(page: &Page<'_>, hidden: &Hidden, fields: &[Field], typed: &Values) -> Answer {
    let (rows, tab) = (page.rows()?, Tab::named(&hidden.tab));
    let row = existing(&page.permit_at(&rows)?, page.call)?;
    let (before, stored) = (&row.value, values_of(page, &rows, &row.value)?);
    if overwrites(page, &rows, &row, hidden.revision, (fields, typed))? {
        return show(page, &rows, tab, Some(&typed.stale())).await;
    }
    let settings = match validate(page, &rows, before, fields, (typed, &stored)) {
        Ok(settings) => settings,
        Err(rejected) => return show(page, &rows, tab, Some(&rejected)).await,
    };
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: before.id.clone(), settings });

    let preview = Box::pin(AccessPreview::of_client_change(page, &action));
    if let Some(confirmation) =
        ask_if_revoking(page, preview, Section::Applications, page_of(page.account, &before.id)).await?
    {
        return Ok(confirmation);
    }

    let saved = match page.save(Resource::Client(before.id.clone()), row.revision, action).await? {
        Saved::Done(saved) => saved,
        Saved::Conflict(newest) => return show(page, &newest, tab, Some(&typed.stale())).await,
        Saved::Failed(Failure::Rejected(Rejection::NotFound(Noun::ServiceAccount))) => {
            let why = "The service account of this application was deleted. Clear or replace it first.";
            return show(page, &rows, tab, Some(&typed.invalid(SERVICE_ACCOUNT.name, why))).await;
        }
        Saved::Failed(failure) => {
            let Some(rejected) = typed.failed(&failure) else { return Err(page.problem(failure)) };
            return show(page, &rows, tab, Some(&rejected)).await;
        }
    };
    done(page, &before.id, tab, &saved, &rows)
}

/// Redirects to the tab after a change, and offers to undo it. `earlier` has the rows before the change.
pub(super) fn done(page: &Page<'_>, client: &ClientId, tab: Tab, saved: &Done, earlier: &View) -> Answer {
    let here = page_of(page.account, client);
    let back = format!("{here}?tab={}", tab.name());
    if saved.reply == Reply::Changed(false) {
        return page.done(&back, "There were no changes to save.", None);
    }
    // No undo brings back what the profile has revoked.
    if profile::of(earlier, page.account, client)?.is_none()
        && profile::of(&saved.view, page.account, client)?.is_some()
    {
        return page.done(
            &back,
            "The application was saved. Its secrets, federated credentials and sessions were revoked.",
            None,
        );
    }

    let mut undo = undo_of(saved, format!("{here}/restore"));
    undo.fields.push(("tab".to_owned(), tab.name().to_owned()));
    // The change is saved, even if it cannot be undone.
    let opposite = opposite(page, &saved.view, earlier).ok();
    page.done(
        &back,
        "The application was saved.",
        opposite.and_then(|action| offered(page, &saved.view, &action, undo, None)),
    )
}

fn validate(
    page: &Page<'_>,
    rows: &View,
    before: &Client,
    fields: &[Field],
    (typed, stored): (&Values, &Values),
) -> Result<Vec<ClientSetting>, Rejected> {
    if !typed.text(JWKS.name).is_empty() && !typed.text(JWKS_URI.name).is_empty() {
        return Err(typed.invalid(JWKS.name, "Enter either the URL or the keys, not both."));
    }
    let allows_http = [typed, stored].iter().any(|values| values.text(ALLOW_HTTP.name) == ON);
    let settings = typed.parse_changes(fields, stored, |mut patch| {
        api_access::nest(&mut patch, typed)?;
        compatibility::nest(&mut patch, typed);
        ldap::nest(&mut patch, typed, access::of(rows, page.account, &before.id)?.is_some());
        shared_groups::nest(&mut patch, typed);
        tile::nest(&mut patch);
        let patch = proxy::nested(patch);
        let settings =
            client_changes(&Value::Object(patch), allows_http, rows, page.caller).map_err(|problem| {
                let unknown =
                    Rejection::invalid(SERVICE_ACCOUNT.name, "there is no service account with this name");
                if problem.code() == "not_found" { unknown.into() } else { problem }
            })?;
        pattern::check_settings(&settings, Some(before))?;
        Ok(settings)
    })?;

    // Not above, where each field is also checked by itself.
    check_profile_keys(rows, page.account, &before.id, &settings)
        .map_err(|rejection| typed.invalid_in(fields, &rejection.into()))?;
    Ok(settings)
}

/// The command that turns the client in `rows` back into the one in `earlier`.
fn opposite(page: &Page<'_>, rows: &View, earlier: &View) -> Result<Action, Problem> {
    let now = existing(&page.permit_at(rows)?, page.call)?.value;
    let before = existing(&page.permit_at(earlier)?, page.call)?.value;
    let (old, new) = (client_json(earlier, page.account, &before)?, client_json(rows, page.account, &now)?);
    let names = [&old, &new].into_iter().filter_map(Value::as_object).flat_map(Map::keys);
    let changed = names.filter(|name| *name != "updated_at" && old.get(name) != new.get(name));
    let patch = changed.map(|name| (name.clone(), old.get(name).cloned().unwrap_or_default())).collect();
    let settings =
        client_changes(&Value::Object(patch), old.get(ALLOW_HTTP.name).is_some(), rows, page.caller)?;
    Ok(Action::OpenId(OpenIdCommand::UpdateClient { client: now.id, settings }))
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let (change, tab): (Change, _) = (page.form()?, Tab::named(&Hidden::of(page)?.tab));
    let earlier = change.before(page)?;
    let before = existing(&page.permit_at::<ReadClients>(&earlier)?, page.call)?.value;
    let action = opposite(page, &page.rows()?, &earlier)?;

    let preview = Box::pin(AccessPreview::of_client_change(page, &action));
    if let Some(confirmation) =
        ask_if_revoking(page, preview, Section::Applications, page_of(page.account, &before.id)).await?
    {
        return Ok(confirmation);
    }

    page.execute_if(Resource::Client(before.id.clone()), change.revision, action).await?;
    let back = format!("{}?tab={}", page_of(page.account, &before.id), tab.name());
    page.done(&back, "The change was undone.", None)
}
