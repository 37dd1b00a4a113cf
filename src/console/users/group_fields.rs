//! The part of a form that chooses groups: for a new user, for invitations and for provisioning.

use crate::api::native::references;
use crate::domain::GroupId;
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{self, Pick};

pub(crate) struct GroupFields {
    pub(crate) offered: Vec<Pick>,
    /// The notice that more groups exist. The form then has a field for their names.
    pub(crate) cut: Option<&'static str>,
    /// The error of that field.
    pub(crate) error: Option<String>,
    /// The IDs and the typed names in the submitted form.
    chosen: Vec<String>,
}

impl GroupFields {
    /// The selection in a submitted form, or an empty one.
    pub(crate) fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        let (given, _) = query::split_off(text, "groups");
        let lines = given.iter().flat_map(|value| value.lines()).map(str::trim);
        Ok(Self {
            offered: picker::joinable_groups(page)?,
            cut: picker::groups_cut(page)?,
            error: None,
            chosen: lines.filter(|line| !line.is_empty()).map(str::to_owned).collect(),
        })
    }

    /// Like [`GroupFields::new`], but managed groups are offered too. So are all of `stored`: saving must not drop one that is
    /// past the end of the list, or that the user may not read.
    pub(crate) fn among_all(page: &Page<'_>, text: &str, stored: &[GroupId]) -> Result<Self, Problem> {
        let mut offered = picker::groups(page)?;
        for id in stored {
            let value = id.to_string();
            if offered.iter().all(|pick| pick.value != value) {
                offered.push(Pick { value, name: GroupLink::new(page, *id)?.name, about: String::new() });
            }
        }
        Ok(Self { offered, ..Self::new(page, text)? })
    }

    pub(crate) fn select(&mut self, groups: &[GroupId]) {
        self.chosen = groups.iter().map(ToString::to_string).collect();
    }

    /// The selection of [`GroupFields::among_all`]. If a typed name is unknown, keeps the error and returns `None`.
    pub(crate) fn resolve_among_all(&mut self, page: &Page<'_>) -> Result<Option<Vec<GroupId>>, Problem> {
        let mut groups = Vec::new();
        for text in &self.chosen {
            // Whether a selected ID exists is for the command to decide: a restored backup may lack a stored one.
            let found = text
                .parse::<GroupId>()
                .or_else(|_| references::group(page.view, page.account, text, "groups"));
            match found {
                Ok(id) => groups.push(id),
                Err(problem) if problem.status().is_server_error() || self.cut.is_none() => {
                    return Err(problem);
                }
                Err(_) => {
                    self.error = Some(format!("There is no group {}.", quoted(text)));
                    return Ok(None);
                }
            }
        }
        Ok(Some(groups))
    }

    /// The chosen groups that have no checkbox, one per line.
    pub(crate) fn typed(&self) -> String {
        let others = self.chosen.iter().filter(|one| self.offered.iter().all(|pick| pick.value != **one));
        others.map(String::as_str).collect::<Vec<_>>().join("\n")
    }

    pub(crate) fn is_chosen(&self, id: &str) -> bool {
        self.chosen.iter().any(|chosen| chosen == id)
    }

    /// The groups to join. If a typed name is unknown, keeps the error for that field.
    pub(crate) fn resolve(&mut self, page: &Page<'_>) -> Result<Vec<GroupId>, Problem> {
        if self.cut.is_some() {
            for text in self.chosen.iter().take(picker::MAX_PICKS) {
                match references::group(page.view, page.account, text, "groups") {
                    Ok(_) => {}
                    Err(problem) if problem.status().is_server_error() => return Err(problem),
                    Err(_) => {
                        self.error = Some(format!("There is no group {}.", quoted(text)));
                        return Ok(Vec::new());
                    }
                }
            }
        }
        references::initial_groups(page.view, page.account, &self.chosen)
    }
}
