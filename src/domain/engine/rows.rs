//! Rows and typed tables: the only access of the domain rules to stored data.
//!
//! | key | value |
//! |---|---|
//! | `a`, account (12 digits), table (1 or 3 bytes, see `rows/tag.rs`), rest | a row of one account |
//! | `g`, table (1 byte), rest | a row of the whole cluster |
//!
//! The rows of an account are one contiguous range, so no table can omit the account from its keys. A value is a version byte
//! followed by the postcard encoding of its type. A type may change only under a new version, or by new fields at its end that
//! `added` reads.

use std::marker::PhantomData;
use std::ops::ControlFlow;

pub use conclave_rows::{Block, RawRow, Read, Rows};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};

use crate::lease::exemptions::Exemption;
use crate::node::{JoinToken, Node, NodeAuthority};
use crate::restore::present::Times;
use crate::{AccountId, Rejection};
pub(crate) use tag::TableTag;

/// A decoded row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stored<V> {
    /// The revision at which the row was last written: its `ETag`.
    pub revision: u64,
    pub value: V,
}

/// The rows that a scan found, each with the rest of its key.
pub type Page<V> = Vec<(Vec<u8>, Stored<V>)>;

/// A table with rows in each account. A key consists of the account, the table's tag and the rest.
#[derive(Debug)]
pub struct Table<V> {
    tag: TableTag,
    value: PhantomData<fn() -> V>,
}

const VERSION: u8 = 1;

impl<V: Serialize + DeserializeOwned> Table<V> {
    const fn new(tag: TableTag) -> Self {
        Self { tag, value: PhantomData }
    }

    /// The tag that identifies the table in keys.
    pub(crate) const fn tag(&self) -> TableTag {
        self.tag
    }

    /// The complete key of a row.
    pub fn key(&self, account: AccountId, rest: &[u8]) -> Vec<u8> {
        let mut key = Vec::with_capacity(1 + AccountId::DIGITS + tag::MAX_BYTES + rest.len());
        key.push(b'a');
        key.extend_from_slice(account.as_bytes());
        self.tag.append_to(&mut key);
        key.extend_from_slice(rest);
        key
    }

    /// The row under `rest`.
    pub fn get(
        &self,
        rows: &dyn Read,
        account: AccountId,
        rest: &[u8],
    ) -> Result<Option<Stored<V>>, Rejection> {
        check_available(rows, account)?;
        self.get_raw(rows, account, rest).map(decode).transpose()
    }

    /// Like [`Self::get`], as a type with the same encoding that borrows its texts from the row.
    pub(crate) fn get_borrowed<'r, B: Deserialize<'r>>(
        &self,
        rows: &'r dyn Read,
        account: AccountId,
        rest: &[u8],
    ) -> Result<Option<B>, Rejection> {
        check_available(rows, account)?;
        self.get_raw(rows, account, rest).map(|row| from_bytes(row.value)).transpose()
    }

