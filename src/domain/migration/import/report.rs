//! The counts of an import, and its report: a line for everything that was left out.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Import, Lost};
use crate::purge::{self, Purge, Step};
use crate::rows::tables;
use crate::{AccountId, Context, ImportId, Read, Rejection, level};

/// The counts of an import, or of a step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Records.
    pub read: u64,
    /// Users.
    pub created: u64,
    pub updated: u64,
    pub unchanged: u64,
    /// Of the created users.
    pub without_password: u64,
    pub clients_created: u64,
    pub groups: Created,
    pub roles: Created,
    /// Lines about users and clients that were left out.
    pub skipped: u64,
    /// All other lines.
    pub warnings: u64,
    /// Lines by their code, also those that the report has no room for.
    pub codes: BTreeMap<String, u64>,
}

/// Groups or roles that were created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Created {
    pub count: u64,
    /// Of the first few.
    pub names: Vec<String>,
}

/// The result of some records. `add` counts the lines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    pub tally: Tally,
    pub lines: Vec<Line>,
}

/// An [`Outcome`] with what [`level::IMPORT_DETAILS`] has added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetailedOutcome {
    pub tally: Tally,
    /// Users who were created as disabled, and active ones who were disabled.
    pub disabled: u64,
    /// Each with its row in a spreadsheet.
    pub lines: Vec<(Line, Option<u32>)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub position: Position,
    /// The user, group, role or client.
    pub login: String,
    pub reason: Reason,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// An index into [`super::Plan::files`].
    pub file: u16,
    pub line: u32,
}

/// Why something was left out. The sentences are not stored, so that a release can change them. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    /// Found by the node that read the files.
    Stated {
        code: String,
        detail: String,
        is_skipped: bool,
    },
    EmailTaken,
    NameTaken,
    /// The user with that address is one whom `match` leaves alone.
    NotMatched,
    /// An earlier import brought another person with this ID.
    IdReused,
    DeletedHere,
    LegacyIdTaken,
    /// The role or group with this name gives an administrative permission.
    Administrative(String),
    /// An update leaves this user alone.
    NotUpdated,
    PasswordChangedHere,
    DisabledHere,
    /// A rule rejects the part with this name.
    Rejected {
        part: Part,
        name: String,
        rejection: Rejection,
    },
    /// The file disables the user, but the import does not.
    ActiveHere,
    /// The record is skipped, except that it has disabled the user.
    OnlyDisabled,
    /// An earlier import brought this ID with other logins.
    LoginDiffers,
    /// An earlier import brought this role or group.
    DefinitionDeletedHere,
    PosixNumberLeftOut,
    /// The file ends the user or a membership earlier than this account does.
    EndsLaterHere,
    /// The source has replaced or removed this, and so has the update.
    Followed(Lost),
    /// The same, but it still gives access here.
    Unfollowed(Lost),
    /// The client differs from the file in a way that gives no access.
    ClientChanged,
    /// A sync has given the user's LDAP entry another user.
    SyncedFirst {
        /// Whether that one lacks the second factor, or was not disabled.
        is_weaker: bool,
    },
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Part {
    Role,
    Group,
    Attributes,
    Identity,
    Factor,
    Update,
    Client,
    Organization,
    Domain,
}

/// The most lines of a report about skipped users and clients, with each code about protection, and of other warnings.
pub const MAX_LINES: u64 = 10_000;
const NAMED: usize = 20;
/// These say that somebody may get in whom the source stops. A change of the list needs a feature level.
const LOST_CODES: [&str; 7] = [
    "protection_lost",
    "active_here",
    "ends_later_here",
    "end_date_left_out",
    "restrictions_left_out",
    "column_not_read",
    "row_short",
];
const CHANGED_CODE: &str = "protection_changed";

