//! Creates the MIME message of an email. Each attempt gives the same bytes, so that an SMTP server can recognize a repeated
//! email.

use std::time::{Duration, UNIX_EPOCH};

use askama::Template;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use lettre::Message;
use lettre::address::Envelope;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Attachment, Mailbox, MultiPart, SinglePart};

use super::recipient;
use super::render::RenderedMail;
use super::safe_text::subject_header;
use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::mail::outbox::Mail;

/// The sender of emails, from the settings of the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sender {
    pub(super) from: Mailbox,
    pub(super) reply_to: Option<Mailbox>,
}

#[derive(Template)]
#[template(path = "mail.txt", config = "app/mail/templates/askama.toml")]
struct Plain<'l> {
    rendered: &'l RenderedMail,
}

#[derive(Template)]
#[template(path = "mail.html", config = "app/mail/templates/askama.toml")]
struct Page<'l> {
    rendered: &'l RenderedMail,
    logo_url: &'l str,
}

impl App {
    /// The message of a mail.
    ///
    /// # Errors
    /// [`Failure::Rejected`] for a mail that has expired, or that cannot be sent.
    pub(super) fn message(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        sender: &Sender,
    ) -> Result<Message, Failure> {
        let rendered = self.rendered(rows, account, mail)?;
        // The ids of mails show how many commands the cluster has executed, which is confidential.
        let id = self.sealing_key()?.fingerprint(account.as_str(), &format!("mail {}", mail.id));
        rendered.message(&format!("{:032x}", u128::from_be_bytes(id)), &self.dated(rows, mail), sender)
    }
}

impl RenderedMail {
    /// The email as plain text, and as an HTML file that contains its logo.
    pub(super) fn preview(&self) -> Result<(String, String), Failure> {
        let logo = self.look.logo.as_ref();
        let url =
            logo.map(|logo| format!("data:{};base64,{}", logo.content_type, STANDARD.encode(&logo.bytes)));
        self.bodies(&url.unwrap_or_default())
    }

    fn bodies(&self, logo_url: &str) -> Result<(String, String), Failure> {
        let unwritten = |_| Failure::Internal("the layout of an email failed");
        let text = Plain { rendered: self }.render().map_err(unwritten)?;
        Ok((text, Page { rendered: self, logo_url }.render().map_err(unwritten)?))
    }

    fn message(&self, id: &str, mail: &Mail, sender: &Sender) -> Result<Message, Failure> {
        let (text, page) = self.bodies(&format!("cid:{LOGO_ID}"))?;
        let to = recipient::address(&mail.to)?;
        let sent_at = UNIX_EPOCH + Duration::from_millis(mail.created_at.0.min(LAST_DATE_MS));
        let header = HeaderName::new_from_ascii_str("Auto-Submitted");
        let unaddressed = |_| Failure::Internal("an email has no sender or no recipient");
        let envelope =
            Envelope::new(Some(sender.from.email.clone()), vec![to.clone()]).map_err(unaddressed)?;
        let mut message = Message::builder()
            .envelope(envelope)
            .message_id(Some(format!("<{id}@{}>", sender.from.email.domain())))
            .date(sent_at)
            .from(sender.from.clone())
            .to(Mailbox::new(None, to))
            .raw_header(subject_header(&self.subject))
            .raw_header(HeaderValue::new(header, "auto-generated".to_owned()));
        if let Some(reply_to) = &sender.reply_to {
            message = message.reply_to(reply_to.clone());
        }
        let parts = MultiPart::alternative().boundary(id).singlepart(SinglePart::plain(text));
        let logo = self.look.logo.as_ref();
        let parts = match logo.zip(logo.and_then(|logo| ContentType::parse(logo.content_type).ok())) {
            Some((logo, kind)) => {
                let image = Attachment::new_inline(LOGO_ID.to_owned()).body(logo.bytes.clone(), kind);
                let related = MultiPart::related().boundary(format!("related-{id}"));
                parts.multipart(related.singlepart(SinglePart::html(page)).singlepart(image))
            }
            None => parts.singlepart(SinglePart::html(page)),
        };
        message.multipart(parts).map_err(unaddressed)
    }
}

/// The `Content-ID` of the attached logo.
const LOGO_ID: &str = "logo@conclave";
/// 9999-12-31. Later dates cannot be written.
const LAST_DATE_MS: u64 = 253_402_214_400_000;

