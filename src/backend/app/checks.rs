//! Answers whether a principal has a permission and why, and who has it. Changes nothing.

mod conditions;
mod explain;
mod search;

use conclave_cluster::state::View;

use super::permit::{Check, Permit};
use super::read_budget::{count_as_rows, has_room};
use super::{App, Failure};
use crate::domain::binding::Target;
use crate::domain::decision::{self, Facts, Inputs, Question, Verdict};
use crate::domain::group::nested;
use crate::domain::{
    AccountId, GroupId, Permission, Principal, Rejection, RoleName, Timestamp, condition, effective,
    end_date, role,
};
pub use conditions::{ConditionNarrator, word_comparison};
pub use explain::Explained;

/// The principals that have a permission.
#[derive(Debug)]
pub struct Holders {
    /// Each principal with each role that gives it the permission. The root user, who has every permission without a role, is
    /// not in the list.
    pub holders: Vec<Holder>,
    /// Whether there are more than the list holds.
    pub is_cut: bool,
}

/// A principal with a role on `*`.
#[derive(Debug)]
pub struct Holder {
    pub principal: Principal,
    pub role: RoleName,
    /// From a group of the principal up to the group that has the role. Empty if the role is assigned directly.
    pub through: Vec<GroupId>,
}

impl App {
    /// The inputs of a question without properties, context or token.
    pub fn base_inputs(&self, current: &View) -> Inputs {
        Inputs { charge_rows: count_as_rows, ..Inputs::at(self.ahead(current).date(self.now(current))) }
    }

    /// Decides for `check`, AuthZEN and the console. The rows of `permit` may be those of a past revision, but `current` tells what
    /// has expired.
    pub fn decide(
        &self,
        permit: &Permit<Check>,
        current: &View,
        question: Question<'_>,
    ) -> Result<Verdict, Rejection> {
        self.check_end_date(current, permit.account(), question.principal)?;
        decision::judge(facts(permit, self.now(current)), question)
    }

    /// Rejects a check about a principal whose end date has passed, until the expiry is applied. `current` must not be the rows
    /// of a past revision, where it stays pending for ever.
    pub fn check_end_date(
        &self,
        current: &View,
        account: AccountId,
        about: &Principal,
    ) -> Result<(), Rejection> {
        end_date::check(current, account, about, self.now(current))
    }

    /// Runs a read that grows with the account as a scan. The times are as for [`App::decide`], but end dates are not checked.
    pub async fn scan_facts<T: Send + 'static>(
        &self,
        (permit, current): (&Permit<Check>, &View),
        read: impl FnOnce(Facts<'_>) -> Result<T, Rejection> + Send + 'static,
    ) -> Result<T, Failure> {
        let now = self.now(current);
        let permit = permit.clone();
        Ok(self.scans.run(permit.account(), move || read(facts(&permit, now))).await??)
    }

    /// The principals that have a permission by a role on `*`, at most `most`. Conditions read the resource, if there is one.
    pub async fn list_holders(
        &self,
        (permit, current): (&Permit<Check>, &View),
        asked: (Permission, Option<Target>),
        inputs: Inputs,
        most: usize,
    ) -> Result<Holders, Failure> {
        self.scan_facts((permit, current), move |facts| {
            who_can(facts, (&asked.0, asked.1.as_ref()), &inputs, most)
        })
        .await
    }
}

fn facts(permit: &Permit<Check>, now: Timestamp) -> Facts<'_> {
    Facts { rows: permit.rows(), account: permit.account(), now }
}

fn who_can(
    facts: Facts<'_>,
    (permission, resource): (&Permission, Option<&Target>),
    inputs: &Inputs,
    most: usize,
) -> Result<Holders, Rejection> {
    let Facts { rows, account, .. } = facts;
    let is_restricted = condition::is_restricted(rows, account, permission.as_str());
    let (mut holders, mut is_cut) = (Vec::new(), false);
    let mut listed_groups = 0;
    for name in role::which_hold(rows, account, permission.as_str())? {
        if !has_room() {
            return Ok(Holders { holders, is_cut: true });
        }

        let room = most.saturating_sub(holders.len());
        let members = effective::holders_of(rows, account, &name, room + 1)?;
        is_cut |= members.len() > room;
        let active = members.into_iter().take(room).filter(|(one, _)| one.standing(rows, account).is_ok());
        for (principal, group) in active {
            if listed_groups > MAX_LISTED_GROUPS || !has_room() {
                return Ok(Holders { holders, is_cut: true });
            }

            let question = Question { principal: &principal, permission, resource, inputs };
            if is_restricted && !decision::decide(facts, question)?.is_allowed() {
                continue;
            }

            let through = match group {
                Some(group) => nested::all_groups_of(rows, account, &principal)?.path(group),
                None => Vec::new(),
            };
            listed_groups += through.len();
            holders.push(Holder { principal, role: name.clone(), through });
        }
    }
    Ok(Holders { holders, is_cut })
}

/// In the chains of all holders together. As texts and as JSON, they take about 100 MB.
const MAX_LISTED_GROUPS: usize = 750_000;
