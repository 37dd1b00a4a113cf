//! Recognizes providers whose usual subject passes to the next holder of a username.

use conclave_saml::uri;

use crate::domain::federation::Saml;

/// As `subject_attribute`: requests ask for a persistent `NameID`, and no other is accepted.
pub const PERSISTENT_NAME_ID: &str = uri::NAME_ID_PERSISTENT;

/// Whether the entity ID is that of a Keycloak realm, which sends the username unless a request asks for more. Other products
/// reject a request for a format that they were not set up for.
pub fn sends_usernames(entity_id: &str) -> bool {
    entity_id.rsplit('/').nth(1) == Some("realms")
}

/// For administrators.
pub fn find_subject_warning(saml: &Saml) -> Option<String> {
    (saml.subject_attribute.is_none() && sends_usernames(&saml.entity_id)).then(|| {
        format!(
            "Keycloak sends the username as the NameID by default, so whoever gets that name next signs in as the same user. \
             Unless it sends a persistent one, create the provider again with the subject attribute `{PERSISTENT_NAME_ID}`."
        )
    })
}

pub(super) fn is_persistent(saml: &Saml) -> bool {
    saml.subject_attribute.as_ref().is_some_and(|name| name.as_str() == PERSISTENT_NAME_ID)
}
