//! Users: the root user of an account, and all people who sign in to it.

pub mod attributes;
mod command;
pub mod deleted_logins;
pub mod deletion;
pub(crate) mod events;
pub mod list;
mod names;
mod status;
#[cfg(test)]
mod tests;

use names::{claim, release};
use serde::{Deserialize, Serialize};

use crate::credential::origin;
use crate::credential::{self, Bounds, Cause, Revocation};
use crate::ldap::posix;
use crate::mail::outbox::Notice;
use crate::rows::tables;
use crate::{
    AccountId, Context, Email, Label, Noun, PasswordHash, Principal, Read, Rejection, Reply, RoleName, Rows,
    Stored, Timestamp, UserId, UserName, account, address, directory, factor, import, level, lockout, mail,
    membership, openid, self_service,
};
pub use command::{PasswordlessUser, UserCommand};
pub(crate) use status::{set_status, switch};

/// A person. A user has a `name`, an `email`, or both, and signs in with either.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    pub id: UserId,
    pub is_root: bool,
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub status: UserStatus,
    /// Raised to end all sessions at once; see [`crate::principal::Standing::epoch`].
    pub epoch: u64,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// Whether a user may sign in and act.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserStatus {
    Active,
    /// Temporary: the user keeps name, address and roles.
    Disabled,
    /// Final: name and address are free again, and the roles are removed.
    Deleted,
}

/// A stored password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Password {
    pub hash: PasswordHash,
    /// When the password was set. A new hash of the same password does not change this time.
    pub set_at: Timestamp,
    /// Hashes of earlier passwords, newest first: the password policy may forbid their reuse.
    pub previous: Vec<PasswordHash>,
}

/// The most earlier passwords that are stored.
pub const MAX_PASSWORD_HISTORY: u8 = 24;

/// The data of a new user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUser {
    pub id: UserId,
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub password: PasswordHash,
    /// The initial roles. If the root user creates the user, the roles need not exist yet, as in KatamariIAM.
    pub roles: Vec<RoleName>,
}

impl NewUser {
    pub(crate) fn without_password(&self) -> PasswordlessUser {
        let Self { id, name, email, first_name, last_name, password: _, roles } = self.clone();
        PasswordlessUser { id, name, email, first_name, last_name, roles }
    }
}

/// The changes to a user. `None` keeps a field, an empty label clears it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserChanges {
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
}

/// The identifiers that a user can sign in with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Login {
    Name,
    Email,
}

impl User {
    /// Whether the user may sign in and act.
    pub fn is_active(&self) -> bool {
        self.status == UserStatus::Active
    }

    /// The name of the user, or the e-mail address if there is no name.
    pub fn login(&self) -> String {
        let name = self.name.as_ref().map(ToString::to_string);
        name.or_else(|| self.email.as_ref().map(ToString::to_string)).unwrap_or_default()
    }
}

/// The user with this id, including deleted users.
pub fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Stored<User>>, Rejection> {
    tables::USER.get(rows, account, user.uuid().as_bytes())
}

/// The user who signs in with this e-mail address or name. Deleted users have neither. An exact match comes first.
/// Other spellings of the same address count only if they all lead to one user.
pub fn find_by_login(rows: &dyn Read, account: AccountId, login: &str) -> Result<Option<UserId>, Rejection> {
    find_by_spellings(rows, account, login, &other_spellings(login))
}

/// The same, for a command that carries the other spellings: they depend on the Unicode version of the program.
pub(crate) fn find_by_spellings(
    rows: &dyn Read,
    account: AccountId,
    login: &str,
    others: &[String],
) -> Result<Option<UserId>, Rejection> {
    if let Some(user) = find_as_written(rows, account, login)? {
        return Ok(Some(user));
    }
    Ok(match of_keys(rows, account, others.iter().cloned())?.as_slice() {
        [user] => Some(*user),
        _ => None,
    })
}

/// The other spellings under which an address may be stored, from before addresses were normalized.
pub fn other_spellings(login: &str) -> Vec<String> {
    // The first key is the login as it is written.
    address::keys_of(login).into_iter().skip(1).collect()
}

/// The same, without other spellings of the address.
pub(crate) fn find_as_written(
    rows: &dyn Read,
    account: AccountId,
    login: &str,
) -> Result<Option<UserId>, Rejection> {
    Ok(of_key(rows, account, &login.to_lowercase())?.first().copied())
}

/// All users whom a login may mean: several if one address was stored in several spellings.
pub fn with_login(rows: &dyn Read, account: AccountId, login: &str) -> Result<Vec<UserId>, Rejection> {
    of_keys(rows, account, address::keys_of(login))
}

