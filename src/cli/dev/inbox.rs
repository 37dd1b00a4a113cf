//! An SMTP server for the development cluster. It stores the cluster's emails, so that no email leaves this machine.
//!
//! # Why an unknown command ends the connection
//! A page of any site can make a browser connect to this port. The browser first sends an HTTP request line. If the
//! server continued after it, it would accept SMTP commands in the rest of the request.

use std::fs;
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::io::{
    AsyncBufRead, AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader,
};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use super::good;
use super::parsed_mail::ParsedMail;
use crate::ask::ask_until_served;
use crate::auth::kek::Kek;
use crate::config::Config;

/// The emails from the cluster, in a directory.
pub(super) struct Inbox {
    folder: PathBuf,
    /// The number of the newest email.
    newest: Mutex<u64>,
}

/// The number of emails that are kept.
const KEPT: u64 = 100;
/// Maximum size of an email and of a line. The cluster's emails are much smaller.
const MAX_BYTES: usize = 1024 * 1024;
const MAX_CONNECTIONS: usize = 20;
/// Timeout for the next line (RFC 5321, section 4.5.3.2.7).
const LINE_TIMEOUT: Duration = Duration::from_mins(5);
/// The sender of a development cluster's emails. It distinguishes this SMTP server setting from that of an operator.
const SENDER: &str = "Conclave <mails@dev.conclave.internal>";
const PAUSE: Duration = Duration::from_millis(500);

impl Inbox {
    /// Receives the emails of the cluster from now on, as long as this process runs.
    ///
    /// # Errors
    /// When an operator has set another server; the error names it.
    pub(super) async fn open(folder: &Path, config: &Config) -> io::Result<Arc<Self>> {
        let inbox = Arc::new(Self::of(folder.join("mails"))?);
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        send_here(config, &format!("smtp+plain://{}", listener.local_addr()?)).await?;
        tokio::spawn(Arc::clone(&inbox).serve(listener));
        Ok(inbox)
    }

    fn of(folder: PathBuf) -> io::Result<Self> {
        fs::create_dir_all(&folder)?;
        let names = fs::read_dir(&folder)?.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let newest: Option<u64> = names.filter_map(|name| name.strip_suffix(".eml")?.parse().ok()).max();
        Ok(Self { folder, newest: Mutex::new(newest.unwrap_or(0)) })
    }

    fn path(&self, number: u64) -> PathBuf {
        self.folder.join(format!("{number}.eml"))
    }

    /// Stores an email, and removes the oldest one.
    fn keep(&self, mail: &[u8]) -> io::Result<()> {
        let mut newest = self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        fs::write(self.path(*newest + 1), mail)?;
        *newest += 1;
        if let Some(oldest) = newest.checked_sub(KEPT) {
            // The file may not exist.
            let _ = fs::remove_file(self.path(oldest));
        }
        Ok(())
    }

    /// Returns the emails with their numbers, newest first.
    pub(super) fn list(&self) -> Vec<(u64, ParsedMail)> {
        let newest = *self.newest.lock().unwrap_or_else(PoisonError::into_inner);
        let kept = (1..=newest).rev().take_while(|number| number + KEPT > newest);
        kept.filter_map(|number| Some((number, self.find(number)?))).collect()
    }

    /// Returns the email with this number.
    pub(super) fn find(&self, number: u64) -> Option<ParsedMail> {
        Some(ParsedMail::read(&fs::read(self.path(number)).ok()?))
    }

    async fn serve(self: Arc<Self>, listener: TcpListener) {
        let places = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        while let Ok(place) = Arc::clone(&places).acquire_owned().await {
            let Ok((stream, _)) = listener.accept().await else {
                // Too many files are open; try again later.
                sleep(PAUSE).await;
                continue;
            };
            let inbox = Arc::clone(&self);
            tokio::spawn(async move {
                // If the connection fails, the client may try again.
                let _ = inbox.talk(stream).await;
                drop(place);
            });
        }
    }

    /// Speaks SMTP (RFC 5321) until the client ends the session.
    async fn talk(&self, stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        let mut stream = BufReader::new(stream);
        stream.write_all(b"220 localhost\r\n").await?;
        loop {
            let line = next_line(&mut stream).await?;
            let command = String::from_utf8_lossy(&line).to_ascii_uppercase();
            let reply = match command.split_whitespace().next().unwrap_or_default() {
                "EHLO" => "250-localhost\r\n250-8BITMIME\r\n250 SMTPUTF8\r\n",
                "HELO" | "MAIL" | "RCPT" | "RSET" | "NOOP" => "250 ok\r\n",
                "DATA" => {
                    stream.write_all(b"354 continue\r\n").await?;
                    self.keep(&next_mail(&mut stream).await?)?;
                    "250 kept\r\n"
                }
                "QUIT" => return stream.write_all(b"221 bye\r\n").await,
                _ => return stream.write_all(b"500 this is an SMTP server\r\n").await,
            };
            stream.write_all(reply.as_bytes()).await?;
        }
    }
}

