//! Protocol mappers, as entries of `keycloak.mappers` or as the simpler settings that do the same.

use serde::Deserialize;
use serde_json::{Value, json};

use super::format::{Format, GroupsClaim, UPGRADING, is_label, is_word, push};
use super::{Settings, or_default};
use crate::text;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Mapper {
    name: Option<String>,
    #[serde(rename = "protocolMapper")]
    kind: Option<String>,
    #[serde(deserialize_with = "or_default")]
    pub(super) config: Settings,
}

/// The client scope that has a mapper. The default stands for the client itself.
#[derive(Clone, Copy, Default)]
pub(super) struct Within<'s> {
    pub(super) scope: Option<&'s str>,
    /// Whether the scope is optional, or requires a role.
    pub(super) is_conditional: bool,
}

/// The reason why a mapper is left out.
type Outcome = Result<(), &'static str>;

/// What tokens have without a mapper: the scope, the claim and its source.
pub(super) const BUILT_IN_CLAIMS: [(&str, &str, &str); 7] = [
    ("profile", "preferred_username", "login"),
    ("profile", "name", "name"),
    ("profile", "given_name", "given_name"),
    ("profile", "family_name", "family_name"),
    ("email", "email", "email"),
    ("roles", "realm_access.roles", "realm_roles"),
    ("roles", "resource_access.${client_id}.roles", "client_roles"),
];
/// The server keeps these claims for itself.
const RESERVED: &str = "typ iss sub aud client_id azp exp iat nbf jti sid scope scopes_omitted auth_time acr amr \
    roles_omitted groups_omitted claims_omitted cnf act may_act nonce at_hash c_hash status active \
    email_verified events _claim_names _claim_sources";
/// These are not valid as `groups_claim` either.
const NOT_FOR_GROUPS: &str = "roles preferred_username email name given_name family_name updated_at";
/// Tokens have these session notes, or the realm's line names them.
const KNOWN_NOTES: [&str; 5] = ["auth_time", "client_id", "clientId", "clientHost", "clientAddress"];
const UNSUPPORTED: &str = "its type or one of its settings is not supported";
const MAX_CONSTANT_BYTES: usize = 2_048;
const MAX_DEPTH: usize = 8;

impl Mapper {
    pub(super) fn add_to(&self, format: &mut Format, within: Within<'_>) {
        let Err(reason) = self.convert(format, within) else { return };
        let name = text::shorten(self.name.as_deref().unwrap_or(self.kind()));
        let code = if self.claim() == Some("sub") { "subject_changes" } else { "mapper_left_out" };
        let claim = self.claim().map_or_default(|claim| format!(" for `{}`", text::shorten(claim)));
        format.warnings.push((code, format!("The mapper `{name}`{claim} is left out: {reason}.")));
    }

    pub(super) fn claim(&self) -> Option<&str> {
        match self.kind() {
            "oidc-full-name-mapper" => Some("name"),
            "oidc-address-mapper" => Some("address"),
            "oidc-audience-mapper" | "oidc-audience-resolve-mapper" => Some("aud"),
            "oidc-sha256-pairwise-sub-mapper" => Some("sub"),
            _ => self.config.text("claim.name").or_else(|| self.config.text("role")),
        }
    }

    pub(super) fn attribute(&self) -> Option<&str> {
        self.config.text("user.attribute")
    }

    /// Whether it writes a built-in claim wherever a new realm does.
    pub(super) fn has_usual_places(&self, claim: &str) -> bool {
        self.claim() == Some(claim)
            && self.config.is_on("access.token.claim")
            && (claim.contains("_access") || self.list_places().starts_with(&["id_token", "userinfo"]))
    }

    pub(super) fn kind(&self) -> &str {
        self.kind.as_deref().unwrap_or_default()
    }

