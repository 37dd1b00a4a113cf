//! The menus that filter a list of users by an attribute, and add attributes as columns.

use super::Chip;
use crate::app::permit::ReadUsers;
use crate::app::user_list::{AttributeCatalog, AttributeColumns};
use crate::http::problem::Problem;
use crate::page::Page;

const MAX_OPTIONS: usize = 50;
const MAX_OPTION_BYTES: usize = 200;
const CUT: &str = "Not all are listed.";

impl Chip {
    /// The attribute, its value once it is chosen, and the columns. An account without attributes has none of them.
    pub(crate) fn of_attributes(
        page: &Page<'_>,
        path: &str,
        query: &[(&'static str, String)],
    ) -> Result<Vec<Self>, Problem> {
        let permit = page.current_permit::<ReadUsers>()?;
        let catalog = AttributeCatalog::read(permit.rows(), permit.account())?;
        let chosen =
            |name: &str| query.iter().find(|(other, _)| *other == name).map(|(_, text)| text.as_str());
        let notice = |shown: usize, known: usize| (!catalog.is_complete || shown < known).then_some(CUT);

        // Another attribute has other values.
        let without_value: Vec<_> = query.iter().filter(|(name, _)| *name != "value").cloned().collect();
        let names = list_options(catalog.values.keys());
        let cut = notice(names.len(), catalog.values.len());
        let mut chips =
            vec![Self { cut, ..Self::new("attribute", "Attribute", path, &without_value, &names) }];

        if let Some(name) = chosen("attribute") {
            let named = catalog.values.iter().filter(|(other, _)| other.eq_ignore_ascii_case(name));
            let known = named.flat_map(|(_, values)| values);
            let values = list_options(known.clone());
            let cut = notice(values.len(), known.count());
            chips.push(Self { cut, ..Self::new("value", "Value", path, query, &values) });
        }

        let columns = AttributeColumns::parse(chosen("columns"))?;
        let additions: Vec<_> =
            names.iter().filter_map(|(name, _)| Some((add_column(&columns, name)?, *name))).collect();
        let additions: Vec<_> = additions.iter().map(|(all, name)| (all.as_str(), *name)).collect();
        let mut chip = Self::new("columns", "Columns", path, query, &additions);
        chip.chosen = chip.chosen.map(|_| columns.names().len().to_string());
        chips.push(chip);

        chips.retain(|chip| chip.chosen.is_some() || chip.cut.is_some() || !chip.options.is_empty());
        Ok(chips)
    }
}

fn list_options<'t>(texts: impl Iterator<Item = &'t String>) -> Vec<(&'t str, &'t str)> {
    let fitting = texts.filter(|text| !text.trim().is_empty() && text.len() <= MAX_OPTION_BYTES);
    fitting.take(MAX_OPTIONS).map(|text| (text.as_str(), text.as_str())).collect()
}

/// The parameter `columns` with one more name, if that can be added.
fn add_column(columns: &AttributeColumns, name: &str) -> Option<String> {
    let mut names: Vec<&str> = columns.names().iter().map(String::as_str).collect();
    if names.len() == AttributeColumns::MAX || names.contains(&name) || name.contains(',') {
        return None;
    }

    names.push(name);
    Some(names.join(","))
}
