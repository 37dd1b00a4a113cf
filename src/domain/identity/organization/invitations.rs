//! Invitations into an organization. They use the emails, links and page of the account's invitations.
//!
//! # Why they have their own rows
//! An invitation of the account replaces all others to the address, and is rejected if a user has it. Either would let one
//! organization learn about another. These never look at the address until its owner uses the link.

use serde::{Deserialize, Serialize};

use super::members::{self, Grant};
use super::quota::{self, Quota};
use super::{key_in, roles, target};
use crate::authority::{Caller, Me, is_allowed, permission};
use crate::effective::{Grantor, Source};
use crate::mail::ItemId;
use crate::mail::invitation::by_organization;
use crate::mail::link::Purpose;
use crate::rows::tables;
use crate::{
    AccountId, Context, Email, GroupId, Label, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId,
    audit, credential, guard, user,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationInvitation {
    /// Also that of its email and its link.
    pub id: ItemId,
    pub organization: GroupId,
    pub email: Email,
    pub grant: Grant,
    pub by: Principal,
    pub language: Option<Label>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
}

pub const MAX_A_DAY: usize = 100;

/// The invitation, if it has not expired and its author could still send it.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: ItemId,
    now: Timestamp,
) -> Result<Option<OrganizationInvitation>, Rejection> {
    let Some(owner) = tables::INVITING_ORGANIZATION.get(rows, account, &id.to_bytes())? else {
        return Ok(None);
    };
    match find_stored(rows, account, owner.value, id)? {
        Some(invitation) if is_valid(rows, account, &invitation, now)? => Ok(Some(invitation)),
        Some(_) | None => Ok(None),
    }
}

/// The valid invitations of an organization, the oldest first. The daily limit keeps them few.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    now: Timestamp,
) -> Result<Vec<OrganizationInvitation>, Rejection> {
    let mut valid = Vec::new();
    for invitation in list_stored(rows, account, organization)? {
        if is_valid(rows, account, &invitation, now)? {
            valid.push(invitation);
        }
    }
    Ok(valid)
}

/// The organization's valid invitation to this address.
pub fn find_sent_to(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    email: &Email,
    now: Timestamp,
) -> Result<Option<OrganizationInvitation>, Rejection> {
    let stored = list_stored(rows, account, organization)?;
    let Some(invitation) = stored.into_iter().find(|one| one.email.folded() == email.folded()) else {
        return Ok(None);
    };
    Ok(is_valid(rows, account, &invitation, now)?.then_some(invitation))
}

pub(super) fn find_stored(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: ItemId,
) -> Result<Option<OrganizationInvitation>, Rejection> {
    let row = tables::ORGANIZATION_INVITATION.get(rows, account, &key_in(organization, &id.to_bytes()))?;
    Ok(row.map(|row| row.value))
}

pub(super) fn invite(
    context: &mut Context<'_>,
    organization: GroupId,
    emails: &[Email],
    grant: &Grant,
    language: Option<&Label>,
) -> Result<Reply, Rejection> {
    let Caller::SignedIn { principal: by, .. } = *context.caller else {
        return Err(Rejection::Unauthenticated);
    };
    let mut emails = emails.to_vec();
    emails.sort_by_key(Email::folded);
    emails.dedup_by_key(|email| email.folded());

    if emails.is_empty() {
        return Err(Rejection::invalid("emails", "must have at least one email address"));
    }
    roles::check_offered(context.rows, context.account, &grant.roles, &[].into())?;
    quota::spend(context, Quota::Invitations(organization), emails.len())?;
    quota::spend(context, Quota::Emails, emails.len())?;

    revoke_those(context, organization, |one| emails.iter().any(|new| new.folded() == one.email.folded()))?;
    for email in emails {
        let id = by_organization::send(context, organization, &email, language)?;
        let invitation = OrganizationInvitation {
            id,
            organization,
            email,
            grant: grant.clone(),
            by,
            language: language.cloned(),
            created_at: context.at,
            expires_at: context.at.plus(Purpose::Invitation.lifetime()),
        };
        let key = key_in(organization, &id.to_bytes());
        tables::ORGANIZATION_INVITATION.put(context.rows, context.account, &key, &invitation)?;
        tables::INVITING_ORGANIZATION.put(context.rows, context.account, &id.to_bytes(), &organization)?;
    }
    Ok(Reply::Done)
}

