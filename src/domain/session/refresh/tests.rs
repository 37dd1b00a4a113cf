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
    hash[..8].copy_from_slice(&number.to_be_bytes());
    SecretHash::new(hash)
}

fn token(number: u64) -> RefreshHash {
    RefreshHash { whole: whole(number), family: SecretHash::new([0xfa; 32]) }
}

fn execute(rows: &mut MemoryRows, action: Action) -> Result<Reply, Rejection> {
    let (by, origin) = (Actor::Anonymous, Origin::default());
    rows.apply(AT, &Command { account: account(), by, origin, expect: Vec::new(), action })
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
    execute(&mut rows, Action::CreateAccount(NewAccount { root, key })).unwrap();
    rows
}

fn open(rows: &mut MemoryRows, refresh: NewRefresh) -> Result<Reply, Rejection> {
    let revision = user::find_password(rows, account(), USER).unwrap().unwrap().revision;
    let new = NewSession {
        id: SESSION,
        proof: Proof::Password { user: USER, revision },
        refresh,
        lifetime: Lifetime::from_secs(3_600),
        grant: Grant::native(Lifetime::from_secs(900)),
    };
    execute(rows, Action::OpenSession(new))
}

fn succeed(rows: &mut MemoryRows, presented: u64, next: u64) -> Result<Reply, Rejection> {
    execute(rows, Action::ContinueSession(Succession { presented: token(presented), next: whole(next) }))
}

fn rotate(rows: &mut MemoryRows, presented: u64, next: u64) -> Result<Reply, Rejection> {
    execute(rows, Action::RefreshSession(Rotation { presented: whole(presented), next: whole(next) }))
}

fn is_opened(reply: &Result<Reply, Rejection>) -> bool {
    matches!(reply, Ok(Reply::SessionOpened { .. }))
}

#[test]
fn a_thousand_refreshes_leave_as_many_rows_as_ten_and_every_spent_token_is_known() {
    let mut rows = rows_at(level::LEVEL);
    open(&mut rows, NewRefresh::Family(token(0))).unwrap();
    let mut counts = Vec::new();
    for number in 0..1_000 {
        assert!(is_opened(&succeed(&mut rows, number, number + 1)), "{number}");
        counts.push(rows.rows.len());
    }
    assert_eq!(counts[9], counts[999]);
    assert_eq!(succeed(&mut rows, 999, 2_000), Err(Rejection::BadRefreshToken), "a client may ask twice");
    for spent in [0, 1, 500, 998] {
        let mut rows = rows.clone();
        let ended = Ok(Reply::ReuseEndedSession { session: SESSION });
        assert_eq!(succeed(&mut rows, spent, 2_000), ended, "{spent}");
        assert_eq!(succeed(&mut rows, 1_000, 1_001), Err(Rejection::BadRefreshToken), "{spent}");
    }
    assert!(is_opened(&succeed(&mut rows, 1_000, 1_001)));
}

#[test]
fn a_session_goes_on_as_it_began_when_the_level_rises() {
    let mut rows = rows_at(level::FAMILIES - 1);
    assert_eq!(open(&mut rows, NewRefresh::Family(token(0))), Err(Rejection::UnknownCommand));
    assert_eq!(succeed(&mut rows, 0, 1), Err(Rejection::UnknownCommand));
    open(&mut rows, NewRefresh::Rotating(whole(0))).unwrap();
    assert!(is_opened(&rotate(&mut rows, 0, 1)));
    tables::LEVEL.put(&mut rows, &[], &level::LEVEL).unwrap();
    assert_eq!(succeed(&mut rows, 1, 2), Err(Rejection::BadRefreshToken));
    assert!(is_opened(&rotate(&mut rows, 1, 2)));
    assert_eq!(rotate(&mut rows, 0, 3), Ok(Reply::ReuseEndedSession { session: SESSION }));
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
