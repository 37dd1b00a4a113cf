"""Both ends of SAML, in small: the requests of an application, and the signed responses of an identity provider."""

import base64
import hashlib
import re
import secrets
import time
import zlib
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.etree import ElementTree

import ber
from ber import decode_elements, encode_element, encode_number
from peers import Key

PROTOCOL = "urn:oasis:names:tc:SAML:2.0:protocol"
ASSERTION = "urn:oasis:names:tc:SAML:2.0:assertion"
SIGNATURE = "http://www.w3.org/2000/09/xmldsig#"
EXCLUSIVE = "http://www.w3.org/2001/10/xml-exc-c14n#"

EC_PUBLIC_KEY = encode_element(ber.OID, bytes.fromhex("2a8648ce3d0201"))
P256 = encode_element(ber.OID, bytes.fromhex("2a8648ce3d030107"))
ECDSA_SHA256 = encode_element(ber.OID, bytes.fromhex("2a8648ce3d040302"))
COMMON_NAME = encode_element(ber.OID, bytes.fromhex("550403"))
# What precedes a SHA-256 digest in an RSA signature (RFC 8017).
SHA256_INFO = bytes.fromhex("3031300d060960864801650304020105000420")


def encode_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def format_time(now: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))


def encode_public_key(key: Key) -> bytes:
    return encode_element(ber.BITS, b"\x00\x04", key.x, key.y)


def create_certificate(key: Key) -> str:
    """A self-signed certificate, in base64."""
    algorithm = encode_element(ber.SEQUENCE, ECDSA_SHA256)
    common_name = encode_element(ber.SEQUENCE, COMMON_NAME, encode_element(ber.UTF8, b"partner"))
    name = encode_element(ber.SEQUENCE, encode_element(ber.SET, common_name))
    dates = [encode_element(ber.TIME, date) for date in [b"260101000000Z", b"491231000000Z"]]
    public = encode_element(ber.SEQUENCE, encode_element(ber.SEQUENCE, EC_PUBLIC_KEY, P256), encode_public_key(key))
    version = encode_element(0xA0, encode_number(2))
    fields = [version, encode_number(1), algorithm, name, encode_element(ber.SEQUENCE, *dates), name, public]
    signed = encode_element(ber.SEQUENCE, *fields)

    signature = encode_element(ber.SEQUENCE, *map(encode_number, key.sign(signed)))
    return encode_base64(encode_element(ber.SEQUENCE, signed, algorithm, encode_element(ber.BITS, b"\x00", signature)))


def verify_rsa(certificate: str, message: bytes, signature: str) -> bool:
    """Whether the key of the PEM certificate has signed the message, with SHA-256."""
    der = base64.b64decode(re.sub(r"-----[A-Z ]+-----", "", certificate))
    fields = decode_elements(decode_elements(decode_elements(der)[0][1])[0][1])
    bits = decode_elements(fields[6][1])[1][1]
    modulus, exponent = (int.from_bytes(number) for _, number in decode_elements(decode_elements(bits[1:])[0][1]))

    size = (modulus.bit_length() + 7) // 8
    padded = b"\x00\x01" + (b"\x00" + SHA256_INFO + hashlib.sha256(message).digest()).rjust(size - 2, b"\xff")
    return pow(int.from_bytes(base64.b64decode(signature)), exponent, modulus) == int.from_bytes(padded)


def verify_redirect(certificate: str, url: str) -> bool:
    """Whether the key of the certificate has signed the request in this URL."""
    signed, _, signature = urlsplit(url).query.partition("&Signature=")
    return verify_rsa(certificate, signed.encode(), unquote(signature))


def verify_response(certificate: str, response: str) -> bool:
    """Whether the key of the certificate has made the signatures of a response. Their digests are not compared."""
    ElementTree.register_namespace("ds", SIGNATURE)
    results = []
    for signature in ElementTree.fromstring(response).iter(f"{{{SIGNATURE}}}Signature"):
        signed = ElementTree.canonicalize(ElementTree.tostring(signature[0], "unicode"))
        results.append(verify_rsa(certificate, signed.encode(), signature.findtext("{*}SignatureValue", "")))
    return bool(results) and all(results)