pub(super) fn revoke(
    context: &mut Context<'_>,
    organization: GroupId,
    id: ItemId,
) -> Result<Reply, Rejection> {
    find_stored(context.rows, context.account, organization, id)?
        .ok_or(Rejection::NotFound(Noun::Invitation))?;
    forget(context, id)?;
    Ok(Reply::Done)
}

pub(super) fn revoke_those(
    context: &mut Context<'_>,
    organization: GroupId,
    is_meant: impl Fn(&OrganizationInvitation) -> bool,
) -> Result<(), Rejection> {
    let stored = list_stored(context.rows, context.account, organization)?;
    stored.into_iter().filter(is_meant).try_for_each(|invitation| forget(context, invitation.id))
}

/// The caller accepts, if she is the user with the invited address.
pub(super) fn accept_as_caller(
    context: &mut Context<'_>,
    organization: GroupId,
    id: ItemId,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Caller::SignedIn { principal: Principal::User(caller), .. } = *context.caller else {
        return Err(Rejection::Unauthenticated);
    };
    let found = find(rows, account, id, context.at)?.filter(|one| one.organization == organization);
    let invitation = found.ok_or(Rejection::LinkExpired)?;

    if user::find_as_written(rows, account, invitation.email.as_str())? != Some(caller) {
        return Err(Rejection::Forbidden("the user with the invited email address".to_owned()));
    }
    accept(context, &invitation, caller)?;
    Ok(Reply::Done)
}

/// Makes the user a member. The caller has checked that the invited address is hers.
pub(crate) fn accept(
    context: &mut Context<'_>,
    invitation: &OrganizationInvitation,
    user: UserId,
) -> Result<(), Rejection> {
    let OrganizationInvitation { id, organization, grant, by, .. } = invitation;
    let about = [target(*organization).to_string(), Principal::User(user).to_string()];
    let about = about.into_iter().chain(grant.describe()).collect::<Vec<_>>().join(" ");

    forget(context, *id)?;
    audit::append_beside(context, "organization.accept-invitation", about, "")?;
    guard::attribute(context, &Grantor::by(*by, Source::Invitation), |context| {
        members::admit(context, *organization, user, grant)
    })
}

/// Deletes the invitation with this ID, if it is an organization's.
pub(crate) fn forget(context: &mut Context<'_>, id: ItemId) -> Result<(), Rejection> {
    let (account, key) = (context.account, id.to_bytes());
    if let Some(owner) = tables::INVITING_ORGANIZATION.get(context.rows, account, &key)? {
        tables::ORGANIZATION_INVITATION.delete(context.rows, account, &key_in(owner.value, &key));
        tables::INVITING_ORGANIZATION.delete(context.rows, account, &key);
    }
    Ok(())
}

fn list_stored(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
) -> Result<Vec<OrganizationInvitation>, Rejection> {
    let prefix = organization.uuid().as_bytes();
    let page = tables::ORGANIZATION_INVITATION.scan(rows, account, prefix, None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

fn is_valid(
    rows: &dyn Read,
    account: AccountId,
    invitation: &OrganizationInvitation,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let OrganizationInvitation { id, organization, by, created_at, expires_at, .. } = invitation;
    if *expires_at <= now || !is_allowed(by.standing(rows, account).map(drop))? {
        return Ok(false);
    }

    if let Principal::User(user) = *by {
        // An intruder may have sent it in her name.
        if credential::last_lasting(rows, account, user)?.is_some_and(|last| id.revision < last.recovered_at)
        {
            return Ok(false);
        }
        if members::is_administrator(rows, account, *organization, user) {
            return Ok(true);
        }
    }
    Me::of_author(rows, account, by, *created_at)?.holds(permission::WRITE_ORGANIZATIONS)
}
