//! Settings of identity providers that nobody signs in through.

use serde_json::{Value, json};

use crate::receiver::receiver;

pub const SECRET: &str = "a secret that no response shows";

/// A provider whose issuer is a socket of the tests, with `more` on top.
pub fn settings(id: &str, more: &Value) -> Value {
    let mut settings = json!({"id": id, "kind": "oidc", "name": "Corp", "issuer": receiver(), "client_id": "conclave", "client_secret": SECRET});
    settings.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    settings
}

/// A provider of the kind `saml`. No request is ever sent to it.
pub fn saml_settings(id: &str) -> Value {
    let metadata = conclave_saml::testing::TestIdp::new("https://idp.stories.test").metadata().to_xml();
    json!({"id": id, "kind": "saml", "name": "Corp", "metadata": metadata})
}

/// A provider whose server is a socket of the tests that never responds.
pub fn unreachable_provider(id: &str) -> Value {
    json!({"id": id, "kind": "ldap", "name": "Corp", "urls": [receiver().replace("https", "ldaps")], "users_base": "dc=corp"})
}
