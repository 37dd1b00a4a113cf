//! Creates, changes and deletes organizations.

use serde::{Deserialize, Serialize};

use super::members::{self, Grant};
use super::quota::{self, Quota};
use super::{
    Organization, access, check_limit, domains, existing, groups, invitations, key_of_user, scim, sso,
};
use crate::authority::Caller;
use crate::openid::assurance::Assurance;
use crate::openid::client::{self, ClientId};
use crate::openid::revocation;
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::slug::Slug;
use crate::user::attributes::Attributes;
use crate::{AccountId, Context, GroupId, Label, Principal, Read, Rejection, Reply, binding, group};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewOrganization {
    pub id: GroupId,
    pub slug: Slug,
    pub name: Label,
    pub require: Assurance,
    pub attributes: Attributes,
    pub max_members: Option<u32>,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationChanges {
    pub name: Option<Label>,
    pub require: Option<Assurance>,
    pub requires_sso: Option<bool>,
    pub attributes: Option<Attributes>,
    pub max_members: Option<Option<u32>>,
}

pub const MAX_ORGANIZATIONS: usize = 100_000;
/// The most organizations that one user creates at sign-up. Deleted ones count, because they keep their slugs.
pub const MAX_FOUNDED: usize = 5;
/// The first `max_members` of such an organization.
pub const SIGN_UP_MAX_MEMBERS: u32 = 1_000;

/// Each member can cost a page of sessions and one of bindings.
const MEMBERS_PER_PAGE: usize = 25;

impl NewOrganization {
    /// An organization with the default settings.
    pub fn named(id: GroupId, slug: Slug, name: Label) -> Self {
        let attributes = Attributes::default();
        Self { id, slug, name, require: Assurance::Password, attributes, max_members: None }
    }
}

impl OrganizationChanges {
    pub(super) fn applied_to(&self, before: &Organization) -> Organization {
        let before = before.clone();
        Organization {
            name: self.name.clone().unwrap_or(before.name),
            require: self.require.unwrap_or(before.require),
            requires_sso: self.requires_sso.unwrap_or(before.requires_sso),
            attributes: self.attributes.clone().unwrap_or(before.attributes),
            max_members: self.max_members.unwrap_or(before.max_members),
            ..before
        }
    }

    /// The names of the fields that it sets, with the values that are no free text.
    pub(super) fn describe(&self) -> Vec<String> {
        let limit = |most: Option<u32>| most.map_or_else(|| "none".to_owned(), |most| most.to_string());
        let fields = [
            self.name.as_ref().map(|_| "name".to_owned()),
            self.require.map(|level| format!("require={}", level.name())),
            self.requires_sso.map(|is_on| format!("require_sso={is_on}")),
            self.attributes.as_ref().map(|_| "attributes".to_owned()),
            self.max_members.map(|most| format!("max_members={}", limit(most))),
        ];
        fields.into_iter().flatten().collect()
    }
}

/// Whether no organization has or had the slug.
pub fn is_slug_free(rows: &dyn Read, account: AccountId, slug: &Slug) -> bool {
    let key = slug.as_str().as_bytes();
    !tables::ORGANIZATION_SLUG.has(rows, account, key) && !tables::RETIRED_SLUG.has(rows, account, key)
}

/// Those of all deleted organizations. Too slow for `apply`.
pub(crate) fn list_retired_slugs(rows: &dyn Read, account: AccountId) -> Result<Vec<String>, Rejection> {
    let all = tables::RETIRED_SLUG.scan(rows, account, &[], None, usize::MAX)?;
    all.into_iter().map(|(key, _)| String::from_utf8(key).map_err(|_| Rejection::Damaged)).collect()
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewOrganization) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let NewOrganization { id, slug, name, require, attributes, max_members } = new.clone();

    if slug.as_str().parse::<GroupId>().is_ok() {
        return Err(Rejection::invalid("slug", "a slug must not have the form of an ID"));
    }
    if !is_slug_free(rows, account, &slug) {
        return Err(Rejection::OrganizationSlugTaken);
    }
    groups::check_new_id(rows, account, id)?;
    check_name(&name)?;
    quota::count_organization(context)?;

    let at = context.at;
    let organization = Organization {
        id,
        slug,
        name,
        require,
        requires_sso: false,
        attributes,
        max_members,
        created_at: at,
        updated_at: at,
    };
    tables::ORGANIZATION_SLUG.put(context.rows, account, organization.slug.as_str().as_bytes(), &id)?;
    tables::GROUP_OWNER.put(context.rows, account, id.uuid().as_bytes(), &id)?;
    tables::ORGANIZATION.put(context.rows, account, id.uuid().as_bytes(), &organization)?;
    Ok(Reply::Done)
}

