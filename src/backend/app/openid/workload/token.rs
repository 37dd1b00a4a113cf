//! Compares the token of a workload with a federated credential. Nothing here needs a key, so a token that does not match causes
//! no request to its issuer.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

use super::{Mismatch, Rule};
use crate::app::federation::has_asymmetric_signature;
use crate::app::openid::jose::milliseconds;
use crate::app::openid::seen::id_of;
use crate::domain::openid::Base;
use crate::domain::openid::assertion::AssertionId;
use crate::domain::openid::federated::{Trust, is_of_cluster, matches_value};
use crate::domain::{AccountId, Label, Lifetime, Rejection, Timestamp};

/// A JWT whose signature is not verified yet. It is a credential, so it has no `Debug`.
pub(super) struct WorkloadToken<'t> {
    pub(super) text: &'t str,
    /// Header and payload.
    signed: &'t str,
    claims: Value,
}

/// What a token is compared with, apart from the credential.
pub(super) struct Expected {
    pub(super) base: Base,
    /// The setting `issuer`. The tokens of `/v1` have it in `iss`, before their account.
    pub(super) native_issuer: String,
    /// The account's issuer.
    pub(super) audience: String,
    /// By the clocks, not by the log.
    pub(super) date: Timestamp,
}

/// The tolerated difference between the issuer's clock and ours.
const SKEW: Lifetime = Lifetime::from_secs(60);
const LONGEST: Lifetime = Lifetime::from_secs(24 * 3_600);
/// The most characters of a claim in a record or a reason.
const MAX_SHOWN: usize = 200;

impl<'t> WorkloadToken<'t> {
    pub(super) fn parse(text: &'t str) -> Result<Self, Mismatch> {
        // A file with a token often ends with a line break, and on Windows begins with a BOM.
        let text = text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        if text.starts_with('{') {
            let reason = "This is JSON, not a JWT. In GitHub's response, the token is the field `value`.";
            return Err(Mismatch::new(Rule::Format, reason));
        }

        let malformed =
            || Mismatch::new(Rule::Format, "The token is not a JWT with an asymmetric signature.");
        let (signed, _) = text.rsplit_once('.').ok_or_else(malformed)?;
        let (_, payload) = signed.split_once('.').ok_or_else(malformed)?;

        let json = URL_SAFE_NO_PAD.decode(payload).map_err(|_| malformed())?;
        let claims: Value = serde_json::from_slice(&json).map_err(|_| malformed())?;
        if !claims.is_object() || !has_asymmetric_signature(text) {
            return Err(malformed());
        }
        Ok(Self { text, signed, claims })
    }

    pub(super) fn is_issued_by(&self, issuer: &str) -> bool {
        self.claims.get("iss").and_then(Value::as_str) == Some(issuer)
    }

    /// Its `sub`, for the audit log.
    pub(super) fn subject(&self) -> Result<Label, Rejection> {
        Label::parse(&self.show("sub"))
    }

    /// Identifies the token in the whole account, even without a `jti`. It leaves out the signature, because anybody can turn an
    /// ECDSA signature into a second valid one.
    pub(super) fn id(&self, account: AccountId) -> AssertionId {
        // No client ID has a space, so no assertion of a client gets this digest.
        id_of(&[account.as_str(), "workload token", self.signed])
    }

    /// The date from which the token is no longer accepted, if its claims match.
    pub(super) fn compare(&self, trust: &Trust, expected: &Expected) -> Result<Timestamp, Mismatch> {
        let issuer = trust.issuer.as_str();
        if !self.is_issued_by(issuer) {
            let reason =
                format!("`iss` is \"{}\", but the credential requires \"{issuer}\".", self.show("iss"));
            return Err(Mismatch::new(Rule::Issuer, reason));
        }
        // The cluster's URL may have changed since the credential was created.
        let is_native = issuer.rsplit_once(':').is_some_and(|(prefix, account)| {
            prefix == expected.native_issuer && AccountId::parse(account).is_ok()
        });
        if is_native || is_of_cluster(&trust.issuer, &expected.base) {
            return Err(Mismatch::new(Rule::Issuer, "The issuer is this cluster."));
        }

        let audience = trust.audience.as_ref().map_or(expected.audience.as_str(), Label::as_str);
        let audiences = self.list_texts("aud");
        if !audiences.iter().any(|text| text == audience) {
            let reason = if audiences.is_empty() {
                format!("The token has no `aud`. It must contain \"{audience}\".")
            } else {
                format!("`aud` is \"{}\", but must contain \"{audience}\".", self.show("aud"))
            };
            return Err(Mismatch::new(Rule::Audience, reason));
        }

        let until = self.check_dates(expected.date).map_err(|reason| Mismatch::new(Rule::Expiry, reason))?;
        for (name, values) in &trust.claims {
            self.compare_claim(name, values)?;
        }

        if let Some(fault) = trust.find_tenancy_fault() {
            return Err(Mismatch::new(Rule::Tenant, format!("Replace this credential: {fault}.")));
        }
        Ok(until)
    }

