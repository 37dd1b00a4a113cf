//! Reads [access requests](crate::domain::access_request) for one caller, with names. The API, the pages and the CSV file use it.
//!
//! # Why names and the preview need no permission
//! A team lead has none, and must know whom she gives what. She sees only requests for groups that she may give.

mod export;

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;

use super::access_preview::start_timer;
use super::named_principal::NamedPrincipal;
use super::read_budget::run_optional_for;
use super::{App, Caller, Failure};
use crate::domain::access_request::{
    self, AccessRequest, AccessRequestCommand, PENDING_FOR, RequestFilter, RequestPage, RequestState,
    RequestViewer, RequestableGroup,
};
use crate::domain::authority::permission;
use crate::domain::credential::origin;
use crate::domain::effective::preview::{self, Preview, Privilege};
use crate::domain::openid::client::ClientId;
use crate::domain::user::deleted_logins;
use crate::domain::{AccessRequestId, Action, Principal, Rejection, Timestamp, group};

#[derive(Clone, Debug)]
pub struct RequestReader {
    app: Arc<App>,
    caller: Caller,
    newest: View,
    rows: View,
    now: Timestamp,
}

#[derive(Clone, Debug)]
pub struct NamedRequest {
    pub request: AccessRequest,
    pub state: RequestState,
    pub user: NamedPrincipal,
    /// The current one, unless the group is deleted.
    pub group_name: String,
    pub decided_by: Option<NamedPrincipal>,
    /// `self` if that and the user may be one person.
    pub independence: Option<&'static str>,
    /// As a date: when a pending request expires, or until when the membership was granted.
    pub expires_at: Option<Timestamp>,
    /// The user has the membership from this request now.
    pub is_active: bool,
    /// The user has lost it before `expires_at`.
    pub is_removed: bool,
    pub removed_at: Option<Timestamp>,
    pub may_decide: bool,
}

/// What an approver needs for a decision.
#[derive(Clone, Debug)]
pub struct Briefing {
    /// If not, the request can only be denied.
    pub is_eligible: bool,
    /// The user's latest requests before this one, as far as the caller may see them.
    pub earlier: Vec<NamedRequest>,
    /// That of an approval.
    pub preview: Preview,
    /// The administrators without `*` who may be able to sign in as the user.
    pub credential_authors: Vec<NamedPrincipal>,
    pub has_unknown_author: bool,
}

const MAX_EARLIER: usize = 10;
/// Less than other previews get, because the approver cannot open the request without waiting for it.
const PREVIEW_TIME: Duration = Duration::from_secs(1);

impl Briefing {
    /// Includes what the user could then activate.
    pub fn gains(&self) -> impl Iterator<Item = &Privilege> {
        self.preview
            .differences
            .iter()
            .filter(|(_, one)| one.count_gains() > 0)
            .map(|(privilege, _)| privilege)
    }

    /// Whether an approval revokes the credentials that these authors have set.
    pub fn revokes_credentials(&self) -> bool {
        self.preview.differences.contains_key(&Privilege::Credentials)
    }
}

impl RequestReader {
    /// The permissions are those in `newest`, even if `rows` are older.
    pub fn new(app: &Arc<App>, caller: &Caller, newest: &View, rows: &View) -> Self {
        Self {
            app: Arc::clone(app),
            caller: caller.clone(),
            newest: newest.clone(),
            rows: rows.clone(),
            now: app.now(newest),
        }
    }

    /// The groups that the caller may request. With `application`, only those that would admit to it.
    pub async fn list_requestable(
        &self,
        application: Option<ClientId>,
    ) -> Result<Vec<RequestableGroup>, Failure> {
        let Principal::User(user) = self.caller.principal() else { return Ok(Vec::new()) };
        let account = self.caller.account();
        self.scan(move |reader| {
            access_request::list_requestable(&reader.rows, account, user, application.as_ref(), reader.now)
        })
        .await
    }

    /// `before` is the `next` of the previous page.
    pub async fn list(
        &self,
        filter: RequestFilter,
        before: Option<u64>,
        limit: usize,
    ) -> Result<RequestPage<NamedRequest>, Failure> {
        self.scan(move |reader| reader.read_page(&filter, before, limit)).await
    }

    /// The briefing is only for a caller who may decide the request.
    pub async fn show(&self, id: AccessRequestId) -> Result<(NamedRequest, Option<Briefing>), Failure> {
        self.scan(move |reader| {
            let mut viewer = reader.open_viewer()?;
            let request = viewer.find(&reader.rows, id)?;
            let may_decide = viewer.may_decide(&request);

            let briefing = may_decide.then(|| reader.read_briefing(&mut viewer, &request)).transpose()?;
            Ok((NamedRequest { may_decide, ..reader.name_request(request)? }, briefing))
        })
        .await
    }

    /// The number of requests that wait for the caller's decision.
    pub fn count_decidable(&self) -> Result<usize, Rejection> {
        if !access_request::settings::has_any(&self.newest, self.caller.account()) {
            return Ok(0);
        }

        // Every page of My account asks, and most users can add nobody to any group.
        let managed = self.caller.managed_ignoring_policies(&self.newest)?;
        if managed.groups.is_empty()
            && !self.caller.holds_ignoring_policies(&self.newest, permission::WRITE_GROUPS)?
        {
            return Ok(0);
        }
        self.open_viewer()?.count_decidable()
    }

