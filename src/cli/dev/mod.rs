//! `conclave dev`: a whole cluster on one machine, as real processes on loopback.
//!
//! This module must not know how a node works: it writes settings, starts `conclave start`, and sends HTTP requests.
//!
//! # Why
//! - Nodes are processes, not tasks: tests with `kill -9`, a full disk or a stopped process then use the same code as
//!   in production.
//! - The standard input of each node is connected to `conclave dev`. It closes when `conclave dev` ends, even by
//!   `kill -9`. Then the node stops gracefully, and no orphan keeps a port. Nodes have their own process group, so that
//!   Ctrl-C reaches them only once, through `conclave dev`.
//! - A node that is restarted by hand has another parent. It stops when the lock of the folder is released.
//! - The first credentials are random and never stored: if a development cluster becomes a production cluster, nobody
//!   else knows its password.

mod application;
mod folder;
mod inbox;
mod nodes;
mod parsed_mail;
mod progress;
mod sample;

use std::fmt::Write as _;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use clap::Args;
use serde_json::{Value, json};

use crate::ask::{Answer, ask_until_served};
use crate::auth::kek::Kek;
use crate::clock::SystemClock;
use crate::config::{Config, Flags};
use crate::secret::Secret;
use crate::{Failure, Stop, container, say};

use application::Application;
use folder::Folder;
use inbox::Inbox;
use nodes::{Nodes, Started};

pub use folder::{lock_beside, running};
pub use parsed_mail::ParsedMail;
pub use sample::{FillSample, SAMPLE_ADMINISTRATOR};

/// The default directory.
pub const FOLDER: &str = "conclave-dev";
/// The image's user may write only below `/var/lib/conclave`.
const FOLDER_IN_IMAGE: &str = "/var/lib/conclave/trial";

/// What the operator asked for.
#[derive(Clone, Debug, Args)]
pub struct Options {
    /// Number of nodes, 1 to 9 [default: 3, or as many as the directory contains].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=9))]
    nodes: Option<u16>,
    /// HTTP port of the first node. The others use the next ports. Nodes connect to each other 1000 ports above, and serve LDAP
    /// 2000 ports above, if those are free.
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// Directory for the data, configuration and logs of all nodes.
    #[arg(long, value_name = "DIR", default_value = FOLDER)]
    data_dir: PathBuf,
    /// The earlier name of `data_dir`.
    #[arg(long, value_name = "DIR", hide = true, conflicts_with = "data_dir")]
    data: Option<PathBuf>,
    /// Only create the directories, certificates, key file and configuration files. Do not start the nodes.
    #[arg(long)]
    pub init_only: bool,
    /// Fill a new cluster with a sample company: users, groups, applications and two months of history.
    #[arg(long, conflicts_with = "init_only")]
    sample: bool,
}

impl Options {
    fn folder(&self) -> &Path {
        let folder = self.data.as_ref().unwrap_or(&self.data_dir);
        let is_default = folder == Path::new(FOLDER) && !folder.exists();
        if is_default && container::is_image() { Path::new(FOLDER_IN_IMAGE) } else { folder }
    }
}

