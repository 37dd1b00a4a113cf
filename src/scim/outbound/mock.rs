//! An application in memory, for tests. Clones share their state, so a test keeps one to inject faults and to look inside.

mod extras;
mod rate_limit;
mod server;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_json::{Value, json};

use super::{Dialect, Document, Error, Method, NoResponse, Request, Response, Transport};
use crate::Object;
pub use rate_limit::RateLimit;
use rate_limit::Window;
use server::Server;

/// The bearer token that [`Transport::redact`] removes.
pub const TOKEN: &str = "token-of-the-mock-application";

#[derive(Clone, Default)]
pub struct Application(Arc<Mutex<State>>);

/// What happens to a request in place of the usual.
#[derive(Clone)]
pub enum Fault {
    /// It is not processed, and gets no response.
    Down,
    /// It is processed, but gets no response.
    LoseResponse,
    /// It is not processed, and gets this response.
    Respond(Response),
}

/// A way in which real applications depart from the standard, or are stricter than Conclave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quirk {
    /// A PATCH that is not about members gets 501.
    NoPatch,
    /// A PATCH of a user succeeds, and changes nothing.
    IgnoresPatch,
    /// A PUT of a user succeeds, and changes nothing.
    IgnoresPut,
    /// A search lists everything.
    IgnoresFilters,
    /// A search for groups finds nothing.
    FindsNoGroups,
    /// A removal by `members[value eq "ID"]` gets 501.
    NoFilterPaths,
    /// A removal with the path `members` removes all of them, whatever it lists.
    IgnoresRemovalLists,
    /// Adding a member gets 409, and removing somebody who is none gets `noTarget`.
    StrictMembers,
    /// A deactivation deletes the user.
    DeletesDeactivated,
    /// `active` is dropped from all requests and responses.
    DropsActive,
    /// A PATCH or PUT of a user gets 204.
    NoContent,
    /// A removal by `members[value eq "ID"]` gets 204, and changes nothing.
    SkipsRemovalsByFilter,
    /// A removal with the path `members` gets 204, and changes nothing.
    SkipsRemovalsByList,
    /// The email address of another user gets 409.
    UniqueEmails,
    /// Every PATCH gets 404.
    PatchNotFound,
    /// Every PATCH gets 405.
    PatchNotAllowed,
    /// Every PATCH gets 422.
    PatchUnprocessable,
    /// A search by email address gets 400.
    NoEmailFilter,
    /// A search by email address finds nothing.
    FindsNoEmails,
    /// A creation overwrites the user who has its email address.
    UpsertsByEmail,
    /// Searches and lists omit inactive users.
    HidesInactive,
    /// Once a user has `title` or `roles`, no request changes them.
    KeepsGrants,
    IgnoresStartIndex,
    IgnoresCount,
    /// A page has at most three resources.
    CapsPages,
    /// `totalResults` is the length of the page.
    UnderstatesTotal,
    /// `totalResults` of a list without a filter is ten too high.
    OverstatesTotal,
}

#[derive(Default)]
struct State {
    server: Server,
    window: Option<Window>,
    fault: Option<Fault>,
    next_faults: VecDeque<Option<Fault>>,
    requests: Vec<Request>,
}

impl Fault {
    /// A SCIM error.
    pub fn status(status: u16) -> Self {
        Self::Respond(Response::new(status, crate::error_response(status, None, "Injected.").to_string()))
    }

    /// A web page with status 200.
    pub fn nonsense() -> Self {
        Self::Respond(Response::new(200, "<html><body>Please sign in</body></html>"))
    }
}

impl Application {
    /// An application that enforces the documented rules of a vendor.
    pub fn new(dialect: Dialect) -> Self {
        let application = Self::default();
        application.lock().server.dialect = dialect;
        application
    }

    pub fn set_quirks(&self, quirks: &[Quirk]) {
        self.lock().server.quirks = quirks.iter().copied().collect();
    }

    pub fn set_rate_limit(&self, limit: Option<RateLimit>) {
        self.lock().window = limit.map(Window::new);
    }

    /// Sets or ends the fault of all requests.
    pub fn set_fault(&self, fault: Option<Fault>) {
        self.lock().fault = fault;
    }

    /// Queues what happens to the next requests, one entry for each. `None` lets a request pass.
    pub fn queue_faults(&self, faults: impl IntoIterator<Item = Option<Fault>>) {
        self.lock().next_faults.extend(faults);
    }

    /// Rejects all writes of the user with this `userName` with a status, or accepts them again.
    pub fn reject_user(&self, user_name: &str, status: Option<u16>) {
        let mut state = self.lock();
        match status {
            Some(status) => state.server.rejected_users.insert(user_name.to_owned(), status),
            None => state.server.rejected_users.remove(user_name),
        };
    }

