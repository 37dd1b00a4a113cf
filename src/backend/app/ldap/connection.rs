//! One connection: reads its requests, and responds to each before it reads the next.

use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use conclave_ldap::{
    Bind, Compare, Control, Credentials, Dn, LdapResult, Message, Page, Request, Response, ResultCode, Scope,
    Search, message_length, oid,
};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout, timeout_at};
use zeroize::{Zeroize, Zeroizing};

use super::Error;
use super::bind::Bound;
use super::entry::{Entry, SUBSCHEMA};
use super::filter::{self, Check};
use super::schema::Attribute;
use super::search::{self, Running};
use super::tree::{Key, Tree};
use crate::app::App;
use crate::app::read_budget::{BudgetClass, ReadBudget};
use crate::replica::Consistency;

/// The protection of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// The node has no certificate.
    Plain,
    /// Plain until the client asks for TLS.
    BeforeStartTls,
    Tls,
}

pub struct Connection {
    app: Arc<App>,
    peer: IpAddr,
    transport: Transport,
    request_timeout: Duration,
    bound: Option<Bound>,
    /// When the connection closes, unless it has bound with a credential by then.
    bind_by: Option<Instant>,
    out: Vec<u8>,
}

/// What follows the response to a request.
enum Next {
    Request,
    Search(Box<Running>),
    StartTls,
    Close,
}

const MAX_REQUEST_BYTES: usize = 64 * 1024;
const UNTIL_BIND: Duration = Duration::from_secs(10);
const IDLE: Duration = Duration::from_mins(15);
/// The time in which a client must accept each step of a response.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
/// For each further step of a search. It includes the wait for a scan.
const STEP_TIMEOUT: Duration = Duration::from_mins(1);
/// What an idle connection keeps of each buffer.
const USUAL_BYTES: usize = 4 * 1024;

impl Connection {
    pub fn new(app: Arc<App>, peer: IpAddr, transport: Transport, request_timeout: Duration) -> Self {
        let (peer, bind_by) = (peer.to_canonical(), Some(Instant::now() + UNTIL_BIND));
        Self { app, peer, transport, request_timeout, bound: None, bind_by, out: Vec::new() }
    }

