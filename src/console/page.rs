//! The context of a console page: the request, the signed-in user, and what every handler does with them.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use askama::Template;
use conclave_cluster::state::View;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use warp::http::StatusCode;

use super::frame::{self, Undo};
use super::signed_in::{self, SignedIn};
use crate::api::call::Call;
use crate::api::checked::Checked;
use crate::api::native::export::begin_long_read;
use crate::api::openid::redirect;
use crate::api::signed::role_and_group;
use crate::api::{Answer, Api, reply};
use crate::app::admit::reads::LongRead;
use crate::app::openid::IssuerUrls;
use crate::app::openid::authorize::Browser;
use crate::app::permit::Reading;
use crate::app::{App, Caller, Done, Failure, Permit, Request};
use crate::domain::decision::Facts;
use crate::domain::{
    AccountId, Action, Expectation, Principal, Rejection, Resource, Timestamp, authority, factor,
};
use crate::http::form;
use crate::http::problem::Problem;
use crate::replica::Consistency;

/// Declares the route of a page: `page!(METHOD "/path", access => handler, arguments…)`. The handler gets a [`Page`], then the
/// arguments, which are path parameters or literals. Only a signed-in user reaches it.
///
/// | access | who decides |
/// |---|---|
/// | `permission::…` | the route, before the handler runs: errors of a form would reveal which names exist |
/// | `or_manager(permission::…)` | the same, but a manager of the role or group in the path needs no permission |
/// | `by_apply` | `domain::apply`, when it gets the command |
/// | `by_handler` | the handler, because the permission depends on the request |
/// | `signed_in` | nobody: the page is for every user, like `/me` |
/// | `operator` | the table of operators; the handler also gets the `Operator` |
macro_rules! page {
    ($method:ident $pattern:literal, operator => $handler:path $(, $argument:tt)*) => {
        page!(@route $method $pattern, |api, call| Box::pin(async move {
            let operator: crate::cluster::Operator = crate::api::routes::caller(api, call).await?;
            let context = crate::page::Page::new(api, call, &operator.signed);
            $handler(&context, &operator $(, crate::api::route!(@argument call, $argument))*).await
        }))
    };
    ($method:ident $pattern:literal, by_apply => $($rest:tt)+) => { page!(@user $method $pattern, [] $($rest)+) };
    ($method:ident $pattern:literal, by_handler => $($rest:tt)+) => { page!(@user $method $pattern, [] $($rest)+) };
    ($method:ident $pattern:literal, signed_in => $($rest:tt)+) => { page!(@user $method $pattern, [] $($rest)+) };
    ($method:ident $pattern:literal, or_manager($permission:path) => $($rest:tt)+) => {
        page!(@user $method $pattern, [require_or_manage $permission] $($rest)+)
    };
    ($method:ident $pattern:literal, $permission:path => $($rest:tt)+) => {
        page!(@user $method $pattern, [require $permission] $($rest)+)
    };
    (@user $method:ident $pattern:literal, [$($check:ident $permission:path)?] $handler:path $(, $argument:tt)*) => {
        page!(@route $method $pattern, |api, call| Box::pin(async move {
            let signed: crate::signed_in::SignedIn = crate::api::routes::caller(api, call).await?;
            let context = crate::page::Page::new(api, call, &signed);
            $(context.$check($permission)?;)?
            $handler(&context $(, crate::api::route!(@argument call, $argument))*).await
        }))
    };
    // The session is in a cookie, so the route needs no token.
    (@route $method:ident $pattern:literal, $handler:expr) => {
        crate::api::route!(@route $method $pattern, crate::api::access::Access::Open, $handler)
    };
}
pub(super) use page;

/// A request of a signed-in user.
pub(super) struct Page<'r> {
    pub(super) api: &'r Api,
    pub(super) app: &'r Arc<App>,
    pub(super) call: &'r Call,
    pub(super) deadline: Instant,
    /// Rows as new as the request. After a change, [`Done::view`] has the newer ones.
    pub(super) view: &'r View,
    pub(super) account: AccountId,
    pub(super) issuer: &'r IssuerUrls,
    pub(super) browser: &'r Browser,
    pub(super) caller: &'r Caller,
    signed: &'r SignedIn,
    /// A page asks for each of its rows, and each decision walks all groups of the user.
    known_permissions: Mutex<BTreeMap<String, bool>>,
}

/// The result of [`Page::save`].
pub(super) enum Saved {
    Done(Done),
    /// Somebody else has changed the resource. These rows have that change.
    Conflict(View),
    Failed(Failure),
}