/// Reads a line, including its end.
async fn next_line(stream: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut line = Vec::new();
    timeout(LINE_TIMEOUT, stream.take(MAX_BYTES as u64).read_until(b'\n', &mut line)).await??;
    // Without a line end, the client has disconnected or the line is too long.
    if line.ends_with(b"\n") { Ok(line) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}

/// Reads the email after `DATA`, up to a line with one dot.
async fn next_mail(stream: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut mail = Vec::new();
    while mail.len() <= MAX_BYTES {
        let line = next_line(stream).await?;
        if line == b".\r\n" {
            return Ok(mail);
        }
        // Other lines that begin with a dot have an additional dot (section 4.5.2).
        mail.extend_from_slice(line.strip_prefix(b".").unwrap_or(&line));
    }
    Err(io::ErrorKind::FileTooLarge.into())
}

/// Sets this server as the cluster's SMTP server, unless an operator has set another one.
async fn send_here(config: &Config, url: &str) -> io::Result<()> {
    const PATH: &str = "/v1/cluster/mail";
    let token = Kek::read_file(&config.key_file).map_err(io::Error::other)?.operator_token();
    let node = config.http_listen;
    let now = good(&ask_until_served(node, "GET", PATH, Some(&token), None).await?)?;
    let of_server = |member: &str| now.pointer(&format!("/server/{member}")).and_then(Value::as_str);
    if let Some(other) = of_server("url")
        && of_server("from") != Some(SENDER)
    {
        return Err(io::Error::other(format!("the cluster sends them to {other}")));
    }
    let server = json!({"url": url, "from": SENDER}).to_string();
    // An upgraded cluster responds with 503 until all its nodes have agreed on the new feature level.
    good(&ask_until_served(node, "PUT", PATH, Some(&token), Some(&server)).await?).map(drop)
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;

    /// Returns the responses to a client that sends all of this at once and then waits.
    async fn answers(inbox: &Inbox, said: &[u8]) -> String {
        let (mut other, own) = duplex(2 * MAX_BYTES);
        other.write_all(said).await.unwrap();
        other.shutdown().await.unwrap();
        let _ = inbox.talk(own).await;
        let mut answers = String::new();
        other.read_to_string(&mut answers).await.unwrap();
        answers
    }

    fn codes(answers: &str) -> Vec<&str> {
        answers.lines().map(|line| &line[..3]).collect()
    }

    #[tokio::test]
    async fn mails_are_kept_as_they_were_written() {
        let folder = tempfile::tempdir().unwrap();
        let inbox = Inbox::of(folder.path().join("mails")).unwrap();
        let mail = "MAIL FROM:<a@x>\r\nRCPT TO:<b@x>\r\nDATA\r\nSubject: Dots\r\n\r\n..\r\n...a\r\n.\r\n";
        let said = format!("EHLO x\r\n{mail}rset\r\nNOOP\r\n{mail}QUIT\r\n");
        let answers = answers(&inbox, said.as_bytes()).await;
        let taken = ["250", "250", "354", "250"];
        let expected =
            [&["220", "250", "250", "250"][..], &taken, &["250", "250"], &taken, &["221"]].concat();
        assert_eq!(codes(&answers), expected, "{answers}");
        for number in [1, 2] {
            let kept = fs::read_to_string(inbox.path(number)).unwrap();
            assert_eq!(kept, "Subject: Dots\r\n\r\n.\r\n..a\r\n");
        }
        assert_eq!(inbox.list().len(), 2);
    }

    #[tokio::test]
    async fn what_is_no_mail_is_not_kept() {
        let folder = tempfile::tempdir().unwrap();
        let inbox = Inbox::of(folder.path().join("mails")).unwrap();
        let browser = "POST / HTTP/1.1\r\nHost: localhost\r\n\r\nDATA\r\nSubject: From a page\r\n\r\n.\r\n";
        assert_eq!(codes(&answers(&inbox, browser.as_bytes()).await), ["220", "500"]);
        assert_eq!(codes(&answers(&inbox, b"DATA\r\nSubject: Half\r\n\r\n").await), ["220", "354"]);
        let endless = [&b"DATA\r\n"[..], "a\r\n".repeat(MAX_BYTES / 2).as_bytes()].concat();
        assert_eq!(codes(&answers(&inbox, &endless).await), ["220", "354"]);
        assert_eq!(codes(&answers(&inbox, &vec![b'a'; MAX_BYTES + 1]).await), ["220"]);
        assert!(inbox.list().is_empty());
    }

    #[test]
    fn the_last_mails_are_kept_and_their_numbers_go_on() {
        let folder = tempfile::tempdir().unwrap();
        for subject in 1..=KEPT + 3 {
            // Opened again, as after a restart.
            let inbox = Inbox::of(folder.path().to_owned()).unwrap();
            inbox.keep(format!("Subject: {subject}\r\n\r\n").as_bytes()).unwrap();
        }
        let inbox = Inbox::of(folder.path().to_owned()).unwrap();
        let kept: Vec<_> = inbox.list().into_iter().map(|(number, mail)| (number, mail.subject)).collect();
        let expected: Vec<_> = (4..=KEPT + 3).rev().map(|number| (number, number.to_string())).collect();
        assert_eq!(kept, expected);
        assert!(inbox.find(3).is_none());
    }
}
