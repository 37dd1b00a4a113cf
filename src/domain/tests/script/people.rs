//! Tests on random histories that an end date holds for a person, whichever users that person comes to have.

use proptest::collection::vec;
use proptest::sample::select;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use super::runner::Runner;

#[derive(Clone, Copy, Debug)]
enum Move {
    SignIn,
    /// Connects the subject to another user of the same person.
    Connect,
    RemoveIdentity,
    DeleteUser,
    Wait,
    Expire,
    BackUp,
    Restore,
}

/// The person with the subject `ida`.
struct Contractor {
    runner: Runner,
    /// The user as whom she last got in.
    user: String,
    waited_s: u32,
}

const END_S: u32 = 100;
const WAIT_S: u32 = 40;
const MOVES: [Move; 8] = [
    Move::SignIn,
    Move::Connect,
    Move::RemoveIdentity,
    Move::DeleteUser,
    Move::Wait,
    Move::Expire,
    Move::BackUp,
    Move::Restore,
];

impl Contractor {
    /// The first backup lacks her user. `early` happens before she gets her date.
    fn hire(early: Move) -> Self {
        let runner = Runner::start(
            "[root r1] create-provider corp create=yes -> Done
            back-up
            via first corp ida email=ida@x -> SessionOpened",
        );
        let mut contractor = Self { runner, user: "ida".to_owned(), waited_s: 0 };

        contractor.make(early, 0);
        contractor.runner.play(&format!("[root r1] date-user ida end={END_S} -> Changed"));
        contractor
    }

    fn run(&mut self, line: &str) -> String {
        self.runner.run(line).remove(0).unwrap_or_default()
    }

    /// Returns the outcome. `n` makes the labels unique.
    fn make(&mut self, step: Move, n: usize) -> String {
        let user = self.user.clone();
        match step {
            Move::SignIn => {
                let outcome = self.run(&format!("via s{n} corp ida email=u{n}@x new=u{n}"));
                if outcome == "SessionOpened" {
                    self.user = self.run(&format!("signed-in s{n}"));
                }
                outcome
            }
            Move::Connect => {
                self.runner
                    .play(&format!("[system] create-user u{n} -> Done\nopen s{n} u{n} -> SessionOpened"));
                let outcome = self.run(&format!("[u{n} s{n}] connect c{n} corp ida user=u{n}"));
                if outcome == "Changed" {
                    self.user = format!("u{n}");
                }
                outcome
            }
            Move::RemoveIdentity => self.run(&format!("[system] remove-identity {user} corp ida")),
            Move::DeleteUser => self.run(&format!("[system] delete-user {user}")),
            Move::Wait => {
                self.waited_s += WAIT_S;
                self.run(&format!("at +{WAIT_S}s"))
            }
            Move::Expire => self.run(&format!("[system] expire {user}")),
            Move::BackUp => self.run("back-up"),
            Move::Restore => self.run("restore"),
        }
    }
}

#[test]
fn a_person_signs_in_until_her_end_date_and_no_longer() {
    let mut random = TestRunner::deterministic();
    let histories =
        (select(vec![Move::SignIn, Move::BackUp, Move::RemoveIdentity]), vec(select(MOVES.to_vec()), 4..24));

    for _ in 0..100 {
        let (early, moves) = histories.new_tree(&mut random).unwrap().current();
        let mut contractor = Contractor::hire(early);

        for (n, step) in (1..).zip(moves.iter().copied().chain([Move::SignIn])) {
            let outcome = contractor.make(step, n);
            if !matches!(step, Move::SignIn) {
                continue;
            }

            let is_employed = contractor.waited_s < END_S;
            assert_eq!(outcome == "SessionOpened", is_employed, "{outcome} at {n} of {early:?}, {moves:?}");
            if is_employed {
                let query = format!("earliest-date {}", contractor.user);
                assert_eq!(contractor.run(&query), END_S.to_string(), "at {n} of {early:?}, {moves:?}");
            }
        }
    }
}
