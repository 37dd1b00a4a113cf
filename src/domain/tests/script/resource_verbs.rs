//! Script verbs for registered resources, and for decisions about resources.

use super::runner::{listed, yes_no};
use super::words::{Labels, Words};
use crate::binding::Target;
use crate::decision::{self, Explanation, Facts, NearMiss, Question};
use crate::effective::Grant;
use crate::resource::{self, ResourceCommand};
use crate::tests::no_inputs;
use crate::user::attributes::Attributes;
use crate::{Action, Permission};

/// `set-resource record/1 parents=folder/1,folder/2 attributes={"a":1}` replaces both, also if an option is missing.
pub(super) fn action(words: &Words<'_>) -> Option<Action> {
    Some(Action::Resource(match words.verb() {
        "set-resource" => {
            let parents = words.options("parents").flat_map(|all| all.split(',')).map(parse_target).collect();
            let attributes = Attributes::new(words.option("attributes").unwrap_or("{}").to_owned()).unwrap();
            ResourceCommand::Set { resource: parse_target(words.at(1)), parents, attributes }
        }
        "delete-resource" => {
            ResourceCommand::delete(parse_target(words.at(1)), words.option("bindings").is_some())
        }
        _ => return None,
    }))
}

/// The reply to a query, if it is about resources.
pub(super) fn answer(words: &Words<'_>, labels: &mut Labels, facts: Facts<'_>) -> Option<String> {
    let Facts { rows, account, .. } = facts;
    let first = || parse_target(words.at(1));
    Some(match words.verb() {
        "parents" => match resource::find(rows, account, &first()).unwrap() {
            Some(row) => listed(row.value.parents.iter().map(ToString::to_string)),
            None => "unregistered".to_owned(),
        },
        "children" => {
            let found = resource::children_of(rows, account, (&first(), words.option("type")), None, 100);
            listed(found.unwrap().iter().map(ToString::to_string))
        }
        "resource-attributes" => {
            resource::attributes_of(rows, account, &first()).unwrap().as_str().to_owned()
        }
        "resource-types" => listed(resource::list_kinds(rows, account, None, 100).unwrap().into_iter()),
        "holds-on" => yes_no(explain(words, labels, facts).decision.is_allowed()),
        "decision" => explain(words, labels, facts).decision.code().to_owned(),
        "allowed-by" => listed(explain(words, labels, facts).allowed_by.iter().map(describe_grant)),
        "closest" => {
            let misses: Vec<_> = explain(words, labels, facts).closest.iter().map(describe_miss).collect();
            misses.join(", ")
        }
        _ => return None,
    })
}

/// The words after the verb are a principal, a whole permission and a resource.
fn explain(words: &Words<'_>, labels: &mut Labels, facts: Facts<'_>) -> Explanation {
    let principal = labels.principal(words.at(1));
    let permission = Permission::parse(words.at(2)).unwrap();
    let resource = parse_target(words.at(3));
    let question = Question {
        principal: &principal,
        permission: &permission,
        resource: Some(&resource),
        inputs: &no_inputs(),
    };
    decision::explain(facts, question).unwrap()
}

fn describe_grant(grant: &Grant) -> String {
    format!("{} on {}", grant.binding.key.role, grant.binding.key.on)
}

fn describe_miss(miss: &NearMiss) -> String {
    match miss {
        NearMiss::Expired(grant) => format!("expired {}", describe_grant(grant)),
        NearMiss::NotInherited(grant) => format!("not-inherited {}", describe_grant(grant)),
        NearMiss::Elsewhere(grant) => format!("elsewhere {}", describe_grant(grant)),
        NearMiss::Role(role) => format!("role {role}"),
    }
}

fn parse_target(text: &str) -> Target {
    Target::parse(text).unwrap()
}
