//! How messages travel through the browser: the HTTP-Redirect and HTTP-POST bindings.

use std::fmt;
use std::io::{Read, Write};

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, utf8_percent_encode};

use crate::encoding::{base64, from_base64};
use crate::xml::signature::{self, Method, RSA_SHA256};
use crate::xml::{Element, Source};
use crate::{Certificate, Error, MAX_ENCODED_BYTES, MAX_XML_BYTES, PrivateKey, Rule};

/// The longest `RelayState`. The standard says 80 bytes, which few applications keep to.
pub const MAX_RELAY_STATE_BYTES: usize = 2 << 10;

/// A way to send a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Binding {
    /// Compressed, in the query of a GET request.
    Redirect,
    /// In a form that the browser submits.
    Post,
}

impl Binding {
    /// The name in metadata and requests.
    pub const fn uri(self) -> &'static str {
        match self {
            Self::Redirect => "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect",
            Self::Post => "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST",
        }
    }
}

/// Where and how the other side receives messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// How.
    pub binding: Binding,
    /// Where. It may have a query.
    pub url: String,
}

/// Which parameter carries a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `SAMLRequest`.
    Request,
    /// `SAMLResponse`.
    Response,
}

impl Kind {
    const fn parameter(self) -> &'static str {
        match self {
            Self::Request => "SAMLRequest",
            Self::Response => "SAMLResponse",
        }
    }
}

/// A received message: decoded, but neither parsed nor verified.
pub struct Incoming {
    /// Whether it came as a request or as a response.
    pub kind: Kind,
    /// The `RelayState`, unless it is empty. Only the Redirect binding can sign it.
    pub relay_state: Option<String>,
    pub(crate) source: Source,
    query_signature: Option<QuerySignature>,
}

struct QuerySignature {
    /// The parameters as they were received: senders differ in how they percent-encode.
    signed: Vec<u8>,
    algorithm: String,
    value: Vec<u8>,
}

impl Incoming {
    /// Decodes the Redirect binding. `query` is the text after `?`, exactly as it was received.
    pub fn from_query(query: &str) -> Result<Self, Error> {
        let parameters = Parameters::new(query.as_bytes())?;
        let (kind, message) = parameters.message()?;
        // A `+` is kept: base64 has no spaces, and some senders forget to encode it.
        let bytes = |value| from_base64(&percent_decode(value).collect::<Vec<u8>>()).ok_or_else(not_base64);
        let mut incoming = Self::decode(kind, &bytes(message)?, &parameters)?;
        if let Some(value) = parameters.get("Signature")?.filter(|value| !value.is_empty()) {
            let missing = || Error::new(Rule::Binding, "The query has a Signature but no SigAlg.");
            let algorithm = parameters.get("SigAlg")?.ok_or_else(missing)?;
            let mut signed = [kind.parameter().as_bytes(), b"=", message].concat();
            if let Some(relay_state) = parameters.get("RelayState")? {
                signed.extend([b"&RelayState=", relay_state].concat());
            }
            signed.extend([b"&SigAlg=", algorithm].concat());
            let algorithm = String::from_utf8_lossy(&form_decode(algorithm)).into_owned();
            incoming.query_signature = Some(QuerySignature { signed, algorithm, value: bytes(value)? });
        }
        Ok(incoming)
    }

    /// Decodes the POST binding from an `application/x-www-form-urlencoded` body.
    pub fn from_form(body: &[u8]) -> Result<Self, Error> {
        let parameters = Parameters::new(body)?;
        let (kind, message) = parameters.message()?;
        Self::decode(kind, &from_base64(&form_decode(message)).ok_or_else(not_base64)?, &parameters)
    }

    /// Accepts plain and compressed XML in either binding, because some libraries compress in both.
    fn decode(kind: Kind, bytes: &[u8], parameters: &Parameters<'_>) -> Result<Self, Error> {
        let mut inflated = Vec::new();
        let source =
            match DeflateDecoder::new(bytes).take(MAX_XML_BYTES as u64 + 1).read_to_end(&mut inflated) {
                Ok(length) if length > MAX_XML_BYTES => return Err(Source::too_large()),
                Ok(_) if Source::looks_like_xml(&inflated) => Source::decode(&inflated)?,
                _ if Source::looks_like_xml(bytes) => Source::decode(bytes)?,
                _ => {
                    return Err(Error::new(
                        Rule::Binding,
                        "The message is neither XML nor XML compressed with DEFLATE.",
                    ));
                }
            };
        let relay_state = parameters.get("RelayState")?.map_or_default(form_decode);
        if relay_state.len() > MAX_RELAY_STATE_BYTES {
            let error = Error::new(Rule::Limit, "The RelayState is too long.");
            let error = error.expected(format!("at most {MAX_RELAY_STATE_BYTES} bytes"));
            return Err(error.received(format!("{} bytes", relay_state.len())));
        }
        let relay_state = String::from_utf8(relay_state)
            .map_err(|_| Error::new(Rule::Binding, "The RelayState is not UTF-8."))?;
        Ok(Self {
            kind,
            relay_state: Some(relay_state).filter(|text| !text.is_empty()),
            source,
            query_signature: None,
        })
    }

    /// The XML, for tests and diagnosis. Nothing in it is verified.
    pub fn unverified_xml(&self) -> &str {
        self.source.as_str()
    }

