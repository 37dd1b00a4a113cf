//! The pages of a search.
//!
//! A token is a position, behind a digest of that position and the search. So it is rejected with another request, in another
//! account, and when it is damaged. The digest has no key: a made-up position only skips results that the caller may see.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use crate::domain::AccountId;
use crate::domain::decision::search::Paging;
use crate::http::problem::Problem;

const DEFAULT_LIMIT: usize = 100;
const MAX_LIMIT: usize = 1_000;
const DIGEST_BYTES: usize = 16;

/// Which page of the results a client wants.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[schema(as = SearchPageRequest)]
pub(super) struct PageRequest {
    /// `next_token` of the previous page. The request must be the same, except for `page`.
    token: Option<String>,
    /// The most results, by default 100. A page never has more than 1000.
    limit: Option<usize>,
}

#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SearchPage)]
pub(super) struct Page {
    /// The `token` of the next page; empty on the last. A page with few or no results can have one.
    next_token: String,
    /// The number of results on this page.
    count: usize,
}

/// Writes and reads the page tokens of one search.
pub(super) struct Pager(Sha256);

impl Pager {
    /// The members of `body` are sorted, so their order in the request does not matter.
    pub(super) fn new(account: AccountId, route: &str, mut body: Map<String, Value>) -> Self {
        body.remove("page");
        Self(Sha256::new_with_prefix(format!("{account} {route} {}\0", Value::Object(body))))
    }

    pub(super) fn read(&self, page: Option<PageRequest>) -> Result<Paging, Problem> {
        let PageRequest { token, limit } = page.unwrap_or_default();
        let limit = limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT);

        let Some(token) = token.filter(|token| !token.is_empty()) else {
            return Ok(Paging::new(String::new(), limit));
        };
        let rule = "`page.token` is not from this search. Send it unchanged, with the same request as for the first page.";
        let position = self.decode(&token).ok_or_else(|| Problem::bad_request("invalid_cursor", rule))?;
        Ok(Paging::new(position, limit))
    }

    /// A page with `count` results. The next one begins after the position `next`.
    pub(super) fn write(&self, count: usize, next: Option<&str>) -> Page {
        Page { next_token: next.map_or_default(|position| self.encode(position)), count }
    }

    fn encode(&self, position: &str) -> String {
        let digest = self.0.clone().chain_update(position).finalize();
        let bytes: Vec<u8> = digest.iter().copied().take(DIGEST_BYTES).chain(position.bytes()).collect();
        URL_SAFE_NO_PAD.encode(bytes)
    }

    fn decode(&self, token: &str) -> Option<String> {
        let bytes = URL_SAFE_NO_PAD.decode(token).ok()?;
        let position = std::str::from_utf8(bytes.get(DIGEST_BYTES..)?).ok()?;
        (self.encode(position) == token).then(|| position.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pager(account: &str, route: &str, body: &str) -> Pager {
        Pager::new(AccountId::parse(account).unwrap(), route, serde_json::from_str(body).unwrap())
    }

    #[test]
    fn a_token_holds_for_the_same_search_only() {
        let token = pager("100000000001", "a", r#"{"x": {"b": 1, "c": 2}, "y": 3}"#).encode("ü/7");

        let reordered = r#"{"page": {"limit": 5}, "y": 3, "x": {"c": 2, "b": 1}}"#;
        assert_eq!(pager("100000000001", "a", reordered).decode(&token).as_deref(), Some("ü/7"));
        for other in [
            pager("100000000002", "a", reordered),
            pager("100000000001", "b", reordered),
            pager("100000000001", "a", r#"{"x": {"b": 1, "c": 2}, "y": 4}"#),
        ] {
            assert_eq!(other.decode(&token), None);
        }
    }

    #[test]
    fn every_damage_to_a_token_is_noticed() {
        let pager = pager("100000000001", "a", "{}");
        let token = pager.encode("record-17");
        for index in 0..token.len() {
            let (head, tail) = token.split_at(index);
            let other = if tail.starts_with('A') { 'B' } else { 'A' };
            assert_eq!(pager.decode(head), None, "cut at {index}");
            assert_eq!(pager.decode(&format!("{head}{other}{}", &tail[1..])), None, "changed at {index}");
        }
    }

    #[test]
    fn a_larger_limit_gets_the_largest_page() {
        let page = PageRequest { token: None, limit: Some(5_000) };
        assert_eq!(
            pager("100000000001", "a", "{}").read(Some(page)).ok().map(|paging| paging.limit),
            Some(MAX_LIMIT)
        );
    }

    #[test]
    fn only_the_last_page_has_an_empty_token() {
        let pager = pager("100000000001", "a", "{}");
        assert_eq!(pager.write(3, None).next_token, "");

        let at_start = pager.write(0, Some("")).next_token;
        assert_eq!(pager.decode(&at_start).as_deref(), Some(""));
    }
}
