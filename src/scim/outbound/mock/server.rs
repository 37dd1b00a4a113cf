//! The SCIM server of the mock application, made of this crate's parsers.

use std::collections::{BTreeMap, BTreeSet};

use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use super::{Quirk, extras};
use crate::outbound::{Dialect, Field, MAX_MEMBER_CHANGES, Method, Request, Response};
use crate::{
    Error, Filter, MemberChange, Object, Patch, Query, ResourceType, Selection, error_response,
    list_response, resource,
};

#[derive(Default)]
pub(super) struct Server {
    pub(super) dialect: Dialect,
    pub(super) quirks: BTreeSet<Quirk>,
    pub(super) rejected_users: BTreeMap<String, u16>,
    pub(super) users: BTreeMap<String, Object>,
    pub(super) groups: BTreeMap<String, Group>,
    last_id: u64,
}

#[derive(Clone)]
pub(super) struct Group {
    pub(super) name: String,
    pub(super) members: BTreeSet<String>,
}

/// Either way, the response to send.
type Handled = Result<Response, Response>;

impl Server {
    pub(super) fn respond(&mut self, request: &Request) -> Response {
        let (path, query) = request.path.split_once('?').unwrap_or((request.path.as_str(), ""));
        let segments: Vec<&str> = path.split('/').skip(1).collect();
        let body = request.body.as_ref().map_or_default(Value::to_string);

        let handled = match (request.method, segments.as_slice()) {
            (Method::Patch, _) if self.has(Quirk::PatchNotFound) => Err(fail(404, "There is no such route.")),
            (Method::Patch, _) if self.has(Quirk::PatchNotAllowed) => Err(fail(405, "PATCH is not allowed.")),
            (Method::Patch, _) if self.has(Quirk::PatchUnprocessable) => Err(fail(422, "Use PUT.")),
            (Method::Get, _) if self.has(Quirk::NoEmailFilter) && query.starts_with("filter=email") => {
                Err(fail(400, "The filter is not supported."))
            }
            (Method::Put | Method::Patch, ["Users", id]) if self.has(Quirk::NoContent) => {
                self.handle_user(request.method, id, &body).map(|_| Response::new(204, ""))
            }
            (Method::Get, ["Users"]) => self.search(ResourceType::User, query),
            (Method::Get, ["Groups"]) => self.search(ResourceType::Group, query),
            (Method::Post, ["Users"]) => self.create_user(&body),
            (Method::Post, ["Groups"]) => self.create_group(&body),
            (method, ["Users", id]) => self.handle_user(method, id, &body),
            (method, ["Groups", id]) => self.handle_group(method, id, &body),
            _ => Err(Response::new(404, "<html>Not found</html>")),
        };
        handled.unwrap_or_else(|response| response)
    }

    pub(super) fn insert_user(&mut self, mut user: Object) -> String {
        let id = self.draw_id('u');
        user.insert("id".to_owned(), id.as_str().into());
        self.users.insert(id.clone(), user);
        id
    }

    pub(super) fn delete_user(&mut self, id: &str) {
        self.users.remove(id);
        for group in self.groups.values_mut() {
            group.members.remove(id);
        }
    }

    pub(super) fn insert_group(&mut self, name: &str) -> String {
        let id = self.draw_id('g');
        self.groups.insert(id.clone(), Group { name: name.to_owned(), members: BTreeSet::new() });
        id
    }

    fn draw_id(&mut self, prefix: char) -> String {
        self.last_id += 1;
        format!("{prefix}{}", self.last_id)
    }

    fn has(&self, quirk: Quirk) -> bool {
        self.quirks.contains(&quirk)
    }

