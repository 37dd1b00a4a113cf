//! Fails when the API gets a setting or a kind of object that a configuration does not have.

use std::collections::BTreeSet;

use conclave::api::docs;
use conclave::api::native::config_schema;
use serde_json::Value;
use support::openapi::operations;

use super::everything;
use crate::schema::resolve;

/// The paths below an account whose bodies are sections, and the fields that a section has in another form.
const SECTIONS: &[(&str, &[&str], &[&str])] = &[
    ("settings", &["settings"], &["confirm", "confirm_retention"]),
    ("openid", &["openid"], &[]),
    ("roles", &["roles", "roles/{role}"], &["name", "add_permissions", "remove_permissions"]),
    ("groups", &["groups", "groups/{group}"], &["name"]),
    ("service_accounts", &["service-accounts"], &["name", "key_form"]),
    ("clients", &["clients", "clients/{client}"], &["id"]),
    ("provisioning", &["clients/{client}/provisioning"], &[]),
    ("identity_providers", &["identity-providers", "identity-providers/{provider}"], &["id"]),
    ("directories", &["directories", "directories/{directory}"], &["name"]),
    ("webhooks", &["webhooks", "webhooks/{webhook}"], &["url"]),
    ("email_templates", &["mail/texts/{kind}/{language}"], &[]),
    ("networks", &["networks/{network}"], &["name"]),
    ("access_policies", &["access-policies/{policy}"], &["name"]),
    ("sms", &["sms"], &[]),
    ("conditions", &["conditions/{condition}"], &["name"]),
    ("hooks", &["hooks/{hook}"], &[]),
    ("themes", &["themes/{theme}", "themes/{theme}/files/{file}"], &["content"]),
    ("password_source", &["password-source"], &[]),
];

/// A path with one of these segments is no configuration.
const OTHERS: &[(&str, &[&str])] = &[
    ("about users", &["users", "members", "managed-by", "invitations", "imports", "register", "email"]),
    ("customers, who change their own settings", &["organizations"]),
    (
        "credentials",
        &[
            "sign-in",
            "sign-in-requests",
            "password",
            "password-reset",
            "tokens",
            "keys",
            "secret",
            "secrets",
            "signing-keys",
            "rotate-keys",
        ],
    ),
    ("stores nothing", &["check", "explain", "workflows", "password-strength", "preview", "test", "replay"]),
    ("starts work", &["sync", "deactivations", "access-reviews"]),
    ("what users ask for", &["access-requests"]),
    ("another way to the same objects", &["bindings", "federated-credentials", "transactions", "config"]),
    ("the data of applications, which register it as it changes", &["resources"]),
    ("the address must be confirmed by a link", &["support"]),
];

/// No export has these fields, so `everything.json` cannot. Other tests cover them.
const NOT_IN_SAMPLE: [&str; 17] = [
    "sms.account_sid",
    "sms.api_key_sid",
    "sms.auth_token",
    "sms.from",
    "roles.template",
    "groups.adopt",
    "groups.resource_bindings",
    "service_accounts.adopt",
    "service_accounts.resource_bindings",
    "clients.adopt",
    "conditions.adopt",
    "access_policies.adopt",
    "openid.mcp",
    "identity_providers.ca_certificates",
    "identity_providers.private_key",
    "identity_providers.metadata",
    "password_source.until",
];

fn keys(object: &Value) -> BTreeSet<&str> {
    object.as_object().into_iter().flatten().map(|(key, _)| key.as_str()).collect()
}

fn fields_of(section: &str) -> BTreeSet<&'static str> {
    let schema = &config_schema()["properties"][section];
    keys(schema.get("properties").unwrap_or(&schema["additionalProperties"]["properties"]))
}

#[test]
fn every_request_body_of_an_account_is_a_section_or_has_a_reason() {
    let (document, mut missing): (Value, _) = (serde_json::from_slice(docs::document()).unwrap(), Vec::new());
    for (method, path, operation) in operations(&document) {
        let (Some(path), Some(body)) =
            (path.strip_prefix("/v1/accounts/{account}/"), operation.get("requestBody"))
        else {
            continue;
        };
        if let Some((section, _, others)) = SECTIONS.iter().find(|(_, paths, _)| paths.contains(&path)) {
            let body = resolve(&document, &body["content"]["application/json"]["schema"]["$ref"]).unwrap();
            let lacking = &keys(&body["properties"]) - &fields_of(section);
            missing.extend(
                lacking
                    .iter()
                    .filter(|field| !others.contains(field))
                    .map(|field| format!("{section}.{field}")),
            );
        } else if !path
            .split('/')
            .any(|segment| OTHERS.iter().any(|(_, segments)| segments.contains(&segment)))
        {
            missing.push(format!("{method} {path}"));
        }
    }
    assert_eq!(missing, [""; 0], "add these to src/api/native/config/kinds/");
}

#[test]
fn the_sample_of_the_round_trip_has_every_field() {
    let (sample, mut missing) = (everything(), BTreeSet::new());
    for (section, schema) in config_schema()["properties"].as_object().unwrap() {
        let objects = sample[section].as_object().into_iter().flatten();
        let listed = if schema.get("properties").is_some() {
            keys(&sample[section])
        } else {
            objects.flat_map(|(_, object)| keys(object)).collect()
        };
        missing.extend(fields_of(section).difference(&listed).map(|field| format!("{section}.{field}")));
    }
    assert_eq!(missing, NOT_IN_SAMPLE.map(str::to_owned).into(), "add new fields to everything.json");
}
