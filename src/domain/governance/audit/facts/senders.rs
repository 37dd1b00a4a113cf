//! The facts of the servers that the cluster calls: webhooks, hooks, SMTP, the SMS gateway and the password source.

use super::{Facts, Value};
use crate::hook::{Hook, HookSettings};
use crate::mail::server::{MailServer, OAuthClient};
use crate::password_source::PasswordSource;
use crate::sms::{Gateway, Prefix, Twilio};
use crate::webhook::{Header, Options, Webhook};

impl Facts {
    pub(in crate::governance::audit) fn of_webhook(
        webhook: &Webhook,
        header: Option<&Header>,
        options: Options,
    ) -> Self {
        // A new secret has an event of its own.
        let Webhook { id: _, secret: _, old_secrets: _, by: _, created_at: _, updated_at: _, url, types } =
            webhook;
        let Options { is_ocsf, is_described, has_denials } = options;

        Self::default()
            .with_value("url", Some(Value::private_url(url)))
            .with_list("types", types)
            .with_section("header", header.map(Self::of_header))
            .with("format", if is_ocsf { "ocsf" } else { "conclave" })
            .with_flag("describe", is_described)
            .with_flag("denials", has_denials)
    }

    pub(in crate::governance::audit) fn of_hook(hook: &Hook) -> Self {
        let Hook {
            state_since: _,
            name: _,
            secret: _,
            old_secrets: _,
            created_at: _,
            updated_at: _,
            settings,
            header,
        } = hook;
        let HookSettings { point, url, applications, timeout_ms, on_failure, state, redirect_origins } =
            settings;

        Self::default()
            .with("point", point.name())
            .with_value("url", Some(Value::private_url(url)))
            .with_flag("all_applications", applications.is_none())
            .with_list("applications", applications.iter().flatten())
            .with("timeout_ms", timeout_ms)
            .with("on_failure", on_failure.name())
            .with("state", state.name())
            .with_list("redirect_origins", redirect_origins)
            .with_section("header", header.as_ref().map(Self::of_header))
    }

    fn of_header(Header { name, value }: &Header) -> Self {
        Self::default().with("name", name).with_value("value", Some(Value::secret(value)))
    }

    pub(in crate::governance::audit) fn of_mail_server(
        server: &MailServer,
        oauth: Option<&OAuthClient>,
    ) -> Self {
        let MailServer { url, user, password, from, reply_to, rate } = server;
        let facts = Self::default()
            .with_value("url", Some(Value::public_url(url)))
            .with_value("user", user.as_ref().map(Value::withheld))
            .with_value("password", password.as_ref().map(Value::secret))
            .with_value("from", Some(Value::withheld(from)))
            .with_value("reply_to", reply_to.as_ref().map(Value::withheld))
            .with("rate", rate);

        let Some(OAuthClient { token_url, client_id, scope, grant }) = oauth else { return facts };
        facts
            .with_value("oauth_token_url", Some(Value::private_url(token_url)))
            .with("oauth_client_id", client_id)
            .with_optional("oauth_scope", scope.as_ref())
            .with("oauth_grant_type", grant.name())
    }

    pub(in crate::governance::audit) fn of_sms_gateway(gateway: &Gateway) -> Self {
        let Gateway { protocol, url, secret, prefixes, daily_limit } = gateway;
        let facts = Self::default()
            .with("kind", protocol.name())
            .with_value("url", Some(Value::private_url(url)))
            .with_value(protocol.secret_field(), secret.as_ref().map(Value::secret))
            .with_list("prefixes", prefixes.iter().map(Prefix::as_str))
            .with("daily_limit", daily_limit);

        // The SIDs are the usernames of the credentials, and `from` is a phone number.
        let Some(Twilio { account_sid, from, key_sid }) = protocol.twilio() else { return facts };
        facts
            .with_value("account_sid", Some(Value::withheld(account_sid)))
            .with_value("api_key_sid", key_sid.map(Value::withheld))
            .with_value("from", Some(Value::withheld(from)))
    }

    pub(in crate::governance::audit) fn of_password_source(source: &PasswordSource) -> Self {
        let PasswordSource { kind, url, client_id, client_secret, until } = source;
        Self::default()
            .with("kind", kind.name())
            .with_value("url", Some(Value::private_url(url)))
            .with_optional("client_id", client_id.as_ref())
            .with_value("client_secret", client_secret.as_ref().map(Value::secret))
            .with_value("until", Some(Value::time(*until)))
    }
}
