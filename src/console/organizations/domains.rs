//! The tab Domains: claims a domain, shows its TXT record, and verifies it.

use askama::Template;
use serde::Deserialize;

use super::context::{Context, Frame, named};
use super::form::Question;
use super::view::Tab;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::Failure;
use crate::domain::authority::permission;
use crate::domain::organization::Change;
use crate::domain::organization::domains::{self, Domain, DomainProof, DomainState};
use crate::http::problem::Problem;

#[derive(Template)]
#[template(path = "domains.html", config = "organizations/pages/askama.toml")]
struct DomainsPage<'p> {
    frame: &'p Frame,
    domains: Vec<DomainRow>,
    may_skip_dns: bool,
    /// The input of the form for a new domain.
    typed: String,
    error: Option<String>,
}

struct DomainRow {
    name: String,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    /// Whether its owner has nothing to do.
    is_settled: bool,
    advice: &'static str,
    record_name: String,
    record_value: String,
    /// Why it has just not been verified.
    error: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct DomainInput {
    domain: String,
    skip_dns: bool,
}

impl<'p> DomainsPage<'p> {
    fn new(context: &'p Context<'_>) -> Result<Self, Problem> {
        let all = domains::list(&context.rows, context.account, context.id())?;
        Ok(Self {
            frame: &context.frame,
            domains: all.iter().map(|domain| DomainRow::new(context, domain)).collect(),
            may_skip_dns: context.is_console() && context.page.holds(permission::EVERYTHING)?,
            typed: String::new(),
            error: None,
        })
    }
}

impl DomainRow {
    fn new(context: &Context<'_>, domain: &Domain) -> Self {
        let t = context.t;
        let (tone, status, advice) = match domain.state {
            DomainState::Pending => ("warn", t.not_verified, t.publish_record),
            DomainState::Verified { missing_since: None, .. } => ("", t.verified, t.keep_record),
            DomainState::Verified { missing_since: Some(_), .. } => ("warn", t.record_gone, t.renew_record),
            DomainState::Vouched { .. } => ("", t.verified, ""),
            DomainState::Suspended { .. } => ("bad", t.suspended, t.restore_record),
        };

        Self {
            name: domain.name.to_string(),
            tone,
            status,
            is_settled: tone.is_empty(),
            advice,
            record_name: domain.record_name(),
            record_value: domain.record_value(),
            error: None,
        }
    }
}

pub(super) async fn list(context: &Context<'_>) -> Answer {
    context.show_tab(Tab::Domains, false, &DomainsPage::new(context)?)
}

pub(super) async fn add(context: &Context<'_>) -> Answer {
    let (page, t) = (context.page, context.t);
    let typed = page.form::<DomainInput>()?.domain;

    let error = match domains::parse(&typed) {
        Ok(name) => match page.app.add_domain(page.caller, context.id(), &name, &page.request()?).await {
            Ok(_) => return context.done(Tab::Domains, &named(t.domain_added, name.as_str())),
            Err(failure) => context.explain(failure)?,
        },
        Err(_) => t.bad_domain.to_owned(),
    };

    let template = DomainsPage { typed, error: Some(error), ..DomainsPage::new(context)? };
    context.show_tab(Tab::Domains, true, &template)
}

pub(super) async fn verify(context: &Context<'_>) -> Answer {
    let page = context.page;
    let domain = existing(context)?;
    let request = page.request()?;

    let result = if page.form::<DomainInput>()?.skip_dns {
        let change = Change::VerifyDomain { domain: domain.name.clone(), proof: DomainProof::Administrator };
        page.submit(&request, change.to(context.id())).await
    } else {
        page.app.verify_domain(page.caller, context.id(), &domain.name, &request).await
    };
    let Err(failure) = result else {
        return context.done(Tab::Domains, &named(context.t.domain_verified, domain.name.as_str()));
    };

    let mut template = DomainsPage::new(context)?;
    if let Some(row) = template.domains.iter_mut().find(|row| row.name == domain.name.as_str()) {
        let is_unanswered = matches!(failure, Failure::DnsUnavailable | Failure::Busy { .. });
        row.error = Some(if is_unanswered {
            context.t.dns_unavailable.to_owned()
        } else {
            context.explain(failure)?
        });
    }
    context.show_tab(Tab::Domains, true, &template)
}

pub(super) async fn ask_to_remove(context: &Context<'_>) -> Answer {
    question(context, &existing(context)?).show(context, None)
}

pub(super) async fn remove(context: &Context<'_>) -> Answer {
    let domain = existing(context)?;
    match context.change(Change::RemoveDomain { domain: domain.name.clone() }).await? {
        Ok(_) => context.done(Tab::Domains, &named(context.t.was_removed, domain.name.as_str())),
        Err(error) => question(context, &domain).show(context, Some(error)),
    }
}

fn question(context: &Context<'_>, domain: &Domain) -> Question {
    let t = context.t;
    let title = named(t.remove_title, domain.name.as_str());
    Question { tab: Tab::Domains, title, text: t.remove_domain_hint, button: t.remove_domain }
}

fn existing(context: &Context<'_>) -> Result<Domain, Problem> {
    let name = context.page.call.parameter("domain");
    domains::find(&context.rows, context.account, context.id(), name)?.ok_or_else(bad_id)
}
