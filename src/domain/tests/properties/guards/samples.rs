//! Runs the samples of the golden tests. Every command must have a sample there, so a new one meets the properties at once.

use std::sync::LazyLock;

use super::company::Company;
use super::coverage::{has_reason, name_of};
use crate::tests::golden::all_actions;
use crate::{Action, UserId};

/// Adjacent samples often create something, and then change it.
const IN_A_ROW: usize = 10;

static SAMPLES: LazyLock<Vec<Action>> =
    LazyLock::new(|| all_actions().into_iter().filter(|action| !has_reason(&name_of(action))).collect());

static SAMPLE_USER: LazyLock<UserId> = LazyLock::new(|| {
    SAMPLES
        .iter()
        .find_map(|action| if let Action::DeleteUser { user } = action { Some(*user) } else { None })
        .unwrap()
});

/// The same action for another user.
fn retarget(action: &Action, user: UserId) -> Action {
    let mut bytes = postcard::to_vec(action).unwrap();
    for start in 0..bytes.len() {
        if bytes[start..].starts_with(SAMPLE_USER.uuid().as_bytes()) {
            bytes[start..start + 16].copy_from_slice(user.uuid().as_bytes());
        }
    }
    postcard::from_bytes(&bytes).unwrap_or_else(|_| action.clone())
}

impl Company {
    /// Without deletions, the later samples find what the earlier ones have created.
    pub(super) fn run_samples(&mut self, seat: usize, first: usize, deletes: bool) {
        let is_wanted = |sample: &&Action| deletes || !name_of(sample).contains("Delete");
        for sample in SAMPLES.iter().cycle().skip(first).filter(is_wanted).take(IN_A_ROW) {
            self.run_as_anybody(retarget(sample, self.seats[seat].user));
        }
    }
}
