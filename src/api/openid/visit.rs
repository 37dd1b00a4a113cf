//! A browser on one of our pages: its session, its language, and the replies to it.

use std::sync::OnceLock;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{COOKIE, HeaderName, HeaderValue, ORIGIN, SET_COOKIE};
use warp::reply::Response;

use super::language::preferred;
use super::pages::{self, FormPost, Frame, Here, Message};
use super::texts::{Texts, choose, fill};
use super::theme::{PageTheme, Themed};
use super::way_back::{self, Application};
use super::{not_configured, providers, redirect, with_query};
use crate::app::factors::DeviceCookie;
use crate::app::openid::IssuerUrls;
use crate::app::openid::authorize::Browser;
use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::{OAuthError, ResponseMode, Return};
use crate::app::sign_in::forwards_passwords;
use crate::app::{Failure, Request};
use crate::call::Call;
use crate::domain::GroupId;
use crate::domain::Rejection;
use crate::domain::authority::{self, permission};
use crate::domain::hosted::HostedPage;
use crate::domain::openid::client::ClientId;
use crate::domain::session::limits;
use crate::domain::{AccountId, Label, Lifetime, Principal, language};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::secret::Secret;
use crate::signed::account_id;
use crate::{Answer, Api};
use conclave_cluster::state::View;

pub(super) struct Visit<'c> {
    pub(super) api: &'c Api,
    pub(super) call: &'c Call,
    pub(super) view: View,
    pub(super) account: AccountId,
    pub(super) urls: IssuerUrls,
    /// The session of the signed-in user.
    pub(super) browser: Option<Browser>,
    pub(super) texts: &'static Texts,
    /// The language of the email whose link opened the page, else the stored one of the signed-in user.
    pub(super) language: Option<Label>,
    /// The application where the flow began.
    pub(super) application: Option<Application>,
    /// The client whose theme the page has, if the flow has no `application`.
    theme_client: OnceLock<ClientId>,
    /// Whether another site has sent this form. The form is then ignored, and its page is shown again.
    pub(super) is_foreign: bool,
    /// Whether this flow does not route by domain: see [`providers::by_domain`].
    pub(super) is_local: bool,
    /// Whether this sign-in leads to the console.
    pub(super) is_for_console: bool,
    /// The ID of the pending link that the first form of this sign-in has announced.
    pub(super) announced_link: Option<String>,
    /// Set if the sign-in of this request has not made that link.
    pub(super) failed_link: Option<providers::pending_link::FailedLink>,
}

/// A message, with a link to the next page.
#[derive(Clone, Copy, Default)]
pub(super) struct MessagePage<'s> {
    pub(super) title: &'s str,
    pub(super) text: &'s str,
    /// The URL of the next page, and the text of the button; `None` for [`Visit::way_on`].
    pub(super) on: Option<(&'s str, &'s str)>,
}

/// The random number of a form, which identifies a form that is sent twice: see [`Visit::once`].
#[derive(Deserialize)]
struct Sent {
    once: Option<String>,
}

/// The name of the cookie for the language.
pub const LANGUAGE: &str = "lang";
/// The parameter that the language buttons send beside the language. Applications and other links name a language too,
/// but the user has not chosen that one.
const CHOSEN: &str = "chosen=language";
/// How long a browser keeps the chosen language.
pub const A_YEAR_S: u64 = 365 * 86_400;

impl<'c> Visit<'c> {
    pub(super) async fn new(api: &'c Api, call: &'c Call, account: &str) -> Result<Self, Problem> {
        Self::begin(api, call, account, Consistency::Linearizable).await
    }

    /// The visit that sends the sign-in form. Its rows may be leased if `apply` alone decides the sign-in.
    pub(super) async fn of_sign_in(api: &'c Api, call: &'c Call, account: &str) -> Result<Self, Problem> {
        Self::begin(api, call, account, call.protocol_consistency()).await
    }

    async fn begin(
        api: &'c Api,
        call: &'c Call,
        account: &str,
        consistency: Consistency,
    ) -> Result<Self, Problem> {
        let visit = Self::read(api, call, account, consistency).await?;
        if visit.is_choosing_language() {
            // Boxed, because this future is part of every handler.
            Box::pin(super::language::store_chosen(&visit)).await?;
        }
        Ok(visit)
    }

