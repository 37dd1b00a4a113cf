//! The tab Activity: the user's audit records, in a few kinds that need no knowledge of the console.

use std::time::Duration;

use askama::Template;
use serde::Deserialize;
use tokio::time::Instant;

use super::applications::name_of;
use super::frame::Frame;
use super::sessions::browser_of;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::openid::texts::Texts;
use crate::domain::audit::AuditRecord;
use crate::domain::authority::permission;
use crate::domain::openid::client::ClientId;
use crate::domain::{Actor, Principal, SessionId, UserId, session};
use crate::user::own::records;

#[derive(Template)]
#[template(path = "my_activity.html", config = "me/pages/askama.toml")]
struct ActivityPage {
    frame: Frame,
    entries: Vec<Entry>,
    /// The record after which the next page starts.
    next: Option<u64>,
}

struct Entry {
    at: When,
    application: Option<String>,
    event: Event,
}

/// What a record says to its user.
#[derive(Debug, PartialEq, Eq)]
struct Event {
    icon: &'static str,
    text: &'static str,
    /// The name of an event that has no text of its own, such as `webhook.create`.
    action: Option<String>,
    is_failure: bool,
    is_by_administrator: bool,
    browser: Option<String>,
    ip_address: Option<String>,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<u64>,
}

/// Steps on the way to another event, or housekeeping.
const OMITTED: [&str; 3] = ["session.challenge", "session.refresh", "user.rehash-password"];

/// The most pages of the log that one request reads, and the number of records after which it stops earlier.
const MAX_READS: usize = 5;
const ENOUGH: usize = 20;
/// In a busy account, each read passes over many records of other users. After this time, the page links to the rest.
const MAX_TIME: Duration = Duration::from_millis(500);

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let Cursor { after } = me.page.call.query()?;
    let (mut shown, mut next) = (Vec::new(), after);
    let started = Instant::now();
    // Omitted records may fill whole pages of the log.
    for _ in 0..MAX_READS {
        let found = records(me.page, next).await?;
        shown.extend(found.records.into_iter().filter(|record| !OMITTED.contains(&record.action.as_str())));
        next = found.next;
        if next.is_none() || shown.len() >= ENOUGH || started.elapsed() > MAX_TIME {
            break;
        }
    }
    let ends_others = me.page.holds(permission::END_SESSIONS)?;
    let entry = |record: &AuditRecord| {
        let client =
            record.target.split(' ').find_map(|part| ClientId::parse(part.strip_prefix("client/")?).ok());
        let application = client.and_then(|client| name_of(me, &client));
        Entry {
            at: me.when(record.at),
            application,
            event: Event::new(me.t, me.user.id, record, ends_others && ends_foreign_session(me, record)),
        }
    };
    let mut entries: Vec<_> = shown.iter().map(entry).collect();
    // One change, such as adding an authenticator app, may have several records. Every failure stays visible.
    entries.dedup_by(|one, other| {
        let is_same = one.application == other.application && one.event == other.event;
        is_same && !one.event.is_failure && one.at.minute() == other.at.minute()
    });
    me.page.show(&ActivityPage { frame: Frame::new(me, Tab::Activity)?, entries, next })
}

/// Whether the record ends a session that is not known to be the user's. Its target names no user.
fn ends_foreign_session(me: &Me<'_>, record: &AuditRecord) -> bool {
    let target = record.target.strip_prefix("session/").filter(|_| record.action == "session.end");
    let Some(Ok(id)) = target.map(str::parse::<SessionId>) else { return false };
    let found = session::find(me.page.view, me.page.account, id).ok().flatten();
    let is_own = found.is_some_and(|row| row.value.principal == Principal::User(me.user.id));
    !is_own && !matches!(record.by, Actor::SignedIn { session, .. } if session == id)
}

