//! Finds, creates and renames groups.

use serde_json::{Value, json};

use super::exchange::{Written, read_id};
use super::field::{assign, to_text};
use super::search::filter_query;
use super::user::is_same_name;
use super::{Client, Dialect, Error, Transport};
use crate::{Object, ResourceType, value};

pub(super) const GROUPS: ResourceType = ResourceType::Group;

/// A group of the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteGroup {
    pub id: String,
    pub name: String,
}

impl RemoteGroup {
    /// Applications may change the letter case of a name.
    pub fn has_name(&self, name: &str) -> bool {
        is_same_name(&self.name, name)
    }

    fn parse(resource: &Object) -> Result<Self, Error> {
        Ok(Self { id: read_id(resource)?, name: read_name(resource).unwrap_or_default() })
    }
}

impl<T: Transport> Client<T> {
    pub async fn find_group(&mut self, name: &str) -> Result<Option<RemoteGroup>, Error> {
        let mut query = filter_query("displayName", name);
        if matches!(self.dialect, Dialect::Generic | Dialect::GitHub) {
            query.push_str("&excludedAttributes=members");
        }

        let found = self.list(GROUPS, &query).await?.select(|group| is_named(group, name))?;
        found.as_ref().map(RemoteGroup::parse).transpose()
    }

    pub async fn get_group(&mut self, id: &str) -> Result<RemoteGroup, Error> {
        RemoteGroup::parse(&self.read(GROUPS, id).await?.object)
    }

    /// Creates an empty group. After [`Error::Conflict`] or a lost response, search again.
    ///
    /// Like a search, this may return a group that has existed before: django-scim2 finds no group by a filter, so after a
    /// conflict all groups are read.
    pub async fn create_group(&mut self, name: &str, external_id: &str) -> Result<RemoteGroup, Error> {
        let mut resource = Object::new();
        resource.insert("displayName".to_owned(), name.into());
        resource.insert("externalId".to_owned(), external_id.into());
        resource.insert("members".to_owned(), Value::Array(Vec::new()));

        match self.post(GROUPS, resource).await {
            Ok(Some(created)) => RemoteGroup::parse(&created),
            Ok(None) => self.find_group(name).await?.ok_or_else(|| {
                Error::rejected("The application has accepted the group, but does not list it.")
            }),
            Err(conflict @ Error::Conflict { .. }) if self.dialect == Dialect::Generic => {
                self.scan_groups(name).await.ok().flatten().ok_or(conflict)
            }
            Err(error) => Err(error),
        }
    }

    /// Does nothing if the application cannot rename groups: the old name is better than a second group.
    pub async fn rename_group(&mut self, id: &str, name: &str) -> Result<(), Error> {
        if !self.dialect.renames_groups() {
            return Ok(());
        }

        let operation = json!({"op": "replace", "path": "displayName", "value": name});
        let patch_error = match self.patch(GROUPS, id, vec![operation]).await? {
            Written::Shown(shown) if is_named(&shown.object, name) => return Ok(()),
            Written::Shown(_) | Written::NotShown => None,
            Written::Rejected(rejection) if rejection.is_about_form() => Some(rejection.into_error()),
            Written::Rejected(rejection) => return Err(rejection.into_error()),
        };

        // An application may accept the PATCH, and ignore it.
        let mut resource = match self.read(GROUPS, id).await {
            Ok(shown) if patch_error.is_none() && is_named(&shown.object, name) => return Ok(()),
            Err(Error::Rejected { .. }) if patch_error.is_none() => return Ok(()),
            read => read?,
        };

        // A PUT would remove the members that the application does not show.
        if self.dialect == Dialect::Aws
            || !resource.members_json.as_ref().is_some_and(|json| json.starts_with('['))
        {
            return patch_error.map_or(Ok(()), Err);
        }
        assign(&mut resource.object, &["displayName"], Some(name.into()));

        match self.put(GROUPS, id, resource).await? {
            Written::Shown(_) | Written::NotShown => Ok(()),
            Written::Rejected(rejection) if rejection.is_about_method() => patch_error.map_or(Ok(()), Err),
            Written::Rejected(rejection) => Err(rejection.into_error()),
        }
    }

    /// Looks for a group without a filter.
    async fn scan_groups(&mut self, name: &str) -> Result<Option<RemoteGroup>, Error> {
        let mut matches = Vec::new();
        let mut seen = 0;
        for _ in 0..MAX_SCANNED_PAGES {
            let query = format!("startIndex={}&count=100&excludedAttributes=members", seen + 1);
            let page = self.list(GROUPS, &query).await?;
            seen += page.resources.len();
            let is_last = page.resources.is_empty() || page.total.is_none_or(|total| total <= seen);
            for group in page.resources.iter().filter(|group| is_named(group, name)) {
                matches.push(RemoteGroup::parse(group)?);
            }

            if is_last || matches.len() > 1 {
                return Ok(matches.pop().filter(|_| matches.is_empty()));
            }
        }
        Ok(None)
    }
}

fn read_name(group: &Object) -> Option<String> {
    value::member(group, "displayName").and_then(to_text).filter(|name| name.len() <= MAX_NAME_BYTES)
}

fn is_named(group: &Object, name: &str) -> bool {
    read_name(group).is_some_and(|shown| is_same_name(&shown, name))
}

const MAX_SCANNED_PAGES: usize = 50;
/// A longer name is none that was sent, and is not kept.
const MAX_NAME_BYTES: usize = 16 * 1024;
