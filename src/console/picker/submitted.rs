//! Reads what pickers have sent.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::page::Page;

/// Keeps the last value of each field. Without the script, all parts of a picker can send one: a typed name then replaces the
/// selected match, which replaces the earlier choice. The text that the page came with (`.searched`) does not count as typed.
pub(crate) fn keep_last(text: &str) -> String {
    let pairs = || text.split('&').filter_map(|pair| pair.split_once('='));
    // The text field follows the earlier choice, and is sent even if it is empty.
    let sent: BTreeMap<&str, &str> = pairs().collect();
    let is_typed = |name: &str| {
        let searched = sent.get(format!("{name}.searched").as_str());
        sent.get(name).is_some_and(|typed| !typed.trim_matches('+').is_empty() && Some(typed) != searched)
    };

    let mut last = BTreeMap::new();
    for (name, value) in pairs().filter(|(_, value)| !value.is_empty()) {
        let field = match name.rsplit_once('.') {
            Some((field, part)) if part == "searched" || (part == "picked" && is_typed(field)) => continue,
            Some((field, "kept" | "picked")) => field,
            Some(_) | None => name,
        };
        last.insert(field, value);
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
    let mut pairs = query::all_pairs(&keep_last(page.call.form_text()?)).into_iter();
    Ok(pairs.rfind(|(name, _)| names.contains(&name.as_str())).map_or_default(|(_, text)| text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_choice_counts() {
        for (sent, read) in [
            ("role=old&role=", "role=old"),
            ("role=old&role=typed&on=a%2Fb", "on=a%2Fb&role=typed"),
            ("who=old&who=&who.picked=new", "who=new"),
            ("who=+&who.picked=new", "who=new"),
            ("who=old&who=&who.picked=", "who=old"),
            ("who.kept=old&who=typed&who.picked=new", "who=typed"),
            ("who=ne&who.picked=new&who.searched=ne", "who=new"),
            ("who=typed&who.picked=new&who.searched=ne", "who=typed"),
            ("who=&who.searched=ne", ""),
        ] {
            assert_eq!(keep_last(sent), read);
        }
    }
}
