//! The claims of a user for applications (OpenID Connect Core, section 5).

use conclave_cluster::state::View;
use serde_json::{Map, Value};

use super::mapped::Subject;
use crate::app::Failure;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::{email, keycloak};
use crate::domain::user::{self, User};
use crate::domain::{AccountId, Label, Principal, Rejection, language};

/// The claims of these scopes according to the rows, without `roles` and `groups`.
pub(super) fn of(
    view: &View,
    account: AccountId,
    client: &ClientId,
    principal: &Principal,
    scopes: &str,
) -> Result<Map<String, Value>, Failure> {
    let Principal::User(id) = principal else { return Err(Rejection::Unauthenticated.into()) };
    let user = user::find(view, account, *id)?.ok_or(Rejection::Unauthenticated)?.value;
    let has = |scope: &str| scopes.split(' ').any(|given| given == scope);
    let mut claims = Map::new();
    let mut tell = |name: &str, value: Value| drop(claims.insert(name.to_owned(), value));
    tell("sub", Subject::new(view, account, principal, None).identify_at(client)?.into());
    if has("profile") {
        let (first, last) = (user.first_name.as_ref(), user.last_name.as_ref());
        let texts = [
            ("name", display_name(&user)),
            ("given_name", first.map(ToString::to_string)),
            ("family_name", last.map(ToString::to_string)),
            ("preferred_username", login(&user)),
        ];
        for (name, text) in texts {
            if let Some(text) = text {
                tell(name, text.into());
            }
        }
        // In Keycloak's format, a mapper decides about it.
        if let Some(tag) = language::of(view, account, *id)?
            && keycloak::of(view, account, client)?.is_none()
        {
            tell("locale", tag.as_str().into());
        }
        tell("updated_at", user.updated_at.seconds().into());
    }
    if has("email")
        && let Some(email) = &user.email
    {
        tell("email", email.to_string().into());
        tell("email_verified", email::is_verified(view, account, &user)?.into());
    }
    Ok(claims)
}

/// The address for an application that trusts it: none if the user has merely typed it, because it may be another person's.
pub(super) fn unclaimed_email(
    view: &View,
    account: AccountId,
    user: &User,
) -> Result<Option<String>, Rejection> {
    let is_claimed = email::is_claimed(view, account, user)?;
    Ok(user.email.as_ref().filter(|_| !is_claimed).map(ToString::to_string))
}

/// The username, else the email address.
fn login(user: &User) -> Option<String> {
    user.name.as_ref().map(ToString::to_string).or_else(|| user.email.as_ref().map(ToString::to_string))
}

/// The full name, else the login.
pub(super) fn display_name(user: &User) -> Option<String> {
    let full: Vec<&str> =
        [&user.first_name, &user.last_name].into_iter().flatten().map(Label::as_str).collect();
    if full.is_empty() { login(user) } else { Some(full.join(" ")) }
}
