//! The events of groups, roles, bindings and resources.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Groups and roles", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("access-request.activate", "Access activated", "group")
        .target("access-request/ID group/ID user/ID")
        .done("{actor} activated their membership in {the group}"),
    Event::new("access-request.approve", "Access request approved", "group")
        .target("access-request/ID group/ID user/ID")
        .done("{actor} approved the request of {user} for {the group}"),
    Event::new("access-request.cancel", "Access request canceled", "group")
        .target("access-request/ID group/ID user/ID")
        .done("{actor} canceled the request of {other} for {the group} | {actor} canceled their request for {the group}"),
    Event::new("access-request.create", "Access requested", "group")
        .target("access-request/ID group/ID user/ID")
        .done("{user} requested {the group}"),
    Event::new("access-request.deny", "Access request denied", "group")
        .target("access-request/ID group/ID user/ID")
        .done("{actor} denied the request of {user} for {the group}"),
    Event::new("access-request.expire", "Access request expired", "group")
        .target("access-request/ID group/ID user/ID")
        .done("The request of {user} for {the group} expired"),
    Event::new("access-request.export", "Access requests exported", "group")
        .target("access-requests")
        .done("{actor} exported access requests"),
    Event::new("binding.create", "Role binding created", "role")
        .target("group/ID role/editor on record/42")
        .done("{actor} assigned {the role} on {resource} to {user} | {actor} assigned {the role} on {resource} to {the group} | {actor} assigned {the role} to {the group}")
        .changes(),
    Event::new("binding.delete", "Role binding deleted", "role")
        .target("group/ID role/editor on record/42")
        .done("{actor} removed {the role} on {resource} from {user} | {actor} removed {the role} on {resource} from {the group} | {actor} removed {the role} from {the group}"),
    Event::new("condition.create", "Condition created", "code")
        .target("condition/own-records")
        .changes()
        .done("{actor} created the condition {name}"),
    Event::new("condition.delete", "Condition deleted", "code")
        .target("condition/own-records")
        .changes()
        .done("{actor} deleted the condition {name}"),
    Event::new("condition.update", "Condition changed", "code")
        .target("condition/own-records")
        .changes()
        .done("{actor} changed the condition {name}: {changes} | {actor} changed the condition {name}"),
    Event::new("group.add-member", "Group member added", "group")
        .target("group/ID user/ID")
        .done("{actor} added {user} to {the group} | {actor} added {the child} to {the parent}"),
    Event::new("group.create", "Group created", "group")
        .target("group/ID")
        .done("{actor} created {the group}")
        .changes(),
    Event::new("group.delete", "Group deleted", "group")
        .target("group/ID")
        .done("{actor} deleted {the group}")
        .changes(),
    Event::new("group.remove-member", "Group member removed", "group")
        .target("group/ID user/ID")
        .done("{actor} removed {user} from {the group} | {actor} removed {the child} from {the parent}"),
    Event::new("group.set-end-date", "End date of a member changed", "group")
        .target("group/ID user/ID")
        .done("{actor} changed the end date of {user} in {the group}: {changes} | {actor} changed the end date of {user} in {the group}")
        .changes(),
    Event::new("group.set-members", "Group members replaced", "group")
        .target("group/ID user/ID")
        .done("{actor} set the members of {the group} to {user} | {actor} removed all members from {the group}"),
    Event::new("group.update", "Group changed", "group")
        .target("group/ID")
        .done("{actor} changed {the group}: {changes} | {actor} changed {the group}")
        .changes(),
    Event::new("resource.delete", "Resource deleted", "file")
        .target("record/42")
        .done("{actor} deleted the resource {registered}"),
    Event::new("resource.delete-bindings", "Role bindings of a resource deleted", "file")
        .target("record/42")
        .done("{actor} deleted all role bindings on the resource {registered}"),
    Event::new("resource.set", "Resource registered or changed", "file")
        .target("record/42 in project/7")
        .done("{actor} saved the resource {registered} in {parents} | {actor} saved the resource {registered} without a parent"),
    Event::new("role.assign", "Role assigned", "role")
        .target("role/editor to user/ID")
        .done("{actor} assigned {the role} to {user}"),
    Event::new("role.create", "Role created", "role")
        .target("role/editor")
        .done("{actor} created {the role}")
        .changes_of("permissions"),
    Event::new("role.delete", "Role deleted", "role")
        .target("role/editor")
        .done("{actor} deleted {the role}")
        .changes_of("permissions"),
    Event::new("role.grant", "Permission added to a role", "role")
        .target("role/editor docs:write")
        .done("{actor} added the permission {value} to {the role}")
        .changes_of("permissions"),
    Event::new("role.set", "Roles replaced", "role")
        .target("role/editor to user/ID")
        .done("{actor} set the roles of {user} to {role} | {actor} removed all roles from {user}")
        .changes_of("roles"),
    Event::new("role.set-manages", "Delegation of a role changed", "role")
        .target("role/editor")
        .done("{actor} changed which roles and groups {the role} manages")
        .changes_of("manages"),
    Event::new("role.unassign", "Role removed", "role")
        .target("role/editor from user/ID")
        .done("{actor} removed {the role} from {user}"),
    Event::new("role.update", "Role changed", "role")
        .target("role/editor")
        .done("{actor} changed {the role}: {changes} | {actor} changed {the role}")
        .changes_of("permissions"),
    Event::new("role.withdraw", "Permission removed from a role", "role")
        .target("role/editor docs:write")
        .done("{actor} removed the permission {value} from {the role}")
        .changes_of("permissions"),
];
