//! Raises one alert for an attack, and limits the number of alerts.

use core::net::IpAddr;
use std::collections::BTreeSet;

use super::attempt::{LoginMark, can_raise};
use super::state::{self, AlertState};
use super::{Alert, AlertKind, AlertSubject};
use crate::audit::{self, Observation, Trail};
use crate::authority::permission;
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::{Actor, Command, Context, Label, Lifetime, Origin, Read, Rejection, Timestamp};

/// The recent attempts that have reached a threshold.
pub(super) struct Evidence {
    /// That of the last attempt.
    pub(super) address: IpAddr,
    pub(super) logins: BTreeSet<LoginMark>,
    pub(super) attempts: u32,
    pub(super) first_at: Timestamp,
}

/// An attack that lasts longer raises a new alert, even if the last one was dismissed.
const REPEATED_AFTER: Lifetime = Lifetime::from_secs(86_400);
/// Both limits are for each kind, so that one kind cannot hide the other.
const MAX_PER_HOUR: usize = 20;
const MAX_STORED: usize = 100;
const MAX_LOGINS: usize = 1_000;

/// Adds the last attempt to the current alert about the subject, or raises one.
pub(super) fn report(
    context: &mut Context<'_>,
    subject: AlertSubject,
    evidence: Evidence,
) -> Result<(), Rejection> {
    let key = state::alert_key(&subject);
    if let Some(AlertState::Alert(mut alert)) = state::find(context, &key)?
        && context.at < alert.raised_at.plus(REPEATED_AFTER)
    {
        for login in evidence.logins {
            if alert.logins.len() < MAX_LOGINS {
                alert.logins.insert(login);
            }
        }
        alert.attempts = alert.attempts.saturating_add(1).max(evidence.attempts);
        alert.address = evidence.address.to_string();
        alert.last_at = context.at;
        return alert.save(context);
    }

    let kind = subject.kind();
    if subject != AlertSubject::Many(kind) && !take_allowance(context, kind)? {
        return report(context, AlertSubject::Many(kind), evidence);
    }
    state::delete(context, &key)?;
    make_room(context, kind)?;

    let alert = Alert {
        id: audit::head(context.rows, context.account, Trail::Acts)?.sequence + 1,
        subject,
        address: evidence.address.to_string(),
        logins: evidence.logins,
        attempts: evidence.attempts,
        first_at: evidence.first_at,
        raised_at: context.at,
        last_at: context.at,
        is_dismissed: false,
    };
    announce(context, &alert)?;
    alert.save(context)
}

/// The numbers of users and of attempts in the audit record of an alert.
pub fn parse_detail(detail: &str) -> Option<(u32, u32)> {
    let (users, attempts) = detail.strip_prefix("users: ")?.split_once("; attempts: ")?;
    users.parse().ok().zip(attempts.parse().ok())
}

/// The alerts that a command has raised. `rows` are those at its revision.
pub fn list_raised_by(
    rows: &dyn Read,
    command: &Command,
    revision: u64,
) -> Result<Vec<AlertKind>, Rejection> {
    let mut raised = Vec::new();
    if !can_raise(command.action.without_page().1) {
        return Ok(raised);
    }

    // Alerts are the last records of their command.
    for sequence in (1..=audit::head(rows, command.account, Trail::Acts)?.sequence).rev() {
        let own = audit::get(rows, command.account, Trail::Acts, sequence)?
            .filter(|record| record.revision == revision);
        let kind =
            own.and_then(|record| AlertKind::ALL.into_iter().find(|kind| kind.event() == record.action));
        let Some(kind) = kind else { break };
        raised.push(kind);
    }
    Ok(raised)
}

fn take_allowance(context: &mut Context<'_>, kind: AlertKind) -> Result<bool, Rejection> {
    let key = state::raised_key(kind);
    let mut times = state::list_recent(context, &key)?;
    if times.len() >= MAX_PER_HOUR {
        return Ok(false);
    }

    times.push(context.at);
    state::put_recent(context, &key, AlertState::Times(times))?;
    Ok(true)
}

fn make_room(context: &mut Context<'_>, kind: AlertKind) -> Result<(), Rejection> {
    let stored = state::list_alerts(context.rows, context.account, kind)?;
    let stalest = stored.iter().min_by_key(|alert| alert.last_at).filter(|_| stored.len() >= MAX_STORED);
    stalest.map_or(Ok(()), |alert| state::delete(context, &state::alert_key(&alert.subject)))
}

fn announce(context: &mut Context<'_>, alert: &Alert) -> Result<(), Rejection> {
    let record = Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin { address: Some(alert.address.clone()), agent: None },
        action: alert.subject.kind().event().to_owned(),
        target: alert.subject.target(),
        success: true,
        detail: format!("users: {}; attempts: {}", alert.count_users(), alert.attempts),
        count: 1,
        used: None,
    };
    audit::observe(context, &[record])?;

    if super::settings(context.rows, context.account)?.sends_email {
        let notice = Notice::SignInAlert(Label::parse(&alert.address)?);
        administrators::notify(context, permission::WRITE_SETTINGS, &notice)?;
    }
    Ok(())
}
