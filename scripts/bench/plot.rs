//! Draws the result of `scripts/bench.sh writes`: reads writes.json, and writes writes.svg.
//!
//!     plot FROM TO      the two folders

use std::error::Error;
use std::fs;
use std::path::Path;

use plotters::coord::Shift;
use plotters::prelude::*;
use serde::Deserialize;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;
type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;

/// What the benchmark wrote.
#[derive(Deserialize)]
struct Figures {
    rows: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    throughput: Option<f64>,
    system: Option<String>,
    r#where: Option<String>,
    connections: Option<f64>,
}

/// One line of a plot.
struct Line {
    label: String,
    points: Vec<(f64, f64)>,
}

const INK: RGBColor = RGBColor(31, 35, 40);
const PAPER: RGBColor = RGBColor(255, 255, 255);
const FAINT: RGBColor = RGBColor(208, 215, 222);
const LINES: [RGBColor; 4] =
    [RGBColor(9, 105, 218), RGBColor(130, 80, 223), RGBColor(191, 135, 0), RGBColor(150, 110, 80)];

/// Ink and paper change together, so that a plot can be read wherever it is shown.
const DARK: &str = "<style>text{font-family:sans-serif}@media(prefers-color-scheme:dark){\
[fill=\"#FFFFFF\"]{fill:#0D1117}\
[fill=\"#1F2328\"]{fill:#E6EDF3}[stroke=\"#1F2328\"]{stroke:#E6EDF3}[stroke=\"#D0D7DE\"]{stroke:#3D444D}\
[stroke=\"#0969DA\"]{stroke:#58A6FF}\
[fill=\"#0969DA\"]{fill:#58A6FF}[stroke=\"#8250DF\"]{stroke:#BC8CFF}[fill=\"#8250DF\"]{fill:#BC8CFF}}</style>";

fn main() -> Outcome {
    let mut arguments = std::env::args().skip(1);
    let from = arguments.next().ok_or("no folder to read from")?;
    let to = arguments.next().ok_or("no folder to write to")?;

    let json = fs::read_to_string(Path::new(&from).join("writes.json"))?;
    let lines = lines(&serde_json::from_str(&json)?, |row| {
        let label = format!("{}, {}", row.system.as_deref()?, row.r#where.as_deref()?);
        Some((label, (row.connections?, row.throughput?)))
    });

    fs::create_dir_all(&to)?;
    curves("Replicated writes a second", "connections", &lines, &Path::new(&to).join("writes.svg"))
}

/// The points of all rows that have one, in lines by their labels.
fn lines(figures: &Figures, point: impl Fn(&Row) -> Option<(String, (f64, f64))>) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    for (label, at) in figures.rows.iter().filter_map(point) {
        match lines.iter_mut().find(|line| line.label == label) {
            Some(line) => line.points.push(at),
            None => lines.push(Line { label, points: vec![at] }),
        }
    }
    lines
}

/// Three digits or so.
fn short(value: f64) -> String {
    let digits = if value >= 100.0 || value.fract() == 0.0 {
        0
    } else if value >= 10.0 {
        1
    } else {
        2
    };
    format!("{value:.digits$}")
}

/// Lines over a logarithmic scale both ways.
fn curves(title: &str, across: &str, lines: &[Line], file: &Path) -> Outcome {
    let points = || lines.iter().flat_map(|line| &line.points);
    let least = |of: fn(&(f64, f64)) -> f64| points().map(of).fold(f64::INFINITY, f64::min);
    let most = |of: fn(&(f64, f64)) -> f64| points().map(of).fold(0.0, f64::max);
    if points().count() < 2 {
        return Ok(());
    }
    let x = (least(|at| at.0) * 0.9..most(|at| at.0) * 1.1).log_scale();
    // Room for what the lines are called.
    let y = (least(|at| at.1) * 0.4..most(|at| at.1) * 1.4).log_scale();
    draw(file, (640, 380), |area| {
        let font = || ("sans-serif", 13).into_font().color(&INK);
        let mut chart = ChartBuilder::on(&area)
            .margin(12)
            .caption(title, ("sans-serif", 15).into_font().color(&INK))
            .x_label_area_size(42)
            .y_label_area_size(60)
            .build_cartesian_2d(x, y)?;
        chart
            .configure_mesh()
            .x_desc(across)
            .axis_style(INK)
            .bold_line_style(FAINT)
            .light_line_style(TRANSPARENT)
            .label_style(font())
            .axis_desc_style(font())
            .x_label_formatter(&|value| short(*value))
            .y_label_formatter(&|value| short(*value))
            .draw()?;
        for (line, colour) in lines.iter().zip(LINES.iter().cycle()) {
            let points = || line.points.iter().copied();
            chart
                .draw_series(LineSeries::new(points(), colour.stroke_width(2)))?
                .label(&line.label)
                .legend(move |(x, y)| PathElement::new([(x, y), (x + 16, y)], colour.stroke_width(2)));
            chart.draw_series(points().map(|at| Circle::new(at, 3, colour.filled())))?;
        }
        chart
            .configure_series_labels()
            .position(SeriesLabelPosition::LowerRight)
            .label_font(font())
            .background_style(PAPER)
            .border_style(FAINT)
            .draw()?;
        Ok(())
    })
}

/// Draws into a file, and takes out what each element says that is said once in its head.
fn draw(file: &Path, size: (u32, u32), what: impl FnOnce(Area<'_>) -> Outcome) -> Outcome {
    let mut svg = String::new();
    {
        let area = SVGBackend::with_string(&mut svg, size).into_drawing_area();
        area.fill(&PAPER)?;
        what(area.clone())?;
        area.present()?;
    }
    for said in [" opacity=\"1\"", " stroke=\"none\"", " font-family=\"sans-serif\"", " stroke-width=\"1\""] {
        svg = svg.replace(said, "");
    }
    let head = svg.find('>').ok_or("no SVG")?;
    svg.insert_str(head + 1, DARK);
    fs::write(file, svg)?;
    println!("{}", file.display());
    Ok(())
}
