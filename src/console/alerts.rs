//! `/console/{account}/alerts`: password spraying and repeated failed sign-ins, with links to their audit records.

use askama::Template;
use serde::Deserialize;

use super::audit::FAILED_SIGN_INS;
use super::frame::{Frame, Section, Undo};
use super::overview::counted;
use super::page::{Page, page};
use super::time::Moment;
use crate::api::call::bad_id;
use crate::api::sentence::names::Names;
use crate::api::{Answer, Route, reply};
use crate::app::permit::ReadAudit;
use crate::domain::alert::{self, Alert, AlertCommand, AlertKind, AlertSubject, block};
use crate::domain::authority::permission;
use crate::domain::{Action, Principal};
use crate::http::problem::Problem;
use crate::http::query::encode;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/alerts", permission::READ_AUDIT => list),
        page!(POST "/console/{account}/alerts", by_apply => dismiss),
        page!(POST "/console/{account}/alerts/block", by_apply => block),
        page!(POST "/console/{account}/alerts/unblock", by_apply => unblock),
    ]
}

/// An alert in words.
pub(super) struct AlertEntry {
    id: u64,
    pub(super) title: String,
    pub(super) hint: String,
    last: Moment,
    /// The query of the audit log that shows its attempts.
    evidence: String,
    /// The source of the last attempt, unless it is blocked or the reader's own.
    address: Option<String>,
}

#[derive(Template)]
#[template(path = "alerts.html", config = "pages/askama.toml")]
struct AlertsPage {
    frame: Frame,
    alerts: Vec<AlertEntry>,
    /// Each blocked address, and when its block ends.
    blocks: Vec<(String, Moment)>,
    may_block: bool,
    may_dismiss: bool,
    may_read_settings: bool,
}

#[derive(Deserialize)]
struct DismissForm {
    dismiss: String,
}

#[derive(Deserialize)]
struct AddressForm {
    address: String,
}

impl AlertEntry {
    /// The open alerts. Password spraying comes first, because it can raise the other alert for many users.
    pub(super) fn list(page: &Page<'_>) -> Result<Vec<Self>, Problem> {
        let permit = page.permit::<ReadAudit>()?;
        let names = Names::new(page.view, page.account, page.caller)?;

        let mut open = alert::list_open(permit.rows(), permit.account(), page.now())?;
        open.sort_by_key(|alert| alert.subject.kind() != AlertKind::PasswordSpraying);
        open.iter().map(|alert| Self::new(page, &names, alert)).collect()
    }

    fn new(page: &Page<'_>, names: &Names<'_>, alert: &Alert) -> Result<Self, Problem> {
        let users = counted(alert.count_users(), "user", "users");
        let attempts = counted(alert.attempts as usize, "failed attempt", "failed attempts");
        let address = &alert.address;

        let (title, hint, filter) = match &alert.subject {
            AlertSubject::Network(network) => (
                format!("Password spraying from {network}"),
                format!("{users}, {attempts}"),
                Some(("address", network.clone())),
            ),
            AlertSubject::User(id) => {
                let user = Principal::User(*id);
                // The isolates keep the direction of the name from changing the sentence.
                let title = format!(
                    "Repeated failed sign-ins for \u{2068}{}\u{2069}",
                    names.of_principal(&user)?.label()
                );
                (title, format!("{attempts}, the last from {address}"), Some(("involves", user.to_string())))
            }
            AlertSubject::Many(kind) => {
                let title = match kind {
                    AlertKind::PasswordSpraying => "Password spraying from many IP addresses",
                    AlertKind::RepeatedFailures => "Repeated failed sign-ins for many users",
                };
                (title.to_owned(), format!("{users}, the last from {address}"), None)
            }
        };

        // The successes are evidence too: they show whether a guess was right.
        let (name, value) = filter.unwrap_or_else(|| ("action", FAILED_SIGN_INS.to_owned()));
        let since = reply::time(alert.first_at);
        let evidence = encode(&[(name, value.as_str()), ("since", since.as_str())]);
        let source = block::parse_address(address)?;
        let is_blocked = block::find(page.view, page.account, source, page.now())?.is_some();
        let is_own = page.call.address().is_some_and(|own| block::covers(source, own));
        let address = (!is_blocked && !is_own).then(|| address.clone());
        Ok(Self {
            id: alert.id,
            title,
            hint,
            last: Moment::new(alert.last_at, page.now()),
            evidence,
            address,
        })
    }
}

async fn list(page: &Page<'_>) -> Answer {
    let blocks = block::list(page.view, page.account, page.now())?;
    page.show(&AlertsPage {
        frame: Frame::new(page, Section::Audit, "Alerts")?,
        alerts: AlertEntry::list(page)?,
        blocks: blocks
            .into_iter()
            .map(|one| (one.network, Moment::new(one.expires_at, page.now())))
            .collect(),
        may_block: page.holds(permission::EVERYTHING)?,
        may_dismiss: page.holds(permission::WRITE_SETTINGS)?,
        may_read_settings: page.holds(permission::READ_SETTINGS)?,
    })
}

async fn dismiss(page: &Page<'_>) -> Answer {
    let form: DismissForm = page.form()?;
    let id = form.dismiss.parse::<u64>().map_err(|_| bad_id())?;

    page.execute(Action::Alert(AlertCommand::Dismiss { id })).await?;
    page.done(&format!("/console/{}/alerts", page.account), "The alert was dismissed.", None)
}

async fn block(page: &Page<'_>) -> Answer {
    let AddressForm { address } = page.form()?;
    page.execute(Action::Alert(AlertCommand::Block { address: block::parse_address(&address)? })).await?;

    let undo = Undo {
        action: format!("/console/{}/alerts/unblock", page.account),
        fields: vec![("address".to_owned(), address.clone())],
    };
    page.done(
        &format!("/console/{}/alerts", page.account),
        &format!("Passwords from {address} are blocked for 7 days."),
        Some(undo),
    )
}

async fn unblock(page: &Page<'_>) -> Answer {
    let AddressForm { address } = page.form()?;
    page.execute(Action::Alert(AlertCommand::Unblock { address: block::parse_address(&address)? })).await?;
    page.done(&format!("/console/{}/alerts", page.account), &format!("{address} was unblocked."), None)
}
