//! Saves and restores one account.

use std::sync::Arc;

use conclave::app::backups::RestoreLimits;
use conclave::domain::restore::RestoreOptions;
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
    pub fn backup_within(
        &self,
        node: &Node,
        limits: RestoreLimits,
    ) -> LocalBoxFuture<'static, LocalBoxFuture<'static, ()>> {
        self.backup_with(node, RestoreOptions::default(), limits)
    }

    /// The same with the operator's options.
    #[expect(clippy::async_yields_async, reason = "the caller awaits the restore later")]
    pub fn backup_with(
        &self,
        node: &Node,
        options: RestoreOptions,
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
                app.restore_account_with(id, upload, Origin::default(), options, limits).await.unwrap();
            }
            .boxed_local()
        })
    }
}
