//! What users may change about their own names, under `/me` and on their own page of the console.

use super::page::Page;
use crate::domain::{Rejection, mail, self_service};
use crate::http::Patch;

/// The default has no limits, as for the edit of another user.
#[derive(Clone, Copy, Default)]
pub(super) struct Limits {
    is_name_locked: bool,
    is_email_locked: bool,
    /// Whether a new email address gets a link first.
    pub(super) sends_link: bool,
}

impl Limits {
    /// The limits of the signed-in user.
    pub(super) fn own(page: &Page<'_>) -> Result<Self, Rejection> {
        let may = self_service::of_principal(page.view, page.account, &page.caller.principal())?;
        let sends_link = mail::is_configured(page.view)?;
        let needs_link = !may.changes_names && !self_service::of(page.view, page.account)?.changes_names;
        let changes_email = may.changes_email && (!needs_link || sends_link);
        Ok(Self { is_name_locked: !may.changes_names, is_email_locked: !changes_email, sends_link })
    }

    pub(super) fn locks(self, field: &str) -> bool {
        (field == "name" && self.is_name_locked) || (field == "email" && self.is_email_locked)
    }

    /// What a form does to a field with the value `saved`; `None` if it changes a locked one.
    pub(super) fn patch<'t>(self, field: &str, sent: Option<&'t str>, saved: &str) -> Option<Patch<&'t str>> {
        match sent.unwrap_or_default() {
            // Parsing could respell an old email address, which would look like a change.
            text if text == saved => Some(Patch::Keep),
            _ if self.locks(field) => sent.is_none().then_some(Patch::Keep),
            "" => Some(Patch::Remove),
            text => Some(Patch::Set(text)),
        }
    }
}
