//! The organizations of a realm. They name their members by username, so the users are read first.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value};

use super::unread::member_text;
use super::users::single;
use super::{Document, lenient_flag, or_default};
use crate::json::Json;
use crate::output::Output;
use crate::unread::{Fields, LEFT_OUT, LOST};
use crate::{Error, Item, Membership, Organization, text};

#[derive(Default, Deserialize)]
#[serde(default)]
struct Record {
    id: Option<String>,
    name: Option<String>,
    alias: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    enabled: Option<bool>,
    #[serde(deserialize_with = "or_default")]
    attributes: Map<String, Value>,
    #[serde(deserialize_with = "or_default")]
    domains: Vec<Domain>,
}

#[derive(Deserialize)]
struct Domain {
    name: String,
    #[serde(default, deserialize_with = "lenient_flag")]
    verified: Option<bool>,
}

/// The ID of each user, if she has one, by her username in lower case.
type Ids = BTreeMap<String, Option<String>>;

const FIELDS: Fields = Fields {
    prefix: "organizations.",
    known: "id name alias enabled attributes domains members identityProviders",
    ..Fields::NONE
};

pub(super) fn read<'a>(
    realm: &Document<'a>,
    users: impl Iterator<Item = Json<'a>>,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    if realm.list("organizations").next().is_none() {
        return Ok(());
    }

    let id_of = |user: Json<'_>| text::some(&member_text(Some(user), "id"));
    let ids = users.map(|user| (username_of(user), id_of(user))).collect();
    realm.list("organizations").try_for_each(|json| read_one(json, &ids, out))
}

fn read_one(json: Json<'_>, ids: &Ids, out: &mut Output<'_>) -> Result<(), Error> {
    let Record { id, name, alias, enabled, attributes, domains } = json.parse()?;
    let position = json.position();
    let name = name.unwrap_or_default();
    let slug = alias.and_then(|alias| text::some(&alias)).unwrap_or_else(|| name.clone());
    let id = id.unwrap_or_else(|| slug.clone());
    if enabled == Some(false) {
        let detail = "The organization is disabled, so it is left out. Its managed members can sign in here.";
        return out.warn(position, LOST, &slug, detail);
    }

    out.count_fields(&FIELDS, &slug, json);
    for provider in list(json, "identityProviders") {
        let alias = text::shorten(&member_text(Some(provider), "alias"));
        let detail =
            format!("The identity provider `{alias}` is not imported. Set up SSO in the organization.");
        out.warn(position, LEFT_OUT, &slug, detail)?;
    }

    let attributes: Map<_, _> = attributes.into_iter().map(|(key, value)| (key, single(value))).collect();
    out.item(Item::Organization(Organization {
        position,
        id: id.clone(),
        slug: slug.clone(),
        name,
        attributes: (!attributes.is_empty()).then(|| Value::Object(attributes).to_string()),
        domains: domains.into_iter().map(|domain| (domain.name, domain.verified == Some(true))).collect(),
        ..Organization::default()
    }))?;

    for member in list(json, "members") {
        let (position, login) = (member.position(), username_of(member));
        let Some(user) = ids.get(&login).cloned() else {
            let detail =
                format!("This member of `{}` is not among the users of the files.", text::shorten(&slug));
            out.warn(position, "organization_left_out", &login, detail)?;
            continue;
        };
        out.item(Item::Membership(Membership {
            position,
            organization: id.clone(),
            user,
            login,
            ..Membership::default()
        }))?;
    }
    Ok(())
}

fn list<'a>(json: Json<'a>, member: &str) -> impl Iterator<Item = Json<'a>> + use<'a> {
    json.get(member).into_iter().flat_map(Json::elements)
}

fn username_of(user: Json<'_>) -> String {
    member_text(Some(user), "username").trim().to_lowercase()
}