impl Reason {
    pub fn code(&self) -> &str {
        match self {
            Self::Stated { code, .. } => code,
            Self::EmailTaken | Self::NotMatched => "email_taken",
            Self::NameTaken => "name_taken",
            Self::IdReused => "id_reused",
            Self::DeletedHere | Self::DefinitionDeletedHere => "deleted_here",
            Self::ActiveHere => "active_here",
            Self::EndsLaterHere => "ends_later_here",
            Self::Followed(lost) if lost.is_credential() => "credential_revoked",
            Self::Followed(_) => "pruned",
            Self::Unfollowed(_) | Self::SyncedFirst { is_weaker: true } => "protection_lost",
            Self::SyncedFirst { is_weaker: false } => "subject_changes",
            Self::ClientChanged => "client_changed",
            Self::OnlyDisabled => "only_disabled",
            Self::LoginDiffers => "login_differs",
            Self::LegacyIdTaken => "legacy_id_taken",
            Self::Administrative(_) => "administrator_not_copied",
            Self::NotUpdated | Self::Rejected { part: Part::Update, .. } => "not_updated",
            Self::PasswordChangedHere => "password_changed_here",
            Self::DisabledHere => "disabled_here",
            Self::PosixNumberLeftOut => "posix_number_left_out",
            Self::Rejected { part: Part::Role, .. } => "role_left_out",
            Self::Rejected { part: Part::Group, .. } => "group_left_out",
            Self::Rejected { part: Part::Attributes, .. } => "attributes_left_out",
            Self::Rejected { part: Part::Identity, .. } => "identity_left_out",
            Self::Rejected { part: Part::Factor, .. } => "factor_left_out",
            Self::Rejected { part: Part::Organization, .. } => "organization_left_out",
            Self::Rejected { part: Part::Domain, .. } => "domain_left_out",
            Self::Rejected {
                part: Part::Client,
                rejection: Rejection::IdTaken | Rejection::NameTaken,
                ..
            } => "client_id_not_allowed",
            Self::Rejected { part: Part::Client, .. } => "client_left_out",
        }
    }

    /// Whether a whole user or client is left out.
    pub const fn is_skipped(&self) -> bool {
        match self {
            Self::Stated { is_skipped, .. } => *is_skipped,
            Self::EmailTaken | Self::NameTaken | Self::NotMatched | Self::IdReused => true,
            Self::Rejected { part, .. } => matches!(part, Part::Client),
            Self::DeletedHere
            | Self::LegacyIdTaken
            | Self::PosixNumberLeftOut
            | Self::Administrative(_)
            | Self::NotUpdated
            | Self::PasswordChangedHere
            | Self::DisabledHere
            | Self::ActiveHere
            | Self::OnlyDisabled
            | Self::EndsLaterHere
            | Self::Followed(_)
            | Self::Unfollowed(_)
            | Self::ClientChanged
            | Self::SyncedFirst { .. }
            | Self::LoginDiffers
            | Self::DefinitionDeletedHere => false,
        }
    }
}

impl From<Outcome> for DetailedOutcome {
    fn from(Outcome { tally, lines }: Outcome) -> Self {
        Self { tally, disabled: 0, lines: lines.into_iter().map(|line| (line, None)).collect() }
    }
}

impl DetailedOutcome {
    pub fn append(&mut self, later: Self) {
        self.tally.add(&later.tally);
        self.disabled += later.disabled;
        self.lines.extend(later.lines);
    }

    /// Takes the counts, and the first lines.
    #[must_use]
    pub fn take(&mut self, max_lines: usize) -> Self {
        Self {
            tally: std::mem::take(&mut self.tally),
            disabled: std::mem::take(&mut self.disabled),
            lines: self.lines.drain(..self.lines.len().min(max_lines)).collect(),
        }
    }
}

impl Created {
    pub(super) fn add_one(&mut self, name: &str) {
        self.add(&Self { count: 1, names: vec![name.to_owned()] });
    }

    fn add(&mut self, other: &Self) {
        self.count += other.count;
        self.names.extend(other.names.iter().take(NAMED.saturating_sub(self.names.len())).cloned());
    }
}

impl Tally {
    pub fn count_lost_protections(&self) -> u64 {
        LOST_CODES.into_iter().map(|code| self.count_lines(code)).sum()
    }

    pub fn count_changed_protections(&self) -> u64 {
        self.count_lines(CHANGED_CODE)
    }

    fn count_lines(&self, code: &str) -> u64 {
        self.codes.get(code).copied().unwrap_or_default()
    }

    /// For a line that is counted already: its section of the report, and how many lines share its room.
    fn find_place(&self, reason: &Reason) -> (u128, u64) {
        let code = reason.code();
        if LOST_CODES.contains(&code) {
            (0, self.count_lines(code))
        } else if code == CHANGED_CODE {
            (1, self.count_lines(code))
        } else if reason.is_skipped() {
            (2, self.skipped)
        } else {
            (
                2,
                self.warnings
                    .saturating_sub(self.count_lost_protections() + self.count_changed_protections()),
            )
        }
    }

