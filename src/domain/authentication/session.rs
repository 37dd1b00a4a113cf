//! Sessions: a sign-in opens a session, its tokens depend on it, and a revocation ends it.
//!
//! A token is valid while its session is live: open, not expired, and with the current epoch of its principal. So ending one
//! session changes one row, and so does ending all sessions of a principal.

pub mod limits;
mod opening;
mod refresh;
mod replaced;
mod selection;
pub mod set_aside;

use serde::{Deserialize, Serialize};

pub(crate) use opening::{Opening, admit_without_session, open, open_as, sign_in_browser};
pub use refresh::{
    Family, NewRefresh, Refresh, RefreshHash, RefreshPointer, Rotation, Succession, Written, find_by_refresh,
    pointer,
};
pub(crate) use refresh::{is_first_again, rotate, succeed};
pub(crate) use selection::{Selection, count_page, end_if_many};

use crate::credential::{self, Bounds, Cause, Revocation};
use crate::credential::{Basis, Lapse};
use crate::directory::ldap::LdapProof;
use crate::factor::{Passkey, TotpSecret};
use crate::federation::{ProviderProof, Via};
use crate::mail::ItemId;
use crate::openid::federated::CredentialRef;
use crate::openid::logout::{self, Scope, TargetKey};
use crate::principal::Standing;
use crate::rows::tables;
use crate::{
    AccountId, ApiKeyId, Context, DeviceId, FactorId, Label, Lifetime, Noun, Permission, Principal, Read,
    Rejection, Reply, SecretHash, SessionId, Stored, Timestamp, UserId, account, end_date, level, openid,
    service, status_list, user,
};

/// One session, opened by a sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Session {
    pub id: SessionId,
    pub principal: Principal,
    pub opened_at: Timestamp,
    /// All tokens of the session are invalid from this time on. A refresh does not change it.
    pub expires_at: Timestamp,
    /// The epoch of the principal for which the session is valid.
    pub epoch: u64,
    pub method: Method,
    pub refresh: Refresh,
    /// When the session was ended early.
    pub ended_at: Option<Timestamp>,
    /// When the last access token was issued.
    pub used_at: Timestamp,
    pub grant: Grant,
}

impl Session {
    /// The feature level that such a row requires.
    pub(crate) fn level(&self) -> u32 {
        let method = match self.method {
            Method::Password | Method::ApiKey(_) | Method::ClientSecret => level::FIRST,
            Method::Passkey | Method::MailCode => level::FACTORS,
            Method::Provider(_) => level::FEDERATION,
            Method::Workload(_) => level::WORKLOADS,
        };
        self.grant.profile.level().max(self.refresh.level()).max(method)
    }
}

/// What a client requested at sign-in and was granted. Permissions always come from the rows; the grant can only restrict
/// its tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub profile: TokenProfile,
    /// The lifetime of each access token.
    pub access: Lifetime,
    /// The granted scopes; a refresh never adds any (RFC 6749 section 6). If they include [`Grant::ALL_SCOPES`], the client
    /// requested none, and the current roles of the principal decide.
    pub scope: Vec<Permission>,
    /// The client through which the user signed in, by the name that it sent.
    pub client: Option<Label>,
    /// The audience of the tokens.
    pub audience: Vec<Label>,
}

/// The API that a token is for, which also determines its claims. Other APIs do not accept the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenProfile {
    /// `/v1` and `/iam/v1`.
    Native,
    /// `/api/v1`, the token service Keystone.
    Keystone,
    /// A signed-in browser. It has a cookie and no token. Applications have sessions of their own, as children of this one.
    Browser,
    /// An application that signs in its users with OpenID Connect.
    OpenId,
}

impl TokenProfile {
    /// The feature level that introduced this profile.
    pub(crate) const fn level(self) -> u32 {
        match self {
            Self::Native | Self::Keystone => level::FIRST,
            Self::Browser | Self::OpenId => level::OPENID,
        }
    }
}

impl Grant {
    /// The most scopes, and the most audiences: more than any client requests, and few enough for a token.
    pub const MAX_SCOPES: usize = 100;

    /// Stands for all scopes that the principal has, now or later. A permission `*` is never issued as a scope.
    pub const ALL_SCOPES: &str = "*";

