//! The commands of conditions.

use serde::{Deserialize, Serialize};

use super::{Condition, ConditionName, MAX_CONDITIONS, existing, find, index};
use crate::authority::{Me, permission};
use crate::configuration::{self, Object};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{Context, Rejection, Reply, Resource, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConditionCommand {
    /// Replies [`Reply::Done`] if it creates the condition, and [`Reply::Changed`] if that exists.
    Set(Condition),
    Delete(ConditionName),
}

impl ConditionCommand {
    const fn name(&self) -> &ConditionName {
        match self {
            Self::Set(Condition { name, .. }) | Self::Delete(name) => name,
        }
    }
}

impl Rule for ConditionCommand {
    fn spec(&self) -> Spec {
        Spec::new(level::CONDITIONS, Callers::SignedIn)
    }

    /// Deleting or loosening a condition grants access to the holders of any role.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(permission::WRITE_ROLES)?;
        me.manage_all()
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(true)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        vec![Effect::Changes(Audited::Condition(self.name()))]
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Set(condition) => set(context, condition),
            Self::Delete(name) => delete(context, name),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        let event = match self {
            Self::Set(_) if *reply == Reply::Done => "condition.create",
            Self::Set(_) => "condition.update",
            Self::Delete(_) => "condition.delete",
        };
        (event, Resource::Condition(self.name().clone()).to_string())
    }
}

fn set(context: &mut Context<'_>, condition: &Condition) -> Result<Reply, Rejection> {
    let before = find(context.rows, context.account, &condition.name)?.map(|row| row.value);
    if before.as_ref() == Some(condition) {
        return Ok(Reply::Changed(false));
    }

    condition.check(context.rows, context.account)?;
    if before.is_none()
        && tables::CONDITION.count(context.rows, context.account, &[], MAX_CONDITIONS) == MAX_CONDITIONS
    {
        return Err(Rejection::LimitReached { what: "conditions".to_owned(), limit: MAX_CONDITIONS as u64 });
    }

    store(context, &condition.name, before.as_ref(), Some(condition))?;
    index::check_coverage(context.rows, context.account, condition)?;
    Ok(if before.is_none() { Reply::Done } else { Reply::Changed(true) })
}

fn delete(context: &mut Context<'_>, name: &ConditionName) -> Result<Reply, Rejection> {
    let before = existing(context.rows, context.account, name)?.value;

    configuration::forget(context, &Object::Condition(name.clone()))?;
    store(context, name, Some(&before), None)?;
    Ok(Reply::Done)
}

/// The report starts anew, because it was about other tests or another state.
pub(super) fn store(
    context: &mut Context<'_>,
    name: &ConditionName,
    before: Option<&Condition>,
    after: Option<&Condition>,
) -> Result<(), Rejection> {
    let key = name.as_str().as_bytes();
    tables::CONDITION.set(context.rows, context.account, key, after)?;
    tables::CONDITION_REPORT.set(context.rows, context.account, key, None)?;
    index::update(context, name, before, after)
}
