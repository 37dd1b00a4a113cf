//! What the console has only for LDAP providers: their fields, and their sync.

use askama::Template;
use serde_json::{Map, Value};

use super::attribute_names::AttributeNames;
use super::fields::About;
use super::{existing, page_of};
use crate::api::{Answer, Route};
use crate::controls::Input::{Block, Certificates, Choice, Code, Lines, Number, Secret, Text};
use crate::controls::{FLAG, Field, ON, Values, entries};
use crate::domain::authority::permission;
use crate::domain::directory::ldap::losses::{self, NamedLosses};
use crate::domain::directory::ldap::sync::{self, Report, State, SyncRun};
use crate::domain::directory::ldap::{Ldap, LdapOptions, LdapSourceCommand, Preset, freshness, options};
use crate::domain::federation::{Provider, ProviderUrl};
use crate::domain::{Action, Read, Rejection, level};
use crate::forms::by_api;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::{Page, page};
use crate::time::Moment;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(POST "/console/{account}/identity-providers/{provider}/sync", permission::EVERYTHING => start_sync, false),
        page!(POST "/console/{account}/identity-providers/{provider}/dry-run", permission::EVERYTHING => start_sync, true),
        page!(GET "/console/{account}/identity-providers/{provider}/confirm-sync", permission::EVERYTHING => ask_to_confirm),
        page!(POST "/console/{account}/identity-providers/{provider}/confirm-sync", permission::EVERYTHING => confirm),
    ]
}

/// The running or the last sync, on the page of its provider.
#[derive(Template)]
#[template(path = "provider_sync.html", config = "pages/askama.toml")]
pub(super) struct SyncPanel {
    once: String,
    path: String,
    schedule: String,
    may_write: bool,
    is_enabled: bool,
    last_complete: Option<Moment>,
    /// What it means that the provider is stale; `None` if it is not.
    stale: Option<&'static str>,
    run: Option<RunSummary>,
    losses: LossList,
}

/// Who loses access by the last sync, as far as the visitor may read users and groups.
#[derive(Template)]
#[template(path = "provider_losses.html", config = "pages/askama.toml")]
struct LossList {
    /// The console's URL for the account.
    base: String,
    named: NamedLosses,
}

impl askama::filters::HtmlSafe for LossList {}

#[derive(Template)]
#[template(path = "provider_confirm_sync.html", config = "pages/askama.toml")]
struct ConfirmForm {
    frame: Frame,
    losses: LossList,
    back: String,
    /// The equivalent shell command.
    same: String,
}

impl askama::filters::HtmlSafe for SyncPanel {}

struct RunSummary {
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    is_dry_run: bool,
    started: Moment,
    /// `None` while it runs.
    report: Option<Report>,
}

#[rustfmt::skip]
pub(super) const ABOUT: About = About { label: "LDAP or Active Directory", id: "ldap", name: "Company directory", steps: [
    "In the directory, create a service account that can read users and groups.",
    "If the servers have private IP addresses, an operator must list them in the node setting outbound_allow.",
    "After you add the provider, test the connection and start a dry run. Users sign in with the usual form.",
] };

const NAME: Field = Field::new("name", "Name", Text(""), "The console and the audit log show it.").required();
const SERVER: [Field; 2] = [
    Field::new("id", "ID", Code(""), "It names the provider in the API, and cannot change.").required(),
    Field::new(
        "preset",
        "Server",
        Choice(&[("active_directory", "Active Directory"), ("openldap", "OpenLDAP or another LDAP server")]),
        "It decides the default filters and attributes, and cannot change.",
    ),
];
const CONNECTION: [Field; 2] = [
    Field::new(
        "urls",
        "Server URLs",
        Lines("ldaps://dc1.example.com"),
        "Up to four replicas, one per line. ldap:// uses StartTLS.",
    )
    .required(),
    Field::new(
        "bind_dn",
        "Bind DN",
        Code("cn=conclave,ou=services,dc=example,dc=com"),
        "The service account that searches. Empty: anonymous.",
    ),
];
const NEW_PASSWORD: Field =
    Field::new("bind_password", "Bind password", Secret(""), "It is stored encrypted and never shown.");
