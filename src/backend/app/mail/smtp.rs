//! The SMTP client: the address of the mail server, connections to it, and its replies.
//!
//! # Why not the connection pool of lettre
//! Its connections wait for replies without a limit, and after a cancelled attempt, the next mail would get a connection in the
//! middle of a dialogue. Here, each step has a timeout, and a connection is reused only if the server has answered every
//! command.

use std::error::Error as StdError;
use std::future::Future;
use std::mem;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::Uri;
use lettre::Message;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt, Rset};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use lettre::transport::smtp::response::Response;
use tokio::time::{Instant, timeout};

use super::line_by_line::LineByLine;
use super::oauth::is_same;
use super::sender_fault::is_about_sender;
use crate::app::test_copy::Isolation;
use crate::domain::Rejection;
use crate::secret::Secret;

/// The address of the mail server, and the protection of the connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SmtpAddress {
    security: Security,
    host: String,
    port: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Security {
    /// TLS from the first byte on.
    Tls,
    /// STARTTLS before credentials or mails are sent (RFC 3207). A server without it receives neither.
    StartTls,
    /// No TLS, because the connection does not leave this machine.
    Loopback,
    /// No TLS, because the operator trusts the private network. The host must resolve to private addresses only.
    Private,
}

/// How the client authenticates.
pub(super) enum Login {
    None,
    Password(Credentials),
    /// `XOAUTH2` as this user, with the token of [`SmtpClient::use_token`].
    Token {
        user: String,
    },
}

impl SmtpAddress {
    /// Reads `smtps://host:465`, `smtp://host:587`, `smtp+plain://127.0.0.1:25` or `smtp+private://relay:25`; the port may be missing.
    ///
    /// # Errors
    /// [`Rejection::Invalid`]. The error does not repeat the text, which may contain a password.
    pub(super) fn parse(url: &str) -> Result<Self, Rejection> {
        let invalid = |rule| Rejection::invalid("url", rule);
        let uri: Uri = url.parse().map_err(|_| invalid(FORM))?;
        let (security, port) = match uri.scheme_str() {
            Some("smtps") => (Security::Tls, 465),
            Some("smtp") => (Security::StartTls, 587),
            Some("smtp+plain") => (Security::Loopback, 25),
            Some("smtp+private") => (Security::Private, 25),
            Some(_) | None => return Err(invalid(FORM)),
        };
        let authority = uri.authority().filter(|_| matches!(uri.path(), "" | "/") && uri.query().is_none());
        let authority = authority.filter(|authority| !authority.host().is_empty());
        let authority = authority.ok_or_else(|| invalid(FORM))?;
        if authority.as_str().contains('@') {
            return Err(invalid("the username and the password have their own fields"));
        }
        let host = authority.host().trim_matches(['[', ']']).to_owned();
        if security == Security::Loopback && !is_loopback(&host) {
            return Err(invalid(
                "smtp+plain is only for a server on the same machine; use smtps or smtp, or smtp+private for a relay \
                 without TLS in a private network",
            ));
        }
        if security == Security::Private && host.parse().is_ok_and(|address| !is_private(address)) {
            return Err(invalid("smtp+private is only for private IP addresses; use smtps or smtp"));
        }
        Ok(Self { security, host, port: authority.port_u16().unwrap_or(port) })
    }

    /// Whether it is a relay in a private network.
    pub(super) fn is_private_relay(&self) -> bool {
        self.security == Security::Private
    }

    /// What to change if there is no connection, for ports that usually need the other kind of TLS.
    const fn advice(&self) -> &'static str {
        match (self.security, self.port) {
            (Security::Tls, 587) => "; port 587 usually needs smtp://, not smtps://",
            (Security::StartTls, 465) => "; port 465 usually needs smtps://, not smtp://",
            _ => "",
        }
    }
}

const FORM: &str =
    "the URL of an SMTP server looks like smtps://mail.example.com or smtp://mail.example.com:587";

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// Loopback, RFC 1918, the shared range that overlay networks use (RFC 6598), and unique local addresses (RFC 4193).
fn is_private(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(v4) => v4.is_loopback() || v4.is_private() || matches!(v4.octets(), [100, 64..=127, ..]),
        IpAddr::V6(v6) => v6.is_loopback() || v6.is_unique_local(),
    }
}