/// Whether a command failed because its resource has another revision.
pub(super) const fn is_conflict(failure: &Failure) -> bool {
    matches!(failure, Failure::Rejected(Rejection::PreconditionFailed { .. }))
}

/// The request.
impl<'r> Page<'r> {
    pub(super) fn new(api: &'r Api, call: &'r Call, signed: &'r SignedIn) -> Self {
        let SignedIn { view, account, issuer, browser, caller, .. } = signed;
        let (app, deadline) = (&api.app, call.context.deadline);
        Self {
            api,
            app,
            call,
            deadline,
            view,
            account: *account,
            issuer,
            browser,
            caller,
            signed,
            known_permissions: Mutex::default(),
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        self.app.now(self.view)
    }

    /// What decides about access at the time of this request.
    pub(super) fn facts(&self) -> Facts<'r> {
        Facts { rows: self.view, account: self.account, now: self.now() }
    }

    /// The fields of the submitted form.
    pub(super) fn form<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        form::parse(self.call.form_text()?.as_bytes())
    }

    /// The request of the form, with its idempotency key: if it is sent twice, it acts once, and the second request gets the
    /// first response. A corrected form is another request.
    pub(super) fn request(&self) -> Result<Request, Problem> {
        signed_in::request_by(self.call, self.account, &self.caller.principal())
    }

    /// The rows by which a form is validated. If the form is sent twice, these are the rows that the first try saw: otherwise
    /// its own change could make it invalid.
    pub(super) fn rows(&self) -> Result<View, Problem> {
        let is_form = self.call.route.starts_with("POST ");
        Ok(if is_form { self.rows_for(&self.request()?) } else { self.view.clone() })
    }

    /// Like [`Page::rows`], for one step of a form.
    pub(super) fn rows_for(&self, request: &Request) -> View {
        self.app.rows_found_first(self.view, request).unwrap_or_else(|| self.view.clone())
    }
}

/// Permissions.
impl Page<'_> {
    /// Whether the user has a permission of [`authority::permission`]. The navigation and the buttons depend on it.
    pub(super) fn holds(&self, permission: &str) -> Result<bool, Problem> {
        Ok(self.recall_permission(permission)?)
    }

    pub(super) fn recall_permission(&self, permission: &str) -> Result<bool, Rejection> {
        let known = || self.known_permissions.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(holds) = known().get(permission) {
            return Ok(*holds);
        }

        let holds = self.caller.holds(self.view, permission)?;
        known().insert(permission.to_owned(), holds);
        Ok(holds)
    }

    /// Rejects a user without this permission.
    pub(super) fn require(&self, permission: &str) -> Result<(), Problem> {
        if self.holds(permission)? { Ok(()) } else { Err(Rejection::Forbidden(permission.to_owned()).into()) }
    }

    /// Whether the user has the permission, or manages the role or group in the path by name, which replaces it.
    pub(super) fn holds_or_manages(&self, permission: &str) -> Result<bool, Problem> {
        let (role, group) = role_and_group(self.call);
        Ok(self.holds(permission)? || self.caller.managed(self.view)?.replaces(permission, role, group))
    }

    pub(super) fn require_or_manage(&self, permission: &str) -> Result<(), Problem> {
        if self.holds_or_manages(permission)? {
            Ok(())
        } else {
            Err(Rejection::Forbidden(permission.to_owned()).into())
        }
    }

    /// Whether the user may run an action in these rows, by the rule that decides the command.
    pub(super) fn may(&self, view: &View, action: &Action) -> Result<bool, Rejection> {
        let by = self.caller.look_up(view, self.app.now(view))?;
        Ok(authority::may(view, self.account, &by, action).is_ok())
    }

    /// The same for the buttons of a list.
    pub(super) fn prepare_decisions(&self) -> Result<impl Fn(&Action) -> bool, Rejection> {
        let by = self.caller.look_up(self.view, self.now())?;
        Ok(authority::prepare_decisions(self.view, self.account, by))
    }

    /// The permit to read [`Page::rows`].
    pub(super) fn permit<R: Reading>(&self) -> Result<Permit<R>, Problem> {
        self.permit_at(&self.rows()?)
    }

    /// The permit to read the current rows, even if a form is sent twice.
    pub(super) fn current_permit<R: Reading>(&self) -> Result<Permit<R>, Problem> {
        self.permit_at(self.view)
    }

    /// The permit to read the rows of another revision.
    pub(super) fn permit_at<R: Reading>(&self, rows: &View) -> Result<Permit<R>, Problem> {
        // The permission may have been revoked since the request began.
        let newest = if rows.revision() > self.view.revision() { rows } else { self.view };
        Ok(self.caller.authorize_managed(role_and_group(self.call), newest, rows)?)
    }

    /// Requires step-up if the user's sign-ins need a second factor and none was verified recently.
    pub(super) fn require_recent_factor(&self) -> Result<(), Problem> {
        let Principal::User(user) = self.caller.principal() else { return Ok(()) };
        if factor::has_recent_factor(self.view, self.account, user, self.caller.session(), self.now())? {
            return Ok(());
        }
        Err(self.problem(Rejection::ProofTooOld.into()))
    }

    /// Starts an export or another long read. It counts as running until the value is dropped.
    ///
    /// # Errors
    /// 429 if the user has too many of them on this node, 503 if all users together have too many.
    pub(super) fn begin_long_read(&self) -> Result<LongRead, Problem> {
        begin_long_read(self.app, self.caller)
            .map_err(|problem| signed_in::keep_form(self.call, problem, false))
    }

    /// Writes a read or a permission check into the audit log.
    pub(super) fn audit(&self, action: &str, target: String, success: bool) {
        self.api.saw(self.call, self.caller.asks(), action, target, success);
    }

    /// Records a decision or a search, as the API does.
    pub(super) fn audit_check(&self, checked: Checked, is_yes: bool) {
        checked.record(self.api, self.call, self.caller, is_yes);
    }
}

