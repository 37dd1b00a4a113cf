//! Rejects a change of policies after which the very same request would have no administrative rights.
//!
//! It judges a whole command, and not each of its actions: a plan may change a network and the policy that names it.

use super::{Case, Circumstances, Target, Unmet, Violation};
use crate::authority::Caller;
use crate::group::GroupCommand;
use crate::openid::assurance::Assurance;
use crate::{Action, Context, Rejection, level, session};

/// The request of a caller whom the policies allowed to administer before the command.
pub(crate) struct LockoutCheck(Case<'static>);

impl LockoutCheck {
    /// `None` if the action cannot lock its caller out.
    pub(crate) fn begin(context: &Context<'_>, action: &Action) -> Result<Option<Self>, Rejection> {
        let Caller::SignedIn { principal, session: id, .. } = context.caller else { return Ok(None) };
        if context.level < level::ACCESS_POLICIES || !action.each().iter().any(may_change_policies) {
            return Ok(None);
        }
        // A SCIM client has no session, and is exempt.
        let Some(own) = session::find(context.rows, context.account, *id)? else { return Ok(None) };

        let circumstances = Circumstances::of_session(
            context.rows,
            context.account,
            &own.value,
            context.address,
            context.at,
        )?;
        let case = Case { who: *principal, target: Target::Administration, circumstances };
        Ok(case.find_violation(context.rows, context.account)?.is_none().then_some(Self(case)))
    }

    pub(crate) fn finish(&self, context: &Context<'_>) -> Result<(), Rejection> {
        let Some(Violation { policy, unmet }) = self.0.find_violation(context.rows, context.account)? else {
            return Ok(());
        };

        let address = self
            .0
            .circumstances
            .address
            .map_or_else(|| "an unknown IP address".to_owned(), |own| own.to_string());
        let (rule, remedy) = match unmet {
            Unmet::Deny => ("denies access", "Connect from one of its networks"),
            Unmet::Assurance(Assurance::Passkey) => ("requires a passkey", "Sign in with a passkey"),
            Unmet::Assurance(_) => ("requires MFA", "Sign in with MFA"),
            Unmet::MaxAge(_) => ("requires a more recent sign-in", "Sign in again"),
        };
        Err(Rejection::WouldLockOut(format!(
            "your administrative rights. Your request comes from {address}, where the access policy `{policy}` \
             {rule}. {remedy}, or exempt one of your groups"
        )))
    }
}

fn may_change_policies(action: &Action) -> bool {
    matches!(action, Action::AccessPolicy(_) | Action::Group(GroupCommand::Delete { .. }))
}
