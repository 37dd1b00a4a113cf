//! Admits new nodes to the cluster: with a join token, or because they hold the authority's key.
//!
//! # Why a failed join loses nothing
//! A node is identified by its key, which it creates once and keeps. If it tries again, because a response was lost or an
//! address was wrong, it gets the same id, and the token is not used twice. The admission gives the node an id and a
//! certificate, but no membership. The leader first connects to the address that the node gives, and then makes the node a
//! learner. The node becomes a voter when it has caught up. No mistake before that can affect the quorum.
//!
//! # Why the clock of the new node does not matter
//! No node can know here whose clock is wrong: it may be that of a founder, while the clocks of all new nodes are correct. And
//! no single clock decides anything in a cluster. Once the node is a member, the leader's log and `conclave doctor` name the
//! wrong clock.

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::enrol::EnrolHandler;
use conclave_cluster::pki;
use futures_util::future::BoxFuture;
use tokio::time::Instant;

use super::messages::{
    self, Admitted, EnrolmentRequest, EnrolmentResponse, JoinProof, JoinRequest, KeyFileText,
};
use super::{App, Failure, Request, said};
use crate::auth::join_token;
use crate::domain::level::RELEASE;
use crate::domain::node::{self, Admission, JoinTokenId, MemberRole, NodeCommand, NodeNumber};
use crate::domain::{Origin, Rejection};
use crate::replica::Consistency;

/// Answers enrolment requests. The node owns the [`App`], so this handler has only a weak reference.
pub struct EnrolmentHandler(pub Weak<App>);

impl EnrolHandler for EnrolmentHandler {
    fn enrol(&self, is_candidate: bool, request: Bytes) -> BoxFuture<'static, Bytes> {
        respond(&self.0, &request, move |app, asked| app.answer_enrolment(is_candidate, asked))
    }
}

/// Decodes a request for `answer`, and encodes its response.
pub(super) fn respond<F: Future<Output = EnrolmentResponse> + Send>(
    app: &Weak<App>,
    request: &[u8],
    answer: impl FnOnce(Arc<App>, EnrolmentRequest) -> F + Send + 'static,
) -> BoxFuture<'static, Bytes> {
    let app = app.upgrade();
    let asked = messages::decode::<EnrolmentRequest>(request);

    Box::pin(async move {
        let reply = match (app, asked) {
            (Some(app), Some(asked)) => answer(app, asked).await,
            (None, _) => EnrolmentResponse::NotNow { reason: "the node is starting or stopping".to_owned() },
            (_, None) => {
                refused("unknown_release", "this node runs another release and cannot decode the request")
            }
        };
        messages::encode(&reply).into()
    })
}

impl App {
    pub(super) async fn answer_enrolment(
        self: Arc<Self>,
        is_candidate: bool,
        asked: EnrolmentRequest,
    ) -> EnrolmentResponse {
        match asked {
            EnrolmentRequest::Look { .. } | EnrolmentRequest::Yield { .. } => {
                EnrolmentResponse::Member { cluster: self.cluster_id().0, peers: self.peer_addresses() }
            }
            EnrolmentRequest::Join(join) => {
                let request = Request::once(Instant::now() + JOIN_TIMEOUT, Origin::default());
                match self.let_in(is_candidate, *join, &request).await {
                    Ok(admitted) => EnrolmentResponse::Admitted(Box::new(admitted)),
                    Err(NotLetIn::Refused { code, reason }) => refused(code, &reason),
                    Err(NotLetIn::Failed(Failure::Rejected(rejection))) => {
                        refused(rejection.code(), &advice(&rejection))
                    }
                    Err(NotLetIn::Failed(Failure::Endangers(reason))) => refused("refused", &reason),
                    Err(NotLetIn::Failed(failure)) => EnrolmentResponse::NotNow { reason: said(&failure) },
                }
            }
        }
    }

