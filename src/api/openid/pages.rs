//! The pages that users see. The templates escape the texts of users and applications.

pub(super) mod samples;

use std::sync::LazyLock;

use askama::Template;
use askama::filters::HtmlSafeOutput;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, HeaderValue, RETRY_AFTER};
use warp::reply::Response;

use super::passkeys::Elsewhere;
use super::providers::ProviderOffer;
use super::providers::notice::Notice;
use super::registration::Names;
use super::remembered::RememberBox;
use super::rights::Right;
use super::texts::{ALL, Texts, choose, fill};
use super::theme::PageTheme;
use super::theme::parts::mark_parts;
use super::visit::host_of;
use crate::app::Failure;
use crate::app::factors::NewTotp;
use crate::auth::qr_code;
use crate::domain::openid::settings;
use crate::domain::{AccountId, Read, Rejection};
use crate::http::problem::{Asked, Problem};
use crate::secret::Secret;
use crate::ui::encoding::Encoding;
use crate::{reply, ui};

/// The release, in the addresses of files that change with each release.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// The style sheet of all pages.
pub(super) static SHEET: LazyLock<String> = LazyLock::new(|| ui::style_sheet(include_str!("pages/ui.css")));
/// The script of the pages that have passwords, keys or passkeys, and of `/me`.
pub const SCRIPT: &str = concat!("/oidc/ui.js?", env!("CARGO_PKG_VERSION"));

/// The common parts of all pages.
#[derive(Clone)]
pub(super) struct Frame {
    pub(super) t: &'static Texts,
    /// The name of the organization, or the host that people see in the address bar.
    pub(super) site: String,
    pub(super) brand: Option<Face>,
    pub(super) theme: Option<PageTheme>,
    /// Whether the page answers a form from another site.
    pub(super) is_foreign: bool,
    /// The URL and the text of a link to the application where the flow began.
    pub(super) way_back: Option<(String, String)>,
    /// The address that shows the page again in another language; `None` for replies to forms.
    pub(super) here: Option<Here>,
}

/// The brand of an account on its pages.
#[derive(Clone)]
pub(super) struct Face {
    /// The revision of the files.
    pub(super) since: u64,
    /// The beginning of their URLs; empty on a page beside them.
    pub(super) directory: String,
    pub(super) has_logo: bool,
    pub(super) has_color: bool,
    pub(super) links: Vec<(&'static str, String)>,
}

/// A page, and the parameters of its address.
#[derive(Clone)]
pub(super) struct Here {
    pub(super) page: &'static str,
    pub(super) hidden: Vec<(&'static str, String)>,
    /// Whether the parameters must stay out of URLs. The page then gets them in a form.
    pub(super) is_secret: bool,
}

/// The buttons for the other languages of a page.
#[derive(Template)]
#[template(path = "languages.html", config = "openid/pages/askama.toml")]
struct Languages {
    others: Vec<&'static Texts>,
}

/// These buttons for each language, rendered once: they are half of a page, and never change.
static LANGUAGES: LazyLock<Vec<(&str, String)>> = LazyLock::new(|| {
    let buttons = |own: &Texts| {
        let others = ALL.into_iter().filter(|texts| texts.tag != own.tag).collect();
        Languages { others }.render().unwrap_or_default()
    };
    ALL.into_iter().map(|own| (own.tag, buttons(own))).collect()
});

impl Frame {
    /// That of a page beside the files of its account.
    pub(super) fn new(
        rows: &dyn Read,
        account: AccountId,
        endpoints: &str,
        t: &'static Texts,
        theme: Option<PageTheme>,
    ) -> Result<Self, Rejection> {
        let brand = settings::brand(rows, account)?;
        let name = theme.as_ref().and_then(|theme| theme.name.clone());
        let name = name.or_else(|| brand.as_ref().map(|(brand, _)| brand.name.to_string()));

        let brand = brand.map(|(brand, since)| {
            let links = [(t.help, &brand.help), (t.privacy, &brand.privacy), (t.terms, &brand.terms)];
            Face {
                since,
                // The content policy of a theme names the logo by this URL.
                directory: if theme.is_some() { format!("{endpoints}/") } else { String::new() },
                has_logo: brand.logo.is_some(),
                has_color: brand.color.is_some(),
                links: links
                    .into_iter()
                    .filter_map(|(text, to)| Some((text, to.as_ref()?.to_string())))
                    .collect(),
            }
        });
        Ok(Self {
            site: name.unwrap_or_else(|| host_of(endpoints).to_owned()),
            brand,
            theme,
            ..Self::bare(t)
        })
    }

