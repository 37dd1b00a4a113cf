//! `conclave dev` has a page that signs its users in, and shows the mails of its cluster, unless an operator has named a mail
//! server.

use std::io::{BufRead, BufReader, Lines};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, ChildStdout, Stdio};

use serde_json::json;
use support::browser::{hidden, posted};
use support::client::{Client, Reply};
use support::harness::{NEW_PASSWORD, eventually};
use support::mailbox::Mailbox;
use support::processes::{program, send_signal};

use super::text;

const ROOT: &str = "root@dev.conclave.internal";

/// Below the ports of other tests, with room for those above it.
fn port() -> u16 {
    10_000 + u16::try_from(std::process::id() % 900).unwrap()
}

struct Dev {
    process: Child,
    /// What it said when its cluster was ready.
    greeting: String,
    // It may say more, and nobody reads on.
    _output: Lines<BufReader<ChildStdout>>,
    node: Client,
    site: Client,
}

impl Dev {
    fn start(folder: &Path, port: u16) -> Self {
        Self::start_nodes(folder, port, 1)
    }

    fn start_nodes(folder: &Path, port: u16, nodes: u16) -> Self {
        let mut command = program();
        command.current_dir(folder).args(["dev", "--nodes", &nodes.to_string(), "--port", &port.to_string()]);
        let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut output = BufReader::new(process.stdout.take().unwrap()).lines();
        let mut greeting = String::new();
        while !greeting.contains("Ctrl-C") {
            greeting += &output.next().expect("it starts").unwrap();
            greeting.push('\n');
        }
        let [node, site] =
            [port, port + 20].map(|port| Client::new(vec![SocketAddr::from(([127, 0, 0, 1], port))]));
        Self { process, greeting, _output: output, node, site }
    }

    /// What the greeting says of the first root user.
    fn said(&self, name: &str) -> &str {
        let mut lines = self.greeting.lines().map(str::trim);
        lines.find_map(|line| line.strip_prefix(name)).unwrap().trim()
    }

    /// Asks for a new password of the root user, and gives the list of mails once it has so many about that.
    async fn forget(&self, account: &str, mails: usize) -> String {
        let path = format!("/v1/accounts/{account}/password-reset");
        self.node.post(0, path).json(&json!({"login": ROOT})).await.is(202);
        eventually("the mail is shown", async || {
            let list = text(&self.site.get(0, "/mails").await.is(200));
            (list.matches("Choose a new password").count() == mails).then_some(list)
        })
        .await
    }

    async fn stop(mut self) {
        send_signal(self.process.id(), rustix::process::Signal::INT);
        eventually("it ends", async || self.process.try_wait().unwrap()).await;
    }
}

