//! The part of the forms for a new user and for invitations that chooses groups.

use crate::api::console::members::quoted;
use crate::api::console::page::Page;
use crate::api::console::picker::{self, Pick};
use crate::api::native::references;
use crate::domain::GroupId;
use crate::http::problem::Problem;
use crate::http::query;

pub(in crate::api::console) struct GroupFields {
    pub(in crate::api::console) offered: Vec<Pick>,
    /// The notice that more groups exist. The form then has a field for their names.
    pub(in crate::api::console) cut: Option<&'static str>,
    /// The error of that field.
    pub(in crate::api::console) error: Option<String>,
    /// The IDs and the typed names in the submitted form.
    chosen: Vec<String>,
}

impl GroupFields {
    /// The selection in a submitted form, or an empty one.
    pub(in crate::api::console) fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        let (given, _) = query::split_off(text, "groups");
        let lines = given.iter().flat_map(|value| value.lines()).map(str::trim);
        Ok(Self {
            offered: picker::joinable_groups(page)?,
            cut: picker::groups_cut(page)?,
            error: None,
            chosen: lines.filter(|line| !line.is_empty()).map(str::to_owned).collect(),
        })
    }

    /// The chosen groups that have no checkbox, one per line.
    pub(in crate::api::console) fn typed(&self) -> String {
        let others = self.chosen.iter().filter(|one| self.offered.iter().all(|pick| pick.value != **one));
        others.map(String::as_str).collect::<Vec<_>>().join("\n")
    }

    pub(in crate::api::console) fn is_chosen(&self, id: &str) -> bool {
        self.chosen.iter().any(|chosen| chosen == id)
    }

    /// The groups to join. If a typed name is unknown, keeps the error for that field.
    pub(in crate::api::console) fn resolve(&mut self, page: &Page<'_>) -> Result<Vec<GroupId>, Problem> {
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