/// Commands. All run with the user's own permissions.
impl Page<'_> {
    /// Runs the command of a form that has no fields to correct.
    pub(super) async fn execute(&self, action: Action) -> Result<Done, Problem> {
        self.submit(&self.request()?, action).await.map_err(|failure| self.problem(failure))
    }

    /// Like [`Page::execute`], but only if the resource has this revision.
    pub(super) async fn execute_if(
        &self,
        resource: Resource,
        revision: u64,
        action: Action,
    ) -> Result<Done, Problem> {
        let done = self.run(&self.request()?, vec![Expectation { resource, revision }], action).await;
        done.map_err(|failure| self.problem(failure))
    }

    /// Runs a command whose failure the form may show. For further commands of the same form, use `request.step(1)` and so on.
    pub(super) async fn submit(&self, request: &Request, action: Action) -> Result<Done, Failure> {
        self.run(request, Vec::new(), action).await
    }

    /// Runs the command of a form that edits a resource, if the resource still has the revision that the form showed.
    pub(super) async fn save(
        &self,
        resource: Resource,
        revision: u64,
        action: Action,
    ) -> Result<Saved, Problem> {
        let request = self.request()?;
        let rows = self.rows_for(&request);
        if resource.revision(&rows, self.account)? != revision {
            return Ok(Saved::Conflict(rows));
        }
        Ok(match self.run(&request, vec![Expectation { resource, revision }], action).await {
            Ok(done) => Saved::Done(done),
            Err(failure) if is_conflict(&failure) => {
                Saved::Conflict(self.app.view(Consistency::Linearizable, self.deadline).await?)
            }
            Err(failure) => Saved::Failed(failure),
        })
    }

    async fn run(
        &self,
        request: &Request,
        expect: Vec<Expectation>,
        action: Action,
    ) -> Result<Done, Failure> {
        self.app.execute(&self.caller.command(request, expect, action), request).await
    }
}

/// Responses.
impl Page<'_> {
    pub(super) fn show(&self, template: &impl Template) -> Answer {
        self.render(StatusCode::OK, template)
    }

    /// Shows a form again, with its errors.
    pub(super) fn invalid(&self, form: &impl Template) -> Answer {
        self.render(StatusCode::UNPROCESSABLE_ENTITY, form)
    }

    /// Shows a form again, next to the version that somebody else has saved.
    pub(super) fn conflict(&self, form: &impl Template) -> Answer {
        self.render(StatusCode::PRECONDITION_FAILED, form)
    }

    pub(super) fn render(&self, status: StatusCode, template: &impl Template) -> Answer {
        let mut response = reply::compressed_page(self.call, status, template, frame::POLICY)?;
        self.signed.remember_use(&mut response)?;
        frame::clear_notice(self, &mut response)?;
        Ok(response)
    }

    /// Redirects after a change to a page that shows the message once.
    pub(super) fn done(&self, to: &str, message: &str, undo: Option<Undo>) -> Answer {
        let mut response = redirect(to)?;
        frame::set_notice(&mut response, self.issuer, message, undo)?;
        Ok(response)
    }

    /// The problem for a failed change. If the user must sign in again first, the page offers that, keeps the input, and sends
    /// the form again afterwards.
    pub(super) fn problem(&self, failure: Failure) -> Problem {
        self.signed.problem(self.call, failure)
    }
}