    /// Adds all but the counts of lines.
    fn add(&mut self, other: &Self) {
        self.read += other.read;
        self.created += other.created;
        self.updated += other.updated;
        self.unchanged += other.unchanged;
        self.without_password += other.without_password;
        self.clients_created += other.clients_created;
        self.groups.add(&other.groups);
        self.roles.add(&other.roles);
    }
}

/// See [`DetailedOutcome::disabled`].
pub fn count_disabled(rows: &dyn Read, account: AccountId, import: ImportId) -> Result<u64, Rejection> {
    Ok(tables::IMPORT_DISABLED.get(rows, account, import.uuid().as_bytes())?.map_or(0, |row| row.value))
}

/// At most `limit` lines that follow the key `after`, each with its key and its row in a spreadsheet. Those about protection
/// come first. Otherwise they have the order of the files, which keeps the lines of an application together.
pub fn page(
    rows: &dyn Read,
    account: AccountId,
    import: ImportId,
    after: Option<u128>,
    limit: usize,
) -> Result<Vec<(u128, Line, Option<u32>)>, Rejection> {
    let (prefix, after) = (import.uuid().as_bytes(), after.map(|after| key(import, after)));
    let found = tables::IMPORT_LINE.scan(rows, account, prefix, after.as_deref(), limit)?;
    let number = |key: &[u8]| key.last_chunk().copied().map(u128::from_be_bytes).ok_or(Rejection::Damaged);
    let row_of =
        |key: &[u8]| tables::IMPORT_LINE_ROW.get(rows, account, key).map(|row| row.map(|row| row.value));
    found.into_iter().map(|(key, line)| Ok((number(&key)?, line.value, row_of(&key)?))).collect()
}

pub(super) fn add(
    context: &mut Context<'_>,
    import: &mut Import,
    outcome: &DetailedOutcome,
) -> Result<(), Rejection> {
    if outcome.disabled > 0 && context.level >= level::IMPORT_DETAILS {
        let disabled = count_disabled(context.rows, context.account, import.id)? + outcome.disabled;
        tables::IMPORT_DISABLED.put(context.rows, context.account, import.id.uuid().as_bytes(), &disabled)?;
    }

    let tally = &mut import.tally;
    tally.add(&outcome.tally);
    for (line, row) in &outcome.lines {
        *tally.codes.entry(line.reason.code().to_owned()).or_default() += 1;
        let count = if line.reason.is_skipped() { &mut tally.skipped } else { &mut tally.warnings };
        *count += 1;
        let (section, count) = if context.level < level::IMPORT_PROTECTIONS {
            (0, *count)
        } else {
            tally.find_place(&line.reason)
        };
        if count <= MAX_LINES {
            let Position { file, line: number } = line.position;
            let order = section << 112
                | u128::from(file) << 96
                | u128::from(number) << 64
                | u128::from(tally.skipped + tally.warnings);
            let key = key(import.id, order);
            tables::IMPORT_LINE.put(context.rows, context.account, &key, line)?;
            tables::IMPORT_LINE_ROW.set(context.rows, context.account, &key, row.as_ref())?;
        }
    }
    Ok(())
}

pub(super) fn delete(context: &mut Context<'_>, import: ImportId) -> Result<(), Rejection> {
    purge::begin(context, Purge::ImportReport(import))?;
    tables::IMPORT_DISABLED.set(context.rows, context.account, import.uuid().as_bytes(), None)
}

pub(crate) fn purge_lines(
    context: &mut Context<'_>,
    import: ImportId,
    step: Step<'_>,
) -> Result<purge::Position, Rejection> {
    let (lines, position) = step.read(context, &tables::IMPORT_LINE, import.uuid().as_bytes())?;
    for (key, _) in lines {
        tables::IMPORT_LINE.delete(context.rows, context.account, &key);
        tables::IMPORT_LINE_ROW.set(context.rows, context.account, &key, None)?;
    }
    Ok(position)
}

fn key(import: ImportId, order: u128) -> Vec<u8> {
    [*import.uuid().as_bytes(), order.to_be_bytes()].concat()
}
