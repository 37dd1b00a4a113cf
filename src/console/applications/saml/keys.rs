//! The routes for the SAML keys of an application.

use crate::api::Answer;
use crate::applications::tab::Tab;
use crate::applications::{existing, page_of};
use crate::domain::openid::client::ClientId;
use crate::domain::saml::key::Owner;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::saml_keys::Keys;

pub(in crate::applications) fn of(page: &Page<'_>, client: &ClientId) -> Keys {
    let here = page_of(page.account, client);
    Keys { owner: Owner::Client(client.clone()), back: format!("{here}?tab={}", Tab::SamlKeys.name()), here }
}

fn in_path(page: &Page<'_>) -> Result<Keys, Problem> {
    Ok(of(page, &existing(&page.permit()?, page.call)?.value.id))
}

pub(super) async fn add(page: &Page<'_>) -> Answer {
    in_path(page)?.add(page).await
}

pub(super) async fn download(page: &Page<'_>) -> Answer {
    in_path(page)?.download(page)
}

pub(super) async fn activate(page: &Page<'_>) -> Answer {
    in_path(page)?.activate(page).await
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    in_path(page)?.ask_to_delete(page)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    in_path(page)?.delete(page).await
}
