//! Lazy migration: the previous identity provider verifies the password of an imported user once.
//!
//! # Why only marked users are asked for
//! A source decides who signs in, and receives what is typed. So it is asked only for users whom an import has marked, and
//! only until they have a password here. It never learns of unknown logins, and never decides about an operator.

use serde::{Deserialize, Serialize};

use crate::credential::origin::non_operators;
use crate::rows::tables;
use crate::user::{self, Password};
use crate::webhook::WebhookUrl;
use crate::{
    AccountId, Context, Lifetime, PasswordHash, Principal, Read, Rejection, Reply, Sealed, Stored, Timestamp,
    UserId, account, factor, federation, lockout, operator,
};

/// The system that knows the passwords of the waiting users. An account has at most one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordSource {
    pub kind: SourceKind,
    pub url: WebhookUrl,
    pub client_id: Option<String>,
    pub client_secret: Option<Sealed>,
    /// From this time on, the source is not asked. A forgotten source must not decide sign-ins for ever.
    pub until: Timestamp,
}

/// The protocol of a source. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SourceKind {
    Cognito,
    Okta,
    /// The password grant of OAuth 2.0.
    OAuth,
    Http,
}

/// A user whose password only the source knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AwaitedPassword {
    /// The login at the source. It does not follow changes here, so nobody can rename a user into another's password.
    pub login: String,
    /// The ID at the source.
    pub source_id: Option<String>,
}

/// A password that the source has accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigratedPassword {
    pub user: UserId,
    pub password: PasswordHash,
    /// The revision of the source that was asked.
    pub source_revision: u64,
    /// Whether the source asked for a second factor.
    pub needs_factor: bool,
}

/// The last time that the source gave no usable response. Administrators of an account cannot read the logs of the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceError {
    pub at: Timestamp,
    pub reason: String,
}

const MAX_REASON_BYTES: usize = 300;
pub const DEFAULT_LIFETIME: Lifetime = Lifetime::from_secs(90 * 86_400);
/// How far ahead `until` may be.
pub const MAX_LIFETIME: Lifetime = Lifetime::from_secs(366 * 86_400);
pub const MAX_CLIENT_ID_BYTES: usize = 256;

impl SourceKind {
    pub const ALL: [Self; 4] = [Self::Cognito, Self::Okta, Self::OAuth, Self::Http];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Cognito => "cognito",
            Self::Okta => "okta",
            Self::OAuth => "oauth",
            Self::Http => "http",
        }
    }

    pub fn parse(name: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|kind| kind.name() == name);
        found.ok_or_else(|| Rejection::invalid("kind", "must be `cognito`, `okta`, `oauth` or `http`"))
    }
}

/// The source of the account, also after its end.
pub fn find(rows: &dyn Read, account: AccountId) -> Result<Option<Stored<PasswordSource>>, Rejection> {
    tables::PASSWORD_SOURCE.get(rows, account, &[])
}

/// The last error since the source was set.
pub fn last_error(rows: &dyn Read, account: AccountId) -> Result<Option<SourceError>, Rejection> {
    Ok(tables::PASSWORD_SOURCE_ERROR.get(rows, account, &[])?.map(|row| row.value))
}

/// The number of users who have no password yet, and would be asked for.
pub fn count_waiting(rows: &dyn Read, account: AccountId) -> usize {
    tables::AWAITED_PASSWORD.count(rows, account, &[], usize::MAX)
}

/// Whether the user was imported for lazy migration, and has had no password since.
pub fn is_waiting(rows: &dyn Read, account: AccountId, user: UserId) -> bool {
    tables::AWAITED_PASSWORD.has(rows, account, user.uuid().as_bytes())
}

