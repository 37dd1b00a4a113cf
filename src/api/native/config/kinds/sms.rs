//! The section `sms`.

use serde_json::{Value, json};

use crate::app::sms::TWILIO_URL;
use crate::auth::token;
use crate::domain::authority::permission;
use crate::domain::sms::{self, DEFAULT_DAILY_LIMIT, Protocol, SmsCommand};
use crate::domain::{Action, Sealed};
use crate::http::problem::Problem;
use crate::native::config::entry::{Entry, Item, is_same_secret};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::sms::{GatewayRequest, GatewayView, action_of, view_of};

pub(super) struct Sms;

impl Kind for Sms {
    fn section(&self) -> Section {
        Section {
            name: "sms",
            about: "The SMS gateway; `null` deletes it.",
            is_single: true,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<GatewayRequest>()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let Some(gateway) = sms::find_gateway(scope.rows, scope.account)? else { return Ok(Vec::new()) };
        let GatewayView { kind, url, account_sid, api_key_sid, from, prefixes, daily_limit, .. } =
            view_of(&gateway);
        let fields = json!({
            "kind": kind,
            "url": url,
            "account_sid": account_sid,
            "api_key_sid": api_key_sid,
            "from": from,
            "prefixes": prefixes,
            "daily_limit": daily_limit,
        });
        let default_url = (gateway.protocol != Protocol::Http).then_some(TWILIO_URL);
        let entry =
            Entry::new("", None, fields, &json!({"url": default_url, "daily_limit": DEFAULT_DAILY_LIMIT}));
        Ok(vec![
            entry.with_secret(gateway.protocol.secret_field(), gateway.secret.as_ref().map(Sealed::as_bytes)),
        ])
    }

    fn compare_secrets<'c>(
        &self,
        scope: Scope<'_>,
        _: &str,
        object: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        let Some(stored) = sms::find_gateway(scope.rows, scope.account)? else { return Ok(Vec::new()) };
        let Some(secret) = scope.app.open_sms_secret(scope.account, &stored)? else { return Ok(Vec::new()) };

        let compare = |field: &'static str| {
            let value = object.get(field)?.as_str()?;
            let is_stored = token::is_same_secret(value.as_bytes(), secret.expose().as_bytes());
            Some(ListedSecret::new(field, value, is_stored, Action::Sms(SmsCommand::DeleteGateway)))
        };
        Ok(["authorization", "auth_token"].into_iter().filter_map(compare).collect())
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        if item.fields.is_empty() {
            let warning = item
                .stored
                .map(|_| "users whose only factor is a phone will need a recovery code".to_owned());
            let actions = vec![Action::Sms(SmsCommand::DeleteGateway)];
            return Ok(Steps { actions, warnings: Vec::from_iter(warning), ..Steps::default() });
        }
        let stored = sms::find_gateway(scope.rows, scope.account)?;
        let mut action = action_of(scope.app, scope.account, item.parse()?, stored.as_ref())?;
        let Action::Sms(SmsCommand::SetGateway(new)) = &mut action else { return Err(Problem::internal()) };
        if let Some(stored) = stored {
            let [old_secret, new_secret] =
                [&stored, new].map(|one| scope.app.open_sms_secret(scope.account, one));
            if is_same_secret(old_secret?, new_secret?) {
                new.secret.clone_from(&stored.secret);
            }
            if *new == stored {
                return Ok(Steps::default());
            }
        } else if new.protocol != Protocol::Http && new.secret.is_none() {
            // An export has no secrets, and must apply to an empty account.
            let warnings = vec!["has no `auth_token`, so the gateway is not created".to_owned()];
            return Ok(Steps { warnings, ..Steps::default() });
        }
        Ok(vec![action].into())
    }
}
