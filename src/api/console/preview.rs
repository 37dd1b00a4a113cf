//! Shows who gains and who loses what by a change, before it is made.

mod confirmation;

use askama::Template;

use super::groups::GroupLink;
use super::members::{Names, quoted};
use super::numbers::grouped;
use super::page::Page;
use crate::app::Failure;
use crate::domain::authority::{self, permission};
use crate::domain::effective::preview::{Difference, Preview, Privilege, Tally, Way};
use crate::domain::{Action, Rejection};
use crate::http::problem::Problem;
pub(super) use confirmation::{Question, ask_if_access_changes, confirmed};

/// The component. A page renders it with `{{ preview|safe }}`.
#[derive(Template)]
#[template(path = "access_preview.html", config = "src/api/console/pages/askama.toml")]
pub(super) struct AccessPreview {
    /// Administrators, applications and roles.
    entries: Vec<Entry>,
    permissions: Vec<Entry>,
    /// The number of entries of both kinds that are not shown.
    more: usize,
    is_complete: bool,
    changes_access: bool,
    /// What the user may not read, such as `Applications`.
    hidden: Option<&'static str>,
    /// Further effects of the change, in sentences.
    notes: Vec<String>,
}

/// One privilege.
struct Entry {
    icon: &'static str,
    kind: String,
    name: String,
    lines: Vec<Line>,
}

/// Such as "3 users keep it", "through the group Admins", and "Ann, Ben, Olu".
struct Line {
    tone: &'static str,
    count: String,
    way: String,
    names: Vec<String>,
    /// What follows the names, such as " and 12 more".
    more: String,
}

/// The most entries of each kind, and the most ways to keep one.
const MAX_ENTRIES: usize = 100;
const MAX_WAYS: usize = 5;

impl AccessPreview {
    /// `None` if the action will be rejected. Running it tells why.
    pub(super) async fn of(page: &Page<'_>, action: &Action) -> Result<Option<Self>, Problem> {
        Ok(Self::attempt(page, action).await?.ok())
    }

    /// The inner error is the rule that will reject the action.
    pub(super) async fn attempt(
        page: &Page<'_>,
        action: &Action,
    ) -> Result<Result<Self, Rejection>, Problem> {
        let by = authority::caller(page.view, page.account, &page.caller.actor(), page.now())?;
        if let Err(rejection) = authority::may(page.view, page.account, &by, action) {
            return Ok(Err(rejection));
        }

        let rows = page.rows()?;
        match page.app.preview_access(page.caller, &rows, vec![action.clone()]).await {
            Ok(preview) => Self::new(page, &preview).map(Ok),
            Err(Failure::Rejected(rejection)) => Ok(Err(rejection)),
            Err(failure) => Err(page.problem(failure)),
        }
    }

    pub(super) fn new(page: &Page<'_>, preview: &Preview) -> Result<Self, Problem> {
        let mut all: Vec<_> = preview.differences.iter().collect();
        all.sort_by_key(|(_, difference)| !difference.changes_access());
        let (permissions, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|(privilege, _)| {
            matches!(privilege, Privilege::Permission(_) | Privilege::ResourcePermission(_))
        });

        let wording = Wording::new(page, preview.is_complete)?;
        let describe = |list: &[(&Privilege, &Difference)]| -> Result<Vec<Entry>, Problem> {
            list.iter()
                .take(MAX_ENTRIES)
                .map(|(privilege, difference)| wording.entry(privilege, difference))
                .collect()
        };
        let hidden = match (page.holds(permission::READ_CLIENTS)?, page.holds(permission::READ_ROLES)?) {
            (true, true) => None,
            (false, true) => Some("Applications"),
            (true, false) => Some("Roles and permissions"),
            (false, false) => Some("Applications, roles and permissions"),
        };

        Ok(Self {
            entries: describe(&others)?,
            permissions: describe(&permissions)?,
            more: others.len().saturating_sub(MAX_ENTRIES) + permissions.len().saturating_sub(MAX_ENTRIES),
            is_complete: preview.is_complete,
            changes_access: preview.changes_access(),
            hidden,
            notes: Vec::new(),
        })
    }

    pub(super) fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }

    /// Whether somebody gains or loses something, or may do so.
    pub(super) const fn changes_access(&self) -> bool {
        self.changes_access
    }

    /// Whether the change leaves everybody's access, and every way to it, as it is.
    pub(super) fn is_empty(&self) -> bool {
        !self.changes_access && self.entries.is_empty() && self.permissions.is_empty()
    }
}

