//! The console's form for a new organization.

use askama::Template;

use super::context::Surface;
use super::settings::{self, Settings};
use super::texts::ENGLISH;
use crate::api::Answer;
use crate::app::Failure;
use crate::attribute_rows::AttributeRows;
use crate::controls::{Controls, Field, Input, Rejected, Values, field_error};
use crate::domain::organization::{NewOrganization, OrganizationCommand};
use crate::domain::slug::Slug;
use crate::domain::{Action, GroupId, Rejection};
use crate::frame::{Frame, Section};
use crate::page::Page;

#[derive(Template)]
#[template(path = "organization_form.html", config = "pages/askama.toml")]
struct CreatePage {
    frame: Frame,
    controls: Controls,
    attributes: AttributeRows,
}

const SLUG: Field = Field::new(
    "slug",
    "Slug",
    Input::Code("acme"),
    "It is in URLs, and in tokens as org_name. It cannot change.",
)
.required();

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    show(page, AttributeRows::default(), None)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let typed = Values::typed(&list_fields(), page.call.form_text()?);
    let mut rows = AttributeRows::typed(page.call.form_text()?);

    let new = match parse(&typed, &mut rows, GroupId::new(page.app.draw_id(&request)?)) {
        Ok(new) => new,
        Err(rejected) => return show(page, rows, Some(&rejected)),
    };
    let url = format!("{}/{}", Surface::Console.list_url(page.account), new.slug);

    let rejected = match page.submit(&request, Action::Organization(OrganizationCommand::Create(new))).await {
        Ok(_) => {
            return page.done(&url, "The organization was created. Invite its first administrator.", None);
        }
        Err(Failure::Rejected(Rejection::OrganizationSlugTaken)) => {
            typed.invalid(SLUG.name, "Another organization has or had this slug.")
        }
        Err(failure) => typed.failed(&failure).ok_or_else(|| page.problem(failure))?,
    };
    show(page, rows, Some(&rejected))
}

fn parse(typed: &Values, rows: &mut AttributeRows, id: GroupId) -> Result<NewOrganization, Rejected> {
    let attributes = rows.resolve();
    let Settings { name, require, max_members } = Settings::parse(&ENGLISH, typed)?;
    let slug = Slug::parse(typed.text(SLUG.name).trim());

    Ok(NewOrganization {
        id,
        slug: slug.map_err(|rejection| typed.invalid(SLUG.name, field_error(&rejection.into())))?,
        name,
        require,
        attributes: attributes.ok_or_else(|| typed.invalid("", "Correct the attributes."))?,
        max_members,
    })
}

fn show(page: &Page<'_>, attributes: AttributeRows, rejected: Option<&Rejected>) -> Answer {
    let template = CreatePage {
        frame: Frame::new(page, Section::Organizations, "Create organization")?,
        controls: Controls::new(&list_fields(), &settings::defaults(), rejected),
        attributes: attributes.for_organization(),
    };
    page.render(Rejected::status(rejected), &template)
}

fn list_fields() -> Vec<Field> {
    let mut fields = settings::list_fields(&ENGLISH, true);
    fields.insert(1, SLUG);
    fields
}
