//! Client scopes and scope mappings, as the settings of `token_format: "keycloak"`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::format::{Extras, Format, MAX_ROLES, UPGRADING, is_label, push};
use super::mappers::{BUILT_IN_CLAIMS, Mapper, Within};
use super::roles::{Assigned, Roles};
use super::{Document, Settings, or_default};
use crate::json::Json;
use crate::output::Output;
use crate::{Error, text};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Scope {
    name: String,
    protocol: Option<String>,
    #[serde(deserialize_with = "or_default")]
    attributes: Settings,
    #[serde(deserialize_with = "or_default")]
    protocol_mappers: Vec<Mapper>,
}

/// Roles that the tokens of a client may list, or that a user needs for a client scope.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ScopeMapping {
    client: Option<String>,
    client_scope: Option<String>,
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<String>,
}

/// The client scopes and scope mappings of a realm.
#[derive(Default)]
pub(super) struct Scopes {
    by_name: BTreeMap<String, Scope>,
    client_roles: BTreeMap<String, Assigned>,
    scope_roles: BTreeMap<String, Assigned>,
    role_clients: Vec<String>,
    /// Keycloak gives a member these attributes too.
    group_attributes: BTreeSet<String>,
    is_upgrading: bool,
}

/// The members of a client that decide about its tokens.
pub(super) struct Wanted<'c> {
    pub(super) id: &'c str,
    pub(super) default_scopes: Option<&'c [String]>,
    pub(super) optional_scopes: &'c [String],
    pub(super) mappers: &'c [Mapper],
    pub(super) has_full_scope: bool,
}

/// What a SAML client has of its own and through its default scopes.
pub(super) struct SamlScopes<'s> {
    pub(super) mappers: Vec<&'s Mapper>,
    /// The member `keycloak` of the client.
    pub(super) settings: Map<String, Value>,
    pub(super) warnings: Vec<(&'static str, String)>,
}

/// The scopes that can be neither hidden nor limited to roles here.
const STANDARD: [&str; 4] = ["openid", "profile", "email", "offline_access"];
/// The scopes of every realm that the claim `scope` does not name.
const HIDDEN: [&str; 6] = ["roles", "acr", "basic", "web-origins", "role_list", "service_account"];
const MAX_ROLE_CLIENTS: usize = 200;

