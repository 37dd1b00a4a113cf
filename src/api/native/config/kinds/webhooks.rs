//! The section `webhooks`.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::webhooks::NewHeader;
use crate::auth::mint::Mint;
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::webhook::{
    self, NewWebhook, Options, WebhookChanges, WebhookCommand, WebhookStatus, WebhookUrl,
};
use crate::domain::{Rejection, WebhookId};
use crate::event_format::EventFormat;
use crate::event_types;
use crate::http::problem::Problem;
use crate::native::config::entry::{Entry, Item};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Kind, Scope, Section, Steps, new_id};
use crate::native::config::schema::Schema;
use crate::native::webhooks::{WantedState, action, labels, option_changes};
use crate::secret::Secret;

pub(super) struct Webhooks;

#[derive(Deserialize, ToSchema)]
struct WebhookFields {
    /// The event types that it receives, such as `user.create` or `user.*`: at most 50. Default: all.
    #[serde(default)]
    types: Vec<String>,
    /// `active` (the default) or `paused`. A webhook that the cluster has disabled counts as active, and stays disabled.
    state: Option<WantedState>,
    /// The signing secret: `whsec_` and 24 to 64 random bytes in base64. If the field is absent, the stored secret stays.
    #[schema(value_type = Option<String>)]
    secret: Option<Secret<String>>,
    /// A custom header for every delivery.
    header: Option<HeaderFields>,
    /// `conclave` (the default) or `ocsf`. OCSF events have names, so the caller must be allowed to read them.
    format: Option<EventFormat>,
    /// Whether records in the format `conclave` have a sentence and names. The caller must be allowed to read them.
    describe: Option<bool>,
    /// Whether it also receives all denied sign-ins, whatever `types` says.
    denials: Option<bool>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct HeaderFields {
    /// For example `Authorization` or `X-Api-Key`.
    pub(super) name: String,
    /// If it is absent, the stored value stays.
    #[schema(value_type = Option<String>)]
    pub(super) value: Option<Secret<String>>,
}

impl Kind for Webhooks {
    fn section(&self) -> Section {
        Section {
            name: "webhooks",
            about: "Webhooks, by URL.",
            is_single: false,
            permissions: &[permission::READ_WEBHOOKS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<WebhookFields>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Webhook(_))
    }

    fn key(&self, name: &str) -> String {
        WebhookUrl::parse(name).map_or_else(|_| name.to_owned(), |url| url.to_string())
    }

    /// Of several webhooks with one URL, the oldest counts.
    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut all = webhook::list(scope.rows, scope.account)?;
        all.sort_by_key(|row| row.value.created_at);
        let defaults = json!({"types": [], "state": "active", "format": "conclave", "describe": false, "denials": false});
        let mut entries = Vec::new();
        for one in all.into_iter().map(|row| row.value) {
            let header = webhook::header(scope.rows, scope.account, one.id)?;
            let options = webhook::options(scope.rows, scope.account, one.id)?;
            let fields = json!({
                "types": one.types,
                "format": EventFormat::of(options),
                "describe": options.is_described,
                "denials": options.has_denials,
                "state": if is_paused(scope, one.id)? { "paused" } else { "active" },
                "header": header.as_ref().map(|header| json!({"name": header.name.as_str()})),
            });
            let entry = Entry::new(one.url.as_str(), Some(Object::Webhook(one.id)), fields, &defaults)
                .with_secret("secret", Some(one.secret.as_bytes()))
                .with_secret("header.value", header.as_ref().map(|header| header.value.as_bytes()));
            entries.push(entry);
        }
        Ok(entries)
    }

    fn compare_secrets<'c>(
        &self,
        scope: Scope<'_>,
        name: &str,
        object: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        let Scope { app, rows, account, .. } = scope;
        let url = self.key(name);
        let all = webhook::list(rows, account)?.into_iter().map(|row| row.value);
        let Some(stored) =
            all.filter(|one| self.key(one.url.as_str()) == url).min_by_key(|one| one.created_at)
        else {
            return Ok(Vec::new());
        };
        let text_at = |pointer: &str| object.pointer(pointer).and_then(Value::as_str);

