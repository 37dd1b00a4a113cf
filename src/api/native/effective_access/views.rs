//! The JSON of effective access.

use serde::Serialize;
use utoipa::ToSchema;

use crate::app::effective_access::{
    GrantedBy, Holding, ListedMachine, ListedUser, Path, Profile, Step, UserAccess,
};
use crate::domain::effective::{Mfa, Protocol};
use crate::fields::{EmailText, LabelText, Rfc3339, UuidText};

/// A user, with the paths by which the user has access.
#[derive(Serialize, ToSchema)]
#[schema(as = UserWithAccess)]
pub(super) struct ListedUserView {
    /// Who it is, with status, MFA and last sign-in.
    user: ProfileView,
    /// Each way in which the user has the access, the shortest first. The access ends only when all of them are gone.
    paths: Vec<PathView>,
    /// Only if each listed path requires that the user activates a group first.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    eligible: Option<bool>,
    /// Only if the paths are too many for a response: then one is listed. The CSV file has all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    truncated: Option<bool>,
    /// In the list of an application: the user's last sign-in to it (RFC 3339). Only the day (UTC) is exact. Missing if none is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_used_at: Option<Rfc3339>,
    /// Only with `machines=true`, if `user` describes no user: `service_account` or `scim_client`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    principal_type: Option<&'static str>,
}

/// Everything that a user has.
#[derive(Serialize, ToSchema)]
#[schema(as = UserAccess)]
pub(super) struct UserAccessView {
    /// Who it is, with status, MFA and last sign-in.
    user: ProfileView,
    /// The applications of any protocol that allow the user, ordered by name. A disabled one is listed only as `api` or `scim`.
    applications: Vec<HoldingView>,
    /// The user's groups and the groups that contain them, ordered by name.
    groups: Vec<HoldingView>,
    /// The user's roles, including those of groups and those on resources, ordered by name.
    roles: Vec<HoldingView>,
    /// Whether something is missing: roles above 10,000 bindings, or paths. If the paths are too many for a response, each item
    /// has at most one.
    truncated: bool,
}

/// What an access review needs to know about a user.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessProfile)]
struct ProfileView {
    /// The user's ID.
    id: UuidText,
    /// The username, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The user's email address, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<EmailText>,
    /// The user's first name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    first_name: Option<LabelText>,
    /// The user's last name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_name: Option<LabelText>,
    /// `active`, `locked`, `disabled`, or `deleted` while the user can still be restored. The last three cannot sign in now, but
    /// keep their access.
    status: &'static str,
    /// `on`: the sign-in requires MFA. `optional`: the user has a passkey, but the password alone also signs in.
    /// `none`: the user has no MFA factor here.
    mfa: &'static str,
    /// When the user last signed in (RFC 3339). Missing if never.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_sign_in_at: Option<Rfc3339>,
}

/// An application, group or role of a user.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessEntry)]
struct HoldingView {
    /// The client ID, the group's ID or the role's name. Missing for an application that the caller may not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<String>,
    /// Its name.
    name: String,
    /// For an application that the caller may read: `oidc`, `saml`, `forward_auth`, `ldap`, `api` or `scim`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    protocols: Option<Vec<&'static str>>,
    /// For an application that the caller may read: the `assurance` that its access rule requires of a sign-in.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    assurance: Option<&'static str>,
    /// For a role that does not apply everywhere: the type or resource that it applies to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    on: Option<String>,
    /// For such a role: when it expires (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// Only for a role with a permission that holds under a condition.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    conditional: Option<bool>,
    /// Each way in which the user has it.
    paths: Vec<PathView>,
    /// Only if each listed path requires that the user activates a group first.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    eligible: Option<bool>,
}

/// A chain of grants.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessPath)]
struct PathView {
    /// The path for people, such as `Platform > Engineering > Vault`. Its wording may change.
    text: String,
    /// The grants, from the user outwards.
    steps: Vec<StepView>,
}

