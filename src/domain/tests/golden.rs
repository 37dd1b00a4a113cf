//! Compares the encoding of all stored and transmitted types with `golden.txt`, with one sample for each
//! variant.
//!
//! Log entries, rows and replies are read by later releases. So a variant may be added at the end of its enum,
//! and a row type may change under a new version byte. All other changes are errors. If the test fails after
//! such an addition, run `CONCLAVE_GOLDEN=write cargo test golden` and check the difference: it must contain new
//! lines, but no changed ones.

mod access;
mod commands;
mod configuration;
mod console;
mod credentials;
mod directories;
mod end_dates;
mod factors;
mod federation;
mod guards;
mod imports;
mod ldap;
mod ldap_sources;
mod mails;
mod migration;
mod offboarding;
mod openid;
mod provisioning;
mod purges;
mod refusals;
mod resources;
mod revocations;
mod saml;
mod samples;
mod sessions;
mod setup;
mod sms;
mod status_lists;
mod stored;
mod table_rules;
mod variants;
mod webhooks;
mod workloads;

use std::fmt::Write as _;
use std::sync::LazyLock;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::account::AccountState;
use crate::audit::block::{Block, BlockHead};
use crate::audit::{AuditRecord, Chain, Trail, described};
use crate::cluster::SetupOffer;
use crate::key::KeyState;
use crate::level::LEVEL;
use crate::mail::text::TextKind;
use crate::membership::Membership;
use crate::operator::Rights;
use crate::restore::{Cursor, Progress, Restore, RestorePart, Terms, WholeRestore};
use crate::rows::{is_row, prefix_of, tables};
use crate::testing::MemoryRows;
use crate::{AccountId, Action, Rejection, Reply};
use samples as sample;

static GOLDEN: LazyLock<String> = LazyLock::new(|| read("tests/golden/golden.txt"));

