//! SAML settings with a `metadata_url` in a configuration.
//!
//! A plan sends no requests, so the configuration lists the entity ID and the URLs itself. The certificates belong to the metadata
//! URL: if a configuration listed them, each apply would undo a rotation.

use serde_json::{Value, json};

use crate::app::saml::pem;
use crate::domain::Rejection;
use crate::domain::openid::client::ClientId;
use crate::domain::saml::application;
use crate::native::config::entry::{Fields, member};
use crate::native::config::kind::{Scope, Steps};

/// Only for an export: a plan must show every change of them.
pub(super) fn hide_published_certificates(client: &mut Fields) {
    if let Some(Value::Object(saml)) =
        client.get_mut("saml").filter(|saml| member(saml, "metadata_url").is_string())
    {
        saml.remove("certificates");
        saml.remove("encryption_certificate");
    }
}

/// Adds the stored certificates, if they come from the same URL and the configuration has none.
pub(super) fn keep_published_certificates(
    scope: Scope<'_>,
    client: &ClientId,
    fields: &mut Fields,
    steps: &mut Steps,
) -> Result<(), Rejection> {
    let Some(Value::Object(saml)) = fields.get_mut("saml") else { return Ok(()) };
    let Some(url) = saml.get("metadata_url").and_then(Value::as_str).map(str::trim) else { return Ok(()) };
    if !saml.contains_key("metadata") && !saml.contains_key("entity_id") {
        let how = "`saml.metadata_url` supplies only certificates here: list `entity_id` and `acs_urls`, or `metadata`";
        steps.warnings.push(how.to_owned());
    }
    let stored = application::of(scope.rows, scope.account, client)?;
    let stored = stored.filter(|stored| stored.metadata_url.as_ref().is_some_and(|own| own.as_str() == url));
    if let Some(stored) = stored.filter(|stored| stored.recipient_certificate().is_some()) {
        let certificates: Vec<String> = stored.certificates.iter().map(pem).collect();
        saml.entry("certificates").or_insert_with(|| json!(certificates));
        saml.entry("encryption_certificate")
            .or_insert_with(|| json!(stored.encryption_certificate.as_ref().map(pem)));
    }
    Ok(())
}
