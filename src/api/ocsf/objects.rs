//! The objects that each class requires: who acted, from where, and on what.

use std::net::IpAddr;

use serde_json::{Value, json};

use super::PRODUCT;
use super::classes::{Activity, Class};
use crate::domain::Actor;
use crate::domain::access_policy::report::PolicyDetail;
use crate::domain::alert::{attempt, parse_detail};
use crate::domain::audit::AuditRecord;
use crate::domain::audit::changes::{Changes, Difference};
use crate::event_format::view_name;
use crate::events;
use crate::sentence::names::{Kind, Name, id_in};
use crate::sentence::{Sentence, phrases};

/// A record with its names. The methods write `null` for what is unknown.
pub(super) struct Objects<'r> {
    pub(super) record: &'r AuditRecord,
    pub(super) sentence: &'r Sentence,
    pub(super) uid: &'r str,
}

impl<'r> Objects<'r> {
    /// The activity, and the attributes of its class.
    pub(super) fn classify(&self) -> (Activity<'r>, Value) {
        let action = self.record.action.as_str();
        Activity::list(self.effective_action(), &self.record.detail)
            .into_iter()
            .find_map(|activity| Some((activity, self.of_class(activity.class)?)))
            .unwrap_or_else(|| (Activity::of_entity(action), self.entity()))
    }

