//! Users as this API shows them.

use serde::Serialize;
use utoipa::ToSchema;

use crate::app::terms::scopes_of;
use crate::domain::user::User;
use crate::domain::{AccountId, Principal, Timestamp, lockout, membership};
use crate::fields::{LabelText, Rfc3339, RoleNameText, StoredEmailText, UuidText};
use crate::http::problem::Problem;
use conclave_cluster::state::View;

/// A user.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneUser)]
#[serde(rename_all = "camelCase")]
pub(super) struct UserView {
    /// The user's ID, a UUID that never changes.
    id: UuidText,
    /// The name that the user signs in with.
    username: String,
    /// The user's email address, if there is one.
    email: Option<StoredEmailText>,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// Whether the user can sign in.
    enabled: bool,
    /// The names of the user's roles.
    roles: Vec<RoleNameText>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

/// A user's own profile.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneProfile)]
#[serde(rename_all = "camelCase")]
pub(super) struct ProfileView {
    #[serde(flatten)]
    user: UserView,
    /// The scopes that the user's tokens can have.
    scopes: Vec<String>,
    /// When the user last signed in (RFC 3339).
    last_login: Option<Rfc3339>,
}

/// A user as administrators see it.
#[derive(Serialize, ToSchema)]
#[schema(as = KeystoneManagedUser)]
#[serde(rename_all = "camelCase")]
pub(super) struct ManagedView {
    #[serde(flatten)]
    user: UserView,
    /// When the user last signed in (RFC 3339).
    last_login: Option<Rfc3339>,
    /// Until when the user is locked out, from at least one IP address (RFC 3339).
    locked_until: Option<Rfc3339>,
}

impl UserView {
    pub(super) fn new(rows: &View, account: AccountId, user: &User) -> Result<Self, Problem> {
        let roles = membership::roles_of(rows, account, &Principal::User(user.id))?;
        Ok(Self {
            id: UuidText::new(user.id),
            username: user.login(),
            email: user.email.as_ref().map(StoredEmailText::new),
            first_name: user.first_name.as_ref().map(LabelText::new),
            last_name: user.last_name.as_ref().map(LabelText::new),
            enabled: user.is_active(),
            roles: roles.iter().map(RoleNameText::new).collect(),
            created_at: Rfc3339::from(user.created_at),
            updated_at: Rfc3339::from(user.updated_at),
        })
    }
}

impl ProfileView {
    pub(super) fn new(rows: &View, account: AccountId, user: &User) -> Result<Self, Problem> {
        let scopes = scopes_of(rows, account, &Principal::User(user.id))?;
        Ok(Self {
            user: UserView::new(rows, account, user)?,
            scopes: scopes.iter().map(ToString::to_string).collect(),
            last_login: lockout::find(rows, account, user.id)?.last_success.map(Rfc3339::from),
        })
    }
}

impl ManagedView {
    pub(super) fn new(rows: &View, account: AccountId, user: &User, now: Timestamp) -> Result<Self, Problem> {
        let attempts = lockout::find(rows, account, user.id)?;
        Ok(Self {
            user: UserView::new(rows, account, user)?,
            last_login: attempts.last_success.map(Rfc3339::from),
            locked_until: attempts.locked_until(now).map(Rfc3339::from),
        })
    }
}