    fn search(&self, of: ResourceType, parameters: &str) -> Handled {
        let mut query = Query::default();
        let mut cursor: Option<usize> = None;
        for (name, text) in parameters.split('&').filter_map(|parameter| parameter.split_once('=')) {
            let text = percent_decode_str(text).decode_utf8_lossy();
            match (name, text.strip_prefix("email eq ")) {
                ("cursor", _) => cursor = Some(text.parse().unwrap_or(0)),
                ("filter", Some(email)) if self.dialect == Dialect::Slack => {
                    query.set(name, &format!("emails.value eq {email}"))?;
                }
                _ => query.set(name, &text)?,
            }
        }

        let filter = query.filter(of)?.filter(|_| !self.has(Quirk::IgnoresFilters));
        let is_blind = self.has(Quirk::FindsNoEmails) && parameters.starts_with("filter=email");
        let mut found = self.list_matches(of, filter.as_ref());
        found.retain(|resource| !is_blind && (is_active(resource) || !self.has(Quirk::HidesInactive)));

        let total = found.len();
        let skipped =
            cursor.unwrap_or(if self.has(Quirk::IgnoresStartIndex) { 0 } else { query.start_index - 1 });
        let count = if self.has(Quirk::IgnoresCount) { usize::MAX } else { query.count };
        let count = if self.has(Quirk::CapsPages) { count.min(3) } else { count };
        let selection = query.selection(of);
        let page = found.into_iter().skip(skipped).take(count);
        let page: Vec<Value> =
            page.map(|found| extras::render(&selection, self.hide_active(found))).collect();

        let end = skipped + page.len();
        let excess = if self.has(Quirk::OverstatesTotal) && filter.is_none() { 10 } else { 0 };
        let stated = if self.has(Quirk::UnderstatesTotal) { page.len() } else { total + excess };
        let mut response = list_response(stated, skipped + 1, page);
        if let (Some(_), Some(members)) = (cursor, response.as_object_mut()) {
            members.remove("totalResults");
            members.extend((end < total).then(|| ("nextCursor".to_owned(), Value::from(end.to_string()))));
        }
        Ok(Response::new(200, response.to_string()))
    }

    fn hide_active(&self, mut resource: Object) -> Object {
        if self.has(Quirk::DropsActive) {
            resource.remove("active");
        }
        resource
    }

    fn list_matches(&self, of: ResourceType, filter: Option<&Filter>) -> Vec<Object> {
        let is_match = |resource: &Object| filter.is_none_or(|filter| filter.matches(resource));
        let sought_groups = filter.and_then(|filter| filter.values_sought("groups")).unwrap_or_default();
        match (of, sought_groups.first()) {
            (ResourceType::User, Some(group)) => {
                let members = self.groups.get(*group).into_iter().flat_map(|group| &group.members);
                members.filter_map(|id| self.users.get(id)).cloned().collect()
            }
            (ResourceType::User, None) => {
                self.users.values().filter(|user| is_match(user)).cloned().collect()
            }
            (ResourceType::Group, _) if filter.is_some() && self.has(Quirk::FindsNoGroups) => Vec::new(),
            (ResourceType::Group, _) => {
                self.groups.iter().map(|(id, group)| self.show_group(id, group)).filter(is_match).collect()
            }
        }
    }

    fn create_user(&mut self, body: &str) -> Handled {
        let (user, _) = resource::parse(ResourceType::User, body.as_bytes())?;
        if self.has(Quirk::UpsertsByEmail) && user.contains_key("emails") {
            let emails = Field::EMAIL.read(&user);
            let existing = self.users.iter().find(|(_, other)| Field::EMAIL.read(other) == emails);
            if let Some(id) = existing.map(|(id, _)| id.clone()) {
                return self.handle_user(Method::Put, &id, body);
            }
        }

        let mut user = self.accept_user(None, extras::apply(user, body))?;
        let id = self.insert_user(user.clone());
        user.insert("id".to_owned(), id.into());
        Ok(render(201, ResourceType::User, self.hide_active(user)))
    }

