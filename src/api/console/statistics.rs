//! `/console/{account}/statistics`: how many users sign in, by which methods, and why sign-ins are refused. Shows charts, and the
//! same numbers as a table and as a CSV file.

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use super::csv;
use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::time::Moment;
use crate::api::native::statistics::PeriodName;
use crate::api::{Answer, Route, reply};
use crate::app::permit::ReadAudit;
use crate::app::statistics::{Counts, Statistics, shares};
use crate::domain::Timestamp;
use crate::domain::authority::permission;
use crate::http::problem::Problem;
use crate::http::query::encode;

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
#[template(path = "statistics.html", config = "src/api/console/pages/askama.toml")]
struct StatisticsPage {
    frame: Frame,
    /// The value of each period, its label, and whether it is shown.
    periods: Vec<(&'static str, &'static str, bool)>,
    period: &'static str,
    /// The numbers in one sentence.
    summary: String,
    is_empty: bool,
    /// The time up to which the log was counted, if there is more of it.
    counted_until: Option<Moment>,
    charts: Vec<Chart>,
    rows: Vec<Row>,
    methods: Vec<(String, String)>,
    reasons: Vec<(String, String)>,
    /// Each address, the number of refused sign-ins, and the link to its audit records.
    addresses: Vec<(String, String, String)>,
}

/// A bar chart, with one bar for each hour, day or month.
struct Chart {
    title: &'static str,
    bars: Vec<Bar>,
    /// The value of the highest bar.
    most: String,
    /// The first and the last hour, day or month.
    ends: [String; 2],
}

/// A part of a bar, in units of the SVG image.
struct Bar {
    x: u64,
    y: u64,
    width: u64,
    height: u64,
    class: &'static str,
    /// The tooltip.
    about: String,
}

/// A series of a chart: the label, the CSS class of its colour, and the number in each part.
struct Series {
    what: &'static str,
    class: &'static str,
    numbers: Vec<u64>,
}

struct Row {
    when: String,
    numbers: [String; 4],
}

const PERIODS: [(PeriodName, &str, &str); 3] = [
    (PeriodName::Day, "day", "24 hours"),
    (PeriodName::Month, "month", "30 days"),
    (PeriodName::Year, "year", "12 months"),
];
/// The size of a chart in SVG units. The image is scaled to the width of the page.
const WIDTH: u64 = 720;
const HEIGHT: u64 = 120;

async fn statistics(page: &Page<'_>) -> Answer {
    let (found, selected) = find(page).await?;
    let (_, period, span) = selected;
    let sum = found.sum();
    let labels: Vec<String> = found.parts.iter().map(|(from, _)| label(period, *from)).collect();
    let numbers = |of: fn(&Counts) -> u64| found.parts.iter().map(|(_, counts)| of(counts)).collect();
    let (users, new) = (|counts: &Counts| counts.active_users, |counts: &Counts| counts.new_users);
    let good = Series { what: "signed in", class: "good", numbers: numbers(Counts::all_sign_ins) };
    let bad = Series { what: "refused", class: "bad", numbers: numbers(Counts::all_refused) };
    let active = Series { what: "active", class: "accent", numbers: numbers(users) };
    let come = Series { what: "new", class: "accent", numbers: numbers(new) };
    let row = |(label, (_, counts)): (&String, &(Timestamp, Counts))| Row {
        when: label.clone(),
        numbers: totals(counts).map(grouped),
    };
    let from = |address: &str| {
        format!("/console/{}/audit?{}", page.account, encode(&[("address", address), ("success", "false")]))
    };
    let template = StatisticsPage {
        frame: Frame::new(page, Section::Statistics, "Statistics")?,
        periods: PERIODS.map(|(name, value, span)| (value, span, name == selected.0)).into(),
        period,
        summary: summary(&sum, span),
        is_empty: sum == Counts::default(),
        counted_until: found.counted_until.map(|until| Moment::new(until, page.now())),
        charts: vec![
            Chart::new("Sign-ins, and refused ones", &[good, bad], &labels),
            Chart::new("Active users", &[active], &labels),
            Chart::new("New users", &[come], &labels),
        ],
        // The newest first, as in all lists.
        rows: labels.iter().zip(&found.parts).rev().map(row).collect(),
        methods: by_count(sum.sign_ins),
        reasons: by_count(sum.refused),
        addresses: found
            .addresses
            .iter()
            .map(|(address, count)| (address.clone(), grouped(*count), from(address)))
            .collect(),
    };
    page.show(&template)
}

