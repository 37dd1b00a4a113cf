//! The SAML keys of an application or an identity provider: their panel, and the steps of a rotation.
//!
//! The owner's module declares these routes below its page, and passes its [`Keys`] to the handlers:
//!
//! | route | handler |
//! |---|---|
//! | `POST saml-keys` | [`Keys::add`] |
//! | `GET saml-keys/{key}/certificate.pem` | [`Keys::download`] |
//! | `POST saml-keys/{key}/activate` | [`Keys::activate`] |
//! | `GET`, `POST saml-keys/{key}/delete` | [`Keys::ask_to_delete`], [`Keys::delete`] |

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use conclave_saml::Certificate;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::forms::{ask_first, by_api};
use super::frame::{Frame, Section, Undo};
use super::page::Page;
use super::time::Moment;
use super::undo::Reversible;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::saml::SamlCommand;
use crate::domain::saml::key::{self, MAX_KEYS, Owner, SamlKey, WARNING_DAYS};
use crate::domain::{Action, Lifetime, SamlKeyId, Timestamp};
use crate::http::problem::Problem;

/// The keys of one owner, which the signed-in user may read.
pub(super) struct Keys {
    pub(super) owner: Owner,
    /// The path of the owner's page.
    pub(super) here: String,
    /// The URL of the page with the panel.
    pub(super) back: String,
}

#[derive(Template)]
#[template(path = "saml_keys.html", config = "pages/askama.toml")]
pub(super) struct KeysPanel {
    here: String,
    /// The idempotency key of the forms.
    once: String,
    keys: Vec<KeyRow>,
    /// Who must trust the certificates.
    peer: &'static str,
    may_write: bool,
    is_full: bool,
}

impl HtmlSafe for KeysPanel {}

/// A key as pages show it.
pub(super) struct KeyRow {
    pub(super) id: SamlKeyId,
    pub(super) certificate: Certificate,
    pub(super) is_active: bool,
    pub(super) created: Moment,
    pub(super) expires: Moment,
    /// Set if the certificate has expired, or does so soon.
    pub(super) warning: Option<&'static str>,
}

impl KeyRow {
    fn new(key: &SamlKey, now: Timestamp) -> Result<Self, Problem> {
        let [_, days] = WARNING_DAYS;
        let soon = now.plus(Lifetime::from_secs(u64::from(days) * 86_400));
        Ok(Self {
            id: key.id,
            certificate: Certificate::from_der(&key.certificate.0).map_err(|_| Problem::internal())?,
            is_active: key.is_active,
            created: Moment::new(key.created_at, now),
            expires: Moment::new(key.expires_at, now),
            warning: (key.expires_at <= soon).then_some(if key.expires_at <= now {
                "Expired"
            } else {
                "Expires soon"
            }),
        })
    }
}

impl Keys {
    /// The active key comes first. It is created now if the owner has none yet.
    pub(super) async fn list(&self, page: &Page<'_>, rows: &View) -> Result<Vec<KeyRow>, Problem> {
        let keys = page.app.saml_keys(rows, page.account, &self.owner, &page.call.request_once()).await?;
        keys.iter().map(|key| KeyRow::new(key, page.now())).collect()
    }

    pub(super) async fn panel(&self, page: &Page<'_>, rows: &View) -> Result<KeysPanel, Problem> {
        let keys = self.list(page, rows).await?;
        Ok(KeysPanel {
            here: self.here.clone(),
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            is_full: keys.len() >= MAX_KEYS,
            keys,
            peer: match self.owner {
                Owner::Client(_) => "application",
                Owner::Provider(_) => "identity provider",
            },
            may_write: page.holds(self.owner.write_permission())?,
        })
    }

    pub(super) async fn add(self, page: &Page<'_>) -> Answer {
        let added = page.app.add_saml_key(page.caller, self.owner, &page.request()?).await;
        added.map_err(|failure| page.problem(failure))?;
        page.done(&self.back, "The key was created and published. It signs once you activate it.", None)
    }

    pub(super) fn download(&self, page: &Page<'_>) -> Answer {
        let pem = self.existing(page)?.certificate.pem();
        let mut response = crate::http::response(StatusCode::OK, "application/x-pem-file", pem.into());
        let name = HeaderValue::from_static("attachment; filename=\"certificate.pem\"");
        response.headers_mut().insert(CONTENT_DISPOSITION, name);
        Ok(response)
    }

    pub(super) async fn activate(self, page: &Page<'_>) -> Answer {
        let key = self.existing(page)?.id;
        let before = key::active(&page.rows()?, page.account, &self.owner)?.map_or(key, |active| active.id);
        let [action, opposite] = [key, before]
            .map(|key| Action::Saml(SamlCommand::ActivateKey { owner: self.owner.clone(), key }));
        let undo = Undo { action: format!("{}/saml-keys/{before}/activate", self.here), fields: Vec::new() };
        let message = "The key was activated, and signs from now on.".to_owned();
        Reversible { action, message, opposite, undo, resource: None }.execute(page, &self.back).await
    }

    pub(super) fn ask_to_delete(self, page: &Page<'_>) -> Answer {
        let key = self.existing(page)?;
        let (section, owner) = match &self.owner {
            Owner::Client(id) => (Section::Applications, format!("clients/{id}")),
            Owner::Provider(provider) => (Section::Providers, format!("identity-providers/{}", provider.id)),
        };
        let frame = Frame::new(page, section, "Delete this SAML key?")?;
        let text = format!(
            "The key whose fingerprint begins with {} is deleted, and its certificate is removed from the metadata.",
            key.certificate.sha256_fingerprint().get(..11).unwrap_or_default()
        );
        let same = by_api(&frame, "DELETE", &format!("{owner}/saml/keys/{}", key.id));
        ask_first(page, frame, text, "Delete key", self.back, same)
    }

    pub(super) async fn delete(self, page: &Page<'_>) -> Answer {
        let key = self.existing(page)?.id;
        page.execute(Action::Saml(SamlCommand::DeleteKey { owner: self.owner, key })).await?;
        page.done(&self.back, "The key was deleted.", None)
    }

    /// The key in the path.
    fn existing(&self, page: &Page<'_>) -> Result<KeyRow, Problem> {
        let id: SamlKeyId = page.call.parameter("key").parse().map_err(|_| bad_id())?;
        let keys = key::list(&page.rows()?, page.account, &self.owner)?;
        let missing = || Problem::not_found("This key does not exist. It may have been deleted.");
        KeyRow::new(keys.iter().find(|key| key.id == id).ok_or_else(missing)?, page.now())
    }
}
