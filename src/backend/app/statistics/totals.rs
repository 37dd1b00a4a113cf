//! The totals of a time span. They are added up from short slices, so the work does not grow with the number of users.

use std::collections::BTreeMap;

use crate::domain::{Lifetime, Timestamp};

/// The figures of a whole period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub sign_ins: u64,
    /// Sign-ins by people whose method is known, and those of them with MFA.
    pub by_people: u64,
    pub with_mfa: u64,
    pub failed: u64,
    /// Each user counts once.
    pub active_users: u64,
    pub new_users: u64,
}

/// The slices by their start.
#[derive(Debug, Default)]
pub(super) struct Slices(BTreeMap<Timestamp, Slice>);

#[derive(Debug, Default)]
pub(super) struct Slice {
    /// Without active users, which cannot be added up.
    pub(super) totals: Totals,
    /// The users who became active in the current part, by the start of the part in which they were active before. In a span, a
    /// user is new exactly once: when that part is before the span.
    users: BTreeMap<Option<Timestamp>, u64>,
}

impl Slices {
    pub(super) fn at(&mut self, at: Timestamp, length: Lifetime) -> &mut Slice {
        self.0.entry(Timestamp(at.0 - at.0 % length.0)).or_default()
    }

    pub(super) fn drop_before(&mut self, oldest: Timestamp) {
        self.0 = self.0.split_off(&oldest);
    }

    /// `from` must be the start of a part.
    pub(super) fn sum(&self, from: Timestamp, until: Timestamp) -> Totals {
        let mut sum = Totals::default();
        for (_, Slice { totals, users }) in self.0.range(from..until.max(from)) {
            sum.sign_ins += totals.sign_ins;
            sum.by_people += totals.by_people;
            sum.with_mfa += totals.with_mfa;
            sum.failed += totals.failed;
            sum.new_users += totals.new_users;
            sum.active_users += users.range(..Some(from)).map(|(_, count)| count).sum::<u64>();
        }
        sum
    }
}

impl Slice {
    pub(super) fn add_user(&mut self, active_before: Option<Timestamp>) {
        *self.users.entry(active_before).or_default() += 1;
    }
}
