//! Creates a message from the row of a mail. Each attempt gives the same bytes, so that a mail server can recognise a repeated
//! mail.
//!
//! # Why names are not always repeated
//! Anyone can have mails sent to any address. So a mail contains a text that its requester has chosen only if the text cannot
//! look like an address to open.

use std::time::{Duration, UNIX_EPOCH};

use askama::Template;
use conclave_cluster::state::View;
use lettre::Message;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MultiPart, SinglePart};

use super::safe_text::{has_foreign_link, subject_header};
use super::texts::{self, Texts, Words, fill};
use super::{device, preview, recipient};
use crate::app::openid::IssuerUrls;
use crate::app::{App, Failure, links};
use crate::domain::factor::{self, FactorKind, Passkey};
use crate::domain::hosted::{self, WayBack};
use crate::domain::mail::invitation;
use crate::domain::mail::link::{self, Purpose};
use crate::domain::mail::outbox::{Content, Mail, Notice};
use crate::domain::mail::text::{self, MailText};
use crate::domain::openid::settings;
use crate::domain::{AccountId, Label, Rejection, user};
use crate::secret::Secret;

/// The sender of mails, from the settings of the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sender {
    pub(super) from: Mailbox,
    pub(super) reply_to: Option<Mailbox>,
}

/// A rendered mail, the input of the templates.
pub(super) struct RenderedMail {
    language: &'static str,
    /// The name of the organisation, or otherwise the host of the cluster.
    site: String,
    pub(super) subject: String,
    before: Vec<String>,
    button: Option<Button>,
    code: Option<Code>,
    after: Vec<String>,
    automatic: String,
}

struct Button {
    label: &'static str,
    address: Secret<String>,
    /// Until when the link is valid; empty for a page without an end.
    until: String,
    hint: &'static str,
}

struct Code {
    hint: String,
    digits: Secret<String>,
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

    /// The mail with its times converted from the time of the log to dates.
    fn dated(&self, rows: &View, mail: &Mail) -> Mail {
        let ahead = self.ahead(rows).in_minutes();
        let (created_at, expires_at) = (ahead.date(mail.created_at), ahead.date(mail.expires_at));
        Mail { created_at, expires_at, ..mail.clone() }
    }

    /// Renders a mail.
    pub(super) fn rendered(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
    ) -> Result<RenderedMail, Failure> {
        if let Content::Sample { kind, text } = &mail.content {
            return self.written(rows, account, &preview::example(mail, *kind)?, Some(text));
        }
        self.check_current(rows, account, mail)?;
        self.written(rows, account, mail, None)
    }

    /// Renders a mail with the text `tried`, or otherwise with the text of the account, or with the built-in one.
    fn written(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        tried: Option<&MailText>,
    ) -> Result<RenderedMail, Failure> {
        let issuer = self.openid_place(rows, account)?.ok_or(Rejection::NoMail)?;
        let settings = settings::of(rows, account)?;
        let texts = texts::choose(&[mail.language.as_ref(), settings.language.as_ref()]);
        let name = settings.brand.map(|brand| brand.name.to_string());
        let (kind, site) = (mail.content.text_kind(), site(name, &issuer.endpoints));
        let own = match tried {
            Some(text) => Some(text.clone()),
            None => text::find(rows, account, kind, texts.tag)?,
        };
        let words = texts.words(kind);
        let mail = &self.dated(rows, mail);
        let (when, (named, value)) = (texts.moment(mail.created_at), detail(texts, &mail.content));
        let to = crate::domain::readable(mail.to.as_str());
        let values: [(&str, &str); 4] = [("site", &site), ("when", &when), ("address", &to), (named, &value)];
        let mut own_links = vec![host_of(&issuer.endpoints), to.as_str()];
        if let Content::Notice(Notice::NewSignIn { address: Some(address), .. }) = &mail.content {
            own_links.push(address.as_str());
        }
        let text = own.filter(|text| !has_foreign_link(text, &values, &own_links));
        let text = text.unwrap_or_else(|| texts.text(kind));
        let (before, after) = text.paragraphs(kind).ok_or(Rejection::Damaged)?;
        let filled = |all: &[&str]| all.iter().map(|text| fill(text, &values)).collect::<Vec<_>>();
        let (mut before, mut after) = (filled(&before), filled(&after));
        let (mut button, mut code) = (None, None);
        if let Some(name) = links::name_in(mail) {
            let is_code_only = words.button.is_empty();
            if !is_code_only {
                button = Some(Button {
                    label: words.button,
                    address: self.address_of(rows, &issuer, account, name)?,
                    until: fill(texts.until, &[("until", &texts.moment(mail.expires_at))]),
                    hint: texts.no_button,
                });
            }
            if is_code_only || name.purpose == Purpose::Address {
                let minutes = (link::CODE_LIFETIME.seconds() / 60).to_string();
                let digits = name.code(self.sealing_key()?, account);
                let hint = if is_code_only { texts.sign_in_code } else { texts.code };
                code = Some(Code { hint: fill(hint, &[("minutes", &minutes)]), digits });
            }
        } else if !words.button.is_empty() {
            let way_back = mail.user.map(|user| hosted::of_user(rows, account, user)).transpose()?.flatten();
            button = Some(own_page(&issuer, mail, way_back.as_ref(), words, texts));
        }
        if mail.content.purpose() == Some(Purpose::NewPassword) {
            after.extend(self.factors_of(rows, account, mail, texts, &site)?);
        }
        if let Content::AddressChanged { now: Some(now) } = &mail.content {
            before.push(fill(texts.new_address, &[("now", now.as_str())]));
        }
        let subject = fill(&text.subject, &values);
        let automatic = fill(texts.automatic, &values);
        Ok(RenderedMail { language: texts.tag, site, subject, before, button, code, after, automatic })
    }

