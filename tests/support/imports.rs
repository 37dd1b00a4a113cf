//! Uploads the files of an import, and waits for its end.

use serde_json::Value;

use crate::client::{Client, Reply};
use crate::harness::{Account, eventually};
use crate::paths::repository_root;

/// A request that starts an import.
pub struct Upload<'u> {
    client: &'u Client,
    account: &'u Account,
    pub token: &'u str,
    query: String,
    pub body: Vec<u8>,
}

const BOUNDARY: &str = "a-boundary-that-no-file-has";

impl Account {
    /// An import by the root user with this query, such as `dry_run=true`. Add its files.
    pub fn import<'u>(&'u self, client: &'u Client, query: &str) -> Upload<'u> {
        Upload { client, account: self, token: &self.token, query: query.to_owned(), body: Vec::new() }
    }

    /// Waits on another node until an import has ended.
    pub async fn ended(&self, client: &Client, id: &str) -> Value {
        eventually("the end of an import", async || {
            let import = self.ask(client, 1, "GET", &format!("/imports/{id}")).await.is(200).json;
            (import["state"] != "running").then_some(import)
        })
        .await
    }

    /// The first 200 lines of an import's report, each as `LINE CODE LOGIN`.
    pub async fn report(&self, client: &Client, import: &Value) -> Vec<String> {
        let path = format!("/imports/{}/report?limit=200", import["id"].as_str().unwrap());
        let text = |line: &Value| {
            format!("{} {} {}", line["line"], line["code"].as_str().unwrap(), line["login"].as_str().unwrap())
        };
        self.ask(client, 2, "GET", &path).await.is(200).items().iter().map(text).collect()
    }
}

impl<'u> Upload<'u> {
    pub fn by(self, token: &'u str) -> Self {
        Self { token, ..self }
    }

    pub fn file(self, name: &str, bytes: impl AsRef<[u8]>) -> Self {
        self.part(&format!("name=\"file\"; filename=\"{name}\""), bytes.as_ref())
    }

    /// A file in `tests/data/import`.
    pub fn sample(self, name: &str) -> Self {
        let path = repository_root().join("tests/data/import").join(name);
        self.file(name, std::fs::read(path).unwrap())
    }

    /// `hash_config`, `pepper` or `columns`.
    pub fn field(self, name: &str, text: &str) -> Self {
        self.part(&format!("name=\"{name}\""), text.as_bytes())
    }

    fn part(mut self, disposition: &str, bytes: &[u8]) -> Self {
        let head = format!("--{BOUNDARY}\r\ncontent-disposition: form-data; {disposition}\r\n\r\n");
        self.body.extend([head.as_bytes(), bytes, b"\r\n"].concat());
        self
    }

    /// The response. Waits while the account's last import still has its slot.
    pub async fn start(&self) -> Reply {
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
    pub async fn run(&self) -> Value {
        let import = self.account.ended(self.client, &self.start().await.is(202).text("id")).await;
        assert_eq!(import["state"], "finished", "{import}");
        import
    }
}
