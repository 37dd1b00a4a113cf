//! The page of an organization's invitation for an existing user. The link proves nothing about her: she signs in as usual, and
//! then accepts. A new user gets the form of any invitation.

use warp::http::StatusCode;

use crate::Answer;
use crate::app::openid::authorize::Browser;
use crate::app::{Failure, Request};
use crate::domain::organization::invitations::OrganizationInvitation;
use crate::domain::organization::{self, access};
use crate::domain::{Principal, Rejection, user};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::openid::authorize::signed_in_as;
use crate::openid::links::{ask, brought_back, expired_link_page};
use crate::openid::pending::{OwnPage, PendingRequest};
use crate::openid::providers::by_domain;
use crate::openid::sign_in::{in_time, refusal};
use crate::openid::texts::fill;
use crate::openid::visit::{MessagePage, Visit};
use crate::openid::way_back::Application;

/// A valid invitation, and the name of its organization.
pub(in crate::openid) struct Invited {
    pub(in crate::openid) invitation: OrganizationInvitation,
    name: String,
}

impl Invited {
    pub(in crate::openid) fn find(visit: &Visit<'_>, token: &str) -> Result<Option<Self>, Problem> {
        let Some(invitation) =
            visit.api.app.find_organization_invitation(&visit.view, visit.account, token)?
        else {
            return Ok(None);
        };
        let found = organization::find(&visit.view, visit.account, invitation.organization)?;
        Ok(found.map(|row| Self { invitation, name: row.value.name.to_string() }))
    }

    pub(in crate::openid) fn title(&self, visit: &Visit<'_>) -> String {
        fill(visit.texts.join_organization, &[("app", &self.name)])
    }

    /// Asks the invited user to accept, or to sign in first.
    pub(in crate::openid) fn page(&self, visit: &Visit<'_>, pending: &PendingRequest, token: &str) -> Answer {
        let t = visit.texts;
        let title = self.title(visit);
        if let Some(browser) = self.find_browser(visit)? {
            return ask(visit, token, "join", &title, &signed_in_as(visit, browser)?, t.accept_invitation);
        }

        let OrganizationInvitation { email, organization, .. } = &self.invitation;
        let hidden = brought_back(visit, token, "join");
        if let Some(page) =
            by_domain::offer_to_invited(visit, pending, (email, Some(*organization)), &hidden)?
        {
            return Ok(page);
        }

        let query = encode(&hidden.iter().map(|(name, value)| (*name, value.as_str())).collect::<Vec<_>>());
        let back_here = PendingRequest::Own { page: OwnPage::Invitation, user_code: None, to: Some(query) };
        let sign_in = back_here.through(visit, "sign-in");
        let text = fill(t.invitation_for, &[("email", email.as_str())]);
        visit.message_page(
            StatusCode::OK,
            MessagePage { title: &title, text: &text, on: Some((&sign_in, t.sign_in)) },
        )
    }

    /// The session of the user with the invited address, unless another organization's provider has opened it.
    fn find_browser<'v>(&self, visit: &'v Visit<'_>) -> Result<Option<&'v Browser>, Problem> {
        let invited = user::find_by_login(&visit.view, visit.account, self.invitation.email.as_str())?;
        Ok(visit.browser.as_ref().filter(|browser| {
            invited.map(Principal::User) == Some(browser.session.principal)
                && browser.confinement.is_none_or(|own| own == self.invitation.organization)
        }))
    }
}

pub(in crate::openid) async fn accept(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    token: &str,
    request: &Request,
) -> Answer {
    let t = visit.texts;
    let Some(invited) = Invited::find(visit, token)? else { return expired_link_page(visit, pending, token) };
    let Some(browser) = invited.find_browser(visit)? else { return invited.page(visit, pending, token) };

    let accepting = visit.api.app.accept_organization_invitation(
        visit.account,
        &browser.session,
        &invited.invitation,
        request,
    );
    let (status, title, text) = match in_time(visit, accepting).await {
        Ok(_) => {
            let title = fill(t.joined_organization, &[("app", &invited.name)]);
            (StatusCode::OK, title, signed_in_as(visit, browser)?)
        }
        Err(Failure::Rejected(Rejection::LinkExpired)) => return expired_link_page(visit, pending, token),
        Err(Failure::Rejected(Rejection::LimitReached { .. })) => {
            (StatusCode::CONFLICT, invited.title(visit), t.organization_full.to_owned())
        }
        Err(failure) => {
            let refusal = refusal(visit, &failure).ok_or(failure)?;
            (refusal.status, t.went_wrong.to_owned(), refusal.text)
        }
    };
    visit.message_page(status, MessagePage { title: &title, text: &text, on: None })
}

/// Where an invitation that names no application leads: to the first that uses organizations and has a URL.
pub(in crate::openid) fn find_product(
    visit: &Visit<'_>,
    token: &str,
) -> Result<Option<Application>, Problem> {
    if Invited::find(visit, token)?.is_none() {
        return Ok(None);
    }

    for client in access::list_clients(&visit.view, visit.account)? {
        let found = Application::find(visit, Some(client.as_str()), None)?;
        if let Some(application) = found.filter(|application| application.url.is_some()) {
            return Ok(Some(application));
        }
    }
    Ok(None)
}
