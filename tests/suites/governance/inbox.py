"""A real SMTP server, which keeps every email."""

import email
import email.policy
from dataclasses import dataclass

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP, Envelope, Session
from tenant import Tenant
from wire import wait_for


@dataclass(frozen=True, order=True)
class Email:
    # The local part of the envelope's address.
    recipient: str
    subject: str
    text: str


class Inbox:
    def __init__(self, port: int) -> None:
        self.url = f"smtp+plain://127.0.0.1:{port}"
        self.emails: list[Email] = []
        Controller(self, hostname="127.0.0.1", port=port, ready_timeout=30, server_hostname="localhost").start()

    async def handle_DATA(self, _server: SMTP, _session: Session, envelope: Envelope) -> str:
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        text = "\n".join(part.get_content() for part in message.walk() if part.get_content_maintype() == "text")
        self.emails += [Email(address.partition("@")[0], message["Subject"], text) for address in envelope.rcpt_tos]
        return "250 OK"

    def expect(self, root: Tenant, phrase: str, *recipients: str) -> list[Email]:
        """Since the last call, the account has sent one email with this phrase to each recipient, and no other."""

        def list_own() -> list[Email]:
            return sorted(one for one in self.emails if root.id in one.text)

        wait_for(f"emails to {recipients}", lambda: len(list_own()) >= len(recipients))
        wait_for("an empty queue", lambda: [one for one in root.list_all("mail") if one["state"] != "sent"], [])
        emails = list_own()
        self.emails.clear()

        assert [one.recipient for one in emails] == sorted(recipients), [(one.recipient, one.subject) for one in emails]
        assert all(phrase in one.subject + one.text for one in emails), emails
        return emails