    /// The visit of a browser without a session, based on the state of this node. That is enough to show the sign-in form,
    /// because everything is checked again when the form is sent. For any other page this node may know too little, and
    /// [`Visit::new`] decides.
    pub(super) async fn of_stranger(api: &'c Api, call: &'c Call, account: &str) -> Option<Self> {
        let id = account_id(account).ok()?;
        let has_session = |is_secure| cookie(call, &cookie_name(is_secure, id.as_str())).is_some();
        if has_session(true) || has_session(false) {
            return None;
        }
        Self::read(api, call, account, Consistency::Bounded(MAX_STALENESS)).await.ok()
    }

    async fn read(
        api: &'c Api,
        call: &'c Call,
        account: &str,
        consistency: Consistency,
    ) -> Result<Self, Problem> {
        let account = account_id(account)?;
        let judge = |view: &View| -> Result<(IssuerUrls, Option<Browser>, bool), Problem> {
            let urls = api.app.openid_place(view, account)?.ok_or_else(not_configured)?;
            let secret = cookie(call, &cookie_name(is_secure(&urls), account.as_str()));
            let browser = match secret {
                Some(secret) => api.app.browser(view, account, secret)?,
                None => None,
            };
            let is_accepted = consistency == Consistency::Acknowledged
                && (secret.is_none() || browser.is_some())
                && !forwards_passwords(view, account)?;
            Ok((urls, browser, is_accepted))
        };
        let (view, (urls, browser, _)) = api
            .app
            .read_and_judge(consistency, call.context.deadline, judge, |(_, _, is_accepted)| *is_accepted)
            .await?;

        let is_foreign = call.route.starts_with("POST ") && !is_own_form(call, &urls);
        let (texts, language, application) = (choose(&[]), None, None);
        let mut visit = Self {
            api,
            call,
            view,
            account,
            urls,
            browser: None,
            texts,
            language,
            application,
            is_foreign,
            is_local: false,
            is_for_console: false,
            theme_client: OnceLock::new(),
            announced_link: None,
            failed_link: None,
        };
        visit.set_browser(browser)?;
        visit.speak(None);
        Ok(visit)
    }

    /// Sets the session, and reads the language of its user.
    pub(super) fn set_browser(&mut self, browser: Option<Browser>) -> Result<(), Problem> {
        if let Some(Principal::User(user)) = browser.as_ref().map(|browser| browser.session.principal) {
            self.language = language::of(&self.view, self.account, user)?;
        }
        self.browser = browser;
        Ok(())
    }

    /// The organization whose provider has opened the session.
    pub(super) fn confinement(&self) -> Option<GroupId> {
        self.browser.as_ref()?.confinement
    }

    /// The session, if it may see what its user has outside one organization.
    pub(super) fn unconfined_browser(&self) -> Option<&Browser> {
        self.browser.as_ref().filter(|browser| browser.confinement.is_none())
    }

    /// Sets the language: see [`preferred`].
    pub(super) fn speak(&mut self, locales: Option<&str>) {
        let (is_secure, stored) = (is_secure(&self.urls), self.language.as_ref());
        self.texts = preferred(self.call, is_secure, &self.view, self.account, locales, stored);
    }

    /// A page as a reply.
    pub(super) fn show(&self, status: StatusCode, page: &impl Template) -> Answer {
        self.show_with(status, page, pages::POLICY)
    }

    /// A page that never leads to an application.
    pub(super) fn show_own(&self, status: StatusCode, page: &impl Template) -> Answer {
        self.show_with(status, page, pages::OWN_POLICY)
    }

    /// A page with a content policy of its own.
    pub(super) fn show_with(&self, status: StatusCode, page: &impl Template, policy: &str) -> Answer {
        self.remember_language(pages::show(status, page, policy, self.theme()?.as_ref())?)
    }

    /// For a page about a client that leads nowhere back to it. The first call counts, and an unknown ID is no error.
    pub(super) fn take_theme_of(&self, client: &str) {
        if let Ok(id) = ClientId::parse(client) {
            self.theme_client.get_or_init(|| id);
        }
    }

    /// That of the application where the flow began, else that of the account.
    pub(super) fn theme(&self) -> Result<Option<PageTheme>, Rejection> {
        let client = self.application.as_ref().map(|application| &application.way_back.client);
        let client = client.or(self.theme_client.get());
        let themed = Themed::find(&self.view, self.account, &self.urls.endpoints, client)?;
        let takes_css = themed.is_some() && !self.is_for_console && !self.is_administrator_at_factors()?;
        themed.map(|themed| themed.for_hosted_page(self.texts, takes_css)).transpose()
    }

