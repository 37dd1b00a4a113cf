//! Assembles the OpenAPI specification.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::operation::Section;
use super::{bounds, parameters, problems};

const ABOUT: &str = "Manage users, roles (RBAC), MFA, OIDC clients and sessions, and check permissions. Every \
    node serves every request.\n\n- The response header `Conclave-Revision` is the revision of the data in the \
    response. To read data at least as new from any node, send `Conclave-Consistency: at-least=<revision>`.\n- \
    Once any node confirms that a token is revoked, every node rejects that token.\n- Every request ends within 5 \
    seconds. If its outcome is unknown, retry with the same `Idempotency-Key`: the write is applied only once.\n- \
    Bodies are JSON of at most 64 KiB. Unknown and duplicate fields are errors.\n- Every response has the header \
    `X-Request-Id`. The logs of the nodes have this ID too.";

/// The document of these operations. If two schemas have one name, the first is used; a test makes sure that names are
/// unique.
pub(super) fn document(sections: &[Section]) -> Value {
    let mut paths: BTreeMap<&str, Map<String, Value>> = BTreeMap::new();
    let mut schemas = BTreeMap::from(problems::schemas());
    for section in sections {
        for operation in &section.operations {
            let (method, path) = operation.method_and_path();
            let contract = operation.build_contract();
            let told = operation.to_value(&contract, section.tag, |status| problems::reference(path, status));
            paths.entry(path).or_default().insert(method.to_lowercase(), told);
            for (name, schema) in &contract.schemas {
                schemas.entry(name.clone()).or_insert_with(|| {
                    let mut schema = schema.clone();
                    bounds::apply(name, &mut schema);
                    schema
                });
            }
        }
    }
    let tags: Vec<_> =
        sections.iter().map(|section| json!({"name": section.tag, "description": section.about})).collect();
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Conclave",
            "version": env!("CARGO_PKG_VERSION"),
            "description": ABOUT,
            "license": {"name": "MIT", "identifier": "MIT"},
        },
        "servers": [{"url": "/", "description": "The node that serves this page."}],
        "tags": tags,
        "paths": paths,
        "components": {
            "schemas": schemas,
            "parameters": parameters::request_headers(),
            "headers": parameters::reply_headers(),
            "responses": problems::responses(),
            "securitySchemes": {
                "bearer": {
                    "type": "http",
                    "scheme": "bearer",
                    "bearerFormat": "JWT",
                    "description": "An access token from a sign-in.",
                },
                "clientKey": {
                    "type": "http",
                    "scheme": "bearer",
                    "bearerFormat": "UUID of version 4",
                    "description": "A random UUID (version 4) that the client chooses. The first write with a new key \
                        creates an account, which belongs to that key.",
                },
                "operator": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "An operator token, which the `conclave` CLI derives from the node's key file. To create an account, a tenant creation token works too.",
                },
            },
        },
    })
}
