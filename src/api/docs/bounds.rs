//! The bounds of request members and parameters for the OpenAPI specification: length, count and pattern, by name. The server
//! must accept all that the document allows. A test compares the patterns with the domain rules.

use serde_json::{Map, Value, json};

use crate::app::provisioning::settings::MAX_TOKEN_BYTES;
use crate::domain::mail::text::{MAX_SUBJECT, MAX_TEXT};
use crate::domain::{provisioning, resource};
use crate::native::{Bounds, CLIENT_BOUNDS, Shape};
use crate::openid::languages;

/// Excludes names that read as an id or as a reserved word: see `UserName::check_new`.
macro_rules! no_other_meaning {
    () => {
        concat!(
            r"(?!(\.{1,2}|[Mm][Ee]|[Bb][Yy]-([Ii][Dd]|[Nn][Aa][Mm][Ee])|[Ss][Yy][Ss][Tt][Ee][Mm]",
            r"|[Ss][Ii][Gg][Nn]-[Ii][Nn]",
            r"|[Aa][Nn][Oo][Nn][Yy][Mm][Oo][Uu][Ss]|[Kk][Ee][Yy]-[Hh][Oo][Ll][Dd][Ee][Rr]|[0-9A-Fa-f]{32}",
            r"|([Uu][Rr][Nn]:[Uu][Uu][Ii][Dd]:)?[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12})$)",
        )
    };
}

/// Excludes invisible characters: see `domain/address.rs`. Characters above U+FFFF are left out, because programs disagree on
/// how a pattern writes them.
macro_rules! none_invisible {
    () => {
        concat!(
            r"(?!.*[\u00ad\u034f\u0600-\u0605\u061c\u06dd\u070f\u0890-\u0891\u08e2\u115f-\u1160",
            r"\u17b4-\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f",
            r"\ufeff\uffa0\ufff0-\ufffb])",
        )
    };
}

pub(super) const USER_NAME: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.@+:|-]{1,128}$");
pub(super) const NEW_ROLE: &str = r"^(?!\.{1,2}$)[A-Za-z0-9_.:-]{1,64}$";
const ROLE_NAME: &str = "^[A-Za-z0-9_.:-]{1,64}$";
pub(super) const PERMISSION: &str = r"^(\*|[A-Za-z0-9_.:/-]{0,126}[.:/]\*|[A-Za-z0-9_.:/-]{1,128})$";
pub(super) const EMAIL: &str = concat!(
    "^",
    none_invisible!(),
    r"[^@\s\u0000-\u001f\u007f-\u009f]{1,64}@[^@\s\u0000-\u001f\u007f-\u009f]+$"
);
/// A name for display.
const TITLE: &str = concat!(
    "^",
    none_invisible!(),
    r"[^\s\u0000-\u001f\u007f-\u009f]([^\u0000-\u001f\u007f-\u009f]{0,198}[^\s\u0000-\u001f\u007f-\u009f])?$"
);
pub(super) const KEYSTONE_NAME: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.-]{3,50}$");
pub(super) const KEYSTONE_CLIENT_ID: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.-]{3,57}$");
pub(super) const RESOURCE_TYPE: &str =
    "^(?!(user|service_account|group|role)$)[A-Za-z_][A-Za-z0-9_]*(::[A-Za-z_][A-Za-z0-9_]*)*$";
const RESOURCE_ID: &str = r"^[^\u0000-\u001f\u007f-\u009f]{1,256}$";
pub(super) const REGISTERED_ID: &str = r"^(?!\*$)[^\u0000-\u001f\u007f-\u009f]{1,256}$";
const TARGET: &str = concat!(
    r"^(\*|(?!(user|service_account|group|role)/)(?=[^/]{1,64}/)[A-Za-z_][A-Za-z0-9_]*(::[A-Za-z_][A-Za-z0-9_]*)*",
    r"/[^\u0000-\u001f\u007f-\u009f]{1,256})$"
);
const SLUG: &str = "^(?!(default|main|cluster|assets|acc-.*)$)[a-z][a-z0-9-]{1,39}$";
const CLIENT_ID: &str =
    r"^(?!(\.{1,2}|[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12})$)[A-Za-z0-9_.-]{1,128}$";

const LOOKED_FOR: [&str; 8] = [
    "Credentials",
    "KeyCredentials",
    "RootCredentials",
    "PasswordChange",
    "PasswordQuestion",
    "IamCredentials",
    "IamRootCredentials",
    "KeystoneTokenRequest",
];