/// The resolved addresses of a relay, if all are private. The connection goes to these: a second lookup could return others.
fn only_private(addresses: Vec<SocketAddr>) -> Result<Vec<SocketAddr>, String> {
    match addresses.iter().find(|address| !is_private(address.ip())) {
        Some(other) => {
            Err(format!("{} is not a private IP address, so nothing is sent without TLS", other.ip()))
        }
        None => Ok(addresses),
    }
}

/// The result of an attempt, with the reply of the server or the error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Attempt {
    Sent(String),
    /// The server will never take this mail.
    Refused(String),
    /// The server may accept the mail later.
    Delayed(String),
}

impl Attempt {
    /// Turns a refusal into a delay, so that the mail is tried again.
    fn delayed(self) -> Self {
        if let Self::Refused(said) = self { Self::Delayed(said) } else { self }
    }

    /// Removes the recipient's address: operators of the cluster read the replies of the server, and do not have to know the
    /// recipients.
    pub(super) fn without(self, recipient: &str) -> Self {
        let cut = |said: String| said.replace(recipient, "...");
        match self {
            Self::Sent(said) => Self::Sent(cut(said)),
            Self::Refused(said) => Self::Refused(cut(said)),
            Self::Delayed(said) => Self::Delayed(cut(said)),
        }
    }
}

/// Why a mail was not accepted.
struct Fault {
    attempt: Attempt,
    /// Whether the server has answered every command.
    is_answered: bool,
}

/// Sends mails to a server.
pub(super) struct SmtpClient {
    server: SmtpAddress,
    isolation: Isolation,
    hello: ClientId,
    login: Login,
    /// The access token for [`Login::Token`].
    token: Mutex<Secret<String>>,
    is_token_rejected: AtomicBool,
    /// Open connections for the next mails, and since when each is unused.
    kept: Mutex<Vec<(Instant, AsyncSmtpConnection)>>,
}

/// The timeout for connection, TLS and authentication together.
const OPENING_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout for the reply to one command.
const REPLY_TIMEOUT: Duration = Duration::from_mins(1);
/// The timeout for the reply to a whole mail: servers may check it first (RFC 5321, section 4.5.3.2.6).
const TAKING_TIMEOUT: Duration = Duration::from_mins(10);
/// The timeout for a reset, a test or the end of a connection.
const PARTING_TIMEOUT: Duration = Duration::from_secs(2);
/// A longer `AUTH` command must send its response separately (RFC 4954, section 4).
const MAX_COMMAND_BYTES: usize = 512;
/// An unused connection is closed after this time.
const KEPT_FOR: Duration = Duration::from_secs(30);

impl SmtpClient {
    /// Creates the client of a node that greets the server with this host name.
    pub(super) fn new(server: SmtpAddress, own_host: &str, login: Login, isolation: Isolation) -> Self {
        let hello = match own_host.trim_matches(['[', ']']).parse::<IpAddr>() {
            Ok(IpAddr::V4(address)) => ClientId::Ipv4(address),
            Ok(IpAddr::V6(address)) => ClientId::Ipv6(address),
            Err(_) => ClientId::Domain(own_host.to_owned()),
        };
        let token = Mutex::new(Secret::new(String::new()));
        Self {
            server,
            isolation,
            hello,
            login,
            token,
            is_token_rejected: AtomicBool::new(false),
            kept: Mutex::default(),
        }
    }

    /// Sets the access token. Connections with an earlier token are dropped, because servers reject them when it expires.
    pub(super) fn use_token(&self, new: Secret<String>) {
        let mut token = self.token.lock().unwrap_or_else(PoisonError::into_inner);
        if !is_same(&token, &new) {
            *token = new;
            self.lock().clear();
        }
    }

    /// Whether the server has rejected the access token since the last call.
    pub(super) fn take_token_rejection(&self) -> bool {
        self.is_token_rejected.swap(false, Ordering::Relaxed)
    }

