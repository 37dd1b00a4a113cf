//! Searches for users and groups. An application may ignore a filter, so the results are filtered again.

use serde_json::Value;

use super::exchange::{Boxed, Outcome, encode, get, not_scim, too_long};
use super::field::to_text;
use super::{Client, Error, Request, Transport};
use crate::{Object, ResourceType, value};

/// One list response.
pub(super) struct Page {
    pub(super) resources: Vec<Object>,
    pub(super) total: Option<usize>,
    pub(super) next_cursor: Option<String>,
}

impl<T: Transport> Client<T> {
    /// Tests the URL and the token by a search for a user who does not exist.
    pub async fn check_connection(&mut self) -> Result<(), Error> {
        self.probe(ResourceType::User).await
    }

    /// Tests in the same way that the application has groups.
    pub async fn check_groups(&mut self) -> Result<(), Error> {
        self.probe(ResourceType::Group).await
    }

    pub(super) async fn probe(&mut self, of: ResourceType) -> Result<(), Error> {
        self.fetch_page(of, probe_request(of)).await.map(drop)
    }

    pub(super) async fn list(&mut self, of: ResourceType, query: &str) -> Result<Page, Error> {
        self.fetch_page(of, get(of, format!("{}?{query}", of.endpoint()))).await
    }

    pub(super) fn fetch_page(&mut self, of: ResourceType, request: Request) -> Boxed<'_, Page> {
        Box::pin(async move {
            match self.exchange(request).await? {
                Outcome::Object(body) => Page::parse(body.object).ok_or_else(not_scim),
                Outcome::NoContent | Outcome::Empty => Err(not_scim()),
                Outcome::TooLong => Err(too_long()),
                Outcome::Rejected(rejection) => Err(rejection.into_endpoint_error(of)),
            }
        })
    }
}

impl Page {
    pub(super) fn is_complete(&self) -> bool {
        self.next_cursor.is_none() && self.total.is_none_or(|total| total <= self.resources.len())
    }

    /// The only resource that matches. `None` proves that the application has none.
    pub(super) fn select(self, is_match: impl Fn(&Object) -> bool) -> Result<Option<Object>, Error> {
        let is_complete = self.is_complete();
        let mut matches = self.resources.into_iter().filter(is_match);

        match (matches.next(), matches.next()) {
            (Some(_), Some(_)) => Err(Error::rejected(
                "The application has several matches for this name. Rename or delete all but one there.",
            )),
            (None, _) if !is_complete => {
                Err(Error::rejected("The application ignores the filter of a search, or withholds results."))
            }
            (only, _) => Ok(only),
        }
    }

    fn parse(body: Object) -> Option<Self> {
        let text = |name: &str| value::member(&body, name).and_then(to_text);
        let total: Option<usize> = text("totalResults").and_then(|total| total.parse().ok());
        let next_cursor = text("nextCursor").filter(|cursor| !cursor.is_empty());
        let schemas = value::member(&body, "schemas").map_or_default(value::items);
        let is_declared = schemas.iter().any(|urn| urn.as_str() == Some(LIST_RESPONSE));

        // A response with a cursor has no total, and one without results may have no `Resources`.
        let listed = body.into_iter().find(|(key, _)| key.eq_ignore_ascii_case("Resources"));
        let items = match listed.map(|(_, items)| items) {
            Some(Value::Array(items)) if total.is_some() || is_declared => items,
            None | Some(Value::Null) if total.is_some() => Vec::new(),
            None | Some(_) => return None,
        };
        let into_object = |item: Value| if let Value::Object(object) = item { Some(object) } else { None };
        let resources = items.into_iter().map(into_object).collect::<Option<_>>()?;
        Some(Self { resources, total, next_cursor })
    }
}

/// A search that every application supports, and that finds nothing.
pub(super) fn probe_request(of: ResourceType) -> Request {
    let attribute = match of {
        ResourceType::User => "userName",
        ResourceType::Group => "displayName",
    };
    get(of, format!("{}?{}", of.endpoint(), filter_query(attribute, UNUSED_NAME)))
}

/// The query `filter=attribute eq "text"`.
pub(super) fn filter_query(attribute: &str, text: &str) -> String {
    format!("filter={}", encode(&format!("{attribute} eq {}", Value::from(text))))
}

const LIST_RESPONSE: &str = "urn:ietf:params:scim:api:messages:2.0:ListResponse";
/// It has the form of an email address, because some applications reject a search for anything else.
const UNUSED_NAME: &str = "connection-test@example.com";
