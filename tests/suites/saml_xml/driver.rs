//! Runs the crate `conclave-saml` on files, for `tests/run saml_xml`.
//!
//! `saml_xml COMMAND KEY.der CERTIFICATE.pem FILE...` prints one line for each file: the result, or the error.

use std::error::Error;
use std::{env, fs, slice};

use conclave_saml::idp::{self, Sign};
use conclave_saml::metadata::{IdentityProvider, ServiceProvider};
use conclave_saml::testing::{self, TestIdp, TestSp};
use conclave_saml::{
    Attribute, Binding, Certificate, Endpoint, Form, Header, Incoming, Kind, NameId, Outgoing, PrivateKey,
    Status, Time, sp, uri,
};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    let [command, key, certificate, files @ ..] = arguments.as_slice() else {
        return Err("too few arguments".into());
    };
    let certificate = Certificate::parse(&fs::read(certificate)?)?;
    // Only RSA keys load. `verify` needs none.
    let key = PrivateKey::new(&fs::read(key)?, certificate.clone());
    for file in files {
        let text = || fs::read_to_string(file);
        let result = match command.as_str() {
            "sign" => Ok(testing::sign(&text()?, "Signed", &key.clone()?)),
            "verify" => testing::verify(&text()?, "Signed", slice::from_ref(&certificate)),
            "encrypt" => Ok(testing::encrypt(&text()?, &certificate)),
            "read" => read(&text()?, &key.clone()?),
            "samples" => Ok(samples(file, &key.clone()?)?),
            _ => return Err(format!("there is no command {command}").into()),
        };
        match result {
            Ok(text) => println!("ok {}", text.replace('\n', "\0")),
            Err(error) => println!("{} {error}", error.rule.as_str()),
        }
    }
    Ok(())
}

/// The `NameID` of a response.
fn read(xml: &str, key: &PrivateKey) -> Result<String, conclave_saml::Error> {
    let expected = sp::Expected {
        issuer: HEADER.issuer,
        certificates: slice::from_ref(key.certificate()),
        audience: AUDIENCE,
        acs_url: ACS_URL,
        decryption_keys: slice::from_ref(key),
        now: HEADER.now,
    };
    let incoming = Incoming::from_form(Form::new(Kind::Response, xml, ACS_URL, None).body().as_bytes())?;
    Ok(match sp::read_response(&incoming, &expected)? {
        sp::Outcome::Success(assertion) => assertion.name_id.map_or_default(|name| name.value),
        other @ (sp::Outcome::Unsolicited | sp::Outcome::Failure { .. }) => format!("{other:?}"),
    })
}

/// Writes each kind of document that the crate can write into `directory`.
fn samples(directory: &str, key: &PrivateKey) -> Result<String, Box<dyn Error>> {
    let name_id = &NameId::new(uri::NAME_ID_PERSISTENT, "<m&ra> \"ü\"\r\n");
    let attributes = &[Attribute::new("groups", ["R&D", "😀"]), Attribute::new("urn:oid:2.5.4.42", ["Mara"])];
    let assertion = idp::Assertion {
        id: "_assertion",
        audience: AUDIENCE,
        name_id,
        authn_instant: HEADER.now,
        authn_context: idp::default_context(false),
        session_index: "1",
        session_not_on_or_after: Some(HEADER.now.plus_seconds(60)),
        attributes,
    };
    let response = idp::Response {
        header: HEADER,
        acs_url: ACS_URL,
        in_response_to: Some("_request"),
        relay_state: None,
    };
    let unsolicited = idp::Response { in_response_to: None, ..response };
    let request = sp::AuthnRequest {
        header: HEADER,
        acs_url: ACS_URL,
        force_authn: true,
        name_id_format: None,
        relay_state: None,
    };
    let to = &Endpoint { binding: Binding::Post, url: ACS_URL.to_owned() };
    let bare = idp::Assertion { attributes: &[], session_not_on_or_after: None, ..assertion };
    let mut messages = vec![
        ("unsolicited".to_owned(), Outgoing::Post(unsolicited.success(&bare, key, Sign::Both, None)?)),
        (
            "failure".to_owned(),
            Outgoing::Post(response.failure(&Status::no_passive().with_message("No"), key)?),
        ),
        ("request".to_owned(), request.send(to, Some(key))?),
        ("logout-request".to_owned(), idp::logout_request(HEADER, to, name_id, "1", None, key)?),
        (
            "logout-response".to_owned(),
            idp::logout_response(HEADER, to, "_request", &Status::partial_logout(), None, key)?,
        ),
    ];
    for sign in [Sign::Both, Sign::Assertion, Sign::Response] {
        for (name, certificate) in [("plain", None), ("encrypted", Some(key.certificate()))] {
            messages.push((
                format!("{name}-{sign:?}"),
                Outgoing::Post(response.success(&assertion, key, sign, certificate)?),
            ));
        }
    }
    for (name, message) in messages {
        let Outgoing::Post(form) = message else { return Err("not a form".into()) };
        fs::write(
            format!("{directory}/message-{name}.xml"),
            Incoming::from_form(form.body().as_bytes())?.unverified_xml(),
        )?;
    }
    fs::write(format!("{directory}/preview.xml"), response.preview(&assertion))?;

    let name_id_formats = vec![name_id.format.clone()];
    let application = TestSp { key: Some(key.clone()), ..TestSp::new("https://sp.example") }.metadata();
    let application = ServiceProvider { name_id_formats: name_id_formats.clone(), ..application };
    let provider = TestIdp::new("https://idp.example").metadata();
    let provider = IdentityProvider { name_id_formats, logout: Endpoint::both(ACS_URL), ..provider };
    fs::write(format!("{directory}/metadata-sp.xml"), application.to_xml())?;
    fs::write(format!("{directory}/metadata-idp.xml"), provider.to_xml())?;
    Ok(directory.to_owned())
}

/// At 2030-01-01T12:00:00Z.
const HEADER: Header<'_> =
    Header { id: "_message", issuer: "https://idp.example", now: Time(1_893_499_200_000) };
const AUDIENCE: &str = "https://sp.example";
const ACS_URL: &str = "https://sp.example/acs";