def create_message(kind: str, issuer: str, now: str, content: str = "") -> bytes:
    """A request of an application, such as `AuthnRequest`."""
    attributes = f'xmlns:samlp="{PROTOCOL}" xmlns:saml="{ASSERTION}" ID="_request" Version="2.0" IssueInstant="{now}"'
    return f"<samlp:{kind} {attributes}><saml:Issuer>{issuer}</saml:Issuer>{content}</samlp:{kind}>".encode()


def deflate_message(message: bytes) -> str:
    """The value of `SAMLRequest` in a URL."""
    return encode_base64(zlib.compress(message, wbits=-15))


def read_request_id(url: str) -> str:
    request = zlib.decompress(base64.b64decode(dict(parse_qsl(urlsplit(url).query))["SAMLRequest"]), wbits=-15)
    return ElementTree.fromstring(request).attrib["ID"]


def sign_element(key: Key, element: str, element_id: str) -> str:
    """The enveloped signature of an element."""
    digest = encode_base64(hashlib.sha256(ElementTree.canonicalize(element).encode()).digest())
    signed = ElementTree.canonicalize(
        f'<ds:SignedInfo xmlns:ds="{SIGNATURE}"><ds:CanonicalizationMethod Algorithm="{EXCLUSIVE}"/>'
        '<ds:SignatureMethod Algorithm="http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256"/>'
        f'<ds:Reference URI="#{element_id}"><ds:Transforms><ds:Transform Algorithm="{SIGNATURE}enveloped-signature"/>'
        f'<ds:Transform Algorithm="{EXCLUSIVE}"/></ds:Transforms>'
        '<ds:DigestMethod Algorithm="http://www.w3.org/2001/04/xmlenc#sha256"/>'
        f"<ds:DigestValue>{digest}</ds:DigestValue></ds:Reference></ds:SignedInfo>"
    )

    value = encode_base64(b"".join(part.to_bytes(32) for part in key.sign(signed.encode())))
    return f'<ds:Signature xmlns:ds="{SIGNATURE}">{signed}<ds:SignatureValue>{value}</ds:SignatureValue></ds:Signature>'


def create_response(key: Key, issuer: str, node: dict[str, str], request_id: str, email: str, now: float) -> str:
    """The value of `SAMLResponse` that signs this person in. `node` is the `service_provider` of the API."""
    assertion_id = f"_{secrets.token_hex()}"
    start = format_time(now)
    end = format_time(now + 600)
    head = (
        f'<saml:Assertion xmlns:saml="{ASSERTION}" ID="{assertion_id}" Version="2.0" IssueInstant="{start}">'
        f"<saml:Issuer>{issuer}</saml:Issuer>"
    )
    rest = (
        f"<saml:Subject><saml:NameID>subject-of-{email}</saml:NameID>"
        '<saml:SubjectConfirmation Method="urn:oasis:names:tc:SAML:2.0:cm:bearer"><saml:SubjectConfirmationData '
        f'InResponseTo="{request_id}" NotOnOrAfter="{end}" Recipient="{node["acs_url"]}"/></saml:SubjectConfirmation>'
        f'</saml:Subject><saml:Conditions NotBefore="{start}" NotOnOrAfter="{end}"><saml:AudienceRestriction>'
        f"<saml:Audience>{node['entity_id']}</saml:Audience></saml:AudienceRestriction></saml:Conditions>"
        f'<saml:AuthnStatement AuthnInstant="{start}"><saml:AuthnContext><saml:AuthnContextClassRef>'
        "https://refeds.org/profile/mfa</saml:AuthnContextClassRef></saml:AuthnContext></saml:AuthnStatement>"
        f'<saml:AttributeStatement><saml:Attribute Name="contact"><saml:AttributeValue>{email}</saml:AttributeValue>'
        "</saml:Attribute></saml:AttributeStatement></saml:Assertion>"
    )

    response = (
        f'<samlp:Response xmlns:samlp="{PROTOCOL}" ID="_response" Version="2.0" IssueInstant="{start}" '
        f'Destination="{node["acs_url"]}" InResponseTo="{request_id}"><samlp:Status>'
        '<samlp:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></samlp:Status>'
        f"{head}{sign_element(key, head + rest, assertion_id)}{rest}</samlp:Response>"
    )
    return encode_base64(response.encode())
