//! Memberships: the roles of a user, and the members of a role.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use super::caller::{Checker, Reader, Writer};
use super::checks::Verdict;
use super::envelope::{Conflict, answers, bare, conflict, envelope, lists, wraps};
use super::roles::NO_ROLE;
use super::seen::Seen;
use super::{Answer, Api, Call, MAX_ROWS, Operation, names, route};
use crate::app::holders::Absent;
use crate::domain::{AccountId, Action, Principal, Rejection, RoleName, UserName, membership, role, subject};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        answers(
            route!(POST "/api/membership/{user}/{role}", Writer => add, user, role)
                .write("authzAddMembership", "Assigns a role to a user"),
        )
        .about("Takes no body. Returns `false` if there is no such role.")
        .refuses_with::<Conflict<'_>>(409, "`strict_users` is on, and the user has no active API key."),
        wraps::<Verdict>(
            route!(GET "/api/membership/{user}/{role}", Checker => check, user, role)
                .read("authzHasMembership", "Checks whether a user has a role")
                .about("The result is in `has_permission`."),
        ),
        answers(
            route!(DELETE "/api/membership/{user}/{role}", Writer => remove, user, role)
                .write("authzRemoveMembership", "Removes a role from a user"),
        )
        .about("Returns `true` also if the user did not have it."),
        lists::<MembershipView>(
            route!(GET "/api/user_roles/{user}", Reader => list_roles, user)
                .read("authzListUserRoles", "Lists the roles of a user")
                .about("One entry for each role that is assigned to the user."),
        ),
        lists::<MembershipView>(
            route!(GET "/api/members/{role}", Reader => list_members, role)
                .read("authzListRoleMembers", "Lists the members of a role")
                .about("One entry for each user who has the role."),
        )
        .refuses(&[422]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzMembership)]
pub(super) struct MembershipView {
    /// The user's name.
    pub(super) user: String,
    /// The role's name.
    pub(super) role: String,
}

/// The reason for a user without a key in a strict account.
pub(super) const NOT_KEY_BACKED: &str = "user_not_key_backed";

async fn add(api: &Api, call: &Call, writer: &Writer, user: &str, role: &str) -> Answer {
    let (user, role) = (names::user(user)?, names::role(role)?);
    let tried = Seen::new("role.assign", format!("role/{role} to subject/{user}"));
    let known = |rule: &Rejection| *rule == NO_ROLE || *rule == Rejection::NotKeyBacked;
    let action = Action::AddMember { user: user.clone(), role };
    let written = api.write(writer, Absent::Leave, action, known).await?;
    let result = written.is_done();
    api.tried(call, &written, result, tried);
    if written.refusal == Some(Rejection::NotKeyBacked) {
        let hint = format!(
            "This account has strict_users on, and {user} has no live API key: make one with POST \
             /api/apikeys/user/{user}, or turn strict_users off with PUT /api/settings."
        );
        return Ok(conflict(&written.rows, NOT_KEY_BACKED, &hint));
    }
    Ok(bare(&written.rows, result))
}

async fn remove(api: &Api, call: &Call, writer: &Writer, user: &str, role: &str) -> Answer {
    let (user, role) = (names::user(user)?, names::role(role)?);
    let tried = Seen::new("role.unassign", format!("role/{role} from subject/{user}"));
    let written = api.write(writer, Absent::Leave, Action::RemoveMember { user, role }, |_| false).await?;
    api.tried(call, &written, true, tried);
    Ok(bare(&written.rows, true))
}

async fn check(api: &Api, call: &Call, Checker(reader): &Checker, user: &str, role: &str) -> Answer {
    let (user, role) = (names::user(user)?, names::role(role)?);
    let verdict = Verdict::about(reader, &user, |rows, account, principal| {
        // A membership in a role that does not exist grants nothing.
        Ok(membership::is_member(rows, account, principal, &role)
            && role::find(rows, account, &role)?.is_some())
    })?;
    let seen = Seen::new("check.membership", format!("role/{role} of subject/{user}"));
    api.seen(call, reader, seen.answered(verdict.has_permission));
    Ok(envelope(api, &reader.rows, &format!("Whether {user} has role {role}"), verdict))
}

async fn list_roles(api: &Api, call: &Call, reader: &Reader, user: &str) -> Answer {
    let user = names::user(user)?;
    let principal = Principal::Subject(subject::id_of(&user));
    let roles = reader.ask(|rows, account| membership::roles_of(rows, account, &principal))?;
    let roles: Vec<MembershipView> =
        roles.into_iter().map(|role| MembershipView { user: user.to_string(), role: role.into() }).collect();
    api.seen(call, reader, Seen::new("list.memberships", format!("subject/{user}")));
    Ok(bare(&reader.rows, roles))
}

async fn list_members(api: &Api, call: &Call, reader: &Reader, role: &str) -> Answer {
    let role = names::role(role)?;
    let seen = Seen::new("list.memberships", format!("role/{role}"));
    let members = reader.scan(api, move |rows, account| members(rows, account, [&role])).await?;
    must_fit(members.len())?;
    api.seen(call, reader, seen);
    Ok(bare(&reader.rows, members))
}

/// The members of these roles, one row for each role and member: at most one more than [`MAX_ROWS`].
pub(super) fn members<'r>(
    rows: &View,
    account: AccountId,
    roles: impl IntoIterator<Item = &'r RoleName>,
) -> Result<Vec<MembershipView>, Rejection> {
    members_where(rows, account, roles, |_| Ok(true))
}

/// The same, without the members that `is_listed` rejects. A role with too many members still gives too many rows.
pub(super) fn members_where<'r>(
    rows: &View,
    account: AccountId,
    roles: impl IntoIterator<Item = &'r RoleName>,
    is_listed: impl Fn(&Principal) -> Result<bool, Rejection>,
) -> Result<Vec<MembershipView>, Rejection> {
    let mut found = Vec::new();
    for role in roles {
        let room = (MAX_ROWS + 1).saturating_sub(found.len());
        let members = membership::members_of(rows, account, role, None, room)?;
        let is_too_many = members.len() == room;
        for principal in members {
            if is_too_many || is_listed(&principal)? {
                let name = name_of(rows, account, &principal)?;
                found.push(MembershipView { user: name.into(), role: role.to_string() });
            }
        }
    }
    Ok(found)
}

/// The name of a member. In an account that a key owns, all members are plain names.
pub(super) fn name_of(rows: &View, account: AccountId, principal: &Principal) -> Result<UserName, Rejection> {
    match principal {
        Principal::Subject(id) => {
            subject::find(rows, account, *id)?.map(|found| found.name).ok_or(Rejection::Damaged)
        }
        Principal::User(_) | Principal::Service(_) => Err(Rejection::Damaged),
    }
}

/// Refuses a list that is too long, instead of leaving out some rows.
pub(super) fn must_fit(rows: usize) -> Result<(), Problem> {
    if rows > MAX_ROWS {
        let what = "rows in a list".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_ROWS as u64 }.into());
    }
    Ok(())
}
