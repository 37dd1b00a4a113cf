//! Shows who gains and who loses what by a change, before it is made.

mod confirmation;

use std::collections::BTreeMap;

use askama::Template;
use askama::filters::HtmlSafe;

use super::groups::GroupLink;
use super::members::{Names, quoted};
use super::numbers::grouped;
use super::page::Page;
use crate::app::Failure;
use crate::domain::authority::{self, permission};
use crate::domain::configuration::Draft;
use crate::domain::effective::preview::{Difference, Preview, Privilege, Tally, Way};
use crate::domain::openid::client::ClientId;
use crate::domain::{Action, Principal, Rejection};
use crate::http::problem::Problem;
pub(super) use confirmation::{Question, Review, ask_if_access_changes, ask_if_revoking, confirmed};

/// The component. A page renders it with `{{ preview }}`.
#[derive(Template)]
#[template(path = "access_preview.html", config = "pages/askama.toml")]
pub(super) struct AccessPreview {
    /// Administrators, applications and roles.
    entries: Vec<Entry>,
    permissions: Vec<Entry>,
    /// If all lines are about one person: the name, which they then leave out.
    subject: Option<String>,
    /// The number of privileges that are not shown.
    more: usize,
    is_complete: bool,
    changes_access: bool,
    /// What the user may not read, such as `Applications`.
    hidden: Option<&'static str>,
    /// Further effects of the change, in sentences.
    notes: Vec<String>,
    /// The first of those who lose credentials.
    losing_credentials: Vec<Principal>,
    /// The applications that lose credentials of their own.
    losing_clients: Vec<ClientId>,
}

impl HtmlSafe for AccessPreview {}

/// The privileges of one kind that have the same lines.
struct Entry {
    icon: &'static str,
    kind: String,
    names: Vec<String>,
    lines: Vec<Line>,
}

/// Such as "3 users keep", "through the group Admins", and "Ann, Ben, Olu".
struct Line {
    tone: &'static str,
    effect: String,
    way: String,
    names: Vec<String>,
    /// What follows the names, such as " and 12 more".
    more: String,
    /// Set if the line is about one person, and names them.
    only: Option<Principal>,
}

/// The most permissions, the most other privileges, and the most ways to keep one.
const MAX_ENTRIES: usize = 100;
const MAX_WAYS: usize = 5;
const PROVISIONED: &str = "Provisioned application";

impl AccessPreview {
    /// `None` if the action will be rejected. Running it tells why.
    pub(super) async fn of(page: &Page<'_>, action: &Action) -> Result<Option<Self>, Problem> {
        Ok(Self::attempt(page, action).await?.ok())
    }

    /// For a change to the settings of an application. `None` unless the application loses credentials by it.
    pub(super) async fn of_client_change(page: &Page<'_>, action: &Action) -> Result<Option<Self>, Problem> {
        let losing_clients = list_losing_clients(page, action)?;
        if losing_clients.is_empty() {
            return Ok(None);
        }
        Ok(Self::of(page, action).await?.map(|preview| Self {
            losing_clients,
            changes_access: true,
            ..preview
        }))
    }

    /// The inner error is the rule that will reject the action.
    pub(super) async fn attempt(
        page: &Page<'_>,
        action: &Action,
    ) -> Result<Result<Self, Rejection>, Problem> {
        let by = page.caller.look_up(page.view, page.now())?;
        if let Err(rejection) = authority::may(page.view, page.account, &by, action) {
            return Ok(Err(rejection));
        }

        let rows = page.rows()?;
        // Running exports must not keep an administrator from removing access.
        let Ok(_reading) = page.begin_long_read() else {
            let unknown = Preview { differences: BTreeMap::new(), is_complete: false };
            return Self::new(page, &unknown).map(Ok);
        };
        match page.app.preview_access(page.caller, page.call.address(), &rows, vec![action.clone()]).await {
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
        let hidden = match (page.holds(permission::READ_CLIENTS)?, page.holds(permission::READ_ROLES)?) {
            (true, true) => None,
            (false, true) => Some("Applications"),
            (true, false) => Some("Roles and permissions"),
            (false, false) => Some("Applications, roles and permissions"),
        };

        let mut entries = wording.entries(&others)?;
        let mut permission_entries = wording.entries(&permissions)?;
        let subject = take_common_name(entries.iter_mut().chain(&mut permission_entries));

        let revoked = preview.differences.get(&Privilege::Credentials);
        Ok(Self {
            entries,
            permissions: permission_entries,
            subject,
            more: others.len().saturating_sub(MAX_ENTRIES) + permissions.len().saturating_sub(MAX_ENTRIES),
            is_complete: preview.is_complete,
            changes_access: preview.changes_access(),
            hidden,
            notes: Vec::new(),
            losing_credentials: revoked.map_or_default(|one| one.lost.first.clone()),
            losing_clients: Vec::new(),
        })
    }

    pub(super) fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }

