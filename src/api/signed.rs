//! Authenticates and authorizes callers of the native API by their access token.
//!
//! The account is the one in the path, if the path has one. For a read, the permission check gives a [`Permit`]. For a
//! write, the check here only keeps unauthorized callers from learning what is wrong with a body: the decision is made
//! when the log is applied.

use std::marker::PhantomData;
use std::ops::Deref;
use std::sync::Arc;

use conclave_cluster::state::View;

use super::Api;
use super::access::{Access, Authorized, Need};
use super::call::{Call, bad_id};
use crate::app::caller::BadToken;
use crate::app::permit::{Listing, Reading};
use crate::app::{App, Caller, Done, Failure, Permit, Request};
use crate::domain::authority::permission;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Action, Command, Expectation, Principal, Rejection, Resource};
use crate::http::problem::Problem;
use crate::replica::Consistency;

/// A caller and two views: `now` decides about permissions, and the answer is read from `rows`. They differ when the
/// client asks for a past revision.
#[derive(Debug)]
pub struct Signed {
    pub caller: Caller,
    pub now: View,
    pub rows: View,
}

/// A caller with permission for one kind of read, or a manager of the role or group in the path.
#[derive(Debug)]
pub struct Reader<R> {
    pub signed: Signed,
    pub permit: Permit<R>,
}

/// A caller that lists roles or groups: all with the permission, or else those that it manages by name.
#[derive(Debug)]
pub struct Lister<R> {
    pub signed: Signed,
    pub listing: Listing<R>,
}

/// A caller that lists invitations: all with `iam:users:read`, or else its own with `iam:users:invite`.
#[derive(Debug)]
pub struct InvitationLister {
    pub signed: Signed,
    /// The caller, if it may see only its own.
    pub inviter: Option<Principal>,
}

/// A caller with permission for one kind of read about the user or service account in the path. Every caller may read
/// about itself.
#[derive(Debug)]
pub struct ReaderOf<R> {
    pub signed: Signed,
    pub about: Principal,
    pub permit: Permit<R>,
}

/// A caller that reads about the principal in the query or the body. About others it needs the permission for that kind of read.
/// Its views may be leased, so they serve only for decisions about access.
#[derive(Debug)]
pub struct Asker<R> {
    pub signed: Signed,
    reading: PhantomData<R>,
}

/// A caller that may make one kind of write.
#[derive(Debug)]
pub struct Writer<W> {
    writer: AnyWriter,
    writing: PhantomData<W>,
}

/// A [`Writer`] of any kind. Not generic, so that its methods are compiled once.
#[derive(Debug)]
pub struct AnyWriter {
    pub app: Arc<App>,
    pub caller: Caller,
    /// The request as the log records it.
    pub request: Request,
    /// A malformed header is reported only with the command, after the faults of the body.
    if_match: Result<Option<u64>, Problem>,
}

impl<W> Deref for Writer<W> {
    type Target = AnyWriter;

    fn deref(&self) -> &AnyWriter {
        &self.writer
    }
}

impl AnyWriter {
    pub(crate) fn account(&self) -> AccountId {
        self.caller.account()
    }

    /// Runs a command that supports no `If-Match`, and waits until this node has applied it.
    pub(crate) async fn execute(&self, action: Action) -> Result<Done, Problem> {
        Ok(self.app.execute(&self.build_command(None, action)?, &self.request).await?)
    }

    /// The same for a command that is rejected if the resource no longer has the revision in `If-Match`.
    pub(crate) async fn execute_on(&self, resource: Resource, action: Action) -> Result<Done, Problem> {
        Ok(self.app.execute(&self.build_command(Some(resource), action)?, &self.request).await?)
    }

    pub(crate) fn build_command(&self, about: Option<Resource>, action: Action) -> Result<Command, Problem> {
        Ok(self.caller.command(&self.request, self.expect_revision(about)?, action))
    }

    /// The revision of `about` that `If-Match` demands.
    pub(crate) fn expect_revision(&self, about: Option<Resource>) -> Result<Vec<Expectation>, Problem> {
        expect_revision(self.if_match.clone()?, about)
    }

    /// The newest rows, or for a retry those that its first attempt has seen.
    pub(crate) async fn read_rows(&self) -> Result<View, Problem> {
        Ok(self.app.rows_for(&self.request).await?)
    }
}

/// A kind of write.
pub trait Writing: Send + Sync {
    const NEED: Need;
    /// A permission that allows a part of these writes. The command decides which.
    const LESSER: Option<&'static str> = None;
}

/// Declares kinds of writes.
macro_rules! writing {
    ($($name:ident = $permission:path;)*) => {
        $(
            #[doc = concat!("Takes `", stringify!($permission), "`.")]
            #[derive(Clone, Copy, Debug)]
            pub struct $name;

            impl Writing for $name {
                const NEED: Need = Need::Permission($permission);
            }
        )*
    };
}

