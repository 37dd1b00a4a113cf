//! A table of users, with headings that our import of CSV knows.

use super::{Entry, Layout, PASSWORD_LEFT_OUT, RESTRICTIONS_LEFT_OUT, spreadsheet, time};
use crate::EmailState;

pub(super) struct Table;

const COLUMNS: [&str; 16] = [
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
    "expires_at",
    "groups_expire_at",
];
/// The exports of earlier releases end before the dates.
const EARLIER_COLUMNS: usize = 14;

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
        let group_ends = user.end_dates.write_groups();
        let group_ends = (!group_ends.is_empty()).then(|| serde_json::json!(group_ends).to_string());
        let notes = [
            hash.as_ref().err().map(|why| format!("{PASSWORD_LEFT_OUT}: {why}")),
            user.lost_restrictions.as_ref().map(|names| format!("{RESTRICTIONS_LEFT_OUT}: {names}")),
        ];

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
            &user.created_at.map_or_default(time),
            hash.as_ref().ok().and_then(Option::as_deref).unwrap_or_default(),
            &notes.into_iter().flatten().collect::<Vec<_>>().join("; "),
            flag(user.loses_factor),
            &user.end_dates.user.map_or_default(time),
            &group_ends.unwrap_or_default(),
        ]);
        out.extend(line.bytes());
    }

    fn finish(&mut self, _: &mut Vec<u8>) {}
}

/// Whether a table is an export of this product. Its cells are text, even if they look like `NULL` or a formula's error.
pub(crate) fn is_own_header<'h>(headings: impl Iterator<Item = &'h str>) -> bool {
    let headings: Vec<_> = headings.collect();
    [EARLIER_COLUMNS, COLUMNS.len()].contains(&headings.len()) && COLUMNS.starts_with(&headings)
}
