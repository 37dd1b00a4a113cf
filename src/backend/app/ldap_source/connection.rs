//! One connection to an LDAP server, with one request at a time. Referrals are never followed.

use std::io;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use conclave_ldap::{
    Compare, Entry, LdapResult, Message, Modify, Page, Request, Response, ResultCode, Search,
    estimate_decoded_bytes, message_length,
};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout_at};
use tokio_rustls::rustls;
use tokio_rustls::rustls::pki_types::ServerName;
use zeroize::Zeroizing;

use super::groups::{MEMBER, MEMBER_UID, UNIQUE_MEMBER};
use super::{Fault, Step};
use crate::app::outbound::{Outbound, Reservation, ResponseMemory};
use crate::domain::AccountId;
use crate::domain::directory::ldap::LdapUrl;
use crate::domain::user::attributes;

pub(super) struct Connection {
    stream: Box<dyn Stream>,
    received: BytesMut,
    received_bytes: usize,
    last_id: u32,
    pub(super) is_encrypted: bool,
    pub(super) limits: Limits,
    /// For `received`, and for the last message.
    message_memory: Reservation,
    /// For what callers keep of all entries so far.
    kept_memory: Reservation,
}

/// What a server may cost.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    pub(super) deadline: Instant,
    /// The longest wait for one message, however far the deadline is.
    pub(super) silence: Duration,
    /// The most bytes that it may send on one connection.
    bytes: usize,
}

pub(super) type Visit<'v> = dyn FnMut(Entry) -> Result<(), Fault> + Send + 'v;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// `slapd` sends all members of a group in one message. This is enough for a quarter of a million.
const MAX_MESSAGE_BYTES: usize = 16 << 20;
/// A DN takes many times its length when it is parsed.
pub(super) const MAX_DN_BYTES: usize = 4_096;
/// The default size limit of `slapd`, and half the `MaxPageSize` of Active Directory.
const PAGE_SIZE: u32 = 500;
const MAX_SILENCE: Duration = Duration::from_mins(1);
/// The longest wait for memory that other responses hold.
const MAX_MEMORY_WAIT: Duration = Duration::from_secs(30);
const READ_BYTES: usize = 16 * 1024;
/// A person or a group without its texts, in the lists and indexes of a sync.
const KEPT_ENTRY_BYTES: usize = 384;
/// The position or the hash of a member.
const KEPT_VALUE_BYTES: usize = 16;
const TOO_SLOW: &str = "no response in time";

impl Limits {
    pub(super) const fn new(deadline: Instant, bytes: usize) -> Self {
        Self { deadline, silence: MAX_SILENCE, bytes }
    }
}

impl Connection {
    /// Connects with TLS. Only `ldap://` on this machine does without, because nothing leaves it.
    pub(super) async fn open(
        outbound: &Outbound,
        (account, url): (AccountId, &LdapUrl),
        authorities: &[Vec<u8>],
        limits: Limits,
    ) -> Result<Self, Fault> {
        let tcp = match timeout_at(limits.deadline, outbound.connect_ldap(account, url)).await {
            Ok(result) => result.map_err(|error| Step::Address.fault(error))?,
            Err(_) => return Err(Step::Address.fault(TOO_SLOW)),
        };
        let is_local = tcp.peer_addr().is_ok_and(|peer| peer.ip().to_canonical().is_loopback());
        let mut plain = Self {
            stream: Box::new(tcp),
            received: BytesMut::new(),
            received_bytes: 0,
            last_id: 0,
            is_encrypted: false,
            limits,
            message_memory: outbound.memory.open(account),
            kept_memory: outbound.memory.open(account),
        };
        if !url.is_ldaps {
            // With certificates, the administrator expects TLS here too: the port may be a tunnel.
            if is_local && authorities.is_empty() {
                return Ok(plain);
            }
            plain.start_tls().await.map_err(|error| Step::Tls.fault(error))?;
        }
        let stream = plain.stream;
        let handshake = async {
            let name = ServerName::try_from(url.host.clone()).map_err(io::Error::other)?;
            outbound.ldap_tls(authorities)?.connect(name, stream).await
        };
        let tls = within(limits.deadline, handshake).await.map_err(|error| handshake_fault(&error))?;
        Ok(Self { stream: Box::new(tls), is_encrypted: true, ..plain })
    }

    /// Counts all further responses against the memory for syncs. Call this before the first search.
    pub(super) fn count_as_sync(&mut self, memory: &ResponseMemory, account: AccountId) {
        self.message_memory = memory.open_for_sync(account);
        self.kept_memory = memory.open_for_sync(account);
    }