writing! {
    WriteUsers = permission::WRITE_USERS;
    WriteServices = permission::WRITE_SERVICES;
    WriteRoles = permission::WRITE_ROLES;
    AssignRoles = permission::ASSIGN_ROLES;
    EndSessions = permission::END_SESSIONS;
    WriteKeys = permission::WRITE_KEYS;
    WriteSettings = permission::WRITE_SETTINGS;
    WriteBlocks = permission::EVERYTHING;
    WriteDirectories = permission::EVERYTHING;
    WriteHooks = permission::EVERYTHING;
    WritePasswordSource = permission::EVERYTHING;
    WriteSmsGateway = permission::EVERYTHING;
    WriteProviders = permission::EVERYTHING;
    WriteGroups = permission::WRITE_GROUPS;
    WriteResources = permission::WRITE_RESOURCES;
    WriteClients = permission::WRITE_CLIENTS;
    WriteWebhooks = permission::WRITE_WEBHOOKS;
    WriteOrganizations = permission::WRITE_ORGANIZATIONS;
    WriteImports = permission::WRITE_IMPORTS;
}

/// Requires `iam:users:write`, or `iam:users:invite` for the invitations of a manager.
#[derive(Clone, Copy, Debug)]
pub struct WriteInvitations;

impl Writing for WriteInvitations {
    const NEED: Need = Need::Permission(permission::WRITE_USERS);
    const LESSER: Option<&'static str> = Some(permission::INVITE_USERS);
}

/// A kind of write for which the principal in the path needs no permission.
#[derive(Clone, Copy, Debug)]
pub struct OrOwn<W>(PhantomData<W>);

impl<W: Writing> Writing for OrOwn<W> {
    const NEED: Need = match W::NEED {
        Need::Permission(permission) => Need::PermissionForOthers(permission),
        need @ (Need::Nothing | Need::PermissionForOthers(_) | Need::InOrganization(_) | Need::Scope(_)) => {
            need
        }
    };
}

/// The needed permission depends on the command, so it is checked only when the command is applied.
#[derive(Clone, Copy, Debug)]
pub struct Varied;

impl Writing for Varied {
    const NEED: Need = Need::Nothing;
}

impl Authorized for Signed {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    /// 401 without a valid token, 404 for an account that is not the caller's, 503 when the rows cannot be as fresh as
    /// requested.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let token = call.bearer()?;
        let now = api.view_for_authorization(call).await?;
        let caller = api.authenticate(&now, call, token)?;
        Self::new(call, caller, now)
    }
}

impl Signed {
    /// For a caller that was authenticated with `now`.
    pub(crate) fn new(call: &Call, caller: Caller, now: View) -> Result<Self, Problem> {
        call.comes_from_caller(&caller);
        must_be_of_path(&caller, call)?;
        let rows = view_for_response(call, &now)?;
        Ok(Self { caller, now, rows })
    }
}

impl<R: Reading + Send + Sync> Authorized for Reader<R> {
    const ACCESS: Access = Access::Bearer(Need::Permission(R::PERMISSION));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let signed = Signed::authorize(api, call).await?;
        let Signed { caller, now, rows } = &signed;
        let group = group_in_path(rows, caller, call)?;
        let permit = caller.authorize_managed::<R>((call.parameter("role"), &group), now, rows)?;
        Ok(Self { signed, permit })
    }
}

impl<R: Reading + Send + Sync> Authorized for Lister<R> {
    const ACCESS: Access = Access::Bearer(Need::Permission(R::PERMISSION));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let signed = Signed::authorize(api, call).await?;
        let listing = signed.caller.authorize_listing::<R>(&signed.now, &signed.rows)?;
        Ok(Self { signed, listing })
    }
}

impl Authorized for InvitationLister {
    const ACCESS: Access = Access::Bearer(Need::Permission(permission::READ_USERS));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let signed = Signed::authorize(api, call).await?;
        let inviter = signed.caller.authorize_invitations(&signed.now)?;
        Ok(Self { signed, inviter })
    }
}

impl<R: Reading + Send + Sync> Authorized for ReaderOf<R> {
    const ACCESS: Access = Access::Bearer(Need::PermissionForOthers(R::PERMISSION));

    /// 404 for a principal that does not exist, but only for a caller with the permission; 403 for others.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let signed = Signed::authorize(api, call).await?;
        let Signed { caller, now, rows } = &signed;
        let about = match super::native::named_in_path(rows, caller, call) {
            Ok(about) => about,
            Err(problem) => {
                return Err(caller.authorize::<R>(now, rows).map_or_else(Problem::from, |_| problem));
            }
        };
        let permit = caller.authorize_about::<R>(&about, now, rows)?;
        if !about.exists(permit.rows(), permit.account())? {
            return Err(bad_id());
        }
        Ok(Self { signed, about, permit })
    }
}

