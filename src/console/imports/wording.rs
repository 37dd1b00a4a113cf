//! The importer advises users of the CLI. The console names its own controls instead of flags.

/// Longer texts come before those that they contain.
const CONTROLS: [(&str, &str); 10] = [
    ("with --column \"HEADING=email\"", "under Map columns"),
    ("correct --column", "correct the option Column mapping"),
    ("with --column \"", "under Map columns, or with the column mapping \""),
    ("with --column", "under Map columns"),
    ("--format", "the option Format"),
    ("into a file, and add it with --hash-config", "into the option Firebase hash parameters"),
    ("--hash-config", "the option Firebase hash parameters"),
    ("--plain-passwords", "the option Accept passwords in plain text"),
    ("--only clients", "Contents set to Only applications"),
    ("--pepper-file", "the option Devise pepper"),
];

pub(super) fn for_console(text: &str) -> String {
    CONTROLS.iter().fold(text.to_owned(), |text, (flag, control)| text.replace(flag, control))
}
