//! Creates, changes and deletes directories.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Directory, MAX_DIRECTORIES, existing, exists, index};
use crate::configuration::{self, Object};
use crate::rows::tables;
use crate::service::{self, NewApiKey, NewServiceAccount};
use crate::{Context, Email, Label, Noun, Rejection, Reply, ServiceId, UserName};

/// The data of a new directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDirectory {
    pub id: ServiceId,
    pub name: UserName,
    pub provider: Option<Uuid>,
    pub trusted_domains: Vec<Label>,
    pub passwords: bool,
    pub key: NewApiKey,
}

/// The changes to a directory. `None` keeps a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryChanges {
    pub name: Option<UserName>,
    pub provider: Option<Option<Uuid>>,
    pub trusted_domains: Option<Vec<Label>>,
    pub passwords: Option<bool>,
}

const MAX_DOMAINS: usize = 100;

/// Parses a trusted domain into the spelling that stored email addresses have.
pub fn parse_domain(text: &str) -> Result<Label, Rejection> {
    let address = Email::parse(&format!("a@{}", text.trim())).map_or_default(|email| email.folded());
    let is_name =
        |part: &str| !part.is_empty() && part.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'-');
    let domain = address.strip_prefix("a@").filter(|domain| domain.split('.').all(is_name));
    domain
        .and_then(|domain| Label::parse(domain).ok())
        .ok_or_else(|| Rejection::invalid("trusted_domains", "each must be a domain such as example.com"))
}

pub(super) fn create(context: &mut Context<'_>, new: &NewDirectory) -> Result<Reply, Rejection> {
    if super::list(context.rows, context.account)?.len() >= MAX_DIRECTORIES {
        return Err(Rejection::LimitReached {
            what: "directories".to_owned(),
            limit: MAX_DIRECTORIES as u64,
        });
    }
    // The users of a deleted directory must not pass to a new one.
    if index::has_any(context.rows, context.account, new.id) {
        return Err(Rejection::IdTaken);
    }
    let NewDirectory { id, name, provider, trusted_domains, passwords, key } = new.clone();
    service::create(
        context,
        &NewServiceAccount { id, name: name.clone(), roles: Vec::new(), key, client: None },
    )?;
    let (trusted_domains, at) = (distinct(trusted_domains)?, context.at);
    save(
        context,
        &Directory { id, name, provider, trusted_domains, passwords, created_at: at, updated_at: at },
    )?;
    Ok(Reply::Done)
}

pub(super) fn update(
    context: &mut Context<'_>,
    id: ServiceId,
    changes: &DirectoryChanges,
) -> Result<Reply, Rejection> {
    let before = of_scim(context, id)?;
    let DirectoryChanges { name, provider, trusted_domains, passwords } = changes.clone();
    let mut directory = Directory {
        name: name.unwrap_or_else(|| before.name.clone()),
        provider: provider.unwrap_or(before.provider),
        trusted_domains: distinct(trusted_domains.unwrap_or_else(|| before.trusted_domains.clone()))?,
        passwords: passwords.unwrap_or(before.passwords),
        ..before
    };
    if directory == before {
        return Ok(Reply::Changed(false));
    }
    if directory.name != before.name {
        service::rename(context, id, &directory.name)?;
    }
    directory.updated_at = context.at;
    save(context, &directory)?;
    Ok(Reply::Changed(true))
}

pub(super) fn delete(context: &mut Context<'_>, id: ServiceId) -> Result<Reply, Rejection> {
    of_scim(context, id)?;
    service::delete(context, id)
}

/// Deletes the directory of a deleted service account, if it was one.
pub(crate) fn forget(context: &mut Context<'_>, id: ServiceId) -> Result<(), Rejection> {
    if !exists(context.rows, context.account, id) {
        return Ok(());
    }
    configuration::forget(context, &Object::Directory(id))?;
    tables::DIRECTORY.delete(context.rows, context.account, id.uuid().as_bytes());
    tables::DIRECTORY_ACTIVITY.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    tables::DIRECTORY_POSIX.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    index::sweep(context).map(drop)
}

/// The directory of an LDAP provider changes only with that provider.
pub(super) fn of_scim(context: &Context<'_>, id: ServiceId) -> Result<Directory, Rejection> {
    let directory = existing(context.rows, context.account, id)?;
    directory.ldap_provider().map_or(Ok(directory), |_| Err(Rejection::NotFound(Noun::Directory)))
}

fn distinct(domains: Vec<Label>) -> Result<Vec<Label>, Rejection> {
    let domains = BTreeSet::from_iter(domains);
    if domains.len() > MAX_DOMAINS {
        return Err(Rejection::LimitReached {
            what: "trusted domains".to_owned(),
            limit: MAX_DOMAINS as u64,
        });
    }
    Ok(domains.into_iter().collect())
}

pub(super) fn save(context: &mut Context<'_>, directory: &Directory) -> Result<(), Rejection> {
    tables::DIRECTORY.put(context.rows, context.account, directory.id.uuid().as_bytes(), directory)
}
