//! `/api/v1`: the token service Keystone.
//!
//! # Compatibility choices
//! - Requests may use camelCase or `snake_case`. Replies use camelCase, except for the members that OAuth defines.
//!   Unknown members of a request are ignored, as in its validator (pydantic); known members are strictly typed.
//! - Invalid input gives 400 with one `details` entry for each fault, not 422 as in Keystone's framework: RFC 6749
//!   section 5.2 demands 400 at the token endpoints, and one rule for the whole surface is simpler.
//! - A route requires a scope that the *token* has and that its owner still holds. So a scope that was not requested at
//!   the sign-in is never used without the user's knowledge, and the removal of a role takes effect at once. For
//!   actions of administrators, the log also checks the permissions of the native API (`iam:users:write` and similar),
//!   which the `*` of the role `admin` covers.
//! - A token lives as long as its session. So revoking an access token also ends its refresh token (RFC 7009 section
//!   2.1 allows it), and vice versa.
//! - The account is the default one, or that of `X-Account-Id`. With a token it is the account of the token, and the
//!   header must match.

mod admin_clients;
mod admin_users;
pub mod body;
mod caller;
mod error;
mod fields;
mod introspection;
mod passwords;
mod profile;
mod registration;
mod revocation;
mod service_token;
mod tokens;
mod user_list;
mod user_view;

pub(super) use error::render;

use super::call::Call;
use super::docs::{Operation, Section, routes_of};
use super::{Answer, Api, LimitClass, Route, in_class, route};

/// The scopes that routes require, as in Keystone.
mod scope {
    pub(super) const READ_PROFILE: &str = "read:profile";
    pub(super) const WRITE_PROFILE: &str = "write:profile";
    pub(super) const ADMIN_USERS: &str = "admin:users";
    pub(super) const ADMIN_CLIENTS: &str = "admin:clients";
    pub(super) const ADMIN_SYSTEM: &str = "admin:system";
}

/// Headers that Keystone's clients expect. Current browsers use the `Content-Security-Policy`, which every reply has.
pub(super) const HEADERS: [(&str, &str); 2] =
    [("x-frame-options", "DENY"), ("x-xss-protection", "1; mode=block")];

/// All routes below `/api/v1`.
pub fn routes() -> Vec<Route> {
    in_class(LimitClass::Keystone, routes_of(&operations()))
}

/// All operations, by topic.
pub(super) fn operations() -> Vec<Section> {
    let section = |tag, about, operations| Section { tag, about, operations };
    let tokens = [
        tokens::operations(),
        service_token::operations(),
        revocation::operations(),
        introspection::operations(),
    ];
    let users = [registration::operations(), profile::operations()];
    let about = "OAuth tokens under `/api/v1`, in the default account or that of `X-Account-Id`. Bodies may be JSON \
         or forms.";
    vec![
        section("API v1 tokens", about, tokens.concat()),
        section("API v1 users", "Self-registration, and the caller's own profile.", users.concat()),
        section(
            "API v1 administration",
            "User management, with the scope `admin:users`.",
            admin_users::operations(),
        ),
        section(
            "API v1 clients",
            "OAuth client management, with the scope `admin:clients`.",
            admin_clients::operations(),
        ),
    ]
}
