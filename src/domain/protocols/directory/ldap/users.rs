//! Decides which user an entry is, and stores it. The first rule that fits decides:
//!
//! | case | result |
//! |---|---|
//! | a user is linked to the entry's ID | that user, whatever the names are now |
//! | an imported user waits for the entry's ID or login | linked, unless that is an administrator |
//! | the entry is disabled, or the end date of its last user has passed | nobody |
//! | an administrator has handed a user with its login or email address to the directory | linked; an administrator only by the login |
//! | `verified-email`, a user has its address, and that is in `domains` | taken over, unless that is an administrator |
//! | otherwise | a new user with `create`; skipped if another user has one of its names |
//!
//! Each domain may have a `jsmith`. So the username is `user-ID` if a user of another LDAP provider has the login.

use serde::{Deserialize, Serialize};

use super::change::{Counts, Outcome, Skip, Source, keep_last_administrator};
use super::details::{self, Expiry, UserDetails};
use super::{Preset, directory_id, migration, password_holder, provider_of};
use crate::credential::{self, Cause};
use crate::directory::succession::{self, gives_way, holders};
use crate::directory::{ExternalName, UserState, handover, imported, index, leavers, provision_user, users};
use crate::effective::is_privileged;
use crate::federation::{LinkPolicy, former_owner, identity};
use crate::import::attempt;
use crate::offboarding::end_access_first;
use crate::rows::tables;
use crate::user;
use crate::user::attributes::{self, Attributes};
use crate::{
    AccountId, Context, Email, Label, Principal, ProviderUid, Read, Rejection, Reply, UserId, level,
};

/// What a node has read about a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserEntry {
    /// The value of [`Attribute::Id`](super::Attribute::Id), as text.
    pub subject: ExternalName,
    pub login: ExternalName,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub is_disabled: bool,
    /// A number that grows with each new password, such as `pwdLastSet`.
    pub password_version: u64,
}

impl UserEntry {
    /// The `password_version` of a password that must be changed, as after a reset by a help desk. Any other version follows it.
    pub const TEMPORARY_PASSWORD: u64 = u64::MAX;
    /// The `password_version` if the server does not tell.
    pub const UNKNOWN_PASSWORD: u64 = 0;
}

