//! A connection that hands out at most one line per read.
//!
//! lettre keeps its read buffer when it starts TLS. Plain text that an attacker has put behind the response to STARTTLS would
//! then be read as responses inside TLS (RFC 3207, section 4.2). With this connection, such text never reaches that buffer, and
//! makes the handshake fail.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use lettre::transport::smtp::client::AsyncTokioStream;
use tokio::io::{AsyncBufRead, AsyncRead, AsyncWrite, BufReader, ReadBuf};
use tokio::net::{TcpStream, ToSocketAddrs};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::app::outbound::load_system_tls;

#[derive(Debug)]
pub(super) struct LineByLine {
    stream: BufReader<Box<dyn Stream>>,
    peer: SocketAddr,
}

trait Stream: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {}

impl<S: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin> Stream for S {}

impl LineByLine {
    pub(super) async fn connect(server: impl ToSocketAddrs) -> io::Result<Self> {
        let tcp = open(server).await?;
        Ok(Self::new(tcp.peer_addr()?, Box::new(tcp)))
    }

    /// With TLS from the first byte on. lettre does that only on a connection of its own.
    pub(super) async fn connect_with_tls(host: &str, port: u16) -> io::Result<Self> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let tcp = open((host, port)).await?;
        let peer = tcp.peer_addr()?;

        let tls = TlsConnector::from(load_system_tls()?).connect(name, tcp).await?;
        Ok(Self::new(peer, Box::new(tls)))
    }

    fn new(peer: SocketAddr, stream: Box<dyn Stream>) -> Self {
        Self { stream: BufReader::new(stream), peer }
    }
}

/// lettre sends the end of a mail in a second write. That would wait until the server has acknowledged the first, often for 40 ms.
async fn open(server: impl ToSocketAddrs) -> io::Result<TcpStream> {
    let tcp = TcpStream::connect(server).await?;
    tcp.set_nodelay(true)?;
    Ok(tcp)
}

impl AsyncRead for LineByLine {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let received = ready!(Pin::new(&mut self.stream).poll_fill_buf(cx))?;
        let line = received.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default();
        let part = line.get(..to.remaining()).unwrap_or(line);
        to.put_slice(part);
        let length = part.len();
        Pin::new(&mut self.stream).consume(length);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for LineByLine {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

impl AsyncTokioStream for LineByLine {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.peer)
    }
}
