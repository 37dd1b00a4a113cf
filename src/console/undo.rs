//! Changes with an "Undo" button, and the confirmation page for irreversible ones.

use askama::Template;
use conclave_cluster::state::View;

use super::frame::{Frame, Undo};
use super::page::Page;
use super::preview::{AccessPreview, Question, Review, ask_if_access_changes, confirmed};
use crate::api::Answer;
use crate::api::call::Call;
use crate::domain::{Action, Reply, Resource};
use crate::http::problem::Problem;
use crate::http::query;

/// A change, and the one that undoes it.
pub(super) struct Reversible {
    pub(super) action: Action,
    /// The result, in one sentence.
    pub(super) message: String,
    pub(super) opposite: Action,
    /// The form that runs the opposite.
    pub(super) undo: Undo,
    /// "Undo" fails if this resource was changed in between. `None` for members of groups, which have no revision.
    pub(super) resource: Option<Resource>,
}

/// The page before an irreversible change. Its form is sent to the address of the page.
#[derive(Template)]
#[template(path = "irreversible.html", config = "pages/askama.toml")]
pub(super) struct Irreversible {
    /// The title is the question.
    pub(super) frame: Frame,
    /// The effect of the change.
    pub(super) text: String,
    /// Who loses what.
    pub(super) preview: Option<AccessPreview>,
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
    /// Like [`Reversible::execute`], but asks first if the change affects somebody's access. "Undo" asks only if it revokes
    /// credentials.
    pub(super) async fn confirm_and_execute(self, page: &Page<'_>, question: Question) -> Answer {
        self.confirm_with_notes(page, question, Vec::new()).await
    }

    /// The same with further effects, in sentences. Each is a reason to ask.
    pub(super) async fn confirm_with_notes(
        mut self,
        page: &Page<'_>,
        question: Question,
        notes: Vec<String>,
    ) -> Answer {
        let to = question.back.clone();
        let rows = page.rows()?;
        let revision = self.resource.as_ref().and_then(|one| one.revision(&rows, page.account).ok());
        let review = Review::of(&(&self.action, revision))?.with_notes(notes);
        if let Some(confirmation) = ask_if_access_changes(page, &self.action, review, question).await? {
            return Ok(confirmation);
        }

        self.undo.fields.push(confirmed());
        self.execute(page, &to).await
    }

    /// Makes the change, and redirects to a page that shows the result. "Undo" is offered if the user may run it.
    pub(super) async fn execute(self, page: &Page<'_>, to: &str) -> Answer {
        self.execute_if(page, to, None).await
    }

    /// The same, but only if the resource has this revision. A revision in the form takes precedence.
    pub(super) async fn execute_if(self, page: &Page<'_>, to: &str, revision: Option<u64>) -> Answer {
        let Self { action, message, opposite, undo, resource } = self;
        let changed = match resource.clone().zip(seen(page.call)?.or(revision)) {
            Some((resource, revision)) => page.execute_if(resource, revision, action).await?,
            None => page.execute(action).await?,
        };
        if changed.reply == Reply::Changed(false) {
            return page.done(to, "No changes were needed.", None);
        }
        let undo = offered(page, &changed.view, &opposite, undo, resource.as_ref());
        page.done(to, &message, undo)
    }
}

/// The revision in the form of "Undo". The forms of other buttons have none.
pub(super) fn seen(call: &Call) -> Result<Option<u64>, Problem> {
    let (given, _) = query::split_off(call.form_text()?, REVISION);
    Ok(given.first().and_then(|revision| revision.parse().ok()))
}

/// The form behind "Undo", if the user may run it. It fails if `resource` was changed in between.
pub(super) fn offered(
    page: &Page<'_>,
    view: &View,
    opposite: &Action,
    mut undo: Undo,
    resource: Option<&Resource>,
) -> Option<Undo> {
    // The change is already made, so an error of this check is not an error of the request.
    if !page.may(view, opposite).unwrap_or_default() {
        return None;
    }
    if let Some(resource) = resource {
        let revision = resource.revision(view, page.account).ok()?;
        undo.fields.push((REVISION.to_owned(), revision.to_string()));
    }
    let length: usize = undo.fields.iter().map(|(name, value)| name.len() + value.len()).sum();
    (length <= MAX_UNDO).then_some(undo)
}
