//! The SAML keys of a client or an identity provider. Their routes find the owner, and call these handlers.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call};
use crate::app::saml::pem;
use crate::app::{Caller, Done, Request};
use crate::call::bad_id;
use crate::domain::saml::SamlCommand;
use crate::domain::saml::key::{self, Owner, SamlKey};
use crate::domain::{AccountId, Action, SamlKeyId};
use crate::http::problem::Problem;
use crate::reply::{self, Page, time};
use crate::signed::{Signed, signed_command};

/// A key that signs SAML messages.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlKey)]
pub(super) struct KeyView {
    /// The key's ID.
    #[schema(format = Uuid)]
    id: String,
    /// Its self-signed certificate, as PEM.
    certificate: String,
    /// Whether it signs. The others are only published in the metadata.
    active: bool,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When its certificate expires (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
}

impl From<SamlKey> for KeyView {
    fn from(key: SamlKey) -> Self {
        Self {
            id: key.id.to_string(),
            certificate: pem(&key.certificate),
            active: key.is_active,
            created_at: time(key.created_at),
            expires_at: time(key.expires_at),
        }
    }
}

/// `rows` are those that the caller may read.
pub(super) async fn list(api: &Api, call: &Call, (signed, rows): (&Signed, &View), owner: Owner) -> Answer {
    let keys = api.app.saml_keys(rows, signed.caller.account(), &owner, &call.request_once()).await?;
    let items = keys.into_iter().map(KeyView::from).collect();
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &Page { items, next: None }))
}

pub(super) async fn add(api: &Api, (caller, request): (&Caller, &Request), owner: Owner) -> Answer {
    let (key, done) = api.app.add_saml_key(caller, owner.clone(), request).await?;
    show(StatusCode::CREATED, &done, caller.account(), &owner, key)
}

pub(super) async fn activate(
    api: &Api,
    call: &Call,
    (caller, request): (&Caller, &Request),
    owner: Owner,
) -> Answer {
    let key = key_id(call)?;
    let action = Action::Saml(SamlCommand::ActivateKey { owner: owner.clone(), key });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    show(StatusCode::OK, &done, caller.account(), &owner, key)
}

pub(super) async fn delete(
    api: &Api,
    call: &Call,
    (caller, request): (&Caller, &Request),
    owner: Owner,
) -> Answer {
    let action = Action::Saml(SamlCommand::DeleteKey { owner, key: key_id(call)? });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    Ok(reply::empty(done.revision))
}

fn key_id(call: &Call) -> Result<SamlKeyId, Problem> {
    call.parameter("key").parse().map_err(|_| bad_id())
}

fn show(status: StatusCode, done: &Done, account: AccountId, owner: &Owner, id: SamlKeyId) -> Answer {
    let key =
        key::list(&done.view, account, owner)?.into_iter().find(|key| key.id == id).ok_or_else(bad_id)?;
    Ok(reply::at(done.revision, status, &KeyView::from(key)))
}