const PASSWORD: Field = Field::new(
    "bind_password",
    "Bind password",
    Secret("Unchanged"),
    "Enter it again if you change the URLs or the certificates.",
);
const CERTIFICATES: Field = Field::new(
    "ca_certificates",
    "CA certificates",
    Certificates,
    "Empty: the certificate authorities of the system.",
);
const ENTRIES: [Field; 3] = [
    Field::new(
        "users_base",
        "Users base DN",
        Code("ou=people,dc=example,dc=com"),
        "Its whole subtree is searched.",
    )
    .required(),
    Field::new(
        "users_filter",
        "Users filter",
        Code(""),
        "Only matching entries can sign in. Empty: all people.",
    ),
    Field::new(
        "groups_base",
        "Groups base DN",
        Code("ou=groups,dc=example,dc=com"),
        "Empty: no groups are synced.",
    ),
];
const GROUPS_FILTER: Field =
    Field::new("groups_filter", "Groups filter", Code(""), "Nested groups are flattened. Empty: all groups.");
const NEW_GROUPS_FILTER: Field = Field::new(
    GROUPS_FILTER.name,
    GROUPS_FILTER.label,
    Code(""),
    "Nested groups are flattened. Empty: the security groups of Active Directory, or all groups of another server.",
);
/// Windows grants nothing by distribution lists, whose members often manage them.
const SECURITY_GROUPS: &str = "(&(objectClass=group)(groupType:1.2.840.113556.1.4.803:=2147483648))";
const FOLLOW_ALL_NESTING: Field = Field::new(
    "follow_all_nesting",
    "Follow all nesting",
    FLAG,
    "Members of nested groups count even if those groups are outside the groups base DN or the filter.",
);
const USER_ATTRIBUTES: Field = Field::new(
    "user_attributes",
    "User attributes",
    Block("department = department"),
    "One per line: the key in the user's attributes, =, and the LDAP attribute. Add [] to the attribute for a list of all values.",
);
const CHANGE_PASSWORDS: Field = Field::new(
    "change_passwords",
    "Change expired passwords",
    FLAG,
    "Users change an expired or first password on the sign-in page. Requires Active Directory.",
);
const ASSUME_STRICT_LOCKOUT: Field = Field::new(
    "assume_strict_lockout",
    "Assume a strict lockout policy",
    FLAG,
    "If the service account may not read a user's lockout policy, her sign-ins pause after two wrong passwords. Requires Active Directory.",
);
const PASSWORD_URL: Field = Field::new(
    "password_url",
    "Password reset URL",
    Code("https://passwords.example.com"),
    "Users who have forgotten their password are sent there.",
);
const POLL_SECONDS: Field = Field::new(
    "poll_seconds",
    "Poll interval",
    Number(0, LdapOptions::MAX_POLL_SECONDS as u64, "seconds"),
    "Polls find changed and disabled users between scheduled syncs. 0 for none.",
);
const MAX_SYNC_AGE: Field = Field::new(
    "max_sync_age_minutes",
    "Maximum sync age",
    Number(0, u32::MAX as u64, "minutes"),
    "While the last complete sync is older, tokens are not refreshed and SSO requires a new sign-in. At least twice the sync interval, or 0 for no limit.",
);
pub(super) const ATTRIBUTES: AttributeNames = AttributeNames(&[
    ("id", Field::new("id_attribute", "ID attribute", Code("objectGUID, or entryUUID for OpenLDAP"), "")),
    (
        "login",
        Field::new("login_attribute", "Username attribute", Code("sAMAccountName, or uid for OpenLDAP"), ""),
    ),
    ("email", Field::new("email_attribute", "Email attribute", Code("mail"), "")),
    ("given_name", Field::new("given_name_attribute", "First name attribute", Code("givenName"), "")),
    ("family_name", Field::new("family_name_attribute", "Last name attribute", Code("sn"), "")),
    ("group_name", Field::new("group_name_attribute", "Group name attribute", Code("cn"), "")),
]);
const RULES: [Field; 6] = [
    Field::new(
        "sync_minutes",
        "Sync interval",
        Number(0, Ldap::MAX_SYNC_MINUTES as u64, "minutes"),
        "At least 5, or 0 to sync only on request.",
    ),
    Field::new(
        "domains",
        "Email domains",
        Lines("example.com"),
        "This excludes others: entries with an email address in another domain get no user. Addresses in these domains count as verified. Empty: any address.",
    ),
    Field::new(
        "link",
        "Existing users",
        Choice(&[
            ("confirm", "Skipped until you change their source"),
            ("verified-email", "Linked by their email address"),
        ]),
        "Linking makes the directory their source, and requires an address in the email domains. It never applies to administrators.",
    ),
    Field::new(
        "create",
        "Just-in-time (JIT) provisioning",
        FLAG,
        "A sync or a first sign-in creates a user without roles.",
    ),
    Field::new(
        "migrate_passwords",
        "Migrate passwords",
        FLAG,
        "A correct password becomes the user's own, and the directory is no longer asked. Use this to retire it.",
    ),
    Field::new(
        "exclusive",
        "Enforce SSO",
        FLAG,
        "Its users cannot sign in with an email code, a passkey alone or another provider. Operators are exempt. Existing sessions continue, but the next application requires a sign-in with the directory's password.",
    ),
];

