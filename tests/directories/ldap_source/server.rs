//! A small LDAP server. Its pages and ranges are tiny, so that every story crosses them.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard};

use conclave_ldap::{
    Assertion, Attribute, Credentials, Dn, Entry, LdapResult, Message, Modification, Modify, Page, Request,
    Response, ResultCode, Scope, Search, Test, Write, message_length,
};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::{RwLock, oneshot};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use uuid::Uuid;

pub(crate) const BASE: &str = "dc=corp";
pub(crate) const READER: &str = "cn=reader,dc=corp";
pub(crate) const READER_PASSWORD: &str = "hunter2 of the reader";
/// It has a character that password normalization would change.
pub(crate) const PASSWORD: &str = "in the ﬁrm's directory";

const PAGE: usize = 3;
const RANGE: usize = 4;
const DOMAIN_SID: &[u8] = b"\x01\x05\0\0\0\0\0\x05\x15\0\0\0\xff\xfe\xfd\xfc\x01\x02\x03\x04\x80\x81\x82\x83";

pub(crate) struct Server {
    /// It offers `StartTLS`.
    pub(crate) plain: SocketAddr,
    pub(crate) secure: SocketAddr,
    /// In PEM format.
    pub(crate) authority: String,
    pub(crate) certificate: String,
    pub(crate) is_active_directory: bool,
    /// Responses wait while somebody writes to this.
    pub(crate) pause: RwLock<()>,
    state: Mutex<State>,
    tls: TlsAcceptor,
}

#[derive(Default)]
pub(crate) struct State {
    entries: Vec<Entry>,
    pub(crate) fault: Option<Fault>,
    /// The attributes that the reader may not see, each in the entries whose DN begins with the text beside it.
    hidden: Vec<(&'static str, String)>,
    pub(crate) lacks_ppolicy: bool,
    pub(crate) connections: usize,
    /// The DNs of the binds of users.
    pub(crate) binds: Vec<String>,
    /// How many changes were requested, and the response to the next one in place of making it.
    pub(crate) modifies: usize,
    pub(crate) modify_result: Option<LdapResult>,
    delay: Option<Delay>,
    /// The number of its last change.
    usn: u64,
    /// The `invocationId` of each server from which it has replicated, with that server's number then.
    received: Vec<([u8; 16], u64)>,
    pub(crate) netbios_name: Option<&'static str>,
    /// The entries that all searches have returned.
    pub(crate) sent_entries: usize,
    pub(crate) reader_binds: usize,
}

/// The request whose response is to wait, and who gets the means to release it.
type Delay = (fn(&Request) -> bool, oneshot::Sender<oneshot::Sender<()>>);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// It closes each connection.
    Down,
    /// A listing ends after its first page, with this code.
    Cut(ResultCode),
    /// It announces a message of 2 GiB.
    Huge,
    /// It accepts binds, and rejects searches.
    Busy,
    /// It responds to searches for users as `Busy` does.
    BusyForUsers,
    /// Like Samba, it sends all results unless it is asked for a page.
    NoSizeLimit,
}

