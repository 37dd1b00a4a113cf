//! A dry run: the same rules as a real run, over rows whose changes stay in the memory of one node.

use super::report::DetailedOutcome;
use super::{DetailedRecord, find, step};
use crate::authority::Caller;
use crate::rows::overlay::{Changes, Overlay};
use crate::{AccountId, Context, ImportId, Noun, Origin, Read, Rejection, Timestamp, level};

/// What the steps of a dry run have changed so far.
#[derive(Debug, Default)]
pub struct Rehearsal(Changes);

impl Rehearsal {
    /// `base` with the changes that were kept.
    pub fn rows<'r>(&'r mut self, base: &'r dyn Read) -> impl Read + 'r {
        Overlay { base, changes: &mut self.0, revision: u64::MAX }
    }

    /// Runs a step. Its changes are dropped unless later steps must see them: a million users would fill the memory.
    pub fn step(
        &mut self,
        base: &dyn Read,
        (account, import): (AccountId, ImportId),
        at: Timestamp,
        records: &[DetailedRecord],
        keeps_changes: bool,
    ) -> Result<DetailedOutcome, Rejection> {
        let import = find(base, account, import)?.ok_or(Rejection::NotFound(Noun::Import))?;
        let (level, revision, mut changes) = (level::of(base)?, u64::MAX, Changes::default());
        let mut earlier = Overlay { base, changes: &mut self.0, revision };
        let mut rows = Overlay { base: &earlier, changes: &mut changes, revision };
        let (caller, origin) = (&Caller::System, &Origin::default());
        let mut context =
            Context { rows: &mut rows, level, account, at, revision, caller, origin, address: None };
        let outcome = step::run(&mut context, &import, records)?;
        // An update may free a login for a later user.
        if keeps_changes || (import.plan.mode.updates && outcome.tally.updated > 0) {
            changes.commit(&mut earlier);
        }
        Ok(outcome)
    }
}
