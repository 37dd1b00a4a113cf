//! README.md stays short, and every link between pages leads to a page and a heading that exist.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// README.md and all pages below docs/, without their blocks of code.
pub(crate) fn pages() -> BTreeMap<PathBuf, String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).canonicalize().unwrap();
    let (mut waiting, mut pages) = (vec![root.join("README.md"), root.join("docs")], BTreeMap::new());
    while let Some(path) = waiting.pop() {
        if path.is_dir() {
            waiting.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            let text = fs::read_to_string(&path).unwrap();
            pages.insert(path, text.split("\n```").step_by(2).collect::<String>());
        }
    }
    pages
}

/// What links call a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn has(text: &str, heading: &str) -> bool {
    text.lines().any(|line| line.starts_with('#') && anchor(line.trim_start_matches('#')) == heading)
}

#[test]
fn links_between_pages_lead_somewhere() {
    let pages = pages();
    let mut wrong = Vec::new();
    for (page, text) in &pages {
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let to = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            let to = to.canonicalize().unwrap_or_default();
            let is_there =
                to.exists() && (heading.is_empty() || pages.get(&to).is_some_and(|to| has(to, heading)));
            if !is_there {
                wrong.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(pages.len() > 40 && wrong.is_empty(), "{} pages\n{}", pages.len(), wrong.join("\n"));
}

#[test]
fn the_readme_is_short() {
    assert!(include_str!("../../README.md").lines().count() <= 150);
}
