//! Authorization requests, from the request of the application to the response.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::admission::{Admission, Obstacle};
use super::organizations;
use super::pages::Consent;
use super::realm::authorization::{mark, read_request, wants_registration};
use super::sign_in::{Refusal, in_time, refusal};
use super::texts::fill;
use super::visit::{MessagePage, Visit, host_of};
use super::way_back::Application;
use super::{hooks, providers, realm, redirect, rights, saml};
use crate::app::openid::assurance::Assurance;
use crate::app::openid::authorize::{Browser, Next, decide};
use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::{AuthorizationRequest, Fault, OAuthError, Parameters, Refused, SCOPES};
use crate::call::Call;
use crate::domain::GroupId;
use crate::domain::access_policy::{Authenticated, Circumstances, Verdict};
use crate::domain::audit::Observation;
use crate::domain::openid::access;
use crate::domain::openid::client_case::ClientCase;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::session::CODE_LIFETIME;
use crate::domain::{Actor, Principal, UserId, user};
use crate::http::problem::Problem;
use crate::http::query::{decode, encode};
use crate::{Answer, Api};

/// A sealed request is a third longer, and many proxies allow at most 8 KB.
const MAX_QUERY_BYTES: usize = 5 * 1024;

pub(super) async fn authorize(api: &Api, call: &Call, account: &str) -> Answer {
    check_length(call.query_text())?;
    if let Some(to_sign_in) = sign_in_at_once(api, call, account).await {
        return Ok(to_sign_in);
    }
    let mut visit = Visit::new(api, call, account).await?;
    let (parameters, resources) = call.query_with_resources::<Parameters>()?;
    visit.speak(parameters.ui_locales.as_deref());
    visit.take_theme_of(parameters.client_id.as_deref().unwrap_or_default());
    if let Some(id) = &parameters.client_id
        && api.app.wants_document(&visit.view, visit.account, id)?
    {
        // Only signed-in users may make this node send requests to other servers.
        if visit.browser.is_none() {
            return sign_in_before_reading(&visit, &parameters);
        }
        if let Err(why) = api.app.read_document(&visit.view, visit.account, id).await? {
            let text = fill(visit.texts.bad_document_hint, &[("client", id), ("why", &why)]);
            return visit.error_page(None, visit.texts.unknown_client, &text);
        }
    }
    match read_request(&visit, parameters, &resources)? {
        Ok((authorization, client)) => continue_authorization(&visit, authorization, &client),
        Err(Refused::Page(fault)) => fault_page(&visit, &fault),
        Err(Refused::Application(to, error)) => visit.tell_unasked(&to, error),
    }
}

/// Redirects the browser to the same request as a query: browsers send no cookies with a cross-site form, but with a redirect.
pub(super) async fn authorize_by_form(api: &Api, call: &Call, account: &str) -> Answer {
    let visit = Visit::new(api, call, account).await?;
    let form = call.form_text()?;
    check_length(form)?;
    if !form.bytes().all(|byte| byte.is_ascii_graphic()) {
        let how =
            "The authorization request is not form-encoded: it contains spaces or non-ASCII characters.";
        return Err(Problem::bad_request("invalid_form", how));
    }
    let query = if realm::is_called(call) { mark(form, false) } else { form.to_owned() };
    redirect(&format!("{}/authorize?{query}", visit.urls.endpoints))
}

fn check_length(request: &str) -> Result<(), Problem> {
    // An ID token can be longer by itself, and is not part of the sealed request.
    let hint = request.split('&').find(|pair| pair.starts_with("id_token_hint=")).map_or(0, str::len);
    // A request that our pages send back is already sealed.
    if request.len() - hint <= MAX_QUERY_BYTES || request.contains("request_uri=urn") {
        return Ok(());
    }
    let how = "The authorization request is longer than 5 KB. Shorten it, for example in `state`.";
    Err(Problem::new(StatusCode::URI_TOO_LONG, "request_too_long", how))
}

