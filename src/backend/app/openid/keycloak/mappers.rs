//! Evaluates the mappers that write claims.

use serde_json::{Map, Value};

use super::Keycloak;
use super::roles::Roles;
use crate::app::Failure;
use crate::app::openid::claims;
use crate::app::openid::mapped::Subject;
use crate::domain::openid::keycloak::mapper::{
    CLIENT_PLACEHOLDER, ClaimPlace, JsonType, MappedClaim, Mapper, MapperSource,
};
use crate::domain::openid::legacy_id;
use crate::domain::openid::mapping::Source;
use crate::domain::{Principal, language, service};

impl Keycloak<'_> {
    fn claims_in(&self, place: ClaimPlace) -> impl Iterator<Item = &MappedClaim> {
        self.mappers().filter_map(Mapper::claim).filter(move |claim| claim.places.contains(&place))
    }

    /// A built-in claim gives way to a mapper even if that has no value, as it does to a claim mapping.
    pub(super) fn remove_replaced(&self, told: &mut Map<String, Value>, place: ClaimPlace) {
        for root in self.claims_in(place).map(MappedClaim::root) {
            told.retain(|name, _| {
                !root.eq_ignore_ascii_case(if name == "email_verified" { "email" } else { name.as_str() })
            });
        }
    }

    pub(super) fn add_mapped(
        &self,
        told: &mut Map<String, Value>,
        roles: &Roles,
        place: ClaimPlace,
    ) -> Result<(), Failure> {
        let Subject { view, account, principal, .. } = self.subject;
        for claim in self.claims_in(place) {
            let value = match &claim.source {
                // Under this name, `email_verified` warns of an address that the user has merely typed.
                MapperSource::Common(Source::Email) if claim.name.as_str() == "email" => {
                    if matches!(principal, Principal::User(_)) && !told.contains_key("email") {
                        let of_scope = claims::of(view, account, self.client, principal, "email")?;
                        told.extend(of_scope.into_iter().filter(|(name, _)| name != "sub"));
                    }
                    None
                }
                MapperSource::Common(source) => self.read(source)?,
                MapperSource::Locale => {
                    let Principal::User(user) = principal else { continue };
                    language::of(view, account, *user)?.map(|tag| Value::from(tag.as_str()))
                }
                MapperSource::RealmRoles => Some(Value::from(roles.of_realm.clone())),
                MapperSource::ClientRoles(only) => {
                    for (client, names) in &roles.by_client {
                        if only.as_ref().is_none_or(|only| only.as_str() == client) {
                            let path: Vec<String> = claim
                                .path()
                                .iter()
                                .map(|part| part.replace(CLIENT_PLACEHOLDER, client))
                                .collect();
                            insert(told, &path, shape(claim, Value::from(names.clone())));
                        }
                    }
                    None
                }
                MapperSource::GroupNames => Some(Value::from(self.groups(false)?)),
                MapperSource::GroupPaths => Some(Value::from(self.groups(true)?)),
            };
            insert(told, &claim.path(), value.and_then(|value| shape(claim, value)));
        }
        Ok(())
    }

    pub(super) fn read(&self, source: &Source) -> Result<Option<Value>, Failure> {
        let Subject { view, account, principal, .. } = self.subject;
        match (source, principal) {
            (Source::Id, _) => Ok(Some(legacy_id::subject(view, account, self.client, principal)?.into())),
            (Source::Login, Principal::Service(id)) => Ok(service::find(view, account, *id)?
                .map(|row| row.value.name.to_string().to_lowercase().into())),
            _ => self.subject.value(self.client, source, None),
        }
    }
}

/// `None` if no value is left.
fn shape(claim: &MappedClaim, value: Value) -> Option<Value> {
    if !claim.is_list && matches!(claim.source, MapperSource::Common(Source::Value(_))) {
        return convert(claim, value);
    }

    let items = if let Value::Array(items) = value { items } else { vec![value] };
    if !claim.is_list {
        return convert(claim, items.into_iter().next()?);
    }
    let items: Vec<Value> = items.into_iter().filter_map(|item| convert(claim, item)).collect();
    (!items.is_empty()).then_some(Value::Array(items))
}

fn convert(claim: &MappedClaim, value: Value) -> Option<Value> {
    if value.is_null() {
        return None;
    }

    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let converted = match claim.json_type {
        None => value,
        Some(JsonType::String) => Value::from(text),
        Some(JsonType::Long) => Value::from(text.parse::<i64>().ok()?),
        Some(JsonType::Boolean) => Value::from(text.eq_ignore_ascii_case("true")),
        Some(JsonType::Json) => serde_json::from_str::<Value>(&text).ok()?,
    };
    let prefixed =
        claim.prefix.as_ref().zip(converted.as_str()).map(|(prefix, rest)| format!("{prefix}{rest}"));
    Some(prefixed.map_or(converted, Value::from))
}

/// Two lists of one name are joined. Otherwise the first value stays.
fn insert(object: &mut Map<String, Value>, path: &[String], value: Option<Value>) {
    let Some(((name, rest), value)) = path.split_first().zip(value) else { return };
    if !rest.is_empty() {
        if let Value::Object(inner) = object.entry(name.clone()).or_insert_with(|| Value::Object(Map::new()))
        {
            insert(inner, rest, Some(value));
        }
    } else if !object.contains_key(name) {
        object.insert(name.clone(), value);
    } else if let (Some(Value::Array(known)), Value::Array(mut items)) = (object.get_mut(name), value) {
        items.retain(|item| !known.contains(item));
        known.extend(items);
    }
}