    /// Restricts a native session: it changes the password of its user only together with the current one. Sessions of
    /// `/iam/v1` lack it, because that API has no field for the current password. It is never issued as a scope.
    pub const PROVES_PASSWORD: &str = "iam:password:prove";

    /// A grant of the native profile, with all permissions of the principal.
    pub const fn native(access: Lifetime) -> Self {
        let profile = TokenProfile::Native;
        Self { profile, access, scope: Vec::new(), client: None, audience: Vec::new() }
    }

    /// Whether the session has all scopes that its principal has at the moment.
    pub fn is_for_all_scopes(&self) -> bool {
        self.scope.iter().any(|scope| scope.as_str() == Self::ALL_SCOPES)
    }

    /// Whether the session may replace the password of its user without the current one.
    pub fn skips_current_password(&self) -> bool {
        self.profile == TokenProfile::Native
            && !self.scope.iter().any(|scope| scope.as_str() == Self::PROVES_PASSWORD)
    }

    fn check(&self) -> Result<(), Rejection> {
        if self.scope.len() > Self::MAX_SCOPES || self.audience.len() > Self::MAX_SCOPES {
            let what = "scopes or audiences of one sign-in".to_owned();
            return Err(Rejection::LimitReached { what, limit: Self::MAX_SCOPES as u64 });
        }
        Ok(())
    }
}

/// How the principal authenticated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Method {
    Password,
    ApiKey(ApiKeyId),
    /// The secret of an OAuth client.
    ClientSecret,
    Passkey,
    /// A code in a mail.
    MailCode,
    /// An identity provider.
    Provider(Via),
    /// A federated credential of an OAuth client.
    Workload(CredentialRef),
}

/// The data that opens a session. The node that received the request has checked the proof against rows that must not have
/// changed since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewSession {
    pub id: SessionId,
    pub proof: Proof,
    pub refresh: NewRefresh,
    pub lifetime: Lifetime,
    pub grant: Grant,
}

impl NewSession {
    /// The feature level that opening this session requires.
    pub(crate) fn level(&self) -> u32 {
        self.grant.profile.level().max(self.refresh.level()).max(self.proof.level())
    }
}

/// The proof that a node checked before it proposes the session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// The password matched the one stored at this revision.
    Password { user: UserId, revision: u64 },
    /// The API key with this hash was presented.
    ApiKey { hash: SecretHash },
    /// The password matched a few minutes ago, and this second factor matched now.
    Factors(Factors),
    /// The password matched a few minutes ago. The user must have a second factor, had none, and adds this one.
    NewFactor(Box<NewFactor>),
    /// A passkey, which replaces password and second factor.
    Passkey { user: UserId, used: UsedPasskey },
    /// The code from this mail, which becomes invalid. As with `PasswordAndMore`, a second factor may be requested too.
    MailCode { user: UserId, link: ItemId, wants_more: bool },
    /// Like `Password`, but a user who has a second factor must use it too, even if the password would be enough.
    PasswordAndMore { user: UserId, revision: u64 },
    /// An identity provider has vouched for a person, who may be no user yet.
    Provider(Box<ProviderProof>),
    /// An LDAP server has accepted the password.
    Ldap(LdapProof),
    /// A sign-in link, which stands for the password that is stored at this revision.
    Link { user: UserId, revision: u64 },
    /// The session that the client's [own sign-in page](openid::own_page) has opened.
    OwnPage { user: UserId, session: SessionId, client: openid::client::ClientId },
}

impl Proof {
    /// The feature level that introduced this proof.
    fn level(&self) -> u32 {
        match self {
            Self::Factors(Factors { second: Second::Sms { .. }, .. }) => level::SMS,
            Self::NewFactor(new) if matches!(new.kind, NewKind::Sms { .. }) => level::SMS,
            Self::Ldap(_) | Self::Factors(Factors { first: First::Ldap, .. }) => level::LDAP_SOURCES,
            Self::NewFactor(new) if new.first == First::Ldap => level::LDAP_SOURCES,
            Self::Provider(_) | Self::Factors(Factors { first: First::Provider, .. }) => level::FEDERATION,
            Self::NewFactor(new) if new.first == First::Provider => level::FEDERATION,
            Self::Password { .. } | Self::ApiKey { .. } => level::FIRST,
            Self::Factors(_) | Self::NewFactor(_) | Self::Passkey { .. } | Self::PasswordAndMore { .. } => {
                level::FACTORS
            }
            Self::MailCode { .. } => level::MAILS,
            Self::Link { .. } => level::GUARDS,
            Self::OwnPage { .. } => level::THEMES,
        }
    }

