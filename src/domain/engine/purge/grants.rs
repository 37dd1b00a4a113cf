//! Hides the members or bindings of a group, role or resource at once, and deletes them page by page.

use crate::binding::{self, BindingKey};
use crate::effective::grantor::{self, Edge};
use crate::rows::void::{self, Range};
use crate::{Context, Principal, Rejection, group, level, membership};

/// Hides the range if one command cannot delete it. The caller then deletes what it still finds there.
pub(crate) fn hide_if_large(context: &mut Context<'_>, range: &Range) -> Result<(), Rejection> {
    let page_size = super::page_size();
    let is_large = context.level >= level::PURGES
        && range.count_stored(context.rows, context.account, page_size + 1) > page_size;
    if is_large { hide(context, range) } else { Ok(()) }
}

/// Hides all rows that the range has now. Needs [`level::PURGES`].
pub(crate) fn hide(context: &mut Context<'_>, range: &Range) -> Result<(), Rejection> {
    void::hide(context.rows, context.account, range)?;
    super::note_work(context)
}

/// Returns whether the account had a hidden range.
pub(super) fn delete_page(context: &mut Context<'_>) -> Result<bool, Rejection> {
    let Some((range, rests)) = void::uncover_page(context.rows, context.account, super::page_size())? else {
        return Ok(false);
    };
    for rest in rests {
        delete_grant(context, &range, &rest)?;
    }
    Ok(true)
}

/// `rest` is the key of the row, without the prefix of the range.
fn delete_grant(context: &mut Context<'_>, range: &Range, rest: &[u8]) -> Result<(), Rejection> {
    match range {
        Range::GroupMembers(group) => {
            let member = Principal::from_key(rest).ok_or(Rejection::Damaged)?;
            group::remove(context, *group, &member)?;
            grantor::forget(context, &Edge::Member(*group, member))
        }
        Range::RoleMembers(role) => {
            let member = Principal::from_key(rest).ok_or(Rejection::Damaged)?;
            membership::remove(context, &member, role)?;
            grantor::forget(context, &Edge::Binding(&BindingKey::of_member(member, role.clone())))
        }
        Range::RoleBindings(_) | Range::TargetBindings(_) => delete_binding(context, rest),
        Range::Bindings(grantee) => delete_binding(context, &[grantee.key().as_slice(), rest].concat()),
    }
}

fn delete_binding(context: &mut Context<'_>, key: &[u8]) -> Result<(), Rejection> {
    let key = BindingKey::from_bytes(key).ok_or(Rejection::Damaged)?;
    binding::remove(context, &key);
    grantor::forget(context, &Edge::Binding(&key))
}