    async fn let_in(
        &self,
        is_candidate: bool,
        join: JoinRequest,
        request: &Request,
    ) -> Result<Admitted, NotLetIn> {
        // Problems that the new node can correct are checked before its token is used.
        self.check_level(&join)?;
        let key_file = self.key_file_for(&join.keys)?;
        let print = pki::request_fingerprint(&join.certificate_request).map_err(|error| {
            NotLetIn::refused("bad_certificate_request", format!("the certificate request: {error}"))
        })?;
        let by = match &join.proof {
            JoinProof::Token { id, secret } => {
                Admission::Token { token: JoinTokenId(*id), secret: join_token::hash_of(secret) }
            }
            JoinProof::Authority { learner } if is_candidate => {
                Admission::Authority { role: if *learner { MemberRole::Learner } else { MemberRole::Voter } }
            }
            JoinProof::Authority { .. } => {
                return Err(NotLetIn::refused(
                    "not_candidate",
                    "a node without a join token must present a certificate from the cluster's CA".to_owned(),
                ));
            }
        };
        self.register_members(request).await?;
        let done = self.execute_node_command(NodeCommand::Admit { by, key: print }, request).await?;
        let (number, row) =
            node::find_by_key(&done.view, &print)?.ok_or(Failure::Internal("an admitted node has no row"))?;
        let signed = self.sign_certificate(number, &join.certificate_request, &request.step(1)).await?;
        tracing::info!(node = number.0, version = join.version, "admitted a node");
        Ok(Admitted {
            cluster: self.cluster_id().0,
            node: number.0,
            certificate: signed.certificate,
            authority: signed.authority,
            peers: self.peer_addresses(),
            key_file,
            is_learner: row.role == MemberRole::Learner,
        })
    }

    /// Registers members that have no row yet, such as a founder right after its start. The next id is counted from the
    /// registered members.
    async fn register_members(&self, request: &Request) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        for (step, member) in (100..).zip(&self.cluster.status().members) {
            let node = NodeNumber(member.node.0);
            if node::find(&view, node)?.is_none() {
                self.execute_node_command(
                    NodeCommand::Register { node, role: MemberRole::Voter },
                    &request.step(step),
                )
                .await?;
            }
        }
        Ok(())
    }

    /// A release that does not support the cluster's feature level could not read the rows.
    fn check_level(&self, join: &JoinRequest) -> Result<(), NotLetIn> {
        let now = self.level().map_err(NotLetIn::Failed)?;
        if join.level >= now {
            return Ok(());
        }
        let JoinRequest { version, level, .. } = join;
        let reason = format!(
            "the new node runs release {version} (feature level {level}), and this cluster is at feature level \
             {now}: install {RELEASE} there and try again. The token is still valid"
        );
        Err(NotLetIn::refused("older_release", reason))
    }

    /// The cluster's key file for a node that has no key; `None` for a node that has the correct one.
    fn key_file_for(&self, theirs: &[String]) -> Result<Option<KeyFileText>, NotLetIn> {
        let sealer = self.keyring.sealer();
        let mut ours = sealer.key_ids().map(|id| id.to_string());
        let Some(current) = ours.next() else { return Ok(None) };
        if theirs.contains(&current) {
            return Ok(None);
        }
        if !theirs.is_empty() {
            let reason = format!(
                "the new node has its own key-encryption key, but this cluster uses {current}: start it with the \
                 cluster's key file, or with none, and it receives the key when it joins"
            );
            return Err(NotLetIn::refused("foreign_key_file", reason));
        }
        match self.keyring.file_text() {
            Some(text) => Ok(Some(KeyFileText(text))),
            None => Err(NotLetIn::refused(
                "no_key",
                "the members get their key-encryption key from the setting encryption_key: set the same value on \
                 the new node"
                    .to_owned(),
            )),
        }
    }

    fn peer_addresses(&self) -> Vec<String> {
        self.cluster.status().members.into_iter().map(|member| member.member.peer_addr).collect()
    }
}

/// Why a node is not admitted.
enum NotLetIn {
    Refused { code: &'static str, reason: String },
    Failed(Failure),
}

impl NotLetIn {
    const fn refused(code: &'static str, reason: String) -> Self {
        Self::Refused { code, reason }
    }
}

impl From<Failure> for NotLetIn {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

impl From<Rejection> for NotLetIn {
    fn from(rejection: Rejection) -> Self {
        Self::Failed(rejection.into())
    }
}

pub(super) fn refused(code: &str, reason: &str) -> EnrolmentResponse {
    EnrolmentResponse::Refused { code: code.to_owned(), reason: reason.to_owned() }
}

fn advice(rejection: &Rejection) -> String {
    if matches!(rejection, Rejection::JoinToken(_)) {
        return format!("{rejection}; create a new one with `conclave node token create`");
    }
    rejection.to_string()
}

/// Shorter than the timeout of the connection.
const JOIN_TIMEOUT: Duration = Duration::from_secs(8);
