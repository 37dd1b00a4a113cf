//! One application of an offboarding in words: how access ends there, and what is left to do by hand.

use crate::api::native::offboarding::describe_error;
use crate::domain::Action;
use crate::domain::authority::permission;
use crate::domain::offboarding::OffboardingCommand;
use crate::domain::offboarding::items::{Channel, Delay, Failure, State};
use crate::domain::offboarding::record::Report;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use crate::members::Names;
use crate::page::Page;
use crate::time::Moment;

pub(crate) struct ItemRow {
    pub(crate) client: String,
    pub(crate) name: String,
    pub(crate) how: &'static str,
    /// The class and the text of the badge.
    pub(crate) tone: &'static str,
    pub(crate) label: &'static str,
    pub(crate) at: Option<Moment>,
    pub(crate) confirmed_by: Option<String>,
    pub(crate) error: Option<String>,
    pub(crate) advice: Option<&'static str>,
    pub(crate) is_assumed: bool,
    pub(crate) may_confirm: bool,
}

impl ItemRow {
    /// Open items come first.
    pub(super) fn list(page: &Page<'_>, report: &Report) -> Result<Vec<Self>, Problem> {
        let names = Names::new(page)?;
        let may_read_clients = page.holds(permission::READ_CLIENTS)?;
        let may_confirm = may_confirm(page, report)?;

        let mut items: Vec<_> = report.items.iter().collect();
        items.sort_by_cached_key(|item| (item.has_ended(), item.name.to_lowercase()));

        let mut rows = Vec::new();
        for item in items {
            let (tone, label) = badge_of(&item.state);
            let (at, confirmed_by) = match &item.state {
                State::Active | State::Pending(_) => (None, None),
                State::Failed { at, .. } => (Some(*at), None),
                State::Ended { at, confirmed_by } => (Some(*at), confirmed_by.as_ref()),
            };
            let advice = advice_for(&item.state);
            let is_second_row =
                item.state == State::Pending(Delay::NoChannel) && has_logout(report, &item.client);
            rows.push(Self {
                client: item.client.to_string(),
                name: item.name.clone(),
                how: if is_second_row { UNTRACKED } else { describe_channel(item.channel) },
                tone,
                label,
                at: at.map(|at| Moment::new(at, page.now())),
                confirmed_by: confirmed_by.map(|by| names.of(by)).transpose()?.map(|named| named.name),
                error: describe_error(&item.state, may_read_clients),
                advice,
                is_assumed: item.is_assumed,
                may_confirm: may_confirm && advice.is_some(),
            });
        }
        Ok(rows)
    }
}

/// Why an application with back-channel logout has a second row.
const UNTRACKED: &str = "A session that the logout does not reach, such as one from before it was set up";

fn has_logout(report: &Report, client: &ClientId) -> bool {
    report.items.iter().any(|item| item.client == *client && item.channel == Channel::BackchannelLogout)
}

/// The answer is the same for every application.
fn may_confirm(page: &Page<'_>, report: &Report) -> Result<bool, Problem> {
    let Some(item) = report.items.first() else { return Ok(false) };
    let confirm = OffboardingCommand::Confirm { user: report.user, client: item.client.clone() };
    Ok(page.may(page.view, &Action::Offboarding(confirm))?)
}

const fn describe_channel(channel: Channel) -> &'static str {
    match channel {
        Channel::Scim => "SCIM deactivation",
        Channel::BackchannelLogout => "Back-channel logout",
        Channel::Conclave => "Checked by Conclave (forward auth or LDAP)",
        Channel::Manual => "Not notified",
    }
}

const fn badge_of(state: &State) -> (&'static str, &'static str) {
    match state {
        State::Active => ("info", "Active"),
        State::Pending(Delay::Queued) => ("info", "Pending"),
        State::Pending(Delay::Paused | Delay::ClientDisabled | Delay::Unavailable(_)) => ("warn", "Pending"),
        State::Pending(Delay::Unlinked | Delay::NoChannel) => ("warn", "To do"),
        State::Failed { .. } => ("bad", "Failed"),
        State::Ended { .. } => ("good", "Ended"),
    }
}

/// `None` if nothing is open.
const fn advice_for(state: &State) -> Option<&'static str> {
    Some(match state {
        State::Active | State::Ended { .. } => return None,
        State::Pending(Delay::Queued) => {
            "The request is queued, or being retried. Reload this page to see the response. If it stays pending, the audit log has the error."
        }
        State::Pending(Delay::Paused) => {
            "Provisioning is paused. Resume it, or deactivate the user in the application."
        }
        State::Pending(Delay::ClientDisabled) => {
            "The application is disabled here, so nothing is sent. Enable it, or deactivate the user there."
        }
        State::Pending(Delay::Unavailable(_)) | State::Failed { failure: Failure::Scim(_), .. } => {
            "Conclave keeps retrying. If it is urgent, deactivate the user in the application."
        }
        State::Pending(Delay::Unlinked) => {
            "The SCIM link was deleted first, so the account may still be active. Deactivate it in the application."
        }
        State::Pending(Delay::NoChannel) => {
            "A session there may continue. Sign the user out in the application, and deactivate the account."
        }
        State::Failed { failure: Failure::Logout(_), .. } => {
            "Conclave has stopped retrying. Sign the user out in the application."
        }
    })
}
