use super::*;
use crate::authority::Caller;
use crate::lockout::Why;
use crate::role::RoleChanges;
use crate::testing::MemoryRows;
use crate::{Permission, RoleName, UserId};

const ACCOUNT: AccountId = AccountId::DEFAULT;
const DAY_MS: u64 = 86_400_000;

fn seen(trail: Trail) -> Observation {
    Observation {
        trail,
        by: Actor::System,
        origin: Origin::default(),
        action: "check.permission".to_owned(),
        target: "read".to_owned(),
        success: true,
        detail: String::new(),
        count: 1,
        used: None,
    }
}

/// Records `count` observations with one command.
fn observe_at(rows: &mut MemoryRows, at: u64, trail: Trail, count: usize) -> Result<Reply, Rejection> {
    let (caller, origin, at) = (Caller::System, Origin::default(), Timestamp(at));
    let mut context = Context {
        rows,
        level: level::LEVEL,
        account: ACCOUNT,
        at,
        revision: 1,
        caller: &caller,
        origin: &origin,
        address: None,
    };
    observe(&mut context, &vec![seen(trail); count])
}

#[test]
fn nodes_tell_256_things_at_once_at_most() {
    for (count, is_good) in [(0, false), (1, true), (256, true), (257, false)] {
        let told = observe_at(&mut MemoryRows::default(), 1, Trail::Checks, count);
        assert_eq!(told.is_ok(), is_good, "{count}: {told:?}");
    }
}

#[test]
fn what_strangers_name_at_length_is_cut_once_all_nodes_do_so() {
    let long = "é".repeat(MAX_TEXT);
    for (level, bytes) in [(level::OPENID, long.len()), (level::HISTORY, MAX_TEXT - 1)] {
        let mut rows = MemoryRows::default();
        let (caller, origin, at) = (Caller::System, Origin::default(), Timestamp(1));
        let mut context = Context {
            rows: &mut rows,
            level,
            account: ACCOUNT,
            at,
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        observe(&mut context, &[Observation { target: long.clone(), ..seen(Trail::Acts) }]).unwrap();
        let record = get(&rows, ACCOUNT, Trail::Acts, 1).unwrap().unwrap();
        assert_eq!((record.target.len(), record.detail.as_str()), (bytes, ""), "level {level}");
    }
}

#[test]
fn what_was_done_is_kept_for_as_long_as_the_account_says() {
    let kept_ms = crate::settings::Settings::default().retention.acts.0;
    assert!(kept_ms >= DAY_MS);
    for (later, first) in [(kept_ms, 1), (kept_ms + 1, 2)] {
        let mut rows = MemoryRows::default();
        observe_at(&mut rows, 5, Trail::Acts, 1).unwrap();
        observe_at(&mut rows, 5 + later, Trail::Acts, 1).unwrap();
        let head = head(&rows, ACCOUNT, Trail::Acts).unwrap();
        assert_eq!((head.first, head.sequence), (first, 2), "after {later} ms");
    }
}

#[test]
fn one_permission_more_or_less_is_named_and_many_are_an_update() {
    let role = RoleName::parse("dev").unwrap();
    let set = |texts: &[&str]| texts.iter().map(|text| Permission::parse(text).unwrap()).collect();
    for (add, remove, name, target) in [
        (&["a"][..], &[][..], "role.grant", "role/dev a"),
        (&[], &["a"], "role.withdraw", "role/dev a"),
        (&["a", "b"], &[], "role.update", "role/dev"),
        (&[], &["a", "b"], "role.update", "role/dev"),
        (&["a"], &["b"], "role.update", "role/dev"),
    ] {
        let changes = RoleChanges { add: set(add), remove: set(remove), ..RoleChanges::default() };
        let action = Action::UpdateRole { role: role.clone(), changes };
        assert_eq!(described(&action, &Reply::Done), (name, target.to_owned()));
    }
}

#[test]
fn twenty_roles_are_named_and_that_there_are_more() {
    let principal = Principal::User(UserId::new(uuid::Uuid::from_u128(1)));
    for (count, has_more) in [(1, false), (20, false), (21, true)] {
        let roles = (0..count).map(|number| RoleName::parse(&format!("r{number:02}")).unwrap()).collect();
        let (name, target) = described(&Action::SetRoles { principal, roles }, &Reply::Done);
        assert_eq!((name, target.contains(",...")), ("role.set", has_more), "{target}");
        assert_eq!(target.split(',').count(), count.min(20) + usize::from(has_more), "{target}");
    }
}

#[test]
fn a_trail_names_whom_and_what_it_is_about() {
    let user = UserName::parse("john").unwrap();
    let session = crate::SessionId::new(uuid::Uuid::nil());
    let key = ApiKeyId::new(uuid::Uuid::nil());
    let nil = "00000000-0000-0000-0000-000000000000";
    assert_eq!(
        described(&Action::RevokeSubjectKey { user, key }, &Reply::Done),
        ("user-key.revoke", format!("subject/john/{nil}"))
    );
    assert_eq!(session_of(&Reply::ReuseEndedSession { session }), format!("session/{nil}"));
    assert_eq!(session_of(&Reply::Done), "");

    let id = UserId::new(uuid::Uuid::nil());
    for (user, named) in [(None, "login/abababababababab".to_owned()), (Some(id), format!("user/{nil}"))] {
        assert_eq!(tried(&RefusedSignIn { user, login: [0xab; 8], why: Why::Unknown }), named);
    }
}

#[test]
fn a_record_is_known_by_its_bytes_and_a_break_by_its_number() {
    let mut rows = MemoryRows::default();
    observe_at(&mut rows, 1, Trail::Checks, 3).unwrap();
    let records = list(&rows, ACCOUNT, Trail::Checks, 0, 9).unwrap();
    let chain = Chain { account: ACCOUNT, trail: Trail::Checks };
    for record in &records {
        assert_eq!(chain.record_of(&chain.hashed(record)).as_ref(), Some(record));
    }
    let bytes = chain.hashed(&records[0]);
    assert_eq!(Chain { trail: Trail::Acts, ..chain }.record_of(&bytes), None);
    assert_eq!(chain.record_of(&[&bytes[..], &[0]].concat()), None);

    assert_eq!(chain.first_break(0, [0; 32], &records), None);
    assert_eq!(chain.first_break(1, records[0].hash, &records[1..]), None);
    for (sequence, hash) in [(1, [0; 32]), (0, records[0].hash), (0, [0; 32])] {
        assert_eq!(chain.first_break(sequence, hash, &records[1..]), Some(2));
    }
}
