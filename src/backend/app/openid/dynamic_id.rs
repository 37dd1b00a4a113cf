//! Translates the `client_id` of a dynamic client, which tokens show, to the short ID in consents, sessions and the audit log.

use conclave_cluster::state::View;

use super::documents::{host_of, stored_id};
use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::openid::client::{self, ClientId};

impl App {
    /// The short ID, if `name` is the `client_id` of a dynamic client, even of a blocked one.
    pub fn find_dynamic_id(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<ClientId>, Failure> {
        if host_of(name).is_some() {
            return Ok(stored_id(name));
        }
        Ok(self.open_registration(view, account, name)?.map(|(id, _)| id))
    }

    /// The ID in rows for either ID of a client, which need not exist. A stored client with exactly this ID comes first.
    pub fn resolve_client_id(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<ClientId>, Failure> {
        let literal = ClientId::parse(name).ok();
        if let Some(id) = &literal
            && client::find(view, account, id)?.is_some()
        {
            return Ok(literal);
        }
        Ok(self.find_dynamic_id(view, account, name)?.or(literal))
    }

    /// Puts the short ID into an audit filter or target that begins with `client/ID` or an ID. A bare URL stays, because
    /// targets contain other URLs too.
    pub fn shorten_client_id(&self, view: &View, account: AccountId, text: &str) -> Result<String, Failure> {
        if text.starts_with("https://") {
            return Ok(text.to_owned());
        }

        let rest = text.strip_prefix("client/").unwrap_or(text);
        let name = rest.split([' ', '*']).next().unwrap_or(rest);
        let id = self.find_dynamic_id(view, account, name)?;
        Ok(id.map_or_else(|| text.to_owned(), |id| text.replacen(name, id.as_str(), 1)))
    }
}