/// Puts tallies into words, with the names that the signed-in user may read.
struct Wording<'w> {
    page: &'w Page<'w>,
    names: Names<'w>,
    is_complete: bool,
}

impl<'w> Wording<'w> {
    fn new(page: &'w Page<'w>, is_complete: bool) -> Result<Self, Problem> {
        Ok(Self { page, names: Names::new(page)?, is_complete })
    }

    fn entry(&self, privilege: &Privilege, difference: &Difference) -> Result<Entry, Problem> {
        let (icon, kind, name) = match privilege {
            Privilege::Administration => ("shield", "Conclave".to_owned(), "Administrator rights".to_owned()),
            Privilege::Application { name, .. } => ("apps", "Application".to_owned(), name.to_string()),
            Privilege::Role { on, name } if on.is_all() => ("role", "Role".to_owned(), name.to_string()),
            Privilege::Role { on, name } => {
                ("role", format!("Role on {}", quoted(on.as_str())), name.to_string())
            }
            Privilege::Permission(name) => ("key", "Permission".to_owned(), name.to_string()),
            Privilege::ResourcePermission(name) => {
                ("key", "Permission on some resources".to_owned(), name.to_string())
            }
        };

        let mut lines = Vec::new();
        for (tone, verb, tally) in [("bad", "lose", &difference.lost), ("good", "gain", &difference.gained)] {
            if tally.count() > 0 {
                lines.push(self.line(tone, verb, tally)?);
            }
        }

        let mut rest = Tally::default();
        for (at, (way, tally)) in difference.kept.iter().enumerate() {
            if at < MAX_WAYS {
                lines.push(self.kept(way, tally)?);
            } else {
                rest.users += tally.users;
                rest.services += tally.services;
            }
        }
        if rest.count() > 0 {
            lines.push(Line { way: "in other ways".to_owned(), ..self.line("off", "keep", &rest)? });
        }
        Ok(Entry { icon, kind, name, lines })
    }

    /// The line for those who keep something in this way.
    fn kept(&self, way: &Way, tally: &Tally) -> Result<Line, Problem> {
        let way = match way {
            Way::Everyone => "as all users do".to_owned(),
            Way::Direct => "by a direct assignment".to_owned(),
            Way::Group(id) => match GroupLink::new(self.page, *id)? {
                GroupLink { name, page: Some(_), .. } => format!("through the group {}", quoted(&name)),
                GroupLink { page: None, .. } => "through a group".to_owned(),
            },
            Way::Role(name) if self.page.holds(permission::READ_ROLES)? => format!("through the role {name}"),
            Way::Role(_) => "through a role".to_owned(),
        };
        Ok(Line { way, ..self.line("off", "keep", tally)? })
    }

    fn line(&self, tone: &'static str, verb: &str, tally: &Tally) -> Result<Line, Problem> {
        let mut names = Vec::new();
        for principal in &tally.first {
            let somebody = self.names.of(principal)?;
            // The name of somebody whom the user may not read is the ID.
            names.extend((somebody.name != somebody.id).then_some(somebody.name));
        }
        names.sort_by_cached_key(|name| name.to_lowercase());

        let unnamed = tally.count().saturating_sub(names.len());
        let has_more = unnamed > 0 && !names.is_empty();

        Ok(Line {
            tone,
            count: describe_count(tally, verb, self.is_complete),
            way: String::new(),
            more: if has_more { format!(" and {} more", grouped(unnamed as u64)) } else { String::new() },
            names,
        })
    }
}

/// Such as "At least 1,200 users and 1 service account lose it".
fn describe_count(tally: &Tally, verb: &str, is_complete: bool) -> String {
    let counted = |count: usize, noun: &str| match count {
        0 => None,
        1 => Some(format!("1 {noun}")),
        _ => Some(format!("{} {noun}s", grouped(count as u64))),
    };
    let parts = [counted(tally.users, "user"), counted(tally.services, "service account")];

    let who = parts.into_iter().flatten().collect::<Vec<_>>().join(" and ");
    let bound = if is_complete { "" } else { "At least " };
    let ending = if tally.count() == 1 { "s" } else { "" };
    format!("{bound}{who} {verb}{ending} it")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_of_a_cut_preview_is_a_lower_bound() {
        let tally = |users, services| Tally { users, services, first: Vec::new() };
        assert_eq!(describe_count(&tally(1, 0), "gain", true), "1 user gains it");
        assert_eq!(describe_count(&tally(0, 2), "keep", true), "2 service accounts keep it");
        assert_eq!(
            describe_count(&tally(1_200, 1), "lose", false),
            "At least 1,200 users and 1 service account lose it"
        );
    }
}
