//! The users of an application: those who have given their consent, and those who are signed in to an application that needs
//! none.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::page_of;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::Permit;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::consent::{self, Consent};
use crate::domain::{Action, Principal, Rejection, Timestamp, UserId, user};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{Names, Somebody};
use crate::page::Page;
use crate::time::Moment;

/// A page of users, with the scopes that they have allowed.
#[derive(Template)]
#[template(path = "application_users.html", config = "pages/askama.toml")]
pub(super) struct Users {
    rows: Vec<Row>,
    /// The URL of the next page.
    next: Option<String>,
    /// Whether this is not the first page.
    is_rest: bool,
    /// Whether the rows are about different applications.
    is_of_all: bool,
    may_revoke: bool,
}

impl HtmlSafe for Users {}

struct Row {
    /// The user and the application, as the value of a form field.
    key: String,
    user: Somebody,
    /// The name of the application that its user knows.
    name: String,
    /// The page of the application, if an administrator has created it.
    page: Option<String>,
    scopes: Vec<String>,
    given: Moment,
}

#[derive(Template)]
#[template(path = "consents.html", config = "pages/askama.toml")]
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
    ) -> Result<Self, Problem> {
        let Cursor { after } = page.call.query()?;
        let after = after.and_then(|after| after.parse().ok());
        let (permit, now, is_of_all) = (permit.clone(), page.now(), client.is_none());
        let looking = page.app.scans.run(page.account, move || find(&permit, client.as_ref(), after, now));
        let (found, last) = looking.await??;
        let names = Names::new(page)?;
        let row = |(user, client, consent): &(UserId, ClientId, Consent)| -> Result<Row, Problem> {
            let is_known = client::find(page.view, page.account, client)?.is_some();
            let scopes = consent.scopes.iter().map(ToString::to_string).collect::<Vec<_>>();
            Ok(Row {
                key: format!("{user} {client}"),
                user: names.of(&Principal::User(*user))?,
                name: consent.client_name.to_string(),
                page: is_known.then(|| page_of(page.account, client)),
                scopes,
                given: Moment::new(consent.given_at, now),
            })
        };
        Ok(Self {
            rows: found.iter().map(row).collect::<Result<_, _>>()?,
            next: last.map(|last| format!("{}?tab=consents&after={last}", page.call.path())),
            is_rest: after.is_some(),
            is_of_all,
            may_revoke: page.holds(permission::WRITE_CLIENTS)?,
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
    let users = Users::of(&permit, page, None).await?;
    let frame = Frame::new(page, Section::Applications, "Consents")?;
    let first = users.rows.first().and_then(|row| row.key.split(' ').next()).unwrap_or("me").to_owned();
    page.show(&Consents { frame, here: page.call.path(), first, users })
}

/// Revokes the consent of a user to an application, and redirects to the page with the button.
pub(super) async fn withdraw(page: &Page<'_>) -> Answer {
    let ConsentInput { consent } = page.form()?;
    let (user, client) = consent.split_once(' ').ok_or_else(bad_id)?;
    let user = user.parse().map_err(|_| bad_id())?;
    let client = ClientId::parse(client).map_err(|_| bad_id())?;
    let action = Action::OpenId(OpenIdCommand::Withdraw { user, client });
    page.execute(action).await?;
    let message = "The consent was revoked, and the user was signed out of the application.";
    let path = page.call.path();
    page.done(&format!("{}?tab=consents", path.strip_suffix("/withdraw").unwrap_or(&path)), message, None)
}
