//! The commands about networks and access policies, and who may send them.

use serde::{Deserialize, Serialize};

use super::{AccessPolicy, Network, NetworkName, PolicyName, network};
use crate::authority::{Me, permission, system_only};
use crate::condition::index::Named;
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{Context, Rejection, Reply, Resource, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessPolicyCommand {
    /// Replies [`Reply::Done`] if it creates the network, and [`Reply::Changed`] if that exists.
    SetNetwork(Network),
    DeleteNetwork(NetworkName),
    /// Replies like [`Self::SetNetwork`].
    SetPolicy(AccessPolicy),
    DeletePolicy(PolicyName),
    /// Sets all policies with `administration` to report-only, for administrators who are locked out.
    Suspend,
}

impl Rule for AccessPolicyCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetNetwork(_) | Self::DeleteNetwork(_) | Self::SetPolicy(_) | Self::DeletePolicy(_) => {
                Spec::new(level::ACCESS_POLICIES, Callers::SignedIn)
            }
            Self::Suspend => Spec::new(level::ACCESS_POLICIES, Callers::System),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        may_change(me)?;

        let is_about_administration = match self {
            Self::SetNetwork(Network { name, .. }) | Self::DeleteNetwork(name) => {
                // Its ranges are a part of the conditions that name it.
                if Named::Network(name).exists(me.rows(), me.account()) {
                    me.need(permission::WRITE_ROLES)?;
                }
                network::list_policies(me.rows(), me.account(), name)?
                    .iter()
                    .any(|policy| policy.administration)
            }
            Self::SetPolicy(policy) => policy.administration || has_administration(me, &policy.name)?,
            Self::DeletePolicy(name) => has_administration(me, name)?,
            Self::Suspend => return Err(system_only()),
        };
        if is_about_administration { me.need(permission::EVERYTHING) } else { Ok(()) }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(true)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetNetwork(Network { name, .. }) | Self::DeleteNetwork(name) => {
                vec![Effect::Changes(Audited::Network(name))]
            }
            Self::SetPolicy(AccessPolicy { name, .. }) | Self::DeletePolicy(name) => {
                vec![Effect::Changes(Audited::AccessPolicy(name))]
            }
            Self::Suspend => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetNetwork(new) => network::set(context, new),
            Self::DeleteNetwork(name) => network::delete(context, name),
            Self::SetPolicy(policy) => super::set(context, policy),
            Self::DeletePolicy(name) => super::delete(context, name),
            Self::Suspend => super::suspend(context),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        let of_network = |name: &NetworkName| Resource::Network(name.clone()).to_string();
        let of_policy = |name: &PolicyName| Resource::AccessPolicy(name.clone()).to_string();
        let is_new = *reply == Reply::Done;

        match self {
            Self::SetNetwork(new) if is_new => ("network.create", of_network(&new.name)),
            Self::SetNetwork(new) => ("network.update", of_network(&new.name)),
            Self::DeleteNetwork(name) => ("network.delete", of_network(name)),
            Self::SetPolicy(policy) if is_new => ("access-policy.create", of_policy(&policy.name)),
            Self::SetPolicy(policy) => ("access-policy.update", of_policy(&policy.name)),
            Self::DeletePolicy(name) => ("access-policy.delete", of_policy(name)),
            Self::Suspend => ("access-policy.suspend", String::new()),
        }
    }
}

/// What every change of a network or a policy requires.
pub(super) fn may_change(me: &Me<'_>) -> Result<(), Rejection> {
    me.need(permission::WRITE_SETTINGS)?;
    me.manage_all()
}

fn has_administration(me: &Me<'_>, name: &PolicyName) -> Result<bool, Rejection> {
    Ok(super::find(me.rows(), me.account(), name)?.is_some_and(|row| row.value.administration))
}
