//! Lockout: limits how many passwords an attacker can guess, no matter which nodes receive the attempts.
//!
//! # Why in the log
//! Several nodes may check passwords of one user at the same time, and each learns of the others' failures only later. So no
//! client learns the result of an attempt before the attempt is in the log. There it is counted, and the count decides what
//! the client may learn. A correct password that comes after too many wrong ones opens no session, no matter when a node
//! checked it.
//!
//! # Why two kinds of sources
//! If strangers can cause a lockout, they can use it against the owner of the account. So the addresses from which the user
//! signed in recently are counted separately: strangers lock out only strangers.
//!
//! # Why a locked user may still learn that the password is right
//! Clients of Keystone get `account_locked` if the password is correct and `invalid_grant` if it is not. This tells an
//! attacker whether a guess is right. So only [`JUDGED_WHILE_LOCKED`] attempts are answered like this in each lockout. After
//! that, all attempts get the answer for a wrong password until the lockout ends.

// `std::net` also has sockets, which the domain must not use.
use core::net::Ipv6Addr;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::directory::ldap::Restriction;
use crate::mail::outbox::{self, Notice};
use crate::mail::{self, ItemId};
use crate::rows::tables;
use crate::{
    AccountId, Context, Label, Lifetime, Origin, Principal, Read, Rejection, Reply, Timestamp, UserId, audit,
    factor, level, settings,
};

/// The number of consecutive failures that cause a lockout, and its duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lockout {
    /// Consecutive failures until the lockout; 0 turns it off.
    pub failures: u32,
    pub lock_for: Lifetime,
}

impl Default for Lockout {
    /// Five failures lock for 15 minutes, as in Keystone.
    fn default() -> Self {
        Self { failures: 5, lock_for: Lifetime::from_secs(900) }
    }
}

impl Lockout {
    pub(crate) fn check(&self) -> Result<(), Rejection> {
        if self.failures > 100 {
            return Err(Rejection::invalid("lockout", "a lock comes after at most 100 failures"));
        }
        // With an endless lockout, an attacker could keep the owner out for ever.
        if self.failures > 0 && !(60_000..=86_400_000).contains(&self.lock_for.0) {
            return Err(Rejection::invalid("lockout", "a lock lasts a minute to a day"));
        }
        Ok(())
    }
}

/// The recorded sign-in attempts of one user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempts {
    /// Failures from unknown sources.
    pub strangers: Count,
    /// Sources of earlier successful sign-ins, the latest last.
    pub known: Vec<Known>,
    pub last_success: Option<Timestamp>,
}

/// A source from which the user has signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Known {
    /// The first bytes of the SHA-256 of the address.
    pub source: [u8; 8],
    pub count: Count,
}

/// Consecutive failures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Count {
    pub failures: u32,
    pub locked_until: Option<Timestamp>,
    /// The number of attempts since the lockout began that were answered truthfully.
    pub judged: u32,
}

/// A failed sign-in attempt, as the node that received it saw it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedSignIn {
    /// The user whose password was tried, if the user exists.
    pub user: Option<UserId>,
    /// A hash of the login name that the client sent, which the node keys. The audit trail shows which attempts used the
    /// same name, but never a password that a user typed into the wrong field.
    pub login: [u8; 8],
    pub why: Why,
}

/// Why an attempt failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Why {
    WrongPassword,
    /// The user does not exist or has no password.
    Unknown,
    /// The password is correct, but the user is disabled.
    Disabled,
    /// The API key or client secret is unknown, revoked or expired.
    WrongKey,
    /// The refresh token is unknown, expired or used, or its principal may no longer act.
    BadRefreshToken,
    /// The password is correct, but too old to sign in with.
    PasswordExpired,
    /// The code does not match the one in this mail.
    WrongMailCode(ItemId),
    /// An LDAP directory keeps the user out, whatever the password was.
    Directory(Restriction),
}

impl RefusedSignIn {
    /// An attempt with this login name. Only a hash of the name is stored.
    pub fn new(user: Option<UserId>, login: &str, why: Why) -> Self {
        Self { user, login: beginning_of_hash(login), why }
    }
}

impl Why {
    /// The feature level that introduced this reason.
    pub(crate) const fn level(self) -> u32 {
        match self {
            Self::WrongPassword
            | Self::Unknown
            | Self::Disabled
            | Self::WrongKey
            | Self::BadRefreshToken
            | Self::PasswordExpired => level::FIRST,
            Self::WrongMailCode(_) => level::MAILS,
            Self::Directory(_) => level::DIRECTORY_PASSWORDS,
        }
    }

    /// The text in the audit trail.
    pub const fn text(self) -> &'static str {
        match self {
            Self::WrongPassword => "wrong password",
            Self::Unknown => "unknown user",
            Self::Disabled => "disabled",
            Self::WrongKey => "wrong key",
            Self::BadRefreshToken => "bad refresh token",
            Self::PasswordExpired => "password expired",
            Self::WrongMailCode(_) => "wrong code from a mail",
            Self::Directory(restriction) => restriction.text(),
        }
    }
}

