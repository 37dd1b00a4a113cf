//! Merges the rows of an account in a backup with its current rows in the cluster.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::{all, below, keys_below, tidy};
use crate::account::{self, Account, Owner};
use crate::factor::FactorKind;
use crate::holder::KeyHolder;
use crate::level::{self, HISTORY};
use crate::openid::client::Client;
use crate::rows::{RestoreRule, prefix_of, tables};
use crate::service::{ApiKey, ServiceAccount};
use crate::session::{self, TokenProfile};
use crate::subject_key::SubjectKey;
use crate::user::{self, User, UserStatus};
use crate::{AccountId, Context, RawRow, Read, Rejection, Rows, SessionId, Stored, Timestamp};

/// The rows of one account by their complete keys.
#[derive(Default)]
pub(super) struct Backup(pub(super) BTreeMap<Vec<u8>, Vec<u8>>);

impl Backup {
    pub(super) fn of_parts(context: &Context<'_>) -> Result<Self, Rejection> {
        let prefix = prefix_of(context.account);
        let mut backup = Self::default();
        for (_, part) in tables::RESTORE_PART.scan(context.rows, context.account.as_bytes())? {
            for row in part.value.rows {
                backup.0.insert([&prefix[..], &row.key].concat(), row.value);
            }
        }
        Ok(backup)
    }

    /// Copies the row from `from`, if it exists there.
    fn copy(&mut self, from: &dyn Read, key: Vec<u8>) {
        if let Some(row) = from.get(&key) {
            self.0.insert(key, row.value.to_vec());
        }
    }
}

impl Read for Backup {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.0.get(key).map(|value| RawRow { revision: 0, value })
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        for (key, value) in self.0.range(prefix.to_vec()..).take_while(|(key, _)| key.starts_with(prefix)) {
            let is_after = after.is_none_or(|after| key.as_slice() > after);
            if is_after && visit(key, RawRow { revision: 0, value }).is_break() {
                break;
            }
        }
    }
}

impl Rows for Backup {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.0.insert(key.to_vec(), value.to_vec());
    }

    fn delete(&mut self, key: &[u8]) {
        self.0.remove(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.delete(key);
    }
}

/// The inputs of a merge: the account in the cluster and in the backup.
pub(super) struct Merge<'m> {
    pub(super) now: &'m dyn Read,
    pub(super) at: Timestamp,
    pub(super) account: AccountId,
    pub(super) backup: &'m Backup,
}