impl<R: Reading + Send + Sync> Authorized for Asker<R> {
    const ACCESS: Access = Access::Bearer(Need::PermissionForOthers(R::PERMISSION));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let token = call.bearer()?;
        let (now, caller) =
            api.read_and_judge(call, |view| api.authenticate(view, call, token), |_| true).await?;
        Ok(Self { signed: Signed::new(call, caller, now)?, reading: PhantomData })
    }
}

impl<W: Writing> Authorized for Writer<W> {
    const ACCESS: Access = Access::Bearer(W::NEED);

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        Ok(Self { writer: AnyWriter::authorize(api, call, W::NEED, W::LESSER).await?, writing: PhantomData })
    }
}

impl AnyWriter {
    /// The state of this node is enough to allow a request, because the permission is checked again in log order. A
    /// denial needs a linearizable read.
    async fn authorize(
        api: &Api,
        call: &Call,
        need: Need,
        lesser: Option<&'static str>,
    ) -> Result<Self, Problem> {
        let caller = api.known(call, call.bearer()?).await?;
        must_be_of_path(&caller, call)?;
        let request = call.request(caller.account().as_str(), &caller.principal().to_string())?;
        if let Need::Permission(permission) | Need::PermissionForOthers(permission) = need
            && !may(&api.app.cluster.view(), call, &caller, need, permission)?
        {
            let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            let held = lesser.filter(|one| caller.holds_ignoring_policies(&view, one) == Ok(true));
            let permission = held.unwrap_or(permission);
            let denial = caller.explain_denial(&view, permission)?;
            // A retry gets its first reply, even if the first request removed the permission.
            let is_retry = !denial.is_by_policy() && api.app.was_decided(&view, &request);
            if !is_retry && !may(&view, call, &caller, need, permission)? {
                return Err(denial.into());
            }
        }
        Ok(Self { app: Arc::clone(&api.app), caller, request, if_match: call.if_match() })
    }
}

fn may(view: &View, call: &Call, caller: &Caller, need: Need, permission: &str) -> Result<bool, Problem> {
    if matches!(need, Need::PermissionForOthers(_))
        && super::native::named_in_path(view, caller, call).is_ok_and(|named| named == caller.principal())
    {
        return Ok(true);
    }
    match caller.holds(view, permission) {
        // A node that is behind may not know the caller yet.
        Err(Rejection::NotFound(_)) => Ok(false),
        other => Ok(other? || is_manager(view, call, caller, permission)?),
    }
}

/// Whether the caller manages what the request changes. Requests about bindings do not have their role in the path.
fn is_manager(view: &View, call: &Call, caller: &Caller, permission: &str) -> Result<bool, Rejection> {
    let (managed, role) = (caller.managed(view)?, call.parameter("role"));
    if permission == permission::ASSIGN_ROLES && role.is_empty() {
        return Ok(managed.replaces_for_some(permission));
    }
    Ok(managed.replaces(permission, role, &group_in_path(view, caller, call)?))
}

/// The ID of the group that the path names; empty if it names none.
fn group_in_path(view: &View, caller: &Caller, call: &Call) -> Result<String, Rejection> {
    let id = match call.parameter("group") {
        "" => None,
        text => super::native::resolve_group(view, caller.account(), text)?,
    };
    Ok(id.map_or_default(|id| id.to_string()))
}

/// The name of the role and the ID of the group in the path; empty if it has none.
pub fn role_and_group(call: &Call) -> (&str, &str) {
    (call.parameter("role"), call.parameter("group"))
}

/// One action as itself, and several as a transaction.
pub fn atomically(actions: Vec<Action>) -> Action {
    <[Action; 1]>::try_from(actions).map_or_else(Action::Transaction, |[action]| action)
}

fn must_be_of_path(caller: &Caller, call: &Call) -> Result<(), Problem> {
    match call.parameter("account") {
        "" => Ok(()),
        account => Ok(caller.must_be_of(account_id(account)?)?),
    }
}

impl Api {
    /// The view that decides about permissions: as fresh as requested, and the newest if the request asks for the past.
    /// An invalid header is ignored here: [`view_for_response`] reports it, but only to authorized callers.
    ///
    /// # Errors
    /// 503 when the view cannot be that fresh in time.
    pub(super) async fn view_for_authorization(&self, call: &Call) -> Result<View, Problem> {
        let consistency = call.authorization_consistency(Consistency::Linearizable);
        let view = self.app.view(consistency, call.context.deadline).await?;

        // A handler may report from these rows that something is revoked. A linearizable view has settled already.
        if matches!(consistency, Consistency::Bounded(_) | Consistency::AtLeast(_)) {
            self.app.cluster.settle(&view, call.context.deadline).await.map_err(Failure::from)?;
        }
        Ok(view)
    }

