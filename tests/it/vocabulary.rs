//! The manual and the OpenAPI specification use the field's terms. The manual contains all of `--help`: see `reference`.

use conclave::api::docs;
use serde_json::Value;

use crate::openapi::walk;
use crate::pages::pages;

/// The beginning of a term that readers do not search for, and the usual one.
const TERMS: [(&str, &str); 8] = [
    ("e-mail", "email"),
    ("mail server", "SMTP server"),
    ("second factor", "MFA, MFA factor"),
    ("folder", "directory"),
    ("settings file", "configuration file"),
    ("reply", "response"),
    ("refus", "reject, deny"),
    ("api document", "OpenAPI specification"),
];

/// The terms in a text. Code spans, quotations and the targets of links name interfaces, and are exempt.
fn home_made(text: &str) -> Vec<String> {
    let outside = |text: &str, mark: char| text.split(mark).step_by(2).collect::<Vec<_>>().join(" . ");
    let text = outside(&outside(text, '`'), '"').to_lowercase().replace("reply-to", "");
    let mut parts = text.split("](");
    let first = parts.next();
    let parts =
        first.into_iter().chain(parts.map(|part| part.split_once(')').map_or(part, |(_, rest)| rest)));
    let words = parts.flat_map(|part| part.split(|c: char| c.is_whitespace() || "*([|".contains(c)));
    let prose = format!(" {} ", words.collect::<Vec<_>>().join(" ")).replace(" api documentation", "");
    let found = TERMS.iter().filter(|(term, _)| prose.contains(&format!(" {term}")));
    found.map(|(term, usual)| format!("\"{term}\": write {usual}")).collect()
}

#[test]
fn only_prose_counts() {
    assert_eq!(home_made("The **mail\nserver** refuses it.").len(), 2);
    let exempt =
        "Set `backup_folder`, \"Second factor\" and [Reply-To](data-folder.md) for the email server.";
    assert_eq!(home_made(exempt), Vec::<String>::new());
}

#[test]
fn the_manual_uses_the_usual_terms() {
    let mut wrong = Vec::new();
    for (page, text) in pages() {
        let found = text.split("\n\n").flat_map(home_made);
        wrong.extend(found.map(|term| format!("{}: {term}", page.display())));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_specification_uses_the_usual_terms() {
    let specification: Value = serde_json::from_slice(docs::document()).unwrap();
    let mut wrong = Vec::new();
    walk(&specification, &mut |value| {
        for text in ["summary", "description"].iter().filter_map(|name| value.get(name)?.as_str()) {
            wrong.extend(home_made(text).iter().map(|term| format!("{term}: {text}")));
        }
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