impl Merge<'_> {
    /// The new rows of the account.
    pub(super) fn merged(&self) -> Result<Backup, Rejection> {
        let mut rows = Backup::default();
        let known = account::find(self.now, self.account)?.map(|row| row.value);
        for table in tables::OF_ACCOUNTS {
            let from: &dyn Read = match (table.restore, &known) {
                (RestoreRule::FromBackup, _) | (RestoreRule::KeepCurrent, None) => self.backup,
                (RestoreRule::KeepCurrent | RestoreRule::OnlyCurrent, Some(_)) => self.now,
                (RestoreRule::OnlyCurrent, None) | (RestoreRule::Merge | RestoreRule::Never, _) => continue,
            };
            for key in keys_below(from, &below(self.account, table.tag)) {
                rows.copy(from, key);
            }
        }
        self.account(&mut rows, known.as_ref())?;
        self.holder(&mut rows)?;
        self.principals(&mut rows)?;
        self.factors(&mut rows)?;
        self.sessions(&mut rows)?;
        self.keys(&mut rows)?;
        self.clients(&mut rows)?;
        tidy(&mut rows, self.account)?;
        Ok(rows)
    }

    fn account(&self, rows: &mut Backup, known: Option<&Account>) -> Result<(), Rejection> {
        let found = account::find(self.backup, self.account)?;
        let mut account = found.ok_or_else(|| Rejection::invalid("backup", "it has no such account"))?.value;
        if let Some(known) = known
            && !self.is_same(known, &account)?
        {
            return Err(Rejection::AccountIdTaken);
        }
        if let (Owner::Cluster { has_had_admin }, Some(Owner::Cluster { has_had_admin: before })) =
            (account.owner, known.map(|known| known.owner))
        {
            account.owner = Owner::Cluster { has_had_admin: has_had_admin || before };
        }
        tables::ACCOUNT.put(rows, self.account, &[], &account)
    }

    /// Whether the cluster and the backup have the same account under this id.
    fn is_same(&self, known: &Account, found: &Account) -> Result<bool, Rejection> {
        // The default account has the same id in every cluster.
        if let (Owner::Cluster { .. }, Owner::Cluster { .. }) = (known.owner, found.owner) {
            return Ok(true);
        }
        if known.owner != found.owner {
            return Ok(false);
        }
        if known.created_at == found.created_at {
            return Ok(true);
        }
        // A restore of the whole cluster may have moved this time back. The ids of root users and the keys are
        // random, so they identify the account.
        if level::of(self.now)? < HISTORY {
            return Ok(false);
        }
        let key_in = |rows: &dyn Read| {
            let holder = tables::HOLDER.get(rows, self.account, &[])?;
            Ok::<_, Rejection>(holder.map(|row| row.value.key))
        };
        Ok(known.root().is_some() || key_in(self.now)? == key_in(self.backup)?)
    }

    /// The owner key as in the cluster, or else as in the backup. The recovery secret of a backup is never
    /// restored.
    fn holder(&self, rows: &mut Backup) -> Result<(), Rejection> {
        if let Some(known) = tables::HOLDER.get(self.now, self.account, &[])? {
            return tables::HOLDER.put(rows, self.account, &[], &known.value);
        }
        match tables::HOLDER.get(self.backup, self.account, &[])? {
            Some(row) => {
                let holder = KeyHolder { recovery: None, ..row.value };
                tables::HOLDER.put(rows, self.account, &[], &holder)
            }
            None => Ok(()),
        }
    }

    /// Epochs never decrease, and a restore does not end lockouts.
    fn principals(&self, rows: &mut Backup) -> Result<(), Rejection> {
        for (id, row) in all(tables::USER.scan(self.backup, self.account, &[], None, usize::MAX))? {
            let Some(known) = tables::USER.get(self.now, self.account, &id)? else { continue };
            let epoch = row.epoch.max(known.value.epoch);
            tables::USER.put(rows, self.account, &id, &User { epoch, ..row })?;
            if tables::ATTEMPTS.has(self.now, self.account, &id) {
                rows.copy(self.now, tables::ATTEMPTS.key(self.account, &id));
            }
        }
        for (id, row) in all(tables::SERVICE.scan(self.backup, self.account, &[], None, usize::MAX))? {
            let Some(known) = tables::SERVICE.get(self.now, self.account, &id)? else { continue };
            let epoch = row.epoch.max(known.value.epoch);
            tables::SERVICE.put(rows, self.account, &id, &ServiceAccount { epoch, ..row })?;
        }
        Ok(())
    }

    /// A removed factor must not return, and a used code must not become valid again.
    fn factors(&self, rows: &mut Backup) -> Result<(), Rejection> {
        // The factors of a deleted user are deleted, except those of a root user, whose account may be
        // reopened.
        let keeps_them = |user: &User| user.is_root || user.status != UserStatus::Deleted;
        for (id, user) in all(tables::USER.scan(self.backup, self.account, &[], None, usize::MAX))? {
            if !keeps_them(&user) {
                continue;
            }
            let known = tables::USER.get(self.now, self.account, &id)?;
            let is_known = known.is_some_and(|known| keeps_them(&known.value));
            let from: &dyn Read = if is_known { self.now } else { self.backup };
            for (path, factor) in all(tables::FACTOR.scan(from, self.account, &id, None, usize::MAX))? {
                if is_known || !matches!(factor.kind, FactorKind::RecoveryCodes(_)) {
                    rows.copy(from, tables::FACTOR.key(self.account, &path));
                }
            }
            rows.copy(from, tables::FAILED_CODES.key(self.account, &id));
        }
        Ok(())
    }

    fn sessions(&self, rows: &mut Backup) -> Result<(), Rejection> {
        for (id, row) in all(tables::SESSION.scan(self.backup, self.account, &[], None, usize::MAX))? {
            let session = SessionId::new(uuid::Uuid::from_slice(&id).map_err(|_| Rejection::Damaged)?);
            let live = match session::live(self.now, self.account, session, self.at) {
                Ok(live) => live.session,
                Err(Rejection::Unauthenticated) => continue,
                Err(other) => return Err(other),
            };
            // An authorization code names the session that it opens. If that session were deleted, the code
            // would be valid again. So the users must sign in again.
            if matches!(live.grant.profile, TokenProfile::Browser | TokenProfile::OpenId) {
                continue;
            }
            // The id of a deleted session may have been generated again.
            if (live.principal, live.opened_at) != (row.principal, row.opened_at) {
                continue;
            }
            rows.copy(self.now, tables::SESSION.key(self.account, &id));
            rows.copy(self.now, tables::SESSION_PROOF.key(self.account, &id));
            let of_principal = [live.principal.key().as_slice(), &id].concat();
            rows.copy(self.now, tables::PRINCIPAL_SESSION.key(self.account, &of_principal));
            let expiry = [&live.expires_at.0.to_be_bytes()[..], &id].concat();
            rows.copy(self.now, tables::SESSION_EXPIRY.key(self.account, &expiry));
            for (path, hash) in
                all(tables::SESSION_REFRESH.scan(self.now, self.account, &id, None, usize::MAX))?
            {
                rows.copy(self.now, tables::SESSION_REFRESH.key(self.account, &path));
                rows.copy(self.now, tables::REFRESH.key(self.account, hash.as_bytes()));
            }
        }
        Ok(())
    }

    /// A disabled client stays disabled, and the current keys of a client are kept.
    fn clients(&self, rows: &mut Backup) -> Result<(), Rejection> {
        for (path, known) in all(tables::OPENID_CLIENT.scan(self.now, self.account, &[], None, usize::MAX))? {
            if let Some(row) = tables::OPENID_CLIENT.get(self.backup, self.account, &path)? {
                let is_enabled = row.value.is_enabled && known.is_enabled;
                let client = Client { keys: known.keys, is_enabled, ..row.value };
                tables::OPENID_CLIENT.put(rows, self.account, &path, &client)?;
            } else if known.id.is_self_made() {
                rows.copy(self.now, tables::OPENID_CLIENT.key(self.account, &path));
            }
        }
        Ok(())
    }

    fn keys(&self, rows: &mut Backup) -> Result<(), Rejection> {
        for (path, key) in all(tables::API_KEY.scan(self.backup, self.account, &[], None, usize::MAX))? {
            let known = tables::API_KEY.get(self.now, self.account, &path)?;
            if known.is_some_and(|known: Stored<ApiKey>| known.value.hash == key.hash) {
                rows.copy(self.now, tables::API_KEY.key(self.account, &path));
                rows.copy(self.now, tables::API_KEY_HASH.key(self.account, key.hash.as_bytes()));
            }
        }
        for (path, secret) in
            all(tables::CLIENT_SECRET.scan(self.backup, self.account, &[], None, usize::MAX))?
        {
            let known = tables::CLIENT_SECRET.get(self.now, self.account, &path)?;
            if known.is_some_and(|known| known.value.hash == secret.hash) {
                rows.copy(self.now, tables::CLIENT_SECRET.key(self.account, &path));
            }
        }
        for (path, key) in all(tables::SUBJECT_KEY.scan(self.backup, self.account, &[], None, usize::MAX))? {
            let known = tables::SUBJECT_KEY.get(self.now, self.account, &path)?;
            if known.is_some_and(|known: Stored<SubjectKey>| known.value.hash == key.hash) {
                rows.copy(self.now, tables::SUBJECT_KEY.key(self.account, &path));
                rows.copy(self.now, tables::SUBJECT_KEY_HASH.key(self.account, key.hash.as_bytes()));
            }
        }
        Ok(())
    }
}

