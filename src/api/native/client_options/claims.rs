//! The member `claims` of a client.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::{invalid, label};
use crate::domain::Label;
use crate::domain::openid::mapping::{Destination, Mapping, OrganizationField, Source};
use crate::fields::AsciiWord;
use crate::http::problem::Problem;
use crate::native::references::{self, Names};

/// A claim mapping. It has either `from` or `value`.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ClaimMapping)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct ClaimBody {
    /// The name of the claim. The first entry of a name that has a value wins.
    name: AsciiWord,
    /// `id`, `login`, `email`, `name`, `given_name`, `family_name`, `groups`, `roles`, `amr` or `attributes.KEY`; or
    /// `organization.` and one of `id`, `slug`, `name`, `roles` and `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    /// A constant of any JSON type.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Value>,
    /// The entry applies only to members of the group with this ID. Requests may use its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    if_group: Option<String>,
    /// The entry applies only to holders of this role.
    #[serde(skip_serializing_if = "Option::is_none")]
    if_role: Option<String>,
    /// Collects the values of all entries of this name in an array. Default: `false`.
    list: Option<bool>,
    /// Where the claim goes: `id_token`, `userinfo` and `access_token`. Default: the first two.
    r#in: Option<Vec<String>>,
}

const SOURCES: [(&str, Source); 9] = [
    ("id", Source::Id),
    ("login", Source::Login),
    ("email", Source::Email),
    ("name", Source::Name),
    ("given_name", Source::GivenName),
    ("family_name", Source::FamilyName),
    ("groups", Source::Groups),
    ("roles", Source::Roles),
    ("amr", Source::Amr),
];

const DESTINATIONS: [(&str, Destination); 3] = [
    ("id_token", Destination::IdToken),
    ("userinfo", Destination::UserInfo),
    ("access_token", Destination::AccessToken),
];

pub(super) fn parse(entries: Vec<ClaimBody>, names: Names<'_>) -> Result<Vec<Mapping>, Problem> {
    entries.into_iter().map(|entry| entry.parse(names)).collect()
}

impl ClaimBody {
    pub(super) fn new(mapping: &Mapping) -> Self {
        Self {
            name: AsciiWord::new(&mapping.name),
            from: source_name(&mapping.source),
            value: if let Source::Value(json) = &mapping.source {
                serde_json::from_str(json).ok()
            } else {
                None
            },
            if_group: mapping.if_group.map(|group| group.to_string()),
            if_role: mapping.if_role.as_ref().map(ToString::to_string),
            list: Some(mapping.is_list),
            r#in: Some(destination_names(&mapping.destinations)),
        }
    }

    fn parse(self, names: Names<'_>) -> Result<Mapping, Problem> {
        let source = match (self.from, self.value) {
            (Some(from), None) => sign_in_source(&from, "claims")?,
            (None, Some(value)) => Source::Value(value.to_string()),
            (None, None) | (Some(_), Some(_)) => {
                return Err(invalid("claims", "an entry has either `from` or `value`"));
            }
        };
        Ok(Mapping {
            name: label(&self.name, "claims")?,
            source,
            if_group: self.if_group.map(|text| names.group(&text, "claims")).transpose()?,
            if_role: self.if_role.map(|text| references::role(&text, "claims")).transpose()?,
            is_list: self.list.unwrap_or_default(),
            destinations: match self.r#in {
                Some(list) => destinations(&list, "claims")?,
                None => vec![Destination::IdToken, Destination::UserInfo],
            },
        })
    }
}

pub(super) fn destinations(names: &[String], field: &str) -> Result<Vec<Destination>, Problem> {
    let destination = |name: &String| {
        let found = DESTINATIONS.iter().find(|(known, _)| known == name).map(|(_, one)| *one);
        found.ok_or_else(|| invalid(field, "`in` chooses from `id_token`, `userinfo` and `access_token`"))
    };
    names.iter().map(destination).collect()
}

pub(super) fn destination_names(chosen: &[Destination]) -> Vec<String> {
    DESTINATIONS.iter().filter(|(_, one)| chosen.contains(one)).map(|(name, _)| (*name).to_owned()).collect()
}

/// The value of `from`; `None` for a constant.
pub(in crate::native) fn source_name(source: &Source) -> Option<String> {
    if let Source::Attribute(key) = source {
        return Some(format!("attributes.{key}"));
    }
    if let Source::Hook(key) = source {
        return Some(format!("hook.{key}"));
    }
    if let Source::Organization(field) = source {
        return Some(field.name());
    }
    SOURCES.iter().find(|(_, known)| known == source).map(|(name, _)| (*name).to_owned())
}

pub(in crate::native) fn source(from: &str, field: &str) -> Result<Source, Problem> {
    if let Some(key) = from.strip_prefix("attributes.") {
        return label(key, field).map(Source::Attribute);
    }
    let found = SOURCES.into_iter().find(|(name, _)| *name == from).map(|(_, source)| source);
    let names = SOURCES.map(|(name, _)| name).join(", ");
    found.ok_or_else(|| invalid(field, &format!("`from` must be one of {names}, or attributes.KEY")))
}

/// Like [`source`], for claims and SAML attributes. They belong to a sign-in, which may have an organization and hooks.
pub(super) fn sign_in_source(from: &str, field: &str) -> Result<Source, Problem> {
    if let Some(key) = from.strip_prefix("hook.") {
        let key = Label::parse(key).ok().filter(|_| !key.is_empty());
        return key
            .map(Source::Hook)
            .ok_or_else(|| invalid(field, "after `hook.`, `from` must have the key of a value"));
    }
    if !from.starts_with("organization.") {
        return source(from, field);
    }
    let rule = "after `organization.`, `from` must have id, slug, name, roles or attributes.KEY";
    OrganizationField::parse(from).map(Source::Organization).ok_or_else(|| invalid(field, rule))
}
