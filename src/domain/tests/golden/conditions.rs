//! Samples of conditions.

use super::samples::{at, label};
use super::variants_of;
use crate::access_policy::PolicyState;
use crate::condition::report::{ConditionReport, ReportedCheck};
use crate::condition::{
    Comparison, Condition, ConditionCommand, ConditionFields, ConditionName, Operand, Path, Test, TestFields,
};
use crate::{GroupId, Permission, RoleName};

pub(super) fn name() -> ConditionName {
    ConditionName::parse("own-records").unwrap()
}

fn path() -> Path {
    Path::parse("resource.owner", "path").unwrap()
}

fn operands() -> [Operand; 2] {
    [Operand::Constant("500".to_owned()), Operand::Other(path())]
}

fn tests() -> Vec<Test> {
    vec![
        Test::Compare(path(), Comparison::LessOrEqual, Operand::Constant("500".to_owned())),
        Test::InNetwork(path(), super::access_policies::network().name),
        Test::Absent(path()),
        Test::Role(RoleName::parse("editor").unwrap()),
        Test::Group(GroupId::new(uuid::Uuid::from_u128(7))),
        Test::Deleted(label()),
    ]
}

pub(crate) fn condition() -> Condition {
    let permissions = [Permission::parse("record:write").unwrap()].into();
    Condition { name: name(), permissions, any: vec![tests()], state: PolicyState::Enforced }
}

pub(super) fn fields() -> ConditionFields {
    let mut any: Vec<_> = tests().iter().map(|test| vec![TestFields::of(test)]).collect();
    any.push(vec![TestFields::of(&Test::Compare(path(), Comparison::Equal, Operand::Other(path())))]);
    ConditionFields {
        name: name().to_string(),
        permissions: vec!["record:write".to_owned()],
        any,
        state: Some("enforced".to_owned()),
    }
}

pub(super) fn report() -> ConditionReport {
    ConditionReport {
        days: [(7, 300)].into(),
        recent: vec![ReportedCheck { at: at(), target: "text".to_owned() }],
    }
}

pub(super) fn commands() -> Vec<ConditionCommand> {
    vec![ConditionCommand::Set(condition()), ConditionCommand::Delete(name())]
}

pub(super) fn enum_lines(text: &mut String) {
    variants_of("ConditionCommand", &commands(), text);
    variants_of("ConditionTest", &tests(), text);
    variants_of("ConditionComparison", &Comparison::ALL, text);
    variants_of("ConditionOperand", &operands(), text);
}
