//! Tests that no command touches more rows in a larger account, because all accounts wait while it is applied.
//!
//! Each command runs on a small and a large [`ballast`], and its reads and writes are counted. The histories of the property tests
//! supply every kind of command, and [`heavy`] those that affect everybody, with their background steps. [`purges`] tests that
//! the effect holds meanwhile. Commands may grow with the number of applications, but only as far as [`applications`] allows.

mod applications;
mod ballast;
mod end_dates;
mod guards;
mod heavy;
mod products;
mod purges;
mod restores;
pub(super) mod trial;

use std::collections::{BTreeMap, BTreeSet};

use super::golden::all_actions;
use super::properties::guards::recording::{is_left_out, is_named_by, name_of, record_histories};
use ballast::{LARGE, SMALL, WORLD};
use trial::Trial;
pub(super) use trial::count_rows;

/// The commands that are not counted here, by their names or the first words of them.
const REASONS: [(&str, &[&str]); 17] = [
    (
        "It reads the rows of one organization or one member. `properties::organizations` counts them.",
        &["Organization"],
    ),
    (
        "It runs `RequestDevice` or `DecideDevice`, and reads one organization.",
        &["OpenId RequestDeviceFor", "OpenId AllowDeviceIn"],
    ),
    (
        "It reads and writes a few rows of one provider.",
        &[
            "LdapSource FinishSyncWithLosses",
            "LdapSource RecordBind",
            "LdapSource AcquireBindLease",
            "LdapSource ReleaseBindLease",
            "LdapSource ReportStale",
        ],
    ),
    ("It reads and writes single rows.", &["Trail ConfirmRetention", "Directory AllowPosix"]),
    ("It reads at most 100 networks and 100 policies, and what one policy names.", &["AccessPolicy"]),
    ("It reads what one condition names, and the index of at most 500.", &["Condition"]),
    ("It reads at most 20 hooks, and the clients that one names.", &["Hook"]),
    ("It reads at most 20 themes. A deletion also reads which theme each client has.", &["Theme"]),
    ("It reads the rows of one user who has never signed in.", &["Link SetFirstPasskey"]),
    ("It reads at most 200 alerts, or 1,000 blocked addresses.", &["Alert"]),
    (
        "It reads and writes single rows, and prunes at most four.",
        &["OpenId SetRealm", "OpenId NoteRealmSignIn", "OpenId NoteClaims"],
    ),
    (
        "It reads no table of an existing account, and of the cluster only single rows, nodes and join tokens.",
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
            "OpenKeyAccount",
            "Mail SetServer",
            "Mail SetServerWith",
            "Mail RotateToken",
            "OpenId SetBase",
        ],
    ),
    (
        "It changes the one row with the account's key, and its indexes.",
        &["RotateHolder", "SetRecovery", "Recover"],
    ),
    (
        "It runs `CreateProvider` or `UpdateProvider`, and writes a few more rows, and one for each of its domains.",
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
        "Nodes send it for at most `ROWS_AT_ONCE` rows, or in steps, which `restores` counts.",
        &["BeginRestore", "RestoreRows", "FinishRestore", "AbandonRestore", "Restore"],
    ),
    (
        "It runs `OpenProgram`, and maybe `UseAssertion`, after it has read at most 512 rows.",
        &["OpenId ConfirmProgram", "OpenId OpenSharedSession"],
    ),
    ("It deletes at most `MAX_RELEASED` audit records.", &["Trail"]),
];

/// How often a command of the histories is counted.
const MAX_RUNS: usize = 6;

/// Pages end at other rows, so the counts differ a little. One more row for every second user is too much.
fn assert_bounded(what: &str, small: usize, large: usize) {
    assert!(
        large <= small + (LARGE - SMALL) / 4,
        "{what} touches {small} rows, and {large} with {} more users",
        LARGE - SMALL
    );
}

#[test]
fn no_command_grows_with_the_account() {
    let has_reason =
        |name: &str| REASONS.iter().flat_map(|(_, names)| *names).any(|one| is_named_by(name, one));
    let mut missing: BTreeSet<_> =
        all_actions().iter().map(name_of).filter(|name| !has_reason(name)).collect();
    for case in heavy::list_cases() {
        missing.remove(&name_of(&case.command.action));
    }

    let left_out: Vec<_> = missing.iter().filter(|name| is_left_out(name)).collect();
    assert!(
        left_out.is_empty(),
        "no history has {left_out:?}: add a case to `heavy`, or a reason to `REASONS`"
    );

    let mut runs = BTreeMap::<String, usize>::new();
    for (mut rows, commands) in record_histories() {
        for (at, revision, command) in commands {
            let name = name_of(&command.action);
            let counted = runs.entry(name.clone()).or_default();
            rows.revision = revision - 1;

            if *counted < MAX_RUNS {
                let (_, small) = Trial::new(&rows, &WORLD.small, at).count(&command);
                let (result, large) = Trial::new(&rows, &WORLD.large, at).count(&command);
                assert_bounded(&format!("{command:?}"), small, large);
                if result.is_ok() {
                    *counted += 1;
                    missing.remove(&name);
                }
            }

            rows.revision = revision;
            crate::apply(&mut rows, at, revision, &command).unwrap();
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!(
        "nothing counts the rows of {missing:#?}: add a move to the histories, a case to `heavy`, or a reason"
    );
}

#[test]
fn each_reason_is_about_a_command() {
    let commands: Vec<_> = all_actions().iter().map(name_of).collect();
    for listed in REASONS.iter().flat_map(|(_, names)| *names) {
        assert!(commands.iter().any(|name| is_named_by(name, listed)), "there is no command {listed}");
    }
}
