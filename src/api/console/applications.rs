//! `/console/{account}/applications`: the applications whose users sign in with this account.

mod edit;
mod secrets;
mod users;

use std::cmp::Reverse;

use askama::Template;
use warp::http::StatusCode;

use super::forms::{ask_first, by_api, execute};
use super::frame::{Frame, Section, Undo, done, show};
use super::listed::{Asked, Listed, MAX_ROWS};
use super::members::quoted;
use super::signed_in::SignedIn;
use super::time::Moment;
use super::undo::{Reversible, may, must_hold, rows_for};
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Api, Route, route};
use crate::app::Permit;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{self, Client, ClientId, ClientSetting, ClientType, GroupsClaim};
use crate::domain::openid::secret;
use crate::domain::{AccountId, Action, Resource, Stored, self_service};
use crate::http::problem::Problem;
use secrets::SecretRow;
use users::Users;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/applications", SignedIn => list),
        route!(GET "/console/{account}/new-application", SignedIn => edit::new_form),
        route!(POST "/console/{account}/new-application", SignedIn => edit::create),
        route!(GET "/console/{account}/applications/{client}", SignedIn => application_page),
        route!(GET "/console/{account}/applications/{client}/edit", SignedIn => edit::edit_form),
        route!(POST "/console/{account}/applications/{client}/edit", SignedIn => edit::save),
        route!(POST "/console/{account}/applications/{client}/restore", SignedIn => edit::restore),
        route!(POST "/console/{account}/applications/{client}/disable", SignedIn => disable),
        route!(POST "/console/{account}/applications/{client}/enable", SignedIn => enable),
        route!(GET "/console/{account}/applications/{client}/delete", SignedIn => ask_to_delete),
        route!(POST "/console/{account}/applications/{client}/delete", SignedIn => delete),
        route!(POST "/console/{account}/applications/{client}/add-secret", SignedIn => secrets::add),
        route!(GET "/console/{account}/applications/{client}/secrets/{secret}", SignedIn => secrets::ask),
        route!(POST "/console/{account}/applications/{client}/secrets/{secret}", SignedIn => secrets::revoke),
        route!(POST "/console/{account}/applications/{client}/withdraw", SignedIn => users::withdraw),
        route!(GET "/console/{account}/consents", SignedIn => users::consents),
        route!(POST "/console/{account}/consents/withdraw", SignedIn => users::withdraw),
    ]
}

#[derive(Template)]
#[template(path = "applications.html", config = "src/api/console/pages/askama.toml")]
struct Applications {
    frame: Frame,
    list: Listed<ApplicationRow>,
    /// Whether there are more applications than the page reads.
    is_cut: bool,
    may_write: bool,
}

struct ApplicationRow {
    id: ClientId,
    name: String,
    is_enabled: bool,
    /// The host or scheme to which users return after the sign-in.
    place: String,
    created: Moment,
}

#[derive(Template)]
#[template(path = "application.html", config = "src/api/console/pages/askama.toml")]
#[expect(clippy::struct_excessive_bools, reason = "each shows a part of the page")]
struct ApplicationPage {
    frame: Frame,
    /// The address of this page.
    here: String,
    client: Client,
    is_public: bool,
    created: Moment,
    issuer: String,
    secrets: Vec<SecretRow>,
    users: Users,
    may_write: bool,
    /// Whether the user may enable the application or add a secret: this requires all permissions that the application may
    /// request.
    may_wake: bool,
    /// Whether users choose the username that the application gets.
    users_change_names: bool,
}

/// The address of an application's page.
fn page_of(account: AccountId, client: &ClientId) -> String {
    format!("/console/{account}/applications/{}", client.as_str())
}

/// The application in the path.
fn existing(permit: &Permit<ReadClients>, call: &Call) -> Result<Stored<Client>, Problem> {
    let id = ClientId::parse(call.parameter("client")).map_err(|_| bad_id())?;
    let missing = || Problem::not_found("There is no such application any more, or there never was.");
    client::find(permit.rows(), permit.account(), &id)?.ok_or_else(missing)
}

/// The host or scheme of the first redirect URI.
fn place(client: &Client) -> String {
    let Some(first) = client.redirect_uris.first() else { return String::new() };
    let uri = first.as_str();
    let host = uri.split_once("://").map_or(uri, |(_, rest)| rest).split(['/', '?']).next();
    host.filter(|host| !host.is_empty()).unwrap_or(uri).to_owned()
}