/// The bounds of a member of a request body, or of each of its items.
#[expect(clippy::too_many_lines, reason = "one arm for each member")]
fn of(schema: &str, member: &str) -> Option<Value> {
    let text = |pattern: &str| Some(json!({"pattern": pattern}));
    let between = |least: u64, most: u64| Some(json!({"minimum": least, "maximum": most}));
    // These members are only compared with stored values, so no text is too long for them.
    if LOOKED_FOR.contains(&schema) {
        return None;
    }
    if let Some(bounds) = find_client_bounds(schema, member) {
        return of_shape(bounds.shape);
    }
    match (schema, member) {
        ("KeystoneNewUser" | "KeystoneRegistration", "username") => text(KEYSTONE_NAME),
        ("NewRole", "name") => text(NEW_ROLE),
        (_, "roles") | ("NewBinding", "role") => text(ROLE_NAME),
        ("NewBinding", "on") => text(TARGET),
        ("CheckedResource" | "ResourceReference", "type") => {
            Some(json!({"pattern": RESOURCE_TYPE, "maxLength": 64}))
        }
        ("CheckedResource", "id") => text(RESOURCE_ID),
        ("ResourceReference", "id") => text(REGISTERED_ID),
        (
            "NewUser" | "Registration" | "Invitee" | "NewInvitations" | "UserPatch" | "NewAccount"
            | "OperatorNewAccount" | "NewServiceAccount" | "NewDirectory" | "DirectoryPatch",
            "name",
        )
        | ("NewAdmin" | "Setup", "username") => text(USER_NAME),
        ("NewGroup" | "GroupPatch" | "NewClient" | "ClientPatch" | "Brand" | "Organization", "name")
        | ("NewFederatedCredential", "label") => text(TITLE),
        (_, "trusted_domains") | ("NewFederatedCredential", "audience") => {
            Some(json!({"minLength": 1, "maxLength": 200}))
        }
        ("NewIdentityProvider" | "IdentityProviderSettings", _) => of_provider(member),
        ("SearchPageRequest", "limit") => between(0, 1_000),
        ("NewIdentity", "subject") => Some(json!({"minLength": 1, "maxLength": 255})),
        (_, "slug") => text(SLUG),
        ("NewClient", "id") | ("NewIdentity", "provider") => text(CLIENT_ID),
        ("NewClient", "client_secret") => text("^[ -~]{32,256}$"),
        ("ClaimMapping", "name") => text("^[!-~]{1,200}$"),
        (
            "OpenIdSettingsChanges"
            | "PasswordResetRequest"
            | "RootPasswordResetRequest"
            | "MailCodeRequest"
            | "NewEmail"
            | "NewInvitations"
            | "NewUser"
            | "UserPatch"
            | "Registration"
            | "NewSupportAddress"
            | "TestMail",
            "language",
        ) => Some(json!({"enum": languages().map(Some).chain([None]).collect::<Vec<_>>()})),
        ("OpenIdSettingsChanges", "redirect_schemes") => Some(
            json!({"pattern": "^[A-Za-z][A-Za-z0-9-]*([.][A-Za-z0-9][A-Za-z0-9-]*)*$", "maxLength": 200}),
        ),
        ("Brand", "color") => text("^#?[0-9A-Fa-f]{6}$"),
        ("KeystoneNewClient", "clientId") => text(KEYSTONE_CLIENT_ID),
        // Replies may contain addresses that are older than this rule.
        ("User" | "IamUser" | "KeystoneUser" | "Reopened", "email") => Some(json!({"maxLength": 254})),
        (_, "email") => Some(json!({"pattern": EMAIL, "maxLength": 254})),
        ("NewInvitations", "emails") => Some(json!({"minLength": 3})),
        ("AuthzSteps" | "AuthzKeyQuestion", "steps" | "permission") => text("^[A-Za-z0-9_-]{1,128}$"),
        (_, "permission" | "permissions" | "add_permissions" | "remove_permissions" | "steps") => {
            text(PERMISSION)
        }
        (_, "first_name" | "last_name" | "firstName" | "lastName" | "description")
        | (
            "ClientSecretRequest"
            | "AuthenticatorAppRequest"
            | "NewPasskey"
            | "FactorPatch"
            | "NewAppPassword",
            "label",
        )
        | (
            "MailServerRequest",
            "url" | "user" | "from" | "reply_to" | "oauth_token_url" | "oauth_client_id" | "oauth_scope",
        ) => Some(json!({"maxLength": 200, "pattern": r"^[^\u0000-\u001f\u007f-\u009f]*$"})),
        ("ClientSecretRequest", "expires_in") => between(1, 3_650 * 86_400),
        (_, "tokenLifetime") | ("LockoutRule", "lock_for_s") => between(60, 86_400),
        ("ApiKeyRequest", "expires_in") | ("Replacement", "with") | ("Successor", "to") => {
            Some(json!({"minimum": 1}))
        }
        ("NewJoinToken", "expires_in_s") => between(1, 7 * 86_400),
        ("LockoutRule", "failures") => between(0, 100),
        ("SecondFactorRule", "grace_days") => between(0, 365),
        ("SettingsPatch", "remember_days") => between(0, 90),
        ("SettingsPatch", "session_lifetime_s") => between(300, 43_200),
        ("SettingsPatch", "keep_signed_in_days") => between(0, 30),
        ("SettingsPatch", "registration_domains") => {
            Some(json!({"pattern": "^([*]|[a-z0-9]+([.-][a-z0-9]+)*)$", "maxLength": 60}))
        }
        ("MailServerRequest", "oauth_grant_type") => {
            Some(json!({"enum": ["client_credentials", "refresh_token", null]}))
        }
        ("MailServerRequest", "rate") => between(1, 1_000),
        ("NewMailText" | "TriedMailText", "subject") => Some(json!({
            "minLength": 1, "maxLength": MAX_SUBJECT, "pattern": r"^[^\u0000-\u001f\u007f-\u009f]*$",
        })),
        ("NewMailText" | "TriedMailText", "text") => Some(json!({"minLength": 1, "maxLength": MAX_TEXT})),
        ("RetentionRule", "acts_for_s") | ("PasswordPolicy", "max_age_s") => Some(json!({"minimum": 86_400})),
        ("RetentionRule", "checks") => between(0, 1_000_000),
        ("NewPasswordSource", "kind") => Some(json!({"enum": ["cognito", "okta", "oauth", "http"]})),
        ("NewSmsGateway", "kind") => Some(json!({"enum": ["http", "twilio"]})),
        ("NewSmsGateway", "daily_limit") => between(1, 1_000_000),
        ("NewPasswordSource", "client_id") => text("^[!-~]{1,256}$"),
        ("NewPasswordSource", "client_secret") | ("NewSmsGateway", "authorization" | "auth_token") => {
            Some(json!({"pattern": "^[ -~]*$", "maxLength": 4_096}))
        }
        ("NewProvisioning" | "ProvisioningPatch", "token") => {
            Some(json!({"pattern": "^[!-~]+$", "maxLength": MAX_TOKEN_BYTES}))
        }
        ("NewProvisioning" | "ProvisioningPatch", "profile") => {
            text("^(generic|aws|slack|github|atlassian)$")
        }
        ("NewProvisioning" | "ProvisioningPatch", "state") => text("^(active|paused|removals_only)$"),
        (
            "NewWebhook" | "WebhookPatch" | "NewPasswordSource" | "NewSmsGateway" | "NewProvisioning"
            | "ProvisioningPatch",
            "url",
        ) => Some(json!({"pattern": "^https?://[!-~]+$", "maxLength": 2_000})),
        ("NewWebhook" | "WebhookPatch", "types") => text(r"^([a-z.-]{1,100}\*?|\*)$"),
        ("WebhookHeader", "name") => text("^[A-Za-z0-9_-]{1,64}$"),
        ("WebhookHeader", "value") => Some(json!({"pattern": "^[!-~][ -~]*$", "maxLength": 4_096})),
        ("PasswordPolicy", "min_chars") => between(1, 64),
        ("PasswordPolicy", "max_chars") => between(64, 128),
        ("PasswordPolicy", "history") => between(0, 24),
        _ => None,
    }
}

