"""The story of Acme and Globex. After the developer has set up the product, the customers do everything themselves."""

from dataclasses import dataclass

import requests
from clients import mails
from clients.cluster import Cluster, expect
from customer import Customer
from first_day import open_chromium
from playwright.sync_api import Browser
from rig import Rig, expect_status
from servers import (
    OIDC_SECRET,
    find_free_port,
    serve_dns,
    start_oidc_provider,
    start_product,
    start_saml_provider,
)

ROLES = {"editor": "Creates and changes projects", "viewer": "Reads projects"}


@dataclass
class Story:
    rig: Rig
    browser: Browser
    mailbox: mails.Mailbox
    dns_port: int

    def meet(self, email: str) -> Customer:
        return Customer(self.rig, self.browser, email)

    def sign_up(self, email: str, name: str, organization: str) -> Customer:
        founder = self.meet(email)
        founder.open_product("Sign up")
        founder.fill(email=email)
        founder.press("Send link")
        founder.open_link(self.mailbox)
        founder.register(name)

        founder.sees("Create your organization")
        founder.fill(name=organization)
        founder.page.press("[name=name]", "Enter")
        founder.is_in(organization.lower(), [])
        return founder

    def invite(self, administrator: Customer, email: str, role: str) -> None:
        administrator.open_settings("Members")
        administrator.follow("Invite people")
        administrator.fill(emails=email)
        administrator.page.get_by_label(role).check()
        administrator.review("invite")
        administrator.press("Send invitations")
        administrator.sees("The invitation was sent.")

    def invite_stranger(self, administrator: Customer, email: str, name: str, role: str) -> Customer:
        self.invite(administrator, email, role)
        administrator.review("members-invited")

        guest = self.meet(email)
        guest.open_link(self.mailbox)
        guest.register(name)
        guest.follow("Back to Fernway")
        guest.press("Sign in")
        return guest

    def verify_domain(self, administrator: Customer, domain: str) -> None:
        administrator.open_settings("Domains")
        administrator.review("domains-empty")
        administrator.fill(domain=domain)
        administrator.press("Add domain")
        record = {administrator.copy("Name"): administrator.copy("Value")}

        with serve_dns(self.rig, self.dns_port, {}):
            administrator.press("Verify")
            administrator.sees("The record was not found")
            administrator.review("domains-pending")
        with serve_dns(self.rig, self.dns_port, record):
            administrator.press("Verify")
            administrator.sees(f"{domain} is verified.")
        administrator.review("domains")

    def connect_oidc(self, administrator: Customer) -> None:
        administrator.open_settings("SSO")
        administrator.review("sso-empty")
        administrator.follow("Okta")
        issuer = start_oidc_provider(self.rig, administrator.copy("Redirect URI"))
        administrator.fill(issuer=issuer, client_id="product", client_secret="a wrong secret")
        administrator.review("sso-setup-oidc")
        administrator.press("Connect")

        administrator.follow("Test sign-in")
        administrator.sign_in_at_oidc_provider()
        administrator.sees("The test sign-in failed")
        administrator.review("sso-test-failed")

        administrator.follow("Edit")
        administrator.fill(client_secret=OIDC_SECRET)
        administrator.review("sso-edit")
        administrator.press("Save changes")
        administrator.map_group("engineering", "editor")
        administrator.follow("Test sign-in")
        administrator.sees("The test sign-in worked.")
        administrator.review("sso-connection")

        employee = self.meet("olga@acme.test")
        employee.start_sso()
        employee.sign_in_at_oidc_provider()
        employee.is_in("acme", ["editor"])

    def connect_saml(self, administrator: Customer) -> None:
        administrator.open_settings("SSO")
        administrator.follow("Another provider")
        administrator.follow("SAML")
        metadata_url = start_saml_provider(self.rig, administrator.copy("Entity ID"), administrator.copy("ACS URL"))
        administrator.fill(name="Globex SSO", metadata_url=metadata_url)
        administrator.review("sso-setup-saml")
        administrator.press("Connect")

        administrator.map_group("auditors", "viewer")
        administrator.follow("Test sign-in")
        administrator.sign_in_at_saml_provider()
        administrator.sees("The test sign-in worked.")

        employee = self.meet("sam@globex.test")
        employee.start_sso()
        employee.sign_in_at_saml_provider()
        employee.is_in("globex", ["viewer"])

    def provision(self, administrator: Customer) -> None:
        administrator.open_settings("SCIM")
        administrator.review("scim-empty")
        administrator.press("Set up SCIM")
        url = administrator.copy("SCIM URL")
        headers = {"Authorization": f"Bearer {administrator.copy('Key')}"}
        administrator.review("scim-key")

        def send(method: str, path: str, body: object, status: int) -> requests.Response:
            return expect_status(requests.request(method, url + path, json=body, headers=headers, timeout=60), status)

        employee = self.meet("nia@acme.test")
        user = {"userName": employee.email, "name": {"givenName": "Nia", "familyName": "Okafor"}}
        send("POST", "/Users", {"userName": "nia@globex.test"}, 400)
        user_id = send("POST", "/Users", user, 201).json()["id"]
        send("POST", "/Groups", {"displayName": "Finance", "members": [{"value": user_id}]}, 201)

        administrator.follow("Done")
        administrator.follow("Edit: Finance")
        administrator.page.get_by_label("viewer").check()
        administrator.press("Save changes")
        administrator.sees("Last error")
        administrator.review("scim")

        employee.start_sso()
        employee.sign_in_at_oidc_provider()
        employee.is_in("acme", ["editor", "viewer"])

        send("PATCH", f"/Users/{user_id}", {"Operations": [{"op": "replace", "path": "active", "value": False}]}, 200)
        administrator.open_tab("Members")
        administrator.sees("olga@acme.test")
        expect(employee.email not in administrator.page.content(), "the leaver is still a member")

    def switch(self, acme: Customer, globex: Customer) -> Customer:
        consultant = self.invite_stranger(acme, "carla@consulting.test", "Carla Rossi", "editor")
        consultant.is_in("acme", ["editor"])

        self.invite(globex, consultant.email, "viewer")
        consultant.open_link(self.mailbox)
        consultant.press("Accept the invitation")
        consultant.sees("You are now a member")

        for own, roles, other in (("globex", ["viewer"], "acme"), ("acme", ["editor"], "globex")):
            consultant.switch_to(own)
            token = consultant.is_in(own, roles)
            expect(consultant.opens(token, own) and not consultant.opens(token, other), f"the token for {own} opens {other}")

        consultant.follow("Team settings")
        consultant.sees("Globex")
        consultant.review("my-organizations")
        return consultant

    def require_sso(self, administrator: Customer) -> None:
        """She links her user first. The session that she then gets is good for Acme alone."""
        administrator.open_settings("SSO")
        administrator.review("sso")
        administrator.follow("Sign in with SSO")
        administrator.enter_password()
        administrator.follow("Sign in with SSO")
        administrator.press("Require SSO")
        administrator.sees("SSO is now required.")

        cluster = self.rig.cluster
        for path in ("/console/{}", "/me/{}/sessions", "/me/{}/organizations/globex"):
            response = administrator.page.goto(cluster.base + path.format(cluster.account))
            expect(response is not None and response.status == 403, f"a session from SSO opens {path}")
        administrator.review("confined")
        administrator.follow("Back to Acme")
        administrator.review("my-organizations-confined")

        administrator.page.goto(f"{cluster.issuer}/factors")
        administrator.press("Add an authenticator app")
        administrator.sees("Code from the email")

        administrator.page.goto(f"{cluster.base}/me/{cluster.account}/sessions")
        administrator.follow("Sign in")
        administrator.enter_password()
        administrator.follow("Organizations")
        administrator.follow("Manage")
        administrator.sees("Acme requires SSO")
        administrator.review("requires-sso")

        administrator.switch_to("acme")
        administrator.follow("Continue with Okta")
        administrator.is_in("acme", ["editor"])


