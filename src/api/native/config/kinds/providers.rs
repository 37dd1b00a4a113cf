//! The section `identity_providers`.

use serde_json::{Value, json};

use crate::app::federation::saml::ProviderMetadata;
use crate::auth::token;
use crate::domain::authority::permission;
use crate::domain::compatibility::must_export_switch;
use crate::domain::configuration::Object;
use crate::domain::directory::ldap::{Ldap, LdapOptions, Preset};
use crate::domain::federation::{
    GITHUB_API, OAuthKind, ProtocolChanges, ProviderChanges, ProviderId, ProviderKind, enforcement, provider,
    routing,
};
use crate::domain::{Action, ProviderUid, Rejection, Sealed};
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item, into_fields, is_same, parse, remove_defaults, without};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Kind, Scope, Section, Steps, new_id};
use crate::native::config::schema::Schema;
use crate::native::providers::ProviderView;
use crate::native::providers::request::{DEFAULT_CLAIM, ProviderRequest};
use crate::secret::Secret;

pub(super) struct Providers;

impl Kind for Providers {
    fn section(&self) -> Section {
        Section {
            name: "identity_providers",
            about: "Identity providers, by ID. `kind` and `name` are required, and with OAuth `client_id`.",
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
            remove_defaults(&mut fields, &json!({"route_by_domain": true, "enforce_for_domains": false}));
            if let Some(preset) = provider.ldap().map(|ldap| ldap.preset) {
                let filters =
                    json!({"users_filter": preset.users_filter(), "groups_filter": preset.groups_filter()});
                remove_defaults(&mut fields, &filters);
            }
            if let Some(Value::Object(groups)) = fields.get_mut("groups") {
                remove_defaults(groups, &json!({"claim": DEFAULT_CLAIM}));
            }
            mapped_groups(fields.get_mut("groups")).try_for_each(|(_, group)| scope.name_groups(group))?;
            let has_secret = !scope.app.open_provider_secret(scope.account, &provider)?.expose().is_empty();
            let object = Some(Object::Provider(provider.reference()));
            let entry = Entry::new(provider.id.as_str(), object, fields.into(), &defaults(provider.kind()));

            let is_routed = routing::is_routed(scope.rows, scope.account, &provider)?;
            let has_effect = provider.is_exclusive && provider.has_sign_in_page();
            let is_exported = has_effect && must_export_switch(scope.rows, !is_routed)?;
            let entry = entry.with_switch("route_by_domain", is_exported.then_some(is_routed));
            let covers_domains = enforcement::of(scope.rows, scope.account, provider.uid)?.covers_domains;
            let entry = entry.with_switch("enforce_for_domains", covers_domains.then_some(true));
            entries.push(match secret_field(provider.kind()).zip(provider.protocol.secret()) {
                Some((field, sealed)) => entry.with_secret(field, has_secret.then_some(sealed.as_bytes())),
                None => entry,
            });
        }
        Ok(entries)
    }

    fn compare_secrets<'c>(
        &self,
        scope: Scope<'_>,
        name: &str,
        object: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        let Ok(id) = ProviderId::parse(name) else { return Ok(Vec::new()) };
        let Some(stored) = provider::find(scope.rows, scope.account, &id)?.map(|row| row.value) else {
            return Ok(Vec::new());
        };
        let secret = scope.app.open_provider_secret(scope.account, &stored)?;

