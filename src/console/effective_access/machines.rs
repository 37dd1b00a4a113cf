//! The service accounts and SCIM clients among the administrators.

use askama::Template;
use askama::filters::HtmlSafe;

use super::{Paths, open_reader};
use crate::app::effective_access::{ListedMachine, MachineKind};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "access_machines.html", config = "pages/askama.toml")]
pub(super) struct MachineList {
    may_read: bool,
    rows: Vec<MachineRow>,
    is_cut: bool,
}

impl HtmlSafe for MachineList {}

struct MachineRow {
    name: String,
    kind: &'static str,
    url: String,
    paths: Paths,
    is_active: bool,
}

const MAX_ROWS: usize = 200;
/// The most paths in a row.
const PATHS: usize = 3;

impl MachineList {
    pub(super) async fn new(page: &Page<'_>) -> Result<Self, Problem> {
        let reader = open_reader(page)?;
        let may_read = reader.authorize_machines().is_ok();
        let mut found = if may_read { reader.list_machines(None, MAX_ROWS + 1).await? } else { Vec::new() };

        let is_cut = found.len() > MAX_ROWS;
        found.truncate(MAX_ROWS);
        found.sort_by_cached_key(|one| one.name.to_lowercase());
        Ok(Self { may_read, rows: found.into_iter().map(|one| MachineRow::new(page, one)).collect(), is_cut })
    }
}

impl MachineRow {
    fn new(page: &Page<'_>, machine: ListedMachine) -> Self {
        let (kind, collection) = match machine.kind {
            MachineKind::ServiceAccount => ("Service account", "service-accounts"),
            MachineKind::ScimClient => ("Can take over users", "directories"),
        };
        let mut paths = Paths::to_several(page, &machine.paths, PATHS);
        paths.is_cut = machine.are_paths_cut;

        Self {
            name: machine.name,
            kind,
            url: format!("/console/{}/{collection}/{}", page.account, machine.id),
            paths,
            is_active: machine.is_active,
        }
    }
}
