//! The permissions that the native API requires.

/// The permission that covers every other.
pub const EVERYTHING: &str = "*";

pub const READ_USERS: &str = "iam:users:read";
pub const WRITE_USERS: &str = "iam:users:write";
/// A part of [`WRITE_USERS`]: inviting people into the groups that the caller manages.
pub const INVITE_USERS: &str = "iam:users:invite";
pub const READ_SERVICES: &str = "iam:service-accounts:read";
pub const WRITE_SERVICES: &str = "iam:service-accounts:write";
pub const READ_ROLES: &str = "iam:roles:read";
pub const WRITE_ROLES: &str = "iam:roles:write";
pub const ASSIGN_ROLES: &str = "iam:roles:assign";
pub const READ_SESSIONS: &str = "iam:sessions:read";
pub const END_SESSIONS: &str = "iam:sessions:end";
pub const CHECK: &str = "iam:checks:read";
pub const INTROSPECT: &str = "iam:tokens:introspect";
pub const READ_AUDIT: &str = "iam:audit:read";
pub const WRITE_KEYS: &str = "iam:signing-keys:write";
pub const READ_SETTINGS: &str = "iam:settings:read";
pub const WRITE_SETTINGS: &str = "iam:settings:write";
pub const READ_GROUPS: &str = "iam:groups:read";
pub const WRITE_GROUPS: &str = "iam:groups:write";
pub const READ_CLIENTS: &str = "iam:clients:read";
pub const WRITE_CLIENTS: &str = "iam:clients:write";
pub const READ_WEBHOOKS: &str = "iam:webhooks:read";
pub const WRITE_WEBHOOKS: &str = "iam:webhooks:write";
pub const WRITE_IMPORTS: &str = "iam:imports:write";
pub const READ_RESOURCES: &str = "iam:resources:read";
pub const WRITE_RESOURCES: &str = "iam:resources:write";
pub const READ_ORGANIZATIONS: &str = "iam:organizations:read";
pub const WRITE_ORGANIZATIONS: &str = "iam:organizations:write";

/// Whether a permission is about Conclave itself, and not about an application. The routes of Keystone, which work in every
/// account, require `admin:` permissions.
pub fn is_administrative(permission: &str) -> bool {
    permission == EVERYTHING || permission.starts_with("iam:") || permission.starts_with("admin:")
}

/// All `iam:` permissions.
pub const ALL: [&str; 27] = [
    READ_USERS,
    WRITE_USERS,
    INVITE_USERS,
    READ_SERVICES,
    WRITE_SERVICES,
    READ_ROLES,
    WRITE_ROLES,
    ASSIGN_ROLES,
    READ_SESSIONS,
    END_SESSIONS,
    CHECK,
    INTROSPECT,
    READ_AUDIT,
    WRITE_KEYS,
    READ_SETTINGS,
    WRITE_SETTINGS,
    READ_GROUPS,
    WRITE_GROUPS,
    READ_CLIENTS,
    WRITE_CLIENTS,
    READ_WEBHOOKS,
    WRITE_WEBHOOKS,
    WRITE_IMPORTS,
    READ_RESOURCES,
    WRITE_RESOURCES,
    READ_ORGANIZATIONS,
    WRITE_ORGANIZATIONS,
];
