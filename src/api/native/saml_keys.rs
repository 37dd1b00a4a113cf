//! The SAML keys of a client or an identity provider. Their routes find the owner, and call these handlers.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Call};
use crate::app::saml::pem;
use crate::call::bad_id;
use crate::domain::saml::SamlCommand;
use crate::domain::saml::key::{self, Owner, SamlKey};
use crate::domain::{AccountId, Action, SamlKeyId};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Issued, Listed, NoContent, Shown};
use crate::http::problem::Problem;
use crate::signed::{AnyWriter, Signed};

/// A key that signs SAML messages.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlKey)]
pub(super) struct KeyView {
    /// The key's ID.
    id: UuidText,
    /// Its self-signed certificate, as PEM.
    certificate: String,
    /// Whether it signs. The others are only published in the metadata.
    active: bool,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When its certificate expires (RFC 3339).
    expires_at: Rfc3339,
}

impl From<SamlKey> for KeyView {
    fn from(key: SamlKey) -> Self {
        Self {
            id: UuidText::new(key.id),
            certificate: pem(&key.certificate),
            active: key.is_active,
            created_at: Rfc3339::from(key.created_at),
            expires_at: Rfc3339::from(key.expires_at),
        }
    }
}

/// `rows` are those that the caller may read.
pub(super) async fn list(
    api: &Api,
    call: &Call,
    (signed, rows): (&Signed, &View),
    owner: Owner,
) -> Result<Listed<KeyView>, Problem> {
    let keys = api.app.saml_keys(rows, signed.caller.account(), &owner, &call.request_once()).await?;
    let items = keys.into_iter().map(KeyView::from).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

pub(super) async fn add(by: &AnyWriter, owner: Owner) -> Result<Issued<KeyView>, Problem> {
    let (key, done) = by.app.add_saml_key(&by.caller, owner.clone(), &by.request).await?;
    Ok(Issued::new(done.revision, &read_key(&done.view, by.account(), &owner, key)?))
}

pub(super) async fn activate(by: &AnyWriter, owner: Owner, key: &str) -> Result<Shown<KeyView>, Problem> {
    let key = key_id(key)?;
    let action = Action::Saml(SamlCommand::ActivateKey { owner: owner.clone(), key });
    let done = by.execute(action).await?;
    Ok(Shown::new(done.revision, &read_key(&done.view, by.account(), &owner, key)?))
}

pub(super) async fn delete(by: &AnyWriter, owner: Owner, key: &str) -> Result<NoContent, Problem> {
    let action = Action::Saml(SamlCommand::DeleteKey { owner, key: key_id(key)? });
    let done = by.execute(action).await?;
    Ok(NoContent(done.revision))
}

fn key_id(text: &str) -> Result<SamlKeyId, Problem> {
    text.parse().map_err(|_| bad_id())
}

fn read_key(rows: &View, account: AccountId, owner: &Owner, id: SamlKeyId) -> Result<KeyView, Problem> {
    let key = key::list(rows, account, owner)?.into_iter().find(|key| key.id == id);
    key.map(KeyView::from).ok_or_else(bad_id)
}
