//! The form fields of a SAML provider.

use serde_json::{Map, Value, json};

use crate::app::federation::saml::{PERSISTENT_NAME_ID, ProviderMetadata, sends_usernames};
use crate::controls::Input::{Block, Certificates, Choice, Code, File, Lines};
use crate::controls::{FLAG, Field, Values};
use crate::providers::attribute_names::AttributeNames;
use crate::providers::fields::{
    About, CREATE, EXCLUSIVE, EXEMPT, FOR_DOMAINS, HIDDEN, LINK, MAP, NAME, ROUTE_BY_DOMAIN, TRUST_MFA,
    UPDATE_PROFILE,
};
use crate::upload::METADATA_FILE;

pub(in crate::providers) const ABOUT: About = About {
    label: "SAML 2.0",
    id: "saml",
    name: "",
    steps: [
        "Create a SAML application with the entity ID and the ACS URL below.",
        "Have it send the email address, the first and the last name.",
        "Copy its metadata URL into this form, or download its metadata.",
    ],
};

const ID: Field =
    Field::new("id", "ID", Code(""), "It is part of our entity ID and ACS URL, and cannot change.")
        .required();
pub(in crate::providers) const SOURCE: Field = Field::new(
    "source",
    "The provider’s SAML settings",
    Choice(&[("url", "Metadata URL"), ("xml", "Metadata XML"), ("manual", "Enter manually")]),
    "With a metadata URL, new certificates are fetched daily.",
);
pub(super) const METADATA_URL: Field = Field::new(
    "metadata_url",
    "Metadata URL",
    Code("https://idp.example.com/metadata"),
    "It is read daily for new certificates.",
);
pub(super) const FILE: Field = Field::new(
    METADATA_FILE,
    "Metadata file",
    // The limit applies after decoding, and UTF-16 has twice the bytes.
    File(".xml,text/xml,application/xml,application/samlmetadata+xml", 2 * conclave_saml::MAX_XML_BYTES),
    "The XML file of one identity provider, up to 256 KiB.",
);
pub(super) const METADATA: Field =
    Field::new("metadata", "Or paste the XML", Block("<EntityDescriptor …"), "");
const ENTITY_ID: Field =
    Field::new("entity_id", "Entity ID", Code(""), "Also called issuer or identifier. It cannot change.");
const SSO_URL: Field =
    Field::new("sso_url", "SSO URL", Code("https://idp.example.com/sso"), "Where sign-in requests go.");
pub(in crate::providers) const SSO_BINDING: Field = Field::new(
    "sso_binding",
    "SSO binding",
    Choice(&[("redirect", "HTTP-Redirect"), ("post", "HTTP-POST")]),
    "Choose HTTP-POST only if the provider requires it.",
);
const CERTIFICATES: Field = Field::new(
    "certificates",
    "Signing certificates",
    Certificates,
    "One or more. A certificate that you remove is rejected at once.",
);
const SUBJECT: Field = Field::new(
    "subject_attribute",
    "Subject attribute",
    Code("objectidentifier, subject-id, or else NameID"),
    "It identifies a user, and cannot change. Avoid email addresses and usernames: whoever gets one next would sign in as the same user. \
     For Keycloak, empty means a persistent NameID.",
);
const DOMAINS: Field = Field::new(
    "domains",
    "Email domains",
    Lines("example.com"),
    "Addresses in these domains count as verified, and no others get a new user or a link. Empty: any address, but none is verified.",
);
const USUAL: &str = "Empty: the names that Entra ID, AD FS, Okta and Shibboleth use.";
pub(in crate::providers) const ATTRIBUTES: AttributeNames = AttributeNames(&[
    ("email", Field::new("email_attribute", "Email attribute", Code("email"), USUAL)),
    ("given_name", Field::new("given_name_attribute", "First name attribute", Code("given_name"), USUAL)),
    ("family_name", Field::new("family_name_attribute", "Last name attribute", Code("family_name"), USUAL)),
    ("groups", Field::new("groups_attribute", "Groups attribute", Code("groups"), USUAL)),
]);
const SIGN_REQUESTS: Field = Field::new(
    "sign_requests",
    "Sign requests",
    FLAG,
    "The provider verifies them with the certificate in our metadata.",
);
const ENCRYPT: Field = Field::new(
    "encrypt",
    "Offer encryption",
    FLAG,
    "Our metadata gets an encryption key. AD FS and Entra ID must then sign the response, not only the assertion.",
);

const SOURCES: [Field; 4] = [SOURCE, METADATA_URL.only("url"), FILE.only("xml"), METADATA.only("xml")];
pub(super) const MANUAL: [Field; 3] =
    [ENTITY_ID.only("manual"), SSO_URL.only("manual"), CERTIFICATES.only("manual")];

pub(in crate::providers) fn of(is_new: bool) -> Vec<Field> {
    let mut fields = vec![NAME];
    if is_new {
        fields.extend([ID].into_iter().chain(SOURCES).chain(MANUAL).chain([
            SSO_BINDING.only("manual"),
            SUBJECT,
            DOMAINS,
            LINK,
        ]));
    } else {
        fields.extend([
            METADATA_URL,
            SSO_URL.required(),
            SSO_BINDING,
            CERTIFICATES.required(),
            DOMAINS,
            LINK,
        ]);
        fields.extend(ATTRIBUTES.fields().chain([MAP]));
    }
    fields.extend([CREATE, UPDATE_PROFILE, TRUST_MFA, EXCLUSIVE, FOR_DOMAINS]);
    fields.extend((!is_new).then_some(ROUTE_BY_DOMAIN));
    fields.extend([HIDDEN, EXEMPT, SIGN_REQUESTS, ENCRYPT]);
    fields
}

/// Has a new provider ask Keycloak for a persistent `NameID`. The API has no such default: programs may link identities by name.
pub(in crate::providers) fn with_default_subject(mut values: Values) -> Values {
    let read = ProviderMetadata::parse(METADATA.name, values.text(METADATA.name));
    let entity_id = read.map_or_else(|_| values.text(ENTITY_ID.name).to_owned(), |read| read.entity_id);

    if values.text(SUBJECT.name).trim().is_empty() && sends_usernames(&entity_id) {
        values.set(SUBJECT.name, PERSISTENT_NAME_ID);
    }
    values
}

/// Gives the changed fields the form that they have in the API.
pub(in crate::providers) fn reshape(patch: &mut Map<String, Value>) {
    for field in [SOURCE, FILE] {
        patch.remove(field.name);
    }
    if let Some(text) = patch.get_mut(CERTIFICATES.name) {
        *text = json!([text.take()]);
    }
}
