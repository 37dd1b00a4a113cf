//! The geometry of charts. They are SVG with x in percent and y in pixels, so that text keeps its size at any width.

use askama::Template;
use askama::filters::HtmlSafe;

use crate::numbers::grouped;

/// A panel with a chart: bars or a line, and both axes.
#[derive(Template)]
#[template(path = "chart.html", config = "pages/askama.toml")]
pub(super) struct Chart {
    title: String,
    /// The most telling value, as text.
    note: String,
    /// The class and the label of each series, if there are several.
    legend: Vec<(&'static str, &'static str)>,
    height: u64,
    /// The horizontal lines: y and label.
    levels: Vec<(u64, String)>,
    /// The labels below: x and text.
    ticks: Vec<(String, String)>,
    columns: Vec<Column>,
    /// The width of a column.
    width: String,
    line: Option<Line>,
}

impl HtmlSafe for Chart {}

/// A value for each hour, day or month.
pub(super) struct Series {
    pub(super) label: &'static str,
    pub(super) class: &'static str,
    pub(super) values: Vec<u64>,
}

/// The paths of a line and of the area below it, in a box that is 1,000 wide.
pub(crate) struct Line {
    pub(crate) path: String,
    pub(crate) area: String,
}

struct Column {
    x: String,
    /// The tooltip.
    title: String,
    bars: Vec<Bar>,
}

struct Bar {
    class: &'static str,
    y: u64,
    height: u64,
}

/// The number of steps on each axis. More labels would overlap on a phone.
const STEPS: u64 = 4;
const LINE_HEIGHT: u64 = 148;

impl Chart {
    /// Stacked bars. `labels` names the hours, days or months.
    pub(super) fn bars(title: String, series: &[Series], labels: &[String]) -> Self {
        let height = if series.len() > 1 { 200 } else { LINE_HEIGHT };
        let values = |part: usize| series.iter().filter_map(move |one| Some((one, *one.values.get(part)?)));
        let sums = labels
            .iter()
            .enumerate()
            .map(|(part, label)| (values(part).map(|(_, value)| value).sum(), label));
        let peak: Option<(u64, &String)> = sums.max_by_key(|(sum, _)| *sum);
        let step = step(peak.map_or(0, |(sum, _)| sum));
        let count = (labels.len() as u64).max(1);
        let mut columns = Vec::new();
        for (part, label) in labels.iter().enumerate() {
            let (mut bars, mut y) = (Vec::new(), height);
            for (one, value) in values(part).filter(|(_, value)| *value > 0) {
                // Even a very small value must be visible.
                let length = (value * height / (step * STEPS)).max(2).min(y);
                y -= length;
                bars.push(Bar { class: one.class, y, height: length });
            }
            let texts =
                values(part).map(|(one, value)| format!("{} {}", grouped(value), one.label.to_lowercase()));
            let title = format!("{label}: {}", texts.collect::<Vec<_>>().join(", "));
            if !bars.is_empty() {
                columns.push(Column { x: percent(6 * part as u64 + 1, 6 * count), title, bars });
            }
        }
        Self {
            title,
            note: peak.map_or_default(|(sum, label)| format!("Peak: {} ({label})", grouped(sum))),
            legend: series.iter().filter(|_| series.len() > 1).map(|one| (one.class, one.label)).collect(),
            height,
            levels: levels(height, |level| short(level * step)),
            ticks: ticks(labels, |part| percent(2 * part + 1, 2 * count)),
            columns,
            width: percent(4, 6 * count),
            line: None,
        }
    }

    /// A line of percentages. Returns `None` unless two parts in a row have a value.
    pub(super) fn shares(title: String, shares: &[Option<u64>], labels: &[String]) -> Option<Self> {
        let line = Line::new(shares, 100, 0, LINE_HEIGHT)?;
        let (share, label) =
            shares.iter().zip(labels).rev().find_map(|(share, label)| Some(((*share)?, label)))?;
        let last = (labels.len() as u64).saturating_sub(1);
        Some(Self {
            title,
            note: format!("Latest: {share}% ({label})"),
            legend: Vec::new(),
            height: LINE_HEIGHT,
            levels: levels(LINE_HEIGHT, |level| format!("{}%", level * 100 / STEPS)),
            ticks: ticks(labels, |part| percent(part, last)),
            columns: Vec::new(),
            width: String::new(),
            line: Some(line),
        })
    }
}

