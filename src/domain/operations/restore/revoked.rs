//! Corrects the merge where it would revive what was revoked, from [`GUARDS`](crate::level::GUARDS) on.
//!
//! A user is *marked* if the cluster has a newer [`LastingRevocation`] than the backup: somebody else may know the password of the
//! backup, or own its email address. Such a user keeps both as they are in the cluster. So does an operator whose credentials in the
//! backup have authors: operator rights are no part of a backup, and may be newer.
//!
//! # Why the revocation does not run again
//! It would delete the credentials that the owner has set since.

#[cfg(test)]
mod tests;

use uuid::Uuid;

use super::merge::{Value, Versions, decode};
use super::terms::Terms;
use crate::credential::origin::Authors;
use crate::credential::{LastingRevocation, last_lasting, ssh_key, tombstone};
use crate::federation::restore::Sides;
use crate::federation::{Identity, identity};
use crate::openid::client::{Client, ClientKeys};
use crate::rows::{TableTag, encode, tables};
use crate::service::ServiceAccount;
use crate::user::attributes::Attributes;
use crate::user::{self, User, UserStatus};
use crate::{
    AccountId, Email, GroupId, Principal, Read, Rejection, Timestamp, UserId, UserName, factor, group, level,
    operator,
};

macro_rules! tags {
    ($($table:ident),*) => { $(const $table: TableTag = tables::$table.tag();)* };
}

tags! {
    USER, USER_NAME, USER_EMAIL, PASSWORD, AWAITED_PASSWORD, CONFIRMED_EMAIL, VOUCHED_EMAIL, OWN_EMAIL, TRUSTED_EMAIL, FACTOR,
    FAILED_CODES, IDENTITY, OWN_IDENTITY, MAPPED_MEMBER, GROUP_MEMBER, MEMBER_GROUP, CREDENTIAL_AUTHORS, LASTING_REVOCATION,
    LDAP_PASSWORD_VERSION, SERVICE, OPENID_CLIENT, DEAD_LETTER, NON_OPERATOR_AUTHORS, UNTRUSTED_VALUES,
    USER_ATTRIBUTES
}

/// The account in the cluster and in the backup. Identities are merged before users, and users before all other tables here.
pub(super) struct Revoked<'r> {
    pub(super) now: &'r dyn Read,
    pub(super) backup: &'r dyn Read,
    pub(super) account: AccountId,
    pub(super) at: Timestamp,
    pub(super) is_known: bool,
    pub(super) terms: &'r Terms,
}

