//! Says for each table how an export carries it, or why not: a copy must not grant more than its original.

use ExportRule::{Carried, Harmless, Warned};

use crate::binding::Validity;
use crate::group::Group;
use crate::membership::Membership;
use crate::role::Role;
use crate::rows::tables::OF_ACCOUNTS;
use crate::user::{Password, User};

#[derive(Clone, Copy, PartialEq, Eq)]
enum ExportRule {
    /// The format `conclave` has it. The text says how.
    Carried,
    /// It is left out, and may restrict somebody. The text is its row under "What differs in a copy" in the manual.
    Warned,
    /// It is left out. The text says why that grants nothing.
    Harmless,
}

const RULES: &[(ExportRule, &str, &str)] = &[
    (
        Carried,
        "users, with their status and end dates",
        "USER PASSWORD CONFIRMED_EMAIL VOUCHED_EMAIL OWN_EMAIL IDENTITY LEGACY_ID HASH_KEY AWAITED_PASSWORD \
         USER_LANGUAGE USER_ATTRIBUTES POSIX_NUMBER END_DATE EXPIRY",
    ),
    (Carried, "as the duty to add a factor", "FACTOR FACTOR_DEMAND"),
    (Carried, "as a disabled user, who awaits no approval", "WAS_DISABLED LEAVER IMPORT_ARRIVAL"),
    (Carried, "the file lacks what these delete or hide", "DELETION VOID VOID_KEPT PURGE"),
    (
        Carried,
        "groups, roles, grants and conditions",
        "ROLE ROLE_MANAGES MEMBERSHIP GROUP GROUP_MEMBER GROUP_CHILD BINDING CONDITION CONDITION_INDEX",
    ),
    (
        Carried,
        "organizations, with their members and roles",
        "ORGANIZATION ORGANIZATION_SLUG ORGANIZATION_COUNT GROUP_OWNER ORGANIZATION_ADMIN CLIENT_ORGANIZATIONS",
    ),
    (
        Carried,
        "clients, as the API shows them",
        "OPENID_CLIENT SERVICE CLIENT_PREFIXES CLIENT_LEGACY_SUBJECT CLIENT_KEYCLOAK CLIENT_ACCESS \
         CLIENT_SHARED_GROUPS CLIENT_LAUNCHER CLIENT_SAML CLIENT_PROXY CLIENT_PREFLIGHTS CLIENT_SENDS_ADDRESS CLIENT_LDAP \
         CLIENT_CLAIMS CLIENT_API_ACCESS CLIENT_INTEGRATION CLIENT_KEYCLOAK_EXTRAS CLIENT_SUBJECT CLIENT_PROFILE CLIENT_CONTACT \
         WITHHOLDS_SCOPES CLIENT_TRACKS_CLAIMS CLIENT_ID_RANGES CLIENT_NO_ACCOUNTS CLIENT_SHARES_SESSIONS",
    ),
    (
        Carried,
        "indexes, which the import builds again",
        "USER_NAME USER_EMAIL SERVICE_NAME IDENTITY_OWNER PERMISSION_ROLE ROLE_MEMBER LEGACY_ID_USER \
         END_DATE_DUE PRINCIPAL_END_DATE GROUP_NAME MEMBER_GROUP GROUP_NAMESAKE GROUP_PARENT ROLE_BINDING \
         TARGET_BINDING RESOURCE POSIX_NUMBERING POSIX_OWNER POSIX_CLAIMS POSIX_HOLDER SUBJECT_OWNER IMPORTED_NAME_ID",
    ),
    (
        Warned,
        "SSO, domains and SCIM of organizations",
        "ORGANIZATION_DOMAIN VERIFIED_DOMAIN PROVIDER_ROLES ORGANIZATION_DIRECTORY ORGANIZATION_KEY ORGANIZATION_GROUP \
         ORGANIZATION_LEAVER ORGANIZATION_USER SCIM_USER SCIM_USER_INDEX RETIRED_SLUG",
    ),
    (Warned, "Passwords", "ATTEMPTS"),
    (Warned, "Networks and access policies", "NETWORK ACCESS_POLICY ACCESS_POLICY_INDEX"),
    (
        Warned,
        "Access requests and reviews",
        "GROUP_REQUESTS GROUP_STRICT_MFA ELIGIBLE_GROUP ACCESS_REQUEST UNCONFIRMED_MFA",
    ),
    (
        Warned,
        "Settings and identity providers",
        "SETTINGS SIGN_IN SELF_SERVICE PASSKEYS_ENABLE_MFA REVIEW_MANUAL_GRANTS MFA_FOR_RESOURCE_ROLES \
         STRICT_DELEGATION SESSION_LIMITS OPENID_SETTINGS STATUS_ENABLED PROVIDER PROVIDER_STATE \
         PROVIDER_OPTIONS PROVIDER_MFA HIDDEN_PROVIDER UNROUTED_PROVIDER LOGO_PART ALERT_SETTINGS \
         ENFORCEMENT ENFORCED_DOMAIN RETENTION_CHANGE LDAP_OPTIONS",
    ),
    (
        Warned,
        "Users and groups from SCIM or LDAP",
        "DIRECTORY DIRECTORY_POSIX DIRECTORY_INDEX MANAGED_USER MANAGED_USER_NAME MANAGED_GROUP LDAP_PASSWORD_VERSION \
         LDAP_EVIDENCE LDAP_END_DATE",
    ),
    (Warned, "Memberships from a provider's group mapping", "MAPPED_MEMBER"),
    (Warned, "End dates of deleted users and removed identities", "KEPT_END_DATE FORMER_OWNER"),
    (
        Warned,
        "Who has set a credential",
        "CREDENTIAL_AUTHORS NON_OPERATOR_AUTHORS SOURCE_AUTHORS AUTHORS_COMPLETE REDIRECT_AUTHORS \
         MACHINE_AUTHORS PROMOTION_SWEEP OWN_IDENTITY TRUSTED_EMAIL REPAIR_STEP TRUSTED_AUTHORS KEY_AUTHORS",
    ),
    (
        Warned,
        "Provisioning and offboardings",
        "CLIENT_PROVISIONING PROVISIONING_STATUS USER_LINK GROUP_LINK LINK_REMOTE_ID LINK_WAITING \
         APPLICATION_USE USER_OFFBOARDING OPEN_OFFBOARDING REMOTE_ACCOUNTS DROPPED_TOKENS LINK_EVIDENCE \
         ORPHAN UNTRUSTED_VALUES RESTORED_AT OFFBOARDING_NOTES CONFIRMER_LOGIN LAST_USE STRICT_OFFBOARDING \
         REJECTS_DUPLICATES UNCHECKED_CREATIONS ARRIVED_AT",
    ),
    (
        Harmless,
        "credentials and grants that the copy lacks, and their limits",
        "HOLDER SUBJECT SUBJECT_KEY SUBJECT_KEY_HASH API_KEY API_KEY_HASH LIVE_KEYS CLIENT_SECRET \
         FEDERATED_CREDENTIAL APP_PASSWORD CONSENT REMEMBERED FAILED_CODES WRONG_GUESSES SIGNING_KEY \
         OPENID_KEY SAML_KEY PASSWORD_SOURCE REGISTERED REGISTERED_ATTRIBUTES RESOURCE_CHILD RESOURCE_NESTING",
    ),
    (
        Harmless,
        "no session or token holds in the copy",
        "SESSION PRINCIPAL_SESSION REFRESH SESSION_EXPIRY SESSION_REFRESH SESSION_PROOF ADDED_FACTOR \
         STATUS_LIST STATUS_NEWEST STATUS_INDEX SESSION_STATUS CLIENT_SESSION DEVICE LOGOUT_NOTICE \
         LOGOUT_TARGET LOGOUT_DUE LOGOUT_SWEEP USER_LOGOUT_DUE USED_ASSERTION CLIENT_CUTOFF OPENID_EXPIRY \
         SESSION_TERMS SIGN_IN_TERMS CLAIM_MARK \
         REALM_SIGN_IN SESSION_CLAIMS SAML_SESSION API_SESSION REPLACED_REFRESH REVOCATION_SWEEP PROVIDER_SWEEP \
         SESSION_ORGANIZATION SET_ASIDE_SESSIONS TARGET_ORGANIZATIONS OWN_PAGE_SESSION SESSION_HOOK_VALUES",
    ),
    (
        Harmless,
        "no link, code or invitation holds in the copy",
        "MAIL MAIL_LINK LINK_AUTHOR LINK_LIMIT LINK_CO_AUTHORS LINK_WAY_BACK USER_WAY_BACK INVITATION \
         INVITATION_GROUPS INVITATION_PROFILE INVITATION_END_DATE FIRST_PASSWORD_COUNT SMS_CODE \
         ORGANIZATION_INVITATION INVITING_ORGANIZATION",
    ),
    (
        Harmless,
        "they keep a restore from reviving what the file lacks anyway",
        "TOMBSTONE LASTING_REVOCATION DELETED_LEAVER",
    ),
    (
        Harmless,
        "the other account has its own",
        "ACCOUNT OWNERSHIP MAIL_TEXT SUPPORT_ADDRESS SMS_GATEWAY SMS_GATEWAY_SET WEBHOOK WEBHOOK_HEADER \
         WEBHOOK_OPTIONS KEEP_DELETED_LOGINS ORGANIZATION_ROLES ORGANIZATION_USAGE FOUNDED \
         THEME THEME_CSS THEME_TEXTS THEME_FILE_PART ACCOUNT_THEME CLIENT_THEME CLIENT_SIGN_IN_URL HOOK",
    ),
    (
        Harmless,
        "history, which decides nothing about access",
        "AUDIT AUDIT_HEAD AUDIT_RELEASED GRANTED OPERATOR_GRANTED DELETED_LOGIN FAILED_SIGN_INS POLICY_REPORT PROVIDER_FAILURE \
         LDAP_BIND_LEASES ORGANIZATION_AUDIT HOOK_ACTIVITY CONDITION_REPORT \
         DIRECTORY_ACTIVITY LDAP_SYNC PASSWORD_SOURCE_ERROR SMS_ERROR SMS_USAGE WEBHOOK_STATE DEAD_LETTER DENIAL \
         ALERT_STATE ACCESS_REVIEW ACCESS_REVIEW_PART SELF_DECIDED_REQUEST LDAP_LOSSES LDAP_FRESHNESS LDAP_BIND_FAILURE",
    ),
    (
        Harmless,
        "they are about earlier imports into this account",
        "IMPORT IMPORT_LINE IMPORT_LINE_ROW IMPORT_AUTHOR IMPORT_INVITATION IMPORT_DISABLED IMPORTED_USER \
         IMPORTED_USER_ALIAS IMPORTED_OTHER IMPORTED_GROUP IMPORTED_CLIENT IMPORTED_END_DATE \
         IMPORTED_ENTRY AWAITED_ENTRY DELETED_SERVICE \
         IMPORTED_APPS IMPORTED_IDENTITIES PASSWORD_MIGRATED_AT CLIENT_BASELINE SOURCE_ROLE",
    ),
    (Harmless, "only tests have it", "WIDE_SAMPLE"),
];

