//! The field `requests` in the section `groups`.

use serde_json::{Value, json};

use crate::domain::access_request::{AccessRequestCommand, Eligible, settings};
use crate::domain::effective::GroupRight;
use crate::domain::{Action, GroupId, Rejection};
use crate::http::problem::Problem;
use crate::native::access_requests::settings::RequestsField;
use crate::native::config::change::Change;
use crate::native::config::entry::member;
use crate::native::config::kind::Scope;

pub(super) fn read(scope: Scope<'_>, group: GroupId) -> Result<Value, Rejection> {
    let mut field = json!(RequestsField::read(scope.rows, scope.account, group)?);
    if let Some(eligible) = field.get_mut("eligible") {
        scope.name_groups(eligible)?;
    }
    Ok(field)
}

/// `check_adoption` gets the groups whose users could activate this one.
pub(super) fn write(
    scope: Scope<'_>,
    group: GroupId,
    listed: Option<&RequestsField>,
    check_adoption: impl Fn(GroupRight, &[GroupId]) -> Result<(), Problem>,
) -> Result<Vec<Action>, Problem> {
    let new = listed.map(|one| one.parse_with(|name, field| scope.group(name, field))).transpose()?;
    if let Some(new) = &new
        && let Eligible::Groups(eligible) = &new.eligible
        && !new.needs_approval
    {
        check_adoption(GroupRight::Activation(group), &eligible.iter().copied().collect::<Vec<_>>())?;
    }

    // A cluster of an earlier feature level would reject even a command without an effect.
    let mut actions = Vec::new();
    if settings::of(scope.rows, scope.account, group)? != new {
        actions.push(Action::AccessRequest(AccessRequestCommand::Configure { group, settings: new }));
    }
    actions.extend(listed.and_then(|one| one.change_strict_mfa(scope.rows, scope.account, group)));
    Ok(actions)
}

pub(super) fn describe_effect(change: &Change) -> Option<&'static str> {
    let new = change.new_value("requests")?;
    if new.is_null() {
        return Some("its pending requests and its activations will be canceled");
    }
    (member(new, "approval").as_bool() == Some(false))
        .then_some("eligible users can activate it without approval")
}
