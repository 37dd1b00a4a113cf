//! Shows a plan to people. The first character of each line is that of a diff, so code review tools color it too.

use conclave_client::native::{ConfigFieldChange, ConfigPlan};
use serde_json::Value;

use crate::terminal::printable;

pub(super) fn render(plan: &ConfigPlan, has_colors: bool) -> String {
    let mut lines = Vec::new();
    for change in &plan.changes {
        let sign = match change.action.as_str() {
            "create" => '+',
            "delete" => '-',
            _ => '~',
        };
        let separator = if change.name.is_empty() { "" } else { "." };
        lines.push(format!("{sign} {}{separator}{}", change.kind, change.name));
        for (name, ConfigFieldChange { old, new, .. }) in &change.fields {
            describe(name, old, new, &mut lines);
        }
    }
    let warnings = plan.warnings.iter().map(|warning| format!("! {warning}")).collect();
    let paragraphs = [lines, warnings, vec![summary(plan)]].into_iter().filter(|lines| !lines.is_empty());
    let paint = |line: &String| if has_colors { colored(&printable(line)) } else { printable(line) };
    paragraphs
        .map(|lines| lines.iter().map(paint).collect::<Vec<_>>().join("\n"))
        .collect::<Vec<_>>()
        .join("\n\n")
}

fn summary(plan: &ConfigPlan) -> String {
    if plan.changes.is_empty() {
        return "No changes: the account matches the configuration.".to_owned();
    }
    let count = |action| {
        format!("{} to {action}", plan.changes.iter().filter(|change| change.action == action).count())
    };
    format!("Plan: {}.", ["create", "update", "delete"].map(count).join(", "))
}

/// Shows only the members and items that differ.
fn describe(name: &str, old: &Value, new: &Value, lines: &mut Vec<String>) {
    let line = |sign: char, value: &Value| format!("{sign}     {name}: {}", shown(name, value));
    match (old, new) {
        (Value::Null, _) => lines.push(line('+', new)),
        (_, Value::Null) => lines.push(line('-', old)),
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().chain(new.keys().filter(|key| !old.contains_key(*key))) {
                let [old, new] = [old, new].map(|members| members.get(key).unwrap_or(&Value::Null));
                if old != new {
                    describe(&format!("{name}.{key}"), old, new, lines);
                }
            }
        }
        // The order of claim mappings matters, so a list of objects is shown whole.
        (Value::Array(old), Value::Array(new)) => {
            lines.extend(
                old.iter().filter(|item| item.is_object() || !new.contains(item)).map(|item| line('-', item)),
            );
            lines.extend(
                new.iter().filter(|item| item.is_object() || !old.contains(item)).map(|item| line('+', item)),
            );
        }
        _ => lines.push(format!("{} -> {}", line('~', old), shown(name, new))),
    }
}

fn shown(name: &str, value: &Value) -> String {
    match value {
        Value::String(_) if matches!(name, "brand.logo" | "launcher.icon") => "(image)".to_owned(),
        Value::String(text) if !text.is_empty() && text.trim() == text && !text.contains(['\n', ',']) => {
            text.clone()
        }
        Value::Array(items) => {
            format!("[{}]", items.iter().map(|item| shown(name, item)).collect::<Vec<_>>().join(", "))
        }
        Value::Object(members) => {
            let members = members
                .iter()
                .map(|(key, value)| format!("{key}: {}", shown(&format!("{name}.{key}"), value)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(", "))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => value.to_string(),
    }
}

fn colored(line: &str) -> String {
    let code = match line.chars().next() {
        Some('+') => "32",
        Some('-') => "31",
        Some('~') => "33",
        _ => "1",
    };
    format!("\x1b[{code}m{line}\x1b[0m")
}