    /// A simple bind. The caller must reject empty passwords, for which servers report success.
    pub(super) async fn bind(&mut self, dn: &str, password: &[u8]) -> Result<LdapResult, Fault> {
        let exchange = async {
            self.send(Request::simple_bind(dn, password), None).await?;
            if let Response::Bind(result) = self.receive().await?.operation {
                Ok(result)
            } else {
                Err(unexpected())
            }
        };
        exchange.await.map_err(|error| Step::Bind.fault(error))
    }

    pub(super) async fn modify(&mut self, modify: Modify) -> io::Result<LdapResult> {
        self.send(Request::Modify(modify), None).await?;
        if let Response::Write(_, result) = self.receive().await?.operation {
            Ok(result)
        } else {
            Err(unexpected())
        }
    }

    /// Returns only the result code.
    pub(super) async fn compare(&mut self, compare: Compare) -> io::Result<ResultCode> {
        self.send(Request::Compare(compare), None).await?;
        if let Response::Compare(result) = self.receive().await?.operation {
            Ok(result.code)
        } else {
            Err(unexpected())
        }
    }

    /// Passes all results to `visit`. A search that the server cuts short is a fault, unless it has a size limit of its own.
    ///
    /// `visit` may keep no more of an entry than [`estimate_kept_bytes`] counts.
    pub(super) async fn search(&mut self, search: Search, visit: &mut Visit<'_>) -> Result<(), Fault> {
        let result = if search.size_limit > 0 {
            self.read_first(&search, visit).await?
        } else {
            self.read_all(&search, visit).await?
        };
        if result.code == ResultCode::SUCCESS {
            return Ok(());
        }

        let is_cut = result.code == ResultCode::SIZE_LIMIT_EXCEEDED;
        let hint = if is_cut { "; raise the server's size limit for `bind_dn`" } else { "" };
        Err(Step::Search.fault(format!("below {}, {}{hint}", search.base, describe(&result))))
    }

    /// The one result of a search, unless it does not exist or may not be read.
    pub(super) async fn read_one(&mut self, search: Search) -> Result<Option<Entry>, Fault> {
        let mut found = None;
        let mut keep = |entry| {
            found = Some(entry);
            Ok(())
        };

        let (result, _) = self.read_page(&search, None, &mut keep).await?;
        if [ResultCode::BUSY, ResultCode::UNAVAILABLE].contains(&result.code) {
            return Err(Step::Search.fault(describe(&result)));
        }
        Ok(found)
    }

    async fn read_all(&mut self, search: &Search, visit: &mut Visit<'_>) -> Result<LdapResult, Fault> {
        let mut page = Page { size: PAGE_SIZE, cookie: Vec::new() };
        loop {
            let (result, cookie) = self.read_page(search, Some(&page), visit).await?;
            if result.code != ResultCode::SUCCESS || cookie.is_empty() {
                return Ok(result);
            }
            page.cookie = cookie;
        }
    }

    /// Reads up to the search's size limit. Samba ignores that limit, so this asks for a page of that size too.
    async fn read_first(&mut self, search: &Search, visit: &mut Visit<'_>) -> Result<LdapResult, Fault> {
        let mut page = Page { size: search.size_limit, cookie: Vec::new() };
        let mut left = search.size_limit;
        let result = loop {
            let mut count = |entry| {
                let Some(fewer) = left.checked_sub(1) else { return Ok(()) };
                left = fewer;
                visit(entry)
            };
            let (result, cookie) = self.read_page(search, Some(&page), &mut count).await?;
            // `slapd` can forbid pages.
            if result.code == ResultCode::ADMIN_LIMIT_EXCEEDED && page.cookie.is_empty() {
                break self.read_page(search, None, &mut count).await?.0;
            }
            if result.code != ResultCode::SUCCESS || cookie.is_empty() {
                break result;
            }

            // A page may be short. One of the size 0 has the server free the rest.
            page = Page { size: left, cookie };
            if left == 0 {
                self.read_page(search, Some(&page), &mut |_| Ok(())).await?;
                break result;
            }
        };
        Ok(if result.code == ResultCode::SIZE_LIMIT_EXCEEDED { LdapResult::SUCCESS } else { result })
    }