    fn get_raw<'r>(&self, rows: &'r dyn Read, account: AccountId, rest: &[u8]) -> Option<RawRow<'r>> {
        let key = self.key(account, rest);
        rows.get(&key).filter(|_| !void::is_hidden(rows, account, &key))
    }

    /// Whether there is a row under `rest`.
    pub fn has(&self, rows: &dyn Read, account: AccountId, rest: &[u8]) -> bool {
        self.revision(rows, account, rest).is_some()
    }

    /// The revision of the row under `rest`. Does not decode the row.
    pub fn revision(&self, rows: &dyn Read, account: AccountId, rest: &[u8]) -> Option<u64> {
        self.get_raw(rows, account, rest).map(|row| row.revision)
    }

    /// Writes the row under `rest`.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if the value cannot be encoded. This does not happen with our types.
    pub fn put(
        &self,
        rows: &mut dyn Rows,
        account: AccountId,
        rest: &[u8],
        value: &V,
    ) -> Result<(), Rejection> {
        let key = self.key(account, rest);
        rows.put(&key, &encode(value)?);
        void::keep(rows, account, &key)
    }

    /// Deletes the row under `rest`. A hidden row is left to its purge, which also deletes what belongs to it.
    pub fn delete(&self, rows: &mut dyn Rows, account: AccountId, rest: &[u8]) {
        let key = self.key(account, rest);
        if !void::is_hidden(rows, account, &key) {
            rows.delete(&key);
        }
    }

    /// Writes the row under `rest`, or deletes it if there is no value.
    pub fn set(
        &self,
        rows: &mut dyn Rows,
        account: AccountId,
        rest: &[u8],
        value: Option<&V>,
    ) -> Result<(), Rejection> {
        match value {
            Some(value) => self.put(rows, account, rest, value)?,
            None if self.has(rows, account, rest) => self.delete(rows, account, rest),
            None => {}
        }
        Ok(())
    }

    /// Deletes the row under `rest`, also for reads of older revisions.
    pub fn forget(&self, rows: &mut dyn Rows, account: AccountId, rest: &[u8]) {
        rows.forget(&self.key(account, rest));
    }

    /// At most `limit` rows whose rest starts with `prefix` and is greater than `after`, in key order,
    /// each with its rest.
    pub fn scan(
        &self,
        rows: &dyn Read,
        account: AccountId,
        prefix: &[u8],
        after: Option<&[u8]>,
        limit: usize,
    ) -> Result<Page<V>, Rejection> {
        check_available(rows, account)?;
        let head = self.key(account, &[]).len();
        let after = after.map(|rest| self.key(account, rest));
        let mut found = Vec::new();
        let mut damage = None;
        if limit == 0 {
            return Ok(found);
        }
        let visible = void::Visible::of(rows, account, self.tag);
        let rows = visible.as_ref().map_or(rows, |visible| visible);
        rows.scan(&self.key(account, prefix), after.as_deref(), &mut |key, row| match decode(row) {
            Ok(row) => {
                found.push((key.get(head..).unwrap_or_default().to_vec(), row));
                if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            }
            Err(rejection) => {
                damage = Some(rejection);
                ControlFlow::Break(())
            }
        });
        damage.map_or(Ok(found), Err)
    }

    /// Calls `visit` for each row, in key order, until it breaks.
    pub(crate) fn visit(
        &self,
        rows: &dyn Read,
        account: AccountId,
        visit: &mut dyn FnMut(Result<Stored<V>, Rejection>) -> ControlFlow<()>,
    ) {
        if let Err(rejection) = check_available(rows, account) {
            let _ = visit(Err(rejection));
            return;
        }
        void::read_visible(rows, account, self.tag, |rows| {
            rows.scan(&self.key(account, &[]), None, &mut |_, row| visit(decode(row)));
        });
    }

    /// The number of rows whose rest starts with `prefix`, counted up to `limit`. Does not decode them.
    pub(crate) fn count(&self, rows: &dyn Read, account: AccountId, prefix: &[u8], limit: usize) -> usize {
        void::read_visible(rows, account, self.tag, |rows| rows.count(&self.key(account, prefix), limit))
    }

    /// The number of different first parts among the keys. It keeps only the last one, and does not decode the rows.
    pub(crate) fn count_heads(
        &self,
        rows: &dyn Read,
        account: AccountId,
        head_of: impl Fn(&[u8]) -> Option<&[u8]>,
    ) -> usize {
        let prefix = self.key(account, &[]);
        let mut last: Option<Vec<u8>> = None;
        let mut count = 0;

        void::read_visible(rows, account, self.tag, |rows| {
            rows.scan(&prefix, None, &mut |key, _| {
                if let Some(head) = head_of(key.get(prefix.len()..).unwrap_or_default())
                    && last.as_deref() != Some(head)
                {
                    last = Some(head.to_vec());
                    count += 1;
                }
                ControlFlow::Continue(())
            });
        });
        count
    }

    /// The rest and revision of each row, without decoding. They are equal as long as no row has changed.
    pub fn revisions(&self, rows: &dyn Read, account: AccountId) -> Vec<(Vec<u8>, u64)> {
        let prefix = self.key(account, &[]);
        let mut found = Vec::new();
        void::read_visible(rows, account, self.tag, |rows| {
            rows.scan(&prefix, None, &mut |key, row| {
                found.push((key.get(prefix.len()..).unwrap_or_default().to_vec(), row.revision));
                ControlFlow::Continue(())
            });
        });
        found
    }
}

/// Rejects with [`Rejection::Restoring`] while the account is being restored in steps.
///
/// Each method of [`Table`] that decodes a row calls this, so that no code can see a half-restored account, or take a row that
/// is not restored yet for a missing one.
pub fn check_available(rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
    if rows.get(&gate_of(account)).is_some() { Err(Rejection::Restoring) } else { Ok(()) }
}

