//! Mappers: what a client in Keycloak's format adds to its own tokens.

use serde::{Deserialize, Serialize};

use crate::openid::mapping::{self, Source};
use crate::{Label, Rejection};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mapper {
    /// It applies only while this scope is granted.
    pub scope: Option<Label>,
    pub effect: MapperEffect,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MapperEffect {
    Claim(MappedClaim),
    Audience(Label),
    /// Tokens list a role of this old name. It grants nothing here.
    Role(Label),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MappedClaim {
    /// A dot nests, unless a backslash precedes it.
    pub name: Label,
    pub source: MapperSource,
    /// Precedes each text.
    pub prefix: Option<Label>,
    /// `None` keeps the type of the source.
    pub json_type: Option<JsonType>,
    /// Otherwise the claim has the first value.
    pub is_list: bool,
    pub places: Vec<ClaimPlace>,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MapperSource {
    /// What claim mappings read too.
    Common(Source),
    Locale,
    RealmRoles,
    /// Of one client, or of all.
    ClientRoles(Option<Label>),
    GroupNames,
    GroupPaths,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JsonType {
    String,
    Long,
    Boolean,
    Json,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClaimPlace {
    IdToken,
    UserInfo,
    AccessToken,
    Introspection,
}

/// In the name of a claim with client roles, this stands for each client.
pub const CLIENT_PLACEHOLDER: &str = "${client_id}";
const MAX_DEPTH: usize = 8;

impl Mapper {
    pub const fn claim(&self) -> Option<&MappedClaim> {
        if let MapperEffect::Claim(claim) = &self.effect { Some(claim) } else { None }
    }

    pub const fn audience(&self) -> Option<&Label> {
        if let MapperEffect::Audience(audience) = &self.effect { Some(audience) } else { None }
    }
}

impl MappedClaim {
    /// The names of the objects around the claim, then its own.
    pub fn path(&self) -> Vec<String> {
        // A label has no control characters.
        self.name.as_str().replace("\\.", "\n").split('.').map(|part| part.replace('\n', ".")).collect()
    }

    /// The member of the token that it writes.
    pub fn root(&self) -> String {
        self.path().into_iter().next().unwrap_or_default()
    }

    pub(super) fn check(&self) -> Result<(), Rejection> {
        let invalid =
            |rule: &str| Err(Rejection::invalid("keycloak.mappers", &format!("`{}` {rule}", self.name)));
        let path = self.path();
        if !super::is_word(&self.name) || path.len() > MAX_DEPTH || path.iter().any(String::is_empty) {
            return invalid("must have 1 to 8 parts of printable ASCII characters, without spaces");
        }
        if self.is_reserved() {
            return invalid("is reserved, or must be a list of strings");
        }
        if self.places.is_empty() {
            return invalid("needs an entry in `in`");
        }
        if matches!(self.source, MapperSource::Common(Source::Groups | Source::Roles | Source::Amr)) {
            return invalid("cannot be from `groups`, `roles` or `amr`: use `group_names` or `realm_roles`");
        }
        if matches!(self.source, MapperSource::Common(Source::Organization(_) | Source::Hook(_))) {
            return invalid("cannot be from an organization or a hook: use `claims`");
        }
        if self.source.constant_bytes() > mapping::MAX_BYTES {
            return invalid("must have at most 2048 bytes as JSON");
        }
        Ok(())
    }

    fn is_reserved(&self) -> bool {
        let root = self.root().to_ascii_lowercase();
        let has_names = self.source.has_roles() || self.source.has_groups();
        let lists_texts = self.is_list && self.json_type.map_or(has_names, |one| one == JsonType::String);
        match root.as_str() {
            // Conclave parses these two in its own tokens.
            "roles" | "groups" => !lists_texts || self.name.as_str() != root,
            "realm_access" | "resource_access" => !lists_texts || !self.source.has_roles(),
            // Otherwise a client's ID would choose the claim.
            other => mapping::RESERVED.contains(&other) || other.contains(CLIENT_PLACEHOLDER),
        }
    }
}

impl MapperSource {
    pub const fn has_roles(&self) -> bool {
        matches!(self, Self::RealmRoles | Self::ClientRoles(_))
    }

    pub const fn has_groups(&self) -> bool {
        matches!(self, Self::GroupNames | Self::GroupPaths)
    }

    /// The value of `from`; `None` for a source of claim mappings.
    pub fn name(&self) -> Option<String> {
        let name = match self {
            Self::Common(_) => return None,
            Self::ClientRoles(Some(client)) => return Some(format!("client_roles.{client}")),
            Self::ClientRoles(None) => "client_roles",
            Self::Locale => "locale",
            Self::RealmRoles => "realm_roles",
            Self::GroupNames => "group_names",
            Self::GroupPaths => "group_paths",
        };
        Some(name.to_owned())
    }

    fn constant_bytes(&self) -> usize {
        if let Self::Common(Source::Value(json)) = self { json.len() } else { 0 }
    }
}

impl JsonType {
    pub const ALL: [Self; 4] = [Self::String, Self::Long, Self::Boolean, Self::Json];

    pub const fn name(self) -> &'static str {
        match self {
            Self::String => "string",
            Self::Long => "long",
            Self::Boolean => "boolean",
            Self::Json => "json",
        }
    }
}

impl ClaimPlace {
    pub const ALL: [Self; 4] = [Self::IdToken, Self::UserInfo, Self::AccessToken, Self::Introspection];

    pub const fn name(self) -> &'static str {
        match self {
            Self::IdToken => "id_token",
            Self::UserInfo => "userinfo",
            Self::AccessToken => "access_token",
            Self::Introspection => "introspection",
        }
    }
}
