//! The scope `conclave`, which requests tokens for the API: see [`api_access`].

use conclave_cluster::state::View;

use super::clients::KnownClient;
use super::request::OAuthError;
use crate::app::Failure;
use crate::domain::openid::api_access::{self, SCOPE};
use crate::domain::{AccountId, Label, SessionId};

pub(super) const NO_DPOP: OAuthError = OAuthError(
    "invalid_request",
    "The scope `conclave` cannot be combined with DPoP: the API accepts only bearer tokens.",
);
const NO_RESOURCE: OAuthError = OAuthError(
    "invalid_target",
    "The scope `conclave` cannot be combined with `resource`: request the tokens for other APIs separately.",
);

/// The parts of a request that decide whether it is for the API.
pub(super) struct ScopeRequest<'r> {
    pub(super) client: &'r KnownClient,
    /// `None` for the default scopes of the client.
    pub(super) scope: Option<&'r str>,
    pub(super) resources: &'r [String],
    pub(super) is_of_user: bool,
}

impl ScopeRequest<'_> {
    /// Whether the request is for the API. For a client without that access, the scope has no special meaning.
    pub(super) fn is_for_api(
        &self,
        view: &View,
        account: AccountId,
    ) -> Result<Result<bool, OAuthError>, Failure> {
        let client = &self.client.row;
        let has_scope = match self.scope {
            Some(scope) => scope.split(' ').any(|one| one == SCOPE),
            None => client.default_scopes.iter().any(|one| one.as_str() == SCOPE),
        };
        let is_for_api = has_scope
            && api_access::of(view, account, &client.id)?
                .is_some_and(|access| access.allows(self.is_of_user));
        Ok(if !is_for_api {
            Ok(false)
        } else if !self.resources.is_empty() {
            Err(NO_RESOURCE)
        } else if client.is_key_bound {
            Err(NO_DPOP)
        } else {
            Ok(true)
        })
    }
}

/// Whether a user's sign-in with these scopes is for the API.
pub(super) fn is_granted(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    scopes: &[Label],
) -> Result<bool, Failure> {
    Ok(api_access::has_scope(scopes)
        && api_access::of(view, account, &client.row.id)?.is_some_and(|access| access.allows(true)))
}

/// Whether a token of this session with these scopes is for the API.
pub(super) fn is_of_token(
    view: &View,
    account: AccountId,
    session: SessionId,
    scopes: &[Label],
) -> Result<bool, Failure> {
    Ok(api_access::has_scope(scopes) && api_access::mark_of(view, account, session)?.is_some())
}
