//! The setup link: creates the first administrator of a new cluster, without a default password.
//!
//! An operator creates a link, which is valid for half an hour. The person who opens it chooses a name and a password. The
//! first administrator is created only once, so the link works once, whichever nodes get the requests.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use tokio::time::Instant;

use super::accounts::Person;
use super::{App, Done, Failure, Request};
use crate::auth::token;
use crate::domain::{
    AccountId, Action, Expectation, Lifetime, Origin, Rejection, Resource, Stored, UserId, cluster,
};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The lifetime of a link.
pub const SETUP_LIFETIME: Lifetime = Lifetime::from_secs(30 * 60);

impl App {
    /// Creates a new link, and invalidates the previous one.
    ///
    /// # Errors
    /// [`Failure::Endangers`] if there has been an administrator; or if the cluster is not available.
    pub async fn offer_setup(&self, request: &Request) -> Result<(Secret<String>, Done), Failure> {
        if !self.wants_first_admin(request).await? {
            return Err(Failure::Endangers(
                "this cluster is already set up: create more administrators with `conclave admin create`"
                    .to_owned(),
            ));
        }
        // A retry gets the link of its first try.
        let mut mint = self.mint(request)?;
        let drawn = [mint.uuid()?.into_bytes(), mint.uuid()?.into_bytes()];
        let secret = Secret::new(URL_SAFE_NO_PAD.encode(drawn.concat()));
        let action = Action::OfferSetup { secret: token::hash(secret.expose()), good_for: SETUP_LIFETIME };
        Ok((secret, self.execute_as_system_for(AccountId::CLUSTER, action, request).await?))
    }

    /// The link of a cluster that was just founded; `None` if there has been an administrator, or if there is a link already.
    pub async fn first_setup(&self, timeout: Duration) -> Result<Option<Secret<String>>, Failure> {
        let request = Request::once(Instant::now() + timeout, Origin::default());
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        if cluster::setup_offer(&view)?.is_some() || !self.wants_first_admin(&request).await? {
            return Ok(None);
        }
        let (secret, _) = self.offer_setup(&request).await?;
        Ok(Some(secret))
    }

    /// Creates the first administrator for a person who has the link.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the link is invalid or has expired; [`Failure::Rejected`] if a rule refuses the
    /// administrator.
    pub async fn set_up(
        &self,
        secret: &Secret<String>,
        person: Person,
        request: &Request,
    ) -> Result<(UserId, Done), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let offer = cluster::setup_offer(&view)?;
        let good = offer.filter(|offer| {
            token::is_same(&offer.value.secret, &token::hash(secret.expose()))
                && self.now(&view) < offer.value.expires_at
        });
        let Some(Stored { revision, .. }) = good else { return Err(Rejection::BadCredentials.into()) };
        // While the password is hashed, an operator may invalidate this link.
        let still = Expectation { resource: Resource::SetupOffer, revision };
        match self.create_first_admin(person, vec![still], request).await {
            Ok(Some(made)) => Ok(made),
            // Another request has created the administrator, or the link is invalid by now.
            Ok(None) | Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
                Err(Rejection::BadCredentials.into())
            }
            Err(failure) => Err(failure),
        }
    }
}
