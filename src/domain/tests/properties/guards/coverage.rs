//! Checks that the histories have every command, and reach what the properties are about.

use std::collections::BTreeSet;

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use super::company::Company;
use super::model::Person;
use super::moves::{self, Move, history};
use super::{governance_histories, oracles};
use crate::Action;
use crate::tests::golden::all_actions;

/// The commands that no history has, by their names or the first words of them.
const REASONS: [(&str, &[&str]); 16] = [
    (
        "It needs customers with domains, providers and SCIM clients. `organizations` has its histories.",
        &["Organization"],
    ),
    (
        "It runs `RequestDevice` or `DecideDevice`, and stores an organization that no guard reads.",
        &["OpenId RequestDeviceFor", "OpenId AllowDeviceIn"],
    ),
    (
        "It requires a user who has never had a way in, and every seat has had one. `mails` tests it.",
        &["Link SetFirstPasskey"],
    ),
    (
        "It lets old records go, which no guard reads. The tests of requests have its histories.",
        &["Trail ConfirmRetention"],
    ),
    ("It changes how pages look, which no guard reads.", &["Theme"]),
    ("It changes one setting of a directory. `posix_attributes` tests it.", &["Directory AllowPosix"]),
    (
        "It stores a report about an LDAP server, or a turn at it. No guard reads those.",
        &[
            "LdapSource AcquireBindLease",
            "LdapSource ReleaseBindLease",
            "LdapSource FinishSyncWithLosses",
            "LdapSource RecordBind",
        ],
    ),
    (
        "It hides or sends an alert, or blocks an address, which no guard reads.",
        &["Alert", "LdapSource ReportStale"],
    ),
    (
        "It chooses the `iss` or other claims of tokens, which no guard reads.",
        &["OpenId SetRealm", "OpenId NoteRealmSignIn", "OpenId NoteClaims"],
    ),
    (
        "It runs `CreateProvider` or `UpdateProvider`, and stores settings that no rule reads.",
        &[
            "Federation CreateProviderWithOptions",
            "Federation UpdateProviderWithOptions",
            "Federation CreateHiddenProvider",
            "Federation UpdateProviderWithHidden",
            "Federation CreateProviderWithFlags",
            "Federation UpdateProviderWithFlags",
        ],
    ),
    (
        "It changes the cluster or another account. `isolation` tests that this leaves an account as it is.",
        &[
            "Node",
            "Lease",
            "RaiseLevel",
            "InstallSecrets",
            "OfferSetup",
            "OpenDefaultAccount",
            "CreateFirstAdmin",
            "Setup",
            "Console Operators",
            "CreateAccount",
            "Mail SetServer",
            "Mail SetServerWith",
            "Mail RotateToken",
            "OpenId SetBase",
        ],
    ),
    (
        "It is for accounts of key holders, which have no users and no sessions. `holders` tests them.",
        &[
            "OpenKeyAccount",
            "RotateHolder",
            "SetRecovery",
            "Recover",
            "AddMember",
            "RemoveMember",
            "AddSubjectKey",
            "RevokeSubjectKey",
            "ShortenSubjectKey",
        ],
    ),
    (
        "It is a part of a restore in steps. `stepped_restores` tests that this ends like the restore of these histories.",
        &["Restore", "AbandonRestore"],
    ),
    (
        "It runs `OpenProgram`, and maybe `UseAssertion`, after checks that only reject.",
        &["OpenId ConfirmProgram", "OpenId OpenSharedSession"],
    ),
    ("It moves audit records to files, which no guard reads. `files` tests it.", &["Trail"]),
    ("It writes no row that decides access. `leavers` adds it to these histories.", &["Offboarding"]),
];

