//! The mail server of the cluster: its settings, and the client that the leader uses.

use std::time::Duration;

use conclave_cluster::state::View;
use lettre::message::Mailbox;
use lettre::transport::smtp::authentication::Credentials;
use tokio::time::Instant;

use super::message::{Sender, host_of};
use super::smtp::{SmtpAddress, SmtpClient};
use crate::app::{App, Done, Failure, Request};
use crate::auth::seal::AssociatedData;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::server::{self, MailServer};
use crate::domain::{AccountId, Action, Label, Rejection, Sealed, openid};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The associated data of the encrypted password for the mail server.
pub(in crate::app) const PASSWORD: AssociatedData<'_> =
    AssociatedData { account: "", record: "mail", purpose: "mail password" };

/// The settings of a mail server, as an operator enters them.
#[derive(Clone, Debug)]
pub struct NewMailServer {
    /// `smtps://host`, `smtp://host` (with STARTTLS), or `smtp+plain://localhost`.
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
        let before = server::find(&self.view(Consistency::Linearizable, request.deadline).await?)?;
        let server = self.checked(settings, before)?;
        self.change_mail_server(Some(server), request).await
    }

    /// Tests the connection from this node to the mail server. Returns the error; `None` if there is none, or no server.
    ///
    /// # Errors
    /// If a row does not decode, or the stored settings cannot be used.
    pub async fn try_mail_server(&self, rows: &View, deadline: Instant) -> Result<Option<String>, Failure> {
        let Some(settings) = MailServerSettings::find(rows)? else { return Ok(None) };
        let left = deadline.saturating_duration_since(Instant::now()).saturating_sub(FOR_THE_REPLY);
        let transport = self.transport(settings)?;
        Ok(transport.client.fault(left.min(TRIAL_TIMEOUT)).await)
    }

    /// Removes the mail server. After that, the cluster writes no mails.
    pub async fn remove_mail_server(&self, request: &Request) -> Result<Done, Failure> {
        self.change_mail_server(None, request).await
    }

    async fn change_mail_server(
        &self,
        server: Option<MailServer>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::Mail(MailCommand::SetServer(server));
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    fn checked(&self, settings: NewMailServer, before: Option<MailServer>) -> Result<MailServer, Failure> {
        let NewMailServer { url, user, password, from, reply_to, rate } = settings;
        SmtpAddress::parse(&url)?;
        let (url, user) = (text("url", &url)?, given(user).map(|user| text("user", &user)).transpose()?);
        let had_password = before.as_ref().is_some_and(|before| before.password.is_some());
        let known = before.filter(|before| before.url == url && before.user == user);
        let password = password.filter(|password| !password.expose().is_empty());
        let password = match (&user, password) {
            (None, None) => None,
            (None, Some(_)) => return Err(Rejection::invalid("user", "a password belongs to a user").into()),
            (Some(_), Some(password)) => Some(self.sealed(&password)?),
            (Some(_), None) => {
                let known = known.and_then(|known| known.password);
                let missing = if had_password {
                    "it is needed again for another address or user, or others would be told it"
                } else {
                    "the mail server asks for one together with the user"
                };
                Some(known.ok_or_else(|| Rejection::invalid("password", missing))?)
            }
        };
        let rate = rate.unwrap_or(USUAL_RATE);
        if !(1..=MAX_RATE).contains(&rate) {
            return Err(Rejection::invalid("rate", "1 to 1000 mails a second are sent").into());
        }
        let (from, reply_to) = (with_quoted_name(from), given(reply_to).map(with_quoted_name));
        mailbox("from", &from)?;
        if let Some(reply_to) = &reply_to {
            mailbox("reply_to", reply_to)?;
        }
        let reply_to = reply_to.map(|reply_to| text("reply_to", &reply_to)).transpose()?;
        Ok(MailServer { url, user, password, from: text("from", &from)?, reply_to, rate })
    }

    fn sealed(&self, password: &Secret<String>) -> Result<Sealed, Failure> {
        let sealed = self.keyring.sealer().seal(&PASSWORD, password.expose().as_bytes());
        sealed.map(Sealed::new).map_err(|_| Failure::Internal("no randomness"))
    }

    /// Creates the client for a mail server.
    pub(super) fn transport(&self, settings: MailServerSettings) -> Result<Transport, Failure> {
        let MailServerSettings { server, host } = &settings;
        let from = mailbox("from", server.from.as_str())?;
        let reply_to = server.reply_to.as_ref().map(|reply_to| mailbox("reply_to", reply_to.as_str()));
        let credentials = match (&server.user, &server.password) {
            (Some(user), Some(sealed)) => {
                let opened = self.keyring.sealer().open(&PASSWORD, sealed.as_bytes());
                let unopened = Failure::Internal("the password of the mail server does not open");
                let opened = opened.ok().and_then(|opened| String::from_utf8(opened.expose().clone()).ok());
                Some(Credentials::new(user.to_string(), opened.ok_or(unopened)?))
            }
            _ => None,
        };
        let client = SmtpClient::new(SmtpAddress::parse(server.url.as_str())?, host, credentials);
        Ok(Transport { sender: Sender { from, reply_to: reply_to.transpose()? }, client, settings })
    }
}

impl MailServerSettings {
    /// The current settings; `None` if the cluster sends no mails.
    pub(super) fn find(rows: &View) -> Result<Option<Self>, Failure> {
        let (server, base) = (server::find(rows)?, openid::base(rows)?);
        Ok(server.zip(base).map(|(server, base)| {
            let host = host_of(base.address.as_str());
            let host = host.rsplit_once(':').filter(|_| !host.ends_with(']')).map_or(host, |(host, _)| host);
            Self { server, host: host.to_owned() }
        }))
    }
}

/// An empty text counts as missing.
fn given(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}

fn text(field: &str, text: &str) -> Result<Label, Rejection> {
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
    text.parse().map_err(|_| Rejection::invalid(field, rule))
}

#[cfg(test)]
mod tests {
    use super::*;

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