pub(super) fn fields(is_new: bool) -> Vec<Field> {
    let (server, password): (&[Field], _) = if is_new { (&SERVER, NEW_PASSWORD) } else { (&[], PASSWORD) };
    let groups_filter = if is_new { NEW_GROUPS_FILTER } else { GROUPS_FILTER };
    let passwords = [CHANGE_PASSWORDS, ASSUME_STRICT_LOCKOUT]
        .map(|field| if is_new { field.only("active_directory") } else { field });
    let [interval, rules @ ..] = RULES;

    let settings = [
        &[NAME],
        server,
        &CONNECTION,
        &[password, CERTIFICATES],
        &ENTRIES,
        &[
            groups_filter,
            interval,
            POLL_SECONDS,
            MAX_SYNC_AGE,
            FOLLOW_ALL_NESTING,
            USER_ATTRIBUTES,
            PASSWORD_URL,
        ],
        &rules,
        &passwords,
    ];
    settings.concat().into_iter().chain(ATTRIBUTES.fields()).collect()
}

/// Adds what the form of a new provider suggests.
pub(super) fn suggest(rows: &dyn Read, values: &mut Values) -> Result<(), Rejection> {
    values.set("preset", Preset::ActiveDirectory.name());
    values.set("sync_minutes", Ldap::DEFAULT_SYNC_MINUTES.to_string());
    values.set("create", ON);
    values.set(POLL_SECONDS.name, LdapOptions::DEFAULT_POLL_SECONDS.to_string());
    values.set(MAX_SYNC_AGE.name, "0");

    // During an upgrade, some nodes do not know these yet.
    if level::of(rows)? >= level::DOMAIN_CONTROLLERS {
        values.set(FOLLOW_ALL_NESTING.name, ON);
        values.set(CHANGE_PASSWORDS.name, ON);
        values.set(ASSUME_STRICT_LOCKOUT.name, ON);
    }
    Ok(())
}

/// The values of a new provider, with what follows from the chosen server.
pub(super) fn with_preset(mut typed: Values) -> Values {
    if typed.text("preset") != Preset::ActiveDirectory.name() {
        // The browser also sends a hidden switch.
        typed.set(CHANGE_PASSWORDS.name, "");
        typed.set(ASSUME_STRICT_LOCKOUT.name, "");
        // A rejected form may still have the filter of the other server.
        if typed.text(GROUPS_FILTER.name) == SECURITY_GROUPS {
            typed.set(GROUPS_FILTER.name, "");
        }
    } else if typed.text(GROUPS_FILTER.name).trim().is_empty() {
        typed.set(GROUPS_FILTER.name, SECURITY_GROUPS);
    }
    typed
}

/// Writes the `user_attributes` in a response of the API as lines.
pub(super) fn fill(values: &mut Values, view: &Value) {
    if let Some(Value::Object(mapped)) = view.get(USER_ATTRIBUTES.name) {
        let lines = mapped.iter().map(|(key, name)| format!("{key} = {}", name.as_str().unwrap_or_default()));
        values.set(USER_ATTRIBUTES.name, lines.collect::<Vec<_>>().join("\n"));
    }
}