    /// That of a page without an account.
    const fn bare(t: &'static Texts) -> Self {
        Self {
            t,
            site: String::new(),
            brand: None,
            theme: None,
            is_foreign: false,
            way_back: None,
            here: None,
        }
    }

    /// A built-in text, or what the theme says in its place.
    pub(super) fn say<'f>(&'f self, text: &'f str) -> &'f str {
        let mut own = self.theme.iter().flat_map(|theme| &theme.texts);
        own.find(|(built_in, _)| *built_in == text).map_or(text, |(_, replacement)| replacement)
    }

    /// The parts of `continue_to` before and after the name of the application, which the page emphasizes.
    pub(super) fn around_application(&self) -> (&str, &str) {
        self.say(self.t.continue_to).split_once("{app}").unwrap_or_default()
    }

    /// Whether `site` is a name that users know, and not just the host.
    pub(super) fn has_name(&self) -> bool {
        self.brand.is_some() || self.theme.as_ref().is_some_and(|theme| theme.name.is_some())
    }

    /// The title of the sign-in form, and the application that waits if the title does not name it.
    pub(super) fn title_of_sign_in<'a>(&self, application: Option<&'a str>) -> (String, Option<&'a str>) {
        let has_own_name = self.theme.as_ref().is_some_and(|theme| theme.name.as_deref() == application);
        match application {
            _ if self.has_name() => (
                fill(self.say(self.t.sign_in_at), &[("app", &self.site)]),
                application.filter(|_| !has_own_name),
            ),
            Some(name) => (fill(self.say(self.t.sign_in_to), &[("app", name)]), None),
            None => (self.say(self.t.sign_in).to_owned(), None),
        }
    }

    pub(super) fn logo(&self) -> Option<String> {
        let of_brand = || {
            self.brand
                .as_ref()
                .filter(|brand| brand.has_logo)
                .map(|brand| format!("{}logo?{}", brand.directory, brand.since))
        };
        self.theme.as_ref().and_then(|theme| theme.logo.clone()).or_else(of_brand)
    }

    /// Offers other languages on a page that is the response to a form, and continues a sign-in with these fields.
    pub(super) fn with_form(self, page: &'static str, hidden: Vec<(&'static str, String)>) -> Self {
        Self { here: Some(Here { page, hidden, is_secret: true }), ..self }
    }

    /// The URL of the style sheet, which may contain the colors of the account.
    pub(super) fn style(&self) -> String {
        if let Some(theme) = &self.theme {
            return theme.style.clone();
        }
        match &self.brand {
            Some(brand) if brand.has_color => {
                format!("{}brand.css?{RELEASE}/{}", brand.directory, brand.since)
            }
            Some(_) | None => format!("/oidc/ui.css?{RELEASE}"),
        }
    }

    /// The buttons were escaped when they were rendered.
    pub(super) fn languages(&self) -> HtmlSafeOutput<&'static str> {
        let made = LANGUAGES.iter().find(|(tag, _)| *tag == self.t.tag);
        HtmlSafeOutput(made.map_or("", |(_, buttons)| buttons.as_str()))
    }
}

