//! `/v1`: the native API. Everything the cluster can do, and everything KatamariIAM does.
//!
//! A path names a resource by its id or by its name; `me` is the caller: see [`named`]. A resource of another account
//! gives the same 404 as one that does not exist.

pub mod access_policies;
mod access_preview;
pub mod access_requests;
pub mod access_reviews;
mod account_states;
mod accounts;
mod admins;
mod alerts;
pub mod app_passwords;
pub mod audit;
mod backup_target;
mod backups;
mod bindings;
mod checks;
pub mod client_access;
mod client_body;
mod client_import;
mod client_options;
mod client_preview;
mod client_saml;
mod client_view;
mod clients;
mod cluster;
mod cluster_accounts;
pub mod conditions;
pub mod config;
mod consents;
mod credential_authors;
mod csv_file;
mod devices;
mod directories;
pub mod effective_access;
mod end_dates;
pub mod events;
mod explain;
pub mod export;
mod factors;
pub(super) mod federated_credentials;
mod groups;
pub mod hooks;
pub mod identities;
pub mod imports;
mod invitations;
mod join_tokens;
mod keys;
mod ldap_syncs;
mod links;
mod lockout;
mod mail;
mod mail_sign_in;
mod mail_support;
mod mail_texts;
mod memberships;
pub mod networks;
pub mod new_user;
mod nodes;
pub mod offboarding;
mod openid;
mod operators;
pub mod organizations;
mod party;
mod passkeys;
mod password_source;
mod passwords;
mod phones;
pub mod providers;
pub(super) mod provisioning;
mod read_lease;
mod realm_issuers;
mod recovery;
pub mod references;
mod registration;
mod reopening;
mod reports;
mod resources;
mod retention;
mod roles;
mod saml_keys;
mod service_accounts;
mod sessions;
mod settings;
mod setup;
mod sign_in;
mod sign_in_failures;
mod sign_in_requests;
mod sign_up;
mod sms;
pub mod statistics;
pub(super) mod status_lists;
mod tenant_tokens;
pub mod themes;
mod tokens;
mod transactions;
pub mod user_attributes;
mod user_deletion;
mod users;
mod webhooks;
pub mod whole_user;
mod workflows;

pub(crate) use client_body::{CLIENT_BOUNDS, Shape};
pub use client_body::{client_changes, client_settings};
pub use client_options::fetch_saml_metadata;
pub use client_view::client_json;
use conclave_cluster::state::View;
pub use config::config_schema;
pub use groups::resolve_group;
pub use openid::{openid_changes, openid_json, passkey_domain};
pub use provisioning::orphans::{export_orphans, reads_application};
pub use sign_in_failures::export_failures;

use super::body::BodyLimit;
use super::call::{Call, bad_id};
use super::docs::{Operation, Section, routes_of};
use super::signed::AnyWriter;
use super::{Answer, Api, Route, route};
use crate::app::Caller;
use crate::domain::named::{self, NotNamed};
use crate::domain::policy::PasswordPolicy;
use crate::domain::{AccountId, Principal, ServiceId, UserId};
use crate::http::problem::Problem;

/// The password policy for accounts that have none of their own.
const PASSWORDS: PasswordPolicy = PasswordPolicy::MODERN;

/// All routes below `/v1`.
pub fn routes() -> Vec<Route> {
    routes_of(&operations())
}

/// All operations, by topic.
pub(super) fn operations() -> Vec<Section> {
    identity_sections().into_iter().chain(access_sections()).collect()
}

const fn section(tag: &'static str, about: &'static str, operations: Vec<Operation>) -> Section {
    Section { tag, about, operations }
}

/// Clients and identity providers take SAML metadata, and the OIDC settings a logo. The documented limit holds for every route
/// below them.
fn allow_metadata(mut operations: Vec<Operation>) -> Vec<Operation> {
    for operation in &mut operations {
        operation.route.body_limit = BodyLimit::WITH_METADATA;
    }
    operations
}

