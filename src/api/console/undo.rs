//! Changes with an "Undo" button, and the confirmation page for irreversible ones.

use askama::Template;
use conclave_cluster::state::View;

use super::forms::execute;
use super::frame::{self, Frame, Undo};
use super::roles::Told;
use super::signed_in::SignedIn;
use crate::api::call::Call;
use crate::api::{Answer, Api};
use crate::app::Request;
use crate::domain::{Action, Expectation, Rejection, Reply, Resource, authority};
use crate::http::problem::Problem;
use crate::http::query;

/// A change, and the one that undoes it.
pub(super) struct Reversible {
    pub(super) action: Action,
    /// The result, in one sentence.
    pub(super) said: String,
    pub(super) opposite: Action,
    /// The form that runs the opposite.
    pub(super) undo: Undo,
    /// "Undo" fails if this resource was changed in between. `None` for members of groups, which have no revision.
    pub(super) resource: Option<Resource>,
}

/// The page before an irreversible change. Its form is sent to the address of the page.
#[derive(Template)]
#[template(path = "irreversible.html", config = "src/api/console/pages/askama.toml")]
pub(super) struct Irreversible {
    /// The title is the question.
    pub(super) frame: Frame,
    /// The effect of the change.
    pub(super) text: String,
    /// The permissions that the members of a role lose.
    pub(super) told: Option<Told>,
    pub(super) fields: Vec<(&'static str, String)>,
    pub(super) button: &'static str,
    /// The address of "Cancel".
    pub(super) back: String,
    /// The equivalent shell command.
    pub(super) same: String,
}

/// The hidden field of "Undo" with the expected revision.
const REVISION: &str = "revision";
/// The maximum length of the form in the cookie. Browsers drop a cookie of more than 4,096 bytes, and a character may take three.
const MAX_UNDO: usize = 1_000;

impl Reversible {
    /// Makes the change, and redirects to a page that shows the result. "Undo" is offered if the user may run it.
    pub(super) async fn make(self, api: &Api, call: &Call, signed: &SignedIn, to: &str) -> Answer {
        let Self { action, said, opposite, undo, resource } = self;
        let expect = resource.clone().zip(seen(call)?);
        let expect = expect.map(|(resource, revision)| Expectation { resource, revision });
        let changed = execute(api, call, signed, expect.into_iter().collect(), action).await?;
        if changed.reply == Reply::Changed(false) {
            return frame::done(signed, to, "Nothing was changed: it was so already.", None);
        }
        let undo = offered(api, signed, &changed.view, &opposite, undo, resource.as_ref());
        frame::done(signed, to, &said, undo)
    }
}

/// The revision in the form of "Undo". The forms of other buttons have none.
pub(super) fn seen(call: &Call) -> Result<Option<u64>, Problem> {
    let (given, _) = query::split_off(call.form_text()?, REVISION);
    Ok(given.first().and_then(|revision| revision.parse().ok()))
}

/// The form behind "Undo", if the user may run it. It fails if `resource` was changed in between.
pub(super) fn offered(
    api: &Api,
    signed: &SignedIn,
    view: &View,
    opposite: &Action,
    mut undo: Undo,
    resource: Option<&Resource>,
) -> Option<Undo> {
    // The change is already made, so an error of this check is not an error of the request.
    if !may(api, signed, view, opposite).unwrap_or_default() {
        return None;
    }
    if let Some(resource) = resource {
        let revision = resource.revision(view, signed.account).ok()?;
        undo.fields.push((REVISION.to_owned(), revision.to_string()));
    }
    let length: usize = undo.fields.iter().map(|(name, value)| name.len() + value.len()).sum();
    (length <= MAX_UNDO).then_some(undo)
}

/// Whether the user may run an action, by the rule that decides the command.
pub(super) fn may(api: &Api, signed: &SignedIn, view: &View, action: &Action) -> Result<bool, Rejection> {
    let by = authority::caller(view, signed.account, &signed.caller.actor(), api.app.now(view))?;
    Ok(authority::may(view, signed.account, &by, action).is_ok())
}

/// Rejects a user without a permission before the form is validated: its errors would reveal which names exist.
pub(super) fn must_hold(signed: &SignedIn, permission: &str) -> Result<(), Problem> {
    if signed.holds(permission)? { Ok(()) } else { Err(Rejection::Forbidden(permission.to_owned()).into()) }
}

/// The rows by which a form is validated. If the form is sent twice, these are the rows that the first request saw: otherwise its
/// own change could make it invalid.
pub(super) fn rows_for(api: &Api, signed: &SignedIn, request: &Request) -> View {
    api.app.rows_found_first(&signed.view, request).unwrap_or_else(|| signed.view.clone())
}