/// How many attempts per lockout get a truthful answer.
pub const JUDGED_WHILE_LOCKED: u32 = 3;
const MAX_KNOWN: usize = 8;

/// The recorded sign-in attempts of this user.
pub fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Attempts, Rejection> {
    let found = tables::ATTEMPTS.get(rows, account, user.uuid().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// Whether attempts from this origin are locked out at `now`.
pub fn is_locked_for(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    origin: &Origin,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let source = source_of(origin, level::of(rows)?);
    Ok(find(rows, account, user)?.count(source).at(now).locked_until.is_some())
}

impl Attempts {
    /// The end of the latest lockout at `now`, for strangers or any known source.
    pub fn locked_until(&self, now: Timestamp) -> Option<Timestamp> {
        let counts = self.known.iter().map(|known| &known.count).chain([&self.strangers]);
        counts.filter_map(|count| count.locked_until).filter(|until| now < *until).max()
    }

    fn count(&mut self, source: [u8; 8]) -> &mut Count {
        match self.known.iter_mut().find(|known| known.source == source) {
            Some(known) => &mut known.count,
            None => &mut self.strangers,
        }
    }

    /// Adds a source to the known ones, and removes the one that was not seen for the longest time if there are too many. A
    /// known source keeps its count; a new one starts with the count of the strangers.
    fn remember(&mut self, source: [u8; 8]) {
        let count = *self.count(source);
        self.known.retain(|known| known.source != source);
        if self.known.len() >= MAX_KNOWN {
            self.known.remove(0);
        }
        self.known.push(Known { source, count });
    }
}

impl Count {
    /// Resets the count if its lockout has ended.
    fn at(&mut self, now: Timestamp) -> &mut Self {
        if self.locked_until.is_some_and(|until| until <= now) {
            *self = Self::default();
        }
        self
    }

    /// Counts an attempt during a lockout. Returns whether it may still get a truthful answer.
    fn judge(&mut self) -> bool {
        let is_answered = self.judged < JUDGED_WHILE_LOCKED;
        self.judged = self.judged.saturating_add(1);
        is_answered
    }
}

/// Counts a failed attempt and decides what the client may learn.
pub(crate) fn refuse(context: &mut Context<'_>, refused: &RefusedSignIn) -> Result<Reply, Rejection> {
    let Some(user) = refused.user else { return Ok(Reply::SignInRefused { locked_until: None }) };
    match refused.why {
        Why::WrongPassword => {}
        // The password was correct, and the answer reveals that. So a lockout must apply here too.
        Why::Disabled | Why::PasswordExpired => {
            return Ok(locked(context, user)?.unwrap_or(Reply::SignInRefused { locked_until: None }));
        }
        Why::WrongMailCode(link) => {
            mail::sign_in::refuse_code(context, user, link)?;
            return Ok(Reply::SignInRefused { locked_until: None });
        }
        Why::Unknown | Why::WrongKey | Why::BadRefreshToken | Why::Directory(_) => {
            return Ok(Reply::SignInRefused { locked_until: None });
        }
    }
    let lockout = settings::of(context.rows, context.account)?.lockout;
    if lockout.failures == 0 {
        return Ok(Reply::SignInRefused { locked_until: None });
    }
    let mut attempts = find(context.rows, context.account, user)?;
    let count = attempts.count(source(context)).at(context.at);
    let was_locked = count.locked_until.is_some();
    if was_locked {
        count.judge();
    } else {
        count.failures = count.failures.saturating_add(1);
        if count.failures >= lockout.failures {
            count.locked_until = Some(context.at.plus(lockout.lock_for));
        }
    }
    let locked_until = count.locked_until;
    save(context, user, &attempts)?;
    if locked_until.is_some() && !was_locked {
        record_start(context, user, "wrong passwords")?;
        outbox::notify(context, user, Notice::SignInLocked)?;
    }
    Ok(Reply::SignInRefused { locked_until })
}

/// The record of the attempt that starts a lockout looks like those during it, so the start gets its own.
pub(crate) fn record_start(context: &mut Context<'_>, user: UserId, cause: &str) -> Result<(), Rejection> {
    if context.level < level::ALERTS {
        return Ok(());
    }
    audit::append_beside(context, "user.lock", Principal::User(user).to_string(), cause)
}

/// The reply to a correct password whose source is locked out; `None` if the source is not locked out.
pub(crate) fn locked(context: &mut Context<'_>, user: UserId) -> Result<Option<Reply>, Rejection> {
    let mut attempts = find(context.rows, context.account, user)?;
    let count = attempts.count(source(context)).at(context.at);
    let Some(until) = count.locked_until else { return Ok(None) };
    let is_answered = count.judge();
    save(context, user, &attempts)?;
    Ok(Some(if is_answered {
        Reply::SignInLocked { until }
    } else {
        Reply::SignInRefused { locked_until: Some(until) }
    }))
}

/// Resets the failures of the source that has just signed in, or of all strangers if the source was unknown, and records the
/// sign-in.
pub(crate) fn succeeded(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let mut attempts = find(context.rows, context.account, user)?;
    if !is_repeated_bind(context, &attempts)? {
        *attempts.count(source(context)) = Count::default();
    }
    note(context, user, &mut attempts)
}

/// An email client binds every minute, always as a stranger. If each bind reset the count, guesses would never cause a lockout.
/// So binds reset it at most once in the duration of a lockout.
fn is_repeated_bind(context: &Context<'_>, attempts: &Attempts) -> Result<bool, Rejection> {
    if !crate::ldap::bind::is_bind(context.origin) {
        return Ok(false);
    }
    let lock_for = settings::of(context.rows, context.account)?.lockout.lock_for;
    let period = |at: Timestamp| at.0 / lock_for.0.max(1);
    Ok(attempts.last_success.map(period) == Some(period(context.at)))
}

/// Records a sign-in without a password. It proves nothing about password guesses, so it ends no lockout and resets no
/// failures.
pub(crate) fn signed_in(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let mut attempts = find(context.rows, context.account, user)?;
    note(context, user, &mut attempts)
}

/// Records the time and source of a sign-in. The user gets a mail about each new source except the first.
fn note(context: &mut Context<'_>, user: UserId, attempts: &mut Attempts) -> Result<(), Rejection> {
    crate::alert::attempt::note_success(context, user)?;

    // An LDAP bind does not tell where its user is, so it never becomes a known source.
    if crate::ldap::bind::is_bind(context.origin) {
        attempts.last_success = Some(context.at);
        return save(context, user, attempts);
    }
    let source = source(context);
    let is_new = !attempts.known.is_empty() && attempts.known.iter().all(|known| known.source != source);
    attempts.remember(source);
    attempts.last_success = Some(context.at);
    save(context, user, attempts)?;
    if !is_new {
        return Ok(());
    }
    let label = |text: &Option<String>| text.as_deref().and_then(|text| Label::parse(text).ok());
    let Origin { address, agent } = context.origin;
    outbox::notify(context, user, Notice::NewSignIn { agent: label(agent), address: label(address) })
}

/// Checks a correct password from a client that is already signed in. It counts like a sign-in, because a stolen session must
/// not give an attacker more guesses.
pub(crate) fn prove(context: &mut Context<'_>, user: UserId, revision: u64) -> Result<Reply, Rejection> {
    match crate::user::find_password(context.rows, context.account, user)? {
        Some(password) if password.revision == revision => {}
        Some(_) | None => return Err(Rejection::BadCredentials),
    }
    if let Some(refused) = locked(context, user)? {
        return Ok(refused);
    }
    succeeded(context, user)?;
    Ok(Reply::Done)
}

/// Ends all lockouts of the user, including those of second factors.
pub(crate) fn unlock(context: &mut Context<'_>, user: UserId) -> Result<Reply, Rejection> {
    crate::user::existing(context.rows, context.account, user)?;
    let before = find(context.rows, context.account, user)?;
    let mut attempts = before.clone();
    attempts.strangers = Count::default();
    for known in &mut attempts.known {
        known.count = Count::default();
    }
    let had_messages = crate::sms::quota::reset(context, user);
    let has_forgiven = factor::reset_attempts(context, user)? || had_messages;
    if attempts == before {
        return Ok(Reply::Changed(has_forgiven));
    }
    save(context, user, &attempts)?;
    Ok(Reply::Changed(true))
}

/// Deletes the records of a deleted user.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) {
    tables::ATTEMPTS.delete(context.rows, context.account, user.uuid().as_bytes());
}

fn save(context: &mut Context<'_>, user: UserId, attempts: &Attempts) -> Result<(), Rejection> {
    tables::ATTEMPTS.put(context.rows, context.account, user.uuid().as_bytes(), attempts)
}

/// The source of an attempt. An IPv6 host can use any address in its /64, so the whole /64 is one source. Older releases do
/// not have this rule.
fn source(context: &Context<'_>) -> [u8; 8] {
    source_of(context.origin, context.level)
}

fn source_of(origin: &Origin, level: u32) -> [u8; 8] {
    let address = origin.address.as_deref().unwrap_or_default();
    if let Ok(host) = address.parse::<Ipv6Addr>()
        && host.to_ipv4_mapped().is_none()
        && level >= level::MAILS
    {
        let network = Ipv6Addr::from_bits(host.to_bits() & (u128::MAX << 64));
        return beginning_of_hash(&network.to_string());
    }
    beginning_of_hash(address)
}

pub(crate) fn beginning_of_hash(text: &str) -> [u8; 8] {
    let hash: [u8; 32] = Sha256::digest(text).into();
    let mut beginning = [0; 8];
    for (to, from) in beginning.iter_mut().zip(hash) {
        *to = from;
    }
    beginning
}
