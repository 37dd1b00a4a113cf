//! The applications that a user has consented to or is signed in to.

use std::cmp::Reverse;

use serde::Deserialize;

use super::{About, page_of, permit_for, user_in};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::{OpenIdCommand, consent};
use crate::domain::{Action, Label, Principal};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct Applications {
    pub(super) list: Vec<Connected>,
    pub(super) may_revoke: bool,
}

pub(super) struct Connected {
    pub(super) id: ClientId,
    pub(super) name: Label,
    /// A client that registered itself has no page.
    pub(super) has_page: bool,
    pub(super) scopes: String,
    pub(super) since: Moment,
}

#[derive(Deserialize)]
struct ClientInput {
    client: String,
}

impl Applications {
    /// `None` if the signed-in user may not see applications.
    pub(super) fn new(about: &About<'_>) -> Result<Option<Self>, Problem> {
        let Some(permit) = permit_for::<ReadClients>(about.page)? else { return Ok(None) };
        let (rows, account) = (permit.rows(), permit.account());
        let mut found: Vec<_> =
            consent::connected(rows, account, about.user.id, about.now)?.into_iter().collect();
        found.sort_by_key(|(_, consent)| Reverse(consent.given_at));
        let mut list = Vec::new();
        for (id, consent) in found {
            list.push(Connected {
                has_page: client::find(rows, account, &id)?.is_some(),
                id,
                scopes: consent.scopes.iter().map(Label::as_str).collect::<Vec<_>>().join(", "),
                since: about.moment(consent.given_at),
                name: consent.client_name,
            });
        }
        Ok(Some(Self { list, may_revoke: about.page.holds(permission::WRITE_CLIENTS)? }))
    }
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let client = ClientId::parse(&page.form::<ClientInput>()?.client).map_err(|_| bad_id())?;
    let command = if page.caller.principal() == Principal::User(user) {
        OpenIdCommand::Disconnect { client }
    } else {
        OpenIdCommand::Withdraw { user, client }
    };
    page.execute(Action::OpenId(command)).await?;
    page.done(&page_of(page, user), "The consent and the tokens of this application were revoked.", None)
}
