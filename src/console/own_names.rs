//! What users may change about their own names, under `/me` and on their own page of the console.

use super::page::Page;
use crate::domain::{Principal, Rejection, UserId, directory, mail, self_service};
use crate::http::Patch;

/// The default has no limits.
#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent limits")]
pub(super) struct Limits {
    /// Whether a directory manages the user. That locks all fields.
    pub(super) is_managed: bool,
    is_name_locked: bool,
    is_email_locked: bool,
    /// Whether a new email address gets a link first.
    pub(super) sends_link: bool,
}

impl Limits {
    /// The limits of the signed-in user.
    pub(super) fn own(page: &Page<'_>) -> Result<Self, Rejection> {
        let is_withheld = page.caller.is_withheld(page.view)?;
        let may = self_service::of_principal(page.view, page.account, &page.caller.principal(), is_withheld)?;
        let sends_link = mail::is_configured(page.view)?;
        let needs_link = !may.changes_names && !self_service::of(page.view, page.account)?.changes_names;
        let changes_email = may.changes_email && (!needs_link || sends_link);
        let is_managed = match page.caller.principal() {
            Principal::User(id) => Self::of_other(page, id)?.is_managed,
            Principal::Service(_) | Principal::Subject(_) => false,
        };
        Ok(Self {
            is_managed,
            is_name_locked: !may.changes_names,
            is_email_locked: !changes_email,
            sends_link,
        })
    }

    /// The limits of an administrator who edits this user.
    pub(super) fn of_other(page: &Page<'_>, user: UserId) -> Result<Self, Rejection> {
        let is_managed = directory::users::manager_of(page.view, page.account, user)?.is_some();
        Ok(Self { is_managed, ..Self::default() })
    }

    pub(super) fn locks(self, field: &str) -> bool {
        self.is_managed
            || (field == "name" && self.is_name_locked)
            || (field == "email" && self.is_email_locked)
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
