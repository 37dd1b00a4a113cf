//! Requests that wait for a sign-in: from an application, or for one of our own pages.

use serde::Deserialize;

use super::authorize::{
    InvalidRequest, continue_authorization, is_somebody_else, open, settle, with_pushed_kept,
};
use super::visit::Visit;
use super::way_back::{self, Application};
use super::{redirect, with_query};
use crate::Answer;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::{AuthorizationRequest, OAuthError};
use crate::domain::openid::launcher;
use crate::domain::user::deletion;
use crate::domain::{Principal, level};
use crate::http::problem::Problem;
use crate::http::query::decode;

/// A request that waits for a sign-in.
pub(super) enum PendingRequest {
    /// An application waits.
    Application(Box<Waiting>),
    /// An application whose client document must still be read, with its original request.
    Again { field: &'static str, query: String },
    /// The flow began at an application, but this browser has no request of it: the flow ends at the application's URL.
    Return(Application),
    /// One of our own pages.
    Own {
        page: OwnPage,
        user_code: Option<String>,
        /// The page of the console that the user came from, or the query of an invitation's link.
        to: Option<String>,
    },
}

/// The request of an application, and the same in sealed form.
pub(super) struct Waiting {
    pub(super) authorization: AuthorizationRequest,
    pub(super) client: KnownClient,
    sealed: String,
}

/// Pages that need a signed-in user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum OwnPage {
    Apps,
    Device,
    Factors,
    Identities,
    /// The console, and the pages with the user's own data.
    Console,
    /// The console, after a new sign-in that an access policy requires. Users who have a second factor must use it.
    ConsoleStepUp,
    /// The same if the policy requires a passkey, which no identity provider can replace.
    ConsolePasskey,
    /// `/me`, for flows that name no other end.
    Me,
    /// An organization's invitation, which the user then accepts.
    Invitation,
    /// The console, after a visit to an organization's provider that signs nobody in.
    ProviderTest,
}

impl OwnPage {
    const fn name(self) -> &'static str {
        match self {
            Self::Apps => "apps",
            Self::Device => "device",
            Self::Factors => "factors",
            Self::Identities => "identities",
            Self::Console => "console",
            Self::ConsoleStepUp => "console_step_up",
            Self::ConsolePasskey => "console_passkey",
            Self::Me => "me",
            Self::Invitation => "invitation",
            Self::ProviderTest => "provider_test",
        }
    }
}

/// The end of the page that a sign-in in another tab leads to. The user then sends the form of the first tab again.
pub(super) const SENT_AGAIN: &str = "/signed-in";
/// The end of the address of a file that needs a second factor.
const EXPORT: &str = "/export";

/// Whether this is the address of a console page. Anybody may have made the link that contains it.
fn is_in_console(to: &str) -> bool {
    (to.starts_with("/console/") || to.starts_with("/me/"))
        && to.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\')
        && !to.contains("//")
}

impl PendingRequest {
    pub(super) const ME: Self = Self::Own { page: OwnPage::Me, user_code: None, to: None };

    /// A new sign-in before a change on the page of factors. With `needs_factor`, users who have one must use it.
    pub(super) fn step_up(needs_factor: bool) -> Self {
        Self::Own { page: OwnPage::Factors, user_code: None, to: needs_factor.then(|| SENT_AGAIN.to_owned()) }
    }

    /// A new sign-in before a user connects or removes a provider. Users who have a second factor must use it.
    pub(super) fn identities_step_up() -> Self {
        Self::Own { page: OwnPage::Identities, user_code: None, to: Some(SENT_AGAIN.to_owned()) }
    }

    /// A new sign-in for a device. Users who have a second factor must use it.
    pub(super) fn device_step_up(user_code: Option<&str>) -> Self {
        Self::Own {
            page: OwnPage::Device,
            user_code: user_code.map(str::to_owned),
            to: Some(SENT_AGAIN.to_owned()),
        }
    }