    fn handle_user(&mut self, method: Method, id: &str, body: &str) -> Handled {
        let old = self.users.get(id).cloned().ok_or_else(|| fail(404, "There is no such user."))?;
        let new = match method {
            Method::Patch if self.has(Quirk::NoPatch) => return Err(fail(501, "PATCH is not supported.")),
            Method::Patch if !self.has(Quirk::IgnoresPatch) => {
                Patch::parse(ResourceType::User, body.as_bytes())?.apply(old)?
            }
            Method::Put if !self.has(Quirk::IgnoresPut) => {
                resource::parse(ResourceType::User, body.as_bytes())?.0
            }
            Method::Get | Method::Patch | Method::Put => {
                return Ok(render(200, ResourceType::User, self.hide_active(old)));
            }
            Method::Post => return Err(fail(405, "POST is not supported.")),
        };

        let mut new = self.accept_user(Some(id), extras::apply(new, body))?;
        new.insert("id".to_owned(), id.into());
        self.users.insert(id.to_owned(), new.clone());
        if self.has(Quirk::DeletesDeactivated) && !is_active(&new) {
            self.delete_user(id);
        }
        Ok(render(200, ResourceType::User, self.hide_active(new)))
    }

    /// Checks a user, and returns what is stored.
    fn accept_user(&self, id: Option<&str>, mut user: Object) -> Result<Object, Response> {
        if let Some(status) = self.rejected_users.get(text(&user, "userName")) {
            return Err(fail(*status, "This user is rejected."));
        }
        let is_missing = |field: &&Field| field.read(&user).is_empty();
        if let Some(field) = self.dialect.required_fields().iter().find(is_missing).filter(|_| id.is_none()) {
            return Err(fail(400, &format!("{} is required.", field.name())));
        }

        if self.dialect == Dialect::Slack {
            if text(&user, "userName").chars().count() > 21 || text(&user, "displayName").contains('@') {
                return Err(fail(400, "The name is invalid."));
            }
            let rewritten = text(&user, "userName").to_lowercase().replace(['@', ' '], "_");
            user.insert("userName".to_owned(), rewritten.into());
        }

        let name = text(&user, "userName");
        let mut others = self.users.iter().filter(|(other, _)| Some(other.as_str()) != id);
        if others.any(|(_, other)| text(other, "userName").eq_ignore_ascii_case(name)) {
            return Err(fail(409, "The userName is taken."));
        }
        if self.has(Quirk::UniqueEmails) {
            let emails = Field::EMAIL.read(&user);
            let others = self.users.iter().filter(|(other, _)| Some(other.as_str()) != id);
            if others.flat_map(|(_, other)| Field::EMAIL.read(other)).any(|email| emails.contains(&email)) {
                return Err(fail(409, "The email address is taken."));
            }
        }

        if self.has(Quirk::KeepsGrants) {
            let mut kept = id.and_then(|id| self.users.get(id)).cloned().unwrap_or_default();
            kept.retain(|name, _| matches!(name.as_str(), "title" | "roles"));
            user.extend(kept);
        }
        if self.has(Quirk::DropsActive) {
            let was_active = id.and_then(|id| self.users.get(id)).is_none_or(is_active);
            user.insert("active".to_owned(), was_active.into());
        }
        Ok(user)
    }

    fn create_group(&mut self, body: &str) -> Handled {
        let (group, _) = resource::parse(ResourceType::Group, body.as_bytes())?;
        let name = text(&group, "displayName");
        self.check_group_name(name)?;

        let id = self.insert_group(name);
        self.handle_group(Method::Get, &id, "").map(|response| Response { status: 201, ..response })
    }

    fn handle_group(&mut self, method: Method, id: &str, body: &str) -> Handled {
        let mut group = self.groups.get(id).cloned().ok_or_else(|| fail(404, "There is no such group."))?;
        let shown = self.show_group(id, &group);
        let (new, changes) = match method {
            Method::Get => return Ok(render(200, ResourceType::Group, shown)),
            Method::Put if self.dialect != Dialect::Aws => {
                resource::parse(ResourceType::Group, body.as_bytes())?
            }
            Method::Put | Method::Post => return Err(fail(405, "The method is not supported.")),
            Method::Patch => {
                let patch = Patch::parse(ResourceType::Group, body.as_bytes())?;
                (patch.apply(shown)?, self.accept_member_changes(&patch, body)?)
            }
        };

        let name = text(&new, "displayName");
        if name != group.name && !self.dialect.renames_groups() {
            return Err(fail(400, "Groups cannot be renamed."));
        }
        if !name.eq_ignore_ascii_case(&group.name) {
            self.check_group_name(name)?;
        }
        name.clone_into(&mut group.name);
        for change in changes {
            self.change_members(&mut group.members, change)?;
        }

        self.groups.insert(id.to_owned(), group);
        Ok(Response::new(204, ""))
    }

