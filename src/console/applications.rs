//! `/console/{account}/applications`: the applications of the account, whatever their protocol.

mod access;
mod api_access;
mod compatibility;
mod create;
mod detail;
mod edit;
mod federated;
mod fields;
mod first_rule;
mod form;
mod kind;
mod ldap;
mod list;
mod mappings;
mod overview;
mod provisioning;
mod proxy;
mod recipes;
mod saml;
mod secrets;
mod shared_groups;
mod tab;
mod tested_user;
mod tile;
mod users;

use conclave_cluster::state::View;

use super::forms::{ask_first, by_api};
use super::frame::{Frame, Section, Undo};
use super::members::quoted;
use super::page::{Page, page};
use super::preview::{AccessPreview, Question};
use super::undo::{Irreversible, Reversible};
use crate::access_policies::name_policies;
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Route};
use crate::app::Permit;
use crate::app::permit::ReadClients;
use crate::app::read_budget::BudgetClass;
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{self, Client, ClientId, ClientSetting};
use crate::domain::{AccountId, Action, Rejection, Resource, Stored, level};
use crate::http::problem::Problem;
use crate::upload::SMALL_FILE;
use kind::Kind;
pub(super) use secrets::needs_secret;

pub(super) fn routes() -> Vec<Route> {
    let mut routes = vec![
        page!(GET "/console/{account}/applications", permission::READ_CLIENTS => list::show),
        page!(GET "/console/{account}/new-application", permission::WRITE_CLIENTS => create::form),
        page!(POST "/console/{account}/new-application", permission::WRITE_CLIENTS => create::create_untyped),
        page!(POST "/console/{account}/new-application/{kind}", permission::WRITE_CLIENTS => create::create, kind),
        page!(POST "/console/{account}/enable-cli", permission::WRITE_CLIENTS => create::enable_cli),
        page!(GET "/console/{account}/applications/{client}", permission::READ_CLIENTS => detail::open),
        page!(GET "/console/{account}/applications/{client}/edit", permission::WRITE_CLIENTS => detail::open),
        page!(POST "/console/{account}/applications/{client}/edit", permission::WRITE_CLIENTS => edit::save_released),
        page!(POST "/console/{account}/applications/{client}/settings", permission::WRITE_CLIENTS => edit::save),
        page!(POST "/console/{account}/applications/{client}/icon", permission::WRITE_CLIENTS => tile::upload_icon)
            .upload(SMALL_FILE),
        page!(POST "/console/{account}/applications/{client}/remove-icon", permission::WRITE_CLIENTS => tile::remove_icon),
        page!(GET "/console/{account}/applications/{client}/claims", permission::WRITE_CLIENTS => mappings::editor::open_claim),
        page!(POST "/console/{account}/applications/{client}/claims", permission::WRITE_CLIENTS => mappings::editor::save_claim),
        page!(POST "/console/{account}/applications/{client}/claims/arrange", permission::WRITE_CLIENTS => mappings::arrange_claims),
        page!(GET "/console/{account}/applications/{client}/attributes", permission::WRITE_CLIENTS => mappings::editor::open_attribute),
        page!(POST "/console/{account}/applications/{client}/attributes", permission::WRITE_CLIENTS => mappings::editor::save_attribute),
        page!(POST "/console/{account}/applications/{client}/attributes/remove", permission::WRITE_CLIENTS => mappings::remove_attribute),
        page!(POST "/console/{account}/applications/{client}/restore", by_apply => edit::restore),
        page!(POST "/console/{account}/applications/{client}/disable", permission::READ_CLIENTS => set_enabled, false),
        page!(POST "/console/{account}/applications/{client}/enable", permission::READ_CLIENTS => set_enabled, true),
        page!(GET "/console/{account}/applications/{client}/revoke-tokens", permission::WRITE_CLIENTS => ask_to_revoke_tokens),
        page!(POST "/console/{account}/applications/{client}/revoke-tokens", permission::WRITE_CLIENTS => revoke_tokens),
        page!(GET "/console/{account}/applications/{client}/delete", permission::WRITE_CLIENTS => ask_to_delete).budget(BudgetClass::Write),
        page!(POST "/console/{account}/applications/{client}/delete", by_apply => delete),
        page!(GET "/console/{account}/applications/{client}/add-secret", permission::WRITE_CLIENTS => secrets::form),
        page!(POST "/console/{account}/applications/{client}/add-secret", permission::WRITE_CLIENTS => secrets::add),
        page!(GET "/console/{account}/applications/{client}/secrets/{secret}", permission::WRITE_CLIENTS => secrets::ask),
        page!(POST "/console/{account}/applications/{client}/secrets/{secret}", by_apply => secrets::revoke),
        page!(POST "/console/{account}/applications/{client}/withdraw", permission::WRITE_CLIENTS => users::withdraw),
        page!(GET "/console/{account}/consents", permission::READ_CLIENTS => users::consents),
        page!(POST "/console/{account}/consents/withdraw", permission::WRITE_CLIENTS => users::withdraw),
    ];
    routes.extend(access::routes());
    routes.extend(federated::routes());
    routes.extend(provisioning::routes());
    routes.extend(saml::routes());
    routes
}