impl Scopes {
    pub(super) fn read(realm: &Document<'_>, roles: &Roles, is_upgrading: bool) -> Result<Self, Error> {
        let mut role_clients = roles.list_owners();
        role_clients.retain(|id| is_label(id) && !id.starts_with("urn:conclave:"));
        // IDs that are not valid here need their entry most.
        role_clients
            .sort_by_key(|id| id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte)));
        role_clients.truncate(MAX_ROLE_CLIENTS);

        let group_attributes = list_group_attributes(realm);
        let mut scopes = Self { role_clients, group_attributes, is_upgrading, ..Self::default() };
        for json in realm.list("clientScopes") {
            let scope: Scope = json.parse()?;
            scopes.by_name.insert(scope.name.clone(), scope);
        }
        let of_realm = realm.get("scopeMappings").map(|list| (None, list));
        let of_clients = realm.get("clientScopeMappings").into_iter().flat_map(Json::members);
        for (owner, list) in of_realm.into_iter().chain(of_clients.map(|(owner, list)| (Some(owner), list))) {
            for json in list.elements() {
                let ScopeMapping { client, client_scope, roles } = json.parse()?;
                let assigned = match (client, client_scope) {
                    (Some(client), _) => scopes.client_roles.entry(client).or_default(),
                    (None, Some(scope)) => scopes.scope_roles.entry(scope).or_default(),
                    (None, None) => continue,
                };
                match &owner {
                    Some(owner) => assigned.client.entry(text::shorten(owner)).or_default().extend(roles),
                    None => assigned.realm.extend(roles),
                }
            }
        }
        Ok(scopes)
    }

    pub(super) fn format(
        &self,
        at: Json<'_>,
        client: &Wanted<'_>,
        roles: &mut Roles,
    ) -> Result<Format, Error> {
        roles.spend(at, self.role_clients.iter().map(String::len).sum())?;
        let extras =
            Extras { complete_claims: true, role_clients: self.role_clients.clone(), ..Extras::default() };
        let mut format = Format::new((!self.is_upgrading).then_some(extras));
        self.add_mappers(client.mappers, Within::default(), &mut format);

        let usual = ["profile", "email", "roles"].map(str::to_owned);
        let default_scopes = client.default_scopes.unwrap_or(&usual);
        let optional = client.optional_scopes.iter().map(|name| (name, true));
        for (name, is_optional) in default_scopes.iter().map(|name| (name, false)).chain(optional) {
            roles.spend(at, self.by_name.get(name).map_or(0, |scope| scope.protocol_mappers.len() * 10))?;
            let required =
                self.scope_roles.get(name).map(|assigned| roles.resolve(at, assigned)).transpose()?;
            if let Err(reason) =
                self.add_scope(name, is_optional, required.map(|held| held.roles), &mut format)
            {
                let detail = format!(
                    "The client scope `{}` and its mappers are left out: {reason}.",
                    text::shorten(name)
                );
                format.warnings.push(("scope_left_out", detail));
            }
        }

        if !client.has_full_scope {
            let listed = self.list_roles_in_scope(at, client, default_scopes, roles)?;
            format.limit_roles(listed, client.id);
        } else if format.resolve_audiences && roles.has_client("account") {
            // Every user has roles of Keycloak's client `account`, and many APIs expect that audience.
            if format.add_audience("account", None).is_err() {
                format.report_difference("aud", "lacks `account`: the client has too many audiences");
            }
        }
        Ok(format)
    }

    pub(super) fn of_saml<'s>(
        &'s self,
        at: Json<'_>,
        client: &Wanted<'s>,
        roles: &mut Roles,
    ) -> Result<SamlScopes<'s>, Error> {
        roles.spend(at, self.role_clients.iter().map(String::len).sum())?;
        let usual = ["role_list".to_owned()];
        let default_scopes = client.default_scopes.unwrap_or(&usual);
        let mut format = Format::new(None);

        let mut mappers: Vec<&Mapper> = client.mappers.iter().collect();
        for name in default_scopes {
            let Some(scope) = self.by_name.get(name).filter(|_| !self.scope_roles.contains_key(name)) else {
                let name = text::shorten(name);
                let detail = format!(
                    "The client scope `{name}` is left out: it requires a role, or is not in the file."
                );
                format.warnings.push(("scope_left_out", detail));
                continue;
            };
            roles.spend(at, scope.protocol_mappers.len() * 100)?;
            mappers.extend(&scope.protocol_mappers);
        }
        for mapper in &mappers {
            if let Some(key) = mapper.attribute().filter(|key| self.group_attributes.contains(*key)) {
                let name = mapper.config.text("attribute.name").unwrap_or(key);
                format.report_difference(name, "lacks the values that users inherit from groups");
            }
        }

        if !client.has_full_scope {
            // The client has another ID here, so its own roles need entries too.
            format.limit_roles(self.list_roles_in_scope(at, client, default_scopes, roles)?, "");
        }
        let mut settings = Map::new();
        settings.insert("roles".to_owned(), json!(format.roles));
        settings.insert("role_clients".to_owned(), json!(self.role_clients));
        settings.insert("complete_claims".to_owned(), Value::Bool(true));
        Ok(SamlScopes { mappers, settings, warnings: format.warnings })
    }

    fn list_roles_in_scope(
        &self,
        at: Json<'_>,
        client: &Wanted<'_>,
        default_scopes: &[String],
        roles: &mut Roles,
    ) -> Result<Vec<String>, Error> {
        let own = BTreeMap::from([(client.id.to_owned(), roles.of_client(client.id))]);
        let own = Assigned { realm: Vec::new(), client: own };
        let of_scopes = default_scopes.iter().filter_map(|name| self.scope_roles.get(name));
        let mut listed = Vec::new();
        for assigned in of_scopes.chain(self.client_roles.get(client.id)).chain([&own]) {
            listed.extend(roles.resolve(at, assigned)?.roles);
        }
        Ok(listed)
    }

    /// A user needs one of the `required` roles for the scope.
    fn add_scope(
        &self,
        name: &str,
        is_optional: bool,
        required: Option<Vec<String>>,
        format: &mut Format,
    ) -> Result<(), &'static str> {
        let scope = self.by_name.get(name);
        // Every realm has the scope `organization`, so the realm's line covers it.
        if name == "organization" || scope.is_some_and(|scope| scope.protocol.as_deref() == Some("saml")) {
            return Ok(());
        }

        let is_standard = STANDARD.contains(&name);
        if is_standard && required.as_ref().is_some_and(|roles| !roles.is_empty()) {
            let detail = format!("The client scope `{name}` requires a role in Keycloak, and none here.");
            format.warnings.push(("protection_lost", detail));
        }
        let required = required.filter(|_| !is_standard);
        let is_conditional = is_optional || required.is_some();
        if is_conditional && self.is_upgrading {
            return if is_standard { Ok(()) } else { Err(UPGRADING) };
        }

        let flag = scope.and_then(|scope| scope.attributes.flag("include.in.token.scope"));
        let is_shown = flag.unwrap_or(!HIDDEN.contains(&name));
        let is_listed = is_shown || is_conditional || is_standard || name == "roles";
        if is_listed {
            list_scope(name, is_optional, required, format)?;
        }
        if is_listed && !is_shown {
            match format.extras.as_mut().filter(|_| !is_optional && !is_standard) {
                Some(extras) => {
                    push(&mut extras.hidden_scopes, name);
                }
                None => format.report_difference("scope", &format!("also names `{name}`")),
            }
        }

        let Some(scope) = scope else {
            format.resolve_audiences |= name == "roles";
            return Ok(());
        };
        let within = Within { scope: is_listed.then_some(name), is_conditional };
        self.add_mappers(&scope.protocol_mappers, within, format);
        for (_, claim, _) in BUILT_IN_CLAIMS.into_iter().filter(|(owner, ..)| *owner == name) {
            if !scope.protocol_mappers.iter().any(|mapper| mapper.has_usual_places(claim)) {
                format.report_difference(
                    claim,
                    "is in all tokens here, although its mapper is limited or missing",
                );
            }
        }
        Ok(())
    }

    fn add_mappers(&self, mappers: &[Mapper], within: Within<'_>, format: &mut Format) {
        for mapper in mappers {
            mapper.add_to(format, within);
            if let Some((claim, key)) = mapper.claim().zip(mapper.attribute())
                && self.group_attributes.contains(key)
            {
                format.report_difference(claim, "lacks the values that users inherit from groups");
            }
        }
    }
}

