//! Who gains and who loses what if a change is made.
//!
//! The real rules run on an overlay of the rows. The rows that they wrote name the principals that the change can reach, and the
//! functions that decide at a sign-in or a permission check are asked about each of these, before and after.
//!
//! Disabled users count, because they have the access again when they are enabled. The assurance that a rule requires does not:
//! it depends on the session. What users can activate counts too: see [`activation`].

mod activation;
mod comparison;
mod holdings;
mod provisioned;
mod reach;
mod written;

use core::net::IpAddr;
use std::collections::BTreeMap;

use super::Grantor;
use crate::access_policy::PolicyName;
use crate::apply::dispatch;
use crate::authority::Caller;
use crate::binding::Target;
use crate::credential::promotion;
use crate::openid::client::ClientId;
use crate::rows::overlay::{Changes, Overlay};
use crate::{
    AccountId, Action, Context, GroupId, Label, Origin, Permission, Principal, Read, Rejection, RoleName,
    Timestamp, guard, level,
};
use comparison::{Comparison, Outcome};
use written::Written;

/// The difference that a change makes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview {
    pub differences: BTreeMap<Privilege, Difference>,
    /// If not, each number is a lower bound, and privileges may be missing.
    pub is_complete: bool,
}

/// Something that a principal can gain or lose. The order is the one in which people want to read them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Privilege {
    Administration,
    /// Those that a lesser administrator has set. New administrative rights revoke them.
    Credentials,
    /// From this access policy, also if it only reports.
    Exemption(PolicyName),
    Application {
        name: Label,
        id: ClientId,
    },
    /// An active account in a provisioned application. Whoever loses it is deactivated there.
    ProvisionedAccount {
        name: Label,
        id: ClientId,
    },
    Role {
        on: Target,
        name: RoleName,
    },
    /// As a role lists it. Whoever gains or loses a wildcard is counted there, and not for what it covers.
    Permission(Permission),
    /// A permission on at least one type or resource, of a principal who does not gain or lose it everywhere.
    ResourcePermission(Permission),
}

/// What happens to one privilege.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    pub gained: Tally,
    pub lost: Tally,
    /// Users who do not have it afterwards, and only then can get it by an activation.
    pub gained_eligibility: Tally,
    /// Users who could get it by an activation, and afterwards neither can nor have it.
    pub lost_eligibility: Tally,
    /// Those who lose one way to the privilege, by a way that remains.
    pub kept: BTreeMap<Way, Tally>,
}

/// A number of principals.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub users: usize,
    pub services: usize,
    /// At most [`MAX_NAMED`] of them, users first.
    pub first: Vec<Principal>,
}

/// How a principal has a privilege.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    /// The application is open to all users.
    Everyone,
    Direct,
    /// The group of which the principal is a direct member. The privilege may be that of a group around it.
    Group(GroupId),
    Role(RoleName),
}

/// The rows of an account before and after a change.
#[derive(Clone, Copy)]
struct Sides<'r> {
    before: &'r dyn Read,
    after: &'r dyn Read,
    account: AccountId,
    now: Timestamp,
}

/// The most principals that a tally names.
pub const MAX_NAMED: usize = 5;
/// The most principals that are compared.
pub const MAX_PRINCIPALS: usize = 100_000;
/// The most roles on types and resources in a preview. One role can be bound to any number of resources.
pub const MAX_RESOURCE_ROLES: usize = 100;

/// Newer than every stored row.
const REVISION: u64 = u64::MAX;

