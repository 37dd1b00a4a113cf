//! Issues the certificates of nodes, records them, and replaces them long before they expire.

use std::time::Duration;

use conclave_cluster::pki::{CLOCK_SKEW, CertificateFacts, CertificateRequest};
use conclave_cluster::{LogTime, MemberStatus, NodeId, Unavailable};
use tokio::time::Instant;

use super::messages::{NodeRequest, NodeResponse};
use super::{App, Failure, Request};
use crate::domain::Lifetime;
use crate::domain::level::OPERATIONS;
use crate::domain::node::{self, NodeCommand, NodeNumber};
use crate::replica::Consistency;

/// A certificate that was signed for a node.
pub(super) struct Signed {
    pub(super) certificate: String,
    pub(super) authority: String,
    pub(super) serial: String,
}

impl App {
    /// Signs a certificate request of `node`, on any node that can write. The certificate is recorded before the node receives
    /// it, because an unrecorded certificate cannot be revoked.
    pub(super) async fn sign_certificate(
        &self,
        node: NodeNumber,
        certificate_request: &str,
        request: &Request,
    ) -> Result<Signed, Failure> {
        self.needs_level(OPERATIONS, request.deadline).await?;
        // The rows contain all certificates that were issued before, so the time of the log shows which one is newer.
        let log_time = self.view(Consistency::Linearizable, request.deadline).await?.at();
        let authority = self.node_authority()?.signing_at(log_time);
        let validity = self.settings.nodes.certificate_lifetime;
        // The date, and not the time of the log, because other nodes compare it with their clocks.
        let now = self.cluster.wall_time();
        let signed = authority
            .sign(NodeId(node.0), certificate_request, validity, now)
            .map_err(|error| Failure::Endangers(format!("the certificate was not issued: {error}")))?;
        let good_for = Lifetime(signed.not_after.0.saturating_sub(now.0));
        let command = NodeCommand::IssueCertificate { node, serial: signed.serial.clone(), good_for };
        self.execute_node_command(command, &request.step(1)).await?;
        let authority = authority.certificate_pem().to_owned();
        Ok(Signed { certificate: signed.certificate, authority, serial: signed.serial })
    }

    /// Requests a new certificate with a new key for this node, and uses it from now on.
    ///
    /// # Errors
    /// If the leader cannot sign it; then the node keeps the old certificate.
    pub(super) async fn rotate_certificate(&self, deadline: Instant) -> Result<CertificateFacts, Failure> {
        let made = CertificateRequest::create()
            .map_err(|_| Failure::Internal("the random number generator failed"))?;
        let asked = NodeRequest::Sign { certificate_request: made.request.clone() };
        let answer = self.ask_node(None, &asked, deadline).await?;
        let NodeResponse::Signed { certificate, authority, .. } = answer else {
            return Err(super::requests::refusal(answer));
        };
        let facts = CertificateFacts::of_pem(&certificate)
            .map_err(|_| Failure::Internal("the leader returned an invalid certificate"))?;
        let cluster = self.cluster.clone();
        let complete = made.complete(certificate, authority);
        let installed = tokio::task::spawn_blocking(move || cluster.install_certificate(&complete)).await;
        let installed = installed.map_err(|_| Failure::Internal("installing the certificate panicked"))?;
        installed.map_err(|error| {
            tracing::error!(%error, "the new certificate is not used");
            Failure::Internal("the new certificate cannot be used")
        })?;
        tracing::info!(serial = facts.serial, "this node uses a new certificate");
        Ok(facts)
    }

    /// Whether all voters have reported their clocks, or had enough time for it since the start. Until then, a node knows only
    /// its own clock, and if that is wrong, the node would request a new certificate at each start.
    pub(super) fn has_compared_clocks(&self) -> bool {
        let clocks = self.cluster.clocks().members;
        let has_said = |voter: &MemberStatus| clocks.iter().any(|(node, _)| *node == voter.node);
        let members = self.cluster.status().members;
        self.started.elapsed() >= COMPARING || members.iter().filter(|member| member.is_voter).all(has_said)
    }

    /// Whether at most a third of the lifetime of this node's certificate is left, or the certificate is not valid yet.
    /// `renewed` is when this process got the certificate, if it did: for a third of the lifetime after that, no other one is
    /// needed. Without this, a node whose clock differs from the signer's would request one after the other.
    pub(super) fn wants_certificate(&self, renewed: Option<LogTime>) -> bool {
        let Some(own) = self.cluster.certificate() else { return false };
        let skew = u64::try_from(CLOCK_SKEW.as_millis()).unwrap_or_default();
        let third_ms = own.not_after.0.saturating_sub(own.not_before.0.saturating_add(skew)) / 3;
        let now = self.cluster.wall_time();
        if renewed.is_some_and(|renewed| now.0.abs_diff(renewed.0) < third_ms) {
            return false;
        }
        own.not_after.0.saturating_sub(now.0) <= third_ms || now < own.not_before
    }

