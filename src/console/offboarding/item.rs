//! One application of an offboarding in words: how access ends there, and what is left to do by hand.

use crate::api::native::offboarding::{OffboardingVisibility, describe_coverage, describe_error};
use crate::domain::offboarding::OffboardingCommand;
use crate::domain::offboarding::items::{Channel, Delay, Failure, Item, Proof, State};
use crate::domain::offboarding::record::Report;
use crate::domain::{Action, readable};
use crate::http::problem::Problem;
use crate::members::Names;
use crate::page::Page;
use crate::time::Moment;

pub(crate) struct ItemRow {
    pub(crate) client: String,
    pub(crate) name: String,
    pub(crate) how: &'static str,
    /// Only if the application has several rows.
    pub(crate) covers: Option<&'static str>,
    /// The class and the text of the badge.
    pub(crate) tone: &'static str,
    pub(crate) label: &'static str,
    pub(crate) at: Option<Moment>,
    pub(crate) confirmed_by: Option<String>,
    /// Their login at that time, unless it is also their name.
    pub(crate) login: Option<String>,
    pub(crate) error: Option<String>,
    pub(crate) advice: Option<&'static str>,
    pub(crate) is_assumed: bool,
    pub(crate) may_confirm: bool,
}

impl ItemRow {
    /// Open items come first.
    pub(super) fn list(page: &Page<'_>, report: &Report) -> Result<Vec<Self>, Problem> {
        let names = Names::new(page)?;
        let visibility = OffboardingVisibility::of(page.caller, page.view)?;
        let may_confirm = may_confirm(page, report)?;

        let known = report.items.iter().map(|item| (item, false));
        let mut items: Vec<_> = known.chain(report.unopened.iter().map(|item| (item, true))).collect();
        items.sort_by_cached_key(|(item, is_unopened)| {
            (item.has_ended(), *is_unopened, item.name.to_lowercase())
        });

        let mut rows = Vec::new();
        for (item, is_unopened) in items {
            let (tone, label) = badge_of(item, report.is_strict);
            let (at, confirmed_by) = match (&item.state, &item.proof) {
                (State::Active | State::Pending(_), _) => (None, None),
                (State::Failed { at, .. }, _) | (_, Some(Proof::Verified { at })) => (Some(*at), None),
                (State::Ended { at, confirmed_by }, _) => (Some(*at), confirmed_by.as_ref()),
            };
            let confirmed_by = confirmed_by.map(|by| names.of(by)).transpose()?.map(|named| named.name);
            let advice = advice_for(&item.state);
            rows.push(Self {
                client: item.client.to_string(),
                name: item.name.clone(),
                how: if is_unopened { "Allowed, but never opened" } else { describe_channel(item.channel) },
                covers: describe_coverage(report, item),
                tone,
                label,
                at: at.map(|at| Moment::new(at, page.now())),
                login: visibility
                    .find_login(item)
                    .map(readable)
                    .filter(|login| Some(login) != confirmed_by.as_ref()),
                confirmed_by,
                error: describe_error(&item.state, visibility.may_read_clients),
                advice,
                is_assumed: item.is_assumed,
                may_confirm: may_confirm && advice.is_some(),
            });
        }
        Ok(rows)
    }
}

/// The answer is the same for every application.
fn may_confirm(page: &Page<'_>, report: &Report) -> Result<bool, Problem> {
    let Some(item) = report.items.iter().chain(&report.unopened).next() else { return Ok(false) };
    let confirm = OffboardingCommand::Confirm { user: report.user, client: item.client.clone() };
    Ok(page.may(page.view, &Action::Offboarding(confirm))?)
}

const fn describe_channel(channel: Channel) -> &'static str {
    match channel {
        Channel::Scim => "SCIM deactivation",
        Channel::BackchannelLogout => "Back-channel logout",
        Channel::Conclave => "Checked by Conclave (forward auth or LDAP)",
        Channel::Manual => "By hand",
    }
}

const fn badge_of(item: &Item, is_strict: bool) -> (&'static str, &'static str) {
    match &item.state {
        State::Active => ("info", "Active"),
        State::Pending(Delay::Queued) => ("info", "Pending"),
        State::Pending(Delay::Paused | Delay::ClientDisabled | Delay::Unavailable(_)) => ("warn", "Pending"),
        State::Pending(Delay::NeverOpened) if !is_strict => ("off", "Not checked"),
        State::Pending(
            Delay::Unlinked
            | Delay::NoChannel
            | Delay::Held
            | Delay::NoMatch
            | Delay::ActiveNotShown
            | Delay::OwnAccount
            | Delay::NeverOpened,
        ) => ("warn", "To do"),
        State::Failed { .. } => ("bad", "Failed"),
        State::Ended { .. } => match &item.proof {
            Some(Proof::Verified { .. }) => ("good", "Verified"),
            Some(Proof::Confirmed { .. }) => ("good", "Confirmed"),
            Some(Proof::Told) | None => ("info", "Told, not verified"),
        },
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
        State::Pending(Delay::Held) => {
            "The link to a matching account waits for confirmation. Confirm it under Provisioning, or make sure that the account is inactive."
        }
        State::Pending(Delay::NoMatch) => {
            "No account was found. Look for one under another name or in another workspace, and deactivate it."
        }
        State::Pending(Delay::ActiveNotShown) => {
            "The application does not show whether the account is active, and may have ignored the deactivation. Check it there."
        }
        State::Pending(Delay::OwnAccount) => {
            "The user signed in while no account was linked, or a second account has their email address. Look for it, and deactivate it."
        }
        State::Pending(Delay::NeverOpened) => {
            "The user may have an account from before Conclave. Check it in the application."
        }
        State::Failed { failure: Failure::Logout(_), .. } => {
            "Conclave has stopped retrying. Sign the user out in the application."
        }
    })
}
