//! The commands about offboardings. None begins one: the guard does that.

use serde::{Deserialize, Serialize};

use super::record::{self, Confirmation};
use super::upkeep::MAX_USERS;
use crate::authority::{Me, system_only};
use crate::openid::client::ClientId;
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Actor, Context, Rejection, Reply, UserId, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OffboardingCommand {
    /// The caller has ended the user's access to this application by hand.
    Confirm { user: UserId, client: ClientId },
    /// Stores, completes or erases the offboardings of these users, as their rows require.
    Reconcile { users: Vec<UserId> },
}

/// The guard would discard a confirmation from the transaction that disables the user.
const AFTER_GUARD: &str = "an offboarding begins only when the transaction has ended";

impl Rule for OffboardingCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Confirm { .. } => Spec::new(level::OFFBOARDING, Callers::SignedIn).standalone(AFTER_GUARD),
            Self::Reconcile { .. } => {
                Spec::new(level::OFFBOARDING, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Confirm { user, .. } => me.confirm_offboarding(*user),
            Self::Reconcile { .. } => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Confirm { .. } | Self::Reconcile { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Confirm { user, client } => {
                let Actor::SignedIn { principal, .. } = context.caller.actor() else {
                    return Err(Rejection::Unauthenticated);
                };
                let confirmation = Confirmation { client: client.clone(), by: principal, at: context.at };
                record::confirm(context, *user, confirmation)
            }
            Self::Reconcile { users } => {
                let users = users.iter().copied().take(MAX_USERS).collect();
                record::reconcile(context, &users).map(Reply::Changed)
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Confirm { user, client } => ("offboarding.confirm", format!("client/{client} user/{user}")),
            Self::Reconcile { .. } => ("", String::new()),
        }
    }
}
