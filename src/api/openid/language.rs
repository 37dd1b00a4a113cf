//! Stores the language of the pages as that of their user, so that emails use it too.

use serde::Deserialize;

use super::texts::{choose, known};
use super::visit::Visit;
use crate::domain::openid::settings;
use crate::domain::{Action, Label, Principal, level};
use crate::http::problem::Problem;

#[derive(Deserialize)]
struct Choice {
    ui_locales: Option<String>,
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
    let caller = app.browser_caller(&visit.view, visit.account, browser.session.id)?;
    let (request, language) = (visit.call.request_once(), Some(Label::parse(tag)?));
    let command = caller.command(&request, Vec::new(), Action::SetLanguage { user, language });
    // The sign-in or the page that the user waits for must not fail because of this.
    if let Err(failure) = super::sign_in::in_time(visit, app.execute(&command, &request)).await {
        tracing::debug!(%failure, "the language of a user was not stored");
    }
    Ok(())
}
