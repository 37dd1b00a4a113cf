//! The form that creates a network, or replaces its ranges.

use askama::Template;
use serde::Deserialize;

use super::changes::ask_about_sessions;
use super::networks::{OwnAddress, existing, list_ranges};
use super::{describe_error, explain_failure, name_policies, network_url, presets};
use crate::api::Answer;
use crate::domain::access_policy::network::split_ranges;
use crate::domain::access_policy::{AccessPolicyCommand, Network, NetworkName, PolicyState};
use crate::domain::{Action, Resource};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::page::{Page, Saved};

#[derive(Template)]
#[template(path = "network_form.html", config = "pages/askama.toml")]
struct NetworkForm {
    frame: Frame,
    here: String,
    is_new: bool,
    own_address: OwnAddress,
    input: NetworkInput,
    /// The enforced policies that use it.
    enforced: Option<String>,
    /// The ranges that somebody else has saved in the meantime.
    theirs: Option<String>,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct NetworkInput {
    name: String,
    ranges: String,
    /// The template of the policy for which the network is created.
    template: String,
    /// The user has confirmed that sessions end.
    ends_sessions: bool,
    revision: u64,
}

impl NetworkInput {
    fn read(page: &Page<'_>, is_new: bool) -> Result<Self, Problem> {
        // The ranges may exceed the limit of the parser.
        let (ranges, rest) = query::split_off(page.call.form_text()?, "ranges");
        let mut input: Self = form::parse(rest.as_bytes())?;
        input.ranges = ranges.join("\n");

        if is_new {
            // It expects that no network has this name.
            input.revision = 0;
        } else {
            input.name = existing(page, &page.rows()?)?.value.name.into();
        }
        Ok(input)
    }
}

impl NetworkForm {
    fn new(page: &Page<'_>, is_new: bool, input: NetworkInput) -> Result<Self, Problem> {
        let title = if is_new { "New network".to_owned() } else { format!("Edit {}", input.name) };
        let enforced = name_policies(page, |policy| {
            !is_new
                && policy.state == PolicyState::Enforced
                && policy.networks().any(|name| name.as_str() == input.name)
        })?;
        Ok(Self {
            frame: Frame::new(page, Section::Policies, title)?,
            here: page.call.path(),
            is_new,
            own_address: OwnAddress::new(page)?,
            input,
            enforced,
            theirs: None,
            errors: Errors::default(),
        })
    }

    fn validate(&mut self) -> Option<Network> {
        let name = self.errors.check("name", NetworkName::parse(&self.input.name).map_err(describe_error))?;
        let ranges = split_ranges(&self.input.ranges);
        self.errors.check("ranges", Network::parse(name.as_str(), ranges.as_slice()).map_err(describe_error))
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    // A link must not fill in ranges.
    let NetworkInput { template, .. } = page.call.query()?;
    page.show(&NetworkForm::new(page, true, NetworkInput { template, ..NetworkInput::default() })?)
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let stored = existing(page, page.view)?;
    let input = NetworkInput {
        name: stored.value.name.to_string(),
        ranges: list_ranges(&stored.value).join("\n"),
        template: String::new(),
        ends_sessions: false,
        revision: stored.revision,
    };
    page.show(&NetworkForm::new(page, false, input)?)
}

pub(super) async fn save(page: &Page<'_>, is_new: bool) -> Answer {
    let mut form = NetworkForm::new(page, is_new, NetworkInput::read(page, is_new)?)?;
    let Some(network) = form.validate() else { return page.invalid(&form) };
    let next = match presets::find(&form.input.template) {
        Some(preset) => format!("/console/{}/new-access-policy?template={}", page.account, preset.name),
        None => network_url(page, &network.name),
    };

    let resource = Resource::Network(network.name.clone());
    let command = AccessPolicyCommand::SetNetwork(network);
    if form.enforced.is_some()
        && !form.input.ends_sessions
        && let Some(errors) = ask_about_sessions(page, &command).await?
    {
        return page.invalid(&NetworkForm { errors, ..form });
    }

    match page.save(resource, form.input.revision, Action::AccessPolicy(command)).await? {
        Saved::Done(_) => page.done(&next, "The network was saved.", None),
        Saved::Conflict(_) if is_new => page
            .invalid(&NetworkForm { errors: Errors::one("name", "Another network has this name."), ..form }),
        Saved::Conflict(rows) => {
            let theirs = existing(page, &rows)?;
            form.input.revision = theirs.revision;
            form.theirs = Some(list_ranges(&theirs.value).join("\n"));
            page.conflict(&form)
        }
        Saved::Failed(failure) => {
            page.invalid(&NetworkForm { errors: explain_failure(page, failure, &["ranges"])?, ..form })
        }
    }
}