    /// Sends a mail. An error of the connection or of the credentials is no fault of the mail, which is tried again.
    pub(super) async fn send(&self, message: &Message) -> Attempt {
        let mut connection = match self.connection().await {
            Ok(connection) => connection,
            Err(why) => return Attempt::Delayed(why),
        };
        match transmit(&mut connection, message).await {
            Ok(response) => {
                self.keep(connection);
                let said = response.message().collect::<Vec<_>>().join(" ");
                Attempt::Sent(format!("{} {said}", response.code()))
            }
            Err(Fault { attempt, is_answered }) => {
                // The next mail can use this connection. A new one costs more for TLS than the mail itself.
                if is_answered
                    && matches!(timeout(PARTING_TIMEOUT, connection.command(Rset)).await, Ok(Ok(_)))
                {
                    self.keep(connection);
                } else {
                    part(connection).await;
                }
                attempt
            }
        }
    }

    /// Tests whether a connection can be opened within that time, and returns the error if it cannot.
    pub(super) async fn fault(&self, within: Duration) -> Option<String> {
        let begun = Instant::now();
        match self.open_within(within).await {
            Ok(connection) => {
                // The end of the connection must not exceed the time limit of the caller.
                let _ = timeout(within.saturating_sub(begun.elapsed()), part(connection)).await;
                None
            }
            Err(why) => Some(why),
        }
    }

    /// Closes connections that no mail has needed for a while.
    pub(super) async fn close_unused(&self) {
        let unused = {
            let mut kept = self.lock();
            let (unused, still): (Vec<_>, Vec<_>) =
                mem::take(&mut *kept).into_iter().partition(|(since, _)| since.elapsed() > KEPT_FOR);
            *kept = still;
            unused
        };
        for (_, connection) in unused {
            part(connection).await;
        }
    }

    /// An open connection that still works, or otherwise a new one.
    async fn connection(&self) -> Result<AsyncSmtpConnection, String> {
        while let Some(mut connection) = self.take_kept() {
            if matches!(timeout(PARTING_TIMEOUT, connection.test_connected()).await, Ok(true)) {
                return Ok(connection);
            }
        }
        self.open_within(OPENING_TIMEOUT).await
    }

    async fn open_within(&self, time: Duration) -> Result<AsyncSmtpConnection, String> {
        let late = || Err(format!("no response within {} s{}", time.as_secs(), self.server.advice()));
        let opened = timeout(time, self.open()).await.unwrap_or_else(|_| late());
        opened.map_err(|why| format!("{}:{}: {why}", self.server.host, self.server.port))
    }

    async fn open(&self) -> Result<AsyncSmtpConnection, String> {
        let SmtpAddress { security, host, port } = &self.server;
        self.isolation.check(host, *port).map_err(|error| error.to_string())?;

        // Trusts the certificate authorities of the system, or those in `SSL_CERT_FILE`.
        let tls = || TlsParameters::new(host.clone()).map_err(|error| server_reply(&error));
        let server = (host.as_str(), *port);
        let connected = match security {
            Security::Tls => LineByLine::connect_with_tls(host, *port).await,
            Security::StartTls | Security::Loopback => LineByLine::connect(server).await,
            Security::Private => {
                let found = tokio::net::lookup_host(server).await.map_err(|error| error.to_string())?;
                let addresses = only_private(found.collect())?;
                LineByLine::connect(addresses.as_slice()).await
            }
        };
        let stream = connected.map_err(|error| error.to_string() + self.server.advice())?;

        let opened = AsyncSmtpConnection::connect_with_transport(Box::new(stream), &self.hello).await;
        let mut connection = opened.map_err(|error| server_reply(&error) + self.server.advice())?;
        if *security == Security::StartTls {
            if !connection.can_starttls() {
                return Err("the server does not offer STARTTLS, so nothing is sent".to_owned());
            }
            connection.starttls(tls()?, &self.hello).await.map_err(|error| server_reply(&error))?;
        }
        match &self.login {
            Login::None => {}
            Login::Password(credentials) => {
                connection
                    .auth(DEFAULT_MECHANISMS, credentials)
                    .await
                    .map_err(|error| server_reply(&error))?;
            }
            Login::Token { user } => self.authenticate_with_token(&mut connection, user).await?,
        }
        Ok(connection)
    }