/// The bounds that a setting of a client declares. Those of a lifetime also hold in responses.
fn find_client_bounds(schema: &str, member: &str) -> Option<Bounds> {
    let (_, bounds) = CLIENT_BOUNDS.iter().find(|(name, _)| *name == member)?;
    let is_request = ["NewClient", "ClientPatch"].contains(&schema);
    (is_request || matches!(bounds.shape, Shape::Seconds(..))).then_some(*bounds)
}

fn of_shape(shape: Shape) -> Option<Value> {
    match shape {
        Shape::Any => None,
        Shape::Label => Some(json!({"maxLength": 200})),
        Shape::Uri => Some(json!({"minLength": 1, "maxLength": 2_000})),
        Shape::Permission => Some(json!({"pattern": PERMISSION})),
        Shape::Seconds(least, most) => Some(json!({"minimum": least, "maximum": most})),
    }
}

fn of_provider(member: &str) -> Option<Value> {
    let pattern = match member {
        "id" => CLIENT_ID,
        "name" => TITLE,
        "client_id" | "team_id" | "key_id" | "scopes" => "^[!-~]{1,200}$",
        "kind" => "^(ldap|oidc|google|entra|github|apple|saml)$",
        "preset" => "^(openldap|active_directory)$",
        "link" => "^(confirm|verified-email|never)$",
        _ => return None,
    };
    Some(json!({"pattern": pattern}))
}