    /// Whether the change leaves everybody's access, and every way to it, as it is.
    pub(super) fn is_empty(&self) -> bool {
        !self.changes_access && self.entries.is_empty() && self.permissions.is_empty()
    }

    /// Whether somebody loses credentials. An incomplete preview cannot rule that out.
    fn may_revoke(&self) -> bool {
        !self.is_complete || !self.losing_credentials.is_empty() || !self.losing_clients.is_empty()
    }
}

/// Removes the name from lines that are all about the same person, and returns it.
fn take_common_name<'e>(entries: impl Iterator<Item = &'e mut Entry>) -> Option<String> {
    let lines: Vec<&mut Line> = entries.flat_map(|entry| &mut entry.lines).collect();
    let person = lines.first()?.only?;
    if lines.iter().any(|line| line.only != Some(person)) {
        return None;
    }

    let mut name = None;
    for line in lines {
        name = line.names.pop();
    }
    name
}

fn list_losing_clients(page: &Page<'_>, action: &Action) -> Result<Vec<ClientId>, Problem> {
    let by = page.caller.look_up(page.view, page.now())?;
    let rows = page.rows()?;

    // Running a rejected action tells why.
    let Ok((mut draft, _)) =
        Draft::of(&rows, (page.account, &by, page.call.address()), page.now(), vec![action.clone()])
    else {
        return Ok(Vec::new());
    };
    Ok(draft.run_guards(&rows, (page.account, &by, page.call.address()), page.now())?)
}

/// A kind of privilege, such as a role on `record/42`.
#[derive(PartialEq)]
struct Kind {
    icon: &'static str,
    noun: &'static str,
    place: String,
}

