//! The lines of `golden.txt` for the rows of each table.

use std::fmt::Write as _;

use super::{
    access, configuration, console, credentials, directories, end_dates, factors, federation, guards, hex,
    imports, ldap, ldap_sources, mails, migration, offboarding, openid, organizations, provisioning, purges,
    resources, saml, samples, samples as sample, setup, sms, status_lists, stored, webhooks, workloads,
};
use crate::account::AccountState;
use crate::audit::{Chain, Trail};
use crate::cluster::SetupOffer;
use crate::key::KeyState;
use crate::level::LEVEL;
use crate::membership::Membership;
use crate::operator::Rights;
use crate::restore::changed_rights::ChangedRights;
use crate::restore::{ApiKeys, Cursor, Progress, Restore, RestorePart, Terms, WholeRestore};
use crate::rows::{is_row, prefix_of, tables};
use crate::testing::MemoryRows;

/// Writes a row of each table of an account, with its key.
#[expect(clippy::too_many_lines, reason = "one line for each table")]
pub(super) fn lines(text: &mut String) {
    let rows = &mut MemoryRows::of_the_first_release();
    let account = sample::account();
    let closed = AccountState::Closed { at: sample::at() };
    macro_rules! rows {
        ($($table:ident ( $rest:expr ) = $value:expr;)*) => {$(
            tables::$table.put(rows, account, $rest, &$value).unwrap();
            put(stringify!($table), rows, text);
        )*};
    }
    rows! {
        ACCOUNT(&[]) = stored::stored_account(AccountState::Open);
        ACCOUNT(&[]) = stored::stored_account(closed);
        USER(b"id") = stored::stored_user();
        USER_NAME(b"name") = sample::user();
        USER_EMAIL(b"email") = sample::user();
        PASSWORD(b"id") = stored::stored_password();
        HASH_KEY(b"id") = credentials::key();
        PASSWORD_SOURCE(&[]) = credentials::source();
        AWAITED_PASSWORD(b"id") = credentials::awaited();
        PASSWORD_SOURCE_ERROR(&[]) = credentials::error();
        SMS_GATEWAY(&[]) = sms::gateway();
        SMS_ERROR(&[]) = sms::error();
        SMS_USAGE(b"id") = sms::usage();
        SMS_CODE(b"id") = sms::sent_code();
        SMS_GATEWAY_SET(&[]) = ();
        FACTOR_DEMAND(b"id") = ();
        IMPORT(b"id") = imports::stored();
        IMPORT_LINE(b"path") = imports::line();
        IMPORT_AUTHOR(b"id") = imports::author();
        IMPORT_INVITATION(b"id") = ();
        IMPORTED_USER(b"hash") = imports::mark();
        IMPORTED_OTHER(b"hash") = ();
        IMPORT_ARRIVAL(b"id") = sample::at();
        IMPORTED_GROUP(b"hash") = imports::mark().groups[0];
        IMPORTED_USER_ALIAS(b"hash") = [7; 16];
        IMPORTED_END_DATE(b"hash") = sample::at();
        IMPORTED_APPS(b"id") = imports::apps();
        IMPORTED_IDENTITIES(b"id") = imports::identities();
        IMPORTED_ENTRY(b"id") = Some(*imports::mark().user.uuid());
        AWAITED_ENTRY(b"id") = imports::mark().user;
        PASSWORD_MIGRATED_AT(b"id") = sample::at();
        CLIENT_BASELINE(b"id") = imports::client_baseline();
        IMPORT_LINE_ROW(b"path") = 300;
        IMPORT_DISABLED(b"id") = 300;
        ATTEMPTS(b"id") = stored::attempts();
        FACTOR(b"path") = factors::stored_factor();
        FAILED_CODES(b"id") = factors::stored_attempts();
        HOLDER(&[]) = stored::holder();
        SETTINGS(&[]) = stored::settings();
        SUBJECT(b"id") = stored::stored_subject();
        SUBJECT_KEY(b"path") = stored::stored_subject_key();
        SUBJECT_KEY_HASH(b"hash") = (sample::subject(), sample::api_key());
        SERVICE(b"id") = stored::stored_service();
        SERVICE_NAME(b"name") = sample::service();
        API_KEY(b"path") = stored::stored_api_key();
        API_KEY_HASH(b"hash") = (sample::service(), sample::api_key());
        ROLE(b"name") = stored::stored_role();
        PERMISSION_ROLE(b"key") = ();
        MEMBERSHIP(b"key") = Membership { since: sample::at() };
        ROLE_MEMBER(b"key") = ();
        SESSION(b"id") = stored::stored_session();
        PRINCIPAL_SESSION(b"key") = ();
        REFRESH(b"hash") = stored::pointer();
        SESSION_EXPIRY(b"key") = ();
        SESSION_REFRESH(b"key") = sample::secret();
        SIGNING_KEY(b"kid") = stored::stored_key(KeyState::Signing);
        AUDIT_HEAD(b"trail") = stored::audit_head();
        AUDIT(b"sequence") = stored::audit_record();
        DENIAL(b"sequence") = stored::audit_record();
        AUDIT_RELEASED(b"trail") = stored::released();
        GROUP(b"id") = stored::stored_group();
        GROUP_NAME(b"name") = sample::group();
        GROUP_NAMESAKE(b"key") = ();
        GRANTED(b"key") = access::granted();
        OPERATOR_GRANTED(b"id") = access::granted();
        VOID(b"path") = purges::void();
        VOID_KEPT(b"path") = 300;
        PURGE(b"key") = purges::task();
        LIVE_KEYS(b"owner") = purges::live_keys();
        EXPIRY(end_dates::KEY) = sample::at();
        END_DATE(end_dates::KEY) = sample::at();
        KEPT_END_DATE(end_dates::KEY) = sample::at();
        END_DATE_DUE(b"key") = ();
        PRINCIPAL_END_DATE(b"key") = ();
        GROUP_MEMBER(b"key") = Membership { since: sample::at() };
        MEMBER_GROUP(b"key") = ();
        WEBHOOK(b"id") = webhooks::stored_webhook();
        WEBHOOK_STATE(b"id") = webhooks::stored_state();
        DEAD_LETTER(b"path") = webhooks::stored_letter();
        WEBHOOK_HEADER(webhooks::webhook().uuid().as_bytes()) = webhooks::stored_header();
        WEBHOOK_OPTIONS(b"id") = webhooks::stored_options();
        CLIENT_PROVISIONING(b"id") = provisioning::settings();
        PROVISIONING_STATUS(b"id") = provisioning::status();
        USER_LINK(&[7; 32]) = provisioning::user_link();
        GROUP_LINK(&[7; 32]) = provisioning::group_link();
        LINK_REMOTE_ID(b"key") = samples::uuid(1);
        LINK_WAITING(b"key") = ();
        DELETION(sample::user().uuid().as_bytes()) = console::stored_deletion();
        OPENID_KEY(b"kid") = openid::stored_key();
        OPENID_CLIENT(b"id") = openid::stored_client();
        CLIENT_SECRET(b"path") = openid::stored_secret();
        CLIENT_SESSION(b"id") = openid::stored_session();
        SESSION_PROOF(b"id") = openid::stored_proof();
        OPENID_SETTINGS(b"") = openid::stored_settings();
        CONSENT(b"key") = openid::stored_consent();
        DEVICE(b"hash") = openid::stored_device();
        RESOURCE(b"uri") = openid::stored_owner();
        LOGOUT_NOTICE(b"key") = ();
        LOGOUT_TARGET(b"key") = openid::stored_target();
        REALM_SIGN_IN(b"key") = crate::openid::realm::RealmSignIn { expires_at: sample::at() };
        LOGOUT_DUE(b"key") = ();
        LOGOUT_SWEEP(b"scope") = openid::stored_sweep();
        SESSION_CLAIMS(b"id") = openid::stored_claims();
        USED_ASSERTION(b"digest") = openid::stored_assertion();
        CLIENT_CUTOFF(b"id") = openid::stored_cutoff();
        OPENID_EXPIRY(b"key") = ();
        OWN_EMAIL(b"id") = sample::email();
        SIGN_IN(&[]) = mails::stored_policy();
        MAIL_LINK(b"path") = mails::stored_link();
        CONFIRMED_EMAIL(b"id") = mails::stored_confirmed();
        SELF_SERVICE(&[]) = crate::self_service::SelfService { changes_names: false, changes_email: true };
        LINK_AUTHOR(b"serial") = crate::Principal::User(sample::user());
        VOUCHED_EMAIL(b"id") = sample::email();
        REMEMBERED(b"path") = factors::stored_device();
        ADDED_FACTOR(b"id") = factors::factor();
        REPLACED_REFRESH(b"key") = sample::at();
        TRUSTED_EMAIL(b"id") = crate::factor::TrustedEmail::only(Some(sample::email()));
        MAIL(b"serial") = mails::stored_mail();
        INVITATION(b"serial") = mails::stored_invitation();
        MAIL_TEXT(b"path") = mails::stored_text();
        SUPPORT_ADDRESS(&[]) = sample::email();
        USER_LANGUAGE(b"id") = sample::label();
        LINK_WAY_BACK(b"serial") = mails::way_back();
        USER_WAY_BACK(b"id") = mails::way_back();
        GROUP_CHILD(b"key") = Membership { since: sample::at() };
        GROUP_PARENT(b"key") = ();
        BINDING(b"key") = access::validity();
        ROLE_BINDING(b"key") = ();
        TARGET_BINDING(b"key") = ();
        ROLE_MANAGES(b"name") = access::manages().remove(1);
        STRICT_DELEGATION(&[]) = true;
        STATUS_ENABLED(&[]) = true;
        DELETED_LOGIN(b"id") = console::deleted_login();
        KEEP_DELETED_LOGINS(&[]) = console::keeping();
        STATUS_LIST(b"id") = status_lists::LIST;
        STATUS_NEWEST(&status_lists::LIST.series.key()) = status_lists::ENTRY.list;
        STATUS_INDEX(&status_lists::ENTRY.key()) = sample::session();
        SESSION_STATUS(b"id") = status_lists::ENTRY;
        USER_ATTRIBUTES(b"id") = access::attributes();
        CLIENT_ACCESS(b"id") = access::access();
        CLIENT_SHARED_GROUPS(b"id") = access::shared_groups().remove(1);
        CLIENT_LAUNCHER(b"id") = access::launcher();
        CLIENT_SAML(b"id") = saml::application();
        SAML_KEY(&saml::owner().row_key(saml::KEY)) = saml::key();
        SAML_SESSION(b"ids") = saml::stored_session();
        CLIENT_PROXY(b"id") = access::proxy();
        CLIENT_PREFLIGHTS(b"id") = ();
        CLIENT_PROFILE(b"id") = crate::openid::profile::SecurityProfile::Fapi2;
        CLIENT_LDAP(b"id") = crate::ldap::Ldap { has_posix: true };
        APP_PASSWORD(b"ids") = ldap::app_password();
        POSIX_NUMBERING(b"") = ldap::numbering();
        POSIX_NUMBER(b"id") = 100_300;
        POSIX_OWNER(&100_300_u32.to_be_bytes()) = samples::uuid(1);
        CLIENT_ID_RANGES(b"id") = ldap::id_ranges();
        POSIX_CLAIMS(b"id") = ldap::claims();
        POSIX_HOLDER(b"id") = ();
        DIRECTORY_POSIX(b"id") = ();
        CLIENT_CLAIMS(b"id") = access::claims();
        CLIENT_API_ACCESS(b"id") = access::api_access();
        CLIENT_INTEGRATION(b"id") = access::integration();
        OWNERSHIP(b"object") = configuration::ownership();
        WRONG_GUESSES(b"principal") = configuration::wrong_guesses();
        CLIENT_PREFIXES(b"id") = migration::prefixes();
        CLIENT_LEGACY_SUBJECT(b"id") = ();
        CLIENT_KEYCLOAK(b"id") = migration::keycloak();
        CLIENT_KEYCLOAK_EXTRAS(b"id") = migration::keycloak_extras();
        CLIENT_SUBJECT(b"id") = crate::openid::mapping::Source::Login;
        SUBJECT_OWNER(b"id") = Some(sample::user());
        IMPORTED_CLIENT(b"id") = migration::mark();
        LEGACY_ID(b"id") = "auth0|42".to_owned();
        DELETED_SERVICE(b"id") = ();
        LEGACY_ID_USER(b"auth0|42") = sample::user();
        IMPORTED_NAME_ID(b"id") = "G-42".to_owned();
        SOURCE_ROLE(b"name") = "Release Manager".to_owned();
        INVITATION_GROUPS(b"serial") = vec![sample::group()];
        INVITATION_PROFILE(b"serial") = mails::profile();
        INVITATION_END_DATE(b"serial") = sample::at();
        FIRST_PASSWORD_COUNT(&[]) = crate::mail::first_password::DailyCount { since: sample::at(), sent: 3 };
        API_SESSION(b"id") = access::api_session();
        LINK_LIMIT(b"serial") = (sample::session(), access::api_session());
        DIRECTORY(b"id") = directories::directory();
        DIRECTORY_ACTIVITY(b"id") = directories::activity();
        DIRECTORY_INDEX(&directories::index_key()) = ();
        MANAGED_USER(b"id") = directories::managed_user();
        MANAGED_USER_NAME(b"name") = sample::user();
        MANAGED_GROUP(b"id") = directories::managed_group();
        LEAVER(b"id") = directories::leaver();
        DELETED_LEAVER(b"id") = sample::service();
        LDAP_SYNC(b"id") = ldap_sources::run();
        LDAP_PASSWORD_VERSION(b"id") = 300;
        LDAP_EVIDENCE(b"id") = ldap_sources::evidence();
        LDAP_BIND_FAILURE(b"id") = ldap_sources::bind_failure();
        LDAP_END_DATE(b"id") = ldap_sources::end_date();
        LDAP_BIND_LEASES(b"id") = ldap_sources::bind_leases();
        PROVIDER(b"id") = federation::provider();
        PROVIDER_STATE(b"id") = federation::state();
        PROVIDER_SWEEP(b"id") = federation::sweep();
        PROVIDER_FAILURE(b"id") = federation::failure();
        IDENTITY(b"id") = federation::identity();
        IDENTITY_OWNER(b"id") = sample::user();
        FORMER_OWNER(b"id") = sample::user();
        TOMBSTONE(b"ids") = ();
        OWN_IDENTITY(b"ids") = ();
        MAPPED_MEMBER(b"ids") = federation::identity().id;
        CREDENTIAL_AUTHORS(b"id") = guards::authors();
        MACHINE_AUTHORS(b"path") = guards::machine_authors();
        NON_OPERATOR_AUTHORS(b"id") = guards::authors();
        SOURCE_AUTHORS(&[]) = guards::machine_authors().of_tokens;
        AUTHORS_COMPLETE(&[]) = ();
        REDIRECT_AUTHORS(b"id") = guards::redirect_authors();
        LINK_CO_AUTHORS(b"serial") = guards::machine_authors().of_tokens;
        PROMOTION_SWEEP(&[]) = guards::promotion_sweep();
        REVIEW_MANUAL_GRANTS(&[]) = true;
        STRICT_OFFBOARDING(&[]) = true;
        MFA_FOR_RESOURCE_ROLES(&[]) = true;
        REPAIR_STEP(b"id") = guards::repair_step();
        LASTING_REVOCATION(b"id") = guards::lasting_revocation();
        PROVIDER_OPTIONS(b"id") = federation::options();
        LDAP_OPTIONS(b"id") = ldap_sources::options();
        LDAP_LOSSES(b"id") = ldap_sources::losses();
        LDAP_FRESHNESS(b"id") = ldap_sources::freshness();
        HIDDEN_PROVIDER(b"id") = ();
        LOGO_PART(b"0") = b"PNG".to_vec();
        PROVIDER_MFA(b"id") = federation::via().provider;
        PASSKEYS_ENABLE_MFA(&[]) = true;
        SESSION_LIMITS(&[]) = mails::session_limits();
        WAS_DISABLED(b"id") = ();
        APPLICATION_USE(b"path") = offboarding::application_use();
        REMOTE_ACCOUNTS(b"path") = offboarding::remote_accounts();
        DROPPED_TOKENS(b"id") = offboarding::stored().ended_at;
        USER_OFFBOARDING(b"id") = offboarding::stored();
        OFFBOARDING_NOTES(b"id") = offboarding::notes();
        CONFIRMER_LOGIN(b"path") = offboarding::confirmer_login();
        LAST_USE(b"path") = offboarding::stored().ended_at;
        LINK_EVIDENCE(&[7; 32]) = provisioning::evidence();
        ORPHAN(b"path") = provisioning::orphan();
        UNTRUSTED_VALUES(b"id") = provisioning::user_values();
        REJECTS_DUPLICATES(b"id") = ();
        RESTORED_AT(&[]) = provisioning::settings().created_at;
        OPEN_OFFBOARDING(b"id") = ();
        USER_LOGOUT_DUE(b"path") = ();
        FAILED_SIGN_INS(b"id") = mails::failed_sign_ins();
        ALERT_SETTINGS(&[]) = super::alerts::SETTINGS;
        ALERT_STATE(b"key") = super::alerts::row();
        ACCESS_REVIEW(b"key") = super::access_reviews::row();
        ACCESS_REVIEW_PART(b"key") = super::access_reviews::part();
        GROUP_REQUESTS(&[7; 16]) = super::access_requests::settings();
        ELIGIBLE_GROUP(&[7; 32]) = ();
        ACCESS_REQUEST(b"key") = super::access_requests::row();
        REVOCATION_SWEEP(&[]) = openid::revocation_sweeps().remove(1);
        FEDERATED_CREDENTIAL(b"path") = workloads::stored();
        REGISTERED(b"record/42") = resources::registered();
        REGISTERED_ATTRIBUTES(b"record/42") = access::attributes();
        RESOURCE_CHILD(b"folder/7\0record/42") = ();
        RESOURCE_NESTING(b"folder\0record") = 300;
        NETWORK(b"name") = super::access_policies::network();
        ACCESS_POLICY(b"name") = super::access_policies::row();
        ACCESS_POLICY_INDEX(b"h") = super::access_policies::index_rows().remove(0);
        SESSION_TERMS(b"id") = super::access_policies::session_terms();
        SIGN_IN_TERMS(b"key") = super::access_policies::sign_in_terms();
        POLICY_REPORT(b"key") = crate::access_policy::report::LastSeen(sample::at());
        CLIENT_SENDS_ADDRESS(b"id") = ();
        CLIENT_CONTACT(b"id") = sample::label();
        WITHHOLDS_SCOPES(b"id") = true;
        CLIENT_TRACKS_CLAIMS(b"id") = ();
        CLIENT_NO_ACCOUNTS(b"id") = ();
        CLAIM_MARK(b"rviewer") = crate::openid::claimed::ClaimMark { expires_at: sample::at() };
        GROUP_STRICT_MFA(&[7; 16]) = ();
        UNCONFIRMED_MFA(&[7; 16]) = ();
        RETENTION_CHANGE(b"") = super::access_requests::retention_change();
        UNROUTED_PROVIDER(b"id") = true;
        ENFORCEMENT(b"id") = federation::enforcement();
        ENFORCED_DOMAIN(b"key") = federation::reference().id;
        UNCHECKED_CREATIONS(b"id") = true;
        ARRIVED_AT(&[]) = sample::at();
        TRUSTED_AUTHORS(b"id") = super::access_reviews::trusted_authors();
        KEY_AUTHORS(b"path") = guards::machine_authors();
        SELF_DECIDED_REQUEST(b"id") = ();
        ORGANIZATION(b"id") = organizations::organization();
        ORGANIZATION_SLUG(b"slug") = sample::group();
        RETIRED_SLUG(b"slug") = ();
        ORGANIZATION_COUNT(&[]) = 300;
        GROUP_OWNER(b"id") = sample::group();
        ORGANIZATION_ROLES(&[]) = vec![sample::role()];
        ORGANIZATION_ADMIN(&[7; 32]) = ();
        ORGANIZATION_LEAVER(&[7; 32]) = crate::organization::leaving::Leaver { is_by_scim: true, is_removed: false };
        ORGANIZATION_USER(&[7; 32]) = ();
        FOUNDED(&[7; 32]) = ();
        ORGANIZATION_GROUP(&[7; 32]) = organizations::scim_group();
        ORGANIZATION_INVITATION(b"path") = organizations::invitation();
        INVITING_ORGANIZATION(b"id") = sample::group();
        ORGANIZATION_USAGE(b"e") = crate::organization::quota::Usage { since: sample::at(), count: 300 };
        ORGANIZATION_DOMAIN(b"path") = organizations::domain();
        VERIFIED_DOMAIN(b"name") = sample::group();
        PROVIDER_ROLES(b"id") = organizations::role_mapping();
        ORGANIZATION_DIRECTORY(&[7; 32]) = organizations::directory();
        ORGANIZATION_KEY(b"hash") = (sample::group(), sample::service());
        SCIM_USER(&[7; 32]) = organizations::scim_user();
        SCIM_USER_INDEX(b"path") = ();
        CLIENT_ORGANIZATIONS(b"id") = organizations::CLIENT_SETTINGS;
        SESSION_ORGANIZATION(b"id") = sample::group();
        TARGET_ORGANIZATIONS(b"key") = organizations::target();
        SET_ASIDE_SESSIONS(b"id") = vec![(sample::user(), sample::session())];
        ORGANIZATION_AUDIT(b"id") = vec![0, 300];
        WIDE_SAMPLE(b"id") = 300;
    }
    cluster_rows(rows, text);
    let chain = Chain { account, trail: Trail::Acts };
    let hash = chain.hash_of(&stored::audit_record());
    writeln!(text, "audit-hash {}", hex(&hash)).unwrap();
    for (name, principal) in ["user", "service", "subject"].iter().zip(sample::principals()) {
        writeln!(text, "principal-key/{name} {}", hex(&principal.key())).unwrap();
    }
}

