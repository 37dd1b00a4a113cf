//! Writes clients in a form that creates them in another account.

use conclave_import as item;
use conclave_import::export::Entry;
use serde_json::Value;

use super::contents::{Contents, Output, PAGE, Written, each};
use crate::domain::openid::cli_client;
use crate::domain::openid::client::{self, Client};
use crate::domain::{Principal, Rejection, Stored, service};

impl Contents<'_> {
    pub(super) fn write_clients(&self, out: &mut Output) -> Written {
        let page = |last: Option<&Stored<Client>>| {
            client::list(self.rows, self.account, last.map(|row| &row.value.id), PAGE)
        };
        each(page, |row| {
            // Each account creates the CLI's client itself. The row of a client that registered itself only blocks it.
            if row.value.id.as_str() == cli_client::ID || row.value.id.is_self_made() {
                return Ok(());
            }
            out.write(Entry::Client(&self.client(&row.value)?))
        })
    }

    fn client(&self, client: &Client) -> Result<item::Client, Rejection> {
        let mut body = (self.export.describe_client)(self.rows, self.account, client)?;
        remove_local_members(&mut body);
        self.name_groups(&mut body);
        self.remove_absent_users(&mut body)?;
        // It is the `sub` of client credentials.
        if let Some(id) = client.acts_as
            && body.pointer("/keycloak/complete_claims").is_some()
            && let Some(members) = body.as_object_mut()
        {
            members.insert("service_id".to_owned(), id.to_string().into());
        }

        let service = client.acts_as.map(|id| service::find(self.rows, self.account, id)).transpose()?;
        Ok(item::Client {
            id: client.id.to_string(),
            body: body.to_string(),
            service_roles: client.acts_as.map(|id| self.roles_of(&Principal::Service(id))).transpose()?,
            // A deleted service account gives no tokens either.
            is_service_disabled: service.is_some_and(|found| found.is_none_or(|row| !row.value.is_active)),
            ..item::Client::default()
        })
    }

    /// Groups get new IDs in the other account.
    fn name_groups(&self, body: &mut Value) {
        for pointer in ["/access/groups", "/shared_groups"] {
            if let Some(Value::Array(ids)) = body.pointer_mut(pointer) {
                let names = self.group_names(ids.iter().filter_map(|id| id.as_str()?.parse().ok()));
                *ids = names.into_iter().map(Value::String).collect();
            }
        }

        for pointer in ["/claims", "/saml/attributes"] {
            let Some(Value::Array(entries)) = body.pointer_mut(pointer) else { continue };
            // An entry for the members of a deleted group is for nobody.
            entries.retain_mut(|entry| {
                let Some(group) = entry.get_mut("if_group").filter(|id| !id.is_null()) else { return true };
                let name = self.group_names(group.as_str().and_then(|id| id.parse().ok())).pop();
                *group = name.map_or(Value::Null, Value::String);
                !group.is_null()
            });
        }
    }

    /// Removes the users that the file does not have from the access rule.
    fn remove_absent_users(&self, body: &mut Value) -> Result<(), Rejection> {
        let Some(Value::Array(ids)) = body.pointer_mut("/access/users") else { return Ok(()) };
        for id in std::mem::take(ids) {
            let user = id.as_str().and_then(|id| id.parse().ok()).map(Principal::User);
            if user.map(|user| self.exported_user(&user)).transpose()?.flatten().is_some() {
                ids.push(id);
            }
        }
        Ok(())
    }
}

/// Removes what only a response has, or what is made for this account.
fn remove_local_members(body: &mut Value) {
    if let Some(members) = body.as_object_mut() {
        members.retain(|name, value| match name.as_str() {
            "created_at" | "updated_at" | "service_account" | "theme" | "sign_in_url" => false,
            "enabled" => *value == Value::Bool(false),
            _ => true,
        });
    }
    if let Some(Value::Object(ldap)) = body.get_mut("ldap") {
        ldap.remove("base_dn");
    }
}