    /// The hidden fields of the form.
    pub(super) fn hidden(&self) -> Vec<(&'static str, String)> {
        match self {
            Self::Application(waiting) => vec![("r", waiting.sealed.clone())],
            Self::Again { field, query } => vec![(*field, query.clone())],
            Self::Return(application) => application.way_back.parameters(),
            Self::Own { page: OwnPage::Me, .. } => Vec::new(),
            Self::Own { page, user_code, to } => {
                let more = [("user_code", user_code), ("to", to)].into_iter();
                let more = more.filter_map(|(name, value)| Some((name, value.clone()?)));
                [("page", page.name().to_owned())].into_iter().chain(more).collect()
            }
        }
    }

    /// The address of one of our pages, with the fields that continue this request.
    pub(super) fn through(&self, visit: &Visit<'_>, page: &str) -> String {
        let hidden = self.hidden();
        let fields = hidden.iter().map(|(name, value)| (*name, value.as_str()));
        visit.at(page, &fields.chain([("ui_locales", visit.texts.tag)]).collect::<Vec<_>>())
    }

    /// Whether the application asks for more than a password, from users who have a second factor.
    pub(super) fn wants_more(&self) -> bool {
        match self {
            Self::Application(waiting) => {
                waiting.authorization.acr.is_some_and(|least| least > Assurance::Password)
            }
            Self::Again { query, .. } => query.contains("acr_values="),
            Self::Return(_) => false,
            Self::Own { page: OwnPage::ConsoleStepUp | OwnPage::ConsolePasskey, .. } => true,
            // Operators need a second factor for each command, even if sign-ins need none.
            Self::Own { to, .. } => to.as_ref().is_some_and(|to| to.ends_with(SENT_AGAIN)),
        }
    }

    /// Whether a remembered device may replace the second factor.
    pub(super) fn takes_device(&self) -> bool {
        match self {
            Self::Application(waiting) => {
                let AuthorizationRequest { wants_sign_in, max_age, .. } = &waiting.authorization;
                !wants_sign_in && max_age.is_none() && !self.wants_more()
            }
            // The requirements of the request are not known yet.
            Self::Again { .. } => false,
            Self::Return(_) => true,
            // Changing factors always needs a second factor, and a form may have been refused because there was none.
            Self::Own { page, to, .. } => {
                let needs_factor = |to: &String| to.ends_with(SENT_AGAIN) || to.ends_with(EXPORT);
                *page != OwnPage::Factors && !self.wants_more() && !to.as_ref().is_some_and(needs_factor)
            }
        }
    }

    /// Continues the request in a browser that has just signed in.
    pub(super) fn resume(self, visit: &Visit<'_>) -> Answer {
        if has_left(visit)? {
            // Before anything else, the user can keep the account.
            let base = visit.urls.endpoints.split("/oidc/").next().unwrap_or_default();
            let page = format!("{base}/me/{}/stay", visit.account);
            // That page continues only at our own URLs. `apps` has a button to the application.
            let then =
                if let Self::Return(_) = self { self.through(visit, "apps") } else { self.address(visit)? };
            return redirect(&with_query(&page, &[("then", &then)]));
        }
        if let Some(failed) = &visit.failed_link {
            return failed.explain(visit, self);
        }
        match self {
            Self::Application(waiting) => {
                let Waiting { mut authorization, client, .. } = *waiting;
                if let Some(browser) = &visit.browser {
                    settle(&mut authorization, browser);
                    if is_somebody_else(&authorization, browser) {
                        let how = "Another user has signed in than `id_token_hint` names.";
                        return visit.tell_unasked(&authorization.to, OAuthError("login_required", how));
                    }
                }
                continue_authorization(visit, authorization, &client)
            }
            Self::Again { .. } | Self::Return(_) | Self::Own { .. } => redirect(&self.address(visit)?),
        }
    }