    /// Refuses a mail whose link has expired.
    fn check_current(&self, rows: &View, account: AccountId, mail: &Mail) -> Result<(), Failure> {
        let now = self.now(rows);
        let is_over = match (mail.content.purpose(), mail.user) {
            (Some(purpose), Some(user)) => {
                link::find_valid(rows, account, user, purpose, mail.id, now)?.is_none()
            }
            (Some(_), None) => invitation::find(rows, account, mail.id, now)?.is_none(),
            (None, _) => false,
        };
        if is_over { Err(Rejection::LinkExpired.into()) } else { Ok(()) }
    }

    /// Names the factors that the user needs beside the new password, and the factors that are still valid.
    fn factors_of(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        texts: &Texts,
        site: &str,
    ) -> Result<Vec<String>, Failure> {
        let Some(id) = mail.user else { return Ok(Vec::new()) };
        let Some(user) = user::find(rows, account, id)? else { return Ok(Vec::new()) };
        let (mut kinds, mut names) = (Vec::new(), Vec::new());
        for factor in factor::usable(rows, account, id)? {
            let kind = match factor.kind {
                FactorKind::Totp(_) => texts.authenticator,
                FactorKind::Passkey(Passkey { is_security_key: true, .. }) => texts.security_key,
                FactorKind::Passkey(_) => texts.passkey,
                FactorKind::RecoveryCodes(_) => texts.recovery_code,
            };
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
            if !factor.label.as_str().is_empty() {
                names.push(quoted(texts, &factor.label).unwrap_or_else(|| texts.unnamed.to_owned()));
            }
        }
        let mut sentences = Vec::new();
        if !kinds.is_empty() && factor::is_required(rows, account, &user.value, self.now(rows))? {
            let factors = kinds.join(texts.or);
            sentences.push(fill(texts.factors, &[("factors", &factors), ("site", site)]));
        }
        if !names.is_empty() {
            sentences.push(fill(texts.still_good, &[("names", &names.join(", "))]));
        }
        Ok(sentences)
    }
}

impl RenderedMail {
    /// The mail as plain text, and as HTML.
    pub(super) fn bodies(&self) -> Result<(String, String), Failure> {
        let unwritten = |_| Failure::Internal("a template of a mail failed");
        let text = Plain { rendered: self }.render().map_err(unwritten)?;
        Ok((text, Page { rendered: self }.render().map_err(unwritten)?))
    }

    fn message(&self, id: &str, mail: &Mail, sender: &Sender) -> Result<Message, Failure> {
        let (text, page) = self.bodies()?;
        let to = recipient::address(&mail.to)?;
        let sent_at = UNIX_EPOCH + Duration::from_millis(mail.created_at.0.min(LAST_DATE_MS));
        let header = HeaderName::new_from_ascii_str("Auto-Submitted");
        let mut message = Message::builder()
            .message_id(Some(format!("<{id}@{}>", sender.from.email.domain())))
            .date(sent_at)
            .from(sender.from.clone())
            .to(Mailbox::new(None, to))
            .raw_header(subject_header(&self.subject))
            .raw_header(HeaderValue::new(header, "auto-generated".to_owned()));
        if let Some(reply_to) = &sender.reply_to {
            message = message.reply_to(reply_to.clone());
        }
        let parts = MultiPart::alternative().boundary(id);
        let parts = parts.singlepart(SinglePart::plain(text)).singlepart(SinglePart::html(page));
        message.multipart(parts).map_err(|_| Failure::Internal("a mail has no sender or no recipient"))
    }
}

/// 9999-12-31. Later dates cannot be written.
const LAST_DATE_MS: u64 = 253_402_214_400_000;

