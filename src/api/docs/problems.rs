//! The error responses, in the format of each API.

use serde_json::{Map, Value, json};

/// Status, name of the component, and the reason for the error.
const REFUSALS: [(u16, &str, &str); 14] = [
    (400, "BadRequest", "The request is invalid. Do not retry it unchanged."),
    (401, "Unauthenticated", "The token or the password is missing, wrong, expired or revoked."),
    (403, "Forbidden", "The caller is not allowed to do this."),
    (404, "NotFound", "The object does not exist, or belongs to another account."),
    (409, "Conflict", "The request conflicts with the current state, such as a name that is taken."),
    (
        410,
        "Gone",
        "The link has expired or was already used, that revision is no longer retained, or audit records are lost.",
    ),
    (
        412,
        "PreconditionFailed",
        "The object was changed after the revision that you sent. Nothing was changed.",
    ),
    (413, "TooLarge", "The body is longer than 64 KiB."),
    (415, "UnsupportedMediaType", "The `Content-Type` of the body is not JSON."),
    (422, "Unprocessable", "The `Idempotency-Key` was used for another request, or a limit is reached."),
    (423, "Locked", "The password is correct, but the user is locked out after too many failed attempts."),
    (424, "FailedDependency", "The SMS gateway did not accept the message."),
    (429, "TooManyRequests", "Too many requests. Nothing was changed."),
    (
        503,
        "Unavailable",
        "The node is temporarily unavailable: there is no leader, or it is overloaded. `outcome_unknown` says \
         whether a write may have been applied.",
    ),
];

/// The formats of error responses: RFC 9457, those of `/iam` and `/api/v1`, the envelope of `/api`, and the text of `/access`.
const SHAPES: [(&str, &str, &str); 5] = [
    ("", "application/problem+json", "Problem"),
    ("Iam", "application/json", "IamProblem"),
    ("Keystone", "application/json", "KeystoneProblem"),
    ("Authz", "application/json", "AuthzProblem"),
    ("Authzen", "text/plain", "AuthzenProblem"),
];

/// A reference to the error response of an operation at this path.
pub(super) fn reference(path: &str, status: u16) -> Value {
    let shape = match path {
        _ if path.starts_with("/iam/") => "Iam",
        _ if path.starts_with("/api/v1/") => "Keystone",
        _ if path.starts_with("/api/") => "Authz",
        _ if path.starts_with("/access/") => "Authzen",
        _ => "",
    };
    let name = REFUSALS.iter().find(|(of, _, _)| *of == status).map_or("", |(_, name, _)| *name);
    json!({"$ref": format!("#/components/responses/{shape}{name}")})
}

/// All error responses, as components.
pub(super) fn responses() -> Value {
    let mut all = Map::new();
    for (shape, format, schema) in SHAPES {
        for (status, name, about) in REFUSALS {
            let headers = match status {
                401 => json!({"WWW-Authenticate": {"$ref": "#/components/headers/WWW-Authenticate"}}),
                429 => {
                    let names =
                        ["Retry-After", "X-RateLimit-Limit", "X-RateLimit-Remaining", "X-RateLimit-Reset"];
                    let header = |name| json!({"$ref": format!("#/components/headers/{name}")});
                    names
                        .into_iter()
                        .map(|name| (name.to_owned(), header(name)))
                        .collect::<Map<_, _>>()
                        .into()
                }
                503 => json!({"Retry-After": {"$ref": "#/components/headers/Retry-After"}}),
                _ => json!({}),
            };
            let schema = json!({"schema": {"$ref": format!("#/components/schemas/{schema}")}});
            let content = json!({format: schema});
            let response = json!({"description": about, "headers": headers, "content": content});
            all.insert(format!("{shape}{name}"), response);
        }
    }
    Value::Object(all)
}