impl Drop for Dev {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The path that a reply leads the browser to, at this site.
fn path_at(site: &str, reply: &Reply) -> String {
    let to = reply.header("location").and_then(|to| to.strip_prefix(site));
    to.unwrap_or_else(|| panic!("not to {site}: {reply:?}")).to_owned()
}

/// The cookie that a reply sets.
fn cookie(reply: &Reply) -> &str {
    reply.header("set-cookie").unwrap().split(';').next().unwrap()
}

/// Signs the root user in to the demo, in a new browser.
async fn sign_in_to_demo(dev: &Dev, port: u16) {
    let cluster = format!("http://localhost:{port}");
    // Not the name that `dev` prints.
    let demo = format!("http://127.0.0.1:{}", port + 20);
    assert!(text(&dev.site.get(0, "/").await.is(200)).contains("href=\"/sign-in\""));
    let begun = dev.site.get(0, "/sign-in").await.is(303);
    let second_tab = dev.site.get(0, "/sign-in").header("cookie", cookie(&begun)).await.is(303);
    assert_eq!(cookie(&second_tab), cookie(&begun));
    let sent_on = dev.node.get(0, path_at(&cluster, &begun)).await.is(303);
    let page = text(&dev.node.get(0, path_at(&cluster, &sent_on)).await.is(200));
    assert!(page.contains("Demo application"), "{page}");

    let fields = hidden(&page);
    let mut form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", ROOT), ("password", dev.said("password"))]);
    let path = format!("/oidc/{}/sign-in", dev.said("account"));
    let answered = posted(dev.node.post(0, path), &form).header("origin", &cluster).await.is(303);
    let back = path_at(&demo, &answered);
    // In another browser the answer is worth nothing.
    dev.site.get(0, &back).await.is(400);
    let signed_in = dev.site.get(0, &back).header("cookie", cookie(&begun)).await.is(303);
    let again = dev.site.get(0, &back).header("cookie", cookie(&signed_in)).await.is(303);
    assert_eq!(again.header("location"), Some("/"));
    let page = text(&dev.site.get(0, "/").header("cookie", cookie(&signed_in)).await.is(200));
    assert!(page.contains("You are signed in") && page.contains(ROOT), "{page}");
    assert!(
        page.contains("<code>aud</code></dt><dd><code>demo</code>"),
        "the claims of the ID token: {page}"
    );
}

#[tokio::test]
async fn the_demo_application_signs_its_users_in_also_without_node_2_or_3() {
    let folder = tempfile::tempdir().unwrap();
    // The other test runs at the same time.
    let port = port() + 5;
    let dev = Dev::start_nodes(folder.path(), port, 3);
    let cluster = format!("http://localhost:{port}");
    sign_in_to_demo(&dev, port).await;

    let mut restarted = Vec::new();
    for node in [2, 3] {
        let pid = dev.said(&format!("{node} ")).split_whitespace().nth(2).unwrap();
        send_signal(pid.parse().unwrap(), rustix::process::Signal::KILL);
        sign_in_to_demo(&dev, port).await;

        let mut command = program();
        let config = format!("conclave-dev/node-{node}.toml");
        command.current_dir(folder.path()).args(["start", "--with-dev", "--config", &config]);
        restarted.push(command.stderr(Stdio::null()).spawn().unwrap());
        let client = Client::new(vec![SocketAddr::from(([127, 0, 0, 1], port + node - 1))]);
        eventually("the node is back", async || {
            client.get(0, "/ready").send().await.ok().filter(|response| response.status == 200)
        })
        .await;
    }

    // The way into the console.
    let link = dev.said(&format!("{cluster}/console/"));
    let page = text(&dev.node.get(0, format!("/console/{link}")).await.is(200));
    assert!(page.contains("<button"), "{page}");
    dev.stop().await;
    for mut node in restarted {
        node.wait().unwrap();
    }
}

#[tokio::test]
async fn whoever_forgets_the_password_of_the_first_start_finds_the_mail_on_a_page() {
    let folder = tempfile::tempdir().unwrap();
    let port = port();
    let dev = Dev::start(folder.path(), port);
    assert!(dev.greeting.contains(&format!("http://localhost:{}/mails", port + 20)), "{}", dev.greeting);
    let account = dev.said("account").to_owned();
    assert!(text(&dev.site.get(0, "/mails").await.is(200)).contains("No emails yet"));
    assert!(dev.forget(&account, 1).await.contains("href=\"/mails/1\""));

    let mail = text(&dev.site.get(0, "/mails/1").await.is(200));
    assert!(mail.contains("<iframe") && mail.contains("sandbox=") && !mail.contains("<table"), "{mail}");
    let link = format!("http://localhost:{port}/oidc/{account}/link?t=");
    let (_, token) = mail.split_once(&link).unwrap();
    let token: String =
        token.chars().take_while(|c| c.is_ascii_alphanumeric() || "-_".contains(*c)).collect();
    let path = format!("/v1/accounts/{account}/password-reset/complete");
    let new = json!({"token": token, "password": NEW_PASSWORD});
    dev.node.post(0, path).json(&new).await.is(204);
    let signing_in = json!({"email": ROOT, "password": NEW_PASSWORD});
    dev.node.post(0, "/v1/sign-in").json(&signing_in).await.is(200);
    dev.site.get(0, "/mails/99").await.is(404);
    dev.stop().await;

    let again = Dev::start(folder.path(), port);
    again.forget(&account, 2).await;
    let other = Mailbox::open().await.url();
    let set = program().current_dir(folder.path()).args(["mail", "set", &other, "--from", ROOT]).output();
    assert!(set.as_ref().unwrap().status.success(), "{set:?}");
    again.stop().await;
    let last = Dev::start(folder.path(), port);
    assert!(last.greeting.contains(&format!("the cluster sends them to {other}")), "{}", last.greeting);
    last.stop().await;
}