/// A redirect to the sign-in form, if the state of this node is enough to see that the request needs it.
async fn sign_in_at_once(api: &Api, call: &Call, account: &str) -> Option<Response> {
    let visit = Visit::of_stranger(api, call, account).await?;
    let (parameters, resources) = call.query_with_resources::<Parameters>().ok()?;
    // This node may not know new scopes and APIs yet, and would remove them from the request for good.
    let is_known = |scopes: &str| scopes.split(' ').all(|scope| SCOPES.contains(&scope));
    if !resources.is_empty() || !parameters.scope.as_deref().is_some_and(is_known) {
        return None;
    }
    if api.app.wants_document(&visit.view, visit.account, parameters.client_id.as_deref()?).ok()? {
        return None;
    }
    let read = read_request(&visit, parameters, &resources).ok()?;
    let (authorization, client) = read.ok().filter(|(authorization, _)| !authorization.is_silent)?;
    go_to_sign_in(&visit, authorization, &client).ok()
}

/// Redirects to the sign-in form if the document of the client must still be read. The request starts again after the sign-in.
fn sign_in_before_reading(visit: &Visit<'_>, parameters: &Parameters) -> Answer {
    let pushed = match &parameters.request_uri {
        Some(uri) => visit.api.app.pushed_request(&visit.view, visit.account, uri)?,
        None => None,
    };
    let (locales, is_silent) = match &pushed {
        Some(authorization) => (&authorization.locales, authorization.is_silent),
        None => (&parameters.ui_locales, parameters.prompt.as_deref() == Some("none")),
    };
    let locales = locales.as_deref().map(|locales| ("ui_locales", locales));
    let again = with_pushed_kept(visit, visit.call.query_text())?;
    let query: Vec<(&str, &str)> =
        [(super::pending::query_field(visit)?, again.as_str())].into_iter().chain(locales).collect();
    if !is_silent {
        return visit.go_to("sign-in", &query);
    }
    let (t, on) = (visit.texts, visit.at("sign-in", &query));
    let message = MessagePage { title: t.sign_in, text: t.not_signed_in, on: Some((&on, t.sign_in)) };
    visit.message_page(StatusCode::BAD_REQUEST, message)
}

/// The query of a request that starts again after a sign-in. A pushed request has arrived in time: from now on it is valid
/// as long as the sign-in page, without the requirements that the sign-in has met.
pub(super) fn with_pushed_kept(visit: &Visit<'_>, query: &str) -> Result<String, Problem> {
    let app = &visit.api.app;
    let mut pairs = Vec::new();
    for pair in query.split('&') {
        let uri = pair.strip_prefix("request_uri=").and_then(|uri| decode(uri, true));
        let pushed = match uri {
            Some(uri) => app.pushed_request(&visit.view, visit.account, &uri)?,
            None => None,
        };
        pairs.push(match pushed {
            Some(mut authorization) => {
                if let Some(browser) = &visit.browser {
                    settle(&mut authorization, browser);
                    authorization.is_silent = false;
                }
                encode(&[("request_uri", &app.keep_pushed(visit.account, authorization)?)])
            }
            None => pair.to_owned(),
        });
    }
    Ok(pairs.join("&"))
}

fn fault_page(visit: &Visit<'_>, fault: &Fault) -> Answer {
    let t = visit.texts;
    match fault {
        Fault::NoClient => visit.error_page(None, t.no_client, t.no_client_hint),
        Fault::UnknownClient => visit.error_page(None, t.unknown_client, t.unknown_client_hint),
        Fault::NoRedirectUri => visit.error_page(None, t.no_redirect, t.no_redirect_hint),
        Fault::UnknownRedirectUri { asked, name, id, cause } => {
            record_redirect(visit, asked, id, *cause)?;
            let title = fill(t.unknown_redirect, &[("app", name)]);
            let text = fill(t.unknown_redirect_hint, &[("uri", asked), ("client", id)]);
            if let Some(cause) = cause {
                return visit.error_page(None, t.went_wrong, &format!("{cause} {text}"));
            }
            visit.error_page(None, &title, &text)
        }
        Fault::TooOld(client) => visit.error_page(Some(client), t.page_expired, t.open_again),
    }
}

