mod applications;
mod hooks;
mod webhooks;

use super::*;
use crate::account::{Account, AccountState, Owner};
use crate::audit::in_files::Files;
use crate::audit::{Chain, Released};
use crate::factor::{self, Factor, Passkey, RecoveryCodes, Totp, TotpSecret};
use crate::key::{KeyAlgorithm, KeyState};
use crate::mail::ConfirmedEmail;
use crate::mail::link::IssuedLink;
use crate::rows::prefix_of;
use crate::service::{ApiKey, ServiceAccount};
use crate::subject_key::SubjectKey;
use crate::testing::MemoryRows;
use crate::user::{User, UserStatus};
use crate::{
    Action, ApiKeyId, Command, Email, FactorId, Label, SecretHash, ServiceId, SubjectId, UserId, UserName,
};

const AT: Timestamp = Timestamp(1);

fn account(number: u8) -> AccountId {
    AccountId::parse(&format!("{number}00000000001")).unwrap()
}

/// The row of an open account, without any other rows.
fn rows_of(id: AccountId, owner: Owner) -> MemoryRows {
    let mut rows = MemoryRows::of_the_first_release();
    let row = Account { id, owner, created_at: AT, state: AccountState::Open };
    tables::ACCOUNT.put(&mut rows, id, &[], &row).unwrap();
    rows
}

impl Merge<'_> {
    /// The rows of the account after the merge.
    fn merged(&self) -> Result<Backup, Rejection> {
        let mut rows = MemoryRows::of_the_first_release();
        for key in keys_below(self.now, &prefix_of(self.account)) {
            rows.put(&key, self.now.get(&key).unwrap().value);
        }
        merge::all_pages(
            &mut rows,
            self.at,
            self.account,
            self.backup,
            &self.plan(&RestoreOptions::default(), None)?.mode,
        )?;
        Ok(backup_of(rows))
    }
}

fn backup_of(rows: MemoryRows) -> Backup {
    Backup(rows.rows.into_iter().map(|(key, row)| (key, row.value)).collect())
}

#[test]
fn what_a_new_cluster_drops_is_counted() {
    let mut rows = MemoryRows::default();
    for (account, count) in [(account(1), 1), (account(2), 3)] {
        for tag in [tables::SESSION.tag(), tables::API_KEY.tag(), tables::SUBJECT_KEY.tag()] {
            for number in 0..count {
                rows.put(&[prefix_of_table(account, tag), vec![number]].concat(), &[]);
            }
        }
        let holder = KeyHolder { key: SecretHash::new([1; 32]), recovery: Some(SecretHash::new([2; 32])) };
        tables::HOLDER.put(&mut rows, account, &[], &holder).unwrap();
    }
    let of_all = Dropped { accounts: 2, sessions: 4, api_keys: 8, recovery_secrets: 2, invitations: 0 };
    let why = Renewal::Restored { keep_api_keys: true };
    assert_eq!(renew(&mut rows.clone(), AT, 1, why, ""), Ok(Dropped { api_keys: 0, ..of_all }));
    let why = Renewal::Restored { keep_api_keys: false };
    assert_eq!(renew(&mut rows, AT, 1, why, ""), Ok(of_all));
    // The cluster has an audit trail by now, but does not count as an account.
    assert_eq!(renew(&mut rows, AT, 2, why, ""), Ok(Dropped { accounts: 2, ..Dropped::default() }));
}

#[test]
fn rows_of_no_known_table_are_told_from_others() {
    let mut rows = MemoryRows::of_the_first_release();
    tables::PERMISSION_ROLE.put(&mut rows, account(1), b"x", &()).unwrap();
    let (key, row) = rows.rows.first_key_value().unwrap();
    assert!(is_known(key, &row.value) && is_known(b"g", &[]));
    assert!(!is_known(key, b"?"), "no value of that table");
    let of_account = |below: &[u8]| [&prefix_of(account(1))[..], below].concat();
    for unknown in [of_account(&[255]), of_account(&[]), Vec::new(), b"x".to_vec(), b"a1".to_vec()] {
        assert!(!is_known(&unknown, &row.value), "{unknown:?}");
    }
}

