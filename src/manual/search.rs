//! Finds the sections that contain all words of a query. The manual is small enough to scan, so there is no index.

use std::cmp::Reverse;
use std::sync::LazyLock;

use crate::files::{list_pages, read_page};
use crate::markdown::{Section, split_sections};
use crate::{INDEX, ROOT};

const MAX_WORDS: usize = 8;
const MAX_RESULTS: usize = 30;
const EXCERPT_WORDS: usize = 30;
const WORDS_BEFORE_MATCH: usize = 8;

/// What people type, and the manual's term for it.
const SYNONYMS: [(&str, &str); 18] = [
    ("oidc login", "web applications"),
    ("check permission", "authorization"),
    ("2fa", "mfa"),
    ("two-factor", "mfa"),
    ("two factor", "mfa"),
    ("otp", "authenticator"),
    ("sign up", "registration"),
    ("sign-up", "registration"),
    ("signup", "registration"),
    ("log in", "sign-in"),
    ("signin", "sign-in"),
    ("log out", "sign-out"),
    ("sign out", "sign-out"),
    ("signout", "sign-out"),
    ("e-mail", "email"),
    ("k8s", "kubernetes"),
    ("theme", "branding"),
    ("deprovision", "offboard"),
];

/// Takes memory only on a node where somebody searches.
static ENTRIES: LazyLock<Vec<Entry>> =
    LazyLock::new(|| list_pages().filter(|name| *name != INDEX).flat_map(read_entries).collect());

pub(crate) struct Hit {
    pub(crate) url: String,
    pub(crate) title: &'static str,
    pub(crate) excerpt: String,
}

struct Entry {
    page: &'static str,
    /// Those of the page and of the section.
    title: String,
    section: Section,
    lowercase_title: String,
    lowercase_text: String,
}

/// The best hits first.
pub(crate) fn search(query: &str) -> Vec<Hit> {
    let query = replace_synonyms(query);
    let words = query.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).take(MAX_WORDS).collect();
    let Some(longest) = words.iter().max_by_key(|word| word.len()) else {
        return Vec::new();
    };

    let mut matches: Vec<&Entry> = ENTRIES.iter().filter(|entry| entry.contains(&words)).collect();
    matches.sort_by_cached_key(|entry| Reverse(entry.rank(&words)));

    let create_hit = |entry: &'static Entry| Hit {
        url: format!("{ROOT}/{}#{}", entry.page, entry.section.anchor),
        title: &entry.title,
        excerpt: cut_excerpt(&entry.section.text, longest),
    };
    matches.into_iter().take(MAX_RESULTS).map(create_hit).collect()
}

fn replace_synonyms(query: &str) -> String {
    let padded = format!(" {} ", query.to_lowercase());
    SYNONYMS
        .iter()
        .fold(padded, |query, (typed, term)| query.replace(&format!(" {typed} "), &format!(" {term} ")))
}

impl Entry {
    fn contains(&self, words: &[&str]) -> bool {
        words.iter().all(|word| self.lowercase_title.contains(word) || self.lowercase_text.contains(word))
    }

    /// Words in the title count most, then pages about tasks, then pages that are named after them, then the exact phrase.
    fn rank(&self, words: &[&str]) -> (usize, bool, bool, bool) {
        let in_title = words.iter().filter(|word| self.lowercase_title.contains(*word)).count();
        let is_task = !["reference/", "internals/", "connect/recipes/"]
            .iter()
            .any(|chapter| self.page.starts_with(chapter));
        let has_phrase = in_title == words.len() || self.lowercase_text.contains(&words.join(" "));
        let is_topic = words.iter().any(|word| self.page.contains(word));
        (in_title, is_task, is_topic, has_phrase)
    }
}

fn read_entries(page: &'static str) -> Vec<Entry> {
    let sections = split_sections(&read_page(page).unwrap_or_default());
    let page_title = sections.first().map_or_default(|first| first.heading.clone());

    let create_entry = |section: Section| {
        let title = if section.heading == page_title {
            page_title.clone()
        } else {
            format!("{page_title} › {}", section.heading)
        };
        let lowercase_title = title.to_lowercase();
        let lowercase_text = section.text.to_lowercase();
        Entry { page, title, section, lowercase_title, lowercase_text }
    };
    sections.into_iter().map(create_entry).collect()
}

fn cut_excerpt(text: &str, wanted: &str) -> String {
    let position = text.split_whitespace().position(|word| word.to_lowercase().contains(wanted));
    let start = position.unwrap_or(0).saturating_sub(WORDS_BEFORE_MATCH);

    let mut rest = text.split_whitespace().skip(start);
    let words: Vec<&str> = rest.by_ref().take(EXCERPT_WORDS).collect();
    let before = if start > 0 { "… " } else { "" };
    let after = if rest.next().is_some() { " …" } else { "" };
    format!("{before}{}{after}", words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_about_a_topic_comes_first() {
        for (query, page) in [
            ("End DATE", "administer/offboarding"),
            ("\"branding\"?", "administer/branding"),
            ("2FA", "administer/mfa"),
            ("sign up", "administer/users"),
            ("k8s", "operate/kubernetes"),
            ("OIDC login", "connect/web"),
            ("user attributes", "administer/users"),
        ] {
            let hits = search(query);
            let first = &hits.first().unwrap().url;
            assert!(first.starts_with(&format!("{ROOT}/{page}#")), "{query}: {first}");
        }
    }

    #[test]
    fn every_word_must_occur() {
        assert!(search("manual_url").iter().any(|hit| hit.excerpt.contains("manual_url")));
        assert_eq!(search("user").len(), MAX_RESULTS);
        for query in ["", " ? ", "user İẞ日本xyzzy"] {
            assert!(search(query).is_empty(), "{query}");
        }
    }
}
