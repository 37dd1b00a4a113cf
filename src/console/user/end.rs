//! The field for a user's end date, on the form that edits the user.

use super::About;
use crate::app::Failure;
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::{Action, Rejection, Timestamp, level};
use crate::end_field::{self, End, EndField, EndTexts};
use crate::http::problem::Problem;

/// A date that the form sets or removes. Both times are those of the log.
pub(super) struct EndChange {
    before: Option<Timestamp>,
    after: Option<End>,
}

const TEXTS: EndTexts = EndTexts {
    id: end_field::FIELD,
    label: "End date",
    hint: "The user is disabled then. A later date does not enable a disabled user.",
};

/// `None` if the user cannot have a date, or the signed-in user may not even set an earlier one.
pub(super) fn field(about: &About<'_>) -> Result<Option<EndField>, Problem> {
    let is_offered = !about.user.is_root
        && level::of(about.permit.rows())? >= level::END_DATES
        && about.may(&setting(about, Some(Timestamp(0))))?;
    if !is_offered {
        return Ok(None);
    }

    let stored = end_date::of_user(about.permit.rows(), about.permit.account(), about.user.id)?;
    Ok(Some(EndField::read(about.page, &TEXTS)?.replacing(about.page, stored)))
}

impl EndChange {
    /// `None` if the field was not touched. The inner error belongs to the field.
    pub(super) fn read(about: &About<'_>) -> Result<Result<Option<Self>, String>, Problem> {
        let field = EndField::read(about.page, &TEXTS)?;
        if !field.is_changed() {
            return Ok(Ok(None));
        }

        let before = end_date::of_user(&about.page.rows()?, about.page.account, about.user.id)?;
        Ok(field.parse(about.page).map(|after| Some(Self { before, after })))
    }

    pub(super) fn time(&self) -> Option<Timestamp> {
        self.after.as_ref().map(|end| end.time)
    }

    /// The sentence for a failure of the whole form, if this change has caused it.
    pub(super) fn explain(&self, about: &About<'_>, failure: &Failure) -> Result<Option<String>, Problem> {
        let Failure::Rejected(rejection) = failure else { return Ok(None) };
        let is_cause = if let Rejection::Invalid { field, .. } = rejection {
            field == end_field::FIELD
        } else if matches!(rejection, Rejection::Forbidden(_)) {
            !about.may(&setting(about, self.time()))?
        } else {
            // The last administrator.
            matches!(rejection, Rejection::Misplaced(_))
        };
        Ok(end_field::explain(failure, about.is_own()).filter(|_| is_cause))
    }

    /// What follows "Saved."
    pub(super) fn describe(&self) -> String {
        match &self.after {
            Some(end) => format!(" The end date is {}.", end.text),
            None => " The end date was removed.".to_owned(),
        }
    }

    pub(super) fn opposite(&self, about: &About<'_>) -> Action {
        setting(about, self.before)
    }

    /// `None` if the earlier date has passed, and so cannot be set again.
    pub(super) fn undo_fields(&self, about: &About<'_>) -> Option<Vec<(String, String)>> {
        let can_return = self.before.is_none_or(|before| about.now < before);
        can_return.then(|| end_field::undo_fields(about.page, self.before, self.time()))
    }
}

fn setting(about: &About<'_>, expires_at: Option<Timestamp>) -> Action {
    Action::EndDate(EndDateCommand::SetUser { user: about.user.id, expires_at })
}
