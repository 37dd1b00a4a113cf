//! Configuration as code: one command that runs all actions of a plan, or none.
//!
//! Each action is authorized and audited as if it were sent by hand. The API layer derives the actions from a file, on a
//! [`Draft`] of the rows.
//!
//! The whole command is rejected if the rows that the plan depends on have changed, or if its caller would lose an
//! administrative right.
//!
//! # Why a fingerprint, and not an expectation for each object
//! A plan also depends on rows without a revision of their own in the API, such as the roles of a group, and on rows that do not
//! exist, such as a second webhook with the same URL.

mod draft;
mod fingerprint;
mod guesses;
mod lockout;
mod object;

use std::rc::Rc;

use serde::{Deserialize, Serialize};

use crate::apply::perform_next;
use crate::authority::Me;
use crate::mail::outbox::MailCommand;
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Action, Context, Label, Principal, Rejection, Reply, level, nesting};
pub use draft::{Draft, rehearse};
pub use fingerprint::fingerprint;
pub(crate) use guesses::forget_guesses;
pub use guesses::{GuessId, MAX_GUESSES, WrongGuess};
use lockout::Rights;
pub use object::{Object, Ownership, list_owned, owner_of, ownership_of};
pub(crate) use object::{forget, note_rename};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConfigurationCommand {
    Apply(Plan),
    /// Precedes a plan that lists secrets which its caller may not write. `wrong` has the values that are not the stored ones.
    CountGuesses {
        principal: Principal,
        wrong: Vec<GuessId>,
    },
}

/// What it takes to make an account match a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The name of the configuration.
    pub name: Label,
    /// The objects that the configuration owns afterwards.
    pub listed: Vec<Object>,
    /// The objects that it no longer owns.
    pub pruned: Vec<Object>,
    /// The [`fingerprint`] of the rows from which the actions were derived.
    pub fingerprint: [u8; 32],
    #[serde(deserialize_with = "nesting::actions")]
    pub actions: Vec<Action>,
}

/// The most actions of a plan.
pub const MAX_ACTIONS: usize = 1_000;
/// The most objects that a configuration lists.
pub const MAX_OBJECTS: usize = 5_000;

impl Rule for ConfigurationCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Apply(plan) => {
                let level = plan.actions.iter().map(Action::level).fold(level::CONFIGURATION, u32::max);
                Spec::new(level, Callers::SignedIn)
                    .standalone("a configuration is applied by a command of its own")
            }
            Self::CountGuesses { .. } => {
                Spec::new(level::GUARDS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    /// Each action is authorized when it runs: an earlier one may create its target.
    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Ok(())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Apply(_) | Self::CountGuesses { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Apply(plan) => plan.apply(context),
            Self::CountGuesses { principal, wrong } => guesses::count(context, principal, wrong),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Apply(plan) => ("config.apply", plan.name.to_string()),
            Self::CountGuesses { .. } => ("", String::new()),
        }
    }
}

impl Plan {
    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        self.check(context)?;
        let rights = Rights::of_caller(context)?;
        let performed =
            self.actions.iter().try_fold(Rc::default(), |known, action| perform_next(context, action, known));
        // An earlier action may have removed the permission that a later one requires.
        if let (Some(rights), Ok(_) | Err(Rejection::Forbidden(_))) = (rights, &performed) {
            rights.must_remain(context)?;
        }
        performed?;
        Ok(Reply::Changed(object::record_owners(context, self)? || !self.actions.is_empty()))
    }

    fn check(&self, context: &Context<'_>) -> Result<(), Rejection> {
        let objects = self.listed.len().max(self.pruned.len());
        for (what, count, limit) in
            [("actions", self.actions.len(), MAX_ACTIONS), ("objects", objects, MAX_OBJECTS)]
        {
            if count > limit {
                return Err(Rejection::LimitReached {
                    what: format!("{what} in a plan"),
                    limit: limit as u64,
                });
            }
        }
        for action in &self.actions {
            // Templates are standalone only because all email commands are.
            let is_template =
                matches!(action, Action::Mail(MailCommand::SetText { .. } | MailCommand::ResetText { .. }));
            if let Some(why) = action.spec().standalone.filter(|_| !is_template) {
                return Err(Rejection::Misplaced(why.to_owned()));
            }
        }
        if fingerprint(context.rows, context.account, &self.listed, &self.pruned)? != self.fingerprint {
            return Err(Rejection::PlanChanged);
        }
        Ok(())
    }
}