    /// Serves requests until the connection ends. Returns `true` if it continues: the caller must start TLS on the stream, and
    /// call this again.
    pub async fn serve(&mut self, stream: &mut (dyn Stream + '_)) -> bool {
        let mut input = Zeroizing::new(Vec::new());
        loop {
            let next = match self.read(stream, &mut input).await {
                Ok(Some(message)) => self.respond(message, input.is_empty()).await,
                Ok(None) => Next::Close,
                Err(Error(result)) => {
                    let oid = Some(oid::NOTICE_OF_DISCONNECTION.to_owned());
                    self.send(0, Response::Extended { result, oid, value: None });
                    Next::Close
                }
            };
            let is_open = match next {
                Next::Request => self.flush(stream).await,
                Next::Search(running) => self.continue_search(stream, *running).await,
                Next::StartTls => return self.flush(stream).await,
                Next::Close => {
                    if self.flush(stream).await {
                        let _ = timeout(Duration::from_secs(1), stream.shutdown()).await;
                    }
                    false
                }
            };
            if !is_open {
                return false;
            }
        }
    }

    /// `None` if the client has closed the connection.
    async fn read(
        &self,
        stream: &mut (dyn Stream + '_),
        input: &mut Vec<u8>,
    ) -> Result<Option<Message<Request>>, Error> {
        let malformed =
            |error| Error::new(ResultCode::PROTOCOL_ERROR, format!("Closing the connection: {error}."));
        let deadline = self.bind_by.unwrap_or_else(|| Instant::now() + IDLE);
        while Instant::now() < deadline {
            if let Some(length) = message_length(input, MAX_REQUEST_BYTES).map_err(malformed)? {
                let bytes = input.split_at_mut(length).0;
                let message = Message::decode(bytes);
                bytes.zeroize();
                input.drain(..length);
                input.shrink_to(USUAL_BYTES);
                return message.map(Some).map_err(malformed);
            }
            if input.len() == input.capacity() {
                input.reserve(USUAL_BYTES);
            }
            if let Ok(Ok(0) | Err(_)) = timeout_at(deadline, stream.read_buf(input)).await {
                return Ok(None);
            }
        }
        let reason = if self.bind_by.is_some() { "no bind within 10 seconds" } else { "idle for 15 minutes" };
        Err(Error::new(ResultCode::UNAVAILABLE, format!("Closing the connection: {reason}.")))
    }

    /// `is_last` if the client has sent nothing after this request.
    async fn respond(&mut self, message: Message<Request>, is_last: bool) -> Next {
        let Message { id, operation, controls } = message;
        let known = check_controls(&controls, matches!(operation, Request::Search(_)));
        let budget = self.open_budget(self.deadline());
        let mut next = Next::Request;
        let response = match operation {
            Request::Unbind => return Next::Close,
            // The request that it names has been answered.
            Request::Abandon(_) => return Next::Request,
            Request::Bind(bind) => {
                Response::Bind(outcome(run_within(&budget, self.bind(known, &bind)).await))
            }
            Request::Search(search) => {
                match run_within(&budget, self.search(known, id, &search, &controls)).await {
                    Ok(next) => return next,
                    Err(Error(result)) => Response::SearchDone(result),
                }
            }
            Request::Compare(compare) => Response::Compare(
                run_within(&budget, self.compare(known, &compare))
                    .await
                    .unwrap_or_else(|Error(result)| result),
            ),
            Request::Extended { oid, .. } if oid == oid::START_TLS => {
                let started = known.and_then(|()| self.start_tls(is_last));
                if started.is_ok() {
                    next = Next::StartTls;
                }
                Response::Extended { result: outcome(started), oid: Some(oid), value: None }
            }
            Request::Extended { oid, .. } => match run_within(&budget, self.extended(known, &oid)).await {
                Ok(value) => {
                    Response::Extended { result: LdapResult::SUCCESS, oid: None, value: Some(value) }
                }
                Err(Error(result)) => Response::Extended { result, oid: None, value: None },
            },
            Request::Modify(_) => Response::Write(conclave_ldap::Write::Modify, read_only().0),
            Request::Write(write) => Response::Write(write, read_only().0),
        };
        self.send(id, response);
        next
    }

    async fn bind(&mut self, known: Result<(), Error>, bind: &Bind) -> Result<(), Error> {
        self.bound = None;
        known?;
        let Credentials::Simple(password) = &bind.credentials else {
            return Err(Error::new(
                ResultCode::AUTH_METHOD_NOT_SUPPORTED,
                "Only simple binds are supported.",
            ));
        };
        if bind.version != 3 {
            return Err(Error::new(ResultCode::PROTOCOL_ERROR, "Only LDAP version 3 is supported."));
        }
        if bind.dn.is_empty() && password.expose().is_empty() {
            return Ok(());
        }
        if self.transport != Transport::Tls && !self.peer.is_loopback() {
            return Err(Error::new(
                ResultCode::CONFIDENTIALITY_REQUIRED,
                "A bind requires TLS: use ldaps:// or StartTLS.",
            ));
        }
        self.bound = Some(self.app.ldap_bind(&bind.dn, password.expose(), self.peer, self.deadline()).await?);
        self.bind_by = None;
        Ok(())
    }

    fn start_tls(&mut self, is_last: bool) -> Result<(), Error> {
        match self.transport {
            Transport::Plain => {
                Err(Error::new(ResultCode::PROTOCOL_ERROR, "This node has no TLS certificate."))
            }
            Transport::Tls => Err(Error::new(ResultCode::OPERATIONS_ERROR, "TLS has already started.")),
            // Anybody on the network may have added them.
            Transport::BeforeStartTls if !is_last => Err(Error::new(
                ResultCode::OPERATIONS_ERROR,
                "Requests must not follow StartTLS before its response.",
            )),
            Transport::BeforeStartTls => {
                self.transport = Transport::Tls;
                Ok(())
            }
        }
    }

    async fn extended(&mut self, known: Result<(), Error>, name: &str) -> Result<Vec<u8>, Error> {
        known?;
        match name {
            oid::WHO_AM_I => Ok(match self.tree().await?.and(self.bound.as_ref()) {
                Some(bound) => format!("dn:{}", bound.dn).into_bytes(),
                None => Vec::new(),
            }),
            oid::PASSWORD_MODIFY => Err(read_only()),
            _ => Err(Error::new(ResultCode::PROTOCOL_ERROR, "This extended operation is not supported.")),
        }
    }

    async fn compare(&mut self, known: Result<(), Error>, compare: &Compare) -> Result<LdapResult, Error> {
        known?;
        let tree = self.tree().await?.ok_or_else(anonymous)?;
        let key = find(&tree, &parse(&compare.dn)?)?;
        let unknown = "There is no such attribute. To check a password, bind as the user.";
        let attribute = Attribute::named(&compare.attribute)
            .filter(|named| tree.knows(*named))
            .ok_or_else(|| Error::new(ResultCode::UNDEFINED_ATTRIBUTE_TYPE, unknown))?;
        let check = Check::equal(attribute, compare.value.expose(), Some(&tree))?;
        let code = match Entry::of(&tree, key)?.map(|entry| check.test(&entry)).transpose()?.flatten() {
            Some(true) => ResultCode::COMPARE_TRUE,
            Some(false) => ResultCode::COMPARE_FALSE,
            None => ResultCode::INVALID_ATTRIBUTE_SYNTAX,
        };
        Ok(LdapResult::new(code, ""))
    }

    async fn search(
        &mut self,
        known: Result<(), Error>,
        id: u32,
        search: &Search,
        controls: &[Control],
    ) -> Result<Next, Error> {
        known?;
        let page = Page::find(controls).map_err(|_| {
            Error::new(ResultCode::PROTOCOL_ERROR, "The control for paged results is malformed.")
        })?;
        let (tree, base) = (self.tree().await?, parse(&search.base)?);
        if let Some(entry) = self.public_entry(&base, search.scope, tree.as_ref()) {
            if search.scope.includes(0) && filter::matches(&filter::resolve(&search.filter, None)?, &entry)? {
                entry.write(&mut self.out, id, &search::selection(search), &[])?;
            }
            self.send(id, Response::SearchDone(LdapResult::SUCCESS));
            return Ok(Next::Request);
        }
        let tree = tree.ok_or_else(anonymous)?;
        let base = find(&tree, &base)?;
        let mut running = Running::begin(&self.app, id, (tree, base), search, page.as_ref()).await?;
        // A page of no entries abandons the search.
        let end = if page.is_some_and(|page| page.size == 0) {
            Some(search::End::Complete)
        } else {
            // The budget may stop the step in the middle of an entry, which must not be sent then.
            let mut out = std::mem::take(&mut self.out);
            let end = running.first_step(&mut out)?;
            self.out = out;
            end
        };
        let Some(end) = end else { return Ok(Next::Search(Box::new(running))) };
        self.finish_search(&running, end)?;
        Ok(Next::Request)
    }

    /// Sends the rest of a long search. Returns whether the connection is still open.
    async fn continue_search(&mut self, stream: &mut (dyn Stream + '_), mut running: Running) -> bool {
        let id = running.id;
        let finished = loop {
            if !self.flush(stream).await {
                return false;
            }
            let budget = self.open_budget(Instant::now() + STEP_TIMEOUT);
            let end;
            (running, self.out, end) = match run_within(&budget, running.next_step(&self.app)).await {
                Ok(step) => step,
                Err(error) => break Err(error),
            };
            if let Some(end) = end {
                break self.finish_search(&running, end);
            }
        };
        if let Err(Error(result)) = finished {
            self.send(id, Response::SearchDone(result));
        }
        self.flush(stream).await
    }

    fn finish_search(&mut self, running: &Running, end: search::End) -> Result<(), Error> {
        let (result, page) = running.result(&self.app, end)?;
        let controls = Vec::from_iter(page);
        Message { id: running.id, operation: Response::SearchDone(result), controls }.encode(&mut self.out);
        Ok(())
    }

    /// The root DSE or the subschema, which need no bind.
    fn public_entry(&self, base: &Dn, scope: Scope, tree: Option<&Tree>) -> Option<Entry<'static>> {
        match base.0.as_slice() {
            [] if scope == Scope::Base => Some(Entry::root(tree, self.transport != Transport::Plain)),
            [_] if SUBSCHEMA.parse::<Dn>().is_ok_and(|subschema| subschema == *base) => {
                Some(Entry::subschema())
            }
            _ => None,
        }
    }

    /// What the connection may see now; `None` if it is anonymous. A revoked credential makes it anonymous for good.
    async fn tree(&mut self) -> Result<Option<Tree>, Error> {
        let Some(bound) = &self.bound else { return Ok(None) };
        let app = &self.app;
        let open = |view: &View| bound.tree(app, view.clone()).map_err(Error::from);
        let deadline = self.deadline();

        let (_, tree) =
            app.read_and_judge(Consistency::Acknowledged, deadline, open, Option::is_some).await?;
        if tree.is_none() {
            (self.bound, self.bind_by) = (None, Some(Instant::now() + UNTIL_BIND));
            let message = "The credential of this connection is no longer valid. Bind again.";
            return Err(Error::new(ResultCode::INSUFFICIENT_ACCESS_RIGHTS, message));
        }
        Ok(tree)
    }

    fn open_budget(&self, deadline: Instant) -> Arc<ReadBudget> {
        self.app.read_budgets.open(BudgetClass::Read, deadline)
    }

    fn deadline(&self) -> Instant {
        Instant::now() + self.request_timeout
    }

    fn send(&mut self, id: u32, response: Response) {
        Message::new(id, response).encode(&mut self.out);
    }

    /// Returns whether the client has accepted all output.
    async fn flush(&mut self, stream: &mut (dyn Stream + '_)) -> bool {
        let write = async {
            stream.write_all(&self.out).await?;
            stream.flush().await
        };
        let is_written = matches!(timeout(WRITE_TIMEOUT, write).await, Ok(Ok(())));
        self.out.clear();
        self.out.shrink_to(USUAL_BYTES);
        is_written
    }
}

/// A TCP stream, with or without TLS.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

async fn run_within<T, E: Into<Error>>(
    budget: &Arc<ReadBudget>,
    operation: impl Future<Output = Result<T, E>> + Send,
) -> Result<T, Error> {
    budget.run(pin!(operation)).await?.map_err(Into::into)
}

fn check_controls(controls: &[Control], is_search: bool) -> Result<(), Error> {
    let is_known = |oid: &str| oid == oid::MANAGE_DSA_IT || (is_search && oid == oid::PAGED_RESULTS);
    if controls.iter().any(|control| control.is_critical && !is_known(&control.oid)) {
        return Err(Error::new(
            ResultCode::UNAVAILABLE_CRITICAL_EXTENSION,
            "A critical control is not supported.",
        ));
    }
    Ok(())
}

fn parse(dn: &str) -> Result<Dn, Error> {
    dn.parse().map_err(|error| Error::new(ResultCode::INVALID_DN_SYNTAX, format!("Invalid DN: {error}.")))
}

/// The entry with this name. Another tree is as unknown as one that does not exist.
fn find(tree: &Tree, dn: &Dn) -> Result<Key, Error> {
    if let Some(key) = tree.find(dn)? {
        return Ok(key);
    }
    let message = format!("No such entry. This connection can read below {}.", tree.base);
    let mut result = LdapResult::new(ResultCode::NO_SUCH_OBJECT, message);
    // An entry is at most four levels deep.
    for levels in 2..dn.0.len().min(5) {
        let above = Dn(dn.0.split_at(dn.0.len() - levels).1.to_vec());
        if let Some(entry) = tree.find(&above)?.map(|key| Entry::of(tree, key)).transpose()?.flatten() {
            result.matched_dn = entry.dn;
        }
    }
    Err(Error(result))
}

fn outcome(result: Result<(), Error>) -> LdapResult {
    result.map_or_else(|Error(result)| result, |()| LdapResult::SUCCESS)
}

fn anonymous() -> Error {
    Error::new(ResultCode::INSUFFICIENT_ACCESS_RIGHTS, "Bind first: anonymous access is not allowed.")
}

fn read_only() -> Error {
    Error::new(ResultCode::UNWILLING_TO_PERFORM, "This directory is read-only.")
}