    /// The address at which a browser that has just signed in continues the request, for pages that are shown before.
    pub(super) fn address(self, visit: &Visit<'_>) -> Result<String, Problem> {
        match self {
            Self::Application(waiting) => {
                let Waiting { mut authorization, .. } = *waiting;
                if let Some(browser) = &visit.browser {
                    settle(&mut authorization, browser);
                }
                let client = authorization.client.clone();
                let uri = visit.api.app.keep_pushed(visit.account, authorization)?;
                Ok(visit.at("authorize", &[("client_id", &client), ("request_uri", &uri)]))
            }
            Self::Again { query, .. } => {
                let query = with_pushed_kept(visit, &without_sign_in(&query))?;
                Ok(format!("{}/authorize?{query}", visit.urls.endpoints))
            }
            Self::Return(application) => Ok(application.url.unwrap_or_else(|| visit.me())),
            Self::Own { page: OwnPage::Me, .. } => start_page(visit),
            Self::Own { page: OwnPage::Invitation, to, .. } => {
                let query = to.filter(|to| to.bytes().all(|byte| byte.is_ascii_graphic()));
                Ok(format!("{}?{}", visit.at("link", &[]), query.unwrap_or_default()))
            }
            Self::Own {
                page:
                    OwnPage::Console | OwnPage::ConsoleStepUp | OwnPage::ConsolePasskey | OwnPage::ProviderTest,
                to,
                ..
            } => {
                // The console itself chooses the page for the user.
                let to = to.filter(|to| is_in_console(to)).unwrap_or_else(|| "/".to_owned());
                // A browser that downloads a file would stay on the sign-in page.
                let to = match to.strip_suffix(EXPORT) {
                    Some(me) if me.starts_with("/me/") => format!("{me}/data"),
                    Some(page) => page.to_owned(),
                    None => to,
                };
                let base = visit.urls.endpoints.split("/oidc/").next().unwrap_or_default();
                Ok(format!("{base}{to}"))
            }
            Self::Own { page, user_code, .. } => {
                let code = user_code.as_deref().map(|code| ("user_code", code));
                Ok(visit.at(page.name(), code.as_slice()))
            }
        }
    }
}

/// The field for the query of [`PendingRequest::Again`]. During a rolling upgrade, a node of 0.3.0 may get the next request.
pub(super) fn query_field(visit: &Visit<'_>) -> Result<&'static str, Problem> {
    Ok(if level::of(&visit.view)? < level::HOSTED_FLOWS { "again" } else { "authorize" })
}

/// The URL of My apps, or that of the profile for a user without tiles.
fn start_page(visit: &Visit<'_>) -> Result<String, Problem> {
    if visit.confinement().is_some() {
        return Ok(format!("{}/organizations", visit.me()));
    }
    if let Some(Principal::User(user)) = visit.browser.as_ref().map(|browser| browser.session.principal)
        && !launcher::tiles(&visit.view, visit.account, user)?.is_empty()
    {
        return Ok(format!("{}/applications", visit.me()));
    }
    Ok(visit.me())
}

/// Whether the user has deleted the account some days ago, and signs in nevertheless.
fn has_left(visit: &Visit<'_>) -> Result<bool, Problem> {
    let Some(Principal::User(user)) = visit.browser.as_ref().map(|browser| browser.session.principal) else {
        return Ok(false);
    };
    Ok(deletion::find(&visit.view, visit.account, user)?.is_some())
}

/// The request without the requirements that the sign-in has met. With them, the sign-in form would appear again.
fn without_sign_in(query: &str) -> String {
    let left = query.split('&').filter_map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        match decode(name, true).as_deref() {
            Some("max_age" | "acr_values" | "claims") => None,
            Some("prompt") => value.contains("consent").then_some("prompt=consent"),
            Some(_) | None => Some(pair),
        }
    });
    left.collect::<Vec<_>>().join("&")
}

/// A pending request, as in forms and in the addresses that lead to them.
#[derive(Deserialize)]
pub(super) struct Purpose {
    r: Option<String>,
    authorize: Option<String>,
    /// The name of `authorize` in release 0.3.0, and of the button that requests another email.
    again: Option<String>,
    client_id: Option<String>,
    site: Option<String>,
    page: Option<OwnPage>,
    user_code: Option<String>,
    to: Option<String>,
    ui_locales: Option<String>,
    announced_link: Option<String>,
    local: Option<String>,
}