        // The listed `kind` chooses the field, and may differ from the stored one.
        let compare = |field: &'static str| {
            let value = object.get(field)?.as_str()?;
            let is_stored = token::is_same_secret(value.as_bytes(), secret.expose());
            Some(ListedSecret::new(field, value, is_stored, Object::Provider(stored.reference()).deletion()))
        };
        Ok(["bind_password", "client_secret", "private_key"].into_iter().filter_map(compare).collect())
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let Scope { app, rows, account, .. } = scope;
        let kind = item.parse::<ProviderRequest>()?.kind()?;
        let mut fields = into_fields(defaults(kind));
        if let Some(Value::String(xml)) = item.fields.get("metadata").filter(|_| kind == ProviderKind::Saml) {
            let default = ProviderMetadata::parse("metadata", xml)?.wants_signed_requests;
            fields.insert("sign_requests".to_owned(), default.into());
        }
        // The binding belongs to the URL, so its default applies only to one that the file lists.
        if item.fields.contains_key("metadata") || !item.fields.contains_key("sso_url") {
            fields.remove("sso_binding");
        }
        fields.extend(item.fields.clone());
        fields.insert("id".to_owned(), item.name.into());
        // Fields win over `metadata`, so with it they count even if they are unchanged.
        if let Some(stored) = item.stored.filter(|_| !item.fields.contains_key("metadata")) {
            fields
                .retain(|name, value| !is_same(name, value, stored.fields.get(name).unwrap_or(&Value::Null)));
        }
        for (value, group) in mapped_groups(fields.get_mut("groups")) {
            scope.resolve_group(group, &format!("groups.map.{value}"))?;
        }
        let request = parse::<ProviderRequest>(&fields)?;
        let mut steps = Steps { warnings: request.list_warnings(), ..Steps::default() };
        let command = if let Some(stored) =
            provider::find(rows, account, &ProviderId::parse(item.name)?)?.map(|row| row.value)
        {
            let parsed = request.parse(app, account, stored.kind(), stored.uid)?;
            let options = parsed.changed_options(rows, account)?;
            let mut changes = parsed.into_changes(&stored)?;
            // Another server needs the password again, even if it is the same.
            let is_moved = matches!((stored.ldap(), &changes.protocol), (Some(ldap), Some(ProtocolChanges::Ldap(new))) if ldap.is_moved_by(new));
            if let Some((field, secret)) = new_secret(kind, &mut changes).filter(|_| !is_moved)
                && item.has_secret(field, app.open_provider_secret(account, &stored)?.expose())
            {
                *secret = None;
            }
            // Otherwise the file would bring back a certificate that the provider has withdrawn since.
            if let Some(ProtocolChanges::Saml(saml)) = &mut changes.protocol
                && let Some(url) = stored.saml().and_then(|stored| stored.metadata_url.as_ref())
                && saml.metadata_url.as_ref().is_none_or(|listed| listed.as_ref() == Some(url))
                && saml.certificates.take().is_some()
                && fields.contains_key("certificates")
            {
                steps
                    .warnings
                    .push("keeps its `certificates`, because they follow its `metadata_url`".to_owned());
            }
            options.update_provider(stored.reference(), changes)
        } else {
            let parsed = request.parse(app, account, kind, ProviderUid::new(new_id()?))?;
            let options = parsed.new_options();
            let mut new = parsed.into_new()?;
            // An export has no secrets, and must apply to an empty account.
            let is_anonymous =
                kind == ProviderKind::Ldap && item.fields.get("bind_dn").is_none_or(Value::is_null);
            if let Some((field, secret @ None)) =
                new_secret(kind, &mut new.settings).filter(|_| !is_anonymous)
            {
                *secret = Some(app.seal_provider_secret(account, new.uid, &Secret::new(String::new()))?);
                steps.warnings.push(format!("has no `{field}`, so nobody can sign in there yet"));
            }
            options.create_provider(new)
        };
        if let Some(field) = required(kind).iter().find(|field| !item.fields.contains_key(**field)) {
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
    let mut all = into_fields(json!({
        "enabled": true,
        "domains": [],
        "create": false,
        "link": "confirm",
        "update_profile": true,
        "groups": null,
        "trust_mfa": false,
        "exclusive": false,
        "exempt_emails": [],
        "hidden": false,
    }));
    all.extend(into_fields(match kind {
        ProviderKind::Ldap => json!({
            "preset": Preset::default().name(),
            "ca_certificates": [],
            "bind_dn": null,
            "users_filter": null,
            "groups_base": null,
            "groups_filter": null,
            "attributes": {},
            "sync_minutes": Ldap::DEFAULT_SYNC_MINUTES,
            "poll_seconds": LdapOptions::DEFAULT_POLL_SECONDS,
            "max_sync_age_minutes": 0,
            "user_attributes": {},
            "follow_all_nesting": false,
            "change_passwords": false,
            "assume_strict_lockout": false,
            "password_url": null,
            "migrate_passwords": false,
        }),
        ProviderKind::OAuth(kind) => json!({
            "issuer": kind.default_issuer(),
            "api_url": (kind == OAuthKind::GitHub).then_some(GITHUB_API),
            "scopes": kind.default_scopes(),
            "tenants": [],
        }),
        ProviderKind::Saml => json!({
            "metadata_url": null,
            "sso_binding": "redirect",
            "subject_attribute": null,
            "attributes": {},
            "sign_requests": false,
            "encrypt": false,
        }),
    }));
    all.into()
}

/// The fields without a default, which a file must have even if the provider exists.
const fn required(kind: ProviderKind) -> &'static [&'static str] {
    match kind {
        ProviderKind::Ldap => &["name", "urls", "users_base"],
        ProviderKind::OAuth(_) => &["name", "client_id"],
        ProviderKind::Saml => &["name"],
    }
}

const fn secret_field(kind: ProviderKind) -> Option<&'static str> {
    match kind {
        ProviderKind::Ldap => Some("bind_password"),
        ProviderKind::OAuth(kind) => Some(kind.secret_field()),
        ProviderKind::Saml => None,
    }
}

/// The name of the secret's field, and its place in the changes.
fn new_secret(
    kind: ProviderKind,
    changes: &mut ProviderChanges,
) -> Option<(&'static str, &mut Option<Sealed>)> {
    secret_field(kind).zip(changes.protocol.as_mut()?.secret_mut())
}

fn mapped_groups(groups: Option<&mut Value>) -> impl Iterator<Item = (&String, &mut Value)> {
    groups.and_then(|groups| groups.get_mut("map")?.as_object_mut()).into_iter().flatten()
}
