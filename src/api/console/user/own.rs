//! `/me/{account}`: the data that users may see and change of their own. Passwords, second factors and applications are on pages
//! of the OpenID Provider, which are translated into the language of the user.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::activity::{self, Act};
use super::parts::{Devices, Factors, Profile, Sessions};
use super::removal::Leaving;
use super::{About, edit};
use crate::api::call::Call;
use crate::api::console::forms::execute;
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::leaving::schedule;
use crate::api::console::members::called;
use crate::api::console::signed_in::SignedIn;
use crate::api::{Answer, Api, Route, route};
use crate::app::permit::ReadAudit;
use crate::domain::mail::link::{self, Purpose};
use crate::domain::mail::{self};
use crate::domain::openid::consent;
use crate::domain::sign_in::{self, Kind};
use crate::domain::{Action, UserId, is_same_address, level};
use crate::http::form;
use crate::http::problem::Problem;

pub(in crate::api::console) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/me/{account}", SignedIn => own_page),
        route!(GET "/me/{account}/edit", SignedIn => edit::show_form),
        route!(POST "/me/{account}/edit", SignedIn => edit::save),
        route!(GET "/me/{account}/activity", SignedIn => all_activity),
        route!(POST "/me/{account}/end-session", SignedIn => end_session),
        route!(POST "/me/{account}/end-others", SignedIn => end_others),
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

#[derive(Deserialize)]
struct Behind {
    after: Option<u64>,
}

#[derive(Deserialize)]
struct OneSession {
    session: String,
}

async fn own_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let about = About::new(api, call, signed)?;
    let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
    let (log, deadline) = (about.permit_for::<ReadAudit>()?, call.context.deadline);
    let activity = match &log {
        Some(log) => activity::of(&about, log, deadline).await?,
        None => Vec::new(),
    };
    let applications = consent::connected(rows, account, user, about.now)?;
    let waiting = link::newest(rows, account, user, Purpose::Address, about.now)?;
    let waiting = waiting
        .map(|(_, issued)| issued)
        .filter(|issued| !is_same_address(level::LEVEL, Some(&issued.email), about.user.email.as_ref()));
    let page = OwnPage {
        frame: Frame::new(api, call, signed, Section::Me, "My account")?,
        provider: signed.place.endpoints.clone(),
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
    let mut response = show(signed, call, StatusCode::OK, &page)?;
    // A flow that begins on this page leads back to it, and not to an application that the user came from earlier.
    crate::api::openid::way_back::forget(call, &mut response, &signed.place, account)?;
    Ok(response)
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

async fn all_activity(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let (about, Behind { after }) = (About::new(api, call, signed)?, call.query()?);
    let (activity, next) = match about.permit_for::<ReadAudit>()? {
        Some(log) => activity::behind(&about, &log, after, call.context.deadline).await?,
        None => (Vec::new(), None),
    };
    let frame = Frame::new(api, call, signed, Section::Me, "My activity")?;
    show(signed, call, StatusCode::OK, &ActivityPage { frame, activity: for_user(activity), next })
}

async fn end_session(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let OneSession { session } = form::parse(call.form_text()?.as_bytes())?;
    let session = session.parse().map_err(|_| Problem::not_found("There is no such session."))?;
    let said = "The session has ended, on all nodes.";
    change(api, call, signed, Action::EndSession { session }, said).await
}

async fn end_others(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let (principal, except) = (signed.caller.principal(), Some(signed.browser.session.id));
    let said = "You are signed out everywhere but here.";
    change(api, call, signed, Action::EndSessions { principal, except }, said).await
}

async fn change(api: &Api, call: &Call, signed: &SignedIn, action: Action, said: &str) -> Answer {
    execute(api, call, signed, Vec::new(), action).await?;
    done(signed, &format!("/me/{}", signed.account), said, None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::console::time::Moment;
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
        let told = for_user(vec![act(None), act(admin)]);
        let told: Vec<_> = told.iter().map(|act| (act.by.as_deref(), act.address.as_deref())).collect();
        assert_eq!(told, [(None, Some("198.51.100.7")), (Some("an administrator"), None)]);
    }
}