    /// The console sends an administrator there if a policy requires a factor, so broken CSS must not block that page either.
    fn is_administrator_at_factors(&self) -> Result<bool, Rejection> {
        let Some(browser) = self.browser.as_ref().filter(|_| self.call.route.ends_with("/factors")) else {
            return Ok(false);
        };
        authority::holds(&self.view, self.account, &browser.session.principal, permission::WRITE_SETTINGS)
    }

    /// Fills in a text that a theme can change.
    pub(super) fn fill(&self, text: &str, values: &[(&str, &str)]) -> String {
        // A damaged row is reported when the page is rendered.
        let own = self
            .theme()
            .ok()
            .flatten()
            .and_then(|theme| theme.texts.into_iter().find(|(built_in, _)| *built_in == text));
        fill(own.as_ref().map_or(text, |(_, replacement)| replacement), values)
    }

    /// Stores the language for the next pages, if the user has chosen it on one of our pages.
    fn remember_language(&self, mut response: Response) -> Answer {
        if self.is_choosing_language() {
            self.set_cookie(&mut response, LANGUAGE, self.texts.tag, Some(A_YEAR_S))?;
        }
        Ok(response)
    }

    pub(super) fn is_choosing_language(&self) -> bool {
        self.call.query_text().split('&').any(|pair| pair == CHOSEN) && is_own_form(self.call, &self.urls)
    }

