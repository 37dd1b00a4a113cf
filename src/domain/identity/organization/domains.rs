//! The email domains of organizations. A claim reserves nothing: only a TXT record proves who owns a domain.

use serde::{Deserialize, Serialize};

use super::{check_limit, key_in, lifecycle, sso, target};
use crate::federation::provider;
use crate::rows::tables;
use crate::{
    AccountId, Context, Email, GroupId, Label, Lifetime, Noun, Read, Rejection, Reply, Timestamp, audit,
    directory,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Domain {
    /// In lower case and ASCII. Its subdomains do not belong to it.
    pub name: Label,
    /// The random part of the TXT record.
    pub token: Label,
    pub state: DomainState,
    pub created_at: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DomainState {
    Pending,
    Verified {
        at: Timestamp,
        /// Since when the checks have not found the record.
        missing_since: Option<Timestamp>,
    },
    /// Verified by an administrator of the account, without a record. It is never checked.
    Vouched {
        at: Timestamp,
    },
    /// The record was missing for [`SUSPENDED_AFTER`]. The domain may have a new owner, so it counts as a claim again.
    Suspended {
        at: Timestamp,
    },
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DomainProof {
    /// The node that received the request has found the record with this token.
    Dns {
        token: Label,
    },
    Administrator,
}

/// A definite answer of the DNS about the record of a verified domain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainCheck {
    pub domain: Label,
    pub token: Label,
    pub is_found: bool,
}

pub const MAX_DOMAINS: usize = 20;
pub const MAX_CHECKS_AT_ONCE: usize = 20;
pub const SUSPENDED_AFTER: Lifetime = Lifetime::from_secs(7 * 86_400);

impl Domain {
    pub const fn is_verified(&self) -> bool {
        matches!(self.state, DomainState::Verified { .. } | DomainState::Vouched { .. })
    }

    /// The name of the TXT record. It does not name the product, which the organization may not know.
    pub fn record_name(&self) -> String {
        format!("_domain-verification.{}", self.name)
    }

    pub fn record_value(&self) -> String {
        format!("domain-verification={}", self.token)
    }
}

/// Parses a domain as people paste it: in any case or script, after `@`, or with a final dot.
pub fn parse(text: &str) -> Result<Label, Rejection> {
    let bare = text.trim().trim_start_matches('@').trim_end_matches('.');
    let has_name_last = |domain: &Label| {
        let last = domain.as_str().rsplit_once('.').map(|(_, last)| last);
        last.is_some_and(|last| !last.bytes().all(|byte| byte.is_ascii_digit()))
    };
    let parsed = directory::parse_domain(bare).ok().filter(has_name_last);
    parsed.ok_or_else(|| Rejection::invalid("domain", "must be a domain such as example.com"))
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    name: &str,
) -> Result<Option<Domain>, Rejection> {
    let row = tables::ORGANIZATION_DOMAIN.get(rows, account, &key_in(organization, name.as_bytes()))?;
    Ok(row.map(|row| row.value))
}

/// Ordered by name.
pub fn list(rows: &dyn Read, account: AccountId, organization: GroupId) -> Result<Vec<Domain>, Rejection> {
    let prefix = organization.uuid().as_bytes();
    let page = tables::ORGANIZATION_DOMAIN.scan(rows, account, prefix, None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// The names of the verified ones.
pub fn list_verified(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
) -> Result<Vec<Label>, Rejection> {
    let all = list(rows, account, organization)?;
    Ok(all.into_iter().filter(Domain::is_verified).map(|domain| domain.name).collect())
}

/// At most `limit` verified domains of all organizations that follow `after`, ordered by name.
pub fn list_all_verified(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<Domain>, Rejection> {
    let page = tables::VERIFIED_DOMAIN.scan(rows, account, &[], after.map(str::as_bytes), limit)?;
    let read = |name: &[u8], owner| find(rows, account, owner, &String::from_utf8_lossy(name));
    page.iter().map(|(name, owner)| read(name, owner.value)?.ok_or(Rejection::Damaged)).collect()
}

/// The organization that has verified the domain.
pub fn owner_of(rows: &dyn Read, account: AccountId, name: &str) -> Result<Option<GroupId>, Rejection> {
    let row = tables::VERIFIED_DOMAIN.get(rows, account, name.to_ascii_lowercase().as_bytes())?;
    Ok(row.map(|row| row.value))
}

/// Whether the organization has verified the domain of this address.
pub fn has_address(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    email: &Email,
) -> Result<bool, Rejection> {
    let domain = email.as_str().rsplit('@').next().unwrap_or_default();
    Ok(owner_of(rows, account, domain)? == Some(organization))
}

/// A domain that the organization has already keeps its token.
pub(crate) fn add(
    context: &mut Context<'_>,
    organization: GroupId,
    name: &Label,
    token: &Label,
) -> Result<Reply, Rejection> {
    let others = list(context.rows, context.account, organization)?;
    if others.iter().any(|other| other.name == *name) {
        return Ok(Reply::Changed(false));
    }
    check_limit("domains of an organization", others.len() + 1, MAX_DOMAINS)?;

    let (name, token) = (name.clone(), token.clone());
    save(
        context,
        organization,
        &Domain { name, token, state: DomainState::Pending, created_at: context.at },
    )?;
    Ok(Reply::Done)
}

pub(crate) fn verify(
    context: &mut Context<'_>,
    organization: GroupId,
    name: &Label,
    proof: &DomainProof,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let before = existing(context, organization, name)?;
    let state = match proof {
        DomainProof::Dns { token } if *token != before.token => return Err(Rejection::DomainNotVerified),
        DomainProof::Dns { .. } => DomainState::Verified { at: context.at, missing_since: None },
        DomainProof::Administrator => DomainState::Vouched { at: context.at },
    };

    let is_settled = matches!(
        (before.state, state),
        (DomainState::Vouched { .. }, _)
            | (DomainState::Verified { missing_since: None, .. }, DomainState::Verified { .. })
    );
    if is_settled {
        return Ok(Reply::Changed(false));
    }
    if !before.is_verified() {
        let is_of_account = provider::list(rows, account)?.iter().any(|row| row.value.domains.contains(name));
        if is_of_account || owner_of(rows, account, name.as_str())?.is_some() {
            return Err(Rejection::DomainTaken);
        }
    }

    save(context, organization, &Domain { state, ..before })?;
    sso::follow_domains(context, organization)?;
    if super::existing(context.rows, account, organization)?.requires_sso {
        lifecycle::review_sessions(context, organization)?;
    }
    Ok(Reply::Changed(true))
}

pub(super) fn remove(
    context: &mut Context<'_>,
    organization: GroupId,
    name: &Label,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let domain = existing(context, organization, name)?;

    if domain.is_verified() && super::existing(rows, account, organization)?.requires_sso {
        lifecycle::check_no_review(rows, account, organization)?;
        if list_verified(rows, account, organization)?.len() == 1 {
            return Err(sso::lock_out());
        }
    }

    delete(context, organization, &domain);
    sso::follow_domains(context, organization)?;
    Ok(Reply::Done)
}

pub(super) fn remove_all(context: &mut Context<'_>, organization: GroupId) -> Result<(), Rejection> {
    for domain in list(context.rows, context.account, organization)? {
        delete(context, organization, &domain);
    }
    Ok(())
}

pub(super) fn record_checks(context: &mut Context<'_>, checks: &[DomainCheck]) -> Result<Reply, Rejection> {
    check_limit("domains at once", checks.len(), MAX_CHECKS_AT_ONCE)?;

    let mut is_changed = false;
    for check in checks {
        is_changed |= record_check(context, check)?;
    }
    Ok(Reply::Changed(is_changed))
}

fn record_check(context: &mut Context<'_>, check: &DomainCheck) -> Result<bool, Rejection> {
    let (rows, account, now) = (&*context.rows, context.account, context.at);
    let Some(organization) = owner_of(rows, account, check.domain.as_str())? else { return Ok(false) };
    let domain = existing(context, organization, &check.domain)?;
    let DomainState::Verified { at, missing_since } = domain.state else { return Ok(false) };

    let (state, event) = match (check.is_found, missing_since) {
        _ if domain.token != check.token => return Ok(false),
        (true, Some(_)) => (DomainState::Verified { at, missing_since: None }, "organization.verify-domain"),
        (false, None) => (DomainState::Verified { at, missing_since: Some(now) }, "organization.miss-domain"),
        (false, Some(since)) if since.plus(SUSPENDED_AFTER) <= now => {
            (DomainState::Suspended { at: now }, "organization.suspend-domain")
        }
        (true, None) | (false, Some(_)) => return Ok(false),
    };

    save(context, organization, &Domain { state, ..domain })?;
    sso::follow_domains(context, organization)?;
    audit::append_beside(context, event, format!("{} domain/{}", target(organization), check.domain), "")?;
    Ok(true)
}

fn existing(context: &Context<'_>, organization: GroupId, name: &Label) -> Result<Domain, Rejection> {
    find(context.rows, context.account, organization, name.as_str())?.ok_or(Rejection::NotFound(Noun::Domain))
}

/// Stores the domain, and keeps the index of verified ones in step.
fn save(context: &mut Context<'_>, organization: GroupId, domain: &Domain) -> Result<(), Rejection> {
    let (account, name) = (context.account, domain.name.as_str());
    if domain.is_verified() {
        tables::VERIFIED_DOMAIN.put(context.rows, account, name.as_bytes(), &organization)?;
    } else if owner_of(context.rows, account, name)? == Some(organization) {
        tables::VERIFIED_DOMAIN.delete(context.rows, account, name.as_bytes());
    }
    tables::ORGANIZATION_DOMAIN.put(context.rows, account, &key_in(organization, name.as_bytes()), domain)
}

fn delete(context: &mut Context<'_>, organization: GroupId, domain: &Domain) {
    let name = domain.name.as_str().as_bytes();
    if domain.is_verified() {
        tables::VERIFIED_DOMAIN.delete(context.rows, context.account, name);
    }
    tables::ORGANIZATION_DOMAIN.delete(context.rows, context.account, &key_in(organization, name));
}
