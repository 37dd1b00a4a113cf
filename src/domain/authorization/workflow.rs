//! Workflows: lists of steps, each of which needs a permission. This module finds who can do all steps, and at
//! which step a principal is stopped.
//!
//! Workflows are not stored: the request lists the steps. A workflow with a single step is a permission check.

use std::collections::BTreeSet;

use crate::decision::{self, Decision, Facts, Inputs, Question, Verdict};
use crate::{AccountId, Permission, Principal, Read, Rejection, effective, role, subject};

/// The steps of a workflow, in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Steps(Vec<Permission>);

/// How far a principal gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run<'s> {
    pub stopped_by: Option<&'s Permission>,
    /// Of that step. Without one, it has the failed report-only conditions of all steps.
    pub verdict: Verdict,
}

/// The principals who can do every step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runners {
    /// In no particular order.
    pub principals: Vec<Principal>,
    /// Whether the list may be incomplete.
    pub is_cut: bool,
}

/// The most principals listed.
pub const MAX_RUNNERS: usize = 1_000;
/// The most principals that are checked to fill the list.
const MAX_CANDIDATES: usize = 10_000;
/// The approximate length limit of [`Steps::shown`], in bytes.
const MAX_SHOWN: usize = 200;

impl Steps {
    /// The most steps of a workflow.
    pub const MAX: usize = 50;

    /// Takes one permission for each step.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] if the list is empty or longer than [`Steps::MAX`].
    pub fn new(permissions: Vec<Permission>) -> Result<Self, Rejection> {
        Self::may_be(permissions.len())?;
        Ok(Self(permissions))
    }

    /// Checks the number of steps. Callers can use it before they parse the steps.
    pub fn may_be(count: usize) -> Result<(), Rejection> {
        if (1..=Self::MAX).contains(&count) {
            Ok(())
        } else {
            Err(Rejection::invalid("steps", "a workflow has 1 to 50 steps"))
        }
    }

    /// The steps as a short text without spaces, for people. A text that is too long is cut.
    pub fn shown(&self) -> String {
        let mut text = String::new();
        for step in &self.0 {
            if text.len() + step.as_str().len() > MAX_SHOWN {
                text.push_str(if text.is_empty() { "..." } else { ",..." });
                break;
            }
            if !text.is_empty() {
                text.push(',');
            }
            text.push_str(step.as_str());
        }
        text
    }

    /// Finds the first step that the principal may not do. A disabled or deleted principal is stopped at the first.
    pub fn run(
        &self,
        facts: Facts<'_>,
        principal: &Principal,
        inputs: &Inputs,
    ) -> Result<Run<'_>, Rejection> {
        if let Principal::Subject(id) = principal
            && subject::is_barred(facts.rows, facts.account, *id, facts.now)?
        {
            return Ok(self.run_of_nobody());
        }

        let mut reported = BTreeSet::new();
        for step in &self.0 {
            let verdict =
                decision::judge(facts, Question { principal, permission: step, resource: None, inputs })?;
            if !verdict.decision.is_allowed() {
                return Ok(Run { stopped_by: Some(step), verdict });
            }
            reported.extend(verdict.failed);
        }
        Ok(Run {
            stopped_by: None,
            verdict: Verdict { decision: Decision::Granted, failed: Vec::from_iter(reported) },
        })
    }

    pub fn run_of_nobody(&self) -> Run<'_> {
        Run { stopped_by: self.0.first(), verdict: Decision::Inactive.into() }
    }

    /// The principals who can do every step, at most [`MAX_RUNNERS`]. The root user, who may do everything
    /// without a role, is not listed. The list is cut once `has_room` returns `false`.
    pub fn runners(
        &self,
        facts: Facts<'_>,
        inputs: &Inputs,
        has_room: fn() -> bool,
    ) -> Result<Runners, Rejection> {
        let candidates = self.candidates(facts.rows, facts.account)?;
        let mut runners = Runners { is_cut: candidates.len() > MAX_CANDIDATES, ..Runners::default() };
        for principal in candidates.iter().take(MAX_CANDIDATES) {
            if !has_room() {
                return Ok(Runners { is_cut: true, ..runners });
            }
            if self.run(facts, principal, inputs)?.stopped_by.is_some() {
                continue;
            }
            if runners.principals.len() == MAX_RUNNERS {
                runners.is_cut = true;
                break;
            }
            runners.principals.push(*principal);
        }
        Ok(runners)
    }

    /// The principals who can do the step that the fewest can do. No other principal can do all steps.
    fn candidates(&self, rows: &dyn Read, account: AccountId) -> Result<BTreeSet<Principal>, Rejection> {
        let mut fewest: Option<BTreeSet<Principal>> = None;
        for step in &self.0 {
            let most = fewest.as_ref().map_or(MAX_CANDIDATES + 1, BTreeSet::len);
            let found = holders(rows, account, step, most)?;
            if found.len() < most || fewest.is_none() {
                fewest = Some(found);
            }
        }
        Ok(fewest.unwrap_or_default())
    }
}