/// The sign-in form.
#[derive(Template)]
#[template(path = "sign_in.html", config = "openid/pages/askama.toml")]
pub(super) struct SignIn<'p> {
    pub(super) frame: Frame,
    pub(super) title: String,
    /// The application that waits, unless the title names it.
    pub(super) application: Option<&'p str>,
    pub(super) notice: Option<Notice>,
    pub(super) providers: ProviderOffer,
    /// The hidden fields that identify the pending request.
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) login: &'p str,
    /// Whether "Keep me signed in" is checked; `None` if the account does not offer it.
    pub(super) keep_signed_in: Option<bool>,
    pub(super) error: Option<&'p str>,
    /// The address at which passkeys work, if they are available.
    pub(super) passkeys: Option<Elsewhere>,
    /// Whether users can sign in with a code from an email.
    pub(super) has_mail_codes: bool,
    /// The error for a passkey.
    pub(super) passkey_error: Option<&'p str>,
    /// The URL of the page for a forgotten password, if the cluster sends emails.
    pub(super) reset: Option<String>,
    /// The URL of the registration, if it is open.
    pub(super) registration: Option<String>,
}

/// The second step of a sign-in: a code or a passkey.
#[derive(Template)]
#[template(path = "factor.html", config = "openid/pages/askama.toml")]
pub(super) struct SecondFactor<'p> {
    pub(super) frame: Frame,
    pub(super) hidden: &'p [(&'static str, String)],
    /// The label of the field for a code, if the user has an app or has requested an SMS.
    pub(super) code_label: Option<&'static str>,
    /// The ID and the masked number of each phone.
    pub(super) phones: Vec<(String, String)>,
    /// The text of their buttons.
    pub(super) send_sms: &'static str,
    pub(super) sms_error: Option<&'p str>,
    /// The address at which the user's passkeys and security keys work, if the user has any.
    pub(super) passkeys: Option<Elsewhere>,
    /// The text of the button for them.
    pub(super) use_passkey: &'static str,
    pub(super) has_codes: bool,
    /// The error for the code of an app.
    pub(super) error: Option<&'p str>,
    pub(super) passkey_error: Option<&'p str>,
    /// The error for a recovery code.
    pub(super) recovery_error: Option<&'p str>,
    pub(super) remember: Option<RememberBox>,
    /// The address for users who have none of these at hand.
    pub(super) back: String,
}

/// A passkey or security key that the browser will create.
#[derive(Template)]
#[template(path = "new_passkey.html", config = "openid/pages/askama.toml")]
pub(super) struct NewPasskey<'p> {
    pub(super) frame: Frame,
    /// Its kind, as a value of the form field `step`.
    pub(super) step: &'static str,
    pub(super) title: &'static str,
    pub(super) hint: &'static str,
    /// The suggested name.
    pub(super) label: &'p str,
    /// The data that the script needs, as JSON.
    pub(super) request: String,
    pub(super) passkey_error: Option<&'p str>,
}

/// Asks for the code from an email, before a change of factors.
#[derive(Template)]
#[template(path = "step_up_code.html", config = "openid/pages/askama.toml")]
pub(super) struct StepUpCode<'p> {
    pub(super) frame: Frame,
    pub(super) email: &'p str,
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) error: Option<&'p str>,
    /// Whether the user can sign in with a passkey instead.
    pub(super) has_passkey: bool,
}

/// A new authenticator app, which the user confirms with its first code.
#[derive(Template)]
#[template(path = "new_authenticator.html", config = "openid/pages/askama.toml")]
pub(super) struct NewAuthenticator<'p> {
    pub(super) frame: Frame,
    /// The id of the app.
    pub(super) factor: String,
    /// Its suggested or typed name.
    pub(super) label: &'p str,
    pub(super) totp: &'p TotpEnrolment,
    pub(super) error: Option<&'p str>,
}

