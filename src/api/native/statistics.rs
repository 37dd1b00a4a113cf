//! Statistics of sign-ins, counted from the audit log.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, route};
use crate::api::reply::{self, time};
use crate::api::signed::Reader;
use crate::app::permit::ReadAudit;
use crate::app::statistics::{Period, Statistics, shares};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/statistics", Reader<ReadAudit> => show)
            .read("getStatistics", "Shows sign-in statistics")
            .about(
                "Computed from the audit log, as far back as the account retains it. The first computation for a \
                 long log can outlast a request: `counted_until` then says how far the node has got. Repeat the \
                 request for the rest.",
            )
            .query::<StatisticsQuery>()
            .gives::<StatisticsView>(),
    ]
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct StatisticsQuery {
    /// `day`: the last 24 hours, by hour. `month` (the default): the last 30 days, by day. `year`: the last 12 months, by month.
    #[param(inline)]
    period: Option<PeriodName>,
}

/// Which time is counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(in crate::api) enum PeriodName {
    Day,
    #[default]
    Month,
    Year,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Statistics)]
struct StatisticsView {
    /// The hours, days or months (UTC), the oldest first. The last one has not ended yet.
    parts: Vec<PartView>,
    /// Sign-ins of people of which the log says how.
    sign_ins: u64,
    /// How many of them were with a second factor, or in a browser that is remembered for one.
    with_second_factor: u64,
    /// How many of them were with a passkey.
    with_passkey: u64,
    /// The IP addresses from which most sign-ins were refused, at most 10.
    refused_addresses: Vec<CountView>,
    /// If the log has more: until when it is counted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    counted_until: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = StatisticsPart)]
struct PartView {
    /// When it begins.
    #[schema(format = DateTime)]
    from: String,
    /// Sign-ins by what was shown, such as `password` or `passkey`; `unknown` before the log said so.
    sign_ins: Vec<CountView>,
    /// Refused sign-ins by the reason, such as `wrong password`.
    refused: Vec<CountView>,
    /// Users who signed in, or used a session.
    active_users: u64,
    new_users: u64,
}

#[derive(Serialize, ToSchema)]
#[schema(as = StatisticsCount)]
struct CountView {
    what: String,
    count: u64,
}

impl From<PeriodName> for Period {
    fn from(name: PeriodName) -> Self {
        match name {
            PeriodName::Day => Self::Day,
            PeriodName::Month => Self::Month,
            PeriodName::Year => Self::Year,
        }
    }
}

impl StatisticsView {
    fn new(statistics: Statistics) -> Self {
        let [sign_ins, with_second_factor, with_passkey] = shares(&statistics.sum().sign_ins);
        let parts = statistics.parts.into_iter().map(|(from, counts)| PartView {
            from: time(from),
            sign_ins: listed(counts.sign_ins),
            refused: listed(counts.refused),
            active_users: counts.active_users,
            new_users: counts.new_users,
        });
        let addresses = statistics.addresses.into_iter();
        Self {
            parts: parts.collect(),
            sign_ins,
            with_second_factor,
            with_passkey,
            refused_addresses: addresses.map(|(what, count)| CountView { what, count }).collect(),
            counted_until: statistics.counted_until.map(time),
        }
    }
}

fn listed(counts: BTreeMap<String, u64>) -> Vec<CountView> {
    counts.into_iter().map(|(what, count)| CountView { what, count }).collect()
}

async fn show(api: &Api, call: &Call, by: &Reader<ReadAudit>) -> Answer {
    let Reader { signed, permit } = by;
    let period = call.query::<StatisticsQuery>()?.period.unwrap_or_default();
    let found = api.app.statistics(permit, period.into(), call.context.deadline).await?;
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &StatisticsView::new(found)))
}