    /// The user, if the proof itself names one.
    pub(crate) fn user(&self) -> Option<UserId> {
        match self {
            Self::Password { user, .. }
            | Self::PasswordAndMore { user, .. }
            | Self::Passkey { user, .. }
            | Self::MailCode { user, .. }
            | Self::Link { user, .. }
            | Self::OwnPage { user, .. }
            | Self::Factors(Factors { user, .. })
            | Self::Ldap(LdapProof { user, .. }) => Some(*user),
            Self::NewFactor(new) => Some(new.user),
            Self::ApiKey { .. } | Self::Provider(_) => None,
        }
    }

    /// The proof beside the password, or in place of it, as text for the audit trail.
    pub(crate) fn second(&self) -> &'static str {
        match self {
            Self::Password { .. } | Self::PasswordAndMore { .. } | Self::ApiKey { .. } => "",
            Self::MailCode { .. } => "code from a mail",
            Self::Factors(Factors { second: Second::Device { .. }, .. }) => "remembered device",
            Self::Factors(Factors { first: First::MailCode, .. }) => "code from a mail and second factor",
            Self::Factors(Factors { second: Second::Totp { .. }, .. }) => "authenticator app",
            Self::Factors(Factors { second: Second::RecoveryCode { .. }, .. }) => "recovery code",
            Self::Factors(Factors { second: Second::Sms { .. }, .. }) => "SMS code",
            Self::Factors(Factors { second: Second::Passkey(used), .. }) if used.is_verified => {
                "password and passkey"
            }
            Self::Factors(Factors { second: Second::Passkey(_), .. }) => "password and security key",
            Self::NewFactor(new) => match &new.kind {
                NewKind::Totp { .. } => "new authenticator app",
                NewKind::Passkey(passkey) if passkey.is_security_key => "new security key",
                NewKind::Passkey(_) => "new passkey",
                NewKind::Sms { .. } => "new phone number",
            },
            Self::Passkey { .. } => "passkey",
            Self::Provider(_) => "identity provider",
            Self::Ldap(_) => "LDAP password",
            Self::Link { .. } => "sign-in link",
            Self::OwnPage { .. } => "own sign-in page",
        }
    }
}

/// A sign-in in two steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Factors {
    pub user: UserId,
    /// The user's epoch when the password matched, from [`Reply::FactorNeeded`].
    pub epoch: u64,
    /// When the password matched.
    pub proven_at: Timestamp,
    pub second: Second,
    pub first: First,
}

/// The first step: a password or an alternative. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum First {
    Password,
    /// A code in a mail.
    MailCode,
    /// An identity provider. Valid only inside [`Proof::Provider`].
    Provider,
    /// A password that an LDAP server has accepted.
    Ldap,
}

/// The second step. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Second {
    /// A code of an authenticator app, with its 30-second time step since 1970.
    Totp {
        factor: FactorId,
        step: u64,
    },
    /// A recovery code, by its number in the set.
    RecoveryCode {
        factor: FactorId,
        number: u8,
    },
    Passkey(UsedPasskey),
    /// A remembered device: the user completed the second step there before.
    Device {
        device: DeviceId,
    },
    /// The code in this SMS.
    Sms {
        factor: FactorId,
        message: uuid::Uuid,
    },
}

/// The data that a passkey returns when it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedPasskey {
    pub factor: FactorId,
    /// The passkey's signature counter; 0 if the passkey does not count.
    pub counter: u32,
    /// Whether the passkey is now stored in more than one place.
    pub is_backed_up: bool,
    /// Whether the passkey verified its user by fingerprint, face or PIN. This is always false for a security key.
    pub is_verified: bool,
}

