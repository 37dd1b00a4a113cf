//! A federated credential in requests and in configurations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::app::openid::workload::parse_issuer_keys;
use crate::domain::openid::federated::{IssuerKeys, Trust, WorkloadIssuer};
use crate::domain::{Label, Rejection};
use crate::fields::Title;
use crate::http::json::or_default;

/// Which tokens of a platform a client may send in place of a secret.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = NewFederatedCredential)]
#[serde(deny_unknown_fields)]
pub(crate) struct CredentialBody {
    /// A name for people, unique in the client: 1 to 200 characters.
    pub label: Title,
    /// The exact `iss` of the tokens: an `https` URL that is not this cluster's, or with `jwks` or `jwks_uri` another string.
    pub issuer: String,
    /// 1 to 10 claims, all of which must match. A name that begins with `/` is a JSON pointer. One claim that identifies the
    /// workload must be without a wildcard; for GitHub and GitLab.com, the ID of the repository or of its owner. Other issuers
    /// that many customers share, such as Buildkite and Google, require a claim that names the tenant.
    pub claims: BTreeMap<String, ClaimValues>,
    /// What `aud` must contain: at most 200 characters. Default: the account's issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 200)]
    pub audience: Option<String>,
    /// The `https` URL of the issuer's keys. Default: the one that OIDC discovery names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) jwks_uri: Option<String>,
    /// The issuer's public keys as a JWKS, instead of `jwks_uri`: at most 16384 bytes. Private members are dropped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub jwks: Option<Value>,
    /// Whether each token is accepted only once. Default: `false`, because a pod reuses its token.
    #[serde(default, deserialize_with = "or_default", skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub(crate) single_use: bool,
}

/// The value of a claim, or a list of up to 20 alternatives. A final `*` is a wildcard. Numbers and booleans in a token are
/// compared by their text.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(untagged, expecting = "expected a string, or a list of strings; put numbers and booleans in quotes")]
pub(crate) enum ClaimValues {
    One(String),
    Several(Vec<String>),
}

impl CredentialBody {
    pub(crate) fn new(trust: &Trust) -> Self {
        let (jwks_uri, jwks) = match &trust.keys {
            IssuerKeys::Discovery => (None, None),
            IssuerKeys::At(url) => (Some(url.as_str().to_owned()), None),
            IssuerKeys::Inline(keys) => (None, serde_json::from_str(keys).ok()),
        };
        Self {
            label: Title::new(&trust.label),
            issuer: trust.issuer.as_str().to_owned(),
            claims: trust
                .claims
                .iter()
                .map(|(name, values)| (name.clone(), ClaimValues::new(values)))
                .collect(),
            audience: trust.audience.as_ref().map(ToString::to_string),
            jwks_uri,
            jwks,
            single_use: trust.is_single_use,
        }
    }

    /// Checks all rules that do not depend on the rows.
    pub(crate) fn parse(self) -> Result<Trust, Rejection> {
        let trust = Trust {
            label: parse_label(self.label.trim(), "label")?,
            issuer: WorkloadIssuer::parse(&self.issuer)?,
            claims: self.claims.into_iter().map(|(name, values)| (name, values.into_list())).collect(),
            audience: self.audience.map(|audience| parse_label(&audience, "audience")).transpose()?,
            keys: parse_issuer_keys(self.jwks.as_ref(), self.jwks_uri.as_deref())?,
            is_single_use: self.single_use,
        };
        trust.check()?;
        Ok(trust)
    }
}

impl ClaimValues {
    fn new(values: &[String]) -> Self {
        match values {
            [value] => Self::One(value.clone()),
            _ => Self::Several(values.to_vec()),
        }
    }

    fn into_list(self) -> Vec<String> {
        match self {
            Self::One(value) => vec![value],
            Self::Several(values) => values,
        }
    }
}

/// Parses the field `federated_credentials` of a client. An error names the item: `federated_credentials.1.claims`.
pub(crate) fn parse_all(bodies: Vec<CredentialBody>) -> Result<Vec<Trust>, Rejection> {
    let mut trusts: Vec<Trust> = Vec::new();
    for (index, body) in bodies.into_iter().enumerate() {
        let path = format!("federated_credentials.{index}");
        let trust = body.parse().map_err(|rejection| {
            let Rejection::Invalid { field, rule } = &rejection else { return rejection };
            Rejection::invalid(&format!("{path}.{field}"), rule)
        })?;

        if trusts.iter().any(|other| other.label == trust.label) {
            return Err(Rejection::invalid(&format!("{path}.label"), "another credential has this label"));
        }
        trusts.push(trust);
    }
    Ok(trusts)
}

fn parse_label(text: &str, field: &str) -> Result<Label, Rejection> {
    Label::parse(text)
        .map_err(|_| Rejection::invalid(field, "must have at most 200 characters, and no control characters"))
}
