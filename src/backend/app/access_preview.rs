//! Previews who gains and who loses what by a change, as far as the caller may read it.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use conclave_cluster::state::View;

use super::read_budget::{has_room, run_optional};
use super::{App, Caller, Failure};
use crate::domain::authority::permission;
use crate::domain::effective::preview::{self, Preview, Privilege};
use crate::domain::{Action, Rejection, Timestamp};

/// How long a preview runs actions and compares users. After that it is incomplete, and says so.
const TIME_LIMIT: Duration = Duration::from_secs(2);

impl App {
    /// As [`compare_access`], as a scan.
    ///
    /// # Errors
    /// The rule that rejects an action.
    pub async fn preview_access(
        &self,
        caller: &Caller,
        address: Option<IpAddr>,
        rows: &View,
        actions: Vec<Action>,
    ) -> Result<Preview, Failure> {
        let (now, caller, rows) = (self.now(rows), caller.clone(), rows.clone());
        Ok(self
            .scans
            .run(caller.account(), move || compare_access(&caller, address, &rows, now, &actions))
            .await??)
    }
}

/// Runs actions on a copy of `rows`, even those that the caller may not run, and compares the result. Blocks for seconds.
///
/// # Errors
/// The rule that rejects an action.
pub fn compare_access(
    caller: &Caller,
    address: Option<IpAddr>,
    rows: &View,
    now: Timestamp,
    actions: &[Action],
) -> Result<Preview, Rejection> {
    let account = caller.account();
    let by = caller.look_up(rows, now)?;

    // The change that is previewed may be a revocation, which must go on.
    let compare = || preview::of_actions(rows, (account, &by, address), now, actions, &start_timer());
    let preview = run_optional(compare).unwrap_or(Ok(Preview::UNKNOWN))?;
    keep_readable(preview, caller, rows)
}

/// Returns a function that says whether a preview may go on.
pub fn start_timer() -> impl Fn() -> bool {
    let started = Instant::now();
    move || started.elapsed() < TIME_LIMIT && has_room()
}

/// Removes the applications, the access policies, or the roles with all that follows from them, if the caller may not read these.
pub fn keep_readable(mut preview: Preview, caller: &Caller, rows: &View) -> Result<Preview, Rejection> {
    let reads_applications = caller.holds(rows, permission::READ_CLIENTS)?;
    let reads_roles = caller.holds(rows, permission::READ_ROLES)?;
    let reads_policies = caller.holds(rows, permission::READ_SETTINGS)?;

    preview.differences.retain(|privilege, _| match privilege {
        Privilege::Application { .. } | Privilege::ProvisionedAccount { .. } => reads_applications,
        // The manager of a group may read no roles, and must still be warned.
        Privilege::Credentials => true,
        Privilege::Exemption(_) => reads_policies,
        Privilege::Administration
        | Privilege::Role { .. }
        | Privilege::Permission(_)
        | Privilege::ResourcePermission(_) => reads_roles,
    });
    Ok(preview)
}