#[test]
fn the_secret_of_a_signing_key_is_found_by_its_name() {
    let sealed = Sealed::new(vec![9]);
    let key = SigningKey {
        id: "k1".to_owned(),
        algorithm: KeyAlgorithm::EdDsa,
        public: vec![1],
        private: sealed.clone(),
        created_at: AT,
        state: KeyState::Signing,
    };
    let mut rows = MemoryRows::default();
    tables::SIGNING_KEY.put(&mut rows, account(1), b"k1", &key).unwrap();
    let (key, row) = rows.rows.iter().find(|(key, _)| key.starts_with(&prefix_of(account(1)))).unwrap();
    let row = RestoredRow { key: key[prefix_of(account(1)).len()..].to_vec(), value: row.value.clone() };
    assert_eq!(sealed_in(&row), Some(("k1".to_owned(), sealed)));
    let other = RestoredRow { key: tables::SESSION.tag().path(&[]), ..row };
    assert_eq!(sealed_in(&other), None);
}

#[test]
fn a_restore_that_does_not_come_whole_is_forgotten_after_an_hour() {
    let (caller, origin) = (Caller::System, Origin::default());
    let mut rows = MemoryRows::default();
    let mut begin_at = |account: AccountId, at: u64| {
        let (id, at) = (RestoreId::new(uuid::Uuid::from_u128(u128::from(at))), Timestamp(at));
        let mut context = Context {
            rows: &mut rows,
            level: crate::level::LEVEL,
            account,
            at,
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        let reply = begin(&mut context, id);
        let begun = tables::RESTORE.scan(&rows, &[]).unwrap();
        (reply, begun.iter().map(|(account, _)| char::from(account[0])).collect::<String>())
    };
    let hour = KEPT_UNFINISHED.0;
    for (number, at, begun) in [
        (1, 0, "1"),
        (2, hour, "12"),
        // The first restore has expired after an hour.
        (3, hour + 1, "23"),
        // This starts the restore of the same account again.
        (2, hour + 2, "23"),
    ] {
        assert_eq!(begin_at(account(number), at), (Ok(Reply::Done), begun.to_owned()));
    }
    assert!(matches!(begin_at(AccountId::CLUSTER, 0), (Err(Rejection::Misplaced(_)), _)));
}

#[test]
fn an_account_is_restored_with_a_million_rows_at_most() {
    let (caller, origin) = (Caller::System, Origin::default());
    let id = RestoreId::new(uuid::Uuid::nil());
    let mut rows = MemoryRows::default();
    tables::PERMISSION_ROLE.put(&mut rows, account(1), b"x", &()).unwrap();
    let prefix = prefix_of(account(1));
    let (key, row) = rows.rows.iter().find(|(key, _)| key.starts_with(&prefix)).unwrap();
    let row = RestoredRow { key: key[prefix.len()..].to_vec(), value: row.value.clone() };
    for (more, is_good) in [(1, true), (2, false)] {
        let so_far = Restore { id, begun_at: AT, parts: 7, rows: MAX_ROWS - 1 };
        tables::RESTORE.put(&mut rows, account(1).as_bytes(), &so_far).unwrap();
        let mut context = Context {
            rows: &mut rows,
            level: crate::level::LEVEL,
            account: account(1),
            at: AT,
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        let added = add_part(&mut context, &NewPart { id, number: 7, rows: vec![row.clone(); more] });
        assert_eq!(added.is_ok(), is_good, "{added:?}");
        let of_another = RestoreId::new(uuid::Uuid::max());
        let added = add_part(&mut context, &NewPart { id: of_another, number: 8, rows: Vec::new() });
        assert!(matches!(added, Err(Rejection::Misplaced(_))), "{added:?}");
    }
}

#[test]
fn a_backup_is_read_behind_a_key_as_rows_are() {
    let backup = Backup(["a1", "a2", "a3", "b1"].map(|key| (key.into(), Vec::new())).into());
    for (after, expected) in [(None, "a1a2a3"), (Some("a1"), "a2a3"), (Some("a2"), "a3"), (Some("a3"), "")] {
        let mut seen = Vec::new();
        backup.scan(b"a", after.map(str::as_bytes), &mut |key, _| {
            seen.extend_from_slice(key);
            ControlFlow::Continue(())
        });
        assert_eq!(String::from_utf8(seen).unwrap(), expected, "{after:?}");
    }
}

#[test]
fn a_restored_account_has_had_its_first_admin_if_it_ever_had() {
    let id = AccountId::DEFAULT;
    for (in_backup, before) in [(true, false), (false, true), (true, true), (false, false)] {
        let with = |has_had_admin: bool| rows_of(id, Owner::Cluster { has_had_admin });
        let (backup, now) = (backup_of(with(in_backup)), with(before));
        let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
        let owner = tables::ACCOUNT.get(&merged, id, &[]).unwrap().unwrap().value.owner;
        assert_eq!(owner, Owner::Cluster { has_had_admin: in_backup || before });
    }
}

#[test]
fn what_has_left_the_rows_of_a_trail_is_as_the_cluster_has_it() {
    let id = account(1);
    let with = |sequence: u64| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        let released = Released { sequence, hash: [1; 32] };
        tables::AUDIT_RELEASED.put(&mut rows, id, b"a", &released).unwrap();
        rows
    };
    let backup = backup_of(with(7));
    for (now, sequence) in [(with(9), 9), (MemoryRows::default(), 7)] {
        let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
        assert_eq!(audit::released(&merged, id, Trail::Acts).unwrap().sequence, sequence);
    }
    assert!(
        is_of_trail(&tables::AUDIT_RELEASED.tag().path(&[b"a"]))
            && !is_of_trail(&tables::ROLE.tag().path(&[]))
    );
}

#[test]
fn a_trail_that_is_partly_in_files_goes_on_as_it_was() {
    let chain = Chain { account: AccountId::CLUSTER, trail: Trail::Acts };
    let seen = Observation::seen(chain.trail);
    let (by, origin, action) = (Actor::System, Origin::default(), Action::Observe(vec![seen; 5]));
    let command = Command { account: chain.account, by, origin, expect: Vec::new(), action };
    for in_files in [3, 5] {
        let mut rows = MemoryRows::default();
        rows.apply(AT, &command).unwrap();
        Files::default().release(&mut rows, chain, in_files);
        let last = audit::released(&rows, chain.account, chain.trail).unwrap();
        renew(&mut rows, AT, 9, Renewal::Restored { keep_api_keys: true }, "").unwrap();
        let head = audit::head(&rows, chain.account, chain.trail).unwrap();
        assert_eq!((head.first, head.anchor, head.sequence), (1, [0; 32], 6));
        assert_eq!(audit::released(&rows, chain.account, chain.trail).unwrap(), last);
        let kept = audit::list(&rows, chain.account, chain.trail, 0, usize::MAX).unwrap();
        assert_eq!(chain.first_break(in_files, last.hash, &kept), None);
    }
}

#[test]
fn a_secret_that_recovers_a_key_does_not_come_back_from_a_backup() {
    let (id, key) = (account(1), SecretHash::new([1; 32]));
    let mut rows = rows_of(id, Owner::KeyHolder);
    let holder = KeyHolder { key, recovery: Some(SecretHash::new([2; 32])) };
    tables::HOLDER.put(&mut rows, id, &[], &holder).unwrap();
    let backup = backup_of(rows);
    let merge = Merge { now: &MemoryRows::default(), at: AT, account: id, backup: &backup };
    let kept = tables::HOLDER.get(&merge.merged().unwrap(), id, &[]).unwrap().unwrap().value;
    assert_eq!(kept, KeyHolder { key, recovery: None });
}

#[test]
fn a_service_account_that_is_put_back_wakes_no_session_that_was_ended() {
    let id = account(1);
    let service = ServiceId::new(uuid::Uuid::from_u128(7));
    let with = |epoch: u64| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        let row = ServiceAccount {
            id: service,
            name: UserName::parse("robot").unwrap(),
            is_active: true,
            epoch,
            created_at: AT,
            updated_at: AT,
            client: None,
        };
        tables::SERVICE.put(&mut rows, id, service.uuid().as_bytes(), &row).unwrap();
        rows
    };
    let backup = backup_of(with(1));
    let merged = Merge { now: &with(5), at: AT, account: id, backup: &backup }.merged().unwrap();
    let row = tables::SERVICE.get(&merged, id, service.uuid().as_bytes()).unwrap().unwrap();
    assert!(row.value.epoch >= 5, "{}", row.value.epoch);
}