    async fn authenticate_with_token(
        &self,
        connection: &mut AsyncSmtpConnection,
        user: &str,
    ) -> Result<(), String> {
        if !connection.server_info().supports_auth_mechanism(Mechanism::Xoauth2) {
            return Err("the server does not offer XOAUTH2".to_owned());
        }
        let token = self.token.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let response = STANDARD.encode(format!("user={user}\x01auth=Bearer {}\x01\x01", token.expose()));
        let line = format!("AUTH XOAUTH2 {response}\r\n");
        let reply = if line.len() <= MAX_COMMAND_BYTES {
            connection.command(line).await
        } else {
            match connection.command("AUTH XOAUTH2\r\n").await {
                Ok(reply) if reply.has_code(334) => connection.command(format!("{response}\r\n")).await,
                other => other,
            }
        };
        let why = match reply {
            Ok(reply) if !reply.has_code(334) => return Ok(()),
            // Gmail rejects a token with a challenge.
            Ok(_) => "the server rejects the OAuth access token".to_owned(),
            Err(error) => {
                server_reply(&error).replace(&response, "...").replace(token.expose().as_str(), "...")
            }
        };
        self.is_token_rejected.store(true, Ordering::Relaxed);
        Err(why)
    }

    fn keep(&self, connection: AsyncSmtpConnection) {
        self.lock().push((Instant::now(), connection));
    }

