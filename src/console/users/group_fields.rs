//! The part of a form that chooses groups: for a new user, for invitations and for provisioning.

use crate::api::native::references;
use crate::controls::entries;
use crate::domain::GroupId;
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{Picker, PickerField, Source};

pub(crate) struct GroupFields {
    pub(crate) picker: Picker,
}

impl GroupFields {
    /// The selection in a submitted form, or an empty one.
    pub(crate) fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        Self::of(page, Source::JoinableGroups, &query::split_off(text, "groups").0)
    }

    /// Like [`GroupFields::new`], but managed groups can be chosen too.
    pub(crate) fn among_all(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        Self::of(page, Source::Groups, &query::split_off(text, "groups").0)
    }

    /// The same with a stored selection.
    pub(crate) fn stored(page: &Page<'_>, groups: &[GroupId]) -> Result<Self, Problem> {
        Self::of(page, Source::Groups, &groups.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    fn of(page: &Page<'_>, source: Source, values: &[String]) -> Result<Self, Problem> {
        let lines = values.join("\n");
        let picker = Picker::many(page, PickerField::new("groups", "Groups", source, ""), entries(&lines))?;
        Ok(Self { picker })
    }

    /// The selection. If a typed name is unknown, keeps the error and returns `None`.
    pub(crate) fn resolve_among_all(&mut self, page: &Page<'_>) -> Result<Option<Vec<GroupId>>, Problem> {
        let mut groups = Vec::new();
        for text in &self.picker.values() {
            // Whether a selected ID exists is for the command to decide: a restored backup may lack a stored one.
            let found = text
                .parse::<GroupId>()
                .or_else(|_| references::group(page.view, page.account, text, "groups"));
            match found {
                Ok(id) => groups.push(id),
                Err(problem) if problem.status().is_server_error() => return Err(problem),
                Err(_) => {
                    self.picker.set_error(Some(format!("There is no group {}.", quoted(text))));
                    return Ok(None);
                }
            }
        }
        Ok(Some(groups))
    }

    /// The groups to join. If a typed name is unknown, keeps the error for that field.
    pub(crate) fn resolve(&mut self, page: &Page<'_>) -> Result<Vec<GroupId>, Problem> {
        if self.resolve_among_all(page)?.is_none() {
            return Ok(Vec::new());
        }
        references::initial_groups(page.view, page.account, &self.picker.values())
    }
}