/// Updates the indexes that are unique in the whole cluster, or refuses the restore if another account has an
/// entry.
pub(super) fn move_indexes(context: &mut Context<'_>, rows: &Backup) -> Result<(), Rejection> {
    let account = context.account;
    let (before, after) = (root_email(context.rows, account)?, root_email(rows, account)?);
    if before != after {
        if let Some(before) = before {
            tables::ROOT_EMAIL.delete(context.rows, before.as_bytes());
        }
        if let Some(after) = after {
            if tables::ROOT_EMAIL.get(context.rows, after.as_bytes())?.is_some() {
                return Err(Rejection::EmailTaken);
            }
            tables::ROOT_EMAIL.put(context.rows, after.as_bytes(), &account)?;
        }
    }
    // If the cluster has a holder for this account, the merge kept it unchanged.
    if tables::HOLDER.has(context.rows, account, &[]) {
        return Ok(());
    }
    if let Some(holder) = tables::HOLDER.get(rows, account, &[])? {
        let key = holder.value.key;
        if tables::HOLDER_KEY.get(context.rows, key.as_bytes())?.is_some() {
            return Err(Rejection::KeyTaken);
        }
        tables::HOLDER_KEY.put(context.rows, key.as_bytes(), &account)?;
    }
    Ok(())
}

