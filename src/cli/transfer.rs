//! Requests to a node on this machine whose bodies do not fit into memory. They are sent and received in parts.

use std::io;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream;
use http_body_util::{BodyExt, Empty, StreamBody, combinators::BoxBody};
use hyper::body::{Frame, Incoming};
use hyper::client::conn::http1;
use hyper::{Method, Request, Response, header};
use hyper_util::rt::TokioIo;
use tokio::fs::File;
use tokio::io::AsyncReadExt;
use tokio::time::timeout;

use super::{Failure, ask, operator};
use crate::config::Config;

/// Timeout between two parts, and for a connection.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);
/// Timeout of a whole request: a restore answers only when it is complete.
const LONGEST: Duration = Duration::from_hours(48);
const PART_BYTES: usize = 256 * 1024;
/// Longer than any error answer.
const MAX_REFUSAL_BYTES: usize = 64 * 1024;
const INTERRUPTED: &str = "the connection to the node broke, and the outcome is unknown: the cluster may still finish the \
                           restore. If it does, the account's audit log has the event `account.restore`";

type Body = BoxBody<Bytes, io::Error>;

/// Sends a GET request, and returns the reply when its body begins.
///
/// # Errors
/// A message for the operator: no node answers, or the node refuses.
pub(super) async fn get(config: &Config, path: &str) -> Result<Response<Incoming>, Failure> {
    let body = || async { Ok::<_, io::Error>((Empty::new().map_err(|never| match never {}).boxed(), 0)) };
    send(config, &Method::GET, path, body).await
}

/// Sends a file, and returns the answer of the node.
///
/// # Errors
/// As [`get`], and when the file cannot be read.
pub(super) async fn post_file(config: &Config, path: &str, file: &Path) -> Result<String, Failure> {
    let body = || async {
        let file = File::open(file).await?;
        let length = file.metadata().await?.len();
        let parts = stream::try_unfold(file, |mut file| async move {
            let mut part = Vec::with_capacity(PART_BYTES);
            let count = (&mut file).take(PART_BYTES as u64).read_to_end(&mut part).await?;
            Ok((count > 0).then(|| (Frame::data(Bytes::from(part)), file)))
        });
        Ok((BodyExt::boxed(StreamBody::new(parts)), length))
    };
    let response = send(config, &Method::POST, path, body).await?;
    text(response).await
}

/// Returns the next part of a reply; `None` at its end.
///
/// # Errors
/// When the connection breaks, or no data arrives for a minute.
pub(super) async fn next_part(body: &mut Incoming) -> io::Result<Option<Bytes>> {
    loop {
        match timeout(IDLE_TIMEOUT, body.frame()).await? {
            None => return Ok(None),
            Some(Err(error)) => return Err(io::Error::other(error)),
            // Other frames are trailers, which our nodes do not send.
            Some(Ok(frame)) => {
                if let Ok(bytes) = frame.into_data() {
                    return Ok(Some(bytes));
                }
            }
        }
    }
}

async fn send<F>(
    config: &Config,
    method: &Method,
    path: &str,
    body: impl Fn() -> F,
) -> Result<Response<Incoming>, Failure>
where
    F: Future<Output = io::Result<(Body, u64)>>,
{
    let mut refused = None;
    // During a key rotation, the node may not know the first key yet.
    for token in operator::keys(config)?.operator_tokens() {
        let (body, length) = body().await?;
        let mut bearer = header::HeaderValue::try_from(format!("Bearer {}", token.expose()))?;
        bearer.set_sensitive(true);
        let request = Request::builder()
            .method(method.clone())
            .uri(path)
            .header(header::HOST, config.http_listen.to_string())
            .header(header::AUTHORIZATION, bearer)
            .header(header::CONTENT_LENGTH, length)
            .body(body)?;
        let response = exchange(config, request).await?;
        match response.status().as_u16() {
            200 => return Ok(response),
            401 => refused = Some(text(response).await?),
            status => return Err(operator::rejection(config, status, &text(response).await?)),
        }
    }
    Err(operator::rejection(config, 401, &refused.unwrap_or_default()))
}

async fn exchange(config: &Config, request: Request<Body>) -> Result<Response<Incoming>, Failure> {
    let connected = timeout(IDLE_TIMEOUT, ask::connect(config)).await.map_err(io::Error::from).flatten();
    let stream = connected.map_err(|error| ask::no_answer(config, &error))?;
    let broken = |error: hyper::Error| ask::no_answer(config, &ask::io_error(error));
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(broken)?;
    // The task ends when the reply's body has been read.
    tokio::spawn(connection);
    let is_upload = request.method() == Method::POST;
    let answered = timeout(LONGEST, sender.send_request(request)).await;
    let answered = answered.map_err(|late| ask::no_answer(config, &late.into()))?;
    answered.map_err(|error| {
        if is_upload && !error.is_parse() { format!("{INTERRUPTED} ({error})").into() } else { broken(error) }
    })
}

async fn text(mut response: Response<Incoming>) -> Result<String, Failure> {
    let mut said = Vec::new();
    while let Some(part) = next_part(response.body_mut()).await? {
        said.extend_from_slice(&part);
        if said.len() > MAX_REFUSAL_BYTES {
            break;
        }
    }
    Ok(String::from_utf8_lossy(&said).into_owned())
}
