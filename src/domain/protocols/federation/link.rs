//! Decides which user an assertion signs in, so that nobody takes over a user. The first rule that fits decides:
//!
//! | case | result |
//! |---|---|
//! | the identity is known | its user, whatever the email address is now |
//! | a directory with this provider manages the user | linked |
//! | no email address, or one that `domains` does not allow | denied |
//! | the address is free | a new user, if the provider creates users and no other one covers the domain |
//! | `verified-email`, the provider is authoritative, and the user is no administrator | linked |
//! | the same, but a stranger may have registered the address | linked and cleared, unless the user has a factor |
//! | otherwise | the user must confirm the link by a sign-in; with `never`, denied |
//!
//! A user whom the [address binds](exclusive) to the provider has no sign-in to confirm with. So `confirm` counts as `verified-email`
//! for that user, and the last result is a denial.
//!
//! A free address at a provider that creates no users gets the last result too, so that it does not reveal who has a user.

use serde::{Deserialize, Serialize};

use super::assertion::{AssertedEmail, Assertion};
use super::oauth::ANY_TENANT;
use super::provider::{LinkPolicy, Provider};
use super::{exclusive, identity};
use crate::level;
use crate::mail::{self, ConfirmedEmail};
use crate::rows::tables;
use crate::user::{self, User};
use crate::{AccountId, Context, Label, Read, Rejection, UserId, directory, effective, factor, openid};

/// The user whom an assertion signs in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Known(UserId),
    /// A directory has created the user for this provider.
    Provisioned(UserId),
    Link(UserId),
    LinkAndClear(UserId),
    Create,
}

/// Why an assertion signs nobody in. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Denial {
    #[error("the identity provider is disabled")]
    ProviderDisabled,
    #[error("the identity provider sent no email address")]
    NoEmail,
    /// Also for an Entra tenant that is not in `tenants`.
    #[error("the email address is not verified, or its domain or tenant is not allowed")]
    DomainNotAllowed,
    #[error("the identity is not linked to a user, and cannot be linked")]
    NotLinked,
    /// Not final: see [`super::FederationCommand::Confirm`].
    #[error("the user must sign in to confirm the link")]
    ConfirmationNeeded,
    #[error("the user is disabled")]
    UserDisabled,
    /// Whoever controls the provider could add a passkey, and sign in with it as the operator.
    #[error("an operator must add the first MFA factor after a sign-in without a provider")]
    OperatorNeedsFactor,
    #[error("the sign-in at the identity provider has expired")]
    Expired,
    /// Whoever knows the password must not add the first factor of a user whose MFA is the provider's.
    #[error("the user must sign in with MFA at the identity provider")]
    ProviderMfaNeeded,
    /// See [`super::former_owner`]. Also for the date of an invitation to the address.
    #[error("the end date of an invitation, or of the user who last had this identity, has passed")]
    EndDatePassed,
    /// The provider's organization has neither added nor invited the user, or has removed her.
    #[error("the user is not a member of the organization")]
    NotMember,
    /// A factor would also open what the user has outside the provider's organization.
    #[error("the user must add the first MFA factor after a sign-in without the organization's provider")]
    OwnSignInNeeded,
}

impl From<Denial> for Rejection {
    fn from(denial: Denial) -> Self {
        Self::ProviderDenied(denial)
    }
}

impl Decision {
    /// `None` for a user who does not exist yet.
    pub const fn user(self) -> Option<UserId> {
        match self {
            Self::Known(user) | Self::Provisioned(user) | Self::Link(user) | Self::LinkAndClear(user) => {
                Some(user)
            }
            Self::Create => None,
        }
    }
}

/// Applies the rules to the current rows.
///
/// # Errors
/// [`Rejection::ProviderDenied`]; [`Rejection::NotFound`] if the provider was deleted.
pub fn decide(rows: &dyn Read, account: AccountId, assertion: &Assertion) -> Result<Decision, Rejection> {
    let provider = assertion.accepted_by(rows, account)?;
    let decision = match identity::owner(rows, account, provider.uid, &assertion.subject)? {
        Some(user) => Decision::Known(user),
        None if let Some(organization) = provider.id.organization() => {
            super::of_organization::decide(rows, account, (organization, &provider), assertion)?
        }
        None => match by_directory(rows, account, &provider, assertion)? {
            Some(user) => Decision::Provisioned(user),
            None => by_email(rows, account, &provider, assertion)?,
        },
    };
    let Some(id) = decision.user() else { return Ok(decision) };
    if !exclusive::allows(rows, account, id, &provider)? {
        return Err(not_linked(&provider));
    }
    if user::existing(rows, account, id)?.is_active() {
        Ok(decision)
    } else {
        Err(Denial::UserDisabled.into())
    }
}

