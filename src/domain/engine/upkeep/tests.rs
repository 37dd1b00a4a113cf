use uuid::Uuid;

use super::*;
use crate::authority::Caller;
use crate::level::HISTORY;
use crate::openid::secret::ClientSecretId;
use crate::session::{Grant, Method, NewRefresh, Opening, open_as};
use crate::settings::{Retention, Settings};
use crate::subject::Subject;
use crate::testing::MemoryRows;
use crate::{
    Action, Actor, ApiKeyId, Command, Label, Origin, Principal, SecretHash, ServiceId, SessionId, UserId,
    UserName,
};

const ACCOUNT: AccountId = AccountId::DEFAULT;
const AT: Timestamp = Timestamp(1_800_000_000_000);
const HOUR: Lifetime = Lifetime::from_secs(3_600);
const MOMENT: Lifetime = Lifetime(1);

fn new_rows() -> MemoryRows {
    let mut rows = MemoryRows::default();
    tables::LEVEL.put(&mut rows, &[], &HISTORY).unwrap();
    rows
}

fn execute(rows: &mut MemoryRows, at: Timestamp, by: Actor, what: &Leftovers) -> Result<Reply, Rejection> {
    let (origin, action) = (Origin::default(), Action::ClearUp(what.clone()));
    rows.apply(at, &Command { account: ACCOUNT, by, origin, expect: Vec::new(), action })
}

fn hash(number: u128) -> SecretHash {
    let mut hash = [0; 32];
    hash[..16].copy_from_slice(&number.to_be_bytes());
    SecretHash::new(hash)
}

fn open_session(rows: &mut MemoryRows, number: u128) {
    let (caller, origin) = (Caller::System, Origin::default());
    let mut context = Context {
        rows,
        level: crate::level::LEVEL,
        account: ACCOUNT,
        at: AT,
        revision: 1,
        caller: &caller,
        origin: &origin,
        address: None,
    };
    let opening = Opening {
        id: SessionId::new(Uuid::from_u128(number)),
        principal: Principal::User(UserId::new(Uuid::nil())),
        method: Method::Password,
        epoch: 0,
        expires_at: AT.plus(HOUR),
        grant: Grant::native(HOUR),
    };
    open_as(&mut context, opening, &NewRefresh::Fixed(hash(number))).unwrap();
}

/// Adds a key of each kind. Revoked client secrets are deleted immediately, so for a revoked key the client
/// secret expires instead.
fn add_keys(
    rows: &mut MemoryRows,
    number: u128,
    revoked_at: Option<Timestamp>,
    expires_at: Option<Timestamp>,
) {
    let (id, hash) = (ApiKeyId::new(Uuid::from_u128(number)), hash(number));
    let rest = |owner: &Uuid| [owner.as_bytes().as_slice(), id.uuid().as_bytes()].concat();

    let service = ServiceId::new(Uuid::nil());
    let end = expires_at.unwrap_or(Timestamp(u64::MAX));
    let key = ApiKey { id, hash, label: None, created_at: AT, expires_at: end, revoked_at };
    tables::API_KEY.put(rows, ACCOUNT, &rest(service.uuid()), &key).unwrap();
    tables::API_KEY_HASH.put(rows, ACCOUNT, hash.as_bytes(), &(service, id)).unwrap();

    let name = UserName::parse(&format!("user-{number}")).unwrap();
    let owner = Subject { id: subject::id_of(&name), name, created_at: AT };
    let key = SubjectKey {
        id,
        hash,
        prefix: Label::parse("usk_x").unwrap(),
        label: None,
        created_at: AT,
        expires_at,
        revoked_at,
        last_used_at: None,
    };
    tables::SUBJECT.put(rows, ACCOUNT, owner.id.uuid().as_bytes(), &owner).unwrap();
    tables::SUBJECT_KEY.put(rows, ACCOUNT, &rest(owner.id.uuid()), &key).unwrap();
    tables::SUBJECT_KEY_HASH.put(rows, ACCOUNT, hash.as_bytes(), &(owner.id, id)).unwrap();

    let (id, expires_at) = (ClientSecretId(*id.uuid()), revoked_at.or(expires_at));
    let secret = ClientSecret { id, hash, created_at: AT, label: None, expires_at };
    tables::CLIENT_SECRET.put(rows, ACCOUNT, &rest(&Uuid::nil()), &secret).unwrap();
}

#[test]
fn ended_sessions_of_a_silent_account_go_after_a_day_in_steps() {
    let mut rows = new_rows();
    let before = rows.clone();
    for number in 0..250 {
        open_session(&mut rows, number);
    }
    let last = AT.plus(HOUR).plus(DAY);
    assert_eq!(find(&rows, ACCOUNT, last), Ok(None));
    let late = last.plus(MOMENT);
    for is_due in [true, true, true, false] {
        assert_eq!(find(&rows, ACCOUNT, late), Ok(is_due.then(Leftovers::default)));
        let reply = execute(&mut rows, late, Actor::System, &Leftovers::default());
        assert_eq!(reply, Ok(Reply::Changed(is_due)));
    }
    assert_eq!(rows.rows, before.rows, "nothing is left, and nothing is written down");
}

#[test]
fn ended_keys_stay_as_long_as_records_of_them_and_for_400_days_at_least() {
    for (acts, kept) in [(1, 400), (400, 400), (1_000, 1_000)] {
        for (revoked_at, expires_at) in [(Some(AT), None), (None, Some(AT)), (Some(AT), Some(AT.plus(DAY)))] {
            let mut rows = new_rows();
            let retention = Retention { acts: Lifetime(acts * DAY.0), ..Retention::default() };
            let settings = Settings { retention, ..Settings::default() };
            tables::SETTINGS.put(&mut rows, ACCOUNT, &[], &settings).unwrap();
            add_keys(&mut rows, 1, None, None);
            let good = rows.clone();
            add_keys(&mut rows, 2, revoked_at, expires_at);

            let last = AT.plus(Lifetime(kept * DAY.0));
            assert_eq!(find(&rows, ACCOUNT, last), Ok(None));
            let late = last.plus(MOMENT);
            let found = find(&rows, ACCOUNT, late).unwrap().unwrap();
            let refused = execute(&mut rows, late, Actor::Anonymous, &found);
            assert!(matches!(refused, Err(Rejection::Forbidden(_))), "{refused:?}");
            // The time of the log may be behind the clock of the leader.
            assert_eq!(execute(&mut rows, last, Actor::System, &found), Ok(Reply::Changed(false)));
            assert_eq!(execute(&mut rows, late, Actor::System, &found), Ok(Reply::Changed(true)));
            assert_eq!(rows.rows, good.rows);
            assert_eq!(execute(&mut rows, late, Actor::System, &found), Ok(Reply::Changed(false)));
        }
    }
}

#[test]
fn many_keys_go_in_steps_and_good_ones_between_them_stay() {
    let mut rows = new_rows();
    for number in (0..150).chain(400..450) {
        add_keys(&mut rows, number, None, None);
    }
    let good = rows.clone();
    for number in 150..400 {
        add_keys(&mut rows, number, Some(AT), None);
    }
    let (late, mut orders) = (AT.plus(KEPT_AT_LEAST).plus(MOMENT), 0);
    while let Some(found) = find(&rows, ACCOUNT, late).unwrap() {
        assert!(found.api_keys.len() < 2 * AT_ONCE);
        assert_eq!(execute(&mut rows, late, Actor::System, &found), Ok(Reply::Changed(true)));
        orders += 1;
    }
    assert!((2..=3).contains(&orders), "{orders}");
    assert_eq!(rows.rows, good.rows);
}
