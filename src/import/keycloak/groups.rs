//! The tree of groups. A group is named by its path without the first slash, such as `staff/engineering`.

use std::collections::{BTreeMap, BTreeSet};

use super::Document;
use super::roles::{Assigned, Roles, cost};
use crate::export::KEYCLOAK_GROUP_NAME;
use crate::export::keycloak::groups::is_renamed;
use crate::json::Json;
use crate::output::Output;
use crate::{Error, Group, Item, text};

/// Each level reads its part of the file again.
const MAX_DEPTH: usize = 32;

/// The parent and the roles of each group. A service account gets these roles directly.
#[derive(Default)]
pub(super) struct Groups {
    by_name: BTreeMap<String, (Option<String>, Vec<String>)>,
    /// The original names of the top-level groups that our export has renamed.
    originals: BTreeMap<String, String>,
}

impl Groups {
    /// The roles of a group and of the groups above it.
    pub(super) fn roles_of<'g>(&'g self, name: &str) -> impl Iterator<Item = &'g String> + use<'g> {
        let line =
            std::iter::successors(self.by_name.get(name), |(parent, _)| self.by_name.get(parent.as_ref()?));
        line.take(MAX_DEPTH).flat_map(|(_, roles)| roles)
    }

    pub(super) fn gives_role(&self, group: &str, role: &str) -> bool {
        let line =
            std::iter::successors(self.by_name.get(group), |(parent, _)| self.by_name.get(parent.as_ref()?));
        line.take(MAX_DEPTH)
            .any(|(_, roles)| roles.binary_search_by(|other| other.as_str().cmp(role)).is_ok())
    }

    /// Keycloak may write a slash within a name as `~/`, but a name may also contain these two characters.
    pub(super) fn name_of(&self, path: &str) -> String {
        let name = path.strip_prefix('/').unwrap_or(path);
        let (top, rest) = name.split_at(name.find('/').unwrap_or(name.len()));
        if let Some(original) = self.originals.get(top) {
            return format!("{original}{rest}");
        }
        if self.by_name.contains_key(name) { name.to_owned() } else { name.replace("~/", "/") }
    }
}

/// Passes the groups on if they are `wanted`, parents first.
pub(super) fn read(
    realm: &Document<'_>,
    roles: &mut Roles,
    is_wanted: bool,
    out: &mut Output<'_>,
) -> Result<Groups, Error> {
    let (mut groups, mut folded) = (Groups::default(), BTreeSet::new());
    let mut levels =
        vec![(None::<String>, Box::new(realm.list("groups")) as Box<dyn Iterator<Item = Json<'_>>>)];
    while let Some((parent, siblings)) = levels.last_mut() {
        let (parent, Some(json)) = (parent.clone(), siblings.next()) else {
            levels.pop();
            continue;
        };
        if levels.len() > MAX_DEPTH {
            return Err(json.error("groups are nested more than 32 levels deep; flatten them in Keycloak"));
        }
        let record = Record::read(json)?;
        // Keycloak ignores `path` too.
        let name = match (&parent, record.original) {
            (Some(parent), _) => format!("{parent}/{}", record.name),
            (None, Some(original)) if is_renamed(&original, &record.name) => {
                groups.originals.insert(record.name, original.clone());
                original
            }
            (None, _) => record.name,
        };
        // Here they would be one group, whose members have the roles of both.
        if is_wanted && !folded.insert(name.trim().to_lowercase()) {
            return Err(
                json.error("another group has the same path, ignoring case; rename one of them in Keycloak")
            );
        }
        roles.spend(json, cost(&name) + parent.as_deref().map_or(0, cost))?;
        let (held, position) = (roles.resolve(json, &record.roles)?, json.position());
        if is_wanted {
            held.report(position, &name, out)?;
            out.count_fields(&super::unread::GROUP, &name, json);
            let (description, parents) = (record.description, Vec::from_iter(parent.clone()));
            out.item(Item::Group(Group {
                position,
                name: name.clone(),
                description,
                parents,
                roles: held.roles.clone(),
                ..Group::default()
            }))?;
        }
        groups.by_name.insert(name.clone(), (parent, held.roles));
        levels.push((Some(name), Box::new(record.children.into_iter().flat_map(Json::elements))));
    }
    Ok(groups)
}

/// It is not deserialized as a whole, because its subgroups may be larger than a record may be.
#[derive(Default)]
struct Record<'a> {
    name: String,
    original: Option<String>,
    description: Option<String>,
    roles: Assigned,
    children: Option<Json<'a>>,
}

impl<'a> Record<'a> {
    fn read(json: Json<'a>) -> Result<Self, Error> {
        let mut record = Self::default();
        for (member, value) in json.members() {
            match member.as_ref() {
                "name" => record.name = value.parse()?,
                "description" => record.description = value.string().and_then(|one| text::some(&one)),
                "realmRoles" => record.roles.realm = value.parse::<Option<_>>()?.unwrap_or_default(),
                "clientRoles" => record.roles.client = value.parse::<Option<_>>()?.unwrap_or_default(),
                "attributes" => {
                    let first = value.get(KEYCLOAK_GROUP_NAME).and_then(|list| list.elements().next());
                    record.original =
                        first.and_then(Json::string).map(String::from).filter(|name| !name.is_empty());
                }
                "subGroups" => record.children = Some(value),
                _ => {}
            }
        }
        if record.name.is_empty() {
            return Err(json.error("this group has no name; correct it or export the file again"));
        }
        Ok(record)
    }
}
