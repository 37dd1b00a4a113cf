//! Reads what pickers have sent.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::page::Page;

/// Keeps the last value of each field. Without the script, all parts of a picker can send one: a selected match then replaces
/// the typed text, which replaces the earlier choice.
pub(crate) fn keep_last(text: &str) -> String {
    let mut last = BTreeMap::new();
    for (name, value) in text.split('&').filter_map(|pair| pair.split_once('=')) {
        if !value.is_empty() {
            last.insert(name.trim_end_matches(".kept").trim_end_matches(".picked"), value);
        }
    }
    last.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join("&")
}

/// Like [`Page::form`], for a form with pickers.
pub(crate) fn read_form<T: DeserializeOwned>(page: &Page<'_>) -> Result<T, Problem> {
    form::parse(keep_last(page.call.form_text()?).as_bytes())
}

/// The same for a GET form.
pub(crate) fn read_query<T: DeserializeOwned>(page: &Page<'_>) -> Result<T, Problem> {
    query::parse(Some(keep_last(page.call.query_text()).as_str()))
}

/// All values of a picker that chooses many, one per line.
pub(crate) fn read_lines(page: &Page<'_>, name: &str) -> Result<String, Problem> {
    Ok(query::split_off(page.call.form_text()?, name).0.join("\n"))
}

/// The value of a picker whose field has one of these names.
pub(crate) fn chosen(page: &Page<'_>, names: &[&str]) -> Result<String, Problem> {
    let mut pairs = query::all_pairs(page.call.form_text()?).into_iter();
    Ok(pairs.rfind(|(name, _)| names.contains(&name.as_str())).map(|(_, text)| text).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_choice_counts() {
        for (sent, read) in [
            ("role=old&role=", "role=old"),
            ("role=old&role=typed&on=a%2Fb", "on=a%2Fb&role=typed"),
            ("who.kept=old&who=ty&who.picked=new", "who=new"),
        ] {
            assert_eq!(keep_last(sent), read);
        }
    }
}
