//! Creates service accounts and API keys, and deletes or revokes them. A key is shown only once.

use askama::Template;
use serde::Deserialize;

use super::existing;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::names::given;
use crate::app::Failure;
use crate::app::permit::ReadServices;
use crate::app::users::MintedKey;
use crate::auth::mint::ApiKeyForm;
use crate::controls::words;
use crate::domain::authority::permission;
use crate::domain::service::{self, ApiKey, ServiceAccount};
use crate::domain::{Action, ApiKeyId, Label, Lifetime, Rejection, RoleName, ServiceId, UserName};
use crate::forms::{Errors, ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{find_role, page_of, quoted};
use crate::page::Page;
use crate::picker::{self, Picker};

#[derive(Template)]
#[template(path = "service_form.html", config = "pages/askama.toml")]
struct ServiceForm {
    frame: Frame,
    input: ServiceInput,
    errors: Errors,
    roles: Picker,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ServiceInput {
    name: String,
    /// Separated by commas or spaces.
    roles: String,
    /// `uuid` for clients that accept only a UUID as a key.
    key_form: String,
}

#[derive(Template)]
#[template(path = "new_key.html", config = "pages/askama.toml")]
struct NewKey<'k> {
    frame: Frame,
    key: &'k str,
    /// The service account, and the URL of its page.
    name: String,
    back: String,
}

#[derive(Deserialize)]
struct KeyInput {
    label: Option<String>,
    /// In seconds.
    expires_in: Option<u64>,
    /// Sent by pages that were opened before an upgrade.
    days: Option<u64>,
}

impl ServiceForm {
    fn new(page: &Page<'_>, input: ServiceInput) -> Result<Self, Problem> {
        let frame = Frame::new(page, Section::Services, "Create service account")?;
        let roles = Picker::many(page, picker::ROLES, words(&input.roles))?;
        Ok(Self { frame, input, errors: Errors::default(), roles })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self, page: &Page<'_>) -> Result<Option<(UserName, Vec<RoleName>)>, Problem> {
        let rule = "A name has 1 to 128 ASCII letters, digits or _ - . @ + : |";
        let name = self.errors.check("name", UserName::parse(self.input.name.trim()).map_err(|_| rule));
        let mut roles = Vec::new();
        for word in self.input.roles.split(',').flat_map(str::split_whitespace) {
            let found = find_role(page, page.view, word)?.map_err(|input| input.sentence());
            roles.extend(self.errors.check("roles", found).map(|found| found.value.name));
        }
        Ok(name.filter(|_| self.errors.at("roles").is_none()).map(|name| (name, roles)))
    }
}

/// The errors of the form, if a rule rejected one of its fields.
fn errors_of(failure: &Failure) -> Option<Errors> {
    if *failure == Failure::Rejected(Rejection::NameTaken) {
        return Some(Errors::one("name", "A service account with this name already exists."));
    }
    let Failure::Rejected(Rejection::Forbidden(lacking)) = failure else {
        return Errors::of(failure, &["name"]);
    };
    let why = format!(
        "You can only assign roles whose permissions you have yourself, and you lack {}.",
        quoted(lacking)
    );
    (lacking != permission::WRITE_SERVICES).then(|| Errors::one("roles", why))
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    page.show(&ServiceForm::new(page, ServiceInput::default())?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let input = ServiceInput { roles: picker::read_lines(page, "roles")?, ..picker::read_form(page)? };
    let mut form = ServiceForm::new(page, input)?;
    let Some((name, roles)) = form.validate(page)? else { return page.invalid(&form) };
    let key_form = if form.input.key_form == "uuid" { ApiKeyForm::Uuid4 } else { ApiKeyForm::Prefixed };
    let made =
        page.app.create_service_account(page.caller, name.clone(), roles, key_form, None, &request).await;
    let (id, key, _) = match made {
        Ok(made) => made,
        Err(failure) => {
            return match errors_of(&failure) {
                Some(errors) => page.invalid(&ServiceForm { errors, ..form }),
                None => Err(page.problem(failure)),
            };
        }
    };
    let back = format!("/console/{}/service-accounts/{id}", page.account);
    show_key(page, &key, name.to_string(), back)
}

/// The response to the form contains the key. It can be seen again only by sending the same form again.
fn show_key(page: &Page<'_>, minted: &MintedKey, name: String, back: String) -> Answer {
    let frame = Frame::new(page, Section::Services, "Copy your API key")?;
    page.show(&NewKey { frame, key: minted.key.expose(), name, back })
}

pub(super) async fn add_key(page: &Page<'_>) -> Answer {
    let service = existing(&page.current_permit()?, page.call)?;
    let key = mint_key(page, service.id).await?;
    show_key(page, &key, service.name.to_string(), page_of(&service, page.account))
}

/// Creates the key that the form describes.
pub(crate) async fn mint_key(page: &Page<'_>, service: ServiceId) -> Result<MintedKey, Problem> {
    let request = page.request()?;
    let KeyInput { label, expires_in, days } = page.form()?;
    let label = given(label.as_deref(), Label::parse)?;
    let lifetime = expires_in.or_else(|| days.map(|days| days.max(1).saturating_mul(86_400)));
    let lifetime = lifetime.map(|seconds| Lifetime::from_secs(seconds.max(1)));
    let made = page.app.add_api_key(page.caller, service, label, lifetime, &request).await;
    made.map(|(key, _)| key).map_err(|failure| page.problem(failure))
}

/// The API key in the path, which must belong to the service account in the path.
fn key_in(page: &Page<'_>) -> Result<(ServiceAccount, ApiKey), Problem> {
    let permit = page.current_permit::<ReadServices>()?;
    let service = existing(&permit, page.call)?;
    let id: ApiKeyId = page.call.parameter("key").parse().map_err(|_| bad_id())?;
    let keys = service::list_keys(permit.rows(), permit.account(), service.id)?;
    let key = keys.into_iter().map(|row| row.value).find(|key| key.id == id);
    Ok((service, key.ok_or_else(|| Problem::not_found("There is no such API key."))?))
}

pub(super) async fn ask_to_revoke(page: &Page<'_>) -> Answer {
    let (service, key) = key_in(page)?;
    let label = key.label.as_ref().map_or(String::new(), |label| format!(" {}", quoted(label.as_str())));
    let name = quoted(service.name.as_str());
    let frame = Frame::new(page, Section::Services, format!("Revoke the API key{label}?"))?;
    let text = format!(
        "Clients that use it can no longer sign in. All sessions of {name} end at once; clients with another key can \
         sign in again."
    );
    let same = by_api(&frame, "DELETE", &format!("service-accounts/{}/keys/{}", service.id, key.id));
    ask_first(page, frame, text, "Revoke key", page_of(&service, page.account), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let (service, key) = key_in(page)?;
    let action = Action::RevokeApiKey { service: service.id, key: key.id };
    page.execute(action).await?;
    page.done(&page_of(&service, page.account), "The API key was revoked.", None)
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let service = existing(&page.permit()?, page.call)?;
    let question = format!("Delete the service account {}?", quoted(service.name.as_str()));
    let frame = Frame::new(page, Section::Services, question)?;
    let text = "Its API keys and sessions are revoked at once. To block it temporarily, disable it instead.";
    let same = by_api(&frame, "DELETE", &format!("service-accounts/{}", service.id));
    ask_first(page, frame, text, "Delete service account", page_of(&service, page.account), same)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let service = existing(&page.permit()?, page.call)?;
    page.execute(Action::DeleteServiceAccount { service: service.id }).await?;
    let message = format!("The service account {} was deleted.", quoted(service.name.as_str()));
    page.done(&format!("/console/{}/service-accounts", page.account), &message, None)
}
