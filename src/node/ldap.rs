//! The ports of the LDAP server. They share the limits on connections with the HTTP port, and by default its certificate.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::NodeError;
use crate::app::App;
use crate::app::ldap::{Connection, Transport};
use crate::config::{Config, LdapPorts};
use crate::http::Connections;
use crate::http::tls::Tls;

/// The listening ports. Dropping them closes all their connections.
pub(super) struct Listeners {
    /// The addresses, with the ports that the system has chosen for 0.
    pub(super) ports: LdapPorts,
    _accepting: JoinSet<()>,
}

/// What the connections of one port need.
#[derive(Clone)]
struct Port {
    app: Arc<App>,
    connections: Connections,
    tls: Option<Arc<Tls>>,
    transport: Transport,
    request_timeout: Duration,
}

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
const CERTIFICATE_CHECK: Duration = Duration::from_secs(1);

impl Listeners {
    pub(super) async fn bind(
        config: &Config,
        app: &Arc<App>,
        own_tls: Option<Tls>,
        http_tls: Option<Arc<Tls>>,
        connections: Connections,
    ) -> Result<Self, NodeError> {
        let (own_tls, mut accepting) = (own_tls.map(Arc::new), JoinSet::new());
        if let Some(tls) = &own_tls {
            accepting.spawn(Arc::clone(tls).watch(CERTIFICATE_CHECK));
        }
        let tls = own_tls.or(http_tls);
        let plain = if tls.is_some() { Transport::BeforeStartTls } else { Transport::Plain };
        let port = Port {
            app: Arc::clone(app),
            connections,
            tls,
            transport: plain,
            request_timeout: config.request_timeout,
        };
        let mut ports = config.ldap;
        for (address, transport) in [(&mut ports.plain, plain), (&mut ports.tls, Transport::Tls)] {
            let Some(address) = address else { continue };
            let configured = *address;
            let failed = |source| NodeError::Listen { address: configured, source };
            let listener = TcpListener::bind(configured).await.map_err(failed)?;
            *address = listener.local_addr().map_err(failed)?;
            tracing::info!(%address, tls = transport == Transport::Tls, "serving LDAP");
            accepting.spawn(Port { transport, ..port.clone() }.accept(listener));
        }
        if ports.plain.is_some() || ports.tls.is_some() {
            accepting.spawn(Arc::clone(app).keep_ldap_indexes());
        }
        Ok(Self { ports, _accepting: accepting })
    }
}

impl Port {
    async fn accept(self, listener: TcpListener) {
        let mut tasks = JoinSet::new();
        loop {
            tokio::select! {
                accepted = listener.accept() => match accepted {
                    Ok((stream, peer)) => drop(tasks.spawn(self.clone().serve(stream, peer))),
                    Err(error) => {
                        // Most likely no file descriptor is free: an immediate retry would only waste CPU time.
                        tracing::warn!(%error, "cannot accept an LDAP connection");
                        tokio::time::sleep(Duration::from_millis(50)).await;
                    }
                },
                Some(_) = tasks.join_next() => {}
            }
        }
    }

    async fn serve(self, mut stream: TcpStream, peer: SocketAddr) {
        let Some(_slot) = self.connections.take_usual(peer.ip()) else {
            return tracing::debug!(%peer, "too many connections: an LDAP connection is closed");
        };
        let _ = stream.set_nodelay(true);
        let mut connection = Connection::new(self.app, peer.ip(), self.transport, self.request_timeout);
        let wants_tls = self.transport == Transport::Tls || connection.serve(&mut stream).await;
        let Some(tls) = self.tls.filter(|_| wants_tls) else { return };
        match timeout(HANDSHAKE_TIMEOUT, tls.acceptor_without_alpn().accept(stream)).await {
            Ok(Ok(mut stream)) => _ = connection.serve(&mut stream).await,
            Ok(Err(error)) => {
                tracing::debug!(%peer, %error, "the TLS handshake of an LDAP connection failed");
            }
            Err(_) => tracing::debug!(%peer, "the TLS handshake of an LDAP connection timed out"),
        }
    }
}