#[test]
fn stored_bytes_stay_as_they_are() {
    let actual = lines();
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
        ("Proof", variants::of::<crate::session::Proof>().len(), 10),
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
        ("Why", variants::of::<crate::lockout::Why>().len(), 7),
        ("Trail", variants::of::<Trail>().len(), 2),
        ("TextKind", variants::of::<TextKind>().len(), 32),
    ];
    for (name, now, then) in counts {
        assert_eq!(now, then, "{name} has another number of variants: see the head of domain/level.rs");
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

fn lines() -> String {
    let mut text = String::new();
    variants_of("Action", &sample::actions(), &mut text);
    variants_of("NodeCommand", &sample::node_commands(), &mut text);
    variants_of("GroupCommand", &sample::group_commands(), &mut text);
    variants_of("OpenIdCommand", &openid::commands(), &mut text);
    variants_of("FactorCommand", &factors::commands(), &mut text);
    variants_of("FactorKind", &factors::kinds(), &mut text);
    variants_of("Second", &factors::seconds(), &mut text);
    variants_of("NewKind", &factors::new_kinds(), &mut text);
    variants_of("SignInSetting", &mails::sign_in_settings(), &mut text);
    variants_of("MailCommand", &mails::mail_commands(), &mut text);
    let mut kinds = [TextKind::ALL.as_slice(), &[TextKind::ConfirmSupport]].concat();
    kinds.sort_by_key(|kind| *kind as usize);
    variants_of("TextKind", &kinds, &mut text);
    variants_of("OAuthGrant", &mails::oauth_grants(), &mut text);
    variants_of("Content", &mails::contents(), &mut text);
    variants_of("Notice", &mails::notices(), &mut text);
    variants_of("MailState", &mails::states(), &mut text);
    variants_of("Outcome", &mails::outcomes(), &mut text);
    variants_of("LinkCommand", &mails::link_commands(), &mut text);
    variants_of("Purpose", &mails::purposes(), &mut text);
    variants_of("ConsoleCommand", &console::commands(), &mut text);
    variants_of("OperatorCommand", &console::operator_commands(), &mut text);
    variants_of("WebhookCommand", &webhooks::commands(), &mut text);
    variants_of("WebhookStatus", &webhooks::statuses(), &mut text);
    variants_of("DeletionCommand", &console::deletion_commands(), &mut text);
    variants_of("Rights", &Rights::ALL, &mut text);
    variants_of("Algorithm", &openid::algorithms(), &mut text);
    variants_of("ClientType", &openid::types(), &mut text);
    variants_of("ClientSetting", &openid::settings(), &mut text);
    variants_of("GroupsClaim", &openid::groups_claims(), &mut text);
    variants_of("LogoutScope", &openid::logout_scopes(), &mut text);
    one("Client/groups_claim", &openid::client_with_groups(), &mut text);
    variants_of("GrantType", &openid::grants(), &mut text);
    variants_of("ClientKeys", &openid::keys(), &mut text);
    variants_of("DeviceAnswer", &openid::answers(), &mut text);
    variants_of("Factor", &openid::factors(), &mut text);
    variants_of("Admission", &sample::admissions(), &mut text);
    variants_of("MemberRole", &sample::member_roles(), &mut text);
    variants_of("NodeState", &sample::node_states(), &mut text);
    variants_of("TokenFault", &refusals::token_faults(), &mut text);
    variants_of("Actor", &sample::actors(), &mut text);
    variants_of("Reply", &sample::replies(), &mut text);
    variants_of("Rejection", &refusals::rejections(), &mut text);
    variants_of("Noun", &refusals::nouns(), &mut text);
    variants_of("Resource", &sample::resources(), &mut text);
    variants_of("Principal", &sample::principals(), &mut text);
    variants_of("Proof", &sessions::proofs(), &mut text);
    variants_of("NewRefresh", &sessions::new_refreshes(), &mut text);
    variants_of("Refresh", &sessions::refreshes(), &mut text);
    variants_of("Method", &sessions::methods(), &mut text);
    variants_of("UserStatus", &sample::statuses(), &mut text);
    variants_of("AccountState", &sample::account_states(), &mut text);
    variants_of("KeyAlgorithm", &sample::algorithms(), &mut text);
    variants_of("SealedSecret", &sample::sealed_secrets(), &mut text);
    variants_of("KeyState", &sample::key_states(), &mut text);
    variants_of("Owner", &sample::owners(), &mut text);
    variants_of("Registration", &sample::registrations(), &mut text);
    variants_of("PasswordRule", &sample::password_rules(), &mut text);
    variants_of("TokenProfile", &sessions::token_profiles(), &mut text);
    variants_of("Trail", &sample::trails(), &mut text);
    variants_of("TrailCommand", &sample::trail_commands(), &mut text);
    variants_of("RestoreCommand", &sample::restore_commands(), &mut text);
    variants_of("SetupCommand", &setup::commands(), &mut text);
    variants_of("Why", &sample::reasons(), &mut text);
    one("Command", &sample::command(), &mut text);
    one("Verdict/Ok", &Ok::<_, Rejection>(sample::replies().remove(0)), &mut text);
    one("Verdict/Err", &Err::<crate::Reply, _>(Rejection::Unauthenticated), &mut text);
    access_lines(&mut text);
    provisioning::lines(&mut text);
    imports::lines(&mut text);
    offboarding::lines(&mut text);
    variants_of("IssuerKeys", &workloads::keys(), &mut text);
    variants_of("ResourceCommand", &resources::commands(), &mut text);
    rows(&mut text);
    text
}

fn access_lines(text: &mut String) {
    variants_of("CredentialCommand", &credentials::commands(), text);
    variants_of("SourceKind", &crate::password_source::SourceKind::ALL, text);
    variants_of("SmsCommand", &sms::commands(), text);
    variants_of("SmsProtocol", &sms::protocols(), text);
    variants_of("BindingCommand", &access::binding_commands(), text);
    variants_of("Grantee", &access::grantees(), text);
    variants_of("GrantSource", &access::grant_sources(), text);
    variants_of("DelegationCommand", &access::delegation_commands(), text);
    variants_of("StatusListCommand", &status_lists::commands(), text);
    variants_of("StatusIssuer", &status_lists::ISSUERS, text);
    variants_of("Manages", &access::manages(), text);
    variants_of("UserCommand", &access::user_commands(), text);
    variants_of("DirectoryCommand", &directories::commands(), text);
    variants_of("Provision", &directories::provisions(), text);
    variants_of("LdapSourceCommand", &ldap_sources::commands(), text);
    variants_of("LdapChange", &ldap_sources::changes(), text);
    variants_of("LdapPreset", &crate::directory::ldap::Preset::ALL, text);
    variants_of("LdapAttribute", &crate::directory::ldap::Attribute::ALL, text);
    variants_of("LdapSyncMode", &ldap_sources::MODES, text);
    variants_of("LdapSyncState", &ldap_sources::STATES, text);
    variants_of("FederationCommand", &federation::commands(), text);
    variants_of("ProviderStep", &federation::steps(), text);
    variants_of("ProviderKind", federation::KINDS, text);
    variants_of("OAuthKind", &federation::OAUTH_KINDS, text);
    variants_of("ProviderProtocol", &federation::protocols(), text);
    variants_of("ProtocolChanges", &federation::protocol_changes(), text);
    variants_of("LinkPolicy", &crate::federation::LinkPolicy::ALL, text);
    variants_of("Wanted", &federation::WANTED, text);
    variants_of("ProviderDenial", &federation::DENIALS, text);
    variants_of("ClientOption", &[access::options(), migration::options()].concat(), text);
    variants_of("ConfigurationCommand", &[configuration::command(), configuration::count_guesses()], text);
    variants_of("Object", &configuration::objects(), text);
    variants_of("KeycloakSetting", &migration::keycloak_settings(), text);
    one("ImportedClient", &migration::imported_client(), text);
    variants_of("Assurance", &crate::openid::assurance::Assurance::ALL, text);
    variants_of("SamlCommand", &saml::commands(), text);
    variants_of("SamlSetting", &saml::settings(), text);
    variants_of("SamlBinding", &saml::BINDINGS, text);
    variants_of("NameIdFormat", &saml::FORMATS, text);
    variants_of("SignedPart", &saml::PARTS, text);
    variants_of("SamlKeyOwner", &saml::owners(), text);
    variants_of("SharedGroups", &access::shared_groups(), text);
    variants_of("LauncherSetting", &access::launcher_settings(), text);
    variants_of("LdapCommand", &ldap::commands(), text);
    variants_of("PosixSweep", &ldap::sweeps(), text);
    guards::lines(text);
    variants_of("PurgeCommand", &purges::commands(), text);
    variants_of("Purge", &purges::purges(), text);
    variants_of("SessionSelection", &purges::selections(), text);
    variants_of("VoidRange", &purges::ranges(), text);
    variants_of("EndDateCommand", &end_dates::commands(), text);
    variants_of("RevocationSweep", &openid::revocation_sweeps(), text);
    variants_of("Source", &access::sources(), text);
    variants_of("Destination", &access::destinations(), text);
    writeln!(text, "binding-key {}", hex(&access::binding_key().to_bytes())).unwrap();
}

/// Writes one line for each variant. Fails if a variant has no sample, or if the order differs.
fn variants_of<V>(name: &str, samples: &[V], text: &mut String)
where
    V: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug,
{
    let variants = variants::of::<V>();
    assert_eq!(
        variants.len(),
        samples.len(),
        "{name} needs a sample in golden/samples.rs for each of {variants:?}"
    );
    for (at, (variant, value)) in variants.iter().zip(samples).enumerate() {
        let bytes = postcard::to_stdvec(value).unwrap();
        assert_eq!(usize::from(bytes[0]), at, "the {at}th sample of {name} must be a {variant}");
        one(&format!("{name}::{variant}"), value, text);
    }
}

fn one<V: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(
    name: &str,
    value: &V,
    text: &mut String,
) {
    let bytes = postcard::to_stdvec(value).unwrap();
    assert_eq!(&postcard::from_bytes::<V>(&bytes).unwrap(), value, "{name} is not what it was");
    writeln!(text, "{name} {}", hex(&bytes)).unwrap();
}

/// Writes a row of each table of an account, with its key.
#[expect(clippy::too_many_lines, reason = "one line for each table")]
fn rows(text: &mut String) {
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
        AUDIT_RELEASED(b"trail") = stored::released();
        GROUP(b"id") = stored::stored_group();
        GROUP_NAME(b"name") = sample::group();
        GROUP_NAMESAKE(b"key") = ();
        GRANTED(b"key") = access::granted();
        VOID(b"path") = purges::void();
        VOID_KEPT(b"path") = 300;
        PURGE(b"key") = purges::task();
        LIVE_KEYS(b"owner") = purges::live_keys();
        EXPIRY(end_dates::KEY) = sample::at();
        END_DATE(end_dates::KEY) = sample::at();
        END_DATE_DUE(b"key") = ();
        PRINCIPAL_END_DATE(b"key") = ();
        GROUP_MEMBER(b"key") = Membership { since: sample::at() };
        MEMBER_GROUP(b"key") = ();
        WEBHOOK(b"id") = webhooks::stored_webhook();
        WEBHOOK_STATE(b"id") = webhooks::stored_state();
        DEAD_LETTER(b"path") = webhooks::stored_letter();
        WEBHOOK_HEADER(webhooks::webhook().uuid().as_bytes()) = webhooks::stored_header();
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
        LOGOUT_DUE(b"key") = ();
        LOGOUT_SWEEP(b"scope") = openid::stored_sweep();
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
        CLIENT_LDAP(b"id") = crate::ldap::Ldap { has_posix: true };
        APP_PASSWORD(b"ids") = ldap::app_password();
        POSIX_NUMBERING(b"") = ldap::numbering();
        POSIX_NUMBER(b"id") = 100_300;
        POSIX_OWNER(&100_300_u32.to_be_bytes()) = samples::uuid(1);
        CLIENT_CLAIMS(b"id") = access::claims();
        CLIENT_API_ACCESS(b"id") = access::api_access();
        CLIENT_INTEGRATION(b"id") = access::integration();
        OWNERSHIP(b"object") = configuration::ownership();
        WRONG_GUESSES(b"principal") = configuration::wrong_guesses();
        CLIENT_PREFIXES(b"id") = migration::prefixes();
        CLIENT_LEGACY_SUBJECT(b"id") = ();
        CLIENT_KEYCLOAK(b"id") = migration::keycloak();
        IMPORTED_CLIENT(b"id") = migration::mark();
        LEGACY_ID(b"id") = "auth0|42".to_owned();
        LEGACY_ID_USER(b"auth0|42") = sample::user();
        SOURCE_ROLE(b"name") = "Release Manager".to_owned();
        INVITATION_GROUPS(b"serial") = vec![sample::group()];
        INVITATION_PROFILE(b"serial") = mails::profile();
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
        PROVIDER(b"id") = federation::provider();
        PROVIDER_STATE(b"id") = federation::state();
        PROVIDER_SWEEP(b"id") = federation::sweep();
        PROVIDER_FAILURE(b"id") = federation::failure();
        IDENTITY(b"id") = federation::identity();
        IDENTITY_OWNER(b"id") = sample::user();
        OWN_IDENTITY(b"ids") = ();
        MAPPED_MEMBER(b"ids") = federation::identity().id;
        CREDENTIAL_AUTHORS(b"id") = guards::authors();
        REPAIR_STEP(b"id") = guards::repair_step();
        LASTING_REVOCATION(b"id") = guards::lasting_revocation();
        PROVIDER_OPTIONS(b"id") = federation::options();
        PROVIDER_MFA(b"id") = federation::via().provider;
        PASSKEYS_ENABLE_MFA(&[]) = true;
        SESSION_LIMITS(&[]) = mails::session_limits();
        WAS_DISABLED(b"id") = ();
        APPLICATION_USE(b"path") = offboarding::application_use();
        USER_OFFBOARDING(b"id") = offboarding::stored();
        OPEN_OFFBOARDING(b"id") = ();
        USER_LOGOUT_DUE(b"path") = ();
        FAILED_SIGN_INS(b"id") = mails::failed_sign_ins();
        REVOCATION_SWEEP(&[]) = openid::revocation_sweeps().remove(1);
        FEDERATED_CREDENTIAL(b"path") = workloads::stored();
        REGISTERED(b"record/42") = resources::registered();
        REGISTERED_ATTRIBUTES(b"record/42") = access::attributes();
        RESOURCE_CHILD(b"folder/7\0record/42") = ();
        RESOURCE_NESTING(b"folder\0record") = 300;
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
    let next = Cursor { table: 0x10, after: Some(b"key".to_vec()) };
    let progress = Progress { whole, origin: sample::origin(), rows_per_step: 303, is_known: true, next };
    tables::RESTORE_PROGRESS.put(rows, b"account", &progress).unwrap();
    put("RESTORE_PROGRESS", rows, text);
    let providers = vec![federation::provider().reference()];
    let terms = Terms { keeps_disabled: true, providers, is_foreign: false, is_halted: true };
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

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").unwrap();
        text
    })
}
