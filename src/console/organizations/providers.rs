//! The page of one SSO connection, with its test sign-in, and the commands that enable, disable and delete it.

use askama::Template;
use serde::Deserialize;

use super::context::{Context, Frame, named};
use super::form::Question;
use super::mapping::Mapping;
use super::texts::Texts;
use super::view::Tab;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::texts::fill;
use crate::api::ui::icons;
use crate::app::federation::redirect_uri;
use crate::app::federation::saml::ServiceProviderUrls;
use crate::domain::federation::failure::{self, LastFailure};
use crate::domain::federation::{Protocol, Provider, ProviderChanges, ProviderId, provider};
use crate::domain::organization::Change;
use crate::http::problem::Problem;
use crate::providers::RECENT;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "sso_connection.html", config = "organizations/pages/askama.toml")]
struct ProviderPage<'p> {
    frame: &'p Frame,
    summary: Summary,
    is_enabled: bool,
    /// The URL of the test sign-in.
    test: String,
    /// Whether the test from which the browser returns has passed, and what that means.
    test_result: Option<(bool, &'static str)>,
    failure: Option<(Moment, Vec<String>)>,
    values: Vec<OurValue>,
    facts: Vec<(&'static str, String)>,
    mapping: Mapping,
}

pub(super) struct Summary {
    pub(super) url: String,
    pub(super) name: String,
    pub(super) icon: &'static str,
    pub(super) protocol: &'static str,
    /// The class and the text of the status.
    pub(super) tone: &'static str,
    pub(super) status: &'static str,
}

/// A value to enter at the provider: the ID of its element, its label and its text.
pub(super) type OurValue = (&'static str, &'static str, String);

#[derive(Default, Deserialize)]
#[serde(default)]
struct TestQuery {
    test: String,
}

impl Summary {
    pub(super) fn new(context: &Context<'_>, provider: &Provider) -> Result<Self, Problem> {
        let t = context.t;
        let (tone, status) = match find_recent_failure(context, provider)? {
            _ if !provider.is_enabled => ("off", t.disabled),
            Some(_) => ("warn", t.recent_failure),
            None => ("", t.active),
        };

        Ok(Self {
            url: page_of(context, &provider.id),
            name: provider.name.to_string(),
            icon: icons::of_provider(provider.kind()),
            protocol: if provider.saml().is_some() { t.saml } else { t.oidc },
            tone,
            status,
        })
    }
}

pub(super) async fn show(context: &Context<'_>) -> Answer {
    let provider = existing(context)?;
    show_with(context, &provider, Mapping::stored(context, &provider)?)
}

pub(super) fn show_with(context: &Context<'_>, provider: &Provider, mapping: Mapping) -> Answer {
    let (page, t) = (context.page, context.t);
    let summary = Summary::new(context, provider)?;
    let test_result = match page.call.query::<TestQuery>()?.test.as_str() {
        "passed" => Some((true, t.test_passed)),
        "failed" => Some((false, t.test_failed)),
        "canceled" => Some((false, t.test_canceled)),
        "denied" => Some((false, t.test_denied)),
        _ => None,
    };
    let failure = find_recent_failure(context, provider)?.filter(|_| !matches!(test_result, Some((true, _))));

    let template = ProviderPage {
        frame: &context.frame,
        is_enabled: provider.is_enabled,
        test: context.sso_url(provider.id.as_str(), "provider_test", &summary.url),
        summary,
        test_result,
        failure: failure.map(|last| (Moment::new(last.at, page.now()), describe_failure(t, last))),
        values: list_our_values(context, &provider.id, provider.saml().is_some()),
        facts: list_facts(t, provider),
        mapping,
    };
    context.show_below(Tab::Sso, provider.name.as_str(), template.mapping.error.is_some(), &template)
}

pub(super) fn list_our_values(context: &Context<'_>, id: &ProviderId, is_saml: bool) -> Vec<OurValue> {
    let (issuer, t) = (context.page.issuer, context.t);
    if !is_saml {
        return vec![("redirect-uri", t.redirect_uri, redirect_uri(issuer, id.as_str()))];
    }

    let ours = ServiceProviderUrls::new(issuer, context.account, id.as_str());
    vec![("entity-id", t.entity_id, ours.entity_id), ("acs-url", t.acs_url, ours.acs_url)]
}

fn list_facts(t: &Texts, provider: &Provider) -> Vec<(&'static str, String)> {
    let mut facts = match &provider.protocol {
        Protocol::OAuth(oauth) => {
            vec![(t.issuer, oauth.issuer.as_str().to_owned()), (t.client_id, oauth.client_id.to_string())]
        }
        Protocol::Saml(saml) => {
            vec![(t.entity_id, saml.entity_id.clone()), (t.sso_url, saml.sso_url.as_str().to_owned())]
        }
        Protocol::Ldap(_) => Vec::new(),
    };
    facts.push((t.domains, provider.domains.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")));
    facts
}

/// Successful sign-ins are not stored with the provider, so only time or a change clears a failure.
fn find_recent_failure(context: &Context<'_>, provider: &Provider) -> Result<Option<LastFailure>, Problem> {
    let last = failure::of(&context.rows, context.account, provider.uid)?;
    Ok(last.filter(|last| provider.updated_at <= last.at && context.page.now() < last.at.plus(RECENT)))
}

fn describe_failure(t: &Texts, last: LastFailure) -> Vec<String> {
    let mismatch = last
        .mismatch
        .map(|values| fill(t.mismatch, &[("expected", &values.expected), ("received", &values.received)]));
    [last.detail].into_iter().chain(mismatch).collect()
}

pub(super) async fn enable(context: &Context<'_>) -> Answer {
    let provider = existing(context)?;
    context.page.execute(set_enabled(&provider, true).to(context.id())).await?;
    context.page.done(&page_of(context, &provider.id), context.t.saved, None)
}

pub(super) async fn ask_to_disable(context: &Context<'_>) -> Answer {
    disabling(context, &existing(context)?).show(context, None)
}

pub(super) async fn disable(context: &Context<'_>) -> Answer {
    let provider = existing(context)?;
    match context.change(set_enabled(&provider, false)).await? {
        Ok(_) => context.page.done(&page_of(context, &provider.id), context.t.saved, None),
        Err(error) => disabling(context, &provider).show(context, Some(error)),
    }
}

pub(super) async fn ask_to_delete(context: &Context<'_>) -> Answer {
    deleting(context, &existing(context)?).show(context, None)
}

pub(super) async fn delete(context: &Context<'_>) -> Answer {
    let provider = existing(context)?;
    match context.change(Change::DeleteProvider { provider: provider.reference() }).await? {
        Ok(_) => context.done(Tab::Sso, &named(context.t.was_deleted, provider.name.as_str())),
        Err(error) => deleting(context, &provider).show(context, Some(error)),
    }
}

fn set_enabled(provider: &Provider, is_enabled: bool) -> Change {
    let changes = Box::new(ProviderChanges { is_enabled: Some(is_enabled), ..ProviderChanges::default() });
    Change::UpdateProvider { provider: provider.reference(), changes, options: None, roles: None }
}

fn disabling(context: &Context<'_>, provider: &Provider) -> Question {
    let t = context.t;
    let title = named(t.disable_title, provider.name.as_str());
    Question { tab: Tab::Sso, title, text: t.disable_hint, button: t.disable }
}

fn deleting(context: &Context<'_>, provider: &Provider) -> Question {
    let t = context.t;
    let title = named(t.delete_title, provider.name.as_str());
    Question { tab: Tab::Sso, title, text: t.disable_hint, button: t.delete_connection }
}

pub(super) fn page_of(context: &Context<'_>, id: &ProviderId) -> String {
    format!("{}/{}", context.url(Tab::Sso), id.local_name())
}

/// The provider in the path.
pub(super) fn existing(context: &Context<'_>) -> Result<Provider, Problem> {
    let id = ProviderId::of_organization(context.id(), context.page.call.parameter("provider"))
        .map_err(|_| bad_id())?;
    Ok(provider::find(&context.rows, context.account, &id)?.ok_or_else(bad_id)?.value)
}