/// Why `conclave dev` failed.
#[derive(Debug, thiserror::Error)]
pub enum DevError {
    /// Another program uses a port that we need.
    #[error("port {port} is taken ({source}); stop what uses it, or choose other ports with --port")]
    PortTaken {
        /// The port.
        port: u16,
        /// The system's error.
        source: io::Error,
    },
    /// The ports do not fit below 65536.
    #[error("--port {0} is too high: peers use the ports 1000 above")]
    PortTooHigh(u16),
    /// The folder cannot be used.
    #[error(transparent)]
    Folder(#[from] folder::FolderError),
    /// A process cannot be started or watched.
    #[error("cannot run node {node}: {source}")]
    Process {
        /// The node.
        node: u16,
        /// The system's error.
        source: io::Error,
    },
    /// A node ended before it was ready.
    #[error("node {node} ended ({status}) before it was ready; the end of {}:\n{tail}", log.display())]
    Died {
        /// The node.
        node: u16,
        /// The exit status.
        status: std::process::ExitStatus,
        /// Its log.
        log: PathBuf,
        /// The last lines of the log.
        tail: String,
    },
    /// A node runs, but is not ready and makes no progress.
    #[error("node {node} is not ready, and has made no progress for {} s; see {}", STALLED_AFTER.as_secs(), log.display())]
    NotReady {
        /// The node.
        node: u16,
        /// Its log.
        log: PathBuf,
    },
    /// The cluster does not create the first account.
    #[error("cannot sign up the first root user: {0}")]
    SignUp(String),
    /// `--sample` was given for a cluster that has other data.
    #[error("{} already has other data: delete it, or choose another directory with --data-dir", .0.display())]
    NotEmpty(PathBuf),
    /// The sample company cannot be created.
    #[error("cannot create the sample company: {0}")]
    Sample(Failure),
    /// There is no randomness for a password.
    #[error("no randomness from the operating system")]
    Randomness,
    /// Every node has ended.
    #[error("no node is left")]
    AllGone,
}

/// The difference between the port of the demo application and the HTTP port of the first node.
const DEMO_ABOVE: u16 = 20;
/// How long a start may make no progress. The transfer of a snapshot shows none until it is complete.
const STALLED_AFTER: Duration = Duration::from_mins(4);
const ROOT_EMAIL: &str = "root@dev.conclave.internal";

/// Runs the cluster until `stop`.
///
/// # Errors
/// When the cluster does not start, or every node has ended.
pub async fn run(options: Options, fill_sample: FillSample, mut stop: Stop) -> Result<(), DevError> {
    let folder = Folder::open(options.folder())?;
    let count = folder.count(options.nodes)?;
    let ports = folder.ports(options.port, count)?;
    check_free(&ports)?;
    let needs_sample = options.sample && sample::is_missing(&folder)?;
    folder.prepare(&ports, &SystemClock)?;
    if conclave_backend::IS_DEV_BUILD {
        say("conclave dev: this build is not optimized, so do not use it for measurements");
    }

    let mut sample_password = None;
    if needs_sample {
        say("conclave dev: creating the sample company");
        tokio::select! {
            password = sample::create(&folder, options.port, fill_sample) => sample_password = Some(password?),
            () = stop.asked() => return Ok(()),
        }
    }
    say(&format!("conclave dev: starting {count} nodes, all data in {}", folder.path().display()));
    let mut nodes = Nodes::start(&folder, &ports)?;
    stop.on_hangup(nodes.hang_up());
    let outcome = tokio::select! {
        outcome = live(&mut nodes, folder.path(), sample_password) => outcome,
        () = stop.asked() => Ok(()),
    };
    say("conclave dev: stopping all nodes");
    // Releases the lock, so that nodes which were restarted by hand stop too.
    drop(folder);
    nodes.stop().await;
    outcome
}

/// Creates the files that [`run`] needs, without starting nodes: for nodes that another program runs, such as a
/// container engine. Can be repeated; existing files stay.
///
/// # Errors
/// When the folder cannot be used.
pub fn prepare(options: &Options) -> Result<(), DevError> {
    let folder = Folder::open(options.folder())?;
    let count = folder.count(options.nodes)?;
    folder.prepare(&folder.ports(options.port, count)?, &SystemClock)?;
    say(&format!("conclave dev: the files of {count} nodes are in {}", folder.path().display()));
    Ok(())
}

/// Runs from the first start to the end of the last node.
async fn live(
    nodes: &mut Nodes,
    folder: &Path,
    sample_password: Option<Secret<String>>,
) -> Result<(), DevError> {
    nodes.ready(STALLED_AFTER).await?;
    let first = nodes.started().first().ok_or(DevError::AllGone)?.http;
    let (credentials, application) = if sample_password.is_some() || sample::exists(folder) {
        sample::credentials(first, folder, sample_password).await?
    } else {
        sign_up(first, folder).await?
    };
    let mut greeting = table(nodes.started()) + &credentials;
    let demo = match application {
        Some(application) => show(nodes.started(), folder, application, &mut greeting).await,
        None => None,
    };
    greeting.push_str("\n  Ctrl-C stops all nodes; the data stays.\n\n");
    say(greeting.strip_suffix('\n').unwrap_or(&greeting));
    tokio::select! {
        outcome = watch(nodes) => outcome,
        () = async { match demo { Some(demo) => demo.await, None => std::future::pending().await } } => Ok(()),
    }
}

/// Serves the demo application beside the nodes, if its port is free. It also shows the mails of the cluster.
async fn show(
    nodes: &[Started],
    folder: &Path,
    application: Application,
    greeting: &mut String,
) -> Option<impl Future<Output = ()> + use<>> {
    let first = nodes.first()?.http;
    let issuers = format!("http://localhost:{}", first.port());
    let config = Config::load(Flags::default(), Some(&nodes.first()?.settings), Vec::new()).ok();
    let are_issuers_set = match &config {
        Some(config) => set_cluster_url(first, &config.key_file, &issuers).await.is_ok(),
        None => false,
    };
    let Some(config) = config.filter(|_| are_issuers_set) else {
        greeting.push_str("\n  The cluster's URL could not be set: there is no demo application.\n");
        return None;
    };
    greeting.push_str("\n  The console, for users, roles, applications and the rest:\n");
    // Writing into a string does not fail, here and below.
    let _ = match sign_in_link(first, &config.key_file, &application.account).await {
        Ok(link) => writeln!(greeting, "    {link}\n  It works once, within an hour; later: {issuers}"),
        Err(error) => writeln!(greeting, "    {issuers}\n  There is no link that signs you in: {error}"),
    };
    let _ =
        writeln!(greeting, "  From a terminal: conclave login {issuers} --account {}", application.account);
    greeting.push_str("\n  SSO for your application, with any OIDC library:\n");
    for (setting, value) in application.settings(&issuers) {
        let _ = writeln!(greeting, "    {setting:<15}{value}");
    }
    let port = first.port().checked_add(DEMO_ABOVE)?;
    let Ok(listener) = tokio::net::TcpListener::bind(publish(folder, loopback(port))).await else {
        let _ = writeln!(greeting, "  Port {port} is in use: there is no demo application.");
        return None;
    };
    let site = format!("http://localhost:{port}");
    let inbox = Inbox::open(folder, &config).await;
    let inbox_key = is_published(folder).then(random_password).transpose().ok()?;
    let query = inbox_key.as_ref().map_or_default(|key| format!("?key={}", key.expose()));
    let _ = match &inbox {
        Ok(_) => writeln!(greeting, "  Emails to your users: {site}/mails{query}"),
        Err(error) => writeln!(greeting, "  Emails to your users are not shown: {error}"),
    };
    let _ = writeln!(greeting, "  See it work: {site}");
    let nodes = nodes.iter().map(|node| node.http).collect();
    Some(application::serve(listener, application, issuers, nodes, inbox.ok(), inbox_key))
}

/// Sets the URL that all issuers begin with, and replaces that of an earlier start.
async fn set_cluster_url(node: SocketAddr, key_file: &Path, url: &str) -> io::Result<()> {
    let token = Kek::read_file(key_file).map_err(io::Error::other)?.operator_token();
    let body = json!({"base": url, "confirm": true}).to_string();
    good(&ask_until_served(node, "PUT", "/v1/cluster/openid", Some(&token), Some(&body)).await?).map(drop)
}

/// Requests a link that signs the root user of an account in to the console. Access to the key file is sufficient for it.
async fn sign_in_link(node: SocketAddr, key_file: &Path, account: &str) -> io::Result<String> {
    let token = Kek::read_file(key_file).map_err(io::Error::other)?.operator_token();
    let path = format!("/console/{account}/sign-in-link");
    let made = good(&ask_until_served(node, "POST", &path, Some(&token), None).await?)?;
    let link = made.get("link").and_then(Value::as_str);
    link.map(str::to_owned).ok_or_else(|| io::Error::other("unexpected response"))
}

async fn watch(nodes: &mut Nodes) -> Result<(), DevError> {
    loop {
        let (ended, status) = nodes.next_end().await?;
        say(&format!(
            "conclave dev: node {} (pid {}) ended: {status}. The others continue. To restart it:\n  {}",
            ended.node,
            ended.pid,
            nodes::start_command(&ended.settings)
        ));
        if nodes.are_all_gone() {
            return Err(DevError::AllGone);
        }
        if ended.node == 1 {
            say("  Until then, browsers cannot sign in: the cluster's URL has the port of node 1.");
        }
    }
}

/// The URL, process ID and log of each node.
fn table(nodes: &[Started]) -> String {
    let mut text = format!("\n  {:<6}{:<24}{:<7}{:<9}{}\n", "node", "url", "port", "pid", "log");
    for node in nodes {
        let url = format!("http://{}", node.http);
        // Writing into a string does not fail, here and below.
        let _ = writeln!(
            text,
            "  {:<6}{url:<24}{:<7}{:<9}{}",
            node.node,
            node.http.port(),
            node.pid,
            node.log.display()
        );
    }
    text
}

/// Creates the first account with a client for the demo application, unless an earlier run did.
async fn sign_up(node: SocketAddr, folder: &Path) -> Result<(String, Option<Application>), DevError> {
    let password = random_password()?;
    let body = json!({ "email": ROOT_EMAIL, "password": password.expose() }).to_string();
    let answer = ask_until_served(node, "POST", "/iam/v1/SignUpAsRootUser", None, Some(&body))
        .await
        .map_err(|error| DevError::SignUp(error.to_string()))?;
    match answer.status {
        201 => {
            let user: Value = serde_json::from_str(&answer.body).unwrap_or_default();
            let account = user.get("accountId").and_then(Value::as_str).unwrap_or("(unknown)");
            let application = Application::create(node, folder, account, ROOT_EMAIL, &password, false).await;
            let application = application.map_err(|error| DevError::SignUp(error.to_string()))?;
            let text = format!(
                "\n  The first root user. The password is shown only now, so write it down:\n    \
                 account   {account}\n    email     {ROOT_EMAIL}\n    password  {}\n",
                password.expose()
            );
            Ok((text, Some(application)))
        }
        // 403: sign-up has been closed since.
        403 | 409 => {
            let text = format!(
                "\n  This cluster was created at an earlier start, which showed the password of {ROOT_EMAIL}.\n  \
                 To start over, stop all nodes and delete {}:\n  all accounts and users in it are lost.\n",
                folder.display()
            );
            Ok((text, Application::load(folder)))
        }
        status => Err(DevError::SignUp(format!("{status}: {}", answer.body))),
    }
}

/// Returns the JSON of a successful answer.
fn good(answer: &Answer) -> io::Result<Value> {
    match answer.status {
        200..=299 => Ok(serde_json::from_str(&answer.body)?),
        status => Err(io::Error::other(format!("{status}: {}", answer.body))),
    }
}

/// 144 random bits as 24 characters.
fn random_password() -> Result<Secret<String>, DevError> {
    let mut bytes = [0; 18];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| DevError::Randomness)?;
    Ok(Secret::new(URL_SAFE_NO_PAD.encode(bytes)))
}

