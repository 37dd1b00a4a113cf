//! Parameters and headers that many operations share.

use serde_json::{Value, json};

use crate::app::mail::languages;
use crate::domain::mail::text::TextKind;
use crate::fields::patterns::{REGISTERED_ID, RESOURCE_TYPE};

/// A parameter of a path.
pub(super) fn in_path(path: &str, name: &str) -> Value {
    const ID: &str = "2c9a3f8e-6d0b-4f5e-9a51-0d7c6f1f8b11";
    let is_rodmena = path.starts_with("/api/") && !path.starts_with("/api/v1/");
    let (about, example) = match name {
        "user" if is_rodmena => ("The user's name: 1 to 64 letters, digits and `_ - . @ + : |`.", "john_doe"),
        "role" if is_rodmena => ("The role's name: 1 to 64 letters, digits and `_ -`.", "admin"),
        "permission" => ("The permission: 1 to 128 letters, digits and `_ -`.", "manage_users"),
        "workflow" => ("The name of the workflow, and of its permission.", "nightly_report"),
        "account" => ("The account ID (12 digits), the account's slug, `main` or `default`.", "123456789012"),
        "user" => (
            "The user's ID, username or email address, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if \
             the value is ambiguous.",
            "me",
        ),
        "service" => (
            "The service account's ID or name, or `me` for yourself. Use `by-name/NAME` or `by-id/ID` if the \
             value is ambiguous.",
            "payment-service",
        ),
        "role" => ("The role's name.", "developer"),
        "group" => ("The group's ID or name.", ID),
        "organization" => ("The organization's ID or slug.", "acme"),
        "domain" => ("The part of an email address after the @.", "acme.example"),
        "directory" => ("The directory's ID or name.", "entra"),
        "provider" => ("The identity provider's ID.", "google"),
        "identity" => ("The identity's ID.", ID),
        "member" => ("The ID or name of the group that is a member.", ID),
        "binding" => ("The binding's ID.", "Zyyaj45tC09emlENfG8fixFyZWNvcmQvNDIAZWRpdG9y"),
        "type" => {
            ("The resource's type: 1 to 64 letters, digits and `_`, with `::` between namespaces.", "record")
        }
        "id" => (
            "The resource's ID, percent-encoded. A path cannot carry an ID that has `\\`, or whose parts between slashes \
             are empty, `.` or `..`: use a transaction, and the filter `id` of the list.",
            "42",
        ),
        "credential" => ("The federated credential's ID.", ID),
        "factor" => ("The factor's ID.", ID),
        "app_password" => ("The app password's ID.", ID),
        "device" => ("The device's ID.", ID),
        "invitation" => ("The invitation's ID.", "1042-0"),
        "mail" => ("The email's ID.", "1042-0"),
        "kind" => ("The kind of email that the template is for.", "invitation"),
        "language" => ("The language of the email template, as a BCP 47 tag.", "en"),
        "client" => ("The client's ID (`client_id` in OpenID Connect).", "orders"),
        "webhook" => ("The webhook's ID.", ID),
        "import" => ("The import's ID.", ID),
        "condition" => ("The condition's name: 1 to 64 letters, digits and `_ - .`.", "own-records"),
        "hook" => ("The hook's name: 1 to 64 letters, digits and `_ - .`.", "billing"),
        "theme" => ("The theme's name: 1 to 64 letters, digits and `_ - .`.", "shop"),
        "file" => ("The file's name: 1 to 64 letters, digits and `_ - .`.", "logo.png"),
        "handle" => ("The parameter `request` in the URL of the own sign-in page.", "the-handle"),
        "network" => ("The network's name: 1 to 64 letters, digits and `_ - .`.", "office"),
        "policy" => ("The access policy's name: 1 to 64 letters, digits and `_ - .`.", "mfa-outside"),
        "address" => ("An IPv4 or IPv6 address.", "203.0.113.7"),
        "alert" => ("The alert's ID.", "1042"),
        "review" => ("The access review's ID.", "1"),
        "request" => ("The access request's ID.", ID),
        "list" => {
            ("The status list's ID, from the claim `status` of a token.", "7d1f0c52a9e84b36c0de5a17b3f29e48")
        }
        "session" => ("The session's ID, or `me` for your own session.", "me"),
        "user_id" => ("The user's ID.", ID),
        "client_id" => ("The client's `id`, which is not its `clientId`.", ID),
        "key" if path.contains("/saml/") => ("The SAML key's ID.", ID),
        "key" if path.contains("/clients/") => ("The secret's ID (`secret_id`).", ID),
        "key" => ("The API key's ID.", ID),
        "node" => ("The node ID, from 1.", "3"),
        "token" => ("The token's ID, not the token itself.", ID),
        _ => ("", ""),
    };
    // A value that does not match the pattern names nothing and gives 400 or 404. A single dot is not a path segment.

    json!({
        "name": name,
        "in": "path",
        "required": true,
        "description": about,
        "schema": describe_path_value(name, is_rodmena),
        "example": example,
    })
}

