//! Decides which organization a sign-in to an application is for. [`ClientCase`] then judges whether the user may act for it.
//!
//! [`ClientCase`]: crate::domain::openid::client_case::ClientCase

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::authorize::Browser;
use super::request::OAuthError;
use crate::domain::openid::access as rules;
use crate::domain::openid::client::ClientId;
use crate::domain::organization::access::{self, Mode};
use crate::domain::organization::{self, Organization, members};
use crate::domain::{AccountId, GroupId, Label, Principal, Read, Rejection};

/// What an authorization request says about organizations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrganizationRequest {
    /// The parameter `organization`: an ID or a slug. It overrides everything else.
    pub requested: Option<Label>,
    /// A user's choice. It outlasts a step-up, but not the sign-in of another user.
    pub chosen: Option<(Principal, GroupId)>,
    /// Whether the user has come to register, as with `prompt=create`.
    pub is_sign_up: bool,
}

/// The organization of a sign-in, or what the user must do first.
pub enum Selection {
    Decided(Option<GroupId>),
    Choose(Vec<Organization>),
    Create,
}

/// Stands for a requested organization that does not exist. It has no members, so it is denied like any other to a stranger.
const UNKNOWN: GroupId = GroupId::new(Uuid::nil());

impl OrganizationRequest {
    /// Reads the parameter `organization`. A client that does not use organizations may send it with any meaning.
    pub(super) fn parse_requested(
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
        parameter: Option<&str>,
    ) -> Result<Result<Option<Label>, OAuthError>, Rejection> {
        let Some(text) = parameter.filter(|text| !text.is_empty()) else { return Ok(Ok(None)) };
        if access::of_client(rows, account, client)?.mode == Mode::Off {
            return Ok(Ok(None));
        }

        let error =
            OAuthError("invalid_request", "`organization` must be the ID or the slug of an organization.");
        Ok(Label::parse(text).map(Some).map_err(|_| error))
    }

    /// The requested organization, if it exists.
    pub fn find_requested(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<Organization>, Rejection> {
        let Some(text) = &self.requested else { return Ok(None) };
        Ok(organization::resolve(rows, account, text.as_str())?.map(|row| row.value))
    }

    pub fn select(
        &self,
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
        browser: &Browser,
    ) -> Result<Selection, Rejection> {
        let who = browser.session.principal;
        let settings = access::of_client(rows, account, client)?;
        let (Principal::User(user), Mode::Optional | Mode::Required) = (who, settings.mode) else {
            return Ok(Selection::Decided(None));
        };

        if self.requested.is_some() {
            let found = self.find_requested(rows, account)?;
            return Ok(Selection::Decided(Some(found.map_or(UNKNOWN, |one| one.id))));
        }
        // Whoever runs its provider must not learn where else the user is a member.
        if browser.confinement.is_some() {
            return Ok(Selection::Decided(browser.confinement));
        }

        let own = members::organizations_of(rows, account, user)?;
        if let Some(chosen) = own.iter().find(|one| self.chosen == Some((who, one.id))) {
            return Ok(Selection::Decided(Some(chosen.id)));
        }

        let may_create = settings.allows_sign_up && (self.is_sign_up || settings.mode == Mode::Required);
        Ok(match own.as_slice() {
            [] if may_create && is_admitted(rows, account, client, &who)? => Selection::Create,
            [] => Selection::Decided(None),
            [only] => Selection::Decided(Some(only.id)),
            _ => Selection::Choose(own),
        })
    }

    /// The form in sealed values, which keeps the usual ones short.
    pub(super) fn unless_empty(&self) -> Option<Self> {
        (*self != Self::default()).then(|| self.clone())
    }
}

fn is_admitted(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    who: &Principal,
) -> Result<bool, Rejection> {
    let Some(rule) = rules::of(rows, account, client)? else { return Ok(true) };
    Ok(rule.admits(rows, account, who)?.is_some())
}