    /// Authorizes nothing: for a request that the caller has just changed.
    pub fn name_request(&self, request: AccessRequest) -> Result<NamedRequest, Rejection> {
        let account = self.caller.account();
        let state = request.state_at(self.now);
        let deadline = (state == RequestState::Pending).then_some(request.created_at.plus(PENDING_FOR));
        let end = request.grant.as_ref().map(|grant| grant.expires_at).or(deadline);
        let is_removed = request.is_removed(&self.rows, account, self.now)?;
        let current_name =
            group::find(&self.rows, account, request.reference.group)?.map(|row| row.value.name);

        Ok(NamedRequest {
            state,
            user: self.name_principal(request.reference.member())?,
            group_name: current_name.as_ref().unwrap_or(&request.group_name).to_string(),
            decided_by: request.decided_by.map(|by| self.name_principal(by)).transpose()?,
            independence: access_request::is_self_decided(&self.rows, account, request.reference.id)
                .then_some("self"),
            expires_at: end.map(|end| self.app.date_of(&self.rows, end)),
            is_active: request.is_active(&self.rows, account)?,
            is_removed,
            removed_at: request.removed_at().filter(|_| is_removed),
            may_decide: false,
            request,
        })
    }

    async fn scan<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Self) -> Result<T, Rejection> + Send + 'static,
    ) -> Result<T, Failure> {
        let reader = self.clone();
        Ok(self.app.scans.run(self.caller.account(), move || read(&reader)).await??)
    }

    fn is_auditor(&self) -> Result<bool, Rejection> {
        self.caller.holds(&self.newest, permission::READ_AUDIT)
    }

    fn open_viewer(&self) -> Result<RequestViewer<'_>, Rejection> {
        let by = self.caller.look_up(&self.newest, self.now)?;
        RequestViewer::new(&self.newest, self.caller.account(), by, self.is_auditor()?, self.now)
    }

    fn read_page(
        &self,
        filter: &RequestFilter,
        before: Option<u64>,
        limit: usize,
    ) -> Result<RequestPage<NamedRequest>, Rejection> {
        self.read_page_with(&mut self.open_viewer()?, filter, before, limit)
    }

    /// A viewer remembers the groups that it has authorized, which is costly in a large account.
    fn read_page_with(
        &self,
        viewer: &mut RequestViewer<'_>,
        filter: &RequestFilter,
        before: Option<u64>,
        limit: usize,
    ) -> Result<RequestPage<NamedRequest>, Rejection> {
        let page = viewer.list(&self.rows, filter, before, limit)?;

        let mut requests = Vec::new();
        for request in page.requests {
            let may_decide = viewer.may_decide(&request);
            requests.push(NamedRequest { may_decide, ..self.name_request(request)? });
        }
        Ok(RequestPage { requests, next: page.next })
    }

    fn read_briefing(
        &self,
        viewer: &mut RequestViewer<'_>,
        request: &AccessRequest,
    ) -> Result<Briefing, Rejection> {
        let account = self.caller.account();
        let of = request.reference;
        let filter = RequestFilter { user: Some(of.user), ..RequestFilter::default() };
        let authors = origin::authors_of(&self.newest, account, of.user)?;
        let named =
            authors.iter().flat_map(|authors| &authors.principals).map(|author| self.name_principal(*author));
        let credential_authors = named.collect::<Result<_, _>>()?;

        Ok(Briefing {
            is_eligible: access_request::is_eligible(&self.newest, account, of.user, of.group)?,
            earlier: self.read_page_with(viewer, &filter, Some(request.number), MAX_EARLIER)?.requests,
            preview: self.preview_approval(request)?,
            credential_authors,
            has_unknown_author: authors.is_some_and(|authors| authors.has_unknown),
        })
    }

    /// A request that cannot be approved must still be shown, to be denied.
    fn preview_approval(&self, request: &AccessRequest) -> Result<Preview, Rejection> {
        let by = self.caller.look_up(&self.newest, self.now)?;
        let sender = (self.caller.account(), &by, self.caller.address());
        let approval = AccessRequestCommand::Approve {
            request: request.reference,
            duration: None,
            comment: String::new(),
        };
        let actions = [Action::AccessRequest(approval)];

        let compare = || preview::of_actions(&self.newest, sender, self.now, &actions, &start_timer());
        Ok(run_optional_for(PREVIEW_TIME, compare).and_then(Result::ok).unwrap_or(Preview::UNKNOWN))
    }

    fn name_principal(&self, principal: Principal) -> Result<NamedPrincipal, Rejection> {
        let account = self.caller.account();
        let mut named = NamedPrincipal::read(&self.newest, account, principal)?;
        if let (Principal::User(user), None) = (principal, &named.login)
            && self.is_auditor()?
        {
            named.login =
                deleted_logins::find(&self.newest, account, user)?.map(|kept| kept.login().to_owned());
        }
        Ok(named)
    }
}
