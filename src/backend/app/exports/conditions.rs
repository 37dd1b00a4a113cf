//! Writes the conditions, without which a copy of the roles would grant more.

use conclave_import as item;
use conclave_import::export::Entry;
use serde_json::{Map, Value, json};

use super::contents::{Contents, Output, Written};
use crate::domain::condition::{self, Test, TestFields};

impl Contents<'_> {
    pub(super) fn write_conditions(&self, out: &mut Output) -> Written {
        for one in condition::list(self.rows, self.account)?.into_iter().map(|row| row.value) {
            out.write(Entry::Condition(&item::Condition {
                position: item::Position::default(),
                name: one.name.to_string(),
                permissions: one.permissions.iter().map(ToString::to_string).collect(),
                any: one
                    .any
                    .iter()
                    .map(|tests| tests.iter().map(|test| self.describe_test(test)).collect())
                    .collect(),
                state: one.state.name().to_owned(),
            }))?;
        }
        Ok(())
    }

    fn describe_test(&self, test: &Test) -> Map<String, Value> {
        let mut fields = TestFields::of(test);
        if let Test::Group(id) = test {
            fields.group = self.group_names([*id]).pop();
        }
        let constant = fields.value.take().and_then(|json| serde_json::from_str::<Value>(&json).ok());

        let mut members = json!(fields).as_object().cloned().unwrap_or_default();
        members.extend(constant.map(|value| ("value".to_owned(), value)));
        members.retain(|_, value| !value.is_null());
        members
    }
}
