//! Pages for users: their password, and the applications that use their account.

use serde::Deserialize;
use warp::http::StatusCode;

use super::authorize::{invalid_request_page, signed_in_as};
use super::factor::{PendingSignIn, ask_factor};
use super::pages::{App, Apps, NewPassword, with_script};
use super::pending::{OwnPage, PendingRequest, pending_request};
use super::sign_in::{complete_sign_in, form_fields, open_session, refusal};
use super::texts::{Texts, fill};
use super::visit::{MessagePage, Visit};
use super::{rights, root, way_back};
use crate::app::passwords::{WantedPassword, password_policy};
use crate::app::{Failure, Renewal};
use crate::auth::password::Password;
use crate::auth::policy::Breach;
use crate::call::Call;
use crate::domain::directory::ldap;
use crate::domain::federation::{ProviderId, ProviderUrl, provider};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::consent::{self, Consent};
use crate::domain::policy::{FORBIDDEN_BEGINNINGS, PasswordPolicy, SPECIAL_CHARACTERS};
use crate::domain::{Principal, sign_in, user};
use crate::http::problem::Problem;
use crate::secret::Secret;
use crate::ui::notice::set_notice_cookie;
use crate::{Answer, Api};

#[derive(Deserialize)]
struct Passwords {
    login: Option<String>,
    current: Option<Secret<String>>,
    new: Option<Secret<String>>,
    keep: Option<String>,
    /// Set if the password is in an LDAP directory. It only selects the hint.
    directory: Option<String>,
}

/// The query of the link in the email to a directory user who has forgotten the password.
#[derive(Deserialize)]
struct DirectoryQuery {
    directory: Option<String>,
    ui_locales: Option<String>,
}

/// A sign-in that must change its password first.
#[derive(Clone, Copy)]
pub(super) struct ExpiredPassword<'e> {
    pub(super) login: &'e str,
    pub(super) keep_signed_in: bool,
    pub(super) in_directory: bool,
    /// What was wrong with the last new password.
    pub(super) faults: &'e [String],
}

/// The address where password managers look for the page (W3C, a well-known URL for changing passwords).
pub(super) async fn password_of_root(api: &Api, call: &Call) -> Answer {
    let account = root(api, call).await?;
    Visit::new(api, call, account.as_str()).await?.go_to("password", &[])
}

