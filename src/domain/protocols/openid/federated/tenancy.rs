//! Issuers that sign the tokens of all their customers with the same keys. A credential for one of them must name its tenant.
//!
//! GitHub Actions and GitLab.com have a stricter rule in `trust.rs`. `apply` decides by this list, so a change of it requires a
//! feature level.

use super::trust::{Trust, split_origin};

struct SharedIssuer {
    host: &'static str,
    /// The claims, apart from `sub`, whose value belongs to one tenant.
    claims: &'static [&'static str],
    /// What precedes the tenant in `sub`, and what follows it.
    subject_prefixes: &'static [(&'static str, char)],
}

/// With a path, it is the issuer of one team.
const VERCEL: &str = "oidc.vercel.com";

/// Its audience is the organization. At `/oidc/v2`, each customer chooses any audience.
const PULUMI_V1: &str = "https://api.pulumi.com/oidc";

/// It begins like `sub`.
const TERRAFORM_WORKSPACE: &str = "terraform_full_workspace";

const TERRAFORM_CLAIMS: &[&str] = &[
    "terraform_organization_id",
    "terraform_organization_name",
    "terraform_project_id",
    "terraform_workspace_id",
    TERRAFORM_WORKSPACE,
];

const SHARED: &[SharedIssuer] = &[
    SharedIssuer::new(
        "accounts.google.com",
        &["email", "hd", "/google/compute_engine/project_id", "/google/compute_engine/project_number"],
    ),
    SharedIssuer::new(
        "agent.buildkite.com",
        &["organization_id", "organization_slug", "pipeline_id", "cluster_id", "queue_id"],
    )
    .with_prefixes(&[("organization:", ':')]),
    SharedIssuer::new("api.pulumi.com", &["https://pulumi.com/org_id", "https://pulumi.com/org", "org"])
        .with_prefixes(&[("pulumi:deploy:org:", ':'), ("pulumi:environments:org:", ':')]),
    SharedIssuer::new("app.eu.terraform.io", TERRAFORM_CLAIMS).with_prefixes(&[("organization:", ':')]),
    SharedIssuer::new("app.terraform.io", TERRAFORM_CLAIMS).with_prefixes(&[("organization:", ':')]),
    SharedIssuer::new("cognito-identity.amazonaws.com", &["aud"]),
    SharedIssuer::new("identity.depot.dev", &["org_id"])
        .with_prefixes(&[("spiffe://identity.depot.dev/org/", '/')]),
    SharedIssuer::new("login.app.env0.com", &["organizationId", "projectId", "environmentId"]),
    SharedIssuer::new("oidc-configuration.audit-log.githubusercontent.com", &[]),
    SharedIssuer::new("oidc.codefresh.io", &["account_id", "account_name", "pipeline_id"])
        .with_prefixes(&[("account:", ':')]),
    SharedIssuer::new("oidc.modal.com", &["workspace_id"]).with_prefixes(&[("modal:workspace_id:", ':')]),
    SharedIssuer::new(VERCEL, &["owner_id", "owner", "project_id"]).with_prefixes(&[("owner:", ':')]),
    SharedIssuer::new("proidc.upbound.io", &[]).with_prefixes(&[("mcp:", '/')]),
    SharedIssuer::new("sandboxes.cloud", &["aud"]),
    SharedIssuer::new(
        "scalr.io",
        &["scalr_account_id", "scalr_account_name", "scalr_environment_id", "scalr_workspace_id"],
    )
    .with_prefixes(&[("account:", ':')]),
    SharedIssuer::new("studio.datachain.ai", &[]),
    SharedIssuer::new("tokens.cloud.shisho.dev", &[]),
    SharedIssuer::new("vstoken.actions.githubusercontent.com", &["repository_id", "repository_owner_id"]),
];

impl Trust {
    /// What the credential lacks, if it matches the tokens of other customers of its issuer. Such a credential is not created, and
    /// one that an earlier release has stored accepts no token.
    pub fn find_tenancy_fault(&self) -> Option<String> {
        let shared = SharedIssuer::find(self.issuer.as_str()).filter(|shared| !shared.is_limited_by(self))?;

        let claims: Vec<&str> = shared.claims.iter().copied().chain(["sub"]).collect();
        Some(format!(
            "anybody can get tokens from {}, so `{}` is required, without a wildcard",
            shared.host,
            claims.join("` or `")
        ))
    }
}

impl SharedIssuer {
    const fn new(host: &'static str, claims: &'static [&'static str]) -> Self {
        Self { host, claims, subject_prefixes: &[] }
    }

    const fn with_prefixes(self, subject_prefixes: &'static [(&'static str, char)]) -> Self {
        Self { subject_prefixes, ..self }
    }

    fn find(issuer: &str) -> Option<&'static Self> {
        // Some of Google's tokens have no scheme.
        let rest = issuer.split_once("://").map_or(issuer, |(_, rest)| rest);
        let (host, _) = split_origin(&format!("https://{rest}"));

        let is_of_team = host == VERCEL && rest.trim_end_matches('/').contains('/');
        SHARED.iter().find(|shared| shared.host == host && !is_of_team)
    }

    fn is_limited_by(&self, trust: &Trust) -> bool {
        let is_audience_tenant = self.claims.contains(&"aud") || trust.issuer.as_str() == PULUMI_V1;
        (is_audience_tenant && trust.audience.is_some())
            || trust
                .claims
                .iter()
                .any(|(path, values)| values.iter().all(|value| self.names_tenant(path, value)))
    }

    fn names_tenant(&self, path: &str, value: &str) -> bool {
        let name =
            path.strip_prefix('/').map_or_else(|| path.to_owned(), |pointer| pointer.replace("~1", "/"));
        let is_listed = self.claims.iter().any(|claim| *claim == name || *claim == path);
        if !value.ends_with('*') {
            return !value.is_empty() && (name == "sub" || is_listed);
        }

        let has_tenant = self
            .subject_prefixes
            .iter()
            .any(|(prefix, end)| value.strip_prefix(*prefix).is_some_and(|rest| rest.contains(*end)));
        has_tenant && (name == "sub" || (is_listed && name == TERRAFORM_WORKSPACE))
    }
}
