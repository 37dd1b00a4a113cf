//! Samples of purges and hidden ranges.

use super::samples::{group, role};
use crate::binding::Grantee;
use crate::purge::{Purge, PurgeCommand, Task};
use crate::rows::void::{Range, Void};

pub(super) fn commands() -> Vec<PurgeCommand> {
    vec![PurgeCommand::Continue]
}

pub(super) fn purges() -> Vec<Purge> {
    vec![]
}

pub(super) fn task() -> Task {
    Task { purge: purges().remove(0), after: b"key".to_vec() }
}

pub(super) fn ranges() -> Vec<Range> {
    vec![
        Range::GroupMembers(group()),
        Range::RoleMembers(role()),
        Range::RoleBindings(role()),
        Range::Bindings(Grantee::Group(group())),
    ]
}

pub(super) fn void() -> Void {
    Void { range: Range::GroupMembers(group()), generation: 300, position: b"path".to_vec() }
}