/// How many items a list of a request body has.
fn count(schema: &str, member: &str) -> Option<(usize, usize)> {
    if let Some(bounds) = find_client_bounds(schema, member) {
        return bounds.max_items.map(|most| (0, most));
    }
    match (schema, member) {
        (_, "steps") => Some((1, 50)),
        ("Transaction" | "AccessPreviewRequest", "actions") | ("NewInvitations", "emails") => Some((1, 100)),
        ("CheckBatch", "checks") | ("EvaluationBatch", "evaluations") => Some((0, 200)),
        ("ResourceRequest", "parents") => Some((0, resource::MAX_PARENTS)),
        ("GroupMembers", "members") => Some((0, 1_000)),
        ("NewIdentityProvider" | "IdentityProviderSettings", "scopes")
        | ("NewClient", "federated_credentials") => Some((0, 20)),
        ("NewIdentityProvider" | "IdentityProviderSettings", "urls") => Some((1, 4)),
        ("NewIdentityProvider" | "IdentityProviderSettings", "certificates") => Some((1, 10)),
        ("PasswordQuestion", "names") => Some((0, 8)),
        ("NewProvisioning" | "ProvisioningPatch", "groups") => Some((0, provisioning::MAX_GROUPS)),
        ("SecondFactorRule", "roles")
        | ("NewIdentityProvider" | "IdentityProviderSettings", "domains" | "tenants")
        | ("SettingsPatch", "registration_domains")
        | ("OpenIdSettingsChanges", "redirect_schemes") => Some((0, 100)),
        ("NewProvisioning" | "ProvisioningPatch", "attributes")
        | ("NewUser" | "NewInvitations", "groups")
        | ("NewWebhook" | "WebhookPatch", "types") => Some((0, 50)),
        _ => None,
    }
}

/// Writes the bounds into a schema. Schemas of replies have no members of these names, or meet the bounds too.
pub(super) fn apply(name: &str, schema: &mut Value) {
    let Some(members) = schema.get_mut("properties").and_then(Value::as_object_mut) else { return };
    for (member, told) in members {
        let Some(told) = told.as_object_mut() else { continue };
        if let Some((least, most)) = count(name, member) {
            told.extend([("minItems".to_owned(), least.into()), ("maxItems".to_owned(), most.into())]);
        }
        let Some(Value::Object(bounds)) = of(name, member) else { continue };
        match told.get_mut("items").and_then(Value::as_object_mut) {
            Some(items) => items.extend(bounds),
            None => told.extend(bounds),
        }
    }
}

/// The same for a parameter of a query.
pub(super) fn apply_to_parameter(path: &str, parameter: &mut Value) {
    let name = parameter.get("name").and_then(Value::as_str).unwrap_or_default();
    let bounds = match name {
        "limit" if path == "/api/audit" => json!({"minimum": 1, "maximum": 500}),
        "limit" => json!({"minimum": 1, "maximum": 200}),
        "offset" => json!({"minimum": 0, "maximum": 20_000}),
        "size" => json!({"minimum": 1}),
        "permission" => json!({"pattern": PERMISSION}),
        "role" => json!({"pattern": ROLE_NAME}),
        "state" if path.ends_with("/provisioning/users") => {
            json!({"pattern": "^(active|deactivated|pending|failed)$"})
        }
        _ => return,
    };
    let schema: Option<&mut Map<String, Value>> = parameter.get_mut("schema").and_then(Value::as_object_mut);
    if let (Some(schema), Value::Object(bounds)) = (schema, bounds) {
        schema.extend(bounds);
    }
}