async fn list(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let now = signed.now(api);
    let found = client::list(permit.rows(), permit.account(), None, MAX_ROWS + 1)?;
    let is_cut = found.len() > MAX_ROWS;
    // Several applications may have the same name. The search finds them by their id too.
    let named = found.into_iter().map(|row| (format!("{} {}", row.value.name, row.value.id), row.value));
    let (path, asked) = (call.path(), call.query::<Asked>()?);
    let list = Listed::sorted(&path, &asked, named.collect(), |(key, _)| key.as_str());
    let list = list.show(|(_, client)| {
        Ok(ApplicationRow {
            name: client.name.to_string(),
            is_enabled: client.is_enabled,
            place: place(&client),
            created: Moment::new(client.created_at, now),
            id: client.id,
        })
    });
    let page = Applications {
        frame: Frame::new(api, call, signed, Section::Applications, "Applications")?,
        list: list?,
        is_cut,
        may_write: signed.holds(permission::WRITE_CLIENTS)?,
    };
    show(signed, call, StatusCode::OK, &page)
}

async fn application_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let client = existing(&permit, call)?.value;
    let (rows, account, now) = (permit.rows(), permit.account(), signed.now(api));
    let users = Users::of(&permit, call, signed, Some(client.id.clone()), now).await?;
    let mut secrets = secret::list(rows, account, &client.id)?;
    secrets.sort_by_key(|secret| (!secret.is_good(now), Reverse(secret.created_at)));
    let page = ApplicationPage {
        frame: Frame::new(api, call, signed, Section::Applications, client.name.to_string())?,
        here: page_of(account, &client.id),
        is_public: client.client_type == ClientType::Public,
        created: Moment::new(client.created_at, now),
        issuer: signed.place.issuer.clone(),
        secrets: secrets.into_iter().map(|secret| SecretRow::new(secret, now)).collect(),
        users,
        may_write: signed.holds(permission::WRITE_CLIENTS)?,
        may_wake: may(api, signed, rows, &enabling(&client.id, true))?,
        users_change_names: self_service::of(rows, account)?.changes_names,
        client,
    };
    show(signed, call, StatusCode::OK, &page)
}

fn enabling(client: &ClientId, is_enabled: bool) -> Action {
    let settings = vec![ClientSetting::IsEnabled(is_enabled)];
    Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings })
}

async fn disable(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    set_enabled(api, call, signed, false).await
}

async fn enable(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    set_enabled(api, call, signed, true).await
}

async fn set_enabled(api: &Api, call: &Call, signed: &SignedIn, is_enabled: bool) -> Answer {
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let client = existing(&permit, call)?.value;
    let (page, name) = (page_of(signed.account, &client.id), quoted(client.name.as_str()));
    let (said, verb) = if is_enabled {
        (format!("{name} is enabled: its users can sign in again."), "disable")
    } else {
        (format!("{name} is disabled: nobody can sign in to it, and its tokens are revoked."), "enable")
    };
    let (action, opposite) = (enabling(&client.id, is_enabled), enabling(&client.id, !is_enabled));
    let undo = Undo { action: format!("{page}/{verb}"), fields: Vec::new() };
    let resource = Some(Resource::Client(client.id));
    Reversible { action, said, opposite, undo, resource }.make(api, call, signed, &page).await
}

async fn ask_to_delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let client = existing(&permit, call)?.value;
    let question = format!("Delete the application {}?", quoted(client.name.as_str()));
    let frame = Frame::new(api, call, signed, Section::Applications, question)?;
    let text = "Nobody can sign in to it any more, and its secrets and sessions end at once. To shut it for \
                a time, disable it instead.";
    let same = by_api(&frame, "DELETE", &format!("clients/{}", client.id));
    ask_first(signed, call, frame, text, "Delete application", page_of(signed.account, &client.id), same)
}

async fn delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let rows = rows_for(api, signed, &signed.request(call)?);
    let client = existing(&signed.caller.authorize::<ReadClients>(&signed.view, &rows)?, call)?.value;
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.id });
    execute(api, call, signed, Vec::new(), action).await?;
    let said = format!("The application {} was deleted.", quoted(client.name.as_str()));
    done(signed, &format!("/console/{}/applications", signed.account), &said, None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::openid::redirect::RedirectUri;
    use crate::domain::{Label, Timestamp};

    #[test]
    fn an_application_is_known_by_where_its_users_come_back_to() {
        for (uri, expected) in [
            ("https://orders.example.com/callback?x=1", "orders.example.com"),
            ("http://127.0.0.1:8080/callback", "127.0.0.1:8080"),
            ("com.example.app:/callback", "com.example.app:"),
        ] {
            let (id, name) = (ClientId::parse("a").unwrap(), Label::parse("Orders").unwrap());
            let mut client = Client::new(id, name, ClientType::Public, Timestamp(1));
            client.redirect_uris.push(RedirectUri::of_administrator(uri).unwrap());
            assert_eq!(place(&client), expected);
        }
    }
}
