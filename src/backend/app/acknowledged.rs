//! Decides about credentials under a read lease, without a round trip to a quorum.
//!
//! # Why only an acceptance is final
//! A leased view has every acknowledged change of access, but may lack the newest sessions and refreshes. It may also have a
//! revocation that other nodes do not enforce yet. So it shows neither that a credential is unknown, nor that it is revoked.

use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::Instant;

use super::{App, Failure};
use crate::replica::Consistency;

impl App {
    /// Returns the result of `judge`, and the view that it has read. With [`Consistency::Acknowledged`], it first tries the
    /// leased view. After an error, or a result that `is_accepted` denies, it repeats with a linearizable one.
    ///
    /// So `judge` may run twice: it must not count, record or consume anything.
    pub async fn read_and_judge<T, E: From<Failure>>(
        &self,
        consistency: Consistency,
        deadline: Instant,
        judge: impl Fn(&View) -> Result<T, E> + Send,
        is_accepted: impl FnOnce(&T) -> bool + Send,
    ) -> Result<(View, T), E> {
        if consistency == Consistency::Acknowledged
            && let Some(view) = self.cluster.leased_view()
            && let Ok(result) = judge(&view)
            && is_accepted(&result)
        {
            return Ok((view, result));
        }

        let view = self.view(consistency, deadline).await?;
        let result = judge(&view)?;
        Ok((view, result))
    }

    /// How long a silent lease holder can delay a write or a linearizable read. Zero without holders.
    pub fn longest_lease_wait(&self) -> Duration {
        let roster = self.cluster.lease_status().roster;
        let length_ms = roster.holders.values().map(|holder| holder.length_ms).max().unwrap_or(0);
        Duration::from_millis(u64::from(length_ms) * 11 / 10)
    }
}
