//! Reads whole resources for one request, and counts how much it has read.

use conclave_cluster::LogTime;
use conclave_scim::{ErrorKind, Filter, Object, ResourceType, Selection};
use serde_json::{Value, json};
use tokio::time::Instant;
use uuid::Uuid;

use super::{ScimClient, ScimFailure, groups};
use crate::app::read_budget::count_as_rows;
use crate::app::{App, Request};
use crate::clock::rfc3339;
use crate::domain::{GroupId, Principal, Rejection, Timestamp, UserId, account, group};

/// The most resources and memberships that the filters of one request examine.
pub(super) const MAX_EXAMINED: usize = 100_000;

/// A resource as a response shows it.
#[derive(Debug)]
pub struct Shown {
    pub revision: u64,
    pub location: String,
    pub body: Value,
}

pub(super) struct Reader {
    pub(super) client: ScimClient,
    deadline: Instant,
    examined: usize,
    /// The number of memberships in all responses of [`Reader::show`].
    pub(super) memberships_shown: usize,
}

/// The version of a resource, for `meta.version` and `ETag`.
pub fn entity_tag(revision: u64) -> String {
    format!("W/\"{revision}\"")
}

impl App {
    /// Reads one resource.
    pub async fn scim_get(
        &self,
        client: &ScimClient,
        (of, id): (ResourceType, Uuid),
        selection: Selection,
        request: &Request,
    ) -> Result<Shown, ScimFailure> {
        let mut reader = Reader::new(client.clone(), request.deadline);
        if of == ResourceType::Group && selection.includes("members") {
            return self.scim.scans.run(client.account, move || reader.show(of, id, &selection)).await?;
        }
        reader.show(of, id, &selection)
    }
}

impl Reader {
    pub(super) const fn new(client: ScimClient, deadline: Instant) -> Self {
        Self { client, deadline, examined: 0, memberships_shown: 0 }
    }

    pub(super) fn show(
        &mut self,
        of: ResourceType,
        id: Uuid,
        selection: &Selection,
    ) -> Result<Shown, ScimFailure> {
        let (mut resource, revision) = self.resource(of, id)?;
        let name = memberships_name(of);
        if selection.includes(name) {
            let memberships = self.memberships(of, id, None)?;
            self.memberships_shown += memberships.len();
            resource.insert(name.to_owned(), memberships.into());
        }
        Ok(Shown { revision, location: self.location(of, id), body: selection.render(resource) })
    }

    /// Whether the resource exists and matches.
    pub(super) fn matches(
        &mut self,
        of: ResourceType,
        id: Uuid,
        filter: &Filter,
    ) -> Result<bool, ScimFailure> {
        let mut resource = match self.resource(of, id) {
            Err(Rejection::NotFound(_)) => return Ok(false),
            found => found?.0,
        };
        let name = memberships_name(of);
        let memberships = self.memberships(of, id, filter.values_sought(name))?;
        self.count_examined(1 + memberships.len())?;
        if !memberships.is_empty() {
            resource.insert(name.to_owned(), memberships.into());
        }
        Ok(filter.matches(&resource))
    }

    pub(super) fn count_examined(&mut self, rows: usize) -> Result<(), ScimFailure> {
        self.examined += rows;
        if self.examined > MAX_EXAMINED || Instant::now() > self.deadline { Err(too_many()) } else { Ok(()) }
    }

    /// The members that directories see: users other than the root user.
    pub(super) fn members(&self, id: GroupId) -> Result<Vec<UserId>, Rejection> {
        self.visible(group::members_of(&self.client.view, self.client.account, id, None, usize::MAX)?)
    }

    /// An item of `members`.
    pub(super) fn member(&self, user: UserId) -> Object {
        let location = self.location(ResourceType::User, *user.uuid());
        let item = [("value", user.to_string()), ("$ref", location), ("type", "User".to_owned())];
        item.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect()
    }

    /// The resource without its memberships, and its revision.
    fn resource(&self, of: ResourceType, id: Uuid) -> Result<(Object, u64), Rejection> {
        let (mut resource, revision, created, updated) = match of {
            ResourceType::User => {
                let view = self.client.user(UserId::new(id))?;
                (self.client.user_resource(&view), view.revision, view.user.created_at, view.user.updated_at)
            }
            ResourceType::Group => {
                let view = self.client.group(GroupId::new(id))?;
                (groups::resource_of(&view), view.revision, view.group.created_at, view.group.updated_at)
            }
        };
        let time = |at: Timestamp| rfc3339(LogTime(at.0));
        let meta = json!({
            "resourceType": of.name(),
            "created": time(created),
            "lastModified": time(updated),
            "location": self.location(of, id),
            "version": entity_tag(revision),
        });
        resource.insert("meta".to_owned(), meta);
        Ok((resource, revision))
    }

    /// The `groups` of a user or the `members` of a group: all, or those with the IDs in `only`.
    fn memberships(
        &self,
        of: ResourceType,
        id: Uuid,
        only: Option<Vec<&str>>,
    ) -> Result<Vec<Value>, Rejection> {
        let (view, account) = (&self.client.view, self.client.account);
        let only: Option<Vec<Uuid>> =
            only.map(|ids| ids.into_iter().filter_map(|id| id.parse().ok()).collect());
        if only.as_ref().is_some_and(Vec::is_empty) {
            return Ok(Vec::new());
        }
        if of == ResourceType::Group {
            let group = GroupId::new(id);
            let members = match only {
                None => self.members(group)?,
                Some(ids) => {
                    let sought = ids.into_iter().map(|id| Principal::User(UserId::new(id)));
                    self.visible(
                        sought.filter(|user| group::is_member(view, account, group, user)).collect(),
                    )?
                }
            };

            // An item takes fifty times the memory of its ID.
            let mut items = Vec::with_capacity(members.len());
            for part in members.chunks(1_000) {
                items.extend(part.iter().map(|user| Value::Object(self.member(*user))));
                count_as_rows(account, part.len());
            }
            return Ok(items);
        }
        let mut groups = Vec::new();
        for group in self.client.list_groups_of(UserId::new(id))? {
            if only.as_ref().is_none_or(|only| only.contains(group.uuid()))
                && let Some(row) = group::find_any(view, account, group)?
            {
                let location = self.location(ResourceType::Group, *group.uuid());
                groups.push(
                    json!({"value": group.to_string(), "$ref": location, "display": row.value.name.as_str()}),
                );
            }
        }
        Ok(groups)
    }

    fn visible(&self, members: Vec<Principal>) -> Result<Vec<UserId>, Rejection> {
        let root = account::find(&self.client.view, self.client.account)?.and_then(|row| row.value.root());
        let user = |member| if let Principal::User(id) = member { Some(id) } else { None };
        Ok(members.into_iter().filter_map(user).filter(|id| Some(*id) != root).collect())
    }

    fn location(&self, of: ResourceType, id: Uuid) -> String {
        format!("{}{}/{id}", self.client.base, of.endpoint())
    }
}

pub(super) fn too_many() -> ScimFailure {
    let detail = "This filter has to examine too many resources. Use `eq` on id, userName, externalId, emails.value, \
                  members.value or the displayName of a group.";
    ErrorKind::TooMany.because(detail).into()
}

const fn memberships_name(of: ResourceType) -> &'static str {
    match of {
        ResourceType::User => "groups",
        ResourceType::Group => "members",
    }
}
