//! Finds the endpoints and the keys of a provider (OpenID Connect Discovery).

use std::sync::Arc;

use serde_json::Value;

use super::Fault;
use super::cache::Freshness;
use super::keys::KeySet;
use super::upstream::Upstream;
use crate::app::outbound::is_valid_url;
use crate::domain::federation::OAuthKind;

/// What a sign-in needs of the discovery document.
pub(super) struct Metadata {
    /// For Entra ID, it may contain `{tenantid}`.
    pub(super) issuer: String,
    pub(super) authorization_endpoint: String,
    pub(super) token_endpoint: String,
    pub(super) userinfo_endpoint: Option<String>,
    pub(super) jwks_uri: String,
    /// Whether the client secret goes into the form instead of HTTP Basic.
    pub(super) wants_secret_in_form: bool,
    /// Whether every authorization response has `iss` (RFC 9207).
    pub(super) sends_issuer: bool,
    /// Whether it supports `prompt=select_account`. That is optional, and a provider without it may respond with an error.
    pub(super) selects_accounts: bool,
}

/// The placeholder in the issuer of Entra ID's endpoints for several tenants.
pub(super) const TENANT: &str = "{tenantid}";
const MAX_URL_BYTES: usize = 1_024;

impl Upstream<'_> {
    pub(super) async fn metadata(&self, freshness: Freshness) -> Result<Arc<Metadata>, Fault> {
        if let Some(known) = self.known_metadata(freshness) {
            return known;
        }
        let fetch = async {
            let url = format!("{}/.well-known/openid-configuration", self.issuer());
            let document = self.get("The discovery document", &url, None).await?;
            Ok((Metadata::parse(&document.json, self.oauth.kind, self.issuer())?, document.max_age))
        };
        self.remote.metadata.get(freshness, fetch).await
    }

    /// The result, if no request is needed for it.
    pub(super) fn known_metadata(&self, freshness: Freshness) -> Option<Result<Arc<Metadata>, Fault>> {
        if self.oauth.kind == OAuthKind::GitHub {
            return Some(Ok(Arc::new(Metadata::of_github(self.issuer()))));
        }
        self.remote.metadata.peek(freshness)
    }

    pub(super) async fn keys(&self, metadata: &Metadata, freshness: Freshness) -> Result<Arc<KeySet>, Fault> {
        if let Some(known) = self.remote.keys.peek(freshness) {
            return known;
        }
        let fetch = async {
            let document = self.get("The key set", &metadata.jwks_uri, None).await?;
            Ok((
                KeySet::parse_cached(&document.json, &self.app.outbound.memory, self.payer())?,
                document.max_age,
            ))
        };
        self.remote.keys.get(freshness, fetch).await
    }
}

impl Metadata {
    fn parse(document: &Value, kind: OAuthKind, configured: &str) -> Result<Self, Fault> {
        let text = |name: &str| {
            let is_plain =
                |text: &&str| text.len() <= MAX_URL_BYTES && text.bytes().all(|byte| byte.is_ascii_graphic());
            document.get(name).and_then(Value::as_str).filter(is_plain)
        };
        let url = |name: &str| {
            let url = text(name).filter(|url| is_valid_url(url) && !url.contains('#')).map(str::to_owned);
            url.ok_or_else(|| Fault::new(format!("The discovery document has no https URL in `{name}`.")))
        };
        let issuer = text("issuer").ok_or_else(|| Fault::new("The discovery document has no `issuer`."))?;
        // Entra ID responds with a tenant ID or its placeholder, also if the URL has `common` or a domain name.
        let is_same_host = || issuer.split('/').take(3).eq(configured.split('/').take(3));
        if issuer.trim_end_matches('/') != configured && !(kind == OAuthKind::Entra && is_same_host()) {
            return Err(Fault::other_issuer(issuer, configured));
        }
        let methods = document.get("token_endpoint_auth_methods_supported").and_then(Value::as_array);
        let offers =
            |method: &str| methods.is_some_and(|methods| methods.iter().any(|offered| offered == method));
        let prompts = document.get("prompt_values_supported").and_then(Value::as_array);
        Ok(Self {
            selects_accounts: kind != OAuthKind::Oidc
                || prompts.is_some_and(|prompts| prompts.iter().any(|one| one == "select_account")),
            issuer: issuer.to_owned(),
            authorization_endpoint: url("authorization_endpoint")?,
            token_endpoint: url("token_endpoint")?,
            userinfo_endpoint: url("userinfo_endpoint").ok(),
            jwks_uri: url("jwks_uri")?,
            wants_secret_in_form: kind == OAuthKind::Apple
                || (offers("client_secret_post") && !offers("client_secret_basic")),
            sends_issuer: document.get("authorization_response_iss_parameter_supported")
                == Some(&Value::Bool(true)),
        })
    }