/// The same for the tables of the whole cluster.
fn cluster_rows(rows: &mut MemoryRows, text: &mut String) {
    let account = sample::account();
    tables::ROOT_EMAIL.put(rows, b"email", &account).unwrap();
    put("ROOT_EMAIL", rows, text);
    tables::CLUSTER_SECRETS.put(rows, &[], &sample::cluster_secrets()).unwrap();
    put("CLUSTER_SECRETS", rows, text);
    tables::HOLDER_KEY.put(rows, b"hash", &account).unwrap();
    put("HOLDER_KEY", rows, text);
    tables::HOLDER_RECOVERY.put(rows, b"hash", &account).unwrap();
    put("HOLDER_RECOVERY", rows, text);
    tables::NODE.put(rows, &300_u64.to_be_bytes(), &stored::node()).unwrap();
    put("NODE", rows, text);
    tables::JOIN_TOKEN.put(rows, b"id", &stored::join_token()).unwrap();
    put("JOIN_TOKEN", rows, text);
    tables::NODE_AUTHORITY.put(rows, &[], &sample::node_authority()).unwrap();
    put("NODE_AUTHORITY", rows, text);
    let offer = SetupOffer { secret: sample::secret(), expires_at: sample::at() };
    tables::SETUP_OFFER.put(rows, &[], &offer).unwrap();
    put("SETUP_OFFER", rows, text);
    tables::OPENID_BASE.put(rows, &[], &openid::base()).unwrap();
    put("OPENID_BASE", rows, text);
    tables::REALM_ISSUER.put(rows, b"account", &sample::label()).unwrap();
    put("REALM_ISSUER", rows, text);
    tables::REALM_PATH.put(rows, b"path", &crate::AccountId::DEFAULT).unwrap();
    put("REALM_PATH", rows, text);
    tables::MAIL_SERVER.put(rows, &[], &mails::stored_server()).unwrap();
    put("MAIL_SERVER", rows, text);
    tables::MAIL_OAUTH.put(rows, &[], &mails::stored_oauth()).unwrap();
    put("MAIL_OAUTH", rows, text);
    tables::MAIL_DUE.put(rows, b"path", &sample::at()).unwrap();
    put("MAIL_DUE", rows, text);
    tables::OPERATOR.put(rows, b"id", &Rights::Operate).unwrap();
    put("OPERATOR", rows, text);
    tables::LEADER_WORK.put(rows, b"key", &()).unwrap();
    put("LEADER_WORK", rows, text);
    let restore = Restore { id: sample::restore(), begun_at: sample::at(), parts: 300, rows: 301 };
    tables::RESTORE.put(rows, account.as_bytes(), &restore).unwrap();
    put("RESTORE", rows, text);
    let part = RestorePart { rows: vec![sample::restored_row()] };
    tables::RESTORE_PART.put(rows, b"path", &part).unwrap();
    put("RESTORE_PART", rows, text);
    let whole = WholeRestore { id: sample::restore(), parts: 300, rows: 301, backup: 302 };
    let next = Cursor { table: tables::USER.tag(), after: Some(b"key".to_vec()) };
    let progress = Progress {
        whole,
        origin: sample::origin(),
        rows_per_step: 303,
        is_known: true,
        next,
        rights: ChangedRights::default(),
    };
    tables::RESTORE_PROGRESS.put(rows, b"account", &progress).unwrap();
    put("RESTORE_PROGRESS", rows, text);
    let providers = vec![federation::provider().reference()];
    let terms = Terms {
        keeps_disabled: true,
        providers,
        is_foreign: false,
        is_halted: true,
        api_keys: ApiKeys::InBoth,
    };
    tables::RESTORE_TERMS.put(rows, b"account", &terms).unwrap();
    put("RESTORE_TERMS", rows, text);
    tables::SIGN_UP.put(rows, &[], &setup::SIGN_UP).unwrap();
    put("SIGN_UP", rows, text);
    tables::MAIN_ACCOUNT.put(rows, &[], &account).unwrap();
    put("MAIN_ACCOUNT", rows, text);
    tables::SLUG.put(rows, b"slug", &account).unwrap();
    put("SLUG", rows, text);
    tables::ACCOUNT_SLUG.put(rows, b"account", &setup::slug()).unwrap();
    put("ACCOUNT_SLUG", rows, text);
    tables::LEVEL.put(rows, &[], &300).unwrap();
    put("LEVEL", rows, text);
    tables::USES_TRACKED_SINCE.put(rows, &[], &sample::at()).unwrap();
    put("USES_TRACKED_SINCE", rows, text);
    tables::NAMES_TRACKED_SINCE.put(rows, &[], &sample::at()).unwrap();
    put("NAMES_TRACKED_SINCE", rows, text);
    tables::HAS_EARLIER_DEFAULTS.put(rows, &[], &()).unwrap();
    put("HAS_EARLIER_DEFAULTS", rows, text);
    tables::TEST_COPY.put(rows, &[], &()).unwrap();
    put("TEST_COPY", rows, text);
    tables::INHERITED_ISSUER.put(rows, &[], &uuid::Uuid::from_u128(1)).unwrap();
    put("INHERITED_ISSUER", rows, text);
    tables::LEASE_ROSTER.put(rows, &[], &sample::lease_roster()).unwrap();
    put("LEASE_ROSTER", rows, text);
    tables::LEASE_WAITING.put(rows, &[], &()).unwrap();
    put("LEASE_WAITING", rows, text);
    tables::LEASE_SETTING.put(rows, b"node", &Some(300)).unwrap();
    put("LEASE_SETTING", rows, text);
    tables::TENANT_TOKEN.put(rows, b"hash", &Some(setup::tenant_token())).unwrap();
    put("TENANT_TOKEN", rows, text);
    let usage =
        crate::tenant_token::TokenUsage { name: sample::label(), max_accounts: Some(300), created: 2 };
    tables::TOKEN_USAGE.put(rows, b"id", &usage).unwrap();
    put("TOKEN_USAGE", rows, text);
    tables::TOKEN_ACCOUNT.put(rows, b"key", &account).unwrap();
    put("TOKEN_ACCOUNT", rows, text);
    tables::ACCOUNT_TOKEN.put(rows, b"account", &setup::tenant_token().id).unwrap();
    put("ACCOUNT_TOKEN", rows, text);
    tables::KEY_COPY.put(rows, b"key", &()).unwrap();
    put("KEY_COPY", rows, text);
}

/// Removes the only row and writes it to the text.
fn put(table: &str, rows: &mut MemoryRows, text: &mut String) {
    let (key, row) = rows.rows.pop_first().unwrap();
    assert!(rows.rows.is_empty());
    let key = match key.strip_prefix(&prefix_of(sample::account())[..]) {
        Some(rest) => {
            assert!(is_row(rest, &row.value, LEVEL), "{table} is not among the tables that are restored");
            format!("a/account/{}", hex(rest))
        }
        None => hex(&key),
    };
    writeln!(text, "row/{table} {key} {}", hex(&row.value)).unwrap();
}
