//! The SMTP server of the cluster: its settings, and the client that the leader uses.

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use lettre::message::Mailbox;
use lettre::transport::smtp::authentication::Credentials;
use tokio::time::{Instant, timeout};

use super::message::Sender;
use super::oauth::NewOAuthClient;
use super::render::host_of;
use super::smtp::{Login, SmtpAddress, SmtpClient};
use super::status::FailedTest;
use crate::app::{App, Done, Failure, Request};
use crate::auth::seal::AssociatedData;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::server::{self, MailServer, OAuthClient};
use crate::domain::{AccountId, Action, Email, Label, Rejection, Sealed, openid};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The associated data of the encrypted password for the mail server.
pub(in crate::app) const PASSWORD: AssociatedData<'_> =
    AssociatedData { account: "", record: "mail", purpose: "mail password" };

/// The settings of a mail server, as an operator enters them.
#[derive(Clone, Debug)]
pub struct NewMailServer {
    /// `smtps://host`, `smtp://host` (with STARTTLS), `smtp+plain://localhost`, or `smtp+private://relay`.
    pub url: String,
    pub user: Option<String>,
    /// Can be omitted if it was given before for the same address and user.
    pub password: Option<Secret<String>>,
    /// `login@example.com`, or with a name: `Example <login@example.com>`.
    pub from: String,
    pub reply_to: Option<String>,
    /// The maximum number of mails per second.
    pub rate: Option<u32>,
}

/// The settings from which a [`Transport`] is created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MailServerSettings {
    pub(super) server: MailServer,
    pub(super) oauth: Option<OAuthClient>,
    /// The host name with which nodes greet the server.
    host: String,
}

/// The mail server, with a client for it.
pub(super) struct Transport {
    pub(super) settings: MailServerSettings,
    pub(super) sender: Sender,
    pub(super) client: SmtpClient,
}

const USUAL_RATE: u32 = 10;
const MAX_RATE: u32 = 1_000;
/// The maximum time of a connection test while an operator waits for the result.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(5);
/// The time that a connection test leaves for the response.
const FOR_THE_REPLY: Duration = Duration::from_secs(1);

impl App {
    /// The settings of the mail server, if there are any.
    ///
    /// # Errors
    /// If the row does not decode.
    pub fn mail_server(&self, rows: &View) -> Result<Option<MailServer>, Failure> {
        Ok(server::find(rows)?)
    }

    /// Stores the settings of the mail server.
    ///
    /// # Errors
    /// [`Rejection::Invalid`], or if the cluster cannot be written.
    pub async fn set_mail_server(&self, settings: NewMailServer, request: &Request) -> Result<Done, Failure> {
        self.set_mail_server_with(settings, NewOAuthClient::default(), request).await
    }

    /// Like [`App::set_mail_server`], with OAuth if any of its fields is set.
    pub async fn set_mail_server_with(
        &self,
        settings: NewMailServer,
        oauth: NewOAuthClient,
        request: &Request,
    ) -> Result<Done, Failure> {
        let rows = self.view(Consistency::Linearizable, request.deadline).await?;
        let mut server = checked(&settings)?;
        let password = settings.password.filter(|password| !password.expose().is_empty());
        let (old, old_oauth) = (server::find(&rows)?, server::find_oauth(&rows)?);
        let had_password = old_oauth.is_none() && old.as_ref().is_some_and(|old| old.password.is_some());
        // Stored secrets are never sent to another server or for another user.
        let kept =
            old.filter(|old| old.url == server.url && old.user == server.user).and_then(|old| old.password);
        if !oauth.is_empty() {
            if server.user.is_none() {
                return Err(Rejection::invalid(
                    "user",
                    "OAuth requires the email address of the sending mailbox",
                )
                .into());
            }
            if password.is_some() {
                return Err(Rejection::invalid("password", "set either a password or OAuth, not both").into());
            }
            let (oauth, secrets) = self.checked_oauth(oauth, old_oauth.zip(kept))?;
            server.password = Some(secrets);
            return self
                .change_mail_server(MailCommand::SetServerWith { server, oauth: Some(oauth) }, request)
                .await;
        }
        server.password = match (&server.user, password) {
            (None, None) => None,
            (None, Some(_)) => {
                return Err(Rejection::invalid("user", "a password requires a username").into());
            }
            (Some(_), Some(password)) => Some(self.seal_credentials(&password)?),
            (Some(_), None) => {
                let missing = if had_password {
                    "enter it again: the stored one is not used for another URL or username"
                } else {
                    "a username requires a password, or OAuth"
                };
                Some(kept.filter(|_| had_password).ok_or_else(|| Rejection::invalid("password", missing))?)
            }
        };
        let command = if SmtpAddress::parse(server.url.as_str())?.is_private_relay() {
            MailCommand::SetServerWith { server, oauth: None }
        } else {
            MailCommand::SetServer(Some(server))
        };
        self.change_mail_server(command, request).await
    }