/// The button of a notice. It leads to a page that requires a sign-in.
fn own_page(
    issuer: &IssuerUrls,
    mail: &Mail,
    way_back: Option<&WayBack>,
    words: &Words,
    texts: &Texts,
) -> Button {
    let address = if mail.content == Content::Notice(Notice::WebhookFails) {
        format!("{}/webhooks", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if mail.content == Content::Notice(Notice::ApprovalRequested) {
        format!("{}/users?state=waiting", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if mail.content == Content::Notice(Notice::ApprovalGranted) && way_back.is_some() {
        let language = mail.language.as_ref().map_or("", Label::as_str);
        format!("{}/sign-in?ui_locales={language}{}", issuer.endpoints, crate::app::hosted::query(way_back))
    } else if mail.content == Content::Notice(Notice::ApprovalGranted) {
        issuer.endpoints.replacen("/oidc/", "/me/", 1)
    } else if mail.content == Content::Notice(Notice::FactorsReset) {
        format!("{}/factors", issuer.endpoints)
    } else {
        format!("{}/password", issuer.endpoints)
    };
    Button { label: words.button, address: Secret::new(address), until: String::new(), hint: texts.no_button }
}

/// The placeholder and the value of the detail in a notice.
fn detail(texts: &Texts, content: &Content) -> (&'static str, String) {
    match content {
        Content::Notice(Notice::FactorAdded(name) | Notice::FactorRemoved(name)) => {
            ("factor", quoted(texts, name).unwrap_or_else(|| texts.some_factor.to_owned()))
        }
        Content::Notice(Notice::RecoveryCodeUsed { left }) => ("left", left.to_string()),
        Content::Notice(Notice::NewSignIn { agent, address }) => {
            let device = agent.as_ref().map(|agent| device::name(agent.as_str()));
            let parts = device.into_iter().chain(address.as_ref().map(Label::to_string));
            ("place", parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", "))
        }
        Content::Notice(
            Notice::PasswordChanged
            | Notice::FactorsReset
            | Notice::NewRecoveryCodes
            | Notice::CodesLocked
            | Notice::SignInLocked
            | Notice::WebhookFails
            | Notice::ApprovalRequested
            | Notice::ApprovalPending
            | Notice::ApprovalGranted
            | Notice::ApprovalDenied
            | Notice::UnconfirmedAddressChanged,
        )
        | Content::NewPassword
        | Content::AddressRestored
        | Content::ConfirmAddress
        | Content::Invitation
        | Content::Registration
        | Content::SignIn
        | Content::StepUpCode
        | Content::PasswordDemanded
        | Content::AddressChanged { .. }
        | Content::AddressReplaced
        | Content::Test
        | Content::Sample { .. } => ("", String::new()),
    }
}

/// The name of a factor in quotation marks, unless it is empty or contains an address.
fn quoted(texts: &Texts, name: &Label) -> Option<String> {
    let is_shown = !name.as_str().is_empty() && text::address_in(name.as_str()).is_none();
    is_shown.then(|| fill(texts.quoted, &[("name", name.as_str())]))
}

/// The name of the organisation, unless it contains an address. Otherwise the host of the cluster.
fn site(name: Option<String>, endpoints: &str) -> String {
    name.filter(|name| text::address_in(name).is_none()).unwrap_or_else(|| host_of(endpoints).to_owned())
}

/// `id.example.com` in `https://id.example.com/oidc/123456789012`
pub(super) fn host_of(address: &str) -> &str {
    let host = address.split_once("://").map_or(address, |(_, rest)| rest);
    host.split('/').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::mail::ItemId;
    use crate::domain::mail::outbox::MailState;
    use crate::domain::{Email, Timestamp};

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
            language: "en",
            site: site.to_owned(),
            subject: format!("Hello from {site}"),
            before: vec![format!("{site} is here.")],
            button: Some(Button {
                label: "Open",
                address: Secret::new("https://id.example.com/oidc/1/link?t=abc".to_owned()),
                until: "This works once.".to_owned(),
                hint: "Or open this address:",
            }),
            code: Some(Code { hint: "Or type:".to_owned(), digits: Secret::new("012345".to_owned()) }),
            after: vec!["That is all.".to_owned()],
            automatic: "Sent automatically.".to_owned(),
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
        let page = Page { rendered: &rendered("Acme") }.render().unwrap();
        for text in expected.lines().map(|line| line.trim_end_matches(':')) {
            assert!(page.contains(text), "{text}");
        }
        // The page loads nothing that would reveal when the mail is read.
        assert!(!page.contains("<img") && !page.contains("url("), "{page}");
    }

    #[test]
    fn names_are_text_in_pages_and_headers() {
        let rendered = rendered("<b>A</b>\" & Söhne");
        let page = Page { rendered: &rendered }.render().unwrap();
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
    fn an_organisation_leads_nobody_elsewhere_by_its_name() {
        let shown = |name: Option<&str>| site(name.map(str::to_owned), "https://id.example.com/oidc/1");
        assert_eq!(shown(Some("Acme Inc.")), "Acme Inc.");
        for name in [None, Some("Acme: open evil.example now")] {
            assert_eq!(shown(name), "id.example.com", "{name:?}");
        }
    }
}