/// Adds the first second factor for a user who cannot sign in without one.
#[derive(Template)]
#[template(path = "first_factor.html", config = "openid/pages/askama.toml")]
pub(super) struct FirstFactor<'p> {
    pub(super) frame: Frame,
    pub(super) hidden: &'p [(&'static str, String)],
    /// An authenticator app, if the account allows one.
    pub(super) totp: Option<&'p TotpEnrolment>,
    /// The typed name of the new factor.
    pub(super) label: String,
    /// The error for its code.
    pub(super) error: Option<&'p str>,
    /// The address at which the user can add a passkey or security key, if that is allowed.
    pub(super) passkeys: Option<Elsewhere>,
    pub(super) passkey_error: Option<&'p str>,
    pub(super) takes_phone: bool,
    /// The address for users who do not want to add one.
    pub(super) back: String,
}

/// The key of a new authenticator app. The form sends it back, so that the page shows the same key again after a wrong
/// code.
#[derive(Deserialize)]
pub(super) struct TotpEnrolment {
    /// For typing.
    pub(super) key: Secret<String>,
    /// For the QR code.
    pub(super) uri: Secret<String>,
}

impl From<NewTotp> for TotpEnrolment {
    fn from(NewTotp { secret, uri, .. }: NewTotp) -> Self {
        Self { key: secret, uri }
    }
}

impl TotpEnrolment {
    /// The link that opens an authenticator app on this device. The URI may come from a form, so it could have any scheme.
    fn link(&self) -> Option<&str> {
        Some(self.uri.expose().as_str()).filter(|uri| uri.starts_with("otpauth://totp/"))
    }

    /// The QR code. It is part of the page, because a separate file would need an address that reveals the key.
    fn picture(&self) -> HtmlSafeOutput<String> {
        let picture = qr_code::svg(self.uri.expose());
        HtmlSafeOutput(picture.map_or_default(|picture| picture.expose().clone()))
    }
}

/// Recovery codes, which are shown once.
#[derive(Template)]
#[template(path = "recovery_codes.html", config = "openid/pages/askama.toml")]
pub(super) struct RecoveryCodes<'p> {
    pub(super) frame: Frame,
    pub(super) codes: &'p [Secret<String>],
    pub(super) signed_in_as: String,
    /// The address of the next page.
    pub(super) on: String,
}

/// A new password.
#[derive(Template)]
#[template(path = "password.html", config = "openid/pages/askama.toml")]
pub(super) struct NewPassword<'p> {
    pub(super) frame: Frame,
    /// Also the text of the button.
    pub(super) title: &'p str,
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) login: &'p str,
    pub(super) hint: String,
    pub(super) notice: Option<&'p str>,
    /// Whether a link in an email replaces the current password.
    pub(super) is_by_link: bool,
    /// The error for the current password.
    pub(super) error: Option<&'p str>,
    /// The faults of the new password.
    pub(super) faults: &'p [String],
    /// Set if the user can choose a passkey instead.
    pub(super) passkeys: Option<&'p Elsewhere>,
    pub(super) passkey_error: Option<&'p str>,
}

/// One field, and a button that requests an email or sends the code from it.
#[derive(Template)]
#[template(path = "field.html", config = "openid/pages/askama.toml")]
pub(super) struct OneField<'p> {
    pub(super) frame: Frame,
    pub(super) title: &'p str,
    pub(super) text: &'p str,
    /// The page that gets the form.
    pub(super) action: &'static str,
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) field: &'static str,
    /// The `inputmode`, by which phones choose their keyboard.
    pub(super) keyboard: &'static str,
    pub(super) autocomplete: &'static str,
    pub(super) label: &'p str,
    pub(super) typed: &'p str,
    pub(super) error: Option<&'p str>,
    pub(super) button: &'p str,
    /// Another button, which requests a new email.
    pub(super) again: Option<&'p str>,
    /// The address for users who do not want this.
    pub(super) back: String,
}

impl OneField<'_> {
    fn is_code(&self) -> bool {
        self.field == "code"
    }
}

