//! Which tokens a federated credential accepts, and the rules that keep it from accepting those of strangers.
//!
//! # What a name or an ID does not prove
//! On GitLab, a merge request's pipeline has the `ref_path` of its source branch, which a fork can name `main`. Up to
//! GitLab 18.2.1, it also has the target's `project_id` if it runs there. So presets require `pipeline_source` too.
//!
//! In Kubernetes, `sub` also matches a service account that is created again under the same name. The claim
//! `/kubernetes.io/serviceaccount/uid` does not.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::WorkloadIssuer;
use crate::federation::ProviderUrl;
use crate::openid::Base;
use crate::{Label, Rejection, address};

/// What an administrator enters for a federated credential.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trust {
    /// Unique in the client.
    pub label: Label,
    /// Compared exactly with `iss`.
    pub issuer: WorkloadIssuer,
    /// Each claim must match one of its values. A name that begins with `/` is a JSON pointer.
    pub claims: BTreeMap<String, Vec<String>>,
    /// What `aud` must contain; `None` for the account's issuer.
    pub audience: Option<Label>,
    pub keys: IssuerKeys,
    pub is_single_use: bool,
}

/// Where the issuer's keys come from. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IssuerKeys {
    Discovery,
    At(ProviderUrl),
    /// A JWKS as JSON. The node that received it has removed all but its public keys.
    Inline(String),
}

pub const MAX_CLAIMS: usize = 10;
/// The most alternatives of one claim.
pub const MAX_VALUES: usize = 20;
/// For all names and values together. Each sign-in of the client reads them.
const MAX_CLAIM_BYTES: usize = 4 * 1024;
const MAX_JWKS_BYTES: usize = 16 * 1024;

/// Claims that say nothing about the workload.
const GENERIC: [&str; 6] = ["iss", "aud", "exp", "iat", "nbf", "jti"];

const GITHUB_HOST: &str = "token.actions.githubusercontent.com";

/// Hosts that issue tokens to anybody, with the IDs that identify a customer. A name can pass to a stranger when its owner
/// renames or deletes it. GitLab's `job_project_id` is not among them: merge requests from forks have it too.
const SHARED_ISSUERS: [(&str, [&str; 2]); 2] =
    [(GITHUB_HOST, ["repository_id", "repository_owner_id"]), ("gitlab.com", ["project_id", "namespace_id"])];

impl Trust {
    /// Checks everything that does not depend on the rows.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] names the field and the rule.
    pub fn check(&self) -> Result<(), Rejection> {
        if !self.issuer.is_url() && self.keys == IssuerKeys::Discovery {
            let rule = "an issuer that is not an https URL requires `jwks` or `jwks_uri`";
            return Err(Rejection::invalid("issuer", rule));
        }
        self.check_fields()
    }

    /// The part of it that nodes of every release check.
    pub(super) fn check_fields(&self) -> Result<(), Rejection> {
        if self.label.as_str().trim().is_empty() || address::hides_characters(self.label.as_str()) {
            return Err(Rejection::invalid(
                "label",
                "a label has 1 to 200 characters, none of them invisible",
            ));
        }
        if self.audience.as_ref().is_some_and(|audience| audience.as_str().is_empty()) {
            return Err(Rejection::invalid("audience", "the audience must not be empty"));
        }
        if matches!(&self.keys, IssuerKeys::Inline(jwks) if jwks.len() > MAX_JWKS_BYTES) {
            return Err(Rejection::invalid("jwks", "a JWKS has at most 16384 bytes"));
        }

        self.check_syntax().map_err(|rule| Rejection::invalid("claims", rule))?;
        self.check_issuer()?;
        self.check_specificity()?;
        self.check_ids()
    }

    /// Rejects an issuer that no token has.
    fn check_issuer(&self) -> Result<(), Rejection> {
        let entered = self.issuer.as_str();
        let expected = correct_issuer(entered);
        if expected == entered {
            return Ok(());
        }
        Err(Rejection::invalid("issuer", &format!("the issuer must be exactly as in `iss`: use {expected}")))
    }