/// The newest [`UserEntry::password_version`] of a linked user.
pub fn password_version(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<u64>, Rejection> {
    Ok(tables::LDAP_PASSWORD_VERSION.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// The user whom the provider manages for the entry with this ID.
pub fn find_user(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    subject: &ExternalName,
) -> Result<Option<UserId>, Rejection> {
    Ok(users::with_external_id(rows, account, directory_id(provider), subject.as_str())?.first().copied())
}

/// The user whom the provider manages for the entry with this login.
pub(crate) fn find_user_by_login(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    login: &ExternalName,
) -> Result<Option<UserId>, Rejection> {
    let Some(id) = users::find_by_user_name(rows, account, login.as_str())? else { return Ok(None) };
    Ok(subject_of(rows, account, provider, id)?.map(|_| id))
}

/// The ID of the entry of a user whom the provider manages. `None` for a user who was handed over and has no entry yet.
pub fn subject_of(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    user: UserId,
) -> Result<Option<ExternalName>, Rejection> {
    let row = users::managed(rows, account, user)?;
    Ok(row.filter(|row| row.directory == directory_id(provider)).and_then(|row| row.external_id))
}

/// The linked users whom the provider has not disabled, each with the ID of its entry.
pub fn active_users(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
) -> Result<Vec<(String, UserId)>, Rejection> {
    let mut active = Vec::new();
    for (subject, id) in index::linked(rows, account, directory_id(provider), index::USER)? {
        if leavers::find(rows, account, UserId::new(id))?.is_none() {
            active.push((subject, UserId::new(id)));
        }
    }
    Ok(active)
}

/// The linked users who have the login or the email address of an entry, each with the ID of its own entry.
pub fn name_holders(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    entry: &UserEntry,
) -> Result<Vec<(UserId, ExternalName)>, Rejection> {
    let mut linked = Vec::new();
    for id in holders(rows, account, &keys_of(entry))? {
        linked.extend(subject_of(rows, account, provider, id)?.map(|subject| (id, subject)));
    }
    Ok(linked)
}

/// The username of a user whose login somebody else has.
pub fn namesake_login(id: UserId) -> String {
    format!("user-{id}")
}

pub(super) fn store(
    context: &mut Context<'_>,
    source: &Source<'_>,
    new_id: UserId,
    entry: &UserEntry,
    details: &UserDetails,
) -> Result<Outcome, Rejection> {
    let (account, uid) = (context.account, source.provider.uid);
    let linked = find_user(context.rows, account, uid, &entry.subject)?;
    if !source.is_trusted(context, &entry.subject)? {
        return match linked {
            Some(id) => update_from_lagging(context, source, id, entry, details),
            None if entry.is_disabled => Ok(Outcome::default()),
            None => Ok(Skip::StaysDisabled.into()),
        };
    }

    let was_leaver =
        linked.map(|id| leavers::find(context.rows, account, id)).transpose()?.flatten().is_some();
    let outcome = match linked {
        Some(id) => update(context, source, id, entry, details)?,
        None => link(context, source, new_id, entry, details)?,
    };
    if outcome.has_effect() {
        let enabled_at = (was_leaver && !entry.is_disabled).then_some(details.changed_at);
        source.record_change(context, &entry.subject, enabled_at)?;
    }
    Ok(outcome)
}

/// Follows a server that may lag only where it ends access: a disabled entry, and a newer password.
fn update_from_lagging(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
    details: &UserDetails,
) -> Result<Outcome, Rejection> {
    let account = context.account;
    let mut counts = Counts::default();
    if entry.is_disabled {
        let outcome = disable(context, source, id, Some(details.changed_at))?;
        if outcome != Outcome::default() {
            return Ok(outcome);
        }
    }

    let version = entry.password_version;
    if version != UserEntry::TEMPORARY_PASSWORD
        && password_version(context.rows, account, id)?.is_some_and(|known| known < version)
    {
        counts.users_updated = follow_password(context, source, id, entry)?.into();
    }

    // A leaver has no access, so no sync is held for her.
    let is_leaver = leavers::find(context.rows, account, id)?.is_some();
    if is_leaver && !entry.is_disabled {
        return Ok(Outcome { skip: Some(Skip::StaysDisabled), ..counts.into() });
    }

    // An error discards the attempt.
    let rest = attempt(context, |context| {
        let differs = update(context, source, id, entry, details)?.has_effect();
        if differs { Err(Rejection::Misplaced(String::new())) } else { Ok(()) }
    })?;
    let skip = if is_leaver { Skip::StaysDisabled } else { Skip::MayBeOutdated };
    Ok(Outcome { skip: rest.is_err().then_some(skip), ..counts.into() })
}

/// Finds or creates the user of an entry that has none.
fn link(
    context: &mut Context<'_>,
    source: &Source<'_>,
    new_id: UserId,
    entry: &UserEntry,
    details: &UserDetails,
) -> Result<Outcome, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let ended =
        former_owner::find_ended(rows, account, source.provider.uid, entry.subject.as_str(), context.at)?;
    if let Some(ended) = ended.filter(|_| !entry.is_disabled) {
        return Ok(Skip::Ended(ended).into());
    }

    let is_foreign = |email| !source.provider.domains.is_empty() && !source.directory.trusts(email);
    let (id, counts) = match existing_for(context, source, entry)? {
        Some(id) => (id, Counts { users_updated: 1, ..Counts::default() }),
        None if entry.is_disabled => return Ok(Outcome::default()),
        None if !source.provider.creates_users => return Ok(Skip::NotCreated.into()),
        None if entry.email.as_ref().is_some_and(is_foreign) => return Ok(Skip::DomainNotAllowed.into()),
        None => (new_id, Counts { users_created: 1, ..Counts::default() }),
    };
    let (attributes, has_all) = details.merge_into(&attributes::of(rows, account, id)?)?;
    let named = with_free_login(context, source, id, entry)?;
    let take_over = |context: &mut Context<'_>| {
        vacate_names(context, source, id, entry)?;
        if imported::find_waiting(context.rows, context.account, &entry.subject, &entry.login)? == Some(id) {
            handover::link_imported(context, &source.directory, id, &entry.login)?;
        }
        let state = UserState { active: Some(!entry.is_disabled), ..state_of(&named, attributes) };
        let reply = if id == new_id {
            provision_user::create(context, &source.directory, id, &state)?
        } else {
            provision_user::update(context, &source.directory, id, &state)?
        };
        // A disabled entry disables an administrator without taking it over.
        if users::manager_of(context.rows, context.account, id)? == Some(source.directory.id) {
            identity::add(context, id, source.provider, entry.subject.as_str(), identity::AddedBy::Source)?;
            // The versions of an earlier entry say nothing about this one.
            tables::LDAP_PASSWORD_VERSION.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
            follow_password(context, source, id, entry)?;
        }
        Ok(if reply == Reply::Changed(false) { Counts::default() } else { counts })
    };

    let disables = entry.is_disabled && context.level >= level::GUARDS;
    let disable = |context: &mut Context<'_>| {
        Ok(disables
            && attempt(context, |context| provision_user::disable(context, &source.directory, id))?
                == Ok(true))
    };
    let stored = end_access_first(context, disable, take_over)?;

    let mut outcome = stored.rest.map_or_else(|rejection| skip_for(rejection).into(), Outcome::from);
    if stored.ended {
        outcome.counts = Counts { users_disabled: 1, ..Counts::default() };
    } else if outcome.has_effect() {
        let skip = follow_expiry(context, id, entry, details)?.skip;
        outcome.skip = skip.or((!has_all).then_some(Skip::AttributesTooLarge));
    }
    Ok(outcome)
}

