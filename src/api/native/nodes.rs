//! Membership changes and node certificates. For operators.
//!
//! Every node accepts each request, and a repeated request has the same outcome. The leader makes the change: it first
//! checks whether the change is safe, and gives the reason if it is not.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::nodes::messages::{Change, Changed};
use crate::domain::node;
use crate::fields::Rfc3339;
use crate::handler::{Json, OptionalJson, Shown};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    let changes = [
        route!(POST "/v1/cluster/members/{node}/promote" => promote, node)
            .local("promoteMember", "Promotes a learner to a voter")
            .about("Its data must be up to date."),
        route!(POST "/v1/cluster/members/{node}/demote" => demote, node)
            .local("demoteMember", "Demotes a voter to a learner")
            .about("It still replicates all data and serves requests, but does not count toward the quorum."),
        route!(POST "/v1/cluster/members/{node}/replace" => replace, node)
            .local("replaceMember", "Replaces a voter with another member")
            .about("Promotes the other member, then removes the node.")
            .example(json!({"with": 4})),
        route!(DELETE "/v1/cluster/members/{node}" => remove, node)
            .local("removeMember", "Removes a node from the cluster")
            .about("Its ID is never reused. This is rejected if the cluster would lose its quorum."),
        route!(POST "/v1/cluster/step-down" => step_down)
            .local("stepDown", "Transfers leadership to another voter")
            .about(
                "By default, the healthy one with the highest `leader_priority`, then with the newest data.",
            )
            .example(json!({"to": 2})),
    ]
    .map(|operation| operation.refuses(&[400, 409, 503]));
    let certificates = [
        route!(GET "/v1/cluster/certificates" => list_certificates)
            .read("listCertificates", "Lists the nodes' certificates")
            .about("Expired ones are listed for some time."),
        route!(POST "/v1/cluster/members/{node}/certificates/rotate" => rotate, node)
            .local("rotateCertificate", "Rotates a node's certificate and private key")
            .about("The node keeps running. Its previous certificates stay valid until they expire or are revoked.")
            .refuses(&[400, 409, 503]),
        route!(POST "/v1/cluster/members/{node}/certificates/revoke" => revoke, node)
            .local("revokeCertificates", "Revokes all certificates of a node")
            .about("If the node responds, it gets a new certificate first. Otherwise, it can no longer connect to \
                the others.")
            .refuses(&[400, 404, 409, 503]),
    ];
    changes.into_iter().chain(certificates).collect()
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Replacement {
    /// The ID of the member that replaces the node.
    #[schema(minimum = 1)]
    with: u64,
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Successor {
    /// The ID of the new leader, a voter. Default: the one with the highest priority and the most complete log.
    #[schema(minimum = 1)]
    to: Option<u64>,
}

/// The state of the cluster after a membership change.
#[derive(Serialize, ToSchema)]
#[schema(as = ChangedMembership)]
struct ChangedView {
    /// `false` if it was already so, and nothing changed.
    changed: bool,
    /// The number of voters.
    voters: u64,
    /// How many voters can fail without quorum loss.
    tolerance: u64,
    /// The leader's ID; 0 if the responding node does not know it, for example because it was just removed.
    leader: u64,
}

#[derive(Serialize, ToSchema)]
struct Certificates {
    /// The peer certificates of all nodes.
    certificates: Vec<CertificateView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Certificate)]
struct CertificateView {
    /// The node ID.
    node: u64,
    /// The certificate's serial number.
    serial: String,
    /// When the certificate expires (RFC 3339).
    expires_at: Rfc3339,
    /// When the certificate was revoked (RFC 3339), if it was.
    revoked_at: Option<Rfc3339>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RotatedCertificate)]
struct Rotated {
    /// The node ID.
    node: u64,
    /// The certificate's serial number.
    serial: String,
    /// When the certificate expires (RFC 3339).
    expires_at: Rfc3339,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RevokedCertificates)]
struct Revoked {
    /// The node ID.
    node: u64,
    /// The serial number of the node's new certificate. Missing if the node did not respond.
    kept: Option<String>,
    /// The members that did not confirm the revocation, if any. They accept the certificates until they have caught up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    unconfirmed: Vec<u64>,
}

fn node_of(text: &str) -> Result<u64, Problem> {
    let bad = || Problem::bad_request("invalid_node", "A node ID is an integer from 1.");
    text.parse().ok().filter(|node| *node > 0).ok_or_else(bad)
}

async fn change(api: &Api, call: &Call, change: Change) -> Result<Shown<ChangedView>, Problem> {
    let Changed { is_changed, voters, tolerance, leader } =
        api.app.change_members(change, call.context.deadline).await?;
    let view = ChangedView { changed: is_changed, voters, tolerance, leader };
    Ok(Shown::new(api.app.cluster.status().revision, &view))
}

async fn promote(_: Operator, api: &Api, call: &Call, node: &str) -> Result<Shown<ChangedView>, Problem> {
    change(api, call, Change::Promote { node: node_of(node)? }).await
}

async fn demote(_: Operator, api: &Api, call: &Call, node: &str) -> Result<Shown<ChangedView>, Problem> {
    change(api, call, Change::Demote { node: node_of(node)? }).await
}

async fn replace(
    _: Operator,
    api: &Api,
    call: &Call,
    node: &str,
    body: Json<'_, Replacement>,
) -> Result<Shown<ChangedView>, Problem> {
    let body = body.parse()?;
    change(api, call, Change::Replace { old: node_of(node)?, new: body.with }).await
}

async fn remove(_: Operator, api: &Api, call: &Call, node: &str) -> Result<Shown<ChangedView>, Problem> {
    change(api, call, Change::Remove { node: node_of(node)? }).await
}

async fn step_down(
    _: Operator,
    api: &Api,
    call: &Call,
    body: OptionalJson<'_, Successor>,
) -> Result<Shown<ChangedView>, Problem> {
    let body = body.parse()?;
    change(api, call, Change::StepDown { to: body.to }).await
}

async fn list_certificates(_: Operator, api: &Api, call: &Call) -> Result<Shown<Certificates>, Problem> {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let mut certificates = Vec::new();
    for (number, node) in node::list(&rows)? {
        certificates.extend(node.certificates.iter().map(|issued| CertificateView {
            node: number.0,
            serial: issued.serial.clone(),
            expires_at: Rfc3339::from(issued.expires_at),
            revoked_at: issued.revoked_at.map(Rfc3339::from),
        }));
    }
    Ok(Shown::new(rows.revision(), &Certificates { certificates }))
}

async fn rotate(_: Operator, api: &Api, call: &Call, node: &str) -> Result<Shown<Rotated>, Problem> {
    let node = node_of(node)?;
    let done = api.app.rotate_certificate_of(node, call.context.deadline).await?;
    let view = Rotated { node, serial: done.serial, expires_at: Rfc3339::from(done.expires) };
    Ok(Shown::new(api.app.cluster.status().revision, &view))
}

async fn revoke(_: Operator, api: &Api, call: &Call, node: &str) -> Result<Shown<Revoked>, Problem> {
    let node = node_of(node)?;
    let done = api.app.revoke_certificates(node, &call.request("", "operator")?).await?;
    Ok(Shown::new(done.revision, &Revoked { node, kept: done.kept, unconfirmed: done.unconfirmed }))
}