/// Without these, a property could pass because its oracle never has anything to judge.
const SITUATIONS: [&str; 32] = [
    "own page: completed",
    "own page: completed with MFA",
    "own page: rejected after a revocation",
    "Rejected: session",
    "Rejected: cookie",
    "Rejected: link",
    "Rejected: device",
    "Rejected: app password",
    "Paused: app password",
    "help desk has: password",
    "help desk has: mailbox",
    "help desk has: link",
    "help desk has: factor",
    "help desk has: identity",
    "help desk has: session",
    "without MFA: password",
    "without MFA: sign-in link",
    "without MFA: email code",
    "without MFA: provider",
    "without MFA: LDAP password",
    "without MFA: bind",
    "without MFA: bound connection",
    "without MFA: app password",
    "without MFA: step-up",
    "recovered from: password",
    "recovered from: mailbox",
    "recovered from: link",
    "recovered from: factor",
    "recovered from: identity",
    "recovered from: session",
    "recovered from: cookie",
    "recovered from: app password",
];

/// The variant, and the variants of the command enums inside it: `Console Webhooks Create`.
pub(in crate::tests) fn name_of(action: &Action) -> String {
    let shown = format!("{action:?}");
    let words: Vec<_> = shown.split(['(', ')', ' ']).take(3).collect();
    let depth = match words.as_slice() {
        ["Console", ..] | ["Directory", "Provision", ..] => 3,
        [
            "Binding" | "Configuration" | "Credential" | "Delegation" | "Directory" | "EndDate" | "Factor"
            | "Federation" | "Group" | "Import" | "Ldap" | "LdapSource" | "Link" | "Mail" | "Node" | "Lease"
            | "OpenId" | "Provisioning" | "Resource" | "Restore" | "Saml" | "Setup" | "Sms" | "StatusList"
            | "Trail" | "User" | "AccessRequest" | "AccessReview",
            ..,
        ] => 2,
        _ => 1,
    };
    words[..depth].join(" ")
}

pub(in crate::tests) fn has_reason(name: &str) -> bool {
    REASONS.iter().flat_map(|(_, names)| *names).any(|listed| is_named_by(name, listed))
}

pub(in crate::tests) fn is_named_by(name: &str, listed: &str) -> bool {
    name.strip_prefix(listed).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// Histories of all kinds, always the same ones.
pub(super) fn draw_histories() -> impl Iterator<Item = Vec<Move>> {
    let biases = [
        moves::COMMANDS,
        moves::REVOCATIONS,
        moves::PROMOTIONS,
        moves::COMMANDS,
        moves::PROMOTIONS,
        moves::MFA,
        moves::TAKEOVERS,
        moves::COMMANDS,
    ];
    let mut runner = TestRunner::deterministic();
    let strategies = biases.map(history).into_iter().cycle().take(1_000);
    let drawn = strategies.map(move |strategy| strategy.new_tree(&mut runner).unwrap().current());
    std::iter::once(governance_histories::tour()).chain(drawn)
}

#[test]
fn histories_have_every_command_and_reach_every_situation() {
    let commands = all_actions().iter().map(name_of).filter(|name| !has_reason(name)).collect::<Vec<_>>();
    let mut missing: BTreeSet<_> = commands.into_iter().chain(SITUATIONS.map(str::to_owned)).collect();
    for history in draw_histories() {
        let mut company = Company::new();
        for one in history {
            company.make(&one);
            // These trials are slow, so they stop when they have shown all.
            if missing.iter().any(|name| name.starts_with("help desk")) {
                let ways = oracles::ways_in(&company, 0, Person::Desk);
                company.reached.extend(ways.iter().map(|(way, _)| format!("help desk has: {way}")));
            }
            if missing.iter().any(|name| name.starts_with("without MFA")) {
                let ways = oracles::ways_without_mfa(&company, 0);
                company.reached.extend(ways.iter().map(|(way, _)| format!("without MFA: {way}")));
            }
        }

        missing.retain(|name| !company.reached.contains(name));
        if missing.is_empty() {
            return;
        }
    }
    panic!("no history has {missing:#?}: add a move, or a reason to `REASONS`");
}

#[test]
fn each_reason_is_about_a_command() {
    let commands: Vec<_> = all_actions().iter().map(name_of).collect();
    for listed in REASONS.iter().flat_map(|(_, names)| *names) {
        assert!(commands.iter().any(|name| is_named_by(name, listed)), "there is no command {listed}");
    }
}