/// Disables a user whose entry is missing or disabled. Of the latter, `disabled_at` is the [`UserDetails::changed_at`].
pub(super) fn disable(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: UserId,
    disabled_at: Option<u64>,
) -> Result<Outcome, Rejection> {
    let subject = subject_of(context.rows, context.account, source.provider.uid, id)?;
    let Some(subject) = subject else { return Ok(Outcome::default()) };
    let is_news =
        disabled_at.map(|at| source.predates_enabling(context, &subject, at)).transpose()? == Some(false);
    if !is_news && !source.may_remove(context, &subject)? {
        let is_active = leavers::find(context.rows, context.account, id)?.is_none();
        return Ok(Outcome { skip: is_active.then_some(Skip::MayBeOutdated), ..Outcome::default() });
    }

    let user = user::existing(context.rows, context.account, id)?;
    let is_disabled = leavers::set_active(context, source.directory.id, &user, false)?;
    if is_disabled {
        source.record_change(context, &subject, None)?;
    }
    Ok(Counts { users_disabled: is_disabled.into(), ..Counts::default() }.into())
}

/// Updates a linked user. A login or an email address that is taken holds nothing else back.
fn update(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
    details: &UserDetails,
) -> Result<Outcome, Rejection> {
    let (before, directory) = (user::existing(context.rows, context.account, id)?, &source.directory);
    let entry = &with_free_login(context, source, id, entry)?;
    let (attributes, has_all) = details.merge_into(&attributes::of(context.rows, context.account, id)?)?;
    let (mut outcome, mut is_updated) = (Outcome::default(), follow_password(context, source, id, entry)?);
    let disable = |context: &mut Context<'_>| {
        Ok(entry.is_disabled && leavers::set_active(context, directory.id, &before, false)?)
    };
    // A long sync must not undo what a sign-in has read since.
    let may_enable = !entry.is_disabled && before.updated_at <= source.read_at;
    let store = |context: &mut Context<'_>, entry: &UserEntry| {
        vacate_names(context, source, id, entry)?;
        let state = UserState { active: may_enable.then_some(true), ..state_of(entry, attributes.clone()) };
        let reply = provision_user::update(context, directory, id, &state)?;
        let is_relinked =
            identity::add(context, id, source.provider, entry.subject.as_str(), identity::AddedBy::Source)?;
        Ok(reply != Reply::Changed(false) || is_relinked)
    };

    let stored = end_access_first(context, disable, |context| store(context, entry))?;
    outcome.counts.users_disabled = stored.ended.into();
    match stored.rest {
        Ok(is_changed) => is_updated |= is_changed,
        // A leaver's names may belong to a successor by now.
        Err(_) if entry.is_disabled => {}
        Err(rejection) => {
            outcome.skip = Some(skip_for(rejection));
            let rest = without_taken_names(context, source, id, entry)?;
            is_updated |= attempt(context, |context| store(context, &rest))? == Ok(true);
        }
    }

    let dated = follow_expiry(context, id, entry, details)?;
    is_updated |= dated.has_effect();
    outcome.skip = outcome.skip.or(dated.skip).or((!has_all).then_some(Skip::AttributesTooLarge));
    outcome.counts.users_updated = u64::from(is_updated && outcome.counts.users_disabled == 0);
    Ok(outcome)
}

