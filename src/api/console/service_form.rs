//! Creates service accounts and API keys, and deletes or revokes them. A key is shown only once.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::forms::{Errors, again, ask_first, by_api, execute, fields_of};
use super::frame::{Frame, Section, done, show};
use super::members::{find_role, page_of, quoted, some_roles};
use super::services::existing;
use super::signed_in::SignedIn;
use super::undo::{must_hold, rows_for};
use crate::api::call::{Call, bad_id};
use crate::api::names::given;
use crate::api::{Answer, Api, Route, route};
use crate::app::Failure;
use crate::app::permit::ReadServices;
use crate::app::users::MintedKey;
use crate::auth::mint::ApiKeyForm;
use crate::domain::authority::permission;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{Action, ApiKeyId, Label, Lifetime, Rejection, RoleName, UserName};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/new-service-account", SignedIn => new_form),
        route!(POST "/console/{account}/new-service-account", SignedIn => create),
        route!(POST "/console/{account}/service-accounts/{service}/add-key", SignedIn => add_key),
        route!(GET "/console/{account}/service-accounts/{service}/keys/{key}/revoke", SignedIn => ask_to_revoke),
        route!(POST "/console/{account}/service-accounts/{service}/keys/{key}/revoke", SignedIn => revoke),
        route!(GET "/console/{account}/service-accounts/{service}/delete", SignedIn => ask_to_delete),
        route!(POST "/console/{account}/service-accounts/{service}/delete", SignedIn => delete),
    ]
}

#[derive(Template)]
#[template(path = "service_form.html", config = "src/api/console/pages/askama.toml")]
struct ServiceForm {
    frame: Frame,
    typed: Fields,
    errors: Errors,
    /// The names of roles to choose from.
    known: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    name: String,
    /// Separated by commas or spaces.
    roles: String,
}

#[derive(Template)]
#[template(path = "new_key.html", config = "src/api/console/pages/askama.toml")]
struct NewKey<'k> {
    frame: Frame,
    key: &'k str,
    /// The service account, and the address of its page.
    name: String,
    back: String,
}

#[derive(Deserialize)]
struct KeyFields {
    label: Option<String>,
    days: Option<u64>,
}

impl ServiceForm {
    fn new(api: &Api, call: &Call, signed: &SignedIn, typed: Fields) -> Result<Self, Problem> {
        let frame = Frame::new(api, call, signed, Section::Services, "New service account")?;
        let known = some_roles(signed, &signed.view)?;
        Ok(Self { frame, typed, errors: Errors::default(), known })
    }

    /// The values of the fields, if all are valid.
    fn read(&mut self, signed: &SignedIn) -> Result<Option<(UserName, Vec<RoleName>)>, Problem> {
        let rule = "A name has 1 to 128 ASCII letters, digits or _ - . @ + : |";
        let name = self.errors.check("name", UserName::parse(self.typed.name.trim()).map_err(|_| rule));
        let mut roles = Vec::new();
        for word in self.typed.roles.split(',').flat_map(str::split_whitespace) {
            let found = find_role(&signed.view, signed.account, word)?.map_err(|typed| typed.sentence());
            roles.extend(self.errors.check("roles", found).map(|found| found.value.name));
        }
        Ok(name.filter(|_| self.errors.at("roles").is_none()).map(|name| (name, roles)))
    }
}

/// The errors of the form, if a rule rejected one of its fields.
fn errors_of(failure: &Failure) -> Option<Errors> {
    if *failure == Failure::Rejected(Rejection::NameTaken) {
        return Some(Errors::one("name", "There is a service account of that name."));
    }
    let Failure::Rejected(Rejection::Forbidden(lacking)) = failure else {
        return Errors::of(failure, &["name"]);
    };
    let why =
        format!("You can only give roles that allow what you may do. You may not do {}.", quoted(lacking));
    Some(Errors::one("roles", why)).filter(|_| lacking != permission::WRITE_SERVICES)
}

async fn new_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SERVICES)?;
    show(signed, call, StatusCode::OK, &ServiceForm::new(api, call, signed, Fields::default())?)
}