    /// GitHub has OAuth 2.0 only: no discovery, and no keys.
    fn of_github(issuer: &str) -> Self {
        Self {
            issuer: issuer.to_owned(),
            authorization_endpoint: format!("{issuer}/authorize"),
            token_endpoint: format!("{issuer}/access_token"),
            userinfo_endpoint: None,
            jwks_uri: String::new(),
            wants_secret_in_form: true,
            sends_issuer: false,
            selects_accounts: true,
        }
    }

    /// Checks `iss` of an authorization response, so that the code of one provider is not sent to another (RFC 9207).
    pub(super) fn check_response(&self, issuer: Option<&str>) -> Result<(), Fault> {
        let is_own = match (issuer, self.issuer.split_once(TENANT)) {
            (None, _) => !self.sends_issuer,
            (Some(issuer), Some((before, after))) => issuer.starts_with(before) && issuer.ends_with(after),
            (Some(issuer), None) => issuer == self.issuer,
        };
        if is_own {
            Ok(())
        } else {
            Err(Fault::new("The authorization response has a wrong `iss`, or none."))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse(kind: OAuthKind, configured: &str, member: &str, value: Value) -> Result<Metadata, Fault> {
        let mut document = json!({
            "issuer": configured, "authorization_endpoint": "https://a.example/auth?p=1",
            "token_endpoint": "https://b.example/token", "jwks_uri": "https://a.example/keys"
        });
        document[member] = value;
        Metadata::parse(&document, kind, configured)
    }

    #[test]
    fn a_document_must_be_the_issuers_own() {
        for (kind, issuer, is_good) in [
            (OAuthKind::Oidc, "https://a.example/common/v2.0/", true),
            (OAuthKind::Oidc, "https://a.example/{tenantid}/v2.0", false),
            (OAuthKind::Entra, "https://a.example/{tenantid}/v2.0", true),
            (OAuthKind::Entra, "https://a.example.net/{tenantid}/v2.0", false),
        ] {
            assert_eq!(
                parse(kind, "https://a.example/common/v2.0", "issuer", json!(issuer)).is_ok(),
                is_good,
                "{issuer}"
            );
        }
        for url in [
            json!("javascript:alert(1)"),
            json!("http://a.example/"),
            json!("https://a.example/#x"),
            json!(7),
        ] {
            assert!(parse(OAuthKind::Oidc, "https://a.example", "authorization_endpoint", url).is_err());
        }
    }

    #[test]
    fn the_secret_goes_by_basic_unless_only_the_form_is_offered() {
        for (methods, is_in_form) in [
            (json!(null), false),
            (json!(["client_secret_post", "client_secret_basic"]), false),
            (json!(["client_secret_post", "private_key_jwt"]), true),
        ] {
            let metadata =
                parse(OAuthKind::Oidc, "https://a.example", "token_endpoint_auth_methods_supported", methods);
            assert_eq!(metadata.unwrap().wants_secret_in_form, is_in_form);
        }
    }
}
