//! Access policies: from where, with which authentication and for how long somebody may use an application, or administer the
//! account.
//!
//! Policies only restrict, all that apply must hold, and they have no order. None names the groups that it restricts, so joining a
//! group never takes access away, and leaving one never gives any. Revocation and delegation rely on that.

pub mod administration;
mod command;
mod evaluation;
pub mod forecast;
pub(crate) mod index;
pub(crate) mod lifting;
pub(crate) mod lockout;
pub mod network;
pub(crate) mod references;
pub mod report;
pub mod sessions;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::authority::permission;
use crate::configuration::{self, Object};
use crate::mail::administrators;
use crate::mail::outbox::Notice;
use crate::openid::assurance::Assurance;
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
pub use crate::text::{NetworkName, PolicyName};
use crate::{
    AccountId, Action, Context, GroupId, Lifetime, Noun, Read, Rejection, Reply, Stored, account, audit,
    group,
};
pub use command::AccessPolicyCommand;
pub(crate) use evaluation::find_mfa_policy;
pub use evaluation::{
    Authenticated, Case, Circumstances, Outcome, PolicyResult, Target, Unmet, Verdict, Violation,
};
pub use index::has_any;
pub use network::Network;
use references::DeletedClient;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessPolicy {
    pub name: PolicyName,
    pub applications: Applications,
    /// Whether it covers each use of an administrative permission or of `manages`.
    pub administration: bool,
    /// Their members are exempt, also those of the groups inside them.
    pub except_groups: BTreeSet<GroupId>,
    /// It applies only outside these networks; with `None`, everywhere.
    pub outside: Option<BTreeSet<NetworkName>>,
    pub require: Option<Requirement>,
    /// The longest time since authentication.
    pub max_age: Option<Lifetime>,
    pub state: PolicyState,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applications {
    All,
    /// An empty list matches none.
    Listed(BTreeSet<ClientId>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Requirement {
    TwoFactors,
    Passkey,
    Deny,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum PolicyState {
    #[default]
    ReportOnly,
    Enforced,
}

/// A policy as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PolicyRow {
    pub(crate) policy: AccessPolicy,
    /// The last [`MAX_LISTED`] clients that have left the policy by their deletion, oldest first.
    pub(crate) deleted_clients: Vec<DeletedClient>,
}

/// The most policies of an account.
pub const MAX_POLICIES: usize = 100;
/// The most names in each list of a policy.
pub const MAX_LISTED: usize = 50;
pub const SHORTEST_MAX_AGE: Lifetime = Lifetime::from_secs(300);
pub const LONGEST_MAX_AGE: Lifetime = Lifetime::from_secs(30 * 86_400);

impl AccessPolicy {
    /// The networks in `outside`.
    pub fn networks(&self) -> impl Iterator<Item = &NetworkName> {
        self.outside.iter().flatten()
    }

    pub fn names_network(&self, name: &NetworkName) -> bool {
        self.outside.as_ref().is_some_and(|names| names.contains(name))
    }

    pub fn covers(&self, target: Target<'_>) -> bool {
        match target {
            Target::Administration => self.administration,
            Target::Application(id) => self.applications == Applications::All || self.applications.lists(id),
        }
    }

    pub fn covers_nothing(&self) -> bool {
        self.applications == Applications::NONE && !self.administration
    }

    /// Checks what does not depend on the rows.
    pub fn check(&self) -> Result<(), Rejection> {
        if self.require.is_none() && self.max_age.is_none() {
            return Err(Rejection::invalid("require", "a policy must have `require`, `max_age_s` or both"));
        }
        if self.max_age.is_some_and(|age| !(SHORTEST_MAX_AGE..=LONGEST_MAX_AGE).contains(&age)) {
            return Err(Rejection::invalid("max_age_s", "must be 300 (5 minutes) to 2592000 (30 days)"));
        }
        if self.outside.as_ref().is_some_and(BTreeSet::is_empty) {
            return Err(Rejection::invalid(
                "outside",
                "name a network, or omit the field to apply the policy everywhere",
            ));
        }

        for (field, count) in [
            ("applications", self.applications.listed().count()),
            ("except_groups", self.except_groups.len()),
            ("outside", self.networks().count()),
        ] {
            if count > MAX_LISTED {
                return Err(Rejection::invalid(field, &format!("must have at most {MAX_LISTED} entries")));
            }
        }
        Ok(())
    }

    /// A client that `before` lists need not exist: see [`references`].
    fn check_names(
        &self,
        rows: &dyn Read,
        account: AccountId,
        before: Option<&Self>,
    ) -> Result<(), Rejection> {
        for id in self.applications.listed() {
            let is_kept = before.is_some_and(|policy| policy.applications.lists(id));
            if !is_kept && client::find(rows, account, id)?.is_none() {
                return Err(unknown_application(id.as_str()));
            }
        }
        for name in self.networks() {
            if !tables::NETWORK.has(rows, account, name.as_str().as_bytes()) {
                return Err(Rejection::invalid("outside", &format!("there is no network `{name}`")));
            }
        }
        self.except_groups.iter().try_for_each(|id| group::must_exist(rows, account, *id, "except_groups"))
    }
}

impl Applications {
    pub const NONE: Self = Self::Listed(BTreeSet::new());

    /// Empty for [`Self::All`].
    pub fn listed(&self) -> impl Iterator<Item = &ClientId> {
        let ids = if let Self::Listed(ids) = self { Some(ids) } else { None };
        ids.into_iter().flatten()
    }

    /// Whether the client is named, which it is not by [`Self::All`].
    pub fn lists(&self, id: &ClientId) -> bool {
        matches!(self, Self::Listed(ids) if ids.contains(id))
    }
}

impl Requirement {
    pub const ALL: [Self; 3] = [Self::TwoFactors, Self::Passkey, Self::Deny];

    pub const fn name(self) -> &'static str {
        match self {
            Self::TwoFactors => Assurance::TwoFactors.name(),
            Self::Passkey => Assurance::Passkey.name(),
            Self::Deny => "deny",
        }
    }

    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|one| one.name() == text);
        found.ok_or_else(|| Rejection::invalid("require", "must be `aal2`, `phr` or `deny`"))
    }
}

