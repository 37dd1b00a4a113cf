//! What the word of an [organization's provider](crate::organization::sso) counts for. A customer runs it, so it speaks only for
//! the verified domains, links no existing user by itself, and changes nothing that others rely on.

use super::assertion::Assertion;
use super::link::{self, Decision, Denial};
use super::provider::Provider;
use crate::organization::{self, domains, members, sso};
use crate::{AccountId, Context, GroupId, Read, Rejection, UserId, mail, openid};

/// Rejects an assertion about an address outside the domains that the organization has now, even for a linked identity.
pub(super) fn check_domain(
    rows: &dyn Read,
    account: AccountId,
    (organization, provider): (GroupId, &Provider),
    assertion: &Assertion,
) -> Result<(), Rejection> {
    let email = assertion.email.as_ref().ok_or(Denial::NoEmail)?;
    let is_allowed = organization::exists(rows, account, organization)
        && domains::has_address(rows, account, organization, &email.address)?
        && assertion.is_allowed_by(provider);
    if is_allowed { Ok(()) } else { Err(Denial::DomainNotAllowed.into()) }
}

/// The user of an identity that is not linked yet.
pub(super) fn decide(
    rows: &dyn Read,
    account: AccountId,
    (organization, provider): (GroupId, &Provider),
    assertion: &Assertion,
) -> Result<Decision, Rejection> {
    let email = assertion.email.as_ref().ok_or(Denial::NoEmail)?;
    let holder = link::holder_of(rows, account, email)?;
    let id = holder.as_ref().map(|user| user.id);
    sso::check_may_join(rows, account, (organization, provider), id, &email.address, assertion.verified_at)?;

    let Some(user) = holder else {
        let is_free = link::is_free(rows, account, email)
            && super::exclusive::allows_new(rows, account, &email.address, provider)?;
        return if is_free { Ok(Decision::Create) } else { Err(Denial::NotLinked.into()) };
    };

    let is_own = members::was_created_by(rows, account, organization, user.id)
        && !members::has_anything_outside(rows, account, organization, user.id)?
        && !openid::email::is_claimed(rows, account, &user)?
        && !link::has_identity_at(rows, account, user.id, provider)?;
    if is_own { Ok(Decision::Provisioned(user.id)) } else { Err(link::not_linked(provider)) }
}

/// Rejects a first factor for a user who has anything outside the organization. It would open that too.
pub(super) fn check_may_enrol(
    context: &Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    let has_code = mail::is_configured(context.rows)?;
    if has_code && !members::has_anything_outside(context.rows, context.account, organization, user)? {
        Ok(())
    } else {
        Err(Denial::OwnSignInNeeded.into())
    }
}
