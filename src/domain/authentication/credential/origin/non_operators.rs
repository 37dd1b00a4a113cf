//! The holders of `*` who have set a credential of a user of `default`, and may not operate the cluster. Only a grant of operator
//! rights reviews them. They may have done so in their own name, as another user, or through one of the [`sources`].
//!
//! # Why they are not among the other authors
//! Once such an administrator has left, every promotion would revoke what they have set.

use super::{Address, AuthorSet, Authors, Chosen, authors_of, sources};
use crate::authority::Caller;
use crate::credential::ssh_key;
use crate::federation::{identity, sessions};
use crate::operator::{self, Rights};
use crate::rows::tables;
use crate::rule::Effect;
use crate::{AccountId, Action, Context, Principal, Read, Rejection, UserId, directory, factor, level, user};

pub(crate) fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Authors>, Rejection> {
    Ok(tables::NON_OPERATOR_AUTHORS.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Whether a user of this account can get operator rights that the principal lacks.
pub(super) fn includes(context: &Context<'_>, principal: &Principal) -> Result<bool, Rejection> {
    Ok(are_recorded(context)
        && operator::rights(context.rows, context.account, principal)? != Some(Rights::Operate))
}

/// Those who may be acting in the caller's name.
pub(crate) fn behind_caller(context: &Context<'_>) -> Result<AuthorSet, Rejection> {
    let mut all = AuthorSet::default();
    let Caller::SignedIn { principal, session, .. } = *context.caller else { return Ok(all) };
    if !are_recorded(context) {
        return Ok(all);
    }

    let (rows, account) = (&*context.rows, context.account);
    if directory::is_one(rows, account, &principal) || sessions::via(rows, account, session)?.is_some() {
        all = sources::read_authors(context)?;
    } else if !tables::SESSION.has(rows, account, session.uuid().as_bytes()) {
        // An import outlives its session, which may have been a provider's.
        all.principals = sources::read_authors(context)?.principals;
    }
    all.merge(&sources::read_token_holders(context)?);

    // The authors of an operator's own credentials have passed a review.
    if let Principal::User(user) = principal
        && includes(context, &principal)?
    {
        for authors in find(rows, account, user)?.iter().chain(&authors_of(rows, account, user)?) {
            all.merge(&authors.to_set());
        }
    }
    Ok(all)
}

/// The same with the caller, unless that is an operator or a directory.
pub(super) fn of_caller(context: &Context<'_>) -> Result<AuthorSet, Rejection> {
    let mut all = behind_caller(context)?;
    if let Caller::SignedIn { principal, .. } = *context.caller
        && includes(context, &principal)?
        && !directory::is_one(context.rows, context.account, &principal)
    {
        all.add(principal);
    }
    Ok(all)
}

/// The address of a new user does not count if it is the only login: an operator is chosen in person, and known by it.
pub(super) fn record(
    context: &mut Context<'_>,
    user: UserId,
    by: &AuthorSet,
    chosen: Chosen,
) -> Result<(), Rejection> {
    if by.is_empty() {
        return Ok(());
    }

    let address = match chosen {
        Chosen::Secret => Address::Trusted,
        Chosen::Address => Address::Chosen,
        Chosen::FirstAddress if has_other_login(context, user)? => Address::First,
        Chosen::FirstAddress | Chosen::Name => return Ok(()),
    };
    let ways = Authors { address, ..Authors::new(context.at) };
    add(context, user, by, &ways)
}

/// Records those who may have set a credential without being the caller.
pub(super) fn record_indirect(
    context: &mut Context<'_>,
    user: UserId,
    chosen: Chosen,
) -> Result<(), Rejection> {
    if !are_recorded(context) {
        return Ok(());
    }

    let is_ldap_sync = matches!(context.caller, Caller::System)
        && chosen != Chosen::Secret
        && directory::users::manager_of(context.rows, context.account, user)?.is_some();
    let by = if is_ldap_sync { sources::read_authors(context)? } else { behind_caller(context)? };
    record(context, user, &by, chosen)
}

/// The same for what the rows of the user do not show, such as a link that is used later.
pub(crate) fn record_action(context: &mut Context<'_>, action: &Action) -> Result<(), Rejection> {
    if !are_recorded(context) {
        return Ok(());
    }

    for effect in action.effects() {
        if let Effect::ChangesCredentialOf(user) = effect {
            record_indirect(context, user, Chosen::Secret)?;
        }
    }
    Ok(())
}

/// Call this if a sign-in stores a password or a factor on the word of a source.
pub(crate) fn record_source(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if !are_recorded(context) {
        return Ok(());
    }

    let by = sources::read_authors(context)?;
    record(context, user, &by, Chosen::Secret)
}

/// Call this before the caller replaces the other authors. Only an operator can vouch for an operator.
pub(super) fn confirm(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let by = of_caller(context)?;
    if by.is_empty() {
        return forget(context, user);
    }

    let replaced = authors_of(context.rows, context.account, user)?;
    replaced.map_or(Ok(()), |replaced| add(context, user, &by, &replaced))
}

pub(super) fn replace_address(
    context: &mut Context<'_>,
    user: UserId,
    address: Address,
) -> Result<(), Rejection> {
    let Some(authors) = find(context.rows, context.account, user)? else { return Ok(()) };
    store(context, user, Some(&Authors { address, ..authors }))
}

/// Call this after the password was replaced without them. An identity counts, because its sessions can add a passkey.
pub(crate) fn forget_if_locked_out(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let Some(authors) = find(context.rows, context.account, user)? else { return Ok(()) };

    let factors = factor::list(context.rows, context.account, user)?;
    let identities = identity::stored(context.rows, context.account, user)?;
    if authors.may_read_email()
        || factors.iter().any(|one| authors.since <= one.created_at)
        || identities.iter().any(|one| authors.since <= one.created_at)
        || ssh_key::has_any(context, user)?
    {
        return Ok(());
    }
    forget(context, user)
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    store(context, user, None)
}

pub(super) fn are_recorded(context: &Context<'_>) -> bool {
    context.level >= level::CREDENTIAL_REVIEWS && context.account == AccountId::DEFAULT
}

fn has_other_login(context: &Context<'_>, id: UserId) -> Result<bool, Rejection> {
    let logins =
        user::find(context.rows, context.account, id)?.and_then(|row| row.value.name.zip(row.value.email));
    Ok(logins.is_some_and(|(name, email)| name.folded() != email.folded()))
}

fn add(context: &mut Context<'_>, user: UserId, by: &AuthorSet, ways: &Authors) -> Result<(), Rejection> {
    let stored = find(context.rows, context.account, user)?.unwrap_or_else(|| Authors::new(context.at));
    let mut all = stored.to_set();
    all.merge(by);

    let authors =
        Authors { principals: all.principals, has_unknown: all.has_unknown, has_secret: true, ..stored };
    store(context, user, Some(&authors.with_ways_of(Some(ways))))
}

fn store(context: &mut Context<'_>, user: UserId, authors: Option<&Authors>) -> Result<(), Rejection> {
    tables::NON_OPERATOR_AUTHORS.set(context.rows, context.account, user.uuid().as_bytes(), authors)
}