    /// [`App::read_and_judge`] for checks and introspection, whose default is [`Consistency::Acknowledged`].
    pub(super) async fn read_and_judge<T>(
        &self,
        call: &Call,
        judge: impl Fn(&View) -> Result<T, Problem> + Send,
        is_accepted: impl FnOnce(&T) -> bool + Send,
    ) -> Result<(View, T), Problem> {
        let consistency = call.authorization_consistency(Consistency::Acknowledged);
        self.app.read_and_judge(consistency, call.context.deadline, judge, is_accepted).await
    }

    /// The caller that the token belongs to, for writes.
    ///
    /// # Errors
    /// 401 without a valid token, 503 when that cannot be known in time.
    pub async fn known(&self, call: &Call, token: &str) -> Result<Caller, Problem> {
        let judged = self.app.judge(&self.app.cluster.view(), TokenProfile::Native, token, call.address())?;
        let caller = if let Ok(caller) = judged {
            caller
        } else {
            // This node may be behind. And the token of an application can be revoked without its session, which the log
            // would not notice.
            let judge = |view: &View| self.authenticate(view, call, token);
            self.app
                .read_and_judge(call.protocol_consistency(), call.context.deadline, judge, |_| true)
                .await?
                .1
        };
        call.comes_from_caller(&caller);
        Ok(caller)
    }

    /// The caller behind a native token or, on the routes of an account, behind an application's token for the API.
    pub(super) fn authenticate(&self, view: &View, call: &Call, token: &str) -> Result<Caller, Problem> {
        let judged = self.app.judge(view, TokenProfile::Native, token, call.address())?;
        if matches!(judged, Err(BadToken::NotOurs))
            && call.route.contains(" /v1/accounts/{account}")
            && let Ok(account) = account_id(call.parameter("account"))
        {
            let caller = match call.parameter("organization") {
                "" => self.app.application_caller(view, account, token, call.address())?,
                named => self.app.application_caller_in(view, (account, named), token, call.address())?,
            };
            return caller.ok_or_else(|| of_token(BadToken::NotOurs));
        }
        judged.map_err(of_token)
    }
}

/// The error for a bad access token. Only the holder of a valid token for the other API gets a more specific message.
fn of_token(bad: BadToken) -> Problem {
    match bad {
        BadToken::OfOtherApi => Problem::unauthenticated(
            "invalid_token",
            "This token is for /api/v1: sign in through /v1 or /iam/v1 to get one for this API.",
        ),
        BadToken::NotOurs | BadToken::Expired | BadToken::Ended => Rejection::Unauthenticated.into(),
    }
}

/// The view that the answer is read from: `now`, or the past revision that the request asks for.
///
/// # Errors
/// When the rows of that revision are not available.
pub(super) fn view_for_response(call: &Call, now: &View) -> Result<View, Problem> {
    match call.consistency()? {
        Consistency::AsOf(revision) => Ok(now.as_of(revision).map_err(Failure::from)?),
        Consistency::Linearizable
        | Consistency::Acknowledged
        | Consistency::Bounded(_)
        | Consistency::AtLeast(_) => Ok(now.clone()),
    }
}

/// The account in a path. An invalid account id counts as an account that does not exist.
///
/// # Errors
/// 404.
pub fn account_id(text: &str) -> Result<AccountId, Problem> {
    let missing = Rejection::NotFound(crate::domain::Noun::Account);
    AccountId::parse(text).ok().filter(|id| *id != AccountId::CLUSTER).ok_or_else(|| missing.into())
}

/// A command about one resource, which is refused if the resource no longer has the revision in `If-Match`.
///
/// # Errors
/// When `If-Match` is malformed.
pub(crate) fn signed_command(
    call: &Call,
    caller: &Caller,
    request: &Request,
    about: Option<Resource>,
    action: Action,
) -> Result<Command, Problem> {
    Ok(caller.command(request, expected(call, about)?, action))
}

/// The revision of `about` that `If-Match` demands.
///
/// # Errors
/// When the header is malformed, or the resource has no entity tag.
pub fn expected(call: &Call, about: Option<Resource>) -> Result<Vec<Expectation>, Problem> {
    expect_revision(call.if_match()?, about)
}

fn expect_revision(if_match: Option<u64>, about: Option<Resource>) -> Result<Vec<Expectation>, Problem> {
    match (if_match, about) {
        (None, _) => Ok(Vec::new()),
        (Some(revision), Some(resource)) => Ok(vec![Expectation { resource, revision }]),
        (Some(_), None) => Err(Problem::bad_request(
            "invalid_if_match",
            "If-Match is not supported here: this resource has no ETag.",
        )),
    }
}
