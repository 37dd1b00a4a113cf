//! App passwords, on the tab My apps: lists, creates and revokes them.

use askama::Template;
use serde::Deserialize;

use super::frame::Frame;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::app_passwords::{Pause, revocation};
use crate::api::openid::texts::fill;
use crate::app::Failure;
use crate::domain::ldap::app_password::{self, MAX_APP_PASSWORDS};
use crate::domain::openid::access::{self, Access};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::openid::email;
use crate::domain::{AppPasswordId, Label, Rejection, factor, ldap};
use crate::http::problem::Problem;

/// The section of the tab. A user without an LDAP application has none.
pub(super) struct AppPasswords {
    pub(super) list: Vec<Row>,
    pub(super) may_add: bool,
}

pub(super) struct Row {
    pub(super) id: AppPasswordId,
    pub(super) label: Label,
    pub(super) application: String,
    pub(super) created: When,
    /// Why it does not work now.
    pub(super) pause: Option<String>,
}

#[derive(Template)]
#[template(path = "app_password.html", config = "me/pages/askama.toml")]
struct Form<'f> {
    frame: Frame,
    clients: Vec<Client>,
    input: Input,
    error: Option<String>,
    /// The application's name, the login and the password, once it is created.
    created: Option<(String, String, &'f str)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    client: String,
    label: String,
}

#[derive(Deserialize)]
struct Revoked {
    id: String,
}

impl AppPasswords {
    pub(super) fn of(me: &Me<'_>) -> Result<Option<Self>, Problem> {
        let (rows, account) = (me.page.view, me.page.account);
        let mut list = Vec::new();
        for password in app_password::list(rows, account, me.user.id)? {
            let application =
                client::find(rows, account, &password.client)?.map(|row| row.value.name.to_string());
            let (application, created) = (application.unwrap_or_default(), me.when(password.created_at));
            let pause = Pause::of(rows, account, me.user.id, &password, me.page.now())?;
            let pause =
                pause.and_then(|pause| explain(me, pause)).map(|text| fill(text, &[("app", &application)]));
            list.push(Row { id: password.id, label: password.label, application, created, pause });
        }
        let may_add = list.len() < MAX_APP_PASSWORDS
            && !app_password::clients_of(rows, account, me.user.id)?.is_empty();
        Ok((may_add || !list.is_empty()).then_some(Self { list, may_add }))
    }
}

/// A text with the placeholder `app`.
fn explain(me: &Me<'_>, pause: Pause) -> Option<&'static str> {
    match pause {
        Pause::AssuranceTooLow(Assurance::Passkey) => Some(me.t.needs_passkey),
        Pause::MfaRequired | Pause::AssuranceTooLow(_) => Some(me.t.needs_factor),
        Pause::AccessDenied | Pause::ApplicationDisabled => Some(me.t.no_access),
        // Whoever sees this page has signed in recently.
        Pause::ProviderSignInRequired => None,
    }
}

impl Form<'_> {
    fn new(me: &Me<'_>, input: Input) -> Result<Self, Problem> {
        let clients = app_password::clients_of(me.page.view, me.page.account, me.user.id)?;
        if clients.is_empty() {
            return Err(bad_id());
        }
        let frame = Frame { title: me.t.new_app_password, ..Frame::new(me, Tab::Applications)? };
        Ok(Self { frame, clients, input, error: None, created: None })
    }
}

pub(super) async fn form(me: &Me<'_>) -> Answer {
    me.page.show(&Form::new(me, Input::default())?)
}

/// The response contains the password. It can be seen again only by sending the same form again.
pub(super) async fn create(me: &Me<'_>) -> Answer {
    let (page, form) = (me.page, Form::new(me, me.page.form()?)?);
    let client =
        form.clients.iter().find(|client| client.id.as_str() == form.input.client).ok_or_else(bad_id)?;
    let (id, name) = (client.id.clone(), client.name.clone());
    let label = match Label::parse(form.input.label.trim()) {
        Ok(label) if label.as_str().is_empty() => name.clone(),
        Ok(label) => label,
        Err(_) => return page.invalid(&Form { error: Some(me.t.bad_text.to_owned()), ..form }),
    };
    match page.app.create_app_password(page.caller, me.user.id, (id.clone(), label), &page.request()?).await {
        Ok((minted, _)) => {
            let login = ldap::login(&me.user, email::is_claimed(page.view, page.account, &me.user)?);
            let created = Some((name.to_string(), login, minted.password.expose().as_str()));
            page.show(&Form { created, ..form })
        }
        Err(Failure::Rejected(Rejection::Forbidden(_))) => {
            let error = Some(fill(missing_assurance(me, &id)?, &[("app", name.as_str())]));
            page.invalid(&Form { error, ..form })
        }
        Err(failure) => Err(page.problem(failure)),
    }
}

/// What the application requires that the session has not proved.
fn missing_assurance(me: &Me<'_>, client: &ClientId) -> Result<&'static str, Problem> {
    let (rows, account) = (me.page.view, me.page.account);
    if access::of(rows, account, client)?.unwrap_or_else(Access::open).assurance == Assurance::Passkey {
        return Ok(me.t.needs_passkey);
    }
    // The user has a factor, but has signed in without it.
    if factor::has_any(rows, account, me.user.id)? {
        return Err(me.page.problem(Rejection::ProofTooOld.into()));
    }
    Ok(me.t.needs_factor)
}

pub(super) async fn revoke(me: &Me<'_>) -> Answer {
    let (page, Revoked { id }) = (me.page, me.page.form()?);
    page.execute(revocation(&page.rows()?, page.account, me.user.id, &id)?).await?;
    page.done(&me.url(Tab::Applications), me.t.app_password_removed, None)
}
