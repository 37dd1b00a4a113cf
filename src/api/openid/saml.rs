//! The first and the last step of a sign-in to a SAML application. The pages in between are those of any authorization request.

pub(crate) mod logout;

use conclave_saml::{Error, Form, Incoming, Status};
use serde::Deserialize;
use warp::http::StatusCode;

use super::admission::{Denied, list_links};
use super::authorize::{InvalidRequest, invalid_request_page, open, ready, signed_in_as};
use super::pages::{FORM_POST_POLICY, FormPost};
use super::texts::fill;
use super::visit::Visit;
use super::{hooks, way_back};
use crate::app::Failure;
use crate::app::openid::authorize::Browser;
use crate::app::openid::request::{AuthorizationRequest, Return};
use crate::app::saml::{SamlReturn, ServiceProvider, SignInRequest};
use crate::call::Call;
use crate::domain::openid::client::ClientId;
use crate::domain::saml::key;
use crate::domain::{Rejection, mail};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Sealed {
    r: Option<String>,
}

/// Receives an `AuthnRequest`, by either binding.
pub(crate) async fn sso(api: &Api, call: &Call, account: &str, client: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Some(application) = arrive(&mut visit, client).await? else { return unknown_page(&visit) };
    match incoming(call).and_then(|incoming| api.app.read_saml_request(&visit.view, &application, &incoming))
    {
        Err(error) => rejection_page(&visit, &application, &error),
        Ok(SignInRequest::Unsatisfiable(to, status, error)) => {
            api.app.record_saml_rejection(&application, call.origin(), error.to_string());
            tell_status(&visit, &application, &to, &status.with_message(error.to_string()))
        }
        // Browsers send no cookies with a cross-site form, but with the redirect after it.
        Ok(SignInRequest::Valid(authorization)) if is_post(call) => go_to_response(&visit, &authorization),
        Ok(SignInRequest::Valid(authorization)) => proceed(&visit, &application, &authorization).await,
    }
}

/// Begins an IdP-initiated sign-in.
pub(crate) async fn start(api: &Api, call: &Call, account: &str, client: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Some(application) = arrive(&mut visit, client).await? else { return unknown_page(&visit) };
    match api.app.start_saml_sign_in(&visit.view, &application) {
        Ok(authorization) => proceed(&visit, &application, &authorization).await,
        Err(error) => rejection_page(&visit, &application, &error),
    }
}

