//! Targets of fuzzing: each parser as a function over bytes that must not panic. Only for tests and with the feature
//! `fuzzing`, which no build of the program has. The seeds are in `tests/fuzz/seeds`.

use std::sync::LazyLock;

use crate::metadata::{IdentityProvider, ServiceProvider};
use crate::testing::{TestIdp, TestSignIn, TestSp, key};
use crate::xml::canonical::canonicalize;
use crate::xml::{SAML, Source, signature};
use crate::{Certificate, Error, Form, Incoming, Kind, Time, idp, sp};

/// A target and its name.
pub type Target = (&'static str, fn(&[u8]));

/// All targets of this crate.
pub const TARGETS: [Target; 7] = [
    ("saml_xml", xml),
    ("saml_binding", binding),
    ("saml_request", request),
    ("saml_response", response),
    ("saml_forgery", forgery),
    ("saml_metadata", metadata),
    ("saml_certificate", certificate),
];

/// The canonical form is its own canonical form, and has the elements, attributes and text of the input.
fn xml(data: &[u8]) {
    let canonical = |data: &[u8]| {
        let source = Source::decode(data)?;
        let document = source.parse()?;
        let content = document.root().descendants().map(|node| {
            let attributes =
                node.0.attributes().map(|one| format!("{:?}", (one.namespace(), one.name(), one.value())));
            (node.describe(), attributes.collect::<std::collections::BTreeSet<_>>(), node.text().ok())
        });
        Ok::<_, Error>((canonicalize(document.root(), None, "a")?, content.collect::<Vec<_>>()))
    };
    let Ok(first) = canonical(data) else { return };
    match canonical(first.0.as_bytes()) {
        Ok(second) => assert_eq!(first, second),
        Err(error) => assert_eq!(error.rule, crate::Rule::Limit, "the canonical form is not well-formed"),
    }
}

fn binding(data: &[u8]) {
    let query = Incoming::from_query(&String::from_utf8_lossy(data));
    for incoming in [query, Incoming::from_form(data)].into_iter().flatten() {
        read_as_identity_provider(&incoming);
    }
}

fn request(data: &[u8]) {
    if let Ok(incoming) = posted(&String::from_utf8_lossy(data)) {
        read_as_identity_provider(&incoming);
    }
}

/// Nothing is accepted as it is. The input is then signed, so that fuzzing reaches the code behind the signature check.
fn response(data: &[u8]) {
    let xml = String::from_utf8_lossy(data);
    assert!(!matches!(read_response(&xml), Ok(sp::Outcome::Success(_) | sp::Outcome::Unsolicited)));
    drop(signed(&xml).map(|xml| read_response(&xml)));
}

/// The input is changes to a signed response, separated by the byte 0x1e: the number of a `>`, how many bytes to remove after
/// it, and the text to insert there. What is accepted afterwards says the same as before.
fn forgery(data: &[u8]) {
    static SIGNED: LazyLock<String> = LazyLock::new(|| {
        let request = APPLICATION.authn_request("_request", SSO_URL, NOW, "", "");
        PROVIDER.response(&TestSignIn::new(&request, "mara", NOW))
    });
    let mut xml = SIGNED.clone().into_bytes();
    for change in data.split(|byte| *byte == 0x1e).take(16) {
        let [tag, removed, text @ ..] = change else { continue };
        let mut ends = xml.iter().enumerate().filter(|(_, byte)| **byte == b'>');
        let start = ends.nth(usize::from(*tag)).map_or(0, |(position, _)| position + 1);
        xml.splice(start..(start + usize::from(*removed)).min(xml.len()), text.iter().copied());
    }
    if let Ok(outcome @ (sp::Outcome::Success(_) | sp::Outcome::Unsolicited)) =
        read_response(&String::from_utf8_lossy(&xml))
    {
        assert_eq!(Ok(outcome), read_response(&SIGNED));
    }
}

/// What is read can be written and read again.
fn metadata(data: &[u8]) {
    if let Ok(read) = ServiceProvider::read(data) {
        let again = ServiceProvider::read(read.to_xml().as_bytes());
        assert!(again.map_or_else(|error| error.rule == crate::Rule::Limit, |again| again == read));
    }
    let warnings = IdentityProvider::list_warnings(data);
    if let Ok(read) = IdentityProvider::read(data) {
        assert!(warnings.is_ok(), "the warnings of valid metadata cannot be listed");
        let again = IdentityProvider::read(read.to_xml().as_bytes());
        assert!(again.map_or_else(|error| error.rule == crate::Rule::Limit, |again| again == read));
    }
}

fn certificate(data: &[u8]) {
    for certificate in Certificate::parse_all(data).into_iter().flatten() {
        assert_eq!(Certificate::parse(certificate.pem().as_bytes()), Ok(certificate));
    }
}

/// Only a registered ACS URL is ever returned.
fn read_as_identity_provider(incoming: &Incoming) {
    let sender = APPLICATION.metadata();
    if let Ok(request) = idp::AuthnRequest::read(incoming, &sender, SSO_URL) {
        assert_eq!(request.acs_url, APPLICATION.acs_url);
    }
    assert!(!idp::LogoutRequest::read(incoming, &sender, SSO_URL).is_ok_and(|request| request.is_signed));
    assert!(!idp::LogoutResponse::read(incoming, &sender, SSO_URL).is_ok_and(|response| response.is_signed));
}

fn read_response(xml: &str) -> Result<sp::Outcome, Error> {
    APPLICATION.read_response(&crate::encoding::base64(xml.as_bytes()), &PROVIDER.metadata(), NOW)
}

fn posted(xml: &str) -> Result<Incoming, Error> {
    Incoming::from_form(Form::new(Kind::Request, xml, "", None).body().as_bytes())
}

fn signed(xml: &str) -> Result<String, Error> {
    let source = Source::decode(xml.as_bytes())?;
    let document = source.parse()?;
    let mut xml = source.as_str().to_owned();
    let position = document.root().required(SAML, "Issuer")?.0.range().end;
    xml.insert_str(position, &signature::signature_of(document.root(), &PROVIDER.key)?.to_xml());
    Ok(xml)
}

static APPLICATION: LazyLock<TestSp> =
    LazyLock::new(|| TestSp { key: Some(key(0).clone()), ..TestSp::new("urn:sp") });
static PROVIDER: LazyLock<TestIdp> = LazyLock::new(|| TestIdp::new("urn:idp"));
const SSO_URL: &str = "urn:idp/sso";
/// 2030-01-01T12:00:00Z.
const NOW: Time = Time(1_893_499_200_000);
