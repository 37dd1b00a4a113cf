//! README.md stays short, the index lists every page, and every link to the manual leads to a page and a heading that exist.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    crate::root().canonicalize().unwrap()
}

/// The files at and below these paths of the project.
fn files(paths: &[&str]) -> Vec<PathBuf> {
    let mut waiting: Vec<PathBuf> = paths.iter().map(|path| root().join(path)).collect();
    let mut files = Vec::new();
    while let Some(path) = waiting.pop() {
        if !path.is_dir() {
            files.push(path);
        } else if !path.ends_with("target") && !path.ends_with("node_modules") {
            waiting.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        }
    }
    files
}

/// README.md and all pages below docs/, without their blocks of code.
pub(crate) fn pages() -> BTreeMap<PathBuf, String> {
    let mut pages = BTreeMap::new();
    for path in files(&["README.md", "docs"]) {
        if path.extension().is_some_and(|extension| extension == "md") {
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
fn the_index_lists_every_page() {
    let (docs, index) = (root().join("docs"), include_str!("../../docs/README.md"));
    for page in pages().keys().filter_map(|page| page.strip_prefix(&docs).ok()) {
        // Recipes have an index of their own.
        let page =
            if page.starts_with("connect/recipes") { Path::new("connect/recipes/README.md") } else { page };
        let is_listed = index.contains(&format!("]({})", page.display()));
        assert!(is_listed || page == Path::new("README.md"), "docs/README.md lacks {}", page.display());
    }
}

#[test]
fn task_pages_begin_with_the_task_and_end_with_troubleshooting() {
    let chapters = ["docs/administer", "docs/connect", "docs/operate"];
    for (page, text) in pages() {
        let is_task = chapters.iter().any(|chapter| page.parent().unwrap().ends_with(chapter));
        if !is_task || page.ends_with("troubleshooting.md") {
            continue;
        }

        let opening = text.lines().nth(2).unwrap();
        let last_heading = text.lines().rfind(|line| line.starts_with("## "));
        assert!(!opening.starts_with(['#', '|', '!']), "{} has no introduction", page.display());
        assert_eq!(last_heading, Some("## Troubleshooting"), "{}", page.display());
    }
}

#[test]
fn pages_show_nothing_of_the_harness() {
    for page in pages().keys() {
        let text = fs::read_to_string(page).unwrap();
        for mark in ["<!-- after", "<!-- needs", "<ANY>", "field()"] {
            assert!(!text.contains(mark), "{} has {mark}", page.display());
        }
    }
}

/// Messages, alerts and comments name pages by their path in the project.
#[test]
fn pages_named_in_code_exist() {
    let pages = pages();
    let (mut named, mut wrong) = (0, Vec::new());
    let code =
        ["src", "cluster", "scripts", "tests/suites", ".ci", "Cargo.toml", "docker-compose.cluster.yml"];
    // This list names the pages of earlier releases.
    for file in files(&code).into_iter().filter(|file| !file.ends_with("programs/differences.toml")) {
        let text = fs::read_to_string(&file).unwrap_or_default();
        for word in
            text.split(|c: char| !(c.is_ascii_lowercase() || c.is_ascii_digit() || "/-_.#".contains(c)))
        {
            let word = word.trim_matches('.').trim_start_matches(['.', '/']);
            let (path, heading) = word.split_once('#').unwrap_or((word, ""));
            if path.starts_with("docs/")
                && Path::new(path).extension().is_some_and(|extension| extension == "md")
            {
                named += 1;
                if !pages.get(&root().join(path)).is_some_and(|page| heading.is_empty() || has(page, heading))
                {
                    wrong.push(format!("{}: {word}", file.display()));
                }
            }
        }
    }
    assert!(named > 20 && wrong.is_empty(), "{named} named\n{}", wrong.join("\n"));
}

#[test]
fn links_of_the_console_lead_to_pages() {
    let pages = pages();
    let templates: String =
        files(&["src/console/pages"]).iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    let links: Vec<&str> =
        templates.split("\"/docs/manual/").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert!(!links.is_empty());

    for link in links {
        let (name, heading) = link.split_once('#').unwrap_or((link, ""));
        let page = pages.get(&root().join(format!("docs/{name}.md")));
        assert!(page.is_some_and(|page| heading.is_empty() || has(page, heading)), "{link}");
    }
}

#[test]
fn the_readme_is_short() {
    assert!(include_str!("../../README.md").lines().count() <= 150);
}
