//! Applies an invitation to the user whom a sign-in at an identity provider creates.
//!
//! The end date only limits the user, so it always applies. The rest requires a provider that enforces SSO for the address. As
//! with a link by email address, its word never gives administrative rights.

use super::{
    Invitation, end, find_pending_date, find_sent_to, give_date, gives_administration, join_groups, profile,
    record_inviter,
};
use crate::effective::{Grantor, Source};
use crate::federation::{Denial, Provider};
use crate::{
    AccountId, Context, Email, Principal, Read, Rejection, Timestamp, UserId, audit, guard, language, level,
    membership,
};

/// The invitation to this address, if a sign-in at the provider can accept it.
pub fn find_acceptable(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    email: &Email,
    now: Timestamp,
) -> Result<Option<Invitation>, Rejection> {
    let owns_address = provider.is_exclusive
        && provider.has_domain_of(email.as_str())
        && provider.kind().can_cover_domains();
    if !owns_address || !provider.creates_users || level::of(rows)? < level::INVITATIONS_BY_SSO {
        return Ok(None);
    }

    let Some(invitation) = find_sent_to(rows, account, email, now)? else { return Ok(None) };
    let is_ordinary = !gives_administration(rows, account, &invitation)?;
    Ok(is_ordinary.then_some(invitation))
}

/// Call this for the new user. `authority` is the provider, if its assertion proves who owns the address.
pub(crate) fn apply(
    context: &mut Context<'_>,
    user: UserId,
    email: &Email,
    authority: Option<&Provider>,
) -> Result<(), Rejection> {
    if context.level < level::INVITATIONS_BY_SSO {
        return Ok(());
    }

    let date = find_pending_date(context, email)?;
    if date.is_some_and(|date| date <= context.at) {
        return Err(Denial::EndDatePassed.into());
    }

    if let Some(provider) = authority
        && let Some(invitation) = find_acceptable(context.rows, context.account, provider, email, context.at)?
    {
        accept(context, user, &invitation)?;
    }
    give_date(context, user, date)
}

fn accept(context: &mut Context<'_>, user: UserId, invitation: &Invitation) -> Result<(), Rejection> {
    let Some(inviter) = invitation.by else { return Ok(()) };
    let member = Principal::User(user);
    let profile = profile::of(context.rows, context.account, invitation.id)?;

    audit::append_beside(context, "invitation.accept", member.to_string(), "")?;
    language::adopt(context, user, invitation.language.as_ref())?;
    guard::attribute(context, &Grantor::by(inviter, Source::Invitation), |context| {
        profile.give_to(context, user)?;
        for role in &invitation.roles {
            membership::add(context, &member, role)?;
        }
        join_groups(context, user, invitation.id)
    })?;

    record_inviter(context, user, invitation.id, &inviter, &profile)?;
    end(context, &invitation.email, |_| true)
}
