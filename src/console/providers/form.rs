//! The forms that create and change an identity provider. The kind is chosen first, and decides the fields.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::fields::{self, About, CLAIM, EXCLUSIVE, EXEMPT, FOR_DOMAINS, ID, MAP, STRUCTURED};
use super::sections::Sections;
use super::{existing, mapping, page_of, saml};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::providers::ProviderView;
use crate::api::native::providers::request::{Parsed, ProviderRequest};
use crate::api::ui::icons;
use crate::app::Failure;
use crate::app::federation::redirect_uri;
use crate::controls::{Field, ON, Rejected, Values, field_error};
use crate::domain::federation::{LinkPolicy, OAuthKind, Provider, ProviderId, ProviderKind, provider};
use crate::domain::{Action, ProviderUid, Rejection, Resource, Stored, level};
use crate::forms::Change;
use crate::frame::{Frame, Section};
use crate::http::json;
use crate::http::problem::Problem;
use crate::page::{Page, Saved};
use crate::picker::read_form;

#[derive(Template)]
#[template(path = "provider_new.html", config = "pages/askama.toml")]
struct NewForm {
    frame: Frame,
    /// The name, the icon and the label of each kind.
    kinds: Vec<(&'static str, &'static str, &'static str)>,
    kind: &'static str,
    about: About,
    controls: Sections,
    redirect_uri: String,
    /// For SAML, in place of the redirect URI.
    saml: Option<saml::Setup>,
}

#[derive(Template)]
#[template(path = "provider_edit.html", config = "pages/askama.toml")]
struct EditForm {
    frame: Frame,
    id: String,
    /// The URL of the provider's page.
    back: String,
    controls: Sections,
    revision: u64,
}

/// Tells switches that are off from the form of an earlier release, which lacks them.
#[derive(Default, Deserialize)]
#[serde(default)]
struct RoutingMarker {
    has_routing: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    r#type: String,
}

impl NewForm {
    fn is_chosen(&self, kind: &str) -> bool {
        self.kind == kind
    }
}

/// Both forms ask for step-up before they are shown: the page that asks later cannot keep a typed secret.
pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    page.require_recent_factor()?;
    let kind = ProviderKind::named(&page.call.query::<Selected>()?.r#type)
        .unwrap_or(ProviderKind::OAuth(OAuthKind::Google));
    show_new(page, kind, &suggested(page, kind)?, None)
}

pub(super) async fn create(page: &Page<'_>, kind: &str) -> Answer {
    let (kind, request) = (ProviderKind::named(kind).ok_or_else(bad_id)?, page.request()?);
    let (fields, uid) = (fields::of(kind, true), ProviderUid::new(page.app.draw_id(&request)?));
    let form = page.call.form_text()?;
    let mut typed = Values::typed(&fields, form);
    if let Err(rejected) = fields::attribute_names(kind).fill_from_json(&mut typed, form) {
        return show_new(page, kind, &typed, Some(&rejected));
    }

    // A switch that is off differs from this only if its default is on.
    let defaults = Values::from_iter([("update_profile", ON.to_owned())]);
    let values = if kind == ProviderKind::Saml {
        saml::with_metadata(page, &typed).await.map(saml::fields::with_default_subject)
    } else if kind == ProviderKind::Ldap {
        Ok(super::ldap::with_preset(typed.clone()))
    } else {
        Ok(typed.clone())
    };
    let left_out = values.as_ref().map_or_default(saml::describe_left_out);
    let parsed = match values.and_then(|values| parse(page, (kind, uid), &fields, &values, &defaults)) {
        Ok(parsed) => parsed,
        Err(rejected) => return show_new(page, kind, &typed, Some(&rejected)),
    };
    let options = parsed.new_options();
    let new = parsed.into_new()?;

    let back = page_of(page, &new.id);
    let action = Action::Federation(options.create_provider(new));
    let rejected = match page.submit(&request, action).await {
        Ok(_) if kind == ProviderKind::Ldap => {
            return page.done(
                &back,
                "The provider was created. Test the connection, then start a dry run.",
                None,
            );
        }
        Ok(_) => {
            let next = if typed.text(fields::HIDDEN.name) == ON {
                "To try it, select Continue with SSO on the sign-in page."
            } else {
                "It is now on the sign-in page."
            };
            return page.done(&back, &format!("The provider was created. {next}{left_out}"), None);
        }
        Err(Failure::Rejected(Rejection::IdTaken)) => typed.invalid(ID.name, "Another provider has this ID."),
        Err(failure) => rejected_by(page, &typed, failure)?,
    };
    show_new(page, kind, &typed, Some(&rejected))
}

/// The values with which the form of a new provider starts.
fn suggested(page: &Page<'_>, kind: ProviderKind) -> Result<Values, Problem> {
    let (about, taken) = (fields::about(kind), provider::list(page.view, page.account)?);
    let mut ids =
        std::iter::once(about.id.to_owned()).chain((2..taken.len() + 2).map(|n| format!("{}-{n}", about.id)));
    let id = ids.find(|id| taken.iter().all(|row| row.value.id.as_str() != id)).unwrap_or_default();
    let texts = [
        ("name", about.name),
        ("link", LinkPolicy::Confirm.name()),
        ("update_profile", ON),
        (saml::fields::SOURCE.name, "url"),
        (saml::fields::SSO_BINDING.name, "redirect"),
        (ID.name, id.as_str()),
    ];
    let mut values: Values = texts.into_iter().map(|(name, text)| (name, text.to_owned())).collect();
    if kind == ProviderKind::Ldap {
        super::ldap::suggest(page.view, &mut values)?;
    }
    suggest_whole_domains(page.view, &mut values)?;
    Ok(values)
}

/// Whoever turns on Enforce SSO here gets it for whole domains, unless some nodes do not know that yet.
fn suggest_whole_domains(rows: &View, values: &mut Values) -> Result<(), Rejection> {
    if values.text(EXCLUSIVE.name) != ON && level::of(rows)? >= level::ADDRESS_RULES {
        values.set(FOR_DOMAINS.name, ON);
    }
    Ok(())
}

fn show_new(page: &Page<'_>, kind: ProviderKind, values: &Values, rejected: Option<&Rejected>) -> Answer {
    let id = ProviderId::parse(values.text(ID.name).trim()).ok();
    let id = id.as_ref().map_or("ID", ProviderId::as_str);
    let template = NewForm {
        frame: Frame::new(page, Section::Providers, "Add identity provider")?,
        kinds: ProviderKind::ALL
            .iter()
            .map(|&one| (one.name(), icons::of_provider(one), fields::about(one).label))
            .collect(),
        kind: kind.name(),
        about: fields::about(kind),
        controls: Sections::new(page, &fields::of(kind, true), values, rejected)?,
        redirect_uri: redirect_uri(page.issuer, id),
        saml: (kind == ProviderKind::Saml).then(|| saml::Setup::new(page, id, false)),
    };
    page.render(Rejected::status(rejected), &template)
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    page.require_recent_factor()?;
    show_edit(page, page.view, None)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let Stored { revision, value: before } = existing(page, &page.permit_at(&rows)?)?;
    let fields = fields::of(before.kind(), false);
    let stored = values_of(page, &rows, &before)?;

    let form = page.call.form_text()?;
    let mut typed = Values::typed(&fields, form);
    mapping::read_rows(&mut typed, form);
    if let Err(rejected) = fields::attribute_names(before.kind()).fill_from_json(&mut typed, form) {
        return show_edit(page, &rows, Some(&rejected));
    }
    if read_form::<Change>(page)?.revision != revision {
        return show_edit(page, &rows, Some(&typed.stale()));
    }
    if fields.iter().all(|field| field.name != CLAIM.name) {
        typed.set(CLAIM.name, stored.text(CLAIM.name));
    }
    if !read_form::<RoutingMarker>(page)?.has_routing {
        for field in [fields::ROUTE_BY_DOMAIN, FOR_DOMAINS, EXEMPT] {
            typed.set(field.name, stored.text(field.name));
        }
    }
    // The suggestion must not reach a provider for which a program later sets `exclusive`.
    if typed.text(EXCLUSIVE.name) != ON {
        typed.set(FOR_DOMAINS.name, stored.text(FOR_DOMAINS.name));
    }
    let has_mapping = fields.iter().any(|field| field.name == MAP.name);
    let of_api: Vec<Field> = fields
        .into_iter()
        .filter(|field| ![CLAIM.name, MAP.name, STRUCTURED.name].contains(&field.name))
        .collect();
    let parsed = parse(page, (before.kind(), before.uid), &of_api, &typed, &stored).and_then(|mut parsed| {
        let groups = has_mapping.then(|| mapping::parse(&rows, page.account, &typed)).transpose()?;
        parsed.has_structured_groups =
            groups.as_ref().map(|groups| typed.text(STRUCTURED.name) == ON && !groups.map.is_empty());
        parsed.settings.groups = groups;
        Ok(parsed)
    });
    let parsed = match parsed {
        Ok(parsed) => parsed,
        Err(rejected) => return show_edit(page, &rows, Some(&rejected)),
    };

    let options = parsed.changed_options(&rows, page.account)?;
    let action = Action::Federation(options.update_provider(before.reference(), parsed.settings));
    match page.save(Resource::Provider(before.id.clone()), revision, action).await? {
        Saved::Done(_) => page.done(&page_of(page, &before.id), "The provider was saved.", None),
        Saved::Conflict(newest) => show_edit(page, &newest, Some(&typed.stale())),
        Saved::Failed(failure) => show_edit(page, &rows, Some(&rejected_by(page, &typed, failure)?)),
    }
}

fn show_edit(page: &Page<'_>, rows: &View, rejected: Option<&Rejected>) -> Answer {
    let Stored { revision, value: provider } = existing(page, &page.permit_at(rows)?)?;
    let mut values = values_of(page, rows, &provider)?;
    suggest_whole_domains(rows, &mut values)?;

    let template = EditForm {
        frame: Frame::new(page, Section::Providers, format!("Edit {}", provider.name))?,
        id: provider.id.to_string(),
        back: page_of(page, &provider.id),
        controls: Sections::new(page, &fields::of(provider.kind(), false), &values, rejected)?,
        revision,
    };
    page.render(Rejected::status(rejected), &template)
}

fn values_of(page: &Page<'_>, rows: &View, provider: &Provider) -> Result<Values, Problem> {
    let view = ProviderView::new(page.app, rows, page.account, provider)?;
    let view = serde_json::to_value(view).map_err(|_| Problem::internal())?;
    let mut values = Values::of_json(&fields::of(provider.kind(), false), &view);
    fields::attribute_names(provider.kind()).fill(&mut values, &view);
    super::ldap::fill(&mut values, &view);
    mapping::fill(&mut values, page, rows, provider)?;
    Ok(values)
}

/// The fields that differ from `stored`, as the API parses them.
pub(super) fn parse(
    page: &Page<'_>,
    (kind, uid): (ProviderKind, ProviderUid),
    fields: &[Field],
    typed: &Values,
    stored: &Values,
) -> Result<Parsed, Rejected> {
    typed.parse_changes(fields, stored, |mut patch| {
        if kind == ProviderKind::Saml {
            saml::fields::reshape(&mut patch);
        }
        fields::attribute_names(kind).reshape(&mut patch, typed);
        super::ldap::reshape(&mut patch)?;
        let request: ProviderRequest = json::from_members(&patch)?;
        request.parse(page.app, page.account, kind, uid)
    })
}

/// The form with the rule that rejected its command.
pub(super) fn rejected_by(page: &Page<'_>, typed: &Values, failure: Failure) -> Result<Rejected, Problem> {
    if let Failure::Rejected(rejection @ Rejection::Invalid { field, .. }) = &failure
        && field == "groups"
    {
        return Ok(typed.invalid(MAP.name, field_error(&rejection.clone().into())));
    }
    if let Failure::Rejected(rejection @ Rejection::WouldLockOut(_)) = &failure {
        return Ok(typed.invalid("", field_error(&rejection.clone().into())));
    }
    typed.failed(&failure).ok_or_else(|| page.problem(failure))
}
