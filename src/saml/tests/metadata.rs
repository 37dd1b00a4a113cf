//! Metadata as vendors export it.

use rcgen::{CertificateParams, DnType, Issuer, KeyPair};

use super::certificates::{self_signed, utf16};
use super::*;
use crate::encoding::base64;
use crate::metadata::{IdentityProvider, ServiceProvider};
use crate::testing::{TestIdp, TestSp};
use crate::{Binding, Certificate, Endpoint};

const SAML2: &str =
    "protocolSupportEnumeration='urn:oasis:names:tc:SAML:1.1:protocol urn:oasis:names:tc:SAML:2.0:protocol'";

fn key_descriptor(usage: &str, chain: &[&[u8]]) -> String {
    let chain: Vec<_> =
        chain.iter().map(|der| format!("<X509Certificate>\n {}\n</X509Certificate>", base64(der))).collect();
    let data = chain.concat();
    format!(
        "<KeyDescriptor {usage}><KeyInfo xmlns='http://www.w3.org/2000/09/xmldsig#'><X509Data>{data}</X509Data></KeyInfo></KeyDescriptor>"
    )
}

fn service(name: &str, binding: &str, path: &str, more: &str) -> String {
    format!(
        "<{name} Binding='urn:oasis:names:tc:SAML:2.0:bindings:{binding}' Location='https://example.com/{path}' {more}/>"
    )
}

fn entity(roles: &str) -> String {
    format!(
        "<EntityDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata' entityID='urn:müller'>\n{roles}\n</EntityDescriptor>"
    )
}

fn application(children: &str) -> Result<ServiceProvider, Error> {
    let acs = service("AssertionConsumerService", "HTTP-POST", "acs", "index='1'");
    ServiceProvider::read(
        entity(&format!("<SPSSODescriptor {SAML2}>{children}{acs}</SPSSODescriptor>")).as_bytes(),
    )
}

/// Like that of AD FS: WS-Federation and both SAML roles, each with its keys.
fn adfs() -> String {
    let [current, next, other] = [idp_key(), sp_key(), other_key()].map(|key| key.certificate().der());
    let foreign = key_descriptor("use='signing'", &[other]);
    let parts = [
        key_descriptor("use='encryption'", &[other]),
        key_descriptor("use='signing'", &[current]),
        key_descriptor("", &[next]),
        key_descriptor("use='signing'", &[current]),
        service("SingleSignOnService", "SOAP", "soap", ""),
        service("SingleSignOnService", "HTTP-POST", "post", ""),
        service("SingleSignOnService", "HTTP-Redirect", "redirect", ""),
    ];
    entity(&format!(
        "<RoleDescriptor xmlns:xsi='http://www.w3.org/2001/XMLSchema-instance' xsi:type='fed:SecurityTokenServiceType'>{foreign}</RoleDescriptor>
        <SPSSODescriptor {SAML2}>{foreign}</SPSSODescriptor><IDPSSODescriptor {SAML2}>{}</IDPSSODescriptor>",
        parts.concat()
    ))
}

#[test]
fn only_the_signing_keys_of_the_saml_role_count() {
    let provider = IdentityProvider::read(adfs().as_bytes()).unwrap();
    assert_eq!(provider.signing_certificates, [idp_key(), sp_key()].map(|key| key.certificate().clone()));
    assert_eq!((provider.entity_id.as_str(), provider.sso.len()), ("urn:müller", 2));
    assert_eq!(provider.sso_url(Binding::Redirect), Some("https://example.com/redirect"));
}

#[test]
fn each_encoding_gives_the_same_settings() {
    let declared = |encoding| {
        format!("<?xml version=\"1.0\" encoding=\"{encoding}\"?>\n{}", adfs()).replace('\n', "\r\n")
    };
    let files = [
        format!("\u{feff}{}", declared("utf-8")).into_bytes(),
        // As it is pasted into a form.
        format!("\n  {}", declared("utf-16")).into_bytes(),
        utf16(&format!("\u{feff}{}", declared("utf-16")), u16::to_le_bytes),
        utf16(&format!("\u{feff}{}", declared("utf-16")), u16::to_be_bytes),
        utf16(&declared("utf-16"), u16::to_le_bytes),
        declared("ISO-8859-1").chars().map(|c| u8::try_from(c).unwrap()).collect(),
        format!(
            "<EntitiesDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata'>{}</EntitiesDescriptor>",
            adfs()
        )
        .into_bytes(),
    ];
    let clean = IdentityProvider::read(adfs().as_bytes()).unwrap();
    for file in files {
        assert_eq!(IdentityProvider::read(&file).as_ref(), Ok(&clean));
    }
}

