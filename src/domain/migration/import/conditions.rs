//! Imports conditions. Without them, the imported roles would grant more than at the source.

use super::marks;
use super::report::Reason;
use super::step::{Step, recoverable};
use crate::condition::{self, Condition, ConditionCommand, ConditionFields, Test, TestFields};
use crate::{Action, Label, Rejection};

impl Step<'_> {
    /// An existing condition stays as it is, and one that was deleted here stays deleted.
    pub(super) fn create_condition(&mut self, fields: &ConditionFields) -> Result<(), Rejection> {
        let name = fields.name.as_str();
        let mut unknown = Vec::new();
        let new = match recoverable(self.parse_condition(fields, &mut unknown))? {
            Ok(new) => new,
            Err(rejection) => {
                self.report_lost_condition(name, &rejection.to_string());
                return Ok(());
            }
        };

        let mark = marks::key(&self.plan.source, "condition", name.as_bytes());
        match condition::find(self.context.rows, self.context.account, &new.name)? {
            Some(stored) if stored.value == new => {}
            Some(_) => self.report_lost_condition(name, "a different condition has its name here"),
            None if marks::has(self.context.rows, self.context.account, &mark) => {
                self.report(name, Reason::DefinitionDeletedHere);
            }
            None => match self.perform(&Action::Condition(ConditionCommand::Set(new)))? {
                Ok(_) => {
                    for what in unknown {
                        let detail =
                            format!("This account has no {what}, so that test of the condition never holds.");
                        self.report(name, state("protection_changed", detail));
                    }
                    marks::set(&mut self.context, &mark)?;
                }
                Err(rejection) => self.report_lost_condition(name, &rejection.to_string()),
            },
        }
        Ok(())
    }

    /// A test of something that this account lacks never holds. To leave the condition out would grant more.
    fn parse_condition(
        &self,
        fields: &ConditionFields,
        unknown: &mut Vec<String>,
    ) -> Result<Condition, Rejection> {
        let find_group = |name: &str| Label::parse(name).map_or(Ok(None), |name| self.group_named(&name));

        let is_known = |test: &Test| {
            Ok::<_, Rejection>(
                recoverable(test.check_names(self.context.rows, self.context.account))?.is_ok(),
            )
        };

        fields.parse_with(|given| {
            let lacks_group = given.group.as_deref().map(find_group).transpose()? == Some(None);
            if !lacks_group {
                let test = given.parse(&find_group)?;
                if is_known(&test)? {
                    return Ok(test);
                }
            }

            let (kind, name) = name_reference(given);
            unknown.push(format!("{kind} {name}"));
            Test::deleted(kind, name)
        })
    }

    fn report_lost_condition(&mut self, name: &str, why: &str) {
        let detail = format!("The condition is left out, so roles may grant more than at the source: {why}.");
        self.report(name, state("protection_lost", detail));
    }
}

/// The kind and the name of what the test refers to.
fn name_reference(test: &TestFields) -> (&'static str, &str) {
    match (&test.role, &test.group) {
        (Some(name), _) => ("role", name),
        (None, Some(name)) => ("group", name),
        (None, None) => ("network", test.value.as_deref().unwrap_or_default().trim_matches('"')),
    }
}

fn state(code: &str, detail: String) -> Reason {
    Reason::Stated { code: code.to_owned(), detail, is_skipped: false }
}
