//! Chooses the language of a page, and stores it as that of the user, so that emails use it too.

use serde::Deserialize;
use warp::http::header::ACCEPT_LANGUAGE;

use super::texts::{Texts, choose, known};
use super::visit::{LANGUAGE, Visit, cookie, cookie_name};
use crate::call::Call;
use crate::domain::openid::settings;
use crate::domain::{AccountId, Action, Label, Principal, Read, level};
use crate::http::problem::Problem;

#[derive(Deserialize)]
struct Choice {
    ui_locales: Option<String>,
}

/// The language of a page: the `requested` one, else the one that the user has chosen in this browser, the `stored` one of
/// the email or the user, one that the browser prefers, or that of the account.
pub fn preferred(
    call: &Call,
    is_secure: bool,
    rows: &dyn Read,
    account: AccountId,
    requested: Option<&str>,
    stored: Option<&Label>,
) -> &'static Texts {
    let chosen = cookie(call, &cookie_name(is_secure, LANGUAGE));
    known(&[requested, chosen, stored.map(Label::as_str)]).unwrap_or_else(|| fallback(call, rows, account))
}

/// The language for a user who has chosen none: one that the browser prefers, or that of the account.
pub fn fallback(call: &Call, rows: &dyn Read, account: AccountId) -> &'static Texts {
    let accepted = call.headers().get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    known(&[accepted]).unwrap_or_else(|| {
        // A damaged row is reported when the page is rendered.
        let usual = settings::of(rows, account).ok().and_then(|settings| settings.language);
        choose(&[usual.as_ref().map(Label::as_str)])
    })
}

/// Stores the language that a signed-in user has chosen in the menu of a page.
pub(super) async fn store_chosen(visit: &Visit<'_>) -> Result<(), Problem> {
    let (Choice { ui_locales }, _) = visit.call.query_with_resources()?;
    match known(&[ui_locales.as_deref()]) {
        Some(texts) => store(visit, texts.tag).await,
        None => Ok(()),
    }
}

/// Stores the language of the sign-in page for a user who has none. The default language of the account costs no write.
pub(super) async fn store_first(visit: &Visit<'_>) -> Result<(), Problem> {
    let default = settings::of(&visit.view, visit.account)?.language;
    if visit.language.is_some() || choose(&[default.as_ref().map(Label::as_str)]).tag == visit.texts.tag {
        return Ok(());
    }
    store(visit, visit.texts.tag).await
}

async fn store(visit: &Visit<'_>, tag: &str) -> Result<(), Problem> {
    let app = &visit.api.app;
    let Some(browser) = &visit.browser else { return Ok(()) };
    let Principal::User(user) = browser.session.principal else { return Ok(()) };
    if app.level()? < level::HOSTED_FLOWS {
        return Ok(());
    }
    let caller = app.browser_caller(&visit.view, visit.account, browser.session.id, visit.call.address())?;
    let (request, language) = (visit.call.request_once(), Some(Label::parse(tag)?));
    let command = caller.command(&request, Vec::new(), Action::SetLanguage { user, language });
    // The sign-in or the page that the user waits for must not fail because of this.
    if let Err(failure) = super::sign_in::in_time(visit, app.execute(&command, &request)).await {
        tracing::debug!(%failure, "the language of a user was not stored");
    }
    Ok(())
}
