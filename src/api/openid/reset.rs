//! Users who have forgotten their password request a link to set a new one.

use serde::Deserialize;
use warp::http::StatusCode;

use super::authorize::invalid_request_page;
use super::own_pages::own_login;
use super::pages::OneField;
use super::pending::{PendingRequest, pending_request};
use super::providers::by_domain;
use super::sign_in::refusal;
use super::visit::{MessagePage, Visit};
use super::{redirect, way_back};
use crate::call::Call;
use crate::domain::directory::ldap;
use crate::domain::mail;
use crate::leader::Gate;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Form {
    login: Option<String>,
}

pub(super) async fn show_reset(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    match pending_request(&mut visit, call.query()?)? {
        Ok(pending) => reset_page(&visit, StatusCode::OK, &pending, &own_login(&visit)?, None),
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

fn reset_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    typed: &str,
    error: Option<&str>,
) -> Answer {
    let (t, mut hidden, back) = (visit.texts, pending.hidden(), pending.through(visit, "sign-in"));
    if !mail::is_configured(&visit.view)? {
        return redirect(&back);
    }
    hidden.extend(by_domain::local_field(visit.is_local));
    let frame = visit.frame(Some(("reset", &hidden)))?;
    hidden.push(visit.once()?);
    let page = OneField {
        frame,
        title: t.forgot,
        text: if ldap::holds_passwords(&visit.view, visit.account)? { t.password_in_directory } else { "" },
        action: "reset",
        hidden: &hidden,
        field: "login",
        keyboard: "email",
        autocomplete: "username",
        label: t.login,
        typed,
        error,
        button: t.send_link,
        again: None,
        back: by_domain::keep_local(back, visit.is_local),
    };
    visit.show(status, &page)
}

/// The reply is the same whether the user exists or not.
pub(super) async fn ask_link(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    let (Form { login }, _) = call.form_with_resources()?;
    let Some(login) = login.filter(|_| !visit.is_foreign) else {
        return reset_page(&visit, visit.status(), &pending, "", None);
    };
    if let Some(response) = by_domain::route(&visit, &pending, &login)? {
        return Ok(response);
    }

    let (t, request, account) = (visit.texts, visit.request()?, Some(visit.account));
    let sent = api.app.ask_new_password(account, login.trim(), Some(t.tag), Gate::Page, &request).await;
    if let Err(failure) = sent {
        let refusal = refusal(&visit, &failure).ok_or(failure)?;
        return refusal.shown_on(reset_page(&visit, refusal.status, &pending, &login, Some(&refusal.text)));
    }
    let on = by_domain::keep_local(pending.through(&visit, "sign-in"), visit.is_local);
    let message = MessagePage { title: t.check_mail, text: t.reset_sent, on: Some((&on, t.sign_in)) };
    way_back::remember(&visit, &pending, visit.message_page(StatusCode::OK, message))
}
