//! The events of the audit log, each declared once. The console, webhook subscriptions, the CLI and
//! `docs/reference/audit-events.md` read them from here.
//!
//! A sentence has alternatives, separated by ` | `. The first one whose placeholders all have a value is used.
//!
//! | placeholder | value |
//! |---|---|
//! | `{actor}` | who did it |
//! | `{user}`, `{other}` | the users and service accounts in the target; `{other}` has no value if that is the actor |
//! | `{client}`, `{directory}`, `{provider}`, `{group}`, `{organization}`, `{role}`, `{webhook}`, `{node}`, `{recipient}` | these objects in the target |
//! | `{parent}`, `{child}` | the first and the second group in the target |
//! | `{source}` | the identity provider whose group mapping has caused the record |
//! | `{the group}` and so on | the same after their noun: "the group On-call" |
//! | `{changes}`, `{admission}` | what has changed; `{admission}` only if that is who may use an application |
//! | others | texts from the record, see `Sentence` |

mod account;
mod applications;
mod cluster;
mod decisions;
mod key_accounts;
mod messages;
mod mfa;
mod organizations;
mod roles;
mod services;
mod sign_ins;
mod users;

/// A kind of audit record.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    /// The `action` of its records.
    pub name: &'static str,
    pub label: &'static str,
    /// A symbol of `ui/icons.svg`.
    pub icon: &'static str,
    /// The usual form of the target, for the reference.
    pub target: &'static str,
    /// The sentence for a success.
    pub done: Option<&'static str>,
    /// The sentence for a failure, or for a warning that is recorded as a success.
    pub failed: Option<&'static str>,
    /// Set if the detail lists changes: the field of the entries that it adds and removes without naming one.
    pub changes: Option<&'static str>,
}

/// The events under one heading of the reference.
#[derive(Clone, Copy, Debug)]
pub struct Section {
    pub title: &'static str,
    pub events: &'static [Event],
}

pub const SECTIONS: [Section; 12] = [
    sign_ins::SECTION,
    users::SECTION,
    mfa::SECTION,
    roles::SECTION,
    organizations::SECTION,
    services::SECTION,
    applications::SECTION,
    messages::SECTION,
    account::SECTION,
    key_accounts::SECTION,
    cluster::SECTION,
    decisions::SECTION,
];

impl Event {
    const fn new(name: &'static str, label: &'static str, icon: &'static str) -> Self {
        Self { name, label, icon, target: "", done: None, failed: None, changes: None }
    }

    const fn target(self, target: &'static str) -> Self {
        Self { target, ..self }
    }

    const fn done(self, sentence: &'static str) -> Self {
        Self { done: Some(sentence), ..self }
    }

    const fn changes(self) -> Self {
        self.changes_of("entries")
    }

    const fn changes_of(self, field: &'static str) -> Self {
        Self { changes: Some(field), ..self }
    }

    const fn failed(self, sentence: &'static str) -> Self {
        Self { failed: Some(sentence), ..self }
    }
}

/// All events, in the order of the reference.
pub fn all() -> impl Iterator<Item = &'static Event> {
    SECTIONS.into_iter().flat_map(|section| section.events)
}

/// `None` for an action of a newer release.
pub fn find(action: &str) -> Option<&'static Event> {
    all().find(|event| event.name == action)
}

/// The label of an action. An unknown action stays as it is.
pub fn label(action: &str) -> &str {
    find(action).map_or(action, |event| event.label)
}

/// The events of the log `checks`, which the types of a webhook cannot select.
pub fn decisions() -> impl Iterator<Item = &'static Event> {
    decisions::SECTION.events.iter()
}

/// Whether the action is one of [`decisions`].
pub fn is_decision(action: &str) -> bool {
    decisions().any(|event| event.name == action)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::ui::icons::symbol;

    #[test]
    fn each_event_is_declared_once_with_an_icon_and_a_sentence() {
        let mut names = BTreeSet::new();
        for event in all() {
            assert!(names.insert(event.name), "{} is declared twice", event.name);
            assert!(symbol(event.icon).is_some(), "{} has an unknown icon", event.name);
            let is_update = event.name.rsplit('.').next() == Some("update");
            assert!(event.changes.is_some() || !is_update, "{} does not show its changes", event.name);
            assert!(event.done.or(event.failed).is_some(), "{} has no sentence", event.name);
        }
    }

    #[test]
    fn an_unknown_action_is_its_own_label() {
        assert_eq!(label("role.grant"), "Permission added to a role");
        assert_eq!(label("new.thing"), "new.thing");
    }
}
