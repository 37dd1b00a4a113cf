//! Metadata: the XML document in which each side describes its entity ID, URLs and certificates.
//!
//! The readers accept what vendors export: UTF-8 or UTF-16, a byte-order mark, and other roles beside the SAML 2.0 one. A
//! signature on metadata is ignored: it is trusted because an administrator supplied it. The caller checks the URLs.

use crate::xml::{DS, Element, MD, Node, SAMLP, Source, encryption, signature};
use crate::{Binding, Certificate, Endpoint, Error, Rule};

/// The media type of metadata.
pub const MEDIA_TYPE: &str = "application/samlmetadata+xml";

/// An application that users sign in to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceProvider {
    /// The `Issuer` of its requests, and the audience of its assertions.
    pub entity_id: String,
    /// Where responses may be posted, the default first.
    pub acs: Vec<Acs>,
    /// Where logout requests go. Redirect is preferred to POST.
    pub logout: Option<Endpoint>,
    /// Where logout responses go, if not to the URL of `logout`.
    pub logout_response_url: Option<String>,
    /// Verify its requests.
    pub signing_certificates: Vec<Certificate>,
    /// Assertions may be encrypted for these. All are RSA.
    pub encryption_certificates: Vec<Certificate>,
    /// `AuthnRequestsSigned`: unsigned sign-in requests are rejected.
    pub signs_requests: bool,
    /// The `NameID` formats that it supports.
    pub name_id_formats: Vec<String>,
}

/// An assertion consumer service with the POST binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acs {
    /// The URL.
    pub url: String,
    /// The number by which a request may name it.
    pub index: u16,
}

/// A service that signs users in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IdentityProvider {
    /// The `Issuer` of its assertions.
    pub entity_id: String,
    /// Where sign-in requests go, Redirect before POST. Never empty after [`Self::read`].
    pub sso: Vec<Endpoint>,
    /// Where logout messages go, Redirect before POST.
    pub logout: Vec<Endpoint>,
    /// Verify its assertions. Never empty after [`Self::read`].
    pub signing_certificates: Vec<Certificate>,
    /// `WantAuthnRequestsSigned`.
    pub wants_signed_requests: bool,
    /// The `NameID` formats that it supports.
    pub name_id_formats: Vec<String>,
}

impl ServiceProvider {
    /// Reads the metadata of one service provider.
    pub fn read(bytes: &[u8]) -> Result<Self, Error> {
        let source = decode(bytes)?;
        let document = source.parse()?;
        let (entity_id, role) = find_role(document.root(), "SPSSODescriptor")?;
        let logout = services(role, "SingleLogoutService").next();
        let mut encryption_certificates = certificates(role, "encryption")?;
        encryption_certificates.retain(Certificate::can_encrypt);
        Ok(Self {
            entity_id,
            acs: acs(role)?,
            logout: logout.map(endpoint).transpose()?,
            logout_response_url: logout
                .and_then(|(_, service)| service.attribute("ResponseLocation"))
                .map(str::to_owned),
            signing_certificates: certificates(role, "signing")?,
            encryption_certificates,
            signs_requests: role.flag("AuthnRequestsSigned")?,
            name_id_formats: name_id_formats(role)?,
        })
    }

    /// The metadata, as indented XML.
    pub fn to_xml(&self) -> String {
        let methods =
            || encryption::OFFERED.map(|uri| Element::new("md:EncryptionMethod").attribute("Algorithm", uri));
        let logout = self.logout.as_ref().map(|logout| service("md:SingleLogoutService", logout));
        let acs = self.acs.iter().enumerate().map(|(position, acs)| {
            service("md:AssertionConsumerService", &Endpoint { binding: Binding::Post, url: acs.url.clone() })
                .attribute("index", acs.index.to_string())
                .optional("isDefault", (position == 0).then_some("true"))
        });
        let role = Element::new("md:SPSSODescriptor")
            .attribute("AuthnRequestsSigned", self.signs_requests.to_string())
            .attribute("WantAssertionsSigned", "true")
            .children(self.signing_certificates.iter().map(|certificate| key("signing", certificate)))
            .children(
                self.encryption_certificates
                    .iter()
                    .map(|certificate| key("encryption", certificate).children(methods())),
            )
            .children(
                logout.map(|logout| logout.optional("ResponseLocation", self.logout_response_url.as_ref())),
            )
            .children(self.name_id_formats.iter().map(|format| Element::new("md:NameIDFormat").text(format)))
            .children(acs);
        document(&self.entity_id, role)
    }
}

impl IdentityProvider {
    /// Reads the metadata of one identity provider.
    pub fn read(bytes: &[u8]) -> Result<Self, Error> {
        let source = decode(bytes)?;
        let document = source.parse()?;
        let (entity_id, role) = find_role(document.root(), "IDPSSODescriptor")?;
        let provider = Self {
            entity_id,
            sso: services(role, "SingleSignOnService").map(endpoint).collect::<Result<_, _>>()?,
            logout: services(role, "SingleLogoutService").map(endpoint).collect::<Result<_, _>>()?,
            signing_certificates: certificates(role, "signing")?,
            wants_signed_requests: role.flag("WantAuthnRequestsSigned")?,
            name_id_formats: name_id_formats(role)?,
        };
        if provider.sso.is_empty() {
            return Err(role.lacks("SingleSignOnService with the HTTP-Redirect or HTTP-POST binding"));
        }
        if provider.signing_certificates.is_empty() {
            let missing = || Error::new(Rule::Certificate, "The metadata has no signing certificate.");
            return Err(keys(role, "signing").find_map(find_wrong_namespace).unwrap_or_else(missing));
        }
        Ok(provider)
    }