#[cfg(test)]
mod tests {
    use super::super::look::{Image, Look};
    use super::super::render::{Button, Code};
    use super::*;
    use crate::domain::mail::ItemId;
    use crate::domain::mail::outbox::{Content, MailState};
    use crate::domain::{Email, Timestamp};
    use crate::secret::Secret;

    const CREATED_AT: Timestamp = Timestamp(1_795_617_180_000);

    fn mail(to: &str) -> Mail {
        Mail {
            id: ItemId { revision: 7, number: 0 },
            user: None,
            to: Email::parse(to).unwrap(),
            language: None,
            content: Content::Test,
            created_at: CREATED_AT,
            expires_at: Timestamp(u64::MAX),
            attempts: 0,
            state: MailState::Queued { next: CREATED_AT },
            answer: None,
        }
    }

    fn rendered(site: &str) -> RenderedMail {
        RenderedMail {
            texts: super::super::texts::choose(&[]),
            look: Look::of(None),
            site: site.to_owned(),
            subject: format!("Hello from {site}"),
            before: vec![format!("{site} is here.")],
            button: Some(Button {
                label: "Open",
                address: Secret::new("https://id.example.com/oidc/1/link?t=abc".to_owned()),
                until: "This works once.".to_owned(),
            }),
            code: Some(Code { hint: "Or type:".to_owned(), digits: Secret::new("012345".to_owned()) }),
            after: vec!["That is all.".to_owned()],
            footer: vec!["Sent automatically.".to_owned()],
        }
    }

    fn sender() -> Sender {
        Sender { from: "Example <login@example.com>".parse().unwrap(), reply_to: None }
    }

    #[test]
    fn the_text_has_all_that_the_page_has() {
        let expected = "\
Hello from Acme

Acme is here.

Open:
https://id.example.com/oidc/1/link?t=abc

This works once.

Or type:
012345

That is all.

Sent automatically.";
        assert_eq!(Plain { rendered: &rendered("Acme") }.render().unwrap(), expected);
        let page = rendered("Acme").preview().unwrap().1;
        for text in expected.lines().map(|line| line.trim_end_matches(':')) {
            assert!(page.contains(text), "{text}");
        }
        // The page loads nothing that would reveal when the mail is read.
        assert!(!page.contains("<img") && !page.contains("url("), "{page}");
    }

    #[test]
    fn names_are_text_in_pages_and_headers() {
        let rendered = rendered("<b>A</b>\" & Söhne");
        let page = rendered.preview().unwrap().1;
        assert!(!page.contains("<b>") && page.contains("Söhne"), "{page}");
        let message = rendered.message("id", &mail("ann@example.com"), &sender()).unwrap();
        assert!(String::from_utf8(message.formatted()).unwrap().is_ascii());
        assert_eq!(message.headers().get_raw("Subject"), Some("Hello from <b>A</b>\" & Söhne"));
        assert!(rendered.message("id", &mail("a<b@example.com"), &sender()).is_err());
    }

    #[test]
    fn each_attempt_is_the_same_message() {
        let message = || rendered("Acme").message("0a1b", &mail("ann@example.com"), &sender()).unwrap();
        let text = String::from_utf8(message().formatted()).unwrap();
        assert_eq!(message().formatted(), text.as_bytes());
        for line in [
            "Message-ID: <0a1b@example.com>",
            "Date: Wed, 25 Nov 2026 14:33:00 +0000",
            "From: Example <login@example.com>",
            "To: ann@example.com",
            "Auto-Submitted: auto-generated",
        ] {
            assert!(text.lines().any(|other| other == line), "{line} in {text}");
        }
    }

    #[test]
    fn a_logo_is_attached() {
        let mut rendered = rendered("Acme");
        rendered.look.logo =
            Some(Image { content_type: "image/png", bytes: b"\x89PNG".to_vec(), width: 40, height: 40 });
        let message = rendered.message("id", &mail("ann@example.com"), &sender()).unwrap();
        let text = String::from_utf8(message.formatted()).unwrap().replace("=\r\n", "");
        for part in ["multipart/related", "Content-ID: <logo@conclave>", "\"cid:logo@conclave\""] {
            assert!(text.contains(part), "{part} in {text}");
        }
        assert!(rendered.preview().unwrap().1.contains("data:image/png;base64,iVBORw=="));
    }
}
