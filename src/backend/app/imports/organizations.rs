//! Turns organizations and their members into records.

use std::collections::{BTreeMap, BTreeSet};

use conclave_import::{Membership, Organization, Position};
use sha2::{Digest, Sha256};

use super::Failure;
use super::batches::Batches;
use super::screen::{Screen, record};
use crate::auth::mint::Mint;
use crate::domain::binding::Target;
use crate::domain::import::{Entry, ImportedDomain, ImportedMember, ImportedOrganization, Supplement};
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::{self, NewOrganization, domains};
use crate::domain::slug::Slug;
use crate::domain::user::attributes::Attributes;
use crate::domain::{GroupId, Label, Rejection, Timestamp, level};

#[derive(Default)]
pub(super) struct Organizations {
    /// By the ID at the source.
    ids: BTreeMap<String, GroupId>,
    /// The IDs at the source of all that the files have, also of those that are left out.
    listed: BTreeSet<String>,
    slugs: BTreeSet<String>,
    pub(super) definitions: Batches,
    /// They follow the users, and precede the bindings.
    pub(super) members: Batches,
}

const LEFT_OUT: &str = "organization_left_out";

impl Organizations {
    pub(super) fn find_id(&self, at_source: &str) -> Option<GroupId> {
        self.ids.get(at_source).copied()
    }

    /// Whether the resource is an organization that is left out. No removal of a member would reach the roles on it.
    pub(super) fn is_left_out(&self, resource: &Target) -> bool {
        let id = organization::id_in(resource).map(|id| id.to_string());
        id.is_some_and(|id| self.listed.contains(&id) && !self.ids.contains_key(&id))
    }
}

impl Screen<'_> {
    pub(super) fn take_organization(&mut self, at_source: &Organization) -> Result<(), Failure> {
        let (position, alias) = (at_source.position, at_source.slug.as_str());
        self.organizations.listed.insert(at_source.id.clone());
        if self.app.level()? < level::ORGANIZATIONS {
            self.warn(
                position,
                LEFT_OUT,
                alias,
                "Organizations require that all nodes are upgraded.".to_owned(),
            );
            return Ok(());
        }

        let new = match self.parse_organization(at_source) {
            Ok(new) => new,
            Err(rejection) => {
                self.warn(position, LEFT_OUT, alias, format!("The organization is left out: {rejection}."));
                return Ok(());
            }
        };
        let holder = organization::find_by_slug(&self.app.cluster.view(), self.account, new.slug.as_str())?;
        if holder.is_some_and(|row| row.value.id != new.id)
            || !self.organizations.slugs.insert(new.slug.to_string())
        {
            self.warn(
                position,
                LEFT_OUT,
                alias,
                format!("It is left out: another organization has the slug `{}`.", new.slug),
            );
            return Ok(());
        }
        if new.slug.as_str() != alias {
            self.warn(position, "slug_changed", alias, format!("Its slug here is `{}`.", new.slug));
        }
        if self.new.mode.updates && self.organizations.ids.is_empty() {
            let detail =
                "An update adds organizations and members, and removes none. Remove those that have left.";
            self.warn(position, "protection_lost", alias, detail.to_owned());
        }

        let domains = self.parse_domains(at_source)?;
        self.organizations.ids.insert(at_source.id.clone(), new.id);
        let entry = Supplement::Organization(Box::new(ImportedOrganization { new, domains }));
        self.organizations.definitions.push(&record(position, Entry::Supplement(entry)), None);
        Ok(())
    }

    pub(super) fn take_membership(&mut self, membership: &Membership) {
        let Membership { position, organization, user, login, is_administrator, expires_at } =
            membership.clone();
        let Some(organization) = self.organizations.find_id(&organization) else { return };

        let view = self.app.cluster.view();
        let expires_at = expires_at.map(|date| self.app.time_of(&view, Timestamp(date)));
        let login = login.to_lowercase();
        let member = ImportedMember { organization, source_id: user, login, is_administrator, expires_at };
        self.organizations
            .members
            .push(&record(position, Entry::Supplement(Supplement::Member(member))), None);
    }

    fn parse_organization(&mut self, at_source: &Organization) -> Result<NewOrganization, Rejection> {
        let Organization { position, id, slug, name, require, attributes, max_members, .. } = at_source;
        let require = match require {
            Some(text) => {
                Assurance::named(text).ok_or_else(|| Rejection::invalid("require", "is unknown"))?
            }
            None => Assurance::Password,
        };

        Ok(NewOrganization {
            id: self.choose_id(id),
            slug: slug_of(slug)?,
            name: organization::parse_name(name)?,
            require,
            attributes: self.parse_attributes(*position, slug, attributes.as_deref()),
            max_members: *max_members,
        })
    }

    fn parse_attributes(&mut self, position: Position, slug: &str, json: Option<&str>) -> Attributes {
        json.and_then(|json| self.attributes(position, slug, json)).unwrap_or_default()
    }

    /// Applications and bindings know the ID, so a UUID stays. Any other must give the same ID in each import.
    fn choose_id(&self, at_source: &str) -> GroupId {
        at_source.parse().unwrap_or_else(|_| {
            let source = self.new.source_name.as_ref().map_or("", Label::as_str);
            let digest =
                Sha256::new().chain_update(source).chain_update([0]).chain_update(at_source).finalize();
            GroupId::new(
                uuid::Builder::from_custom_bytes(digest.first_chunk().copied().unwrap_or_default())
                    .into_uuid(),
            )
        })
    }

    fn parse_domains(&mut self, at_source: &Organization) -> Result<Vec<ImportedDomain>, Failure> {
        let (mut parsed, mut mint) = (Vec::new(), Mint::random());
        for (text, is_verified) in &at_source.domains {
            match domains::parse(text) {
                Ok(name) if parsed.len() < domains::MAX_DOMAINS => {
                    let token = Label::parse(&mint.uuid()?.simple().to_string())?;
                    parsed.push(ImportedDomain { name, token, is_verified: *is_verified });
                }
                Ok(_) | Err(_) => {
                    let detail = format!(
                        "The domain `{text}` is malformed, has a wildcard, or is beyond the first 20."
                    );
                    self.warn(at_source.position, "domain_left_out", &at_source.slug, detail);
                }
            }
        }
        Ok(parsed)
    }
}

/// The alias in lower case, with `-` for each character that a slug cannot have.
fn slug_of(alias: &str) -> Result<Slug, Rejection> {
    let allowed =
        |letter: char| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { '-' };
    let text: String = alias.trim().chars().map(allowed).take(36).collect();

    Slug::parse(alias).or_else(|_| Slug::parse(&text)).or_else(|_| Slug::parse(&format!("org-{text}")))
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_alias_becomes_a_slug() {
        for (alias, slug) in
            [("acme", "acme"), ("Acme_Inc", "acme-inc"), ("3m", "org-3m"), ("main", "org-main")]
        {
            assert_eq!(super::slug_of(alias).unwrap().as_str(), slug);
        }
    }
}
