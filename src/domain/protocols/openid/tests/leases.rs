//! Tests which of the everyday commands wait for the holders of read leases.

use super::*;
use crate::audit::{Observation, Trail};
use crate::hook::values::SessionValues;
use crate::lease::tests::{add_holder, write_waits};
use crate::lease::waiting_revision;
use crate::lockout::{RefusedSignIn, Why};
use crate::openid::requested_claims::SessionClaims;
use crate::rows::encode;
use crate::status_list::StatusListCommand;
use crate::subject_key::NewSubjectKey;

/// User 2 has the browser 1, and the session 10 of an application.
fn leased_world() -> World {
    let mut world = super::optimistic::machine_world();
    world.execute(Actor::System, Action::StatusList(StatusListCommand::SetEnabled(true))).unwrap();
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    add_holder(&mut world.rows);
    world
}

fn waits(world: &mut World, action: Action) -> bool {
    waits_as(world, Actor::System, action)
}

fn waits_as(world: &mut World, by: Actor, action: Action) -> bool {
    world.execute(by, action).unwrap();
    waiting_revision(&world.rows) == world.rows.revision
}

#[test]
fn sign_ins_refreshes_and_pruning_do_not_wait() {
    let mut world = leased_world();
    super::factors::add_app(&mut world, &Actor::System, user(2));
    let before = waiting_revision(&world.rows);

    world.sign_in(1, 2);
    world.redeem(&world.code(11, 2, &["openid"])).unwrap();
    assert!(is_opened(&world.refresh(1, 11, 21)));
    assert!(is_opened(&world.refresh(1, 21, 31)));

    let native = NewSession { grant: Grant::native(Lifetime::from_secs(60)), ..world.new_browser(2, 5, 5) };
    super::factors::sign_in(&mut world, native, 2, Action::OpenSession);

    let mut grant = super::optimistic::grant(&world, 20);
    grant.assertion = Some(([1; 16], grant.expires_at));
    assert!(is_opened(&world.system(OpenIdCommand::ConfirmProgram(grant))));

    world.now += 86_400 * SECOND;
    world.sign_in(1, 6);
    world.sign_in(1, 7);
    assert_eq!(sessions::find(&world.rows, account(), session(11)), Ok(None));
    assert_eq!(waiting_revision(&world.rows), before);
}

#[test]
fn a_key_waits_and_the_records_of_its_use_do_not() {
    let mut world = World { rows: MemoryRows::default(), now: SECOND };
    world.execute(Actor::System, Action::OpenKeyAccount { key: hash(8) }).unwrap();
    add_holder(&mut world.rows);

    let owner = Actor::KeyHolder(hash(8));
    let name = UserName::parse("robot").unwrap();
    let id = ApiKeyId::new(Uuid::from_u128(9));
    let key = NewSubjectKey {
        id,
        hash: hash(9),
        prefix: labels(&["key"]).remove(0),
        label: None,
        expires_at: None,
    };
    let used =
        Observation { used: Some((crate::subject::id_of(&name), id)), ..Observation::seen(Trail::Checks) };

    assert!(waits_as(&mut world, owner.clone(), Action::AddSubjectKey { user: name.clone(), key }));
    assert!(!waits(&mut world, Action::Observe(vec![used])));
    assert!(waits_as(&mut world, owner, Action::RevokeSubjectKey { user: name, key: id }));
}

#[test]
fn whatever_ends_a_token_or_a_cookie_waits() {
    let start = leased_world();
    let exchange = |presented| Succession { presented: token(presented), next: hash(30) };

    for action in [
        Action::EndSession { session: session(10) },
        Action::EndSessions { principal: Principal::User(user(2)), except: None },
        Action::ContinueSession(exchange(20)),
        Action::OpenId(OpenIdCommand::RedeemCode(start.code(10, 1, &["openid"]))),
        Action::OpenId(OpenIdCommand::VoidTokens { session: session(10), until: Timestamp(start.now) }),
        Action::OpenId(OpenIdCommand::RefreshWithKey {
            succession: exchange(10),
            key: labels(&["key"]).remove(0),
        }),
        Action::OpenId(OpenIdCommand::SignInBrowser { before: session(1), new: start.new_browser(1, 3, 3) }),
        Action::OpenId(OpenIdCommand::SignInBrowser { before: session(1), new: start.new_browser(2, 3, 3) }),
    ] {
        let mut world = World { rows: start.rows.clone(), now: start.now + 50 * SECOND };
        assert!(waits(&mut world, action.clone()), "{action:?}");
    }
}

#[test]
fn an_unlock_waits_and_a_lockout_does_not() {
    let mut world = leased_world();
    let wrong = Action::RefuseSignIn(RefusedSignIn::new(Some(user(2)), "user-2", Why::WrongPassword));

    for attempt in 1..=6 {
        assert!(!waits(&mut world, wrong.clone()), "attempt {attempt}");
    }
    assert!(waits(&mut world, Action::Unlock { user: user(2) }));
}

#[test]
fn deleting_a_cookie_waits_until_its_session_is_due_for_pruning() {
    let world = leased_world();
    let cookie = tables::REFRESH.key(account(), hash(1).as_bytes());
    let browser = sessions::find(&world.rows, account(), session(1)).unwrap().unwrap().value;
    let kept_until = browser.expires_at.plus(sessions::KEPT_AFTER_EXPIRY);

    assert!(write_waits(&world.rows, kept_until, &cookie, None));
    assert!(!write_waits(&world.rows, kept_until.plus(Lifetime(1)), &cookie, None));
}

#[test]
fn requested_claims_wait_only_for_a_session_that_is_open_already() {
    let world = leased_world();
    let now = Timestamp(world.now);
    let claims = encode(&SessionClaims { claims: RequestedClaims::default(), expires_at: now }).unwrap();

    for (id, is_open) in [(10, true), (11, false)] {
        let key = tables::SESSION_CLAIMS.key(account(), session(id).uuid().as_bytes());
        assert_eq!(write_waits(&world.rows, now, &key, Some(claims.as_slice())), is_open);
    }
}

#[test]
fn the_values_of_hooks_wait_only_while_a_token_could_show_them() {
    let mut world = leased_world();
    let now = Timestamp(world.now);
    let values = SessionValues { by_hook: [].into(), expires_at: now.plus(Lifetime::from_secs(60)) };

    for (id, is_open) in [(10, true), (11, false)] {
        let key = tables::SESSION_HOOK_VALUES.key(account(), session(id).uuid().as_bytes());
        assert_eq!(write_waits(&world.rows, now, &key, Some(encode(&values).unwrap().as_slice())), is_open);

        tables::SESSION_HOOK_VALUES
            .put(&mut world.rows, account(), session(id).uuid().as_bytes(), &values)
            .unwrap();
        assert_eq!(write_waits(&world.rows, now, &key, None), is_open);
    }
}
