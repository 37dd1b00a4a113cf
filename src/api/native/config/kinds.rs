//! The sections of a configuration. A new kind of object implements [`Kind`] and joins [`KINDS`].

mod access_policies;
mod clients;
mod conditions;
mod directories;
mod email_templates;
mod grants;
mod group_requests;
pub(super) mod groups;
mod hooks;
mod networks;
mod password_source;
mod providers;
mod provisioning;
mod roles;
mod service_accounts;
mod settings;
mod sms;
mod themes;
mod webhooks;

use super::kind::Kind;

/// Each kind follows those that it refers to.
pub(super) const KINDS: [&dyn Kind; 18] = [
    &roles::Roles,
    &groups::Groups,
    &service_accounts::ServiceAccounts,
    &themes::Themes,
    &clients::Clients,
    &provisioning::ProvisionedClients,
    &providers::Providers,
    &directories::Directories,
    &webhooks::Webhooks,
    &hooks::Hooks,
    &email_templates::EmailTemplates,
    &sms::Sms,
    &password_source::PasswordSource,
    &settings::OpenId,
    &settings::Settings,
    &networks::Networks,
    &access_policies::AccessPolicies,
    &conditions::Conditions,
];
