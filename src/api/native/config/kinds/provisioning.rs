//! The section `provisioning`.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::app::provisioning::settings::{NewToken, SettingsUpdate};
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{self, Provisioning, State};
use crate::domain::{GroupId, ProvisioningId, group};
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item, parse};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Kind, Scope, Section, Steps, new_id};
use crate::native::config::schema::Schema;
use crate::native::provisioning::body::{AttributeBody, ProvisioningPatch, ProvisioningRequest};
use crate::secret::Secret;

pub(super) struct ProvisionedClients;

impl Kind for ProvisionedClients {
    /// The settings say nothing about users. Requiring `iam:users:read` would stop exports that work without it.
    fn section(&self) -> Section {
        Section {
            name: "provisioning",
            about: "Outbound SCIM, by client ID.",
            is_single: false,
            permissions: &[permission::READ_CLIENTS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ProvisioningRequest>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Provisioning(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let defaults =
            json!({"profile": "generic", "groups": [], "attributes": [], "rejects_duplicates": false});
        let mut entries = Vec::new();
        for (client, row) in provisioning::list(scope.rows, scope.account)? {
            let settings = row.value;
            let is_unchecked =
                provisioning::allows_unchecked_creations(scope.rows, scope.account, &settings)?;
            let fields = json!({
                "url": settings.url.as_str(),
                "profile": settings.profile.name(),
                "state": settings.state.name(),
                "groups": scope.group_names(settings.groups.iter().copied())?,
                "attributes": settings.attributes.iter().map(AttributeBody::new).collect::<Vec<_>>(),
                "rejects_duplicates": provisioning::rejects_duplicates(scope.rows, scope.account, settings.id),
                // A file cannot set it, but a plan must show its end.
                "unchecked_creations": is_unchecked.then_some(true),
            });
            let entry =
                Entry::new(client.as_str(), Some(Object::Provisioning(client.clone())), fields, &defaults);
            entries.push(
                entry.unexported("unchecked_creations").with_secret("token", Some(settings.token.as_bytes())),
            );
        }
        Ok(entries)
    }

    fn compare_secrets<'c>(
        &self,
        scope: Scope<'_>,
        name: &str,
        object: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        let (Ok(client), Some(value)) = (ClientId::parse(name), object.get("token").and_then(Value::as_str))
        else {
            return Ok(Vec::new());
        };
        let Some(stored) = provisioning::find(scope.rows, scope.account, &client)? else {
            return Ok(Vec::new());
        };

        let token = NewToken::parse(&Secret::new(value.to_owned()));
        let is_stored = token.map_or(Ok(false), |token| {
            scope.app.has_provisioning_token(scope.account, &client, &stored.value, &token)
        })?;
        Ok(vec![ListedSecret::new("token", value, is_stored, Object::Provisioning(client).deletion())])
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let Scope { app, rows, account, .. } = scope;
        let client = ClientId::parse(item.name)?;
        let mut update = parse_update(scope, &client, item)?;

        let mut steps = Steps::default();
        if let Some(stored) = provisioning::find(rows, account, &client)? {
            drop_unchanged(scope, &client, &stored.value, &mut update)?;
            steps.warnings.extend(keep_removals_only(&stored.value, &mut update));
        } else if update.token.is_none() {
            // An export has no secrets, and must apply to an empty account.
            steps.warnings.push("has no `token`, so provisioning is not set up".to_owned());
            return Ok(steps);
        }

        steps.actions.push(app.set_provisioning(
            rows,
            account,
            &client,
            ProvisioningId::new(new_id()?),
            update,
        )?);
        Ok(steps)
    }

    fn effect(&self, _: Scope<'_>, _: &Object, change: &Change) -> Result<Option<String>, Problem> {
        if change.action == Verb::Delete {
            return Ok(Some(
                "its users will stay active in the application, and no leaver is deactivated".to_owned(),
            ));
        }

        let is_update = change.action == Verb::Update;
        let url = change.new_value("url").filter(|_| is_update);
        let url = url.map(|_| "all links will be forgotten, users stay active at the old URL, and without `state` it pauses");
        let state = match change.new_value("state").and_then(Value::as_str) {
            Some("active") => {
                Some("all users whom the access rule admits will be sent, and other linked users deactivated")
            }
            Some("paused") => Some("nothing is sent while it is paused, not even deactivations"),
            Some(_) | None => None,
        };
        let notes: Vec<&str> = url.into_iter().chain(state).collect();
        Ok((!notes.is_empty()).then(|| notes.join("; ")))
    }
}

fn parse_update(scope: Scope<'_>, client: &ClientId, item: Item<'_>) -> Result<SettingsUpdate, Problem> {
    let mut fields = item.fields.clone();
    for name in fields.get_mut("groups").and_then(Value::as_array_mut).into_iter().flatten() {
        scope.resolve_group(name, "groups")?;
    }

    let request: ProvisioningRequest = parse(&fields)?;
    ProvisioningPatch::from(request).parse(scope.rows, scope.account, client)
}

/// The same token is sealed differently each time, and the order of groups means nothing.
fn drop_unchanged(
    scope: Scope<'_>,
    client: &ClientId,
    stored: &Provisioning,
    update: &mut SettingsUpdate,
) -> Result<(), Problem> {
    if let Some(token) = &update.token
        && update.changes.url.as_ref() == Some(&stored.url)
        && scope.app.has_provisioning_token(scope.account, client, stored, token)?
    {
        update.token = None;
    }

    // A file cannot name the groups that a restored backup lacked.
    let mut existing = BTreeSet::new();
    for id in &stored.groups {
        existing.extend(group::find(scope.rows, scope.account, *id)?.map(|row| row.value.id));
    }
    let listed: BTreeSet<GroupId> = update.changes.groups.iter().flatten().copied().collect();
    if listed == existing {
        update.changes.groups = None;
    }
    Ok(())
}

/// A pipeline that runs after a restore must not reactivate the leavers whom the backup has enabled. Returns the warning.
fn keep_removals_only(stored: &Provisioning, update: &mut SettingsUpdate) -> Option<String> {
    if update.changes.state != Some(State::Active) || stored.state != State::RemovalsOnly {
        return None;
    }
    update.changes.state = Some(State::RemovalsOnly);

    let warning = "stays `removals_only`, as after a restore: disable the users who have left since the backup, then \
                   resume provisioning in the console or with the API";
    Some(warning.to_owned())
}
