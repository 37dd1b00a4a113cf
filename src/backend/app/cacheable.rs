//! Reads the rows for public documents that clients cache: discovery and key sets.
//!
//! # Why these survive the loss of a quorum
//! A service that starts during an outage needs them to verify tokens offline, and a client that fetched them just before
//! may use them anyway. So a node serves its last confirmed rows as that client's cache would: for the rest of their
//! `max-age`. A revoked key lives no longer for that.

use std::time::Duration;

use conclave_cluster::Unavailable;
use conclave_cluster::state::View;
use tokio::time::Instant;

use super::{App, Failure};
use crate::replica::Consistency;

/// Rows from which a cacheable document is built.
pub struct CacheableView {
    pub view: View,
    max_age: Duration,
    /// Why the rows are not as fresh as requested.
    stale_because: Option<Unavailable>,
}

impl CacheableView {
    pub fn fresh(view: View, max_age: Duration) -> Self {
        Self { view, max_age, stale_because: None }
    }

    /// The value of `Cache-Control`.
    pub fn cache_control(&self) -> String {
        format!("public, max-age={}", self.max_age.as_secs())
    }

    /// Fails for stale rows, which cannot show that something does not exist.
    pub fn require_fresh(&self) -> Result<(), Failure> {
        self.stale_because.map_or(Ok(()), |reason| Err(reason.into()))
    }

    pub fn is_stale(&self) -> bool {
        self.stale_because.is_some()
    }
}

impl App {
    /// The rows with this consistency; if the cluster is unavailable, the last ones that are younger than `max_age`.
    pub async fn cacheable_view(
        &self,
        consistency: Consistency,
        max_age: Duration,
        deadline: Instant,
    ) -> Result<CacheableView, Failure> {
        let reason = if self.cluster.has_lost_quorum() {
            Unavailable::NoLeader
        } else {
            match self.view(consistency, deadline).await {
                Err(Failure::Unavailable(reason)) => reason,
                fresh => return Ok(CacheableView::fresh(fresh?, max_age)),
            }
        };

        let (view, age) = self.cluster.last_confirmed_view().ok_or(reason)?;
        let max_age = max_age.checked_sub(age).ok_or(reason)?;
        Ok(CacheableView { view, max_age, stale_because: Some(reason) })
    }
}