impl Revoked<'_> {
    /// Corrects the value that the other rules have `merged` for the row under `rest`.
    pub(super) fn correct(
        &self,
        (table, rest): (TableTag, &[u8]),
        row: &Versions,
        merged: Value,
    ) -> Result<Value, Rejection> {
        let current = || row.current.clone();
        Ok(match table {
            OWN_IDENTITY => self.own_identity(rest, row),
            CREDENTIAL_AUTHORS | NON_OPERATOR_AUTHORS => self.authors(user_in(rest)?, row)?,
            LASTING_REVOCATION => newer_mark(row)?,
            // They name records of the other cluster's audit log.
            DEAD_LETTER if self.terms.is_foreign => None,
            _ if !self.is_known => merged,

            FACTOR | IDENTITY if row.current.is_none() && tombstone::exists(self.now, self.account, rest) => {
                None
            }
            USER => self.user(row, merged)?,
            USER_ATTRIBUTES if level::of(self.now)? >= level::POSIX_ATTRIBUTES => {
                keep_shared_keys(row, merged.as_deref())?
            }
            USER_NAME | USER_EMAIL => self.login(table, rest, row)?,
            PASSWORD | AWAITED_PASSWORD if self.keeps_password(user_in(rest)?)? => current(),
            CONFIRMED_EMAIL | VOUCHED_EMAIL | OWN_EMAIL | TRUSTED_EMAIL
                if self.is_marked(user_in(rest)?)? =>
            {
                current()
            }
            UNTRUSTED_VALUES if self.is_marked(user_in(rest)?)? => {
                crate::provisioning::trust::merge_rows(row.current.as_deref(), row.saved.as_deref())?
            }
            FACTOR | FAILED_CODES if self.is_marked(user_in(rest)?)? => current(),
            // Without a version, the next sync could not see that the password of the backup is outdated.
            LDAP_PASSWORD_VERSION => current().or_else(|| row.saved.clone()),

            IDENTITY if row.current.is_none() => self.returning_identity(rest, row, merged)?,
            MAPPED_MEMBER if self.has_lost_identity(user_in(rest)?, group_in(rest)?)? => current(),
            GROUP_MEMBER | MEMBER_GROUP if row.current.is_none() => match member_in(table, rest)? {
                (group, Principal::User(user)) if self.has_lost_identity(user, group)? => None,
                _ => merged,
            },

            SERVICE if self.terms.keeps_disabled => keep_service_disabled(row, merged)?,
            OPENID_CLIENT if row.current.is_none() => disable_if_has_keys(merged)?,
            _ => merged,
        })
    }

    /// The index rows for the logins of a marked user, which neither side may have.
    pub(super) fn index_logins(
        &self,
        table: TableTag,
        merged: Option<&[u8]>,
    ) -> Result<Vec<(Vec<u8>, Value)>, Rejection> {
        let Some(user) = decode::<User>(merged.filter(|_| table == USER))? else { return Ok(Vec::new()) };
        if user.status == UserStatus::Deleted || !self.is_marked(user.id)? {
            return Ok(Vec::new());
        }

        let owner = encode(&user.id)?;
        let name = user.name.map(|name| tables::USER_NAME.key(self.account, name.folded().as_bytes()));
        let email = user.email.map(|email| tables::USER_EMAIL.key(self.account, email.folded().as_bytes()));
        let is_missing = |key: &Vec<u8>| self.now.get(key).is_none_or(|row| row.value != owner);
        Ok(name.into_iter().chain(email).filter(is_missing).map(|key| (key, Some(owner.clone()))).collect())
    }

    /// Whether the backup has the user, and the cluster knows of a later revocation that outlasts a restore.
    pub(super) fn is_marked(&self, user: UserId) -> Result<bool, Rejection> {
        if !self.is_known {
            return Ok(false);
        }
        if self.is_operator_with_authors(user)? {
            return self.is_saved(user);
        }
        let Some(current) = last_lasting(self.now, self.account, user)? else { return Ok(false) };

        let saved = last_lasting(self.backup, self.account, user)?;
        Ok(saved.is_none_or(|saved| saved.revision < current.revision) && self.is_saved(user)?)
    }

    /// A new password in an LDAP directory has left no mark in earlier releases, but it has changed the version.
    pub(super) fn keeps_password(&self, user: UserId) -> Result<bool, Rejection> {
        let key = user.uuid().as_bytes();
        if let Some(current) = tables::LDAP_PASSWORD_VERSION.get(self.now, self.account, key)?
            && let Some(saved) = tables::LDAP_PASSWORD_VERSION.get(self.backup, self.account, key)?
            && current.value != saved.value
        {
            return self.is_saved(user);
        }
        self.is_marked(user)
    }

    /// The current address of a marked user, unless it is the login of another user in the backup.
    pub(super) fn keepable_email(&self, current: User) -> Result<Option<Email>, Rejection> {
        let Some(email) = current.email else { return Ok(None) };

        for index in [&tables::USER_EMAIL, &tables::USER_NAME] {
            let holder = index.get(self.backup, self.account, email.folded().as_bytes())?;
            if holder.is_some_and(|holder| holder.value != current.id) {
                return Ok(None);
            }
        }
        Ok(Some(email))
    }

    /// Whether the password of the backup would sign the user in alone, because the factors beside it were removed since.
    pub(super) fn has_lost_mfa(&self, user: UserId) -> Result<bool, Rejection> {
        let saved = factor::list(self.backup, self.account, user)?;
        let has_removed = saved
            .iter()
            .any(|one| tombstone::exists(self.now, self.account, &tombstone::key(user, one.id.uuid())));
        if !has_removed || self.is_marked(user)? {
            return Ok(false);
        }

        let kept = factor::usable(self.now, self.account, user)?;
        let had_mfa = factor::required::turn_on_mfa(self.backup, self.account, &saved);
        Ok(kept.is_empty() || (had_mfa && !factor::required::turn_on_mfa(self.backup, self.account, &kept)))
    }

    fn is_operator_with_authors(&self, user: UserId) -> Result<bool, Rejection> {
        let key = user.uuid().as_bytes();
        Ok(operator::rights(self.now, self.account, &Principal::User(user))?.is_some()
            && level::of(self.now)? >= level::CREDENTIAL_REVIEWS
            && (tables::CREDENTIAL_AUTHORS.has(self.backup, self.account, key)
                || tables::NON_OPERATOR_AUTHORS.has(self.backup, self.account, key)))
    }

    /// A deleted root user keeps all rows, because the account may be reopened.
    fn is_saved(&self, user: UserId) -> Result<bool, Rejection> {
        let saved = user::find(self.backup, self.account, user)?;
        Ok(saved.is_some_and(|saved| saved.value.is_root || saved.value.status != UserStatus::Deleted))
    }

    fn user(&self, row: &Versions, merged: Value) -> Result<Value, Rejection> {
        let Some(before) = decode::<User>(merged.as_deref())? else { return Ok(None) };
        let current = decode::<User>(row.current.as_deref())?;
        let mut user = before.clone();

        let was_active = current.as_ref().is_some_and(User::is_active);
        let is_enabled_again = user.is_active() && !user.is_root && !was_active;
        if is_enabled_again && (self.terms.keeps_disabled || self.has_lost_mfa(user.id)?) {
            user.status = UserStatus::Disabled;
        }

        if self.is_marked(user.id)? {
            let current = current.filter(|current| current.is_root || current.status != UserStatus::Deleted);
            user.email = current.map(|current| self.keepable_email(current)).transpose()?.flatten();

            if user.email.is_none() && user.name.is_none() {
                // The time keeps anybody from taking this name first.
                user.name = Some(UserName::parse(&format!("user-{}-{}", user.id, self.at.0))?);
                user.status = UserStatus::Disabled;
            }
        }

        if user == before { Ok(merged) } else { encode(&user).map(Some) }
    }

    /// The index by name or by address. A marked user is in it under the logins that the restored row has.
    fn login(&self, table: TableTag, login: &[u8], row: &Versions) -> Result<Value, Rejection> {
        for (value, is_of_backup) in [(&row.saved, true), (&row.current, false)] {
            let Some(id) = decode::<UserId>(value.as_deref())? else { continue };
            let is_kept = if self.is_marked(id)? { self.has_login(id, table, login)? } else { is_of_backup };
            if is_kept {
                return Ok(value.clone());
            }
        }
        Ok(None)
    }

    fn has_login(&self, id: UserId, table: TableTag, login: &[u8]) -> Result<bool, Rejection> {
        let user = user::find(self.now, self.account, id)?.map(|row| row.value);
        let Some(user) = user.filter(|user| user.status != UserStatus::Deleted) else { return Ok(false) };

        let own = if table == USER_NAME {
            user.name.as_ref().map(UserName::folded)
        } else {
            user.email.as_ref().map(Email::folded)
        };
        Ok(own.is_some_and(|own| own.as_bytes() == login))
    }

    /// An identity that only the backup has. It comes back with its user, or with its provider.
    fn returning_identity(&self, key: &[u8], row: &Versions, merged: Value) -> Result<Value, Rejection> {
        let saved = row.saved.as_deref();
        let Some(Identity { provider, .. }) = decode(saved)? else { return Ok(None) };

        // An LDAP directory names its users itself, and each new password there marks one.
        let is_from_directory = tables::DIRECTORY.has(self.backup, self.account, provider.uuid().as_bytes())
            && !tables::OWN_IDENTITY.has(self.backup, self.account, key);
        if !is_from_directory && self.is_marked(user_in(key)?)? {
            return Ok(None);
        }

        if self.terms.providers.iter().any(|one| one.uid == provider) {
            return Sides { now: self.now, backup: self.backup, account: self.account }
                .identity(key, saved, saved);
        }
        Ok(merged)
    }

    /// The origin belongs to the version of the identity that was kept.
    fn own_identity(&self, key: &[u8], row: &Versions) -> Value {
        let key = tables::IDENTITY.key(self.account, key);
        let kept = self.now.get(&key)?;

        let is_of_backup = self.backup.get(&key).is_some_and(|saved| saved.value == kept.value);
        row.current.clone().or_else(|| row.saved.clone().filter(|_| is_of_backup))
    }

    /// The password comes from the backup and the factors from the cluster, so the authors of both sides count.
    fn authors(&self, user: UserId, row: &Versions) -> Result<Value, Rejection> {
        if !self.is_saved(user)? {
            return Ok(None);
        }
        let Some(mut authors) = decode::<Authors>(row.current.as_deref())? else {
            return Ok(if self.is_marked(user)? { None } else { row.saved.clone() });
        };
        let saved = decode::<Authors>(row.saved.as_deref())?;

        let is_in_backup = saved.as_ref().is_some_and(|saved| {
            saved.has_secret
                && saved.principals.is_superset(&authors.principals)
                && (saved.has_unknown || !authors.has_unknown)
        });
        authors.is_newer_than_backup = authors.has_secret && !is_in_backup;

        if let Some(saved) = saved
            && !self.is_marked(user)?
        {
            authors.principals.extend(saved.principals);
            authors.has_unknown |= saved.has_unknown;
            authors.since = authors.since.min(saved.since);
            authors.address = authors.address.max(saved.address);
            authors.has_secret |=
                saved.has_secret || (saved.spared.is_some() && saved.spared != authors.spared);
            authors.verified_by.take_if(|by| Some(*by) != saved.verified_by);
        }
        encode(&authors).map(Some)
    }

    /// Whether a mapping gave this membership of the backup to an identity that is gone. No sign-in would end it again.
    fn has_lost_identity(&self, user: UserId, group: GroupId) -> Result<bool, Rejection> {
        let key = [*user.uuid().as_bytes(), *group.uuid().as_bytes()].concat();
        let origin = tables::MAPPED_MEMBER.get(self.backup, self.account, &key)?;
        Ok(origin
            .is_some_and(|id| !tables::IDENTITY.has(self.now, self.account, &identity::key(user, id.value))))
    }
}

