//! Commands that the cluster gives itself.

use std::time::Duration;

use tokio::time::Instant;

use super::{App, Done, Failure, Request};
use crate::domain::{AccountId, Action, Actor, Command, Origin};

/// The timeout of one command of a background job.
const TIMEOUT: Duration = Duration::from_secs(5);

impl App {
    /// Executes a command of a background job.
    pub(super) async fn execute_as_system(
        &self,
        account: AccountId,
        action: Action,
    ) -> Result<Done, Failure> {
        self.execute_as_system_for(account, action, &Self::own_request(TIMEOUT)).await
    }

    /// Executes a command of the system with the id, origin and deadline of a request.
    pub(super) async fn execute_as_system_for(
        &self,
        account: AccountId,
        action: Action,
        request: &Request,
    ) -> Result<Done, Failure> {
        self.execute(&by_system(account, action, request), request).await
    }

    /// A request of the node itself.
    pub(super) fn own_request(timeout: Duration) -> Request {
        Request::once(Instant::now() + timeout, Origin::default())
    }
}

/// For commands that have expectations, or are sent more than once.
pub(super) fn by_system(account: AccountId, action: Action, request: &Request) -> Command {
    Command { account, by: Actor::System, origin: request.origin.clone(), expect: Vec::new(), action }
}