    /// Rejects a name in place of an ID of a shared issuer.
    fn check_ids(&self) -> Result<(), Rejection> {
        let (host, _) = split_origin(self.issuer.as_str());
        let Some((_, ids)) = SHARED_ISSUERS.iter().find(|(shared, _)| *shared == host) else { return Ok(()) };

        for (path, values) in &self.claims {
            let name = path.strip_prefix('/').unwrap_or(path);
            if ids.contains(&name)
                && !values.iter().all(|value| value == "*" || is_numeric_id(value.trim_end_matches('*')))
            {
                return Err(Rejection::invalid(
                    "claims",
                    &format!("`{name}` is the numeric ID, not the name"),
                ));
            }
        }
        Ok(())
    }

    fn check_syntax(&self) -> Result<(), &'static str> {
        if !(1..=MAX_CLAIMS).contains(&self.claims.len()) {
            return Err("a federated credential has 1 to 10 claims");
        }
        let texts = || self.claims.keys().chain(self.claims.values().flatten());
        if texts().map(String::len).sum::<usize>() > MAX_CLAIM_BYTES {
            return Err("the names and values of all claims have at most 4096 bytes");
        }
        if texts().any(|text| text.contains(char::is_control)) {
            return Err("the names and values of claims have no control characters");
        }

        for (name, values) in &self.claims {
            if name.is_empty() {
                return Err("a claim has a name");
            }
            if name.starts_with('/') && !name.split('~').skip(1).all(|rest| rest.starts_with(['0', '1'])) {
                return Err("in a JSON pointer, write `~` as `~0`, and a `/` inside a name as `~1`");
            }
            if !(1..=MAX_VALUES).contains(&values.len()) {
                return Err("a claim has 1 to 20 values");
            }
            if values.iter().any(|value| value.strip_suffix('*').unwrap_or(value).contains('*')) {
                return Err("`*` is allowed only at the end of a value");
            }
        }
        Ok(())
    }

    /// Rejects a credential that would accept the workloads of strangers, or all of an issuer.
    fn check_specificity(&self) -> Result<(), Rejection> {
        let is_exact = |value: &String| !value.is_empty() && !value.ends_with('*');
        let exact: Vec<&str> = self
            .claims
            .iter()
            .filter(|(_, values)| values.iter().all(is_exact))
            .map(|(name, _)| name.strip_prefix('/').unwrap_or(name))
            .collect();

        let (host, _) = split_origin(self.issuer.as_str());
        if let Some((_, [first, second])) = SHARED_ISSUERS.iter().find(|(shared, _)| *shared == host)
            && !exact.iter().any(|name| name == first || name == second)
        {
            let rule = format!(
                "anybody can get tokens from {host}, so `{first}` or `{second}` is required, without a wildcard"
            );
            return Err(Rejection::invalid("claims", &rule));
        }

        if exact.iter().all(|path| GENERIC.contains(&path.split('/').next().unwrap_or_default())) {
            let rule = "one claim that identifies the workload, such as `sub`, is required without a wildcard; `iss`, \
                        `aud`, `exp`, `iat`, `nbf` and `jti` do not count";
            return Err(Rejection::invalid("claims", rule));
        }
        Ok(())
    }
}

