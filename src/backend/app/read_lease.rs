//! Turns read leases on and off: for an operator, and by the setting of this node.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::{App, Done, Failure, Request};
use crate::config::ReadLease;
use crate::domain::lease::{self, LeaseCommand};
use crate::domain::node::NodeNumber;
use crate::domain::{AccountId, Action, level};
use crate::replica::Consistency;

impl App {
    /// Sets the length on behalf of an operator. `None` turns read leases off.
    pub async fn set_read_lease(&self, length_ms: Option<u32>, request: &Request) -> Result<Done, Failure> {
        let action = Action::Lease(LeaseCommand::SetLength { length_ms });
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    /// Reports the setting to the cluster once, as soon as the feature level allows it.
    pub(super) async fn configure_read_lease(self: Arc<Self>, setting: ReadLease) {
        loop {
            if self.is_open() && self.level().is_ok_and(|reached| reached >= level::READ_LEASES) {
                match self.report_read_lease(setting.length_ms).await {
                    Ok(()) => return,
                    Err(failure) => tracing::debug!(%failure, "the setting read_lease is not applied yet"),
                }
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    async fn report_read_lease(&self, length_ms: Option<u32>) -> Result<(), Failure> {
        let node = NodeNumber(self.cluster.identity().node.0);
        let mut view = self.view(Consistency::Linearizable, Instant::now() + READ_TIMEOUT).await?;
        if !lease::has_setting(&view, node, length_ms)? {
            let action = Action::Lease(LeaseCommand::Configure { node, length_ms });
            let before_ms = lease::roster(&view)?.length_ms;
            view = self.execute_as_system(AccountId::CLUSTER, action).await?.view;
            if before_ms != length_ms && lease::roster(&view)?.length_ms == length_ms {
                tracing::info!(
                    "read_lease is new on this node, and changes the cluster from {} to {}",
                    lease::describe_length(before_ms),
                    lease::describe_length(length_ms),
                );
            }
        }

        let current_ms = lease::roster(&view)?.length_ms;
        if current_ms != length_ms {
            tracing::warn!(
                "read_lease is {} on this node, but a later change has set the cluster to {}; see `conclave node read-lease`",
                lease::describe_length(length_ms),
                lease::describe_length(current_ms),
            );
        }
        Ok(())
    }
}

const RETRY_AFTER: Duration = Duration::from_millis(250);
const READ_TIMEOUT: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;

    /// Otherwise a node would propose a rejected command for ever.
    #[test]
    fn the_setting_has_the_bounds_of_the_domain() {
        for length_ms in 0..2 * lease::MAX_LENGTH_MS {
            assert_eq!(
                ReadLease::parse_length(&format!("{length_ms}ms")).is_ok(),
                lease::is_length(length_ms)
            );
        }
    }
}