    /// The common parts of all pages; `here` is the address that shows the page again.
    pub(super) fn frame(
        &self,
        here: Option<(&'static str, &[(&'static str, String)])>,
    ) -> Result<Frame, Problem> {
        let mut frame =
            Frame::new(&self.view, self.account, &self.urls.endpoints, self.texts, self.theme()?)?;
        if let Some(brand) = frame.brand.as_mut().filter(|brand| brand.directory.is_empty())
            && [" /saml/", "/providers/"].iter().any(|part| self.call.route.contains(part))
        {
            brand.directory = format!("/oidc/{}/", self.account);
        }

        Ok(Frame {
            is_foreign: self.is_foreign,
            way_back: self.application.as_ref().and_then(|application| self.link_to(application)),
            here: here.map(|(page, hidden)| Here { page, hidden: hidden.to_vec(), is_secret: false }),
            ..frame
        })
    }

    /// The status of a page with a form.
    pub(super) fn status(&self) -> StatusCode {
        if self.is_foreign { StatusCode::FORBIDDEN } else { StatusCode::OK }
    }

    /// A hidden field with a random number, so that a form that is sent twice counts once: see [`Visit::request`]. Only
    /// this browser knows the number, so the record of the request in the log does not help to guess a password.
    pub(super) fn once(&self) -> Result<(&'static str, String), Problem> {
        Ok(("once", self.api.app.draw_id(&self.call.request_once())?.to_string()))
    }

    /// That number, if the form has one.
    pub(super) fn sent_once(&self) -> Option<String> {
        self.call.form_with_resources().ok().and_then(|(Sent { once }, _)| once)
    }

    /// The request of a form with such a field.
    pub(super) fn request(&self) -> Result<Request, Problem> {
        let (request, (Sent { once }, _)) = (self.request_once()?, self.call.form_with_resources()?);
        let Some(once) = once else { return Ok(request) };
        let said = self.call.form_text()?.as_bytes();
        Ok(request.keyed(self.account.as_str(), "", &once, self.call.route, said).attempt(0))
    }

    /// A request that passes the language and the application of this page on to users and emails.
    pub(super) fn request_once(&self) -> Result<Request, Problem> {
        let way_back = self.application.as_ref().map(|application| application.way_back.clone());
        Ok(self
            .call
            .request_once()
            .on_page(HostedPage { language: Some(Label::parse(self.texts.tag)?), way_back }))
    }

    /// The URL of the user's own page.
    pub(super) fn me(&self) -> String {
        let base = self.urls.endpoints.split("/oidc/").next().unwrap_or_default();
        format!("{base}/me/{}", self.account)
    }

    /// The URL and the text of the button that ends a flow: back to its application, else to `/me`.
    pub(super) fn way_on(&self) -> Result<(String, String), Problem> {
        let frame = self.frame(None)?;
        let me = match &self.browser {
            Some(_) => (self.me(), self.texts.my_account.to_owned()),
            // The sign-in keeps the language, and leads to `/me`.
            None => (self.at("sign-in", &[("ui_locales", self.texts.tag)]), self.texts.sign_in.to_owned()),
        };
        Ok(frame.way_back.unwrap_or(me))
    }

    fn link_to(&self, application: &Application) -> Option<(String, String)> {
        Some((application.url.clone()?, fill(self.texts.back_to, &[("app", &application.name)])))
    }

    /// The address of one of our pages, with a query.
    pub(super) fn at(&self, page: &str, parameters: &[(&str, &str)]) -> String {
        with_query(&format!("{}/{page}", self.urls.endpoints), parameters)
    }

    /// Redirects the browser to one of our pages.
    pub(super) fn go_to(&self, page: &str, parameters: &[(&str, &str)]) -> Answer {
        self.remember_language(redirect(&self.at(page, parameters))?)
    }

    pub(super) fn message_page(&self, status: StatusCode, said: MessagePage<'_>) -> Answer {
        let request = fill(self.texts.request, &[("id", &self.call.context.request_id)]);
        // A page without an error needs no request id.
        let request = if status.is_success() { String::new() } else { request };
        let MessagePage { title, text, on } = said;
        let (url, label) = self.way_on()?;
        let on = on.or(Some((&url, &label)));
        self.show(status, &Message { frame: self.frame(None)?, title, text, on, request })
    }

    /// Says that a page cannot be used, with a link back to the application if its address is known.
    pub(super) fn error_page(&self, client: Option<&KnownClient>, title: &str, text: &str) -> Answer {
        let named =
            client.filter(|_| self.application.is_none()).and_then(|client| Application::of(client, None));
        let back = named.and_then(|application| self.link_to(&application));
        let on = back.as_ref().map(|(url, label)| (url.as_str(), label.as_str()));
        self.message_page(StatusCode::BAD_REQUEST, MessagePage { title, text, on })
    }

    /// Sends a response to the application at its redirect URI, with the issuer (RFC 9207).
    pub(super) fn tell(&self, to: &Return, app: &str, parameters: &[(&str, &str)]) -> Answer {
        let issuer = self.choose_issuer(to)?;
        let mode = if let ResponseMode::OfRealm(mode) = &to.mode { &**mode } else { &to.mode };
        let state = to.state.as_deref().map(|state| ("state", state));
        let all: Vec<(&str, &str)> =
            parameters.iter().copied().chain(state).chain([("iss", issuer.as_str())]).collect();
        let mut response = match mode {
            ResponseMode::Saml(saml) => return super::saml::tell_failure(self, to, saml),
            ResponseMode::Query | ResponseMode::OfRealm(_) => redirect(&with_query(&to.uri, &all)),
            ResponseMode::Fragment => redirect(&format!("{}#{}", to.uri, encode(&all))),
            ResponseMode::FormPost => {
                let app = if app.is_empty() { host_of(&to.uri) } else { app };
                let title = fill(self.texts.going_on, &[("app", app)]);
                self.show_with(
                    StatusCode::OK,
                    &FormPost { frame: self.frame(None)?, title, to: &to.uri, fields: &all },
                    pages::FORM_POST_POLICY,
                )
            }
        }?;
        way_back::forget_answered(self, to, &mut response)?;
        Ok(response)
    }

    fn choose_issuer(&self, to: &Return) -> Result<String, Failure> {
        self.api.app.choose_issuer(&self.view, self.account, matches!(to.mode, ResponseMode::OfRealm(_)))
    }

    /// Sends an error to the application, for example that the user refused.
    pub(super) fn tell_error(&self, to: &Return, OAuthError(error, description): OAuthError) -> Answer {
        self.tell(to, "", &[("error", error), ("error_description", description)])
    }

    /// The same if the user has not been asked anything. A redirect URI that anybody may have registered is shown to
    /// the user first.
    pub(super) fn tell_unasked(&self, to: &Return, error: OAuthError) -> Answer {
        if to.is_trusted {
            return self.tell_error(to, error);
        }
        let host = host_of(&to.uri);
        let issuer = self.choose_issuer(to)?;
        let mut said = vec![("error", error.0), ("error_description", error.1), ("iss", issuer.as_str())];
        said.extend(to.state.as_deref().map(|state| ("state", state)));
        let back = with_query(&to.uri, &said);
        let label = fill(self.texts.back_to, &[("app", host)]);
        let (title, text) = (self.texts.went_wrong, error.1);
        self.message_page(StatusCode::BAD_REQUEST, MessagePage { title, text, on: Some((&back, &label)) })
    }

    /// Sets the cookie with the secret of the session. It lasts until the browser is closed, or longer.
    pub(super) fn sign_in(
        &self,
        response: &mut Response,
        secret: &Secret<String>,
        keep_signed_in: bool,
    ) -> Result<(), Problem> {
        let kept = limits::of(&self.view, self.account)?.kept();
        let max_age = kept.filter(|_| keep_signed_in).map(Lifetime::seconds);
        self.set_cookie(response, self.account.as_str(), secret.expose(), max_age)?;
        providers::note_sign_in(self, response)
    }

    /// Deletes this cookie.
    pub(super) fn sign_out(&self, response: &mut Response) -> Result<(), Problem> {
        self.set_cookie(response, self.account.as_str(), "", Some(0))?;
        providers::note_sign_out(self, response)
    }

    /// The cookie of a remembered device, if the browser has one.
    pub(super) fn device_cookie(&self) -> Option<&'c str> {
        cookie(self.call, &cookie_name(is_secure(&self.urls), &device_name(self.account)))
    }

    /// Sets the cookie of a remembered device.
    pub(super) fn remember(&self, response: &mut Response, cookie: &DeviceCookie) -> Result<(), Problem> {
        let max_age = Some(cookie.lasts.seconds());
        self.set_cookie(response, &device_name(self.account), cookie.text.expose(), max_age)
    }

    fn set_cookie(
        &self,
        response: &mut Response,
        name: &str,
        value: &str,
        max_age: Option<u64>,
    ) -> Result<(), Problem> {
        set_cookie(response, &self.urls, name, value, max_age)
    }
}

