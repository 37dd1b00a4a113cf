//! Reads the end dates of one row. A row with a cell that cannot be read is skipped.

use std::collections::BTreeMap;

use super::cells::Cells;
use super::fields::Field;
use crate::end_date::End;
use crate::output::Output;
use crate::{EndDates, Error, User, export};

pub(super) fn read(cells: Cells<'_>, user: &mut User, out: &mut Output<'_>) -> Result<(), Error> {
    for column in cells.header.columns.iter().filter(|column| !cells.is_missing(column)) {
        if column.field == Field::GroupsExpireAt
            && let Some(groups) = parse_groups(cells.value(column))
        {
            user.end_dates.groups = groups;
            user.end_dates.states_groups = true;
        }
        if ![Field::ExpiresAt, Field::AccountExpires].contains(&column.field) {
            continue;
        }

        let Some(end) = parse(column.field, cells.value(column)) else { continue };
        user.end_dates.add(end);
        if let End::Either(earlier, later) = end
            && !user.is_disabled
        {
            let detail = format!(
                "The date in {} can mean {} or {}, so the earlier one counts. Write it as 2030-12-31.",
                column.describe(),
                export::time(earlier),
                export::time(later)
            );
            out.warn(user.position, "end_date_ambiguous", user.login(), detail)?;
        }
    }
    Ok(())
}

pub(super) fn parse(field: Field, value: &str) -> Option<End> {
    if value.is_empty() {
        return Some(End::Never);
    }
    if field == Field::AccountExpires { End::parse(value) } else { End::parse_last_day(value) }
}

pub(super) fn parse_groups(value: &str) -> Option<BTreeMap<String, u64>> {
    if value.is_empty() {
        return Some(BTreeMap::new());
    }
    EndDates::read_groups(serde_json::from_str(value).ok()?)
}
