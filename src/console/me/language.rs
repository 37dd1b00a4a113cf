//! The language of the pages, and the menu that changes it.

use serde::Deserialize;

use super::{Me, Tab};
use crate::api::Answer;
use crate::api::call::Call;
use crate::api::openid::language::preferred;
use crate::api::openid::redirect;
use crate::api::openid::texts::{Texts, known};
use crate::api::openid::visit::{A_YEAR_S, LANGUAGE, is_secure, set_cookie};
use crate::domain::{Action, Label, Rejection, level};
use crate::http::query;
use crate::page::Page;

#[derive(Deserialize)]
struct Choice {
    language: String,
    /// The tab to return to.
    tab: Option<Tab>,
}

/// The language of a page, by the same order as on the hosted pages.
pub(super) fn of_page(page: &Page<'_>, stored: Option<&Label>) -> &'static Texts {
    let requested = requested(page.call);
    preferred(page.call, is_secure(page.issuer), page.view, page.account, requested.as_deref(), stored)
}

/// The languages that the URL names.
pub(super) fn requested(call: &Call) -> Option<String> {
    query::all_pairs(call.query_text())
        .into_iter()
        .find(|(name, _)| name == "ui_locales")
        .map(|(_, tags)| tags)
}

/// Whether users have a stored language. During a rolling upgrade, only their browser keeps it.
pub(super) fn is_stored(me: &Me<'_>) -> Result<bool, Rejection> {
    Ok(level::of(me.page.view)? >= level::HOSTED_FLOWS)
}

/// Sets the language for this browser, and for the user's other browsers and emails.
pub(super) async fn choose(me: &Me<'_>) -> Answer {
    let Choice { language, tab } = me.page.form()?;
    let unknown = || Rejection::invalid("language", "choose a language from the list");
    let tag = known(&[Some(language.as_str())]).ok_or_else(unknown)?.tag;
    if is_stored(me)? {
        me.page.execute(Action::SetLanguage { user: me.user.id, language: Some(Label::parse(tag)?) }).await?;
    }
    let mut response = redirect(&me.url(tab.unwrap_or(Tab::Profile)))?;
    set_cookie(&mut response, me.page.issuer, LANGUAGE, tag, Some(A_YEAR_S))?;
    Ok(response)
}
