//! Decides whether a request for discovery or a key set may get stale rows.

use std::time::Duration;

use super::Api;
use super::call::{CONSISTENCY, Call};
use crate::app::Failure;
use crate::app::cacheable::CacheableView;
use crate::replica::Consistency;

impl Api {
    /// The rows for a document that clients cache for `max_age`. A request with `Conclave-Consistency` never gets stale ones:
    /// its client has the document already, and would rather try another node.
    pub(super) async fn read_cacheable(
        &self,
        call: &Call,
        consistency: Consistency,
        max_age: Duration,
    ) -> Result<CacheableView, Failure> {
        let deadline = call.context.deadline;
        if call.headers().contains_key(CONSISTENCY) {
            return Ok(CacheableView::fresh(self.app.view(consistency, deadline).await?, max_age));
        }
        self.app.cacheable_view(consistency, max_age, deadline).await
    }
}
