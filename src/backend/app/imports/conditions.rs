//! Turns conditions into records.

use conclave_import::Condition;
use serde_json::{Map, Value};

use super::Failure;
use super::screen::{Screen, record};
use crate::domain::condition::{ConditionFields, TestFields};
use crate::domain::import::{Entry, Supplement};
use crate::domain::level;

impl Screen<'_> {
    pub(super) fn take_condition(&mut self, condition: Condition) -> Result<(), Failure> {
        let Condition { position, name, permissions, any, state } = condition;
        let tests = any.into_iter().map(|tests| tests.into_iter().map(read_test).collect()).collect();

        let why = match tests {
            _ if self.app.level()? < level::CONDITIONS => "conditions require that all nodes are upgraded",
            None => "it has a test that this release does not know",
            Some(any) => {
                let fields = ConditionFields { name: name.clone(), permissions, any, state: Some(state) };
                if self
                    .conditions
                    .push(&record(position, Entry::Supplement(Supplement::Condition(fields))), None)
                {
                    return Ok(());
                }
                "it is too large"
            }
        };
        let detail = format!("The condition is left out, so roles may grant more than at the source: {why}.");
        self.warn(position, "protection_lost", &name, detail);
        Ok(())
    }
}

fn read_test(mut members: Map<String, Value>) -> Option<TestFields> {
    let value = members.remove("value").map(|value| value.to_string());
    Some(TestFields { value, ..serde_json::from_value(Value::Object(members)).ok()? })
}
