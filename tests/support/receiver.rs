//! A URL on this machine for settings that require one.

use std::net::TcpListener;
use std::sync::LazyLock;

/// Where webhooks lead. No node sends anything there: it is not public, and the settings of the shared cluster do not allow
/// it. It is ours as long as the nodes run, which keep the webhooks.
static RECEIVER: LazyLock<TcpListener> = LazyLock::new(|| TcpListener::bind("127.0.0.1:0").unwrap());

pub fn receiver() -> String {
    format!("https://{}/", RECEIVER.local_addr().unwrap())
}