impl Event {
    fn new(t: &Texts, user: UserId, record: &AuditRecord, is_foreign: bool) -> Self {
        let (is_own, is_by_administrator) = match &record.by {
            Actor::SignedIn { principal, .. } => {
                (*principal == Principal::User(user), *principal != Principal::User(user))
            }
            Actor::Anonymous => (true, false),
            Actor::KeyHolder(_) => (false, true),
            Actor::System => (false, false),
        };
        // An administrator's change of somebody else must not read like a change of their own account.
        let own = Principal::User(user).to_string();
        let mut parts = record.target.split(' ');
        let is_about_other =
            parts.any(|part| part != own && (part.starts_with("user/") || part.starts_with("service")));
        let kind = kind(t, &record.action).filter(|_| !is_about_other && !is_foreign);
        let (icon, text) = kind.unwrap_or(("log", t.other_activity));
        // Where others work is private, and an application redeems its code from its own server.
        let origin = (is_own && record.action != "client.sign-in").then_some(&record.origin);
        Self {
            icon,
            text,
            action: kind.is_none().then(|| record.action.clone()),
            is_failure: !record.success,
            is_by_administrator,
            browser: origin.and_then(|origin| browser_of(origin.agent.as_deref()?)),
            ip_address: origin.and_then(|origin| origin.address.clone()),
        }
    }
}

/// The icon and the text for an action.
fn kind(t: &Texts, action: &str) -> Option<(&'static str, &'static str)> {
    Some(match action {
        "session.open" | "client.sign-in" => ("signin", t.did_sign_in),
        "session.refuse" | "factor.refuse" => ("ban", t.sign_in_failed),
        "session.end" | "session.end-all" | "session.end-on-reuse" => ("signout", t.did_sign_out),
        "user.create" | "user.create-first-admin" | "user.register" | "invitation.accept" => {
            ("user", t.registered)
        }
        "user.update" | "user.set-language" | "email.undo" => ("edit", t.profile_changed),
        "user.set-password" | "password-reset.complete" | "recovery.complete" | "user.revoke-credentials" => {
            ("lock", t.password_changed)
        }
        "email.confirm" | "email.verify" => ("mail", t.address_confirmed),
        "email.request"
        | "factor-code.request"
        | "password-link.create"
        | "password-reset.request"
        | "sign-in-code.request"
        | "sign-in-link.create" => ("mail", t.code_requested),
        "sms-code.request" => ("chat", t.code_requested),
        "factor.add"
        | "factor.confirm"
        | "factor.remove"
        | "factor.rename"
        | "factor.reset"
        | "recovery-codes.create"
        | "device.remember"
        | "device.remove" => ("shield", t.factors_changed),
        "role.assign"
        | "role.set"
        | "role.unassign"
        | "access-request.activate"
        | "access-request.approve"
        | "group.add-member"
        | "group.remove-member"
        | "group.set-end-date" => ("group", t.access_changed),
        "access-request.create" => ("clock", t.requests.sent),
        "identity.add" | "identity.remove" => ("signin", t.identities),
        "app-password.create" => ("key", t.new_app_password),
        "app-password.revoke" => ("key", t.app_password_removed),
        "consent.give" => ("apps", t.app_connected),
        "consent.withdraw" => ("apps", t.app_disconnected),
        "user.disable" => ("ban", t.account_disabled),
        "user.enable" | "user.unlock" => ("check", t.account_enabled),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::api::openid::texts::choose;
    use crate::domain::{Origin, Timestamp};

    #[test]
    fn users_see_only_their_own_ip_addresses_and_changes() {
        let [ann, bob] = [1, 2].map(|id| UserId::new(Uuid::from_u128(id)));
        let event = |by: UserId, target: UserId| {
            let record = AuditRecord {
                sequence: 1,
                at: Timestamp(0),
                revision: 0,
                by: Actor::SignedIn { principal: Principal::User(by), session: SessionId::new(Uuid::nil()) },
                origin: Origin { address: Some("198.51.100.7".to_owned()), ..Origin::default() },
                action: "user.update".to_owned(),
                target: Principal::User(target).to_string(),
                success: true,
                detail: String::new(),
                count: 1,
                previous: [0; 32],
                hash: [0; 32],
            };
            let event = Event::new(choose(&[]), ann, &record, false);
            (event.text, event.is_by_administrator, event.ip_address.is_some())
        };
        assert_eq!(event(ann, ann), ("Profile changed", false, true));
        assert_eq!(event(bob, ann), ("Profile changed", true, false));
        assert_eq!(event(ann, bob), ("Other activity", false, true));
    }
}
