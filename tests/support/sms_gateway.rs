//! An SMS gateway of each kind on loopback. The one for Twilio follows the documentation of its Messages API.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave::http::query::all_pairs;
use serde_json::{Value, json};

pub const SID: &str = "AC00000000000000000000000000000001";
pub const SECRET: &str = "hunter2";
pub const KEY_SID: &str = "SK00000000000000000000000000000002";
pub const KEY_SECRET: &str = "of-the-key";
/// Twilio rejects this number, and repeats it in its error.
pub const UNREACHABLE: &str = "+447700900999";
/// Requests for this number get no response.
pub const SILENT: &str = "+447700900000";

#[derive(Clone)]
pub struct Gateway {
    pub url: String,
    /// The fields of each authenticated request.
    requests: Arc<Mutex<Vec<Value>>>,
}

impl Gateway {
    pub fn open() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let gateway =
            Self { url: format!("http://{}", listener.local_addr().unwrap()), requests: Arc::default() };
        let own = gateway.clone();
        std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| drop(own.serve(&stream))));
        gateway
    }

    /// The body of `PUT …/sms`.
    pub fn settings(&self, kind: &str) -> Value {
        let (url, prefixes) = (&self.url, ["+44"]);
        if kind == "http" {
            return json!({"kind": kind, "url": format!("{url}/send"), "authorization": SECRET, "prefixes": prefixes});
        }
        json!({"kind": kind, "url": url, "account_sid": SID, "auth_token": SECRET, "from": "+1 500 555 0006", "prefixes": prefixes})
    }

    pub fn count(&self) -> usize {
        self.requests.lock().unwrap().len()
    }

    pub fn last(&self) -> Value {
        self.requests.lock().unwrap().last().unwrap().clone()
    }

    /// The code in the last message.
    pub fn code(&self) -> String {
        let last = self.last();
        let text = last["text"].as_str().or(last["Body"].as_str()).unwrap();
        text.split(|symbol: char| !symbol.is_ascii_digit())
            .find(|digits| digits.len() == 6)
            .unwrap()
            .to_owned()
    }

    fn serve(&self, mut stream: &TcpStream) -> std::io::Result<()> {
        let mut reader = BufReader::new(stream);
        let head: Vec<String> =
            (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let headers: BTreeMap<&str, &str> = head.iter().filter_map(|line| line.split_once(": ")).collect();
        let mut body = vec![0; headers["content-length"].parse().unwrap()];
        reader.read_exact(&mut body)?;
        let (fields, accepted): (Value, _) = if head[0] == "POST /send HTTP/1.1" {
            assert_eq!(headers["content-type"], "application/json");
            (serde_json::from_slice(&body)?, vec![SECRET.to_owned()])
        } else {
            assert_eq!(head[0], format!("POST /2010-04-01/Accounts/{SID}/Messages.json HTTP/1.1"));
            assert_eq!(headers["content-type"], "application/x-www-form-urlencoded");
            (
                all_pairs(&String::from_utf8_lossy(&body)).into_iter().collect(),
                [(SID, SECRET), (KEY_SID, KEY_SECRET)]
                    .map(|(username, password)| {
                        format!("Basic {}", STANDARD.encode(format!("{username}:{password}")))
                    })
                    .to_vec(),
            )
        };
        let (status, response) = if accepted
            .iter()
            .any(|one| headers.get("authorization") == Some(&one.as_str()))
        {
            self.requests.lock().unwrap().push(fields.clone());
            match fields["To"].as_str() {
                Some(SILENT) => return reader.read_to_end(&mut body).map(drop),
                Some(UNREACHABLE) => (
                    400,
                    json!({"code": 21211, "message": format!("Invalid 'To': {UNREACHABLE}"), "status": 400}),
                ),
                _ => (201, json!({"sid": "SM1", "status": "queued"})),
            }
        } else {
            (401, json!({"code": 20003, "message": "Authenticate", "status": 401}))
        };
        let response = response.to_string();
        write!(stream, "HTTP/1.1 {status} so\r\ncontent-length: {}\r\n\r\n{response}", response.len())
    }
}
