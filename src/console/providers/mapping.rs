//! The group mapping of a provider in a form: a row for each value of the claim. The form's values keep a row as a line of text.

use std::collections::BTreeMap;

use conclave_cluster::state::View;

use super::fields::{CLAIM, MAP, STRUCTURED};
use crate::api::native::providers::request::DEFAULT_CLAIM;
use crate::controls::{ON, Rejected, Values};
use crate::domain::authority::permission;
use crate::domain::federation::{GroupMapping, Provider, options};
use crate::domain::{AccountId, GroupId, Label, group};
use crate::forms::{self, SPARE_ROWS};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{Picker, PickerField, Source};

pub(super) struct MappingRows {
    /// Each value with its group, and whether the row is blank.
    pub(super) rows: Vec<(String, Picker, bool)>,
    pub(super) error: Option<String>,
}

const GROUP: PickerField = PickerField::new("group", "Group", Source::JoinableGroups, "");
/// Separates a value from its group. Neither can contain a tab.
const ARROW: &str = "\t→\t";
/// The separator in forms of earlier releases, which have one text field for all rows.
const TYPED_ARROW: &str = "->";

impl MappingRows {
    pub(super) fn new(page: &Page<'_>, text: &str, error: Option<&str>) -> Result<Self, Problem> {
        let rows: Vec<_> = split(text).chain(std::iter::repeat_n(("", ""), SPARE_ROWS)).collect();
        let groups: Vec<&str> = rows.iter().map(|(_, group)| *group).collect();
        let pickers = Picker::in_rows(page, MAP.name, GROUP, &groups)?;

        let rows = rows.into_iter().zip(pickers);
        Ok(Self {
            rows: rows.map(|(row, picker)| (row.0.to_owned(), picker, row == ("", ""))).collect(),
            error: error.map(str::to_owned),
        })
    }
}

/// Writes the rows of a submitted form into its values.
pub(super) fn read_rows(typed: &mut Values, form: &str) {
    let lines = typed.text(MAP.name).lines().map(|line| line.replacen(TYPED_ARROW, ARROW, 1));
    let rows = forms::rows(form, MAP.name, ["value", "group"]).into_iter().map(|row| row.join(ARROW));
    let text = lines.chain(rows).collect::<Vec<_>>().join("\n");
    typed.set(MAP.name, text);
}

/// The value and the group of each row that is not blank.
fn split(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let rows = text.lines().map(|line| line.split_once(ARROW).unwrap_or((line, "")));
    rows.map(|(value, group)| (value.trim(), group.trim())).filter(|row| *row != ("", ""))
}

/// Each value with the name of its group, or with the ID if the signed-in user may not read groups. Deleted groups are left out.
pub(super) fn named(
    page: &Page<'_>,
    rows: &View,
    provider: &Provider,
) -> Result<Vec<(String, String)>, Problem> {
    let (mut named, may_read) = (Vec::new(), page.holds(permission::READ_GROUPS)?);
    for (value, id) in provider.groups.iter().flat_map(|mapping| &mapping.map) {
        if let Some(row) = group::find(rows, page.account, *id)? {
            // In the form, a name that looks like an ID would stand for another group.
            let is_named = may_read && row.value.name.as_str().parse::<GroupId>().is_err();
            named.push((
                value.to_string(),
                if is_named { row.value.name.to_string() } else { id.to_string() },
            ));
        }
    }
    Ok(named)
}

/// Writes the stored mapping into the values of the form.
pub(super) fn fill(
    values: &mut Values,
    page: &Page<'_>,
    rows: &View,
    provider: &Provider,
) -> Result<(), Problem> {
    let lines: Vec<String> =
        named(page, rows, provider)?.iter().map(|(value, group)| format!("{value}{ARROW}{group}")).collect();
    values.set(MAP.name, lines.join("\n"));
    values.set(CLAIM.name, provider.groups.as_ref().map_or(DEFAULT_CLAIM, |mapping| mapping.claim.as_str()));
    if options::of(rows, page.account, provider.uid)?.has_structured_groups {
        values.set(STRUCTURED.name, ON);
    }
    Ok(())
}

/// The typed mapping. An empty one removes the stored mapping.
pub(super) fn parse(rows: &View, account: AccountId, typed: &Values) -> Result<GroupMapping, Rejected> {
    let claim =
        Some(typed.text(CLAIM.name).trim()).filter(|claim| !claim.is_empty()).unwrap_or(DEFAULT_CLAIM);
    let claim = Label::parse(claim).map_err(|_| typed.invalid(CLAIM.name, "Enter the name of a claim."))?;
    let mut map = BTreeMap::new();
    for (value, name) in split(typed.text(MAP.name)) {
        let (value, id) =
            entry(rows, account, value, name).map_err(|error| typed.invalid(MAP.name, error))?;
        if map.insert(value.clone(), id).is_some_and(|other| other != id) {
            return Err(typed
                .invalid(MAP.name, format!("{} can be mapped to only one group.", quoted(value.as_str()))));
        }
    }
    Ok(GroupMapping { claim, map })
}

fn entry(rows: &View, account: AccountId, value: &str, name: &str) -> Result<(Label, GroupId), String> {
    if value.is_empty() {
        return Err(format!("Enter the value that stands for {}.", quoted(name)));
    }
    if name.is_empty() {
        return Err(format!("Choose a group for {}.", quoted(value)));
    }

    let value = Label::parse(value).map_err(forms::rule)?;
    let by_name = group::find_named(rows, account, name).map_err(|rejection| rejection.to_string())?;
    let id = name.parse::<GroupId>().ok().or(by_name.map(|row| row.value.id));
    Ok((value, id.ok_or_else(|| format!("There is no group {}.", quoted(name)))?))
}
