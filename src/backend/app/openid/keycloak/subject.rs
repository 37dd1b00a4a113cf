//! A `sub` that is not the user's ID. Conclave never looks a user up by it: an access token names its session, and an ID token
//! has the user's ID in `jti`, which no mapping or mapper can write.

use serde_json::Value;

use crate::app::Failure;
use crate::app::openid::mapped::Subject;
use crate::domain::Principal;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::{keycloak, legacy_id};

/// The limit of `sub` (OpenID Connect Core, section 2).
const MAX_BYTES: usize = 255;

impl Subject<'_> {
    /// The `sub` by which a client knows the principal. A mapped value that identifies somebody else gives way to the ID.
    pub(in crate::app::openid) fn identify_at(&self, client: &ClientId) -> Result<String, Failure> {
        let Self { view, account, principal, .. } = *self;
        let id = legacy_id::subject(view, account, client, principal)?;
        let Principal::User(own) = principal else { return Ok(id) };
        let Some(source) = keycloak::subject::source_of(view, account, client)? else { return Ok(id) };
        let text = match self.value(client, &source, None)? {
            Some(Value::String(text)) => text,
            Some(Value::Number(number)) => number.to_string(),
            Some(_) | None => return Ok(id),
        };

        let is_usable = (1..=MAX_BYTES).contains(&text.len())
            && !text.contains(char::is_control)
            && text.trim() == text
            && keycloak::subject::is_own(view, account, *own, &source, &text)?;
        Ok(if is_usable { text } else { id })
    }
}
