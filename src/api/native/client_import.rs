//! Turns an application in an import file into the data of a command, by the rules of `POST /v1/accounts/{account}/clients`.

use conclave_import::Client;
use serde_json::{Map, Value};

use super::client_body::{ClientRequest, parse_settings};
use super::references::Names;
use crate::app::Failure;
use crate::app::openid::profile::check_profile_keys;
use crate::auth::mint::Mint;
use crate::auth::token;
use crate::domain::openid::client::{ClientId, ClientSetting, ClientType, NewClient, level_of};
use crate::domain::openid::imported::{ImportedClient, ImportedService, is_service_id_taken, was_imported};
use crate::domain::openid::options::Options;
use crate::domain::openid::pattern;
use crate::domain::openid::secret::{ClientSecretId, NewClientSecret};
use crate::domain::{AccountId, Read, Rejection, RoleName, ServiceId, UserName, level};
use crate::http::json::parse;
use crate::http::problem::Problem;

/// `service_roles` are the roles of the client's service account, if it has one.
pub(super) fn prepare(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
    service_roles: Option<Vec<RoleName>>,
) -> Result<ImportedClient, conclave_import::Problem> {
    let skipped = |code, detail: String| conclave_import::Problem {
        position: client.position,
        code,
        login: client.id.clone(),
        detail,
        is_skipped: true,
    };
    let is_allowed = |id: &ClientId| !id.is_self_made() && !has_form_of_user_id(id.as_str());
    let Some(id) = ClientId::parse(&client.id).ok().filter(is_allowed) else {
        let detail = "A client ID has 1 to 128 letters, digits and `_ . -`, and is not a UUID. Create the application with \
                      another ID, and change it in the application's configuration.";
        return Err(skipped("client_id_not_allowed", detail.to_owned()));
    };
    convert(Names { rows, account, me: None }, id, client, service_roles).map_err(|problem| {
        skipped("client_invalid", format!("{} Create the application by hand.", problem.detail()))
    })
}

fn convert(
    names: Names<'_>,
    id: ClientId,
    client: &Client,
    service_roles: Option<Vec<RoleName>>,
) -> Result<ImportedClient, Problem> {
    let mut body: Map<String, Value> = parse(client.body.as_bytes())?;
    // The API cannot create a disabled client, but a file may have one.
    let is_disabled = body.remove("enabled") == Some(Value::Bool(false));
    // It is the `sub` of client credentials, so it must not be that of anybody else.
    let service_id = body.remove("service_id");
    let service_id = service_id
        .as_ref()
        .and_then(Value::as_str)
        .filter(|_| level::of(names.rows).is_ok_and(|current| current >= level::KEYCLOAK_MAPPERS))
        .and_then(|text| uuid::Uuid::try_parse(text).ok())
        .filter(|id| is_service_id_taken(names.rows, names.account, ServiceId::new(*id)) == Ok(false));
    let request: ClientRequest = parse(Value::Object(body).to_string().as_bytes())?;
    if request.federated_credentials.is_some() {
        return Err(Rejection::invalid("federated_credentials", "an import creates none").into());
    }
    let client_type = request.client_type();
    let mut settings = parse_settings(request.into(), false, names)?;
    if level_of(&settings) > level::of(names.rows)? {
        return Err(Rejection::invalid("settings", "one of them requires that all nodes are upgraded").into());
    }
    pattern::check_settings(&settings, None)?;
    // An update must still see which credentials its source has revoked.
    if !was_imported(names.rows, names.account, &id) {
        check_profile_keys(names.rows, names.account, &id, &settings)?;
    }
    // That setting requires the rights for claim mappings. No row has the IDs that an earlier release has deleted.
    let service_id =
        service_id.filter(|_| Options::default().with(&settings).keycloak_extras.has_complete_claims);
    settings.extend(is_disabled.then_some(ClientSetting::IsEnabled(false)));

    let mut mint = Mint::random();
    let mut new_id = || mint.uuid().map_err(Failure::from);
    let text = client.secret.as_ref().map(conclave_import::Secret::text);
    let text = text.filter(|text| !text.is_empty() && client_type == ClientType::Confidential);
    let secret = match text {
        Some(text) => Some(NewClientSecret { id: ClientSecretId(new_id()?), hash: token::hash(text) }),
        None => None,
    };
    let service = match service_roles {
        Some(roles) => {
            let name = UserName::parse(&format!("service-account-{id}"))?;
            Some(ImportedService { id: ServiceId::new(service_id.unwrap_or(new_id()?)), name, roles })
        }
        None => None,
    };
    let has_weak_secret = text.is_some_and(|text| text.chars().count() < Client::STRONG_SECRET_CHARS);
    Ok(ImportedClient { client: NewClient { id, client_type, settings, secret }, has_weak_secret, service })
}

fn has_form_of_user_id(id: &str) -> bool {
    id.contains('-') && uuid::Uuid::try_parse(id).is_ok()
}
