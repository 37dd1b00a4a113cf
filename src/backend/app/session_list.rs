//! Lists the sessions of a principal. A service account can have millions: one for each token.

use conclave_cluster::state::View;

use super::{App, Failure};
use crate::domain::session::{self, Session};
use crate::domain::{AccountId, Principal};

/// Fewer sessions are read at once, without waiting for the account's scans.
const MANY: usize = 200;

impl App {
    /// As [`session::list`].
    pub async fn list_sessions(
        &self,
        rows: &View,
        account: AccountId,
        principal: Principal,
    ) -> Result<Vec<Session>, Failure> {
        let now = self.now(rows);
        if session::count_stored(rows, account, &principal, MANY) < MANY {
            return Ok(session::list(rows, account, &principal, now)?);
        }

        let rows = rows.clone();
        Ok(self.scans.run(account, move || session::list(&rows, account, &principal, now)).await??)
    }
}
