//! A dialog whose form adds one user, group or role to the object of a page.

use serde::Deserialize;

use super::{Mode, Picker, PickerField};
use crate::end_field::EndField;
use crate::http::problem::Problem;
use crate::members::FieldInput;
use crate::page::Page;

/// After an error, the page shows the form in place, because only a script could open the dialog.
pub(crate) struct PickerDialog {
    /// The URL of the form.
    pub(crate) to: String,
    pub(crate) texts: &'static DialogTexts,
    pub(crate) control: Picker,
    /// The end date of a new membership.
    pub(crate) end: Option<EndField>,
}

pub(crate) struct DialogTexts {
    pub(crate) field: PickerField,
    /// The title of the dialog, and the label of its button.
    pub(crate) action: &'static str,
    pub(crate) hint: &'static str,
}

/// The query with which the script asks the dialog's page for matches.
#[derive(Deserialize)]
struct Typed {
    find: Option<String>,
}

impl PickerDialog {
    /// `here` is a page that has this dialog, and `to` the URL of its form. The values in `taken` are not offered.
    pub(crate) fn new(
        page: &Page<'_>,
        texts: &'static DialogTexts,
        (here, to): (&str, String),
        input: FieldInput,
        taken: &[String],
    ) -> Result<Self, Problem> {
        let Typed { find } = page.call.query()?;
        let error = input.error.is_some().then(|| input.sentence());
        let searched = find.or(input.nearest).unwrap_or_else(|| input.text.clone());

        let control = Picker {
            matches: texts.field.source.search(page, &searched, taken)?,
            own_search: Some(format!("{here}?find=")),
            text: input.text,
            error,
            has_focus: true,
            ..Picker::blank(page, texts.field, Mode::One)?
        };
        Ok(Self { to, texts, control, end: None })
    }

    /// Adds the matching users and service accounts, which a source with any of them requires.
    pub(crate) async fn with_people(mut self, page: &Page<'_>, taken: &[String]) -> Result<Self, Problem> {
        self.texts.field.source.add_people(page, &mut self.control.matches, taken).await?;
        Ok(self)
    }

    pub(crate) const fn name(&self) -> &'static str {
        self.texts.field.name
    }
}
