//! Tests which rows refreshes create, and that sessions of two releases work side by side.

use super::*;
use crate::account::NewAccount;
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::rows::{is_row, prefix_of};
use crate::session::{Grant, NewSession, Proof};
use crate::testing::MemoryRows;
use crate::user::{self, NewUser};
use crate::{Actor, Command, Email, Origin, PasswordHash, Sealed, UserId};

const AT: Timestamp = Timestamp(1_000_000_000);
const USER: UserId = UserId::new(uuid::Uuid::from_u128(1));
const SESSION: SessionId = SessionId::new(uuid::Uuid::from_u128(2));

fn account() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn whole(number: u64) -> SecretHash {
    let mut hash = [0; 32];
    hash[..8].copy_from_slice(&crate::lockout::beginning_of_hash(&number.to_string()));
    SecretHash::new(hash)
}

fn token(number: u64) -> RefreshHash {
    RefreshHash { whole: whole(number), family: SecretHash::new([0xfa; 32]) }
}

fn execute(rows: &mut MemoryRows, after_s: u64, action: Action) -> Result<Reply, Rejection> {
    let (by, origin) = (Actor::Anonymous, Origin::default());
    rows.apply(
        AT.plus(Lifetime::from_secs(after_s)),
        &Command { account: account(), by, origin, expect: Vec::new(), action },
    )
}

/// An account with its root user, in a cluster of this feature level.
fn rows_at(level: u32) -> MemoryRows {
    let mut rows = MemoryRows::of_the_first_release();
    tables::LEVEL.put(&mut rows, &[], &level).unwrap();
    let root = NewUser {
        id: USER,
        name: None,
        email: Some(Email::parse("root@example.com").unwrap()),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    };
    let (public, private) = (Vec::new(), Sealed::new(Vec::new()));
    let key = NewSigningKey { id: "kid".to_owned(), algorithm: KeyAlgorithm::EdDsa, public, private };
    execute(&mut rows, 0, Action::CreateAccount(NewAccount { root, key })).unwrap();
    rows
}

fn open(rows: &mut MemoryRows, refresh: NewRefresh) -> Result<Reply, Rejection> {
    let revision = user::find_password(rows, account(), USER).unwrap().unwrap().revision;
    let new = NewSession {
        id: SESSION,
        proof: Proof::Password { user: USER, revision },
        refresh,
        lifetime: Lifetime::from_secs(36_000),
        grant: Grant::native(Lifetime::from_secs(900)),
    };
    execute(rows, 0, Action::OpenSession(new))
}

fn succeed(rows: &mut MemoryRows, after_s: u64, presented: u64, next: u64) -> Result<Reply, Rejection> {
    execute(
        rows,
        after_s,
        Action::ContinueSession(Succession { presented: token(presented), next: whole(next) }),
    )
}

fn rotate(rows: &mut MemoryRows, after_s: u64, presented: u64, next: u64) -> Result<Reply, Rejection> {
    execute(
        rows,
        after_s,
        Action::RefreshSession(Rotation { presented: whole(presented), next: whole(next) }),
    )
}

fn is_opened(reply: &Result<Reply, Rejection>) -> bool {
    matches!(reply, Ok(Reply::SessionOpened { .. }))
}

/// A session after a thousand rotations, one every `interval_s`, and the number of rows after each.
fn rotate_often(interval_s: u64) -> (MemoryRows, Vec<usize>) {
    let mut rows = rows_at(level::LEVEL);
    open(&mut rows, NewRefresh::Family(token(0))).unwrap();

    let mut counts = Vec::new();
    for number in 0..1_000 {
        assert!(is_opened(&succeed(&mut rows, number * interval_s, number, number + 1)), "{number}");
        counts.push(rows.rows.len());
    }
    (rows, counts)
}

#[test]
fn a_thousand_refreshes_leave_as_many_rows_as_ten() {
    let (_, counts) = rotate_often(30);
    assert_eq!(counts[9], counts[999]);
}

#[test]
fn a_token_ends_its_session_from_30_seconds_after_its_replacement() {
    let (mut rows, counts) = rotate_often(1);
    assert!(counts[999] < counts[0] + 90, "expired rows are deleted");

    for recent in 970..1_000 {
        assert_eq!(succeed(&mut rows, 999, recent, 2_000), Err(Rejection::BadRefreshToken), "{recent}");
    }
    for spent in [0, 1, 500, 969, 2_000] {
        let mut rows = rows.clone();
        let ended = Ok(Reply::ReuseEndedSession { session: SESSION });
        assert_eq!(succeed(&mut rows, 999, spent, 2_001), ended, "{spent}");
        assert_eq!(succeed(&mut rows, 999, 1_000, 1_001), Err(Rejection::BadRefreshToken), "{spent}");
    }
    assert!(is_opened(&succeed(&mut rows, 999, 1_000, 1_001)));
}

#[test]
fn the_number_of_rotations_does_not_shorten_the_grace_period() {
    let (mut rows, _) = rotate_often(0);
    assert_eq!(succeed(&mut rows, 29, 0, 2_000), Err(Rejection::BadRefreshToken));
    assert!(is_opened(&succeed(&mut rows, 29, 1_000, 1_001)));
}

#[test]
fn the_grace_period_waits_for_the_upgrade() {
    for (after_s, spent) in [(0, 0), (5, 1)] {
        let mut rows = rows_at(level::PARALLEL_REFRESHES - 1);
        open(&mut rows, NewRefresh::Family(token(0))).unwrap();
        succeed(&mut rows, 0, 0, 1).unwrap();
        succeed(&mut rows, 0, 1, 2).unwrap();

        assert_eq!(succeed(&mut rows, after_s, spent, 3), Ok(Reply::ReuseEndedSession { session: SESSION }));
    }
}

#[test]
fn a_session_goes_on_as_it_began_when_the_level_rises() {
    let mut rows = rows_at(level::FAMILIES - 1);
    assert_eq!(open(&mut rows, NewRefresh::Family(token(0))), Err(Rejection::UnknownCommand));
    assert_eq!(succeed(&mut rows, 0, 0, 1), Err(Rejection::UnknownCommand));
    open(&mut rows, NewRefresh::Rotating(whole(0))).unwrap();
    assert!(is_opened(&rotate(&mut rows, 0, 0, 1)));
    tables::LEVEL.put(&mut rows, &[], &level::LEVEL).unwrap();
    assert_eq!(succeed(&mut rows, 0, 1, 2), Err(Rejection::BadRefreshToken));
    assert!(is_opened(&rotate(&mut rows, 0, 1, 2)));
    assert_eq!(rotate(&mut rows, 30, 0, 3), Ok(Reply::ReuseEndedSession { session: SESSION }));
}

/// Nodes of an older release could not decode such a session.
#[test]
fn an_older_cluster_takes_no_such_session_from_a_backup() {
    for (refresh, since) in
        [(NewRefresh::Rotating(whole(0)), level::FIRST), (NewRefresh::Family(token(0)), level::FAMILIES)]
    {
        let mut rows = rows_at(level::LEVEL);
        open(&mut rows, refresh).unwrap();
        let key = tables::SESSION.key(account(), SESSION.uuid().as_bytes());
        let (below, value) = (&key[prefix_of(account()).len()..], rows.get(&key).unwrap().value);
        let first = (level::FIRST..=level::LEVEL).find(|level| is_row(below, value, *level));
        assert_eq!(first, Some(since));
    }
}