async fn create(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SERVICES)?;
    let request = signed.request(call)?;
    let mut page = ServiceForm::new(api, call, signed, fields_of(call)?)?;
    let Some((name, roles)) = page.read(signed)? else { return again(signed, call, &page) };
    let (caller, form) = (&signed.caller, ApiKeyForm::Prefixed);
    let made = api.app.create_service_account(caller, name.clone(), roles, form, None, &request).await;
    let (id, key, _) = match made {
        Ok(made) => made,
        Err(failure) => {
            return match errors_of(&failure) {
                Some(errors) => again(signed, call, &ServiceForm { errors, ..page }),
                None => Err(signed.refused(call, failure)),
            };
        }
    };
    let back = format!("/console/{}/service-accounts/{id}", signed.account);
    show_key(api, call, signed, &key, name.to_string(), back)
}

/// The response to the form contains the key. It can be seen again only by sending the same form again.
fn show_key(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    minted: &MintedKey,
    name: String,
    back: String,
) -> Answer {
    let frame = Frame::new(api, call, signed, Section::Services, "New API key")?;
    show(signed, call, StatusCode::OK, &NewKey { frame, key: minted.key.expose(), name, back })
}

async fn add_key(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SERVICES)?;
    let permit = signed.caller.authorize::<ReadServices>(&signed.view, &signed.view)?;
    let service = existing(&permit, call)?;
    let request = signed.request(call)?;
    let KeyFields { label, days } = fields_of(call)?;
    let label = given(label.as_deref(), Label::parse)?;
    let lifetime = days.map(|days| Lifetime::from_secs(days.max(1).saturating_mul(86_400)));
    let made = api.app.add_api_key(&signed.caller, service.id, label, lifetime, &request).await;
    let (key, _) = made.map_err(|failure| signed.refused(call, failure))?;
    show_key(api, call, signed, &key, service.name.to_string(), page_of(&service, signed.account))
}

/// The API key in the path, which must belong to the service account in the path.
fn key_in(call: &Call, signed: &SignedIn) -> Result<(ServiceAccount, ApiKey), Problem> {
    let permit = signed.caller.authorize::<ReadServices>(&signed.view, &signed.view)?;
    let service = existing(&permit, call)?;
    let id: ApiKeyId = call.parameter("key").parse().map_err(|_| bad_id())?;
    let keys = service::list_keys(permit.rows(), permit.account(), service.id)?;
    let key = keys.into_iter().map(|row| row.value).find(|key| key.id == id);
    Ok((service, key.ok_or_else(|| Problem::not_found("There is no such API key."))?))
}

async fn ask_to_revoke(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SERVICES)?;
    let (service, key) = key_in(call, signed)?;
    let label = key.label.as_ref().map_or(String::new(), |label| format!(" {}", quoted(label.as_str())));
    let name = quoted(service.name.as_str());
    let frame = Frame::new(api, call, signed, Section::Services, format!("Revoke the API key{label}?"))?;
    let text = format!(
        "Programs that use it are locked out for good. All sessions of {name} end at once; programs with \
         another key sign in again."
    );
    let same = by_api(&frame, "DELETE", &format!("service-accounts/{}/keys/{}", service.id, key.id));
    ask_first(signed, call, frame, text, "Revoke key", page_of(&service, signed.account), same)
}

async fn revoke(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let (service, key) = key_in(call, signed)?;
    let action = Action::RevokeApiKey { service: service.id, key: key.id };
    execute(api, call, signed, Vec::new(), action).await?;
    done(signed, &page_of(&service, signed.account), "The key is revoked, on all nodes.", None)
}

async fn ask_to_delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SERVICES)?;
    let permit = signed.caller.authorize::<ReadServices>(&signed.view, &signed.view)?;
    let service = existing(&permit, call)?;
    let question = format!("Delete the service account {}?", quoted(service.name.as_str()));
    let frame = Frame::new(api, call, signed, Section::Services, question)?;
    let text = "Its keys and sessions end at once. To lock it out for a time, disable it instead.";
    let same = by_api(&frame, "DELETE", &format!("service-accounts/{}", service.id));
    ask_first(signed, call, frame, text, "Delete service account", page_of(&service, signed.account), same)
}

async fn delete(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let rows = rows_for(api, signed, &signed.request(call)?);
    let service = existing(&signed.caller.authorize::<ReadServices>(&signed.view, &rows)?, call)?;
    execute(api, call, signed, Vec::new(), Action::DeleteServiceAccount { service: service.id }).await?;
    let said = format!("The service account {} was deleted.", quoted(service.name.as_str()));
    done(signed, &format!("/console/{}/service-accounts", signed.account), &said, None)
}