/// Previews actions, even those that the caller may not run: a reader can ask too. It stops once `has_time` returns `false`.
///
/// # Errors
/// The rule that rejects an action.
pub fn of_actions(
    base: &dyn Read,
    (account, caller, address): (AccountId, &Caller, Option<IpAddr>),
    now: Timestamp,
    actions: &[Action],
    has_time: &dyn Fn() -> bool,
) -> Result<Preview, Rejection> {
    let mut changes = Changes::default();
    let mut rows = Overlay { base, changes: &mut changes, revision: REVISION };
    let level = level::of(base)?;
    let origin = &Origin::default();
    let mut context =
        Context { rows: &mut rows, level, account, at: now, revision: REVISION, caller, origin, address };

    // The guards can reject the change, or remove further memberships.
    let by = Grantor::of_caller(&context);
    let mut is_cut = false;
    let applied = guard::run(&mut context, &by, |context| {
        for (number, action) in actions.iter().flat_map(Action::each).enumerate() {
            is_cut = number > 0 && !has_time();
            if is_cut {
                break;
            }
            dispatch(context, action)?;
        }
        Ok(())
    });

    // The remaining actions may undo what the first ones did, so neither their effects nor the guards' verdict count.
    if is_cut {
        return Ok(Preview::UNKNOWN);
    }
    applied?;

    of_changes(base, &changes, account, now, has_time)
}

/// Previews rows that the rules have written already.
pub(crate) fn of_changes(
    before: &dyn Read,
    changes: &Changes,
    account: AccountId,
    now: Timestamp,
    has_time: &dyn Fn() -> bool,
) -> Result<Preview, Rejection> {
    let after = &Overlay { base: before, changes, revision: REVISION };
    let sides = Sides { before, after, account, now };
    let written = Written::read(sides, changes)?;
    let reached = reach::find_principals(sides, &written, has_time)?;

    let mut preview = Preview { differences: BTreeMap::new(), is_complete: reached.is_complete };
    let mut comparison = Comparison::new(sides, &written, has_time);
    let mut resource_roles = 0;
    for principal in reached.principals {
        if comparison.must_stop() {
            break;
        }

        if promotion::loses_credentials((sides.before, sides.after), account, principal, now)? {
            preview.differences.entry(Privilege::Credentials).or_default().lost.add(principal);
        }

        for (privilege, outcome) in comparison.compare_with_activations(&principal)? {
            let is_further = privilege.is_resource_role() && !preview.differences.contains_key(&privilege);
            if is_further && resource_roles == MAX_RESOURCE_ROLES {
                preview.is_complete = false;
                continue;
            }
            resource_roles += usize::from(is_further);
            preview.differences.entry(privilege).or_default().tally_of(outcome).add(principal);
        }
    }

    preview.is_complete &= comparison.is_complete();
    Ok(preview)
}

impl Preview {
    /// A preview that was stopped before it could say anything.
    pub const UNKNOWN: Self = Self { differences: BTreeMap::new(), is_complete: false };

    /// Whether somebody gains or loses something. A preview that was cut cannot rule that out.
    pub fn changes_access(&self) -> bool {
        !self.is_complete || self.differences.values().any(Difference::changes_access)
    }
}

impl Privilege {
    fn is_resource_role(&self) -> bool {
        matches!(self, Self::Role { on, .. } if !on.is_all())
    }
}

impl Difference {
    /// Whether somebody gains or loses the privilege, or the right to activate it.
    pub fn changes_access(&self) -> bool {
        self.count_gains() + self.count_losses() > 0
    }

    /// Those who gain the privilege, or the right to activate it.
    pub const fn count_gains(&self) -> usize {
        self.gained.count() + self.gained_eligibility.count()
    }

    /// Those who lose the one or the other.
    pub const fn count_losses(&self) -> usize {
        self.lost.count() + self.lost_eligibility.count()
    }

    fn tally_of(&mut self, outcome: Outcome) -> &mut Tally {
        match outcome {
            Outcome::Gained => &mut self.gained,
            Outcome::Lost => &mut self.lost,
            Outcome::GainedEligibility => &mut self.gained_eligibility,
            Outcome::LostEligibility => &mut self.lost_eligibility,
            Outcome::Kept(way) => self.kept.entry(way).or_default(),
        }
    }
}

impl Tally {
    /// Users and service accounts together.
    pub const fn count(&self) -> usize {
        self.users + self.services
    }

    /// Counts one more principal.
    pub fn add(&mut self, principal: Principal) {
        match principal {
            Principal::User(_) | Principal::Subject(_) => self.users += 1,
            Principal::Service(_) => self.services += 1,
        }
        if self.first.len() < MAX_NAMED {
            self.first.push(principal);
        }
    }
}
