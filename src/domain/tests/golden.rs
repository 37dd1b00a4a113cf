//! Compares the encoding of all stored and transmitted types with `golden.txt`, with one sample for each
//! variant.
//!
//! Log entries, rows and replies are read by later releases. So a variant may be added at the end of its enum,
//! and a row type may change under a new version byte. All other changes are errors. If the test fails after
//! such an addition, run `CONCLAVE_GOLDEN=write cargo test golden` and check the difference: it must contain new
//! lines, but no changed ones.

mod access;
mod access_policies;
mod access_requests;
mod access_reviews;
mod alerts;
mod commands;
pub(super) mod conditions;
mod configuration;
mod console;
mod credentials;
mod directories;
mod end_dates;
mod enum_lines;
mod export_rules;
mod factors;
pub(crate) mod federation;
mod guards;
pub(crate) mod hooks;
mod imports;
mod ldap;
mod ldap_sources;
mod mails;
mod migration;
mod offboarding;
mod openid;
mod organizations;
mod provisioning;
mod purges;
mod refusals;
mod resources;
mod revocations;
mod row_lines;
mod saml;
mod samples;
mod sessions;
mod setup;
mod sms;
mod status_lists;
mod stored;
mod table_rules;
mod themes;
mod variants;
mod webhooks;
mod workloads;

use std::fmt::Write as _;
use std::sync::LazyLock;

use crate::audit::block::{Block, BlockHead};
use crate::audit::{AuditRecord, Chain, Trail, described};
use crate::mail::text::TextKind;
use crate::rows::prefix_of;
use crate::{AccountId, Action, Reply};
use enum_lines::{one, variants_of};
use samples as sample;

static GOLDEN: LazyLock<String> = LazyLock::new(|| read("tests/golden/golden.txt"));

#[test]
fn stored_bytes_stay_as_they_are() {
    let mut actual = enum_lines::lines();
    row_lines::lines(&mut actual);
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/golden.txt");
        std::fs::write(path, actual).unwrap();
        return;
    }
    let golden = GOLDEN.as_str();
    let mut wrong = Vec::new();
    for line in golden.lines().filter(|line| !actual.lines().any(|other| other == *line)) {
        let name = line.split(' ').next().unwrap_or_default();
        let now = actual.lines().find(|other| other.split(' ').next() == Some(name)).unwrap_or("gone");
        wrong.push(format!("changed: {line}\n    now: {now}"));
    }
    assert!(
        wrong.is_empty(),
        "bytes that disks and other nodes hold are read otherwise now. Put new variants at the end of their \
         enum, and give a changed row type a new version:\n{}",
        wrong.join("\n")
    );
    assert_eq!(golden, actual, "what is new is not written down: CONCLAVE_GOLDEN=write cargo test golden");
}

/// Later releases also read the files of audit records. The compression may change.
#[test]
fn blocks_are_read_as_they_were_written() {
    let chain = Chain { account: sample::account(), trail: Trail::Acts };
    let mut first = stored::audit_record();
    first.hash = chain.hash_of(&first);
    let mut second = AuditRecord { sequence: 301, success: false, previous: first.hash, ..first.clone() };
    second.hash = chain.hash_of(&second);
    let (block, golden) = (Block { records: vec![first, second] }, include_bytes!("golden/block.bin"));
    assert_eq!(BlockHead::read(&block.encode()), BlockHead::read(golden));
    assert_eq!(Block::decode(chain, golden), Some(block));
}

/// Readers of an audit trail look up the actions on that page.
#[test]
fn the_page_on_the_audit_log_lists_all_actions() {
    let page = read("../../docs/reference/audit-events.md");
    for action in all_actions() {
        let (name, _) = described(&action, &Reply::Done);
        // Names without a dot belong to actions that contain other actions with records of their own.
        assert!(!name.contains('.') || page.contains(&format!("`{name}`")), "{name}");
    }
}

/// A command that updates an object names it in `Effect::Changes`. Otherwise its record would have no detail.
#[test]
fn every_update_says_what_it_changes() {
    for action in all_actions() {
        let (name, _) = described(&action, &Reply::Done);
        let effects = action.without_page().1.effects();
        let is_declared = effects.iter().any(|effect| matches!(effect, crate::Effect::Changes(_)));
        let is_update = name.rsplit('.').next().is_some_and(|verb| matches!(verb, "update" | "set"));
        // Its target names the parents, and its attributes are never recorded.
        let is_exempt = name == "resource.set";
        assert!(is_declared || is_exempt || !is_update, "{name}: {action:?}");
    }
}