    /// Says for each signing certificate that [`Self::read`] leaves out which one it is, and why.
    pub fn list_warnings(bytes: &[u8]) -> Result<Vec<String>, Error> {
        let source = decode(bytes)?;
        let document = source.parse()?;
        let (_, role) = find_role(document.root(), "IDPSSODescriptor")?;

        let mut warnings = Vec::new();
        for (key, number) in keys(role, "signing").zip(1..) {
            if let Some(error) = parse_chain(key)?.err().or_else(|| find_wrong_namespace(key)) {
                warnings.push(format!("Signing certificate {number} of the metadata was left out. {error}"));
            }
        }
        Ok(warnings)
    }

    /// The URL for sign-in requests with this binding.
    pub fn sso_url(&self, binding: Binding) -> Option<&str> {
        self.sso.iter().find(|endpoint| endpoint.binding == binding).map(|endpoint| endpoint.url.as_str())
    }

    /// The metadata, as indented XML.
    pub fn to_xml(&self) -> String {
        let role = Element::new("md:IDPSSODescriptor")
            .attribute("WantAuthnRequestsSigned", self.wants_signed_requests.to_string())
            .children(self.signing_certificates.iter().map(|certificate| key("signing", certificate)))
            .children(self.logout.iter().map(|endpoint| service("md:SingleLogoutService", endpoint)))
            .children(self.name_id_formats.iter().map(|format| Element::new("md:NameIDFormat").text(format)))
            .children(self.sso.iter().map(|endpoint| service("md:SingleSignOnService", endpoint)));
        document(&self.entity_id, role)
    }
}

impl Endpoint {
    /// One URL with both bindings.
    pub fn both(url: &str) -> Vec<Self> {
        [Binding::Redirect, Binding::Post].map(|binding| Self { binding, url: url.to_owned() }).into()
    }
}

/// Names what people supply by mistake, for which the parser's error would not help.
fn decode(bytes: &[u8]) -> Result<Source, Error> {
    let mistake = |what| Err(Error::new(Rule::Xml, format!("This is not SAML 2.0 metadata, but {what}.")));
    if !Source::looks_like_xml(bytes) && Certificate::parse_all(bytes).is_ok() {
        return mistake("a certificate");
    }
    let source = Source::decode(bytes)?;
    let start = source.as_str().trim_start().chars().take(20).collect::<String>().to_ascii_lowercase();
    if start.starts_with("<!doctype html") {
        mistake("a web page")
    } else if start.starts_with(|first| first != '<') {
        mistake("other text. Supply the XML from its first \"<\" on")
    } else {
        Ok(source)
    }
}

/// The entity ID, and the SAML 2.0 descriptor `name`.
fn find_role<'a>(root: Node<'a>, name: &'static str) -> Result<(String, Node<'a>), Error> {
    if !root.is(MD, "EntityDescriptor") && !root.is(MD, "EntitiesDescriptor") {
        let error = Error::new(Rule::Structure, "The document is not SAML 2.0 metadata.");
        return Err(error.expected(format!("EntityDescriptor in {MD}")).received(root.describe()));
    }
    // Some products wrap their one entity in an `EntitiesDescriptor`.
    let entities: Vec<_> = root.descendants().filter(|node| node.is(MD, "EntityDescriptor")).collect();
    let [entity] = entities[..] else {
        let error = Error::new(
            Rule::Unsupported,
            "Metadata aggregates are not supported. Use the metadata of one entity.",
        );
        return Err(error.received(format!("{} entities", entities.len())));
    };
    let entity_id = entity.required_attribute("entityID")?.trim();
    if entity_id.is_empty() || entity_id.len() > MAX_ENTITY_ID_BYTES {
        return Err(Error::new(
            Rule::Limit,
            format!("An entity ID must have 1 to {MAX_ENTITY_ID_BYTES} bytes."),
        ));
    }
    let is_saml2 = |role: &Node<'_>| {
        role.attribute("protocolSupportEnumeration")
            .is_some_and(|all| all.split_whitespace().any(|one| one == SAMLP))
    };
    if let Some(role) = entity.all(MD, name).find(is_saml2) {
        return Ok((entity_id.to_owned(), role));
    }
    if entity.all(MD, name).next().is_some() {
        return Err(Error::new(
            Rule::Unsupported,
            "The metadata does not offer SAML 2.0. SAML 1 is not supported.",
        ));
    }
    let roles: Vec<_> =
        entity.elements().map(Node::name).filter(|name| name.ends_with("Descriptor")).collect();
    let error = Error::new(
        Rule::Structure,
        "The metadata describes another role. Use the metadata of the other side.",
    );
    Err(error.expected(name).received(if roles.is_empty() { "no role".to_owned() } else { roles.join(", ") }))
}

