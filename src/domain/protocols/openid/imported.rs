//! Clients that an import creates, each with its old secret and its service account.

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId, ClientSetting, NewClient};
use super::options::ClientOption;
use super::revocation::ListedReview;
use super::secret::ClientSecretId;
use super::{OpenIdCommand, keycloak, legacy_id};
use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::rule::Rule;
use crate::{
    AccountId, Action, Context, Principal, Read, Rejection, Reply, RoleName, ServiceId, UserName, level,
    operator, service,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedClient {
    pub client: NewClient,
    /// Whether the secret is short enough to be guessed.
    pub has_weak_secret: bool,
    pub service: Option<ImportedService>,
}

/// The service account that an imported client acts as. It has no API key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedService {
    pub id: ServiceId,
    pub name: UserName,
    pub roles: Vec<RoleName>,
}

/// Records that an import created a client. It outlives the client, so that the same file does not bring a deleted one back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportMark {
    pub weak_secret: Option<ClientSecretId>,
}

/// Whether an import has created a client with this ID.
pub fn was_imported(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::IMPORTED_CLIENT.has(rows, account, client.as_str().as_bytes())
}

/// The weak secret that the client was imported with. It may have been revoked since.
pub fn weak_secret(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<ClientSecretId>, Rejection> {
    let mark = tables::IMPORTED_CLIENT.get(rows, account, client.as_str().as_bytes())?;
    Ok(mark.and_then(|row| row.value.weak_secret))
}

/// The ID is the `sub` of client credentials. An operator's rights outlive a restore from before its service account existed.
pub fn is_service_id_taken(rows: &dyn Read, account: AccountId, id: ServiceId) -> Result<bool, Rejection> {
    let text = id.uuid().to_string();
    Ok(legacy_id::is_taken(rows, account, &text)
        || keycloak::subject::is_of_other(rows, account, &text, None)?
        || operator::rights(rows, account, &Principal::Service(id))?.is_some())
}

/// Requires what creating the client and its service account by hand requires, except `*` for prefixes.
pub(crate) fn authorize(me: &Me<'_>, imported: &ImportedClient) -> Result<(), Rejection> {
    let mut new = imported.client.clone();
    new.settings.retain(|setting| {
        !matches!(
            setting,
            ClientSetting::Option(ClientOption::RedirectPrefixes(_) | ClientOption::LogoutPrefixes(_))
        )
    });
    OpenIdCommand::CreateClient(new).authorize(me)?;
    imported.service.iter().try_for_each(|service| {
        me.need(permission::WRITE_SERVICES)?;
        me.give_new(&service.roles)
    })
}

/// Creates the client, unless an import did before. After a rejection, the caller must discard the writes.
pub(crate) fn create(context: &mut Context<'_>, imported: &ImportedClient) -> Result<Reply, Rejection> {
    let mut new = imported.client.clone();
    if was_imported(context.rows, context.account, &new.id) {
        return Ok(Reply::Changed(false));
    }
    if let Some(ImportedService { id, name, roles }) = &imported.service {
        // The node that chose the ID has not seen the users of the same import.
        if context.level >= level::KEYCLOAK_MAPPERS
            && is_service_id_taken(context.rows, context.account, *id)?
        {
            return Err(Rejection::IdTaken);
        }
        service::create_without_key(context, *id, name, roles, None)?;
        new.settings.push(ClientSetting::ActsAs(Some(*id)));
    }
    // The access rule of a new client may deny sessions that exist, by its resources or as an audience.
    let review = ListedReview::begin(context, &Action::OpenId(OpenIdCommand::CreateClient(new.clone())))?;
    let reply = client::create(context, &new)?;
    review.finish(context, &reply)?;
    let weak_secret = new.secret.as_ref().map(|secret| secret.id).filter(|_| imported.has_weak_secret);
    let key = new.id.as_str().as_bytes();
    tables::IMPORTED_CLIENT.put(context.rows, context.account, key, &ImportMark { weak_secret })?;
    Ok(Reply::Changed(true))
}
