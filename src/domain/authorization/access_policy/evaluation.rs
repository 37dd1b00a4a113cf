//! Decides what the policies of an account say about one case. Every way in, report-only mode and the test of a case use this code.

use core::net::IpAddr;
use std::cmp::Reverse;

use super::index::{self, Head, Mask, mask_of, positions};
use super::{PolicyName, PolicyState};
use crate::group::nested;
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::openid::session as client_session;
use crate::session::Session;
use crate::{AccountId, Lifetime, Principal, Read, Rejection, Timestamp, directory};

/// Who wants to use what, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Case<'a> {
    pub who: Principal,
    pub target: Target<'a>,
    pub circumstances: Circumstances,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target<'a> {
    Application(&'a ClientId),
    Administration,
}

/// Deliberately has no default, so that no caller can forget a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Circumstances {
    pub assurance: Assurance,
    /// An unknown address is outside every network.
    pub address: Option<IpAddr>,
    pub authenticated: Authenticated,
    pub now: Timestamp,
}

/// When the user last authenticated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Authenticated {
    At(Timestamp),
    /// No `max_age` applies, as for an LDAP bind.
    NotApplicable,
}

/// What all enforced policies say together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// As [`Case::find_violation`].
    pub violation: Option<Violation>,
    /// The highest that an applicable policy requires, whether it is reached or not.
    pub assurance: Assurance,
    /// The shortest of an applicable policy.
    pub max_age: Option<Lifetime>,
    /// From this time on, the authentication is too old.
    pub ends_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    pub policy: PolicyName,
    pub unmet: Unmet,
}

/// Why a policy does not hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unmet {
    Deny,
    Assurance(Assurance),
    MaxAge(Lifetime),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyResult {
    pub policy: PolicyName,
    pub state: PolicyState,
    pub outcome: Outcome,
}

/// What one policy says. The first variant that is true counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    OtherTarget,
    /// Exempt, so that leavers still get disabled.
    ScimClient,
    /// Only `deny` applies to it.
    ServiceAccount,
    InsideNetwork,
    ExemptGroup,
    Violated(Unmet),
    Satisfied,
}

impl Circumstances {
    /// Those of an LDAP bind, whose peer is the application and not the user.
    pub const fn of_bind(assurance: Assurance, now: Timestamp) -> Self {
        Self { assurance, address: None, authenticated: Authenticated::NotApplicable, now }
    }

    /// Those of a session of any kind that is used from `address`.
    pub fn of_session(
        rows: &dyn Read,
        account: AccountId,
        session: &Session,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let assurance = Assurance::of(&client_session::factors(rows, account, session.id)?);
        if assurance.lacks_factor(rows, account, session.principal, now)? {
            // Such a sign-in satisfies no `max_age`.
            return Ok(Self { assurance, address, authenticated: Authenticated::At(Timestamp(0)), now });
        }

        // An application's session opens later than its user has authenticated.
        let at = match client_session::find(rows, account, session.id)? {
            Some(own) => own.authenticated_at,
            None => client_session::authenticated_at(rows, account, session)?,
        };
        Ok(Self { assurance, address, authenticated: Authenticated::At(at), now })
    }
}

impl Unmet {
    /// The lowest rank decides: a denial, then the highest assurance, then the shortest age.
    pub const fn rank(self) -> (u8, Reverse<Assurance>, Lifetime) {
        match self {
            Self::Deny => (0, Reverse(Assurance::Password), Lifetime(0)),
            Self::Assurance(required) => (1, Reverse(required), Lifetime(0)),
            Self::MaxAge(age) => (2, Reverse(Assurance::Password), age),
        }
    }
}

impl Verdict {
    /// The verdict for two targets together, such as a client and an API in its audience.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            violation: self.violation.into_iter().chain(other.violation).min_by_key(|one| one.unmet.rank()),
            assurance: self.assurance.max(other.assurance),
            max_age: self.max_age.into_iter().chain(other.max_age).min(),
            ends_at: self.ends_at.into_iter().chain(other.ends_at).min(),
        }
    }
}