/// The first second factor of a user who cannot sign in without one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFactor {
    pub user: UserId,
    /// As in [`Factors`].
    pub epoch: u64,
    pub proven_at: Timestamp,
    pub factor: FactorId,
    pub label: Label,
    pub kind: NewKind,
    pub first: First,
    /// The mail whose code the user also entered, if the sign-in requires one.
    pub mail: Option<ItemId>,
}

/// The kind of the new factor. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewKind {
    /// An authenticator app, with the 30-second time step of its first code.
    Totp {
        secret: TotpSecret,
        step: u64,
    },
    Passkey(Passkey),
    /// The phone that received this SMS.
    Sms {
        message: uuid::Uuid,
    },
}

/// A live session, with the state of its principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Live {
    pub session: Session,
    pub standing: Standing,
}

/// The session with this id, live or not. Expired sessions are kept for some time.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    id: SessionId,
) -> Result<Option<Stored<Session>>, Rejection> {
    tables::SESSION.get(rows, account, id.uuid().as_bytes())
}

/// The session, if its tokens are valid at `now`. Every use of a token calls this function.
///
/// # Errors
/// [`Rejection::Unauthenticated`] if the session is not live, for any reason. [`Rejection::ExpiryPending`] if it cannot be used
/// for a moment.
pub fn live(rows: &dyn Read, account: AccountId, id: SessionId, now: Timestamp) -> Result<Live, Rejection> {
    let live = find_live(rows, account, id, now)?;
    end_date::check(rows, account, &live.session.principal, now)?;
    Ok(live)
}

/// Like [`live`], for code that shows, keeps or ends a session, and does not use it. A pending expiry does not count.
///
/// # Errors
/// [`Rejection::Unauthenticated`] if the session is not live, for any reason.
pub fn find_live(
    rows: &dyn Read,
    account: AccountId,
    id: SessionId,
    now: Timestamp,
) -> Result<Live, Rejection> {
    let session = find(rows, account, id)?.ok_or(Rejection::Unauthenticated)?.value;
    let standing = judge(rows, account, &session, now)?.map_err(|_| Rejection::Unauthenticated)?;
    Ok(Live { session, standing })
}

/// The standing of the principal, or why the session is not live.
pub(crate) fn judge(
    rows: &dyn Read,
    account: AccountId,
    session: &Session,
    now: Timestamp,
) -> Result<Result<Standing, Lapse>, Rejection> {
    let open = found(account::open_account(rows, account))?;
    let standing = found(session.principal.standing(rows, account))?;
    let (Some(open), Some(standing)) = (open, standing) else { return Ok(Err(Lapse::Ended)) };

    let is_open = !has_ended(rows, account, session)?
        && now < limits::expiry_of(rows, account, session)?
        && session.epoch == standing.epoch
        && open.was_open_since(session.opened_at);
    let lapse = if !is_open {
        Some(Lapse::Ended)
    } else if session.grant.profile == TokenProfile::OpenId {
        openid::session::lapse(rows, account, session, now)?
    } else {
        Basis::of_session(session).lapse(rows, account, now)?
    };
    Ok(lapse.map_or(Ok(standing), Err))
}

/// Whether the session itself was ended, even if the purge has not reached its row yet.
pub fn has_ended(rows: &dyn Read, account: AccountId, session: &Session) -> Result<bool, Rejection> {
    Ok(session.ended_at.is_some() || selection::is_being_purged(rows, account, session)?)
}

/// The live sessions of a principal at `now`, each with the expiry that the account's [`limits`] leave it.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    now: Timestamp,
) -> Result<Vec<Session>, Rejection> {
    let mut sessions = Vec::new();
    for session in stored(rows, account, principal)? {
        if judge(rows, account, &session, now)?.is_ok() {
            sessions.push(Session { expires_at: limits::expiry_of(rows, account, &session)?, ..session });
        }
    }
    Ok(sessions)
}

/// The number of sessions that [`list`] would read, counted up to `most`.
pub fn count_stored(rows: &dyn Read, account: AccountId, principal: &Principal, most: usize) -> usize {
    tables::PRINCIPAL_SESSION.count(rows, account, &principal.key(), most)
}