impl Server {
    pub(crate) async fn start(is_active_directory: bool) -> Arc<Self> {
        let (plain, secure) = (
            TcpListener::bind("127.0.0.1:0").await.unwrap(),
            TcpListener::bind("127.0.0.1:0").await.unwrap(),
        );
        let (authority, certificate, tls) = certificates();
        let server = Arc::new(Self {
            plain: plain.local_addr().unwrap(),
            secure: secure.local_addr().unwrap(),
            authority,
            certificate,
            is_active_directory,
            pause: RwLock::default(),
            state: Mutex::default(),
            tls,
        });
        for (listener, is_secure) in [(plain, false), (secure, true)] {
            let server = Arc::clone(&server);
            tokio::spawn(async move {
                while let Ok((mut stream, _)) = listener.accept().await {
                    let server = Arc::clone(&server);
                    server.state().connections += 1;
                    stream.set_nodelay(true).unwrap();
                    tokio::spawn(async move {
                        if (is_secure || server.serve(&mut stream).await.is_some())
                            && let Ok(mut stream) = server.tls.accept(stream).await
                        {
                            server.serve(&mut stream).await;
                        }
                    });
                }
            });
        }
        server
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Holds back the finished response to the next such request. Resolves then, to a value that releases it when dropped.
    pub(crate) fn delay(&self, is_meant: fn(&Request) -> bool) -> oneshot::Receiver<oneshot::Sender<()>> {
        let (sender, receiver) = oneshot::channel();
        self.state().delay = Some((is_meant, sender));
        receiver
    }

    /// Adds a person with the email address `NAME@corp.test`.
    pub(crate) fn add_user(&self, name: &str) {
        let (class, login) =
            if self.is_active_directory { ("user", "sAMAccountName") } else { ("inetOrgPerson", "uid") };
        self.add(name, class, None);
        for (attribute, value) in
            [(login, name), ("mail", &format!("{name}@corp.test")), ("userPassword", PASSWORD)]
        {
            self.set(name, attribute, &[value]);
        }
        if self.is_active_directory {
            self.set(name, "objectCategory", &["person"]);
            self.set(name, "userAccountControl", &["512"]);
            self.set(name, "primaryGroupID", &["513"]);
            self.set(name, "accountExpires", &["9223372036854775807"]);
            self.set(name, "pwdLastSet", &["132000000000000000"]);
        }
    }

    /// Adds a group. `Domain Users` is the primary group of all users.
    pub(crate) fn add_group(&self, name: &str, members: &[&str]) {
        let class = if self.is_active_directory { "group" } else { "groupOfNames" };
        self.add(name, class, (name == "Domain Users").then_some(513));
        self.set_members(name, members);
        if self.is_active_directory {
            self.set(name, "sAMAccountName", &[name]);
        }
    }

    /// The DNs are spelled otherwise than those of the entries.
    pub(crate) fn set_members(&self, group: &str, members: &[&str]) {
        let members: Vec<String> = members.iter().map(|name| format!("CN={name}, DC=Corp")).collect();
        self.set(group, "member", &members.iter().map(String::as_str).collect::<Vec<_>>());
    }

    pub(crate) fn set(&self, name: &str, attribute: &str, values: &[&str]) {
        let mut state = self.state();
        state.usn += 1;
        let number = state.usn.to_string();
        // Every change counts as recent, and they have their order.
        let time =
            format!("29900101{:02}{:02}{:02}Z", state.usn / 3_600, state.usn / 60 % 60, state.usn % 60);

        let entry = state.entries.iter_mut().find(|entry| entry.dn == dn(name)).unwrap();
        let changes = [
            (attribute, values),
            ("uSNChanged", &[&number]),
            ("whenChanged", &[&time]),
            ("modifyTimestamp", &[&time]),
        ];
        for (attribute, values) in changes {
            entry.attributes.retain(|one| one.name != attribute);
            let values = values.iter().map(|value| value.as_bytes().to_vec()).collect();
            entry.attributes.push(Attribute { name: attribute.to_owned(), values });
        }
    }

    /// Replaces all entries by those of another server. Only Active Directory tells that it has done so.
    pub(crate) fn replicate_from(&self, other: &Self) {
        let (mut state, source) = (self.state(), other.state());
        state.entries.clone_from(&source.entries);
        state.usn = state.usn.max(source.usn) + 1;
        state.received = vec![(other.invocation_id(), source.usn)];
    }

    fn invocation_id(&self) -> [u8; 16] {
        u128::from(self.plain.port()).to_le_bytes()
    }

    /// What Active Directory says about itself.
    fn describe_itself(&self, state: &State, search: &Search) -> Option<Entry> {
        let text = |text: &str| text.as_bytes().to_vec();
        let attributes = match search.base.as_str() {
            "" => vec![
                ("namingContexts", text(BASE)),
                ("configurationNamingContext", text("cn=configuration")),
                ("dsServiceName", text("cn=settings")),
                ("highestCommittedUSN", text(&state.usn.to_string())),
            ],
            "cn=settings" => vec![("invocationId", self.invocation_id().to_vec())],
            "CN=Partitions,cn=configuration" => {
                vec![("nETBIOSName", text(state.netbios_name?)), ("nCName", text(BASE))]
            }
            BASE if search.attributes == ["replUpToDateVector"] => {
                let cursors = state
                    .received
                    .iter()
                    .flat_map(|(id, usn)| [&id[..], &usn.to_le_bytes(), &[0; 8]].concat());
                vec![("replUpToDateVector", 2_u128.to_le_bytes().into_iter().chain(cursors).collect())]
            }
            _ => return None,
        };
        let attributes = attributes
            .into_iter()
            .map(|(name, value)| Attribute { name: name.to_owned(), values: vec![value] });
        self.is_active_directory.then(|| Entry { dn: search.base.clone(), attributes: attributes.collect() })
    }

    /// Hides an attribute of all entries whose name begins with `prefix`.
    pub(crate) fn hide(&self, attribute: &'static str, prefix: &str) {
        self.state().hidden.push((attribute, format!("cn={prefix}")));
    }

    pub(crate) fn show_all(&self) {
        self.state().hidden.clear();
    }

    /// Changes only the DN.
    pub(crate) fn rename(&self, name: &str, new_name: &str) {
        self.state().entries.iter_mut().find(|entry| entry.dn == dn(name)).unwrap().dn = dn(new_name);
    }

    pub(crate) fn remove(&self, name: &str) {
        self.state().entries.retain(|entry| entry.dn != dn(name));
    }

    fn add(&self, name: &str, class: &str, relative_id: Option<u32>) {
        let relative_id =
            relative_id.unwrap_or_else(|| 1_000 + u32::try_from(self.state().entries.len()).unwrap());
        let id = Uuid::from_u64_pair(0xfffe_0080_1122_3344, support::harness::unique());
        let attributes = [
            ("objectClass", class.as_bytes().to_vec()),
            ("cn", name.as_bytes().to_vec()),
            ("entryUUID", id.to_string().into_bytes()),
            ("objectGUID", id.as_bytes().to_vec()),
            ("objectSid", [DOMAIN_SID, &relative_id.to_le_bytes()].concat()),
        ];
        let attributes =
            attributes.map(|(name, value)| Attribute { name: name.to_owned(), values: vec![value] });
        self.state().entries.push(Entry { dn: dn(name), attributes: attributes.into() });
    }

    /// Returns `Some` when TLS is to start.
    async fn serve(&self, stream: &mut (impl AsyncRead + AsyncWrite + Unpin)) -> Option<()> {
        let (mut received, mut is_reader) = (Vec::new(), false);
        loop {
            let Some(length) = message_length(&received, 1 << 20).ok()? else {
                stream.read_buf(&mut received).await.ok().filter(|count| *count > 0)?;
                continue;
            };
            let Message { id, operation, controls } =
                Message::<Request>::decode(&received[..length]).unwrap();
            received.drain(..length);
            drop(self.pause.read().await);
            let (fault, mut out) = (self.state().fault, Vec::new());
            let starts_tls = matches!(operation, Request::Extended { .. });
            if fault == Some(Fault::Down) || operation == Request::Unbind {
                return None;
            } else if fault == Some(Fault::Huge) {
                out.extend([0x30, 0x84, 0x7f, 0xff, 0xff, 0xff]);
            } else if let Request::Bind(bind) = &operation {
                let Credentials::Simple(password) = &bind.credentials else { return None };
                let result = self.bind(&bind.dn, password.expose());
                self.state().reader_binds += usize::from(bind.dn == READER);
                is_reader = bind.dn == READER && result.code == ResultCode::SUCCESS;
                Message::new(id, Response::Bind(result)).encode(&mut out);
            } else if let Request::Search(search) = &operation {
                assert!(is_reader, "a search without the rights of the reader");
                self.search(id, search, Page::find(&controls).unwrap(), &mut out);
            } else if let Request::Modify(modify) = &operation {
                assert!(is_reader, "a change without the rights of the reader");
                Message::new(id, Response::Write(Write::Modify, self.modify(modify))).encode(&mut out);
            } else if let Request::Compare(compare) = &operation {
                let code = if self.state().knows(&compare.attribute) {
                    ResultCode::INVALID_ATTRIBUTE_SYNTAX
                } else {
                    ResultCode::UNDEFINED_ATTRIBUTE_TYPE
                };
                Message::new(id, Response::Compare(LdapResult::new(code, ""))).encode(&mut out);
            } else {
                let response = Response::Extended { result: LdapResult::SUCCESS, oid: None, value: None };
                Message::new(id, response).encode(&mut out);
            }
            let delay = self.state().delay.take_if(|(is_meant, _)| is_meant(&operation));
            if let Some((_, test)) = delay {
                let (release, released) = oneshot::channel();
                test.send(release).ok()?;
                let _ = released.await;
            }
            stream.write_all(&out).await.ok()?;
            if starts_tls {
                return Some(());
            }
        }
    }

    fn bind(&self, dn: &str, password: &[u8]) -> LdapResult {
        let mut state = self.state();
        state.binds.extend((dn != READER).then(|| dn.to_owned()));
        let entry = state.entries.iter().find(|entry| entry.dn == dn);
        let known = if dn == READER {
            Some(READER_PASSWORD)
        } else {
            entry.and_then(|entry| entry.text("userPassword"))
        };
        // No real entry has this attribute. It holds the sub-code for every password.
        let data = if let Some(code) = entry.and_then(|entry| entry.text("bindSubCode")) {
            code.to_owned()
        } else if known.map(str::as_bytes) != Some(password) && !password.is_empty() {
            "52e".to_owned()
        } else if entry.is_some_and(|entry| entry.text("pwdLastSet") == Some("0")) {
            "773".to_owned()
        } else {
            return LdapResult::SUCCESS;
        };

        // Only an entry that was given a count keeps one.
        let failures: Option<u32> = entry.and_then(|entry| entry.text("badPwdCount")?.parse().ok());
        drop(state);
        if let Some(failures) = failures.filter(|_| data == "52e") {
            self.set(name_in(dn), "badPwdCount", &[&(failures + 1).to_string()]);
            self.set(name_in(dn), "badPasswordTime", &[&ticks_now()]);
        }
        LdapResult::new(
            ResultCode::INVALID_CREDENTIALS,
            format!("AcceptSecurityContext error, data {data}, v4563"),
        )
    }

    /// Accepts only the change of a password that needs no privilege.
    fn modify(&self, modify: &Modify) -> LdapResult {
        let [old, new] = modify.changes.as_slice() else { panic!("{modify:?}") };
        let password = |change: &Modification, operation| {
            assert_eq!((change.operation, change.attribute.as_str()), (operation, "unicodePwd"));
            let units =
                change.values[0].expose().chunks(2).map(|pair| u16::from_le_bytes([pair[0], pair[1]]));
            let quoted = String::from_utf16(&units.collect::<Vec<_>>()).unwrap();
            quoted.strip_prefix('"').unwrap().strip_suffix('"').unwrap().to_owned()
        };

        let mut state = self.state();
        state.modifies += 1;
        let entry = state.entries.iter().find(|entry| entry.dn == modify.dn).unwrap();
        assert_eq!(entry.text("userPassword").unwrap(), password(old, Modification::DELETE));
        if let Some(result) = state.modify_result.take() {
            return result;
        }
        drop(state);

        self.set(name_in(&modify.dn), "userPassword", &[&password(new, Modification::ADD)]);
        self.set(name_in(&modify.dn), "pwdLastSet", &[&ticks_now()]);
        LdapResult::SUCCESS
    }

    /// Sets attributes of the domain object.
    pub(crate) fn set_policy(&self, values: &[(&str, &str)]) {
        let mut state = self.state();
        if state.entries.iter().all(|entry| entry.dn != BASE) {
            state.entries.push(Entry { dn: BASE.to_owned(), attributes: Vec::new() });
        }

        let domain = state.entries.iter_mut().find(|entry| entry.dn == BASE).unwrap();
        for (name, value) in values.iter().chain(&[("objectClass", "domainDNS")]) {
            domain.attributes.retain(|one| one.name != *name);
            domain
                .attributes
                .push(Attribute { name: (*name).to_owned(), values: vec![value.as_bytes().to_vec()] });
        }
    }

    fn search(&self, id: u32, search: &Search, page: Option<Page>, out: &mut Vec<u8>) {
        let (mut state, base) = (self.state(), search.base.parse::<Dn>().unwrap());
        if let Some(entry) = self.describe_itself(&state, search).filter(|_| state.fault != Some(Fault::Busy))
        {
            Message::new(id, Response::Entry(entry)).encode(out);
            return Message::new(id, Response::SearchDone(LdapResult::SUCCESS)).encode(out);
        }

        let is_found = |entry: &&Entry| {
            let depth = entry.dn.parse::<Dn>().unwrap().below(&base).map(<[_]>::len);
            // To OpenLDAP, an assertion about a hidden attribute is undefined. To Active Directory, it is false.
            let mut test = |item: &Assertion| {
                let result = state.shows(entry, &item.attribute).then(|| holds(entry, item));
                Ok::<_, ()>(result.or(self.is_active_directory.then_some(false)))
            };
            depth.is_some_and(|depth| search.scope.includes(depth))
                && search.filter.evaluate(&mut test) == Ok(Some(true))
        };
        let found: Vec<&Entry> = state.entries.iter().filter(is_found).collect();
        let start =
            page.as_ref().and_then(|page| str::from_utf8(&page.cookie).unwrap().parse().ok()).unwrap_or(0);
        let is_limited = search.size_limit > 0 && state.fault != Some(Fault::NoSizeLimit);
        let size = match &page {
            Some(page) => PAGE.min(page.size as usize),
            None if is_limited => search.size_limit as usize,
            None => found.len(),
        };
        for entry in found.iter().skip(start).take(size) {
            let shown = search.attributes.iter().filter(|name| state.shows(entry, name));
            let attributes = shown.filter_map(|name| self.attribute(entry, name)).collect();
            Message::new(id, Response::Entry(Entry { dn: entry.dn.clone(), attributes })).encode(out);
        }
        Message::new(id, Response::Reference(vec!["ldap://elsewhere.invalid/dc=other".to_owned()]))
            .encode(out);
        let has_more = size > 0 && start + size < found.len();
        state.sent_entries += found.len().saturating_sub(start).min(size);
        let code = match state.fault {
            Some(Fault::Busy) => ResultCode::BUSY,
            _ if base.below(&BASE.parse().unwrap()).is_none() => ResultCode::NO_SUCH_OBJECT,
            Some(Fault::BusyForUsers) if search.scope != Scope::Base => ResultCode::BUSY,
            Some(Fault::Cut(code)) if has_more => code,
            _ if has_more && page.is_none() => ResultCode::SIZE_LIMIT_EXCEEDED,
            _ => ResultCode::SUCCESS,
        };
        let cookie = if has_more { (start + size).to_string().into_bytes() } else { Vec::new() };
        let done = Message::new(id, Response::SearchDone(LdapResult::new(code, "")));
        Message {
            controls: page.map(|_| Page { size: 0, cookie }.to_control()).into_iter().collect(),
            ..done
        }
        .encode(out);
    }

    fn attribute(&self, entry: &Entry, asked: &str) -> Option<Attribute> {
        let (name, range) = asked.split_once(";range=").unwrap_or((asked, "0-*"));
        let values = Some(entry.values(name)).filter(|values| !values.is_empty())?;
        if !self.is_active_directory || values.len() <= RANGE {
            return Some(Attribute { name: name.to_owned(), values: values.to_vec() });
        }
        let start: usize = range.strip_suffix("-*").unwrap().parse().unwrap();
        let end = if start + RANGE < values.len() { (start + RANGE - 1).to_string() } else { "*".to_owned() };
        let values = values.iter().skip(start).take(RANGE).cloned().collect();
        Some(Attribute { name: format!("{name};range={start}-{end}"), values })
    }
}

impl State {
    fn knows(&self, attribute: &str) -> bool {
        !(self.lacks_ppolicy && attribute.starts_with("pwd"))
    }