/// The maximum length of an address in a record, because any caller can choose the address.
const MAX_RECORDED: usize = 500;

/// Records the redirect URI that an application sent, and how it differs from the nearest registered one.
fn record_redirect(visit: &Visit<'_>, asked: &str, client: &str, cause: Option<&str>) -> Result<(), Problem> {
    let short = |text: &str| text.chars().take(MAX_RECORDED).collect::<String>();
    let known = visit.api.app.find_client(&visit.view, visit.account, client)?;
    let uris = known.map_or_default(|client| [client.row.redirect_uris, client.prefixes.redirect].concat());
    let compared = uris.iter().map(|uri| (difference(uri.as_str(), asked), uri.as_str()));
    let detail = compared.min_by_key(|(parts, _)| parts.len()).map(|(parts, nearest)| {
        format!("{} is registered, with another {}", short(nearest), parts.join(" and "))
    });
    let detail = cause.map(str::to_owned).or(detail);
    let target = format!("client/{client} {}", short(asked));
    let seen = visit.call.seen(Actor::Anonymous, "client.refuse-redirect", target, false);
    visit.api.app.observe(visit.account, Observation { detail: detail.unwrap_or_default(), ..seen });
    Ok(())
}

/// The parts in which an address differs from a registered one.
fn difference(registered: &str, asked: &str) -> Vec<&'static str> {
    let pairs = parts_of(registered).into_iter().zip(parts_of(asked));
    let parts = ["scheme", "host", "path", "query"].into_iter().zip(pairs);
    parts.filter(|(_, (one, other))| one != other).map(|(part, _)| part).collect()
}

/// Scheme, host with port, path and query.
fn parts_of(address: &str) -> [&str; 4] {
    let (scheme, rest) = address.split_once(':').unwrap_or(("", address));
    let after_slashes = if rest.starts_with("//") { 2 } else { 0 };
    let end = rest.match_indices(['/', '?']).map(|(at, _)| at).find(|at| *at >= after_slashes);
    let (host, rest) = rest.split_at(end.unwrap_or(rest.len()));
    let (path, query) = rest.split_at(rest.find('?').unwrap_or(rest.len()));
    [scheme, host, path, query]
}

/// Answers the application, or redirects the browser to the page that the request still needs. Each page has its own
/// address, so that a user who returns to it later does not send the application the same response again.
pub(super) fn continue_authorization(
    visit: &Visit<'_>,
    mut authorization: AuthorizationRequest,
    client: &KnownClient,
) -> Answer {
    let step = next(visit, &authorization, client)?;
    let organization = match check_access(visit, &authorization, client, step)? {
        Ok(organization) => organization,
        Err(page) => return Ok(page),
    };

    match step {
        (Next::Answer, Some(browser)) if authorization.to.saml().is_some() => {
            settle(&mut authorization, browser);
            saml::go_to_response(visit, &authorization)
        }
        (Next::Answer, Some(browser)) => {
            match hooks::SignIn::new(visit, &authorization, client, (browser, organization)).defer()? {
                Some(to_hooks) => Ok(to_hooks),
                None => respond_with_code(visit, authorization, client, (browser, organization)),
            }
        }
        (Next::Consent, Some(browser)) => {
            settle(&mut authorization, browser);
            visit
                .go_to("consent", &[("r", &visit.api.app.seal_authorization(visit.account, &authorization)?)])
        }
        (Next::Refuse(error), _) => {
            let how = "The user must sign in or give consent: repeat the request without `prompt=none`.";
            visit.tell_unasked(&authorization.to, OAuthError(error, how))
        }
        (Next::DirectoryStale, _) => {
            let how = "The user's directory has not been synced for too long. A sign-in with its password still works.";
            visit.tell_unasked(&authorization.to, OAuthError("temporarily_unavailable", how))
        }
        (Next::SignIn | Next::Answer | Next::Consent, _) => go_to_sign_in(visit, authorization, client),
    }
}