impl Line {
    /// A small line from zero to the highest value, without axes.
    pub(super) fn spark(values: &[Option<u64>]) -> Option<Self> {
        Self::new(values, values.iter().flatten().copied().max()?, 2, 44)
    }

    /// `most` is drawn at y = `top`, and zero at `bottom`. The line has a gap where a value is missing.
    fn new(values: &[Option<u64>], most: u64, top: u64, bottom: u64) -> Option<Self> {
        let last = (values.len() as u64).saturating_sub(1).max(1);
        let point = |(part, value): (usize, &Option<u64>)| {
            Some((
                part as u64 * 1_000 / last,
                bottom - top - (*value)?.min(most) * (bottom - 2 * top) / most.max(1),
            ))
        };
        let points: Vec<Option<(u64, u64)>> = values.iter().enumerate().map(point).collect();
        let (mut paths, mut areas) = (Vec::new(), Vec::new());
        for run in points.split(Option::is_none) {
            let [Some((left, _)), _, ..] = run else { continue };
            let run: Vec<String> = run.iter().flatten().map(|(x, y)| format!("{x},{y}")).collect();
            let path = format!("M{}", run.join(" "));
            areas.push(format!("{path}V{bottom}H{left}z"));
            paths.push(path);
        }
        (!paths.is_empty()).then(|| Self { path: paths.concat(), area: areas.concat() })
    }
}

/// The smallest round step of which [`STEPS`] reach `most`.
fn step(most: u64) -> u64 {
    let steps =
        (0..18).flat_map(|power| [10, 15, 20, 25, 30, 40, 50, 75].map(|tenths| tenths * 10_u64.pow(power)));
    let mut steps = steps.filter(|tenths| tenths % 10 == 0).map(|tenths| tenths / 10);
    steps.find(|step| step * STEPS >= most).unwrap_or(most)
}

fn levels(height: u64, label: impl Fn(u64) -> String) -> Vec<(u64, String)> {
    (0..=STEPS).map(|level| (height - level * height / STEPS, label(level))).collect()
}

/// Evenly spaced labels that keep away from both ends.
fn ticks(labels: &[String], x: impl Fn(u64) -> String) -> Vec<(String, String)> {
    let every = (labels.len() / 4).max(1);
    let chosen = labels.iter().enumerate().skip(every / 2).step_by(every).take(4);
    chosen.map(|(part, label)| (x(part as u64), label.clone())).collect()
}

fn percent(part: u64, whole: u64) -> String {
    let hundredths = part * 10_000 / whole.max(1);
    format!("{}.{:02}%", hundredths / 100, hundredths % 100)
}

/// A round number that fits beside an axis.
fn short(number: u64) -> String {
    if number >= 1_000_000 && number.is_multiple_of(1_000_000) {
        format!("{}M", number / 1_000_000)
    } else if number >= 10_000 && number.is_multiple_of(1_000) {
        format!("{}k", number / 1_000)
    } else {
        grouped(number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_are_stacked_below_a_round_top() {
        let labels = ["a", "b", "c"].map(str::to_owned);
        let series = |label, values: [u64; 3]| Series { label, class: "", values: values.into() };
        let chart =
            Chart::bars(String::new(), &[series("In", [1_000, 0, 1]), series("Out", [900, 0, 0])], &labels);
        let levels: Vec<&str> = chart.levels.iter().map(|(_, label)| label.as_str()).collect();
        assert_eq!(levels, ["0", "500", "1,000", "1,500", "2,000"]);
        let bars = |column: &Column| column.bars.iter().map(|bar| (bar.y, bar.height)).collect::<Vec<_>>();
        let columns: Vec<_> =
            chart.columns.iter().map(|column| (column.title.as_str(), bars(column))).collect();
        assert_eq!(
            columns,
            [("a: 1,000 in, 900 out", vec![(100, 100), (10, 90)]), ("c: 1 in, 0 out", vec![(198, 2)])]
        );
        assert!(Chart::bars(String::new(), &[], &[]).columns.is_empty());
        assert_eq!([0, 4, 5, 61, 1_001].map(step), [1, 1, 2, 20, 300]);
    }

    #[test]
    fn a_line_connects_only_neighbors() {
        let line = Line::spark(&[None, Some(0), Some(10)]).unwrap();
        assert_eq!(line.area, "M500,42 1000,2V44H500z");
        assert!(Line::spark(&[Some(1), None, Some(3)]).is_none());
    }
}
