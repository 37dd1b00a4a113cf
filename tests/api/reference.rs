//! The reference pages for settings and commands are generated from the code, below a hand-written introduction.
//! `CONCLAVE_GOLDEN=write cargo test --test api reference` rewrites them.

use std::fs;
use std::path::Path;

use conclave::config::{SETTINGS, Setting, unused_variables};

use crate::matrix::differs;

/// Compares a page from the heading on, or rewrites it.
fn compare(page: &str, heading: &str, generated: &str) {
    let name = format!("../../docs/reference/{page}");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/api").join(&name);
    let text = fs::read_to_string(path).unwrap();
    let (introduction, _) = text.split_once(&format!("\n{heading}\n")).unwrap();
    let changed = differs(&name, &format!("{introduction}\n{heading}\n\n{}\n", generated.trim_end()));
    assert!(changed.is_none(), "CONCLAVE_GOLDEN=write rewrites {}", changed.unwrap_or_default());
}

/// A text as a cell of a table.
fn cell(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ").replace('|', "\\|")
}

fn setting_row(setting: &Setting) -> String {
    let default = if setting.default.is_empty() { String::new() } else { format!("`{}`", setting.default) };
    let secret = if setting.is_secret { " (secret)" } else { "" };
    format!("| `{}`{secret} | {default} | {} |\n", setting.name, cell(setting.help))
}

fn alias_row(setting: &Setting) -> Option<String> {
    let aliases = setting.earlier_name().into_iter().chain(setting.older_variables());
    let aliases: Vec<_> = aliases.map(|alias| format!("`{alias}`")).collect();
    (!aliases.is_empty()).then(|| format!("| `{}` | {} |\n", setting.name, aliases.join(", ")))
}

#[test]
fn the_page_on_configuration_lists_every_setting() {
    let mut page = vec!["| setting | default | description |\n|---|---|---|\n".to_owned()];
    page.extend(SETTINGS.iter().map(setting_row));
    page.push(
        "\n## Aliases\n\nA lowercase alias works wherever the setting does. Uppercase ones are environment variables of \
         the systems that\nConclave replaces; `CONCLAVE_` variables override them.\n\n| setting | aliases |\n|---|---|\n"
            .to_owned(),
    );
    page.extend(SETTINGS.iter().filter_map(alias_row));
    page.push(
        "\nThese variables of those systems are accepted and have no effect:\n\n| variable | why |\n|---|---|\n"
            .to_owned(),
    );
    page.extend(unused_variables().map(|(name, why)| format!("| `{name}` | {} |\n", cell(why))));
    compare("configuration.md", "## Settings", &page.concat());
}

#[test]
fn the_page_on_commands_lists_every_command_and_option() {
    let mut root = conclave::cli::command();
    root.build();
    let (mut index, mut sections) = (vec!["| command | description |\n|---|---|\n".to_owned()], Vec::new());
    let mut waiting = vec![("conclave".to_owned(), root)];
    while let Some((name, mut command)) = waiting.pop() {
        let inner =
            command.get_subcommands().filter(|inner| !inner.is_hide_set() && inner.get_name() != "help");
        let inner: Vec<_> =
            inner.map(|inner| (format!("{name} {}", inner.get_name()), inner.clone())).collect();
        if !inner.is_empty() {
            waiting.extend(inner.into_iter().rev());
            continue;
        }
        let about = command.get_long_about().or(command.get_about()).expect(&name).to_string();
        let about = about.trim_end_matches('.');
        let first = about.split(". ").next().unwrap().split(".\n").next().unwrap();
        index.push(format!("| [`{name}`](#{}) | {} |\n", name.replace(' ', "-"), cell(first)));
        let usage = command.render_usage().to_string().replace("Usage: ", "");
        sections.push(format!("\n### {name}\n\n{about}.\n\n```console\n{usage}\n```\n"));

        let mut rows = Vec::new();
        for argument in command.get_arguments().filter(|argument| !argument.is_hide_set()) {
            // The introduction describes these, because nearly every command has them.
            if matches!(argument.get_long(), Some("help" | "config" | "data-dir"))
                || argument.get_help_heading() == Some("Connection")
            {
                continue;
            }
            let help = argument.get_long_help().or(argument.get_help());
            let mut text = vec![help.unwrap_or_else(|| panic!("{name} {argument} has no help")).to_string()];
            if argument.get_action().takes_values() {
                let defaults = argument.get_default_values().iter();
                text.extend(defaults.map(|value| format!("[default: `{}`]", value.to_string_lossy())));
            }
            rows.push(format!("| `{}` | {} |\n", cell(&argument.to_string()), cell(&text.join(" "))));
        }
        if !rows.is_empty() {
            sections.push(format!("\n| argument | description |\n|---|---|\n{}", rows.concat()));
        }
    }
    assert!(index.len() > 30, "{index:?}");
    compare("cli.md", "## Commands", &[index, sections].concat().concat());
}