/// The form for a new user.
#[derive(Template)]
#[template(path = "new_user.html", config = "openid/pages/askama.toml")]
pub(super) struct NewUser<'p> {
    pub(super) frame: Frame,
    /// The domains whose addresses may register, as a sentence; or the organization that invites.
    pub(super) domains: String,
    pub(super) action: &'static str,
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) typed: &'p Names,
    /// Whether the email address is already confirmed.
    pub(super) has_address: bool,
    /// The username that an invitation sets.
    pub(super) fixed_name: Option<&'p str>,
    /// Whether the form has a field for a username.
    pub(super) asks_name: bool,
    /// Whether an address may lead to a provider, so that the browser must not insist on a password.
    pub(super) is_routed: bool,
    pub(super) email_error: Option<&'p str>,
    pub(super) name_error: Option<&'p str>,
    pub(super) first_name_error: Option<&'p str>,
    pub(super) last_name_error: Option<&'p str>,
    pub(super) hint: String,
    /// The faults of the password.
    pub(super) faults: &'p [String],
    /// Set if the user can choose a passkey instead.
    pub(super) passkeys: Option<&'p Elsewhere>,
    pub(super) passkey_error: Option<&'p str>,
}

/// The consent page.
#[derive(Template)]
#[template(path = "consent.html", config = "openid/pages/askama.toml")]
pub(super) struct Consent<'p> {
    pub(super) frame: Frame,
    pub(super) title: String,
    /// The code that a device shows.
    pub(super) code: Option<&'p str>,
    pub(super) about: &'p [String],
    pub(super) warnings: &'p [&'p str],
    pub(super) rights: &'p [Right],
    pub(super) action: &'static str,
    pub(super) hidden: &'p [(&'static str, String)],
    /// The reason why an answer was refused.
    pub(super) error: Option<&'p str>,
    pub(super) signed_in_as: String,
    pub(super) other_account: String,
}

/// The form for the code that a device shows.
#[derive(Template)]
#[template(path = "device.html", config = "openid/pages/askama.toml")]
pub(super) struct Device<'p> {
    pub(super) frame: Frame,
    pub(super) code: &'p str,
    pub(super) error: Option<&'p str>,
}

/// The applications that a user is connected with.
#[derive(Template)]
#[template(path = "apps.html", config = "openid/pages/askama.toml")]
pub(super) struct Apps<'p> {
    pub(super) frame: Frame,
    pub(super) list: &'p [App],
    pub(super) signed_in_as: String,
    /// The address of the user's own pages.
    pub(super) home: String,
}

/// One of these applications.
pub(super) struct App {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) rights: Vec<Right>,
}

/// A message, with a link to the next page.
#[derive(Template)]
#[template(path = "message.html", config = "openid/pages/askama.toml")]
pub(super) struct Message<'p> {
    pub(super) frame: Frame,
    pub(super) title: &'p str,
    pub(super) text: &'p str,
    pub(super) on: Option<(&'p str, &'p str)>,
    pub(super) request: String,
}

/// Asks the user to confirm an action.
#[derive(Template)]
#[template(path = "question.html", config = "openid/pages/askama.toml")]
pub(super) struct Question<'p> {
    pub(super) frame: Frame,
    pub(super) title: &'p str,
    pub(super) texts: &'p [&'p str],
    /// The page that gets the answer.
    pub(super) action: &'static str,
    pub(super) hidden: &'p [(&'static str, String)],
    pub(super) yes: &'p str,
    pub(super) no: &'p str,
    /// The page for users who say no, by its name or its URL.
    pub(super) back: &'p str,
}

/// Asks before a factor is removed, and offers to sign out everywhere else.
#[derive(Template)]
#[template(path = "remove_factor.html", config = "openid/pages/askama.toml")]
pub(super) struct RemoveFactor<'p> {
    pub(super) frame: Frame,
    pub(super) title: &'p str,
    pub(super) texts: &'p [&'p str],
    pub(super) factor: String,
}

/// A response that the browser posts to the application.
#[derive(Template)]
#[template(path = "form_post.html", config = "openid/pages/askama.toml")]
pub(super) struct FormPost<'p> {
    pub(super) frame: Frame,
    pub(super) title: String,
    pub(super) to: &'p str,
    pub(super) fields: &'p [(&'p str, &'p str)],
}