/// The principals that hold a permission through a role, at most `most`.
fn holders(
    rows: &dyn Read,
    account: AccountId,
    step: &Permission,
    most: usize,
) -> Result<BTreeSet<Principal>, Rejection> {
    let mut found = BTreeSet::new();
    for role in role::which_hold(rows, account, step.as_str())? {
        for (principal, _) in effective::holders_of(rows, account, &role, most)? {
            if found.len() == most {
                return Ok(found);
            }
            found.insert(principal);
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Timestamp;
    use crate::membership::Membership;
    use crate::rows::{joined, tables};
    use crate::subject::Subject;
    use crate::testing::MemoryRows;
    use crate::{RoleName, UserName};

    const NOW: Timestamp = Timestamp(1);

    fn account() -> AccountId {
        AccountId::parse("100000000001").unwrap()
    }

    fn steps(texts: &[&str]) -> Steps {
        Steps::new(texts.iter().map(|text| Permission::parse(text).unwrap()).collect()).unwrap()
    }

    /// Creates `count` subjects, named `u0` and so on, as members of a role. The role holds one permission with the
    /// same name.
    fn crowd(rows: &mut MemoryRows, role: &str, count: usize) {
        crowd_of(rows, role, "u", count);
    }

    fn crowd_of(rows: &mut MemoryRows, role: &str, called: &str, count: usize) {
        let role = RoleName::parse(role).unwrap();
        let key = joined(role.as_str().as_bytes(), role.as_str().as_bytes());
        tables::PERMISSION_ROLE.put(rows, account(), &key, &()).unwrap();
        for number in 0..count {
            let name = UserName::parse(&format!("{called}{number}")).unwrap();
            let id = subject::id_of(&name);
            let subject = Subject { id, name, created_at: NOW };
            tables::SUBJECT.put(rows, account(), id.uuid().as_bytes(), &subject).unwrap();
            let principal = Principal::Subject(id);
            let key = [principal.key().as_slice(), role.as_str().as_bytes()].concat();
            tables::MEMBERSHIP.put(rows, account(), &key, &Membership { since: NOW }).unwrap();
            let key = joined(role.as_str().as_bytes(), &principal.key());
            tables::ROLE_MEMBER.put(rows, account(), &key, &()).unwrap();
        }
        rows.revision += 1;
    }

    #[test]
    fn a_workflow_has_1_to_50_steps() {
        let step = Permission::parse("x").unwrap();
        assert!(Steps::new(Vec::new()).is_err());
        assert!(Steps::new(vec![step.clone(); Steps::MAX]).is_ok());
        assert!(Steps::new(vec![step; Steps::MAX + 1]).is_err());
    }

    #[test]
    fn steps_are_shown_in_short() {
        assert_eq!(steps(&["a", "b:c"]).shown(), "a,b:c");
        let long = "x".repeat(128);
        assert_eq!(steps(&[&long, "y", &long, "z"]).shown(), format!("{long},y,..."));
        for (second, is_shown) in [("y".repeat(72), true), ("y".repeat(73), false)] {
            assert_eq!(steps(&[&long, &second]).shown().ends_with(&second), is_shown);
        }
        assert!(steps(&[long.as_str(); Steps::MAX]).shown().len() < 256);
    }

    #[test]
    fn lists_are_bounded_and_say_so() {
        let mut rows = MemoryRows::default();
        crowd(&mut rows, "all", MAX_RUNNERS);
        let found = steps(&["all"])
            .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
            .unwrap();
        assert_eq!((found.principals.len(), found.is_cut), (MAX_RUNNERS, false));
        crowd(&mut rows, "all", MAX_RUNNERS + 1);
        let found = steps(&["all"])
            .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
            .unwrap();
        assert_eq!((found.principals.len(), found.is_cut), (MAX_RUNNERS, true));
    }

    #[test]
    fn only_those_who_can_do_the_rarest_step_are_looked_at() {
        let mut rows = MemoryRows::default();
        crowd(&mut rows, "all", MAX_CANDIDATES + 2);
        crowd(&mut rows, "few", 3);
        for order in [["all", "few"], ["few", "all"]] {
            let found = steps(&order)
                .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
                .unwrap();
            assert_eq!((found.principals.len(), found.is_cut), (3, false), "{order:?}");
        }
        // If too many principals can do every step, only some are checked, and the result is marked as incomplete.
        crowd(&mut rows, "most", MAX_CANDIDATES + 1);
        let found = steps(&["all", "most"])
            .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
            .unwrap();
        assert!(found.is_cut);
        // The same applies if none of the checked principals can do all steps.
        for (count, is_cut) in [(MAX_CANDIDATES, false), (MAX_CANDIDATES + 1, true)] {
            let role = format!("others-{count}");
            crowd_of(&mut rows, &role, "v", count);
            let found = steps(&["all", &role])
                .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
                .unwrap();
            assert_eq!((found.principals.len(), found.is_cut), (0, is_cut));
        }
        // No principal can do a step if no role holds its permission.
        let found = steps(&["all", "nothing"])
            .runners(Facts { rows: &rows, account: account(), now: NOW }, &Inputs::at(NOW), || true)
            .unwrap();
        assert_eq!(found, Runners::default());
    }
}
