//! What the console has only for LDAP providers: their fields, and their sync.

use askama::Template;

use super::attribute_names::AttributeNames;
use super::fields::About;
use super::{existing, page_of};
use crate::api::{Answer, Route};
use crate::controls::Input::{Certificates, Choice, Code, Lines, Number, Secret, Text};
use crate::controls::{FLAG, Field, ON, Values};
use crate::domain::Action;
use crate::domain::authority::permission;
use crate::domain::directory::ldap::sync::{self, Report, State, SyncRun};
use crate::domain::directory::ldap::{Ldap, LdapSourceCommand, Preset};
use crate::domain::federation::Provider;
use crate::forms::{ask_first, by_api};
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
    run: Option<RunSummary>,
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
const ENTRIES: [Field; 4] = [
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
    Field::new("groups_filter", "Groups filter", Code(""), "Nested groups are flattened. Empty: all groups."),
];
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
        "Addresses in these domains count as verified, and entries with other addresses get no user. Empty: any address.",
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
    let settings = [&[NAME], server, &CONNECTION, &[password, CERTIFICATES], &ENTRIES, &RULES].concat();
    settings.into_iter().chain(ATTRIBUTES.fields()).collect()
}

/// Adds what the form of a new provider suggests.
pub(super) fn suggest(values: &mut Values) {
    values.set("preset", Preset::ActiveDirectory.name());
    values.set("sync_minutes", Ldap::DEFAULT_SYNC_MINUTES.to_string());
    values.set("create", ON);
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

pub(super) fn rules(provider: &Provider, ldap: &Ldap) -> Vec<(&'static str, String)> {
    let either = |is_on: bool, on: &str, off: &str| if is_on { on } else { off }.to_owned();
    let takes_over = provider.link == crate::domain::federation::LinkPolicy::VerifiedEmail;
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
    ]
}

impl SyncPanel {
    pub(super) fn new(page: &Page<'_>, frame: &Frame, provider: &Provider) -> Result<Option<Self>, Problem> {
        let Some(ldap) = provider.ldap() else { return Ok(None) };
        Ok(Some(Self {
            once: frame.once.clone(),
            path: page_of(page, &provider.id),
            schedule: match ldap.sync_minutes {
                0 => "Only on request".to_owned(),
                minutes => format!("Every {} minutes", grouped(minutes.into())),
            },
            may_write: page.holds(permission::EVERYTHING)?,
            is_enabled: provider.is_enabled,
            run: sync::find(page.view, page.account, provider.uid)?.map(|run| RunSummary::new(page, run)),
        }))
    }

    fn is_running(&self) -> bool {
        self.run.as_ref().is_some_and(|run| run.report.is_none())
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
    let id = existing(page, &page.permit()?)?.value.id;
    let frame = Frame::new(page, Section::Providers, "Confirm the sync?")?;
    let text = "The directory is read again. All users who are missing there are disabled and signed out, however many they are. \
                Missing groups are emptied. Values that cannot be read count as deleted: memberships, email addresses and names are \
                removed. A later sync restores what is back.";
    let same =
        by_api(&frame, "POST", &format!("identity-providers/{id}/sync")) + r#" --json '{"confirm": true}'"#;
    ask_first(page, frame, text, "Confirm sync", page_of(page, &id), same)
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
