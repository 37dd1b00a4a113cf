//! What an application may do with a user's account, in words for that user.

use std::collections::BTreeSet;

use super::texts::{Texts, fill};
use crate::domain::openid::client::{self, ClientId, GroupsClaim};
use crate::domain::openid::mapping::{self, Destination};
use crate::domain::openid::session::OFFLINE_ACCESS;
use crate::domain::openid::{api_access, keycloak};
use crate::domain::{AccountId, Label, Read};

/// One thing that an application may do.
#[derive(Clone, PartialEq, Eq)]
pub struct Right {
    pub icon: &'static str,
    pub text: String,
}

/// The rights that these scopes and resources give to a client.
pub fn of(
    t: &Texts,
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    scopes: &[Label],
    resources: &[Label],
) -> Vec<Right> {
    let stored = client::find(rows, account, client).ok().flatten();
    let sees_groups = stored.is_some_and(|row| row.value.groups_claim == GroupsClaim::Groups);
    let right = |icon, text: &str| Right { icon, text: text.to_owned() };
    let mut rights = Vec::new();
    for scope in scopes {
        if scope.as_str() == api_access::SCOPE
            && let Some(permissions) =
                api_access::of(rows, account, client).ok().flatten().and_then(|api| api.user)
        {
            rights.push(right("cube", &fill(t.act_at, &[("resource", "Conclave")])));
            for permission in &permissions {
                rights.push(right("key", &fill(t.have_permission, &[("scope", permission.as_str())])));
            }
            continue;
        }
        let next = match scope.as_str() {
            "openid" => right("user", t.know_you),
            "profile" => right("card", t.see_name),
            "email" => right("mail", t.see_email),
            "roles" | "groups" => right("role", t.see_roles),
            OFFLINE_ACCESS => continue,
            other => right("key", &fill(t.have_permission, &[("scope", other)])),
        };
        if !rights.contains(&next) {
            rights.push(next);
        }
        if sees_groups && scope.as_str() == "groups" {
            rights.push(right("group", t.see_groups));
        }
    }
    let claims = mapped_claims(rows, account, client, scopes, resources);
    if !claims.is_empty() {
        rights.push(right("card", &fill(t.see_claims, &[("claims", &claims.join(", "))])));
    }
    for resource in resources {
        rights.push(right("cube", &fill(t.act_at, &[("resource", resource.as_str())])));
    }
    if scopes.iter().any(|scope| scope.as_str() == OFFLINE_ACCESS) {
        rights.push(right("clock", t.go_on));
    }
    rights
}

/// The sorted names of the mapped claims that the client can read: its own, and those in its access tokens for these resources.
fn mapped_claims(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    scopes: &[Label],
    resources: &[Label],
) -> Vec<String> {
    let own = [Destination::IdToken, Destination::UserInfo].into_iter().flat_map(|destination| {
        mapping::for_destination(rows, account, client, destination).unwrap_or_default()
    });
    let of_apis = resources
        .iter()
        .flat_map(|uri| mapping::for_resource(rows, account, uri.as_str()).unwrap_or_default());
    let entries = own.chain(of_apis.map(|(_, entry)| entry));
    let mut names: BTreeSet<String> = entries.map(|entry| entry.name.to_string()).collect();

    let always = keycloak::of(rows, account, client).ok().flatten().map_or_default(|format| format.scopes);
    for mapper in keycloak::extras_of(rows, account, client).unwrap_or_default().mappers {
        if mapper.scope.as_ref().is_none_or(|scope| always.contains(scope) || scopes.contains(scope)) {
            names.extend(mapper.claim().map(keycloak::mapper::MappedClaim::root));
        }
    }
    names.into_iter().collect()
}