pub(super) async fn show_password(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    if let DirectoryQuery { directory: Some(id), ui_locales } = call.query()? {
        visit.speak(ui_locales.as_deref());
        let url = password_url(&visit, &id)?;
        return directory_page(&visit, StatusCode::OK, visit.texts.password_in_directory, url.as_ref());
    }

    match pending_request(&mut visit, call.query()?)? {
        Ok(pending) => password_page(&visit, &pending),
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

/// The login of the signed-in user, or else an empty text.
pub(super) fn own_login(visit: &Visit<'_>) -> Result<String, Problem> {
    let login = match visit.browser.as_ref().map(|browser| browser.session.principal) {
        Some(Principal::User(id)) => {
            user::find(&visit.view, visit.account, id)?.map_or_default(|user| user.value.login())
        }
        Some(_) | None => String::new(),
    };
    Ok(crate::domain::readable(&login))
}

fn password_page(visit: &Visit<'_>, pending: &PendingRequest) -> Answer {
    let mut hidden = pending.hidden();
    let frame = visit.frame(Some(("password", &hidden)))?;
    hidden.push(visit.once()?);
    let page = NewPassword {
        frame,
        title: visit.texts.change_password,
        hidden: &hidden,
        login: &own_login(visit)?,
        hint: password_hint(visit)?,
        notice: None,
        is_by_link: false,
        passkeys: None,
        passkey_error: None,
        error: None,
        faults: &[],
    };
    visit.show(visit.status(), &page).map(with_script)
}

pub(super) fn expired_password_page(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    expired: ExpiredPassword<'_>,
) -> Answer {
    let ExpiredPassword { login, keep_signed_in, in_directory, faults } = expired;
    let mut hidden = form_fields(visit, pending, keep_signed_in);
    hidden.push(visit.once()?);
    let hint = choose_hint(visit, in_directory, &mut hidden)?;

    let page = NewPassword {
        frame: visit.frame(None)?,
        title: visit.texts.change_password,
        hint,
        hidden: &hidden,
        login,
        notice: Some(visit.texts.password_expired),
        is_by_link: false,
        passkeys: None,
        passkey_error: None,
        error: None,
        faults,
    };
    visit.show(StatusCode::UNPROCESSABLE_ENTITY, &page).map(with_script)
}

/// The account's rules do not apply in a directory. The form remembers that for its next page.
fn choose_hint(
    visit: &Visit<'_>,
    in_directory: bool,
    hidden: &mut Vec<(&'static str, String)>,
) -> Result<String, Problem> {
    if !in_directory {
        return password_hint(visit);
    }
    hidden.push(("directory", "yes".to_owned()));
    Ok(String::new())
}

/// Sends a user to the organization's own page for passwords.
pub(super) fn directory_page(
    visit: &Visit<'_>,
    status: StatusCode,
    text: &str,
    url: Option<&ProviderUrl>,
) -> Answer {
    let t = visit.texts;
    let on = url.map(|url| (url.as_str(), t.proceed));
    visit.message_page(status, MessagePage { title: t.change_password, text, on })
}

fn password_url(visit: &Visit<'_>, id: &str) -> Result<Option<ProviderUrl>, Problem> {
    let Ok(id) = ProviderId::parse(id) else { return Ok(None) };
    let found = provider::find(&visit.view, visit.account, &id)?;
    let Some(row) = found.filter(|row| row.value.is_enabled) else { return Ok(None) };
    Ok(ldap::options::of(&visit.view, visit.account, row.value.uid)?.password_url)
}

/// Changes the password of a user who knows the current one, signed in or not. This ends all sessions of the user, and
/// opens a new one in this browser.
pub(super) async fn change_password(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    if visit.is_foreign {
        return password_page(&visit, &pending);
    }
    let (Passwords { login, current, new, keep, directory }, _) = call.form_with_resources()?;
    let keep_signed_in = keep.is_some();
    let t = visit.texts;
    let mut hidden = form_fields(&visit, &pending, keep_signed_in);
    hidden.push(visit.once()?);
    let hint = choose_hint(&visit, directory.is_some(), &mut hidden)?;
    let login = login.unwrap_or_default();
    let again = |status, error: Option<&str>, faults: &[String]| {
        let page = NewPassword {
            frame: visit.frame(None)?,
            title: visit.texts.change_password,
            hidden: &hidden,
            login: &login,
            hint: hint.clone(),
            notice: None,
            is_by_link: false,
            passkeys: None,
            passkey_error: None,
            error,
            faults,
        };
        visit.show(status, &page).map(with_script)
    };
    let Some(Ok(current)) = current.map(Password::parse) else {
        return again(StatusCode::UNPROCESSABLE_ENTITY, Some(t.enter_password), &[]);
    };
    let policy = password_policy_of_pages(&visit)?;
    let wanted = new.map(|new| WantedPassword::parse(new, policy));
    let Some(Ok(wanted)) = wanted else {
        return again(StatusCode::UNPROCESSABLE_ENTITY, None, &[t.enter_password.to_owned()]);
    };
    let (new, request) = (wanted.password.clone(), visit.request()?);
    // If the form is sent again, the password is already changed, and the typed current one is no longer right.
    let changed = if api.app.was_decided(&visit.view, &request) {
        Ok(())
    } else {
        let (login, terms) = (login.trim().to_owned(), api.app.browser_terms(None, keep_signed_in));
        let changing = api.app.replace_password(visit.account, login, current, wanted, terms, &request);
        changing.await.map(drop)
    };
    match changed {
        Ok(()) => {}
        Err(Failure::FactorNeeded(challenge)) => {
            // The password is changed only after the second factor.
            let sign_in =
                PendingSignIn { flow: &challenge.flow, login: &login, keep_signed_in, is_change: true };
            return ask_factor(&visit, &pending, sign_in, &challenge).await;
        }
        Err(Failure::WeakPassword(breaches)) => {
            return again(StatusCode::UNPROCESSABLE_ENTITY, None, &faults(t, &breaches));
        }
        Err(Failure::DirectoryPasswordExpired(Renewal::Elsewhere(Some(url)))) => {
            return directory_page(
                &visit,
                StatusCode::UNPROCESSABLE_ENTITY,
                t.directory_password_expired,
                Some(&url),
            );
        }
        Err(Failure::Unavailable(why)) if why.is_outcome_unknown() => {
            return again(StatusCode::SERVICE_UNAVAILABLE, Some(t.password_unknown), &[]);
        }
        Err(failure) => {
            let refusal = refusal(&visit, &failure).ok_or(failure)?;
            return refusal.shown_on(again(refusal.status, Some(&refusal.text), &[]));
        }
    }
    let Ok(tokens) = open_session(&visit, &pending, &login, new, keep_signed_in).await else {
        let on = pending.through(&visit, "sign-in");
        let message =
            MessagePage { title: t.password_changed, text: t.sign_in_with_new, on: Some((&on, t.sign_in)) };
        return visit.message_page(StatusCode::OK, message);
    };
    complete_sign_in(visit, tokens, keep_signed_in, |visit| resume_with_new_password(visit, pending)).await
}

/// Resumes the pending request in a browser that has just signed in with a new password. If no application waits, the
/// page says that the password was changed.
pub(super) fn resume_with_new_password(visit: &Visit<'_>, pending: PendingRequest) -> Answer {
    let t = visit.texts;
    let page = if let PendingRequest::Own { page, .. } = &pending { Some(*page) } else { None };
    let is_return = matches!(pending, PendingRequest::Return(_));
    // A link that was not made is the more important news.
    match visit.browser.as_ref().filter(|_| visit.failed_link.is_none()) {
        Some(browser) if is_return || matches!(page, Some(OwnPage::Apps | OwnPage::Me)) => {
            let (text, on) = (signed_in_as(visit, browser)?, pending.address(visit)?);
            let message = MessagePage { title: t.password_changed, text: &text, on: Some((&on, t.proceed)) };
            visit.message_page(StatusCode::OK, message)
        }
        Some(_) | None => {
            let mut response = pending.resume(visit)?;
            if page == Some(OwnPage::Console) {
                set_notice_cookie(&mut response, &visit.urls, t.password_changed, &[])?;
            }
            Ok(response)
        }
    }
}

/// The rules for new passwords, unless the account has its own.
pub(super) fn password_policy_of_pages(visit: &Visit<'_>) -> Result<PasswordPolicy, Problem> {
    Ok(PasswordPolicy::of_pages(&sign_in::of(&visit.view, visit.account)?))
}

/// The rules for a new password that its user cannot guess, as sentences.
pub(super) fn password_hint(visit: &Visit<'_>) -> Result<String, Problem> {
    let policy = password_policy(&visit.view, visit.account, password_policy_of_pages(visit)?)?;
    Ok(describe_policy(visit.texts, &policy))
}

fn describe_policy(t: &Texts, policy: &PasswordPolicy) -> String {
    // The list of special characters comes last, because a full stop after it would look like one of them.
    let rules = [
        (policy.required.upper, Breach::NoUpper),
        (policy.required.lower, Breach::NoLower),
        (policy.required.digit, Breach::NoDigit),
        (policy.no_beginnings, Breach::ForbiddenBeginning),
        (policy.no_keyboard_rows, Breach::KeyboardRow),
        (policy.required.special, Breach::NoSpecial),
    ];
    let in_force: Vec<Breach> = rules.into_iter().filter_map(|(is_on, rule)| is_on.then_some(rule)).collect();

    let length = fill(t.at_least, &[("count", &policy.min_chars.to_string())]);
    [vec![length], faults(t, &in_force)].concat().join(" ")
}

/// What is wrong with a new password, in the language of the page.
pub(super) fn faults(t: &Texts, breaches: &[Breach]) -> Vec<String> {
    let fault = |breach: &Breach| match breach {
        Breach::TooShort(least) => fill(t.too_short, &[("count", &least.to_string())]),
        Breach::TooLong(most) => fill(t.too_long, &[("count", &most.to_string())]),
        Breach::Common | Breach::Known => t.too_common.to_owned(),
        Breach::ContainsName => t.contains_name.to_owned(),
        Breach::Reused(_) => t.was_used.to_owned(),
        Breach::NotComplex => t.not_complex.to_owned(),
        Breach::DirectoryRule => t.directory_rejects.to_owned(),
        Breach::NoUpper => t.needs_upper.to_owned(),
        Breach::NoLower => t.needs_lower.to_owned(),
        Breach::NoDigit => t.needs_digit.to_owned(),
        // The marks keep the brackets in order in a right-to-left language.
        Breach::NoSpecial => {
            fill(t.needs_special, &[("characters", &format!("\u{200e}{SPECIAL_CHARACTERS}\u{200e}"))])
        }
        Breach::ForbiddenBeginning => fill(t.bad_beginning, &[("words", &FORBIDDEN_BEGINNINGS.join(", "))]),
        Breach::KeyboardRow => t.no_keyboard_row.to_owned(),
    };
    breaches.iter().map(fault).collect()
}

pub(super) async fn apps(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let AppsForm { ui_locales, .. } = call.query()?;
    visit.speak(ui_locales.as_deref());
    way_back::enter(&mut visit, "apps")?.map_or_else(|| apps_page(&visit), Ok)
}

fn apps_page(visit: &Visit<'_>) -> Answer {
    let Some(browser) = visit.unconfined_browser() else {
        return visit.go_to("sign-in", &[("page", "apps")]);
    };
    let page = Apps {
        frame: visit.frame(Some(("apps", &[])))?,
        list: &connected(visit, browser.session.principal)?,
        signed_in_as: signed_in_as(visit, browser)?,
        home: format!("/me/{}", visit.account),
    };
    visit.show_own(visit.status(), &page).map(with_script)
}

/// The applications that the user has allowed something, or is signed in to.
fn connected(visit: &Visit<'_>, principal: Principal) -> Result<Vec<App>, Problem> {
    let Principal::User(user) = principal else { return Ok(Vec::new()) };
    let found = consent::connected(&visit.view, visit.account, user, visit.api.app.now(&visit.view))?;
    let app = |(id, consent): (ClientId, Consent)| App {
        id: id.to_string(),
        name: consent.client_name.to_string(),
        rights: rights::of(visit.texts, &visit.view, visit.account, &id, &consent.scopes, &consent.resources),
    };
    Ok(found.into_iter().map(app).collect())
}

#[derive(Deserialize)]
struct AppsForm {
    ui_locales: Option<String>,
    /// The application to disconnect.
    client: Option<String>,
}

pub(super) async fn disconnect(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let (AppsForm { client, ui_locales }, _) = call.form_with_resources()?;
    if visit.is_foreign {
        visit.speak(ui_locales.as_deref());
        return apps_page(&visit);
    }
    if let (Some(browser), Some(Ok(client))) =
        (visit.unconfined_browser(), client.as_deref().map(ClientId::parse))
    {
        let request = call.request_once();
        api.app.disconnect(visit.account, &browser.session, client, &request).await?;
    }
    let locales = ui_locales.as_deref().map(|tag| ("ui_locales", tag));
    visit.go_to("apps", locales.as_slice())
}

#[cfg(test)]
mod tests {
    use super::super::texts::choose;
    use super::*;

    #[test]
    fn the_hint_lists_the_rules_in_the_language_of_the_page() {
        let french = choose(&[Some("fr")]);
        assert_eq!(describe_policy(french, &PasswordPolicy::MODERN), "Au moins 8 caractères.");

        let hint = describe_policy(french, &PasswordPolicy::KEYSTONE);
        for rule in ["majuscule", "minuscule", "chiffre", "qwerty", "clavier", SPECIAL_CHARACTERS] {
            assert!(hint.contains(rule), "{rule}: {hint}");
        }
        assert_eq!(faults(french, &[Breach::NoUpper]), ["Incluez une lettre majuscule."]);
    }
}
