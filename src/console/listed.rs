//! Lists that are sorted by name: one page of rows, the search by a part of the name, and the link to the next page.

use serde::Deserialize;

use crate::domain::search::Search;
use crate::http::problem::Problem;
use crate::http::query::encode;

/// The query of a list.
#[derive(Debug, Default, Deserialize)]
pub(super) struct ListQuery {
    /// A part of the name.
    pub(super) q: Option<String>,
    /// The last name on the previous page.
    pub(super) after: Option<String>,
}

/// A page of a list.
pub(super) struct Listed<T> {
    pub(super) rows: Vec<T>,
    /// The searched text; empty without a search.
    pub(super) q: String,
    /// The address of the next page.
    pub(super) next: Option<String>,
}

/// The maximum number of rows that are read for one page.
pub(super) const MAX_ROWS: usize = 5_000;
const PAGE: usize = 50;

impl<T> Listed<T> {
    /// The first page of sorted rows. `goes_on` means that there are more rows after them.
    pub(super) fn new(
        path: &str,
        query: &ListQuery,
        rows: Vec<T>,
        goes_on: bool,
        name: fn(&T) -> &str,
    ) -> Self {
        let q = query.q.clone().unwrap_or_default();
        let wanted = Search::new(&q);
        let mut last = rows.last().filter(|_| goes_on).map(|row| name(row).to_owned());
        let found = rows.into_iter().filter(|row| wanted.matches(name(row)));
        let mut rows: Vec<T> = found.take(PAGE + 1).collect();
        if rows.len() > PAGE {
            rows.truncate(PAGE);
            last = rows.last().map(|row| name(row).to_owned());
        }
        let next = last.map(|last| format!("{path}?{}", encode(&[("q", &q), ("after", &last)])));
        Self { rows, q, next }
    }

    /// The same for unsorted rows.
    pub(super) fn sorted(path: &str, query: &ListQuery, mut rows: Vec<T>, name: fn(&T) -> &str) -> Self {
        let after = query.after.as_deref().map(str::to_lowercase);
        rows.retain(|row| after.as_ref().is_none_or(|after| name(row).to_lowercase() > *after));
        rows.sort_by_cached_key(|row| name(row).to_lowercase());
        Self::new(path, query, rows, false, name)
    }

    /// Converts the rows of the page.
    pub(super) fn show<U>(self, show: impl FnMut(T) -> Result<U, Problem>) -> Result<Listed<U>, Problem> {
        let rows = self.rows.into_iter().map(show).collect::<Result<_, _>>()?;
        Ok(Listed { rows, q: self.q, next: self.next })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_follow_each_other_by_name() {
        let names: Vec<String> = (0..120).rev().map(|number| format!("Role-{number:03}")).collect();
        let (mut seen, mut query) = (Vec::new(), ListQuery::default());
        loop {
            let page = Listed::sorted("/roles", &query, names.clone(), String::as_str);
            seen.extend(page.rows);
            let Some(next) = page.next else { break };
            query.after = next.rsplit_once("after=").map(|(_, after)| after.to_owned());
        }
        let mut sorted = names;
        sorted.sort();
        assert_eq!(seen, sorted);
    }

    #[test]
    fn a_search_that_finds_nothing_in_the_first_rows_goes_on() {
        let query = ListQuery { q: Some("FÉ".to_owned()), after: None };
        let page = Listed::new("/roles", &query, vec!["café", "tea"], false, |name| name);
        assert_eq!((page.rows, page.next), (vec!["café"], None));
        let page = Listed::new("/roles", &query, vec!["tea"], true, |name| name);
        assert_eq!((page.rows.len(), page.next.as_deref()), (0, Some("/roles?q=F%C3%89&after=tea")));
    }
}