    /// Handles a request of an HTTP listener. `path` is below the base URL, with the query. `None` means no response.
    pub fn handle_http(&self, method: &str, path: &str, body: &[u8]) -> Option<Response> {
        let methods = [Method::Get, Method::Post, Method::Put, Method::Patch];
        let Some(method) = methods.into_iter().find(|known| known.as_str() == method) else {
            return Some(Response::new(405, ""));
        };
        let body = serde_json::from_slice(body).ok();
        self.handle(&Request {
            method,
            path: path.to_owned(),
            body,
            members_json: None,
            max_bytes: usize::MAX,
        })
    }

    /// The requests since the last call, also those that met a fault.
    pub fn take_requests(&self) -> Vec<Request> {
        std::mem::take(&mut self.lock().requests)
    }

    /// The same, without reads.
    pub fn take_writes(&self) -> Vec<Request> {
        self.take_requests().into_iter().filter(|request| request.method != Method::Get).collect()
    }

    /// All users by their IDs, in canonical form.
    pub fn users(&self) -> BTreeMap<String, Object> {
        self.lock().server.users.clone()
    }

    /// The user with this `userName`, in canonical form.
    pub fn user(&self, user_name: &str) -> Option<Object> {
        self.lock().server.users.values().find(|user| server::text(user, "userName") == user_name).cloned()
    }

    pub fn user_id(&self, user_name: &str) -> Option<String> {
        self.user(user_name).map(|user| server::text(&user, "id").to_owned())
    }

    /// `None` if there is no such user.
    pub fn is_active(&self, user_name: &str) -> Option<bool> {
        self.user(user_name).as_ref().map(server::is_active)
    }

    pub fn active_user_names(&self) -> BTreeSet<String> {
        let users = self.users();
        let active = users.values().filter(|user| server::is_active(user));
        active.map(|user| server::text(user, "userName").to_owned()).collect()
    }

    /// The `userName`s of the members of each group, by its name.
    pub fn groups(&self) -> BTreeMap<String, BTreeSet<String>> {
        let state = self.lock();
        let user_name = |id: &String| Some(server::text(state.server.users.get(id)?, "userName").to_owned());
        let groups = state.server.groups.values();
        groups
            .map(|group| (group.name.clone(), group.members.iter().filter_map(user_name).collect()))
            .collect()
    }

    /// The `userName`s in the group with this name. It is empty if there is no such group.
    pub fn members(&self, group_name: &str) -> BTreeSet<String> {
        self.groups().remove(group_name).unwrap_or_default()
    }

    pub fn group_id(&self, name: &str) -> Option<String> {
        self.lock().server.groups.iter().find(|(_, group)| group.name == name).map(|(id, _)| id.clone())
    }

    /// Creates an active user as an administrator of the application would, and returns the ID. The name may be taken.
    pub fn insert_user(&self, user_name: &str) -> String {
        let mut user = Object::new();
        user.insert("userName".to_owned(), user_name.into());
        user.insert("active".to_owned(), true.into());
        if user_name.contains('@') {
            user.insert("emails".to_owned(), json!([{"value": user_name, "primary": true}]));
        }
        self.lock().server.insert_user(user)
    }

    /// Sets an attribute in canonical form, such as `active` or `department`.
    pub fn set_attribute(&self, user_id: &str, name: &str, value: Value) {
        if let Some(user) = self.lock().server.users.get_mut(user_id) {
            user.insert(name.to_owned(), value);
        }
    }

    pub fn delete_user(&self, id: &str) {
        self.lock().server.delete_user(id);
    }

    /// Creates an empty group, and returns its ID.
    pub fn insert_group(&self, name: &str) -> String {
        self.lock().server.insert_group(name)
    }

    pub fn set_member(&self, group_id: &str, user_id: &str, is_member: bool) {
        if let Some(group) = self.lock().server.groups.get_mut(group_id) {
            group.members.remove(user_id);
            group.members.extend(is_member.then(|| user_id.to_owned()));
        }
    }

    pub fn delete_group(&self, id: &str) {
        self.lock().server.groups.remove(id);
    }

    fn handle(&self, request: &Request) -> Option<Response> {
        let mut state = self.lock();
        state.requests.push(request.clone());
        if let Some(rejection) = state.window.as_mut().and_then(Window::count_request) {
            return Some(rejection);
        }

        let queued = state.next_faults.pop_front();
        match queued.unwrap_or_else(|| state.fault.clone()) {
            None => Some(state.server.respond(request)),
            Some(Fault::Down) => None,
            Some(Fault::LoseResponse) => {
                state.server.respond(request);
                None
            }
            Some(Fault::Respond(response)) => Some(response),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Transport for Application {
    fn send(&mut self, request: Request) -> impl Future<Output = Result<Response, NoResponse>> + Send {
        let body = request.encode_body().and_then(|json| serde_json::from_str(&json).ok());
        let request = Request { body, members_json: None, ..request };
        std::future::ready(self.handle(&request).ok_or_else(|| NoResponse("connection reset".to_owned())))
    }

    fn parse(&mut self, body: Vec<u8>) -> impl Future<Output = Result<Document, Error>> + Send {
        std::future::ready(Document::parse(body, Box::new(|_| Ok(()))))
    }

    fn redact(&self, text: &str) -> String {
        text.replace(TOKEN, "[token]")
    }
}
