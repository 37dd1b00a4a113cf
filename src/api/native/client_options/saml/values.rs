//! Parses the values in `saml`: keywords, attributes, URLs, certificates and metadata.

use conclave_saml::metadata::ServiceProvider;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::app::saml::split_certificates;
use crate::domain::openid::mapping::Source;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::saml::Certificate;
use crate::domain::saml::application::{Attribute, Binding, NameIdFormat, SamlSetting, SignedPart};
use crate::http::problem::Problem;
use crate::native::client_options::claims::{sign_in_source, source_name};
use crate::native::client_options::{each, invalid, label};
use crate::native::references::Names;

/// Declares the keywords for an enum of the domain, with the conversions in both directions.
macro_rules! keywords {
    ($(#[$doc:meta])* $name:ident as $schema:ident for $stored:ident { $($variant:ident),* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Deserialize, Serialize, ToSchema)]
        #[schema(as = $schema)]
        #[serde(rename_all = "snake_case")]
        pub(super) enum $name { $($variant),* }

        impl From<$stored> for $name {
            fn from(stored: $stored) -> Self {
                match stored { $($stored::$variant => Self::$variant),* }
            }
        }

        impl From<$name> for $stored {
            fn from(name: $name) -> Self {
                match name { $($name::$variant => Self::$variant),* }
            }
        }
    };
}

keywords! {
    /// How a browser carries a SAML message: in a URL, or in a form.
    BindingName as SamlBinding for Binding { Redirect, Post }
}
keywords! {
    /// The format of the `NameID`, which identifies the user.
    NameIdName as SamlNameIdFormat for NameIdFormat { Persistent, Email, Unspecified, Transient }
}
keywords! {
    /// The parts of a SAML response that are signed.
    SignName as SamlSignedPart for SignedPart { Both, Assertion, Response }
}

/// Values for a SAML attribute. It has either `from` or `value`.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = SamlAttribute)]
#[serde(deny_unknown_fields)]
pub(super) struct AttributeBody {
    /// The name of the attribute. All entries of one name become one attribute, which is left out if it has no value.
    name: String,
    /// `id`, `login`, `email`, `name`, `given_name`, `family_name`, `groups`, `roles`, `amr` or `attributes.KEY`; or
    /// `organization.` and one of `id`, `slug`, `name`, `roles` and `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    /// A constant.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<String>,
    /// The entry applies only to members of the group with this ID. Requests may use its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    if_group: Option<String>,
}

impl AttributeBody {
    pub(super) fn new(attribute: &Attribute) -> Self {
        Self {
            name: attribute.name.to_string(),
            from: source_name(&attribute.source),
            value: if let Source::Value(json) = &attribute.source {
                serde_json::from_str(json).ok()
            } else {
                None
            },
            if_group: attribute.if_group.map(|group| group.to_string()),
        }
    }

    pub(super) fn parse(self, names: Names<'_>) -> Result<Attribute, Problem> {
        const FIELD: &str = "saml.attributes";
        let source = match (self.from, self.value) {
            (Some(from), None) => sign_in_source(&from, FIELD)?,
            (None, Some(value)) => Source::Value(Value::from(value).to_string()),
            (None, None) | (Some(_), Some(_)) => {
                return Err(invalid(FIELD, "an entry has either `from` or `value`"));
            }
        };
        let if_group = self.if_group.map(|text| names.group(&text, FIELD)).transpose()?;
        Ok(Attribute { name: label(self.name.trim(), FIELD)?, source, if_group })
    }
}

pub(super) fn url(text: &str, field: &str) -> Result<RedirectUri, Problem> {
    let text = text.trim();
    let is_web = text.starts_with("https://") || text.starts_with("http://");
    RedirectUri::parse(text).ok().filter(|_| is_web).ok_or_else(|| {
        let start: String = text.chars().filter(|c| !c.is_control()).take(200).collect();
        let rule = "must be an `https` URL without a fragment or wildcard, or `http` on a loopback host";
        invalid(field, &format!("`{start}` {rule}"))
    })
}

/// An entry may hold several certificates, as a PEM file does.
pub(super) fn certificates(texts: &[String]) -> Result<Vec<Certificate>, Problem> {
    const FIELD: &str = "saml.certificates";
    let parse = |text: &str| {
        conclave_saml::Certificate::parse_all(text.as_bytes()).map_err(|error| rejected(FIELD, &error))
    };
    let mut all = Vec::new();
    for certificate in each(texts, FIELD, parse)?.iter().flatten().map(|one| Certificate(one.der().to_vec()))
    {
        if !all.contains(&certificate) {
            all.push(certificate);
        }
    }
    Ok(all)
}

pub(super) fn encryption_certificate(text: &str) -> Result<Certificate, Problem> {
    const FIELD: &str = "saml.encryption_certificate";
    let certificate =
        conclave_saml::Certificate::parse(text.as_bytes()).map_err(|error| rejected(FIELD, &error))?;
    if !certificate.can_encrypt() {
        return Err(invalid(FIELD, "must have an RSA key"));
    }
    Ok(Certificate(certificate.der().to_vec()))
}

/// The settings in an application's metadata. With `needs_key`, it must have a certificate for encryption.
pub(super) fn from_metadata(xml: &str, field: &str, needs_key: bool) -> Result<Vec<SamlSetting>, Problem> {
    let metadata = ServiceProvider::read(xml.as_bytes()).map_err(|error| rejected(field, &error))?;
    if needs_key && metadata.encryption_certificates.is_empty() {
        return Err(invalid("saml.encrypt", "the metadata has no RSA certificate for encryption"));
    }
    let (certificates, encryption_certificate) = split_certificates(&metadata);
    let encryption_certificate = encryption_certificate.filter(|own| Some(own) != certificates.first());
    let is_counted = metadata.acs.iter().zip(0..).all(|(acs, position)| acs.index == position);
    let is_post =
        metadata.logout.as_ref().is_some_and(|logout| logout.binding == conclave_saml::Binding::Post);
    let mut settings = vec![
        SamlSetting::AcsUrls(metadata.acs.iter().map(|acs| url(&acs.url, field)).collect::<Result<_, _>>()?),
        SamlSetting::AcsIndexes(metadata.acs.iter().filter(|_| !is_counted).map(|acs| acs.index).collect()),
        SamlSetting::LogoutUrl(metadata.logout.map(|logout| url(&logout.url, field)).transpose()?),
        SamlSetting::LogoutResponseUrl(
            metadata.logout_response_url.map(|text| url(&text, field)).transpose()?,
        ),
        SamlSetting::LogoutBinding(if is_post { Binding::Post } else { Binding::Redirect }),
        SamlSetting::EntityId(Some(metadata.entity_id)),
        SamlSetting::Certificates(certificates),
        SamlSetting::EncryptionCertificate(encryption_certificate),
    ];
    // Metadata never turns the requirement off.
    settings.extend(metadata.signs_requests.then_some(SamlSetting::RequiresSignedRequests(true)));
    Ok(settings)
}

fn rejected(field: &str, error: &conclave_saml::Error) -> Problem {
    invalid(field, error.to_string().trim_end_matches('.'))
}
