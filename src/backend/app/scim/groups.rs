//! Converts a stored group to a SCIM group, and builds the commands that create and change groups.

use conclave_scim::{MemberChange, Object};

use super::reader::Reader;
use super::writes::{Change, Update};
use super::{ScimClient, ScimFailure, Target, invalid, members, text};
use crate::app::read_budget::lift_limits;
use crate::app::{App, Request};
use crate::domain::directory::groups::GroupView;
use crate::domain::directory::{ExternalName, GroupChanges, Provision};
use crate::domain::{GroupId, Principal, Rejection, group};

/// The group in canonical form, without `meta` and `members`.
pub(super) fn resource_of(view: &GroupView) -> Object {
    let own = [("id", view.group.id.to_string()), ("displayName", view.group.name.to_string())];
    let external = view.external_id.as_ref().map(|id| ("externalId", id.to_string()));
    own.into_iter().chain(external).map(|(name, value)| (name.to_owned(), value.into())).collect()
}

pub(super) fn creation(
    client: &ScimClient,
    group: GroupId,
    wanted: &Object,
    members: &[MemberChange],
    request: &Request,
) -> Result<Provision, ScimFailure> {
    let members = members::net(&mut Reader::new(client.clone(), request.deadline), group, members)?;
    Ok(Provision::CreateGroup { group, changes: with_names(members, &Object::new(), wanted)? })
}

impl App {
    /// The command is a difference, so it expects a revision only for `If-Match`, a PUT, or a filter that reads the members.
    /// Concurrent additions to one group therefore do not conflict.
    pub(super) async fn group_update(
        &self,
        client: &ScimClient,
        target: Target<'_>,
        change: &Change,
        request: &Request,
    ) -> Result<Option<Update>, ScimFailure> {
        let group = GroupId::new(target.id);
        let before = client.group(group)?;
        target.check(before.revision)?;
        let shown = resource_of(&before);
        let (wanted, listed) = match change {
            Change::Replace(wanted, members) => (wanted.clone(), members.as_slice()),
            Change::Patch(patch) => (patch.apply(shown.clone())?, patch.members()),
            Change::Removal { members, .. } => (shown.clone(), members.as_slice()),
            Change::Disable => return Ok(None),
        };

        // A removal of members is a revocation.
        let _unlimited = lift_limits();
        let mut reader = Reader::new(client.clone(), request.deadline);
        let reads_members = listed.iter().any(|change| matches!(change, MemberChange::RemoveMatching(_)));
        let members = if reads_members {
            let listed = listed.to_vec();
            self.scim.scans.run(client.account, move || members::net(&mut reader, group, &listed)).await??
        } else {
            members::net(&mut reader, group, listed)?
        };

        let changes = if let Change::Removal { also_adds, .. } = *change {
            let removal = if members.clear {
                let client = client.clone();
                self.scim
                    .scans
                    .run(client.account, move || as_removal(&client, group, members, also_adds))
                    .await?
            } else {
                as_removal(client, group, members, also_adds)
            };
            let Some(changes) = removal? else { return Ok(None) };
            changes
        } else {
            with_names(members, &shown, &wanted)?
        };
        let is_whole = matches!(change, Change::Replace(..));
        let expect =
            (reads_members || is_whole || target.revisions.is_some()).then(|| target.expect(before.revision));
        Ok(Some(Update { provision: Provision::UpdateGroup { group, changes }, expect, left_out: None }))
    }
}

/// The changes, with or without their additions. `None` if no member leaves.
fn as_removal(
    client: &ScimClient,
    group: GroupId,
    mut changes: GroupChanges,
    also_adds: bool,
) -> Result<Option<GroupChanges>, Rejection> {
    let leaving = changes.leaving(&client.view, client.account, group)?;
    if leaving.is_empty() {
        return Ok(None);
    }

    // Below feature level 7, the domain rejects all additions for one unknown user.
    changes.add.retain(|id| client.user(*id).is_ok());
    let user = |member| if let Principal::User(id) = member { Some(id) } else { None };
    let remove = leaving.into_iter().filter_map(user).collect();
    Ok(Some(if also_adds { changes } else { GroupChanges { remove, ..GroupChanges::default() } }))
}

/// Adds the names that differ.
fn with_names(
    mut changes: GroupChanges,
    shown: &Object,
    wanted: &Object,
) -> Result<GroupChanges, ScimFailure> {
    // Entra ID and Active Directory allow spaces at the ends of a name.
    let name = text(wanted, "displayName").map(str::trim);
    let external_id = text(wanted, "externalId");
    if name != text(shown, "displayName") {
        changes.name =
            name.map(group::parse_name).transpose().map_err(|error| invalid("displayName", error))?;
    }
    if external_id != text(shown, "externalId") {
        changes.external_id = Some(external_id.map(|id| ExternalName::parse("externalId", id)).transpose()?);
    }
    Ok(changes)
}
