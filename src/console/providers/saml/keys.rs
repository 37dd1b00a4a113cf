//! The routes for our keys for a SAML provider.

use crate::api::Answer;
use crate::domain::federation::Provider;
use crate::domain::saml::key::Owner;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::providers::{existing, page_of};
use crate::saml_keys::Keys;

pub(super) fn of(page: &Page<'_>, provider: &Provider) -> Keys {
    let here = page_of(page, &provider.id);
    Keys { owner: Owner::Provider(provider.reference()), back: here.clone(), here }
}

fn in_path(page: &Page<'_>) -> Result<Keys, Problem> {
    Ok(of(page, &existing(page, &page.permit()?)?.value))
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
