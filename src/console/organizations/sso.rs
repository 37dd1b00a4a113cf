//! The tab SSO: the connections, the identity providers to choose from, and Require SSO.

use askama::Template;
use serde::Deserialize;

use super::context::{Context, Frame};
use super::guides::Vendor;
use super::providers::Summary;
use super::view::Tab;
use crate::api::Answer;
use crate::domain::authority::permission;
use crate::domain::organization::{Change, OrganizationChanges, domains, sso};
use crate::http::problem::Problem;

#[derive(Template)]
#[template(path = "sso.html", config = "organizations/pages/askama.toml")]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
struct SsoPage<'p> {
    frame: &'p Frame,
    error: Option<String>,
    has_domain: bool,
    providers: Vec<Summary>,
    may_add: bool,
    /// Whether SSO is required, or could be.
    has_requirement: bool,
    requires_sso: bool,
    /// Whether the user must sign in through a connection before she can require SSO.
    needs_proof: bool,
    /// The URL of that sign-in. The console has none, because it denies such a session.
    sign_in: Option<String>,
}

#[derive(Deserialize)]
struct Requirement {
    require_sso: bool,
}

pub(super) async fn list(context: &Context<'_>) -> Answer {
    show(context, None)
}

pub(super) async fn require(context: &Context<'_>) -> Answer {
    let t = context.t;
    let Requirement { require_sso } = context.page.form()?;
    if require_sso && needs_proof(context)? {
        return show(context, Some(t.require_sso_proof.to_owned()));
    }

    let changes = OrganizationChanges { requires_sso: Some(require_sso), ..OrganizationChanges::default() };
    match context.change(Change::Update(changes)).await? {
        Ok(_) => context.done(Tab::Sso, if require_sso { t.sso_required } else { t.sso_optional }),
        Err(error) => show(context, Some(error)),
    }
}

fn show(context: &Context<'_>, error: Option<String>) -> Answer {
    let Context { rows, account, frame, organization, .. } = context;
    let all = sso::list_providers(rows, *account, context.id())?;
    let has_domain = !domains::list_verified(rows, *account, context.id())?.is_empty();

    let enabled: Vec<_> = all.iter().map(|row| &row.value).filter(|provider| provider.is_enabled).collect();
    let needs_proof = frame.may_write && needs_proof(context)?;
    let sign_in = match enabled.as_slice() {
        [only] => context.sso_url(only.id.as_str(), "console", &context.url(Tab::Sso)),
        _ => context.sign_in_url("console"),
    };

    let template = SsoPage {
        frame,
        error,
        has_domain,
        providers: all.iter().map(|row| Summary::new(context, &row.value)).collect::<Result<_, _>>()?,
        may_add: frame.may_write && has_domain && all.len() < sso::MAX_PROVIDERS,
        has_requirement: organization.requires_sso || !enabled.is_empty(),
        requires_sso: organization.requires_sso,
        needs_proof,
        sign_in: (needs_proof && !context.is_console()).then_some(sign_in),
    };
    context.show_tab(Tab::Sso, template.error.is_some(), &template)
}

fn needs_proof(context: &Context<'_>) -> Result<bool, Problem> {
    let page = context.page;
    Ok(!context.organization.requires_sso
        && page.caller.confinement() != Some(context.id())
        && !page.holds(permission::EVERYTHING)?)
}
