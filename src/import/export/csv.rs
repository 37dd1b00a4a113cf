//! A table of users, with headings that our import of CSV knows.

use super::{Entry, Layout, PASSWORD_LEFT_OUT, spreadsheet, time};
use crate::EmailState;

pub(super) struct Table;

const COLUMNS: [&str; 14] = [
    "id",
    "email",
    "email_verified",
    "username",
    "first_name",
    "last_name",
    "active",
    "groups",
    "roles",
    "language",
    "created_at",
    "password_hash",
    "note",
    "mfa_enabled",
];

impl Table {
    pub(super) fn begin(out: &mut Vec<u8>) -> Self {
        out.extend(spreadsheet::BEGINNING.bytes().chain(spreadsheet::line(COLUMNS).into_bytes()));
        Self
    }
}

impl Layout for Table {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        let Entry::User(exported) = entry else { return };
        let user = exported.user;
        let hash = exported.hash(|hash| hash.key_id().is_none().then(|| hash.to_text()));
        let flag = |is_set: bool| if is_set { "true" } else { "false" };
        let line = spreadsheet::line([
            user.id.as_deref().unwrap_or_default(),
            user.email.as_deref().unwrap_or_default(),
            flag(user.email_state == EmailState::Verified),
            user.name.as_deref().unwrap_or_default(),
            user.first_name.as_deref().unwrap_or_default(),
            user.last_name.as_deref().unwrap_or_default(),
            flag(!user.is_disabled),
            &spreadsheet::list(&user.groups),
            &spreadsheet::list(&user.roles),
            user.language.as_deref().unwrap_or_default(),
            &user.created_at.map(time).unwrap_or_default(),
            hash.as_ref().ok().and_then(Option::as_deref).unwrap_or_default(),
            &hash.as_ref().err().map(|why| format!("{PASSWORD_LEFT_OUT}: {why}")).unwrap_or_default(),
            flag(user.loses_factor),
        ]);
        out.extend(line.bytes());
    }

    fn finish(&mut self, _: &mut Vec<u8>) {}
}

/// Whether a table is an export of this product. Its cells are text, even if they look like `NULL` or a formula's error.
pub(crate) fn is_own_header<'h>(headings: impl Iterator<Item = &'h str>) -> bool {
    headings.eq(COLUMNS)
}