    /// Sends one request. Returns its result, and the cookie of the next page if there is one.
    async fn read_page(
        &mut self,
        search: &Search,
        page: Option<&Page>,
        visit: &mut Visit<'_>,
    ) -> Result<(LdapResult, Vec<u8>), Fault> {
        let failed = |error: io::Error| Step::Search.fault(error);
        self.send(Request::Search(search.clone()), page).await.map_err(failed)?;
        loop {
            let Message { operation, controls, .. } = self.receive().await.map_err(failed)?;
            match operation {
                Response::Entry(entry) if entry.dn.len() > MAX_DN_BYTES => {
                    return Err(Step::Search.fault("a DN has more than 4096 bytes"));
                }
                Response::Entry(entry) => {
                    self.keep(estimate_kept_bytes(&entry)).await?;
                    visit(entry)?;
                }
                Response::Reference(_) => {}
                Response::SearchDone(result) => {
                    let next = Page::find(&controls).map_err(|error| Step::Search.fault(error))?;
                    return Ok((result, next.map_or_default(|next| next.cookie)));
                }
                Response::Bind(_)
                | Response::Compare(_)
                | Response::Extended { .. }
                | Response::Write(..) => {
                    return Err(failed(unexpected()));
                }
            }
        }
    }

    async fn keep(&mut self, bytes: usize) -> Result<(), Fault> {
        let total = self.kept_memory.bytes() + bytes;
        reserve(&mut self.kept_memory, total, self.limits.deadline)
            .await
            .map_err(|error| Step::Search.fault(error))
    }

    /// Says goodbye, so that the server logs no error. A caller who keeps entries keeps the result too.
    pub(super) async fn close(mut self) -> Reservation {
        if self.send(Request::Unbind, None).await.is_ok() {
            let _ = within(self.limits.deadline, self.stream.shutdown()).await;
        }
        self.kept_memory
    }

    async fn start_tls(&mut self) -> io::Result<()> {
        self.send(Request::start_tls(), None).await?;
        let Response::Extended { result, .. } = self.receive().await?.operation else {
            return Err(unexpected());
        };
        if result.code != ResultCode::SUCCESS {
            return Err(io::Error::other(format!("to StartTLS, {}", describe(&result))));
        }
        if self.received.is_empty() { Ok(()) } else { Err(unexpected()) }
    }

    async fn send(&mut self, request: Request, page: Option<&Page>) -> io::Result<()> {
        self.last_id += 1;
        let controls = page.map(Page::to_control).into_iter().collect();
        // It may hold a password, and growing it would leave copies.
        let mut bytes = Zeroizing::new(Vec::with_capacity(8 * 1024));
        Message { id: self.last_id, operation: request, controls }.encode(&mut bytes);
        let sending = async {
            self.stream.write_all(&bytes).await?;
            self.stream.flush().await
        };
        within(self.limits.deadline, sending).await
    }

    fn check_budget(&self, next_bytes: usize) -> io::Result<()> {
        if self.received_bytes + next_bytes <= self.limits.bytes {
            return Ok(());
        }
        let budget = self.limits.bytes >> 20;
        Err(io::Error::other(format!(
            "the server has sent more than the {budget} MiB that this operation may read"
        )))
    }

    async fn receive(&mut self) -> io::Result<Message<Response>> {
        let deadline = self.limits.deadline.min(Instant::now() + self.limits.silence);
        // A timeout is noticed only while waiting, and a server may never make us wait.
        if deadline <= Instant::now() {
            return Err(io::Error::other(TOO_SLOW));
        }
        let length = loop {
            if let Some(length) =
                message_length(&self.received, MAX_MESSAGE_BYTES).map_err(io::Error::other)?
            {
                self.check_budget(length)?;
                break length;
            }
            self.check_budget(self.received.len())?;
            // The buffer grows by doubling.
            reserve(&mut self.message_memory, 2 * self.received.len(), deadline).await?;
            self.received.reserve(READ_BYTES);
            if within(deadline, self.stream.read_buf(&mut self.received)).await? == 0 {
                return Err(io::Error::other("the server closed the connection"));
            }
        };

        let encoded = self.received.get(..length).unwrap_or_default();
        reserve(&mut self.message_memory, self.received.len() + estimate_decoded_bytes(encoded), deadline)
            .await?;
        let message = Message::<Response>::decode(encoded);

        self.received.advance(length);
        if length > READ_BYTES {
            // Frees the buffer that this message has enlarged.
            self.received = BytesMut::from(&*self.received);
        }
        self.received_bytes += length;
        match message.map_err(io::Error::other)? {
            message if message.id == self.last_id => Ok(message),
            Message { id: 0, operation: Response::Extended { result, .. }, .. } => {
                Err(io::Error::other(format!("before it closed the connection, {}", describe(&result))))
            }
            _ => Err(unexpected()),
        }
    }
}

