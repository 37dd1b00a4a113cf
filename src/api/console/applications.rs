//! `/console/{account}/applications`: the applications whose users sign in with this account.

mod edit;
mod secrets;
mod users;

use std::cmp::Reverse;

use askama::Template;

use super::forms::{ask_first, by_api};
use super::frame::{Frame, Section, Undo};
use super::listed::{ListQuery, Listed, MAX_ROWS};
use super::members::quoted;
use super::page::{Page, page};
use super::time::Moment;
use super::undo::Reversible;
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::client::{self, Client, ClientId, ClientSetting, ClientType, GroupsClaim};
use crate::domain::openid::{OpenIdCommand, secret};
use crate::domain::{AccountId, Action, Resource, Stored, self_service};
use crate::http::problem::Problem;
use secrets::SecretRow;
use users::Users;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/applications", permission::READ_CLIENTS => list),
        page!(GET "/console/{account}/new-application", permission::WRITE_CLIENTS => edit::new_form),
        page!(POST "/console/{account}/new-application", permission::WRITE_CLIENTS => edit::create),
        page!(GET "/console/{account}/applications/{client}", permission::READ_CLIENTS => application_page),
        page!(GET "/console/{account}/applications/{client}/edit", permission::WRITE_CLIENTS => edit::edit_form),
        page!(POST "/console/{account}/applications/{client}/edit", permission::WRITE_CLIENTS => edit::save),
        page!(POST "/console/{account}/applications/{client}/restore", by_apply => edit::restore),
        page!(POST "/console/{account}/applications/{client}/disable", permission::READ_CLIENTS => set_enabled, false),
        page!(POST "/console/{account}/applications/{client}/enable", permission::READ_CLIENTS => set_enabled, true),
        page!(GET "/console/{account}/applications/{client}/delete", permission::WRITE_CLIENTS => ask_to_delete),
        page!(POST "/console/{account}/applications/{client}/delete", by_apply => delete),
        page!(POST "/console/{account}/applications/{client}/add-secret", permission::WRITE_CLIENTS => secrets::add),
        page!(GET "/console/{account}/applications/{client}/secrets/{secret}", permission::WRITE_CLIENTS => secrets::ask),
        page!(POST "/console/{account}/applications/{client}/secrets/{secret}", by_apply => secrets::revoke),
        page!(POST "/console/{account}/applications/{client}/withdraw", permission::WRITE_CLIENTS => users::withdraw),
        page!(GET "/console/{account}/consents", permission::READ_CLIENTS => users::consents),
        page!(POST "/console/{account}/consents/withdraw", permission::WRITE_CLIENTS => users::withdraw),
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
    host: String,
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
fn host(client: &Client) -> String {
    let Some(first) = client.redirect_uris.first() else { return String::new() };
    let uri = first.as_str();
    let authority = uri.split_once("://").map_or(uri, |(_, rest)| rest).split(['/', '?']).next();
    authority.filter(|host| !host.is_empty()).unwrap_or(uri).to_owned()
}

async fn list(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadClients>()?;
    let now = page.now();
    let found = client::list(permit.rows(), permit.account(), None, MAX_ROWS + 1)?;
    let is_cut = found.len() > MAX_ROWS;
    // Several applications may have the same name. The search finds them by their id too.
    let named = found.into_iter().map(|row| (format!("{} {}", row.value.name, row.value.id), row.value));
    let (path, query) = (page.call.path(), page.call.query::<ListQuery>()?);
    let list = Listed::sorted(&path, &query, named.collect(), |(key, _)| key.as_str());
    let list = list.show(|(_, client)| {
        Ok(ApplicationRow {
            name: client.name.to_string(),
            is_enabled: client.is_enabled,
            host: host(&client),
            created: Moment::new(client.created_at, now),
            id: client.id,
        })
    });
    let template = Applications {
        frame: Frame::new(page, Section::Applications, "Applications")?,
        list: list?,
        is_cut,
        may_write: page.holds(permission::WRITE_CLIENTS)?,
    };
    page.show(&template)
}

async fn application_page(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadClients>()?;
    let client = existing(&permit, page.call)?.value;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let users = Users::of(&permit, page, Some(client.id.clone()), now).await?;
    let mut secrets = secret::list(rows, account, &client.id)?;
    secrets.sort_by_key(|secret| (!secret.is_good(now), Reverse(secret.created_at)));
    let template = ApplicationPage {
        frame: Frame::new(page, Section::Applications, client.name.to_string())?,
        here: page_of(account, &client.id),
        is_public: client.client_type == ClientType::Public,
        created: Moment::new(client.created_at, now),
        issuer: page.issuer.issuer.clone(),
        secrets: secrets.into_iter().map(|secret| SecretRow::new(secret, now)).collect(),
        users,
        may_write: page.holds(permission::WRITE_CLIENTS)?,
        may_wake: page.may(rows, &enabling(&client.id, true))?,
        users_change_names: self_service::of(rows, account)?.changes_names,
        client,
    };
    page.show(&template)
}

fn enabling(client: &ClientId, is_enabled: bool) -> Action {
    let settings = vec![ClientSetting::IsEnabled(is_enabled)];
    Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings })
}

async fn set_enabled(page: &Page<'_>, is_enabled: bool) -> Answer {
    let client = existing(&page.current_permit()?, page.call)?.value;
    let (path, name) = (page_of(page.account, &client.id), quoted(client.name.as_str()));
    let (message, verb) = if is_enabled {
        (format!("{name} is enabled: its users can sign in again."), "disable")
    } else {
        (format!("{name} is disabled: nobody can sign in to it, and its tokens are revoked."), "enable")
    };
    let (action, opposite) = (enabling(&client.id, is_enabled), enabling(&client.id, !is_enabled));
    let undo = Undo { action: format!("{path}/{verb}"), fields: Vec::new() };
    let resource = Some(Resource::Client(client.id));
    Reversible { action, message, opposite, undo, resource }.execute(page, &path).await
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let question = format!("Delete the application {}?", quoted(client.name.as_str()));
    let frame = Frame::new(page, Section::Applications, question)?;
    let text = "Nobody can sign in to it any more, and its secrets and sessions end at once. To shut it for \
                a time, disable it instead.";
    let same = by_api(&frame, "DELETE", &format!("clients/{}", client.id));
    ask_first(page, frame, text, "Delete application", page_of(page.account, &client.id), same)
}

async fn delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.id });
    page.execute(action).await?;
    let message = format!("The application {} was deleted.", quoted(client.name.as_str()));
    page.done(&format!("/console/{}/applications", page.account), &message, None)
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
            assert_eq!(host(&client), expected);
        }
    }
}
