//! SAML: the tabs of an application that gets assertions, and the values to enter on its side.

pub(super) mod connection;
pub(super) mod keys;
mod settings;

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde_json::Value;

use super::access::recent_checks;
use super::detail::{Context, show};
use super::edit;
use super::tab::Tab;
use crate::api::native::{client_json, client_settings, fetch_saml_metadata};
use crate::api::{Answer, Route};
use crate::app::saml::REJECTION_EVENT;
use crate::app::saml::check_encryption;
use crate::controls::{Controls, Field, Rejected, Values};
use crate::domain::authority::permission;
use crate::domain::openid::client::{Client, ClientSetting};
use crate::domain::openid::{self, OpenIdCommand, access};
use crate::domain::saml::application;
use crate::domain::{Action, Resource, Stored, level};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::page::{Page, Saved, page};
use crate::saml_keys::KeyRow;
use crate::time::Moment;
use crate::upload::{METADATA_LIMIT, SMALL_FILE};
pub(super) use settings::SamlForm;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(POST "/console/{account}/new-application/saml", permission::WRITE_CLIENTS => connection::create)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/applications/{client}/saml", permission::WRITE_CLIENTS => settings::save)
            .upload(SMALL_FILE),
        page!(POST "/console/{account}/applications/{client}/add-saml", permission::WRITE_CLIENTS => connection::add)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/applications/{client}/saml-metadata", permission::WRITE_CLIENTS => connection::import)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/applications/{client}/remove-saml", permission::WRITE_CLIENTS => connection::ask_to_remove),
        page!(POST "/console/{account}/applications/{client}/remove-saml", permission::WRITE_CLIENTS => connection::remove),
        page!(POST "/console/{account}/applications/{client}/saml-keys", permission::WRITE_CLIENTS => keys::add),
        page!(GET "/console/{account}/applications/{client}/saml-keys/{key}/certificate.pem", permission::READ_CLIENTS => keys::download),
        page!(POST "/console/{account}/applications/{client}/saml-keys/{key}/activate", permission::WRITE_CLIENTS => keys::activate),
        page!(GET "/console/{account}/applications/{client}/saml-keys/{key}/delete", permission::WRITE_CLIENTS => keys::ask_to_delete),
        page!(POST "/console/{account}/applications/{client}/saml-keys/{key}/delete", permission::WRITE_CLIENTS => keys::delete),
    ]
}

/// Whether an application uses SAML, or could.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Unavailable,
    Available,
    /// It lacks the entity ID or an ACS URL, so nobody can sign in yet.
    Incomplete,
    Ready,
}

/// The identity provider, as the application must be told about it.
#[derive(Template)]
#[template(path = "application_saml_details.html", config = "pages/askama.toml")]
pub(super) struct Details {
    here: String,
    pub(super) entity_id: String,
    is_idp_initiated: bool,
    /// The active key.
    pub(super) key: KeyRow,
}

impl HtmlSafe for Details {}

#[derive(Template)]
#[template(path = "application_saml.html", config = "pages/askama.toml")]
pub(super) struct SamlTab {
    here: String,
    /// The idempotency key of the forms.
    once: String,
    may_edit: bool,
    /// `None` for an application without SAML.
    connected: Option<(Details, SamlForm)>,
    /// The form that imports metadata or, without SAML, the one that adds it.
    controls: Controls,
    /// The import is folded away, unless it is needed or has failed.
    shows_import: bool,
    has_metadata_url: bool,
    /// Who can sign in after SAML is added.
    access_note: &'static str,
    /// The cause, the time and the count of each; `None` if the signed-in user may not read the audit log.
    rejections: Option<Vec<(String, Moment, u32)>>,
    /// The URL of the audit log with all rejections.
    all_rejections: String,
}

impl HtmlSafe for SamlTab {}

impl Status {
    pub(super) fn of(page: &Page<'_>, rows: &View, client: &Client) -> Result<Self, Problem> {
        // With SAML, a client without redirect URIs would lose its grants.
        let keeps_grants = client.grants.is_empty() || !client.redirect_uris.is_empty();
        Ok(match application::of(rows, page.account, &client.id)? {
            Some(saml) if saml.entity_id.is_none() || saml.acs_urls.is_empty() => Self::Incomplete,
            Some(_) => Self::Ready,
            None if keeps_grants
                && !openid::profile::is_fapi(rows, page.account, client)
                && !client.id.is_self_made()
                && level::of(rows)? >= level::SAML =>
            {
                Self::Available
            }
            None => Self::Unavailable,
        })
    }

    pub(super) const fn is_used(self) -> bool {
        matches!(self, Self::Incomplete | Self::Ready)
    }
}

