//! What the console and the hosted pages share: the base style sheet, icons, avatars, notices and compression.

pub mod avatar;
pub mod encoding;
pub mod icons;
pub mod notice;

/// The base style sheet followed by `own`, without comments and indentation.
pub fn style_sheet(own: &str) -> String {
    [include_str!("base.css"), own].map(minify).concat()
}

/// The rules without comments and indentation.
pub(crate) fn minify(source: &str) -> String {
    let rules: String =
        source.split("/*").map(|part| part.split_once("*/").map_or(part, |(_, rest)| rest)).collect();
    rules.lines().map(str::trim).filter(|line| !line.is_empty()).flat_map(|line| [line, "\n"]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_indentation_are_removed() {
        let sheet = style_sheet("/* One\n   two */\na {\n  top: 0; /* why */ left: 0 }\n\n");
        assert!(sheet.starts_with(":root {\n") && sheet.ends_with("\na {\ntop: 0;  left: 0 }\n"), "{sheet}");
    }
}
