//! Tenant creation tokens: with one, a program creates accounts, and can do nothing else.
//!
//! # Why a revoked token keeps an empty row
//! A late retry of the request that created it generates the same secret, and must not revive it.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::audit::{self, Observation, Trail};
use crate::operator::{self, Rights};
use crate::rows::{Ungated, tables};
use crate::{
    AccountId, Actor, Context, Label, Lifetime, Noun, Principal, Read, Rejection, Reply, Rows, SecretHash,
    SessionId, Timestamp, UserId, level, session, user,
};

/// A token, which is stored under the hash of its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantToken {
    pub id: TenantTokenId,
    pub name: Label,
    /// The operator with whose rights it ends; `None` for the holder of the key file.
    pub creator: Option<UserId>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantTokenId(pub Uuid);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewTenantToken {
    pub id: TenantTokenId,
    pub name: Label,
    pub secret: SecretHash,
    pub lifetime: Lifetime,
    /// The console session of the operator who creates it.
    pub operator: Option<(UserId, SessionId)>,
}

/// What a token has created. It outlives the token: after a leak, an operator revokes that first, and then stops its accounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenUsage {
    pub name: Label,
    /// The quota. Closed accounts count too, or the holder could close accounts to create others.
    pub max_accounts: Option<u32>,
    /// Since [`level::SUSPENSIONS`].
    pub created: u32,
}

pub const DEFAULT_LIFETIME: Lifetime = Lifetime::from_secs(90 * 86_400);
const MAX_LIFETIME: Lifetime = Lifetime::from_secs(366 * 86_400);
const MAX_TOKENS: usize = 100;

impl TokenUsage {
    fn unused(token: &TenantToken) -> Self {
        Self { name: token.name.clone(), max_accounts: None, created: 0 }
    }
}

/// The tokens that are not revoked, oldest first. Some may have expired.
pub fn list(rows: &dyn Read) -> Result<Vec<TenantToken>, Rejection> {
    let stored = tables::TENANT_TOKEN.scan(rows, &[])?;
    let mut tokens: Vec<_> = stored.into_iter().filter_map(|(_, row)| row.value).collect();
    tokens.sort_by_key(|token| token.created_at);
    Ok(tokens)
}

/// The token with this secret, unless it is revoked or has expired.
pub fn find_valid(
    rows: &dyn Read,
    secret: &SecretHash,
    now: Timestamp,
) -> Result<Option<TenantToken>, Rejection> {
    let found = tables::TENANT_TOKEN.get(rows, secret.as_bytes())?.and_then(|row| row.value);
    Ok(found.filter(|token| now < token.expires_at))
}

/// `None` for an unknown token, and for a revoked one that has neither a quota nor accounts.
pub fn find_usage(rows: &dyn Read, id: TenantTokenId) -> Result<Option<TokenUsage>, Rejection> {
    if let Some(row) = tables::TOKEN_USAGE.get(rows, id.0.as_bytes())? {
        return Ok(Some(row.value));
    }
    Ok(list(rows)?.iter().find(|token| token.id == id).map(TokenUsage::unused))
}

pub fn usage_of(rows: &dyn Read, token: &TenantToken) -> Result<TokenUsage, Rejection> {
    let row = tables::TOKEN_USAGE.get(rows, token.id.0.as_bytes())?;
    Ok(row.map_or_else(|| TokenUsage::unused(token), |row| row.value))
}

/// The accounts that a token has created, ordered by ID.
pub fn list_accounts(rows: &dyn Read, id: TenantTokenId) -> Result<Vec<AccountId>, Rejection> {
    Ok(tables::TOKEN_ACCOUNT.scan(rows, id.0.as_bytes())?.into_iter().map(|(_, row)| row.value).collect())
}

/// The token that has created an account.
pub fn of_account(rows: &dyn Read, account: AccountId) -> Result<Option<TenantTokenId>, Rejection> {
    Ok(tables::ACCOUNT_TOKEN.get(rows, account.as_bytes())?.map(|row| row.value))
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewTenantToken) -> Result<Reply, Rejection> {
    if let Some((user, session)) = new.operator {
        let is_signed_in = session::find_live(context.rows, AccountId::DEFAULT, session, context.at).is_ok();
        if !is_signed_in || !may_operate(context.rows, user)? {
            return Err(Rejection::Forbidden("an operator".to_owned()));
        }
    }
    if new.name.as_str().trim().is_empty() {
        return Err(Rejection::invalid("name", "must not be empty"));
    }
    if new.lifetime.0 == 0 || new.lifetime > MAX_LIFETIME {
        return Err(Rejection::invalid("expires_in_s", "must be from 1 second to 366 days"));
    }
    if tables::TENANT_TOKEN.revision(context.rows, new.secret.as_bytes()).is_some() {
        return Err(Rejection::IdTaken);
    }
    if list(context.rows)?.len() >= MAX_TOKENS {
        return Err(Rejection::LimitReached {
            what: "tenant creation tokens".to_owned(),
            limit: MAX_TOKENS as u64,
        });
    }

    let token = TenantToken {
        id: new.id,
        name: new.name.clone(),
        creator: new.operator.map(|(user, _)| user),
        created_at: context.at,
        expires_at: context.at.plus(new.lifetime),
    };
    tables::TENANT_TOKEN.put(context.rows, new.secret.as_bytes(), &Some(token))?;
    Ok(Reply::Done)
}

