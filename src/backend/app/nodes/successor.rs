//! Lets the nodes of `authority_file` discover and join a cluster that has another CA, as after a restore or a recovery.
//!
//! # Why each member reads the file, and the rows do not name the earlier CA
//! The operator's settings then decide who may join: replacing the file on all nodes locks out the holders of the old one.

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::enrol::{EnrolError, EnrolHandler};
use conclave_cluster::pki::Authority;
use futures_util::future::BoxFuture;
use tokio::time::Instant;

use super::admission::{refused, respond};
use super::messages::{EnrolmentRequest, EnrolmentResponse};
use super::{App, said};
use crate::replica::Consistency;

struct SuccessorHandler(Weak<App>);

impl EnrolHandler for SuccessorHandler {
    fn enrol(&self, is_candidate: bool, request: Bytes) -> BoxFuture<'static, Bytes> {
        respond(&self.0, &request, move |app, asked| app.answer_as_successor(is_candidate, asked))
    }
}

impl App {
    /// Responds to the discovery of the nodes that hold `authority`, also if that is not the cluster's CA.
    pub fn answer_discovery(self: &Arc<Self>, authority: &Authority) -> Result<(), EnrolError> {
        if authority.cluster() == self.cluster_id() {
            return Ok(());
        }
        self.cluster.set_successor_handler(authority, Arc::new(SuccessorHandler(Arc::downgrade(self))))
    }

    async fn answer_as_successor(
        self: Arc<Self>,
        is_candidate: bool,
        asked: EnrolmentRequest,
    ) -> EnrolmentResponse {
        if !is_candidate {
            return refused(
                "not_candidate",
                "discovery requires a certificate from the CA in authority_file",
            );
        }
        // A node that has just joined a test copy learns that only with the rows.
        if matches!(asked, EnrolmentRequest::Join(_))
            && let Err(failure) = self.view(Consistency::Linearizable, Instant::now() + READ_TIMEOUT).await
        {
            return EnrolmentResponse::NotNow { reason: said(&failure) };
        }
        if self.is_test_copy() {
            return refused(
                "test_copy",
                "this cluster is a test copy, and admits nodes only with a join token",
            );
        }

        self.answer_enrolment(is_candidate, asked).await
    }
}

/// With the timeout of the admission, no longer than that of the connection.
const READ_TIMEOUT: Duration = Duration::from_secs(2);