/// A result, as part of a sentence.
pub(super) fn describe(result: &LdapResult) -> String {
    match result.message.as_str() {
        "" => format!("the server responded with {}", result.code),
        message => format!("the server responded with {}: {message}", result.code),
    }
}

/// The DN twice, the values of each attribute as far as a user's attributes hold them, and a reference for each value.
fn estimate_kept_bytes(entry: &Entry) -> usize {
    let sizes = entry.attributes.iter().map(|attribute| {
        let longest = attribute.values.iter().map(Vec::len).max().unwrap_or_default();
        let is_mapped =
            ![MEMBER, UNIQUE_MEMBER, MEMBER_UID].iter().any(|name| attribute.name.starts_with(name));
        let all = attribute.values.iter().map(Vec::len).sum::<usize>().min(attributes::MAX_BYTES);
        longest.max(if is_mapped { all } else { 0 }) + KEPT_VALUE_BYTES * attribute.values.len()
    });
    KEPT_ENTRY_BYTES + 2 * entry.dn.len() + sizes.sum::<usize>()
}

async fn reserve(memory: &mut Reservation, bytes: usize, deadline: Instant) -> io::Result<()> {
    let patience = MAX_MEMORY_WAIT.min(deadline.saturating_duration_since(Instant::now()));
    memory.resize_within(bytes, patience).await.map_err(io::Error::other)
}

async fn within<T>(deadline: Instant, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout_at(deadline, work).await.unwrap_or_else(|_| Err(io::Error::other(TOO_SLOW)))
}

fn handshake_fault(error: &io::Error) -> Fault {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
    let hint = if matches!(cause, Some(rustls::Error::InvalidCertificate(_))) {
        "; `ca_certificates` must contain the server's certificate, or the authority that issued it for this host"
    } else if matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset) {
        "; check that the server has a certificate, and that the port fits ldap:// or ldaps://"
    } else {
        ""
    };
    Step::Tls.fault(format!("{error}{hint}"))
}

fn unexpected() -> io::Error {
    io::Error::other("the server's response does not fit the request")
}

#[cfg(test)]
mod tests {
    use conclave_ldap::{Attribute, Filter, Scope};

    use super::*;

    /// Searches with 1 MiB of memory, at a server that sends `count` entries with these values.
    async fn search(count: usize, values: Vec<Vec<u8>>, is_sync: bool) -> Result<(), Fault> {
        let attributes = vec![Attribute { name: "member".to_owned(), values }];
        let entry = Message::new(1, Response::Entry(Entry { dn: "cn=a".to_owned(), attributes }));
        let mut sent = Vec::new();
        for _ in 0..count {
            entry.encode(&mut sent);
        }
        Message::new(1, Response::SearchDone(LdapResult::SUCCESS)).encode(&mut sent);

        let memory = ResponseMemory::new(1 << 20);
        let mut connection = Connection {
            stream: Box::new(tokio::io::join(io::Cursor::new(sent), tokio::io::sink())),
            received: BytesMut::new(),
            received_bytes: 0,
            last_id: 0,
            is_encrypted: false,
            limits: Limits::new(Instant::now() + MAX_SILENCE, usize::MAX),
            message_memory: memory.open(AccountId::DEFAULT),
            kept_memory: memory.open(AccountId::DEFAULT),
        };
        if is_sync {
            connection.count_as_sync(&memory, AccountId::DEFAULT);
        }

        let search = Search::new("", Scope::Subtree, Filter::present("cn"), &[]);
        connection.search(search, &mut |_| Ok(())).await
    }

    #[tokio::test(start_paused = true)]
    async fn a_sync_may_keep_more_than_other_searches() {
        let sync = |count| search(count, vec![vec![b'a'; 4_000]], true);

        assert_eq!(sync(200).await, Ok(()));
        assert!(sync(300).await.unwrap_err().detail.contains("max_outbound_bytes"));
    }

    #[tokio::test(start_paused = true)]
    async fn decoded_messages_and_kept_entries_count_against_the_account() {
        assert_eq!(search(20, vec![vec![b'a'; 60]; 100], false).await, Ok(()));

        for (count, values) in [(1, vec![Vec::new(); 20_000]), (200, vec![vec![b'a'; 4_000]])] {
            let fault = search(count, values, false).await.unwrap_err();
            assert!(fault.detail.contains("max_outbound_bytes"), "{fault}");
        }
    }
}