    /// The event type that says what has happened, for those that stand for several activities.
    fn effective_action(&self) -> &'r str {
        match self.record.action.as_str() {
            "user.set-password" if self.is_password_reset() => "password-reset.complete",
            "role.set" if self.only_removed_roles().is_some() => "role.unassign",
            other => other,
        }
    }

    /// Whether the new password was set without the old one. Of an import or an LDAP server, that is unknown.
    fn is_password_reset(&self) -> bool {
        let AuditRecord { by, target, detail, .. } = self.record;
        match (detail.as_str(), by) {
            ("password-reset.complete" | "recovery.complete", _) => true,
            ("import" | "ldap", _) | (_, Actor::Anonymous) => false,
            (_, Actor::SignedIn { principal, .. }) => principal.to_string() != *target,
            (_, Actor::System | Actor::KeyHolder(_)) => true,
        }
    }

    /// The roles that a `role.set` has removed, if it has assigned none.
    fn only_removed_roles(&self) -> Option<&'r [String]> {
        let Changes { changes, is_continued, .. } = &self.sentence.changes;
        let Difference::List { added, removed } = &changes.first()?.difference else { return None };
        (self.record.action == "role.set" && added.is_empty() && !is_continued).then_some(removed.as_slice())
    }

    pub(super) fn request(&self) -> Value {
        let agent = self.record.origin.agent.as_ref().map(|agent| json!({"user_agent": agent}));
        json!({"actor": self.actor(), "src_endpoint": self.source(), "http_request": agent})
    }

    /// `None` if the record lacks an object that the class requires.
    fn of_class(&self, class: Class) -> Option<Value> {
        let user = self.principal().map(write_user);

        Some(match class {
            Class::DetectionFinding => self.finding(),
            Class::Authentication => self.authentication(),
            Class::EntityManagement => self.entity(),
            Class::Api => self.api_call(),
            Class::AccountChange => json!({"user": user?}),
            Class::UserAccess => {
                json!({"user": user?, "privileges": self.privileges(), "resource": self.resource()})
            }
            Class::GroupManagement => {
                let group = self.target(Kind::Group).or_else(|| self.target(Kind::Organization))?;
                json!({
                    "group": {"uid": group.id, "name": group.text},
                    "user": user,
                    "privileges": self.privileges(),
                    "resource": self.resource(),
                })
            }
        })
    }

    fn authentication(&self) -> Value {
        // A rejected request chooses the rest of such a target, so it could name anybody.
        let is_trusted = !self.record.action.starts_with("client.refuse");
        let named = self.principal().filter(|_| is_trusted);
        // An administrator may have ended the session of a user whom the record does not name.
        let is_own = self.record.action != "session.end"
            || self.session() == id_in(&self.record.target, "session/").map(str::to_owned);
        let actor = Some(&self.sentence.actor).filter(|actor| is_own && actor.is_principal());

        let user = named.or(actor).map_or_else(write_unknown_user, write_user);
        let session =
            id_in(&self.record.target, "session/").filter(|_| is_trusted).map(|id| json!({"uid": id}));
        let service = match self.target(Kind::Client) {
            Some(client) => json!({"uid": client.id, "name": client.text}),
            None => json!({"name": PRODUCT}),
        };
        let is_sign_in = self.record.action == "session.open" && self.record.success;
        let is_mfa = phrases::is_mfa(&self.record.detail).filter(|_| is_sign_in);
        json!({"user": user, "service": service, "session": session, "is_mfa": is_mfa})
    }

    fn finding(&self) -> Value {
        let action = self.record.action.as_str();
        let (users, attempts) = parse_detail(&self.record.detail).unzip();

        json!({
            "finding_info": {"uid": self.uid, "title": events::label(action), "desc": self.sentence.text(), "types": [action]},
            "resources": self.resources(),
            "evidences": [{
                "src_endpoint": self.source(),
                "user": self.principal().map(write_user),
                "data": {"users": users, "attempts": attempts, "user_agent": self.record.origin.agent},
            }],
        })
    }

    fn api_call(&self) -> Value {
        let AuditRecord { action, target, .. } = self.record;
        // The target of `denied` begins with the method and the route.
        let operation = if action == "denied" {
            target.split(' ').take(2).collect::<Vec<_>>().join(" ")
        } else {
            action.clone()
        };

        json!({
            "api": {"operation": operation, "service": {"name": PRODUCT}},
            "actor": self.actor().unwrap_or_else(|| json!({"user": write_unknown_user()})),
            "src_endpoint": self.source().unwrap_or_else(|| json!({"name": "unknown"})),
            "resources": self.resources(),
        })
    }

    fn entity(&self) -> Value {
        let AuditRecord { action, target, .. } = self.record;
        let noun = action.split('.').next().unwrap_or_default();

        let name = if target.is_empty() { noun } else { target.as_str() };
        let entity = self
            .sentence
            .targets
            .first()
            .map_or_else(|| json!({"type": noun.replace('-', "_"), "name": name}), write_object);
        json!({"entity": entity})
    }

    fn actor(&self) -> Option<Value> {
        let actor = &self.sentence.actor;
        let session = self.session().map(|id| json!({"uid": id}));
        (actor.kind != Kind::Anonymous).then(|| json!({"user": write_user(actor), "session": session}))
    }

    /// The session of the actor.
    fn session(&self) -> Option<String> {
        if let Actor::SignedIn { session, .. } = &self.record.by { Some(session.to_string()) } else { None }
    }

    /// If a policy has judged another address, the request's is that of a proxy or of an application's server.
    fn source(&self) -> Option<Value> {
        let judged = PolicyDetail::of(self.record).and_then(|detail| detail.address?.parse::<IpAddr>().ok());
        let address = judged.or_else(|| attempt::address_of(&self.record.origin))?;
        Some(json!({"ip": address.to_canonical().to_string()}))
    }

    fn privileges(&self) -> Vec<&'r str> {
        if self.record.action.starts_with("operator.") {
            return vec!["operator"];
        }
        if let Some(removed) = self.only_removed_roles() {
            return removed.iter().map(String::as_str).collect();
        }
        self.sentence
            .targets
            .iter()
            .filter(|name| name.kind == Kind::Role)
            .map(|role| role.id.as_str())
            .collect()
    }

    /// The resource of a binding.
    fn resource(&self) -> Option<Value> {
        self.record.target.split_once(" on ").map(|(_, resource)| json!({"uid": resource}))
    }

    fn resources(&self) -> Vec<Value> {
        self.sentence.targets.iter().map(write_object).collect()
    }

    fn principal(&self) -> Option<&'r Name> {
        self.sentence.targets.iter().find(|name| name.is_principal())
    }

    fn target(&self, kind: Kind) -> Option<&'r Name> {
        self.sentence.targets.iter().find(|name| name.kind == kind)
    }
}

fn write_object(name: &Name) -> Value {
    let view = view_name(name);
    json!({"type": view.r#type, "uid": view.id, "name": view.login.or(view.name)})
}

fn write_user(name: &Name) -> Value {
    let view = view_name(name);
    let (type_id, kind) = match view.r#type.as_str() {
        "user" => (1, "User"),
        "system" => (3, "System"),
        other => (99, other),
    };

    let login = view.login.as_ref().or(view.name.as_ref());
    let full_name = view.name.as_ref().filter(|text| Some(*text) != login);
    json!({"type_id": type_id, "type": kind, "uid": view.id, "name": login, "full_name": full_name})
}

/// It has no name, because a real user could have any.
fn write_unknown_user() -> Value {
    json!({"type_id": 0, "type": "Unknown", "uid": "unknown"})
}
