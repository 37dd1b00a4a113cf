//! Clusters that send mails: one that tests share, beside that which sends none, and clusters whose time a test lets pass.

use std::sync::{Arc, LazyLock};

use conclave::app::Request;
use conclave::app::mail::NewMailServer;
use conclave::clock::Clock;
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use conclave::node::Node;
use conclave::telemetry::Metrics;
use futures_util::future::join_all;
use tokio::runtime::Runtime;
use tokio::time::{Duration, Instant};

use super::{
    ELECTION_TIMING, OPENID_BASE, Own, Prepared, TEST_TIMEOUT, eventually, is_complete, remove_leftovers,
    start,
};
use crate::client::Client;
use crate::clock::Forward;
use crate::mailbox::Mailbox;
use crate::nodes::start_node_by;

/// Three nodes, and the mailbox that gets all their mails. Each story looks only at those to its own users.
pub struct Sending {
    pub nodes: Vec<Node>,
    pub mailbox: Mailbox,
    // Held as long as the process lives.
    _runtime: Runtime,
}

pub static SENDING: LazyLock<Sending> = LazyLock::new(|| {
    // On a thread of its own, because a test's thread is inside a runtime already.
    std::thread::spawn(Sending::start).join().expect("the cluster that sends mails starts")
});

impl Sending {
    fn start() -> Self {
        let folder = remove_leftovers().join(format!("stories-{}", std::process::id())).join("sending");
        let prepared = Prepared::new(&folder, 3, ELECTION_TIMING);
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        let runtime = runtime.unwrap();
        let (nodes, mailbox) = runtime.block_on(async {
            let (nodes, mailbox) = (start(&prepared).await, Mailbox::open().await);
            send_mails_to(&nodes[0], &mailbox.url()).await;
            (nodes, mailbox)
        });
        Self { nodes, mailbox, _runtime: runtime }
    }
}

/// Has the cluster of a node send its mails to that server, with links that begin with [`OPENID_BASE`].
pub async fn send_mails_to(node: &Node, url: &str) {
    let request = || Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    node.app().set_openid_base(Some(base), &request()).await.unwrap();
    let server = NewMailServer {
        url: url.to_owned(),
        user: None,
        password: None,
        from: "Stories <login@stories.test>".to_owned(),
        reply_to: None,
        rate: Some(1_000),
    };
    node.app().set_mail_server(server, &request()).await.unwrap();
}

impl Own {
    /// Starts so many nodes that have one clock.
    pub async fn start_by(nodes: u16, clock: &Arc<Forward>) -> Self {
        Self::start_by_with(nodes, clock, "").await
    }

    /// The same, with more settings.
    pub async fn start_by_with(nodes: u16, clock: &Arc<Forward>, more: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let prepared = Prepared::new(folder.path(), nodes, &format!("{ELECTION_TIMING}{more}"));
        let starting = (0..usize::from(nodes)).map(async |node| {
            let (config, by) = (prepared.config(node), Arc::clone(clock) as Arc<dyn Clock>);
            start_node_by(&config, Arc::new(Metrics::new()), by).await.unwrap()
        });
        let nodes = join_all(starting).await;
        let are_complete = || nodes.iter().all(|node| is_complete(node, nodes.len()));
        eventually("voters that serve", async || are_complete().then_some(())).await;
        Self { client: Client::new(prepared.http.clone()), nodes, folder }
    }

    /// Lets minutes or more pass on several nodes. A follower takes its time from the last entry that it applied, so an
    /// entry from before the jump would set it back: this waits until each node has applied a later one.
    pub async fn pass(&self, clock: &Forward, time: Duration) {
        let before = self.nodes[0].cluster().now();
        clock.pass(time);
        let is_later = |node: &Node| {
            Duration::from_millis(node.cluster().view().at().0.saturating_sub(before.0)) > time / 2
        };
        eventually("the new time on all nodes", async || self.nodes.iter().all(is_later).then_some(())).await;
    }
}
