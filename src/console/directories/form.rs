//! The forms that create, change and delete a directory.

use askama::Template;
use serde::Deserialize;

use super::{existing, keys, listed_domains, page_of};
use crate::api::Answer;
use crate::app::Failure;
use crate::app::directories::{DirectorySettings, provider_id, provider_uid, with_posix};
use crate::domain::directory::{self, Directory, DirectoryChanges, DirectoryCommand, posix};
use crate::domain::federation::provider;
use crate::domain::{Action, Read, Rejection, Resource, ServiceId, Stored, UserName};
use crate::forms::{Errors, ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, Saved};

#[derive(Template)]
#[template(path = "directory_form.html", config = "pages/askama.toml")]
struct DirectoryForm {
    frame: Frame,
    here: String,
    back: String,
    /// The directory, if the form changes one.
    edited: Option<ServiceId>,
    input: DirectoryInput,
    errors: Errors,
    /// The ID and the name of each identity provider.
    providers: Vec<(String, String)>,
    /// The values that another user has saved in the meantime.
    theirs: Option<DirectoryInput>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct DirectoryInput {
    name: String,
    /// Separated by commas or spaces.
    trusted_domains: String,
    /// Not `passwords`: a step-up would ask for that field again.
    syncs: Option<String>,
    posix_attributes: Option<String>,
    provider: String,
    /// The revision of the changed directory.
    revision: u64,
}

const BAD_NAME: &str = "A name has 1 to 128 ASCII letters, digits or _ - . @ + : | and no spaces.";
const BAD_DOMAIN: &str = "Enter domains such as example.com, separated by commas.";

impl DirectoryInput {
    fn of(page: &Page<'_>, rows: &dyn Read, stored: &Stored<Directory>) -> Result<Self, Problem> {
        let directory = &stored.value;
        Ok(Self {
            name: directory.name.to_string(),
            trusted_domains: listed_domains(directory),
            syncs: directory.passwords.then(|| "true".to_owned()),
            posix_attributes: posix::is_allowed(rows, page.account, directory.id).then(|| "true".to_owned()),
            provider: provider_id(rows, page.account, directory)?.unwrap_or_default(),
            revision: stored.revision,
        })
    }
}

impl DirectoryForm {
    fn new(page: &Page<'_>, edited: Option<ServiceId>, input: DirectoryInput) -> Result<Self, Problem> {
        let title = if edited.is_some() { "Edit SCIM client" } else { "Add SCIM client" };
        let providers =
            provider::list(page.view, page.account)?.into_iter().filter(|row| row.value.ldap().is_none());
        Ok(Self {
            frame: Frame::new(page, Section::Directories, title)?,
            here: page.call.path(),
            back: edited
                .map_or_else(|| format!("/console/{}/directories", page.account), |id| page_of(page, id)),
            edited,
            input,
            errors: Errors::default(),
            providers: providers
                .map(|row| (row.value.id.as_str().to_owned(), row.value.name.to_string()))
                .collect(),
            theirs: None,
        })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self, page: &Page<'_>) -> Option<DirectorySettings> {
        let (input, errors) = (&self.input, &mut self.errors);
        let name = errors.check("name", UserName::parse(input.name.trim()).map_err(|_| BAD_NAME));
        let domains = input.trusted_domains.split(',').flat_map(str::split_whitespace);
        let domains = domains.map(directory::parse_domain).collect::<Result<Vec<_>, _>>();
        let domains = errors.check("trusted_domains", domains.map_err(|_| BAD_DOMAIN));
        let provider = Some(input.provider.as_str()).filter(|id| !id.is_empty());
        let provider = provider.map(|id| provider_uid(page.view, page.account, id)).transpose();
        let provider = errors.check("provider", provider.map_err(|_| "This provider no longer exists."));
        Some(DirectorySettings {
            name: name?,
            provider: provider?,
            trusted_domains: domains?,
            passwords: input.syncs.is_some(),
            posix_attributes: input.posix_attributes.is_some(),
        })
    }

    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        let errors = if failure == Failure::Rejected(Rejection::NameTaken) {
            Some(Errors::one("name", "A SCIM client or service account with this name already exists."))
        } else {
            Errors::of(&failure, &["name"])
        };
        match errors {
            Some(errors) => page.invalid(&Self { errors, ..self }),
            None => Err(page.problem(failure)),
        }
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    page.show(&DirectoryForm::new(page, None, DirectoryInput::default())?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let mut form = DirectoryForm::new(page, None, page.form()?)?;
    let Some(settings) = form.validate(page) else { return page.invalid(&form) };
    let name = settings.name.to_string();
    match page.app.create_directory(page.caller, settings, &request).await {
        Ok((id, key, _)) => keys::show(page, id, name, &key),
        Err(failure) => form.show_failure(page, failure),
    }
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let stored = existing(page, &page.permit()?)?;
    page.show(&DirectoryForm::new(
        page,
        Some(stored.value.id),
        DirectoryInput::of(page, page.view, &stored)?,
    )?)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let id = existing(page, &page.permit()?)?.value.id;
    let mut form = DirectoryForm::new(page, Some(id), page.form()?)?;
    let Some(settings) = form.validate(page) else { return page.invalid(&form) };
    let changes = DirectoryChanges {
        name: Some(settings.name),
        provider: Some(settings.provider),
        trusted_domains: Some(settings.trusted_domains),
        passwords: Some(settings.passwords),
    };
    let update = DirectoryCommand::Update { directory: id, changes };
    let action = with_posix(update, (page.view, page.account), id, Some(settings.posix_attributes));
    match page.save(Resource::Directory(id), form.input.revision, action).await? {
        Saved::Done(_) => page.done(&page_of(page, id), "The SCIM client was saved.", None),
        Saved::Conflict(rows) => {
            let stored = existing(page, &page.permit_at(&rows)?)?;
            form.theirs = Some(DirectoryInput::of(page, &rows, &stored)?);
            // The user now sees both versions, so saving again replaces the newer one.
            form.input.revision = stored.revision;
            page.conflict(&form)
        }
        Saved::Failed(failure) => form.show_failure(page, failure),
    }
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let Directory { id, name, .. } = existing(page, &page.permit()?)?.value;
    let frame =
        Frame::new(page, Section::Directories, format!("Delete the SCIM client {}?", quoted(name.as_str())))?;
    let text = "Its keys are revoked at once. Its users and groups stay, and administrators can edit them again. People \
                who leave from now on keep their access until you disable them here.";
    let same = by_api(&frame, "DELETE", &format!("directories/{id}"));
    ask_first(page, frame, text, "Delete SCIM client", page_of(page, id), same)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let Directory { id, name, .. } = existing(page, &page.permit()?)?.value;
    page.execute(Action::Directory(DirectoryCommand::Delete { directory: id })).await?;
    let message = format!("The SCIM client {} was deleted.", quoted(name.as_str()));
    page.done(&format!("/console/{}/directories", page.account), &message, None)
}