/// All sessions of a principal, live or not.
pub(crate) fn stored(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<Session>, Rejection> {
    let mut sessions = Vec::new();
    for (key, _) in tables::PRINCIPAL_SESSION.scan(rows, account, &principal.key(), None, usize::MAX)? {
        let id = SessionId::new(uuid::Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
        sessions.extend(find(rows, account, id)?.map(|row| row.value));
    }
    Ok(sessions)
}

/// Whether the principal has a stored session, live or not.
pub(crate) fn has_any(rows: &dyn Read, account: AccountId, principal: &Principal) -> Result<bool, Rejection> {
    Ok(!tables::PRINCIPAL_SESSION.scan(rows, account, &principal.key(), None, 1)?.is_empty())
}

pub(crate) fn end(context: &mut Context<'_>, id: SessionId) -> Result<Reply, Rejection> {
    let found = find(context.rows, context.account, id)?;
    let mut session = found.ok_or(Rejection::NotFound(Noun::Session))?.value;
    if session.ended_at.is_some() {
        return Ok(Reply::Changed(false));
    }
    session.ended_at = Some(context.at);
    save(context, &session)?;
    openid::logout::session_ended(context, &session)?;
    Ok(Reply::Changed(true))
}

/// [`end`] at a caller's request. A browser that signs out also ends the sessions that it has set aside.
pub(crate) fn end_for_caller(context: &mut Context<'_>, id: SessionId) -> Result<Reply, Rejection> {
    if matches!(context.caller, crate::authority::Caller::SignedIn { session, .. } if *session == id) {
        set_aside::sign_out(context, id)?;
    }
    end(context, id)
}

/// Ends a session, and tells its application even if the system sends the command, as it does for a sweep.
pub(crate) fn end_and_notify(context: &mut Context<'_>, id: SessionId) -> Result<(), Rejection> {
    if end(context, id)? == Reply::Changed(false) {
        return Ok(());
    }

    let principal = find(context.rows, context.account, id)?.map(|row| row.value.principal);
    let own = openid::session::find(context.rows, context.account, id)?;
    if let (Some(Principal::User(user)), Some(own)) = (principal, own)
        && let Some(browser) = own.parent
    {
        logout::notify(context, Scope::Session(TargetKey { user, browser, client: own.client }))?;
    }
    Ok(())
}

/// Signs a principal out everywhere, except in the session `except`.
pub(crate) fn end_all(
    context: &mut Context<'_>,
    principal: &Principal,
    except: Option<SessionId>,
) -> Result<Reply, Rejection> {
    if let Principal::User(user) = principal {
        let bounds = Bounds { own_session: except, ..Bounds::default() };
        credential::revoke_within(context, *user, Cause::SignedOutEverywhere, bounds)?;
    } else {
        raise_epoch(context, principal, except)?;
    }
    Ok(Reply::Changed(true))
}

pub(crate) fn revoke_all(
    context: &mut Context<'_>,
    revocation: &Revocation,
    except: Option<SessionId>,
) -> Result<(), Rejection> {
    raise_epoch(context, &Principal::User(revocation.user()), except)
}

/// Ends all sessions of the principal. `except` is moved to the new epoch, if it belongs to the principal.
fn raise_epoch(
    context: &mut Context<'_>,
    principal: &Principal,
    except: Option<SessionId>,
) -> Result<(), Rejection> {
    let kept = match except {
        Some(id) => find_live(context.rows, context.account, id, context.at).ok().map(|live| live.session),
        None => None,
    };
    let epoch = match principal {
        Principal::User(id) => user::next_epoch(context, *id)?,
        Principal::Service(id) => service::next_epoch(context, *id)?,
        Principal::Subject(_) => return Err(Rejection::NotFound(Noun::User)),
    };
    if let Some(mut session) = kept.filter(|session| session.principal == *principal) {
        session.epoch = epoch;
        save(context, &session)?;
    }
    Ok(())
}

/// Deletes a few sessions that expired more than an hour ago. Each command does a bounded part of this work for its own
/// account. Until then, a reused refresh token is still recognized. Returns whether any session was deleted.
pub(crate) fn prune(
    rows: &mut dyn crate::Rows,
    account: AccountId,
    at: Timestamp,
    most: usize,
) -> Result<bool, Rejection> {
    let due = Timestamp(at.0.saturating_sub(KEPT_AFTER_EXPIRY.0)).0.to_be_bytes();
    let mut is_changed = false;
    for (key, _) in tables::SESSION_EXPIRY.scan(rows, account, &[], None, most)? {
        let (Some(expiry), Some(id)) = (key.get(..8), key.get(8..)) else { return Err(Rejection::Damaged) };
        if expiry >= due.as_slice() {
            break;
        }
        is_changed = true;
        // No read of a kept revision can find this session valid, so its rows need not become history.
        let forgets = level::of(rows)? >= level::FORGETTING;
        let remove = |rows: &mut dyn crate::Rows, key: Vec<u8>| {
            if forgets { rows.forget(&key) } else { rows.delete(&key) }
        };
        let generations = tables::SESSION_REFRESH.scan(rows, account, id, None, PRUNED_GENERATIONS)?;
        let recent = tables::REPLACED_REFRESH.scan(rows, account, id, None, PRUNED_GENERATIONS)?;
        let is_last = generations.len().max(recent.len()) < PRUNED_GENERATIONS;
        for (path, _) in recent {
            remove(rows, tables::REPLACED_REFRESH.key(account, &path));
        }
        for (path, hash) in generations {
            remove(rows, tables::REFRESH.key(account, hash.value.as_bytes()));
            remove(rows, tables::SESSION_REFRESH.key(account, &path));
        }
        if is_last {
            if let Some(session) = tables::SESSION.get(rows, account, id)? {
                let of_principal = [session.value.principal.key().as_slice(), id].concat();
                remove(rows, tables::PRINCIPAL_SESSION.key(account, &of_principal));
                status_list::forget(rows, account, session.value.id)?;
                if let Some(key) = crate::saml::session::stored_key(rows, account, session.value.id)? {
                    remove(rows, key);
                }
            }
            remove(rows, tables::SESSION.key(account, id));
            remove(rows, tables::CLIENT_SESSION.key(account, id));
            if tables::API_SESSION.has(rows, account, id) {
                remove(rows, tables::API_SESSION.key(account, id));
            }
            if tables::SESSION_ORGANIZATION.has(rows, account, id) {
                remove(rows, tables::SESSION_ORGANIZATION.key(account, id));
            }
            if tables::SET_ASIDE_SESSIONS.has(rows, account, id) {
                remove(rows, tables::SET_ASIDE_SESSIONS.key(account, id));
            }
            if tables::OWN_PAGE_SESSION.has(rows, account, id) {
                remove(rows, tables::OWN_PAGE_SESSION.key(account, id));
            }
            if tables::SESSION_HOOK_VALUES.has(rows, account, id) {
                remove(rows, tables::SESSION_HOOK_VALUES.key(account, id));
            }
            if tables::SESSION_TERMS.has(rows, account, id) {
                remove(rows, tables::SESSION_TERMS.key(account, id));
            }
            remove(rows, tables::SESSION_PROOF.key(account, id));
            remove(rows, tables::ADDED_FACTOR.key(account, id));
            remove(rows, tables::SESSION_EXPIRY.key(account, &key));
        }
    }
    Ok(is_changed)
}

pub(crate) const KEPT_AFTER_EXPIRY: Lifetime = Lifetime::from_secs(3_600);
/// The number of expired sessions that each command deletes.
pub(crate) const PRUNED_PER_COMMAND: usize = 4;
const PRUNED_GENERATIONS: usize = 32;

fn save(context: &mut Context<'_>, session: &Session) -> Result<(), Rejection> {
    tables::SESSION.put(context.rows, context.account, session.id.uuid().as_bytes(), session)
}

fn expiry_key(session: &Session) -> Vec<u8> {
    [session.expires_at.0.to_be_bytes().as_slice(), session.id.uuid().as_bytes()].concat()
}

pub(crate) const fn opened(session: &Session) -> Reply {
    Reply::SessionOpened { session: session.id, principal: session.principal, expires_at: session.expires_at }
}

fn found<T>(result: Result<T, Rejection>) -> Result<Option<T>, Rejection> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(Rejection::NotFound(_)) => Ok(None),
        Err(other) => Err(other),
    }
}
