//! Paged lists.

use reqwest::Method;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::{Account, Answer, Call, Read};
use crate::Error;
use crate::call::answer;
use crate::path::Target;

/// One page of a list.
#[derive(Clone, Debug, Deserialize)]
pub struct Page<T> {
    /// The items, in the order of the list.
    pub items: Vec<T>,
    /// The cursor of the next page; `None` on the last one.
    pub next: Option<String>,
}

/// A list that is read in pages of at most 200 items.
#[derive(Clone, Debug)]
#[must_use = "a list is asked for when a page of it is"]
pub struct Pages<T> {
    account: Account,
    target: Target,
    limit: Option<u16>,
    item: std::marker::PhantomData<fn() -> T>,
}

impl<T: DeserializeOwned + Send + 'static> Pages<T> {
    pub(super) fn new(account: &Account, target: Target) -> Self {
        Self { account: account.clone(), target, limit: None, item: std::marker::PhantomData }
    }

    /// Sets the number of items per page: 1 to 200, 50 by default.
    pub fn limit(mut self, limit: u16) -> Self {
        self.limit = Some(limit);
        self
    }

    /// Reads the first page.
    pub fn first(&self) -> Call<Answer<Page<T>>, Read> {
        self.part(None)
    }

    /// Reads the page after the one with this cursor. For a consistent list, read each page at
    /// [`crate::Consistency::AsOf`] with the revision of the first page.
    pub fn after(&self, cursor: &str) -> Call<Answer<Page<T>>, Read> {
        self.part(Some(cursor))
    }

    /// Reads all pages, each in its current state.
    ///
    /// # Errors
    /// The error of the first page that fails.
    pub async fn all(&self) -> Result<Vec<T>, Error> {
        let mut page = self.first().await?.value;
        let mut items = page.items;
        while let Some(cursor) = page.next {
            page = self.after(&cursor).await?.value;
            items.append(&mut page.items);
        }
        Ok(items)
    }

    fn part(&self, cursor: Option<&str>) -> Call<Answer<Page<T>>, Read> {
        let target = self.target.clone().query("limit", self.limit).query("cursor", cursor);
        Call::reading(&self.account.client, &self.account.proof, Method::GET, target, answer)
    }
}