impl Case<'_> {
    /// The enforced policy that rejects the case; of several, the first by [`Unmet::rank`] and name. Networks and groups are
    /// read only for policies that would otherwise fail.
    pub fn find_violation(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<Violation>, Rejection> {
        let judge = Judge::new(rows, account, self)?;
        let violated = judge.keep_applicable(judge.keep_unmet(judge.head.enforced))?;
        judge.find_worst(violated)
    }

    /// Also says what the policies that hold require, which may cost a read of the groups. For sign-ins and new tokens.
    pub fn verdict(&self, rows: &dyn Read, account: AccountId) -> Result<Verdict, Rejection> {
        let judge = Judge::new(rows, account, self)?;
        let applicable = judge.keep_applicable(judge.head.enforced)?;

        let since = self.authenticated_at();
        let ages = positions(applicable & judge.head.with_max_age).map(|one| judge.head.max_age(one));
        let max_age = since.and(ages.min());
        Ok(Verdict {
            violation: judge.find_worst(judge.keep_unmet(applicable))?,
            assurance: judge.required_assurance(applicable),
            max_age,
            ends_at: since.zip(max_age).map(|(at, age)| at.plus(age)),
        })
    }

    /// The report-only policies that would reject the case, ordered by name.
    pub fn list_reported(&self, rows: &dyn Read, account: AccountId) -> Result<Vec<Violation>, Rejection> {
        let judge = Judge::new(rows, account, self)?;
        let violated = judge.keep_applicable(judge.keep_unmet(judge.head.all & !judge.head.enforced))?;
        positions(violated).map(|one| judge.violation_of(one)).collect()
    }

    /// The result of each policy of the account, ordered by name.
    pub fn explain(&self, rows: &dyn Read, account: AccountId) -> Result<Vec<PolicyResult>, Rejection> {
        let judge = Judge::new(rows, account, self)?;
        let covering = judge.keep_covering(judge.head.all)?;
        let binding = judge.keep_binding(covering);
        let outside = judge.keep_outside(binding)?;
        let applicable = judge.keep_unexempted(outside)?;

        let is_directory = directory::is_one(rows, account, &self.who);
        let stages = [
            (covering, Outcome::OtherTarget),
            (binding, if is_directory { Outcome::ScimClient } else { Outcome::ServiceAccount }),
            (outside, Outcome::InsideNetwork),
            (applicable, Outcome::ExemptGroup),
            (judge.keep_unmet(applicable), Outcome::Satisfied),
        ];

        let mut results = Vec::new();
        for position in positions(judge.head.all) {
            let own: Mask = 1 << position;
            let dropped = stages.iter().find(|(kept, _)| *kept & own == 0);
            results.push(PolicyResult {
                policy: judge.head.name(position)?,
                state: if judge.head.enforced & own == 0 {
                    PolicyState::ReportOnly
                } else {
                    PolicyState::Enforced
                },
                outcome: dropped.map_or_else(|| Outcome::Violated(judge.unmet_of(position)), |(_, why)| *why),
            });
        }
        Ok(results)
    }

    /// `None` if no `max_age` applies.
    fn authenticated_at(&self) -> Option<Timestamp> {
        let Authenticated::At(at) = self.circumstances.authenticated else { return None };
        self.is_of_user().then_some(at)
    }

    const fn is_of_user(&self) -> bool {
        matches!(self.who, Principal::User(_))
    }
}

/// The enforced policy that requires the most MFA of a user at this address, for any target, and what it requires.
pub(crate) fn find_mfa_policy(
    rows: &dyn Read,
    account: AccountId,
    who: Principal,
    address: Option<IpAddr>,
) -> Result<Option<(PolicyName, Assurance)>, Rejection> {
    let circumstances =
        Circumstances { address, ..Circumstances::of_bind(Assurance::Password, Timestamp(0)) };
    let case = Case { who, target: Target::Administration, circumstances };
    let judge = Judge::new(rows, account, &case)?;

    let head = &judge.head;
    let with_target = head.administration | head.all_applications | head.with_clients;
    let requiring = head.enforced & with_target & (head.two_factors | head.passkey);
    let applicable = judge.keep_unexempted(judge.keep_outside(requiring)?)?;

    let required = judge.required_assurance(applicable);
    Ok(judge.find_worst(applicable)?.map(|violation| (violation.policy, required)))
}