/// The last step, after the access rules, the policies and the hooks.
pub(super) fn respond_with_code(
    visit: &Visit<'_>,
    authorization: AuthorizationRequest,
    client: &KnownClient,
    admitted: (&Browser, Option<GroupId>),
) -> Answer {
    let (to, address) = (authorization.to.clone(), visit.call.address());
    match visit.api.app.authorization_code(
        &visit.view,
        visit.account,
        client,
        authorization,
        admitted,
        address,
    )? {
        Ok(code) => visit.tell(&to, client.row.name.as_str(), &[("code", &code)]),
        Err(error) => visit.tell_unasked(&to, error),
    }
}

/// The browser's session and the organization if the application can get its response now; otherwise the response for the browser.
pub(super) fn ready<'v>(
    visit: &'v Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &KnownClient,
) -> Result<Result<(&'v Browser, Option<GroupId>), Response>, Problem> {
    let step @ (Next::Answer, Some(browser)) = next(visit, authorization, client)? else {
        return continue_authorization(visit, authorization.clone(), client).map(Err);
    };
    Ok(check_access(visit, authorization, client, step)?.map(|organization| (browser, organization)))
}

/// The organization of the sign-in; or the response for a user whose session satisfies the request, but who has yet to choose an
/// organization, or does not pass the access rules or policies.
fn check_access(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &KnownClient,
    (step, browser): (Next, Option<&Browser>),
) -> Result<Result<Option<GroupId>, Response>, Problem> {
    let needs_sign_in = matches!(step, Next::SignIn | Next::Refuse("login_required"));
    let Some(browser) = browser.filter(|_| !needs_sign_in) else { return Ok(Ok(None)) };
    let organization = match organizations::select(visit, authorization, &client.row.id, browser)? {
        Ok(organization) => organization,
        Err(page) => return Ok(Err(page)),
    };

    let admission = Admission {
        client: &client.row.id,
        name: client.row.name.as_str(),
        resources: &authorization.resources,
        required: authorization.to.required_assurance(),
        has_signed_in: authorization.browser.is_some(),
        used_from: visit.call.address(),
        organization,
    };
    let Some(obstacle) = admission.obstacle(visit, browser)? else { return Ok(Ok(organization)) };
    if authorization.is_silent {
        return visit.tell_unasked(&authorization.to, explain_silently(obstacle)).map(Err);
    }

    let mut authorization = authorization.clone();
    if obstacle == Obstacle::OldSession && !admission.has_signed_in {
        return go_to_sign_in(visit, authorization, client).map(Err);
    }
    if let (Obstacle::WeakSession(level), Some(_)) = (obstacle, organization) {
        authorization.acr = authorization.acr.max(Some(level));
    }
    if obstacle == Obstacle::NeedsSso {
        // Otherwise the provider would be told to ignore the session that the user has there.
        authorization.browser = None;
    }

    let sealed = seal_for_sign_in(visit, &mut authorization, client)?;
    admission.respond(visit, browser, obstacle, &visit.at("sign-in", &[("r", &sealed)])).map(Err)
}

/// The error for a request with `prompt=none`.
const fn explain_silently(obstacle: Obstacle) -> OAuthError {
    match obstacle {
        Obstacle::NeedsSso => OAuthError(
            "login_required",
            "The organization requires SSO: repeat the request without `prompt=none`.",
        ),
        Obstacle::NotMember => OAuthError("access_denied", "The user is not a member of this organization."),
        Obstacle::NoOrganization => {
            OAuthError("access_denied", "The user is not a member of any organization.")
        }
        Obstacle::WeakSession(_) => OAuthError(
            "login_required",
            "The user must sign in with a stronger factor: repeat the request without `prompt=none`.",
        ),
        Obstacle::OldSession | Obstacle::Confined => OAuthError(
            "login_required",
            "The user must sign in again: repeat the request without `prompt=none`.",
        ),
        Obstacle::NoFactor(Assurance::Passkey) => OAuthError(
            "access_denied",
            "The user must add a passkey: repeat the request without `prompt=none`.",
        ),
        Obstacle::NoFactor(_) => {
            OAuthError("access_denied", "The user must set up MFA: repeat the request without `prompt=none`.")
        }
        Obstacle::NotAdmitted => OAuthError("access_denied", "An access rule denies this user."),
        Obstacle::DeniedByPolicy => OAuthError("access_denied", "An access policy denies this sign-in."),
    }
}