/// The request that a URL or a form continues. Sets the language and the application of the visit.
pub(super) fn pending_request(
    visit: &mut Visit<'_>,
    purpose: Purpose,
) -> Result<Result<PendingRequest, InvalidRequest>, Problem> {
    match as_given(visit, purpose)? {
        Ok(PendingRequest::Return(application)) => way_back::continued(visit, Some(application)).map(Ok),
        given => Ok(given),
    }
}

/// The same without the request that the browser may have in its cookie.
pub(super) fn as_given(
    visit: &mut Visit<'_>,
    purpose: Purpose,
) -> Result<Result<PendingRequest, InvalidRequest>, Problem> {
    let Purpose {
        r,
        authorize,
        again,
        client_id,
        site,
        page,
        user_code,
        to,
        ui_locales,
        announced_link,
        local,
    } = purpose;
    visit.announced_link = announced_link;
    visit.is_local = local.is_some();
    let in_my_account = to.as_deref().filter(|to| to.starts_with("/me/"));
    visit.is_for_console = in_my_account.is_none()
        && matches!(page, Some(OwnPage::Console | OwnPage::ConsoleStepUp | OwnPage::ConsolePasskey));
    if let Some((_, query)) = in_my_account.and_then(|to| to.split_once('?')) {
        visit.take_theme_of(
            query.split('&').find_map(|pair| pair.strip_prefix("client_id=")).unwrap_or_default(),
        );
    }

    let Some(sealed) = r else {
        visit.speak(ui_locales.as_deref());
        visit.application = Application::find(visit, client_id.as_deref(), site.as_deref())?;
        let is_query =
            |query: &String| query.contains('=') && query.bytes().all(|byte| byte.is_ascii_graphic());
        return Ok(Ok(match (authorize.or(again).filter(is_query), visit.application.clone()) {
            (Some(query), _) => PendingRequest::Again { field: query_field(visit)?, query },
            (None, Some(application)) => PendingRequest::Return(application),
            (None, None) => PendingRequest::Own { page: page.unwrap_or(OwnPage::Me), user_code, to },
        }));
    };
    let (mut authorization, client) = match open(visit, &sealed)? {
        Ok(opened) => opened,
        Err(invalid) => return Ok(Err(invalid)),
    };
    if ui_locales.is_some() {
        visit.speak(ui_locales.as_deref());
        authorization.locales = ui_locales;
    }
    // The form has its own field for the language, so it gets the request unchanged.
    Ok(Ok(PendingRequest::Application(Box::new(Waiting { authorization, client, sealed }))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sign_in_leads_back_into_the_console_and_nowhere_else() {
        for (to, is_good) in [
            ("/console/123456789012/users?q=m%C3%BCller&page=2", true),
            ("/me/123456789012", true),
            ("/console", false),
            ("/oidc/123456789012/logout", false),
            ("//evil.example/console/", false),
            ("/console//evil.example", false),
            ("/me/\\evil.example", false),
            ("/me/1\r\nset-cookie: a=b", false),
            ("https://evil.example/console/", false),
            ("", false),
        ] {
            assert_eq!(is_in_console(to), is_good, "{to:?}");
        }
    }

    #[test]
    fn whoever_was_refused_for_want_of_a_second_factor_is_asked_for_it() {
        for (to, takes_device, wants_more) in
            [("/me/1", true, false), ("/me/1/export", false, false), ("/console/1/signed-in", false, true)]
        {
            let (page, to) = (OwnPage::Console, Some(to.to_owned()));
            let pending = PendingRequest::Own { page, user_code: None, to };
            assert_eq!((pending.takes_device(), pending.wants_more()), (takes_device, wants_more));
        }
    }

    #[test]
    fn a_request_that_begins_anew_does_not_ask_for_the_password_again() {
        for (query, left) in [
            ("client_id=a&prompt=login&state=x%26y", "client_id=a&state=x%26y"),
            ("prompt=select_account%20consent&max_age=0", "prompt=consent"),
            ("%70rompt=none&client_id=a", "client_id=a"),
            ("acr_values=phr&client_id=a&claims=%7B%7D", "client_id=a"),
            ("client_id=a&scope=prompt", "client_id=a&scope=prompt"),
        ] {
            assert_eq!(without_sign_in(query), left);
        }
    }
}
