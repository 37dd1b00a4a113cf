//! The users of an application: those who have given their consent, and those who are signed in to an application that needs
//! none.

use askama::Template;
use serde::Deserialize;

use super::page_of;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::{Names, Somebody};
use crate::api::console::page::Page;
use crate::api::console::time::Moment;
use crate::app::Permit;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::consent::{self, Consent};
use crate::domain::{Action, Principal, Rejection, Timestamp, UserId, user};
use crate::http::problem::Problem;
use crate::http::query::encode;

/// A page of users, with the scopes that they have allowed.
pub(super) struct Users {
    pub(super) rows: Vec<Row>,
    /// The address of the next page.
    pub(super) next: Option<String>,
    /// Whether this is not the first page.
    pub(super) is_rest: bool,
    pub(super) may_withdraw: bool,
}

pub(super) struct Row {
    /// The user and the application, as the value of a form field.
    pub(super) key: String,
    pub(super) user: Somebody,
    /// The name of the application that its user knows.
    pub(super) name: String,
    /// The page of the application, if an administrator has created it.
    pub(super) page: Option<String>,
    pub(super) scopes: String,
    pub(super) given: Moment,
}

#[derive(Template)]
#[template(path = "consents.html", config = "src/api/console/pages/askama.toml")]
struct Consents {
    frame: Frame,
    here: String,
    /// A user for the example of the API request, which lists the applications of one user.
    first: String,
    users: Users,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<String>,
}

#[derive(Deserialize)]
struct ConsentInput {
    consent: String,
}

/// The consents that were found, and the last user that was read if there are more.
type ConsentPage = (Vec<(UserId, ClientId, Consent)>, Option<UserId>);

const PAGE: usize = 25;
/// The maximum number of users that are read for one page.
const LOOKED_AT: usize = 5_000;

impl Users {
    /// The users of one application, or of all.
    pub(super) async fn of(
        permit: &Permit<ReadClients>,
        page: &Page<'_>,
        client: Option<ClientId>,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let Cursor { after } = page.call.query()?;
        let after = after.and_then(|after| after.parse().ok());
        let permit = permit.clone();
        let looking = tokio::task::spawn_blocking(move || find(&permit, client.as_ref(), after, now));
        let found = looking.await.map_err(|error| {
            tracing::error!(%error, "looking for the users of an application failed");
            Problem::internal()
        })?;
        let (found, last) = found?;
        let names = Names::new(page)?;
        let row = |(user, client, consent): &(UserId, ClientId, Consent)| -> Result<Row, Problem> {
            let is_known = client::find(page.view, page.account, client)?.is_some();
            let scopes = consent.scopes.iter().map(ToString::to_string).collect::<Vec<_>>();
            Ok(Row {
                key: format!("{user} {client}"),
                user: names.of(&Principal::User(*user))?,
                name: consent.client_name.to_string(),
                page: is_known.then(|| page_of(page.account, client)),
                scopes: scopes.join(", "),
                given: Moment::new(consent.given_at, now),
            })
        };
        Ok(Self {
            rows: found.iter().map(row).collect::<Result<_, _>>()?,
            next: last
                .map(|last| format!("{}?{}", page.call.path(), encode(&[("after", &last.to_string())]))),
            is_rest: after.is_some(),
            may_withdraw: page.holds(permission::WRITE_CLIENTS)?,
        })
    }
}

/// Consents are stored by user, so this reads some thousand users at a time.
fn find(
    permit: &Permit<ReadClients>,
    client: Option<&ClientId>,
    after: Option<UserId>,
    now: Timestamp,
) -> Result<ConsentPage, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let (users, mut found) = (user::list(rows, account, after, LOOKED_AT)?, Vec::new());
    for id in users.iter().map(|row| row.value.id) {
        let connected = consent::connected(rows, account, id, now)?.into_iter();
        let matching = connected.filter(|(of, _)| client.is_none_or(|client| client == of));
        found.extend(matching.map(|(of, consent)| (id, of, consent)));
        if found.len() >= PAGE {
            return Ok((found, Some(id)));
        }
    }
    let last = users.last().filter(|_| users.len() == LOOKED_AT).map(|row| row.value.id);
    Ok((found, last))
}

pub(super) async fn consents(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadClients>()?;
    let users = Users::of(&permit, page, None, page.now()).await?;
    let frame = Frame::new(page, Section::Applications, "Allowed applications")?;
    let first = users.rows.first().and_then(|row| row.key.split(' ').next()).unwrap_or("me").to_owned();
    page.show(&Consents { frame, here: page.call.path(), first, users })
}

/// Withdraws the consent of a user to an application, and redirects to the page with the button.
pub(super) async fn withdraw(page: &Page<'_>) -> Answer {
    let ConsentInput { consent } = page.form()?;
    let (user, client) = consent.split_once(' ').ok_or_else(bad_id)?;
    let user = user.parse().map_err(|_| bad_id())?;
    let client = ClientId::parse(client).map_err(|_| bad_id())?;
    let action = Action::OpenId(OpenIdCommand::Withdraw { user, client });
    page.execute(action).await?;
    let message = "The user is signed out of the application. It has to ask again for what it may have.";
    let path = page.call.path();
    page.done(path.strip_suffix("/withdraw").unwrap_or(&path), message, None)
}