fn go_to_sign_in(visit: &Visit<'_>, mut authorization: AuthorizationRequest, client: &KnownClient) -> Answer {
    let requested = authorization.organization.find_requested(&visit.view, visit.account)?;
    let required =
        requested.map(|organization| organization.require).filter(|level| *level > Assurance::Password);
    authorization.acr = authorization.acr.max(required);

    let is_sign_up = authorization.organization.is_sign_up && authorization.wants_sign_in;
    let is_sign_up = is_sign_up || wants_registration(visit.call);
    let page = if is_sign_up {
        "registration".to_owned()
    } else {
        providers::first_page(visit, &authorization, &client.row.id)?
    };
    let sealed = seal_for_sign_in(visit, &mut authorization, client)?;

    if !page.starts_with("providers/")
        && !providers::of_organization::has_buttons(visit, &authorization, &client.row.id)?
        && let Some(response) =
            super::own_sign_in::leave(visit, (&authorization, &sealed), &client.row.id, is_sign_up)?
    {
        return Ok(response);
    }
    visit.go_to(&page, &[("r", &sealed)])
}

/// The request for the sign-in form, which then asks for what the access rules and policies require.
fn seal_for_sign_in(
    visit: &Visit<'_>,
    authorization: &mut AuthorizationRequest,
    client: &KnownClient,
) -> Result<String, Problem> {
    let required =
        access::required_assurance(&visit.view, visit.account, &client.row.id, &authorization.resources)?;
    let verdict = predict_verdict(visit, authorization, client)?;
    let required = required.max(authorization.to.required_assurance()).max(verdict.assurance);
    if required > Assurance::Password {
        authorization.acr = authorization.acr.max(Some(required));
    }
    // What an identity provider just accepts must last until the code is redeemed.
    let max_age = verdict.max_age.map(|age| age.seconds().saturating_sub(CODE_LIFETIME.seconds()));
    authorization.max_age = authorization.max_age.into_iter().chain(max_age).min();
    // If the session that met the sign-in requirements is gone, the user must sign in again.
    authorization.wants_sign_in |= authorization.browser.take().is_some();
    Ok(visit.api.app.seal_authorization(visit.account, authorization)?)
}

/// What the policies will require after the sign-in. A user who is not known yet counts as a member of no group.
fn predict_verdict(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &KnownClient,
) -> Result<Verdict, Problem> {
    let unknown = Principal::User(UserId::new(uuid::Uuid::nil()));
    let who = visit.browser.as_ref().map_or(unknown, |browser| browser.session.principal);
    let now = visit.api.app.now(&visit.view);
    let circumstances = Circumstances {
        assurance: Assurance::Password,
        address: visit.call.address(),
        authenticated: Authenticated::At(now),
        now,
    };

    let usage = ClientCase::new(who, (&client.row.id, &authorization.resources), circumstances);
    Ok(usage.verdict(&visit.view, visit.account)?)
}

/// The next step of a request, and the browser's session if it may continue the request.
fn next<'v>(
    visit: &'v Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &KnownClient,
) -> Result<(Next, Option<&'v Browser>), Problem> {
    let app = &visit.api.app;
    let is_same = |browser: &&Browser| authorization.browser.is_none_or(|id| id == browser.session.id);
    let browser = visit.browser.as_ref().filter(is_same);
    let is_allowed = app.is_allowed(&visit.view, visit.account, client, authorization, browser)?;
    Ok((decide(authorization, browser, is_allowed, app.now(&visit.view)), browser))
}