/// Creates an organization whose administrator is the caller.
pub(super) fn sign_up(
    context: &mut Context<'_>,
    (id, slug, name): (GroupId, &Slug, &Label),
    client: &ClientId,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Caller::SignedIn { principal: Principal::User(user), .. } = *context.caller else {
        return Err(Rejection::Unauthenticated);
    };

    let settings = access::of_client(rows, account, client)?;
    let is_offered = settings.allows_sign_up && settings.mode != access::Mode::Off;
    if !is_offered || client::enabled(rows, account, client)?.is_none() {
        return Err(Rejection::Forbidden("an application that lets users create organizations".to_owned()));
    }
    let founded = tables::FOUNDED.count(rows, account, user.uuid().as_bytes(), MAX_FOUNDED);
    check_limit("organizations that one user creates", founded + 1, MAX_FOUNDED)?;
    quota::spend(context, Quota::SignUps, 1)?;

    let new = NewOrganization::named(id, slug.clone(), name.clone());
    create(context, &NewOrganization { max_members: Some(SIGN_UP_MAX_MEMBERS), ..new })?;
    tables::FOUNDED.put(context.rows, account, &key_of_user(user, id), &())?;
    members::admit(context, id, user, &Grant { roles: Vec::new(), is_administrator: true })?;
    Ok(Reply::Done)
}

pub(crate) fn update(
    context: &mut Context<'_>,
    id: GroupId,
    changes: &OrganizationChanges,
) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let before = existing(rows, account, id)?;
    let after = changes.applied_to(&before);
    if after == before {
        return Ok(Reply::Changed(false));
    }

    check_name(&after.name)?;
    if after.requires_sso && !before.requires_sso && !sso::has_enabled_provider(rows, account, id)? {
        return Err(Rejection::invalid("require_sso", "requires an enabled identity provider"));
    }
    if after.require < before.require || (before.requires_sso && !after.requires_sso) {
        check_no_review(rows, account, id)?;
    }

    let is_stricter = before.require < after.require || (after.requires_sso && !before.requires_sso);
    let after = Organization { updated_at: context.at, ..after };
    tables::ORGANIZATION.put(context.rows, account, id.uuid().as_bytes(), &after)?;
    if is_stricter {
        review_sessions(context, id)?;
    }
    Ok(Reply::Changed(true))
}

/// Its sessions and roles end with its row. The members follow in pages.
pub(super) fn delete(context: &mut Context<'_>, id: GroupId) -> Result<Reply, Rejection> {
    let account = context.account;
    let organization = existing(context.rows, account, id)?;
    let slug = organization.slug.as_str().as_bytes();

    sso::delete_all(context, id)?;
    scim::delete_all(context, id)?;
    domains::remove_all(context, id)?;
    invitations::revoke_those(context, id, |_| true)?;
    quota::forget_organization(context, id)?;

    tables::ORGANIZATION.delete(context.rows, account, id.uuid().as_bytes());
    tables::ORGANIZATION_SLUG.delete(context.rows, account, slug);
    tables::RETIRED_SLUG.put(context.rows, account, slug, &())?;
    binding::forget_target(context, &super::target(id))?;
    binding::forget_grantee(context, binding::Grantee::Group(id))?;
    purge::begin(context, Purge::Organization(id))?;
    Ok(Reply::Done)
}

/// Deletes the next rows of a deleted organization. It needs no position, because each page takes the first that are left.
pub(crate) fn purge_page(context: &mut Context<'_>, id: GroupId) -> Result<Position, Rejection> {
    let account = context.account;
    if super::exists(context.rows, account, id) {
        return Ok(None);
    }

    let limit = purge::scale(MEMBERS_PER_PAGE);
    let page = group::members_of(context.rows, account, id, None, limit)?;
    for member in &page {
        group::remove(context, id, member)?;
        crate::effective::grantor::forget(context, &crate::effective::grantor::Edge::Member(id, *member))?;
        revocation::review_principal(context, member)?;
    }

    let has_more = page.len() == limit
        || groups::purge_next(context, id)?
        || scim::purge_page(context, id)?
        || members::purge_created(context, id)?;
    Ok(has_more.then(Vec::new))
}

/// Ends the sessions that no longer meet the organization's rules, and sends their logout tokens. They are rejected already.
///
/// A sweep of the account would hold back the changes of all other organizations, so this reads only the members.
pub(crate) fn review_sessions(context: &mut Context<'_>, id: GroupId) -> Result<(), Rejection> {
    purge::begin(context, Purge::OrganizationSessions(id))
}

/// Rejects a change that would make a session valid again before [`review_sessions`] has reached it.
pub(super) fn check_no_review(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<(), Rejection> {
    if is_under_review(rows, account, id)? { Err(Rejection::RevocationPending) } else { Ok(()) }
}

pub(crate) fn is_under_review(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<bool, Rejection> {
    Ok(Purge::OrganizationSessions(id).pending_since(rows, account)?.is_some())
}

pub(crate) fn review_page(
    context: &mut Context<'_>,
    id: GroupId,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let step = step.at_most(MEMBERS_PER_PAGE);
    let (page, position) = step.read(context, &tables::GROUP_MEMBER, id.uuid().as_bytes())?;
    for (key, _) in page {
        revocation::review_principal(context, &group::parse_member_key(&key)?.1)?;
    }
    Ok(position)
}

fn check_name(name: &Label) -> Result<(), Rejection> {
    let text = name.as_str();
    if text.is_empty() || text.trim() != text {
        return Err(bad_name());
    }
    Ok(())
}

/// Parses the name of an organization, as a person has typed it.
pub fn parse_name(text: &str) -> Result<Label, Rejection> {
    group::parse_name(text.trim()).map_err(|_| bad_name())
}

fn bad_name() -> Rejection {
    Rejection::invalid("name", "the name of an organization has 1 to 200 characters, none of them invisible")
}