/// A key of a service account and one of a subject, with the same id and hash.
fn put_keys(rows: &mut MemoryRows, account: AccountId, id: u8, hash: u8, revoked_at: Option<Timestamp>) {
    let (owner, id) = (uuid::Uuid::nil(), ApiKeyId::new(uuid::Uuid::from_u128(id.into())));
    let (hash, path) = (SecretHash::new([hash; 32]), [owner.as_bytes(), &id.uuid().as_bytes()[..]].concat());
    let key = ApiKey { id, hash, label: None, created_at: AT, expires_at: Timestamp(9), revoked_at };
    tables::API_KEY.put(rows, account, &path, &key).unwrap();
    tables::API_KEY_HASH.put(rows, account, hash.as_bytes(), &(ServiceId::new(owner), id)).unwrap();
    let prefix = Label::parse("key").unwrap();
    let key = SubjectKey {
        id,
        hash,
        prefix,
        label: None,
        created_at: AT,
        expires_at: None,
        revoked_at,
        last_used_at: None,
    };
    tables::SUBJECT_KEY.put(rows, account, &path, &key).unwrap();
    tables::SUBJECT_KEY_HASH.put(rows, account, hash.as_bytes(), &(SubjectId::new(owner), id)).unwrap();
}

#[test]
fn keys_are_put_back_where_both_have_them_and_as_the_cluster_has_them() {
    let id = account(1);
    let with = |keys: &[(u8, u8, Option<Timestamp>)]| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        for (key, hash, revoked_at) in keys {
            put_keys(&mut rows, id, *key, *hash, *revoked_at);
        }
        rows
    };
    // Compared with the backup, key 2 was revoked, 3 was deleted, 4 has the same id but another hash, and 5 is new.
    let backup = backup_of(with(&[(1, 1, None), (2, 2, None), (3, 3, None), (4, 4, None)]));
    let now = with(&[(1, 1, None), (2, 2, Some(AT)), (4, 40, None), (5, 5, None)]);
    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
    let expected = backup_of(with(&[(1, 1, None), (2, 2, Some(AT))]));
    assert_eq!(merged.0, expected.0);
}

