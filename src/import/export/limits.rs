//! Fits values into the limits of another system, and lists those that it changes or leaves out.

/// What a file loses, each in a few words.
#[derive(Default)]
pub(super) struct Losses(pub(super) Vec<String>);

impl Losses {
    pub(super) fn add(&mut self, what: impl Into<String>) {
        let what = what.into();
        if self.0.last() != Some(&what) {
            self.0.push(what);
        }
    }

    /// Returns `is_kept`.
    pub(super) fn keep_if(&mut self, is_kept: bool, what: &str) -> bool {
        if !is_kept {
            self.add(what);
        }
        is_kept
    }

    /// Only for text that people read: a shorter identifier could be somebody else's.
    pub(super) fn shorten<'t>(&mut self, text: Option<&'t str>, limit: usize, what: &str) -> Option<&'t str> {
        let text = text?;
        let short = cut(text, limit);
        self.keep_if(short == text, what);
        Some(short)
    }

    /// The value of the mark, if anything is lost.
    pub(super) fn summarize(&self) -> Option<String> {
        (!self.0.is_empty()).then(|| self.0.join(", "))
    }
}

/// At most `limit` UTF-16 code units, as Java and JavaScript count.
pub(super) fn cut(text: &str, limit: usize) -> &str {
    let mut units = 0;
    let end = text.char_indices().find(|(_, letter)| {
        units += letter.len_utf16();
        units > limit
    });
    end.and_then(|(at, _)| text.get(..at)).unwrap_or(text)
}

/// Whether [`claim_name`] can return `name` for `stem`.
pub(super) fn is_claimed_from(stem: &str, name: &str) -> bool {
    name == stem
        || name
            .rsplit_once('-')
            .is_some_and(|(start, number)| start == stem && number.parse::<usize>().is_ok())
}

/// The first of `name`, `name-2`, `name-3` and so on that `claim` accepts.
pub(super) fn claim_name(name: &str, mut claim: impl FnMut(&str) -> bool) -> String {
    let mut candidate = name.to_owned();
    let mut number = 1_usize;
    while !claim(&candidate) {
        number += 1;
        candidate = format!("{name}-{number}");
    }
    candidate
}