/// Requires a valid token, and records that it creates the account of this command.
pub(crate) fn record_use(context: &mut Context<'_>, secret: &SecretHash) -> Result<(), Rejection> {
    let token = find_valid(context.rows, secret, context.at)?.ok_or(Rejection::Unauthenticated)?;
    if context.level >= level::SUSPENSIONS {
        count_account(context, &token)?;
    }

    let target = format!("{} with the token {}", context.account, describe(&token.name, token.id));
    record(context, "tenant-token.use", target, "")
}

/// `None` removes the quota. One below the number of created accounts stops the token, and leaves them as they are.
pub(crate) fn set_quota(
    context: &mut Context<'_>,
    id: TenantTokenId,
    max_accounts: Option<u32>,
) -> Result<Reply, Rejection> {
    let token = list(context.rows)?.into_iter().find(|token| token.id == id);
    let usage = usage_of(context.rows, &token.ok_or(Rejection::NotFound(Noun::TenantToken))?)?;
    if usage.max_accounts == max_accounts {
        return Ok(Reply::Changed(false));
    }

    tables::TOKEN_USAGE.put(context.rows, id.0.as_bytes(), &TokenUsage { max_accounts, ..usage })?;
    Ok(Reply::Changed(true))
}

pub(crate) fn revoke(context: &mut Context<'_>, id: TenantTokenId) -> Result<Reply, Rejection> {
    let was_found = revoke_those(context, "", |one| one.id == id)?;
    if was_found { Ok(Reply::Done) } else { Err(Rejection::NotFound(Noun::TenantToken)) }
}

/// Revokes the tokens that a user of the command's account has created.
pub(crate) fn revoke_of(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if context.account == AccountId::DEFAULT {
        revoke_those(context, "its creator has lost rights or credentials", |one| one.creator == Some(user))?;
    }
    Ok(())
}

/// Revokes the tokens of creators whom a restore has disabled or deleted.
pub(crate) fn review_restored(context: &mut Context<'_>) -> Result<(), Rejection> {
    for creator in list(context.rows)?.into_iter().filter_map(|token| token.creator) {
        if !may_operate(context.rows, creator)? {
            revoke_of(context, creator)?;
        }
    }
    Ok(())
}

/// A cluster that starts from older rows cannot know which tokens were revoked since.
pub(crate) fn forget_all(rows: &mut dyn Rows) -> Result<(), Rejection> {
    for (key, _) in tables::TENANT_TOKEN.scan(rows, &[])? {
        tables::TENANT_TOKEN.delete(rows, &key);
    }
    Ok(())
}

/// A token as audit records name it.
pub(crate) fn describe(name: &Label, id: TenantTokenId) -> String {
    format!("{name} ({})", id.0)
}

fn count_account(context: &mut Context<'_>, token: &TenantToken) -> Result<(), Rejection> {
    let mut usage = usage_of(context.rows, token)?;
    if let Some(limit) = usage.max_accounts.filter(|limit| usage.created >= *limit) {
        let what = "accounts for this tenant creation token; an operator can raise its quota".to_owned();
        return Err(Rejection::LimitReached { what, limit: limit.into() });
    }

    let (id, account) = (token.id.0.as_bytes(), context.account);
    usage.created = usage.created.saturating_add(1);
    tables::TOKEN_USAGE.put(context.rows, id, &usage)?;
    tables::TOKEN_ACCOUNT.put(context.rows, &[id.as_slice(), account.as_bytes()].concat(), &account)?;
    tables::ACCOUNT_TOKEN.put(context.rows, account.as_bytes(), &token.id)
}

fn may_operate(rows: &dyn Read, id: UserId) -> Result<bool, Rejection> {
    let account = AccountId::DEFAULT;
    let is_active = user::find(&Ungated(rows), account, id)?.is_some_and(|row| row.value.is_active());
    Ok(is_active && operator::rights(rows, account, &Principal::User(id))? == Some(Rights::Operate))
}

/// Returns whether there was one.
fn revoke_those(
    context: &mut Context<'_>,
    reason: &str,
    is_meant: impl Fn(&TenantToken) -> bool,
) -> Result<bool, Rejection> {
    let mut was_found = false;
    for (key, row) in tables::TENANT_TOKEN.scan(context.rows, &[])? {
        let Some(token) = row.value.filter(&is_meant) else { continue };
        tables::TENANT_TOKEN.put(context.rows, &key, &None)?;
        record(context, "tenant-token.revoke", describe(&token.name, token.id), reason)?;
        was_found = true;
    }
    Ok(was_found)
}

/// Writes to the cluster's audit log, whatever the account of the command is.
fn record(context: &mut Context<'_>, action: &str, target: String, detail: &str) -> Result<(), Rejection> {
    let seen = Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: context.origin.clone(),
        action: action.to_owned(),
        target,
        success: true,
        detail: detail.to_owned(),
        count: 1,
        used: None,
    };
    let context = &mut Context { rows: &mut *context.rows, account: AccountId::CLUSTER, ..*context };
    audit::observe(context, &[seen]).map(drop)
}