fn user_row(id: UserId, status: UserStatus) -> User {
    User {
        id,
        is_root: false,
        name: None,
        email: None,
        first_name: None,
        last_name: None,
        status,
        epoch: 0,
        created_at: AT,
        updated_at: AT,
    }
}

/// An account whose root user has this address.
fn rows_with_root(account: AccountId, email: &str) -> MemoryRows {
    let user = UserId::new(uuid::Uuid::nil());
    let mut rows = rows_of(account, Owner::Root(user));
    let email = Some(Email::parse(email).unwrap());
    let row = User { is_root: true, email, ..user_row(user, UserStatus::Active) };
    tables::USER.put(&mut rows, account, user.uuid().as_bytes(), &row).unwrap();
    rows
}

const APP: FactorKind =
    FactorKind::Totp(Totp { secret: TotpSecret::new([7; 20]), last_step: 60_000, confirm_until: None });

const fn codes(used: u16) -> FactorKind {
    FactorKind::RecoveryCodes(RecoveryCodes { used })
}

fn passkey() -> FactorKind {
    FactorKind::Passkey(Passkey {
        credential: vec![7],
        public_key: vec![8],
        host: Label::parse("x").unwrap(),
        counter: 0,
        is_syncable: true,
        is_backed_up: true,
        transports: Vec::new(),
        aaguid: [0; 16],
        is_security_key: false,
    })
}

