//! The `data-part` attributes, by which the CSS of a theme selects. They stay the same in every release, unlike the classes.
//!
//! They are added to a rendered page, and only if its theme has CSS. So other pages do not grow, and a new template gets them
//! with its classes. The texts in a page are escaped, and cannot look like a tag.

/// Each part, by the element or the class that marks it. The first match counts.
const PARTS: [(&str, &str); 12] = [
    ("main", "card"),
    ("header", "header"),
    ("footer", "footer"),
    (".brand", "brand"),
    (".field", "field"),
    (".primary", "primary-button"),
    (".way", "alternative-button"),
    (".or", "divider"),
    (".links", "links"),
    (".note", "notice"),
    (".error", "error"),
    (".hint", "hint"),
];

pub fn list_parts() -> impl Iterator<Item = &'static str> {
    PARTS.into_iter().map(|(_, part)| part)
}

pub(in crate::openid) fn mark_parts(page: &str) -> String {
    let mut marked = String::with_capacity(page.len() + 1_024);
    for piece in page.split_inclusive('>') {
        match piece.rsplit_once('<').and_then(|(_, tag)| find_part(tag)) {
            Some(part) => marked.extend([piece.trim_end_matches('>'), " data-part=\"", part, "\">"]),
            None => marked.push_str(piece),
        }
    }
    marked
}

fn find_part(tag: &str) -> Option<&'static str> {
    let element = tag.split([' ', '>']).next()?;
    let classes =
        tag.split_once(" class=\"").and_then(|(_, rest)| rest.split('"').next()).unwrap_or_default();
    let is_marked = |mark: &str| {
        mark.strip_prefix('.').map_or(mark == element, |class| classes.split(' ').any(|own| own == class))
    };

    PARTS.into_iter().find(|(mark, _)| is_marked(mark)).map(|(_, part)| part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tags_are_marked() {
        let page = "<main><p class=\"links muted\">class=&#34;note&#34; main</p><a class=\"way primary\" href=\"x\">A</a></main>";
        let marked = "<main data-part=\"card\"><p class=\"links muted\" data-part=\"links\">class=&#34;note&#34; main</p>\
            <a class=\"way primary\" href=\"x\" data-part=\"primary-button\">A</a></main>";
        assert_eq!(mark_parts(page), marked);
    }
}
