//! Samples of registered resources.

use std::collections::BTreeSet;

use super::access::attributes;
use super::samples::at;
use crate::binding::Target;
use crate::resource::{Registered, ResourceCommand};

pub(super) fn record() -> Target {
    Target::parse("record/42").unwrap()
}

fn parents() -> BTreeSet<Target> {
    [Target::parse("folder/7").unwrap()].into()
}

pub(super) fn commands() -> Vec<ResourceCommand> {
    vec![
        ResourceCommand::Set { resource: record(), parents: parents(), attributes: attributes() },
        ResourceCommand::Delete { resource: record() },
        ResourceCommand::DeleteWithBindings { resource: record() },
    ]
}

pub(super) fn registered() -> Registered {
    Registered { parents: parents(), created_at: at(), updated_at: at() }
}