/// The e-mail address of the account's root user in lower case, as in the index.
fn root_email(rows: &dyn Read, account: AccountId) -> Result<Option<String>, Rejection> {
    let Some(found) = account::find(rows, account)? else { return Ok(None) };
    let Some(root) = found.value.root().filter(|_| found.value.is_open()) else { return Ok(None) };
    let user = user::find(rows, account, root)?.map(|row| row.value);
    let user = user.filter(|user| user.status != UserStatus::Deleted);
    Ok(user.and_then(|user| Some(user.email?.folded())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::account::AccountState;
    use crate::level::LEVEL;
    use crate::{SecretHash, UserId};

    #[test]
    fn an_account_is_known_by_its_root_user_or_key_when_its_time_was_moved() {
        let id = AccountId::parse("100000000001").unwrap();
        let with = |level: u32, owner: Owner, key: u8, created_at: u64| {
            let (mut rows, created_at) = (Backup::default(), Timestamp(created_at));
            let account = Account { id, owner, created_at, state: AccountState::Open };
            tables::ACCOUNT.put(&mut rows, id, &[], &account).unwrap();
            let holder = KeyHolder { key: SecretHash::new([key; 32]), recovery: None };
            tables::HOLDER.put(&mut rows, id, &[], &holder).unwrap();
            tables::LEVEL.put(&mut rows, &[], &level).unwrap();
            rows
        };
        let root = |number: u128| Owner::Root(UserId::new(uuid::Uuid::from_u128(number)));
        for (level, now, backup, is_same) in [
            (LEVEL, (root(1), 1), (root(1), 2), true),
            (LEVEL, (root(1), 1), (root(2), 1), false),
            (LEVEL, (Owner::KeyHolder, 1), (Owner::KeyHolder, 1), true),
            (LEVEL, (Owner::KeyHolder, 1), (Owner::KeyHolder, 2), false),
            (LEVEL, (Owner::KeyHolder, 1), (root(1), 1), false),
            // Nodes of a release that compares the times may still exist.
            (HISTORY - 1, (root(1), 1), (root(1), 1), false),
        ] {
            let (now, backup) = (with(level, now.0, now.1, 1), with(level, backup.0, backup.1, 2));
            let merge = Merge { now: &now, at: Timestamp(3), account: id, backup: &backup };
            let expected = if is_same { Ok(()) } else { Err(Rejection::AccountIdTaken) };
            assert_eq!(merge.merged().map(drop), expected, "{level} {:?}", merge.account);
        }
    }
}