/// Replaces these lines in a patch by the API's object.
pub(super) fn reshape(patch: &mut Map<String, Value>) -> Result<(), Rejection> {
    let Some(Value::String(text)) = patch.get(USER_ATTRIBUTES.name) else { return Ok(()) };
    let invalid = |rule: &str| Rejection::invalid(USER_ATTRIBUTES.name, rule);

    let mut mapped = Map::new();
    for line in entries(text) {
        let (key, name) =
            line.split_once('=').ok_or_else(|| invalid("write each line as key = attribute"))?;
        if mapped.insert(key.trim().to_owned(), name.trim().into()).is_some() {
            return Err(invalid("each key can be mapped only once"));
        }
    }
    patch.insert(USER_ATTRIBUTES.name.to_owned(), mapped.into());
    Ok(())
}

pub(super) fn connection(ldap: &Ldap) -> Vec<(&'static str, String)> {
    let or = |text: &str, none: &str| if text.is_empty() { none } else { text }.to_owned();
    let urls: Vec<String> = ldap.urls.iter().map(ToString::to_string).collect();
    let mut facts = vec![
        ("Servers", urls.join(", ")),
        ("Bind DN", or(&ldap.bind_dn, "Anonymous")),
        ("Users base DN", ldap.users_base.clone()),
        ("Users filter", ldap.users_filter.clone()),
        ("Groups base DN", or(&ldap.groups_base, "No groups are synced")),
    ];
    facts.extend((!ldap.groups_base.is_empty()).then(|| ("Groups filter", ldap.groups_filter.clone())));
    facts
}

pub(super) fn rules(provider: &Provider, ldap: &Ldap, options: &LdapOptions) -> Vec<(&'static str, String)> {
    let either = |is_on: bool, on: &str, off: &str| if is_on { on } else { off }.to_owned();
    let takes_over = provider.link == crate::domain::federation::LinkPolicy::VerifiedEmail;
    let mapped: Vec<&str> = options.user_attributes.keys().map(String::as_str).collect();
    let limit = format!("{} minutes", grouped(options.max_sync_age_minutes.into()));

    vec![
        ("Domains", super::listed(&provider.domains, "Any")),
        (
            "JIT provisioning",
            either(provider.creates_users, "A sync or the first sign-in creates a user", "Off"),
        ),
        (
            "Existing users",
            either(takes_over, "Linked by their email address", "Skipped until you change their source"),
        ),
        (
            "Passwords",
            either(ldap.migrates_passwords, "Migrated at the next sign-in", "Verified by the directory"),
        ),
        (
            "Enforce SSO",
            either(provider.is_exclusive, "Its users sign in only with their password there", "No"),
        ),
        (
            "Expired passwords",
            either(options.changes_passwords, "Changed on the sign-in page", "Changed in the directory"),
        ),
        (PASSWORD_URL.label, options.password_url.as_ref().map_or("None", ProviderUrl::as_str).to_owned()),
        (USER_ATTRIBUTES.label, either(mapped.is_empty(), "None", &mapped.join(", "))),
        (
            "Nested groups",
            either(options.follows_all_nesting, "All are followed", "Only synced ones are followed"),
        ),
        (MAX_SYNC_AGE.label, either(options.max_sync_age_minutes == 0, "No limit", &limit)),
    ]
}

impl SyncPanel {
    pub(super) fn new(page: &Page<'_>, frame: &Frame, provider: &Provider) -> Result<Option<Self>, Problem> {
        let Some(ldap) = provider.ldap() else { return Ok(None) };
        let freshness = freshness::of(page.view, page.account, provider)?;
        let poll_seconds = options::of(page.view, page.account, provider.uid)?.poll_seconds;
        let consequence = if freshness.is_over_limit(page.now()) {
            "Until one does, its users cannot refresh tokens, and SSO requires a new sign-in."
        } else {
            "People who have left may still have access."
        };

        Ok(Some(Self {
            once: frame.once.clone(),
            path: page_of(page, &provider.id),
            schedule: match (ldap.sync_minutes, poll_seconds) {
                (0, _) => "Only on request".to_owned(),
                (minutes, 0) => format!("Every {} minutes", grouped(minutes.into())),
                (minutes, 1) => {
                    format!("Every {} minutes, with a poll for changes every second", grouped(minutes.into()))
                }
                (minutes, seconds) => format!(
                    "Every {} minutes, with a poll for changes every {} seconds",
                    grouped(minutes.into()),
                    grouped(seconds.into())
                ),
            },
            may_write: page.holds(permission::EVERYTHING)?,
            is_enabled: provider.is_enabled,
            last_complete: freshness.last_complete_at.map(|at| Moment::new(at, page.now())),
            stale: freshness.is_stale(page.now()).then_some(consequence),
            losses: LossList::new(page, provider)?,
            run: sync::find(page.view, page.account, provider.uid)?.map(|run| RunSummary::new(page, run)),
        }))
    }

