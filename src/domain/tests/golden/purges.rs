//! Samples of purges and hidden ranges.

use uuid::Uuid;

use super::samples::{group, role};
use crate::binding::Grantee;
use crate::openid::client::ClientId;
use crate::purge::{Purge, PurgeCommand, Task};
use crate::rows::void::{Range, Void};
use crate::session::Selection;
use crate::{ApiKeyId, IdentityId, ImportId, ProviderUid, ServiceId, UserId};

const ID: Uuid = Uuid::from_bytes([7; 16]);

pub(super) fn commands() -> Vec<PurgeCommand> {
    vec![PurgeCommand::Continue]
}

pub(super) fn purges() -> Vec<Purge> {
    let client = ClientId::parse("wiki").unwrap();
    vec![
        Purge::AppPasswords(client),
        Purge::Sessions(UserId::new(ID), selections().remove(0)),
        Purge::OrphanedTargets(UserId::new(ID)),
        Purge::ApiKeys(ServiceId::new(ID)),
        Purge::InvitedRole(role()),
        Purge::ImportReport(ImportId::new(ID)),
        Purge::Links(super::provisioning::id()),
        Purge::MigratedPasswords(ProviderUid::new(ID)),
        Purge::Organization(group()),
        Purge::OrganizationSessions(group()),
        Purge::MemberBindings(UserId::new(ID), group()),
    ]
}

pub(super) fn selections() -> Vec<Selection> {
    vec![
        Selection::Client(ClientId::parse("wiki").unwrap()),
        Selection::Provider(ProviderUid::new(ID)),
        Selection::Identity(IdentityId::new(ID)),
    ]
}

pub(super) fn live_keys() -> Vec<ApiKeyId> {
    vec![ApiKeyId::new(ID)]
}

pub(super) fn task() -> Task {
    Task { purge: purges().remove(0), revision: 300, after: b"key".to_vec() }
}

pub(super) fn ranges() -> Vec<Range> {
    vec![
        Range::GroupMembers(group()),
        Range::RoleMembers(role()),
        Range::RoleBindings(role()),
        Range::Bindings(Grantee::Group(group())),
        Range::TargetBindings(super::resources::record()),
    ]
}

pub(super) fn void() -> Void {
    Void { range: Range::GroupMembers(group()), generation: 300, position: b"path".to_vec() }
}
