//! The member `keycloak.mappers` of a client.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::claims::{source, source_name};
use super::{invalid, label};
use crate::domain::openid::keycloak::mapper::{
    ClaimPlace, JsonType, MappedClaim, Mapper, MapperEffect, MapperSource,
};
use crate::domain::openid::mapping::Source;
use crate::http::problem::Problem;

/// A mapper of Keycloak's token format. It has one of `claim`, `audience` and `role`.
#[derive(Default, PartialEq, Deserialize, Serialize, ToSchema)]
#[schema(as = KeycloakMapper)]
#[serde(deny_unknown_fields)]
pub(super) struct MapperBody {
    /// The name of a claim. A dot nests it, unless a backslash precedes the dot.
    #[serde(skip_serializing_if = "Option::is_none")]
    claim: Option<String>,
    /// `id`, `login`, `email`, `name`, `given_name`, `family_name`, `locale`, `attributes.KEY`, `realm_roles`, `client_roles`,
    /// `client_roles.ID`, `group_names` or `group_paths`.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    /// A constant of any JSON type, instead of `from`.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Value>,
    /// Precedes each text in the claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    prefix: Option<String>,
    /// Converts each value: `string`, `long`, `boolean` or `json`.
    #[serde(skip_serializing_if = "Option::is_none")]
    r#type: Option<String>,
    /// Whether the claim is an array of all values, and not the first one. Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    list: Option<bool>,
    /// Where the claim goes: `id_token`, `userinfo`, `access_token` and `introspection`. Default: all four.
    #[serde(skip_serializing_if = "Option::is_none")]
    r#in: Option<Vec<String>>,
    /// A value for the `aud` of access tokens, if the access rule of its client admits the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    audience: Option<String>,
    /// A role that tokens list for everybody: a name as in Keycloak, or `CLIENT:NAME`.
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<String>,
    /// The mapper applies only while this default or optional scope is granted.
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
}

const FIELD: &str = "keycloak.mappers";

impl MapperBody {
    pub(super) fn new(mapper: &Mapper) -> Self {
        let blank = Self { scope: mapper.scope.as_ref().map(ToString::to_string), ..Self::default() };
        let claim = match &mapper.effect {
            MapperEffect::Audience(audience) => {
                return Self { audience: Some(audience.to_string()), ..blank };
            }
            MapperEffect::Role(role) => return Self { role: Some(role.to_string()), ..blank },
            MapperEffect::Claim(claim) => claim,
        };

        let common = if let MapperSource::Common(common) = &claim.source { Some(common) } else { None };
        let places: Vec<String> = claim.places.iter().map(|place| place.name().to_owned()).collect();
        Self {
            claim: Some(claim.name.to_string()),
            from: common.map_or_else(|| claim.source.name(), source_name),
            value: if let Some(Source::Value(json)) = common {
                serde_json::from_str(json).ok()
            } else {
                None
            },
            prefix: claim.prefix.as_ref().map(ToString::to_string),
            r#type: claim.json_type.map(|one| one.name().to_owned()),
            list: claim.is_list.then_some(true),
            r#in: (claim.places != ClaimPlace::ALL).then_some(places),
            ..blank
        }
    }

    pub(super) fn parse(mut self) -> Result<Mapper, Problem> {
        let scope = self.scope.take().map(|scope| label(&scope, FIELD)).transpose()?;
        let kind = (self.claim.take(), self.audience.take(), self.role.take());
        let is_bare = self == Self::default();

        let effect = match kind {
            (Some(name), None, None) => MapperEffect::Claim(self.parse_claim(&name)?),
            (None, Some(audience), None) if is_bare => MapperEffect::Audience(label(&audience, FIELD)?),
            (None, None, Some(role)) if is_bare => MapperEffect::Role(label(&role, FIELD)?),
            _ => {
                return Err(invalid(
                    FIELD,
                    "an entry has `claim` with its settings, or `audience`, or `role`",
                ));
            }
        };
        Ok(Mapper { scope, effect })
    }

    fn parse_claim(self, name: &str) -> Result<MappedClaim, Problem> {
        let source = match (self.from, self.value) {
            (Some(from), None) => parse_source(&from)?,
            (None, Some(value)) => MapperSource::Common(Source::Value(value.to_string())),
            (None, None) | (Some(_), Some(_)) => {
                return Err(invalid(FIELD, "a claim has either `from` or `value`"));
            }
        };

        let json_type = JsonType::ALL.into_iter().find(|one| self.r#type.as_deref() == Some(one.name()));
        if json_type.is_none() && self.r#type.is_some() {
            return Err(invalid(FIELD, "`type` must be `string`, `long`, `boolean` or `json`"));
        }

        let mut places = ClaimPlace::ALL.to_vec();
        if let Some(names) = self.r#in {
            places.retain(|place| names.iter().any(|one| one == place.name()));
            if places.len() < names.len() {
                let rule =
                    "`in` chooses from `id_token`, `userinfo`, `access_token` and `introspection`, each once";
                return Err(invalid(FIELD, rule));
            }
        }

        Ok(MappedClaim {
            name: label(name, FIELD)?,
            source,
            prefix: self.prefix.map(|prefix| label(&prefix, FIELD)).transpose()?,
            json_type,
            is_list: self.list.unwrap_or_default(),
            places,
        })
    }
}

fn parse_source(from: &str) -> Result<MapperSource, Problem> {
    const RULE: &str = "`from` must be id, login, email, name, given_name, family_name, locale, attributes.KEY, \
                        realm_roles, client_roles, client_roles.ID, group_names or group_paths";
    if let Some(client) = from.strip_prefix("client_roles.") {
        return Ok(MapperSource::ClientRoles(Some(label(client, FIELD)?)));
    }
    Ok(match from {
        "locale" => MapperSource::Locale,
        "realm_roles" => MapperSource::RealmRoles,
        "client_roles" => MapperSource::ClientRoles(None),
        "group_names" => MapperSource::GroupNames,
        "group_paths" => MapperSource::GroupPaths,
        _ => MapperSource::Common(source(from, FIELD).map_err(|_| invalid(FIELD, RULE))?),
    })
}