    /// Records this node's certificate if the node's row does not contain it: that of a founder was issued before there were
    /// rows.
    pub(super) async fn record_certificate(&self) -> Result<(), Failure> {
        let Some(own) = self.cluster.certificate() else { return Ok(()) };
        let node = NodeNumber(self.cluster.identity().node.0);
        let Some(row) = node::find(&self.cluster.view(), node)? else { return Ok(()) };
        if row.value.is_removed() || row.value.certificates.iter().any(|issued| issued.serial == own.serial) {
            return Ok(());
        }
        let good_for = Lifetime(own.not_after.0.saturating_sub(self.cluster.wall_time().0));
        let command = NodeCommand::IssueCertificate { node, serial: own.serial, good_for };
        self.execute_node_command(command, &Self::own_request(RECORD_TIMEOUT)).await.map(drop)
    }

    /// Revokes all certificates of a node except the one that it keeps. If the node can be reached, it gets a new certificate
    /// first, and continues with it. The result names the members that did not confirm that they reject them.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses it; [`Failure::Endangers`] if it would cost the majority; or if the cluster is
    /// not available.
    pub async fn revoke_certificates(&self, node: u64, request: &Request) -> Result<Revoked, Failure> {
        let number = NodeNumber(node);
        let until = request.deadline.min(Instant::now() + ROTATION);
        let fresh = self.ask_node(Some(NodeId(node)), &NodeRequest::Rotate, until).await;
        // A node that did not answer may have a new certificate nevertheless.
        let is_as_before = matches!(&fresh, Err(Failure::Unavailable(no)) if !no.is_outcome_unknown());
        let so_far = |failure: Failure| if is_as_before { failure } else { failure.after_the_fact() };
        let kept = match fresh {
            Ok(NodeResponse::Rotated { serial, .. }) => Some(serial),
            Ok(_) | Err(_) => None,
        };
        if kept.is_none() {
            self.must_do_without(node, request.deadline).await.map_err(so_far)?;
        }
        let command = NodeCommand::RevokeCertificates { node: number, except: kept.clone() };
        let request = Request::once(request.deadline, request.origin.clone());
        let done = self.execute_node_command(command, &request).await.map_err(so_far)?;

        let shut_out = kept.is_none().then_some(node);
        let unconfirmed = self.enforce_roster(shut_out, request.deadline).await;
        Ok(Revoked { revision: done.revision, kept, unconfirmed })
    }

    /// Checks that the other voters are a majority, before a voter is shut out that did not answer: it may be slow, and not
    /// dead.
    async fn must_do_without(&self, node: u64, deadline: Instant) -> Result<(), Failure> {
        let seen = self.seen_members(deadline).await.ok_or(Failure::Unavailable(Unavailable::NoLeader))?;
        if !seen.iter().any(|member| member.node == node && member.is_voter) {
            return Ok(());
        }
        let voters = seen.iter().filter(|member| member.is_voter).count();
        let others = seen
            .iter()
            .filter(|member| member.is_voter && member.node != node && member.is_healthy == Some(true))
            .count();
        if others > voters / 2 {
            return Ok(());
        }
        Err(Failure::Endangers(format!(
            "node {node} did not install a new certificate, so revoking would disconnect it, and only {others} \
             others of {voters} voters are healthy, which is not a quorum. Make sure that it responds, or that \
             the others do"
        )))
    }

    /// Makes a node create a new key and use a new certificate.
    ///
    /// # Errors
    /// If the node cannot be reached, or could not do it.
    pub async fn rotate_certificate_of(&self, node: u64, deadline: Instant) -> Result<Rotated, Failure> {
        self.needs_level(OPERATIONS, deadline).await?;
        let answer = self.ask_node(Some(NodeId(node)), &NodeRequest::Rotate, deadline).await?;
        let NodeResponse::Rotated { serial, expires_ms } = answer else {
            return Err(super::requests::refusal(answer));
        };
        Ok(Rotated { serial, expires: LogTime(expires_ms) })
    }
}

/// The result of a revocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revoked {
    pub revision: u64,
    /// The new certificate of the node; `None` if the node did not answer, and is now shut out.
    pub kept: Option<String>,
    /// The members that may accept the revoked certificates until they have caught up.
    pub unconfirmed: Vec<u64>,
}

/// A new certificate of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rotated {
    pub serial: String,
    pub expires: LogTime,
}

/// The time within which members that work report their clocks.
const COMPARING: Duration = Duration::from_secs(3);
const ROTATION: Duration = Duration::from_secs(3);
const RECORD_TIMEOUT: Duration = Duration::from_secs(5);