#[test]
fn wrong_metadata_is_rejected_with_the_cause() {
    let ours = TestIdp::new("https://idp.example").metadata().to_xml();
    let aggregate = format!(
        "<EntitiesDescriptor xmlns='urn:oasis:names:tc:SAML:2.0:metadata'>{}</EntitiesDescriptor>",
        adfs().repeat(2)
    );
    let cases = [
        (aggregate, Rule::Unsupported, "2 entities"),
        (TestSp::new("https://sp.example").metadata().to_xml(), Rule::Structure, "Received: SPSSODescriptor"),
        (change(&ours, "2.0:protocol", "1.1:protocol"), Rule::Unsupported, "SAML 1"),
        (without(&ours, "KeyDescriptor"), Rule::Certificate, "no signing certificate"),
        (ours.replace("ds:KeyInfo", "KeyInfo"), Rule::Certificate, "KeyInfo in no namespace"),
        (ours.replace("bindings:HTTP", "bindings:Other"), Rule::Structure, "no SingleSignOnService"),
        ("<html><body/></html>".to_owned(), Rule::Structure, "html"),
        (ours[..200].to_owned(), Rule::Xml, "well-formed"),
    ];
    for (xml, rule, words) in cases {
        rejected(IdentityProvider::read(xml.as_bytes()), rule, words);
    }
    rejected(ServiceProvider::read(adfs().as_bytes()), Rule::Unsupported, "HTTP-POST");
}

#[test]
fn a_certificate_that_is_left_out_is_named() {
    let ours = TestIdp::new("https://idp.example").metadata().to_xml();
    let unusable = key_descriptor("xmlns='urn:oasis:names:tc:SAML:2.0:metadata'", &[b"no certificate"]);
    let both = ours.replace("</md:KeyDescriptor>", &format!("</md:KeyDescriptor>{unusable}"));

    assert!(IdentityProvider::list_warnings(ours.as_bytes()).unwrap().is_empty());
    assert_eq!(IdentityProvider::read(both.as_bytes()).unwrap().signing_certificates.len(), 1);
    let warnings = IdentityProvider::list_warnings(both.as_bytes()).unwrap();
    assert!(matches!(&warnings[..], [one] if one.starts_with("Signing certificate 2 ")), "{warnings:?}");
}

#[test]
fn the_default_acs_url_comes_first() {
    let urls = |more: &str| {
        let artifact =
            service("AssertionConsumerService", "HTTP-Artifact", "artifact", "index='0' isDefault='true'");
        let other = service("AssertionConsumerService", "HTTP-POST", "other", &format!("index='5' {more}"));
        application(&format!("{artifact}{other}"))
            .unwrap()
            .acs
            .iter()
            .map(|acs| acs.index)
            .collect::<Vec<_>>()
    };
    assert_eq!([urls(""), urls("isDefault='true'"), urls("isDefault='false'")], [[5, 1], [5, 1], [1, 5]]);
}

#[test]
fn an_unusable_certificate_never_turns_verification_off() {
    let unusable = key_descriptor("", &[&self_signed(&rcgen::PKCS_ED25519)]);
    rejected(application(&unusable), Rule::Certificate, "not supported");
    let usable = key_descriptor("", &[sp_key().certificate().der()]);
    assert_eq!(application(&format!("{unusable}{usable}")).unwrap(), application(&usable).unwrap());
}

#[test]
fn the_authority_in_a_chain_is_not_trusted() {
    let (mut params, authority_key) = (CertificateParams::default(), KeyPair::generate().unwrap());
    params.distinguished_name.push(DnType::CommonName, "Authority");
    let authority = params.self_signed(&authority_key).unwrap();
    let leaf = CertificateParams::default()
        .signed_by(&KeyPair::generate().unwrap(), &Issuer::new(params, authority_key))
        .unwrap();
    let unusable = self_signed(&rcgen::PKCS_ED25519);
    rejected(
        application(&key_descriptor("", &[&unusable, authority.der()])),
        Rule::Certificate,
        "not supported",
    );
    let read = application(&key_descriptor("", &[authority.der(), leaf.der()])).unwrap();
    assert_eq!(
        (read.signing_certificates, read.encryption_certificates),
        (vec![Certificate::from_der(leaf.der()).unwrap()], vec![])
    );
}

#[test]
fn what_we_write_is_read_back() {
    let application = ServiceProvider {
        signs_requests: true,
        logout_response_url: Some("https://sp.example/done?a&b".to_owned()),
        name_id_formats: vec![crate::uri::NAME_ID_EMAIL.to_owned()],
        ..TestSp { key: Some(sp_key().clone()), ..TestSp::new("https://sp.example") }.metadata()
    };
    assert_eq!(ServiceProvider::read(application.to_xml().as_bytes()), Ok(application));
    let logout = Endpoint::both("https://idp.example/logout");
    let provider = IdentityProvider {
        logout,
        wants_signed_requests: true,
        ..TestIdp::new("https://idp.example").metadata()
    };
    assert_eq!(IdentityProvider::read(provider.to_xml().as_bytes()), Ok(provider));
}

#[test]
fn what_is_supplied_by_mistake_is_named() {
    for (text, words) in [
        (idp_key().certificate().pem(), "a certificate"),
        ("<!DOCTYPE html><html>".to_owned(), "a web page"),
        (format!("This XML file has no style information.\n{}", adfs()), "other text"),
    ] {
        rejected(IdentityProvider::read(text.as_bytes()), Rule::Xml, words);
    }
}
