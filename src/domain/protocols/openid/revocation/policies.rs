//! Decides whether a change of access policies or networks may end sessions of applications, or revive some.

use super::impact::Impact;
use crate::Rejection;
use crate::access_policy::{
    AccessPolicy, Applications, Network, PolicyRow, PolicyState, Requirement, Target, index, network,
};
use crate::guard::{Change, Diff};
use crate::openid::client::ClientId;
use crate::openid::options;
use crate::rows::tables;

impl Impact {
    pub(super) fn add_policies(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        let in_force = |row: Option<PolicyRow>| row.map(|row| row.policy).filter(guards_applications);
        for Change { before, after, .. } in diff.of(&tables::ACCESS_POLICY)? {
            let before = in_force(before);
            let after = in_force(after);
            self.losses.is_wide |= may_deny_more(diff, after.as_ref(), before.as_ref());
            self.gains.is_wide |= may_deny_more(diff, before.as_ref(), after.as_ref());
        }

        for change in diff.of(&tables::NETWORK)? {
            let (Some(before), Some(after)) = (change.before, change.after) else { continue };
            if network::list_policies(diff.after, diff.account, &after.name)?.iter().any(guards_applications)
            {
                self.losses.is_wide |= has_other_range(&before, &after);
                self.gains.is_wide |= has_other_range(&after, &before);
            }
        }

        // A deleted client leaves its policies, which have also guarded it as a fixed audience of other clients.
        for change in diff.of(&tables::OPENID_CLIENT)?.into_iter().filter(Change::is_removed) {
            let was_listed =
                index::lists_client(&diff.before(), diff.account, &options::parse_client_key(&change.key)?)?;
            self.gains.is_wide |=
                was_listed && tables::CLIENT_KEYCLOAK.count(diff.after, diff.account, &[], 1) > 0;
        }
        Ok(())
    }
}

fn guards_applications(policy: &AccessPolicy) -> bool {
    policy.state == PolicyState::Enforced
        && (policy.applications == Applications::All || policy.applications.listed().next().is_some())
}

/// Whether `policy` may deny a session that `other` allows.
fn may_deny_more(diff: &Diff<'_>, policy: Option<&AccessPolicy>, other: Option<&AccessPolicy>) -> bool {
    let Some(policy) = policy else { return false };
    // The sessions of a deleted client never return.
    let is_kept = |id: &ClientId| {
        let key = id.as_str().as_bytes();
        id.is_self_made()
            || tables::OPENID_CLIENT.has(diff.after, diff.account, key)
            || !tables::OPENID_CLIENT.has(&diff.before(), diff.account, key)
    };
    let covers_more = match &policy.applications {
        Applications::All => other.is_none_or(|other| other.applications != Applications::All),
        Applications::Listed(ids) => ids
            .iter()
            .any(|id| is_kept(id) && other.is_none_or(|other| !other.covers(Target::Application(id)))),
    };
    let Some(other) = other else { return covers_more };

    covers_more
        || !other.except_groups.is_subset(&policy.except_groups)
        || other.networks().any(|name| !policy.names_network(name))
        || strength_of(policy) > strength_of(other)
        || policy.max_age.is_some_and(|age| other.max_age.is_none_or(|longer| age < longer))
}

const fn strength_of(policy: &AccessPolicy) -> u8 {
    match policy.require {
        None => 0,
        Some(Requirement::TwoFactors) => 1,
        Some(Requirement::Passkey) => 2,
        Some(Requirement::Deny) => 3,
    }
}

/// Whether `network` has a range that lies in no range of `other`.
fn has_other_range(network: &Network, other: &Network) -> bool {
    network.ranges.difference(&other.ranges).any(|range| {
        !other.ranges.iter().any(|wider| wider.prefix() <= range.prefix() && wider.contains(range.first()))
    })
}