/// The factors of a user, by number and kind.
type Owned<'f> = &'f [(u128, FactorKind)];

fn put_factors(rows: &mut MemoryRows, account: AccountId, user: UserId, factors: Owned<'_>) {
    for (number, kind) in factors {
        let (id, label) = (FactorId::new(uuid::Uuid::from_u128(*number)), Label::parse("").unwrap());
        let path = [user.uuid().as_bytes().as_slice(), id.uuid().as_bytes()].concat();
        let factor = Factor { id, label, created_at: AT, used_at: None, kind: kind.clone() };
        tables::FACTOR.put(rows, account, &path, &factor).unwrap();
    }
}

fn factors_of(rows: &dyn Read, account: AccountId, user: UserId) -> Vec<(u128, FactorKind)> {
    let found = factor::list(rows, account, user).unwrap();
    found.into_iter().map(|factor| (factor.id.uuid().as_u128(), factor.kind)).collect()
}

#[test]
fn a_factor_that_was_removed_and_a_code_that_was_used_do_not_come_back() {
    let id = account(1);
    let user = |number: u128| UserId::new(uuid::Uuid::from_u128(number));
    let with = |users: &[(u128, UserStatus, Owned<'_>)]| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        for (number, status, factors) in users {
            let row = user_row(user(*number), *status);
            tables::USER.put(&mut rows, id, row.id.uuid().as_bytes(), &row).unwrap();
            put_factors(&mut rows, id, row.id, factors);
        }
        rows
    };
    let (active, deleted) = (UserStatus::Active, UserStatus::Deleted);
    let before: Owned<'_> = &[(1, APP), (2, codes(0)), (4, passkey())];
    // User 1 has another app now and has used a code, user 2 was deleted, and user 3 does not exist in the cluster.
    let since: Owned<'_> = &[(3, APP), (2, codes(1))];
    let backup = backup_of(with(&[(1, active, before), (2, active, before), (3, active, before)]));
    let now = with(&[(1, active, since), (2, deleted, &[])]);
    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
    assert_eq!(factors_of(&merged, id, user(1)), since);
    for number in [2, 3] {
        assert_eq!(factors_of(&merged, id, user(number)), [(1, APP), (4, passkey())]);
    }
}

#[test]
fn a_new_cluster_knows_apps_and_passkeys_and_no_recovery_codes() {
    let (id, user) = (account(1), UserId::new(uuid::Uuid::nil()));
    let mut rows = rows_of(id, Owner::KeyHolder);
    put_factors(&mut rows, id, user, &[(1, APP), (2, codes(0)), (3, passkey())]);
    let mut recovered = rows.clone();
    renew(&mut recovered, AT, 1, Renewal::Recovered, "").unwrap();
    assert_eq!(factors_of(&recovered, id, user).len(), 3);
    renew(&mut rows, AT, 1, Renewal::Restored { keep_api_keys: true }, "").unwrap();
    assert_eq!(factors_of(&rows, id, user), [(1, APP), (3, passkey())]);

    // The clock of the cluster was ahead, and so was the time step of the last code.
    move_back(&mut rows, Timestamp(60_000 * 30_000), Timestamp(7 * 30_000)).unwrap();
    let FactorKind::Totp(totp) = factors_of(&rows, id, user).remove(0).1 else { panic!("an app") };
    assert_eq!(totp.last_step, 7);
}

