//! Invitations: links through which people can become users of an account.
//!
//! # Why a registration gets the invitation to its address
//! Both links prove the same thing: that the person reads the emails to this address. An existing user never gets an
//! invitation, because a stranger may have entered the address.

pub(super) mod by_manager;
pub(crate) mod by_organization;
pub mod by_provider;
pub(crate) mod deleted_roles;
pub mod expired;
pub mod profile;

use serde::{Deserialize, Serialize};

use self::profile::Profile;
use super::link::{self, LinkCommand, Purpose};
use super::outbox::{self, Content, MailState};
use super::queue::{self, Recipient};
use super::sent::{self, DAY, Kind};
use super::{ItemId, address, author, is_configured, must_be_configured, must_have_address, password};
use crate::audit::changes::BY_INVITATION;
use crate::authority::{self, Caller};
use crate::credential::origin::{self, Chosen};
use crate::credential::ssh_key;
use crate::effective::{Grantor, Source};
use crate::federation::exclusive;
use crate::organization;
use crate::rows::tables;
use crate::user::{self, PasswordlessUser, User};
use crate::{
    AccountId, Context, Email, GroupId, Label, Noun, PasswordHash, Principal, Read, Rejection, Reply,
    RoleName, Timestamp, UserId, account, directory, end_date, group, guard, level, openid, role,
};

/// A person who was invited, or who wants to register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    pub id: ItemId,
    pub email: Email,
    /// The roles of the new user. For a registration this is empty, and the account's current settings apply.
    pub roles: Vec<RoleName>,
    /// The inviting principal; `None` for a registration.
    pub by: Option<Principal>,
    pub language: Option<Label>,
    pub created_at: Timestamp,
    /// When the invitation expires, or was accepted, withdrawn or replaced. The row is kept for a while after that, because it
    /// counts towards the daily limit.
    pub expires_at: Timestamp,
}

/// The most people who can be invited at once, and the most roles that they get.
pub const MAX_AT_ONCE: usize = 100;
/// The most groups of an invitation or a new user.
pub const MAX_GROUPS: usize = 50;
/// The most invitations of an account per day, and the most registration requests: all accounts share one mail server and its
/// reputation.
pub const MAX_A_DAY: usize = 1_000;

/// The invitation, if it is still valid. This requires that the inviting principal could still send it.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ItemId,
    now: Timestamp,
) -> Result<Option<Invitation>, Rejection> {
    match find_stored(rows, account, id)? {
        Some(invitation) if is_valid(rows, account, &invitation, now)? => Ok(Some(invitation)),
        Some(_) => Ok(None),
        None => Ok(organization::invitations::find(rows, account, id, now)?.map(Invitation::from)),
    }
}

fn find_stored(rows: &dyn Read, account: AccountId, id: ItemId) -> Result<Option<Invitation>, Rejection> {
    let found = tables::INVITATION.get(rows, account, &id.to_bytes())?;
    found.map(|row| deleted_roles::strip(rows, account, row.value)).transpose()
}

/// The groups that the invited person joins, without those that were deleted since.
pub fn groups_of(rows: &dyn Read, account: AccountId, id: ItemId) -> Result<Vec<GroupId>, Rejection> {
    let stored = tables::INVITATION_GROUPS.get(rows, account, &id.to_bytes())?;
    let mut groups = stored.map_or_default(|row| row.value);
    groups.retain(|group| tables::GROUP.has(rows, account, group.uuid().as_bytes()));
    Ok(groups)
}

/// The end date of the new user. The invitation cannot be accepted after it.
pub fn end_date_of(rows: &dyn Read, account: AccountId, id: ItemId) -> Result<Option<Timestamp>, Rejection> {
    Ok(tables::INVITATION_END_DATE.get(rows, account, &id.to_bytes())?.map(|row| row.value))
}

/// `expires_at` of a link, or the end date of its invitation if that comes first.
pub fn cap_expiry(
    rows: &dyn Read,
    account: AccountId,
    link: ItemId,
    expires_at: Timestamp,
) -> Result<Timestamp, Rejection> {
    Ok(end_date_of(rows, account, link)?.map_or(expires_at, |date| date.min(expires_at)))
}

