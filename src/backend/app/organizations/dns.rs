//! Asks a recursive DNS server for TXT records: by UDP, and by TCP if the response does not fit.
//!
//! # Why no resolver library
//! This is one kind of query, without a cache, because its caller has just published the record. `simple-dns` reads the messages.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, TYPE};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

/// Why it is unknown whether a record exists.
#[derive(Debug, thiserror::Error)]
pub(super) enum LookupError {
    #[error("the DNS server responded with {0:?}")]
    Rejected(RCODE),
    #[error("no DNS server responded")]
    NoResponse,
    #[error("{0}")]
    Failed(#[from] io::Error),
}

const PORT: u16 = 53;
const TIMEOUT: Duration = Duration::from_millis(1_200);
const ROUNDS: usize = 2;

/// The servers in `/etc/resolv.conf`.
pub(super) fn read_system_servers() -> io::Result<Vec<SocketAddr>> {
    Ok(parse_servers(&std::fs::read_to_string("/etc/resolv.conf")?))
}

/// The values of the records with this name; none if the name does not exist. The servers are tried in turn.
pub(super) async fn look_up_txt(servers: &[SocketAddr], name: &str) -> Result<Vec<String>, LookupError> {
    // A name that is too long for the DNS has no records.
    let Ok(name) = Name::new(name) else { return Ok(Vec::new()) };

    let mut last = LookupError::NoResponse;
    for server in servers.iter().cycle().take(ROUNDS * servers.len()) {
        match timeout(TIMEOUT, ask(*server, &name)).await {
            Ok(Ok(values)) => return Ok(values),
            Ok(Err(error)) => last = error,
            Err(_) => {}
        }
    }
    Err(last)
}

async fn ask(server: SocketAddr, name: &Name<'_>) -> Result<Vec<String>, LookupError> {
    // With the random port, this is all that keeps a stranger from forging the response.
    let mut id = [0; 2];
    aws_lc_rs::rand::fill(&mut id).map_err(|_| io::Error::other("no randomness"))?;

    let mut query = Packet::new_query(u16::from_be_bytes(id));
    query.set_flags(PacketFlag::RECURSION_DESIRED);
    query.questions.push(Question::new(name.clone(), TYPE::TXT.into(), CLASS::IN.into(), false));
    let bytes = query.build_bytes_vec().map_err(io::Error::other)?;

    let mut received = exchange_by_udp(server, &bytes).await?;
    if is_truncated(&received) {
        received = exchange_by_tcp(server, &bytes).await?;
    }
    read_values(&query, &received)
}

async fn exchange_by_udp(server: SocketAddr, query: &[u8]) -> io::Result<Vec<u8>> {
    let any =
        if server.is_ipv4() { IpAddr::from(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(query).await?;

    let mut response = vec![0; 4_096];
    let length = socket.recv(&mut response).await?;
    response.truncate(length);
    Ok(response)
}

async fn exchange_by_tcp(server: SocketAddr, query: &[u8]) -> io::Result<Vec<u8>> {
    let length = u16::try_from(query.len()).map_err(io::Error::other)?;
    let mut stream = TcpStream::connect(server).await?;
    stream.write_all(&[length.to_be_bytes().as_slice(), query].concat()).await?;

    let mut response = vec![0; usize::from(stream.read_u16().await?)];
    stream.read_exact(&mut response).await?;
    Ok(response)
}

/// Reads the bit itself, because such a message may end within a record.
fn is_truncated(response: &[u8]) -> bool {
    response.get(2).is_some_and(|flags| flags & 0x02 != 0)
}

/// The server has followed any CNAME, so every TXT record among the answers counts.
pub(super) fn read_values(query: &Packet<'_>, received: &[u8]) -> Result<Vec<String>, LookupError> {
    let response = Packet::parse(received).map_err(io::Error::other)?;
    let names = |packet: &Packet<'_>| -> Vec<String> {
        packet.questions.iter().map(|question| question.qname.to_string().to_ascii_lowercase()).collect()
    };
    if response.id() != query.id() || !response.has_flags(PacketFlag::RESPONSE) {
        return Err(io::Error::other("the response belongs to another query").into());
    }
    if !matches!(response.rcode(), RCODE::NoError | RCODE::NameError) {
        return Err(LookupError::Rejected(response.rcode()));
    }
    if names(&response) != names(query) {
        return Err(io::Error::other("the response is about another name").into());
    }

    let text_of = |data| if let RData::TXT(text) = data { String::try_from(text).ok() } else { None };
    Ok(response.answers.into_iter().filter_map(|record| text_of(record.rdata)).collect())
}

fn parse_servers(configuration: &str) -> Vec<SocketAddr> {
    let address_in =
        |line: &str| line.trim().strip_prefix("nameserver")?.split_whitespace().next()?.parse().ok();
    configuration
        .lines()
        .filter_map(address_in)
        .map(|address: IpAddr| SocketAddr::new(address, PORT))
        .collect()
}

#[cfg(test)]
mod tests {
    use simple_dns::ResourceRecord;
    use simple_dns::rdata::TXT;
    use tokio::net::TcpListener;

    use super::*;

    const NAME: &str = "_domain-verification.acme.example";

    fn respond(query: &[u8], edit: impl FnOnce(&mut Packet<'_>)) -> Vec<u8> {
        let query = Packet::parse(query).unwrap();
        let mut response = Packet::new_reply(query.id());
        response.questions.clone_from(&query.questions);
        let parts = TXT::new().with_string("two ").unwrap().with_string("parts").unwrap();
        response.answers.push(ResourceRecord::new(
            Name::new(NAME).unwrap(),
            CLASS::IN,
            60,
            RData::TXT(parts),
        ));
        edit(&mut response);
        response.build_bytes_vec().unwrap()
    }

    fn serve(socket: UdpSocket, edit: fn(&mut Packet<'_>)) -> SocketAddr {
        let address = socket.local_addr().unwrap();
        tokio::spawn(async move {
            let mut query = [0; 512];
            while let Ok((length, from)) = socket.recv_from(&mut query).await {
                socket.send_to(&respond(&query[..length], edit), from).await.unwrap();
            }
        });
        address
    }

    async fn start(edit: fn(&mut Packet<'_>)) -> SocketAddr {
        serve(UdpSocket::bind("127.0.0.1:0").await.unwrap(), edit)
    }

    #[tokio::test]
    async fn a_missing_name_is_an_answer_and_a_failure_is_none() {
        let missing = start(|response| {
            response.answers.clear();
            *response.rcode_mut() = RCODE::NameError;
        });
        let failing = start(|response| *response.rcode_mut() = RCODE::ServerFailure).await;
        let working = start(|_| {}).await;

        assert!(look_up_txt(&[missing.await], NAME).await.unwrap().is_empty());
        assert!(matches!(look_up_txt(&[failing], NAME).await, Err(LookupError::Rejected(_))));
        assert_eq!(look_up_txt(&[failing, working], NAME).await.unwrap(), ["two parts"]);
    }

    #[tokio::test]
    async fn a_response_to_another_query_proves_nothing() {
        let other_id = start(|response| response.set_id(response.id() ^ 1)).await;
        let other_name =
            start(|response| response.questions[0].qname = Name::new("other.example").unwrap()).await;

        for server in [other_id, other_name] {
            assert!(matches!(look_up_txt(&[server], NAME).await, Err(LookupError::Failed(_))));
        }
    }

    #[tokio::test]
    async fn a_truncated_response_is_read_again_by_tcp() {
        let (listener, socket) = loop {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            if let Ok(socket) = UdpSocket::bind(listener.local_addr().unwrap()).await {
                break (listener, socket);
            }
        };
        let server = serve(socket, |response| {
            response.answers.clear();
            response.set_flags(PacketFlag::TRUNCATION);
        });
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut query = vec![0; usize::from(stream.read_u16().await.unwrap())];
            stream.read_exact(&mut query).await.unwrap();
            let response = respond(&query, |_| {});
            stream.write_u16(u16::try_from(response.len()).unwrap()).await.unwrap();
            stream.write_all(&response).await.unwrap();
        });

        assert_eq!(look_up_txt(&[server], NAME).await.unwrap(), ["two parts"]);
    }

    #[test]
    fn the_systems_servers_are_those_of_its_nameserver_lines() {
        let servers = parse_servers(
            "# nameserver 127.0.0.9\nsearch example\nnameserver 127.0.0.53\n nameserver\t::1 # local\n",
        );
        assert_eq!(servers, ["127.0.0.53:53".parse().unwrap(), "[::1]:53".parse().unwrap()]);
    }
}
