//! The values of SAML attributes, as Keycloak writes them.

use serde_json::Value;

use super::Keycloak;
use crate::app::Failure;
use crate::app::openid::mapped::Subject;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::mapping::Source;

impl Subject<'_> {
    /// With `keycloak.complete_claims`, the ID, roles and groups are those that the application got from Keycloak.
    pub(in crate::app) fn saml_value(
        &self,
        client: &ClientId,
        source: &Source,
        amr: Option<&[String]>,
    ) -> Result<Option<Value>, Failure> {
        let keycloak = Keycloak::of(*self, client, "")?.filter(|found| found.extras.has_complete_claims);
        match (keycloak, source) {
            (Some(keycloak), Source::Id) => keycloak.read(source),
            (Some(keycloak), Source::Groups) => {
                Ok(Some(keycloak.groups(keycloak.format.has_group_paths)?.into()))
            }
            (Some(keycloak), Source::Roles) => {
                let roles = keycloak.roles()?;
                Ok(Some(roles.of_realm.into_iter().chain(roles.by_client.into_values().flatten()).collect()))
            }
            _ => self.value(client, source, amr),
        }
    }
}
