//! `/console/{account}/statistics`: how many users sign in, by which methods, and why sign-ins fail. Shows charts, and the same
//! numbers as a table and as a CSV file.

mod chart;
mod ranking;
mod tile;

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use super::audit::FAILED_SIGN_INS;
use super::calendar::Date;
use super::csv;
use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use crate::api::native::statistics::PeriodName;
use crate::api::{Answer, Route, reply};
use crate::app::permit::ReadAudit;
use crate::app::statistics::{Counts, Statistics, shares};
use crate::domain::Timestamp;
use crate::domain::authority::permission;
use crate::http::problem::Problem;
use crate::http::query::encode;
use chart::{Chart, Series};
use ranking::Ranking;
pub(super) use tile::{Figure, Tile};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/statistics", permission::READ_AUDIT => statistics),
        page!(GET "/console/{account}/statistics/export", permission::READ_AUDIT => export),
    ]
}

#[derive(Deserialize)]
struct StatisticsQuery {
    period: Option<PeriodName>,
}

#[derive(Template)]
#[template(path = "statistics.html", config = "pages/askama.toml")]
struct StatisticsPage {
    frame: Frame,
    /// The value of each period, its label, and whether it is shown.
    periods: Vec<(&'static str, &'static str, bool)>,
    period: &'static str,
    /// The heading of the table's first column.
    unit: &'static str,
    /// The dates of the period, and what it is compared with.
    context: String,
    is_counting: bool,
    tiles: Vec<Tile>,
    sign_ins: Chart,
    charts: Vec<Chart>,
    rankings: Vec<Ranking>,
    /// Only the hours, days or months in which something happened.
    rows: Vec<Row>,
}

struct Row {
    when: String,
    numbers: Vec<String>,
}

/// A period that the page offers.
#[derive(Clone, Copy)]
struct Choice {
    name: PeriodName,
    value: &'static str,
    label: &'static str,
    unit: &'static str,
}

const PERIODS: [Choice; 3] = [
    Choice { name: PeriodName::Day, value: "day", label: "24 hours", unit: "Hour" },
    Choice { name: PeriodName::Month, value: "month", label: "30 days", unit: "Day" },
    Choice { name: PeriodName::Year, value: "year", label: "12 months", unit: "Month" },
];

async fn statistics(page: &Page<'_>) -> Answer {
    let (found, period) = find(page).await?;
    let labels: Vec<String> = found.parts.iter().map(|(start, _)| period.label_of(*start)).collect();
    let parts = || found.parts.iter().map(|(_, counts)| counts);
    let series =
        |label, class, of: fn(&Counts) -> u64| Series { label, class, values: parts().map(of).collect() };
    let per = |what: &str| format!("{what} per {}", period.unit.to_lowercase());
    let results =
        [series("Successful", "", Counts::all_sign_ins), series("Failed", "bad", Counts::all_refused)];
    let active = [series("Active", "", |counts| counts.active_users)];
    let mut charts = vec![Chart::bars(per("Active users"), &active, &labels)];
    let passkeys: Vec<Option<u64>> = parts().map(passkey_share).collect();
    if passkeys.iter().flatten().any(|share| *share > 0) {
        charts.extend(Chart::shares("Passkey share of sign-ins".to_owned(), &passkeys, &labels));
    }
    let row = |(label, counts): (&String, &Counts)| {
        let passkeys = passkey_share(counts).map_or_default(|share| format!("{share}%"));
        let numbers = totals(counts).map(grouped).into_iter().chain([passkeys]).collect();
        (totals(counts) != [0; 4]).then(|| Row { when: label.clone(), numbers })
    };
    let figures = [Figure::SignIns, Figure::Failed, Figure::ActiveUsers, Figure::NewUsers];
    let template = StatisticsPage {
        frame: Frame::new(page, Section::Audit, "Statistics")?,
        periods: PERIODS.map(|one| (one.value, one.label, one.name == period.name)).into(),
        period: period.value,
        unit: period.unit,
        context: context(&found, period, &labels),
        is_counting: found.counted_until.is_some(),
        tiles: figures.map(|figure| Tile::new(figure, &found, None)).into(),
        sign_ins: Chart::bars(per("Sign-ins"), &results, &labels),
        charts,
        rankings: ranking::all(page, &found)?,
        // The newest first, as in all lists.
        rows: labels.iter().zip(parts()).rev().filter_map(row).collect(),
    };
    page.show(&template)
}

