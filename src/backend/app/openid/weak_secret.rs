//! Limits the guessing of a short client secret that an import has brought.
//!
//! # Why a source becomes suspect
//! Counting every request would throttle the application itself. Counting only after a wrong secret would stop nobody, because the
//! right one would still succeed. So a source that has sent a wrong secret is counted before each further attempt.

use conclave_cluster::state::View;

use super::clients::KnownClient;
use crate::app::admit::Tried;
use crate::app::{App, Failure, Request};
use crate::domain::openid::imported;
use crate::domain::openid::secret::ClientSecret;
use crate::domain::{AccountId, Lifetime};
use crate::leader::Gate;
use crate::rate::source_of;

/// How long a source stays suspect.
const SUSPECT_FOR: Lifetime = Lifetime::from_secs(600);

impl App {
    /// Counts an attempt in `rate_limit_service`, if one of the client's valid `secrets` is weak and the source is suspect. It must
    /// be called before the caller learns whether the secret `is_right`.
    pub(super) async fn limit_guesses(
        &self,
        view: &View,
        account: AccountId,
        (client, secrets): (&KnownClient, &[ClientSecret]),
        is_right: bool,
        request: &Request,
    ) -> Result<(), Failure> {
        let is_weak = has_weak_secret(view, account, client, secrets)?;
        let Some(source) = request.source().filter(|_| is_weak) else { return Ok(()) };
        let (source, now) = (source_of(source).to_string(), self.now(view));
        let parts = [client.name.as_str(), source.as_str()];
        if !is_right {
            self.openid.suspects.is_new(account, &parts, now.plus(SUSPECT_FOR), now);
        } else if !self.openid.suspects.may_have(account, &parts, now) {
            return Ok(());
        }
        self.admit(Gate::Service, Some(Tried { account: Some(account), login: &client.name }), request).await
    }
}

/// Whether one of these `secrets` of the client is weak.
pub(super) fn has_weak_secret(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    secrets: &[ClientSecret],
) -> Result<bool, Failure> {
    let weak = imported::weak_secret(view, account, &client.row.id)?;
    Ok(secrets.iter().any(|secret| Some(secret.id) == weak))
}
