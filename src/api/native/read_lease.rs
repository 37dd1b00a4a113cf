//! Read leases, for operators.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::domain::lease::{self, USUAL_LENGTH_MS};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/read-lease" => show)
            .read("getReadLease", "Shows the length and the holders of read leases")
            .about("A node with a read lease checks permissions and tokens without a round trip to the leader."),
        route!(PUT "/v1/cluster/read-lease" => set)
            .write("setReadLease", "Turns read leases on or off")
            .about(
                "Nodes get their leases within seconds. Revocations then rely on clocks: that of no node may stop, or run \
                 more than 10% faster than another.",
            )
            .example(json!({"enabled": true, "length_ms": 1000})),
    ]
}

/// The new setting of read leases.
#[derive(Deserialize, ToSchema)]
#[schema(as = ReadLeaseSetting)]
#[serde(deny_unknown_fields)]
struct ReadLeaseBody {
    /// Whether nodes get read leases.
    enabled: bool,
    /// The length of a lease, from 100 to 2000; by default 1000. Ignored unless `enabled` is true.
    length_ms: Option<u32>,
}

/// The read leases of the cluster.
#[derive(Serialize, ToSchema)]
#[schema(as = ReadLease)]
struct ReadLeaseView {
    /// Whether nodes get read leases.
    enabled: bool,
    /// The length of a lease, if they are enabled.
    length_ms: Option<u32>,
    /// The nodes that a revocation waits for.
    holders: Vec<HolderView>,
    /// Whether the responding node has a valid lease now.
    is_valid: bool,
}

/// A node with a read lease.
#[derive(Serialize, ToSchema)]
#[schema(as = ReadLeaseHolder)]
struct HolderView {
    /// The node ID.
    node: u64,
    /// The length of its lease.
    length_ms: u32,
    /// Whether its lease is ending, because it has not responded or the setting has changed.
    is_leaving: bool,
}

async fn show(_: Operator, api: &Api, call: &Call) -> Result<Shown<ReadLeaseView>, Problem> {
    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    show_roster(api, &rows, rows.revision())
}

async fn set(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, ReadLeaseBody>,
) -> Result<Shown<ReadLeaseView>, Problem> {
    let ReadLeaseBody { enabled, length_ms } = body.parse()?;
    let length_ms = enabled.then_some(length_ms.unwrap_or(USUAL_LENGTH_MS));

    let done = api.app.set_read_lease(length_ms, &call.request("", "operator")?).await?;
    show_roster(api, &done.view, done.revision)
}

fn show_roster(api: &Api, rows: &View, revision: u64) -> Result<Shown<ReadLeaseView>, Problem> {
    let roster = lease::roster(rows)?;
    let holders = roster.holders.iter().map(|(node, holder)| HolderView {
        node: node.0,
        length_ms: holder.length_ms,
        is_leaving: holder.left_in.is_some(),
    });

    let view = ReadLeaseView {
        enabled: roster.length_ms.is_some(),
        length_ms: roster.length_ms,
        holders: holders.collect(),
        is_valid: api.app.cluster.lease_status().is_valid,
    };
    Ok(Shown::new(revision, &view))
}