    /// The two newer switches default to the older ones.
    fn list_places(&self) -> Vec<&'static str> {
        let in_id = self.config.is_on("id.token.claim");
        let in_access = self.config.is_on("access.token.claim");
        let all = [
            ("id_token", in_id),
            ("userinfo", self.config.flag("userinfo.token.claim").unwrap_or(in_id)),
            ("access_token", in_access),
            ("introspection", self.config.flag("introspection.token.claim").unwrap_or(in_access)),
        ];
        all.into_iter().filter_map(|(name, is_on)| is_on.then_some(name)).collect()
    }

    fn convert(&self, format: &mut Format, within: Within<'_>) -> Outcome {
        let claim = self.claim().unwrap_or_default();
        match self.kind() {
            "oidc-audience-mapper" => self.add_audience(format, within),
            "oidc-audience-resolve-mapper" if !within.is_conditional || within.scope == Some("roles") => {
                format.resolve_audiences = true;
                Ok(())
            }
            "oidc-hardcoded-role-mapper" => {
                let role = self.config.text("role").filter(|role| is_label(role)).ok_or(UNSUPPORTED)?;
                let role = role
                    .rsplit_once('.')
                    .map_or_else(|| role.to_owned(), |(client, name)| format!("{client}:{name}"));
                format.add_mapper(json!({"role": role}), within.scope)
            }
            "oidc-allowed-origins-mapper" | "oidc-acr-mapper" | "oidc-sub-mapper" => Ok(()),
            "oidc-usersessionmodel-note-mapper" if KNOWN_NOTES.contains(&claim) => Ok(()),
            "oidc-hardcoded-claim-mapper" => self.add_constant(format, within, claim),
            "oidc-group-membership-mapper" => self.add_groups(format, within, claim),
            "oidc-usermodel-realm-role-mapper" => self.add_roles(format, within, claim, "realm"),
            "oidc-usermodel-client-role-mapper" => self.add_roles(format, within, claim, "client"),
            "oidc-usermodel-attribute-mapper" | "oidc-usermodel-property-mapper" => {
                self.add_attribute(format, within, claim)
            }
            "oidc-full-name-mapper" => self.add_field(format, within, claim, "name"),
            "oidc-address-mapper" => self.add_address(format, within),
            // Early versions gave each client the mappers of all protocols.
            other if other.starts_with("saml-") || other.starts_with("docker-") => Ok(()),
            _ => Err(UNSUPPORTED),
        }
    }

    fn add_audience(&self, format: &mut Format, within: Within<'_>) -> Outcome {
        let config = &self.config;
        let audience =
            config.text("included.client.audience").or_else(|| config.text("included.custom.audience"));
        let Some(audience) = audience else { return Ok(()) };
        if config.is_on("id.token.claim") {
            format.report_difference("aud", "of ID tokens names only this client");
        }
        if config.flag("access.token.claim") == Some(false) {
            return Ok(());
        }
        format.add_audience(audience, within.scope.filter(|_| within.is_conditional))
    }

    fn add_constant(&self, format: &mut Format, within: Within<'_>, claim: &str) -> Outcome {
        check_name(claim, false, false)?;
        let raw = self.config.0.get("claim.value").and_then(Value::as_str).ok_or(UNSUPPORTED)?;
        let value: Option<Value> = match self.json_type() {
            "long" => raw.parse::<i64>().ok().map(Value::from),
            "boolean" => Some(raw.eq_ignore_ascii_case("true").into()),
            "json" => serde_json::from_str(raw).ok(),
            _ => Some(raw.into()),
        };
        let value = value.filter(|value| !value.is_null() && value.to_string().len() <= MAX_CONSTANT_BYTES);
        let value = value.ok_or("its value is not of its type, or has more than 2,048 bytes")?;
        self.add_claim(format, within, json!({"claim": claim, "value": value}))
    }

    fn add_groups(&self, format: &mut Format, within: Within<'_>, claim: &str) -> Outcome {
        check_name(claim, true, false)?;
        let group_paths = self.config.is_on("full.path");
        let is_plain =
            !claim.contains('.') && !NOT_FOR_GROUPS.split(' ').any(|one| one.eq_ignore_ascii_case(claim));
        if is_plain && !within.is_conditional && format.groups.is_none() {
            let groups_in =
                self.list_places().into_iter().filter(|place| *place != "introspection").collect();
            format.groups = Some(GroupsClaim { name: claim.to_owned(), group_paths, groups_in });
            return Ok(());
        }

        let from = if group_paths { "group_paths" } else { "group_names" };
        self.add_claim(format, within, json!({"claim": claim, "from": from, "list": true}))
    }

    /// `owner` is `realm` or `client`.
    fn add_roles(&self, format: &mut Format, within: Within<'_>, claim: &str, owner: &str) -> Outcome {
        check_name(claim, true, true)?;
        let prefix = self.config.text(&format!("usermodel.{owner}RoleMapping.rolePrefix"));
        let client = self.config.text("usermodel.clientRoleMapping.clientId").filter(|_| owner == "client");
        if !prefix.into_iter().chain(client).all(is_label) {
            return Err(UNSUPPORTED);
        }

        let from = client.map_or_else(|| format!("{owner}_roles"), |client| format!("client_roles.{client}"));
        let is_built_in =
            prefix.is_none() && BUILT_IN_CLAIMS.iter().any(|one| one.1 == claim && one.2 == from);
        let is_in_roles = within.scope == Some("roles");
        if is_built_in && (is_in_roles || (format.extras.is_none() && push(&mut format.scopes, "roles"))) {
            return Ok(());
        }

        if is_in_roles && claim.contains("_access") {
            format.report_difference(claim, "also lists all roles without a prefix");
        }
        if !self.config.is_on("multivalued") {
            format.report_difference(claim, "is a list here");
        }
        self.add_claim(format, within, json!({"claim": claim, "from": from, "prefix": prefix, "list": true}))
    }

    fn add_attribute(&self, format: &mut Format, within: Within<'_>, claim: &str) -> Outcome {
        let is_property = self.kind() == "oidc-usermodel-property-mapper";
        let from = match self.attribute().ok_or(UNSUPPORTED)? {
            "emailVerified" if claim == "email_verified" => return Ok(()),
            "updatedAt" if claim == "updated_at" => return Ok(()),
            "id" if is_property => "id",
            "username" => "login",
            "email" => "email",
            "firstName" => "given_name",
            "lastName" => "family_name",
            "locale" => "locale",
            _ if is_property => return Err(UNSUPPORTED),
            key => return self.add_field(format, within, claim, &format!("attributes.{key}")),
        };
        self.add_field(format, within, claim, from)
    }

    fn add_address(&self, format: &mut Format, within: Within<'_>) -> Outcome {
        for part in ["formatted", "street", "locality", "region", "postal_code", "country"] {
            let key = self.config.text(&format!("user.attribute.{part}")).unwrap_or(part);
            let member = if part == "street" { "street_address" } else { part };
            self.add_field(format, within, &format!("address.{member}"), &format!("attributes.{key}"))?;
        }
        Ok(())
    }

    fn add_field(&self, format: &mut Format, within: Within<'_>, claim: &str, from: &str) -> Outcome {
        if BUILT_IN_CLAIMS.iter().any(|one| Some(one.0) == within.scope && one.1 == claim && one.2 == from) {
            return Ok(());
        }
        if !is_label(from) {
            return Err(UNSUPPORTED);
        }
        if from == "email" && claim != "email" {
            format.report_difference(
                claim,
                "does not have an address that the user has entered and not verified",
            );
        }
        if from != "email" && claim == "email" {
            format.report_difference("email_verified", "is missing, because a mapper writes the address");
        }
        if claim == "sub" {
            return self.set_subject(format, within, from);
        }

        let is_list = self.config.is_on("multivalued");
        let json_type = self.json_type();
        check_name(claim, is_list && json_type == "string", false)?;
        self.add_claim(
            format,
            within,
            json!({"claim": claim, "from": from, "type": json_type, "list": is_list}),
        )
    }

    fn set_subject(&self, format: &mut Format, within: Within<'_>, from: &str) -> Outcome {
        if from == "id" || self.list_places().is_empty() {
            return Ok(());
        }
        let is_identifier = matches!(from, "login" | "email") || from.starts_with("attributes.");
        if within.is_conditional || !is_identifier {
            return Err("it must always apply, and read the username, the email address or an attribute");
        }

        format.extras.as_mut().ok_or(UPGRADING)?.subject_from = Some(from.to_owned());
        if !self.has_usual_places("sub") {
            let detail = "Its mapper for `sub` applies to ID tokens, access tokens and UserInfo alike.";
            format.warnings.push(("subject_changes", detail.to_owned()));
        }
        Ok(())
    }

    fn add_claim(&self, format: &mut Format, within: Within<'_>, mut entry: Value) -> Outcome {
        if self.config.is_on("access.tokenResponse.claim") {
            format
                .report_difference(self.claim().unwrap_or_default(), "is not a member of the token response");
        }
        let places = self.list_places();
        let Some(members) = entry.as_object_mut().filter(|_| !places.is_empty()) else { return Ok(()) };
        members.insert("in".to_owned(), json!(places));
        format.add_mapper(entry, within.scope)
    }

    fn json_type(&self) -> &'static str {
        match self.config.text("jsonType.label").unwrap_or_default() {
            "long" | "int" => "long",
            "boolean" => "boolean",
            "JSON" => "json",
            _ => "string",
        }
    }
}

/// The server's rule for the name of a claim.
fn check_name(claim: &str, lists_texts: bool, has_roles: bool) -> Outcome {
    let folded = claim.to_ascii_lowercase().replace("\\.", "/");
    let path: Vec<&str> = folded.split('.').collect();
    let is_free = match path.first().copied().unwrap_or_default() {
        root @ ("roles" | "groups") => lists_texts && claim == root,
        "realm_access" | "resource_access" => has_roles,
        root => !RESERVED.split(' ').any(|one| one == root) && !root.contains("${client_id}"),
    };
    let is_valid = is_free && is_word(claim) && path.len() <= MAX_DEPTH && !path.contains(&"");
    is_valid.then_some(()).ok_or("the name of its claim is reserved or not valid")
}
