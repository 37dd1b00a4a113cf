//! Tests the copies of a user's failed sign-ins.

use super::*;
use crate::audit::{self, Observation, Trail};
use crate::lockout::{RefusedSignIn, Why};
use crate::settings::{Retention, Settings};
use crate::sign_in::failures::{self, ACCESS_DENIED, MAX_PER_EVENT};

impl World {
    fn observe(&mut self, event: &str, target: &str) {
        let seen = Observation {
            trail: Trail::Checks,
            by: Actor::SignedIn { principal: Principal::User(user(2)), session: session(1) },
            origin: Origin::default(),
            action: event.to_owned(),
            target: target.to_owned(),
            success: false,
            detail: "not admitted".to_owned(),
            count: 1,
            used: None,
        };
        self.execute(Actor::System, Action::Observe(vec![seen])).unwrap();
    }

    fn guess_password(&mut self, origin: Origin) {
        let action = Action::RefuseSignIn(RefusedSignIn::new(Some(user(2)), "user-2", Why::WrongPassword));
        let command =
            Command { account: account(), by: Actor::Anonymous, origin, expect: Vec::new(), action };
        self.rows.apply(Timestamp(self.now), &command).unwrap();
    }

    fn failures(&self) -> Vec<(String, u32)> {
        let list = failures::list(&self.rows, account(), user(2), Timestamp(self.now)).unwrap();
        list.into_iter().map(|failure| (failure.detail, failure.count)).collect()
    }
}

#[test]
fn a_denial_outlasts_the_trail_of_checks_and_any_number_of_guesses() {
    let mut world = World::new(Vec::new());
    let settings =
        Settings { retention: Retention { checks: 5, ..Retention::default() }, ..Settings::default() };
    tables::SETTINGS.put(&mut world.rows, account(), &[], &settings).unwrap();
    world.observe(ACCESS_DENIED, "client/orders");

    for number in 0..30 {
        world.observe("check.permission", &format!("docs:write for user/{}", user(2)));
        world.guess_password(Origin { address: Some(format!("192.0.2.{number}")), agent: None });
    }

    let checks = audit::list(&world.rows, account(), Trail::Checks, 0, usize::MAX).unwrap();
    assert!(checks.iter().all(|record| record.action != ACCESS_DENIED));
    assert_eq!(world.failures().len(), MAX_PER_EVENT + 1);
    assert_eq!(world.failures().last().unwrap().0, "not admitted");
}

#[test]
fn repetitions_are_counted_and_a_lockout_names_its_user() {
    let mut world = World::new(Vec::new());
    for _ in 0..5 {
        world.guess_password(Origin::default());
    }
    // The node records the bind itself.
    world.guess_password(crate::ldap::bind::origin("192.0.2.1"));
    let correct = world.new_browser(2, 1, 1);
    world.execute(Actor::Anonymous, Action::OpenSession(correct)).unwrap();

    let expected = [("locked", 1), ("wrong password; locked", 1), ("wrong password", 4)];
    assert_eq!(world.failures(), expected.map(|(detail, count)| (detail.to_owned(), count)));
}

#[test]
fn only_the_start_of_a_lockout_is_a_lock_event() {
    let mut world = World::new(Vec::new());
    for attempt in 1..=16 {
        world.guess_password(Origin::default());

        let acts = audit::list(&world.rows, account(), Trail::Acts, 0, usize::MAX).unwrap();
        let locks = acts.iter().filter(|record| record.action == "user.lock").count();
        assert_eq!(locks, usize::from(attempt >= 5));
    }
}

#[test]
fn failures_expire_and_go_with_their_user() {
    let mut world = World::new(Vec::new());
    world.observe(ACCESS_DENIED, "client/orders");
    world.now += 30 * 86_400 * SECOND;
    assert_eq!(world.failures(), []);

    world.observe(ACCESS_DENIED, "client/orders");
    assert_eq!(world.failures().len(), 1);
    world.execute(Actor::System, Action::DeleteUser { user: user(2) }).unwrap();
    world.observe(ACCESS_DENIED, "client/orders");
    assert_eq!(world.failures(), []);
}