    fn accept_member_changes(&self, patch: &Patch, body: &str) -> Result<Vec<MemberChange>, Response> {
        let has_filter = body.contains("members[");
        let is_removal = patch.members().iter().any(|change| matches!(change, MemberChange::Remove(_)));
        let count = |change: &MemberChange| match change {
            MemberChange::Add(ids) | MemberChange::Remove(ids) => ids.len(),
            MemberChange::RemoveMatching(_) | MemberChange::Clear => usize::MAX,
        };
        let total = patch.members().iter().map(count).fold(0, usize::saturating_add);
        let skipping = if has_filter { Quirk::SkipsRemovalsByFilter } else { Quirk::SkipsRemovalsByList };

        if (has_filter && self.has(Quirk::NoFilterPaths)) || (total == 0 && self.has(Quirk::NoPatch)) {
            Err(fail(501, "The path is not supported."))
        } else if self.dialect == Dialect::Aws && (has_filter || total > MAX_MEMBER_CHANGES) {
            Err(fail(400, "List at most 100 members in value."))
        } else if is_removal && self.has(skipping) {
            Ok(Vec::new())
        } else if is_removal && !has_filter && self.has(Quirk::IgnoresRemovalLists) {
            Ok(vec![MemberChange::Clear])
        } else {
            Ok(patch.members().to_vec())
        }
    }

    fn change_members(&self, members: &mut BTreeSet<String>, change: MemberChange) -> Result<(), Response> {
        match change {
            MemberChange::Add(ids) => {
                for id in ids {
                    if !self.users.contains_key(&id) {
                        return Err(fail(400, "There is no such user."));
                    }
                    if !members.insert(id) && self.has(Quirk::StrictMembers) {
                        return Err(fail(409, "The user is a member."));
                    }
                }
            }
            MemberChange::Remove(ids) => {
                for id in ids {
                    if !members.remove(&id) && self.has(Quirk::StrictMembers) {
                        return Err(crate::ErrorKind::NoTarget.because("The user is no member.").into());
                    }
                }
            }
            MemberChange::RemoveMatching(_) => return Err(fail(400, "Name the members to remove.")),
            MemberChange::Clear => members.clear(),
        }
        Ok(())
    }

    fn check_group_name(&self, name: &str) -> Result<(), Response> {
        let is_taken = self.groups.values().any(|group| group.name.eq_ignore_ascii_case(name));
        if is_taken { Err(fail(409, "The displayName is taken.")) } else { Ok(()) }
    }

    fn show_group(&self, id: &str, group: &Group) -> Object {
        let shown = group.members.iter().filter(|_| self.dialect != Dialect::Aws);
        let mut resource = Object::new();
        resource.insert("id".to_owned(), id.into());
        resource.insert("displayName".to_owned(), group.name.as_str().into());
        resource.insert("members".to_owned(), shown.map(|member| json!({"value": member})).collect());
        resource
    }
}

impl From<Error> for Response {
    fn from(error: Error) -> Self {
        let (status, scim_type) = error.kind.status_and_type();
        Self::new(status, error_response(status, scim_type, &error.detail).to_string())
    }
}

pub(super) fn text<'o>(resource: &'o Object, name: &str) -> &'o str {
    resource.get(name).and_then(Value::as_str).unwrap_or_default()
}

pub(super) fn is_active(user: &Object) -> bool {
    user.get("active") != Some(&Value::Bool(false))
}

fn render(status: u16, of: ResourceType, resource: Object) -> Response {
    Response::new(status, extras::render(&Selection::new(of, &[], &[]), resource).to_string())
}

fn fail(status: u16, detail: &str) -> Response {
    Response::new(status, error_response(status, None, detail).to_string())
}
