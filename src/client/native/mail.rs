//! Emails: their delivery status, their texts, and the server that sends them.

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

/// The emails to the users of an account.
#[derive(Clone, Debug)]
pub struct Mails(pub(super) Account);

/// An email as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Mail {
    /// The id, for [`Mails::retry`].
    pub id: String,
    /// The kind of the email: `new_password`, `test` and others.
    pub kind: String,
    /// The first characters and the host of the address.
    pub to: String,
    /// The delivery status.
    pub state: MailState,
    /// The number of attempts to send it.
    pub attempts: u32,
    /// The last response of the SMTP server, or why there was none.
    pub answer: Option<String>,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it expires, if it was not sent until then.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// When the next attempt follows, if the email waits.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub next_at: Option<SystemTime>,
    /// When it was sent or given up.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub ended_at: Option<SystemTime>,
}

/// The delivery status of an email.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailState {
    /// It waits to be sent.
    Queued,
    /// The SMTP server has accepted it.
    Sent,
    /// The SMTP server has rejected it.
    Failed,
    /// No SMTP server accepted it in time.
    Expired,
    /// It was not sent: an administrator got its link.
    Shown,
    /// A state of a later version.
    #[serde(other)]
    Unknown,
}

/// The text of a kind of emails.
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

/// A new text for a kind of emails.
#[derive(Clone, Debug, Serialize)]
pub struct NewMailText {
    /// The subject, one line.
    pub subject: String,
    /// The text. `{{link}}` and `{{code}}` must be on separate lines, if [`MailText::placeholders`] contains them.
    pub text: String,
}

/// The preview of an email.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MailPreview {
    /// The subject, with all values.
    pub subject: String,
    /// The plain text.
    pub text: String,
    /// The HTML.
    pub html: String,
}

/// The delivery status of all emails of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ClusterMail {
    /// The SMTP server; `None` if no emails are sent.
    pub server: Option<MailServer>,
    /// Whether emails are sent. This also requires the address of the cluster: [`Client::set_openid_base`].
    pub is_sending: bool,
    /// The number of waiting emails.
    pub queued: u64,
    /// When the oldest waiting email was created.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub oldest_queued_at: Option<SystemTime>,
    /// The number of emails that were sent in the last day.
    pub sent: u64,
    /// The number of emails that were given up in the last day.
    pub failed: u64,
    /// The server's response to the newest email that waits or has failed, or why there was none.
    pub answer: Option<String>,
}

/// An SMTP server as the API shows it, without its password.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct MailServer {
    /// The address of the server.
    pub url: String,
    /// The user name of the cluster at the server.
    pub user: Option<String>,
    /// The sender of the emails.
    pub from: String,
    /// The address for replies.
    pub reply_to: Option<String>,
    /// The maximum number of emails per second.
    pub rate: u32,
}

/// The settings of a new SMTP server.
#[derive(Clone, Debug, Default, Serialize)]
pub struct NewMailServer {
    /// `smtps://host`, `smtp://host` (with STARTTLS), `smtp+plain://localhost`, or `smtp+private://relay` for a relay
    /// without TLS in a private network.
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
    /// The maximum number of emails per second; 10 by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rate: Option<u32>,
}

/// The OAuth client of the cluster at its SMTP provider (`XOAUTH2`). Start with [`NewMailOAuth::new`].
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct NewMailOAuth {
    /// The token endpoint.
    #[serde(rename = "oauth_token_url")]
    pub token_url: String,
    /// The client ID.
    #[serde(rename = "oauth_client_id")]
    pub client_id: String,
    /// The client secret. It may be missing if the servers, the user and the client ID stay the same.
    #[serde(
        rename = "oauth_client_secret",
        serialize_with = "wire::exposed_if_any",
        skip_serializing_if = "Option::is_none"
    )]
    pub client_secret: Option<Secret<String>>,
    /// The refresh token. It may be missing as the client secret may.
    #[serde(
        rename = "oauth_refresh_token",
        serialize_with = "wire::exposed_if_any",
        skip_serializing_if = "Option::is_none"
    )]
    pub refresh_token: Option<Secret<String>>,
    /// The scope of token requests.
    #[serde(rename = "oauth_scope", skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,
    /// `client_credentials` or `refresh_token`; by default the latter if there is a refresh token.
    #[serde(rename = "oauth_grant_type", skip_serializing_if = "Option::is_none")]
    pub grant_type: Option<String>,
}

impl NewMailOAuth {
    /// A client without secrets and scope.
    pub fn new(token_url: impl Into<String>, client_id: impl Into<String>) -> Self {
        Self { token_url: token_url.into(), client_id: client_id.into(), ..Self::default() }
    }
}

