//! Responses in the shapes that identity providers send, and our requests to them.

use aws_lc_rs::digest::{SHA256, digest};

use super::rules::resign;
use super::*;
use crate::encoding::base64;
use crate::testing::{attributes, texts};
use crate::xml::Source;
use crate::xml::canonical::canonicalize;
use crate::{Header, uri};

fn with_attributes(xml: &str) -> String {
    change(RESPONSE, "</Assertion>", &format!("<AttributeStatement>{xml}</AttributeStatement></Assertion>"))
}

fn canonical(xml: &str, name: &str, prefix_list: &str) -> String {
    let source = Source::decode(xml.as_bytes()).unwrap();
    let document = source.parse().unwrap();
    canonicalize(document.root().descendants().find(|node| node.name() == name).unwrap(), None, prefix_list)
        .unwrap()
}

#[test]
fn canonicalization_sorts_escapes_and_declares_what_is_used() {
    let xml = "<r xmlns='urn:d' xmlns:z='urn:a' xmlns:a='urn:z' xmlns:u='urn:u' xml:lang='de'>\
        <a:e a:x='1' z:y = '\"&#9;\t' b='&lt;>'>a\r&amp;\r\n&#13;><!-- c --><![CDATA[<]]><f><g xmlns=''/></f><a:h/></a:e></r>";
    let start = r#"xmlns:z="urn:a" b="&lt;>" z:y="&quot;&#x9; " a:x="1">"#;
    let (text, end) = ("a\n&amp;\n&#xD;&gt;&lt;", r#"<g xmlns=""></g></f><a:h></a:h></a:e>"#);
    assert_eq!(
        canonical(xml, "e", ""),
        format!(r#"<a:e xmlns:a="urn:z" {start}{text}<f xmlns="urn:d">{end}"#)
    );
    let inclusive = format!(r#"<a:e xmlns="urn:d" xmlns:a="urn:z" xmlns:u="urn:u" {start}{text}<f>{end}"#);
    assert_eq!(canonical(xml, "e", "u #default unknown"), inclusive);
}

#[test]
fn a_listed_prefix_is_declared_again_where_it_changes() {
    let xml = "<r xmlns:a='1' xmlns:b='1' xmlns:c='1'><e x='>' xmlns:u='1' xmlns:c='2'><f xmlns:c='2'/></e>\
        <c:g xmlns:d='3'/><h xmlns:d='3'/></r>";
    let expected = "<r xmlns:a='1' xmlns:c='1'><e xmlns:c='2' x='>'><f></f></e><c:g xmlns:d='3'></c:g><h xmlns:d='3'></h></r>";
    assert_eq!(canonical(xml, "r", "a c d"), expected.replace('\'', "\""));
}

/// Okta and Shibboleth list `xs`, which only attribute values use.
#[test]
fn a_prefix_list_is_honored_also_inside_a_signed_response() {
    let xml = change(RESPONSE, " ID=", " xmlns:xs='http://www.w3.org/2001/XMLSchema' ID=");
    let value = base64(digest(&SHA256, canonical(&xml, "Assertion", "xs").as_bytes()).as_ref());
    let signed = sign(&xml, "Assertion");
    let signed = change(&signed, &texts(&signed, "DigestValue")[0], &value);
    rejected(read(&resign(&signed)), Rule::Signature, "was changed");

    let list = r#"><InclusiveNamespaces xmlns="http://www.w3.org/2001/10/xml-exc-c14n#" PrefixList="xs"/></ds:Transform>"#;
    let signed = resign(&change(&signed, "/></ds:Transforms>", &format!("{list}</ds:Transforms>")));
    for xml in [testing::encrypt(&signed, sp_key().certificate()), signed] {
        assert_eq!(user(&xml), USER);
        assert_eq!(user(&sign(&xml, "Response")), USER);
    }
}

#[test]
fn line_ends_and_a_byte_order_mark_change_nothing() {
    let signed = sign(RESPONSE, "Assertion");
    let value = texts(&signed, "SignatureValue").remove(0);
    let wrapped = change(&signed, &value, &format!("\n{}&#13;\n{}\n", &value[..64], &value[64..]));
    let windows =
        format!("\u{feff}<?xml version=\"1.0\" encoding=\"utf-8\"?>\n{wrapped}\n").replace('\n', "\r\n");
    assert_eq!(accepted(&windows), accepted(&signed));
}

#[test]
fn attributes_are_read_with_all_their_values() {
    let xml = with_attributes(
        r#"<Attribute Name="groups"><AttributeValue>R&amp;D</AttributeValue><AttributeValue/></Attribute>
        <Attribute Name="groups"><AttributeValue>Ünï, code</AttributeValue><AttributeValue><other/></AttributeValue></Attribute>
        <Attribute Name="targeted"><AttributeValue> <NameID>abc</NameID> </AttributeValue></Attribute>"#,
    );
    let assertion = accepted(&sign(&xml, "Assertion"));
    assert_eq!(assertion.values("groups").collect::<Vec<_>>(), ["R&D", "Ünï, code"]);
    assert_eq!(assertion.values("targeted").collect::<Vec<_>>(), ["abc"]);
    assert_eq!(
        (assertion.authn_instant, assertion.session_index.as_deref()),
        (NOW.minus_seconds(3_600), Some("_session"))
    );
    assert!(!assertion.has_mfa());
}

#[test]
fn mfa_is_read_from_the_context_or_from_microsofts_attribute() {
    let (name, value) = (uri::ATTRIBUTE_MICROSOFT_METHODS, uri::CONTEXT_MICROSOFT_MFA);
    let entra = with_attributes(&format!(
        "<Attribute Name='{name}'><AttributeValue>{value}</AttributeValue></Attribute>"
    ));
    assert!(accepted(&sign(&entra, "Assertion")).has_mfa());
    assert!(
        accepted(&sign(&change(RESPONSE, uri::CONTEXT_PASSWORD, uri::CONTEXT_REFEDS_MFA), "Assertion"))
            .has_mfa()
    );
}

#[test]
fn optional_parts_may_be_missing() {
    let xml = change(&without(&without(RESPONSE, "NameID"), "Issuer"), " Destination=", " Other=");
    let xml =
        change(&change(&xml, " InResponseTo=", " Another="), "</Conditions>", "<OneTimeUse/></Conditions>");
    assert_eq!(accepted(&sign(&xml, "Assertion")).name_id, None);
}

#[test]
fn times_are_read_in_each_notation() {
    for (text, millis) in [
        ("00Z", 0),
        ("00", 0),
        ("00.5Z", 500),
        ("00.1234567Z", 123),
        ("00+00:00", 0),
        ("00.25-01:30", 5_400_250),
    ] {
        assert_eq!(Time::parse(&format!("2030-01-01T12:00:{text}")), Ok(Time(NOW.0 + millis)), "{text}");
    }
    assert_eq!(Time::parse("2030-01-01T14:00:00+02:00"), Ok(NOW));
    for text in ["0Z", "00.Z", "00ZZ", "00+1", "00.1x", "00Z01:00", "00é"] {
        rejected(Time::parse(&format!("2030-01-01T12:00:{text}")), Rule::Time, text);
    }
    assert_eq!(Time(u64::MAX).to_string(), "9999-12-31T23:59:59Z");
}

#[test]
fn a_failure_has_the_providers_message_on_one_line() {
    let status = r#"Requester"><samlp:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:RequestDenied"/></samlp:StatusCode>
        <samlp:StatusMessage>AADSTS50105: not assigned.&#13;
        Trace ID: 1</samlp:StatusMessage>"#;
    let xml = change(&without(RESPONSE, "Assertion"), "Success\"/>", status);
    let Ok(Outcome::Failure { status, .. }) = read(&xml) else { panic!("{xml}") };
    assert_eq!(
        (status.name(), status.message.as_deref()),
        ("RequestDenied", Some("AADSTS50105: not assigned. Trace ID: 1"))
    );
}

#[test]
fn an_error_quotes_only_a_little_of_the_input() {
    let error = rejected(read(&change(RESPONSE, IDP, &"a\nb".repeat(9_000))), Rule::Issuer, "a\u{fffd}b");
    assert_eq!(error.received.unwrap().chars().count(), 401);
}

#[test]
fn our_request_asks_for_no_context_and_no_format() {
    let header = Header { id: "_request", issuer: SP, now: NOW };
    let request = sp::AuthnRequest {
        header,
        acs_url: ACS,
        force_authn: true,
        name_id_format: None,
        relay_state: Some("a b"),
    };
    let to = crate::Endpoint {
        binding: crate::Binding::Redirect,
        url: "https://idp.example/sso?idpid=1".to_owned(),
    };
    let crate::Outgoing::Redirect(url) = request.send(&to, Some(sp_key())).unwrap() else { panic!("a form") };
    assert!(
        url.starts_with("https://idp.example/sso?idpid=1&SAMLRequest=") && url.contains("&RelayState=a+b&")
    );
    let incoming = testing::from_url(&url);
    assert!(testing::is_signed_by(&incoming, sp_key().certificate()));
    let xml = incoming.unverified_xml();
    assert_eq!(attributes(xml, "AuthnRequest", "ForceAuthn"), ["true"]);
    assert!(!xml.contains("RequestedAuthnContext") && !xml.contains("NameIDPolicy"), "{xml}");
}
