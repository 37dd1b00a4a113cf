//! Lists that are sorted by name: one page of rows, the search by a part of the name, and the link to the next page.

use serde::Deserialize;

use crate::domain::Rejection;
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

/// The maximum number of matches that are sorted, in a list that is not stored by name.
pub(super) const MAX_ROWS: usize = 5_000;
pub(super) const PAGE: usize = 50;
/// The number of rows that a search reads at once.
const BATCH: usize = 100;

/// The first `limit` matches of a whole list. Only the request's read budget limits how far it reads.
pub(super) fn find_matches<T: Clone>(
    limit: usize,
    read_after: impl Fn(Option<&T>, usize) -> Result<Vec<T>, Rejection>,
    is_match: impl Fn(&T) -> Result<bool, Rejection>,
) -> Result<Vec<T>, Rejection> {
    let mut found = Vec::new();
    let mut last = None;
    while found.len() < limit {
        let rows = read_after(last.as_ref(), BATCH)?;
        let Some(end) = rows.last() else { break };
        last = Some(end.clone());
        for row in rows {
            if is_match(&row)? {
                found.push(row);
            }
        }
    }

    found.truncate(limit);
    Ok(found)
}

impl ListQuery {
    pub(super) fn search(&self) -> Search {
        Search::new(self.q.as_deref().unwrap_or_default())
    }
}

impl<T> Listed<T> {
    /// The first page of sorted matches. More than [`PAGE`] mean that another follows.
    pub(super) fn new(path: &str, query: &ListQuery, mut rows: Vec<T>, name: fn(&T) -> &str) -> Self {
        let q = query.q.clone().unwrap_or_default();
        let goes_on = rows.len() > PAGE;
        rows.truncate(PAGE);

        let last = rows.last().filter(|_| goes_on).map(|row| name(row).to_owned());
        let next = last.map(|last| format!("{path}?{}", encode(&[("q", &q), ("after", &last)])));
        Self { rows, q, next }
    }

    /// The same for unsorted rows.
    pub(super) fn sorted(path: &str, query: &ListQuery, mut rows: Vec<T>, name: fn(&T) -> &str) -> Self {
        let after = query.after.as_deref().map(str::to_lowercase);
        rows.retain(|row| after.as_ref().is_none_or(|after| name(row).to_lowercase() > *after));
        rows.sort_by_cached_key(|row| name(row).to_lowercase());
        Self::new(path, query, rows, name)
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
    fn the_limit_counts_matches_and_not_rows() {
        let find_from = |first: usize| {
            find_matches::<usize>(
                3,
                |last, size| Ok((last.map_or(0, |n| n + 1)..10_000).take(size).collect()),
                |n| Ok(*n >= first),
            )
        };
        assert_eq!(find_from(9_999).unwrap(), [9_999]);
        assert_eq!(find_from(4_999).unwrap(), [4_999, 5_000, 5_001]);
    }
}
