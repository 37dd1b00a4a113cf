//! What imported users and clients have lost here since their last import. Going back to the source would revive it.

use serde::Serialize;

use super::marks::{self, UserMark};
use super::{baseline, clients};
use crate::credential::{self, Cause};
use crate::federation::identity;
use crate::openid::client::{self, ClientId};
use crate::openid::{legacy_id, secret, source_role};
use crate::user::{self, User, UserStatus};
use crate::{
    AccountId, Principal, Read, Rejection, RoleName, Timestamp, directory, end_date, factor, group,
    membership, organization, saml, service,
};

/// One line of the list. It has no secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ChangeSinceImport {
    #[serde(rename = "change")]
    pub kind: &'static str,
    /// Empty for a user who existed before the import.
    pub source_id: String,
    pub id: String,
    pub login: String,
    /// Of the group, role, organization or provider.
    pub name: String,
}

/// Each kind of change with its name.
type Changes = Vec<(&'static str, String)>;

/// Visits the changes of all users, then the deleted organizations, then the changes of all clients.
pub fn visit_changes<E: From<Rejection>>(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    mut visit: impl FnMut(ChangeSinceImport) -> Result<(), E>,
) -> Result<(), E> {
    marks::visit_users::<E>(rows, account, |mark| {
        let user = user::find(rows, account, mark.user)?.map(|row| row.value);
        let changes = match user.as_ref().filter(|user| user.status != UserStatus::Deleted) {
            Some(user) => compare_user(rows, account, now, user, mark)?,
            None => vec![("user_deleted", String::new())],
        };

        for (kind, name) in changes {
            let id = mark.user.to_string();
            let source_id = if mark.is_matched {
                String::new()
            } else {
                legacy_id::of(rows, account, mark.user)?.unwrap_or_else(|| id.clone())
            };
            let login = user.as_ref().map_or_default(User::login);
            visit(ChangeSinceImport { kind, source_id, id, login, name })?;
        }
        Ok(())
    })?;

    for name in organization::lifecycle::list_retired_slugs(rows, account)? {
        let [source_id, id, login] = Default::default();
        visit(ChangeSinceImport { kind: "organization_deleted", source_id, id, login, name })?;
    }

    for client in baseline::list_clients(rows, account)? {
        let other_id = baseline::find_client(rows, account, &client)?.and_then(|known| known.source_id);
        for (kind, name) in compare_client(rows, account, &client)? {
            let id = client.to_string();
            let source_id = other_id.clone().unwrap_or_else(|| id.clone());
            visit(ChangeSinceImport { kind, source_id, id, login: String::new(), name })?;
        }
    }
    Ok(())
}

fn compare_user(
    rows: &dyn Read,
    account: AccountId,
    now: Timestamp,
    user: &User,
    mark: &UserMark,
) -> Result<Changes, Rejection> {
    let member = Principal::User(user.id);
    let has_expired = end_date::has_passed(rows, account, user.id, now)?;
    let mut changes = Changes::new();
    if !mark.is_disabled && (has_expired || !user.is_active()) {
        changes.push((if has_expired { "user_expired" } else { "user_disabled" }, String::new()));
    }
    if !mark.is_matched {
        changes.extend(compare_credentials(rows, account, user, mark)?);
    }

    for id in &mark.groups {
        let has_ended = end_date::of_member(rows, account, *id, &member)?.is_some_and(|end| end <= now);
        if has_ended || !group::is_member(rows, account, *id, &member) {
            let name = group::find(rows, account, *id)?.map(|row| row.value.name.to_string());
            changes
                .push(name.map_or_else(|| ("group_deleted", id.to_string()), |name| ("group_removed", name)));
        }
    }
    changes.extend(compare_roles(rows, account, &member, &mark.roles, "role_removed")?);

    for (id, _) in organization::leaving::list_left(rows, account, user.id)? {
        let left = organization::find(rows, account, id)?;
        changes.extend(left.map(|row| ("organization_removed", row.value.slug.to_string())));
    }
    Ok(changes)
}

fn compare_credentials(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    mark: &UserMark,
) -> Result<Changes, Rejection> {
    let has_password = user::find_password(rows, account, user.id)?.is_some();
    // Without a hash in the file, only a revocation shows that the password at the source is no longer trusted.
    let is_revoked = credential::last_lasting(rows, account, user.id)?
        .is_some_and(|last| last.cause != Cause::SourcePasswordRevoked);
    let is_local = directory::ldap::password_holder(rows, account, user.id)?.is_none();
    let apps = baseline::list_apps(rows, account, user)?;
    let factors = factor::usable(rows, account, user.id)?;
    let is_added =
        |one: &factor::Factor| one.codes_left().is_none() && apps.iter().all(|(id, _)| *id != one.id);

    let mut changes = select([
        ("password_changed", has_password && !baseline::has_source_password(rows, account, mark)?),
        ("password_removed", !has_password && (mark.digests.password != 0 || (is_revoked && is_local))),
        ("factor_removed", apps.iter().any(|(id, _)| factors.iter().all(|one| one.id != *id))),
        ("factor_added", factors.iter().any(is_added)),
    ]);

    let identities = identity::of_user(rows, account, user.id)?;
    for (provider, id) in baseline::list_identities(rows, account, user)? {
        if identities.iter().all(|(one, _)| one.id != id) {
            changes.push(("identity_removed", provider.as_str().to_owned()));
        }
    }
    Ok(changes)
}

fn compare_client(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Changes, Rejection> {
    let stored = baseline::find_client(rows, account, id)?;
    let here = client::find(rows, account, id)?.map(|row| row.value);
    let Some(here) =
        here.filter(|here| stored.as_ref().is_none_or(|known| known.created_at == here.created_at))
    else {
        return Ok(vec![("client_deleted", String::new())]);
    };

    let secrets = secret::list(rows, account, id)?;
    // An early import has left no trace of a secret that is revoked.
    let may_have_had_secret = stored.is_none() && !secrets.is_empty();
    let known = stored.map_or_else(|| clients::infer_baseline(rows, account, &here, [0; 16]), Ok)?;
    let is_revoked =
        known.secret.as_ref().map_or(may_have_had_secret, |old| secrets.iter().all(|one| one.id != old.id));
    let keys = baseline::fingerprint(&here.keys)?;
    let certificates =
        baseline::fingerprint_certificates(saml::application::of(rows, account, id)?.as_ref())?;
    let has_other_certificate =
        known.certificates.into_iter().zip(certificates).any(|(old, new)| old.is_some() && old != new);

    let mut changes = select([
        ("client_disabled", known.is_enabled && !here.is_enabled),
        ("client_secret_revoked", is_revoked),
        ("client_keys_changed", has_other_certificate || known.keys.is_some_and(|old| old != keys)),
    ]);
    if let Some(id) = known.service {
        let is_active = service::find(rows, account, id)?.is_some_and(|row| row.value.is_active);
        changes.extend(select([("client_service_disabled", !is_active || here.acts_as != Some(id))]));
        changes.extend(compare_roles(
            rows,
            account,
            &Principal::Service(id),
            &known.roles,
            "client_role_removed",
        )?);
    }
    Ok(changes)
}

fn compare_roles(
    rows: &dyn Read,
    account: AccountId,
    member: &Principal,
    imported: &[RoleName],
    kind: &'static str,
) -> Result<Changes, Rejection> {
    let lost = imported.iter().filter(|role| !membership::is_member(rows, account, member, role));
    lost.map(|role| Ok((kind, source_role::name_of(rows, account, role)?))).collect()
}

fn select<const N: usize>(kinds: [(&'static str, bool); N]) -> Changes {
    kinds.into_iter().filter(|(_, applies)| *applies).map(|(kind, _)| (kind, String::new())).collect()
}
