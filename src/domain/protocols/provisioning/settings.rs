//! Sets and deletes the provisioning settings of a client.
//!
//! # Why a new URL requires a new token
//! Nobody can read the token back. Otherwise an administrator could point the URL at a server of their own and read it there.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{
    AttributeMapping, MAX_ATTRIBUTES, MAX_CLIENTS, MAX_GROUPS, Profile, Provisioning, ProvisioningUrl, State,
    Status, find, is_used, list, status,
};
use crate::compatibility::UNCHECKED_CREATIONS;
use crate::configuration::{self, Object};
use crate::leader_work::{self, Work};
use crate::openid::client::{self, ClientId};
use crate::openid::mapping::{MAX_BYTES, Source};
use crate::purge::{self, Purge};
use crate::rows::tables;
use crate::{
    AccountId, Context, GroupId, Noun, ProvisioningId, Rejection, Reply, Rows, Sealed, account, audit, group,
};

/// `None` keeps a value. A new `url`, also the first, requires `token`, and pauses unless there is a `state`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProvisioningChanges {
    pub url: Option<ProvisioningUrl>,
    pub token: Option<Token>,
    pub profile: Option<Profile>,
    pub state: Option<State>,
    pub groups: Option<Vec<GroupId>>,
    pub attributes: Option<Vec<AttributeMapping>>,
}

/// A new bearer token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Token {
    /// The URL for which it was sealed. A token that is late for a change of the URL is rejected.
    pub url: ProvisioningUrl,
    pub sealed: Sealed,
}

/// The event for settings that are deleted, also together with their client.
pub(super) const DELETE: &str = "provisioning.delete";
/// The SCIM attributes by which a user is searched in an application.
const MATCHED_BY: [&str; 2] = ["userName", "emails"];

pub(super) fn existing(context: &Context<'_>, client: &ClientId) -> Result<Provisioning, Rejection> {
    let found = find(context.rows, context.account, client)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Provisioning))
}

/// `new_id` is used only for a new URL.
pub(super) fn set(
    context: &mut Context<'_>,
    client: &ClientId,
    new_id: ProvisioningId,
    changes: &ProvisioningChanges,
    rejects_duplicates: Option<bool>,
) -> Result<Reply, Rejection> {
    check_client(context, client)?;
    let before = find(context.rows, context.account, client)?.map(|row| row.value);
    let mut after = apply_changes(context, before.as_ref(), new_id, changes)?;
    let was_vouched = super::rejects_duplicates(context.rows, context.account, after.id);
    let switched = rejects_duplicates.filter(|is_vouched| *is_vouched != was_vouched);
    let was_unchecked = match before.as_ref().filter(|before| before.url == after.url) {
        Some(before) => super::allows_unchecked_creations(context.rows, context.account, before)?,
        None => false,
    };
    let is_unchecked = was_unchecked && rejects_duplicates.is_none();
    if before.as_ref() == Some(&after) && switched.is_none() && is_unchecked == was_unchecked {
        return Ok(Reply::Changed(false));
    }

    if before.as_ref().is_none_or(|before| before.url != after.url) {
        check_id(context, new_id)?;
        if let Some(before) = &before {
            forget_links(context, client, before.id)?;
        }
    }

    if let Some(is_vouched) = switched {
        let row = is_vouched.then_some(&());
        tables::REJECTS_DUPLICATES.set(context.rows, context.account, after.id.uuid().as_bytes(), row)?;
    }

    UNCHECKED_CREATIONS.set(context, after.id.uuid().as_bytes(), is_unchecked)?;

    // The revision of the settings covers these rows too.
    after.updated_at = context.at;
    save(context.rows, context.account, client, &after)?;
    note_work(context.rows, context.account)?;
    Ok(Reply::Changed(true))
}

/// Nothing is sent: the users stay as they are in the application.
pub(super) fn delete(context: &mut Context<'_>, client: &ClientId) -> Result<Reply, Rejection> {
    let id = existing(context, client)?.id;

    tables::CLIENT_PROVISIONING.delete(context.rows, context.account, client.as_str().as_bytes());
    configuration::forget(context, &Object::Provisioning(client.clone()))?;
    forget_links(context, client, id)?;
    note_work(context.rows, context.account)?;
    Ok(Reply::Done)
}

/// Deletes the settings of a client that is gone, so that a later one with its ID inherits neither URL nor token.
pub(crate) fn forget_client(
    context: &mut Context<'_>,
    client: &ClientId,
    cause: &str,
) -> Result<(), Rejection> {
    if !super::is_provisioned(context.rows, context.account, client) {
        return Ok(());
    }

    delete(context, client)?;
    audit::append_beside(context, DELETE, format!("client/{client}"), cause)
}

/// Unlists a deleted group. Its link stays until the leader has removed its members there.
pub(crate) fn forget_group(context: &mut Context<'_>, group: GroupId) -> Result<(), Rejection> {
    for (client, row) in list(context.rows, context.account)? {
        let mut settings = row.value;
        if settings.groups.contains(&group) {
            settings.groups.retain(|one| *one != group);
            settings.updated_at = context.at;
            save(context.rows, context.account, &client, &settings)?;
        }
    }
    Ok(())
}

pub(super) fn save(
    rows: &mut dyn Rows,
    account: AccountId,
    client: &ClientId,
    settings: &Provisioning,
) -> Result<(), Rejection> {
    tables::CLIENT_PROVISIONING.put(rows, account, client.as_str().as_bytes(), settings)
}

/// Paused clients count: the leader notes their waiting deactivations. A closed account sends nothing until it is reopened.
pub(crate) fn note_work(rows: &mut dyn Rows, account: AccountId) -> Result<(), Rejection> {
    let has_work =
        is_used(rows, account) && account::find(rows, account)?.is_some_and(|row| row.value.is_open());
    leader_work::set(rows, account, Work::Provisioning, has_work)
}

