//! Sends and revokes the invitations of an organization.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::context::{Context, named};
use super::form::Form;
use super::role_choice;
use super::texts::Texts;
use super::view::Tab;
use super::way_back;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::texts::fill;
use crate::app::Failure;
use crate::controls::{Controls, Field, Input, Rejected, Values};
use crate::domain::hosted::{HostedPage, WayBack};
use crate::domain::mail::ItemId;
use crate::domain::organization::Change;
use crate::domain::organization::invitations::OrganizationInvitation;
use crate::domain::organization::members::Grant;
use crate::domain::{Email, Rejection, RoleName, Timestamp, readable};
use crate::time::Moment;

pub(super) struct InvitationRow {
    pub(super) id: ItemId,
    pub(super) email: String,
    pub(super) expires: Moment,
    pub(super) is_administrator: bool,
    pub(super) roles: Vec<RoleName>,
}

#[derive(Deserialize)]
struct Revoked {
    invitation: String,
}

const EMAILS: &str = "emails";

impl InvitationRow {
    pub(super) fn new(invitation: &OrganizationInvitation, now: Timestamp) -> Self {
        Self {
            id: invitation.id,
            email: readable(invitation.email.as_str()),
            expires: Moment::new(invitation.expires_at, now),
            is_administrator: invitation.grant.is_administrator,
            roles: invitation.grant.roles.clone(),
        }
    }
}

pub(super) async fn show_form(context: &Context<'_>) -> Answer {
    show(context, &Grant::default(), None)
}

pub(super) async fn send(context: &Context<'_>) -> Answer {
    let (page, t) = (context.page, context.t);
    let typed = Values::typed(&[field(t)], page.call.form_text()?);
    let grant = role_choice::read(context)?;
    let reject = |field, error: &str| show(context, &grant, Some(&typed.invalid(field, error)));

    let emails = match parse_emails(t, typed.text(EMAILS)) {
        Ok(emails) => emails,
        Err(error) => return reject(EMAILS, &error),
    };
    let count = emails.iter().map(Email::folded).collect::<BTreeSet<_>>().len();

    let action = Change::Invite { emails, grant: grant.clone(), language: None }.to(context.id());
    let request = page.request()?.on_page(HostedPage { language: None, way_back: find_application(context) });
    match page.submit(&request, action).await {
        Ok(_) if count == 1 => context.done(Tab::Members, t.invitation_sent),
        Ok(_) => context.done(Tab::Members, &fill(t.invitations_sent, &[("count", &count.to_string())])),
        Err(Failure::Rejected(Rejection::LimitReached { .. })) => reject(EMAILS, t.too_many_invitations),
        Err(failure) => reject("", &context.explain(failure)?),
    }
}

pub(super) async fn revoke(context: &Context<'_>) -> Answer {
    let invitation = context.page.form::<Revoked>()?.invitation.parse().map_err(|_| bad_id())?;
    context.page.execute(Change::RevokeInvitation { invitation }.to(context.id())).await?;
    context.done(Tab::Members, context.t.invitation_revoked)
}

/// New members continue at the application from which their administrator has come.
fn find_application(context: &Context<'_>) -> Option<WayBack> {
    let client = context.way_back.as_ref().and_then(|_| way_back::find_client(context.page))?;
    Some(WayBack { client, site: None })
}

fn show(context: &Context<'_>, grant: &Grant, rejected: Option<&Rejected>) -> Answer {
    let mut form = Form::new(context, Tab::Members, context.t.send_invitations);
    form.controls = Some(Controls::new(&[field(context.t)], &Values::default(), rejected));
    form.more.push(role_choice::render(context, &grant.roles, Some(grant.is_administrator))?);
    context.show_below(Tab::Members, context.t.invite, rejected.is_some(), &form)
}

const fn field(t: &Texts) -> Field {
    Field::new(EMAILS, t.invite_emails, Input::Lines("name@example.com"), t.invite_emails_hint).required()
}

fn parse_emails(t: &Texts, text: &str) -> Result<Vec<Email>, String> {
    let words = text.split([',', ';']).flat_map(str::split_whitespace);
    let emails = words.map(|word| Email::parse(word).map_err(|_| named(t.bad_email, word)));
    let emails: Vec<_> = emails.collect::<Result<_, _>>()?;
    if emails.is_empty() { Err(t.enter_email.to_owned()) } else { Ok(emails) }
}
