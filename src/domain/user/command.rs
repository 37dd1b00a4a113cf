//! The commands about users that are not flat variants of [`crate::Action`].

use serde::{Deserialize, Serialize};

use super::attributes::{self, Attributes};
use crate::authority::Me;
use crate::rule::{Callers, Rule, Spec};
use crate::{Context, Principal, Rejection, Reply, UserId, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserCommand {
    /// Replaces all attributes of the user.
    SetAttributes { user: UserId, attributes: Attributes },
}

impl Rule for UserCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetAttributes { .. } => Spec::new(level::ATTRIBUTES, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::SetAttributes { user, .. } => attributes::may_set(me, *user),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        match self {
            Self::SetAttributes { user, attributes } => {
                Ok(attributes::of(context.rows, context.account, *user)? != *attributes)
            }
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetAttributes { user, attributes } => attributes::set(context, *user, attributes),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetAttributes { user, .. } => ("user.set-attributes", Principal::User(*user).to_string()),
        }
    }
}