/// The number of variants of enums that are part of a command and that no `Spec` matches one by
/// one. If this test fails, give the new variant a level there, and then update the number here. Without a
/// level, nodes that are not upgraded yet would decide the command differently.
#[test]
fn what_is_added_inside_a_command_is_given_a_level() {
    let counts = [
        ("Principal", variants::of::<crate::Principal>().len(), 3),
        ("Proof", variants::of::<crate::session::Proof>().len(), 11),
        ("Second", variants::of::<crate::session::Second>().len(), 5),
        ("NewKind", variants::of::<crate::session::NewKind>().len(), 3),
        ("SmsProtocol", variants::of::<crate::sms::Protocol>().len(), 3),
        ("NewRefresh", variants::of::<crate::session::NewRefresh>().len(), 4),
        ("TokenProfile", variants::of::<crate::session::TokenProfile>().len(), 4),
        ("ClientSetting", variants::of::<crate::openid::client::ClientSetting>().len(), 27),
        ("KeyAlgorithm", variants::of::<crate::key::KeyAlgorithm>().len(), 1),
        ("Login", variants::of::<crate::user::Login>().len(), 2),
        ("UserStatus", variants::of::<crate::user::UserStatus>().len(), 3),
        ("Registration", variants::of::<crate::settings::Registration>().len(), 2),
        ("PasswordRule", variants::of::<crate::settings::PasswordRule>().len(), 2),
        ("First", variants::of::<crate::session::First>().len(), 4),
        ("SourceKind", variants::of::<crate::password_source::SourceKind>().len(), 4),
        ("Why", variants::of::<crate::lockout::Why>().len(), 8),
        ("Trail", variants::of::<Trail>().len(), 2),
        ("TextKind", variants::of::<TextKind>().len(), 43),
    ];
    for (name, now, then) in counts {
        assert_eq!(
            now, then,
            "{name} has another number of variants: see the head of domain/engine/level.rs"
        );
    }
}

/// A sample of each command, also of those inside an enum of their own.
pub(super) fn all_actions() -> Vec<Action> {
    let actions = [
        sample::actions(),
        sample::node_commands().into_iter().map(Action::Node).collect(),
        sample::group_commands().into_iter().map(Action::Group).collect(),
        openid::commands().into_iter().map(Action::OpenId).collect(),
        factors::commands().into_iter().map(Action::Factor).collect(),
        mails::mail_commands().into_iter().map(Action::Mail).collect(),
        mails::link_commands().into_iter().map(Action::Link).collect(),
        console::actions(),
        sample::trail_commands().into_iter().map(Action::Trail).collect(),
        sample::restore_commands().into_iter().map(Action::Restore).collect(),
        setup::commands().into_iter().map(Action::Setup).collect(),
        access::actions(),
        status_lists::commands().into_iter().map(Action::StatusList).collect(),
        vec![Action::Configuration(configuration::count_guesses())],
        directories::commands().into_iter().map(Action::Directory).collect(),
        ldap_sources::commands().into_iter().map(Action::LdapSource).collect(),
        federation::commands().into_iter().map(Action::Federation).collect(),
        credentials::commands().into_iter().map(Action::Credential).collect(),
        saml::commands().into_iter().map(Action::Saml).collect(),
        sms::commands().into_iter().map(Action::Sms).collect(),
        imports::commands().into_iter().map(Action::Import).collect(),
        ldap::commands().into_iter().map(Action::Ldap).collect(),
        purges::commands().into_iter().map(Action::Purge).collect(),
        provisioning::commands().into_iter().map(Action::Provisioning).collect(),
        end_dates::commands().into_iter().map(Action::EndDate).collect(),
        offboarding::commands().into_iter().map(Action::Offboarding).collect(),
        resources::commands().into_iter().map(Action::Resource).collect(),
        samples::lease_commands().into_iter().map(Action::Lease).collect(),
        access_policies::commands().into_iter().map(Action::AccessPolicy).collect(),
        vec![Action::Alert(alerts::DISMISS)],
        access_requests::commands().into_iter().map(Action::AccessRequest).collect(),
        access_reviews::commands().into_iter().map(Action::AccessReview).collect(),
        organizations::commands().into_iter().map(Action::Organization).collect(),
        themes::commands().into_iter().map(Action::Theme).collect(),
        hooks::commands().into_iter().map(Action::Hook).collect(),
        conditions::commands().into_iter().map(Action::Condition).collect(),
    ];
    actions.concat()
}

/// A sample row in `golden.txt`.
pub(crate) struct SampleRow {
    pub(crate) table: &'static str,
    is_global: bool,
    /// In a table of accounts, the part after the account.
    key: Vec<u8>,
    pub(crate) value: Vec<u8>,
}

impl SampleRow {
    /// The complete key.
    pub(crate) fn key_in(&self, account: AccountId) -> Vec<u8> {
        if self.is_global { self.key.clone() } else { [&prefix_of(account)[..], &self.key].concat() }
    }
}

pub(crate) fn sample_rows() -> impl Iterator<Item = SampleRow> {
    let unhex = |text: &str| -> Vec<u8> {
        (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
    };
    GOLDEN.lines().filter_map(move |line| {
        let [table, key, value] = line.strip_prefix("row/")?.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let below = key.strip_prefix("a/account/");
        Some(SampleRow {
            table,
            is_global: below.is_none(),
            key: unhex(below.unwrap_or(key)),
            value: unhex(value),
        })
    })
}

/// Reads a generated file at run time, so that writing it again requires no new build.
pub(super) fn read(path: &str) -> String {
    std::fs::read_to_string(std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}

/// Compares `actual` with the file of this name, or writes the file if `CONCLAVE_GOLDEN` is set.
fn compare(name: &str, actual: &str) {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        std::fs::write(path, actual).unwrap();
        return;
    }
    let golden = std::fs::read_to_string(path).unwrap();
    let only_in = |one: &str, other: &str| -> Vec<String> {
        one.lines().filter(|line| !other.lines().any(|same| same == *line)).map(str::to_owned).collect()
    };
    assert!(
        golden == actual,
        "{name} differs. If that is intended: CONCLAVE_GOLDEN=write cargo test golden\nwas {:#?}\nis {:#?}",
        only_in(&golden, actual),
        only_in(actual, &golden),
    );
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}