/// No `form-action`: browsers apply it to the redirects after a form too, also to those of the application.
pub(super) const POLICY: &str =
    "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The same for pages whose forms never lead to an application.
pub(super) const OWN_POLICY: &str = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'none'; \
     form-action 'self'";

/// The same with the one script that submits the form.
pub(super) const FORM_POST_POLICY: &str = "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; frame-ancestors 'none'; \
     script-src 'sha256-ePniVEkSivX/c7XWBGafqh8tSpiRrKiqYeqbG7N1TOE='";

/// What a theme replaces in each policy.
const OWN_FILES: &str = "style-src 'self'; img-src 'self'";

/// A page as a reply. With a theme, the page can load only that theme's files.
pub(super) fn show(
    status: StatusCode,
    page: &impl Template,
    policy: &str,
    theme: Option<&PageTheme>,
) -> Result<Response, Problem> {
    show_rendered(status, page.render(), policy, theme)
}

/// Not generic, so that it is compiled once.
fn show_rendered(
    status: StatusCode,
    text: askama::Result<String>,
    policy: &str,
    theme: Option<&PageTheme>,
) -> Result<Response, Problem> {
    let text =
        if theme.is_some_and(|theme| theme.has_css) { text.map(|text| mark_parts(&text)) } else { text };
    let mut response = reply::page_of(status, text, POLICY, Encoding::Identity)?;
    if theme.is_some() || policy != POLICY {
        set_policy(&mut response, policy, theme)?;
    }
    Ok(response)
}

pub(super) fn set_policy(
    response: &mut Response,
    policy: &str,
    theme: Option<&PageTheme>,
) -> Result<(), Problem> {
    let policy = policy.replacen(OWN_FILES, theme.map_or(OWN_FILES, |theme| &theme.sources), 1);
    let policy =
        HeaderValue::try_from(policy).map_err(|_| Failure::Internal("a content policy that is no header"))?;
    response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
    Ok(())
}

/// Allows the script on a page. The script requests the data for passkeys from this provider.
pub(super) fn with_script(mut response: Response) -> Response {
    const ALLOWED: &[u8] = b"; script-src 'self'; connect-src 'self'";
    let headers = response.headers_mut();
    let policy = headers.get(CONTENT_SECURITY_POLICY).map(|policy| [policy.as_bytes(), ALLOWED].concat());
    if let Some(Ok(policy)) = policy.map(|policy| HeaderValue::from_bytes(&policy)) {
        headers.insert(CONTENT_SECURITY_POLICY, policy);
    }
    response
}

/// A page for an error outside the handlers.
pub(crate) fn of_problem(problem: &Problem, asked: &Asked<'_>) -> Response {
    let t = choose(&[Some(asked.languages)]);
    let request = fill(t.request, &[("id", asked.request_id)]);
    let too_often = t.too_often_for(problem.seconds_to_wait());
    let is_restoring = problem.code() == Rejection::Restoring.code();
    let text = match problem.status() {
        _ if is_restoring => t.unavailable_hint,
        StatusCode::TOO_MANY_REQUESTS => &too_often,
        StatusCode::URI_TOO_LONG => t.long_request,
        status if status.is_server_error() => t.try_again,
        _ => problem.detail(),
    };
    let title = match problem.code() {
        _ if is_restoring => t.unavailable,
        "route_not_found" => t.no_page,
        _ => t.went_wrong,
    };
    let frame = Frame::bare(t);
    let account =
        asked.path.strip_prefix("/oidc/").and_then(|rest| AccountId::parse(rest.split('/').next()?).ok());
    let me =
        account.filter(|_| problem.code() != "openid_not_configured").map(|account| format!("/me/{account}"));
    let page = Message { frame, title, text, on: Some((me.as_deref().unwrap_or("/"), t.proceed)), request };
    let mut response = show(problem.status(), &page, POLICY, None).unwrap_or_default();
    if let Some(seconds) = problem.seconds_to_wait() {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

#[cfg(test)]
mod tests;
