//! The controls for what an application keeps from a previous provider: prefixes, the subject, and Keycloak's token format.

use serde_json::{Map, Value, json};

use crate::controls::Input::{Checks, Choice, Code, Json, Lines, Switch};
use crate::controls::{FLAG, Field, Values};

pub(super) const REDIRECT_PREFIXES: Field = Field::new(
    "redirect_prefixes",
    "Redirect URI prefixes",
    Lines(""),
    "For applications that had a wildcard: any URI that begins with one of these is accepted. Exact URIs are safer.",
);
pub(super) const LOGOUT_PREFIXES: Field = Field::new(
    "logout_prefixes",
    "Post-logout redirect URI prefixes",
    Lines(""),
    "After a sign-out, users may be sent to any URI that begins with one of these.",
);
pub(super) const SUBJECT: Field = Field::new(
    "subject",
    "Use legacy IDs as subject",
    Switch("legacy_id", ""),
    "Imported users keep the sub that they had at the previous provider.",
);
pub(super) const TOKEN_FORMAT: Field = Field::new(
    "token_format",
    "Token format",
    Choice(&[(STANDARD, "Standard"), (KEYCLOAK, "Keycloak")]),
    "Keycloak’s format has realm_access and resource_access instead of roles and groups.",
);
pub(super) const SCOPES: Field = Field::new(
    "keycloak.scopes",
    "Default client scopes",
    Lines(""),
    "Always granted, without a permission. Tokens list roles only with the scope roles. One per line.",
)
.only(KEYCLOAK);
pub(super) const AUDIENCES: Field = Field::new(
    "keycloak.audiences",
    "Audiences",
    Lines(""),
    "Client IDs or other values for aud, one per line. The access rules of these clients apply too.",
)
.only(KEYCLOAK);
pub(super) const ROLES: Field = Field::new(
    "keycloak.roles",
    "Roles in tokens",
    Json("All roles"),
    "A JSON list such as [\"Release Manager\", \"shop:orders-read\"]. The client’s own roles are always listed.",
)
.only(KEYCLOAK);
pub(super) const GROUPS_CLAIM: Field = Field::new(
    "keycloak.groups_claim",
    "Group membership claim",
    Code("None"),
    "The name of the claim that lists the groups of which the user is a direct member.",
)
.only(KEYCLOAK);
pub(super) const GROUPS_IN: Field = Field::new(
    "keycloak.groups_in",
    "Add group membership to",
    Checks(&[("id_token", "ID token"), ("userinfo", "UserInfo"), ("access_token", "Access token")]),
    "Long lists make tokens large.",
)
.only(KEYCLOAK);
pub(super) const GROUP_PATHS: Field = Field::new(
    "keycloak.group_paths",
    "Full group paths",
    FLAG,
    "/staff/engineering instead of engineering.",
)
.only(KEYCLOAK);
pub(super) const RESOLVE_AUDIENCES: Field = Field::new(
    "keycloak.resolve_audiences",
    "Resolve audiences",
    FLAG,
    "If the token lists a role of another client, add that client to aud.",
)
.only(KEYCLOAK);
pub(super) const OPTIONAL_SCOPES: Field = Field::new(
    "keycloak.optional_scopes",
    "Optional client scopes",
    Lines(""),
    "Scopes that are granted on request, without a permission.",
)
.only(KEYCLOAK);
pub(super) const HIDDEN_SCOPES: Field = Field::new(
    "keycloak.hidden_scopes",
    "Hidden scopes",
    Lines(""),
    "Default scopes that the claim scope does not name.",
)
.only(KEYCLOAK);
pub(super) const SCOPE_ROLES: Field = Field::new(
    "keycloak.scope_roles",
    "Required roles of scopes",
    Json("None"),
    "A JSON object such as {\"audit\": [\"auditor\"]}. Only holders of one of the roles get the scope.",
)
.only(KEYCLOAK);
pub(super) const MAPPERS: Field = Field::new(
    "keycloak.mappers",
    "Mappers",
    Json("None"),
    "A JSON list such as [{\"claim\": \"team\", \"from\": \"attributes.team\"}].",
)
.only(KEYCLOAK);
pub(super) const ROLE_CLIENTS: Field = Field::new(
    "keycloak.role_clients",
    "Clients with roles",
    Json("None"),
    "A JSON list of the owners of roles named OWNER:NAME, even if the account has no such client.",
)
.only(KEYCLOAK);
pub(super) const SUBJECT_FROM: Field = Field::new(
    "keycloak.subject_from",
    "Subject from",
    Code("The ID"),
    "What sub is instead of the ID: login, email or attributes.KEY. For SAML: the attribute of the imported NameID.",
)
.only(KEYCLOAK);
pub(super) const WEB_ORIGINS: Field = Field::new(
    "keycloak.web_origins",
    "Web origins",
    Lines(""),
    "Origins that may read token responses, besides those of the redirect URIs, or *.",
)
.only(KEYCLOAK);
pub(super) const COMPLETE_CLAIMS: Field = Field::new(
    "keycloak.complete_claims",
    "Complete claims",
    FLAG,
    "Tokens from client credentials have the ID and name of the service account, and ID tokens have jti.",
)
.only(KEYCLOAK);
pub(super) const JWT_REFRESH_TOKENS: Field = Field::new(
    "keycloak.jwt_refresh_tokens",
    "JWT refresh tokens",
    FLAG,
    "Refresh tokens have the shape of a JWT, as keycloak-js requires.",
)
.only(KEYCLOAK);
pub(super) const ANY_LOOPBACK_PORT: Field = Field::new(
    "keycloak.any_loopback_port",
    "Any loopback port",
    FLAG,
    "A prefix on a loopback host accepts any port.",
)
.only(KEYCLOAK);
pub(super) const FORCE_NAME_ID_FORMAT: Field = Field::new(
    "keycloak.force_name_id_format",
    "Force NameID format",
    FLAG,
    "For SAML: a request for another format gets the configured one instead of an error.",
)
.only(KEYCLOAK);

