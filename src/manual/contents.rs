//! The table of contents in the sidebar. It is read from the manual's index, so that pages are listed in one place.

use std::sync::LazyLock;

use pulldown_cmark::{Event, HeadingLevel, Tag, TagEnd};

use crate::INDEX;
use crate::files::read_page;
use crate::markdown::{parse, resolve_link, take_text};

pub(crate) static CHAPTERS: LazyLock<Vec<Chapter>> =
    LazyLock::new(|| read_chapters(&read_page(INDEX).unwrap_or_default()));

pub(crate) struct Chapter {
    pub(crate) title: String,
    pub(crate) pages: Vec<Link>,
}

pub(crate) struct Link {
    pub(crate) title: String,
    pub(crate) url: String,
}

impl Chapter {
    /// A listed index, such as that of the recipes, stands for its directory.
    pub(crate) fn contains(&self, url: &str) -> bool {
        self.pages.iter().any(|page| url.starts_with(page.url.trim_end_matches(INDEX)))
    }
}

/// Each heading is a chapter, and the first link of each table row is one of its pages.
fn read_chapters(index: &str) -> Vec<Chapter> {
    let mut chapters: Vec<Chapter> = Vec::new();
    let mut events = parse(index);
    let mut is_new_row = false;

    while let Some(event) = events.next() {
        if let Event::Start(Tag::Heading { level: HeadingLevel::H2, .. }) = event {
            let title = take_text(&mut events, TagEnd::Heading(HeadingLevel::H2));
            chapters.push(Chapter { title, pages: Vec::new() });
        } else if event == Event::Start(Tag::TableRow) {
            is_new_row = true;
        } else if let Event::Start(Tag::Link { dest_url, .. }) = event
            && std::mem::take(&mut is_new_row)
            && let Some(url) = resolve_link(INDEX, &dest_url)
            && let Some(chapter) = chapters.last_mut()
        {
            chapter.pages.push(Link { title: take_text(&mut events, TagEnd::Link), url });
        }
    }
    chapters
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ROOT;
    use crate::files::list_pages;

    #[test]
    fn every_page_is_in_a_chapter() {
        for name in list_pages().filter(|name| *name != INDEX) {
            let url = format!("{ROOT}/{name}");
            assert!(CHAPTERS.iter().any(|chapter| chapter.contains(&url)), "{name}");
        }
    }
}
