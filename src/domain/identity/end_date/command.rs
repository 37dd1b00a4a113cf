//! The commands that set end dates, and who may send them.
//!
//! An earlier date is a disabling or a removal, and requires what those do. A later date, or none, grants access.

use std::cmp::Ordering;
use std::slice;

use serde::{Deserialize, Serialize};

use super::{Expiring, expiry, guard, of_member, of_user, or_never, store};
use crate::authority::{Me, system_only};
use crate::group::{self, GroupCommand};
use crate::organization;
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{Context, GroupId, Principal, Rejection, Reply, Resource, Timestamp, UserId, level, user};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EndDateCommand {
    /// Sets or removes the date of a user. It never enables the user.
    SetUser { user: UserId, expires_at: Option<Timestamp> },
    /// Adds the member if necessary, and sets or removes its date.
    AddMember { group: GroupId, member: Principal, expires_at: Option<Timestamp> },
    /// Applies the dates of these principals that have passed.
    Expire { principals: Vec<Principal> },
}

impl Rule for EndDateCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetUser { .. } | Self::AddMember { .. } => Spec::new(level::END_DATES, Callers::SignedIn),
            // It writes a record for each date.
            Self::Expire { .. } => Spec::new(level::END_DATES, Callers::System)
                .standalone("an expiry is a command of its own")
                .unaudited(),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::SetUser { user, expires_at } => may_set_user(me, *user, *expires_at),
            Self::AddMember { group, member, expires_at } => may_add_member(me, *group, member, *expires_at),
            Self::Expire { .. } => Err(system_only()),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        let (rows, account) = (&*context.rows, context.account);
        Ok(match self {
            Self::SetUser { user, expires_at } => {
                or_never(of_user(rows, account, *user)?) < or_never(*expires_at)
            }
            Self::AddMember { group, member, expires_at } => {
                or_never(of_member(rows, account, *group, member)?) < or_never(*expires_at)
                    || GroupCommand::AddMember { group: *group, member: *member }.needs_step_up(context)?
            }
            Self::Expire { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetUser { user, .. } => vec![Effect::Changes(Audited::UserEndDate(*user))],
            Self::AddMember { group, member, .. } => {
                vec![Effect::Changes(Audited::MemberEndDate(*group, member))]
            }
            Self::Expire { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetUser { user, expires_at } => set_user(context, *user, *expires_at),
            Self::AddMember { group, member, expires_at } => {
                add_member(context, *group, *member, *expires_at)
            }
            Self::Expire { principals } => expiry::expire(context, principals),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        match self {
            Self::SetUser { user, .. } => ("user.set-end-date", Principal::User(*user).to_string()),
            Self::AddMember { group, member, .. } => {
                let name = if *reply == Reply::Done { "group.add-member" } else { "group.set-end-date" };
                (name, format!("{} {member}", Resource::Group(*group)))
            }
            Self::Expire { .. } => ("", String::new()),
        }
    }
}

fn may_set_user(me: &Me<'_>, user: UserId, date: Option<Timestamp>) -> Result<(), Rejection> {
    let current = of_user(me.rows(), me.account(), user)?;
    match or_never(date).cmp(&or_never(current)) {
        // Some clients send all fields to change one.
        Ordering::Equal if me.is(user) => me.act_in_person(),
        Ordering::Equal | Ordering::Less => me.disable_user(user),
        Ordering::Greater if me.is(user) => Err(guard::own_extension()),
        Ordering::Greater => me.take_over_user(user),
    }
}

fn may_add_member(
    me: &Me<'_>,
    group: GroupId,
    member: &Principal,
    date: Option<Timestamp>,
) -> Result<(), Rejection> {
    if organization::exists(me.rows(), me.account(), group) {
        return me.need(crate::authority::permission::WRITE_ORGANIZATIONS);
    }
    if !group::is_member(me.rows(), me.account(), group, member) {
        return me.add_to_group(group);
    }

    let current = of_member(me.rows(), me.account(), group, member)?;
    match or_never(date).cmp(&or_never(current)) {
        Ordering::Less => group::may_remove(me, group, slice::from_ref(member)),
        Ordering::Equal => me.remove_from_group(group),
        Ordering::Greater if me.principal() == member => Err(guard::own_extension()),
        Ordering::Greater => me.add_to_group(group),
    }
}

fn set_user(context: &mut Context<'_>, id: UserId, date: Option<Timestamp>) -> Result<Reply, Rejection> {
    let is_root = user::existing(context.rows, context.account, id)?.is_root;
    if of_user(context.rows, context.account, id)? == date {
        return Ok(Reply::Changed(false));
    }
    if is_root {
        return Err(Rejection::invalid("expires_at", "the root user cannot have an end date"));
    }
    check_future(context, date)?;

    store::set(context, Expiring::User(id), date)?;
    user::touch(context, id)?;
    Ok(Reply::Changed(true))
}

/// Replies [`Reply::Done`] if the member is new.
fn add_member(
    context: &mut Context<'_>,
    group: GroupId,
    member: Principal,
    date: Option<Timestamp>,
) -> Result<Reply, Rejection> {
    let is_in_organization = organization::exists(context.rows, context.account, group)
        && group::is_member(context.rows, context.account, group, &member);
    let is_new = !is_in_organization
        && GroupCommand::AddMember { group, member }.apply(context)? != Reply::Changed(false);
    let is_changed = of_member(context.rows, context.account, group, &member)? != date;

    if is_changed {
        check_future(context, date)?;
        if date.is_some() {
            guard::check_unmanaged(context.rows, context.account, group)?;
        }
        store::set(context, Expiring::Member(group, member), date)?;
    }
    Ok(if is_new { Reply::Done } else { Reply::Changed(is_changed) })
}

fn check_future(context: &Context<'_>, date: Option<Timestamp>) -> Result<(), Rejection> {
    if context.at < or_never(date) {
        Ok(())
    } else {
        Err(Rejection::invalid("expires_at", "must be in the future"))
    }
}
