"""The comparison must accept values that vary, and reject a wrong page."""

import unittest

from compare import Comparison, shorten_issuer

MATCHING = [
    ("json", '{"id": "0b9f1c52-7d3e-4a86-9c41-5e2f8a7d6b10"}', '{"id": "11111111-2222-3333-4444-555555555555", "more": 1}'),
    ("json", '{"issuer": "https://id.example.com/oidc/482916305774"}', '{"issuer": "http://localhost:8080/oidc/100000000001"}'),
    ("json", '{"token": "eyJhbGciOi…", "revision": 4}', '{"token": "eyJa.b.c", "revision": 9}'),
    ("json", '{"secret": "ccs_Zk3v…"}', '{"secret": "ccs_aaaaaaaaaaaaaaaaaaaa"}'),
    ("json", '{"at": "2026-03-02T09:14:07Z"} true', '{"at": "2027-01-01T00:00:00.5Z"}true'),
    ("text", "NODE  ROLE\n...\nrevision 4, 12 ms", "NODE ROLE\n1 leader\n\nrevision 71, 3 ms\n"),
]
DIFFERENT = [
    ("json", '{"name": "maya"}', '{"username": "maya"}'),
    ("json", '{"name": "maya"}', '{"name": "mia"}'),
    ("json", '{"expires_in": 900}', '{"expires_in": 3600}'),
    ("json", '{"active": true}', '{"active": 1}'),
    ("json", '{"roles": ["a"]}', '{"roles": ["a", "b"]}'),
    ("json", '{"secret": "ccs_Zk3v…"}', '{"secret": "whsec_aaaaaaaaaaaaaaaaaaaa"}'),
    ("json", '{"id": "0b9f1c52-7d3e-4a86-9c41-5e2f8a7d6b10"}', '{"id": "maya"}'),
    ("json", '{"code": "mail_not_configured_at_all"}', '{"code": "mail_not_configured_anywhere"}'),
    ("json", "{}", "curl: (7) Failed to connect"),
    ("json", '{"issuer": "https://id.example.com"}', '{"issuer": "http://localhost:8080/oidc/100000000001"}'),
    ("json", '{"issuer": "https://id.example.com/oidc/482916305774"}', '{"issuer": "http://localhost:8080"}'),
    ("text", "3 voters", "2 voters"),
    ("text", "one", "one\ntwo"),
]


class ComparisonTest(unittest.TestCase):
    def test_varying_values_match(self) -> None:
        for case in MATCHING:
            with self.subTest(case):
                self.assertIsNone(Comparison().difference(*case))

    def test_wrong_pages_differ(self) -> None:
        for case in DIFFERENT:
            with self.subTest(case):
                self.assertIsNotNone(Comparison().difference(*case))

    def test_only_the_issuer_and_the_device_page_lose_their_path(self) -> None:
        url = "http://localhost:8080"
        issuer = f"{url}/oidc/100000000001"

        self.assertEqual(shorten_issuer(f'"{issuer}" {issuer}/device', "100000000001"), f'"{url}" {url}/device')
        for other in (f"{issuer}/token", f"{issuer}/device-authorization", f"{url}/oidc/100000000002"):
            with self.subTest(other):
                self.assertEqual(shorten_issuer(other, "100000000001"), other)


if __name__ == "__main__":
    unittest.main()