fn follow_expiry(
    context: &mut Context<'_>,
    id: UserId,
    entry: &UserEntry,
    details: &UserDetails,
) -> Result<Outcome, Rejection> {
    let follow = |context: &mut Context<'_>| {
        let is_changed = details::follow_expiry(context, id, details.expiry)?;
        Ok(Counts { users_updated: is_changed.into(), ..Counts::default() }.into())
    };
    let sets_date = matches!(details.expiry, Expiry::At(_)) && !entry.is_disabled;
    if sets_date { keep_last_administrator(context, follow) } else { follow(context) }
}

/// The entry as a namesake, if a user of another LDAP provider has its login. A user who has a login of her own keeps that.
fn with_free_login(
    context: &Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
) -> Result<UserEntry, Rejection> {
    let (rows, account, uid) = (&*context.rows, context.account, source.provider.uid);
    let login = ExternalName::parse("login", &namesake_login(id))?;
    let has_own = users::managed(rows, account, id)?.is_some_and(|row| row.user_name != login);
    if has_own || context.level < level::DOMAIN_CONTROLLERS {
        return Ok(entry.clone());
    }

    for holder in holders(rows, account, &[entry.login.folded()])? {
        if provider_of(rows, account, holder)?.is_some_and(|other| other.uid != uid) {
            return Ok(UserEntry { login, ..entry.clone() });
        }
    }
    Ok(entry.clone())
}

/// What a linked user can have of its entry. The old email address goes, because its mailbox may be somebody else's by now. The
/// old login stays, unless the new one belongs to a user of the same directory: the two may have swapped.
fn without_taken_names(
    context: &Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
) -> Result<UserEntry, Rejection> {
    let (rows, account, directory) = (&*context.rows, context.account, Some(source.directory.id));
    let rival = |key: String| {
        for other in holders(rows, account, &[key])? {
            if other != id && !gives_way(context, &source.directory, other)? {
                return Ok(Some(other));
            }
        }
        Ok::<_, Rejection>(None)
    };
    let mut rest = entry.clone();
    if let Some(email) = &entry.email
        && rival(email.folded())?.is_some()
    {
        rest.email = None;
    }
    if let Some(other) = rival(entry.login.folded())? {
        rest.login = if users::manager_of(rows, account, other)? == directory {
            ExternalName::parse("login", &namesake_login(id))?
        } else {
            users::managed(rows, account, id)?.ok_or(Rejection::Damaged)?.user_name
        };
    }
    Ok(rest)
}

