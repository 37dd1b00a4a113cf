//! `/me/{account}`: the data that users may see and change of their own. Passwords, second factors and applications are on pages
//! of the OpenID Provider, which are translated into the language of the user.

use askama::Template;
use serde::Deserialize;

use super::activity;
use super::parts::{Devices, Factors, Profile, Sessions};
use super::removal::Leaving;
use super::{About, edit};
use crate::api::console::audit::labels;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::leaving::schedule;
use crate::api::console::members::called;
use crate::api::console::page::{Page, page};
use crate::api::console::time::Moment;
use crate::api::{Answer, Route};
use crate::app::permit::ReadAudit;
use crate::domain::Actor;
use crate::domain::audit::AuditRecord;
use crate::domain::audit::search::Found;
use crate::domain::mail::link::{self, Purpose};
use crate::domain::mail::{self};
use crate::domain::openid::consent;
use crate::domain::sign_in::{self, Kind};
use crate::domain::{Action, UserId, is_same_address, level};
use crate::http::problem::Problem;

pub(in crate::api::console) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/me/{account}", signed_in => own_page),
        page!(GET "/me/{account}/edit", signed_in => edit::show_form),
        page!(POST "/me/{account}/edit", signed_in => edit::save),
        page!(GET "/me/{account}/activity", signed_in => all_activity),
        page!(POST "/me/{account}/end-session", signed_in => end_session),
        page!(POST "/me/{account}/end-others", signed_in => end_others),
    ]
}

#[derive(Template)]
#[template(path = "me.html", config = "src/api/console/pages/askama.toml")]
struct OwnPage {
    frame: Frame,
    /// The start of the addresses of the OpenID Provider's pages.
    provider: String,
    name: String,
    profile: Profile,
    /// Whether the user can confirm the address by a mail.
    sends_mails: bool,
    /// Another address that waits for its link, and whether the code in that email still works.
    new_address: Option<(String, bool)>,
    factors: Factors,
    /// Whether the account allows authenticator apps.
    takes_apps: bool,
    devices: Devices,
    applications: Vec<String>,
    sessions: Option<Sessions>,
    activity: Vec<Act>,
    may_delete: bool,
    leaving: Option<Leaving>,
}

#[derive(Template)]
#[template(path = "activity.html", config = "src/api/console/pages/askama.toml")]
struct ActivityPage {
    frame: Frame,
    activity: Vec<Act>,
    /// The record after which the next page starts.
    next: Option<u64>,
}

/// An audit record as text.
struct Act {
    at: Moment,
    what: String,
    is_refused: bool,
    /// The name of the actor, if it is not the user.
    by: Option<String>,
    address: Option<String>,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<u64>,
}

#[derive(Deserialize)]
struct OneSession {
    session: String,
}

async fn own_page(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
    let (log, deadline) = (about.permit_for::<ReadAudit>()?, page.deadline);
    let activity = match &log {
        Some(log) => acts(&about, activity::records(&about, log, deadline).await?)?,
        None => Vec::new(),
    };
    let applications = consent::connected(rows, account, user, about.now)?;
    let waiting = link::newest(rows, account, user, Purpose::Address, about.now)?;
    let waiting = waiting
        .map(|(_, issued)| issued)
        .filter(|issued| !is_same_address(level::LEVEL, Some(&issued.email), about.user.email.as_ref()));
    let template = OwnPage {
        frame: Frame::new(page, Section::Me, "My account")?,
        provider: page.issuer.endpoints.clone(),
        name: called(&about.user),
        profile: Profile::new(&about)?,
        sends_mails: mail::is_configured(rows)?,
        new_address: waiting
            .map(|issued| (crate::domain::readable(issued.email.as_str()), issued.takes_codes(about.now))),
        factors: Factors::new(&about)?,
        takes_apps: sign_in::allows(rows, account, Kind::Totp)?,
        devices: Devices::new(&about)?,
        applications: applications.into_values().map(|consent| consent.client_name.to_string()).collect(),
        sessions: Sessions::new(&about, log.as_ref(), deadline).await?,
        activity: for_user(activity),
        may_delete: about.may(&schedule(user))?,
        leaving: Leaving::new(&about)?,
    };
    let mut response = page.show(&template)?;
    // A flow that begins on this page leads back to it, and not to an application that the user came from earlier.
    crate::api::openid::way_back::forget(page.call, &mut response, page.issuer, account)?;
    Ok(response)
}

fn acts(about: &About<'_>, records: Vec<AuditRecord>) -> Result<Vec<Act>, Problem> {
    let act = |record: AuditRecord| {
        let is_own = matches!(record.by, Actor::SignedIn { principal, .. } if principal == about.principal());
        let is_named = !is_own && record.by != Actor::Anonymous;
        Ok(Act {
            at: about.moment(record.at),
            what: labels::done(&record.action).to_owned(),
            is_refused: !record.success,
            by: is_named.then(|| activity::name_of(about, &record.by)).transpose()?,
            address: record.origin.address,
        })
    };
    records.into_iter().map(act).collect()
}

/// Replaces the id of an administrator whose name the user may not read, and hides the addresses of all other users.
fn for_user(mut activity: Vec<Act>) -> Vec<Act> {
    for act in &mut activity {
        let Some(by) = &mut act.by else { continue };
        if by.parse::<UserId>().is_ok() {
            "an administrator".clone_into(by);
        }
        act.address = None;
    }
    activity
}

async fn all_activity(page: &Page<'_>) -> Answer {
    let (about, Cursor { after }) = (About::new(page)?, page.call.query()?);
    let Found { records, next } = match about.permit_for::<ReadAudit>()? {
        Some(log) => activity::records_behind(&about, &log, after, page.deadline).await?,
        None => Found::default(),
    };
    let activity = acts(&about, records)?;
    let frame = Frame::new(page, Section::Me, "My activity")?;
    page.show(&ActivityPage { frame, activity: for_user(activity), next })
}

async fn end_session(page: &Page<'_>) -> Answer {
    let OneSession { session } = page.form()?;
    let session = session.parse().map_err(|_| Problem::not_found("There is no such session."))?;
    let message = "The session has ended, on all nodes.";
    change(page, Action::EndSession { session }, message).await
}

async fn end_others(page: &Page<'_>) -> Answer {
    let (principal, except) = (page.caller.principal(), Some(page.browser.session.id));
    let message = "You are signed out everywhere but here.";
    change(page, Action::EndSessions { principal, except }, message).await
}

async fn change(page: &Page<'_>, action: Action, message: &str) -> Answer {
    page.execute(action).await?;
    page.done(&format!("/me/{}", page.account), message, None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Timestamp;

    #[test]
    fn people_are_told_where_they_were_themselves_and_nobody_else() {
        let act = |by: Option<String>| Act {
            at: Moment::new(Timestamp(1), Timestamp(1)),
            what: "User disabled".to_owned(),
            is_refused: false,
            by,
            address: Some("198.51.100.7".to_owned()),
        };
        let admin = Some(uuid::Uuid::nil().to_string());
        let shown = for_user(vec![act(None), act(admin)]);
        let shown: Vec<_> = shown.iter().map(|act| (act.by.as_deref(), act.address.as_deref())).collect();
        assert_eq!(shown, [(None, Some("198.51.100.7")), (Some("an administrator"), None)]);
    }
}