impl Kind {
    /// Also returns the name of the privilege.
    fn of(privilege: &Privilege) -> (Self, String) {
        let (icon, noun, place, name) = match privilege {
            Privilege::Administration => ("shield", "Conclave", String::new(), "Administrator rights"),
            Privilege::Credentials => (
                "shield",
                "Revocation",
                String::new(),
                "Any credential or email address that a lesser administrator has set",
            ),
            Privilege::Exemption(policy) => ("shield", "Policy exemption", String::new(), policy.as_str()),
            Privilege::Application { name, .. } => ("apps", "Application", String::new(), name.as_str()),
            Privilege::ProvisionedAccount { name, .. } => ("apps", PROVISIONED, String::new(), name.as_str()),
            Privilege::Role { on, name } if on.is_all() => ("role", "Role", String::new(), name.as_str()),
            Privilege::Role { on, name } => {
                ("role", "Role", format!(" on {}", quoted(on.as_str())), name.as_str())
            }
            Privilege::Permission(name) => ("key", "Permission", String::new(), name.as_str()),
            Privilege::ResourcePermission(name) => {
                ("key", "Permission", " on some resources".to_owned(), name.as_str())
            }
        };
        (Self { icon, noun, place }, name.to_owned())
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

    fn entries(&self, list: &[(&Privilege, &Difference)]) -> Result<Vec<Entry>, Problem> {
        let mut merged: Vec<(Kind, &Difference, Vec<String>)> = Vec::new();
        for &(privilege, difference) in list.iter().take(MAX_ENTRIES) {
            let (kind, name) = Kind::of(privilege);
            match merged.iter_mut().find(|(other, same, _)| *other == kind && *same == difference) {
                Some((_, _, names)) => names.push(name),
                None => merged.push((kind, difference, vec![name])),
            }
        }

        merged.into_iter().map(|(kind, difference, names)| self.entry(&kind, difference, names)).collect()
    }

    fn entry(&self, kind: &Kind, difference: &Difference, mut names: Vec<String>) -> Result<Entry, Problem> {
        names.sort_by_cached_key(|name| name.to_lowercase());
        let plural = if names.len() == 1 { "" } else { "s" };

        let [loss, gain] = if kind.noun == PROVISIONED {
            [("Get", " deactivated in"), ("Get", " activated in")]
        } else {
            [("Lose", ""), ("Gain", "")]
        };

        let mut lines = Vec::new();
        for (tone, predicate, tally) in [
            ("bad", loss, &difference.lost),
            ("bad", ("Lose", " the right to activate"), &difference.lost_eligibility),
            ("good", gain, &difference.gained),
            ("good", ("Gain", " the right to activate"), &difference.gained_eligibility),
        ] {
            if tally.count() > 0 {
                lines.push(self.line(tone, predicate, tally)?);
            }
        }

        let mut rest = Tally::default();
        for (at, (way, tally)) in difference.kept.iter().enumerate() {
            if at < MAX_WAYS {
                lines.push(Line { way: self.describe_way(way)?, ..self.line("off", ("Keep", ""), tally)? });
            } else {
                rest.users += tally.users;
                rest.services += tally.services;
            }
        }
        if rest.count() > 0 {
            lines.push(Line { way: "in other ways".to_owned(), ..self.line("off", ("Keep", ""), &rest)? });
        }

        Ok(Entry { icon: kind.icon, kind: format!("{}{plural}{}", kind.noun, kind.place), names, lines })
    }

    fn describe_way(&self, way: &Way) -> Result<String, Problem> {
        Ok(match way {
            Way::Everyone => "as all users do".to_owned(),
            Way::Direct => "by a direct assignment".to_owned(),
            Way::Group(id) => match GroupLink::new(self.page, *id)? {
                GroupLink { name, page: Some(_), .. } => format!("through the group {}", quoted(&name)),
                GroupLink { page: None, .. } => "through a group".to_owned(),
            },
            Way::Role(name) if self.page.holds(permission::READ_ROLES)? => format!("through the role {name}"),
            Way::Role(_) => "through a role".to_owned(),
        })
    }

    fn line(&self, tone: &'static str, predicate: (&str, &str), tally: &Tally) -> Result<Line, Problem> {
        let mut names = Vec::new();
        for principal in &tally.first {
            let somebody = self.names.of(principal)?;
            // The name of somebody whom the user may not read is the ID.
            names.extend((somebody.name != somebody.id).then_some(somebody.name));
        }
        names.sort_by_cached_key(|name| name.to_lowercase());

        let unnamed = tally.count().saturating_sub(names.len());
        let has_more = unnamed > 0 && !names.is_empty();

        // One person with a name needs no count.
        let is_one = self.is_complete && names.len() == 1 && !has_more;
        let effect = if is_one {
            format!("{}s{}", predicate.0, predicate.1)
        } else {
            describe_count(tally, predicate, self.is_complete)
        };

        Ok(Line {
            tone,
            effect,
            only: tally.first.first().copied().filter(|_| is_one),
            way: String::new(),
            more: if has_more { format!(" and {} more", grouped(unnamed as u64)) } else { String::new() },
            names,
        })
    }
}

/// Such as "At least 1,200 users and 1 service account lose".
fn describe_count(tally: &Tally, (verb, rest): (&str, &str), is_complete: bool) -> String {
    let counted = |count: usize, noun: &str| match count {
        0 => None,
        1 => Some(format!("1 {noun}")),
        _ => Some(format!("{} {noun}s", grouped(count as u64))),
    };
    let parts = [counted(tally.users, "user"), counted(tally.services, "service account")];

    let who = parts.into_iter().flatten().collect::<Vec<_>>().join(" and ");
    let bound = if is_complete { "" } else { "At least " };
    let ending = if tally.count() == 1 { "s" } else { "" };
    format!("{bound}{who} {}{ending}{rest}", verb.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_of_a_cut_preview_is_a_lower_bound() {
        let tally = |users, services| Tally { users, services, first: Vec::new() };
        assert_eq!(describe_count(&tally(1, 0), ("Gain", ""), true), "1 user gains");
        assert_eq!(describe_count(&tally(0, 2), ("Keep", ""), true), "2 service accounts keep");
        assert_eq!(
            describe_count(&tally(1_200, 1), ("Lose", ""), false),
            "At least 1,200 users and 1 service account lose"
        );
    }
}