    fn is_running(&self) -> bool {
        self.run.as_ref().is_some_and(|run| run.report.is_none())
    }
}

impl LossList {
    fn new(page: &Page<'_>, provider: &Provider) -> Result<Self, Problem> {
        let mut named = losses::name(page.view, page.account, provider.uid)?;
        if !page.holds(permission::READ_USERS)? {
            named.disabled.clear();
            named.missing.clear();
        }
        if !page.holds(permission::READ_GROUPS)? {
            named.groups.clear();
        }
        Ok(Self { base: format!("/console/{}", page.account), named })
    }

    fn is_cut(&self) -> bool {
        [self.named.disabled.len(), self.named.missing.len(), self.named.groups.len()]
            .contains(&sync::MAX_NAMED)
    }
}

impl RunSummary {
    fn new(page: &Page<'_>, run: SyncRun) -> Self {
        let report = run.result.map(|(_, report)| report);
        let (tone, status) = match report.as_ref().map(|report| report.state) {
            None => ("off", "Running"),
            Some(State::Done) => ("", "Done"),
            Some(State::Held) => ("warn", "Held"),
            Some(State::Failed) => ("bad", "Failed"),
        };
        Self {
            tone,
            status,
            is_dry_run: run.mode.is_dry_run(),
            started: Moment::new(run.started_at, page.now()),
            report,
        }
    }

    /// The label and the value of each line of the result.
    fn facts(&self) -> Vec<(&'static str, String)> {
        let Some(report) = self.report.as_ref().filter(|report| report.state != State::Failed) else {
            return Vec::new();
        };
        let line = |parts: &[(u64, &str)]| {
            let parts: Vec<String> =
                parts.iter().map(|(count, what)| format!("{} {what}", grouped(*count))).collect();
            parts.join(", ")
        };
        let counts = report.counts;
        let users = [
            (report.users, "found"),
            (counts.users_created, "created"),
            (counts.users_updated, "updated"),
            (counts.users_disabled, "disabled"),
        ];
        let groups = [
            (report.groups, "found"),
            (counts.groups_created, "created"),
            (counts.groups_updated, "updated"),
        ];
        vec![
            ("Users", line(&users)),
            ("Groups", line(&groups)),
            ("Memberships", line(&[(counts.members_added, "added"), (counts.members_removed, "removed")])),
            ("Skipped entries", grouped(report.skipped)),
        ]
    }
}

async fn start_sync(page: &Page<'_>, is_dry_run: bool) -> Answer {
    request(page, is_dry_run, false).await
}

async fn ask_to_confirm(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.permit()?)?.value;
    let frame = Frame::new(page, Section::Providers, "Confirm the sync?")?;
    let path = format!("identity-providers/{}/sync", provider.id);
    let same = by_api(&frame, "POST", &path) + r#" --json '{"confirm": true}'"#;

    let losses = LossList::new(page, &provider)?;
    page.show(&ConfirmForm { frame, losses, back: page_of(page, &provider.id), same })
}

async fn confirm(page: &Page<'_>) -> Answer {
    request(page, false, true).await
}

async fn request(page: &Page<'_>, is_dry_run: bool, is_confirmed: bool) -> Answer {
    let provider = existing(page, &page.permit()?)?.value.reference();
    let back = page_of(page, &provider.id);
    page.execute(Action::LdapSource(LdapSourceCommand::RequestSync { provider, is_dry_run, is_confirmed }))
        .await?;
    page.done(&back, if is_dry_run { "The dry run has started." } else { "The sync has started." }, None)
}
