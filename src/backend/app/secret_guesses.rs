//! Counts the values that a plan compares with secrets which its caller may not write.

use std::collections::BTreeSet;
use std::time::Duration;

use super::{App, Caller, Failure};
use crate::domain::configuration::{ConfigurationCommand, GuessId};
use crate::domain::{AccountId, Action, Reply};

impl App {
    /// Identifies a value for the secret at `path`. A wrong value may be another real password, so the hash is keyed.
    ///
    /// # Errors
    /// [`Failure::NotReady`] until the node has the cluster's keys.
    pub fn identify_guess(&self, account: AccountId, path: &str, value: &str) -> Result<GuessId, Failure> {
        self.fingerprint(account, &format!("\0guess {} {path} {value}", path.len()))
    }

    /// Returns how long the caller must wait, if it must not learn which values were wrong.
    ///
    /// # Errors
    /// Those of [`App::execute`]. The caller must learn nothing then either.
    pub async fn count_guesses(
        &self,
        caller: &Caller,
        wrong: BTreeSet<GuessId>,
    ) -> Result<Option<Duration>, Failure> {
        let command = ConfigurationCommand::CountGuesses {
            principal: caller.principal(),
            wrong: Vec::from_iter(wrong),
        };
        let done = self.execute_as_system(caller.account(), Action::Configuration(command)).await?;

        let Reply::TooManyGuesses { until } = done.reply else { return Ok(None) };
        Ok(Some(Duration::from_millis(until.0.saturating_sub(self.now(&done.view).0))))
    }
}