    /// Verifies the signature of the query, and returns whether there is one.
    pub(crate) fn verify_query(&self, certificates: &[Certificate]) -> Result<bool, Error> {
        let Some(QuerySignature { signed, algorithm, value }) = &self.query_signature else {
            return Ok(false);
        };
        signature::verify_bytes(Method::named(algorithm)?, signed, value, certificates)?;
        Ok(true)
    }
}

/// Leaves out the message, which may be a bearer assertion.
impl fmt::Debug for Incoming {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Incoming").field("kind", &self.kind).finish_non_exhaustive()
    }
}

/// A message for the browser to deliver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outgoing {
    /// The URL to redirect to.
    Redirect(String),
    /// The form to submit.
    Post(Form),
}

impl Outgoing {
    /// Encodes `message`, and signs it as the binding requires.
    pub(crate) fn new(
        kind: Kind,
        message: Element,
        to: &Endpoint,
        relay_state: Option<&str>,
        key: Option<&PrivateKey>,
    ) -> Result<Self, Error> {
        let message = match (to.binding, key) {
            (Binding::Post, Some(key)) => signature::sign(message, key)?,
            _ => message,
        };
        Ok(match to.binding {
            Binding::Redirect => {
                Self::Redirect(redirect_url(kind, &message.to_xml(), &to.url, relay_state, key)?)
            }
            Binding::Post => Self::Post(Form::new(kind, &message.to_xml(), &to.url, relay_state)),
        })
    }
}

/// An HTML form with `method="post"` and hidden fields.
#[derive(Clone, PartialEq, Eq)]
pub struct Form {
    /// The URL to submit it to.
    pub action: String,
    /// The names and values of the fields, not yet escaped for HTML.
    pub fields: Vec<(&'static str, String)>,
}

impl Form {
    /// The form that delivers `xml` to `url`.
    pub fn new(kind: Kind, xml: &str, url: &str, relay_state: Option<&str>) -> Self {
        let mut fields = vec![(kind.parameter(), base64(xml.as_bytes()))];
        fields.extend(relay_state.map(|text| ("RelayState", text.to_owned())));
        Self { action: url.to_owned(), fields }
    }

    /// The request body that a browser makes of the form.
    pub fn body(&self) -> String {
        let fields = self.fields.iter().map(|(name, value)| format!("{name}={}", url_encode(value)));
        fields.collect::<Vec<_>>().join("&")
    }
}

/// Leaves out the fields, which may hold a bearer assertion.
impl fmt::Debug for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Form").field("action", &self.action).finish_non_exhaustive()
    }
}

pub(crate) fn redirect_url(
    kind: Kind,
    xml: &str,
    url: &str,
    relay_state: Option<&str>,
    key: Option<&PrivateKey>,
) -> Result<String, Error> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    let deflated = encoder.write_all(xml.as_bytes()).and_then(|()| encoder.finish());
    let deflated = deflated.map_err(|_| Error::new(Rule::Binding, "The message cannot be compressed."))?;
    let mut query = vec![format!("{}={}", kind.parameter(), url_encode(&base64(&deflated)))];
    query.extend(relay_state.map(|text| format!("RelayState={}", url_encode(text))));
    if let Some(key) = key {
        query.push(format!("SigAlg={}", url_encode(RSA_SHA256)));
        let signature = key.sign(query.join("&").as_bytes())?;
        query.push(format!("Signature={}", url_encode(&base64(&signature))));
    }
    // Behind a fragment, the query would not reach the server.
    let url = url.split_once('#').map_or(url, |(url, _)| url);
    Ok(format!("{url}{}{}", if url.contains('?') { '&' } else { '?' }, query.join("&")))
}

/// A query or form body, still percent-encoded.
struct Parameters<'a>(&'a [u8]);

impl<'a> Parameters<'a> {
    fn new(encoded: &'a [u8]) -> Result<Self, Error> {
        if encoded.len() > MAX_ENCODED_BYTES {
            let kib = MAX_ENCODED_BYTES >> 10;
            return Err(Error::new(Rule::Limit, format!("The encoded message is larger than {kib} KiB.")));
        }
        Ok(Self(encoded))
    }

    /// Rejects a repeated parameter, of which one might be verified and the other used.
    fn get(&self, name: &str) -> Result<Option<&'a [u8]>, Error> {
        let pairs = self.0.split(|byte| *byte == b'&');
        let mut values = pairs.filter_map(|pair| pair.strip_prefix(name.as_bytes())?.strip_prefix(b"="));
        match (values.next(), values.next()) {
            (value, None) => Ok(value),
            _ => Err(Error::new(Rule::Binding, format!("The parameter {name} is repeated."))),
        }
    }

    fn message(&self) -> Result<(Kind, &'a [u8]), Error> {
        match (self.get("SAMLRequest")?, self.get("SAMLResponse")?) {
            (Some(message), None) => Ok((Kind::Request, message)),
            (None, Some(message)) => Ok((Kind::Response, message)),
            (None, None) if self.get("SAMLart")?.is_some() => {
                Err(Error::new(Rule::Unsupported, "The Artifact binding is not supported. Use HTTP-POST."))
            }
            _ => Err(Error::new(
                Rule::Binding,
                "Exactly one of the parameters SAMLRequest and SAMLResponse is required.",
            )),
        }
    }
}

fn form_decode(value: &[u8]) -> Vec<u8> {
    let spaced: Vec<u8> = value.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    percent_decode(&spaced).collect()
}

/// A space becomes `+`: pysaml2 verifies a query as it would have encoded it itself.
fn url_encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string().replace("%20", "+")
}

fn not_base64() -> Error {
    Error::new(Rule::Binding, "The message or its signature is not valid base64.")
}
