//! Runs a request within its [read budget](crate::app::read_budget), and responds when it exceeds that.

use std::pin::Pin;

use http_body_util::BodyExt;
use hyper::body::Body;
use warp::http::StatusCode;
use warp::reply::Response;

use crate::app::read_budget::{BudgetClass, BudgetExceeded, SHARED_UNIT_BYTES};
use crate::call::Call;
use crate::http::problem::{OUTCOME_UNKNOWN, Problem};
use crate::{Answer, Api};

pub(crate) async fn run_within_budget(
    api: &Api,
    call: &Call,
    class: BudgetClass,
    handler: Pin<&mut (dyn Future<Output = Answer> + Send + '_)>,
) -> Answer {
    let budget = api.app.read_budgets.open(class, call.context.deadline);
    let reject = |exceeded| {
        tracing::warn!(route = call.route, ?exceeded, "a request has exceeded its read budget");
        describe_excess(exceeded, budget.has_written())
    };

    let response = budget.run(handler).await.map_err(reject)??;
    let is_small_or_streamed =
        response.body().size_hint().exact().is_none_or(|bytes| bytes < SHARED_UNIT_BYTES as u64);
    if is_small_or_streamed {
        return Ok(response);
    }

    let (head, body) = response.into_parts();
    let body = body.collect().await.map_err(|_| Problem::internal())?.to_bytes();
    let body = budget.count_response(body).map_err(reject)?;
    Ok(Response::from_parts(head, body.into()))
}

fn describe_excess(exceeded: BudgetExceeded, has_written: bool) -> Problem {
    let detail = exceeded.to_string();
    match exceeded {
        BudgetExceeded::Rows(_) | BudgetExceeded::Memory(_) | BudgetExceeded::LargeMemory(_) => {
            let outcome = if has_written { " Its change may have been applied." } else { "" };
            Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "limit_reached", detail + outcome)
        }
        BudgetExceeded::SharedMemory | BudgetExceeded::SharedThreads => {
            Problem::unavailable("busy", detail, 1).with(OUTCOME_UNKNOWN, has_written)
        }
        BudgetExceeded::Time => Problem::unavailable("timed_out", detail, 1).with(OUTCOME_UNKNOWN, true),
    }
}