/// The OAuth settings of the SMTP server, without secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MailOAuth {
    /// The token endpoint; `None` if OAuth is not used.
    #[serde(rename = "oauth_token_url")]
    pub token_url: Option<String>,
    /// The client ID.
    #[serde(rename = "oauth_client_id")]
    pub client_id: Option<String>,
    /// The scope of token requests.
    #[serde(rename = "oauth_scope")]
    pub scope: Option<String>,
    /// `client_credentials` or `refresh_token`.
    #[serde(rename = "oauth_grant_type")]
    pub grant_type: Option<String>,
}

/// The part of the cluster's email settings that is about OAuth.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ClusterMailOAuth {
    /// `None` without an SMTP server.
    pub server: Option<MailOAuth>,
}

/// The support address that emails name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct SupportAddress {
    /// The confirmed address.
    pub email: Option<String>,
    /// The address that is not confirmed yet.
    pub pending_email: Option<String>,
    /// When the link to the pending address expires.
    #[serde(deserialize_with = "wire::maybe_time")]
    pub pending_expires_at: Option<SystemTime>,
}

/// Which template is sent for a language that has none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MailTextFallback {
    /// The language of the template that is sent instead of the built-in text.
    pub fallback_language: Option<String>,
}

#[derive(Serialize)]
struct MailServerWithOAuth<'s> {
    #[serde(flatten)]
    server: &'s NewMailServer,
    #[serde(flatten)]
    oauth: &'s NewMailOAuth,
}

#[derive(Serialize)]
struct NewSupportAddress<'a> {
    email: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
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
    /// Lists the emails, newest first.
    pub fn list(&self) -> Pages<Mail> {
        Pages::new(&self.0, self.0.below("mail"))
    }

    /// Sends a test email to the caller. Its language is that of the account, unless `language` names another, such as `de`.
    pub fn test(&self, language: Option<&str>) -> Call<Answer<Mail>, Write> {
        self.0.write(Method::POST, self.0.below("mail").word("test")).json(&TestMail { language })
    }

    /// Immediately sends an email that has failed or waits for its next attempt.
    pub fn retry(&self, mail: impl Display) -> Call<Answer<Mail>, Write> {
        self.0.write(Method::POST, self.0.below("mail").name(mail).word("retry"))
    }

    /// Shows the text of a kind of emails in a language: for example `invitation` in `en`.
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

    /// Shows a preview of an email with this text, and also sends it to the caller if `send` is `true`.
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

    /// Shows whether a template in another language is sent instead of the built-in text.
    pub fn text_fallback(
        &self,
        kind: impl Display,
        language: impl Display,
    ) -> Call<Answer<MailTextFallback>, Read> {
        self.0.get(self.text_at(kind, language))
    }

    /// Shows the support address.
    pub fn support_address(&self) -> Call<Answer<SupportAddress>, Read> {
        self.0.get(self.0.below("mail").word("support"))
    }

    /// Sends a confirmation link to a new support address, by default in the language of the account.
    pub fn set_support_address(
        &self,
        email: &str,
        language: Option<&str>,
    ) -> Call<Answer<SupportAddress>, Write> {
        self.0
            .write(Method::PUT, self.0.below("mail").word("support"))
            .json(&NewSupportAddress { email, language })
    }

    /// Removes the support address, and revokes a pending link.
    pub fn remove_support_address(&self) -> Call<Answer<SupportAddress>, Write> {
        self.0.write(Method::DELETE, self.0.below("mail").word("support"))
    }

    fn text_at(&self, kind: impl Display, language: impl Display) -> Target {
        self.0.below("mail").word("texts").name(kind).name(language)
    }
}

/// For operators.
impl Client {
    /// Shows the SMTP server, and the delivery status of emails.
    pub fn cluster_mail(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<ClusterMail>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/mail"), answer)
    }

    /// Sets the SMTP server.
    pub fn set_mail_server(
        &self,
        operator_token: impl Into<Secret<String>>,
        server: &NewMailServer,
    ) -> Call<Answer<ClusterMail>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::PUT, Target::new("/v1/cluster/mail"), answer).json(server)
    }

    /// Sets an SMTP server that requires OAuth. `server` has the address of the mailbox as its user, and no password.
    pub fn set_mail_server_with_oauth(
        &self,
        operator_token: impl Into<Secret<String>>,
        server: &NewMailServer,
        oauth: &NewMailOAuth,
    ) -> Call<Answer<ClusterMail>, Write> {
        let proof = Proof::Token(operator_token.into());
        let body = MailServerWithOAuth { server, oauth };
        Call::writing(self, &proof, Method::PUT, Target::new("/v1/cluster/mail"), answer).json(&body)
    }

    /// Shows the OAuth settings of the SMTP server.
    pub fn mail_oauth(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<ClusterMailOAuth>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new("/v1/cluster/mail"), answer)
    }

    /// Removes the SMTP server. From then on no emails are sent.
    pub fn remove_mail_server(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::DELETE, Target::new("/v1/cluster/mail"), answer)
    }
}
