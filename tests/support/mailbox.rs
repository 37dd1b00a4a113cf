//! A mail server for tests, on this machine: it keeps what it is sent, or answers as it is told.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

#[derive(Default)]
struct State {
    /// Each with the number of the connection that brought it, from 1 on.
    mails: Vec<(usize, String)>,
    /// In place of taking the next mails.
    answers: VecDeque<String>,
    /// The `AUTH` commands.
    logins: Vec<String>,
}

const TAKEN: &str = "250 2.0.0 taken";
/// An answer that never comes: the mail is taken, and its sender is not told.
pub const SILENCE: &str = "";

#[derive(Clone)]
pub struct Mailbox {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Mailbox {
    pub async fn open() -> Self {
        Self::open_at(SocketAddr::from(([127, 0, 0, 1], 0))).await
    }

    /// The same at an address where nobody was until now.
    pub async fn open_at(address: SocketAddr) -> Self {
        let listener = TcpListener::bind(address).await.unwrap();
        let mailbox = Self { address: listener.local_addr().unwrap(), state: Arc::default() };
        let own = mailbox.clone();
        tokio::spawn(async move {
            for connection in 1..=usize::MAX {
                let (stream, _) = listener.accept().await.unwrap();
                tokio::spawn(own.clone().talk(connection, stream));
            }
        });
        mailbox
    }

    pub fn url(&self) -> String {
        format!("smtp+plain://{}", self.address)
    }

    /// Answers so in place of taking the next mail, or with `AUTH `, `MAIL ` or `RCPT ` in front to that command.
    pub fn answer_next(&self, answer: &str) {
        self.state.lock().unwrap().answers.push_back(answer.to_owned());
    }

    /// What was taken, each with the number of the connection that brought it.
    pub fn mails(&self) -> Vec<(usize, String)> {
        self.state.lock().unwrap().mails.clone()
    }

    /// The `AUTH` commands that it has got, and their separate responses.
    pub fn logins(&self) -> Vec<String> {
        self.state.lock().unwrap().logins.clone()
    }

    /// Until the other one has gone.
    async fn talk(self, connection: usize, stream: TcpStream) -> Option<()> {
        let mut stream = BufReader::new(stream);
        stream.write_all(b"220 mailbox\r\n").await.ok()?;
        loop {
            let command = line(&mut stream).await?;
            let answer = match command.split_whitespace().next()? {
                "QUIT" => return stream.write_all(b"221 bye\r\n").await.ok(),
                "EHLO" => "250-mailbox\r\n250 AUTH PLAIN XOAUTH2".to_owned(),
                "AUTH" => {
                    self.state.lock().unwrap().logins.push(command.trim_end().to_owned());
                    if command == "AUTH XOAUTH2\r\n" {
                        stream.write_all(b"334 \r\n").await.ok()?;
                        let response = line(&mut stream).await?;
                        self.state.lock().unwrap().logins.push(response.trim_end().to_owned());
                    }
                    self.answer_to("AUTH")
                }
                "DATA" => {
                    stream.write_all(b"354 go on\r\n").await.ok()?;
                    let mut mail = String::new();
                    loop {
                        match line(&mut stream).await?.as_str() {
                            ".\r\n" => break,
                            line => mail += line,
                        }
                    }
                    self.take(connection, mail)
                }
                other => self.answer_to(other),
            };
            if answer != SILENCE {
                stream.write_all(format!("{answer}\r\n").as_bytes()).await.ok()?;
            }
        }
    }

    fn answer_to(&self, command: &str) -> String {
        let mut state = self.state.lock().unwrap();
        let next = state.answers.front().and_then(|next| next.strip_prefix(command)?.strip_prefix(' '));
        let refusal = next.map(str::to_owned);
        if refusal.is_some() {
            state.answers.pop_front();
        }
        refusal.unwrap_or_else(|| "250 mailbox".to_owned())
    }

    fn take(&self, connection: usize, mail: String) -> String {
        let mut state = self.state.lock().unwrap();
        let answer = state.answers.pop_front().unwrap_or_else(|| TAKEN.to_owned());
        if matches!(answer.as_str(), TAKEN | SILENCE) {
            state.mails.push((connection, mail));
        }
        answer
    }
}

async fn line(stream: &mut BufReader<TcpStream>) -> Option<String> {
    let mut line = String::new();
    let length = stream.read_line(&mut line).await.ok()?;
    (length > 0).then_some(line)
}
