//! Keeps conditions in step with the roles and groups that they name.
//!
//! A test of a deleted role or group fails for good. Otherwise whoever may create a role of that name, or restore the group, would
//! pass it.

use super::command::store;
use super::index::Named;
use super::{Condition, ConditionCommand, Test, existing, list};
use crate::group::{self, Group};
use crate::{Action, Context, Read, Rejection, Reply, RoleName, audit, role};

pub(crate) fn forget_role(context: &mut Context<'_>, name: &RoleName) -> Result<(), Rejection> {
    forget(context, Named::Role(name), &Test::Role(name.clone()), ("role", name.as_str()))
}

pub(crate) fn forget_group(context: &mut Context<'_>, group: &Group) -> Result<(), Rejection> {
    forget(context, Named::Group(group.id), &Test::Group(group.id), ("group", group.name.as_str()))
}

/// Runs after all rows of the account are merged. The backup may lack roles and groups that the cluster's conditions name.
pub(crate) fn conclude_restore(context: &mut Context<'_>) -> Result<(), Rejection> {
    let account = context.account;
    for row in list(context.rows, account)? {
        replace_tests(context, &row.value, |rows, test| match test {
            Test::Role(name) if !role::exists(rows, account, name) => Test::deleted("role", name.as_str()),
            Test::Group(id) if group::find(rows, account, *id)?.is_none() => {
                Test::deleted("group", &id.to_string())
            }
            Test::Compare(..)
            | Test::InNetwork(..)
            | Test::Absent(_)
            | Test::Role(_)
            | Test::Group(_)
            | Test::Deleted(_) => Ok(test.clone()),
        })?;
    }
    Ok(())
}

fn forget(
    context: &mut Context<'_>,
    named: Named<'_>,
    old: &Test,
    (kind, name): (&str, &str),
) -> Result<(), Rejection> {
    for naming in named.list_conditions(context.rows, context.account)? {
        let before = existing(context.rows, context.account, &naming)?.value;
        replace_tests(context, &before, |_, test| {
            if test == old { Test::deleted(kind, name) } else { Ok(test.clone()) }
        })?;
    }
    Ok(())
}

/// A change gets an audit record.
fn replace_tests(
    context: &mut Context<'_>,
    before: &Condition,
    replace: impl Fn(&dyn Read, &Test) -> Result<Test, Rejection>,
) -> Result<(), Rejection> {
    let mut after = before.clone();
    for test in after.any.iter_mut().flatten() {
        *test = replace(context.rows, test)?;
    }
    if after == *before {
        return Ok(());
    }

    let action = Action::Condition(ConditionCommand::Set(after.clone()));
    let facts = audit::facts(context, &action)?;
    store(context, &before.name, Some(before), Some(&after))?;
    audit::append_change(context, &action, &Reply::Changed(true), &facts)
}