/// Continues a request after a form or another page.
pub(super) async fn resume(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Sealed { r } = call.query()?;
    let authorization = match open(&mut visit, r.as_deref().unwrap_or_default())? {
        Ok((authorization, _)) if authorization.to.saml().is_some() => authorization,
        Ok(_) => return invalid_request_page(&visit, &InvalidRequest::NotOurs),
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    let Some(application) = arrive(&mut visit, &authorization.client).await? else {
        return unknown_page(&visit);
    };
    proceed(&visit, &application, &authorization).await
}

/// Redirects to [`resume`].
pub(super) fn go_to_response(visit: &Visit<'_>, authorization: &AuthorizationRequest) -> Answer {
    visit.go_to("saml", &[("r", &visit.api.app.seal_authorization(visit.account, authorization)?)])
}

/// Tells the application that a passive request needs a page, or that the user has denied consent.
pub(super) fn tell_failure(visit: &Visit<'_>, to: &Return, saml: &SamlReturn) -> Answer {
    let Some(application) = ServiceProvider::find(&visit.view, visit.account, &saml.client)? else {
        return unknown_page(visit);
    };
    tell_status(
        visit,
        &application,
        to,
        &if saml.is_passive { Status::no_passive() } else { Status::request_denied() },
    )
}

/// Posts the assertion, or shows the page that the request still needs.
async fn proceed(
    visit: &Visit<'_>,
    application: &ServiceProvider,
    authorization: &AuthorizationRequest,
) -> Answer {
    let (app, t) = (&visit.api.app, visit.texts);
    let Some(client) = app.find_client(&visit.view, visit.account, &authorization.client)? else {
        return unknown_page(visit);
    };
    let (browser, organization) = match ready(visit, authorization, &client)? {
        Ok(ready) => ready,
        Err(page) => return Ok(page),
    };
    if application.lacks_name_id(&visit.view, &browser.session.principal)? {
        return ask_for_email(visit, application, authorization, browser);
    }
    let sign_in = hooks::SignIn::new(visit, authorization, &client, (browser, organization));
    if let Some(page) = sign_in.check().await? {
        return Ok(page);
    }

    match app
        .saml_sign_in(
            &visit.view,
            application,
            authorization,
            (&browser.session, organization),
            &visit.call.request_once(),
        )
        .await
    {
        Ok(Ok(form)) => respond(visit, application, &authorization.to, &form),
        Ok(Err(error)) => rejection_page(visit, application, &error),
        // A revocation came first in the log.
        Err(Failure::Rejected(Rejection::BadCredentials)) => {
            visit.error_page(Some(&client), t.page_expired, t.open_again)
        }
        Err(failure) => sign_in.explain(failure),
    }
}

/// The page for a user who has no email address that may be the `NameID`.
fn ask_for_email(
    visit: &Visit<'_>,
    application: &ServiceProvider,
    authorization: &AuthorizationRequest,
    browser: &Browser,
) -> Answer {
    if authorization.is_silent {
        return tell_status(visit, application, &authorization.to, &Status::no_passive());
    }
    let (app, t) = (&visit.api.app, visit.texts);
    let detail =
        format!("The NameID is an email address, and {} has no confirmed one.", browser.session.principal);
    app.record_saml_rejection(application, visit.call.origin(), detail);
    let may_confirm = mail::is_configured(&visit.view)?;
    // With `client_id`, that page leads back to the application.
    let confirm = visit.at("factors", &[("client_id", &authorization.client), ("ui_locales", t.tag)]);
    let page = Denied {
        frame: visit.frame(None)?,
        title: t.confirm_address.to_owned(),
        text: (!may_confirm).then_some(t.no_access_hint),
        remedy: may_confirm.then_some((confirm, t.proceed)),
        links: list_links(visit, &application.client.id)?,
        signed_in_as: signed_in_as(visit, browser)?,
        other_account: &visit.at("sign-in", &[("r", &app.seal_authorization(visit.account, authorization)?)]),
    };
    visit.show_own(StatusCode::FORBIDDEN, &page)
}

/// The enabled application that a URL names. Afterwards, the rows of the visit have its key.
async fn arrive(visit: &mut Visit<'_>, client: &str) -> Result<Option<ServiceProvider>, Problem> {
    // The POST binding is a form of another site.
    visit.is_foreign = false;
    let Ok(id) = ClientId::parse(client) else { return Ok(None) };
    let found = ServiceProvider::find(&visit.view, visit.account, &id)?;
    let Some(application) = found.filter(|found| found.client.is_enabled) else { return Ok(None) };
    let (app, request) = (&visit.api.app, visit.call.request_once());
    if !key::has_any(&visit.view, visit.account, &application.owner()) {
        app.saml_keys(&visit.view, visit.account, &application.owner(), &request).await?;
        visit.view = app.view(Consistency::Linearizable, request.deadline).await?;
    }
    Ok(Some(application))
}

fn is_post(call: &Call) -> bool {
    call.route.starts_with("POST ")
}

fn incoming(call: &Call) -> Result<Incoming, Error> {
    if is_post(call) { Incoming::from_form(call.raw_body()) } else { Incoming::from_query(call.query_text()) }
}

fn tell_status(visit: &Visit<'_>, application: &ServiceProvider, to: &Return, status: &Status) -> Answer {
    respond(visit, application, to, &visit.api.app.saml_failure(&visit.view, application, to, status)?)
}

fn respond(visit: &Visit<'_>, application: &ServiceProvider, to: &Return, form: &Form) -> Answer {
    let mut response = post(visit, application.client.name.as_str(), form)?;
    way_back::forget_answered(visit, to, &mut response)?;
    Ok(response)
}

/// A page that submits the form, by a script or by its button. Its policy has no `form-action`: browsers would apply that to the
/// recipient's own redirects too, and many of those lead to another host.
pub(super) fn post(visit: &Visit<'_>, name: &str, form: &Form) -> Answer {
    let fields: Vec<_> = form.fields.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let title = fill(visit.texts.going_on, &[("app", name)]);
    visit.show_with(
        StatusCode::OK,
        &FormPost { frame: visit.frame(None)?, title, to: &form.action, fields: &fields },
        FORM_POST_POLICY,
    )
}

/// Shows and records what is wrong. Nothing is sent to the application.
fn rejection_page(visit: &Visit<'_>, application: &ServiceProvider, error: &Error) -> Answer {
    visit.take_theme_of(application.client.id.as_str());
    let text = error.to_string();
    visit.api.app.record_saml_rejection(application, visit.call.origin(), text.clone());
    visit.error_page(None, visit.texts.went_wrong, &text)
}

fn unknown_page(visit: &Visit<'_>) -> Answer {
    visit.error_page(None, visit.texts.unknown_client, visit.texts.unknown_client_hint)
}
