//! Validates an ID token (OpenID Connect Core, section 3.1.3.7).

use serde_json::Value;

use super::Fault;
use super::cache::Freshness;
use super::discovery::{Metadata, TENANT};
use super::keys::Signed;
use super::upstream::Upstream;
use crate::app::openid::jose::milliseconds;
use crate::domain::federation::OAuthKind;

/// What the claims must match.
struct Expected<'e> {
    kind: OAuthKind,
    issuer: &'e str,
    client_id: &'e str,
    nonce: &'e str,
    /// By the clocks, not by the log.
    now_ms: u64,
}

/// The tolerated difference between the provider's clock and ours.
pub(super) const SKEW_MS: u64 = 60_000;

impl Upstream<'_> {
    /// The claims of a valid token.
    pub(super) async fn validate(
        &self,
        metadata: &Metadata,
        token: &str,
        nonce: &str,
    ) -> Result<Value, Fault> {
        self.reserve_for_token(token)?;

        let mut signed = self.keys(metadata, Freshness::Usual).await?.verify(token)?;
        if signed.is_none() {
            // The provider may have rotated its keys.
            signed = self.keys(metadata, Freshness::Outdated).await?.verify(token)?;
        }
        let signed = signed.ok_or_else(|| Fault::new("No key of the provider has signed the ID token."))?;
        let (kind, client_id) = (self.oauth.kind, self.oauth.client_id.as_str());
        let now_ms = self.app.cluster.wall_time().0;
        Expected { kind, issuer: &metadata.issuer, client_id, nonce, now_ms }.check(&signed)?;
        Ok(signed.claims)
    }
}

impl Expected<'_> {
    fn check(&self, signed: &Signed) -> Result<(), Fault> {
        let claims = &signed.claims;
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
        let date = |name: &str| claims.get(name).and_then(Value::as_f64).and_then(milliseconds);
        let is_for_us = match claims.get("aud").and_then(Value::as_array) {
            // With other audiences, only `azp` shows that the token was not issued to one of them.
            Some(all) => {
                all.iter().any(|one| one == self.client_id) && (all.len() == 1 || text("azp").is_some())
            }
            None => text("aud") == Some(self.client_id),
        };
        let wrong = if !self.is_issuer(signed) {
            "The ID token has another issuer in `iss`."
        } else if !is_for_us || claims.get("azp").is_some_and(|party| party != self.client_id) {
            "The ID token was issued to another client: `aud` or `azp` is not the client ID."
        } else if date("exp").is_none_or(|exp| exp + SKEW_MS <= self.now_ms) {
            "The ID token has expired. Check the clocks."
        } else if date("nbf").is_some_and(|nbf| self.now_ms + SKEW_MS < nbf) {
            "The ID token is not valid yet. Check the clocks."
        } else if text("nonce") != Some(self.nonce) {
            "The ID token belongs to another sign-in: its `nonce` is wrong or missing."
        } else {
            return Ok(());
        };
        Err(Fault::new(wrong))
    }

    fn is_issuer(&self, Signed { claims, key_issuer }: &Signed) -> bool {
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
        let Some(issuer) = text("iss") else { return false };
        match self.kind {
            OAuthKind::Oidc | OAuthKind::Apple | OAuthKind::GitHub => issuer == self.issuer,
            OAuthKind::Google => {
                issuer == self.issuer || self.issuer.split_once("://").is_some_and(|(_, host)| issuer == host)
            }
            OAuthKind::Entra => text("tid").is_some_and(|tenant| {
                let fits = |pattern: &str| pattern.replace(TENANT, tenant) == issuer;
                fits(self.issuer) && key_issuer.as_deref().is_none_or(fits)
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn is_valid(kind: OAuthKind, issuer: &str, changes: &Value, key_issuer: Option<&str>) -> bool {
        let mut claims = json!({"iss": "https://a.example", "aud": "us", "exp": 1_000, "nonce": "n"});
        claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let signed = Signed { claims, key_issuer: key_issuer.map(str::to_owned) };
        Expected { kind, issuer, client_id: "us", nonce: "n", now_ms: 1_000_000 }.check(&signed).is_ok()
    }

    #[test]
    fn each_claim_is_checked() {
        for (changes, is_good) in [
            (json!({}), true),
            (json!({"aud": ["other", "us"], "azp": "us", "exp": 940.5, "nbf": 1_060}), true),
            (json!({"iss": "a.example"}), false),
            (json!({"iss": "https://a.example/"}), false),
            (json!({"aud": "other"}), false),
            (json!({"aud": []}), false),
            (json!({"aud": ["us"]}), true),
            (json!({"aud": ["other", "us"]}), false),
            (json!({"aud": ["other", "us"], "azp": "other"}), false),
            (json!({"exp": 940}), false),
            (json!({"exp": null}), false),
            (json!({"exp": 1e300}), false),
            (json!({"nbf": 1_061}), false),
            (json!({"nonce": "m"}), false),
            (json!({"nonce": null}), false),
        ] {
            assert_eq!(is_valid(OAuthKind::Oidc, "https://a.example", &changes, None), is_good, "{changes}");
        }
        assert!(is_valid(OAuthKind::Google, "https://a.example", &json!({"iss": "a.example"}), None));
    }

    #[test]
    fn an_entra_token_is_of_the_tenant_that_it_names_and_that_its_key_signs_for() {
        let common = "https://a.example/{tenantid}/v2.0";
        for (tenant, key_issuer, is_good) in [
            (json!("t1"), None, true),
            (json!("t1"), Some(common), true),
            (json!("t1"), Some("https://a.example/t2/v2.0"), false),
            (json!("t2"), None, false),
            (json!(null), None, false),
        ] {
            let changes = json!({"iss": "https://a.example/t1/v2.0", "tid": tenant});
            assert_eq!(
                is_valid(OAuthKind::Entra, common, &changes, key_issuer),
                is_good,
                "{changes} {key_issuer:?}"
            );
        }
    }
}