    fn take_kept(&self) -> Option<AsyncSmtpConnection> {
        self.lock().pop().map(|(_, connection)| connection)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<(Instant, AsyncSmtpConnection)>> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn transmit(connection: &mut AsyncSmtpConnection, message: &Message) -> Result<Response, Fault> {
    let envelope = message.envelope();
    let mut addresses = envelope.from().into_iter().chain(envelope.to());
    let is_plain = addresses.all(|address| address.to_string().is_ascii());
    let parameters = if is_plain {
        Vec::new()
    } else if connection.server_info().supports_feature(Extension::SmtpUtfEight) {
        vec![MailParameter::SmtpUtfEight, MailParameter::Body(MailBodyParameter::EightBitMime)]
    } else {
        let attempt = Attempt::Refused("the server accepts only ASCII addresses (no SMTPUTF8)".to_owned());
        return Err(Fault { attempt, is_answered: true });
    };
    let sender = connection.command(Mail::new(envelope.from().cloned(), parameters));
    // A refused sender is no fault of the mail, and an operator can correct the settings.
    let refused = |fault: Fault| Fault { attempt: fault.attempt.delayed(), ..fault };
    reply(REPLY_TIMEOUT, sender).await.map_err(refused)?;
    for recipient in envelope.to() {
        reply(REPLY_TIMEOUT, connection.command(Rcpt::new(recipient.clone(), Vec::new()))).await?;
    }
    let go_on = reply(REPLY_TIMEOUT, connection.command(Data)).await?;
    // Any other reply belongs to an earlier command. Then the reply to the mail would be the wrong one too.
    if !go_on.has_code(354) {
        let attempt = Attempt::Delayed(format!("{} in reply to DATA", go_on.code()));
        return Err(Fault { attempt, is_answered: false });
    }
    reply(TAKING_TIMEOUT, connection.message(&message.formatted())).await
}

async fn reply(
    within: Duration,
    asking: impl Future<Output = Result<Response, Error>>,
) -> Result<Response, Fault> {
    let error = match timeout(within, asking).await {
        Ok(Ok(response)) => return Ok(response),
        Ok(Err(error)) => error,
        Err(_) => {
            let attempt = Attempt::Delayed(format!("no response within {} s", within.as_secs()));
            return Err(Fault { attempt, is_answered: false });
        }
    };
    let said = server_reply(&error);
    let is_final = error.is_permanent() && !is_about_sender(&said);
    let attempt = if is_final { Attempt::Refused(said) } else { Attempt::Delayed(said) };
    Err(Fault { attempt, is_answered: error.status().is_some() })
}

/// The reply of the server, or else the innermost error.
fn server_reply(error: &Error) -> String {
    let mut cause: &dyn StdError = error;
    while let Some(deeper) = cause.source() {
        cause = deeper;
    }
    match error.status() {
        Some(code) => format!("{code} {cause}"),
        None => cause.to_string(),
    }
}

async fn part(mut connection: AsyncSmtpConnection) {
    // If the server does not answer, the connection is dropped.
    let _ = timeout(PARTING_TIMEOUT, connection.abort()).await;
}

#[allow(unreachable_pub, reason = "the library of the integration tests exports this file")]
#[cfg(test)]
#[path = "../../../../tests/support/mailbox.rs"]
mod mailbox;

#[cfg(test)]
mod tests {
    use super::mailbox::Mailbox;
    use super::*;

    fn client(url: &str) -> SmtpClient {
        SmtpClient::new(SmtpAddress::parse(url).unwrap(), "id.example.com", Login::None, Isolation::default())
    }

    fn message() -> Message {
        let builder = Message::builder().from("a@example.com".parse().unwrap());
        builder.to("b@example.com".parse().unwrap()).body("Hello".to_owned()).unwrap()
    }

    #[test]
    fn an_address_says_how_the_way_is_protected() {
        for (url, security, host, port) in [
            ("smtps://mail.example.com", Security::Tls, "mail.example.com", 465),
            ("smtps://mail.example.com:2465/", Security::Tls, "mail.example.com", 2465),
            ("smtp://mail.example.com", Security::StartTls, "mail.example.com", 587),
            ("smtp+plain://localhost", Security::Loopback, "localhost", 25),
            ("smtp+plain://[::1]:1025", Security::Loopback, "::1", 1025),
            ("smtp+private://relay", Security::Private, "relay", 25),
            ("smtp+private://172.18.0.2:587", Security::Private, "172.18.0.2", 587),
        ] {
            let server = SmtpAddress { security, host: host.to_owned(), port };
            assert_eq!(SmtpAddress::parse(url), Ok(server), "{url}");
        }
        for url in [
            "",
            "mail.example.com",
            "mail.example.com:587",
            "https://mail.example.com",
            "smtps://",
            "smtps://mail.example.com/inbox",
            "smtp://mail.example.com?tls=no",
            "smtps://ann:hunter2@mail.example.com",
            "smtp+plain://mail.example.com",
            "smtp+plain://10.0.0.1",
            "smtp+private://192.0.2.1",
            "smtp+private://[2001:db8::1]",
        ] {
            let error = SmtpAddress::parse(url).unwrap_err().to_string();
            assert!(!error.contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn a_relay_must_resolve_to_private_addresses_only() {
        let resolved = |all: &[&str]| {
            only_private(all.iter().map(|ip| SocketAddr::new(ip.parse().unwrap(), 25)).collect())
        };
        assert!(resolved(&["10.0.0.1", "172.31.0.1", "192.168.0.1", "100.64.0.1", "fd00::1", "::1"]).is_ok());
        for other in ["192.0.2.1", "::ffff:192.0.2.1", "2001:db8::1", "fe80::1", "0.0.0.0"] {
            assert!(resolved(&["10.0.0.1", other]).is_err(), "{other}");
        }
    }

    #[test]
    fn whoever_has_swapped_the_ports_is_told_which_address_fits() {
        for (url, advice) in [
            ("smtps://mail.example.com:587", "; port 587 usually needs smtp://, not smtps://"),
            ("smtp://mail.example.com:465", "; port 465 usually needs smtps://, not smtp://"),
            ("smtps://mail.example.com", ""),
            ("smtp://mail.example.com", ""),
            ("smtps://mail.example.com:2465", ""),
            ("smtp+plain://localhost:465", ""),
        ] {
            assert_eq!(SmtpAddress::parse(url).unwrap().advice(), advice, "{url}");
        }
    }

    #[tokio::test]
    async fn a_connection_takes_one_mail_after_the_other() {
        let mailbox = Mailbox::open().await;
        let client = client(&mailbox.url());
        let taken = Attempt::Sent("250 2.0.0 taken".to_owned());
        for _ in 0..2 {
            assert_eq!(client.send(&message()).await, taken);
        }
        mailbox.answer_next("550 5.1.1 nobody is called that");
        let refused = Attempt::Refused("550 5.1.1 nobody is called that".to_owned());
        assert_eq!(client.send(&message()).await, refused);
        assert_eq!(refused.without("nobody"), Attempt::Refused("550 5.1.1 ... is called that".to_owned()));
        mailbox.answer_next("451 4.3.0 come back later");
        let delayed = "451 4.3.0 come back later".to_owned();
        assert_eq!(client.send(&message()).await, Attempt::Delayed(delayed));
        mailbox.answer_next("MAIL 550 5.7.1 nobody here sends so");
        let delayed = "550 5.7.1 nobody here sends so".to_owned();
        assert_eq!(client.send(&message()).await, Attempt::Delayed(delayed));
        assert_eq!(client.send(&message()).await, taken);
        // The connection is reused after a refusal too.
        let by: Vec<usize> = mailbox.mails().into_iter().map(|(connection, _)| connection).collect();
        assert_eq!(by, [1, 1, 1]);
    }

    #[tokio::test]
    async fn a_new_token_gets_a_new_connection_and_a_rejected_one_is_not_repeated() {
        let mailbox = Mailbox::open().await;
        let server = SmtpAddress::parse(&mailbox.url()).unwrap();
        let client = SmtpClient::new(
            server,
            "id.example.com",
            Login::Token { user: "a".to_owned() },
            Isolation::default(),
        );
        for token in ["one", "one", "two"] {
            client.use_token(Secret::new(token.to_owned()));
            assert!(matches!(client.send(&message()).await, Attempt::Sent(_)));
        }
        assert_eq!(mailbox.logins().len(), 2);
        for (answer, why) in
            [("AUTH 535 5.7.3 two expired", "535 5.7.3 ... expired"), ("AUTH 334 e30=", "access token")]
        {
            assert!(!client.take_token_rejection());
            mailbox.answer_next(answer);
            let fault = client.fault(Duration::from_secs(20)).await.unwrap();
            assert!(fault.ends_with(why) && client.take_token_rejection(), "{fault}");
        }
    }

    #[tokio::test]
    async fn a_long_token_is_sent_after_the_command() {
        let mailbox = Mailbox::open().await;
        let server = SmtpAddress::parse(&mailbox.url()).unwrap();
        let client = SmtpClient::new(
            server,
            "id.example.com",
            Login::Token { user: "a".to_owned() },
            Isolation::default(),
        );
        let token = "x".repeat(2_000);
        client.use_token(Secret::new(token.clone()));
        assert!(matches!(client.send(&message()).await, Attempt::Sent(_)));
        let response = STANDARD.encode(format!("user=a\x01auth=Bearer {token}\x01\x01"));
        assert_eq!(mailbox.logins(), ["AUTH XOAUTH2", response.as_str()]);
    }

    /// The server never answers the handshake, so only the injected line can end it before the timeout.
    #[tokio::test]
    async fn plain_text_behind_the_response_to_starttls_fails_the_handshake() {
        use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = client(&format!("smtp://{}", listener.local_addr().unwrap()));
        let server = tokio::spawn(async move {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            for response in ["220 hello\r\n", "250-mail\r\n250 STARTTLS\r\n"] {
                stream.write_all(response.as_bytes()).await.unwrap();
                stream.read_line(&mut String::new()).await.unwrap();
            }
            stream.write_all(b"220 go on\r\n250 injected\r\n").await.unwrap();
            let _ = stream.read_to_end(&mut Vec::new()).await;
        });
        let fault = client.fault(Duration::from_secs(20)).await.unwrap();
        assert!(fault.contains("corrupt message"), "{fault}");
        server.await.unwrap();
    }

    #[tokio::test]
    async fn a_line_without_an_end_is_not_read_whole() {
        use tokio::io::AsyncWriteExt;
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = client(&format!("smtp+plain://{}", listener.local_addr().unwrap()));
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.write_all("2".repeat(1 << 20).as_bytes()).await;
        });

        let fault = client.fault(Duration::from_secs(20)).await.unwrap();
        assert!(fault.ends_with("too large"), "{fault}");
    }

    #[tokio::test]
    async fn a_server_without_tls_is_told_nothing() {
        let mailbox = Mailbox::open().await;
        let client = client(&mailbox.url().replace("smtp+plain", "smtp"));
        let attempt = client.send(&message()).await;
        assert!(matches!(&attempt, Attempt::Delayed(why) if why.contains("STARTTLS")), "{attempt:?}");
        assert!(mailbox.mails().is_empty());
    }
}