#[test]
fn each_table_has_one_export_rule() {
    let declared: Vec<_> = RULES.iter().flat_map(|(_, _, tables)| tables.split(' ')).collect();
    let missing: Vec<_> =
        OF_ACCOUNTS.iter().map(|table| table.name).filter(|name| !declared.contains(name)).collect();

    assert!(missing.is_empty(), "export {missing:?}, or say in `RULES` why not");
    assert_eq!(declared.len(), OF_ACCOUNTS.len(), "a table is listed twice, or is gone");
}

#[test]
fn the_manual_names_each_restriction_that_a_copy_loses() {
    let manual = include_str!("../../../../docs/administer/export.md");
    for (_, row, _) in RULES.iter().filter(|(rule, ..)| *rule == Warned) {
        assert!(manual.contains(&format!("\n| {row} |")), "{row}");
    }
}

/// Does not compile while a field is in neither list.
macro_rules! fields {
    ($row:ident, exported [$($exported:ident),*], left_out [$($left_out:ident),*]) => {
        const _: fn(&$row) = |$row { $($exported: _,)* $($left_out: _,)* }| {};
    };
}

fields!(User, exported [id, name, email, first_name, last_name, status, created_at], left_out [is_root, epoch, updated_at]);
fields!(Password, exported [hash], left_out [set_at, previous]);
fields!(Group, exported [name, description], left_out [id, created_at, updated_at]);
fields!(Role, exported [name, description, permissions], left_out [created_at, updated_at]);
fields!(Membership, exported [], left_out [since]);
fields!(Validity, exported[expires_at], left_out[created_at]);