/// The key of the row that makes the account unavailable. On the stack, because every read needs it.
pub(crate) fn gate_of(account: AccountId) -> [u8; GATE.len() + AccountId::DIGITS] {
    let mut key = [0; GATE.len() + AccountId::DIGITS];
    for (to, from) in key.iter_mut().zip(GATE.iter().chain(account.as_bytes())) {
        *to = *from;
    }
    key
}

/// The prefix of the rows that make an account unavailable.
const GATE: [u8; 2] = [b'g', tables::RESTORE_PROGRESS.tag];

/// Rows that pass [`check_available`] for every account. Only for the restore itself, and for operators.
pub struct Ungated<'r>(pub &'r dyn Read);

impl Read for Ungated<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        if key.starts_with(&GATE) { None } else { self.0.get(key) }
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.0.scan(prefix, after, visit);
    }
}

/// A table without its value type: one line of `tables!`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Kind {
    #[cfg(test)]
    pub(crate) name: &'static str,
    pub(crate) tag: TableTag,
    /// The feature level that introduced the table.
    pub(crate) since: u32,
    pub(crate) restore: RestoreRule,
    pub(crate) times: Times,
    pub(crate) exemption: Exemption,
    /// Whether a cluster of that feature level can read the value.
    decodes: fn(&[u8], u32) -> bool,
}

/// Which rows a table has after a restore. "Current" rows are those that the account has in the running cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RestoreRule {
    /// The rows of the backup. Never for credentials: revoked ones would be valid again.
    FromBackup,
    /// The current rows. If the cluster does not have the account, those of the backup.
    KeepCurrent,
    /// The current rows, and never those of a backup.
    OnlyCurrent,
    /// The rows that `restore/merge.rs` or `revoked.rs` selects; none without code there. A new cluster keeps the rows of the backup, unless
    /// `restore::renew` deletes them.
    Merge,
    /// None, except those that belong to a session which the merge keeps.
    Never,
}

/// Whether a cluster of this feature level can store the row, judged by its value and the part of its key after the account:
/// the table must exist, and the value must decode.
pub fn is_row(below_account: &[u8], value: &[u8], level: u32) -> bool {
    let Some((tag, _)) = TableTag::split(below_account) else { return false };
    let kind = tables::OF_ACCOUNTS.iter().find(|kind| kind.tag == tag && kind.since <= level);
    kind.is_some_and(|kind| (kind.decodes)(value, level))
}

/// The prefix of all row keys of an account.
pub fn prefix_of(account: AccountId) -> Vec<u8> {
    [&b"a"[..], account.as_bytes()].concat()
}

/// The prefix of all row keys of one table in an account.
pub(crate) fn prefix_of_table(account: AccountId, table: TableTag) -> Vec<u8> {
    let mut prefix = prefix_of(account);
    table.append_to(&mut prefix);
    prefix
}

/// The bytes with which each table's keys begin after the account.
pub fn list_table_paths() -> impl Iterator<Item = Vec<u8>> {
    tables::OF_ACCOUNTS.iter().map(|table| table.tag.path(&[]))
}

/// A table of the whole cluster. There are few, and they hold no data of an account.
#[derive(Debug)]
pub struct GlobalTable<V> {
    tag: u8,
    value: PhantomData<fn() -> V>,
}

impl<V: Serialize + DeserializeOwned> GlobalTable<V> {
    const fn new(tag: u8) -> Self {
        Self { tag, value: PhantomData }
    }

    pub(crate) fn key(&self, rest: &[u8]) -> Vec<u8> {
        [&[b'g', self.tag], rest].concat()
    }

    /// The row under `rest` as a type with the same encoding that borrows its bytes; `None` if it is missing or damaged.
    pub(crate) fn borrow<'r, B: Deserialize<'r>>(&self, rows: &'r dyn Read, rest: &[u8]) -> Option<B> {
        from_bytes(rows.get(&self.key(rest))?.value).ok()
    }

    /// The row under `rest`.
    pub fn get(&self, rows: &dyn Read, rest: &[u8]) -> Result<Option<Stored<V>>, Rejection> {
        rows.get(&self.key(rest)).map(decode).transpose()
    }

    /// The revision of the row under `rest`. Does not decode the row.
    pub fn revision(&self, rows: &dyn Read, rest: &[u8]) -> Option<u64> {
        rows.get(&self.key(rest)).map(|row| row.revision)
    }

    /// Writes the row under `rest`.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if the value does not encode.
    pub fn put(&self, rows: &mut dyn Rows, rest: &[u8], value: &V) -> Result<(), Rejection> {
        rows.put(&self.key(rest), &encode(value)?);
        Ok(())
    }

