//! Turns the items of any format into records: checks their values, finds repetitions, and puts them in order.

use std::collections::BTreeMap;

use conclave_import::{Client, Error, Item, Only, Position, Problem, Summary};

use super::batches::Batches;
use super::definitions::Definitions;
use super::inventory::Inventory;
use super::organizations::Organizations;
use super::repetitions::{Repeated, Repetitions};
use super::revocations::Evidence;
use super::supplements::Supplements;
use super::{App, Failure, NewImport, NotStarted, notes};
use crate::domain::federation::provider::{self, Provider};
use crate::domain::import::report::{self, Reason};
use crate::domain::import::{DetailedRecord, Entry, Plan, Record, Source};
use crate::domain::{AccountId, Label, RoleName, UserName, level};

pub(super) struct Screen<'s> {
    pub(super) app: &'s App,
    pub(super) account: AccountId,
    pub(super) new: &'s NewImport,
    pub(super) providers: Vec<Provider>,
    pub(super) definitions: Definitions,
    /// Users, and the lines of the report.
    pub(super) users: Batches,
    pub(super) bindings: Batches,
    pub(super) conditions: Batches,
    pub(super) organizations: Organizations,
    pub(super) supplements: Supplements,
    pub(super) counts: Counts,
    pub(super) repetitions: Repetitions,
    /// Whether the IDs of a list have moved between people since an earlier import.
    pub(super) is_renumbered: bool,
    /// Only for an update.
    pub(super) inventory: Option<Inventory>,
    /// Read for the first client that knows users by name.
    pub(super) local_subjects: Option<Vec<UserName>>,
    keys: Batches,
    clients: Vec<ScreenedClient>,
}

/// Of the users that have passed.
#[derive(Default)]
pub(super) struct Counts {
    pub(super) users: u64,
    pub(super) claimed: u64,
    pub(super) unhashed: u64,
    /// Users with an end date in the future.
    pub(super) expiring: u64,
    pub(super) expiring_memberships: usize,
    /// Users for whom the files do not state a part, by its name.
    pub(super) unstated: BTreeMap<&'static str, u64>,
    pub(super) hashes: BTreeMap<&'static str, u64>,
}

/// A client, and the roles of its service account.
pub(super) type ScreenedClient = (Client, Option<Vec<RoleName>>);

pub(super) struct Screened {
    pub(super) plan: Plan,
    pub(super) definitions: Batches,
    /// Users, then their memberships in organizations and their bindings.
    pub(super) users: Batches,
    /// Whether a membership, a binding or a client may name a user.
    pub(super) names_users: bool,
    /// They come last, because their settings name groups and users.
    pub(super) clients: Vec<ScreenedClient>,
    pub(super) repeated: Repeated,
    pub(super) evidence: Evidence,
}

impl Screened {
    /// About the memory that the records take.
    pub(super) fn bytes(&self) -> usize {
        self.definitions.bytes() + self.users.bytes()
    }
}

impl<'s> Screen<'s> {
    pub(super) fn new(app: &'s App, account: AccountId, new: &'s NewImport) -> Result<Self, Failure> {
        Ok(Self {
            app,
            account,
            new,
            providers: provider::list(&app.cluster.view(), account)?
                .into_iter()
                .map(|row| row.value)
                .collect(),
            definitions: Definitions::default(),
            users: Batches::default(),
            bindings: Batches::default(),
            conditions: Batches::default(),
            organizations: Organizations::default(),
            supplements: Supplements::default(),
            counts: Counts::default(),
            keys: Batches::default(),
            clients: Vec::new(),
            repetitions: Repetitions::default(),
            is_renumbered: false,
            local_subjects: None,
            inventory: (new.mode.updates && app.level()? >= level::IMPORT_REVOCATIONS)
                .then(Inventory::default),
        })
    }