    /// Tests the connection from this node to the mail server. Returns the error; `None` if there is none, or no server.
    /// [`Self::mail_status`] repeats the error until the settings change or an email is sent.
    ///
    /// # Errors
    /// If a row does not decode, or the stored settings cannot be used.
    pub async fn try_mail_server(
        self: &Arc<Self>,
        rows: &View,
        deadline: Instant,
    ) -> Result<Option<String>, Failure> {
        let Some(settings) = MailServerSettings::find_for_test(rows)? else { return Ok(None) };
        let (server, at) = (settings.server.clone(), self.now(rows));
        let error = self.try_connection(settings, deadline).await?;

        let failed = error.clone().map(|error| FailedTest { server, at, error });
        self.mails.failed_test.store(failed.map(Arc::new));
        Ok(error)
    }

    async fn try_connection(
        self: &Arc<Self>,
        settings: MailServerSettings,
        deadline: Instant,
    ) -> Result<Option<String>, Failure> {
        let left = || deadline.saturating_duration_since(Instant::now()).saturating_sub(FOR_THE_REPLY);
        let transport = self.transport(settings)?;
        // The task continues after the timeout, so that a rotated refresh token is stored.
        let app = Arc::clone(self);
        let authorizing = tokio::spawn(async move {
            app.authorize_smtp(&transport).await?;
            Ok::<_, String>(transport)
        });
        Ok(match timeout(left(), authorizing).await {
            Ok(Ok(Ok(transport))) => transport.client.fault(left().min(TRIAL_TIMEOUT)).await,
            Ok(Ok(Err(why))) => Some(why),
            Ok(Err(_)) | Err(_) => Some("the OAuth token endpoint did not respond in time".to_owned()),
        })
    }

    /// Removes the mail server. After that, the cluster writes no mails.
    pub async fn remove_mail_server(&self, request: &Request) -> Result<Done, Failure> {
        self.change_mail_server(MailCommand::SetServer(None), request).await
    }

    pub(super) async fn change_mail_server(
        &self,
        command: MailCommand,
        request: &Request,
    ) -> Result<Done, Failure> {
        self.execute_as_system_for(AccountId::CLUSTER, Action::Mail(command), request).await
    }

    pub(super) fn seal_credentials(&self, secret: &Secret<String>) -> Result<Sealed, Failure> {
        let sealed = self.keyring.sealer().seal(&PASSWORD, secret.expose().as_bytes());
        sealed.map(Sealed::new).map_err(|_| Failure::Internal("no randomness"))
    }

    pub(super) fn open_credentials(&self, sealed: &Sealed) -> Result<Secret<String>, Failure> {
        let opened = self.keyring.sealer().open(&PASSWORD, sealed.as_bytes());
        let opened = opened.ok().and_then(|opened| String::from_utf8(opened.expose().clone()).ok());
        opened
            .map(Secret::new)
            .ok_or(Failure::Internal("the credentials of the SMTP server cannot be decrypted"))
    }

    /// Creates the client for an SMTP server.
    pub(super) fn transport(&self, settings: MailServerSettings) -> Result<Transport, Failure> {
        let MailServerSettings { server, oauth, host } = &settings;
        let from = mailbox("from", server.from.as_str())?;
        let reply_to = server.reply_to.as_ref().map(|reply_to| mailbox("reply_to", reply_to.as_str()));
        let login = match (&server.user, &server.password) {
            (Some(user), _) if oauth.is_some() => Login::Token { user: user.to_string() },
            (Some(user), Some(sealed)) => Login::Password(Credentials::new(
                user.to_string(),
                self.open_credentials(sealed)?.expose().clone(),
            )),
            _ => Login::None,
        };
        let client = SmtpClient::new(
            SmtpAddress::parse(server.url.as_str())?,
            host,
            login,
            self.outbound.isolation.clone(),
        );
        Ok(Transport { sender: Sender { from, reply_to: reply_to.transpose()? }, client, settings })
    }
}