impl Details {
    /// `None` for an application without SAML.
    pub(super) async fn of(context: &Context<'_>) -> Result<Option<Self>, Problem> {
        let Context { page, rows, client, .. } = *context;
        let Some(saml) = application::of(rows, page.account, &client.id)? else { return Ok(None) };
        let base = openid::base(rows)?.ok_or_else(Problem::internal)?;
        let active = keys::of(page, &client.id).list(page, rows).await?.into_iter().next();

        Ok(Some(Self {
            here: context.here(),
            entity_id: application::issuer(&base, page.account, &client.id),
            is_idp_initiated: saml.is_idp_initiated,
            key: active.ok_or_else(Problem::internal)?,
        }))
    }
}

impl SamlTab {
    pub(super) async fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, client, rejected, may_edit, .. } = *context;
        let saml = application::of(rows, page.account, &client.id)?;
        let target = format!("client/{}", client.id);
        let query = encode(&[("trail", "checks"), ("action", REJECTION_EVENT), ("target", &target)]);

        let details = Details::of(context).await?;
        let records = if saml.is_some() { recent_checks(page, REJECTION_EVENT, target).await? } else { None };
        let rejections = records.map(|records| {
            records.into_iter().map(|one| (one.detail, Moment::new(one.at, page.now()), one.count)).collect()
        });

        let rejected = rejected.filter(|rejected| rejected.has(&connection::METADATA));
        let fields: &[Field] = if saml.is_some() { &connection::IMPORT } else { &connection::FIELDS };
        Ok(Self {
            here: context.here(),
            once: context.once()?,
            may_edit,
            connected: details
                .map(|details| SamlForm::new(context).map(|form| (details, form)))
                .transpose()?,
            controls: Controls::new(fields, &connection::blank(), rejected).disabled_unless(may_edit),
            shows_import: rejected.is_some() || Status::of(page, rows, client)? == Status::Incomplete,
            has_metadata_url: saml.is_some_and(|saml| saml.metadata_url.is_some()),
            rejections,
            access_note: if access::of(rows, page.account, &client.id)?.is_some() {
                "Its access rule applies to SAML too."
            } else {
                "It has no access rule, so all users can sign in with SAML too."
            },
            all_rejections: format!("/console/{}/audit?{query}", page.account),
        })
    }
}

/// A submitted form, and the fields at which its errors may appear.
struct Submitted<'f> {
    tab: Tab,
    fields: &'f [Field],
    typed: &'f Values,
}

impl Submitted<'_> {
    /// The settings of a patch, with those from the metadata at its `metadata_url`.
    async fn settings(
        &self,
        page: &Page<'_>,
        rows: &View,
        mut patch: Value,
    ) -> Result<Vec<ClientSetting>, Rejected> {
        let fetched = fetch_saml_metadata(page.app, page.account, &mut patch).await;
        let settings = fetched.and_then(|()| client_settings(&patch, rows, page.caller));
        settings.map_err(|problem| self.typed.invalid_in(self.fields, &problem))
    }

    /// Saves a patch of the client, or shows the form again.
    async fn save(&self, page: &Page<'_>, rows: &View, client: &Stored<Client>, patch: Value) -> Answer {
        let settings = match self.settings(page, rows, patch).await {
            Ok(settings) => settings,
            Err(rejected) => return show(page, rows, self.tab, Some(&rejected)).await,
        };
        let id = &client.value.id;
        if let Err(rejection) = check_encryption(rows, page.account, id, &settings) {
            let rejected = self.typed.invalid_in(self.fields, &rejection.into());
            return show(page, rows, self.tab, Some(&rejected)).await;
        }

        let action = Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings });
        match page.save(Resource::Client(id.clone()), client.revision, action.clone()).await? {
            Saved::Done(done) => {
                page.app.complete_saml(page.account, &action, &page.request()?).await;
                edit::done(page, id, self.tab, &done, rows)
            }
            Saved::Conflict(newest) => {
                show(page, &newest, self.tab, Some(&self.typed.invalid("", STALE))).await
            }
            Saved::Failed(failure) => {
                let Some(rejected) = self.typed.failed_in(self.fields, &failure) else {
                    return Err(page.problem(failure));
                };
                show(page, rows, self.tab, Some(&rejected)).await
            }
        }
    }
}

/// The member `saml` of a client, as the API shows it.
pub(super) fn json_of(page: &Page<'_>, rows: &View, client: &Client) -> Result<Value, Problem> {
    let missing = || Problem::not_found("This application does not use SAML. It may have been removed.");
    let shown = client_json(rows, page.account, client)?;
    shown.get("saml").filter(|saml| saml.is_object()).cloned().ok_or_else(missing)
}

const STALE: &str = "Someone else has changed this application. Review its settings, and try again.";
