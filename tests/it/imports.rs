//! Imports through the API, and what their tests share.

mod engine;
mod leavers;
mod meetings;
mod products;
mod samples;
mod tenants;
mod update;

use std::fmt::Write as _;

use serde_json::Value;

use crate::client::{Client, Reply};
use crate::harness::{Account, eventually};

/// The bcrypt hash of `PASSWORD`, at the lowest cost.
const HASH: &str = "$2y$04$dxjCknpaI2/no7QP51TM7etg5gx.uVV8oB1vFq5Oq6kXRb22n54B6";
/// The same of `NEW_PASSWORD`.
const NEW_HASH: &str = "$2y$04$ci7EdrzICcTsjapkB07ra.uWze9Uv0L0QpEBBULK2W0yuCaP89pYW";

/// A request that starts an import.
pub(crate) struct Upload<'u> {
    client: &'u Client,
    account: &'u Account,
    token: &'u str,
    query: String,
    body: Vec<u8>,
}

const BOUNDARY: &str = "a-boundary-that-no-file-has";

impl Account {
    /// An import by the root user with this query, such as `dry_run=true`. Add its files.
    pub(crate) fn import<'u>(&'u self, client: &'u Client, query: &str) -> Upload<'u> {
        Upload { client, account: self, token: &self.token, query: query.to_owned(), body: Vec::new() }
    }

    /// Waits on another node until an import has ended.
    pub(crate) async fn ended(&self, client: &Client, id: &str) -> Value {
        eventually("the end of an import", async || {
            let import = self.ask(client, 1, "GET", &format!("/imports/{id}")).await.is(200).json;
            (import["state"] != "running").then_some(import)
        })
        .await
    }

    /// The first 200 lines of an import's report, each as `LINE CODE LOGIN`.
    pub(crate) async fn report(&self, client: &Client, import: &Value) -> Vec<String> {
        let path = format!("/imports/{}/report?limit=200", import["id"].as_str().unwrap());
        let text = |line: &Value| {
            format!("{} {} {}", line["line"], line["code"].as_str().unwrap(), line["login"].as_str().unwrap())
        };
        self.ask(client, 2, "GET", &path).await.is(200).items().iter().map(text).collect()
    }
}

impl<'u> Upload<'u> {
    pub(crate) fn by(self, token: &'u str) -> Self {
        Self { token, ..self }
    }

    pub(crate) fn file(self, name: &str, bytes: impl AsRef<[u8]>) -> Self {
        self.part(&format!("name=\"file\"; filename=\"{name}\""), bytes.as_ref())
    }

    /// A file in `tests/data/import`.
    pub(crate) fn sample(self, name: &str) -> Self {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/import").join(name);
        self.file(name, std::fs::read(path).unwrap())
    }

    /// `hash_config`, `pepper` or `columns`.
    pub(crate) fn field(self, name: &str, text: &str) -> Self {
        self.part(&format!("name=\"{name}\""), text.as_bytes())
    }

    fn part(mut self, disposition: &str, bytes: &[u8]) -> Self {
        let head = format!("--{BOUNDARY}\r\ncontent-disposition: form-data; {disposition}\r\n\r\n");
        self.body.extend([head.as_bytes(), bytes, b"\r\n"].concat());
        self
    }

    /// The response. Waits while the account's last import still has its slot.
    pub(crate) async fn start(&self) -> Reply {
        let body = [&self.body, format!("--{BOUNDARY}--\r\n").as_bytes()].concat();
        let request =
            self.client.post(0, self.account.at(&format!("/imports?{}", self.query))).by(self.token);
        let request =
            request.header("content-type", &format!("multipart/form-data; boundary={BOUNDARY}")).body(body);
        eventually("a free slot", async || {
            request.clone().send().await.ok().filter(|reply| reply.status != 429)
        })
        .await
    }

    /// The import, once it has finished.
    pub(crate) async fn run(&self) -> Value {
        let import = self.account.ended(self.client, &self.start().await.is(202).text("id")).await;
        assert_eq!(import["state"], "finished", "{import}");
        import
    }
}

/// The numbers of created, updated, unchanged and skipped users.
pub(crate) fn counts(import: &Value) -> [u64; 4] {
    ["created", "updated", "unchanged", "skipped"].map(|name| import[name].as_u64().unwrap())
}

/// 1,000 users with passwords in plain text. Each takes a hash, so their import outlasts a few requests.
fn slow_file() -> String {
    let mut file = "email,password_hash\n".to_owned();
    for number in 0..1_000 {
        writeln!(file, "u{number}@example.com,secret-{number}").unwrap();
    }
    file
}

/// The names in a list below the account.
async fn names(client: &Client, account: &Account, path: &str) -> Vec<String> {
    let list = account.ask(client, 1, "GET", path).await.is(200);
    let name = |item: &Value| item.as_str().or(item["name"].as_str()).unwrap_or_default().to_owned();
    let mut names: Vec<String> = list.items().iter().map(name).collect();
    names.sort();
    names
}
