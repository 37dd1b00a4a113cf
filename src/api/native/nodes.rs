//! Membership changes and node certificates. For operators.
//!
//! Every node accepts each request, and a repeated request has the same outcome. The leader makes the change: it first
//! checks whether the change is safe, and gives the reason if it is not.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, route};
use crate::app::nodes::messages::{Change, Changed};
use crate::clock::rfc3339;
use crate::domain::node;
use crate::http::problem::Problem;
use crate::reply;

pub(super) fn operations() -> Vec<Operation> {
    let changes = [
        route!(POST "/v1/cluster/members/{node}/promote", operator => promote)
            .local("promoteMember", "Promotes a learner to a voter")
            .about("Its data must be up to date."),
        route!(POST "/v1/cluster/members/{node}/demote", operator => demote)
            .local("demoteMember", "Demotes a voter to a learner")
            .about("It still replicates all data and serves requests, but does not count toward the quorum."),
        route!(POST "/v1/cluster/members/{node}/replace", operator => replace)
            .local("replaceMember", "Replaces a voter with another member")
            .about("Promotes the other member, then removes the node.")
            .takes::<Replacement>(json!({"with": 4})),
        route!(DELETE "/v1/cluster/members/{node}", operator => remove)
            .local("removeMember", "Removes a node from the cluster")
            .about("Its ID is never reused. This is rejected if the cluster would lose its quorum."),
        route!(POST "/v1/cluster/step-down", operator => step_down)
            .local("stepDown", "Transfers leadership to another voter")
            .about(
                "By default, the healthy one with the highest `leader_priority`, then with the newest data.",
            )
            .may_take::<Successor>(json!({"to": 2})),
    ]
    .map(|operation| operation.stamped().gives::<ChangedView>().refuses(&[400, 409, 503]));
    let certificates = [
        route!(GET "/v1/cluster/certificates", operator => list_certificates)
            .read("listCertificates", "Lists the nodes' certificates")
            .about("Expired ones are listed for some time.")
            .gives::<Certificates>(),
        route!(POST "/v1/cluster/members/{node}/certificates/rotate", operator => rotate)
            .local("rotateCertificate", "Rotates a node's certificate and private key")
            .about("The node keeps running. Its previous certificates stay valid until they expire or are revoked.")
            .stamped()
            .gives::<Rotated>()
            .refuses(&[400, 409, 503]),
        route!(POST "/v1/cluster/members/{node}/certificates/revoke", operator => revoke)
            .local("revokeCertificates", "Revokes all certificates of a node")
            .about("If the node responds, it gets a new certificate first. Otherwise, it can no longer connect to \
                the others.")
            .stamped()
            .gives::<Revoked>()
            .refuses(&[400, 404, 409, 503]),
    ];
    changes.into_iter().chain(certificates).collect()
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Replacement {
    /// The ID of the member that replaces the node.
    with: u64,
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Successor {
    /// The ID of the new leader, a voter. Default: the one with the highest priority and the most complete log.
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
    #[schema(format = DateTime)]
    expires_at: String,
    /// When the certificate was revoked (RFC 3339), if it was.
    #[schema(format = DateTime)]
    revoked_at: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RotatedCertificate)]
struct Rotated {
    /// The node ID.
    node: u64,
    /// The certificate's serial number.
    serial: String,
    /// When the certificate expires (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RevokedCertificates)]
struct Revoked {
    /// The node ID.
    node: u64,
    /// The serial number of the node's new certificate. Missing if the node did not respond.
    kept: Option<String>,
}

fn node_of(call: &Call) -> Result<u64, Problem> {
    let bad = || Problem::bad_request("invalid_node", "A node ID is an integer from 1.");
    call.parameter("node").parse().ok().filter(|node| *node > 0).ok_or_else(bad)
}

async fn change(api: &Api, call: &Call, change: Change) -> Answer {
    let Changed { is_changed, voters, tolerance, leader } =
        api.app.change_members(change, call.context.deadline).await?;
    let view = ChangedView { changed: is_changed, voters, tolerance, leader };
    Ok(reply::at(api.app.cluster.status().revision, StatusCode::OK, &view))
}

async fn promote(api: &Api, call: &Call) -> Answer {
    change(api, call, Change::Promote { node: node_of(call)? }).await
}

async fn demote(api: &Api, call: &Call) -> Answer {
    change(api, call, Change::Demote { node: node_of(call)? }).await
}

async fn replace(api: &Api, call: &Call) -> Answer {
    let body: Replacement = call.json()?;
    change(api, call, Change::Replace { old: node_of(call)?, new: body.with }).await
}

async fn remove(api: &Api, call: &Call) -> Answer {
    change(api, call, Change::Remove { node: node_of(call)? }).await
}

async fn step_down(api: &Api, call: &Call) -> Answer {
    let body: Successor = call.json_or_default()?;
    change(api, call, Change::StepDown { to: body.to }).await
}

async fn list_certificates(api: &Api, call: &Call) -> Answer {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let mut certificates = Vec::new();
    for (number, node) in node::list(&rows)? {
        certificates.extend(node.certificates.iter().map(|issued| CertificateView {
            node: number.0,
            serial: issued.serial.clone(),
            expires_at: reply::time(issued.expires_at),
            revoked_at: issued.revoked_at.map(reply::time),
        }));
    }
    Ok(reply::at(rows.revision(), StatusCode::OK, &Certificates { certificates }))
}

async fn rotate(api: &Api, call: &Call) -> Answer {
    let node = node_of(call)?;
    let done = api.app.rotate_certificate_of(node, call.context.deadline).await?;
    let view = Rotated { node, serial: done.serial, expires_at: rfc3339(done.expires) };
    Ok(reply::at(api.app.cluster.status().revision, StatusCode::OK, &view))
}

async fn revoke(api: &Api, call: &Call) -> Answer {
    let node = node_of(call)?;
    let done = api.app.revoke_certificates(node, &call.request("", "operator")?).await?;
    Ok(reply::at(done.revision, StatusCode::OK, &Revoked { node, kept: done.kept }))
}
