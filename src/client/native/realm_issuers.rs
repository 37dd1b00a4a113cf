//! Issuers that accounts take over from Keycloak realms. All calls require an operator's token.

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::{Answer, Call, Changed, Client, Read, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;

/// The realm issuers of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RealmIssuers {
    /// In the order of their paths.
    pub realms: Vec<RealmIssuer>,
}

/// An issuer that an account has in addition to its own.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RealmIssuer {
    /// The `iss` of tokens.
    pub issuer: String,
    /// The account ID.
    pub account: String,
}

impl Client {
    /// Lists the realm issuers.
    pub fn realm_issuers(
        &self,
        operator_token: impl Into<Secret<String>>,
    ) -> Call<Answer<RealmIssuers>, Read> {
        let proof = Proof::Token(operator_token.into());
        Call::reading(self, &proof, Method::GET, Target::new(PATH), answer)
    }

    /// Gives an account an issuer such as `https://sso.example.com/realms/demo`.
    pub fn add_realm_issuer(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: &str,
        issuer: &str,
    ) -> Call<Answer<Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        let body = json!({"issuer": issuer});
        Call::writing(self, &proof, Method::PUT, Target::new(PATH).name(account), answer).json(&body)
    }

    /// Removes the realm issuer of an account.
    pub fn remove_realm_issuer(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: &str,
    ) -> Call<Answer<Changed>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::DELETE, Target::new(PATH).name(account), answer)
    }
}

const PATH: &str = "/v1/cluster/openid/realms";
