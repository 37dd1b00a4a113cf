//! WebSocket connections (RFC 6455) on which only the server sends messages.
//!
//! # Why not warp's filter
//! It moves the socket to a task of its own, with a read buffer of 128 KiB. Here the task of the connection continues, so the
//! socket still counts against the limits, keeps its write timeout, and is waited for when the server stops.
//!
//! A client may send only pings. A message closes the connection with the code 1003.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use tokio::io::{self, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};
use warp::http::header::{
    AUTHORIZATION, CONNECTION, HeaderName, HeaderValue, SEC_WEBSOCKET_ACCEPT, SEC_WEBSOCKET_KEY,
    SEC_WEBSOCKET_PROTOCOL, SEC_WEBSOCKET_VERSION, UPGRADE,
};
use warp::http::{HeaderMap, Method, Request, StatusCode};
use warp::reply::Response;

use super::problem::Problem;

/// A valid request to open a WebSocket.
#[derive(Debug)]
pub struct Handshake {
    accept: HeaderValue,
    subprotocol: &'static str,
}

/// Text messages that are sent together.
#[derive(Debug)]
pub struct Batch {
    pub messages: Vec<String>,
    /// Closes the connection with 1000 afterwards. If the batches end without this, the code is 1001: try another node.
    pub is_last: bool,
}

/// Carries the batches in a response, from the handler to the connection.
#[derive(Clone)]
struct Accepted(Arc<Mutex<Option<mpsc::Receiver<Batch>>>>);

/// A connection that becomes a WebSocket when its response has been sent.
pub(super) struct Upgrade {
    connection: OnUpgrade,
    batches: mpsc::Receiver<Batch>,
}

type Socket = WebSocketStream<TokioIo<hyper::upgrade::Upgraded>>;

impl Handshake {
    /// `None` if the request does not ask for a WebSocket.
    ///
    /// # Errors
    /// If the handshake is malformed, or does not offer the subprotocol.
    pub fn read(headers: &HeaderMap, subprotocol: &'static str) -> Result<Option<Self>, Problem> {
        let has = |name, wanted: &str| items(headers, name).any(|item| item.eq_ignore_ascii_case(wanted));
        let invalid = |detail: &str| Problem::bad_request("invalid_websocket", detail.to_owned());
        let key = headers.get(SEC_WEBSOCKET_KEY);
        if key.is_none() && !has(UPGRADE, "websocket") {
            return Ok(None);
        }
        if !has(UPGRADE, "websocket") || !has(CONNECTION, "upgrade") {
            return Err(invalid(
                "A WebSocket requires GET over HTTP/1.1, with the headers Upgrade: websocket and Connection: \
                 upgrade. Check that your reverse proxy forwards them.",
            ));
        }
        if !has(SEC_WEBSOCKET_VERSION, VERSION) {
            let problem = invalid("Sec-WebSocket-Version must be 13.");
            return Err(problem.with_header(SEC_WEBSOCKET_VERSION, HeaderValue::from_static(VERSION)));
        }
        let key = key.filter(|key| key.len() == KEY_CHARS);
        let key = key.ok_or_else(|| invalid("Sec-WebSocket-Key must be 16 bytes in Base64."))?;
        if !subprotocols(headers).any(|offered| offered == subprotocol) {
            return Err(invalid(&format!("Offer the WebSocket subprotocol {subprotocol}.")));
        }
        let accept = derive_accept_key(key.as_bytes()).try_into().map_err(|_| Problem::internal())?;
        Ok(Some(Self { accept, subprotocol }))
    }

    /// The response after which the batches are sent.
    pub fn accept(self, batches: mpsc::Receiver<Batch>) -> Response {
        let mut response = Response::default();
        *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
        response.headers_mut().extend([
            (CONNECTION, HeaderValue::from_static("upgrade")),
            (UPGRADE, HeaderValue::from_static("websocket")),
            (SEC_WEBSOCKET_ACCEPT, self.accept),
            (SEC_WEBSOCKET_PROTOCOL, HeaderValue::from_static(self.subprotocol)),
        ]);
        response.extensions_mut().insert(Accepted(Arc::new(Mutex::new(Some(batches)))));
        response
    }
}

/// The subprotocols that a request offers.
fn subprotocols(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    items(headers, SEC_WEBSOCKET_PROTOCOL)
}