/// Narrows a set of policies in steps. A step reads rows only if they matter to a policy that is left.
struct Judge<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    case: &'r Case<'r>,
    head: Head<'r>,
}

impl<'r> Judge<'r> {
    fn new(rows: &'r dyn Read, account: AccountId, case: &'r Case<'r>) -> Result<Self, Rejection> {
        Ok(Self { rows, account, case, head: index::read_head(rows, account)? })
    }

    fn keep_applicable(&self, policies: Mask) -> Result<Mask, Rejection> {
        let binding = self.keep_binding(self.keep_covering(policies)?);
        self.keep_unexempted(self.keep_outside(binding)?)
    }

    fn keep_covering(&self, policies: Mask) -> Result<Mask, Rejection> {
        let covering = match self.case.target {
            Target::Administration => self.head.administration,
            Target::Application(_) if policies & self.head.with_clients == 0 => self.head.all_applications,
            Target::Application(id) => {
                self.head.all_applications | index::select_listing(self.rows, self.account, id)?
            }
        };
        Ok(policies & covering)
    }

    /// Those that apply to this kind of principal.
    fn keep_binding(&self, policies: Mask) -> Mask {
        if self.case.is_of_user() {
            return policies;
        }
        let denying = policies & self.head.deny;
        if denying == 0 || directory::is_one(self.rows, self.account, &self.case.who) { 0 } else { denying }
    }

    fn keep_outside(&self, policies: Mask) -> Result<Mask, Rejection> {
        match self.case.circumstances.address {
            Some(address) if policies & self.head.with_networks != 0 => {
                Ok(policies & !index::select_inside(self.rows, self.account, address)?)
            }
            Some(_) | None => Ok(policies),
        }
    }

    fn keep_unexempted(&self, policies: Mask) -> Result<Mask, Rejection> {
        if policies & self.head.with_groups == 0 {
            return Ok(policies);
        }

        let exempt = index::read_groups(self.rows, self.account)?;
        let groups = nested::all_groups_of(self.rows, self.account, &self.case.who)?;
        Ok(groups.ids().fold(policies, |left, group| left & !exempt.select_exempting(group)))
    }

    /// Those that fail if they apply.
    fn keep_unmet(&self, policies: Mask) -> Mask {
        let Circumstances { assurance, now, .. } = self.case.circumstances;
        let too_weak = match assurance {
            Assurance::Password => self.head.two_factors | self.head.passkey,
            Assurance::TwoFactors => self.head.passkey,
            Assurance::Passkey => 0,
        };
        let too_old = self.case.authenticated_at().map_or(0, |at| {
            let limiting = positions(policies & self.head.with_max_age);
            mask_of(limiting.filter(|one| at.plus(self.head.max_age(*one)) <= now))
        });
        policies & (self.head.deny | too_weak | too_old)
    }

    const fn required_assurance(&self, policies: Mask) -> Assurance {
        if policies & self.head.passkey != 0 {
            Assurance::Passkey
        } else if policies & self.head.two_factors != 0 {
            Assurance::TwoFactors
        } else {
            Assurance::Password
        }
    }

    /// Only for a policy that [`Self::keep_unmet`] keeps.
    fn unmet_of(&self, position: usize) -> Unmet {
        let own: Mask = 1 << position;
        let required = self.required_assurance(own);

        if own & self.head.deny != 0 {
            Unmet::Deny
        } else if required > self.case.circumstances.assurance {
            Unmet::Assurance(required)
        } else {
            Unmet::MaxAge(self.head.max_age(position))
        }
    }

    fn violation_of(&self, position: usize) -> Result<Violation, Rejection> {
        Ok(Violation { policy: self.head.name(position)?, unmet: self.unmet_of(position) })
    }

    fn find_worst(&self, violated: Mask) -> Result<Option<Violation>, Rejection> {
        let worst = positions(violated).min_by_key(|one| self.unmet_of(*one).rank());
        worst.map(|one| self.violation_of(one)).transpose()
    }
}