    pub(super) fn take(&mut self, item: Item) -> Result<(), NotStarted> {
        if let Some(inventory) = &mut self.inventory {
            inventory.note(&item);
        }

        match (item, self.new.options.only) {
            (Item::Problem(problem), _) => self.report(&problem),
            (Item::Client(_), Some(Only::Users))
            | (
                Item::User(_)
                | Item::Skipped(_)
                | Item::Group(_)
                | Item::Binding(_)
                | Item::Condition(_)
                | Item::HashKey(_)
                | Item::Organization(_)
                | Item::Membership(_),
                Some(Only::Clients),
            ) => {}
            (Item::User(user), _) => self.take_user_with_supplements(&user)?,
            (Item::Skipped(user), _) => self.take_skipped(&user)?,
            (Item::Group(group), _) => self.take_group_with_supplements(&group)?,
            (Item::Role(role), _) => self.take_role(&role),
            (Item::Binding(binding), _) => self.take_binding(&binding),
            (Item::Condition(condition), _) => self.take_condition(condition)?,
            (Item::Organization(organization), _) => self.take_organization(&organization)?,
            (Item::Membership(membership), _) => self.take_membership(&membership),
            (Item::HashKey(key), _) => {
                let sealed = self.app.seal_hash_key(self.account, &key.id, &key.key.0)?;
                self.keys
                    .push(&record(Position::default(), Entry::HashKey { id: key.id, key: sealed }), None);
            }
            (Item::Client(mut client), _) => {
                self.name_access_roles(&mut client);
                self.review_usernames(&mut client)?;
                let roles = client.service_roles.as_ref().map(|roles| self.roles(client.position, roles));
                self.clients.push((client, roles));
            }
        }
        if self.clients.len() > MAX_CLIENTS {
            return Err(
                Error("The files have more than 10,000 clients. Import them in parts.".to_owned()).into()
            );
        }
        Ok(self.definitions.check_size()?)
    }

    pub(super) fn finish(mut self, summary: Summary) -> Result<Screened, Failure> {
        let source =
            Source { format: Label::parse(summary.format.name())?, name: self.new.source_name.clone() };
        let names_users = self.organizations.members.record_count() > 0
            || (source.is_own() && (self.bindings.record_count() > 0 || !self.clients.is_empty()));
        let mut notes = notes::of(&self, summary.notes)?;
        let evidence = self.review_inventory(&source, summary.format, &mut notes)?;
        let mut definitions = self.keys;
        definitions.append(self.supplements.into_batches());
        definitions.append(self.definitions.into_batches()?);
        definitions.append(self.conditions);
        definitions.append(self.organizations.definitions);
        self.users.append(self.organizations.members);
        self.users.append(self.bindings);
        let total = (definitions.record_count() + self.users.record_count() + self.clients.len()) as u64;
        let plan = Plan {
            source,
            is_dry_run: self.new.is_dry_run,
            mode: self.new.mode,
            files: self
                .new
                .files
                .iter()
                .take(MAX_NAMED_FILES)
                .map(|(name, _)| label(name))
                .collect::<Result<_, _>>()?,
            total,
            expected: notes::expected_time(total, self.counts.unhashed),
            hashes: self.counts.hashes.into_iter().map(|(form, count)| (form.to_owned(), count)).collect(),
            notes,
        };
        let repeated = self.repetitions.finish();
        Ok(Screened {
            evidence,
            plan,
            definitions,
            users: self.users,
            names_users,
            clients: self.clients,
            repeated,
        })
    }

    pub(super) fn warn(&mut self, position: Position, code: &'static str, login: &str, detail: String) {
        self.report(&Problem { position, code, login: login.to_owned(), detail, is_skipped: false });
    }

    pub(super) fn skip(&mut self, position: Position, code: &'static str, login: &str, detail: String) {
        self.report(&Problem { position, code, login: login.to_owned(), detail, is_skipped: true });
    }

    fn report(&mut self, problem: &Problem) {
        self.users.push(&problem_record(problem), None);
    }
}

pub(super) fn record(position: Position, entry: Entry) -> DetailedRecord {
    let Position { file, line, row } = position;
    let record = Record { position: report::Position { file, line }, entry };
    DetailedRecord { row: row.map(u32::from), ..record.into() }
}

pub(super) fn problem_record(problem: &Problem) -> DetailedRecord {
    let detail = shortened(&problem.detail, MAX_DETAIL);
    let reason = Reason::Stated { code: problem.code.to_owned(), detail, is_skipped: problem.is_skipped };
    record(problem.position, Entry::Problem { login: shortened(&problem.login, MAX_LOGIN), reason })
}

/// A text that is only displayed: on one line, and cut to the length of a label.
pub(super) fn label(text: &str) -> Result<Label, crate::domain::Rejection> {
    Label::parse(shortened(text, 200).trim())
}

pub(super) fn shortened(text: &str, most: usize) -> String {
    text.chars().take(most).map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

const MAX_CLIENTS: usize = 10_000;
/// Each step rewrites the row that has the names.
const MAX_NAMED_FILES: usize = 1_000;
/// In characters.
const MAX_DETAIL: usize = 500;
pub(super) const MAX_LOGIN: usize = 254;
