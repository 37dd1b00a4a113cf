"""pysaml2 as the service provider. xmllint and xmlsec1 also judge each response."""

import base64
import logging
import unittest
from typing import Any

import tools
from browser import Browser, Page, Request
from clients.cluster import Cluster
from company import GROUP, Company
from saml2 import BINDING_HTTP_POST as POST
from saml2 import BINDING_HTTP_REDIRECT as REDIRECT
from saml2.client import Saml2Client
from saml2.config import SPConfig
from saml2.metadata import entity_descriptor
from saml2.response import (
    StatusInvalidNameidPolicy,
    StatusNoAuthnContext,
    StatusNoPassive,
    StatusPartialLogout,
)
from saml2.saml import NAMEID_FORMAT_EMAILADDRESS, AuthnContextClassRef
from saml2.samlp import RequestedAuthnContext
from saml2.sigver import SignatureError, verify_redirect_signature
from saml2.xmldsig import DIGEST_SHA256, SIG_RSA_SHA1, SIG_RSA_SHA256

RELAY_STATE = '{"to": "/a?b=1&c=%2F ü"}'
company: Company


def setUpModule():
    global company
    # pysaml2 logs each error that it also raises.
    logging.disable()
    company = Company(unittest.enterModuleContext(Cluster()))


class Application:
    """Runs in this process: its URLs are never opened."""

    def __init__(self, name, logout_binding=REDIRECT, **settings):
        self.name, self.url, self.logout_binding = name, f"https://{name}.example", logout_binding
        self.key = tools.Key.generate(company.cluster.folder / name)
        self.signs = settings.get("sign", "both")
        self.idp = company.add_application(name, **settings)
        self.import_metadata()
        company.configure(name, metadata=str(entity_descriptor(self.client.config)))
        self.requests = {}
        self.received: Any = None
        self.session: Any = None
        self.confirms_logout = True

    def import_metadata(self):
        files = {"key_file": str(self.key.pem), "cert_file": str(self.key.certificate)}
        endpoints = {
            "assertion_consumer_service": [(f"{self.url}/acs", POST), (f"{self.url}/second", POST)],
            "single_logout_service": [(f"{self.url}/logout", self.logout_binding)],
        }
        self.metadata = company.download(f"{self.idp}/metadata")
        service = {
            "endpoints": endpoints,
            "authn_requests_signed": True,
            "want_response_signed": self.signs != "assertion",
            "want_assertions_signed": self.signs != "response",
            "allow_unsolicited": self.name == "tile",
            "signing_algorithm": SIG_RSA_SHA256,
            "digest_algorithm": DIGEST_SHA256,
        }
        config = {"entityid": self.url, "service": {"sp": service}, "metadata": {"inline": [self.metadata]}, **files}
        self.client = Saml2Client(SPConfig().load({**config, "encryption_keypairs": [files], "allow_unknown_attributes": True}))

    def open(self, browser, request):
        browser.applications[self.url] = self.handle
        self.received = None
        return browser.visit(request)

    def request(self, binding=REDIRECT, **options):
        identifier, http = self.client.prepare_for_authenticate(relay_state=RELAY_STATE, binding=binding, **options)
        self.requests[identifier] = "/"
        return as_request(http)

    def sign_in(self, browser, **options):
        page = self.open(browser, self.request(**options))
        assert self.received, str(page)
        return self.read_response()

    def read_response(self):
        self.session = self.client.parse_authn_request_response(self.received.form["SAMLResponse"], POST, self.requests)
        return self.session

    def sign_out(self, browser, binding=REDIRECT):
        indexes = [self.session.session_info()["session_index"]]
        destination = f"{self.idp}/logout"
        _, message = self.client.create_logout_request(
            destination, self.idp, name_id=self.session.name_id, session_indexes=indexes, sign=binding == POST
        )
        http = self.client.apply_binding(binding, str(message), destination, RELAY_STATE, sign=binding == REDIRECT)
        page = self.open(browser, as_request(http))
        assert self.received and self.received.parameters["RelayState"] == RELAY_STATE, str(page)
        return self.client.parse_logout_request_response(self.received.parameters["SAMLResponse"], self.logout_binding)

    def handle(self, request):
        self.received, parameters = request, request.parameters
        if request.form is None:
            certificate = self.client.metadata.certs(self.idp, "idpsso")[0]
            assert verify_redirect_signature(parameters, self.client.sec.sec_backend, certificate)
        if "SAMLRequest" not in parameters or not self.confirms_logout:
            return Page(request.url, 200, "")
        asked = self.client.parse_logout_request(parameters["SAMLRequest"], self.logout_binding).message
        assert asked.name_id.text == self.session.name_id.text
        assert asked.session_index[0].text == self.session.session_info()["session_index"]
        self.session = None
        binding = self.logout_binding
        message = self.client.create_logout_response(asked, [binding], sign=binding == POST)
        return as_request(self.client.apply_binding(binding, str(message), f"{self.idp}/logout", response=True, sign=binding == REDIRECT))

    def judge(self):
        """The last response and the metadata are valid by the schemas, and xmlsec1 verifies the outer signature."""
        response, metadata, certificate = (company.cluster.folder / name for name in ("response.xml", "metadata.xml", "idp.crt"))
        response.write_bytes(base64.b64decode(self.received.form["SAMLResponse"]))
        metadata.write_text(self.metadata)
        certificate.write_text(company.api("GET", f"/clients/{self.name}/saml/keys")["items"][0]["certificate"])
        tools.validate("protocol", [response])
        tools.validate("metadata", [metadata])
        tools.verify(certificate, [response])
        return response.read_text()