/// Sets a cookie that the browser sends only to this host, and hides from scripts.
pub fn set_cookie(
    response: &mut Response,
    urls: &IssuerUrls,
    name: &str,
    value: &str,
    max_age: Option<u64>,
) -> Result<(), Problem> {
    let is_secure = is_secure(urls);
    let name = cookie_name(is_secure, name);
    let secure = if is_secure { "; Secure" } else { "" };
    let max_age = max_age.map_or_default(|seconds| format!("; Max-Age={seconds}"));
    let text = format!("{name}={value}; Path=/; HttpOnly; SameSite=Lax{secure}{max_age}");
    let text = HeaderValue::from_bytes(text.as_bytes())
        .map_err(|_| Failure::Internal("a cookie that is no header"))?;
    response.headers_mut().append(SET_COOKIE, text);
    Ok(())
}

/// Whether a form comes from one of our own pages.
fn is_own_form(call: &Call, urls: &IssuerUrls) -> bool {
    let header = |name: HeaderName| call.headers().get(name).and_then(|value| value.to_str().ok());
    match (header(HeaderName::from_static("sec-fetch-site")), header(ORIGIN)) {
        (Some(site), _) => matches!(site, "same-origin" | "none"),
        (None, Some(origin)) => urls.endpoints.strip_prefix(origin).is_some_and(|rest| rest.starts_with('/')),
        // Text browsers send neither header.
        (None, None) => true,
    }
}

pub fn is_secure(urls: &IssuerUrls) -> bool {
    urls.endpoints.starts_with("https://")
}

/// The name of the cookie of a remembered device. The cookie stays when the user signs out.
fn device_name(account: AccountId) -> String {
    format!("device-{account}")
}

/// Browsers accept a cookie with this prefix only over TLS, and only from this host.
pub fn cookie_name(is_secure: bool, name: &str) -> String {
    let prefix = if is_secure { "__Host-" } else { "" };
    format!("{prefix}conclave-{name}")
}

pub fn cookie<'c>(call: &'c Call, name: &str) -> Option<&'c str> {
    all_cookies(call).find(|(found, _)| *found == name).map(|(_, value)| value)
}

pub(super) fn all_cookies(call: &Call) -> impl Iterator<Item = (&str, &str)> {
    let all = call.headers().get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    all.flat_map(|text| text.split(';')).filter_map(|pair| pair.trim().split_once('='))
}

/// The host of a web address. An address of a program is returned whole, because a program may use any name.
pub fn host_of(address: &str) -> &str {
    let web = address.strip_prefix("https://").or_else(|| address.strip_prefix("http://"));
    let host = web.and_then(|rest| rest.split(['/', '?']).next());
    host.filter(|host| !host.is_empty()).unwrap_or(address)
}