fn services<'a>(role: Node<'a>, name: &'static str) -> impl Iterator<Item = (Binding, Node<'a>)> {
    [Binding::Redirect, Binding::Post].into_iter().flat_map(move |binding| {
        let services =
            role.all(MD, name).filter(move |service| service.attribute("Binding") == Some(binding.uri()));
        services.map(move |service| (binding, service))
    })
}

fn endpoint((binding, service): (Binding, Node<'_>)) -> Result<Endpoint, Error> {
    Ok(Endpoint { binding, url: service.required_attribute("Location")?.trim().to_owned() })
}

fn acs(role: Node<'_>) -> Result<Vec<Acs>, Error> {
    let posted = services(role, "AssertionConsumerService").filter(|(binding, _)| *binding == Binding::Post);
    let mut all = Vec::new();
    for (position, service) in (0..=u16::MAX).zip(posted) {
        let index =
            service.1.attribute("index").and_then(|index| index.trim().parse().ok()).unwrap_or(position);
        // The default is the first that says so, else the first that does not deny it.
        let rank = (!service.1.flag("isDefault")?, service.1.attribute("isDefault").is_some());
        all.push((rank, Acs { url: endpoint(service)?.url, index }));
    }
    let Some(default) =
        all.iter().enumerate().min_by_key(|(_, (rank, _))| *rank).map(|(position, _)| position)
    else {
        let message = "The metadata has no AssertionConsumerService with the HTTP-POST binding. Artifact and ECP are not supported.";
        return Err(Error::new(Rule::Unsupported, message));
    };
    let default = all.remove(default);
    Ok([default].into_iter().chain(all).map(|(_, acs)| acs).collect())
}

/// The certificates for a `usage`. Unusable ones are skipped, unless no other remains: that would turn verification off.
fn certificates(role: Node<'_>, usage: &str) -> Result<Vec<Certificate>, Error> {
    let (mut found, mut error) = (Vec::new(), None);
    for key in keys(role, usage) {
        // A descriptor may hold a chain. The keys of its certificate authorities must not sign messages, so it is skipped as a
        // whole: without the leaf, an authority would pass for it.
        let chain = match parse_chain(key)? {
            Ok(chain) => chain,
            Err(unusable) => {
                error.get_or_insert(unusable);
                continue;
            }
        };
        for certificate in chain.iter().filter(|one| !chain.iter().any(|other| one.is_issuer_of(other))) {
            if !found.contains(certificate) {
                found.push(certificate.clone());
            }
        }
    }
    error.filter(|_| found.is_empty()).map_or(Ok(found), Err)
}

fn keys<'a>(role: Node<'a>, usage: &str) -> impl Iterator<Item = Node<'a>> {
    role.all(MD, "KeyDescriptor").filter(move |key| key.attribute("use").is_none_or(|given| given == usage))
}

/// The outer error is one of the document, the inner one that of a certificate.
fn parse_chain(key: Node<'_>) -> Result<Result<Vec<Certificate>, Error>, Error> {
    let chains = key.all(DS, "KeyInfo").flat_map(|info| info.all(DS, "X509Data"));
    let texts = chains.flat_map(|data| data.all(DS, "X509Certificate")).map(Node::text);
    let texts = texts.collect::<Result<Vec<_>, _>>()?;

    let filled = texts.iter().filter(|text| !text.trim().is_empty());
    Ok(filled.map(|text| Certificate::parse(text.as_bytes())).collect())
}

fn find_wrong_namespace(key: Node<'_>) -> Option<Error> {
    let is_signature_part = |name| matches!(name, "KeyInfo" | "X509Data" | "X509Certificate");
    let wrong = key.descendants().find(|node| is_signature_part(node.name()) && node.namespace() != DS)?;

    let error = Error::new(Rule::Certificate, "The certificate is not in the XML Signature namespace.");
    Some(error.expected(format!("{} in {DS}", wrong.name())).received(wrong.describe()))
}

fn name_id_formats(role: Node<'_>) -> Result<Vec<String>, Error> {
    role.all(MD, "NameIDFormat").map(|format| Ok(format.text()?.trim().to_owned())).collect()
}

fn key(usage: &str, certificate: &Certificate) -> Element {
    Element::new("md:KeyDescriptor").attribute("use", usage).child(signature::key_info(certificate))
}

fn service(name: &'static str, endpoint: &Endpoint) -> Element {
    Element::new(name).attribute("Binding", endpoint.binding.uri()).attribute("Location", &endpoint.url)
}

fn document(entity_id: &str, role: Element) -> String {
    let entity = Element::new("md:EntityDescriptor")
        .attribute("xmlns:md", MD)
        .attribute("xmlns:ds", DS)
        .attribute("entityID", entity_id)
        .child(role.attribute("protocolSupportEnumeration", SAMLP));
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}\n", entity.to_indented_xml())
}

const MAX_ENTITY_ID_BYTES: usize = 1024;
