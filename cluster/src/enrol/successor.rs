//! The TLS settings with which a member answers the candidates of an earlier cluster's authority.

use std::sync::Arc;

use tokio::net::TcpStream;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::StartHandshake;

use super::EnrolHandler;
use crate::clock::{Clock, SystemClock};
use crate::identity::ClusterId;
use crate::network::tls;
use crate::pki::Authority;

/// It does not keep the authority's key, and its own key never leaves the memory.
pub(super) struct Successor {
    pub(super) predecessor: ClusterId,
    pub(super) config: Arc<ServerConfig>,
    pub(super) handler: Arc<dyn EnrolHandler>,
}

impl Successor {
    pub(super) fn new(earlier: &Authority, handler: Arc<dyn EnrolHandler>) -> Result<Self, String> {
        let own = earlier.issue_successor(SystemClock.now()).map_err(|error| error.to_string())?;
        let config = tls::enrolment(&own, tls::roots(&own.authority)?)?;
        Ok(Self { predecessor: earlier.cluster(), config: Arc::new(config), handler })
    }

    pub(super) fn is_named_by(&self, start: &StartHandshake<TcpStream>) -> bool {
        start.client_hello().server_name() == Some(self.predecessor.successor_name().as_str())
    }
}
