//! Finds what a user can or can no longer get by an activation.
//!
//! The comparison runs a second time, on rows in which the user has activated every group that she may. So each kind of privilege
//! is covered without a rule of its own.

use std::collections::BTreeSet;

use super::comparison::{Comparison, Outcome, Outcomes};
use super::{Privilege, REVISION, Sides};
use crate::access_request::eligibility::Activatable;
use crate::rows::overlay::{Changes, Overlay};
use crate::{Principal, Read, Rejection, UserId, group};

impl Comparison<'_> {
    pub(super) fn compare_with_activations(&mut self, principal: &Principal) -> Result<Outcomes, Rejection> {
        let mut outcomes = self.compare(principal)?;
        let Principal::User(user) = *principal else { return Ok(outcomes) };

        let sides = self.sides();
        let earlier = activate_all(sides, sides.before, user)?;
        let later = activate_all(sides, sides.after, user)?;
        if earlier.is_empty() && later.is_empty() {
            return Ok(outcomes);
        }

        let before = &Overlay { base: sides.before, changes: &earlier, revision: REVISION };
        let after = &Overlay { base: sides.after, changes: &later, revision: REVISION };
        let activated = self.compare_on(Sides { before, after, ..sides }, principal)?;

        // A comparison that was cut lacks outcomes, from which others would wrongly follow.
        if self.is_complete() {
            outcomes.extend(select_eligibilities(&outcomes, &activated));
        }
        Ok(outcomes)
    }
}

/// The memberships that the user can give herself.
fn activate_all(sides: Sides<'_>, base: &dyn Read, user: UserId) -> Result<Changes, Rejection> {
    let mut changes = Changes::default();
    let mut rows = Overlay { base, changes: &mut changes, revision: REVISION };
    for id in Activatable::read(base, sides.account, user)?.ids() {
        group::put_member(&mut rows, sides.account, id, &Principal::User(user), sides.now)?;
    }
    Ok(changes)
}

fn select_eligibilities(standing: &Outcomes, activated: &Outcomes) -> Outcomes {
    let gained = &select(activated, &Outcome::Gained) - &select(standing, &Outcome::Gained);
    let lost = &select(activated, &Outcome::Lost) - &select(standing, &Outcome::Lost);

    // She loses it, but can get it back. For a permission on some resources, nothing shows that they are the same ones.
    let mut recoverable = &select(standing, &Outcome::Lost) - &select(activated, &Outcome::Lost);
    recoverable.retain(|privilege| !matches!(privilege, Privilege::ResourcePermission(_)));

    let gained = gained.into_iter().chain(recoverable).map(|one| (one.clone(), Outcome::GainedEligibility));
    gained.chain(lost.into_iter().map(|one| (one.clone(), Outcome::LostEligibility))).collect()
}

/// Nobody is provisioned for being eligible, and the application itself is compared too.
fn select<'o>(outcomes: &'o Outcomes, wanted: &Outcome) -> BTreeSet<&'o Privilege> {
    let matching = outcomes.iter().filter(|(_, outcome)| outcome == wanted).map(|(privilege, _)| privilege);
    matching.filter(|privilege| !matches!(privilege, Privilege::ProvisionedAccount { .. })).collect()
}