/// The addresses of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Ports {
    http: SocketAddr,
    peers: SocketAddr,
}

fn loopback(port: u16) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, port))
}

/// A published port does not reach a container's loopback. A cluster in a directory that the user has named stays on loopback,
/// because that container may have the host's network.
fn is_published(folder: &Path) -> bool {
    container::is_image() && folder == Path::new(FOLDER_IN_IMAGE)
}

/// Where to listen for browsers.
fn publish(folder: &Path, address: SocketAddr) -> SocketAddr {
    if is_published(folder) { SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())) } else { address }
}

/// Reports a port that is in use before anything is started.
fn check_free(ports: &[Ports]) -> Result<(), DevError> {
    let mut held = Vec::new();
    for address in ports.iter().flat_map(|ports| [ports.http, ports.peers]) {
        let listener = TcpListener::bind(address);
        held.push(listener.map_err(|source| DevError::PortTaken { port: address.port(), source })?);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_taken_port_is_named() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let holder = TcpListener::bind(taken).unwrap();
        let free = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let error = check_free(&[Ports { http: free, peers: taken }]).unwrap_err().to_string();
        assert!(error.contains(&format!("port {} is taken", taken.port())), "{error}");
        drop(holder);
        assert!(check_free(&[Ports { http: free, peers: taken }]).is_ok());
    }

    #[test]
    fn passwords_are_long_and_never_the_same() {
        let (one, other) = (random_password().unwrap(), random_password().unwrap());
        assert_eq!(one.expose().len(), 24);
        assert_ne!(one.expose(), other.expose());
    }
}
