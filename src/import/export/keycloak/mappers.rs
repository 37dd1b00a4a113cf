//! The settings of `token_format: "keycloak"`, as protocol mappers.

use serde_json::{Map, Value, json};

use super::body::Body;
use super::object;
use super::roles::Roles;

/// The entries of `keycloak.mappers`, and the simpler settings in the same form.
pub(super) fn list_entries(format: Body<'_>) -> Vec<Value> {
    let mut entries: Vec<Value> =
        format.list("audiences").into_iter().map(|one| json!({"audience": one})).collect();
    if let Some(claim) = format.text("groups_claim") {
        let from = if format.is_on("group_paths") { "group_paths" } else { "group_names" };
        let mut places = format.list("groups_in");
        if places.contains(&"access_token") {
            places.push("introspection");
        }
        entries.push(json!({"claim": claim.replace('.', "\\."), "from": from, "list": true, "in": places}));
    }

    // Keycloak's scope `roles` always resolves audiences, so such a client gets only its other two mappers.
    if !format.is_on("resolve_audiences") {
        for (claim, from) in
            [("realm_access.roles", "realm_roles"), ("resource_access.${client_id}.roles", "client_roles")]
        {
            entries.push(json!({"claim": claim, "from": from, "list": true, "scope": "roles"}));
        }
    }

    entries.extend(format.text("subject_from").map(|from| json!({"claim": "sub", "from": from})));
    entries.extend(format.get("mappers").0.as_array().into_iter().flatten().cloned());
    entries
}

pub(super) fn name_of(entry: Body<'_>) -> &str {
    ["claim", "audience", "role"].into_iter().find_map(|key| entry.text(key)).unwrap_or_default()
}

/// `None` if Keycloak has no such mapper. `number` makes its name unique.
pub(super) fn convert(entry: Body<'_>, number: usize, roles: &Roles) -> Option<Value> {
    let (kind, config) = if let Some(audience) = entry.text("audience") {
        let config = json!({"included.custom.audience": audience, "access.token.claim": "true", "introspection.token.claim": "true"});
        ("audience", object(config))
    } else if let Some(role) = entry.text("role") {
        // Keycloak takes all before the last dot for the client.
        let role = match roles.of_client(role) {
            Some((client, name)) => (!name.contains('.')).then(|| format!("{client}.{name}")),
            None => (!role.contains('.')).then(|| role.to_owned()),
        }?;
        ("hardcoded-role", object(json!({"role": role})))
    } else {
        convert_claim(entry)?
    };

    Some(json!({
        "name": format!("{number} {}", crate::export::limits::cut(name_of(entry), 200)),
        "protocol": "openid-connect",
        "protocolMapper": format!("oidc-{kind}-mapper"),
        "config": config,
    }))
}

fn convert_claim(entry: Body<'_>) -> Option<(&'static str, Map<String, Value>)> {
    let value = entry.get("value").0;
    let json_type = match entry.text("type") {
        Some(name @ ("long" | "boolean")) => name,
        Some("json") => "JSON",
        None if !value.is_null() && !value.is_string() => "JSON",
        Some(_) | None => "String",
    };
    let is_in = |place: &str| (!entry.has("in") || entry.list("in").contains(&place)).to_string();

    let (kind, source) = convert_source(entry)?;
    let mut config = object(json!({
        "claim.name": entry.text("claim"),
        "jsonType.label": json_type,
        "multivalued": entry.is_on("list").to_string(),
        "id.token.claim": is_in("id_token"),
        "userinfo.token.claim": is_in("userinfo"),
        "access.token.claim": is_in("access_token"),
        "introspection.token.claim": is_in("introspection"),
    }));
    config.extend(object(source));
    Some((kind, config))
}

fn convert_source(entry: Body<'_>) -> Option<(&'static str, Value)> {
    let from = entry.text("from").unwrap_or("value");
    let (source, key) = from.split_once('.').map_or((from, None), |(source, key)| (source, Some(key)));
    let prefix = entry.text("prefix");
    let is_list = entry.is_on("list");
    let attribute = |name: &str| ("usermodel-attribute", json!({"user.attribute": name}));

    Some(match source {
        "realm_roles" if is_list => {
            ("usermodel-realm-role", json!({"usermodel.realmRoleMapping.rolePrefix": prefix}))
        }
        "client_roles" if is_list => (
            "usermodel-client-role",
            json!({"usermodel.clientRoleMapping.rolePrefix": prefix, "usermodel.clientRoleMapping.clientId": key}),
        ),
        _ if prefix.is_some() => return None,
        "group_names" | "group_paths" if is_list => {
            ("group-membership", json!({"full.path": (source == "group_paths").to_string()}))
        }
        "value" => ("hardcoded-claim", json!({"claim.value": super::to_text(entry.get("value").0)})),
        "id" => ("usermodel-property", json!({"user.attribute": "id"})),
        "name" if name_of(entry) == "name" => ("full-name", json!({})),
        "login" => attribute("username"),
        "given_name" => attribute("firstName"),
        "family_name" => attribute("lastName"),
        "email" | "locale" => attribute(source),
        "attributes" => attribute(key.filter(|key| !super::USER_FIELDS.contains(key))?),
        _ => return None,
    })
}