impl PolicyState {
    pub const ALL: [Self; 2] = [Self::ReportOnly, Self::Enforced];

    pub const fn name(self) -> &'static str {
        match self {
            Self::ReportOnly => "report_only",
            Self::Enforced => "enforced",
        }
    }

    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|one| one.name() == text);
        found.ok_or_else(|| Rejection::invalid("state", "must be `report_only` or `enforced`"))
    }
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    name: &PolicyName,
) -> Result<Option<Stored<AccessPolicy>>, Rejection> {
    Ok(tables::ACCESS_POLICY.get(rows, account, name.as_str().as_bytes())?.map(policy_in))
}

/// All policies, ordered by name. Decisions use a [`Case`], which does not decode them.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<AccessPolicy>>, Rejection> {
    let page = tables::ACCESS_POLICY.scan(rows, account, &[], None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| policy_in(row)).collect())
}

/// The error for an entry of `applications` that names no client.
pub fn unknown_application(id: &str) -> Rejection {
    let means_all = id == "*" || id.eq_ignore_ascii_case("all");
    let hint = if means_all { ": to cover all applications, write \"all\" instead of a list" } else { "" };
    Rejection::invalid("applications", &format!("there is no application `{id}`{hint}"))
}

fn policy_in(row: Stored<PolicyRow>) -> Stored<AccessPolicy> {
    Stored { revision: row.revision, value: row.value.policy }
}

fn set(context: &mut Context<'_>, policy: &AccessPolicy) -> Result<Reply, Rejection> {
    let account = context.account;
    let key = policy.name.as_str().as_bytes();
    let stored = tables::ACCESS_POLICY.get(context.rows, account, key)?;
    let before = stored.as_ref().map(|row| &row.value.policy);
    if before == Some(policy) {
        return Ok(Reply::Changed(false));
    }

    policy.check()?;
    policy.check_names(context.rows, account, before)?;
    if before.is_none()
        && tables::ACCESS_POLICY.count(context.rows, account, &[], MAX_POLICIES) >= MAX_POLICIES
    {
        return Err(limit_reached("access policies", MAX_POLICIES));
    }

    let reply = if before.is_none() { Reply::Done } else { Reply::Changed(true) };
    let mut deleted_clients = stored.map_or_default(|row| row.value.deleted_clients);
    deleted_clients.retain(|deleted| !policy.applications.lists(&deleted.id));
    tables::ACCESS_POLICY.put(
        context.rows,
        account,
        key,
        &PolicyRow { policy: policy.clone(), deleted_clients },
    )?;
    index::rebuild(context)?;
    Ok(reply)
}

fn delete(context: &mut Context<'_>, name: &PolicyName) -> Result<Reply, Rejection> {
    find(context.rows, context.account, name)?.ok_or(Rejection::NotFound(Noun::AccessPolicy))?;

    configuration::forget(context, &Object::AccessPolicy(name.clone()))?;
    tables::ACCESS_POLICY.delete(context.rows, context.account, name.as_str().as_bytes());
    report::forget(context, name)?;
    index::rebuild(context)?;
    Ok(Reply::Done)
}

fn suspend(context: &mut Context<'_>) -> Result<Reply, Rejection> {
    account::find(context.rows, context.account)?.ok_or(Rejection::NotFound(Noun::Account))?;

    let is_changed = update_each(context, |_, row| {
        if row.policy.administration {
            row.policy.state = PolicyState::ReportOnly;
        }
        Ok(())
    })?;

    if is_changed {
        administrators::notify(context, permission::EVERYTHING, &Notice::PoliciesSuspended)?;
    }
    Ok(Reply::Changed(is_changed))
}

/// Runs `update` on each policy, with an audit record for each that it changes. Returns whether there was one.
fn update_each(
    context: &mut Context<'_>,
    update: impl Fn(&dyn Read, &mut PolicyRow) -> Result<(), Rejection>,
) -> Result<bool, Rejection> {
    let mut is_changed = false;
    for (key, stored) in tables::ACCESS_POLICY.scan(context.rows, context.account, &[], None, usize::MAX)? {
        let rows: &dyn Read = context.rows;
        let mut row = stored.value.clone();
        update(rows, &mut row)?;
        if row == stored.value {
            continue;
        }

        let action = Action::AccessPolicy(AccessPolicyCommand::SetPolicy(row.policy.clone()));
        let before = audit::facts(context, &action)?;
        tables::ACCESS_POLICY.put(context.rows, context.account, &key, &row)?;
        audit::append_change(context, &action, &Reply::Changed(true), &before)?;
        is_changed = true;
    }

    if is_changed {
        index::rebuild(context)?;
    }
    Ok(is_changed)
}

fn limit_reached(what: &str, limit: usize) -> Rejection {
    Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 }
}
