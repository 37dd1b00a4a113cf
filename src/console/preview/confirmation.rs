//! The page that asks before a form changes somebody's access. It sends the same form again, as confirmed.

use std::pin::Pin;

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Serialize;
use sha2::{Digest, Sha256};
use warp::reply::Response;

use super::AccessPreview;
use crate::credential_authors::{confirm_kept, keep_field, kept_by, may_confirm};
use crate::domain::{Action, RoleName, sign_in};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::Names;
use crate::page::Page;
use crate::signed_in::ONCE;

/// The texts of a confirmation.
pub(crate) struct Question {
    pub(crate) section: Section,
    pub(crate) title: String,
    pub(crate) button: &'static str,
    /// The URL of "Cancel".
    pub(crate) back: String,
}

/// What the user agrees to. A form is confirmed only for the same review: its handler builds the action anew from the current
/// state, which somebody else may have changed in between.
pub(crate) struct Review {
    digest: String,
    /// Effects that are no gain or loss, in sentences. Each is a reason to ask.
    notes: Vec<String>,
}

#[derive(Template)]
#[template(path = "access_confirmation.html", config = "pages/askama.toml")]
struct Confirmation {
    frame: Frame,
    /// The URL and the fields of the form that is confirmed.
    action: String,
    fields: Vec<(String, String)>,
    preview: AccessPreview,
    /// The checkboxes that keep credentials: each field, with the name of the owner.
    keepable: Vec<(String, String)>,
    /// Whether the user has confirmed a review that is out of date.
    is_repeated: bool,
    button: &'static str,
    back: String,
}

/// A preview that is computed only if it is needed. `None` means that there is nothing to ask.
type LazyPreview<'p> = Pin<Box<dyn Future<Output = Result<Option<AccessPreview>, Problem>> + Send + 'p>>;

const CONFIRMED: &str = "confirmed";

impl Review {
    /// `basis` identifies the change, and the state that it replaces: usually the action and the revision of its resource.
    pub(crate) fn of(basis: &impl Serialize) -> Result<Self, Problem> {
        let bytes = serde_json::to_vec(basis).map_err(|_| Problem::internal())?;
        Ok(Self { digest: URL_SAFE_NO_PAD.encode(Sha256::digest(bytes)), notes: Vec::new() })
    }

    pub(crate) fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }
}

impl Question {
    /// Asks about assigning a role, or removing it. `who` is the text for the grantee.
    pub(crate) fn about_role(
        section: Section,
        back: String,
        (role, who): (&RoleName, &str),
        is_assigned: bool,
    ) -> Self {
        let (title, button) = if is_assigned {
            (format!("Assign the role {role} to {who}?"), "Assign role")
        } else {
            (format!("Remove the role {role} from {who}?"), "Remove role")
        };
        Self { section, title, button, back }
    }

    /// Asks about adding a member to a group, or removing it. Both are given as texts.
    pub(crate) fn about_member(
        section: Section,
        back: String,
        (group, member): (&str, &str),
        is_added: bool,
    ) -> Self {
        let (title, button) = if is_added {
            (format!("Add {member} to {group}?"), "Add to group")
        } else {
            (format!("Remove {member} from {group}?"), "Remove from group")
        };
        Self { section, title, button, back }
    }
}

/// The field with which a form acts without a question unless it revokes credentials, as "Undo" does.
pub(crate) fn confirmed() -> (String, String) {
    (CONFIRMED.to_owned(), "true".to_owned())
}

/// The confirmation page, or `None` if the action can run: the review is confirmed, or it changes nobody's access.
pub(crate) async fn ask_if_access_changes(
    page: &Page<'_>,
    action: &Action,
    review: Review,
    question: Question,
) -> Result<Option<Response>, Problem> {
    let is_undo = query::all_pairs(page.call.form_text()?).contains(&confirmed());
    ask(page, Box::pin(AccessPreview::of(page, action)), review, question, is_undo).await
}

/// The same for a form that can grant administrative rights, and asks only if that revokes credentials.
pub(crate) async fn ask_if_revoking(
    page: &Page<'_>,
    preview: LazyPreview<'_>,
    section: Section,
    back: String,
) -> Result<Option<Response>, Problem> {
    let title = "This change can revoke credentials. Continue?".to_owned();
    let question = Question { section, title, button: "Make the change", back };
    ask(page, preview, Review::of(&page.call.path())?, question, true).await
}

async fn ask(
    page: &Page<'_>,
    preview: LazyPreview<'_>,
    review: Review,
    question: Question,
    only_if_revoking: bool,
) -> Result<Option<Response>, Problem> {
    let Review { digest, notes } = review;
    let reviewed = (CONFIRMED.to_owned(), digest);
    let mut fields = query::all_pairs(page.call.form_text()?);
    if fields.contains(&reviewed) {
        confirm_kept(page, &fields).await?;
        return Ok(None);
    }
    if only_if_revoking && !sign_in::reviews_manual_grants(page.view, page.account)? {
        return Ok(None);
    }

    let Some(preview) = preview.await? else { return Ok(None) };
    // A removal that leaves the access in place is shown too, because it does not do what its author expects.
    let must_ask =
        if only_if_revoking { preview.may_revoke() } else { !preview.is_empty() || !notes.is_empty() };
    if !must_ask {
        return Ok(None);
    }

    let is_repeated = !only_if_revoking && fields.iter().any(|(name, _)| name == CONFIRMED);
    fields.retain(|(name, _)| name != ONCE && name != CONFIRMED && kept_by(name).is_none());
    fields.push(reviewed);

    let Question { section, title, button, back } = question;
    let confirmation = Confirmation {
        frame: Frame::new(page, section, title)?,
        action: page.call.path(),
        fields,
        keepable: list_keepable(page, &preview)?,
        preview: preview.with_notes(notes),
        is_repeated,
        button,
        back,
    };
    page.show(&confirmation).map(Some)
}

fn list_keepable(page: &Page<'_>, preview: &AccessPreview) -> Result<Vec<(String, String)>, Problem> {
    let names = Names::new(page)?;
    let mut keepable = Vec::new();
    for principal in &preview.losing_credentials {
        if may_confirm(page, *principal)? {
            keepable.push((keep_field(*principal), names.of(principal)?.name));
        }
    }
    Ok(keepable)
}