/// One grant: the user, or what the step before leads to, has this.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessStep)]
struct StepView {
    /// `group`, `role` or `application`. For administrators also `root`, `operator` or `scim_client`.
    #[serde(rename = "type")]
    kind: &'static str,
    /// The group's ID, the role's name or the client ID, if the caller may read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<String>,
    /// Its name. Missing for a group or role that the caller may not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// Whether this is an application that allows all users.
    everyone: bool,
    /// Only for a group that the user may activate without approval. Until then, the path gives nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    eligible: Option<bool>,
    /// When it was granted (RFC 3339). Missing if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    granted_at: Option<Rfc3339>,
    /// Who granted it. Missing if that is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    granted_by: Option<GrantorView>,
    /// For the user's own membership in a group, or a role that expires: when it ends (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

/// Who granted a step, and by which means.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessGrantor)]
struct GrantorView {
    /// The grantor for people, such as `Maya Lindqvist (import)`. Its wording may change.
    text: String,
    /// `user`, `service_account`, or `system` if neither decided.
    #[serde(rename = "type")]
    kind: &'static str,
    /// The ID of the user or service account, if the caller may read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<UuidText>,
    /// Its current name. Missing also if it has been deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The username or email address of a user.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login: Option<String>,
    /// `direct` (the console, the API or configuration as code), `invitation`, `import`, `scim`, `ldap`, `identity_provider`,
    /// `registration`, `request`, `account_key` or `system`.
    via: &'static str,
    /// The name of the directory or identity provider. Requires `iam:settings:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    via_name: Option<String>,
}

impl From<ListedUser> for ListedUserView {
    fn from(listed: ListedUser) -> Self {
        Self {
            user: listed.profile.into(),
            eligible: Path::are_all_eligible(&listed.paths).then_some(true),
            paths: convert(listed.paths),
            truncated: listed.are_paths_cut.then_some(true),
            last_used_at: listed.last_used.map(Rfc3339::from),
            principal_type: None,
        }
    }
}

impl From<ListedMachine> for ListedUserView {
    fn from(machine: ListedMachine) -> Self {
        let status = machine.status_name();
        let user = ProfileView {
            id: UuidText::new(machine.id),
            name: Some(machine.name),
            email: None,
            first_name: None,
            last_name: None,
            status,
            mfa: Mfa::None.name(),
            last_sign_in_at: None,
        };

        Self {
            user,
            paths: convert(machine.paths),
            eligible: None,
            truncated: machine.are_paths_cut.then_some(true),
            last_used_at: None,
            principal_type: Some(machine.kind.name()),
        }
    }
}

impl From<UserAccess> for UserAccessView {
    fn from(access: UserAccess) -> Self {
        Self {
            user: access.profile.into(),
            applications: convert(access.applications),
            groups: convert(access.groups),
            roles: convert(access.roles),
            truncated: access.is_cut || access.are_paths_cut,
        }
    }
}

impl From<Profile> for ProfileView {
    fn from(profile: Profile) -> Self {
        let Profile { user, status, mfa, last_sign_in } = profile;
        Self {
            id: UuidText::new(user.id),
            name: user.name.as_ref().map(ToString::to_string),
            email: user.email.as_ref().map(EmailText::new),
            first_name: user.first_name.map(LabelText::new),
            last_name: user.last_name.map(LabelText::new),
            status: status.name(),
            mfa: mfa.name(),
            last_sign_in_at: last_sign_in.map(Rfc3339::from),
        }
    }
}

impl From<Holding> for HoldingView {
    fn from(holding: Holding) -> Self {
        let Holding { item, paths, application, on, expires_at, is_conditional, .. } = holding;
        Self {
            id: item.id,
            name: item.name.unwrap_or_default(),
            assurance: application.as_ref().map(|details| details.assurance.name()),
            protocols: application.map(|details| details.protocols.into_iter().map(name_protocol).collect()),
            on: on.map(|on| on.as_str().to_owned()),
            expires_at: expires_at.map(Rfc3339::from),
            conditional: is_conditional.then_some(true),
            eligible: Path::are_all_eligible(&paths).then_some(true),
            paths: convert(paths),
        }
    }
}

impl From<Path> for PathView {
    fn from(path: Path) -> Self {
        Self { text: path.to_string(), steps: convert(path.steps) }
    }
}

impl From<Step> for StepView {
    fn from(step: Step) -> Self {
        Self {
            kind: step.to.kind.name(),
            id: step.to.id,
            name: step.to.name,
            everyone: step.is_open_to_all,
            eligible: step.is_eligible.then_some(true),
            granted_at: step.granted_at.map(Rfc3339::from),
            granted_by: step.granted_by.map(GrantorView::from),
            expires_at: step.expires_at.map(Rfc3339::from),
        }
    }
}

impl From<GrantedBy> for GrantorView {
    fn from(grantor: GrantedBy) -> Self {
        let text = grantor.to_string();
        let GrantedBy { kind, id, name, login, via, via_name } = grantor;
        Self { text, kind: kind.name(), id: id.map(UuidText::new), name, login, via: via.name(), via_name }
    }
}

fn convert<T, V: From<T>>(items: Vec<T>) -> Vec<V> {
    items.into_iter().map(V::from).collect()
}

const fn name_protocol(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Oidc => "oidc",
        Protocol::Saml => "saml",
        Protocol::ForwardAuth => "forward_auth",
        Protocol::Ldap => "ldap",
        Protocol::Api => "api",
        Protocol::Scim => "scim",
    }
}