/// Whether the text can be the ID of a repository, a project or their owner.
pub fn is_numeric_id(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The issuer that was meant: not its discovery document, and a shared one in the spelling of its tokens.
fn correct_issuer(entered: &str) -> String {
    let issuer =
        entered.trim_end_matches('/').strip_suffix("/.well-known/openid-configuration").unwrap_or(entered);
    let (host, _) = split_origin(issuer);
    if !SHARED_ISSUERS.iter().any(|(shared, _)| *shared == host) {
        return issuer.to_owned();
    }

    // A GitHub enterprise can have its name in the issuer.
    let enterprise = issuer
        .split('/')
        .nth(3)
        .filter(|name| host == GITHUB_HOST && !name.is_empty() && !name.starts_with('.'));
    enterprise.map_or_else(|| format!("https://{host}"), |name| format!("https://{host}/{name}"))
}

/// Whether the text of a claim matches a value of [`Trust::claims`].
pub fn matches_value(value: &str, claim: &str) -> bool {
    value.strip_suffix('*').map_or(value == claim, |prefix| claim.starts_with(prefix))
}

/// Whether the issuer is at the cluster's own URL. A token of the cluster could otherwise renew itself for ever, or outlive its
/// revocation.
pub fn is_of_cluster(issuer: &WorkloadIssuer, base: &Base) -> bool {
    split_origin(issuer.as_str()) == split_origin(base.address.as_str())
}

/// The host and port of a URL, in one spelling.
pub(super) fn split_origin(url: &str) -> (String, u16) {
    let (scheme, rest) = url.split_once("://").unwrap_or_default();
    let authority = rest.split(['/', '?']).next().unwrap_or_default();
    let default_port = if scheme == "http" { 80 } else { 443 };

    let explicit =
        authority.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?)));
    let (host, port) = explicit.unwrap_or((authority, default_port));
    (host.trim_end_matches('.').to_ascii_lowercase(), port)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn url(text: &str) -> WorkloadIssuer {
        WorkloadIssuer::parse(text).unwrap()
    }

    fn trust(issuer: &str, claims: &Value) -> Trust {
        Trust {
            label: Label::parse("Deploy").unwrap(),
            issuer: url(issuer),
            claims: serde_json::from_str(&claims.to_string()).unwrap(),
            audience: None,
            keys: IssuerKeys::Discovery,
            is_single_use: false,
        }
    }

    #[test]
    fn one_claim_about_the_workload_is_exact() {
        for (claims, is_valid) in [
            (json!({"sub": ["a", "b"], "ref": ["main", "v*"]}), true),
            (json!({"/kubernetes.io/namespace": ["ci"]}), true),
            (json!({"/a~1b/~0": ["ci"]}), true),
            (json!({}), false),
            (json!({"sub": []}), false),
            (json!({"sub": [""]}), false),
            (json!({"sub": ["a*"]}), false),
            (json!({"sub": ["a", "*"]}), false),
            (json!({"sub": ["a"], "ref": ["refs/*/main"]}), false),
            (json!({"sub": ["a"], "ref": ["v**"]}), false),
            (json!({"sub": ["a\n"]}), false),
            (json!({"sub": ["a"], "": ["a"]}), false),
            (json!({"/a~b": ["a"]}), false),
            (
                json!({"iss": ["a"], "aud": ["a"], "exp": ["1"], "iat": ["1"], "nbf": ["1"], "jti": ["1"]}),
                false,
            ),
            (json!({"/iss": ["a"], "/aud/0": ["a"], "sub": ["*"]}), false),
        ] {
            assert_eq!(trust("https://ci.example", &claims).check().is_ok(), is_valid, "{claims}");
        }
    }

    #[test]
    fn claims_and_keys_are_limited() {
        let is_valid = |claims: Value| trust("https://ci.example", &claims).check().is_ok();
        for (more, expected) in [(0, true), (1, false)] {
            let names = (0..MAX_CLAIMS + more).map(|n| (format!("claim{n}"), json!(["a"])));
            assert_eq!(is_valid(names.collect()), expected);
            assert_eq!(is_valid(json!({"sub": vec!["a"; MAX_VALUES + more]})), expected);
            assert_eq!(is_valid(json!({"sub": ["a".repeat(MAX_CLAIM_BYTES - 3 + more)]})), expected);

            let keys = IssuerKeys::Inline(" ".repeat(MAX_JWKS_BYTES + more));
            assert_eq!(
                Trust { keys, ..trust("https://ci.example", &json!({"sub": ["a"]})) }.check().is_ok(),
                expected
            );
        }
    }

    #[test]
    fn a_shared_issuer_requires_a_numeric_id() {
        let github = ["repository_id", "repository_owner_id"];
        let gitlab = ["project_id", "namespace_id"];
        for (issuer, ids, others) in [
            ("https://token.actions.githubusercontent.com", github, gitlab),
            ("https://token.actions.githubusercontent.com/acme", github, gitlab),
            ("https://gitlab.com", gitlab, github),
        ] {
            let is_valid = |name: &str, values: &[&str]| {
                trust(issuer, &json!({"sub": ["repo:acme/shop"], name: values})).check().is_ok()
            };
            for id in ids {
                assert!(is_valid(id, &["1", "2"]) && is_valid(&format!("/{id}"), &["1"]), "{issuer} {id}");
                assert!(!is_valid(id, &["1", "acme/shop"]), "{issuer} {id}");
                assert!(!is_valid(id, &["1", "2*"]) && !is_valid(id, &[""]), "{issuer} {id}");
            }
            for name in others.into_iter().chain(["repository", "project_path", "job_project_id"]) {
                assert!(!is_valid(name, &["1"]), "{issuer} {name}");
            }
        }

        assert_eq!(
            trust("https://gitlab.example.com", &json!({"project_path": ["acme/shop"]})).check(),
            Ok(())
        );
    }

    #[test]
    fn other_shared_issuers_require_a_claim_of_the_tenant() {
        const BUILDKITE: &str = "https://agent.buildkite.com";
        for (issuer, claims, is_limited) in [
            (BUILDKITE, json!({"pipeline_slug": ["shop"], "build_branch": ["main"]}), false),
            (BUILDKITE, json!({"/organization_slug": ["acme"]}), true),
            (BUILDKITE, json!({"organization_slug": ["acme", "a*"]}), false),
            (BUILDKITE, json!({"sub": ["organization:acme:*"]}), true),
            (BUILDKITE, json!({"sub": ["organization:acme*"]}), false),
            (BUILDKITE, json!({"step_key": ["organization:acme:*"]}), false),
            ("https://Accounts.Google.com.:443/", json!({"email_verified": ["true"]}), false),
            ("accounts.google.com", json!({"email_verified": ["true"], "aud": ["ours"]}), false),
            ("accounts.google.com", json!({"hd": [""]}), false),
            ("accounts.google.com", json!({"sub": ["1077"]}), true),
            ("accounts.google.com", json!({"/google/compute_engine/project_id": ["shop"]}), true),
            ("https://app.eu.terraform.io", json!({"terraform_workspace_name": ["shop"]}), false),
            ("https://app.terraform.io", json!({"terraform_full_workspace": ["organization:acme:*"]}), true),
            ("https://api.pulumi.com/oidc", json!({"sub": ["pulumi:environments:org:acme:*"]}), true),
            ("https://api.pulumi.com/oidc/v2", json!({"/https:~1~1pulumi.com~1org": ["acme"]}), true),
            ("https://proidc.upbound.io", json!({"sub": ["mcp:acme/*"]}), true),
            ("https://proidc.upbound.io", json!({"sub": ["mcp:acme*"]}), false),
            ("https://oidc.vercel.com", json!({"project": ["shop"]}), false),
            ("https://oidc.vercel.com/acme", json!({"project": ["shop"]}), true),
            ("https://ci.example", json!({"project": ["shop"]}), true),
        ] {
            assert_eq!(
                trust(issuer, &claims).find_tenancy_fault().is_none(),
                is_limited,
                "{issuer} {claims}"
            );
        }
    }

    #[test]
    fn an_issuer_that_is_no_url_requires_its_keys() {
        for issuer in ["kubernetes.default.svc", "kubernetes/serviceaccount", "spiffe://example.org"] {
            let discovered = trust(issuer, &json!({"sub": ["a"]}));
            assert!(discovered.check().is_err(), "{issuer}");
            assert_eq!(Trust { keys: IssuerKeys::Inline("{}".to_owned()), ..discovered }.check(), Ok(()));
        }
        for invalid in ["", "a b", "http://ci.example", &"a".repeat(256)] {
            assert!(WorkloadIssuer::parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn another_port_or_host_is_not_the_cluster() {
        for (cluster, issuer, expected) in [
            ("https://id.example.com", "https://id.example.com.:443/oidc/1", true),
            ("https://id.example.com", "https://id.example.com:6443", false),
            ("https://id.example.com", "https://id.example.com.example.net", false),
            ("http://[::1]", "http://[::1]:80/", true),
            ("http://127.0.0.1:8080", "http://127.0.0.1:8081", false),
        ] {
            let base = Base::new(Label::parse(cluster).unwrap());
            assert_eq!(is_of_cluster(&url(issuer), &base), expected, "{issuer}");
        }
    }

    #[test]
    fn an_issuer_that_no_token_has_is_rejected_with_the_right_one() {
        let claims = json!({"repository_id": ["1"], "project_id": ["1"]});
        for (entered, expected) in [
            (
                "https://TOKEN.actions.githubusercontent.com.:0443/",
                "https://token.actions.githubusercontent.com",
            ),
            (
                "https://token.actions.githubusercontent.com/acme/",
                "https://token.actions.githubusercontent.com/acme",
            ),
            ("https://GitLab.com:443/", "https://gitlab.com"),
            ("https://gitlab.com/acme", "https://gitlab.com"),
            ("https://ci.example/a/.well-known/openid-configuration", "https://ci.example/a"),
        ] {
            assert_eq!(correct_issuer(entered), expected);
            assert!(trust(entered, &claims).check().is_err(), "{entered}");
            assert_eq!(trust(expected, &claims).check(), Ok(()));
        }
        assert_eq!(trust("https://ci.example/", &claims).check(), Ok(()));
    }
}