const STANDARD: &str = "standard";
const KEYCLOAK: &str = "keycloak";
const OF_KEYCLOAK: [Field; 18] = [
    SCOPES,
    AUDIENCES,
    ROLES,
    GROUPS_CLAIM,
    GROUPS_IN,
    GROUP_PATHS,
    RESOLVE_AUDIENCES,
    OPTIONAL_SCOPES,
    HIDDEN_SCOPES,
    SCOPE_ROLES,
    MAPPERS,
    ROLE_CLIENTS,
    SUBJECT_FROM,
    WEB_ORIGINS,
    COMPLETE_CLAIMS,
    JWT_REFRESH_TOKENS,
    ANY_LOOPBACK_PORT,
    FORCE_NAME_ID_FORMAT,
];

/// Fills in the format from a client's JSON. Another format shows the defaults that a change to Keycloak's would bring.
pub(super) fn show(values: &mut Values, client: &Value) {
    let defaults = json!({
        "scopes": ["profile", "email", "roles"], "groups_in": ["id_token", "userinfo", "access_token"],
        "group_paths": true, "resolve_audiences": true,
    });
    let format = client.get(KEYCLOAK);
    values.set(TOKEN_FORMAT.name, if format.is_some() { KEYCLOAK } else { STANDARD });
    let format = format.unwrap_or(&defaults);
    let members = format.as_object().into_iter().flatten();
    let flat =
        Value::Object(members.map(|(name, value)| (format!("{KEYCLOAK}.{name}"), value.clone())).collect());
    let shown = Values::of_json(&OF_KEYCLOAK, &flat);
    for field in OF_KEYCLOAK {
        values.set(field.name, shown.text(field.name));
    }
    // The name of a role may contain spaces and commas.
    let roles = format.get("roles").filter(|roles| roles.is_array());
    values.set(ROLES.name, roles.map_or_default(Value::to_string));
    for field in [MAPPERS, ROLE_CLIENTS] {
        values.set(field.name, flat.get(field.name).map_or_default(format_list));
    }
}

/// Moves the changed settings of the format into the member `keycloak`. They are dropped while another format is selected.
pub(super) fn nest(patch: &mut Map<String, Value>, typed: &Values) {
    let take = |field: &Field| Some((field.name.split_once('.')?.1.to_owned(), patch.remove(field.name)?));
    let members: Map<String, Value> = OF_KEYCLOAK.iter().filter_map(take).collect();
    if !members.is_empty() && typed.text(TOKEN_FORMAT.name) == KEYCLOAK {
        patch.insert(KEYCLOAK.to_owned(), Value::Object(members));
    }
}

/// A JSON list with one item per line.
fn format_list(list: &Value) -> String {
    let items: Vec<String> = list.as_array().into_iter().flatten().map(Value::to_string).collect();
    format!("[{}]", items.join(",\n "))
}

#[cfg(test)]
mod tests {
    use super::{format_list, json};

    #[test]
    fn each_mapper_has_one_line() {
        let text = format_list(&json!([{"in": ["a", "b"]}, {"role": "c"}]));
        assert_eq!(text.lines().collect::<Vec<_>>(), [r#"[{"in":["a","b"]},"#, r#" {"role":"c"}]"#]);
    }
}
