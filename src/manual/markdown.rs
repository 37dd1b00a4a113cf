//! Renders a page's Markdown, with the heading anchors that Git hosts give it, so that the same links work in both places.

use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd, html};

use crate::ROOT;

/// A heading, with the plain text up to the next one.
pub(crate) struct Section {
    pub(crate) level: HeadingLevel,
    pub(crate) heading: String,
    pub(crate) anchor: String,
    pub(crate) text: String,
}

/// The first section has the title of the page.
pub(crate) fn split_sections(markdown: &str) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    let mut events = parse(markdown);

    while let Some(event) = events.next() {
        if let Event::Start(Tag::Heading { level, .. }) = event {
            let heading = take_text(&mut events, TagEnd::Heading(level));
            let repeats = sections.iter().filter(|section| section.heading == heading).count();
            let anchor = create_anchor(&heading, repeats);
            sections.push(Section { level, heading, anchor, text: String::new() });
        } else if let Some(section) = sections.last_mut() {
            section.text.push_str(read_text(&event));
        }
    }
    sections
}

/// The HTML of the page `name`. Raw HTML in the Markdown never becomes markup.
pub(crate) fn render_html(name: &str, markdown: &str, sections: &[Section]) -> String {
    let mut anchors = sections.iter().map(|section| section.anchor.as_str());
    let mut is_link_dropped = false;
    let mut events = Vec::new();

    for mut event in parse(markdown) {
        if let Event::Start(Tag::Heading { id, .. }) = &mut event {
            *id = anchors.next().map(Into::into);
        } else if let Event::Start(Tag::Link { dest_url, .. }) = &mut event {
            let url = resolve_link(name, dest_url);
            is_link_dropped = url.is_none();
            *dest_url = url.unwrap_or_default().into();
        } else if let Event::InlineHtml(text) = event {
            event = Event::Text(text);
        }

        let is_link = matches!(event, Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link));
        let is_dropped = (is_link && is_link_dropped) || matches!(event, Event::Html(_));
        if !is_dropped {
            events.push(event);
        }
    }

    let mut text = String::new();
    html::push_html(&mut text, events.into_iter());
    text
}

pub(crate) fn parse(markdown: &str) -> Parser<'_> {
    Parser::new_ext(markdown, Options::ENABLE_TABLES | Options::ENABLE_TASKLISTS)
}

/// The plain text of the events before `end`.
pub(crate) fn take_text(events: &mut Parser<'_>, end: TagEnd) -> String {
    let inner = events.take_while(|event| *event != Event::End(end));
    inner.fold(String::new(), |text, event| text + read_text(&event))
}

/// The URL of a link in the page `name`. `None` for source code, which the node does not have.
pub(crate) fn resolve_link(name: &str, link: &str) -> Option<String> {
    if link.starts_with('#') || link.contains(':') {
        return Some(link.to_owned());
    }

    let (path, fragment) = link.split_at(link.find('#').unwrap_or(link.len()));
    let mut segments: Vec<&str> = name.split('/').collect();
    segments.pop();
    for segment in path.trim_end_matches(".md").split('/') {
        if segment == ".." {
            segments.pop()?;
        } else {
            segments.push(segment);
        }
    }

    Some(format!("{ROOT}/{}{fragment}", segments.join("/")))
}

fn read_text<'e>(event: &'e Event<'_>) -> &'e str {
    if let Event::Text(text) | Event::Code(text) = event {
        return text;
    }

    let separates =
        matches!(event, Event::SoftBreak | Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableCell));
    if separates { " " } else { "" }
}

fn create_anchor(heading: &str, repeats: usize) -> String {
    let kept: String = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c)).collect();
    let anchor = kept.to_lowercase().replace(' ', "-");
    if repeats == 0 { anchor } else { format!("{anchor}-{repeats}") }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::files::{list_pages, read_file, read_page};

    fn render(name: &str, markdown: &str) -> String {
        render_html(name, markdown, &split_sections(markdown))
    }

    #[test]
    fn markdown_becomes_html() {
        for (markdown, expected) in [
            ("## Use `a_b`, now\n## Use `a_b`, now", "<h2 id=\"use-a_b-now-1\">"),
            ("[x](../b/c.md#d)", "<a href=\"/docs/manual/b/c#d\">x</a>"),
            ("[x](../../src/lib.rs) [y](#z)", "<p>x <a href=\"#z\">y</a></p>"),
            ("a <script> b", "a &lt;script&gt; b"),
            ("a\n\n<!-- Generated -->\n\nb", "<p>a</p>\n<p>b</p>"),
        ] {
            let html = render("a/page", markdown);
            assert!(html.contains(expected), "{markdown}: {html}");
        }
    }

    #[test]
    fn every_rendered_link_has_its_target() {
        let pages: BTreeMap<_, _> =
            list_pages().map(|name| (name, render(name, &read_page(name).unwrap()))).collect();
        assert!(pages.len() > 100);

        for (name, html) in &pages {
            for rest in html.split("<a href=\"/docs/manual/").skip(1) {
                let link = rest.split('"').next().unwrap();
                let exists = match link.split_once('#') {
                    Some((page, anchor)) => pages[page].contains(&format!(" id=\"{anchor}\"")),
                    None => pages.contains_key(link) || read_file(link).is_some(),
                };
                assert!(exists, "{name}: {link}");
            }
        }
    }
}
