//! Reads the changes in a detail, also in those of earlier releases, which had no quotes.

use super::{
    ARROW, BY_IDENTITY, BY_IMPORT, BY_INVITATION, BY_RESTORE, CONTINUED, Change, Changes, Difference, NONE,
    SEPARATOR, is_plain_field,
};
use crate::directory::CAUSES;

/// The part of a detail that is not read yet.
struct Reader<'d>(&'d str);

impl Changes {
    /// `None` unless all of the detail can be read.
    pub fn parse(detail: &str) -> Option<Self> {
        let mut reader = Reader(detail);
        let mut found = Self { cause: reader.take_cause(), ..Self::default() };

        while !reader.0.is_empty() {
            if reader.0 == CONTINUED {
                found.is_continued = true;
                break;
            }
            found.push(reader.take_change()?);
            if !reader.0.is_empty() && !reader.skip(SEPARATOR) {
                return None;
            }
        }
        Some(found)
    }

    /// Several items of one list become one change.
    fn push(&mut self, change: Change) {
        let earlier = self.changes.iter_mut().find(|earlier| earlier.field == change.field);
        if let Some(Change { difference: Difference::List { added, removed }, .. }) = earlier
            && let Difference::List { added: more_added, removed: more_removed } = &change.difference
        {
            added.extend_from_slice(more_added);
            removed.extend_from_slice(more_removed);
        } else {
            self.changes.push(change);
        }
    }
}

impl Reader<'_> {
    fn skip(&mut self, prefix: &str) -> bool {
        let Some(rest) = self.0.strip_prefix(prefix) else { return false };
        self.0 = rest;
        true
    }

    fn take_cause(&mut self) -> Option<&'static str> {
        let (first, rest) = self.0.split_once("; ").unwrap_or((self.0, ""));
        let cause = CAUSES
            .into_iter()
            .chain([BY_INVITATION, BY_IDENTITY, BY_IMPORT, BY_RESTORE])
            .find(|cause| *cause == first)?;
        self.0 = rest;
        Some(cause)
    }

    fn take_change(&mut self) -> Option<Change> {
        if self.0.starts_with(['+', '-']) {
            return Some(Change { field: String::new(), difference: self.take_list()? });
        }

        let is_quoted = self.0.starts_with('"');
        let field = self.take_text(&[": ", SEPARATOR]).filter(|field| is_quoted || is_plain_field(field))?;
        let difference = if !self.skip(": ") {
            Difference::Withheld
        } else if self.0.starts_with(['+', '-']) {
            self.take_list()?
        } else {
            self.take_values()?
        };
        Some(Change { field, difference })
    }

    fn take_values(&mut self) -> Option<Difference> {
        let mut take_value = |end: &str| {
            let is_quoted = self.0.starts_with('"');
            let text = self.take_text(&[ARROW, SEPARATOR])?;
            self.skip(end).then(|| Some(text).filter(|text| is_quoted || text != NONE))
        };

        let from = take_value(ARROW)?;
        let to = take_value("")?;
        Some(Difference::Value { from, to })
    }

    fn take_list(&mut self) -> Option<Difference> {
        let mut added = Vec::new();
        let mut removed = Vec::new();
        loop {
            if self.skip("+") {
                added.push(self.take_text(&[" ", SEPARATOR])?);
            } else if self.skip("-") {
                removed.push(self.take_text(&[" ", SEPARATOR])?);
            } else {
                return None;
            }
            if !self.skip(" ") {
                return Some(Difference::List { added, removed });
            }
        }
    }

    /// A quoted text, or all up to the first of `ends`.
    fn take_text(&mut self, ends: &[&str]) -> Option<String> {
        if self.skip("\"") {
            return self.take_quoted();
        }

        let end = ends.iter().filter_map(|end| self.0.find(*end)).min().unwrap_or(self.0.len());
        let (text, rest) = self.0.split_at_checked(end)?;
        self.0 = rest;
        Some(text.to_owned())
    }

    fn take_quoted(&mut self) -> Option<String> {
        let mut text = String::new();
        let mut rest = self.0.chars();
        loop {
            text.push(match rest.next()? {
                '"' => break,
                '\\' => match rest.next()? {
                    'u' => {
                        let digits: String = rest.by_ref().take(4).collect();
                        char::from_u32(u32::from_str_radix(&digits, 16).ok()?)?
                    }
                    escaped => escaped,
                },
                other => other,
            });
        }
        self.0 = rest.as_str();
        Some(text)
    }
}
