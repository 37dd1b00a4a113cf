//! The form that adds or edits a mapping. Browsers with JavaScript show it as a dialog.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::entry::{self, MappingInput};
use super::{Outcome, Protocol, STALE, name_group};
use crate::api::Answer;
use crate::api::native::references;
use crate::applications::{existing, page_of};
use crate::controls::{Options, field_error};
use crate::domain::openid::client::Client;
use crate::domain::{RoleName, Stored, role};
use crate::forms::{Change, Errors};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "application_mapping.html", config = "pages/askama.toml")]
struct MappingForm {
    frame: Frame,
    protocol: Protocol,
    application: String,
    /// The URL of the form.
    to: String,
    back: String,
    revision: u64,
    is_new: bool,
    input: MappingInput,
    errors: Errors,
    /// The heading and the options of each group of sources.
    sources: [(&'static str, Options); 2],
    destinations: Options,
    group: Picker,
    role: Picker,
}

/// The position of the mapping; `None` for a new one.
#[derive(Deserialize)]
struct Position {
    edit: Option<usize>,
}

const GROUP: PickerField = PickerField::new("if_group", "Only for this group (optional)", Source::Groups, "");
const ROLE: PickerField = PickerField::new("if_role", "Only for this role (optional)", Source::Roles, "");

impl MappingForm {
    fn new(
        page: &Page<'_>,
        protocol: Protocol,
        client: &Stored<Client>,
        position: Option<usize>,
        input: MappingInput,
    ) -> Result<Self, Problem> {
        let here = page_of(page.account, &client.value.id);
        let tab = protocol.tab().name();
        let verb = if position.is_some() { "Edit" } else { "Add" };
        let query = position.map_or_default(|at| format!("?edit={at}"));

        Ok(Self {
            frame: Frame::new(page, Section::Applications, format!("{verb} {}", protocol.noun()))?,
            protocol,
            application: client.value.name.to_string(),
            to: format!("{here}/{tab}{query}"),
            back: format!("{here}?tab={tab}"),
            revision: client.revision,
            is_new: position.is_none(),
            group: Picker::one(page, GROUP, &input.if_group)?,
            role: Picker::one(page, ROLE, &input.if_role)?,
            input,
            errors: Errors::default(),
            sources: [("From the user", entry::OF_USER), ("Constant", entry::constants(protocol))],
            destinations: entry::DESTINATIONS,
        })
    }
}

pub(in crate::applications) async fn open_claim(page: &Page<'_>) -> Answer {
    open(page, Protocol::Oidc)
}

pub(in crate::applications) async fn open_attribute(page: &Page<'_>) -> Answer {
    open(page, Protocol::Saml)
}

pub(in crate::applications) async fn save_claim(page: &Page<'_>) -> Answer {
    save(page, Protocol::Oidc).await
}

pub(in crate::applications) async fn save_attribute(page: &Page<'_>) -> Answer {
    save(page, Protocol::Saml).await
}

pub(in crate::applications) fn open(page: &Page<'_>, protocol: Protocol) -> Answer {
    let Position { edit } = page.call.query()?;
    let client = existing(&page.permit()?, page.call)?;
    let mut entries = protocol.list_entries(page, page.view, &client.value)?;

    let input = match edit {
        Some(at) => {
            let entry = entries.get_mut(at).ok_or_else(missing)?;
            name_group(page, page.view, entry)?;
            MappingInput::of_entry(entry)
        }
        None => MappingInput::blank(),
    };
    page.show(&MappingForm::new(page, protocol, &client, edit, input)?)
}

/// Adds a mapping, or replaces the one that the URL names.
async fn save(page: &Page<'_>, protocol: Protocol) -> Answer {
    let Position { edit } = page.call.query()?;
    let text = page.call.form_text()?;
    let Change { revision } = picker::read_form(page)?;
    let rows = page.rows()?;
    let client = existing(&page.permit_at(&rows)?, page.call)?;
    let mut entries = protocol.list_entries(page, &rows, &client.value)?;

    // The form keeps its revision, because its position may mean another mapping in a later one.
    let reject = |errors: Errors| {
        let form = MappingForm::new(page, protocol, &client, edit, MappingInput::of_form(text))?;
        page.invalid(&MappingForm { revision, errors, ..form })
    };
    if edit.is_some() && client.revision != revision {
        return reject(Errors::one("", STALE));
    }

    let input = MappingInput::of_form(text);
    if let Some(errors) = check_conditions(page, &rows, &input)? {
        return reject(errors);
    }
    let entry = match input.parse(protocol, edit.and_then(|at| entries.get(at))) {
        Ok(entry) => entry,
        Err(errors) => return reject(errors),
    };
    match edit {
        Some(at) => *entries.get_mut(at).ok_or_else(missing)? = entry,
        None => entries.push(entry),
    }

    match protocol.save_entries(page, rows, &client, &entries).await? {
        Outcome::Saved(answer) => answer,
        Outcome::Rejected(reason, _) => reject(Errors::one("", reason)),
    }
}

/// The API reports an unknown group or role for the whole list, but the form has a field for each.
fn check_conditions(page: &Page<'_>, rows: &View, input: &MappingInput) -> Result<Option<Errors>, Problem> {
    if !input.if_group.is_empty()
        && let Err(problem) = references::group(rows, page.account, &input.if_group, "if_group")
    {
        return Ok(Some(Errors::one("if_group", field_error(&problem))));
    }

    let is_known = match RoleName::parse(&input.if_role) {
        Ok(name) => role::find(rows, page.account, &name)?.is_some(),
        Err(_) => input.if_role.is_empty(),
    };
    Ok((!is_known).then(|| Errors::one("if_role", format!("There is no role {}.", quoted(&input.if_role)))))
}

fn missing() -> Problem {
    Problem::not_found("This mapping does not exist. It may have been removed.")
}
