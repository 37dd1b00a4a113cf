//! The section `identity_providers`.

use serde_json::{Value, json};

use crate::api::native::config::change::{Change, Verb};
use crate::api::native::config::entry::{Entry, Item, into_fields, is_same, parse, remove_defaults, without};
use crate::api::native::config::kind::{Kind, Scope, Section, Steps, new_id};
use crate::api::native::config::schema::Schema;
use crate::api::native::providers::ProviderView;
use crate::api::native::providers::request::{DEFAULT_CLAIM, ProviderRequest};
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::federation::{FederationCommand, GITHUB_API, ProviderId, ProviderKind, provider};
use crate::domain::{Action, ProviderUid, Rejection};
use crate::http::problem::Problem;
use crate::secret::Secret;

pub(super) struct Providers;

impl Kind for Providers {
    fn section(&self) -> Section {
        Section {
            name: "identity_providers",
            about: "Identity providers, by ID. `kind`, `name` and `client_id` are required.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ProviderRequest>().without(&["id"])
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Provider(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for provider in provider::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let shown = into_fields(json!(ProviderView::without_url(scope.rows, scope.account, &provider)?));
            let mut fields = without(shown, &["id", "last_failure", "created_at", "updated_at"]);
            if let Some(Value::Object(groups)) = fields.get_mut("groups") {
                remove_defaults(groups, &json!({"claim": DEFAULT_CLAIM}));
            }
            mapped_groups(fields.get_mut("groups")).try_for_each(|(_, group)| scope.name_groups(group))?;
            let has_secret = !scope.app.open_provider_secret(scope.account, &provider)?.expose().is_empty();
            let object = Some(Object::Provider(provider.reference()));
            let entry = Entry::new(provider.id.as_str(), object, fields.into(), &defaults(provider.kind));
            entries.push(
                entry.with_secret(
                    secret_field(provider.kind),
                    has_secret.then_some(provider.secret.as_bytes()),
                ),
            );
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let Scope { app, rows, account, .. } = scope;
        let kind = item.parse::<ProviderRequest>()?.kind()?;
        let mut fields = into_fields(defaults(kind));
        fields.extend(item.fields.clone());
        fields.insert("id".to_owned(), item.name.into());
        if let Some(stored) = item.stored {
            fields.retain(|name, value| !is_same(value, stored.fields.get(name).unwrap_or(&Value::Null)));
        }
        for (value, group) in mapped_groups(fields.get_mut("groups")) {
            scope.resolve_group(group, &format!("groups.map.{value}"))?;
        }
        let (request, mut steps) = (parse::<ProviderRequest>(&fields)?, Steps::default());
        let command = if let Some(stored) =
            provider::find(rows, account, &ProviderId::parse(item.name)?)?.map(|row| row.value)
        {
            let mut changes = request.parse(app, account, stored.kind, stored.uid)?.into_changes(&stored)?;
            if item.has_secret(secret_field(kind), app.open_provider_secret(account, &stored)?.expose()) {
                changes.secret = None;
            }
            FederationCommand::UpdateProvider { provider: stored.reference(), changes: Box::new(changes) }
        } else {
            let mut new = request.parse(app, account, kind, ProviderUid::new(new_id()?))?.into_new()?;
            // An export has no secrets, and must apply to an empty account.
            if new.settings.secret.is_none() {
                new.settings.secret =
                    Some(app.seal_provider_secret(account, new.uid, &Secret::new(String::new()))?);
                steps
                    .warnings
                    .push(format!("has no `{}`, so nobody can sign in there yet", secret_field(kind)));
            }
            FederationCommand::CreateProvider(Box::new(new))
        };
        if let Some(field) = ["name", "client_id"].into_iter().find(|field| !item.fields.contains_key(*field))
        {
            return Err(Rejection::invalid(field, "a value is required").into());
        }
        steps.actions.push(Action::Federation(command));
        Ok(steps)
    }

    fn effect(&self, _: Scope<'_>, _: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let effect = match (change.action, change.new_value("enabled")) {
            (Verb::Delete, _) => "its identities will be deleted, and its sessions revoked",
            (Verb::Update, Some(Value::Bool(false))) => "its sessions will be revoked",
            _ => return Ok(None),
        };
        Ok(Some(effect.to_owned()))
    }
}

fn defaults(kind: ProviderKind) -> Value {
    json!({
        "issuer": kind.default_issuer(),
        "api_url": (kind == ProviderKind::GitHub).then_some(GITHUB_API),
        "enabled": true,
        "scopes": kind.default_scopes(),
        "tenants": [],
        "domains": [],
        "create": false,
        "link": "confirm",
        "update_profile": true,
        "groups": null,
        "trust_mfa": false,
        "exclusive": false,
    })
}

fn secret_field(kind: ProviderKind) -> &'static str {
    if kind == ProviderKind::Apple { "private_key" } else { "client_secret" }
}

fn mapped_groups(groups: Option<&mut Value>) -> impl Iterator<Item = (&String, &mut Value)> {
    groups.and_then(|groups| groups.get_mut("map")?.as_object_mut()).into_iter().flatten()
}
