//! Checks an export while it is downloaded. A proxy can turn a broken connection into a regular end.

use memchr::memmem;

use super::{
    ACCESS_RULE_LEFT_OUT, END_DATE_NOT_ENFORCED, ExportFormat, GROUPS_LEFT_OUT, PASSWORD_LEFT_OUT,
    RESTRICTIONS_LEFT_OUT, USER_LEFT_OUT, VALUES_LEFT_OUT, keycloak, ldif, tar,
};

/// The part of an export that has arrived.
pub struct Received {
    format: ExportFormat,
    /// The last bytes.
    tail: Vec<u8>,
    totals: Totals,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub bytes: u64,
    /// How often the file has [`PASSWORD_LEFT_OUT`].
    pub passwords_left_out: usize,
    /// How often the file has [`USER_LEFT_OUT`].
    pub users_left_out: usize,
    /// How often the file has [`END_DATE_NOT_ENFORCED`].
    pub end_dates_not_enforced: usize,
    /// How often the file has [`GROUPS_LEFT_OUT`].
    pub groups_left_out: usize,
    /// How often the file has [`RESTRICTIONS_LEFT_OUT`].
    pub restrictions_left_out: usize,
    /// How often the file has [`VALUES_LEFT_OUT`].
    pub values_left_out: usize,
    /// How often the file has [`ACCESS_RULE_LEFT_OUT`].
    pub access_rules_left_out: usize,
}

impl Received {
    pub fn new(format: ExportFormat) -> Self {
        Self { format, tail: Vec::new(), totals: Totals::default() }
    }

    pub fn add(&mut self, part: &[u8]) {
        let old = self.tail.len();
        self.tail.extend_from_slice(part);
        // A word may begin in the previous part.
        let count = |word: &str| {
            let new = self.tail.get(old.saturating_sub(word.len() - 1)..).unwrap_or_default();
            memmem::find_iter(new, word).count()
        };
        self.totals.passwords_left_out += count(PASSWORD_LEFT_OUT);
        self.totals.users_left_out += count(USER_LEFT_OUT);
        self.totals.end_dates_not_enforced += count(END_DATE_NOT_ENFORCED);
        self.totals.groups_left_out += count(GROUPS_LEFT_OUT);
        self.totals.restrictions_left_out += count(RESTRICTIONS_LEFT_OUT);
        self.totals.values_left_out += count(VALUES_LEFT_OUT);
        self.totals.access_rules_left_out += count(ACCESS_RULE_LEFT_OUT);
        self.totals.bytes += part.len() as u64;
        self.tail.drain(..self.tail.len().saturating_sub(tar::END.len()));
    }

    pub const fn totals(&self) -> Totals {
        self.totals
    }

    /// Whether the file ends as its format does. CSV has no last line of its own, so any line end passes.
    pub fn is_whole(&self) -> bool {
        match self.format {
            ExportFormat::Conclave => {
                let last =
                    self.tail.strip_suffix(b"\n").and_then(|text| text.rsplit(|byte| *byte == b'\n').next());
                last.is_some_and(|line| line.starts_with(br#"{"type":"end","#))
            }
            ExportFormat::Keycloak => self.tail.ends_with(keycloak::END.as_bytes()),
            ExportFormat::Auth0 => self.tail.ends_with(&tar::END),
            ExportFormat::Csv => self.tail.ends_with(b"\"\r\n"),
            ExportFormat::Ldif => self.tail.ends_with(ldif::END.as_bytes()),
        }
    }
}
