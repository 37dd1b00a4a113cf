//! Changes members by PUT, because PATCH is optional (RFC 7644, section 3.5.2). Other members are sent back as they were read.

use serde_json::json;

use super::exchange::{Rejection, Written, not_scim};
use super::groups::GROUPS;
use super::member_set::read_member_id;
use super::search::filter_query;
use super::stream::visit_children;
use super::users::USERS;
use super::{Client, Dialect, Document, Error, Transport};
use crate::value;

impl<T: Transport> Client<T> {
    /// Returns the rejection of the PATCH if a PUT cannot take its place.
    pub(super) async fn replace_members(
        &mut self,
        id: &str,
        added: &[String],
        removed: &[String],
        patch_rejection: Rejection,
    ) -> Result<Written, Error> {
        // The vendors have PATCH, but may reject the one that tests for it.
        let may_lack_patch = patch_rejection.is_about_method()
            || (self.dialect == Dialect::Generic && patch_rejection.is_about_form());
        if self.dialect == Dialect::Aws || !may_lack_patch {
            return Ok(Written::Rejected(patch_rejection));
        }

        let mut group = self.read(GROUPS, id).await?;
        // Any other status may also be about a member.
        let status = patch_rejection.status;
        let has_patch = !matches!(status, 405 | 501) && self.accepts_patch(id, &group, status).await?;
        if has_patch || !self.shows_members(id, &group).await? {
            return Ok(Written::Rejected(patch_rejection));
        }
        if added.is_empty() && group.members.is_empty() {
            return Ok(Written::Shown(group));
        }

        let was_listed = find_list(&group).is_some();
        group.members_json = Some(merge_members(&group, added, removed).map_err(|_| not_scim())?);
        let written = self.put(GROUPS, id, group).await?;

        // An application that does not know the search may have answered it with an empty list.
        if !was_listed && !matches!(written, Written::Rejected(_)) && self.list_members(id).await?.is_empty()
        {
            return Err(out_of_reach());
        }
        Ok(written)
    }

    /// Whether a 404 for a PATCH leaves members that can be neither seen nor changed.
    pub(super) async fn is_out_of_reach(&mut self, id: &str) -> Result<bool, Error> {
        let group = self.read(GROUPS, id).await?;
        Ok(!self.shows_members(id, &group).await? && !self.accepts_patch(id, &group, 404).await?)
    }

    /// Whether a PATCH that changes nothing gets anything but this status.
    async fn accepts_patch(&mut self, id: &str, group: &Document, status: u16) -> Result<bool, Error> {
        let name = value::member(&group.object, "displayName");
        let operation = json!({"op": "replace", "path": "displayName", "value": name});
        let written = self.patch(GROUPS, id, vec![operation]).await?;
        Ok(!matches!(written, Written::Rejected(rejection) if rejection.status == status))
    }

    /// A PUT would remove hidden members. A group without the attribute may also be empty, which a search shows.
    pub(super) async fn shows_members(&mut self, id: &str, group: &Document) -> Result<bool, Error> {
        if find_list(group).is_some() {
            return Ok(true);
        }
        match self.list(USERS, &filter_query("groups.value", id)).await {
            Ok(page) => Ok(group.members.is_empty() && page.resources.is_empty() && page.is_complete()),
            Err(Error::Rejected { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }
}

pub(super) fn out_of_reach() -> Error {
    Error::rejected("The application has no PATCH, and does not show the members of the group.")
}

fn find_list(group: &Document) -> Option<&str> {
    group.members_json.as_deref().filter(|json| json.starts_with('['))
}

fn merge_members(group: &Document, added: &[String], removed: &[String]) -> serde_json::Result<String> {
    let mut merged = String::from("[");
    let mut push = |member: &str| {
        if merged.len() > 1 {
            merged.push(',');
        }
        merged.push_str(member);
    };

    visit_children(find_list(group).unwrap_or("[]"), &mut |_, member| {
        if read_member_id(member)?.is_none_or(|id| !removed.contains(&id)) {
            push(member);
        }
        Ok(())
    })?;
    for user in added.iter().filter(|user| !group.members.contains(user)) {
        push(&json!({"value": user}).to_string());
    }

    merged.push(']');
    Ok(merged)
}