/// Accounts, their principals, and where these come from.
fn identity_sections() -> Vec<Section> {
    vec![
        section("Accounts", "Accounts (tenants) and their signing keys.", accounts::operations()),
        section("Settings", "Settings of an account.", settings::operations()),
        section("Configuration", "Configuration as code.", config::operations()),
        section("Registration", "Self-registration of users.", registration::operations()),
        section(
            "Signing in",
            "With a password, MFA, a passkey, an emailed code or an API key.",
            [
                [sign_in::operations(), sign_in_requests::operations()].concat(),
                passkeys::sign_in_operations(),
                mail_sign_in::operations(),
            ]
            .concat(),
        ),
        section(
            "Passwords",
            "Check the strength of a password, or change a password without a token.",
            passwords::operations(),
        ),
        section("Email links", "Password resets and email verification.", links::operations()),
        section("Users", "Users, by ID, username, email address or `me`.", user_operations()),
        section(
            "Offboarding",
            "Whether a leaver's access has ended in each application.",
            offboarding::operations(),
        ),
        section("Invitations", "Invite users by email.", invitations::operations()),
        section(
            "MFA",
            "Multi-factor authentication: authenticator apps (TOTP), passkeys and security keys (WebAuthn), \
             SMS, recovery codes.",
            [factors::operations(), passkeys::operations(), phones::operations(), devices::operations()]
                .concat(),
        ),
        section("SMS", "The gateway that delivers MFA codes by SMS.", sms::operations()),
        section(
            "Lockout",
            "Failed sign-ins of users, and the lockout after too many.",
            lockout::operations().into_iter().chain(sign_in_failures::operations()).collect(),
        ),
        section("Service accounts", "Machine identities and their API keys.", service_operations()),
        section("Roles", "Named sets of permissions (RBAC).", roles::operations()),
        section("Memberships", "Role assignments.", memberships::operations()),
        section(
            "Groups",
            "Named sets of users, service accounts and other groups.",
            [groups::operations(), end_dates::operations()].concat(),
        ),
        section("Organizations", organizations::ABOUT, organizations::operations()),
        section(
            "Access requests",
            "Requests for groups, approvals and just-in-time access.",
            access_requests::operations(),
        ),
        section(
            "Identity providers",
            "Sign-in with Google, Entra ID, GitHub, Apple, any OpenID Provider, or a password in LDAP or Active Directory.",
            [
                allow_metadata(providers::operations()),
                allow_metadata(ldap_syncs::operations()),
                identities::operations(),
            ]
            .concat(),
        ),
        section(
            "Directories",
            "SCIM provisioning: each directory is a SCIM client that provisions users and groups.",
            directories::operations(),
        ),
        section(
            "Import",
            "Import users, groups, roles and clients from another system.",
            imports::operations(),
        ),
        section(
            "Password source",
            "Lazy migration of passwords from a previous identity provider.",
            password_source::operations(),
        ),
    ]
}

/// What principals may use, and the operation of an account.
fn access_sections() -> Vec<Section> {
    vec![
        section("Bindings", "Roles of groups, and roles on resources.", bindings::operations()),
        section(
            "Resources",
            "Resources of applications, with their parents. A role on a parent also applies to its descendants.",
            resources::operations(),
        ),
        section(
            "Clients",
            "Applications that sign their users in with OpenID Connect (OIDC).",
            client_operations(),
        ),
        section(
            "Provisioning",
            "Outbound SCIM: create and deactivate users and groups in applications.",
            allow_metadata(provisioning::operations()),
        ),
        section(
            "Effective access",
            "Who has an application, group or role, why, and who granted it; previews of changes.",
            [effective_access::operations(), access_preview::operations()].concat(),
        ),
        section("Themes", "The look and the words of the hosted pages.", themes::operations()),
        section("Access reviews", "Who has confirmed or removed each grant.", access_reviews::operations()),
        section(
            "Access policies",
            "Conditional access: restrict applications and administration by network, MFA and the age of a sign-in.",
            [networks::operations(), access_policies::operations()].concat(),
        ),
        section(
            "Checks",
            "Permission checks, and their explanations.",
            [checks::operations(), explain::operations()].concat(),
        ),
        section("Workflows", "Checks of several permissions that form a workflow.", workflows::operations()),
        section("Sessions", "List and revoke sessions.", sessions::operations()),
        section(
            "Tokens",
            "Refresh, validate, introspect, revoke.",
            [tokens::operations(), status_lists::operations()].concat(),
        ),
        section("Transactions", "Several changes, applied atomically.", transactions::operations()),
        section(
            "Emails",
            "Email delivery status, templates and the support address.",
            [mail::operations(), mail_texts::operations(), mail_support::operations()].concat(),
        ),
        section(
            "Audit",
            "The tamper-evident audit log, event feeds, statistics and alerts.",
            [audit::operations(), events::operations(), statistics::operations(), alerts::operations()]
                .concat(),
        ),
        section(
            "Export",
            "Download the users, groups, roles and clients of an account.",
            export::operations(),
        ),
        section("Webhooks", "Deliver events to other systems over HTTP.", webhooks::operations()),
        section(
            "Conditions",
            "When a permission holds, such as only for the owner of a record.",
            conditions::operations(),
        ),
        section("Hooks", "Your own logic at registration, sign-in and token issuance.", hooks::operations()),
        section("Cluster", "Cluster administration, for operators.", cluster_operations()),
    ]
}

