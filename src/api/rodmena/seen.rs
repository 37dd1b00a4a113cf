//! Audit records of this API: questions, and writes that changed nothing. A write that changes something is recorded by
//! its own command.

use super::caller::{Reader, Written};
use super::{Api, Call};
use crate::domain::audit::Observation;
use crate::domain::condition::report;
use crate::domain::decision::Verdict;
use crate::domain::{AccountId, Actor, ApiKeyId, SubjectId};

/// A question, or an attempted write.
#[derive(Debug)]
pub(super) struct Seen {
    action: &'static str,
    target: String,
    success: bool,
    detail: String,
    used: Option<(SubjectId, ApiKeyId)>,
}

impl Seen {
    /// `action` is the stable name of the question, `target` is what it is about.
    pub(super) fn new(action: &'static str, target: impl Into<String>) -> Self {
        Self { action, target: target.into(), success: true, detail: String::new(), used: None }
    }

    /// Sets whether the answer was yes.
    pub(super) fn answered(mut self, yes: bool) -> Self {
        self.success = yes;
        self
    }

    /// Sets the answer, and names the failed conditions.
    pub(super) fn judged(self, verdict: &Verdict) -> Self {
        self.answered(verdict.decision.is_allowed()).detailed(report::describe_failed(verdict))
    }

    /// Adds details, never a secret.
    pub(super) fn detailed(mut self, detail: impl Into<String>) -> Self {
        self.detail = detail.into();
        self
    }

    /// Adds the user's key that the question was about. The key counts as used.
    pub(super) fn used(mut self, key: (SubjectId, ApiKeyId)) -> Self {
        self.used = Some(key);
        self
    }
}

impl Api {
    /// Records a question. If the key owns no account, there is no trail, and nothing is recorded.
    pub(super) fn seen(&self, call: &Call, reader: &Reader, seen: Seen) {
        if let Some(account) = reader.account {
            self.note(account, Actor::KeyHolder(reader.key), call, seen);
        }
    }

    /// Records a write that changed nothing.
    pub(super) fn tried(&self, call: &Call, written: &Written, result: bool, tried: Seen) {
        if let (Some(account), false) = (written.account, written.is_change) {
            self.note(account, Actor::KeyHolder(written.key), call, tried.answered(result));
        }
    }

    /// Records the attempt of an unauthenticated caller.
    pub(super) fn tried_in(&self, account: AccountId, call: &Call, tried: Seen) {
        self.note(account, Actor::Anonymous, call, tried);
    }

    fn note(&self, account: AccountId, by: Actor, call: &Call, seen: Seen) {
        let Seen { action, target, success, detail, used } = seen;
        let observation = call.seen(by, action, target, success);
        self.app.observe(account, Observation { detail, used, ..observation });
    }
}