/// Whether another user is signed in than the application expects (OpenID Connect Core, section 3.1.2.1).
pub(super) fn is_somebody_else(authorization: &AuthorizationRequest, browser: &Browser) -> bool {
    authorization.subject.as_ref().is_some_and(|expected| *expected != browser.session.principal.id())
}

/// Removes the requirements that the sign-in has met, and binds the request to this session.
pub(super) fn settle(authorization: &mut AuthorizationRequest, browser: &Browser) {
    authorization.wants_sign_in = false;
    authorization.max_age = None;
    authorization.acr = None;
    authorization.browser = Some(browser.session.id);
}

#[derive(Deserialize)]
struct Resumed {
    r: Option<String>,
    ui_locales: Option<String>,
}

/// Shows the consent page, if the request still needs it.
pub(super) async fn show_consent(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let Resumed { r, ui_locales } = call.query()?;
    match open(&mut visit, r.as_deref().unwrap_or_default())? {
        Ok((mut authorization, client)) => {
            if let Some(locales) = ui_locales {
                visit.speak(Some(&locales));
                authorization.locales = Some(locales);
            }
            ask_consent(&visit, authorization, &client)
        }
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

/// Why a pending request is invalid.
pub(super) enum InvalidRequest {
    /// It does not come from a page of this account.
    NotOurs,
    Faulty(Fault),
}

pub(super) fn invalid_request_page(visit: &Visit<'_>, invalid: &InvalidRequest) -> Answer {
    match invalid {
        InvalidRequest::NotOurs => {
            visit.error_page(None, visit.texts.not_your_page, visit.texts.not_your_page_hint)
        }
        InvalidRequest::Faulty(fault) => fault_page(visit, fault),
    }
}

/// Opens the sealed request that a page sends back.
pub(super) fn open(
    visit: &mut Visit<'_>,
    sealed: &str,
) -> Result<Result<(AuthorizationRequest, KnownClient), InvalidRequest>, Problem> {
    let Some((authorization, is_in_time)) =
        visit.api.app.open_authorization(&visit.view, visit.account, sealed)?
    else {
        return Ok(Err(InvalidRequest::NotOurs));
    };
    visit.speak(authorization.locales.as_deref());
    let Some(client) = visit.api.app.find_client(&visit.view, visit.account, &authorization.client)? else {
        return Ok(Err(InvalidRequest::Faulty(Fault::UnknownClient)));
    };
    let application = Application::of(&client, Some(&authorization.to.uri));
    visit.application = application.map(|found| found.or_of_protocol(visit)).transpose()?;
    if !is_in_time {
        return Ok(Err(InvalidRequest::Faulty(Fault::TooOld(Box::new(client)))));
    }
    // An administrator may have removed the redirect URI since. Not every node knows the redirect URIs of client documents.
    match authorization.unregistered(&visit.view, visit.account, &client)?.filter(|_| !client.is_self_made())
    {
        Some(fault) => Ok(Err(InvalidRequest::Faulty(fault))),
        None => Ok(Ok((authorization, client))),
    }
}

fn ask_consent(visit: &Visit<'_>, mut authorization: AuthorizationRequest, client: &KnownClient) -> Answer {
    // A user who has consented meanwhile and comes back sees the page again: the application already has its response.
    if let step @ (Next::Consent | Next::Answer, Some(browser)) = next(visit, &authorization, client)? {
        if let Err(denied) = check_access(visit, &authorization, client, step)? {
            return Ok(denied);
        }
        settle(&mut authorization, browser);
        return consent_page(visit, &authorization, client, browser, None);
    }
    continue_authorization(visit, authorization, client)
}

/// Shows the consent page, and the reason if an answer was refused.
fn consent_page(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &KnownClient,
    browser: &Browser,
    refusal: Option<&Refusal>,
) -> Answer {
    let t = visit.texts;
    let hidden = [("r", visit.api.app.seal_authorization(visit.account, authorization)?)];
    let mut warnings = Vec::new();
    if client.is_self_made() {
        warnings.push(t.allow_unknown);
    }
    if RedirectUri::parse(&authorization.to.uri).is_ok_and(|uri| uri.is_loopback()) {
        warnings.push(t.allow_on_this_device);
    }
    let page = Consent {
        frame: visit.frame(Some(("consent", &hidden)))?,
        title: visit.fill(t.allow_title, &[("app", client.row.name.as_str())]),
        code: None,
        about: &[fill(t.allow_back_to, &[("host", host_of(&authorization.to.uri))])],
        warnings: &warnings,
        rights: &rights::of(
            t,
            &visit.view,
            visit.account,
            &client.row.id,
            &authorization.list_consent_scopes(),
            &authorization.resources,
        ),
        action: "consent",
        hidden: &hidden,
        error: refusal.map(|refusal| refusal.text.as_str()),
        signed_in_as: signed_in_as(visit, browser)?,
        other_account: visit.at("sign-in", &[("r", &hidden[0].1)]),
    };
    visit.show(refusal.map_or(visit.status(), |refusal| refusal.status), &page)
}

/// The name of the signed-in user, as a sentence.
pub(super) fn signed_in_as(visit: &Visit<'_>, browser: &Browser) -> Result<String, Problem> {
    let Principal::User(id) = browser.session.principal else { return Ok(String::new()) };
    let found = user::find(&visit.view, visit.account, id)?;
    let login = found.map_or_default(|user| user.value.login());
    Ok(fill(visit.texts.signed_in_as, &[("user", &login)]))
}

#[derive(Deserialize)]
struct Decision {
    r: Option<String>,
    ui_locales: Option<String>,
    answer: Option<String>,
}

/// Handles the user's answer on the consent page.
pub(super) async fn consent(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (Decision { r, ui_locales, answer }, _) = call.form_with_resources()?;
    let (mut authorization, client) = match open(&mut visit, r.as_deref().unwrap_or_default())? {
        Ok(opened) => opened,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    visit.speak(ui_locales.as_deref());
    if visit.is_foreign {
        return ask_consent(&visit, authorization, &client);
    }
    let is_same = |browser: &Browser| authorization.browser == Some(browser.session.id);
    let Some(browser) = visit.browser.clone().filter(is_same) else {
        // The user has signed out, or another user has signed in: the request starts again.
        return continue_authorization(&visit, authorization, &client);
    };
    if answer.as_deref() != Some("allow") {
        return visit
            .tell_error(&authorization.to, OAuthError("access_denied", "The user denied the request."));
    }
    let request = call.request_once();
    let giving = api.app.give_consent(visit.account, &browser.session, &client, &authorization, &request);
    let given = in_time(&visit, giving).await;
    match given {
        Ok(done) => visit.view = done.view,
        Err(failure) => {
            let refusal = refusal(&visit, &failure).ok_or(failure)?;
            return refusal.shown_on(consent_page(&visit, &authorization, &client, &browser, Some(&refusal)));
        }
    }
    authorization.wants_consent = false;
    continue_authorization(&visit, authorization, &client)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_part_is_named_in_which_an_address_differs() {
        let registered = "https://a.example:8443/cb?x=1";
        for (asked, parts) in [
            ("http://a.example:8443/cb?x=1", &["scheme"][..]),
            ("https://a.example/cb?x=1", &["host"]),
            ("https:a.example:8443/cb?x=1", &["host"]),
            ("https://a.example:8443/cb/?x=1", &["path"]),
            ("https://a.example:8443?x=1", &["path"]),
            ("https://a.example:8443/cb", &["query"]),
            ("com.example.a:/cb", &["scheme", "host", "query"]),
            ("nonsense", &["scheme", "host", "path", "query"]),
            (registered, &[]),
        ] {
            assert_eq!(difference(registered, asked), parts, "{asked}");
        }
    }
}
