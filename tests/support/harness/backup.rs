//! Saves and restores one account.

use std::sync::Arc;

use conclave::app::backups::RestoreLimits;
use conclave::domain::{AccountId, Origin};
use conclave::node::Node;
use futures_util::future::{FutureExt, LocalBoxFuture};
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{Account, TEST_TIMEOUT};

impl Account {
    /// Saves the account. The result restores it when it is awaited.
    pub async fn backup(&self, node: &Node) -> impl Future<Output = ()> + use<> {
        self.backup_within(node, RestoreLimits { rows_at_once: 10_000, rows_per_step: 10_000 }).await
    }

    /// The same. Low limits restore it in steps.
    #[expect(clippy::async_yields_async, reason = "the caller awaits the restore later")]
    pub fn backup_within(
        &self,
        node: &Node,
        limits: RestoreLimits,
    ) -> LocalBoxFuture<'static, LocalBoxFuture<'static, ()>> {
        let (app, id) = (Arc::clone(node.app()), AccountId::parse(&self.id).unwrap());
        // Boxed, so that it is compiled once: see `nodes`.
        Box::pin(async move {
            let mut saving = app.backup(Some(id), Instant::now() + TEST_TIMEOUT).await.unwrap().parts;
            let (to, upload) = mpsc::channel(1_000);
            while let Some(part) = saving.recv().await {
                to.send(part).await.unwrap();
            }
            async move {
                app.restore_account_within(id, upload, Origin::default(), limits).await.unwrap();
            }
            .boxed_local()
        })
    }
}
