//! The form fields of an SSO connection. They have the names of the API, except the tenant and the file.

use super::guides::Vendor;
use super::texts::Texts;
use crate::controls::Input::{Code, File, Secret, Text};
use crate::controls::{FLAG, Field, ON, Values};
use crate::domain::federation::{OAuthKind, Protocol, Provider, ProviderKind};
use crate::upload::METADATA_FILE;

pub(super) const NAME: &str = "name";
pub(super) const TENANT: &str = "tenant";
pub(super) const METADATA_URL: &str = "metadata_url";
const CLIENT_ID: &str = "client_id";
const SUBJECT: &str = "subject_attribute";
const CREATE: &str = "create";
const TRUST_MFA: &str = "trust_mfa";

/// Those that never change are only in the form of a new connection.
pub(super) fn list(t: &Texts, kind: ProviderKind, is_new: bool) -> Vec<Field> {
    let mut fields = vec![Field::new(NAME, t.connection_name, Text(""), t.connection_name_hint).required()];

    let reports_mfa = if let ProviderKind::OAuth(kind) = kind {
        fields.extend(list_oidc(t, kind, is_new));
        kind.reauthenticates()
    } else {
        // The limit applies after decoding, and UTF-16 has twice the bytes.
        let file = File(
            ".xml,text/xml,application/xml,application/samlmetadata+xml",
            2 * conclave_saml::MAX_XML_BYTES,
        );
        fields.push(Field::new(METADATA_URL, t.metadata_url, Code("https://"), t.metadata_url_hint));
        fields.push(Field::new(METADATA_FILE, t.metadata_file, file, t.metadata_file_hint));
        fields.extend(is_new.then_some(Field::new(SUBJECT, t.subject, Code(""), t.subject_hint)));
        true
    };

    fields.push(Field::new(CREATE, t.create_members, FLAG, t.create_members_hint));
    fields.extend(reports_mfa.then_some(Field::new(TRUST_MFA, t.trust_mfa, FLAG, t.trust_mfa_hint)));
    fields
}

fn list_oidc(t: &Texts, kind: OAuthKind, is_new: bool) -> Vec<Field> {
    let client_id = Field::new(CLIENT_ID, t.client_id, Code(""), "").required();
    let secret =
        |placeholder| Field::new("client_secret", t.client_secret, Secret(placeholder), t.client_secret_hint);
    if !is_new {
        return vec![client_id, secret(t.unchanged)];
    }

    let location = match kind {
        OAuthKind::Oidc => Some(Field::new("issuer", t.issuer, Code("https://"), "").required()),
        OAuthKind::Entra => Some(Field::new(TENANT, t.tenant, Code(""), "").required()),
        OAuthKind::Google | OAuthKind::GitHub | OAuthKind::Apple => None,
    };
    location.into_iter().chain([client_id, secret("").required()]).collect()
}

/// The values with which the form of a new connection starts.
pub(super) fn suggest(t: &Texts, vendor: Vendor) -> Values {
    let name = if vendor == Vendor::Other { "" } else { vendor.label(t) };
    // Okta's NameID is the username, which can pass to another person.
    let subject = if vendor == Vendor::Okta { "id" } else { "" };
    [(NAME, name), (SUBJECT, subject), (CREATE, ON)]
        .into_iter()
        .map(|(field, text)| (field, text.to_owned()))
        .collect()
}

pub(super) fn values_of(provider: &Provider) -> Values {
    let switch = |is_on| (if is_on { ON } else { "" }).to_owned();
    let mut values = Values::from_iter([
        (NAME, provider.name.to_string()),
        (CREATE, switch(provider.creates_users)),
        (TRUST_MFA, switch(provider.trusts_mfa)),
    ]);

    match &provider.protocol {
        Protocol::OAuth(oauth) => values.set(CLIENT_ID, oauth.client_id.as_str()),
        Protocol::Saml(saml) => {
            values.set(METADATA_URL, saml.metadata_url.as_ref().map_or("", |url| url.as_str()));
        }
        Protocol::Ldap(_) => {}
    }
    values
}
