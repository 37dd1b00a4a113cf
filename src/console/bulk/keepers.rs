//! The users who still have a role, or are still in a group, after it was removed from them.

use askama::Template;
use askama::filters::HtmlSafe;

use crate::app::console::bulk::{Change, Keepers};
use crate::domain::{UserId, user};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{called, quoted};
use crate::page::Page;

#[derive(Template)]
#[template(path = "bulk_keepers.html", config = "pages/askama.toml")]
pub(super) struct KeepersPanel {
    title: String,
    /// The URL of the user list.
    users: String,
    /// Each user with the name, and with the group that is the reason.
    first: Vec<(UserId, String, GroupLink)>,
    more: usize,
}

impl HtmlSafe for KeepersPanel {}

/// The field that carries one of the first users to the next page.
pub(super) const KEEPER: &str = "keeper";

impl KeepersPanel {
    /// `None` if there are no such users.
    pub(super) fn new(page: &Page<'_>, change: &Change, keepers: &Keepers) -> Result<Option<Self>, Problem> {
        let title = match change {
            Change::Unassign(role) => format!("Keep the role {role}"),
            Change::Leave(group) => format!("Remain members of {}", quoted(group.name.as_str())),
            Change::Enable
            | Change::Disable
            | Change::Delete
            | Change::Restore
            | Change::Assign(_)
            | Change::Join(_)
            | Change::EndSessions
            | Change::NewPassword => return Ok(None),
        };

        let mut first = Vec::new();
        for (id, group) in &keepers.first {
            if let Some(row) = user::find(page.view, page.account, *id)? {
                first.push((*id, called(&row.value), GroupLink::new(page, *group)?));
            }
        }

        let users = format!("/console/{}/users", page.account);
        let more = keepers.count.saturating_sub(first.len());
        Ok((keepers.count > 0).then_some(Self { title, users, first, more }))
    }
}

/// The fields that carry the users to the next page.
pub(super) fn to_fields(keepers: &Keepers) -> impl Iterator<Item = (&'static str, String)> {
    let first = keepers.first.iter().map(|(user, group)| (KEEPER, format!("{user} {group}")));
    first.chain([("keepers", keepers.count.to_string())])
}

/// Reads the values of [`to_fields`].
pub(super) fn from_fields(first: &[String], count: usize) -> Keepers {
    let parse = |text: &String| {
        let (user, group) = text.split_once(' ')?;
        Some((user.parse().ok()?, group.parse().ok()?))
    };
    Keepers { first: first.iter().filter_map(parse).take(Keepers::MAX_NAMED).collect(), count }
}
