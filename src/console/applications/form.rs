//! A panel with some settings of an application. `edit.rs` saves it.

use askama::Template;
use askama::filters::HtmlSafe;

use super::detail::Context;
use super::fields::values_of;
use crate::controls::{Controls, Field};
use crate::domain::authority::permission;
use crate::http::problem::Problem;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "application_settings.html", config = "pages/askama.toml")]
pub(super) struct SettingsForm {
    pub(super) controls: Controls,
    heading: &'static str,
    here: String,
    /// The idempotency key.
    once: String,
    revision: u64,
    tab: &'static str,
    /// The names of the fields, separated by spaces.
    fields: String,
    /// `None` for a further form on a tab, whose button is not the page's main one.
    updated: Option<Moment>,
    may_edit: bool,
    may_write: bool,
}

impl HtmlSafe for SettingsForm {}

impl SettingsForm {
    /// The main form of the tab.
    pub(super) fn main(context: &Context<'_>, fields: &[Field]) -> Result<Self, Problem> {
        let updated = Moment::new(context.client.updated_at, context.page.now());
        Ok(Self { updated: Some(updated), ..Self::further(context, context.tab.heading(), fields)? })
    }

    pub(super) fn further(
        context: &Context<'_>,
        heading: &'static str,
        fields: &[Field],
    ) -> Result<Self, Problem> {
        let stored = values_of(context.page, context.rows, context.client)?;
        let rejected = context.rejected.filter(|rejected| fields.iter().any(|field| rejected.has(field)));

        Ok(Self {
            controls: Controls::new(fields, &stored, rejected).disabled_unless(context.may_edit),
            heading,
            here: context.here(),
            once: context.once()?,
            revision: context.revision,
            tab: context.tab.name(),
            fields: fields.iter().map(|field| field.name).collect::<Vec<_>>().join(" "),
            updated: None,
            may_edit: context.may_edit,
            may_write: context.page.holds(permission::WRITE_CLIENTS)?,
        })
    }
}
