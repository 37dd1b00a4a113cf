//! The changes of a record as a table.

use crate::api::sentence::Sentence;
use crate::domain::audit::changes::{BY_IDENTITY, BY_IMPORT, BY_INVITATION, Change, Difference};

pub(crate) struct ChangeTable {
    pub(crate) rows: Vec<ChangeRow>,
    /// `SCIM` or `LDAP`, if a directory has made the changes.
    pub(crate) through: Option<String>,
    pub(crate) is_continued: bool,
}

pub(crate) struct ChangeRow {
    pub(crate) field: String,
    /// The old value, or the entries that a list has lost.
    pub(crate) from: Vec<String>,
    pub(crate) to: Vec<String>,
    /// A list shows only the entries that differ.
    pub(crate) is_list: bool,
}

impl ChangeTable {
    /// `None` if the record has no changes.
    pub(super) fn of(sentence: &Sentence) -> Option<Self> {
        let changes = &sentence.changes;
        (!changes.changes.is_empty()).then(|| Self {
            rows: changes.changes.iter().cloned().map(ChangeRow::new).collect(),
            through: changes.cause.map(|cause| match cause {
                BY_INVITATION | BY_IDENTITY | BY_IMPORT => format!("an {cause}"),
                protocol => protocol.to_uppercase(),
            }),
            is_continued: changes.is_continued,
        })
    }
}

impl ChangeRow {
    fn new(Change { field, difference }: Change) -> Self {
        match difference {
            Difference::Withheld => Self { field, from: Vec::new(), to: Vec::new(), is_list: false },
            Difference::Value { from, to } => {
                Self { field, from: from.into_iter().collect(), to: to.into_iter().collect(), is_list: false }
            }
            Difference::List { added, removed } => Self { field, from: removed, to: added, is_list: true },
        }
    }

    pub(crate) fn is_withheld(&self) -> bool {
        self.from.is_empty() && self.to.is_empty()
    }
}