/// All users who have this login in another spelling, from before addresses were normalized.
pub fn with_other_spelling(
    rows: &dyn Read,
    account: AccountId,
    login: &str,
) -> Result<Vec<UserId>, Rejection> {
    of_keys(rows, account, other_spellings(login))
}

fn of_keys(
    rows: &dyn Read,
    account: AccountId,
    keys: impl IntoIterator<Item = String>,
) -> Result<Vec<UserId>, Rejection> {
    let mut users = Vec::new();
    for key in keys {
        for user in of_key(rows, account, &key)? {
            if !users.contains(&user) {
                users.push(user);
            }
        }
    }
    Ok(users)
}

fn of_key(rows: &dyn Read, account: AccountId, key: &str) -> Result<Vec<UserId>, Rejection> {
    let by_email = tables::USER_EMAIL.get(rows, account, key.as_bytes())?;
    let by_name = tables::USER_NAME.get(rows, account, key.as_bytes())?;
    Ok(by_email.into_iter().chain(by_name).map(|row| row.value).collect())
}

/// The stored password. Only a change of the password changes its revision.
pub fn find_password(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<Stored<Password>>, Rejection> {
    tables::PASSWORD.get(rows, account, user.uuid().as_bytes())
}

/// At most `limit` users that follow `after`, ordered by id, without deleted users.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<UserId>,
    limit: usize,
) -> Result<Vec<Stored<User>>, Rejection> {
    let mut users = Vec::new();
    let mut cursor = after.map(|id| id.uuid().as_bytes().to_vec());
    while users.len() < limit {
        let page = tables::USER.scan(rows, account, &[], cursor.as_deref(), limit)?;
        let is_last = page.len() < limit;
        cursor = page.last().map(|(key, _)| key.clone());
        users.extend(
            page.into_iter().map(|(_, row)| row).filter(|row| row.value.status != UserStatus::Deleted),
        );
        if is_last {
            break;
        }
    }
    users.truncate(limit);
    Ok(users)
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewUser, is_root: bool) -> Result<Reply, Rejection> {
    insert(context, &new.without_password(), Some(new.password.clone()), is_root)
}

