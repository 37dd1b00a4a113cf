//! Serves the mock application on a loopback port.

use conclave_scim::outbound::mock::Application;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

/// Returns the base URL.
pub(super) async fn serve(application: &Application) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let application = application.clone();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(respond(application.clone(), stream));
        }
    });
    url
}

/// Until the client has gone, or a request is to get no response.
async fn respond(application: Application, stream: TcpStream) -> Option<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if stream.read_line(&mut head).await.ok()? == 0 {
                return None;
            }
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        stream.read_exact(&mut body).await.ok()?;

        let words: Vec<&str> = head.split(' ').collect();
        let response = application.handle_http(words[0], words[1], &body)?;
        let retry_after = response.retry_after.map(|delay| format!("retry-after: {}\r\n", delay.as_secs()));
        let head = format!(
            "HTTP/1.1 {} x\r\n{}content-length: {}\r\n\r\n",
            response.status,
            retry_after.unwrap_or_default(),
            response.body.len()
        );
        stream.write_all(&[head.into_bytes(), response.body].concat()).await.ok()?;
    }
}
