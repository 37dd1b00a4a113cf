//! A receiver of events, on this machine: it keeps what it gets, or answers as it is told.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// A request, and what was answered.
#[derive(Clone, Debug)]
pub(crate) struct Got {
    pub(super) id: String,
    pub(super) body: Value,
    pub(super) status: u16,
    pub(super) authorization: Option<String>,
    /// What was signed, and the signatures.
    signed: String,
    signatures: Vec<String>,
}

#[derive(Default)]
struct State {
    got: Vec<Got>,
    /// In place of 200.
    answers: VecDeque<u16>,
}

/// An answer that never comes.
pub(super) const SILENCE: u16 = 0;

#[derive(Clone)]
pub(crate) struct Receiver {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Receiver {
    /// One that first answers so, and then takes everything.
    pub(crate) async fn open(answers: &[u16]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let state = State { answers: answers.iter().copied().collect(), ..State::default() };
        let receiver = Self { address: listener.local_addr().unwrap(), state: Arc::new(Mutex::new(state)) };
        let own = receiver.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(own.clone().talk(stream));
            }
        });
        receiver
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}/hooks", self.address)
    }

    pub(crate) fn got(&self) -> Vec<Got> {
        self.state.lock().unwrap().got.clone()
    }

    /// The numbers of the records that it has taken, each where it came first.
    pub(super) fn taken(&self) -> Vec<u64> {
        let mut taken = Vec::new();
        for got in self.got().iter().filter(|got| got.status == 200) {
            let sequence = got.body["data"]["sequence"].as_u64().unwrap();
            if !taken.contains(&sequence) {
                taken.push(sequence);
            }
        }
        taken
    }

    /// Until the other one has gone.
    async fn talk(self, stream: TcpStream) -> Option<()> {
        let mut stream = BufReader::new(stream);
        loop {
            let mut headers = BTreeMap::new();
            loop {
                let mut line = String::new();
                if stream.read_line(&mut line).await.ok()? == 0 {
                    return None;
                }
                if line == "\r\n" {
                    break;
                }
                if let Some((name, value)) = line.split_once(": ") {
                    headers.insert(name.to_lowercase(), value.trim().to_owned());
                }
            }
            let mut body = vec![0; headers["content-length"].parse().unwrap()];
            stream.read_exact(&mut body).await.ok()?;
            let status = self.take(&headers, &String::from_utf8(body).unwrap());
            if status == SILENCE {
                std::future::pending::<()>().await;
            }
            let answer = format!("HTTP/1.1 {status} so\r\nretry-after: 1\r\ncontent-length: 4\r\n\r\nseen");
            stream.write_all(answer.as_bytes()).await.ok()?;
        }
    }

    fn take(&self, headers: &BTreeMap<String, String>, body: &str) -> u16 {
        let (id, timestamp) = (&headers["webhook-id"], &headers["webhook-timestamp"]);
        let mut state = self.state.lock().unwrap();
        let status = state.answers.pop_front().unwrap_or(200);
        state.got.push(Got {
            id: id.clone(),
            body: serde_json::from_str(body).unwrap(),
            status,
            authorization: headers.get("authorization").cloned(),
            signed: format!("{id}.{timestamp}.{body}"),
            signatures: headers["webhook-signature"].split(' ').map(str::to_owned).collect(),
        });
        status
    }
}

impl Got {
    /// How many signatures it has, if one of them is by that secret.
    #[track_caller]
    pub(super) fn is_signed_by(&self, secret: &str) -> usize {
        let key = STANDARD.decode(secret.strip_prefix("whsec_").unwrap()).unwrap();
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), self.signed.as_bytes());
        let expected = format!("v1,{}", STANDARD.encode(tag.as_ref()));
        assert!(self.signatures.contains(&expected), "{self:?}");
        self.signatures.len()
    }
}
