//! Parses log levels, including the names that other programs use.

use tracing_subscriber::filter::EnvFilter;

/// The names of levels in other programs, and ours.
const NAMES: [(&str, &str); 20] = [
    ("off", "off"),
    ("none", "off"),
    ("fatal", "error"),
    ("critical", "error"),
    ("crit", "error"),
    ("err", "error"),
    ("error", "error"),
    ("warning", "warn"),
    ("warn", "warn"),
    ("notice", "info"),
    ("information", "info"),
    ("info", "info"),
    ("verbose", "debug"),
    ("debug", "debug"),
    ("trace", "trace"),
    // The numbers of `tracing`.
    ("1", "error"),
    ("2", "warn"),
    ("3", "info"),
    ("4", "debug"),
    ("5", "trace"),
];

/// Parses a level, or several parts `module=level`, as a filter of `tracing`. `tracing` would take an unknown level for
/// a module name, and disable the log for all other modules.
pub(super) fn parse(text: &str) -> Result<String, String> {
    let parts: Result<Vec<String>, String> = text.split(',').map(|part| part_of(part.trim())).collect();
    let filter = parts?.join(",");
    match filter.parse::<EnvFilter>() {
        Ok(_) => Ok(filter),
        Err(_) => Err(no_level(text)),
    }
}

fn part_of(part: &str) -> Result<String, String> {
    let level = |name: &str| {
        let known = NAMES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name.trim()));
        known.map(|(_, level)| (*level).to_owned())
    };
    match part.rsplit_once('=') {
        // `tracing` itself parses a filter of spans, `module[span{field=value}]=level`.
        _ if part.ends_with([']', '}']) => Ok(part.to_owned()),
        Some((module, name)) => {
            let level = level(name).ok_or_else(|| no_level(part))?;
            Ok(format!("{}={level}", module.trim()))
        }
        None => level(part).ok_or_else(|| no_level(part)),
    }
}

fn no_level(text: &str) -> String {
    format!("`{text}` is not a level (error, warn, info, debug, trace, off) nor module=level, ...")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_names_are_levels_and_other_words_are_refused() {
        for (text, filter) in [
            ("WARNING", "warn"),
            ("verbose", "debug"),
            ("info,openraft=warn,chunked_wal=warn", "info,openraft=warn,chunked_wal=warn"),
            ("info, conclave::http = Debug", "info,conclave::http=debug"),
            ("off", "off"),
            ("4", "debug"),
            ("conclave[http]=trace", "conclave[http]=trace"),
        ] {
            assert_eq!(parse(text).as_deref(), Ok(filter));
        }
        for bad in ["loud", "info,conclave", "a=b=c", "conclave=loud", "info,", "="] {
            assert!(parse(bad).is_err_and(|said| said.contains("is not a level")), "{bad}");
        }
    }
}
