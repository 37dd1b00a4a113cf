//! Limits on what users change about themselves. Many applications identify a user by `preferred_username` or `email`, so a user
//! who chooses these can sign in there as somebody else.
//!
//! Applications with SAML, forward auth, LDAP or provisioning often identify users that way. So while an account has one, users do
//! not change their username, whatever the settings say.
//!
//! The limits do not apply to administrators: callers with `iam:users:write`. But nobody chooses an address that changes whether SSO
//! is enforced for them.

use serde::{Deserialize, Serialize};

use crate::authority::{self, Caller, Me, permission};
use crate::federation::exclusive;
use crate::openid::{keycloak, legacy_id, options};
use crate::rows::tables;
use crate::user::{self, Login, User, UserChanges};
use crate::{AccountId, Context, Email, Principal, Read, Rejection, UserId, UserName, address, level, mail};

/// What the users of an account may change themselves. By default, both.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelfService {
    /// Users choose their username. If not, a new address needs its link or code, because it stands in for a missing username.
    pub changes_names: bool,
    /// Users change their email address. If not, they can still confirm the current one.
    pub changes_email: bool,
}

impl Default for SelfService {
    fn default() -> Self {
        Self { changes_names: true, changes_email: true }
    }
}

/// The settings of the account.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<SelfService, Rejection> {
    Ok(tables::SELF_SERVICE.get(rows, account, &[])?.map_or_default(|row| row.value))
}

/// The settings as they apply to one principal. `is_withheld`: an access policy withholds its administrative rights.
///
/// # Errors
/// [`Rejection::NotFound`] if the principal is disabled or deleted; [`Rejection::Damaged`].
pub fn of_principal(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    is_withheld: bool,
) -> Result<SelfService, Rejection> {
    let mut settings = of(rows, account)?;
    settings.changes_names &= !options::trusts_names(rows, account);
    let is_free = settings == SelfService::default()
        || (!is_withheld && authority::holds(rows, account, who, permission::WRITE_USERS)?);
    Ok(if is_free { SelfService::default() } else { settings })
}

/// Stores the settings. Returns whether they changed.
pub(crate) fn set(context: &mut Context<'_>, settings: SelfService) -> Result<bool, Rejection> {
    if settings == of(context.rows, context.account)? {
        return Ok(false);
    }
    tables::SELF_SERVICE.put(context.rows, context.account, &[], &settings)?;
    Ok(true)
}

/// Checks a change that takes effect at once. Only real changes count, because some clients send all fields to change one.
pub(crate) fn may_update(me: &Me<'_>, id: UserId, changes: &UserChanges) -> Result<(), Rejection> {
    changes.email.as_ref().map_or(Ok(()), |email| may_have_address(me, id, Some(email)))?;

    let Some((settings, user)) = limited(me, id)? else { return Ok(()) };
    if changes.name.is_some() && changes.name != user.name {
        allow(settings.changes_names, why_names_are_fixed(me)?)?;
    }
    if changes.email.is_some() && changes.email != user.email {
        allow(settings.changes_email, EMAIL_IS_FIXED)?;
        allow(of(me.rows(), me.account())?.changes_names, LINK_IS_NEEDED)?;
    }
    Ok(())
}

pub(crate) fn may_remove(me: &Me<'_>, id: UserId, login: Login) -> Result<(), Rejection> {
    if login == Login::Email {
        may_have_address(me, id, None)?;
    }

    let Some((settings, user)) = limited(me, id)? else { return Ok(()) };
    match login {
        Login::Name => allow(settings.changes_names || user.name.is_none(), why_names_are_fixed(me)?),
        Login::Email => allow(settings.changes_email || user.email.is_none(), EMAIL_IS_FIXED),
    }
}

/// Checks the request for a link to an address.
pub(crate) fn may_confirm(me: &Me<'_>, id: UserId, email: &Email) -> Result<(), Rejection> {
    may_have_address(me, id, Some(email))?;

    let Some((settings, user)) = limited(me, id)? else { return Ok(()) };
    let is_current = address::is_same(level::of(me.rows())?, user.email.as_ref(), Some(email));
    allow(settings.changes_email || is_current, EMAIL_IS_FIXED)
}

