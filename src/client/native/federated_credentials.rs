//! Federated credentials: the platform tokens that an application accepts in place of a client secret.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::{Answer, Applications, Call, CreatedApplication, NewApplication, Page, Read, Write};
use crate::path::Target;
use crate::secret::Secret;
use crate::wire;

/// Which tokens to accept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct NewFederatedCredential {
    /// A name for people, unique in the application.
    pub label: String,
    /// The exact `iss` of the tokens.
    pub issuer: String,
    /// The claims that a token must have, each with its alternatives. A final `*` is a wildcard.
    #[serde(serialize_with = "write_claims")]
    pub claims: BTreeMap<String, Vec<String>>,
    /// What `aud` must contain; by default the account's issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The URL of the issuer's keys; by default from OIDC discovery.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jwks_uri: Option<String>,
    /// The issuer's keys themselves, if the cluster cannot reach it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jwks: Option<Value>,
    /// Whether each token is accepted only once.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub single_use: bool,
}

/// A federated credential as the API shows it. The fields mean the same as in [`NewFederatedCredential`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct FederatedCredential {
    /// Its ID.
    pub id: String,
    /// Its name.
    pub label: String,
    /// The issuer of the tokens.
    pub issuer: String,
    /// The required claims.
    #[serde(deserialize_with = "read_claims")]
    pub claims: BTreeMap<String, Vec<String>>,
    /// The required audience.
    pub audience: Option<String>,
    /// The URL of the issuer's keys.
    pub jwks_uri: Option<String>,
    /// The issuer's keys.
    pub jwks: Option<Value>,
    /// Whether each token is accepted only once.
    #[serde(default)]
    pub single_use: bool,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// What it lacks, if it names no tenant of a shared issuer. It then accepts no token.
    #[serde(default)]
    pub warning: Option<String>,
}

/// What the credentials of an application make of a token.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TokenTest {
    /// Whether one of them accepts it.
    pub accepted: bool,
    /// The result of each.
    pub results: Vec<TokenTestResult>,
}

/// What one credential makes of a token.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TokenTestResult {
    /// The credential's ID.
    pub credential: String,
    /// Its label.
    pub label: String,
    /// Whether it accepts the token.
    pub accepted: bool,
    /// `format`, `issuer`, `audience`, `expiry`, `claim`, `tenant`, `keys`, `signature` or `single_use`.
    pub failed_rule: Option<String>,
    /// One sentence for people.
    pub reason: String,
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Alternatives {
    One(String),
    Many(Vec<String>),
}

#[derive(Serialize)]
struct ApplicationBody<'b> {
    #[serde(flatten)]
    application: &'b NewApplication,
    federated_credentials: &'b [NewFederatedCredential],
}

#[derive(Serialize)]
struct TestBody {
    #[serde(serialize_with = "wire::exposed")]
    token: Secret<String>,
}

impl NewFederatedCredential {
    /// For any issuer. Add at least one [`NewFederatedCredential::claim`].
    pub fn new(label: impl Into<String>, issuer: impl Into<String>) -> Self {
        Self {
            label: label.into(),
            issuer: issuer.into(),
            claims: BTreeMap::new(),
            audience: None,
            jwks_uri: None,
            jwks: None,
            single_use: false,
        }
    }

    /// For the jobs of GitHub Actions on these refs of a repository, such as `refs/heads/main`. The claim `event_name` admits
    /// pushes, manual runs and schedules: workflows that a stranger's pull request or comment starts can have the same `ref`.
    pub fn github(label: impl Into<String>, repository_id: u64, refs: &[impl Display]) -> Self {
        Self::new(label, "https://token.actions.githubusercontent.com")
            .claim("repository_id", repository_id)
            .claim_any("ref", refs)
            .claim_any("event_name", &["push", "workflow_dispatch", "schedule"])
    }

    /// For the jobs on these refs of a project on `gitlab.com`, such as `refs/heads/main`. The claim `pipeline_source` admits
    /// pushes, manual runs and schedules: the pipeline of a merge request has the ref of its source branch.
    pub fn gitlab(label: impl Into<String>, project_id: u64, refs: &[impl Display]) -> Self {
        Self::new(label, "https://gitlab.com")
            .claim("project_id", project_id)
            // GitLab's `ref` is the same for a branch and a tag of one name.
            .claim_any("ref_path", refs)
            .claim_any("pipeline_source", &["push", "web", "schedule"])
    }

    /// For the pods of a Kubernetes service account.
    pub fn kubernetes(
        label: impl Into<String>,
        issuer: impl Into<String>,
        namespace: &str,
        name: &str,
    ) -> Self {
        Self::new(label, issuer).claim("sub", format!("system:serviceaccount:{namespace}:{name}"))
    }

    /// Requires a claim. Another value for the same name is an alternative.
    #[must_use]
    pub fn claim(mut self, name: impl Into<String>, value: impl Display) -> Self {
        self.claims.entry(name.into()).or_default().push(value.to_string());
        self
    }

    /// An empty list stays in the claims, so the cluster rejects it, instead of accepting any value.
    fn claim_any(mut self, name: &str, values: &[impl Display]) -> Self {
        self.claims.insert(name.to_owned(), values.iter().map(ToString::to_string).collect());
        self
    }
}

impl Applications {
    /// Creates an application that signs in with the tokens of its platform. It gets no secret.
    pub fn create_with_federated_credentials(
        &self,
        application: &NewApplication,
        federated_credentials: &[NewFederatedCredential],
    ) -> Call<Answer<CreatedApplication>, Write> {
        let body = ApplicationBody { application, federated_credentials };
        self.0.write(Method::POST, self.0.below("clients")).json(&body)
    }

    /// Lists the federated credentials of an application.
    pub fn federated_credentials(&self, id: impl Display) -> Call<Answer<Page<FederatedCredential>>, Read> {
        self.0.get(self.credentials_path(id))
    }

    /// Adds a federated credential to a confidential application.
    pub fn add_federated_credential(
        &self,
        id: impl Display,
        new: &NewFederatedCredential,
    ) -> Call<Answer<FederatedCredential>, Write> {
        self.0.write(Method::POST, self.credentials_path(id)).json(new)
    }

    /// Deletes a federated credential, and revokes its sessions.
    pub fn delete_federated_credential(
        &self,
        id: impl Display,
        credential: impl Display,
    ) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.credentials_path(id).name(credential))
    }

    /// Shows which credentials accept a token, or which rule fails. It does not use up a single-use token.
    pub fn test_federated_credentials(
        &self,
        id: impl Display,
        token: impl Into<Secret<String>>,
    ) -> Call<Answer<TokenTest>, Read> {
        let call = self.0.query(self.credentials_path(id).word("test"));
        // The node may wait for the keys of each credential.
        call.json(&TestBody { token: token.into() }).slow(Duration::from_mins(1))
    }

    fn credentials_path(&self, id: impl Display) -> Target {
        self.0.below("clients").name(id).word("federated-credentials")
    }
}

fn write_claims<S: Serializer>(
    claims: &BTreeMap<String, Vec<String>>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(claims.iter().map(|(name, values)| match values.as_slice() {
        [value] => (name, Alternatives::One(value.clone())),
        _ => (name, Alternatives::Many(values.clone())),
    }))
}

fn read_claims<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, Vec<String>>, D::Error> {
    let claims = BTreeMap::<String, Alternatives>::deserialize(deserializer)?;
    let lists = claims.into_iter().map(|(name, values)| match values {
        Alternatives::One(value) => (name, vec![value]),
        Alternatives::Many(values) => (name, values),
    });
    Ok(lists.collect())
}