    /// Deletes the row under `rest`.
    pub fn delete(&self, rows: &mut dyn Rows, rest: &[u8]) {
        rows.delete(&self.key(rest));
    }

    /// All rows whose rest starts with `prefix`, in key order, each with its rest.
    pub fn scan(&self, rows: &dyn Read, prefix: &[u8]) -> Result<Page<V>, Rejection> {
        self.first(rows, prefix, usize::MAX, |_| true)
    }

    /// The first rows whose rest starts with `prefix`, at most `limit`. Stops at the first row whose rest fails `is_meant`.
    pub fn first(
        &self,
        rows: &dyn Read,
        prefix: &[u8],
        limit: usize,
        is_meant: impl Fn(&[u8]) -> bool,
    ) -> Result<Page<V>, Rejection> {
        if limit == 0 {
            return Ok(Vec::new());
        }
        let head = self.key(&[]).len();
        let mut found = Vec::new();
        rows.scan(&self.key(prefix), None, &mut |key, row| {
            let rest = key.get(head..).unwrap_or_default();
            if !is_meant(rest) {
                return ControlFlow::Break(());
            }
            found.push(decode(row).map(|row| (rest.to_vec(), row)));
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        found.into_iter().collect()
    }
}

/// The account in a row key, for the digest of each account; `None` for rows of the whole cluster.
pub fn account_of(key: &[u8]) -> Option<&[u8]> {
    match key.split_first() {
        Some((b'a', rest)) => rest.get(..AccountId::DIGITS),
        _ => None,
    }
}

/// The prefix of the account, the tag of the table and the rest; `None` for rows of the whole cluster.
pub(crate) fn split_key(key: &[u8]) -> Option<(&[u8], TableTag, &[u8])> {
    let (prefix, below) = key.split_at_checked(1 + account_of(key)?.len())?;
    TableTag::split(below).map(|(tag, rest)| (prefix, tag, rest))
}

/// The tag of the table and the rest; `None` for rows of other accounts, and of the whole cluster.
pub(crate) fn split_key_of(account: AccountId, key: &[u8]) -> Option<(TableTag, &[u8])> {
    TableTag::split(key.strip_prefix(b"a")?.strip_prefix(account.as_bytes())?)
}

/// The first account after `after` that has a row. This takes one step, regardless of the number of rows.
pub(crate) fn next_account(rows: &dyn Read, after: Option<AccountId>) -> Option<AccountId> {
    let behind = after.map(|id| prefix_of_table(id, TableTag::END));
    let mut found = None;
    rows.scan(b"a", behind.as_deref(), &mut |key, _| {
        found = account_of(key).and_then(|id| AccountId::parse(std::str::from_utf8(id).ok()?).ok());
        ControlFlow::Break(())
    });
    found
}

/// Joins the parts of a key. All parts except the last must have a fixed length or contain no NUL.
pub(crate) fn joined(head: &[u8], last: &[u8]) -> Vec<u8> {
    [head, &[0], last].concat()
}

/// The initial capacity. Most rows fit without a reallocation.
const USUAL_BYTES: usize = 256;

pub(crate) fn encode<V: Serialize>(value: &V) -> Result<Vec<u8>, Rejection> {
    let mut row = Vec::with_capacity(USUAL_BYTES);
    row.push(VERSION);
    postcard::to_extend(value, &mut row).map_err(|_| Rejection::Damaged)?;
    Ok(row)
}

fn decode<V: DeserializeOwned>(row: RawRow<'_>) -> Result<Stored<V>, Rejection> {
    Ok(Stored { revision: row.revision, value: from_bytes(row.value)? })
}

/// Decodes a stored value.
pub(crate) fn from_bytes<'b, V: Deserialize<'b>>(bytes: &'b [u8]) -> Result<V, Rejection> {
    match bytes.split_first() {
        Some((&VERSION, rest)) => match postcard::take_from_bytes(rest) {
            Ok((value, [])) => Ok(value),
            // Extra bytes after the value are damage too.
            Ok(_) | Err(_) => Err(Rejection::Damaged),
        },
        _ => Err(Rejection::Damaged),
    }
}

/// Decodes a field that was added to a type after rows were stored. If the bytes end before the field, it gets its default.
/// Use it only for the last fields of a row. The bytes cannot be truncated, because the storage has already verified their
/// checksum.
pub(crate) fn added<'de, V, D>(bytes: D) -> Result<V, D::Error>
where
    V: Deserialize<'de> + Default,
    D: Deserializer<'de>,
{
    V::deserialize(bytes).or_else(|_| Ok(V::default()))
}

pub(crate) mod overlay;
pub mod read_set;
pub(crate) mod tables;
mod tag;
pub(crate) mod void;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openid::client::Client;
    use crate::openid::resource::ResourceOwner;
    use crate::openid::secret::ClientSecret;
    use crate::openid::settings::OpenIdSettings;

    /// Rows that were stored before these types got more fields.
    #[test]
    fn rows_are_read_from_before_their_types_grew() {
        const CLIENT: &str = "01066f7264657273047465787401011468747470733a2f2f612e6578616d706c652f6362011468747470\
             733a2f2f612e6578616d706c652f6362011468747470733a2f2f612e6578616d706c652f6362010474657874030001020100010b\
             6f72646572733a72656164020474657874047465787401047465787401027b7d0100010110d20102030405460788090a0b0c0d0e\
             0f0101ac0201fbd8c1a28c34fbd8c1a28c34";
        const SECRET: &str = "0110c10102030405460788090a0b0c0d0e0feeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee\
             eeeeeeeeeefbd8c1a28c34";
        const OWNER: &str = "01066f72646572730474657874";
        const SETTINGS: &str =
            "01010104746578740001010474657874010889504e470d0a1a0a0101020301047465787400010474657874";
        let bytes = |text: &str| -> Vec<u8> {
            (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
        };
        let client: Client = from_bytes(&bytes(CLIENT)).unwrap();
        assert_eq!((client.id.as_str(), client.updated_at.0), ("orders", 1_790_000_000_123));
        assert!(client.open_scopes.is_empty() && client.default_scopes.is_empty());
        assert_eq!((&client.default_resource, client.refresh), (&None, None));
        assert!(!client.repeats_assertions && !client.has_small_id_tokens);
        let secret: ClientSecret = from_bytes(&bytes(SECRET)).unwrap();
        assert_eq!((secret.label, secret.expires_at), (None, None));
        let owner: ResourceOwner = from_bytes(&bytes(OWNER)).unwrap();
        assert_eq!((owner.client.as_str(), owner.others.len()), ("orders", 0));
        let settings: OpenIdSettings = from_bytes(&bytes(SETTINGS)).unwrap();
        assert!(settings.brand.is_some() && settings.language.is_none() && !settings.needs_nonce);
        // Fields that existed from the beginning must be present.
        assert!(from_bytes::<Client>(&bytes(&CLIENT[..CLIENT.len() - 2])).is_err());
        assert!(from_bytes::<ClientSecret>(&bytes(&SECRET[..SECRET.len() - 2])).is_err());
        assert!(from_bytes::<ResourceOwner>(&bytes(&OWNER[..OWNER.len() - 2])).is_err());
    }

    #[test]
    fn no_read_of_a_table_shows_a_hidden_row() {
        let (mut rows, account) = (crate::testing::MemoryRows::default(), AccountId::DEFAULT);
        let (table, group) = (&tables::GROUP_MEMBER, crate::GroupId::new(uuid::Uuid::nil()));
        rows.put(&table.key(account, &[0; 33]), &[]);
        assert_eq!(table.revisions(&rows, account).len(), 1);

        void::hide(&mut rows, account, &void::Range::GroupMembers(group)).unwrap();
        assert!(table.revisions(&rows, account).is_empty());
        assert_eq!(table.count(&rows, account, &[], 1), 0);
        table.visit(&rows, account, &mut |_| panic!("the row is hidden"));
    }

    #[test]
    fn keys_with_the_same_head_count_once() {
        let mut rows = crate::testing::MemoryRows::default();
        let account = AccountId::DEFAULT;
        let table = &tables::PERMISSION_ROLE;
        for (permission, role) in [("read", "a"), ("read:all", "a"), ("read", "z"), ("write", "a")] {
            rows.put(&table.key(account, &joined(permission.as_bytes(), role.as_bytes())), &[]);
        }

        assert_eq!(table.count_heads(&rows, account, |key| key.split(|byte| *byte == 0).next()), 3);
    }

    #[test]
    fn a_key_names_its_account() {
        let account = AccountId::parse("123456789012").unwrap();
        let key = tables::USER.key(account, b"rest");
        assert_eq!(account_of(&key), Some(account.as_bytes()));
        assert_eq!(account_of(b"g\x01x"), None);
        assert_eq!(account_of(b"a12"), None);
    }
}