fn describe_path_value(name: &str, is_rodmena: bool) -> Value {
    const NAME: &str = "^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$";
    match name {
        "user" if is_rodmena => {
            json!({"type": "string", "pattern": r"^(?!\.{1,2}$)[A-Za-z0-9_.@+:|-]{1,64}$"})
        }
        "role" if is_rodmena => json!({"type": "string", "pattern": "^[A-Za-z0-9_-]{1,64}$"}),
        "permission" | "workflow" => json!({"type": "string", "pattern": "^[A-Za-z0-9_-]{1,128}$"}),
        "account" => json!({"type": "string", "pattern": "^([0-9]{12}|[a-z][a-z0-9-]{1,39})$"}),
        "role" => json!({"type": "string", "pattern": r"^(?!\.{1,2}$)[A-Za-z0-9_.:-]{1,64}$"}),
        "user_id" | "client_id" | "key" | "token" | "factor" | "device" | "webhook" | "identity"
        | "import" | "app_password" | "credential" => {
            json!({"type": "string", "format": "uuid"})
        }
        "network" | "policy" | "theme" | "file" | "hook" | "condition" => {
            json!({"type": "string", "pattern": NAME})
        }
        "type" => json!({"type": "string", "pattern": RESOURCE_TYPE, "maxLength": 64}),
        "id" => json!({"type": "string", "pattern": REGISTERED_ID}),
        "list" => json!({"type": "string", "pattern": "^[0-9a-f]{32}$"}),
        "binding" => json!({"type": "string", "pattern": "^[A-Za-z0-9_-]{1,540}$"}),
        "node" | "alert" | "review" => json!({"type": "string", "pattern": "^[1-9][0-9]{0,18}$"}),
        "invitation" | "mail" => json!({"type": "string", "pattern": "^[0-9]{1,20}-[0-9]{1,5}$"}),
        "kind" => json!({"type": "string", "enum": TextKind::ALL.map(TextKind::name).as_slice()}),
        "language" => json!({"type": "string", "enum": languages().collect::<Vec<_>>()}),
        _ => json!({"type": "string", "minLength": 1, "maxLength": 254}),
    }
}

/// The headers that requests may have.
pub(super) fn request_headers() -> Value {
    let header = |name: &str, about: &str, schema: Value| json!({"name": name, "in": "header", "required": false, "description": about, "schema": schema});
    let consistency = json!({
        "type": "string",
        "pattern": "^(linearizable|acknowledged|bounded(=[0-9]+)?|at-least=[0-9]+|as-of=[0-9]+)$",
    });
    let key = json!({"type": "string", "minLength": 1, "maxLength": 255, "pattern": "^[!-~]+$"});
    json!({
        "Conclave-Consistency": header(
            "Conclave-Consistency",
            "How fresh the data in the response must be. `linearizable` (the default): it includes all writes \
             that any node acknowledged before the request. `acknowledged` (the default of checks and \
             introspection): it includes all such changes of access; with read leases, the node responds from \
             memory. `bounded` or `bounded=<milliseconds, at most 1000>`: \
             it is at most that stale. `at-least=<revision>`: that revision or a later one. `as-of=<revision>`: \
             exactly that revision, if it is still retained; the caller's current permissions apply.",
            consistency,
        ),
        "Idempotency-Key": header(
            "Idempotency-Key",
            "A unique random string for each write, 1 to 255 visible ASCII characters. A retry with the same key \
             and body, on any node, is not applied again and gets the first response.",
            key,
        ),
        "If-Match": header(
            "If-Match",
            "The `ETag` from your last read. If the object has changed since, the status is 412 and nothing is changed.",
            json!({"type": "string", "pattern": "^(\\*|\"[0-9]+\")$"}),
        ),
    })
}

/// The headers that replies have.
pub(super) fn reply_headers() -> Value {
    json!({
        "Conclave-Revision": {
            "description": "The revision of the data in the response.",
            "schema": {"type": "integer", "format": "int64", "minimum": 0},
        },
        "ETag": {
            "description": "The revision in which the object was last changed, in quotes.",
            "schema": {"type": "string", "pattern": "^\"[0-9]+\"$"},
        },
        "Location": {
            "description": "The path of the new object.",
            "schema": {"type": "string", "format": "uri-reference"},
        },
        "Retry-After": {
            "description": "Seconds to wait before a retry.",
            "schema": {"type": "integer", "minimum": 1},
        },
        "X-RateLimit-Limit": {
            "description": "Number of requests that the limit allows.",
            "schema": {"type": "integer", "minimum": 1},
        },
        "X-RateLimit-Remaining": {
            "description": "Number of requests left.",
            "schema": {"type": "integer", "minimum": 0},
        },
        "X-RateLimit-Reset": {
            "description": "When the limit resets, in Unix time (seconds).",
            "schema": {"type": "integer", "minimum": 0},
        },
        "WWW-Authenticate": {"description": "The authentication scheme: `Bearer`.", "schema": {"type": "string"}},
    })
}
