//! The receiver of hooks, on loopback. It keeps its connections, and responds as a test says.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};

use serde_json::{Value, json};

use crate::harness::eventually;

#[derive(Clone)]
pub struct Receiver {
    pub url: String,
    shared: Arc<(Mutex<State>, Condvar)>,
}

#[derive(Clone, Debug)]
pub struct Received {
    /// The path, without its `/`.
    pub hook: String,
    pub headers: BTreeMap<String, String>,
    pub text: String,
    pub data: Value,
}

#[derive(Default)]
struct State {
    /// Whole HTTP responses, by hook. The others get 204.
    responses: BTreeMap<String, String>,
    received: Vec<Received>,
    is_held: bool,
    connections: usize,
}

pub const PASS: &str = "HTTP/1.1 204 No Content\r\n\r\n";

impl Receiver {
    pub fn open() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let receiver =
            Self { url: format!("http://{}", listener.local_addr().unwrap()), shared: Arc::default() };

        let own = receiver.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let own = own.clone();
                std::thread::spawn(move || drop(own.serve(&stream)));
            }
        });
        receiver
    }

    /// The body of `PUT …/hooks/NAME` for an enforced hook of all applications, with `more` in place of that.
    pub fn settings(&self, hook: &str, point: &str, more: &Value) -> Value {
        let mut body = json!({"point": point, "url": format!("{}/{hook}", self.url), "state": "enforced", "timeout_ms": 2_000});
        if point != "registration" {
            body["applications"] = "all".into();
        }
        body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        body
    }

    pub fn respond(&self, hook: &str, body: &Value) {
        let text = body.to_string();
        self.respond_raw(hook, &format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{text}", text.len()));
    }

    pub fn deny(&self, hook: &str, message: &str) {
        self.respond(hook, &json!({"deny": {"message": message}}));
    }

    pub fn fail(&self, hook: &str) {
        self.respond_raw(hook, "HTTP/1.1 500 Oops\r\ncontent-length: 0\r\n\r\n");
    }

    pub fn respond_raw(&self, hook: &str, response: &str) {
        self.shared.0.lock().unwrap().responses.insert(hook.to_owned(), response.to_owned());
    }

    /// While it is held, requests are received, but get no response.
    pub fn hold(&self, is_held: bool) {
        self.shared.0.lock().unwrap().is_held = is_held;
        self.shared.1.notify_all();
    }

    /// The requests since the last call.
    pub fn take(&self) -> Vec<Received> {
        std::mem::take(&mut self.shared.0.lock().unwrap().received)
    }

    pub async fn wait_for(&self, count: usize) -> Vec<Received> {
        eventually("requests to a hook", async || {
            (self.shared.0.lock().unwrap().received.len() >= count).then_some(())
        })
        .await;
        self.take()
    }

    pub fn count_connections(&self) -> usize {
        self.shared.0.lock().unwrap().connections
    }

    fn serve(&self, mut stream: &TcpStream) -> std::io::Result<()> {
        self.shared.0.lock().unwrap().connections += 1;
        let mut reader = BufReader::new(stream);
        loop {
            let head: Vec<String> =
                (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let Some(first) = head.first() else { return Ok(()) };
            let hook = first.split(' ').nth(1).unwrap().trim_start_matches('/').to_owned();
            let pairs = head.iter().filter_map(|line| line.split_once(": "));
            let headers: BTreeMap<String, String> =
                pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
            let mut body = vec![0; headers["content-length"].parse().unwrap()];
            reader.read_exact(&mut body)?;

            let data = serde_json::from_slice::<Value>(&body)?["data"].take();
            let mut state = self.shared.0.lock().unwrap();
            state.received.push(Received {
                hook: hook.clone(),
                headers,
                text: String::from_utf8(body).unwrap(),
                data,
            });
            let state = self.shared.1.wait_while(state, |state| state.is_held).unwrap();
            let response = state.responses.get(&hook).map_or(PASS, String::as_str).to_owned();
            drop(state);
            stream.write_all(response.as_bytes())?;
        }
    }
}