/// The user who is not linked yet, and whom the entry may take over.
fn existing_for(
    context: &Context<'_>,
    source: &Source<'_>,
    entry: &UserEntry,
) -> Result<Option<UserId>, Rejection> {
    let (rows, account, provider) = (&*context.rows, context.account, source.provider);
    let is_unlinked = |id| Ok::<_, Rejection>(subject_of(rows, account, provider.uid, id)?.is_none());
    if let Some(id) = identity::owner(rows, account, provider.uid, entry.subject.as_str())?
        && is_unlinked(id)?
    {
        return Ok(Some(id));
    }
    if let Some(id) = imported::find_waiting(rows, account, &entry.subject, &entry.login)? {
        return Ok(Some(id));
    }
    if entry.is_disabled {
        return Ok(None);
    }
    // In many directories, people can edit their own email address.
    let by_login = holders(rows, account, &[entry.login.folded()])?;
    for id in holders(rows, account, &keys_of(entry))? {
        if users::manager_of(rows, account, id)? == Some(source.directory.id)
            && is_unlinked(id)?
            && (by_login.contains(&id) || !is_privileged(rows, account, id)?)
        {
            return Ok(Some(id));
        }
    }
    let links = |email: &&Email| provider.link == LinkPolicy::VerifiedEmail && source.directory.trusts(email);
    let Some(email) = entry.email.as_ref().filter(links) else { return Ok(None) };
    let Some(holder) = tables::USER_EMAIL.get(rows, account, email.folded().as_bytes())? else {
        return Ok(None);
    };
    let may_link = is_unlinked(holder.value)? && !user::existing(rows, account, holder.value)?.is_root;
    Ok(may_link.then_some(holder.value))
}

fn keys_of(entry: &UserEntry) -> Vec<String> {
    std::iter::once(entry.login.folded()).chain(entry.email.as_ref().map(Email::folded)).collect()
}

/// Takes the names that an active entry needs from the directory's leavers.
fn vacate_names(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
) -> Result<(), Rejection> {
    if entry.is_disabled {
        return Ok(());
    }
    succession::vacate_names(context, &source.directory, id, &keys_of(entry))
}

fn state_of(entry: &UserEntry, attributes: Attributes) -> UserState {
    UserState {
        user_name: entry.login.clone(),
        external_id: Some(entry.subject.clone()),
        email: entry.email.clone(),
        first_name: entry.first_name.clone(),
        last_name: entry.last_name.clone(),
        attributes,
        active: None,
        password: None,
    }
}

/// Deletes a password that the user must not have here, and ends the user's sessions if the one there is new. Returns whether
/// anything changed.
fn follow_password(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: UserId,
    entry: &UserEntry,
) -> Result<bool, Rejection> {
    let (account, key) = (context.account, id.uuid().as_bytes());
    let has_own = tables::PASSWORD.has(context.rows, account, key)
        || crate::password_source::is_waiting(context.rows, account, id);
    let loses_own = has_own && password_holder(context.rows, account, id)?.is_some();
    if loses_own {
        migration::revoke_if_pending(context, id)?;
        credential::revoke(context, id, Cause::PasswordMovedToDirectory)?;
    }

    let (known, version) = (password_version(context.rows, account, id)?, entry.password_version);
    let is_guarded = context.level >= level::GUARDS;
    // Replicas lag, so only a greater version is new.
    let is_old = |known| version == known || (version < known && known != UserEntry::TEMPORARY_PASSWORD);
    if known.is_some_and(|known| is_old(known) || (is_guarded && version == UserEntry::UNKNOWN_PASSWORD)) {
        return Ok(loses_own);
    }
    tables::LDAP_PASSWORD_VERSION.put(context.rows, account, key, &version)?;

    // Every user of Active Directory has a version, so the first one that can be read shows no change. In OpenLDAP it does. A
    // migrated password goes in any case, because a reset may have gone unnoticed.
    let became_readable = is_guarded
        && known == Some(UserEntry::UNKNOWN_PASSWORD)
        && version != UserEntry::TEMPORARY_PASSWORD
        && source.provider.ldap().is_some_and(|ldap| ldap.preset == Preset::ActiveDirectory);
    if known.is_some() && (has_own || !became_readable) {
        // A reset after a leak must also stop the migrated copy. The next sign-in migrates the new password.
        credential::revoke(context, id, Cause::DirectoryPasswordChanged)?;
        crate::audit::append_beside(
            context,
            "user.set-password",
            Principal::User(id).to_string(),
            super::CAUSE,
        )?;
    }
    Ok(true)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "other rejections explain themselves")]
fn skip_for(rejection: Rejection) -> Skip {
    match rejection {
        Rejection::NameTaken => Skip::NameTaken,
        Rejection::EmailTaken => Skip::EmailTaken,
        Rejection::Forbidden(_) => Skip::NotHandedOver,
        other => Skip::Rejected(other),
    }
}
