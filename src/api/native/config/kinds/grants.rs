//! The fields `roles`, `bindings` and `resource_bindings` of groups and service accounts.
//!
//! # Why `resource_bindings` is special
//! Applications bind roles on single resources, such as when a user shares a record with a group. Neither listing the group nor
//! applying an old export may delete these. So the field is never exported, and its absence does not mean none.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::read_budget::charge_memory;
use crate::domain::Rejection;
use crate::domain::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::domain::configuration::Object;
use crate::http::json::set;
use crate::http::problem::Problem;
use crate::native::config::entry::Entry;
use crate::native::config::kind::{Scope, Steps};
use crate::native::references;

type RolesByTarget = BTreeMap<String, Vec<String>>;

/// Bindings that expire are never read or deleted.
#[derive(Deserialize, ToSchema)]
pub(super) struct Grants {
    /// The names of its roles.
    #[serde(default)]
    pub(super) roles: Vec<String>,
    /// Its roles on all resources of a type, such as `record/*: [viewer]`.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, Vec<String>>)]
    bindings: RolesByTarget,
    /// Its roles on single resources, such as `record/42: [owner]`. If the field is absent, they stay as they are.
    #[schema(value_type = Option<BTreeMap<String, Vec<String>>>)]
    resource_bindings: Option<RolesByTarget>,
}

/// The most members that a warning counts.
pub(super) const COUNTED: usize = 1_000;

impl Grants {
    pub(super) const NONE: Self =
        Self { roles: Vec::new(), bindings: BTreeMap::new(), resource_bindings: Some(BTreeMap::new()) };

    /// The entry of a grantee that also has these fields.
    pub(super) fn entry(
        scope: Scope<'_>,
        (name, object, grantee): (&str, Object, Grantee),
        mut fields: Value,
        mut defaults: Value,
    ) -> Result<Entry, Rejection> {
        let (mut on_types, mut on_resources) = (RolesByTarget::new(), RolesByTarget::new());
        for key in permanent(scope, grantee)? {
            let roles = if is_single(&key.on) { &mut on_resources } else { &mut on_types };
            roles.entry(key.on.to_string()).or_default().push(key.role.to_string());
            charge_memory(scope.account);
        }
        for (field, value, default) in [
            ("roles", json!(on_types.remove("*").unwrap_or_default()), json!([])),
            ("bindings", json!(on_types), json!({})),
            (RESOURCE_BINDINGS, on_resources.into_iter().collect::<Value>(), json!({})),
        ] {
            set(&mut fields, field, value);
            set(&mut defaults, field, default);
        }
        Ok(Entry::new(name, Some(object), fields, &defaults).unexported(RESOURCE_BINDINGS))
    }

    pub(super) fn write(&self, scope: Scope<'_>, grantee: Grantee, steps: &mut Steps) -> Result<(), Problem> {
        let mut old = permanent(scope, grantee)?;
        old.retain(|key| self.resource_bindings.is_some() || !is_single(&key.on));
        let mut new = BTreeSet::new();
        let mut add = |on: &Target, names: &[String], field: &str| {
            for name in names {
                let key = BindingKey { grantee, on: on.clone(), role: references::role(name, field)? };
                // The root user can assign a role that does not exist. In a file, a new one of these is a typing error.
                if !old.contains(&key) {
                    scope.role(name, field)?;
                }
                new.insert(key);
            }
            Ok::<_, Problem>(())
        };
        add(&Target::all(), &self.roles, "roles")?;
        for (field, listed, rule) in [
            (
                "bindings",
                Some(&self.bindings),
                "must be a type, such as `record/*`: `resource_bindings` has resources",
            ),
            (RESOURCE_BINDINGS, self.resource_bindings.as_ref(), "must be a resource, such as `record/42`"),
        ] {
            let is_valid = |on: &Target| !on.is_all() && is_single(on) == (field == RESOURCE_BINDINGS);
            for (target, roles) in listed.into_iter().flatten() {
                let path = format!("{field}.{target}");
                let on = Target::parse(target).ok().filter(is_valid);
                add(&on.ok_or_else(|| Rejection::invalid(&path, rule))?, roles, &path)?;
            }
        }
        for key in &new - &old {
            steps.actions.push(key.create(None)?);
        }
        steps.revocations.extend((&old - &new).into_iter().map(BindingKey::delete));
        Ok(())
    }
}

const RESOURCE_BINDINGS: &str = "resource_bindings";

fn is_single(on: &Target) -> bool {
    on.whole_type().is_some_and(|whole| whole != *on)
}

fn permanent(scope: Scope<'_>, grantee: Grantee) -> Result<BTreeSet<BindingKey>, Rejection> {
    let all = binding::list(scope.rows, scope.account, &Filter::of_grantee(grantee), None, usize::MAX)?;
    Ok(all.into_iter().filter(|one| one.validity.expires_at.is_none()).map(|one| one.key).collect())
}

/// Such as "3 members"; `None` for nobody.
pub(super) fn counted(members: usize) -> Option<String> {
    match members {
        0 => None,
        1 => Some("1 member".to_owned()),
        2..COUNTED => Some(format!("{members} members")),
        _ => Some(format!("{COUNTED} or more members")),
    }
}
