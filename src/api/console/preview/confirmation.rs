//! The page that asks before a form changes somebody's access. It sends the same form again, as confirmed.

use askama::Template;
use warp::reply::Response;

use super::AccessPreview;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::page::Page;
use crate::api::console::signed_in::ONCE;
use crate::domain::{Action, RoleName};
use crate::http::problem::Problem;
use crate::http::query;

/// The texts of a confirmation.
pub(in crate::api::console) struct Question {
    pub(in crate::api::console) section: Section,
    pub(in crate::api::console) title: String,
    pub(in crate::api::console) button: &'static str,
    /// The URL of "Cancel".
    pub(in crate::api::console) back: String,
}

#[derive(Template)]
#[template(path = "access_confirmation.html", config = "src/api/console/pages/askama.toml")]
struct Confirmation {
    frame: Frame,
    /// The URL and the fields of the form that is confirmed.
    action: String,
    fields: Vec<(String, String)>,
    preview: AccessPreview,
    button: &'static str,
    back: String,
}

const CONFIRMED: &str = "confirmed";

impl Question {
    /// Asks about assigning a role, or removing it. `who` is the text for the grantee.
    pub(in crate::api::console) fn about_role(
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
    pub(in crate::api::console) fn about_member(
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

/// The field with which a form acts without a question, as "Undo" does.
pub(in crate::api::console) fn confirmed() -> (String, String) {
    (CONFIRMED.to_owned(), "true".to_owned())
}

/// The confirmation page, or `None` if the action can run: the form is confirmed, or it changes nobody's access.
pub(in crate::api::console) async fn ask_if_access_changes(
    page: &Page<'_>,
    action: &Action,
    question: Question,
) -> Result<Option<Response>, Problem> {
    let mut fields = query::all_pairs(page.call.form_text()?);
    if fields.contains(&confirmed()) {
        return Ok(None);
    }
    // A removal that leaves the access in place is shown too, because it does not do what its author expects.
    let Some(preview) = AccessPreview::of(page, action).await?.filter(|preview| !preview.is_empty()) else {
        return Ok(None);
    };

    fields.retain(|(name, _)| name != ONCE && name != CONFIRMED);
    fields.push(confirmed());

    let Question { section, title, button, back } = question;
    let frame = Frame::new(page, section, title)?;
    page.show(&Confirmation { frame, action: page.call.path(), fields, preview, button, back }).map(Some)
}
