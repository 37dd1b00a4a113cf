//! The claims `roles` and `groups`, and how much of them fits into a token.

use conclave_cluster::state::View;
use serde_json::{Map, Value};

use super::mapped::Subject;
use super::token::AccessClaims;
use crate::app::Failure;
use crate::auth::claims::fitting;
use crate::domain::group::{self, nested};
use crate::domain::openid::client::{Client, ClientId, GroupsClaim};
use crate::domain::openid::options::{self, SharedGroups};
use crate::domain::{AccountId, GroupId, Principal, effective};

/// The lists that the scopes of a token ask for.
pub(super) struct Lists {
    /// The names of the roles; empty if neither list is asked for.
    roles: Vec<String>,
    /// The content of the claim `groups`, if the token has that scope.
    groups: Option<Vec<String>>,
    groups_claim: GroupsClaim,
    has_roles_scope: bool,
}

/// The maximum size of a token's claims as JSON. In base64, with its header and an RSA signature, it stays below 8 KiB.
const MAX_CLAIMS_BYTES: usize = 5_700;
/// The room for the names of both claims, and for all markers.
const FRAME_BYTES: usize =
    r#","roles":[],"groups":[],"roles_omitted":true,"groups_omitted":true,"claims_omitted":true"#.len();
/// The maximum size of each list in an access token, which travels in a header.
const ACCESS_LIST_BYTES: usize = 1_024;
/// More roles never fit into a token: each needs a letter, two quotation marks and a comma.
pub(super) const MAX_ROLES_IN_TOKEN: usize = MAX_CLAIMS_BYTES / 4 + 1;

impl Lists {
    /// Reads the lists for these scopes, with at most `max_roles` roles.
    pub(super) fn read(
        subject: Subject<'_>,
        scopes: &str,
        client: &Client,
        max_roles: usize,
    ) -> Result<Self, Failure> {
        let Subject { view, account, principal, is_confined, .. } = subject;
        let has = |scope: &str| scopes.split(' ').any(|given| given == scope);
        let groups_claim = client.groups_claim;
        let roles = if !is_confined && (has("roles") || has("groups")) {
            effective::first_roles_of(view, account, principal, max_roles)?
        } else {
            Vec::new()
        };
        let roles: Vec<String> = roles.iter().map(ToString::to_string).collect();
        let groups = match groups_claim {
            _ if !has("groups") => None,
            GroupsClaim::Roles => Some(roles.clone()),
            GroupsClaim::Groups if is_confined => Some(Vec::new()),
            GroupsClaim::Groups => Some(shared_group_names(view, account, &client.id, principal)?),
        };
        Ok(Self { roles, groups, groups_claim, has_roles_scope: has("roles") })
    }

    /// Adds the complete lists.
    pub(super) fn add_to_userinfo(&self, claims: &mut Map<String, Value>) {
        claims.extend(self.by_claim().map(|(claim, names)| (claim.to_owned(), names.into())));
    }

    /// Adds each list that fits as a whole. Applications take a partial list for the complete one, but many ask `userinfo` for
    /// a missing claim.
    pub(super) fn add_to_id_token(&self, claims: &mut Map<String, Value>) {
        let mut room = room_beside(claims);
        for (claim, names) in self.by_claim() {
            if let Some(left) = room.checked_sub(json_bytes(&names)) {
                room = left;
                claims.insert(claim.to_owned(), names.into());
                continue;
            }
            claims.insert(format!("{claim}_omitted"), true.into());
            if self.groups_claim == GroupsClaim::Roles {
                claims.insert("roles_omitted".to_owned(), true.into());
            }
        }
    }

    /// Adds the beginning of each list. Either scope gives `roles`, which APIs rely on.
    pub(super) fn add_to_access_token(&self, claims: &mut AccessClaims) {
        if self.has_roles_scope || self.groups.is_some() {
            (claims.roles, claims.roles_omitted) = fitting(self.roles.clone(), ACCESS_LIST_BYTES);
        }
        if let Some(groups) = &self.groups {
            let room = room_beside(claims).min(ACCESS_LIST_BYTES);
            (claims.groups, claims.groups_omitted) = fitting(groups.clone(), room);
        }
    }

    fn by_claim(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        let roles = self.has_roles_scope.then_some(("roles", self.roles.as_slice()));
        roles.into_iter().chain(self.groups.as_deref().map(|groups| ("groups", groups)))
    }
}

/// The sorted names of the principal's groups, including those through other groups, that the client is told about.
///
/// # Errors
/// If a row is unreadable.
pub fn shared_group_names(
    view: &View,
    account: AccountId,
    client: &ClientId,
    principal: &Principal,
) -> Result<Vec<String>, Failure> {
    let shared = options::shared_groups(view, account, client)?;
    let is_shared = |id: &GroupId| match &shared {
        SharedGroups::All => true,
        SharedGroups::Only(groups) => groups.contains(id),
    };
    let mut names = Vec::new();
    for id in nested::all_groups_of(view, account, principal)?.ids().filter(is_shared) {
        names.extend(group::find(view, account, id)?.map(|row| row.value.name.to_string()));
    }
    names.sort_unstable();
    Ok(names)
}

/// The bytes that these claims leave for lists and mapped claims.
pub(super) fn room_beside(claims: &impl serde::Serialize) -> usize {
    (MAX_CLAIMS_BYTES - FRAME_BYTES).saturating_sub(json_bytes(claims))
}

pub(super) fn json_bytes(value: &impl serde::Serialize) -> usize {
    serde_json::to_vec(value).map_or(usize::MAX, |json| json.len())
}
