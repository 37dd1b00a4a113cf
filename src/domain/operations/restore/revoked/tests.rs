//! The corrections row by row. `tests/script/restores.rs` has whole restores.

use super::*;
use crate::credential::Cause;
use crate::credential::origin::Address;
use crate::factor::{Factor, FactorKind, Totp, TotpSecret};
use crate::openid::client::{ClientId, ClientType};
use crate::testing::MemoryRows;
use crate::{FactorId, IdentityId, Label, ProviderUid, Rows};

/// One user, who is in the cluster and in the backup.
struct World {
    now: MemoryRows,
    backup: MemoryRows,
    terms: Terms,
}

const ACCOUNT: AccountId = AccountId::DEFAULT;
const ANN: UserId = UserId::new(Uuid::from_u128(1));
const KEY: &[u8] = &1_u128.to_be_bytes();

fn ann(status: UserStatus) -> User {
    User {
        id: ANN,
        is_root: false,
        name: UserName::parse("ann").ok(),
        email: None,
        first_name: None,
        last_name: None,
        status,
        epoch: 0,
        created_at: Timestamp(0),
        updated_at: Timestamp(0),
    }
}

fn mark(revision: u64) -> LastingRevocation {
    LastingRevocation { cause: Cause::Recovered, revision, recovered_at: revision }
}

fn value(row: &impl serde::Serialize) -> Value {
    encode(row).ok()
}

fn authors(ids: &[u128]) -> Authors {
    Authors {
        principals: ids.iter().map(|id| Principal::User(UserId::new(Uuid::from_u128(*id)))).collect(),
        has_unknown: false,
        since: Timestamp(0),
        address: Address::First,
        has_secret: true,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    }
}

fn identity_id(number: u128) -> IdentityId {
    IdentityId::new(Uuid::from_u128(number))
}

impl World {
    fn new(is_marked: bool) -> Self {
        let mut backup = MemoryRows::default();
        tables::USER.put(&mut backup, ACCOUNT, KEY, &ann(UserStatus::Active)).unwrap();
        let mut now = backup.clone();
        tables::LASTING_REVOCATION.set(&mut now, ACCOUNT, KEY, is_marked.then_some(&mark(9))).unwrap();
        Self { now, backup, terms: Terms::default() }
    }

    fn revoked(&self) -> Revoked<'_> {
        let Self { now, backup, terms } = self;
        Revoked { now, backup, account: ACCOUNT, at: Timestamp(0), is_known: true, terms }
    }

    /// The other rules have chosen the value of the backup.
    fn correct(&self, row: (TableTag, &[u8]), current: Value, saved: Value) -> Value {
        self.revoked().correct(row, &Versions { current, saved: saved.clone() }, saved).unwrap()
    }

    fn merge_authors(&self, current: &Authors, saved: &Authors) -> Option<Authors> {
        decode(self.correct((CREDENTIAL_AUTHORS, KEY), value(current), value(saved)).as_deref()).unwrap()
    }
}

#[test]
fn only_a_marked_user_keeps_the_current_factors_and_proofs_of_the_address() {
    for table in [CONFIRMED_EMAIL, VOUCHED_EMAIL, OWN_EMAIL, TRUSTED_EMAIL, FACTOR, FAILED_CODES] {
        for (is_marked, kept) in [(true, "current"), (false, "saved")] {
            let corrected = World::new(is_marked).correct((table, KEY), value(&"current"), value(&"saved"));
            assert_eq!(corrected, value(&kept), "table {table:x}");
        }
    }
}

#[test]
fn the_version_of_a_password_in_a_directory_is_the_newest_known() {
    let correct = |current| World::new(false).correct((LDAP_PASSWORD_VERSION, KEY), current, value(&1));
    assert_eq!([correct(value(&2)), correct(None)], [value(&2), value(&1)]);
}

#[test]
fn dead_letters_of_another_cluster_are_dropped() {
    for (is_foreign, kept) in [(false, value(&1)), (true, None)] {
        let world = World { terms: Terms { is_foreign, ..Terms::default() }, ..World::new(false) };
        assert_eq!(world.correct((DEAD_LETTER, KEY), None, value(&1)), kept);
    }
}

#[test]
fn a_membership_without_its_identity_stays_if_the_cluster_has_it_too() {
    let mut world = World::new(false);
    let group = 2_u128.to_be_bytes();
    tables::MAPPED_MEMBER.put(&mut world.backup, ACCOUNT, &[KEY, &group].concat(), &identity_id(3)).unwrap();
    let key = [&Principal::User(ANN).key()[..], &group].concat();

    assert_eq!(world.correct((MEMBER_GROUP, &key), None, value(&1)), None);
    assert_eq!(world.correct((MEMBER_GROUP, &key), value(&1), value(&1)), value(&1));
}

#[test]
fn a_client_with_keys_stays_enabled_if_it_was_never_deleted() {
    let (id, name) = (ClientId::parse("app").unwrap(), Label::parse("App").unwrap());
    let keys = ClientKeys::Inline("{}".to_owned());
    let client = value(&Client { keys, ..Client::new(id, name, ClientType::Confidential, Timestamp(0)) });

    assert_eq!(World::new(false).correct((OPENID_CLIENT, b"app"), client.clone(), client.clone()), client);
}

