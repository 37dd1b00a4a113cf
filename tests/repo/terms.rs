//! Finds home-made terms in a text. `tests/api/vocabulary.rs` includes this file too.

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
pub(crate) fn home_made(text: &str) -> Vec<String> {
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