/// The statistics, and their period.
async fn find(page: &Page<'_>) -> Result<(Statistics, Choice), Problem> {
    let permit = page.permit::<ReadAudit>()?;
    let period = page.call.query::<StatisticsQuery>()?.period.unwrap_or_default();
    let found = page.app.statistics(&permit, period.into(), page.deadline).await?;
    let known = PERIODS.into_iter().find(|one| one.name == period);
    Ok((found, known.ok_or_else(Problem::internal)?))
}

impl Choice {
    /// `15:00`, `Dec 24` or `Dec 2026`.
    fn label_of(self, start: Timestamp) -> String {
        let date = Date::new(start);
        match self.name {
            PeriodName::Day => date.clock().to_owned(),
            PeriodName::Month => date.day(),
            PeriodName::Year => date.month(),
        }
    }
}

fn context(statistics: &Statistics, period: Choice, labels: &[String]) -> String {
    let span = match (period.name, labels) {
        (PeriodName::Month | PeriodName::Year, [first, .., last]) => format!("{first} to {last} (UTC)"),
        _ => format!("The last {} (UTC)", period.label),
    };
    match (statistics.counted_until, statistics.previous, statistics.begins_at) {
        (Some(_), ..) => span,
        (None, Some(_), _) => format!("{span}, against the period before"),
        (None, None, Some(begins)) => {
            format!("{span}. The audit log starts on {}.", Date::new(begins).day_and_year())
        }
        (None, None, None) => format!("{span}. The audit log is too short for a comparison."),
    }
}

/// The audit log with the failed sign-ins that the statistics count. The path follows `/console/{account}/`.
pub(super) fn failed_sign_ins(statistics: &Statistics) -> String {
    let since = statistics.parts.first().map_or_default(|(start, _)| reply::time(*start));
    format!("audit?{}", encode(&[("action", FAILED_SIGN_INS), ("since", &since)]))
}

fn passkey_share(counts: &Counts) -> Option<u64> {
    let [by_people, _, with_passkey] = shares(&counts.sign_ins);
    tile::share(with_passkey, by_people)
}

/// The numbers in a row of the table.
fn totals(counts: &Counts) -> [u64; 4] {
    [counts.all_sign_ins(), counts.all_refused(), counts.active_users, counts.new_users]
}

async fn export(page: &Page<'_>) -> Answer {
    let (found, Choice { value: period, .. }) = find(page).await?;
    if found.counted_until.is_some() {
        let how = "The audit log is still being counted. Try again in a moment.";
        return Err(Problem::unavailable("still_counting", how, 2));
    }
    let mut response = Response::new(table(&found).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
    let name = format!("attachment; filename=\"statistics-{}-{period}.csv\"", page.account);
    let name = HeaderValue::from_bytes(name.as_bytes()).map_err(|_| Problem::internal())?;
    headers.insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

/// One row for each part, with a column for each method and each reason.
fn table(statistics: &Statistics) -> String {
    let each = || statistics.parts.iter().map(|(_, counts)| counts);
    let methods: BTreeSet<&String> = each().flat_map(|counts| counts.sign_ins.keys()).collect();
    let reasons: BTreeSet<&String> = each().flat_map(|counts| counts.refused.keys()).collect();
    let mut head = ["from", "sign-ins", "refused", "active users", "new users"].map(str::to_owned).to_vec();
    head.extend(methods.iter().map(|method| format!("signed in: {method}")));
    head.extend(reasons.iter().map(|reason| format!("refused: {reason}")));
    let mut text = csv::BEGINNING.to_owned() + &csv::line(head.iter().map(String::as_str));
    for (from, counts) in &statistics.parts {
        let by_method = methods.iter().map(|method| counts.sign_ins.get(*method).copied());
        let by_reason = reasons.iter().map(|reason| counts.refused.get(*reason).copied());
        let numbers = totals(counts).into_iter().map(Some).chain(by_method).chain(by_reason);
        let numbers = numbers.map(|number| number.unwrap_or_default().to_string());
        let line: Vec<String> = [reply::time(*from)].into_iter().chain(numbers).collect();
        text += &csv::line(line.iter().map(String::as_str));
    }
    text
}
