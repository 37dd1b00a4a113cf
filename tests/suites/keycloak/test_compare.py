"""The comparison notices a planted difference, and accepts only a line that names it."""

import unittest

from compare import compare
from observer import Case
from recording import OBSERVED, RECORDED, apply_patch, read_observations

KEYCLOAK = read_observations(RECORDED / OBSERVED)


def passes(user, patch, login="", code="", detail=""):
    case = Case("limited", "code", "openid", user)
    report = [{"login": login, "code": code, "detail": detail}]
    return compare({case: KEYCLOAK[case]}, {case: apply_patch(KEYCLOAK[case], patch)}, report)


class Comparison(unittest.TestCase):
    def test_keycloak_equals_itself(self):
        self.assertTrue(compare(KEYCLOAK, KEYCLOAK, []))

    def test_a_claim_needs_its_name_and_its_client(self):
        for value in (None, 1, "true", [True]):
            patch = {"userinfo": {"email_verified": value}}
            self.assertTrue(passes("mara", patch, "limited", "mapper_left_out", "`email_verified`"))
            self.assertFalse(passes("mara", patch, "limited", "mapper_left_out", "`email`"))
            self.assertFalse(passes("mara", patch, "shop", "mapper_left_out", "`email_verified`"))

    def test_a_line_about_the_realm_must_name_the_item(self):
        patch = {"access": {"aud": ["orders-api", "shop"]}}
        self.assertTrue(passes("mara", patch, "demo", "setting_left_out", "`shop`"))
        self.assertFalse(passes("mara", patch, "demo", "setting_left_out", "`aud` lacks `account`"))

    def test_a_lost_factor_is_a_lost_protection(self):
        patch = {"factors": ["password"]}
        self.assertTrue(passes("lena", patch, "demo", "protection_lost", "OTP"))
        self.assertFalse(passes("lena", patch, "demo", "protection_changed", "OTP"))
        self.assertFalse(passes("lena", patch, "demo", "protection_lost", "idle timeout"))

    def test_no_line_about_the_realm_admits_a_disabled_user(self):
        self.assertFalse(passes("dora", {"outcome": "admitted"}, "demo", "protection_lost", "flow"))
