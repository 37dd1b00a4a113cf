//! Lists the code that reads under a lease, and the tables whose writes it can lack.
//!
//! Before you extend one list, compare the addition with the other. A leased path may read an exempt table only if `apply`
//! decides again, or if an outdated row leads to a rejection, which `read_and_judge` repeats with a quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use crate::root;
use crate::sources::files;

/// The functions and the kinds of callers that yield a leased view.
const ENTRY_POINTS: &[&str] = &[
    "leased_view(",
    "read_and_judge(",
    "decide_at_issuer(",
    "Visit::of_sign_in(",
    "sign_in_after_read(",
    "Reader::for_check(",
    ": Asker<",
    "Checker =>",
    "Evaluator =>",
    "Searcher =>",
    "Introspector =>",
    ": Introspector",
];

/// How often each file names one of them.
const LEASED_PATHS: &[(&str, usize)] = &[
    ("src/api/authzen/caller.rs", 1),
    ("src/api/authzen/mod.rs", 5),
    ("src/api/forward_auth/mod.rs", 1),
    ("src/api/keystone/caller.rs", 1),
    ("src/api/keystone/introspection.rs", 1),
    ("src/api/native/checks.rs", 3),
    ("src/api/native/tokens.rs", 3),
    ("src/api/native/workflows.rs", 1),
    ("src/api/openid/mod.rs", 1),
    ("src/api/openid/protocol.rs", 2),
    ("src/api/openid/sign_in.rs", 2),
    ("src/api/openid/token.rs", 1),
    ("src/api/openid/visit.rs", 1),
    ("src/api/rodmena/caller.rs", 2),
    ("src/api/rodmena/checks.rs", 1),
    ("src/api/rodmena/memberships.rs", 1),
    ("src/api/rodmena/permissions.rs", 1),
    ("src/api/rodmena/user_keys.rs", 3),
    ("src/api/rodmena/workflows.rs", 2),
    ("src/api/signed.rs", 3),
    ("src/api/slugs.rs", 1),
    ("src/backend/app/acknowledged.rs", 1),
    ("src/backend/app/ldap/connection.rs", 1),
    ("src/backend/app/sign_in.rs", 1),
];

const EXEMPT_TABLES: &str = "\
    ACCESS_REVIEW ACCESS_REVIEW_PART \
    INVITING_ORGANIZATION ORGANIZATION_AUDIT ORGANIZATION_INVITATION ORGANIZATION_USAGE SESSION_ORGANIZATION \
    CONDITION_REPORT HOOK_ACTIVITY SESSION_HOOK_VALUES OWN_PAGE_SESSION SET_ASIDE_SESSIONS TARGET_ORGANIZATIONS \
    ADDED_FACTOR ALERT_STATE API_SESSION APPLICATION_USE ATTEMPTS AUDIT AUDIT_HEAD AUDIT_RELEASED CLAIM_MARK CLIENT_SESSION \
    DEAD_LETTER DENIAL DIRECTORY_ACTIVITY FACTOR FAILED_CODES FAILED_SIGN_INS INVITATION LAST_USE LINK_AUTHOR \
    LINK_WAY_BACK LOGOUT_DUE LOGOUT_TARGET MAIL MAIL_LINK OPENID_EXPIRY POLICY_REPORT PRINCIPAL_SESSION PROVIDER_FAILURE \
    PROVISIONING_STATUS REALM_SIGN_IN REFRESH REMEMBERED REMOTE_ACCOUNTS REPLACED_REFRESH SAML_SESSION \
    SESSION SESSION_CLAIMS SESSION_EXPIRY SESSION_PROOF SESSION_REFRESH SESSION_STATUS \
    SESSION_TERMS SIGN_IN_TERMS SMS_CODE SMS_USAGE \
    STATUS_INDEX STATUS_LIST STATUS_NEWEST SUBJECT_KEY USED_ASSERTION USER_LOGOUT_DUE \
    WEBHOOK_OPTIONS WEBHOOK_STATE";

#[test]
fn each_leased_path_was_compared_with_the_exempt_tables() {
    let mut found = BTreeMap::new();
    for (path, bytes) in files("src") {
        let text = String::from_utf8_lossy(&bytes);
        let count: usize = ENTRY_POINTS.iter().map(|name| text.matches(*name).count()).sum();
        if count > 0 && path.extension().is_some_and(|end| end == "rs") {
            found.insert(path, count);
        }
    }

    let listed: BTreeMap<_, _> =
        LEASED_PATHS.iter().map(|&(path, count)| (PathBuf::from(path), count)).collect();
    assert_eq!(found, listed, "see the top of this file");
}

#[test]
fn each_exempt_table_was_compared_with_the_leased_paths() {
    let text = fs::read_to_string(root().join("src/domain/engine/rows/tables.rs")).unwrap();
    let lines = text.lines().filter(|line| line.contains(", exempt ") && !line.contains('$'));
    let found: BTreeSet<_> = lines.filter_map(|line| line.trim().split(':').next()).collect();

    let listed: BTreeSet<_> = EXEMPT_TABLES.split_whitespace().collect();
    assert_eq!(found, listed, "see the top of this file");
}
