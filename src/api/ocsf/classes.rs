//! The class and the activity of each event type.

use serde_json::{Value, json};

use crate::domain::audit::ACTIVE_FACTOR;
use crate::events;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    DetectionFinding,
    AccountChange,
    Authentication,
    EntityManagement,
    UserAccess,
    GroupManagement,
    Api,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Activity<'a> {
    pub(super) class: Class,
    id: u32,
    name: &'a str,
}

const OTHER: u32 = 99;

/// The first line counts that has the event type, and whose class finds its objects in the record. A final `*` matches any ending.
#[rustfmt::skip]
pub(super) const ACTIVITIES: &[(Class, u32, &str, &str)] = &[
    (Class::DetectionFinding, 1, "Create", "alert.password_spraying alert.repeated_failures session.end-on-reuse client.end-on-reuse factor.maybe-copied"),
    (Class::Authentication, 1, "Logon", "session.open session.refuse session.deny factor.refuse ldap.bind identity-provider.refuse"),
    (Class::Authentication, 1, "Logon", "client.sign-in client.open-session client.refuse* session.rate-limit hook.deny hook.fail"),
    (Class::Authentication, 2, "Logoff", "session.end session.end-all token.revoke client.void-tokens"),
    (Class::Authentication, 6, "Preauth", "session.challenge sign-in-code.request factor-code.request sms-code.request"),
    (Class::Authentication, OTHER, "Other", "session.* user.prove-password client.decide-device client.request-device access-policy.report hook.report"),
    (Class::AccountChange, 1, "Create", "user.create user.create-first-admin user.register user.import service-account.create"),
    (Class::AccountChange, 2, "Enable", "user.enable service-account.enable"),
    (Class::AccountChange, 3, "Password Change", "user.set-password"),
    (Class::AccountChange, 4, "Password Reset", "password-reset.complete recovery.complete"),
    (Class::AccountChange, 5, "Disable", "user.disable service-account.disable"),
    (Class::AccountChange, 6, "Delete", "user.delete service-account.delete"),
    (Class::AccountChange, 9, "Lock", "user.lock"),
    (Class::AccountChange, 10, "MFA Factor Enable", "factor.confirm factor.add"),
    (Class::AccountChange, 11, "MFA Factor Disable", "factor.remove factor.reset"),
    (Class::AccountChange, OTHER, "Other", "user.* service-account.* factor.* device.* email.* identity.* credentials.* invitation.accept"),
    (Class::AccountChange, OTHER, "Other", "api-key.* user-key.* app-password.* password-link.* sign-in-link.* recovery-codes.*"),
    (Class::GroupManagement, 1, "Assign Privileges", "binding.create"),
    (Class::GroupManagement, 2, "Revoke Privileges", "binding.delete"),
    (Class::GroupManagement, 3, "Add User", "group.add-member organization.add-member organization.add-group-member"),
    (Class::GroupManagement, 4, "Remove User", "group.remove-member organization.remove-member organization.remove-group-member"),
    (Class::GroupManagement, 5, "Delete", "group.delete organization.delete organization.delete-group"),
    (Class::GroupManagement, 6, "Create", "group.create organization.create organization.create-group"),
    (Class::GroupManagement, OTHER, "Other", "group.* access-request.activate access-request.approve access-request.cancel access-request.create access-request.deny access-request.expire"),
    (Class::GroupManagement, OTHER, "Other", "organization.set-member organization.set-group-roles organization.accept-invitation organization.update-group"),
    (Class::UserAccess, 1, "Assign Privileges", "role.assign role.set binding.create operator.set"),
    (Class::UserAccess, 2, "Revoke Privileges", "role.unassign binding.delete operator.remove"),
    (Class::Api, 2, "Read", "check.* list.* read.* audit.read token.introspect access.export access-review.export access-request.export account.export"),
    (Class::Api, OTHER, "Other", "denied access-policy.deny"),
];

impl<'a> Activity<'a> {
    /// The lines of [`ACTIVITIES`] that have this event type.
    pub(super) fn list(action: &'a str, detail: &str) -> Vec<Self> {
        // An app or a phone protects nobody until it is confirmed.
        if action == "factor.add" && detail != ACTIVE_FACTOR {
            return vec![Self::other(Class::AccountChange, action)];
        }

        let lines =
            ACTIVITIES.iter().filter(|(.., patterns)| patterns.split(' ').any(|one| is_match(one, action)));
        lines
            .map(
                |&(class, id, name, _)| {
                    if id == OTHER { Self::other(class, action) } else { Self { class, id, name } }
                },
            )
            .collect()
    }

    /// All other records change an entity, and their verb says how.
    pub(super) fn of_entity(action: &'a str) -> Self {
        let class = Class::EntityManagement;
        let (id, name) = match action.rsplit('.').next().unwrap_or_default() {
            "create" | "add" | "issue" | "register" => (1, "Create"),
            "update" | "set" | "rotate" | "apply" => (3, "Update"),
            "delete" | "remove" | "revoke" => (4, "Delete"),
            _ if action.starts_with("role.") => (3, "Update"),
            "disable" => (9, "Disable"),
            "activate" => (10, "Activate"),
            "pause" => (12, "Suspend"),
            "resume" => (13, "Resume"),
            _ => return Self::other(class, action),
        };
        Self { class, id, name }
    }

    /// OCSF wants the source's own name for an activity that it lacks.
    pub(super) fn other(class: Class, action: &'a str) -> Self {
        Self { class, id: OTHER, name: events::label(action) }
    }

    pub(super) fn attributes(self) -> Value {
        const IAM: &str = "Identity & Access Management";
        let (uid, class, category): (u32, _, _) = match self.class {
            Class::DetectionFinding => (2004, "Detection Finding", "Findings"),
            Class::AccountChange => (3001, "Account Change", IAM),
            Class::Authentication => (3002, "Authentication", IAM),
            Class::EntityManagement => (3004, "Entity Management", IAM),
            Class::UserAccess => (3005, "User Access Management", IAM),
            Class::GroupManagement => (3006, "Group Management", IAM),
            Class::Api => (6003, "API Activity", "Application Activity"),
        };
        let caption = if self.id == OTHER { "Other" } else { self.name };

        json!({
            "category_uid": uid / 1000,
            "category_name": category,
            "class_uid": uid,
            "class_name": class,
            "activity_id": self.id,
            "activity_name": self.name,
            "type_uid": uid * 100 + self.id,
            "type_name": format!("{class}: {caption}"),
        })
    }
}

pub(super) fn is_match(pattern: &str, action: &str) -> bool {
    pattern.strip_suffix('*').map_or(action == pattern, |beginning| action.starts_with(beginning))
}
