//! Tells systemd that the node serves, for units of `Type=notify` (`sd_notify(3)`).
//!
//! A node that waits for other members reports it after 30 s instead. Otherwise machines that are started one after the
//! other would wait for each other.

use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::health;
use crate::config::Config;

/// The variable with the path where systemd listens. Only set if systemd waits for the node.
const SOCKET: &str = "NOTIFY_SOCKET";

/// How long systemd waits for a node that is not ready; its own default timeout is 90 s.
const READY_TIMEOUT: Duration = Duration::from_secs(30);

/// Pause between two checks whether the node is ready.
const PAUSE: Duration = Duration::from_millis(50);

/// Reports to systemd that the node of these settings has started, once it is ready.
pub(super) async fn tell(config: Config) {
    let Some(socket) = std::env::var_os(SOCKET) else { return };
    let say = |state: &str| {
        let sent = UnixDatagram::unbound().and_then(|from| from.send_to(state.as_bytes(), &socket));
        if let Err(error) = sent {
            tracing::warn!(%error, "cannot tell systemd that the node has started");
        }
    };
    if timeout(READY_TIMEOUT, until_ready(&config)).await.is_err() {
        say("READY=1\nSTATUS=Not ready yet: no response from a quorum of the members");
        until_ready(&config).await;
    }
    say("READY=1\nSTATUS=Serving");
}

async fn until_ready(config: &Config) {
    while health::check(config).await.is_err() {
        sleep(PAUSE).await;
    }
}
