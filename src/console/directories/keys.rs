//! Creates and revokes the keys of a directory, and warns before the last one expires. A key is shown only once.

use askama::Template;

use super::{existing, page_of};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::users::MintedKey;
use crate::calendar::Date;
use crate::domain::{AccountId, Action, ApiKeyId, Lifetime, Read, Rejection, ServiceId, Timestamp, service};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::services::form::mint_key;

/// A directory that has no valid key, or soon will have none.
pub(crate) struct Expiry {
    /// The day on which the last key expires; `None` if there is no valid one.
    pub(crate) day: Option<String>,
}

#[derive(Template)]
#[template(path = "directory_key.html", config = "pages/askama.toml")]
struct NewKey<'k> {
    frame: Frame,
    url: String,
    key: &'k str,
    /// The directory, and the URL of its page.
    name: String,
    back: String,
}

pub(crate) const WARN_BEFORE: Lifetime = Lifetime::from_secs(30 * 86_400);

impl Expiry {
    /// `None` as long as a key is valid for more than 30 days.
    pub(crate) fn of(
        rows: &dyn Read,
        account: AccountId,
        id: ServiceId,
        now: Timestamp,
    ) -> Result<Option<Self>, Rejection> {
        let keys = service::list_keys(rows, account, id)?;
        let last = keys.iter().filter(|key| key.value.is_good(now)).map(|key| key.value.expires_at).max();
        let is_soon = last.is_none_or(|last| last <= now.plus(WARN_BEFORE));
        Ok(is_soon.then(|| Self { day: last.map(|last| Date::new(last).day()) }))
    }
}

/// The response to the form contains the key. It can be seen again only by sending the same form again.
pub(super) fn show(page: &Page<'_>, id: ServiceId, name: String, minted: &MintedKey) -> Answer {
    let frame = Frame::new(page, Section::Directories, "Copy the SCIM URL and key")?;
    let url = page.app.directory_url(page.view)?;
    page.show(&NewKey { frame, url, key: minted.key.expose(), name, back: page_of(page, id) })
}

pub(super) async fn add(page: &Page<'_>) -> Answer {
    let directory = existing(page, &page.current_permit()?)?.value;
    let key = mint_key(page, directory.id).await?;
    show(page, directory.id, directory.name.to_string(), &key)
}

pub(super) async fn ask_to_revoke(page: &Page<'_>) -> Answer {
    let (id, key) = in_path(page)?;
    let frame = Frame::new(page, Section::Directories, "Revoke this key?")?;
    let text =
        "SCIM requests with it are rejected at once. If the SCIM client still uses it, provisioning stops.";
    let same = by_api(&frame, "DELETE", &format!("directories/{id}/keys/{key}"));
    ask_first(page, frame, text, "Revoke key", page_of(page, id), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let (service, key) = in_path(page)?;
    page.execute(Action::RevokeApiKey { service, key }).await?;
    page.done(&page_of(page, service), "The key was revoked.", None)
}

fn in_path(page: &Page<'_>) -> Result<(ServiceId, ApiKeyId), Problem> {
    let id = existing(page, &page.current_permit()?)?.value.id;
    Ok((id, page.call.parameter("key").parse().map_err(|_| bad_id())?))
}