/// The statistics, and their period.
async fn find(page: &Page<'_>) -> Result<(Statistics, (PeriodName, &'static str, &'static str)), Problem> {
    let permit = page.permit::<ReadAudit>()?;
    let period = page.call.query::<StatisticsQuery>()?.period.unwrap_or_default();
    let found = page.app.statistics(&permit, period.into(), page.deadline).await?;
    let known = PERIODS.into_iter().find(|(name, ..)| *name == period);
    Ok((found, known.ok_or_else(Problem::internal)?))
}

/// `15:00`, `2026-12-24` or `2026-12`, in UTC.
fn label(period: &str, from: Timestamp) -> String {
    let time = reply::time(from);
    let part = match period {
        "day" => time.get(11..16),
        "year" => time.get(..7),
        _ => time.get(..10),
    };
    part.unwrap_or_default().to_owned()
}

fn summary(sum: &Counts, span: &str) -> String {
    let [known, with_factor, with_passkey] = shares(&sum.sign_ins);
    let all = match sum.all_sign_ins() {
        0 => return format!("Nobody has signed in within {span}."),
        1 => "1 sign-in".to_owned(),
        more => format!("{} sign-ins", grouped(more)),
    };
    if known == 0 {
        return format!("{all} within {span}.");
    }
    let [factor, passkey] = [with_factor, with_passkey].map(|count| count * 100 / known);
    format!("{all} within {span}. Of those by people, {factor} % had a second factor, {passkey} % a passkey.")
}

/// The numbers in a row of the table.
fn totals(counts: &Counts) -> [u64; 4] {
    [counts.all_sign_ins(), counts.all_refused(), counts.active_users, counts.new_users]
}

/// The most frequent first.
fn by_count(counts: impl IntoIterator<Item = (String, u64)>) -> Vec<(String, String)> {
    let mut counts: Vec<(String, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts.into_iter().map(|(what, count)| (what, grouped(count))).collect()
}

impl Chart {
    fn new(title: &'static str, series: &[Series], labels: &[String]) -> Self {
        let of_part = |part: usize| series.iter().filter_map(move |one| Some((one, *one.numbers.get(part)?)));
        let sums = (0..labels.len()).map(|part| of_part(part).map(|(_, number)| number).sum::<u64>());
        let most = sums.max().unwrap_or_default();
        let slot = WIDTH / (labels.len() as u64).max(1);
        let mut bars = Vec::new();
        for (part, label) in labels.iter().enumerate() {
            let mut y = HEIGHT;
            for (one, number) in of_part(part).filter(|(_, number)| *number > 0) {
                // Even a very small value must be visible.
                let height = (number * HEIGHT / most).max(2).min(y);
                y -= height;
                let about = format!("{label}: {} {}", grouped(number), one.what);
                let (x, width) = (slot * part as u64, slot * 3 / 4);
                bars.push(Bar { x, y, width, height, class: one.class, about });
            }
        }
        let ends = [labels.first(), labels.last()].map(|label| label.cloned().unwrap_or_default());
        Self { title, bars, most: grouped(most), ends }
    }
}

async fn export(page: &Page<'_>) -> Answer {
    let (found, (_, period, _)) = find(page).await?;
    if found.counted_until.is_some() {
        let how = "The audit log is still being counted. Try again in a moment.";
        return Err(Problem::unavailable("still_counting", how, 2));
    }
    let mut response = Response::new(table(&found).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
    let name = format!("attachment; filename=\"statistics-{}-{period}.csv\"", page.account);
    let name = HeaderValue::from_str(&name).map_err(|_| Problem::internal())?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_stand_on_each_other_and_stay_in_the_picture() {
        let labels = ["a", "b", "c"].map(str::to_owned);
        let series = |what, numbers: [u64; 3]| Series { what, class: "good", numbers: numbers.into() };
        let chart = Chart::new("t", &[series("in", [1_000, 0, 1]), series("out", [1_000, 0, 0])], &labels);
        let bars = chart.bars.iter().map(|bar| (bar.x, bar.y, bar.height, bar.about.as_str()));
        let bars: Vec<_> = bars.collect();
        let expected = [(0, 60, 60, "a: 1,000 in"), (0, 0, 60, "a: 1,000 out"), (480, 118, 2, "c: 1 in")];
        assert_eq!((bars, chart.most.as_str()), (expected.to_vec(), "2,000"));
        assert!(Chart::new("t", &[], &[]).bars.is_empty());
    }
}
