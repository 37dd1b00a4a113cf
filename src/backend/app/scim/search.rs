//! Lists and searches resources: users before groups, each ordered by ID.
//!
//! # Why a list has an index
//! Each response must state the exact total, and clients ask for pages by position. Counting for each page would make reading a
//! whole list quadratic. So a node keeps a count for each block of rows, and counts again only the blocks that have changed.
//!
//! # Why `emails.value eq` finds only primary addresses
//! Only that address identifies a user, and has an index. Entra looks up every user before it creates one, so reading all users
//! after each miss would make a first synchronization quadratic. The work address that it looks for is the one it sends as primary.

use std::collections::BTreeSet;
use std::sync::Arc;

use conclave_scim::{ErrorKind, Filter, Index, Query, ResourceType, list_response};
use serde_json::Value;
use uuid::Uuid;

use super::reader::{MAX_EXAMINED, Reader, too_many};
use super::{ScimClient, ScimFailure};
use crate::app::indexes::Indexes;
use crate::app::{App, Request};
use crate::domain::{Rejection, user};

/// A page ends early when its resources have this many memberships together, but not before [`FULL_PAGE`].
const MEMBERSHIPS_PER_PAGE: usize = 100_000;
/// Okta advances by this many resources, however many it got.
const FULL_PAGE: usize = 100;
/// A page that needs more than this is rejected, because the response is built in memory.
const MAX_MEMBERSHIPS: usize = 500_000;

impl App {
    /// One page of the resources of these types that match the query.
    pub async fn scim_search(
        &self,
        client: &ScimClient,
        types: &[ResourceType],
        query: Query,
        request: &Request,
    ) -> Result<Value, ScimFailure> {
        let mut filters = Vec::new();
        for of in types {
            let filter = query.filter(*of)?.map(|filter| filter.with_spellings(user::other_spellings));
            filters.push((*of, filter));
        }
        let mut reader = Reader::new(client.clone(), request.deadline);
        let indexes = Arc::clone(&self.indexes);
        if filters
            .iter()
            .all(|(of, filter)| filter.as_ref().is_some_and(|filter| is_quick(*of, filter, &query)))
        {
            return page(&mut reader, &indexes, &filters, &query);
        }
        self.scim.scans.run(client.account, move || page(&mut reader, &indexes, &filters, &query)).await?
    }
}

/// Whether the search is one lookup that reads no list of members, as before each write of Entra or Okta.
fn is_quick(of: ResourceType, filter: &Filter, query: &Query) -> bool {
    let reads_members = of == ResourceType::Group
        && (query.selection(of).includes("members") || filter.values_sought("members").is_none());
    !reads_members && filter.lookups(of).is_some_and(|lookups| lookups.len() == 1)
}

fn page(
    reader: &mut Reader,
    indexes: &Indexes,
    filters: &[(ResourceType, Option<Filter>)],
    query: &Query,
) -> Result<Value, ScimFailure> {
    let (mut total, mut resources) = (0, Vec::new());
    for (of, filter) in filters {
        let skipped = query.start_index.saturating_sub(total + 1);
        let room = query.count.saturating_sub(resources.len());
        let ids = if let Some(filter) = filter {
            let matches = matching(reader, indexes, *of, filter)?;
            total += matches.len();
            matches.into_iter().skip(skipped).take(room).collect()
        } else {
            let (ids, count) = reader.client.list_ids(indexes, *of, skipped..skipped.saturating_add(room))?;
            total += count;
            ids
        };

        let selection = query.selection(*of);
        for id in ids {
            if is_full(resources.len(), reader.memberships_shown)? {
                break;
            }
            resources.push(reader.show(*of, id, &selection)?.body);
        }
    }
    Ok(list_response(total, query.start_index, resources))
}

/// Whether a page with this many resources and memberships ends before the next resource.
fn is_full(resources: usize, memberships: usize) -> Result<bool, ScimFailure> {
    if resources >= FULL_PAGE {
        return Ok(memberships >= MEMBERSHIPS_PER_PAGE);
    }
    if memberships >= MAX_MEMBERSHIPS {
        let detail = "This page has too many members. Use a lower count, or excludedAttributes=members.";
        return Err(ErrorKind::TooMany.because(detail).into());
    }
    Ok(false)
}

fn matching(
    reader: &mut Reader,
    indexes: &Indexes,
    of: ResourceType,
    filter: &Filter,
) -> Result<Vec<Uuid>, ScimFailure> {
    let candidates = match filter.lookups(of) {
        None => {
            let (_, total) = reader.client.list_ids(indexes, of, 0..0)?;
            if total > MAX_EXAMINED {
                return Err(too_many());
            }
            reader.client.list_ids(indexes, of, 0..total)?.0
        }
        Some(lookups) => {
            let mut found = BTreeSet::new();
            for (index, key) in lookups {
                found.extend(look_up(&reader.client, of, index, key)?);
            }
            found.into_iter().collect()
        }
    };
    if candidates.len() > MAX_EXAMINED {
        return Err(too_many());
    }
    let mut matches = Vec::new();
    for id in candidates {
        if reader.matches(of, id, filter)? {
            matches.push(id);
        }
    }
    Ok(matches)
}

fn look_up(client: &ScimClient, of: ResourceType, index: Index, key: &str) -> Result<Vec<Uuid>, Rejection> {
    let (users, groups) = match (of, index) {
        (_, Index::Id) => return Ok(key.parse().into_iter().collect()),
        (ResourceType::User, Index::UserName) => (Vec::from_iter(client.find_by_user_name(key)?), Vec::new()),
        (ResourceType::User, Index::ExternalId) => (client.find_users_by_external_id(key)?, Vec::new()),
        (ResourceType::User, Index::Email) => {
            (user::with_login(&client.view, client.account, key)?, Vec::new())
        }
        (ResourceType::Group, Index::ExternalId) => (Vec::new(), client.find_groups_by_external_id(key)?),
        (ResourceType::Group, Index::GroupName) => (Vec::new(), client.find_groups_by_name(key)?),
        (ResourceType::Group, Index::Member) => match key.parse() {
            Ok(user) => (Vec::new(), client.list_groups_of(user)?),
            Err(_) => return Ok(Vec::new()),
        },
        (ResourceType::User, Index::GroupName | Index::Member)
        | (ResourceType::Group, Index::UserName | Index::Email) => return Ok(Vec::new()),
    };
    Ok(users.iter().map(|id| *id.uuid()).chain(groups.iter().map(|id| *id.uuid())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_of_up_to_100_is_never_cut_short() {
        assert!(!is_full(99, 499_999).unwrap());
        assert!(is_full(99, 500_000).is_err());
        assert!(!is_full(100, 99_999).unwrap());
        assert!(is_full(100, 100_000).unwrap());
    }
}