/// The path of an application's page.
fn page_of(account: AccountId, client: &ClientId) -> String {
    format!("/console/{account}/applications/{}", client.as_str())
}

/// The application in the path.
fn existing(permit: &Permit<ReadClients>, call: &Call) -> Result<Stored<Client>, Problem> {
    let id = ClientId::parse(call.parameter("client")).map_err(|_| bad_id())?;
    let missing = || Problem::not_found("This application does not exist. It may have been deleted.");
    client::find(permit.rows(), permit.account(), &id)?.ok_or_else(missing)
}

fn enabling(client: &ClientId, is_enabled: bool) -> Action {
    let settings = vec![ClientSetting::IsEnabled(is_enabled)];
    Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings })
}

async fn set_enabled(page: &Page<'_>, is_enabled: bool) -> Answer {
    let client = existing(&page.current_permit()?, page.call)?.value;
    let (path, name) = (page_of(page.account, &client.id), quoted(client.name.as_str()));
    let (message, verb) = if is_enabled {
        (format!("{name} was enabled. Users can sign in to it again."), "disable")
    } else {
        (format!("{name} was disabled, and its tokens were revoked."), "enable")
    };
    let (action, opposite) = (enabling(&client.id, is_enabled), enabling(&client.id, !is_enabled));
    let undo = Undo { action: format!("{path}/{verb}"), fields: Vec::new() };
    let remaining =
        if is_enabled { None } else { provisioning::describe_remaining(page, &client.id).await? };
    let resource = Some(Resource::Client(client.id));

    let (title, button) = if is_enabled {
        (format!("Enable the application {name}?"), "Enable application")
    } else {
        (format!("Disable the application {name} and revoke its tokens?"), "Disable application")
    };
    let question = Question { section: Section::Applications, title, button, back: path };
    let change = Reversible { action, message, opposite, undo, resource };
    change.confirm_with_notes(page, question, remaining.into_iter().collect()).await
}

async fn ask_to_revoke_tokens(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let question = format!("Revoke all tokens of {}?", quoted(client.name.as_str()));
    let frame = Frame::new(page, Section::Applications, question)?;
    let text = "Its access and refresh tokens become invalid, and its users must sign in again. Its secrets stay valid.";
    let patch = by_api(&frame, "PATCH", &format!("clients/{}", client.id));
    let same =
        [false, true].map(|is_enabled| format!("{patch} --json '{{\"enabled\": {is_enabled}}}'")).join("\n");
    ask_first(page, frame, text, "Revoke tokens", page_of(page.account, &client.id), same)
}

/// Disabling a client revokes its tokens for good, so this disables and enables it in one transaction.
async fn revoke_tokens(page: &Page<'_>) -> Answer {
    let Stored { value: client, revision, .. } = existing(&page.permit()?, page.call)?;
    if level::of(page.view)? < level::CLIENT_SESSIONS {
        let why = "Tokens can be revoked once all nodes are upgraded. Until then, disable the application.";
        return Err(Problem::conflict("upgrade_in_progress", why));
    }
    let steps = [false, client.is_enabled].map(|is_enabled| enabling(&client.id, is_enabled));
    page.execute_if(Resource::Client(client.id.clone()), revision, Action::Transaction(steps.into())).await?;
    let message = format!("All tokens of {} were revoked.", quoted(client.name.as_str()));
    page.done(&page_of(page.account, &client.id), &message, None)
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let question = format!("Delete the application {}?", quoted(client.name.as_str()));
    let frame = Frame::new(page, Section::Applications, question)?;
    let text = "Nobody can sign in to it anymore, and its secrets and tokens are revoked. To stop it for a while, disable it instead.";
    let text = match provisioning::describe_remaining(page, &client.id).await? {
        Some(remaining) => format!("{remaining} {text}"),
        None => text.to_owned(),
    };
    let text = match name_policies(page, |policy| policy.applications.lists(&client.id))? {
        Some(policies) => {
            format!("{text} It is listed in {policies}, so you must be allowed to change policies.")
        }
        None => text,
    };
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.id.clone() });
    // Nobody signs in to a machine-to-machine client, but "nobody loses anything" would be untrue of it.
    let preview = AccessPreview::of(page, &action).await?.filter(|preview| !preview.is_empty());

    page.show(&Irreversible {
        same: by_api(&frame, "DELETE", &format!("clients/{}", client.id)),
        frame,
        text,
        preview,
        fields: Vec::new(),
        button: "Delete application",
        back: page_of(page.account, &client.id),
    })
}

async fn delete(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let action = Action::OpenId(OpenIdCommand::DeleteClient { client: client.id });
    page.execute(action).await?;
    let message = format!("The application {} was deleted.", quoted(client.name.as_str()));
    page.done(&format!("/console/{}/applications", page.account), &message, None)
}

/// Whether users sign in to the application, unlike to an API or a machine-to-machine client.
pub(super) fn admits_users(rows: &View, account: AccountId, client: &Client) -> Result<bool, Rejection> {
    Ok(!matches!(Kind::of(rows, account, client)?, Kind::Machine | Kind::Api))
}
