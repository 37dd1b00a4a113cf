//! Tests how much an attacker can learn about a password by guessing it from several addresses over time, and
//! that strangers cannot lock the owner out.
//!
//! A reply to a guess reveals something if the correct password would have got another reply at that moment.
//! The test runs each guess both ways on a copy of the rows, so it does not depend on how failures are counted.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::config;
use super::pools::{account, session, user};
use super::world::World;
use crate::lockout::{self, Attempts, Count, JUDGED_WHILE_LOCKED, Lockout, RefusedSignIn, Why};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::settings::SettingsChanges;
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Lifetime, Origin, Reply, SessionId, Timestamp, UserId, user as users};

/// The next step.
#[derive(Clone, Debug)]
enum Step {
    Guess {
        from: u8,
        is_right: bool,
    },
    /// The correct password, sent within a session.
    Prove {
        from: u8,
    },
    Unlock,
    Wait(u64),
}

const LOCK_MS: u64 = 60_000;
const SOURCES: u8 = 12;

fn history() -> impl Strategy<Value = (u32, Vec<Step>)> {
    let step = prop_oneof![
        12 => (0..SOURCES).prop_map(|from| Step::Guess { from, is_right: false }),
        3 => (0..SOURCES).prop_map(|from| Step::Guess { from, is_right: true }),
        1 => (0..SOURCES).prop_map(|from| Step::Prove { from }),
        1 => prop_oneof![20 => Just(Step::Wait(LOCK_MS / 3)), 1 => Just(Step::Unlock)],
    ];
    (1..6_u32, prop::collection::vec(step, 1..150))
}

/// Sources that are counted together: one known source, or `None` for all strangers.
type Group = Option<[u8; 8]>;

/// The rows, and the number of revealing replies and wrong guesses of each group since its last reset.
struct Guessing {
    rows: MemoryRows,
    at: Timestamp,
    next_session: u8,
    told: BTreeMap<Group, u32>,
    wrong: BTreeMap<Group, u32>,
}

fn target() -> UserId {
    user(1)
}

fn origin(from: u8) -> Origin {
    Origin { address: Some(format!("10.0.0.{from}")), agent: None }
}

impl Guessing {
    fn new(failures: u32) -> Self {
        let world = World::new();
        let (rows, at) = (world.rows, world.at);
        let mut guessing =
            Self { rows, at, next_session: 100, told: BTreeMap::new(), wrong: BTreeMap::new() };
        let lockout = Lockout { failures, lock_for: Lifetime(LOCK_MS) };
        let changes = SettingsChanges { lockout: Some(lockout), ..SettingsChanges::default() };
        guessing.give(Actor::System, Origin::default(), Action::ChangeSettings(changes));
        guessing
    }

    fn give(&mut self, by: Actor, origin: Origin, action: Action) -> Reply {
        let command = Command { account: account(0), by, origin, expect: Vec::new(), action };
        self.rows.apply(self.at, &command).unwrap()
    }

    fn attempts(&self) -> Attempts {
        lockout::find(&self.rows, account(0), target()).unwrap()
    }

    /// The current group of an address: the one whose count a wrong guess would change.
    fn group(&self, from: u8) -> Group {
        let before = self.attempts();
        let mut after = MemoryRows::clone(&self.rows);
        let command = wrong(from);
        after.apply(self.at, &command).unwrap();
        let after = lockout::find(&after, account(0), target()).unwrap();
        let changed = after.known.iter().zip(&before.known).find(|(now, then)| now.count != then.count);
        changed.map(|(known, _)| known.source)
    }

    fn count(&self, group: Group) -> Count {
        let attempts = self.attempts();
        match group {
            Some(source) => attempts.known.iter().find(|known| known.source == source).unwrap().count,
            None => attempts.strangers,
        }
    }

    /// The reply that the correct password would get now.
    fn right(&self, from: u8) -> Reply {
        self.rows.clone().apply(self.at, &self.right_command(from)).unwrap()
    }

    fn right_command(&self, from: u8) -> Command {
        let password = users::find_password(&self.rows, account(0), target()).unwrap().unwrap();
        let proof = Proof::Password { user: target(), revision: password.revision };
        let new = NewSession {
            id: SessionId::new(uuid::Uuid::from_u128(self.next_session.into())),
            proof,
            refresh: NewRefresh::None,
            lifetime: Lifetime(1_000),
            grant: Grant::native(Lifetime(1_000)),
        };
        let action = Action::OpenSession(new);
        Command {
            account: account(0),
            by: Actor::Anonymous,
            origin: origin(from),
            expect: Vec::new(),
            action,
        }
    }

    /// Resets the counts of groups whose lockout has ended.
    fn forget_ended(&mut self) {
        let ended = |count: &Count| count.locked_until.is_some_and(|until| until <= self.at);
        let attempts = self.attempts();
        let mut groups: Vec<Group> = attempts
            .known
            .iter()
            .filter(|known| ended(&known.count))
            .map(|known| Some(known.source))
            .collect();
        groups.extend(ended(&attempts.strangers).then_some(None));
        // A source that is no longer known counts as a stranger again.
        let is_gone = |group: &Group| {
            group.is_some_and(|source| attempts.known.iter().all(|known| known.source != source))
        };
        groups.extend(self.told.keys().copied().filter(is_gone).collect::<Vec<_>>());
        for group in groups {
            self.begin_anew(group);
        }
    }