/// The end date of the unanswered invitation to this address, even if its link has expired.
fn find_pending_date(context: &Context<'_>, email: &Email) -> Result<Option<Timestamp>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let mut earlier =
        sent::to(rows, account, sent::recipient_id(None, email), Kind::Link(Purpose::Invitation))?;
    let Some((id, _)) = earlier.pop() else { return Ok(None) };

    let is_open = find_stored(rows, account, id)?.is_some_and(|one| expired::is_unanswered(&one));
    Ok(end_date_of(rows, account, id)?.filter(|_| is_open))
}

/// Gives a new user the end date of the invitation to the address, whoever creates the user. A date only limits, so it requires
/// no proof of the address. After one that has passed, the user is disabled at once.
pub(crate) fn pass_on_date(context: &mut Context<'_>, new: &User) -> Result<(), Rejection> {
    let Some(email) = new.email.as_ref().filter(|_| context.level >= level::ADDRESS_RULES) else {
        return Ok(());
    };
    let date = find_pending_date(context, email)?;
    give_date(context, new.id, date)
}

fn give_date(context: &mut Context<'_>, user: UserId, date: Option<Timestamp>) -> Result<(), Rejection> {
    let Some(date) = date else { return Ok(()) };
    if end_date::of_user(context.rows, context.account, user)? == Some(date) {
        return Ok(());
    }
    end_date::assign(context, user, Some(date), BY_INVITATION)
}

/// At most `limit` valid invitations that follow `after`, the oldest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<ItemId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Invitation>, Rejection> {
    list_matching(rows, account, after, limit, |invitation| is_valid(rows, account, invitation, now))
}

/// Like [`list`] or [`expired::list`]. With an `inviter`, it lists only the invitations of that principal.
pub fn list_by(
    rows: &dyn Read,
    account: AccountId,
    (inviter, are_expired): (Option<Principal>, bool),
    after: Option<ItemId>,
    limit: usize,
    now: Timestamp,
) -> Result<Vec<Invitation>, Rejection> {
    list_matching(rows, account, after, limit, |invitation| {
        if inviter.is_some() && invitation.by != inviter {
            Ok(false)
        } else if are_expired {
            expired::is_expired(rows, account, invitation, now)
        } else {
            is_valid(rows, account, invitation, now)
        }
    })
}

fn list_matching(
    rows: &dyn Read,
    account: AccountId,
    after: Option<ItemId>,
    limit: usize,
    matches: impl Fn(&Invitation) -> Result<bool, Rejection>,
) -> Result<Vec<Invitation>, Rejection> {
    let (mut found, mut cursor) = (Vec::new(), after.map(|id| id.to_bytes().to_vec()));
    while found.len() < limit {
        let page = tables::INVITATION.scan(rows, account, &[], cursor.as_deref(), limit)?;
        let is_last = page.len() < limit;
        cursor = page.last().map(|(key, _)| key.clone());
        for (_, row) in page {
            let invitation = deleted_roles::strip(rows, account, row.value)?;
            if matches(&invitation)? {
                found.push(invitation);
            }
        }
        if is_last {
            break;
        }
    }
    found.truncate(limit);
    Ok(found)
}

/// The valid invitation that an administrator sent to this address, if the cluster's level lets other links use it.
fn sent_to(context: &Context<'_>, email: &Email) -> Result<Option<Invitation>, Rejection> {
    if context.level < level::INVITATIONS {
        return Ok(None);
    }
    find_sent_to(context.rows, context.account, email, context.at)
}

/// The valid invitation that an administrator sent to this address.
pub fn find_sent_to(
    rows: &dyn Read,
    account: AccountId,
    email: &Email,
    now: Timestamp,
) -> Result<Option<Invitation>, Rejection> {
    let (recipient, kind) = (sent::recipient_id(None, email), Kind::Link(Purpose::Invitation));
    // Each invitation replaces the earlier ones.
    match sent::to(rows, account, recipient, kind)?.pop() {
        Some((id, _)) => find(rows, account, id, now),
        None => Ok(None),
    }
}

fn is_valid(
    rows: &dyn Read,
    account: AccountId,
    invitation: &Invitation,
    now: Timestamp,
) -> Result<bool, Rejection> {
    if cap_expiry(rows, account, invitation.id, invitation.expires_at)? <= now {
        return Ok(false);
    }
    match &invitation.by {
        Some(by) => may_give(rows, account, by, invitation, now),
        None => Ok(true),
    }
}