    fn check_dates(&self, now: Timestamp) -> Result<Timestamp, &'static str> {
        let read = |value: &Value| value.as_f64().and_then(milliseconds).map(Timestamp);
        let expiry = self.claims.get("exp").and_then(read).ok_or("The token has no valid `exp`.")?;
        if expiry.plus(SKEW) <= now {
            return Err("The token has expired.");
        }
        if now.plus(LONGEST).plus(SKEW) < expiry {
            return Err("`exp` is more than 24 hours ahead. Request a token with a shorter lifetime.");
        }

        let mut starts = ["nbf", "iat"].into_iter().filter_map(|name| self.claims.get(name));
        if starts.any(|start| read(start).is_none_or(|start| now.plus(SKEW) < start)) {
            return Err("The token is not valid yet: `nbf` or `iat` is not in the past. Check the clocks.");
        }
        Ok(expiry.plus(SKEW))
    }

    fn compare_claim(&self, name: &str, values: &[String]) -> Result<(), Mismatch> {
        let texts = self.list_texts(name);
        if texts.iter().any(|text| values.iter().any(|value| matches_value(value, text))) {
            return Ok(());
        }

        let reason = if texts.is_empty() {
            format!("The token has no string, number or boolean in the claim `{name}`.")
        } else {
            let allowed = values.join("\" or \"");
            format!(
                "The claim `{name}` is \"{}\", but the credential requires \"{allowed}\".",
                self.show(name)
            )
        };
        Err(Mismatch::new(Rule::Claim, reason))
    }

    /// The text of a claim, or those of its elements if it is a list.
    fn list_texts(&self, name: &str) -> Vec<String> {
        let claim = if name.starts_with('/') { self.claims.pointer(name) } else { self.claims.get(name) };
        let text = |value: &Value| match value {
            Value::String(text) => Some(text.clone()),
            Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
            Value::Null | Value::Array(_) | Value::Object(_) => None,
        };

        if let Some(Value::Array(elements)) = claim {
            elements.iter().filter_map(text).collect()
        } else {
            claim.and_then(text).into_iter().collect()
        }
    }

    /// A claim as short, printable ASCII. Anybody can send a token.
    fn show(&self, name: &str) -> String {
        let mut text: String =
            self.list_texts(name).join(", ").escape_default().take(MAX_SHOWN + 1).collect();
        if text.len() > MAX_SHOWN {
            text.truncate(MAX_SHOWN - 3);
            text.push_str("...");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::openid::federated::{IssuerKeys, WorkloadIssuer};

    const GITHUB: &str = "https://token.actions.githubusercontent.com";
    const CLUSTER: &str = "https://id.example.com";

    fn encode(algorithm: &str, changes: &Value) -> String {
        let mut claims = json!({"iss": GITHUB, "aud": CLUSTER, "exp": 1_300, "repository_id": "456789"});
        claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let [header, payload] =
            [json!({"alg": algorithm}), claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
        format!("{header}.{payload}.c2ln")
    }

    fn trust(claims: &Value) -> Trust {
        Trust {
            label: Label::parse("Deploy").unwrap(),
            issuer: WorkloadIssuer::parse(GITHUB).unwrap(),
            claims: serde_json::from_str(&claims.to_string()).unwrap(),
            audience: None,
            keys: IssuerKeys::Discovery,
            is_single_use: false,
        }
    }

    /// The rule that the token breaks at second 1,000.
    fn find_broken(trust: &Trust, changes: &Value) -> Option<Rule> {
        let base = Base::new(Label::parse(CLUSTER).unwrap());
        let expected = Expected {
            base,
            native_issuer: "https://api.example.com/iam".to_owned(),
            audience: CLUSTER.to_owned(),
            date: Timestamp(1_000_000),
        };
        let text = encode("RS256", changes);
        WorkloadToken::parse(&text).unwrap().compare(trust, &expected).err().map(|mismatch| mismatch.rule)
    }

    #[test]
    fn issuer_audience_and_dates_are_checked() {
        let trust = trust(&json!({"repository_id": ["456789"]}));
        for (changes, broken) in [
            (json!({}), None),
            (json!({"iss": format!("{GITHUB}/")}), Some(Rule::Issuer)),
            (json!({"iss": [GITHUB]}), Some(Rule::Issuer)),
            (json!({"aud": ["other", CLUSTER]}), None),
            (json!({"aud": format!("{CLUSTER}/token")}), Some(Rule::Audience)),
            (json!({"aud": null}), Some(Rule::Audience)),
            (json!({"exp": 940.5, "nbf": 1_060, "iat": 1_060}), None),
            (json!({"exp": 940}), Some(Rule::Expiry)),
            (json!({"exp": "1300"}), Some(Rule::Expiry)),
            (json!({"exp": 87_460}), None),
            (json!({"exp": 87_461}), Some(Rule::Expiry)),
            (json!({"nbf": 1_061}), Some(Rule::Expiry)),
            (json!({"iat": 1_061}), Some(Rule::Expiry)),
            (json!({"nbf": "soon"}), Some(Rule::Expiry)),
        ] {
            assert_eq!(find_broken(&trust, &changes), broken, "{changes}");
        }

        let custom = Trust { audience: Some(Label::parse("deploy").unwrap()), ..trust.clone() };
        assert_eq!(find_broken(&custom, &json!({"aud": "deploy"})), None);
        assert_eq!(find_broken(&custom, &json!({})), Some(Rule::Audience));

        for issuer in [CLUSTER, "https://api.example.com/iam:123456789012"] {
            let own = Trust { issuer: WorkloadIssuer::parse(issuer).unwrap(), ..trust.clone() };
            assert_eq!(find_broken(&own, &json!({"iss": issuer})), Some(Rule::Issuer), "{issuer}");
        }
    }

    #[test]
    fn the_id_of_a_repository_decides_and_not_its_name() {
        let trust = trust(&json!({"repository_id": ["456789"], "ref": ["refs/heads/main", "refs/tags/*"]}));
        let by_name = "repo:acme/shop:ref:refs/heads/main";
        let by_id = "repo:acme@123/shop@456789:ref:refs/heads/main";

        for (subject, id, git_ref, is_accepted) in [
            (by_name, "456789", "refs/heads/main", true),
            (by_id, "456789", "refs/heads/main", true),
            (by_name, "456789", "refs/tags/v1", true),
            (by_name, "999", "refs/heads/main", false),
            (by_name, "4567890", "refs/heads/main", false),
            (by_name, "456789", "refs/heads/main2", false),
            (by_name, "456789", "refs/heads/refs/tags/v1", false),
        ] {
            let claims =
                json!({"sub": subject, "repository": "acme/shop", "repository_id": id, "ref": git_ref});
            assert_eq!(find_broken(&trust, &claims), (!is_accepted).then_some(Rule::Claim), "{claims}");
        }
    }

    #[test]
    fn a_stored_credential_for_all_customers_of_an_issuer_accepts_no_token() {
        let buildkite = "https://agent.buildkite.com";
        let token = json!({"iss": buildkite, "build_branch": "main", "organization_slug": "acme"});

        for (claims, broken) in [
            (json!({"build_branch": ["main"]}), Some(Rule::Tenant)),
            (json!({"organization_slug": ["acme"]}), None),
        ] {
            let stored = Trust { issuer: WorkloadIssuer::parse(buildkite).unwrap(), ..trust(&claims) };
            assert_eq!(find_broken(&stored, &token), broken, "{claims}");
        }
    }

    #[test]
    fn pointers_lists_numbers_and_booleans_match_by_their_text() {
        let claims = json!({
            "kubernetes.io": {"namespace": "ci", "a/b": 7}, "protected": true, "groups": ["dev", "ops"], "none": null,
        });
        for (name, value, is_accepted) in [
            ("/kubernetes.io/namespace", "ci", true),
            ("/kubernetes.io/namespace", "CI", false),
            ("/kubernetes.io/a~1b", "7", true),
            ("kubernetes.io/namespace", "ci", false),
            ("protected", "true", true),
            ("groups", "ops", true),
            ("groups", "dev, ops", false),
            ("kubernetes.io", "*", false),
            ("none", "*", false),
            ("missing", "*", false),
        ] {
            let broken = find_broken(&trust(&json!({name: [value]})), &claims);
            assert_eq!(broken.is_none(), is_accepted, "{name} {value}");
        }
    }

    #[test]
    fn only_a_jwt_with_an_asymmetric_algorithm_is_read() {
        let [none, hmac, rsa] = ["none", "HS256", "RS256"].map(|algorithm| encode(algorithm, &json!({})));
        for text in [none, hmac, format!("{rsa}.c2ln"), "a.b.c".to_owned(), String::new()] {
            assert_eq!(
                WorkloadToken::parse(&text).err().map(|mismatch| mismatch.rule),
                Some(Rule::Format),
                "{text}"
            );
        }
    }

    #[test]
    fn another_signature_does_not_make_another_token() {
        let id = |text: &str| WorkloadToken::parse(text).unwrap().id(AccountId::DEFAULT);
        let text = encode("ES256", &json!({}));

        assert_eq!(id(&text), id(&format!("{text}AAAA")));
        assert_ne!(id(&text), id(&encode("ES256", &json!({"iat": 1}))));
    }

    #[test]
    fn a_subject_is_escaped_and_shortened() {
        let subject = |sub: &str| {
            let text = encode("RS256", &json!({"sub": sub}));
            WorkloadToken::parse(&text).unwrap().subject().unwrap().to_string()
        };

        assert_eq!(subject("a\"\n\u{202e}"), r#"a\"\n\u{202e}"#);
        assert_eq!(subject(&"a".repeat(201)), format!("{}...", "a".repeat(197)));
    }

    #[test]
    fn a_bom_and_whitespace_are_dropped_and_json_is_named() {
        let text = encode("RS256", &json!({}));
        let from_file = format!("\u{feff}{text}\r\n");
        assert_eq!(WorkloadToken::parse(&from_file).unwrap().text, text);

        let response = json!({"value": text}).to_string();
        assert!(WorkloadToken::parse(&response).err().unwrap().reason.contains("`value`"));
    }
}