pub(crate) fn insert(
    context: &mut Context<'_>,
    new: &PasswordlessUser,
    password: Option<PasswordHash>,
    is_root: bool,
) -> Result<Reply, Rejection> {
    if new.name.is_none() && new.email.is_none() {
        return Err(Rejection::invalid("name", "a user has a name, an e-mail address, or both"));
    }
    if is_root && new.email.is_none() {
        return Err(Rejection::invalid("email", "a root user has an e-mail address"));
    }
    if find(context.rows, context.account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    check_new_name(context, new.name.as_ref())?;
    self_service::check_new(context, new.name.as_ref())?;
    let user = User {
        id: new.id,
        is_root,
        name: new.name.clone(),
        email: new.email.clone(),
        first_name: new.first_name.clone(),
        last_name: new.last_name.clone(),
        status: UserStatus::Active,
        epoch: 0,
        created_at: context.at,
        updated_at: context.at,
    };
    store_new(context, &user, password)?;
    openid::keycloak::subject::exclude_chosen_name(context, &user)?;
    openid::email::written(context, user.id, user.email.as_ref())?;
    for role in &new.roles {
        membership::add(context, &Principal::User(new.id), role)?;
    }
    Ok(Reply::Done)
}

/// Stores a new user whose ID and names have been checked.
pub(crate) fn store_new(
    context: &mut Context<'_>,
    user: &User,
    password: Option<PasswordHash>,
) -> Result<(), Rejection> {
    claim(context, user, None)?;
    save(context.rows, context.account, user)?;
    posix::assign(context, user.id.uuid())?;
    mail::invitation::pass_on_date(context, user)?;

    let Some(hash) = password else { return Ok(()) };
    let password = Password { hash, set_at: context.at, previous: Vec::new() };
    tables::PASSWORD.put(context.rows, context.account, user.id.uuid().as_bytes(), &password)
}

pub(crate) fn update(
    context: &mut Context<'_>,
    id: UserId,
    changes: &UserChanges,
) -> Result<Reply, Rejection> {
    let before = existing(context.rows, context.account, id)?;
    let is_changed = change(context, &before, changes)?;
    if changes.email.is_some() && changes.email != before.email {
        mail::address_changed(context, &before, changes.email.as_ref())?;
    }
    Ok(Reply::Changed(is_changed))
}

/// Changes the user, without what follows a change of the address. Returns whether anything changed.
pub(crate) fn change(
    context: &mut Context<'_>,
    before: &User,
    changes: &UserChanges,
) -> Result<bool, Rejection> {
    let mut user = before.clone();
    let label = |new: &Option<Label>, old: &Option<Label>| match new {
        Some(text) if text.as_str().is_empty() => None,
        Some(text) => Some(text.clone()),
        None => old.clone(),
    };
    user.first_name = label(&changes.first_name, &before.first_name);
    user.last_name = label(&changes.last_name, &before.last_name);
    user.name = changes.name.clone().or_else(|| before.name.clone());
    user.email = changes.email.clone().or_else(|| before.email.clone());
    if user == *before {
        return Ok(false);
    }
    directory::guard::user(context, user.id)?;
    if user.name.as_ref().map(UserName::folded) != before.name.as_ref().map(UserName::folded) {
        check_new_name(context, user.name.as_ref())?;
    }
    if user.name != before.name {
        self_service::check_rename(context, &user)?;
    }
    user.updated_at = context.at;
    claim(context, &user, Some(before))?;
    save(context.rows, context.account, &user)?;
    Ok(true)
}

/// Gives a user the names and the address of `wanted`, for the directory that manages the user.
pub(crate) fn set_names(context: &mut Context<'_>, wanted: &User) -> Result<(), Rejection> {
    let before = existing(context.rows, context.account, wanted.id)?;
    let User { name, email, first_name, last_name, .. } = wanted.clone();
    let user = User { name, email, first_name, last_name, updated_at: context.at, ..before };
    claim(context, &user, Some(&before))?;
    save(context.rows, context.account, &user)
}

/// Removes an address that may be another person's, without an email. A user who has no other login gets a generated name.
pub(crate) fn revoke_address(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = existing(context.rows, context.account, id)?;
    // The time keeps others from taking this name first.
    let name =
        user.name.clone().map_or_else(|| UserName::parse(&format!("user-{id}-{}", context.at.0)), Ok)?;

    mail::address_assigned(context, id)?;
    set_names(context, &User { name: Some(name), email: None, ..user })
}

/// Removes the name or the e-mail address of a user. The user keeps the other one.
pub(crate) fn remove_login(context: &mut Context<'_>, id: UserId, login: Login) -> Result<Reply, Rejection> {
    let before = existing(context.rows, context.account, id)?;
    let mut user = before.clone();
    let field = match login {
        Login::Name => {
            user.name = None;
            "name"
        }
        Login::Email => {
            user.email = None;
            "email"
        }
    };
    if user == before {
        return Ok(Reply::Changed(false));
    }
    directory::guard::user(context, id)?;
    if user.name.is_none() && user.email.is_none() {
        return Err(Rejection::invalid(field, "a user keeps a name or an e-mail address"));
    }
    if user.is_root && user.email.is_none() {
        return Err(Rejection::invalid(field, "a root user has an e-mail address"));
    }
    if login == Login::Email {
        crate::factor::remember_address(context, &before)?;
    }

    user.updated_at = context.at;
    claim(context, &user, Some(&before))?;
    save(context.rows, context.account, &user)?;
    if login == Login::Email {
        mail::address_changed(context, &before, None)?;
    }
    Ok(Reply::Changed(true))
}

pub(crate) fn set_password(
    context: &mut Context<'_>,
    id: UserId,
    hash: &PasswordHash,
    history: u8,
) -> Result<Reply, Rejection> {
    replace_password(context, id, hash, history)?;
    if !directory::guard::is_caller(context) {
        let is_set = mail::names_administrator(context, id);
        let notice = if is_set { Notice::PasswordSetByAdministrator } else { Notice::PasswordChanged };
        mail::outbox::notify(context, id, notice)?;
    }
    Ok(Reply::Done)
}

/// Sets the password and ends the user's sessions, without an email.
pub(crate) fn replace_password(
    context: &mut Context<'_>,
    id: UserId,
    hash: &PasswordHash,
    history: u8,
) -> Result<(), Rejection> {
    let mut user = existing(context.rows, context.account, id)?;
    directory::ldap::check_local_password(context.rows, context.account, id)?;
    let mut previous = match find_password(context.rows, context.account, id)? {
        Some(Stored { value, .. }) => [vec![value.hash], value.previous].concat(),
        None => Vec::new(),
    };
    previous.truncate(usize::from(history.min(MAX_PASSWORD_HISTORY)));
    // An attacker who guessed codes knew only the old password.
    factor::reset_attempts(context, id)?;
    crate::password_source::forget(context, id);
    let password = Password { hash: hash.clone(), set_at: context.at, previous };
    tables::PASSWORD.put(context.rows, context.account, id.uuid().as_bytes(), &password)?;
    user.updated_at = context.at;
    save(context.rows, context.account, &user)?;

    let bounds = Bounds { own_session: context.caller.session(), ..Bounds::default() };
    credential::revoke_within(context, id, Cause::PasswordChanged, bounds)?;
    mail::password_changed(context, id)
}

/// Deletes the password, because an attacker may know it.
pub(crate) fn revoke_password(context: &mut Context<'_>, revocation: &Revocation) {
    let id = revocation.user();
    tables::PASSWORD.delete(context.rows, context.account, id.uuid().as_bytes());
    crate::password_source::forget(context, id);
}

pub(crate) fn rehash(context: &mut Context<'_>, id: UserId, hash: &PasswordHash) -> Result<Reply, Rejection> {
    existing(context.rows, context.account, id)?;
    let found = find_password(context.rows, context.account, id)?;
    let mut password = found.ok_or(Rejection::NotFound(Noun::User))?.value;
    password.hash = hash.clone();
    tables::PASSWORD.put(context.rows, context.account, id.uuid().as_bytes(), &password)?;
    Ok(Reply::Done)
}

pub(crate) fn delete(context: &mut Context<'_>, id: UserId) -> Result<Reply, Rejection> {
    let mut user = existing(context.rows, context.account, id)?;
    directory::guard::deletion(context, id)?;
    crate::offboarding::record::keep_draft(context, &user)?;
    mail::approval::deny(context, &user)?;
    directory::users::forget(context, id)?;
    import::forget_user(context, id)?;
    deleted_logins::keep(context, &user)?;
    release(context, &mut user)?;
    deletion::forget(context, id)?;
    if user.is_root {
        account::close(context)?;
    }

    // The account may be reopened, and then its root user must be as before.
    if !user.is_root || context.level < level::ORDINARY_LIFE {
        membership::remove_all(context, &Principal::User(id))?;
        factor::demand::forget(context, id);
        openid::email::forget(context, id);
        mail::forget(context, id)?;
        credential::revoke(context, id, Cause::UserDeleted)?;
        origin::forget_user(context, id)?;
    } else {
        credential::revoke(context, id, Cause::AccountClosed)?;
    }
    lockout::forget(context, id);
    crate::alert::state::forget_user(context, id)?;
    crate::sign_in::failures::forget(context, id)?;

    user.status = UserStatus::Deleted;
    user.epoch = existing(context.rows, context.account, id)?.epoch;
    user.updated_at = context.at;
    save(context.rows, context.account, &user)?;
    crate::provisioning::erase_user(context, id)?;
    Ok(Reply::Done)
}

/// Restores the root user of a reopened account, with the old names and, unless a new one is given, the old password.
pub(crate) fn revive(
    context: &mut Context<'_>,
    id: UserId,
    email: Option<&Email>,
    password: Option<&PasswordHash>,
) -> Result<(), Rejection> {
    let mut user = find(context.rows, context.account, id)?.ok_or(Rejection::NotFound(Noun::User))?.value;
    user.status = UserStatus::Active;
    user.updated_at = context.at;
    if let Some(email) = email {
        user.email = Some(email.clone());
    }
    claim(context, &user, None)?;
    save(context.rows, context.account, &user)?;
    credential::revoke(context, id, Cause::AccountReopened)?;
    if let Some(hash) = password {
        let password = Password { hash: hash.clone(), set_at: context.at, previous: Vec::new() };
        return tables::PASSWORD.put(context.rows, context.account, id.uuid().as_bytes(), &password);
    }
    if find_password(context.rows, context.account, id)?.is_none() {
        return Err(Rejection::invalid("password", "the root user has none any more: give a new one"));
    }
    Ok(())
}

/// Refuses a name that could be read as an id or a reserved word. Older releases do not have this rule.
pub(crate) fn check_new_name(context: &Context<'_>, name: Option<&UserName>) -> Result<(), Rejection> {
    match name {
        Some(name) if context.level >= level::ORDINARY_LIFE => name.check_new(),
        Some(_) | None => Ok(()),
    }
}

/// Gives the user a new revision.
pub(crate) fn touch(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = User { updated_at: context.at, ..existing(context.rows, context.account, id)? };
    save(context.rows, context.account, &user)
}

/// Ends all current sessions of the user.
pub(crate) fn next_epoch(context: &mut Context<'_>, id: UserId) -> Result<u64, Rejection> {
    let mut user = existing(context.rows, context.account, id)?;
    user.raise_epoch(context)?;
    save(context.rows, context.account, &user)?;
    Ok(user.epoch)
}

/// The user, if it exists and is not deleted.
pub(crate) fn existing(rows: &dyn Read, account: AccountId, id: UserId) -> Result<User, Rejection> {
    match find(rows, account, id)? {
        Some(row) if row.value.status != UserStatus::Deleted => Ok(row.value),
        _ => Err(Rejection::NotFound(Noun::User)),
    }
}

fn save(rows: &mut dyn Rows, account: AccountId, user: &User) -> Result<(), Rejection> {
    tables::USER.put(rows, account, user.id.uuid().as_bytes(), user)
}