fn forget_links(context: &mut Context<'_>, client: &ClientId, id: ProvisioningId) -> Result<(), Rejection> {
    status::edit(context, client, |status| *status = Status::default())?;
    tables::REJECTS_DUPLICATES.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    UNCHECKED_CREATIONS.forget(context, id.uuid().as_bytes())?;
    purge::begin(context, Purge::Links(id))
}

fn apply_changes(
    context: &Context<'_>,
    before: Option<&Provisioning>,
    new_id: ProvisioningId,
    changes: &ProvisioningChanges,
) -> Result<Provisioning, Rejection> {
    let url = changes.url.as_ref().or(before.map(|before| &before.url));
    let url = url.ok_or(Rejection::NotFound(Noun::Provisioning))?;
    let at_same_url = before.filter(|before| before.url == *url);
    let token = match &changes.token {
        Some(token) => (token.url == *url).then_some(&token.sealed),
        None => at_same_url.map(|before| &before.token),
    };
    let token = token.ok_or_else(|| Rejection::invalid("token", "a token is required with a new URL"))?;

    // Another server deserves a preview before it gets all users.
    let state = changes.state.or(at_same_url.map(|before| before.state)).unwrap_or(State::Paused);
    let listed = before.map_or_default(|before| before.groups.as_slice());
    let groups = select_groups(context, changes.groups.as_deref().unwrap_or(listed), listed, state)?;
    let attributes = changes.attributes.as_ref().or(before.map(|before| &before.attributes));
    let attributes = attributes.cloned().unwrap_or_default();
    check_attributes(&attributes)?;

    Ok(Provisioning {
        id: at_same_url.map_or(new_id, |before| before.id),
        url: url.clone(),
        token: token.clone(),
        profile: changes.profile.or(before.map(|before| before.profile)).unwrap_or_default(),
        state,
        groups,
        attributes,
        created_at: before.map_or(context.at, |before| before.created_at),
        updated_at: before.map_or(context.at, |before| before.updated_at),
    })
}

/// The groups without duplicates. Those that a restored backup lacked stay listed until the state is `Active` again.
fn select_groups(
    context: &Context<'_>,
    wanted: &[GroupId],
    listed: &[GroupId],
    state: State,
) -> Result<Vec<GroupId>, Rejection> {
    if wanted.len() > MAX_GROUPS {
        return Err(Rejection::invalid("groups", &format!("must have at most {MAX_GROUPS} entries")));
    }

    let mut groups = Vec::new();
    for id in wanted {
        if !listed.contains(id) {
            group::must_exist(context.rows, context.account, *id, "groups")?;
        }
        let exists = tables::GROUP.has(context.rows, context.account, id.uuid().as_bytes());
        if !groups.contains(id) && (exists || state != State::Active) {
            groups.push(*id);
        }
    }
    Ok(groups)
}

fn check_attributes(attributes: &[AttributeMapping]) -> Result<(), Rejection> {
    let invalid = |rule: &str| Err(Rejection::invalid("attributes", rule));
    if attributes.len() > MAX_ATTRIBUTES {
        return invalid(&format!("must have at most {MAX_ATTRIBUTES} entries"));
    }

    let mut names = BTreeSet::new();
    for AttributeMapping { name, source } in attributes {
        if !names.insert(name.folded()) {
            return invalid(&format!("`{name}` is mapped twice"));
        }
        if matches!(source, Source::Value(json) if json.len() > MAX_BYTES) {
            return invalid(&format!("the value of `{name}` must have at most {MAX_BYTES} bytes as JSON"));
        }
        if matches!(source, Source::Attribute(key) if key.as_str().is_empty()) {
            return invalid(&format!("`{name}` must name the key of an attribute"));
        }
        if *source == Source::Amr {
            return invalid(&format!("`{name}` cannot come from `amr`, which only a sign-in has"));
        }
        if source.is_of_session() {
            return invalid(&format!(
                "`{name}` cannot come from an organization or a hook, which only a sign-in has"
            ));
        }
        if MATCHED_BY.contains(&name.as_str()) && !can_identify(source) {
            return invalid(&format!(
                "`{name}` finds the user's account, so it must come from `id`, `login`, `email` or an attribute"
            ));
        }
    }
    Ok(())
}

/// Users choose their own names, and share the other values. Either would link them to somebody else's account.
const fn can_identify(source: &Source) -> bool {
    matches!(source, Source::Id | Source::Login | Source::Email | Source::Attribute(_))
}

fn check_client(context: &Context<'_>, id: &ClientId) -> Result<(), Rejection> {
    if id.is_self_made() {
        return Err(Rejection::invalid("client", "a client that registered itself cannot be provisioned"));
    }
    client::find(context.rows, context.account, id)?.ok_or(Rejection::NotFound(Noun::Client))?;

    let is_new = !super::is_provisioned(context.rows, context.account, id);
    if is_new
        && tables::CLIENT_PROVISIONING.count(context.rows, context.account, &[], MAX_CLIENTS) >= MAX_CLIENTS
    {
        let what = "provisioned clients".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_CLIENTS as u64 });
    }
    Ok(())
}

/// An ID that has links, forgotten or not, would hand them to another server.
fn check_id(context: &Context<'_>, id: ProvisioningId) -> Result<(), Rejection> {
    let is_taken = list(context.rows, context.account)?.iter().any(|(_, row)| row.value.id == id)
        || Purge::Links(id).pending_since(context.rows, context.account)?.is_some();
    if is_taken { Err(Rejection::IdTaken) } else { Ok(()) }
}
