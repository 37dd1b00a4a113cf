//! Samples of the commands about end dates.

use super::samples::{at, group, service, user};
use crate::Principal;
use crate::end_date::EndDateCommand;

/// The key of a user's date. A new cluster reads it.
pub(super) const KEY: &[u8] = b"u0123456789abcdef";

pub(super) fn commands() -> Vec<EndDateCommand> {
    vec![
        EndDateCommand::SetUser { user: user(), expires_at: Some(at()) },
        EndDateCommand::AddMember { group: group(), member: Principal::User(user()), expires_at: Some(at()) },
        EndDateCommand::Expire { principals: vec![Principal::User(user()), Principal::Service(service())] },
    ]
}