    fn begin_anew(&mut self, group: Group) {
        self.told.remove(&group);
        self.wrong.remove(&group);
    }

    fn take(&mut self, failures: u32, step: &Step) {
        self.next_session = self.next_session.wrapping_add(1);
        self.forget_ended();
        match *step {
            Step::Wait(ms) => self.at = self.at.plus(Lifetime(ms)),
            Step::Unlock => {
                self.give(Actor::System, Origin::default(), Action::Unlock { user: target() });
                (self.told, self.wrong) = (BTreeMap::new(), BTreeMap::new());
            }
            Step::Guess { from, is_right } => {
                let group = self.group(from);
                let right = self.right(from);
                self.check_owner(failures, group, &right);
                let tells = !matches!(right, Reply::SignInRefused { .. });
                *self.told.entry(group).or_default() += u32::from(tells);
                if is_right {
                    let command = self.right_command(from);
                    let reply = self.rows.apply(self.at, &command).unwrap();
                    assert_eq!(reply, right);
                    self.after_success(from, group, &reply);
                } else {
                    *self.wrong.entry(group).or_default() += 1;
                    let reply = self.rows.apply(self.at, &wrong(from)).unwrap();
                    assert!(matches!(reply, Reply::SignInRefused { .. }), "{reply:?}");
                }
                let told = self.told.get(&group).copied().unwrap_or_default();
                assert!(told <= failures + JUDGED_WHILE_LOCKED, "{told} guesses of {group:?} were answered");
            }
            Step::Prove { from } => self.prove(failures, from),
        }
    }

    /// A password that is sent within a session must get the same reply as in a sign-in.
    fn prove(&mut self, failures: u32, from: u8) {
        let group = self.group(from);
        let right = self.right(from);
        self.check_owner(failures, group, &right);
        let password = users::find_password(&self.rows, account(0), target()).unwrap().unwrap();
        let by = Actor::SignedIn { principal: crate::Principal::User(target()), session: session(1) };
        let action = Action::ProvePassword { user: target(), revision: password.revision };
        let reply = self.give(by, origin(from), action);
        let opens = matches!(right, Reply::SessionOpened { .. });
        assert_eq!(reply, if opens { Reply::Done } else { right });
        *self.told.entry(group).or_default() += u32::from(!matches!(reply, Reply::SignInRefused { .. }));
        self.after_success(from, group, &reply);
    }

    fn after_success(&mut self, from: u8, group: Group, reply: &Reply) {
        if matches!(reply, Reply::SessionOpened { .. } | Reply::Done) {
            self.begin_anew(group);
            let now = self.group(from);
            assert!(now.is_some(), "who signed in is known");
            self.begin_anew(now);
        }
    }

    /// The correct password must open a session if its group has not exceeded the failure limit. So strangers
    /// cannot lock out a user who signed in from a known address before.
    fn check_owner(&self, failures: u32, group: Group, right: &Reply) {
        let wrong = self.wrong.get(&group).copied().unwrap_or_default();
        let opens = matches!(right, Reply::SessionOpened { .. });
        assert_eq!(opens, wrong < failures, "{wrong} wrong guesses of {group:?}: {right:?}");
        assert_eq!(opens, self.count(group).locked_until.is_none_or(|until| until <= self.at));
    }
}

fn wrong(from: u8) -> Command {
    let action = Action::RefuseSignIn(RefusedSignIn::new(Some(target()), "login", Why::WrongPassword));
    Command { account: account(0), by: Actor::Anonymous, origin: origin(from), expect: Vec::new(), action }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_guesser_is_told_so_often_and_no_more((failures, steps) in history()) {
        let mut guessing = Guessing::new(failures);
        for step in &steps {
            guessing.take(failures, step);
        }
    }
}

/// Checks that the histories contain lockouts, their ends, and truthful replies during a lockout.
#[test]
fn histories_lock_and_unlock() {
    use proptest::strategy::ValueTree;
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let (mut locked, mut judged, mut ended, mut spent) = (0, 0, 0, 0);
    for _ in 0..40 {
        let (failures, steps) = history().new_tree(&mut runner).unwrap().current();
        let mut guessing = Guessing::new(failures);
        for step in &steps {
            let before = guessing.attempts().locked_until(guessing.at);
            guessing.take(failures, step);
            let after = guessing.attempts();
            let is_locked = after.locked_until(guessing.at);
            locked += usize::from(before.is_none() && is_locked.is_some());
            ended += usize::from(matches!(step, Step::Wait(_)) && before.is_some() && is_locked.is_none());
            judged += usize::from(after.strangers.judged == 1);
            spent += usize::from(after.strangers.judged > JUDGED_WHILE_LOCKED);
        }
        if locked > 50 && ended > 20 && judged > 20 && spent > 20 {
            return;
        }
    }
    panic!("{locked} {ended} {judged} {spent}");
}
