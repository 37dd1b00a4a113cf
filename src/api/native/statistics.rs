//! Statistics of sign-ins, counted from the audit log.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{Api, Call, Operation, route};
use crate::app::permit::ReadAudit;
use crate::app::statistics::{Period, Statistics, shares};
use crate::fields::Rfc3339;
use crate::handler::{Query, Shown};
use crate::http::problem::Problem;
use crate::signed::Reader;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/statistics" => show)
            .read("getStatistics", "Shows sign-in statistics")
            .about(
                "Computed from the audit log, as far back as the account retains it. The first computation for a \
                 long log can outlast a request: `counted_until` then says how far the node has got. Repeat the \
                 request for the rest.",
            ),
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

/// The period that statistics cover.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum PeriodName {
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
    /// The number of user sign-ins whose method the audit log records.
    sign_ins: u64,
    /// How many of them used MFA or a remembered device.
    with_second_factor: u64,
    /// How many of them used a passkey.
    with_passkey: u64,
    /// The IP addresses with the most failed sign-ins: at most 10.
    refused_addresses: Vec<CountView>,
    /// If the count is not finished: the time up to which it is complete (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    counted_until: Option<Rfc3339>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = StatisticsPart)]
struct PartView {
    /// The start of this interval (RFC 3339).
    from: Rfc3339,
    /// Sign-ins by method, such as `password` or `passkey`; `unknown` if the audit log does not record it.
    sign_ins: Vec<CountView>,
    /// Failed sign-ins by reason, such as `wrong password`.
    refused: Vec<CountView>,
    /// Users who signed in, or used a session.
    active_users: u64,
    /// Users who were created.
    new_users: u64,
}

#[derive(Serialize, ToSchema)]
#[schema(as = StatisticsCount)]
struct CountView {
    /// What is counted: a method, a reason or an IP address.
    what: String,
    /// The number of sign-ins.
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
            from: Rfc3339::from(from),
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
            counted_until: statistics.counted_until.map(Rfc3339::from),
        }
    }
}

fn listed(counts: BTreeMap<String, u64>) -> Vec<CountView> {
    counts.into_iter().map(|(what, count)| CountView { what, count }).collect()
}

async fn show(
    by: Reader<ReadAudit>,
    api: &Api,
    call: &Call,
    query: Query<'_, StatisticsQuery>,
) -> Result<Shown<StatisticsView>, Problem> {
    let Reader { signed, permit } = &by;
    let period = query.parse()?.period.unwrap_or_default();
    let found = api.app.statistics(permit, period.into(), call.context.deadline).await?;
    Ok(Shown::new(signed.rows.revision(), &StatisticsView::new(found)))
}