fn newer_mark(row: &Versions) -> Result<Value, Rejection> {
    let current = decode::<LastingRevocation>(row.current.as_deref())?;
    let saved = decode::<LastingRevocation>(row.saved.as_deref())?;

    match saved.filter(|saved| current.is_none_or(|current| current.revision < saved.revision)) {
        // No link survives a restore, and a revision of another cluster would invalidate new ones.
        Some(saved) => encode(&LastingRevocation { recovered_at: 0, ..saved }).map(Some),
        None => Ok(row.current.clone()),
    }
}

fn keep_service_disabled(row: &Versions, merged: Value) -> Result<Value, Rejection> {
    if decode::<ServiceAccount>(row.current.as_deref())?.is_some_and(|current| current.is_active) {
        return Ok(merged);
    }

    let service = decode::<ServiceAccount>(merged.as_deref())?;
    service.map(|service| encode(&ServiceAccount { is_active: false, ..service })).transpose()
}

/// The deletion of a client has revoked its keys like its secrets. But they are part of its row.
fn disable_if_has_keys(merged: Value) -> Result<Value, Rejection> {
    match decode::<Client>(merged.as_deref())? {
        Some(client) if client.keys != ClientKeys::None => {
            encode(&Client { is_enabled: false, ..client }).map(Some)
        }
        Some(_) | None => Ok(merged),
    }
}

/// The user that a key begins with.
pub(super) fn user_in(key: &[u8]) -> Result<UserId, Rejection> {
    key.first_chunk().map(|id| UserId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
}

/// The group that a key ends with.
pub(super) fn group_in(key: &[u8]) -> Result<GroupId, Rejection> {
    key.last_chunk().map(|id| GroupId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
}

pub(super) fn member_in(table: TableTag, key: &[u8]) -> Result<(GroupId, Principal), Rejection> {
    if table == GROUP_MEMBER {
        return group::parse_member_key(key);
    }

    let member = key.get(..Principal::KEY_BYTES).and_then(Principal::from_key);
    Ok((group_in(key)?, member.ok_or(Rejection::Damaged)?))
}

/// Like an API key, an SSH key must be on both sides: an older one was removed, and a newer one would get the rights of the backup.
fn keep_shared_keys(row: &Versions, merged: Option<&[u8]>) -> Result<Value, Rejection> {
    let Some(saved) = decode::<Attributes>(merged)? else { return Ok(None) };
    let current = decode::<Attributes>(row.current.as_deref())?.unwrap_or_default();
    encode(&ssh_key::keep_shared(&saved, &current)?).map(Some)
}
