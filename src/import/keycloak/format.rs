//! The member `keycloak` of a client. It stays within the server's limits, because one bad entry would skip the whole client.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use super::redirects::MAX_ENTRIES;
use crate::text;

#[derive(Default, Serialize)]
pub(super) struct Format {
    pub(super) scopes: Vec<String>,
    audiences: Vec<String>,
    pub(super) resolve_audiences: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) roles: Option<Vec<String>>,
    #[serde(flatten)]
    pub(super) groups: Option<GroupsClaim>,
    /// `None` while the cluster is upgraded.
    #[serde(flatten)]
    pub(super) extras: Option<Extras>,
    /// Fixed and mapped audiences share one limit.
    #[serde(skip)]
    all_audiences: Vec<String>,
    /// Lines of the report.
    #[serde(skip)]
    pub(super) warnings: Vec<(&'static str, String)>,
}

#[derive(Serialize)]
pub(super) struct GroupsClaim {
    #[serde(rename = "groups_claim")]
    pub(super) name: String,
    pub(super) group_paths: bool,
    pub(super) groups_in: Vec<&'static str>,
}

#[derive(Default, Serialize)]
pub(super) struct Extras {
    pub(super) optional_scopes: Vec<String>,
    pub(super) hidden_scopes: Vec<String>,
    pub(super) scope_roles: BTreeMap<String, Vec<String>>,
    pub(super) mappers: Vec<Value>,
    pub(super) role_clients: Vec<String>,
    pub(super) subject_from: Option<String>,
    pub(super) web_origins: Vec<String>,
    pub(super) complete_claims: bool,
    pub(super) jwt_refresh_tokens: bool,
    pub(super) any_loopback_port: bool,
}

pub(super) const UPGRADING: &str = "it requires that all nodes are upgraded";
pub(super) const MAX_ROLES: usize = 500;
const MAX_MAPPERS: usize = 100;
const MAX_CHARS: usize = 200;
const MAX_LIST_BYTES: usize = 1_024;

impl Format {
    pub(super) fn new(extras: Option<Extras>) -> Self {
        Self { extras, ..Self::default() }
    }

    pub(super) fn add_mapper(&mut self, mut mapper: Value, scope: Option<&str>) -> Result<(), &'static str> {
        let extras = self.extras.as_mut().ok_or(UPGRADING)?;
        if extras.mappers.len() >= MAX_MAPPERS {
            return Err("a client has at most 100");
        }
        if let Some(members) = mapper.as_object_mut() {
            members.insert("scope".to_owned(), json!(scope));
            members.retain(|_, value| !value.is_null());
        }
        extras.mappers.push(mapper);
        Ok(())
    }

    /// Without a scope, the audience is fixed.
    pub(super) fn add_audience(&mut self, audience: &str, scope: Option<&str>) -> Result<(), &'static str> {
        if self.audiences.iter().any(|known| known == audience) {
            return Ok(());
        }
        if audience.starts_with("urn:conclave:") || !fits(&self.all_audiences, audience) {
            return Err("its value for `aud` is reserved or not valid, or the client has too many");
        }

        self.all_audiences.push(audience.to_owned());
        if scope.is_some() {
            return self.add_mapper(json!({"audience": audience}), scope);
        }
        self.audiences.push(audience.to_owned());
        Ok(())
    }

    /// `+` stands for the origins of the redirect URIs, which need no entry.
    pub(super) fn add_origins(&mut self, origins: &[String]) {
        for origin in origins.iter().filter(|origin| !matches!(origin.as_str(), "" | "+")) {
            let (_, host) = origin.split_once("://").unwrap_or_default();
            let is_valid = origin == "*" || (!host.is_empty() && !host.contains(['/', '*']));
            if !is_valid || self.extras.as_mut().is_none_or(|extras| !push(&mut extras.web_origins, origin)) {
                let detail = format!("`{}` in `webOrigins` is left out.", text::shorten(origin));
                self.warnings.push(("setting_left_out", detail));
            }
        }
    }

    pub(super) fn report_difference(&mut self, claim: &str, how: &str) {
        self.warnings.push(("claims_differ", format!("The claim `{}` {how}.", text::shorten(claim))));
    }

    /// The client's own roles need no entry.
    pub(super) fn limit_roles(&mut self, mut listed: Vec<String>, client: &str) {
        listed.retain(|role| role.split_once(':').is_none_or(|(owner, _)| owner != client));
        listed.sort_unstable();
        listed.dedup();
        let all = listed.len();
        listed.retain(|role| is_label(role));
        listed.truncate(MAX_ROLES);
        if listed.len() < all {
            let detail =
                "Some scope mappings are left out: a client has at most 500, of at most 200 characters.";
            self.warnings.push(("scope_left_out", detail.to_owned()));
        }
        self.roles = Some(listed);
    }
}

/// Whether the list has the entry afterwards.
pub(super) fn push(list: &mut Vec<String>, entry: &str) -> bool {
    if list.iter().any(|known| known == entry) {
        return true;
    }
    let has_room = fits(list, entry);
    list.extend(has_room.then(|| entry.to_owned()));
    has_room
}

fn fits(list: &[String], entry: &str) -> bool {
    let bytes: usize = list.iter().map(String::len).sum();
    list.len() < MAX_ENTRIES && bytes + entry.len() <= MAX_LIST_BYTES && is_word(entry)
}

pub(super) fn is_label(text: &str) -> bool {
    text.chars().count() <= MAX_CHARS && !text.contains(char::is_control)
}

pub(super) fn is_word(text: &str) -> bool {
    (1..=MAX_CHARS).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic())
}
