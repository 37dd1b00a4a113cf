//! Mails: their delivery status, their texts, and the server that sends them.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Changed, Client, Pages, Read, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The mails to the users of an account.
#[derive(Clone, Debug)]
pub struct Mails(pub(super) Account);

/// A mail as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Mail {
    /// The id, for [`Mails::retry`].
    pub id: String,
    /// The kind of the mail: `new_password`, `test` and others.
    pub kind: String,
    /// The first characters and the host of the address.
    pub to: String,
    /// The delivery status.
    pub state: MailState,
    /// The number of attempts to send it.
    pub attempts: u32,
    /// The last answer of the mail server, or why there was none.
    pub answer: Option<String>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it expires, if it was not sent until then.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// When the next attempt follows, if the mail waits.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub next_at: Option<SystemTime>,
    /// When it was sent or given up.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub ended_at: Option<SystemTime>,
}

/// The delivery status of a mail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailState {
    /// It waits to be sent.
    Queued,
    /// The mail server has accepted it.
    Sent,
    /// The mail server has refused it.
    Failed,
    /// No mail server accepted it in time.
    Expired,
    /// It was not sent: an administrator got its link.
    Shown,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// The text of a kind of mails.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MailText {
    /// The subject.
    pub subject: String,
    /// The text; each line is a paragraph.
    pub text: String,
    /// Whether it is the built-in text, which the account has not changed.
    pub is_built_in: bool,
    /// The placeholders that the text may contain, in double braces.
    pub placeholders: Vec<String>,
}

/// A new text for a kind of mails.
#[derive(Clone, Debug, Serialize)]
pub struct NewMailText {
    /// The subject, one line.
    pub subject: String,
    /// The text. `{{link}}` and `{{code}}` must be on separate lines, if [`MailText::placeholders`] contains them.
    pub text: String,
}

/// The preview of a mail.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MailPreview {
    /// The subject, with all values.
    pub subject: String,
    /// The plain text.
    pub text: String,
    /// The HTML.
    pub html: String,
}

/// The delivery status of all mails of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ClusterMail {
    /// The mail server; `None` if no mails are sent.
    pub server: Option<MailServer>,
    /// Whether mails are sent. This also requires the address of the cluster: [`Client::set_openid_base`].
    pub is_sending: bool,
    /// The number of waiting mails.
    pub queued: u64,
    /// When the oldest waiting mail was created.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub oldest_queued_at: Option<SystemTime>,
    /// The number of mails that were sent in the last day.
    pub sent: u64,
    /// The number of mails that were given up in the last day.
    pub failed: u64,
    /// The server's answer to the newest mail that waits or has failed, or why there was none.
    pub answer: Option<String>,
}

/// A mail server as the API shows it, without its password.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MailServer {
    /// The address of the server.
    pub url: String,
    /// The user name of the cluster at the server.
    pub user: Option<String>,
    /// The sender of the mails.
    pub from: String,
    /// The address for replies.
    pub reply_to: Option<String>,
    /// The maximum number of mails per second.
    pub rate: u32,
}

/// The settings of a new mail server.
#[derive(Clone, Debug, Default, Serialize)]
pub struct NewMailServer {
    /// `smtps://host`, `smtp://host` (with STARTTLS), or `smtp+plain://localhost`.
    pub url: String,
    /// The user name of the cluster at the server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The password. It may be missing if address and user stay the same.
    #[serde(serialize_with = "wire::exposed_if_any", skip_serializing_if = "Option::is_none")]
    pub password: Option<Secret<String>>,
    /// The sender: `login@example.com`, or with a name: `Example <login@example.com>`.
    pub from: String,
    /// The address for replies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<String>,
    /// The maximum number of mails per second; 10 by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate: Option<u32>,
}

#[derive(Serialize)]
struct TestMail<'l> {
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'l str>,
}

#[derive(Serialize)]
struct TriedMailText<'t> {
    subject: &'t str,
    text: &'t str,
    send: bool,
}

impl Mails {
    /// Lists the mails, newest first.
    pub fn list(&self) -> Pages<Mail> {
        Pages::new(&self.0, self.0.below("mail"))
    }

    /// Sends a test mail to the caller. Its language is that of the account, unless `language` names another, such as `de`.
    pub fn test(&self, language: Option<&str>) -> Call<Answer<Mail>, Write> {
        self.0.write(Method::POST, self.0.below("mail").word("test")).json(&TestMail { language })
    }

    /// Immediately sends a mail that has failed or waits for its next attempt.
    pub fn retry(&self, mail: impl Display) -> Call<Answer<Mail>, Write> {
        self.0.write(Method::POST, self.0.below("mail").name(mail).word("retry"))
    }

    /// Shows the text of a kind of mails in a language: for example `invitation` in `en`.
    pub fn text(&self, kind: impl Display, language: impl Display) -> Call<Answer<MailText>, Read> {
        self.0.get(self.text_at(kind, language))
    }

    /// Changes the text.
    pub fn set_text(
        &self,
        kind: impl Display,
        language: impl Display,
        text: &NewMailText,
    ) -> Call<Answer<MailText>, Write> {
        self.0.write(Method::PUT, self.text_at(kind, language)).json(text)
    }

    /// Restores the built-in text.
    pub fn reset_text(&self, kind: impl Display, language: impl Display) -> Call<Answer<MailText>, Write> {
        self.0.write(Method::DELETE, self.text_at(kind, language))
    }

    /// Shows a preview of a mail with this text, and also sends it to the caller if `send` is `true`.
    pub fn preview_text(
        &self,
        kind: impl Display,
        language: impl Display,
        text: &NewMailText,
        send: bool,
    ) -> Call<Answer<MailPreview>, Write> {
        let tried = TriedMailText { subject: &text.subject, text: &text.text, send };
        self.0.write(Method::POST, self.text_at(kind, language).word("preview")).json(&tried)
    }

    fn text_at(&self, kind: impl Display, language: impl Display) -> Target {
        self.0.below("mail").word("texts").name(kind).name(language)
    }
}

/// For operators.
impl Client {
    /// Shows the mail server, and the delivery status of mails.
    pub fn cluster_mail(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<ClusterMail>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/mail"), answer)
    }

    /// Sets the mail server.
    pub fn set_mail_server(
        &self,
        operator_token: impl Into<Secret<String>>,
        server: &NewMailServer,
    ) -> Call<Answer<ClusterMail>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::PUT, Target::new("/v1/cluster/mail"), answer).json(server)
    }

    /// Removes the mail server. From then on no mails are sent.
    pub fn remove_mail_server(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::DELETE, Target::new("/v1/cluster/mail"), answer)
    }
}
