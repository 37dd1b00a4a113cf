//! Fails a test in which a guard reads the "earlier" rows of a table that the command has written, and that is not watched.
//! [`Diff::before`](super::Diff::before) gives the current rows of such a table, so the guard would miss the change.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use crate::rows::{TableTag, split_key, tables};
use crate::{RawRow, Read};

/// The tables whose current rows a guard may take for the earlier ones, each with the reason.
const INTENDED: &[(&str, &str)] = &[
    (
        "The earlier rules are applied to the current sessions, to find those that had lapsed already.",
        "SESSION PRINCIPAL_SESSION CLIENT_SESSION LOGOUT_TARGET SESSION_ORGANIZATION TARGET_ORGANIZATIONS",
    ),
    (
        "A user who has just expired counts as an earlier administrator, which only makes that guard stricter.",
        "EXPIRY",
    ),
];

/// The earlier rows, of which those in the tables `written` are not available.
pub(super) struct Checked<'w, R> {
    pub(super) rows: R,
    pub(super) written: &'w BTreeSet<TableTag>,
}

impl<R> Checked<'_, R> {
    fn check(&self, key: &[u8]) {
        let Some((_, tag, _)) = split_key(key).filter(|(_, tag, _)| self.written.contains(tag)) else {
            return;
        };
        let name = tables::name_of(tag);

        assert!(
            INTENDED.iter().any(|(_, tables)| tables.split(' ').any(|table| table == name)),
            "a guard reads {name} as it was before the command, which has written it: watch it, or say in `INTENDED` why not"
        );
    }
}

impl<R: Read> Read for Checked<'_, R> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.check(key);
        self.rows.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.check(prefix);
        self.rows.scan(prefix, after, visit);
    }
}
