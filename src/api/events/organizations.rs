//! The events of organizations. An organization's own log shows those whose target begins with it.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Organizations", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("organization.accept-invitation", "Invitation to an organization accepted", "group")
        .target("organization/ID user/ID role/editor")
        .done("{user} accepted an invitation to {the organization}"),
    Event::new("organization.add-domain", "Domain of an organization added", "globe")
        .target("organization/ID domain/acme.example")
        .done("{actor} added the domain {domain} to {the organization}"),
    Event::new("organization.add-group-member", "Member added to a group of an organization", "group")
        .target("organization/ID group/ID user/ID")
        .done("{actor} added {user} to {the group} in {the organization}"),
    Event::new("organization.add-member", "Organization member added", "group")
        .target("organization/ID user/ID")
        .done("{actor} added {other} to {the organization} | {user} joined {the organization}"),
    Event::new("organization.create", "Organization created", "building")
        .target("organization/ID")
        .done("{actor} created {the organization}")
        .changes(),
    Event::new("organization.create-directory", "Directory of an organization created", "tree")
        .target("organization/ID directory/ID")
        .done("{actor} created {the directory} in {the organization}"),
    Event::new("organization.create-directory-key", "Directory key of an organization created", "key")
        .target("organization/ID directory/ID/KEY")
        .done("{actor} created a key for {the directory} in {the organization}"),
    Event::new("organization.create-group", "Group of an organization created", "group")
        .target("organization/ID group/ID")
        .done("{actor} created {the group} in {the organization}"),
    Event::new("organization.create-identity-provider", "Identity provider of an organization created", "link")
        .target("organization/ID identity-provider/ID")
        .done("{actor} created {the provider} in {the organization}"),
    Event::new("organization.delete", "Organization deleted", "building")
        .target("organization/ID")
        .done("{actor} deleted {the organization}")
        .changes(),
    Event::new("organization.delete-directory", "Directory of an organization deleted", "tree")
        .target("organization/ID directory/ID")
        .done("{actor} deleted a SCIM client in {the organization}"),
    Event::new("organization.delete-group", "Group of an organization deleted", "group")
        .target("organization/ID group/ID")
        .done("{actor} deleted a group in {the organization}"),
    Event::new("organization.delete-identity-provider", "Identity provider of an organization deleted", "link")
        .target("organization/ID identity-provider/ID")
        .done("{actor} deleted {the provider} in {the organization}"),
    Event::new("organization.invite", "People invited to an organization", "mail")
        .target("organization/ID role/editor administrator")
        .done("{actor} invited {recipient} to {the organization} as {administrator} | {actor} invited {recipient} to {the organization} | {actor} sent an invitation to join {the organization} as {administrator} | {actor} sent an invitation to join {the organization}"),
    Event::new("organization.miss-domain", "TXT record of a domain missing", "globe")
        .target("organization/ID domain/acme.example")
        .failed("The TXT record for {domain} of {the organization} is missing"),
    Event::new("organization.remove-domain", "Domain of an organization removed", "globe")
        .target("organization/ID domain/acme.example")
        .done("{actor} removed the domain {domain} from {the organization}"),
    Event::new("organization.remove-group-member", "Member removed from a group of an organization", "group")
        .target("organization/ID group/ID user/ID")
        .done("{actor} removed {user} from {the group} in {the organization}"),
    Event::new("organization.remove-member", "Organization member removed", "group")
        .target("organization/ID user/ID")
        .done("{actor} removed {other} from {the organization} | {user} left {the organization}"),
    Event::new("organization.revoke-directory-key", "Directory key of an organization revoked", "key")
        .target("organization/ID directory/ID/KEY")
        .done("{actor} revoked a key of {the directory} in {the organization}"),
    Event::new("organization.revoke-invitation", "Invitation to an organization revoked", "mail")
        .target("organization/ID invitation/ID")
        .done("{actor} revoked the invitation of {recipient} to {the organization} | {actor} revoked an invitation to {the organization}"),
    Event::new("organization.set-group-roles", "Roles of a group in an organization replaced", "role")
        .target("organization/ID group/ID role/editor")
        .done("{actor} set the roles of {the group} in {the organization} to {role} | {actor} removed all roles from {the group} in {the organization}"),
    Event::new("organization.set-member", "Roles of an organization member set", "role")
        .target("organization/ID user/ID role/editor administrator")
        .done("{actor} made {user} {administrator} of {the organization} with {the role} | {actor} made {user} {administrator} of {the organization} | {actor} made {user} a member of {the organization} with {the role} | {actor} made {user} a member of {the organization} without roles"),
    Event::new("organization.set-offered-roles", "Roles for organizations changed", "role")
        .target("role/editor")
        .done("{actor} set the roles for organizations to {role} | {actor} removed all roles for organizations"),
    Event::new("organization.suspend-domain", "Domain of an organization suspended", "globe")
        .target("organization/ID domain/acme.example")
        .failed("The domain {domain} of {the organization} was suspended, because its TXT record is missing"),
    Event::new("organization.update", "Organization changed", "building")
        .target("organization/ID require=aal2")
        .done("{actor} changed {the organization}: {settings} | {actor} changed {the organization}")
        .changes(),
    Event::new("organization.update-group", "Group of an organization changed", "group")
        .target("organization/ID group/ID")
        .done("{actor} changed {the group} in {the organization}"),
    Event::new("organization.update-identity-provider", "Identity provider of an organization changed", "link")
        .target("organization/ID identity-provider/ID")
        .done("{actor} changed {the provider} in {the organization}: {changes} | {actor} changed {the provider} in {the organization}")
        .changes(),
    Event::new("organization.update-user", "Organization member changed by SCIM", "group")
        .target("organization/ID user/ID")
        .done("{actor} changed the profile of {user} in {the organization}"),
    Event::new("organization.verify-domain", "Domain of an organization verified", "globe")
        .target("organization/ID domain/acme.example")
        .done("{actor} verified the domain {domain} of {the organization}"),
];