def tour(administrator: Customer) -> None:
    for tab in ("Members", "Audit log", "Settings"):
        administrator.open_settings(tab)
        administrator.review(tab.lower().replace(" ", "-"))
    administrator.follow("Back to")
    administrator.is_in("acme", [])


def set_up_product(rig: Rig) -> None:
    """All that the developer does."""
    cluster = rig.cluster
    for name, description in ROLES.items():
        cluster.ask("POST", f"{rig.api}/roles", {"name": name, "description": description, "permissions": []})
    cluster.ask("PATCH", f"{rig.api}/settings", {"organization_roles": list(ROLES), "registration": {"open": True}})
    cluster.ask("PATCH", f"{rig.api}/openid", {"brand": {"name": "Fernway", "color": "#3b4fd8"}})

    client = {"name": "Fernway", "organizations": "required", "organization_sign_up": True}
    cluster.ask("PATCH", f"{rig.api}/clients/{rig.recipe}", client)
    start_product(rig)


def tell(story: Story) -> None:
    ann = story.sign_up("ann@acme.test", "Ann Lee", "Acme")
    ann.open_settings("Members")
    ann.review("members-new")
    story.invite_stranger(ann, "ben@acme.test", "Ben Novak", "viewer").is_in("acme", ["viewer"])
    story.verify_domain(ann, "acme.test")
    story.connect_oidc(ann)
    story.provision(ann)

    hank = story.sign_up("hank@globex.test", "Hank Scorpio", "Globex")
    story.verify_domain(hank, "globex.test")
    story.connect_saml(hank)

    story.switch(ann, hank)
    tour(ann)
    story.require_sso(ann)


def main() -> None:
    dns_port = find_free_port()
    with Cluster(CONCLAVE_DNS_SERVERS=f"127.0.0.1:{dns_port}") as cluster, Rig(cluster, "authjs") as rig:
        mailbox = mails.Mailbox(rig.port + 3, cluster.folder / "site.crt", cluster.folder / "site.key")
        mails.set_server(cluster, mailbox.url, mails.PASSWORD)
        set_up_product(rig)

        with open_chromium() as browser:
            tell(Story(rig, browser, mailbox, dns_port))
    print("organizations: passed")


if __name__ == "__main__":
    main()