/// Browsers cannot set headers for a WebSocket, so they offer their token as a subprotocol. This makes it the `Authorization`
/// of the request, before rate limits and access rules read that.
pub fn move_token(headers: &mut HeaderMap) {
    let token = subprotocols(headers).find_map(|offered| offered.strip_prefix("bearer."));
    if let Some(mut value) = token.and_then(|token| HeaderValue::try_from(format!("Bearer {token}")).ok()) {
        value.set_sensitive(true);
        headers.entry(AUTHORIZATION).or_insert(value);
    }
}

impl Upgrade {
    /// Takes the connection from a request that can be upgraded. Other requests lose their header `Upgrade`, so that no
    /// handler accepts them.
    pub(super) fn offered_by<B>(request: &mut Request<B>) -> Option<OnUpgrade> {
        let connection = request.extensions_mut().remove::<OnUpgrade>();
        let connection = connection.filter(|_| request.method() == Method::GET);
        if connection.is_none() {
            request.headers_mut().remove(UPGRADE);
        }
        connection
    }

    /// `None` unless the response comes from [`Handshake::accept`].
    pub(super) fn accepted_by(response: &mut Response, connection: OnUpgrade) -> Option<Self> {
        let Accepted(batches) = response.extensions_mut().remove()?;
        let batches = batches.lock().unwrap_or_else(PoisonError::into_inner).take()?;
        Some(Self { connection, batches })
    }

    /// Sends the batches until either side closes the connection.
    pub(super) async fn serve(self) {
        let Ok(connection) = self.connection.await else { return };
        let config = WebSocketConfig::default()
            .read_buffer_size(MAX_INCOMING_BYTES)
            .max_frame_size(Some(MAX_INCOMING_BYTES))
            .max_message_size(Some(MAX_INCOMING_BYTES))
            .write_buffer_size(WRITE_BYTES)
            .max_write_buffer_size(MAX_UNSENT_BYTES);
        let mut socket = Socket::from_raw_socket(TokioIo::new(connection), Role::Server, Some(config)).await;
        // Errors are not logged: they may quote what the client sent.
        if let Ok(frame) = send_all(&mut socket, self.batches).await {
            let _ = timeout(CLOSE_TIMEOUT, close(socket, frame)).await;
        }
    }
}

/// Returns the frame to close with; `None` if the client has closed.
async fn send_all(
    socket: &mut Socket,
    mut batches: mpsc::Receiver<Batch>,
) -> Result<Option<CloseFrame>, Error> {
    let (code, reason) = loop {
        tokio::select! {
            batch = batches.recv() => {
                let Some(batch) = batch else { break (CloseCode::Away, "Reconnect to any node.") };
                for message in batch.messages {
                    socket.feed(Message::text(message)).await?;
                }
                socket.flush().await?;
                if batch.is_last {
                    break (CloseCode::Normal, "");
                }
            }
            received = socket.next() => match received {
                // Sends the pong, so that a client that does not read cannot pile them up.
                Some(Ok(Message::Ping(_) | Message::Pong(_))) => socket.flush().await?,
                Some(Ok(Message::Close(_))) | None => return Ok(None),
                Some(Ok(_) | Err(Error::Capacity(_))) => {
                    break (CloseCode::Unsupported, "This WebSocket accepts no messages.");
                }
                Some(Err(_)) => break (CloseCode::Protocol, ""),
            },
        }
    };
    Ok(Some(CloseFrame { code, reason: reason.into() }))
}

async fn close(mut socket: Socket, frame: Option<CloseFrame>) -> Result<(), Error> {
    if frame.is_some() {
        socket.send(Message::Close(frame)).await?;
    }
    // Waits for the client's close frame, or responds to it.
    while let Some(Ok(_)) = socket.next().await {}
    // Unread bytes would reset the connection, and the client might lose the last frames.
    socket.get_mut().shutdown().await?;
    io::copy(socket.get_mut(), &mut io::sink()).await?;
    Ok(())
}

/// The items of a header that is a comma-separated list.
fn items(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim)
}

const VERSION: &str = "13";
const KEY_CHARS: usize = 24;
/// Clients send only control frames, of at most 125 bytes.
const MAX_INCOMING_BYTES: usize = 1024;
/// Messages are collected up to this size before they are written.
const WRITE_BYTES: usize = 8 * 1024;
const MAX_UNSENT_BYTES: usize = 1024 * 1024;
/// Shorter than the drain timeout, so that a silent client does not use it up.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