fn client_operations() -> Vec<Operation> {
    [
        allow_metadata(clients::operations()),
        allow_metadata(federated_credentials::operations()),
        client_access::operations(),
        allow_metadata(client_preview::operations()),
        allow_metadata(client_saml::operations()),
        consents::operations(),
        allow_metadata(openid::operations()),
    ]
    .concat()
}

fn user_operations() -> Vec<Operation> {
    [
        users::operations(),
        user_deletion::operations(),
        recovery::operations(),
        credential_authors::of_users(),
        user_attributes::operations(),
        app_passwords::operations(),
    ]
    .concat()
}

fn service_operations() -> Vec<Operation> {
    [service_accounts::operations(), credential_authors::of_services()].concat()
}

fn cluster_operations() -> Vec<Operation> {
    [
        cluster::operations(),
        nodes::operations(),
        reports::operations(),
        join_tokens::operations(),
        setup::operations(),
        sign_up::operations(),
        read_lease::operations(),
        cluster_accounts::operations(),
        tenant_tokens::operations(),
        admins::operations(),
        operators::operations(),
        account_states::operations(),
        reopening::operations(),
        backups::operations(),
        backup_target::operations(),
        keys::operations(),
        openid::cluster_operations(),
        realm_issuers::operations(),
        mail::cluster_operations(),
    ]
    .concat()
}

/// A user of the account; [`named`] reads the text.
fn find_user(view: &View, caller: &Caller, text: &str) -> Result<UserId, Problem> {
    named::user(view, caller.account(), Some(caller.principal()), text).map_err(not_named)
}

/// The same for a service account.
fn find_service(view: &View, caller: &Caller, text: &str) -> Result<ServiceId, Problem> {
    named::service(view, caller.account(), Some(caller.principal()), text).map_err(not_named)
}

/// The error for a text that does not name exactly one principal.
fn not_named(why: NotNamed) -> Problem {
    match why {
        NotNamed::Missing => bad_id(),
        NotNamed::Ambiguous(_) => Problem::conflict("ambiguous_name", format!("{why}.")),
        NotNamed::Rejected(rejection) => rejection.into(),
    }
}

/// A principal by its collection in paths, such as `users`.
fn find_principal(view: &View, caller: &Caller, collection: &str, text: &str) -> Result<Principal, Problem> {
    match collection {
        "users" => find_user(view, caller, text).map(Principal::User),
        "service-accounts" => find_service(view, caller, text).map(Principal::Service),
        _ => Err(bad_id()),
    }
}

/// The user or service account that the path names.
pub(super) fn named_in_path(view: &View, caller: &Caller, call: &Call) -> Result<Principal, Problem> {
    match (call.parameter("user"), call.parameter("service")) {
        ("", "") => Err(bad_id()),
        ("", service) => find_service(view, caller, service).map(Principal::Service),
        (user, _) => find_user(view, caller, user).map(Principal::User),
    }
}

impl AnyWriter {
    /// As [`find_principal`], for writes. This node may be behind, and the name may belong to another principal by now, so
    /// the leader is asked.
    async fn resolve_principal(&self, collection: &str, text: &str) -> Result<Principal, Problem> {
        if let Ok(found) = find_principal(&self.app.cluster.view(), &self.caller, collection, text)
            && named::is_for_good(text, &found)
        {
            return Ok(found);
        }
        find_principal(&self.read_rows().await?, &self.caller, collection, text)
    }
}

/// The path of a resource in an account.
fn location(account: AccountId, collection: &str, id: &dyn std::fmt::Display) -> String {
    format!("/v1/accounts/{account}/{collection}/{id}")
}
