//! The issuer that a federated credential trusts.

use serde::{Deserialize, Serialize};

use crate::Rejection;
use crate::federation::ProviderUrl;

/// The `iss` of a workload's tokens. Most are URLs, but any string will do (RFC 7523, section 3), such as `kubernetes.default.svc`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkloadIssuer(String);

const MAX_NAME_BYTES: usize = 255;

impl WorkloadIssuer {
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let issuer = Self(text.to_owned());
        if issuer.is_url() {
            return ProviderUrl::parse("issuer", text).map(|_| issuer);
        }

        if !(1..=MAX_NAME_BYTES).contains(&text.len()) || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
            let rule = "an issuer is an https URL, or has 1 to 255 ASCII characters without spaces";
            return Err(Rejection::invalid("issuer", rule));
        }
        Ok(issuer)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it can have a discovery document.
    pub(super) fn is_url(&self) -> bool {
        self.0
            .split_once("://")
            .is_some_and(|(scheme, _)| ["http", "https"].iter().any(|web| scheme.eq_ignore_ascii_case(web)))
    }
}
