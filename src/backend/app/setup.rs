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
use crate::domain::openid::Base;
use crate::domain::setup::Organization;
use crate::domain::slug::Slug;
use crate::domain::{
    AccountId, Action, Expectation, Label, Lifetime, Origin, Rejection, Resource, Stored, UserId, cluster,
    is_invisible,
};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The lifetime of a link.
pub const SETUP_LIFETIME: Lifetime = Lifetime::from_secs(30 * 60);

/// The organization that a cluster is set up for.
#[derive(Clone, Debug)]
pub struct NewOrganization {
    pub name: Label,
    pub slug: Option<Slug>,
    /// By default [`App::suggested_url`].
    pub url: Option<Label>,
}

impl NewOrganization {
    /// Parses the name, which becomes the name in the branding.
    pub fn parse_name(text: &str) -> Result<Label, Rejection> {
        let name = Label::parse(text.trim()).ok();
        let name = name.filter(|name| name.as_str().chars().any(|c| !c.is_whitespace() && !is_invisible(c)));
        name.ok_or_else(|| {
            Rejection::invalid("organization.name", "a name has 1 to 200 characters on one line")
        })
    }

    /// Parses the URL of the cluster.
    pub fn parse_url(text: &str) -> Result<Label, Rejection> {
        Base::parse_url(&text.trim().to_ascii_lowercase()).ok_or_else(|| {
            let rule = "the URL of the cluster (by default `public_url`) begins with https:// and has no path, like \
                        https://id.example.com; http:// works only for localhost";
            Rejection::invalid("organization.url", rule)
        })
    }
}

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

    /// Creates the first administrator for a person who has the link. With an organization, it also closes the cluster.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the link is invalid or has expired; [`Failure::Rejected`] if a rule refuses the
    /// administrator.
    pub async fn set_up(
        &self,
        secret: &Secret<String>,
        person: Person,
        organization: Option<&NewOrganization>,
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
        match self.create_first_admin(person, organization, vec![still], request).await {
            Ok(Some(made)) => Ok(made),
            // Another request has created the administrator, or the link is invalid by now.
            Ok(None) | Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
                Err(Rejection::BadCredentials.into())
            }
            Err(failure) => Err(failure),
        }
    }

    /// The URL that the cluster has, or else the public URL of this node.
    pub fn suggested_url(&self) -> String {
        self.openid_address().unwrap_or_else(|| self.settings().base_url.clone())
    }

    pub(super) fn with_url(&self, new: &NewOrganization) -> Result<Organization, Rejection> {
        let url = new.url.clone().map_or_else(|| NewOrganization::parse_url(&self.suggested_url()), Ok)?;
        Ok(Organization { name: new.name.clone(), slug: new.slug.clone(), url })
    }
}
