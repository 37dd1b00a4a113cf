//! Decides which providers of organizations a sign-in can use.
//!
//! Their sessions are good for one organization alone. So they are offered only where such a session leads somewhere: at
//! applications that use organizations, and on the customer's own pages.

use warp::http::StatusCode;

use super::by_domain::{self, ProviderChoice};
use super::{ProviderButton, start_page};
use crate::Answer;
use crate::app::openid::request::AuthorizationRequest;
use crate::domain::federation::provider::{self, Provider};
use crate::domain::openid::client::ClientId;
use crate::domain::organization::access::{self, Mode};
use crate::domain::organization::{self, sso};
use crate::domain::{GroupId, Rejection};
use crate::openid::pending::{OwnPage, PendingRequest, SENT_AGAIN};
use crate::openid::redirect;
use crate::openid::visit::Visit;

/// The organizations whose providers a sign-in can use.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    None,
    /// The form shows its providers.
    Only(GroupId),
    /// They are found by the domain of an email address.
    Any,
}

impl Scope {
    pub(super) fn of(visit: &Visit<'_>, pending: &PendingRequest) -> Result<Self, Rejection> {
        if !provider::has_any_of_organizations(&visit.view, visit.account) {
            return Ok(Self::None);
        }
        match pending {
            PendingRequest::Application(waiting) => {
                Self::of_request(visit, &waiting.authorization, &waiting.client.row.id)
            }
            PendingRequest::Return(application) => Self::of_client(visit, &application.way_back.client),
            PendingRequest::Own { page, to, .. } => {
                Self::of_page(visit, *page, to.as_deref().unwrap_or_default())
            }
            PendingRequest::Again { .. } => Ok(Self::None),
        }
    }

    pub(super) fn of_request(
        visit: &Visit<'_>,
        authorization: &AuthorizationRequest,
        client: &ClientId,
    ) -> Result<Self, Rejection> {
        let of_client = Self::of_client(visit, client)?;
        if of_client == Self::None || authorization.organization.requested.is_none() {
            return Ok(of_client);
        }

        let requested = authorization.organization.find_requested(&visit.view, visit.account)?;
        Ok(requested.map_or(Self::None, |organization| Self::Only(organization.id)))
    }

    fn of_client(visit: &Visit<'_>, client: &ClientId) -> Result<Self, Rejection> {
        let mode = access::of_client(&visit.view, visit.account, client)?.mode;
        Ok(if mode == Mode::Off { Self::None } else { Self::Any })
    }

    fn of_page(visit: &Visit<'_>, page: OwnPage, to: &str) -> Result<Self, Rejection> {
        // The page of devices learns its application only after the sign-in.
        if page == OwnPage::Device {
            return Ok(Self::Any);
        }

        let path = to.split('?').next().unwrap_or_default();
        if let Some(rest) = path.strip_prefix(&format!("/me/{}/organizations", visit.account)) {
            let Some(name) = rest.split('/').nth(1).filter(|name| !name.is_empty()) else {
                return Ok(Self::Any);
            };
            let found = organization::resolve(&visit.view, visit.account, name)?;
            return Ok(found.map_or(Self::None, |row| Self::Only(row.value.id)));
        }

        // A user whom the provider has created has no other way to step up.
        let is_step_up = to.ends_with(SENT_AGAIN) && (page == OwnPage::Factors || to.starts_with("/me/"));
        Ok(visit.confinement().filter(|_| is_step_up).map_or(Self::None, Self::Only))
    }

    /// Whether the provider is the account's own, or that of an organization in this scope.
    pub(super) fn includes(self, provider: &Provider) -> bool {
        provider.id.organization().is_none_or(|id| self == Self::Any || self == Self::Only(id))
    }

    /// The providers that have a button on the form.
    pub(super) fn list_shown(
        self,
        visit: &Visit<'_>,
        pending: &PendingRequest,
    ) -> Result<Vec<Provider>, Rejection> {
        match (self, pending) {
            (Self::Only(id), _) => sso::list_enabled(&visit.view, visit.account, id),
            (Self::Any, PendingRequest::Application(waiting))
                if let Some(hint) = &waiting.authorization.login_hint =>
            {
                self.list_required(visit, &by_domain::as_email(hint))
            }
            (Self::None | Self::Any, _) => Ok(Vec::new()),
        }
    }

    /// Those of the organization that has verified the domain of this address.
    pub(super) fn list_for_email(self, visit: &Visit<'_>, email: &str) -> Result<Vec<Provider>, Rejection> {
        if self == Self::None {
            return Ok(Vec::new());
        }
        let mut providers = sso::providers_for_email(&visit.view, visit.account, email)?;
        providers.retain(|provider| self.includes(provider));
        Ok(providers)
    }

    /// The same, if that organization requires SSO.
    pub(super) fn list_required(self, visit: &Visit<'_>, email: &str) -> Result<Vec<Provider>, Rejection> {
        let providers = self.list_for_email(visit, email)?;
        let Some(id) = providers.first().and_then(|provider| provider.id.organization()) else {
            return Ok(providers);
        };

        let found = organization::find(&visit.view, visit.account, id)?;
        Ok(if found.is_some_and(|row| row.value.requires_sso) { providers } else { Vec::new() })
    }
}

/// Whether the request names an organization with SSO. An application's own sign-in page cannot offer that: see [`needs_click`].
pub(in crate::openid) fn has_buttons(
    visit: &Visit<'_>,
    authorization: &AuthorizationRequest,
    client: &ClientId,
) -> Result<bool, Rejection> {
    let Scope::Only(id) = Scope::of_request(visit, authorization, client)? else { return Ok(false) };
    Ok(!sso::list_enabled(&visit.view, visit.account, id)?.is_empty())
}

/// Whether the request has begun elsewhere than on one of our pages. Anybody may have signed up and connected a provider. Without
/// the user's click, a link to us would lead to that stranger's site, and come back with a session of his choice.
pub(super) fn needs_click(visit: &Visit<'_>) -> bool {
    visit.call.headers().get("sec-fetch-site").is_some_and(|site| site != "same-origin")
}

/// The sign-in form with the buttons of an organization's providers. It leads to the customer's pages.
pub(super) fn offer_providers(visit: &Visit<'_>, organization: GroupId) -> Answer {
    let to = format!("/me/{}/organizations/{organization}", visit.account);
    let pending = PendingRequest::Own { page: OwnPage::Console, user_code: None, to: Some(to) };
    redirect(&pending.through(visit, "sign-in"))
}

/// Leads a member to the providers of an organization that requires SSO. They continue the request of the form at `sign_in`.
pub(in crate::openid) fn lead_to_sso(visit: &Visit<'_>, organization: GroupId, sign_in: &str) -> Answer {
    let (_, query) = sign_in.split_once('?').unwrap_or_default();
    let button = |provider: &Provider| {
        ProviderButton::at(visit, provider, format!("{}?{query}", visit.at(&start_page(provider), &[])))
    };
    let buttons: Vec<_> =
        sso::list_enabled(&visit.view, visit.account, organization)?.iter().map(button).collect();
    if let [only] = buttons.as_slice()
        && !needs_click(visit)
    {
        return redirect(&only.url);
    }

    let back_text = visit.texts.other_account;
    visit.show(
        StatusCode::OK,
        &ProviderChoice { frame: visit.frame(None)?, buttons, back: sign_in.to_owned(), back_text },
    )
}
