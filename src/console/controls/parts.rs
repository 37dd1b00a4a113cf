//! Forms that show their controls in several parts. The notes about the whole form must appear only once.

use super::{Control, Controls};

impl Controls {
    /// Only the notes: an error that belongs to no field, and the changes of somebody else.
    pub(crate) fn without_fields(self) -> Self {
        Self { groups: Vec::new(), ..self }
    }

    pub(crate) fn without_notes(self) -> Self {
        Self { error: None, theirs: Vec::new(), ..self }
    }

    pub(crate) fn has_invalid_field(&self) -> bool {
        self.controls().any(|control| control.error.is_some())
    }

    /// The text and the error of a field that has a template of its own.
    pub(crate) fn state_of(&self, name: &str) -> Option<(&str, Option<&str>)> {
        let control = self.controls().find(|control| control.field.name == name)?;
        Some((&control.value, control.error.as_deref()))
    }

    fn controls(&self) -> impl Iterator<Item = &Control> {
        self.groups.iter().flat_map(|group| &group.controls)
    }
}
