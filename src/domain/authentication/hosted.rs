//! What a command keeps of the hosted page that sent it: the page's language, and the application where the flow began.
//!
//! # Why the authorization request is not stored
//! Only the browser that began a request may continue it, so the request stays in a cookie of that browser. An email can be
//! opened anywhere: its link names only the application.

use serde::{Deserialize, Serialize};

use crate::mail::ItemId;
use crate::mail::link::LinkCommand;
use crate::openid::client::{self, ClientId};
use crate::organization::{Change, OrganizationCommand};
use crate::rows::tables;
use crate::{AccountId, Action, Context, Label, Read, Rejection, UserId, language, level, mail, user};

/// The hosted page that sends a command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostedPage {
    pub language: Option<Label>,
    pub way_back: Option<WayBack>,
}

/// The application where a flow began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WayBack {
    pub client: ClientId,
    /// The origin of the request's redirect URI, if the client's first redirect URI has another one.
    pub site: Option<Label>,
}

impl WayBack {
    /// The application that an invitation names.
    pub fn to_client(rows: &dyn Read, account: AccountId, id: &str) -> Result<Self, Rejection> {
        let unknown = || Rejection::invalid("application", "must be the ID of an application");
        let client = ClientId::parse(id).map_err(|_| unknown())?;
        client::find(rows, account, &client)?.ok_or_else(unknown)?;
        Ok(Self { client, site: None })
    }

    /// The query parameters that name the application to a hosted page.
    pub fn parameters(&self) -> Vec<(&'static str, String)> {
        let site = self.site.as_ref().map(|site| ("site", site.to_string()));
        [("client_id", self.client.to_string())].into_iter().chain(site).collect()
    }
}

impl HostedPage {
    /// Whether the action keeps anything of this page.
    pub fn matters_to(&self, action: &Action) -> bool {
        let is_link = matches!(
            action,
            Action::Link(_)
                | Action::Organization(OrganizationCommand::Change { change: Change::Invite { .. }, .. })
        );
        let has_reader = action.each().iter().any(|action| reader_of(action).is_some());
        (self.way_back.is_some() && is_link) || (self.language.is_some() && (is_link || has_reader))
    }

    /// Stores the language before the action, so that the emails of the action use it.
    pub(crate) fn before(&self, context: &mut Context<'_>, action: &Action) -> Result<(), Rejection> {
        let mut readers = action.each().iter().filter_map(reader_of);
        readers.try_for_each(|user| language::adopt(context, user, self.language.as_ref()))
    }

    /// Stores the application with the links that the action has created, and with a new user who waits for approval.
    pub(crate) fn after(&self, context: &mut Context<'_>, action: &Action) -> Result<(), Rejection> {
        mail::prefer_stored_language(context)?;
        let Some(way_back) = &self.way_back else { return Ok(()) };
        for id in mail::links_of_command(context)? {
            tables::LINK_WAY_BACK.put(context.rows, context.account, &id.to_bytes(), way_back)?;
        }
        if let Some(id) = reader_of(action)
            && user::find(context.rows, context.account, id)?.is_some_and(|row| !row.value.is_active())
        {
            tables::USER_WAY_BACK.put(context.rows, context.account, id.uuid().as_bytes(), way_back)?;
        }
        Ok(())
    }
}

/// The user who reads the page, for actions that prove who that is. Anybody can request an email for any user.
fn reader_of(action: &Action) -> Option<UserId> {
    if let Action::Register(new) = action {
        Some(new.id)
    } else if let Action::SetPassword { user, .. }
    | Action::Link(
        LinkCommand::SetPassword { user, .. }
        | LinkCommand::SetFirstPasskey { user, .. }
        | LinkCommand::ConfirmAddress { user, .. }
        | LinkCommand::UndoAddress { user, .. },
    ) = action
    {
        Some(*user)
    } else if let Action::Link(command) = action {
        command.new_user()
    } else {
        None
    }
}

/// The application where the link in an email was requested.
pub fn of_link(rows: &dyn Read, account: AccountId, link: ItemId) -> Result<Option<WayBack>, Rejection> {
    Ok(tables::LINK_WAY_BACK.get(rows, account, &link.to_bytes())?.map(|row| row.value))
}

/// The application where a user registered who had to wait for approval.
pub fn of_user(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<WayBack>, Rejection> {
    Ok(tables::USER_WAY_BACK.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

pub(crate) fn forget_link(context: &mut Context<'_>, link: ItemId) {
    if context.level >= level::HOSTED_FLOWS {
        tables::LINK_WAY_BACK.delete(context.rows, context.account, &link.to_bytes());
    }
}

pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) {
    if context.level >= level::HOSTED_FLOWS {
        tables::USER_WAY_BACK.delete(context.rows, context.account, user.uuid().as_bytes());
    }
}
