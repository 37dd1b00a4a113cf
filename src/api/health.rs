//! Probes: whether the process runs, and whether this node answers requests.

use std::sync::atomic::Ordering;

use conclave_cluster::Unready;
use serde::Serialize;
use utoipa::ToSchema;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use super::call::Call;
use super::docs::{ResponseHeaders, Section, routes_of};
use super::{Answer, Api, LimitClass, Route, in_class, route};
use crate::app::read_budget::run_unmetered;
use crate::handler::{Shown, Unstamped};
use crate::http::json as body;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::telemetry::Metrics;

/// The probes.
pub fn routes() -> Vec<Route> {
    in_class(LimitClass::Exempt, routes_of(&[operations()]))
}

pub(super) fn operations() -> Section {
    let operations = vec![
        route!(GET "/ping", open => ping)
            .local("getPing", "Liveness probe")
            .about("Succeeds while the process runs, also without a leader.")
            .returns::<Unstamped<Pong>>(),
        route!(GET "/health", open => is_healthy)
            .local("getHealth", "Liveness probe: the process is running")
            .about("Succeeds without a leader too. Also shows the release.")
            .returns::<Unstamped<Health>>(),
        route!(GET "/ready", open => is_ready)
            .local("getReady", "Readiness probe: this node can serve a linearizable read now")
            .about(
                "Use it for load balancers: it fails with 503 while the node starts, stops, has no quorum, has a stalled \
                 disk or cannot write its log output, and while writes cannot be committed.",
            )
            .returns::<Shown<Ready>>()
            .refuses(&[503]),
        route!(GET "/readyz", open => is_ready_with_pool)
            .local("getReadyz", "Readiness probe, with queue statistics")
            .about("`pool` describes the password hashing threads, where requests queue first.")
            .returns::<Shown<ReadyWithPool>>()
            .refuses(&[503]),
        route!(GET "/metrics", open => metrics)
            .local("getMetrics", "Prometheus metrics")
            .about("The metrics of this node, in a text format that Prometheus scrapes.")
            .gives_text(Metrics::CONTENT_TYPE)
            .documents_headers(ResponseHeaders::None),
    ];
    Section {
        tag: "Probes",
        about: "Probes and metrics for orchestrators and monitoring. They need no token.",
        operations,
    }
}

/// The response of the liveness probe.
#[derive(Serialize, ToSchema)]
struct Pong {
    /// Always `PONG`.
    message: &'static str,
}

/// The status of the process.
#[derive(Serialize, ToSchema)]
struct Health {
    /// A fixed value: the process responds only while it is running.
    status: &'static str,
    /// The name of the product.
    service: &'static str,
    /// The release that this node runs.
    version: &'static str,
    /// A fixed value, for clients of older systems that expect the field.
    environment: &'static str,
}

#[derive(Serialize, ToSchema)]
struct Ready {
    /// A fixed value: a node that is not ready responds with status 503.
    status: &'static str,
    /// The revision that this node has applied.
    revision: u64,
}

#[derive(Serialize, ToSchema)]
struct ReadyWithPool {
    /// A fixed value: a node that is not ready responds with status 503.
    status: &'static str,
    /// The password hashing thread pool.
    pool: Pool,
}

#[derive(Serialize, ToSchema)]
struct Pool {
    /// The number of threads.
    size: usize,
    /// The number of busy threads.
    checked_out: usize,
    /// The number of requests that wait for a thread.
    overflow: usize,
}

/// The process answers.
async fn ping(_: &Api, _: &Call) -> Answer {
    Ok(body::reply(StatusCode::OK, &Pong { message: "PONG" }))
}

/// The process runs. The reply contains all members that the older systems send.
async fn is_healthy(_: &Api, _: &Call) -> Answer {
    let version = env!("CARGO_PKG_VERSION");
    let health = Health { status: "healthy", service: "conclave", version, environment: "production" };
    Ok(body::reply(StatusCode::OK, &health))
}

/// Figures for Prometheus.
async fn metrics(api: &Api, _: &Call) -> Answer {
    api.app.cluster.measure_disk().await;
    // Collectors read rows under the lock of the registry, and a busy node needs its metrics most.
    let text = run_unmetered(|| api.metrics.render());

    let mut response = Response::new(text.into());
    let kind = HeaderValue::from_static(Metrics::CONTENT_TYPE);
    response.headers_mut().insert(CONTENT_TYPE, kind);
    Ok(response)
}

/// This node can answer a linearizable read now.
async fn is_ready(api: &Api, call: &Call) -> Answer {
    let revision = answers(api, call).await?;
    Ok(super::reply::at(revision, StatusCode::OK, &Ready { status: "ready", revision }))
}

/// The same for older clients. A linearizable read needs a majority of the voters, so the node can also write.
async fn is_ready_with_pool(api: &Api, call: &Call) -> Answer {
    let revision = answers(api, call).await?;
    let stats = api.app.hasher.stats();
    let pool = Pool { size: api.app.hasher.threads(), checked_out: stats.running, overflow: stats.waiting };
    Ok(super::reply::at(revision, StatusCode::OK, &ReadyWithPool { status: "ready", pool }))
}

async fn answers(api: &Api, call: &Call) -> Result<u64, Problem> {
    if api.app.is_stopping.load(Ordering::Relaxed) {
        return Err(Problem::unavailable("stopping", "This node is stopping: use another node.", 1));
    }
    if let Some(unready) = api.app.cluster.unreadiness() {
        return Err(explain(unready));
    }
    if !api.app.is_open() {
        return Err(Problem::unavailable("not_ready", "This node is still starting.", 1));
    }
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    if api.app.awaits_bootstrap(&view)? {
        let detail = "The bootstrap settings have not been applied yet. If this lasts, see the node's log.";
        return Err(Problem::unavailable("not_ready", detail, 1));
    }
    // A rolling replacement of nodes waits for this before it replaces the next node.
    if !api.app.has_place(&view)? {
        return Err(Problem::unavailable(
            "no_vote_yet",
            "This node has not been promoted to a voter yet.",
            1,
        ));
    }
    Ok(view.revision())
}

fn explain(unready: Unready) -> Problem {
    match unready {
        Unready::Sick(condition) => Problem::unavailable(
            condition.name(),
            format!("This node {}: use another node.", condition.describe()),
            1,
        ),
        Unready::CannotCommit => Problem::unavailable(
            "cannot_commit",
            "Writes cannot be committed: the voters with working disks are not a quorum.",
            1,
        ),
    }
}