#[test]
fn no_mail_and_no_link_comes_back_but_the_address_that_was_shown_does() {
    let (id, email) = (account(1), Email::parse("a@x").unwrap());
    let mut rows = rows_of(id, Owner::KeyHolder);
    let link = IssuedLink {
        issued_at: AT,
        expires_at: Timestamp(9),
        email: email.clone(),
        wrong_codes: 0,
        is_confirmed: true,
    };
    tables::MAIL_LINK.put(&mut rows, id, b"x", &link).unwrap();
    let confirmed = ConfirmedEmail { email, at: AT, session: None };
    tables::CONFIRMED_EMAIL.put(&mut rows, id, b"x", &confirmed).unwrap();
    tables::MAIL_DUE.put(&mut rows, b"x", &AT).unwrap();
    let backup = backup_of(rows.clone());
    let merge = Merge { now: &MemoryRows::default(), at: AT, account: id, backup: &backup };
    let merged = merge.merged().unwrap();
    renew(&mut rows, AT, 1, Renewal::Recovered, "").unwrap();
    for rows in [&merged as &dyn Read, &rows] {
        assert!(!tables::MAIL_LINK.has(rows, id, b"x"));
        assert!(tables::CONFIRMED_EMAIL.has(rows, id, b"x"));
    }
    assert!(tables::MAIL_DUE.scan(&rows, &[]).unwrap().is_empty());
}

#[test]
fn no_device_is_remembered_after_a_restore() {
    let id = account(1);
    let mut rows = rows_of(id, Owner::KeyHolder);
    rows.put(&tables::REMEMBERED.key(id, b"x"), &[]);
    let backup = backup_of(rows.clone());
    for now in [MemoryRows::default(), rows.clone()] {
        let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
        assert!(!tables::REMEMBERED.has(&merged, id, b"x"));
    }
    renew(&mut rows, AT, 1, Renewal::Recovered, "").unwrap();
    assert!(!tables::REMEMBERED.has(&rows, id, b"x"));
}

#[test]
fn what_is_unique_among_accounts_follows_a_restored_one_or_refuses_it() {
    let (id, other) = (account(1), account(2));
    let move_to = |now: &mut MemoryRows, backup: MemoryRows| {
        Merge { now, at: AT, account: id, backup: &backup }
            .plan(&RestoreOptions::default(), None)?
            .prepare(now, id)
    };

    let by_email = |rows: &MemoryRows, email: &str| {
        tables::ROOT_EMAIL.get(rows, email.as_bytes()).unwrap().map(|row| row.value)
    };
    let mut now = rows_with_root(id, "new@x.test");
    tables::ROOT_EMAIL.put(&mut now, b"new@x.test", &id).unwrap();
    tables::ROOT_EMAIL.put(&mut now, b"taken@x.test", &other).unwrap();
    assert_eq!(move_to(&mut now.clone(), rows_with_root(id, "taken@x.test")), Err(Rejection::EmailTaken));
    assert_eq!(move_to(&mut now, rows_with_root(id, "new@x.test")), Ok(()), "its own is not taken");
    assert_eq!(by_email(&now, "new@x.test"), Some(id));
    assert_eq!(move_to(&mut now, rows_with_root(id, "old@x.test")), Ok(()));
    assert_eq!((by_email(&now, "new@x.test"), by_email(&now, "old@x.test")), (None, Some(id)));

    let held = |key: u8| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        let holder = KeyHolder { key: SecretHash::new([key; 32]), recovery: None };
        tables::HOLDER.put(&mut rows, id, &[], &holder).unwrap();
        rows
    };
    let by_key =
        |rows: &MemoryRows, key: u8| tables::HOLDER_KEY.get(rows, &[key; 32]).unwrap().map(|row| row.value);
    let mut now = MemoryRows::default();
    tables::HOLDER_KEY.put(&mut now, &[1; 32], &other).unwrap();
    assert_eq!(move_to(&mut now, held(1)), Err(Rejection::KeyTaken));
    assert_eq!(move_to(&mut now, held(2)), Ok(()));
    assert_eq!((by_key(&now, 1), by_key(&now, 2)), (Some(other), Some(id)));
    // If the cluster already has a holder for the account, the holder stays.
    let mut now = held(3);
    assert_eq!(move_to(&mut now, held(4)), Ok(()));
    assert_eq!(by_key(&now, 4), None);
}
