//! A client of the LDAP server of a node.

use conclave::node::Node;
use conclave_ldap::{
    Control, Entry, LdapResult, Message, Page, Request, Response, ResultCode, Scope, Search, message_length,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The setting that gives each node a port.
pub const LISTEN: &str = "ldap_listen = '127.0.0.1:0'\n";

/// A client's connection.
pub struct Connection {
    pub stream: Box<dyn conclave::app::ldap::Stream>,
    input: Vec<u8>,
    pub id: u32,
}

/// The responses to a search.
pub struct Found {
    pub entries: Vec<Entry>,
    pub result: LdapResult,
    /// The cookie of the next page.
    pub cookie: Vec<u8>,
}

impl Connection {
    pub async fn to(node: &Node) -> Self {
        Self::over(TcpStream::connect(node.ldap_addresses().plain.unwrap()).await.unwrap())
    }

    pub fn over(stream: impl conclave::app::ldap::Stream + 'static) -> Self {
        Self { stream: Box::new(stream), input: Vec::new(), id: 0 }
    }

    pub async fn send(&mut self, operation: Request, controls: Vec<Control>) {
        self.id += 1;
        let mut bytes = Vec::new();
        Message { id: self.id, operation, controls }.encode(&mut bytes);
        self.stream.write_all(&bytes).await.unwrap();
        self.stream.flush().await.unwrap();
    }

    /// `None` once the server has closed the connection.
    pub async fn receive(&mut self) -> Option<Message<Response>> {
        loop {
            if let Some(length) = message_length(&self.input, usize::MAX).unwrap() {
                return Some(Message::decode(&self.input.drain(..length).collect::<Vec<_>>()).unwrap());
            }
            self.stream.read_buf(&mut self.input).await.ok().filter(|read| *read > 0)?;
        }
    }

    pub async fn ask(&mut self, request: Request) -> Response {
        self.send(request, Vec::new()).await;
        self.receive().await.unwrap().operation
    }

    /// The result of a request that has one response.
    pub async fn result(&mut self, request: Request) -> LdapResult {
        match self.ask(request).await {
            Response::Bind(result)
            | Response::SearchDone(result)
            | Response::Compare(result)
            | Response::Extended { result, .. }
            | Response::Write(_, result) => result,
            other @ (Response::Entry(_) | Response::Reference(_)) => panic!("{other:?}"),
        }
    }

    pub async fn bind(&mut self, dn: &str, password: &str) -> ResultCode {
        self.result(Request::simple_bind(dn, password.as_bytes())).await.code
    }

    pub async fn run(&mut self, search: Search, controls: Vec<Control>) -> Found {
        self.send(Request::Search(search), controls).await;
        let mut entries = Vec::new();
        loop {
            let Message { id, operation, controls } = self.receive().await.unwrap();
            assert_eq!(id, self.id, "{operation:?}");
            if let Response::SearchDone(result) = operation {
                let cookie = Page::find(&controls).unwrap().map_or_default(|page| page.cookie);
                return Found { entries, result, cookie };
            }
            let Response::Entry(entry) = operation else { panic!("{operation:?}") };
            entries.push(entry);
        }
    }

    pub async fn search(&mut self, base: &str, filter: &str, attributes: &[&str]) -> Found {
        self.run(Search::new(base, Scope::Subtree, filter.parse().unwrap(), attributes), Vec::new()).await
    }

    /// The result of a search of everything, which says whether the connection is still bound.
    pub async fn reads(&mut self, base: &str) -> ResultCode {
        self.search(base, "(objectClass=*)", &["1.1"]).await.result.code
    }
}

impl Found {
    /// The first value of each DN, sorted and joined by spaces.
    #[track_caller]
    pub fn names(&self) -> String {
        assert_eq!(self.result.code, ResultCode::SUCCESS, "{:?}", self.result);
        let mut names: Vec<_> = self.entries.iter().map(|entry| name_in(&entry.dn)).collect();
        names.sort_unstable();
        names.join(" ")
    }

    /// The values of an attribute of the only entry, sorted.
    #[track_caller]
    pub fn values(&self, attribute: &str) -> Vec<&str> {
        let [entry] = &self.entries[..] else { panic!("{:?} {:?}", self.result, self.entries) };
        let mut values: Vec<_> =
            entry.values(attribute).iter().map(|value| str::from_utf8(value).unwrap()).collect();
        values.sort_unstable();
        values
    }
}

fn name_in(dn: &str) -> &str {
    dn.split(['=', ',']).nth(1).unwrap_or_default()
}