/// The bodies of error responses.
pub(super) fn schemas() -> [(String, Value); 5] {
    let request_id = json!({"type": "string", "description": "Identifies the request in the node's log."});
    let code = json!({"type": "string", "description": "A stable, machine-readable error code.", "examples": ["email_taken"]});
    let detail =
        json!({"type": "string", "description": "A human-readable message. It may change between releases."});
    let factor = json!({
        "type": "object",
        "required": ["id", "kind", "label"],
        "properties": {
            "id": {"type": "string", "format": "uuid", "description": "The factor's ID."},
            "kind": {"type": "string", "description": "`totp` (an authenticator app), `passkey`, `security_key`, `sms` or `recovery_codes`."},
            "label": {"type": "string", "description": "The name that the user gave it."},
            "phone": {"type": "string", "description": "The masked number of a phone."},
        },
    });
    let problem = json!({
        "type": "object",
        "description": "An error (RFC 9457). Some codes have more fields, such as `field` or `revision`.",
        "required": ["type", "title", "status", "detail", "code", "request_id"],
        "properties": {
            "type": {
                "type": "string", "format": "uri", "examples": ["urn:conclave:problem:email_taken"],
                "description": "The error code as a URN.",
            },
            "title": {"type": "string", "examples": ["Conflict"], "description": "The reason phrase of the status."},
            "status": {"type": "integer", "minimum": 400, "maximum": 599, "description": "The HTTP status."},
            "detail": detail,
            "code": code,
            "request_id": request_id,
            "field": {"type": "string", "description": "The request field that is invalid."},
            "permission": {"type": "string", "description": "The missing permission."},
            "acr_values": {"type": "string", "description": "The assurance that access policies require: `aal2` or `phr`."},
            "max_age": {"type": "integer", "description": "The most seconds since the sign-in that access policies allow."},
            "account": {
                "type": "string",
                "description": "The user's account ID, for the path of the next request: to change the expired \
                    password, or to finish the sign-in.",
            },
            "flow": {"type": "string", "description": "Continues the sign-in, for 10 minutes."},
            "locked_until": {
                "type": "string", "format": "date-time",
                "description": "Until this time, only recovery codes are accepted for MFA.",
            },
            "factors": {
                "type": "array",
                "description": "The MFA factors that can finish the sign-in.",
                "items": factor,
            },
            "breaches": {
                "type": "array",
                "description": "Every rule of the password policy that the new password violates.",
                "items": {"$ref": "#/components/schemas/Breach"},
            },
            "revision": {"type": "integer", "description": "The current revision of the object."},
            "first": {"type": "integer", "description": "The first audit record that is lost."},
            "last": {"type": "integer", "description": "The last audit record that is lost."},
            "retry_after": {"type": "integer", "description": "Seconds to wait before a retry."},
            "outcome_unknown": {"type": "boolean", "description": "Whether the write may have been applied."},
        },
    });
    let iam = json!({
        "type": "object",
        "description": "An error, in the form that clients of `/iam` expect.",
        "required": ["detail", "code", "request_id"],
        "properties": {"detail": detail, "code": code, "request_id": request_id},
    });
    let details = json!({
        "type": "object",
        "description": "`code` and `request_id`, as in other errors, and more depending on the code.",
        "required": ["code", "request_id"],
        "properties": {"code": code, "request_id": request_id},
    });
    let authz = json!({
        "type": "object",
        "description": "An error, in the form that clients of `/api` expect.",
        "required": ["success", "code", "message", "details", "timestamp"],
        "properties": {
            "success": {"type": "boolean", "enum": [false], "description": "Always `false`."},
            "code": {"type": "integer", "minimum": 400, "maximum": 599, "description": "The HTTP status."},
            "message": detail,
            "details": details,
            "timestamp": {"type": "string", "description": "When the error occurred, in UTC, without a time zone."},
        },
    });
    let authzen =
        json!({"type": "string", "description": "An error message. It may change between releases."});
    [
        ("Problem", problem),
        ("IamProblem", iam),
        ("KeystoneProblem", describe_keystone_problem()),
        ("AuthzProblem", authz),
        ("AuthzenProblem", authzen),
    ]
    .map(|(name, schema)| (name.to_owned(), schema))
}

fn describe_keystone_problem() -> Value {
    let texts = json!({"type": "array", "items": {"type": "string"}});
    json!({
        "type": "object",
        "description": "An error, in the form of OAuth (RFC 6749 section 5.2).",
        "required": ["error", "error_description", "timestamp", "path"],
        "properties": {
            "error": {"type": "string", "description": "A stable, machine-readable error code.", "examples": ["invalid_grant"]},
            "error_description": {"type": "string", "description": "A human-readable message. It may change between releases."},
            "timestamp": {"type": "string", "format": "date-time", "description": "When the error occurred."},
            "path": {"type": "string", "description": "The path of the request."},
            "details": {"description": "Everything that is wrong with the request.", "allOf": [texts]},
        },
    })
}