    fn shows(&self, entry: &Entry, attribute: &str) -> bool {
        self.knows(attribute)
            && !self.hidden.iter().any(|(name, start)| *name == attribute && entry.dn.starts_with(start))
    }
}

pub(crate) fn dn(name: &str) -> String {
    format!("cn={name},{BASE}")
}

fn name_in(dn: &str) -> &str {
    dn.trim_start_matches("cn=").split(',').next().unwrap()
}

/// Active Directory counts 100 ns since 1601.
fn ticks_now() -> String {
    (std::time::UNIX_EPOCH.elapsed().unwrap().as_nanos() / 100 + 116_444_736_000_000_000).to_string()
}

/// A filter with a wildcard matches everything, which no story expects.
fn holds(entry: &Entry, Assertion { attribute, test }: &Assertion) -> bool {
    let number = |value: &[u8]| {
        str::from_utf8(value).unwrap().split(['.', 'Z']).next().unwrap().parse::<u64>().unwrap()
    };
    if let Test::GreaterOrEqual(least) = test {
        return entry.values(attribute).iter().any(|value| number(value) >= number(least));
    }
    if let Test::Extensible { value: bits, .. } = test {
        return entry.values(attribute).iter().any(|value| number(value) & number(bits) != 0);
    }
    let Test::Equal(wanted) = test else { return !entry.values(attribute).is_empty() };
    let as_dn = |value: &[u8]| str::from_utf8(value).unwrap().parse::<Dn>().unwrap();
    entry.values(attribute).iter().any(|value| match attribute.as_str() {
        "member" => as_dn(value) == as_dn(wanted),
        "objectGUID" | "objectSid" => value == wanted,
        _ => value.eq_ignore_ascii_case(wanted),
    })
}

fn certificates() -> (String, String, TlsAcceptor) {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name.push(DnType::CommonName, "Corp CA");
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let own = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap().signed_by(&key, &authority).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![own.der().clone()], PrivateKeyDer::Pkcs8(key.serialize_der().into()))
        .unwrap();
    (authority.pem(), own.pem(), TlsAcceptor::from(Arc::new(config)))
}