#[test]
fn only_missing_logins_of_a_marked_user_are_indexed() {
    let count = |world: &World, status| {
        world.revoked().index_logins(USER, value(&ann(status)).as_deref()).unwrap().len()
    };
    assert_eq!(count(&World::new(false), UserStatus::Active), 0);
    assert_eq!(count(&World::new(true), UserStatus::Deleted), 0);

    for (owner, missing) in [(ANN, 0), (UserId::new(Uuid::nil()), 1)] {
        let mut world = World::new(true);
        tables::USER_NAME.put(&mut world.now, ACCOUNT, b"ann", &owner).unwrap();
        assert_eq!(count(&world, UserStatus::Active), missing);
    }
}

#[test]
fn a_user_whom_the_backup_lacks_has_no_authors() {
    let world = World { backup: MemoryRows::default(), ..World::new(false) };
    assert_eq!(world.merge_authors(&authors(&[2]), &authors(&[2])), None);
}

#[test]
fn authors_are_newer_than_the_backup_unless_it_knows_all_their_secrets() {
    let unknown = Authors { has_unknown: true, ..authors(&[2]) };
    for (current, saved, is_newer) in [
        (authors(&[2]), authors(&[2, 3]), false),
        (authors(&[2, 3]), authors(&[2]), true),
        (authors(&[2]), Authors { has_secret: false, ..authors(&[2]) }, true),
        (unknown.clone(), authors(&[2]), true),
        (unknown.clone(), unknown, false),
    ] {
        let merged = World::new(false).merge_authors(&current, &saved).unwrap();
        assert_eq!(merged.is_newer_than_backup, is_newer, "{current:?} and {saved:?}");
    }
}

#[test]
fn the_doubts_of_both_sides_count() {
    let plain = Authors { has_secret: false, ..authors(&[2]) };
    let spared = |number| Authors { spared: Some(identity_id(number)), ..plain.clone() };
    let verified = |number| Authors { verified_by: Some(identity_id(number)), ..plain.clone() };
    let merge = |current: &Authors, saved: &Authors| World::new(false).merge_authors(current, saved).unwrap();

    assert!(merge(&plain, &Authors { has_unknown: true, ..plain.clone() }).has_unknown);
    assert!(merge(&plain, &authors(&[2])).has_secret);
    // Only one identity can be spared, so another one counts like a secret.
    assert!(merge(&spared(1), &spared(2)).has_secret);
    assert!(!merge(&spared(1), &spared(1)).has_secret);
    assert!(!merge(&spared(1), &plain).has_secret);
    assert_eq!(merge(&verified(1), &verified(1)), verified(1));
    assert_eq!(merge(&verified(1), &verified(2)), plain);
}

#[test]
fn the_newer_mark_stays() {
    let of_backup = LastingRevocation { recovered_at: 0, ..mark(5) };
    for (current, kept) in [(mark(4), of_backup), (mark(5), mark(5)), (mark(6), mark(6))] {
        let corrected =
            World::new(false).correct((LASTING_REVOCATION, KEY), value(&current), value(&mark(5)));
        assert_eq!(corrected, value(&kept));
    }
}

#[test]
fn a_marked_user_gets_back_only_an_identity_that_a_directory_has_given() {
    let (id, provider) = (identity_id(3), ProviderUid::new(Uuid::from_u128(4)));
    let saved = value(&Identity { id, provider, subject: "ann".to_owned(), created_at: Timestamp(0) });
    let key = identity::key(ANN, id);
    let mut world = World::new(true);
    assert_eq!(world.correct((IDENTITY, &key), None, saved.clone()), None);
    assert_eq!(world.correct((IDENTITY, &key), saved.clone(), saved.clone()), saved);

    world.backup.put(&tables::DIRECTORY.key(ACCOUNT, provider.uuid().as_bytes()), b"");
    assert_eq!(world.correct((IDENTITY, &key), None, saved.clone()), saved);

    tables::OWN_IDENTITY.put(&mut world.backup, ACCOUNT, &key, &()).unwrap();
    assert_eq!(world.correct((IDENTITY, &key), None, saved), None);
}

#[test]
fn the_values_that_a_marked_user_keeps_stay_untrusted() {
    for (is_marked, kept) in [(true, value(&"current")), (false, None)] {
        assert_eq!(World::new(is_marked).correct((UNTRUSTED_VALUES, KEY), value(&"current"), None), kept);
    }
}

#[test]
fn a_user_who_has_replaced_a_removed_app_has_not_lost_mfa() {
    let [old, new] = [2, 3].map(|number| Factor {
        id: FactorId::new(Uuid::from_u128(number)),
        label: Label::parse("Phone").unwrap(),
        created_at: Timestamp(0),
        used_at: None,
        kind: FactorKind::Totp(Totp { secret: TotpSecret::new([7; 20]), last_step: 0, confirm_until: None }),
    });
    let key_of = |app: &Factor| tombstone::key(ANN, app.id.uuid());

    let mut world = World::new(false);
    tables::FACTOR.put(&mut world.backup, ACCOUNT, &key_of(&old), &old).unwrap();
    tables::TOMBSTONE.put(&mut world.now, ACCOUNT, &key_of(&old), &()).unwrap();
    assert_eq!(world.revoked().has_lost_mfa(ANN), Ok(true));

    tables::FACTOR.put(&mut world.now, ACCOUNT, &key_of(&new), &new).unwrap();
    assert_eq!(world.revoked().has_lost_mfa(ANN), Ok(false));
}