def as_request(http):
    location = dict(http["headers"]).get("Location")
    return Request(location) if location else Page("", 200, http["data"]).forms[0]


class Pysaml2(unittest.TestCase):
    def setUp(self):
        self.browser = Browser(company.cluster, "grace")

    def test_signed_requests_in_both_bindings(self):
        application = Application("wiki")
        for binding in (REDIRECT, POST):
            response = application.sign_in(self.browser, binding=binding)
            self.assertEqual(response.name_id.text, company.grace)
            self.assertEqual((response.ava["email"], response.ava["groups"]), (["grace@example.com"], [GROUP]))
            self.assertEqual(application.received.form["RelayState"], RELAY_STATE)
        application.judge()
        application.sign_in(self.browser, assertion_consumer_service_index="2")
        self.assertEqual((application.received.url, self.browser.sign_ins), (f"{application.url}/second", 1))
        application.sign_in(self.browser, force_authn="true")
        self.assertEqual(self.browser.sign_ins, 2)

        for options, words in [
            ({"sign": False}, "not signed"),
            ({"sigalg": SIG_RSA_SHA1}, "rsa-sha1"),
            ({"assertion_consumer_service_url": "https://wiki.example/other"}, "https://wiki.example/other"),
        ]:
            page = application.open(self.browser, application.request(**options))
            self.assertEqual((page.status, words in page.text, application.received), (400, True, None), page)

    def test_failures_are_reported_by_status(self):
        application = Application("status")
        with self.assertRaises(StatusNoPassive):
            application.sign_in(self.browser, is_passive="true")
        application.judge()
        with self.assertRaises(StatusInvalidNameidPolicy):
            application.sign_in(self.browser, nameid_format=NAMEID_FORMAT_EMAILADDRESS)
        with self.assertRaises(StatusNoAuthnContext):
            application.sign_in(self.browser, requested_authn_context=RequestedAuthnContext([AuthnContextClassRef(text="urn:other")]))
        page = application.open(Browser(company.cluster, "tim"), application.request())
        self.assertEqual((page.status, application.received), (403, None), page)

    def test_each_way_to_sign_and_encrypt(self):
        application = Application("vault", name_id="email")
        for sign in ("both", "assertion", "response"):
            application.signs = sign
            application.import_metadata()
            for encrypt in (False, True):
                with self.subTest(sign=sign, encrypt=encrypt):
                    company.configure("vault", sign=sign, encrypt=encrypt)
                    self.assertEqual(application.sign_in(self.browser).name_id.text, "grace@example.com")
                    if (sign, encrypt) != ("assertion", True):
                        self.assertEqual("grace@" in application.judge(), not encrypt)

    def test_a_sign_in_may_start_at_the_identity_provider(self):
        application = Application("tile", idp_initiated=True, relay_state=RELAY_STATE)
        application.open(self.browser, f"{application.idp}/start")
        self.assertEqual(application.read_response().name_id.text, company.grace)
        self.assertEqual(application.received.form["RelayState"], RELAY_STATE)

    def test_a_key_is_rotated_without_an_outage(self):
        application = Application("rotating")
        keys = "/clients/rotating/saml/keys"
        old, stale = company.api("GET", keys)["items"][0]["id"], application.client
        new = company.api("POST", keys)["id"]
        application.sign_in(self.browser)
        application.import_metadata()
        company.api("POST", f"{keys}/{new}/activate")
        application.sign_in(self.browser)
        company.api("DELETE", f"{keys}/{old}")
        application.import_metadata()
        self.assertEqual(len(application.client.metadata.certs(application.idp, "idpsso")), 1)
        application.sign_in(self.browser)
        application.client = stale
        with self.assertRaises(SignatureError):
            application.sign_in(self.browser)

    def test_a_logout_reaches_the_other_application(self):
        first, second = Application("first"), Application("second", logout_binding=POST, name_id="transient")
        for asking, other in [(first, second), (second, first)]:
            asking.sign_in(self.browser)
            other.sign_in(self.browser)
            self.assertTrue(asking.sign_out(self.browser, asking.logout_binding).status_ok())
            self.assertIsNone(other.session)
        self.assertEqual(self.browser.sign_ins, 2)

        second.confirms_logout = False
        first.sign_in(self.browser)
        second.sign_in(self.browser)
        try:
            detail = first.sign_out(self.browser).response.status.status_code.status_code.value
        except StatusPartialLogout:
            detail = ":PartialLogout"
        self.assertTrue(detail.endswith(":PartialLogout"))
        with self.assertRaises(StatusNoPassive):
            second.sign_in(self.browser, is_passive="true")