/// Rejects a username that a person chooses at a registration, or when accepting an invitation.
pub(crate) fn check_new(context: &Context<'_>, name: Option<&UserName>) -> Result<(), Rejection> {
    let is_chosen = name.is_some() && *context.caller == Caller::Anonymous;
    if is_chosen && !of(context.rows, context.account)?.changes_names {
        let rule =
            "only an administrator sets a username in this account (`users_change_names`): leave it out";
        return Err(Rejection::invalid("name", rule));
    }
    // An application would take such a name for the email address of somebody else.
    let is_like_address = name.is_some_and(|name| name.as_str().contains('@'));
    if is_chosen && is_like_address && options::trusts_names(context.rows, context.account) {
        return Err(Rejection::invalid("name", "a username must not contain `@` in this account"));
    }
    name.filter(|_| is_chosen).map_or(Ok(()), |name| check_not_subject(context, name, None))
}

/// Checks the new username of a user, if that user has chosen it.
pub(crate) fn check_rename(context: &Context<'_>, user: &User) -> Result<(), Rejection> {
    let is_chosen = matches!(context.caller, Caller::SignedIn { principal, .. } if *principal == Principal::User(user.id));
    user.name
        .as_ref()
        .filter(|_| is_chosen)
        .map_or(Ok(()), |name| check_not_subject(context, name, Some(user.id)))
}

/// Rejects a username that is another principal's `sub`. Whoever accepts both would confuse the two.
fn check_not_subject(context: &Context<'_>, name: &UserName, user: Option<UserId>) -> Result<(), Rejection> {
    if context.level < level::RESERVED_SUBJECTS {
        return Ok(());
    }

    for spelling in [name.to_string(), name.folded()] {
        let owner = legacy_id::user_of(context.rows, context.account, &spelling)?;
        let client = tables::OPENID_CLIENT.get(context.rows, context.account, spelling.as_bytes())?;
        if owner.is_some_and(|owner| Some(owner) != user)
            || client.is_some_and(|row| row.value.acts_as.is_some())
            || keycloak::subject::is_of_other(context.rows, context.account, &spelling, user)?
        {
            return Err(Rejection::NameTaken);
        }
    }
    Ok(())
}

/// Whether people must confirm their address before they register. Without an SMTP server nobody could.
pub(crate) fn needs_link_to_register(context: &Context<'_>) -> Result<bool, Rejection> {
    Ok(!of(context.rows, context.account)?.changes_names && mail::is_configured(context.rows)?)
}

fn may_have_address(me: &Me<'_>, id: UserId, email: Option<&Email>) -> Result<(), Rejection> {
    if me.is(id) { exclusive::check_own_address(me.rows(), me.account(), id, email) } else { Ok(()) }
}

/// The limits and the user, if the caller changes itself and has limits.
fn limited(me: &Me<'_>, id: UserId) -> Result<Option<(SelfService, User)>, Rejection> {
    if !me.is(id) {
        return Ok(None);
    }
    let settings = of_principal(me.rows(), me.account(), me.principal(), me.is_withheld())?;
    if settings == SelfService::default() {
        return Ok(None);
    }
    Ok(Some((settings, user::existing(me.rows(), me.account(), id)?)))
}

fn why_names_are_fixed(me: &Me<'_>) -> Result<&'static str, Rejection> {
    Ok(if of(me.rows(), me.account())?.changes_names { NAMES_ARE_TRUSTED } else { NAMES_ARE_FIXED })
}

fn allow(is_allowed: bool, needed: &str) -> Result<(), Rejection> {
    if is_allowed { Ok(()) } else { Err(Rejection::Forbidden(needed.to_owned())) }
}

// Each continues "This needs".
const NAMES_ARE_FIXED: &str =
    "an administrator: users do not change their username in this account (`users_change_names`)";
const NAMES_ARE_TRUSTED: &str = "an administrator: users do not change their username while the account has an application with SAML, forward auth, LDAP or provisioning";
const EMAIL_IS_FIXED: &str =
    "an administrator: users do not change their email address in this account (`users_change_email`)";
const LINK_IS_NEEDED: &str = "the link or code from an email to the new address (`users_change_names`): \
                              request it with PUT /v1/accounts/{account}/users/me/email";