impl MailServerSettings {
    /// The current settings; `None` if the cluster sends no mails.
    pub(super) fn find(rows: &View) -> Result<Option<Self>, Failure> {
        let Some(base) = openid::base(rows)? else { return Ok(None) };
        let host = host_of(base.address.as_str());
        let host = host.rsplit_once(':').filter(|_| !host.ends_with(']')).map_or(host, |(host, _)| host);
        Self::find_with_host(rows, host)
    }

    /// Also before the cluster has a URL, because operators set the server during the installation.
    fn find_for_test(rows: &View) -> Result<Option<Self>, Failure> {
        match Self::find(rows)? {
            None => Self::find_with_host(rows, "localhost"),
            found => Ok(found),
        }
    }

    fn find_with_host(rows: &View, host: &str) -> Result<Option<Self>, Failure> {
        let oauth = server::find_oauth(rows)?;
        Ok(server::find(rows)?.map(|server| Self { server, oauth, host: host.to_owned() }))
    }
}

/// The settings without their secrets.
fn checked(settings: &NewMailServer) -> Result<MailServer, Rejection> {
    let url = settings.url.trim();
    SmtpAddress::parse(url)?;
    let user = given(settings.user.clone()).map(|user| text("user", &user)).transpose()?;
    let rate = settings.rate.unwrap_or(USUAL_RATE);
    if !(1..=MAX_RATE).contains(&rate) {
        return Err(Rejection::invalid("rate", "the rate limit is 1 to 1000 emails a second"));
    }
    let sender = |field, typed: String| {
        let sender = with_quoted_name(typed);
        mailbox(field, &sender)?;
        text(field, &sender)
    };
    let from = sender("from", settings.from.trim().to_owned())?;
    let reply_to = given(settings.reply_to.clone()).map(|typed| sender("reply_to", typed)).transpose()?;
    Ok(MailServer { url: text("url", url)?, user, password: None, from, reply_to, rate })
}

/// The text without the spaces that a copy adds. An empty text counts as missing.
pub(super) fn given(text: Option<String>) -> Option<String> {
    text.map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
}

pub(super) fn text(field: &str, text: &str) -> Result<Label, Rejection> {
    let rule = "it has at most 200 characters, none of them control characters";
    Label::parse(text).map_err(|_| Rejection::invalid(field, rule))
}

/// Quotes a name that RFC 5322 allows only in quotes, as in `Example (IT) <login@example.com>`.
fn with_quoted_name(sender: String) -> String {
    match sender.rsplit_once('<') {
        Some((name, address)) if sender.parse::<Mailbox>().is_err() => {
            format!("\"{}\" <{address}", name.trim().replace('\\', "\\\\").replace('"', "\\\""))
        }
        Some(_) | None => sender,
    }
}

fn mailbox(field: &str, text: &str) -> Result<Mailbox, Rejection> {
    let rule = "a sender looks like login@example.com or Example <login@example.com>";
    let mailbox: Mailbox = text.parse().map_err(|_| Rejection::invalid(field, rule))?;
    // With its host in ASCII, the address needs no SMTPUTF8.
    let ascii = Email::parse(mailbox.email.as_ref()).ok().and_then(|email| email.as_str().parse().ok());
    Ok(Mailbox::new(mailbox.name, ascii.unwrap_or(mailbox.email)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_host_of_a_sender_is_sent_in_ascii() {
        assert_eq!(
            mailbox("from", "id@bücher.example").unwrap().email.to_string(),
            "id@xn--bcher-kva.example"
        );
    }

    #[test]
    fn the_name_of_a_sender_needs_no_quotes() {
        for name in ["Example", "Example (IT)", "Lee, Ann", "IT: Müller & Söhne"] {
            for typed in [format!("{name} <login@example.com>"), format!("\"{name}\" <login@example.com>")] {
                let sender = mailbox("from", &with_quoted_name(typed)).unwrap();
                assert_eq!(sender.name.as_deref(), Some(name));
            }
        }
        assert!(mailbox("from", &with_quoted_name("Example (IT) <login>".to_owned())).is_err());
    }
}