/// The user whom a directory has provisioned for this person.
fn by_directory(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<Option<UserId>, Rejection> {
    let found = if let Some(entra) = provider.entra() {
        // Each tenant chooses its names, so a name identifies a person only if there is one tenant.
        let has_one_tenant = entra.tenants.len() == 1 && !entra.admits_tenant(ANY_TENANT);
        let name = assertion.user_name.as_deref().filter(|_| has_one_tenant);
        name.map(|name| directory::users::find_by_user_name(rows, account, name)).transpose()?.flatten()
    } else {
        let holder = assertion.email.as_ref().map(|email| holder_of(rows, account, email)).transpose()?;
        holder.flatten().map(|user| user.id)
    };
    let Some(user) = found else { return Ok(None) };
    let Some(directory) = directory::of_user(rows, account, user)? else { return Ok(None) };
    let trusted: Vec<&str> = directory.trusted_domains.iter().map(Label::as_str).collect();
    let is_linked = directory.provider == Some(*provider.uid.uuid())
        && (provider.entra().is_some() || assertion.is_authoritative(provider, &trusted))
        && !has_identity_at(rows, account, user, provider)?;
    Ok(is_linked.then_some(user))
}

fn by_email(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<Decision, Rejection> {
    let email = assertion.email.as_ref().ok_or(Denial::NoEmail)?;
    if !assertion.is_allowed_by(provider) {
        return Err(Denial::DomainNotAllowed.into());
    }
    let Some(user) = holder_of(rows, account, email)? else {
        return if provider.creates_users
            && is_free(rows, account, email)
            && exclusive::allows_new(rows, account, &email.address, provider)?
        {
            Ok(Decision::Create)
        } else {
            Err(not_linked(provider))
        };
    };

    let is_authoritative = assertion.is_authoritative(provider, &[]);
    let is_bound = is_authoritative && exclusive::binds_by_address(rows, account, &user, provider)?;
    let links_by_address = match provider.link {
        LinkPolicy::VerifiedEmail => is_authoritative,
        LinkPolicy::Confirm => is_bound,
        LinkPolicy::Never => false,
    };
    let denial = if is_bound { Denial::NotLinked.into() } else { not_linked(provider) };
    if !links_by_address
        || resists_link(rows, account, &user)?
        || has_identity_at(rows, account, user.id, provider)?
    {
        return Err(denial);
    }

    let is_claimed = openid::email::is_claimed(rows, account, &user)?;
    Ok(if is_claimed { Decision::LinkAndClear(user.id) } else { Decision::Link(user.id) })
}

/// Whether no provider can link the user by address.
pub fn resists_link(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    if user.is_root
        || effective::is_privileged(rows, account, user.id)?
        || may_be_intruders_address(rows, account, user)?
    {
        return Ok(true);
    }

    // A passkey for another host counts too: it would sign the stranger in if the cluster moved back there.
    Ok(openid::email::is_claimed(rows, account, user)?
        && factor::list(rows, account, user.id)?.iter().any(|factor| !factor.is_waiting()))
}

/// Whether the password alone has chosen the address of a user who has more. A link by it would get past the user's factors.
fn may_be_intruders_address(rows: &dyn Read, account: AccountId, user: &User) -> Result<bool, Rejection> {
    Ok(level::of(rows)? >= level::GUARDS
        && factor::is_address_guarded(rows, account, user.id)?
        && !factor::is_address_trusted(rows, account, user)?)
}

pub(super) fn not_linked(provider: &Provider) -> Rejection {
    if provider.link == LinkPolicy::Never {
        Denial::NotLinked.into()
    } else {
        Denial::ConfirmationNeeded.into()
    }
}

/// A username may have the form of an address. It identifies nobody, but it occupies the login.
pub(super) fn is_free(rows: &dyn Read, account: AccountId, email: &AssertedEmail) -> bool {
    !email.keys().iter().any(|key| {
        tables::USER_EMAIL.has(rows, account, key.as_bytes())
            || tables::USER_NAME.has(rows, account, key.as_bytes())
    })
}

/// The user who has this email address. Other spellings count only if they lead to one user.
pub(super) fn holder_of(
    rows: &dyn Read,
    account: AccountId,
    email: &AssertedEmail,
) -> Result<Option<User>, Rejection> {
    let mut holders = Vec::new();
    for (position, key) in email.keys().iter().enumerate() {
        holders.extend(tables::USER_EMAIL.get(rows, account, key.as_bytes())?.map(|row| row.value));
        if position == 0 && !holders.is_empty() {
            break;
        }
    }
    holders.dedup();
    match holders.as_slice() {
        [only] => user::existing(rows, account, *only).map(Some),
        _ => Ok(None),
    }
}

pub(super) fn has_identity_at(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    provider: &Provider,
) -> Result<bool, Rejection> {
    Ok(identity::stored(rows, account, user)?.iter().any(|identity| identity.provider == provider.uid))
}

/// Confirms the user's email address, if it is the one that the provider has verified.
pub(super) fn confirm_email(
    context: &mut Context<'_>,
    id: UserId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    let is_verified = if context.level >= level::GUARDS {
        assertion.verifies_address_of(provider, &user)
    } else {
        assertion.verifies(&user)
    };
    let Some(email) = user.email.clone().filter(|_| is_verified) else { return Ok(()) };
    if mail::is_confirmed(context.rows, context.account, &user)? {
        return Ok(());
    }
    let confirmed = ConfirmedEmail { email, at: context.at, session: None };
    tables::CONFIRMED_EMAIL.put(context.rows, context.account, id.uuid().as_bytes(), &confirmed)
}