fn gives_administration(
    rows: &dyn Read,
    account: AccountId,
    invitation: &Invitation,
) -> Result<bool, Rejection> {
    are_administrative(rows, account, &invitation.roles, &groups_of(rows, account, invitation.id)?)
}

fn are_administrative(
    rows: &dyn Read,
    account: AccountId,
    roles: &[RoleName],
    groups: &[GroupId],
) -> Result<bool, Rejection> {
    for name in roles {
        if role::is_administrative(rows, account, name)? {
            return Ok(true);
        }
    }
    Ok(!group::select_administrative(rows, account, groups.iter().copied())?.is_empty())
}

/// No provider links an administrator by address, so one whom the address binds could never sign in.
fn check_way_in(
    context: &Context<'_>,
    email: &Email,
    roles: &[RoleName],
    groups: &[GroupId],
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if exclusive::binds_address(rows, account, email)? && are_administrative(rows, account, roles, groups)? {
        let rule = "SSO is enforced for this address, so its user can get administrative rights only after the first sign-in: \
                    send an invitation without them, or exempt the address";
        return Err(Rejection::invalid("email", rule));
    }
    Ok(())
}

fn may_give(
    rows: &dyn Read,
    account: AccountId,
    by: &Principal,
    invitation: &Invitation,
    now: Timestamp,
) -> Result<bool, Rejection> {
    if level::of(rows)? >= level::ADDRESSES {
        let groups = groups_of(rows, account, invitation.id)?;
        let profile = profile::of(rows, account, invitation.id)?;
        let roles = invitation.roles.clone();
        let mail = outbox::find(rows, account, invitation.id)?;
        let invite = if mail.is_some_and(|mail| matches!(mail.state, MailState::Shown { .. })) {
            // The inviter knows the link, which a manager must not. No manager may send this command.
            LinkCommand::InviteWithProfile { emails: Vec::new(), roles, groups, language: None, profile }
        } else {
            LinkCommand::invite(Vec::new(), roles, groups, None, profile, None)
        };
        let is_administrative = || gives_administration(rows, account, invitation);
        return author::may_repeat(rows, account, (invitation.id, by), &invite, is_administrative, now);
    }
    match by.standing(rows, account) {
        Ok(standing) if standing.is_root => return Ok(true),
        Ok(_) => {}
        Err(Rejection::NotFound(_)) => return Ok(false),
        Err(other) => return Err(other),
    }
    for name in &invitation.roles {
        let Some(role) = role::find(rows, account, name)? else { return Ok(false) };
        for permission in &role.value.permissions {
            if !authority::holds(rows, account, by, permission.as_str())? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

pub(super) fn invite(
    context: &mut Context<'_>,
    emails: &[Email],
    roles: &[RoleName],
    groups: &[GroupId],
    language: Option<&Label>,
    profile: &Profile,
    end_date: Option<Timestamp>,
) -> Result<Reply, Rejection> {
    must_have_address(context.rows)?;
    if emails.is_empty() {
        return Err(Rejection::invalid("emails", "at least one address is invited"));
    }
    if emails.len().max(roles.len()) > MAX_AT_ONCE {
        let what = "addresses, and roles, in one invitation".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_AT_ONCE as u64 });
    }
    if groups.len() > MAX_GROUPS {
        return Err(Rejection::invalid("groups", &format!("must have at most {MAX_GROUPS} entries")));
    }
    groups.iter().try_for_each(|id| group::must_exist(context.rows, context.account, *id, "groups"))?;
    groups.iter().try_for_each(|id| directory::guard::group(context, *id))?;
    let Caller::SignedIn { principal, .. } = context.caller else { return Err(Rejection::Unauthenticated) };
    must_be_few(context, emails.len(), true)?;
    profile.check(context, emails)?;
    if end_date.is_some_and(|date| date <= context.at) {
        return Err(Rejection::invalid("user_expires_at", "the end date must be in the future"));
    }

    for email in emails {
        if user::find_as_written(context.rows, context.account, email.as_str())?.is_some() {
            return Err(Rejection::EmailTaken);
        }
        check_way_in(context, email, roles, groups)?;

        // Sending it again must not make a contractor permanent.
        let end_date = end_date.or(find_pending_date(context, email)?.filter(|date| context.at < *date));
        // The new invitation replaces earlier ones, which may have other roles.
        if let Some(new) = add(context, email, roles, Some(*principal), language)? {
            end(context, email, |other| other != new)?;
            profile.store(context, new)?;
            if let Some(date) = &end_date {
                tables::INVITATION_END_DATE.put(context.rows, context.account, &new.to_bytes(), date)?;
            }
            if !groups.is_empty() {
                tables::INVITATION_GROUPS.put(
                    context.rows,
                    context.account,
                    &new.to_bytes(),
                    &groups.to_vec(),
                )?;
            }
        }
    }
    Ok(Reply::Done)
}

/// Refuses `new` further invitations if that would exceed the daily limit. Registrations are counted separately, because
/// strangers could use up the invitations.
fn must_be_few(context: &Context<'_>, new: usize, are_invited: bool) -> Result<(), Rejection> {
    if count_today(context.rows, context.account, context.at, are_invited)? + new > MAX_A_DAY {
        let what = if are_invited { "invitations" } else { "registrations" };
        let what = format!("{what} of an account in a day: try again tomorrow");
        return Err(Rejection::LimitReached { what, limit: MAX_A_DAY as u64 });
    }
    Ok(())
}

/// How many more people the account may invite now.
pub fn left_today(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<usize, Rejection> {
    Ok(MAX_A_DAY.saturating_sub(count_today(rows, account, now, true)?))
}

fn count_today(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    are_invited: bool,
) -> Result<usize, Rejection> {
    // Keys begin with the revision, so they are in the order of time. Those of weeks are stored: bisect for the first of today.
    let from = |revision: u64, limit| {
        tables::INVITATION.scan(rows, account, &[], Some(&revision.to_be_bytes()), limit)
    };
    let mut low = 0_u64;
    let mut high = u64::MAX;
    while low < high {
        let middle = low.midpoint(high);
        if from(middle, 1)?.iter().all(|(_, row)| now < row.value.created_at.plus(DAY)) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }

    Ok(from(low, usize::MAX)?.iter().filter(|(_, row)| row.value.by.is_some() == are_invited).count())
}

/// Sends a registration link to an invited person who asks for a password or a sign-in code, but is no user yet. It counts as a
/// registration, because strangers can cause it, and is skipped at the limit, so that the reply does not reveal who is invited.
pub(super) fn remind(
    context: &mut Context<'_>,
    login: &str,
    language: Option<&Label>,
) -> Result<(), Rejection> {
    let Ok(email) = Email::stored(login) else { return Ok(()) };
    if let Some(invitation) = sent_to(context, &email)?
        && count_today(context.rows, context.account, context.at, false)? < MAX_A_DAY
    {
        add(context, &invitation.email, &[], None, language.or(invitation.language.as_ref()))?;
    }
    Ok(())
}

/// Sends an invitation to a person who wants to register. An existing user gets a link for a new password instead, so that the
/// reply does not reveal who is a user.
pub(super) fn ask(
    context: &mut Context<'_>,
    email: &Email,
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    account::open_account(context.rows, context.account)?;
    account::roles_of_registered(context, Some(email))?;
    must_be_configured(context.rows)?;
    // This check must come before the user is looked up, or its result would reveal who is a user.
    must_be_few(context, 1, false)?;
    match user::find_as_written(context.rows, context.account, email.as_str())? {
        Some(user) => password::offer(context, user, language)?,
        None => {
            add(context, email, &[], None, language)?;
        }
    }
    Ok(Reply::Done)
}

/// Stores an invitation and its mail. Returns `None` if the recipient has already received too many mails. Without a mail
/// server, the inviting principal is shown the link.
fn add(
    context: &mut Context<'_>,
    email: &Email,
    roles: &[RoleName],
    by: Option<Principal>,
    language: Option<&Label>,
) -> Result<Option<ItemId>, Rejection> {
    let to = Recipient { user: None, email, language };
    let content = if by.is_some() { Content::Invitation } else { Content::Registration };
    let id = if is_configured(context.rows)? {
        queue::write(context, &to, content)?
    } else {
        Some(queue::show(context, &to, content)?)
    };
    let Some(id) = id else { return Ok(None) };
    author::record_session(context, id)?;
    let invitation = Invitation {
        id,
        email: email.clone(),
        roles: roles.to_vec(),
        by,
        language: language.cloned(),
        created_at: context.at,
        expires_at: context.at.plus(Purpose::Invitation.lifetime()),
    };
    tables::INVITATION.put(context.rows, context.account, &id.to_bytes(), &invitation)?;
    Ok(Some(id))
}

pub(super) fn withdraw(context: &mut Context<'_>, id: ItemId) -> Result<Reply, Rejection> {
    let found = tables::INVITATION.get(context.rows, context.account, &id.to_bytes())?.map(|row| row.value);
    let found = found.filter(|invitation| can_end(context, invitation));
    let invitation = found.ok_or(Rejection::NotFound(Noun::Invitation))?;
    end(context, &invitation.email, |other| other == id)?;
    Ok(Reply::Done)
}

fn join_groups(context: &mut Context<'_>, user: UserId, invitation: ItemId) -> Result<(), Rejection> {
    for group in groups_of(context.rows, context.account, invitation)? {
        // A directory may have taken the group over since.
        if directory::groups::manager_of(context.rows, context.account, group)?.is_none() {
            group::add_member(context, group, &Principal::User(user))?;
        }
    }
    Ok(())
}

/// Creates the user. A user who was not invited may have to wait for the approval of an administrator.
pub(super) fn accept(
    context: &mut Context<'_>,
    id: ItemId,
    new: PasswordlessUser,
    password: Option<PasswordHash>,
) -> Result<Reply, Rejection> {
    let user = new.id;
    link::must_be_open(context)?;
    if let Some(invitation) = organization::invitations::find(context.rows, context.account, id, context.at)?
    {
        return by_organization::accept(context, &invitation, new, password);
    }

    let found = find(context.rows, context.account, id, context.at)?;
    let found = found.ok_or(Rejection::LinkExpired)?;
    crate::language::adopt(context, user, found.language.as_ref())?;
    let invited = if found.by.is_none() { sent_to(context, &found.email)? } else { None };
    let (email, Invitation { id: accepted, roles, by, .. }) = (found.email.clone(), invited.unwrap_or(found));
    let roles = match by {
        Some(_) => roles,
        None => account::roles_of_registered(context, Some(&email))?,
    };
    check_way_in(context, &email, &roles, &groups_of(context.rows, context.account, accepted)?)?;

    let profile = profile::of(context.rows, context.account, accepted)?;
    let grantor = match &by {
        Some(inviter) => Grantor::by(*inviter, Source::Invitation),
        None => Grantor::of(Source::Registration),
    };
    guard::attribute(context, &grantor, |context| {
        profile.create_user(
            context,
            PasswordlessUser { email: Some(email.clone()), roles, ..new },
            password,
        )?;
        join_groups(context, user, accepted)
    })?;
    let date = end_date_of(context.rows, context.account, accepted)?;
    give_date(context, user, date)?;
    if by.is_none() {
        account::await_approval(context, user)?;
    }
    if let Some(inviter) = &by {
        record_inviter(context, user, accepted, inviter, &profile)?;
    }
    if outbox::is_shown(context, id)? {
        // The administrator entered the address, not the user.
        openid::email::forget(context, user);
        if let Some(inviter) = &by {
            origin::record_inviter(context, user, (accepted, inviter), Chosen::Secret)?;
        }
    } else {
        address::confirmed(context, user, &email)?;
    }
    end(context, &email, |_| true)?;
    Ok(Reply::Done)
}

/// Records who has chosen the address and the profile of the new user.
fn record_inviter(
    context: &mut Context<'_>,
    user: UserId,
    id: ItemId,
    inviter: &Principal,
    profile: &Profile,
) -> Result<(), Rejection> {
    origin::record_inviter(context, user, (id, inviter), Chosen::FirstAddress)?;
    if ssh_key::has_any(context, user)? {
        origin::record_inviter(context, user, (id, inviter), Chosen::Secret)?;
    }
    crate::provisioning::trust::record_inviter(context, user, id, inviter, profile.name.as_ref())
}

/// Ends all invitations to an address that a directory's user gives up. They would let a leaver in again.
pub(crate) fn end_all(context: &mut Context<'_>, email: Option<&Email>) -> Result<(), Rejection> {
    email.map_or(Ok(()), |email| end(context, email, |_| true))
}

/// Ends the invitations to an address that pass `is_meant`.
fn end(context: &mut Context<'_>, email: &Email, is_meant: impl Fn(ItemId) -> bool) -> Result<(), Rejection> {
    let (account, at, recipient) = (context.account, context.at, sent::recipient_id(None, email));
    for kind in [Kind::Link(Purpose::Invitation), Kind::Registration] {
        for (id, _) in sent::to(context.rows, account, recipient, kind)? {
            let found = tables::INVITATION.get(context.rows, account, &id.to_bytes())?.map(|row| row.value);
            if let Some(invitation) = found.filter(|one| is_meant(id) && can_end(context, one)) {
                // An ended invitation never has its full lifetime: see `expired::is_unanswered`.
                let expires_at = if at < invitation.expires_at { at } else { invitation.created_at };
                let invitation = Invitation { expires_at, ..invitation };
                tables::INVITATION.put(context.rows, account, &id.to_bytes(), &invitation)?;
                // The row outlives the invitation, but personal data must not.
                profile::forget(context, id);
            }
        }
        sent::revoke(context, recipient, kind, &is_meant)?;
    }
    Ok(())
}

fn can_end(context: &Context<'_>, invitation: &Invitation) -> bool {
    context.at < invitation.expires_at
        || (context.level >= level::INVITATIONS && expired::is_unanswered(invitation))
}

/// The number of invitations that would assign this role, including expired ones that can be sent again.
pub fn count_with_role(rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<usize, Rejection> {
    let has_role = |one: &Invitation| Ok(expired::is_unanswered(one) && one.roles.contains(role));
    Ok(list_matching(rows, account, None, usize::MAX, has_role)?.len())
}

/// The number of invitations that administrators have sent, and whose links have not expired.
pub(crate) fn count_open(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<usize, Rejection> {
    let is_open = |one: &Invitation| Ok(expired::is_unanswered(one) && now < one.expires_at);
    Ok(list_matching(rows, account, None, usize::MAX, is_open)?.len())
}

pub(super) fn forget(context: &mut Context<'_>, id: ItemId) {
    tables::INVITATION.delete(context.rows, context.account, &id.to_bytes());
    profile::forget(context, id);
    if tables::INVITATION_END_DATE.has(context.rows, context.account, &id.to_bytes()) {
        tables::INVITATION_END_DATE.delete(context.rows, context.account, &id.to_bytes());
    }
    if tables::INVITATION_GROUPS.has(context.rows, context.account, &id.to_bytes()) {
        tables::INVITATION_GROUPS.delete(context.rows, context.account, &id.to_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::MemoryRows;
    use crate::{Origin, UserId};

    #[test]
    fn those_who_are_invited_and_those_who_register_count_apart() {
        let (account, at) = (AccountId::DEFAULT, Timestamp(1));
        let (caller, origin) = (Caller::System, Origin::default());
        let administrator = Principal::User(UserId::new(uuid::Uuid::from_u128(1)));
        for by in [None, Some(administrator)] {
            let mut rows = MemoryRows::default();
            for revision in 1..=MAX_A_DAY as u64 {
                let id = ItemId { revision, number: 0 };
                let email = Email::parse("ann@example.com").unwrap();
                let (roles, language) = (Vec::new(), None);
                let invitation =
                    Invitation { id, email, roles, by, language, created_at: at, expires_at: at };
                tables::INVITATION.put(&mut rows, account, &id.to_bytes(), &invitation).unwrap();
            }
            let context = Context {
                rows: &mut rows,
                level: crate::level::LEVEL,
                account,
                at,
                revision: 1,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            let are_invited = by.is_some();
            assert!(must_be_few(&context, 1, are_invited).is_err());
            assert_eq!(must_be_few(&context, MAX_A_DAY, !are_invited), Ok(()));
            assert!(must_be_few(&context, MAX_A_DAY + 1, !are_invited).is_err());
        }
    }
}
