//! The FAPI 2.0 Security Profile (sections 5.3.2 and 5.4): which settings it implies, which contradict it, and what it demands
//! of sessions. The module of the same name in the backend checks keys and assertions.

use serde::{Deserialize, Serialize};

use super::client::{Client, ClientId, ClientKeys, ClientSetting, ClientType, GrantType};
use super::key::Algorithm;
use super::options::{ClientOption, Options};
use super::session::Redemption;
use super::{assertion, cutoff};
use crate::credential::clients::{self, Cause};
use crate::rows::tables;
use crate::{AccountId, Context, Label, Lifetime, Read, Rejection, SessionId, Timestamp};

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SecurityProfile {
    Fapi2,
}

impl SecurityProfile {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Fapi2 => "fapi2",
        }
    }
}

pub fn of(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<SecurityProfile>, Rejection> {
    Ok(tables::CLIENT_PROFILE.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether the client has the profile. It implies DPoP, so most clients cost no read.
pub fn is_fapi(rows: &dyn Read, account: AccountId, client: &Client) -> bool {
    client.is_key_bound && tables::CLIENT_PROFILE.has(rows, account, client.id.as_str().as_bytes())
}

/// Whether these settings set the profile.
pub fn is_set_by(settings: &[ClientSetting]) -> bool {
    settings.contains(&ClientSetting::Option(ClientOption::Profile(Some(SecurityProfile::Fapi2))))
}

/// The rejection of a secret or a federated credential.
pub fn reject_credential(field: &str) -> Rejection {
    contradiction(field, "cannot be used: the client authenticates with `private_key_jwt`")
}

/// Whether the pushed request that names this session has yielded tokens.
pub fn is_request_used(
    rows: &dyn Read,
    account: AccountId,
    session: SessionId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    assertion::is_used(rows, account, session.uuid().as_bytes(), now)
}

/// Call this before the settings apply, so that [`check`] sees those that contradict the profile.
pub(super) fn imply(client: &mut Client, settings: &[ClientSetting]) {
    if is_set_by(settings) {
        client.is_pushed_only = true;
        client.is_key_bound = true;
        client.is_without_pkce = false;
        client.names_endpoint = false;
        client.repeats_assertions = false;
        client.algorithm = Algorithm::Es256;
    }
}

/// Rejects the first setting that contradicts the profile. `is_new` says that the client gets it now: later, its keys can be
/// revoked.
pub(super) fn check(client: &Client, options: &Options, is_new: bool) -> Result<(), Rejection> {
    if options.profile.is_none() {
        return Ok(());
    }

    let has_plain_uri = client.redirect_uris.iter().any(|uri| !uri.as_str().starts_with("https://"));
    let rules = [
        (client.id.is_self_made(), "id", "must not be that of a self-registered client"),
        (client.client_type == ClientType::Public, "type", "must be `confidential`"),
        (is_new && client.keys == ClientKeys::None, "jwks", "or `jwks_uri` is required"),
        (!client.is_pushed_only, "require_pushed_authorization_requests", "must be `true`"),
        (!client.is_key_bound, "dpop_bound_access_tokens", "must be `true`"),
        (client.is_without_pkce, "pkce", "must be `required`"),
        (client.names_endpoint, "assertion_audience", "must be `issuer`"),
        (client.repeats_assertions, "assertion_reuse", "must be `never`"),
        (client.algorithm != Algorithm::Es256, "algorithm", "must be `ES256`"),
        (client.grants.contains(&GrantType::DeviceCode), "grant_types", "must not have the device flow"),
        (options.integration.allows_http, "allow_http", "must be `false`"),
        (has_plain_uri, "redirect_uris", "must begin with https://"),
        (!options.prefixes.redirect.is_empty(), "redirect_prefixes", "must be empty"),
        (options.saml.is_some(), "saml", "cannot be used"),
        (options.proxy.is_some(), "proxy", "cannot be used"),
        (options.ldap.is_some(), "ldap", "cannot be used"),
        (options.api_access.is_some(), "api_access", "cannot be used: the API accepts only bearer tokens"),
    ];
    match rules.into_iter().find(|(is_broken, ..)| *is_broken) {
        Some((_, field, rule)) => Err(contradiction(field, rule)),
        None => Ok(()),
    }
}

/// Rejects a new secret or federated credential of a client with the profile.
pub(super) fn check_credential(
    context: &Context<'_>,
    client: &ClientId,
    field: &str,
) -> Result<(), Rejection> {
    if of(context.rows, context.account, client)?.is_some() { Err(reject_credential(field)) } else { Ok(()) }
}

/// Revokes what an existing client has got under weaker rules.
pub(super) fn revoke_earlier(context: &mut Context<'_>, client: &ClientId) -> Result<(), Rejection> {
    cutoff::set(context, client)?;
    clients::revoke(context, client, Cause::ProfileSet, None)
}

/// Rejects a session with bearer tokens: a node may have checked its request just before the client got the profile.
pub(super) fn check_binding(
    context: &Context<'_>,
    client: Option<&Client>,
    key: Option<&Label>,
) -> Result<(), Rejection> {
    if key.is_none() && client.is_some_and(|client| is_fapi(context.rows, context.account, client)) {
        return Err(Rejection::BadCredentials);
    }
    Ok(())
}

/// Uses up the pushed request of a code. All its codes name the same session. The mark is that of an assertion, because it
/// must outlast the session and a restore.
pub(super) fn consume_request(context: &mut Context<'_>, code: &Redemption) -> Result<(), Rejection> {
    let until = context.at.plus(REQUEST_REMEMBERED);
    assertion::consume(context, code.session.uuid().as_bytes(), until).map(drop)
}

fn contradiction(field: &str, rule: &str) -> Rejection {
    Rejection::invalid(field, &format!("with the profile `fapi2`, `{field}` {rule}"))
}

/// Longer than a request on an open page, which lasts an hour, and its code.
const REQUEST_REMEMBERED: Lifetime = Lifetime::from_secs(65 * 60);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::level;
    use crate::openid::client::level_of;

    #[test]
    fn the_profile_waits_for_the_upgrade_and_its_removal_for_a_step_up() {
        let set = [ClientSetting::Option(ClientOption::Profile(Some(SecurityProfile::Fapi2)))];
        assert_eq!(level_of(&set), level::CLIENT_PROFILES);

        let strict = Options::default().with(&set);
        assert!(Options::default().is_wider_than(&strict));
        assert!(!strict.is_wider_than(&Options::default()));
    }
}