/// Reports what differs in the tokens of all clients.
pub(super) fn report_common_differences(realm: &Document<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let lost = format!(
        "Tokens lack the claims `allowed-origins`, `clientHost`, `clientAddress`, `clientId` and `organization`, the roles \
         `default-roles-{}`, `offline_access` and `uma_authorization`, and the roles of `account`: `manage-account`, \
         `manage-account-links` and `view-profile`.",
        text::shorten(&realm.name).to_lowercase()
    );
    let added = "Tokens also have `amr`, `updated_at`, `client_id` and `sid`. ID tokens and UserInfo also have `realm_access` \
                 and `resource_access`. Without an audience, `aud` is the issuer. A user's `acr` is aal1, aal2 or phr.";
    let upgrading = "Not all nodes are upgraded, so ID tokens lack `jti`, `email_verified` needs an address, and roles of \
                     skipped clients count as realm roles. Finish the upgrade before you import.";

    let details = [lost.as_str(), added].into_iter().chain(out.options.is_upgrading.then_some(upgrading));
    for detail in details {
        out.warn(realm.json.position(), "claims_differ", &realm.name, detail)?;
    }
    Ok(())
}

fn list_scope(
    name: &str,
    is_optional: bool,
    required: Option<Vec<String>>,
    format: &mut Format,
) -> Result<(), &'static str> {
    const INVALID: &str = "its name is reserved or not valid, or the client has too many";
    if name == "conclave"
        || name == "*"
        || name.starts_with("iam:")
        || name.starts_with("admin:")
        || !is_label(name)
    {
        return Err(INVALID);
    }

    if let Some(roles) = required {
        let all = &mut format.extras.as_mut().ok_or(UPGRADING)?.scope_roles;
        let count = roles.len() + all.values().map(Vec::len).sum::<usize>();
        if roles.is_empty() || count > MAX_ROLES || !roles.iter().all(|role| is_label(role)) {
            return Err("it requires roles that are not imported, or too many");
        }
        all.insert(name.to_owned(), roles);
    }

    let list = if is_optional {
        &mut format.extras.as_mut().ok_or(UPGRADING)?.optional_scopes
    } else {
        &mut format.scopes
    };
    push(list, name).then_some(()).ok_or(INVALID)
}

fn list_group_attributes(realm: &Document<'_>) -> BTreeSet<String> {
    let mut keys = BTreeSet::new();
    let mut pending: Vec<Json<'_>> = realm.list("groups").collect();
    while let Some(group) = pending.pop() {
        keys.extend(
            group.get("attributes").into_iter().flat_map(Json::members).map(|(key, _)| key.into_owned()),
        );
        // The last member of this name is the one whose depth was checked.
        let children = group.members().filter(|(name, _)| name == "subGroups").last();
        pending.extend(children.into_iter().flat_map(|(_, list)| list.elements()));
    }
    keys
}
