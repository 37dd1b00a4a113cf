//! Sends requests to a server that the node's settings name, such as an S3 endpoint, over a pool of connections.
//!
//! The operator has chosen the server, so it may be private or without TLS, and needs no entry in `outbound_allow`.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{ACCEPT, HeaderValue};
use hyper::{HeaderMap, Method, Request, Response};
use tokio::time::{Instant, timeout};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::{NamedBy, NotFetched, Outbound, PlainHosts, Target, handshake, load_tls};
use crate::config::{Destination, OutboundProxy, text};

/// A server of the operator.
pub(in crate::app) struct Endpoint {
    outbound: Outbound,
    target: Target,
    idle: Mutex<Vec<(Instant, Sender)>>,
}

/// An idempotent request. Its path and body may contain secrets, so it has no `Debug`, and no error quotes it.
pub(in crate::app) struct EndpointRequest {
    pub(in crate::app) method: Method,
    /// With the query. It replaces the path of the endpoint's URL.
    pub(in crate::app) path: Option<String>,
    pub(in crate::app) headers: HeaderMap,
    pub(in crate::app) body: Bytes,
    /// A longer response fails with [`io::ErrorKind::FileTooLarge`].
    pub(in crate::app) max_bytes: usize,
}

type Sender = SendRequest<Full<Bytes>>;

impl Endpoint {
    /// Trusts the certificate authorities in `ca_file`, and those of the system.
    pub(in crate::app) fn new(
        url: &str,
        proxy: Option<&OutboundProxy>,
        ca_file: Option<&Path>,
    ) -> io::Result<Self> {
        let target = Target::parse_with(url, PlainHosts::Listed).map_err(into_io_error)?;
        let host = target.host().parse::<Destination>().map_err(io::Error::other)?;
        let mut outbound = Outbound::new(vec![host]).with_proxy(proxy.cloned());

        if let Some(path) = ca_file {
            let tls = load_ca_file(path).map_err(|error| {
                io::Error::other(format!("cannot use the CA file {}: {error}", path.display()))
            })?;
            outbound.tls = tls.into();
        }
        Ok(Self { outbound, target, idle: Mutex::default() })
    }

    /// The host, and the port if the URL has one.
    pub(in crate::app) fn authority(&self) -> &str {
        self.target.authority.as_str()
    }

    /// Sends a request. Redirects are returned, not followed.
    pub(in crate::app) async fn send(&self, outgoing: EndpointRequest) -> io::Result<Response<Bytes>> {
        let limit = transfer_time(outgoing.body.len());
        let mut request = self.target.request(outgoing.method, outgoing.body).map_err(into_io_error)?;
        request.headers_mut().insert(ACCEPT, HeaderValue::from_static("*/*"));
        request.headers_mut().extend(outgoing.headers);
        if let Some(path) = outgoing.path {
            *request.uri_mut() = path.parse::<hyper::Uri>().map_err(io::Error::other)?;
        }

        let (sender, response) = within(limit, Box::pin(self.begin_exchange(request))).await??;
        let (head, body) = response.into_parts();
        let body = within(transfer_time(outgoing.max_bytes), read_body(body, outgoing.max_bytes)).await??;

        self.idle.lock().unwrap_or_else(PoisonError::into_inner).push((Instant::now(), sender));
        Ok(Response::from_parts(head, body))
    }

    async fn begin_exchange(
        &self,
        request: Request<Full<Bytes>>,
    ) -> io::Result<(Sender, Response<Incoming>)> {
        // The server may close an idle connection at any moment, so a failure on it does not count.
        if let Some(mut sender) = self.take_idle()
            && sender.ready().await.is_ok()
        {
            let sent = sender.send_request(request.clone()).await;
            if let Ok(response) = sent {
                return Ok((sender, response));
            }
        }

        let connecting = self.outbound.connect(&self.target, NamedBy::Administrator, CONNECT_TIMEOUT);
        let stream = within(CONNECT_TIMEOUT, connecting).await?.map_err(into_io_error)?;
        let (mut sender, connection) = handshake(stream).await?;
        // The task sends and receives the data, and ends with the sender.
        drop(tokio::spawn(connection));

        let response = sender.send_request(request).await.map_err(io::Error::other)?;
        Ok((sender, response))
    }

    fn take_idle(&self) -> Option<Sender> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        idle.retain(|(since, _)| since.elapsed() < MAX_IDLE_TIME);
        idle.pop().map(|(_, sender)| sender)
    }
}

async fn read_body(mut body: Incoming, max_bytes: usize) -> io::Result<Bytes> {
    let mut read = Vec::new();
    while let Some(frame) = within(MAX_SILENCE, body.frame()).await? {
        let Ok(data) = frame.map_err(io::Error::other)?.into_data() else { continue };
        if read.len() + data.len() > max_bytes {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        read.extend_from_slice(&data);
    }

    read.shrink_to_fit();
    Ok(read.into())
}

async fn within<T>(limit: Duration, work: impl Future<Output = T>) -> io::Result<T> {
    timeout(limit, work).await.map_err(|_| into_io_error(NotFetched::TooSlow(limit)))
}

fn transfer_time(bytes: usize) -> Duration {
    MAX_SILENCE + Duration::from_secs((bytes / MIN_BYTES_PER_SECOND) as u64)
}

fn load_ca_file(path: &Path) -> io::Result<Arc<ClientConfig>> {
    let pem = text::read_pem(path)?;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem.as_bytes()).map_while(Result::ok));
    if roots.is_empty() {
        return Err(io::Error::other("it has no certificate in PEM format"));
    }
    load_tls(roots)
}

fn into_io_error(error: NotFetched) -> io::Error {
    if let NotFetched::Failed(cause) = error { cause } else { io::Error::other(error) }
}

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_SILENCE: Duration = Duration::from_secs(20);
const MIN_BYTES_PER_SECOND: usize = 64 * 1024;
/// A firewall may forget an idle connection silently, and the next request on it would time out.
const MAX_IDLE_TIME: Duration = Duration::from_secs(15);
