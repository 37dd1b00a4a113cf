//! Client credentials that a node has checked against its own rows, which may be stale. `apply` confirms those rows, so the
//! grant needs no linearizable read before it.

use serde::{Deserialize, Serialize};

use super::assertion::{self, AssertionId};
use super::session::{Program, open_program};
use crate::rows::read_set::ReadSet;
use crate::{Context, Rejection, Reply, Timestamp, session};

/// A session to open if the grounds for it still hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptimisticProgram {
    /// The ID of its session is random, so an existing session with that ID shows a retry.
    pub program: Program,
    /// Everything that the node has read to authenticate the client and to choose scopes and audience.
    pub reads: ReadSet,
    /// The node's checks do not hold from this time on, for example because the secret expires.
    pub expires_at: Timestamp,
    /// The assertion that the command consumes, with its expiry.
    pub assertion: Option<(AssertionId, Timestamp)>,
}

/// Opens the session. A retry gets `Changed(false)`, and so leaves no second audit record.
pub(super) fn confirm(context: &mut Context<'_>, grant: &OptimisticProgram) -> Result<Reply, Rejection> {
    if session::find(context.rows, context.account, grant.program.session)?.is_some() {
        return Ok(Reply::Changed(false));
    }
    if grant.expires_at <= context.at || !grant.reads.is_current(context.rows, context.account) {
        return Err(Rejection::PlanChanged);
    }

    if let Some((id, expires_at)) = &grant.assertion {
        assertion::consume(context, id, *expires_at)?;
    }
    open_program(context, &grant.program)
}