/// What the source knows a waiting user by.
pub fn find_awaited(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<AwaitedPassword>, Rejection> {
    Ok(tables::AWAITED_PASSWORD.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// The source and what it knows the user by, if it may be asked about this user now.
pub fn find_for(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    now: Timestamp,
) -> Result<Option<(Stored<PasswordSource>, AwaitedPassword)>, Rejection> {
    let Some(awaited) = find_awaited(rows, account, user)? else {
        return Ok(None);
    };
    let may_ask = account::open_account(rows, account).is_ok()
        && user::find(rows, account, user)?.is_some_and(|row| row.value.is_active() && !row.value.is_root)
        && user::find_password(rows, account, user)?.is_none()
        && operator::rights(rows, account, &Principal::User(user))?.is_none()
        && !federation::exclusive::applies_to(rows, account, user)?
        && lockout::find(rows, account, user)?.locked_until(now).is_none();
    let source = find(rows, account)?.filter(|source| may_ask && now < source.value.until);
    Ok(source.map(|source| (source, awaited)))
}

/// Marks an imported user. Does nothing if the user has a password.
pub(crate) fn await_password(
    context: &mut Context<'_>,
    user: UserId,
    login: &str,
    source_id: Option<&str>,
) -> Result<(), Rejection> {
    if user::find_password(context.rows, context.account, user)?.is_some() {
        return Ok(());
    }
    let awaited = AwaitedPassword { login: login.to_owned(), source_id: source_id.map(str::to_owned) };
    tables::AWAITED_PASSWORD.put(context.rows, context.account, user.uuid().as_bytes(), &awaited)
}

/// Ends the waiting, because the user's password was set or deleted here.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    if is_waiting(context.rows, context.account, user) {
        tables::AWAITED_PASSWORD.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}

pub(crate) fn set(context: &mut Context<'_>, source: &PasswordSource) -> Result<Reply, Rejection> {
    account::open_account(context.rows, context.account)?;
    if source.until <= context.at || source.until > context.at.plus(MAX_LIFETIME) {
        return Err(Rejection::invalid("until", "must be in the future, and at most a year ahead"));
    }
    let is_valid = |id: &str| (1..=MAX_CLIENT_ID_BYTES).contains(&id.len()) && !id.contains(char::is_control);
    if source.client_id.as_deref().is_some_and(|id| !is_valid(id)) {
        return Err(Rejection::invalid("client_id", "must have 1 to 256 characters, on one line"));
    }
    if source.client_id.is_none() && matches!(source.kind, SourceKind::Cognito | SourceKind::OAuth) {
        return Err(Rejection::invalid("client_id", "is required for `cognito` and `oauth`"));
    }
    tables::PASSWORD_SOURCE.put(context.rows, context.account, &[], source)?;
    tables::PASSWORD_SOURCE_ERROR.delete(context.rows, context.account, &[]);
    Ok(Reply::Done)
}

/// The users keep waiting, so that another source can be set.
pub(crate) fn delete(context: &mut Context<'_>) -> Reply {
    let exists = tables::PASSWORD_SOURCE.has(context.rows, context.account, &[]);
    if exists {
        tables::PASSWORD_SOURCE.delete(context.rows, context.account, &[]);
        tables::PASSWORD_SOURCE_ERROR.delete(context.rows, context.account, &[]);
    }
    Reply::Changed(exists)
}

/// Ignores the error of a source that was replaced meanwhile.
pub(crate) fn record_error(
    context: &mut Context<'_>,
    source_revision: u64,
    reason: &str,
) -> Result<Reply, Rejection> {
    if find(context.rows, context.account)?.is_none_or(|source| source.revision != source_revision) {
        return Ok(Reply::Changed(false));
    }
    let reason = reason.get(..reason.floor_char_boundary(MAX_REASON_BYTES)).unwrap_or_default().to_owned();
    let error = SourceError { at: context.at, reason };
    tables::PASSWORD_SOURCE_ERROR.put(context.rows, context.account, &[], &error)?;
    Ok(Reply::Changed(true))
}

/// The password is not new to its user, so no session ends and no email is sent.
pub(crate) fn migrate(context: &mut Context<'_>, migrated: &MigratedPassword) -> Result<Reply, Rejection> {
    let user = migrated.user;
    let found = find_for(context.rows, context.account, user, context.at)?;
    if found.is_none_or(|(source, _)| source.revision != migrated.source_revision) {
        return Ok(Reply::Changed(false));
    }
    let password = Password { hash: migrated.password.clone(), set_at: context.at, previous: Vec::new() };
    tables::PASSWORD.put(context.rows, context.account, user.uuid().as_bytes(), &password)?;
    forget(context, user);
    crate::import::record_migration(context, user)?;
    non_operators::record_source(context, user)?;
    if migrated.needs_factor {
        factor::demand::from_user(context, user)?;
    }
    Ok(Reply::Changed(true))
}
