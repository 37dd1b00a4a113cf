//! The lines that say who and what an email is about, such as `Requested by: Ann Lee`.
//!
//! # Why they are lines of their own
//! They are read when the email is sent, and any of them can be missing: its object is gone, or its text looks like a link.

use super::safe_text::is_plain_name;
use super::safe_text::{has_link, person_name};
use super::texts::{Texts, fill};
use crate::domain::mail::invitation;
use crate::domain::mail::outbox::{Content, Mail, Notice};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::organization;
use crate::domain::user::{self, User};
use crate::domain::{
    AccountId, Actor, Lifetime, Principal, Read, Rejection, Timestamp, UserId, access_request, access_review,
    audit, group, hosted, is_invisible,
};

/// A longer text, such as a reason, is only on the page that the email leads to.
const MAX_CHARS: usize = 200;
/// More could be a phone number to call.
const MAX_DIGITS: usize = 6;
const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// Each label with its value.
pub(super) fn list(
    rows: &dyn Read,
    account: AccountId,
    (mail, now): (&Mail, Timestamp),
    texts: &Texts,
) -> Result<Vec<(&'static str, String)>, Rejection> {
    let name_user = |id: UserId| -> Result<_, Rejection> {
        Ok(user::find(rows, account, id)?.map(|row| name_person(&row.value)))
    };
    let name_client = |id: &ClientId| -> Result<_, Rejection> {
        Ok(client::find(rows, account, id)?.map(|row| row.value.name.to_string()))
    };

    let mut found = Vec::new();
    if matches!(mail.content, Content::Invitation | Content::OrganizationInvitation(_)) {
        if let Some(Principal::User(by)) =
            invitation::find(rows, account, mail.id, now)?.and_then(|found| found.by)
        {
            found.push(("detail.inviter", name_user(by)?));
        }
        if let Some(way_back) = hosted::of_link(rows, account, mail.id)? {
            found.push(("detail.application", name_client(&way_back.client)?));
        }
        for id in invitation::groups_of(rows, account, mail.id)? {
            found.push((
                "detail.group",
                group::find(rows, account, id)?.map(|row| row.value.name.to_string()),
            ));
        }
    } else if let Content::Notice(Notice::AccessRequested(_, id)) = &mail.content
        && let Some(request) = access_request::find(rows, account, *id)?
    {
        found.push(("detail.requester", name_user(request.reference.user)?));
        found.push(("detail.reason", Some(request.reason.split_whitespace().collect::<Vec<_>>().join(" "))));
        found.push(("detail.duration", Some(describe_duration(texts, request.duration))));
    } else if let Content::Notice(Notice::DeactivationOverdue(id)) = &mail.content {
        found.push(("detail.application", name_client(id)?));
    } else if let Content::Notice(Notice::AccessReview { review, .. }) = &mail.content {
        let review = access_review::find(rows, account, *review)?;
        found.push(("review.button", review.map(|review| review.settings.name.to_string())));
    } else if let Content::Notice(
        Notice::AccessActivated(..) | Notice::RetentionShortened { .. } | Notice::ApprovalRequested,
    ) = &mail.content
        && let Some(user) = find_requester(rows, account, mail)?
    {
        found.push(("detail.requester", name_user(user)?));
    }

    Ok(found
        .into_iter()
        .filter_map(|(key, value)| Some((texts.get(key), value.filter(|value| is_safe(value))?)))
        .collect())
}

/// The name of the organization that invites, or else its slug. Any stranger may have chosen both.
pub(super) fn name_organization(
    rows: &dyn Read,
    account: AccountId,
    content: &Content,
) -> Result<String, Rejection> {
    let Content::OrganizationInvitation(id) = content else { return Ok(String::new()) };

    let found = organization::find(rows, account, *id)?.map(|row| row.value);
    let mut names = found.iter().flat_map(|one| [one.name.as_str(), one.slug.as_str()]);
    Ok(names.find(|name| is_plain_name(name)).unwrap_or("…").to_owned())
}

/// The user who has sent the command that wrote the email, or whom it has created.
fn find_requester(rows: &dyn Read, account: AccountId, mail: &Mail) -> Result<Option<UserId>, Rejection> {
    let records = audit::list_recent_of(rows, account, mail.id.revision)?;
    Ok(records.iter().find_map(|record| {
        if let Actor::SignedIn { principal: Principal::User(user), .. } = record.by {
            return Some(user);
        }
        let user = record.target.strip_prefix("user/")?.parse().ok();
        user.filter(|_| mail.content == Content::Notice(Notice::ApprovalRequested))
    }))
}

/// A login such as `ann.lee` would look like a link, so it loses its punctuation.
fn name_person(user: &User) -> String {
    person_name(user).unwrap_or_else(|| user.login().replace(['.', '@'], " "))
}

fn is_safe(value: &str) -> bool {
    let digits = value.chars().filter(|c| c.is_numeric()).count();
    (1..=MAX_CHARS).contains(&value.chars().count())
        && digits <= MAX_DIGITS
        && !has_link(value)
        && !value.contains(is_invisible)
}

/// One day is given in hours, so that no language needs a singular.
fn describe_duration(texts: &Texts, duration: Lifetime) -> String {
    let seconds = duration.seconds();
    let (key, unit) = if seconds > DAY && seconds.is_multiple_of(DAY) {
        ("days", DAY)
    } else if seconds.is_multiple_of(HOUR) {
        ("hours", HOUR)
    } else {
        ("minutes", MINUTE)
    };
    fill(texts.get(key), &[("count", seconds.div_ceil(unit).to_string())])
}