        let mut listed = Vec::new();
        if let Some(value) = text_at("/secret") {
            let chosen = Secret::new(value.to_owned());
            let replacement = app.chosen_webhook_secret(account, stored.id, &chosen, Some(&stored.secret));
            let write =
                action(WebhookCommand::ReplaceSecret { webhook: stored.id, secret: stored.secret.clone() });
            listed.push(ListedSecret::new("secret", value, matches!(replacement, Ok(None)), write));
        }
        if let Some(value) = text_at("/header/value") {
            let header =
                NewHeader::parse(text_at("/header/name").unwrap_or_default(), &Secret::new(value.to_owned()));
            let is_stored = header
                .map_or(Ok(false), |header| app.has_webhook_header(rows, account, stored.id, &header))?;
            let write = action(WebhookCommand::SetHeader { webhook: stored.id, header: None });
            listed.push(ListedSecret::new("header.value", value, is_stored, write));
        }
        Ok(listed)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let Scope { app, rows, account, .. } = scope;
        let WebhookFields { types, state, secret, header, format, describe, denials } = item.parse()?;
        let (url, types, mut steps, mut commands) =
            (WebhookUrl::parse(item.name)?, labels(&types)?, Steps::default(), Vec::new());
        let id = if let Some(&Object::Webhook(id)) = item.object() { id } else { WebhookId::new(new_id()?) };
        let stored = webhook::find(rows, account, id)?.map(|row| row.value);
        event_types::must_exist(&types, stored.as_ref().map_or(&[], |stored| &stored.types))?;
        let current = stored.as_ref().map(|stored| &stored.secret);
        let secret = secret
            .map(|chosen| app.chosen_webhook_secret(account, id, &chosen, current))
            .transpose()?
            .flatten();
        if let Some(stored) = &stored {
            if BTreeSet::from_iter(&types) != BTreeSet::from_iter(&stored.types) {
                commands.push(WebhookCommand::Update {
                    webhook: id,
                    changes: WebhookChanges { url: None, types: Some(types) },
                });
            }
            commands.extend(secret.map(|secret| WebhookCommand::ReplaceSecret { webhook: id, secret }));
        } else {
            let secret = if let Some(secret) = secret {
                secret
            } else {
                steps.warnings.push(
                    "nobody knows its signing secret: set `secret`, or rotate it afterwards".to_owned(),
                );
                app.new_webhook_secret(&mut Mint::random(), account, id)?.1
            };
            commands.push(WebhookCommand::Create(NewWebhook { id, url, types, secret }));
        }
        commands.extend(write_header(scope, id, header, &mut steps)?);
        let options = Options::default().with(option_changes(format, describe, denials));
        if options != webhook::options(rows, account, id)? {
            commands.push(WebhookCommand::SetOptions { webhook: id, changes: options.into() });
        }
        match (is_paused(scope, id)?, matches!(state, Some(WantedState::Paused))) {
            (false, true) => commands.push(WebhookCommand::Pause { webhook: id }),
            (true, false) => commands.push(WebhookCommand::Resume { webhook: id }),
            (false, false) | (true, true) => {}
        }
        steps.actions.extend(commands.into_iter().map(action));
        Ok(steps)
    }
}

fn write_header(
    scope: Scope<'_>,
    id: WebhookId,
    header: Option<HeaderFields>,
    steps: &mut Steps,
) -> Result<Option<WebhookCommand>, Problem> {
    let Scope { app, rows, account, .. } = scope;
    let new = match (header, webhook::header(rows, account, id)?) {
        (None, None) => return Ok(None),
        (None, Some(_)) => None,
        (Some(HeaderFields { name, value: Some(value) }), _) => {
            let new = NewHeader::parse(&name, &value)?;
            if app.has_webhook_header(rows, account, id, &new)? {
                return Ok(None);
            }
            Some(new)
        }
        (Some(HeaderFields { name, .. }), Some(stored))
            if name.eq_ignore_ascii_case(stored.name.as_str()) =>
        {
            return Ok(None);
        }
        (Some(_), Some(_)) => {
            return Err(Rejection::invalid("header", "another `name` requires `value`").into());
        }
        // An export has no secrets, and must apply to an empty account.
        (Some(_), None) => {
            steps.warnings.push("its header has no `value`, and is not sent".to_owned());
            return Ok(None);
        }
    };
    Ok(Some(app.set_webhook_header(account, id, new)?))
}

fn is_paused(scope: Scope<'_>, id: WebhookId) -> Result<bool, Rejection> {
    Ok(webhook::state(scope.rows, scope.account, id)?
        .is_some_and(|state| state.status == WebhookStatus::Paused))
}
