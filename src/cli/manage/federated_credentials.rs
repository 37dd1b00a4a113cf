//! `conclave app federated-credentials`, and the flags that describe a credential.

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use conclave_client::native::{ClientAssertion, NewFederatedCredential, Request};
use hyper::Method;
use serde_json::{Value, json};

use super::apps::AppArg;
use super::connection::{Confirmation, Connection, get, items};
use super::print::{self, Columns, Listing, list, plain, text};
use crate::config::text::read as read_text;
use crate::output::is_standard_stream;
use crate::secret::Secret;
use crate::terminal::printable;
use crate::{BadInput, Failure};

#[derive(Debug, Subcommand)]
pub(crate) enum FederatedCredentialCommand {
    /// List the federated credentials of an application.
    #[command(alias = "ls")]
    List(AppArg),
    /// Trust the tokens that a platform issues to a workload.
    #[command(alias = "create", after_help = EXAMPLES)]
    Add {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        credential: Box<CredentialArgs>,
    },
    /// Delete a federated credential, and revoke its sessions.
    Delete {
        #[command(flatten)]
        app: AppArg,
        /// Label or ID of the credential.
        credential: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Show which credentials accept a token, or which rule fails. If none accepts it, the exit code is 1.
    ///
    /// The test does not use up a single-use token.
    Test {
        #[command(flatten)]
        app: AppArg,
        /// File with the token, or - for standard input.
        #[arg(long, value_name = "FILE", default_value = "-")]
        token_file: PathBuf,
    },
}

#[derive(Debug, Default, PartialEq, Eq, Args)]
#[command(next_help_heading = "Federated credential")]
pub(crate) struct CredentialArgs {
    /// Trust GitHub Actions in the repository with this numeric ID.
    #[arg(long, value_name = "ID", conflicts_with_all = ["gitlab_project_id", "kubernetes_service_account"])]
    github_repository_id: Option<u64>,
    /// Trust GitLab CI in the project with this numeric ID.
    #[arg(long, value_name = "ID", conflicts_with = "kubernetes_service_account")]
    gitlab_project_id: Option<u64>,
    /// Trust the pods of this Kubernetes service account.
    #[arg(long, value_name = "NAMESPACE/NAME", requires = "issuer")]
    kubernetes_service_account: Option<String>,
    /// With GitHub or GitLab: accept jobs of this branch. A final * is a wildcard. Can be repeated.
    #[arg(long = "branch", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    branches: Vec<String>,
    /// With GitHub or GitLab: accept jobs of this tag. A final * is a wildcard. Can be repeated.
    #[arg(long = "tag", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    tags: Vec<String>,
    /// With GitHub or GitLab: accept jobs that this `event_name` or `pipeline_source` has started. Can be repeated
    /// [default: pushes, manual runs and schedules].
    #[arg(long = "trigger", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    triggers: Vec<String>,
    /// Claim that a token must have. A final * is a wildcard. Can be repeated; values of one name are alternatives.
    #[arg(long = "claim", value_name = "NAME=VALUE")]
    claims: Vec<String>,
    /// Issuer of the tokens [default: that of github.com or gitlab.com].
    #[arg(long, value_name = "URL")]
    issuer: Option<String>,
    /// Audience that a token must have [default: the account's issuer].
    #[arg(long, value_name = "TEXT")]
    audience: Option<String>,
    /// URL of the issuer's public keys [default: from OIDC discovery].
    #[arg(long, value_name = "URL")]
    jwks_uri: Option<String>,
    /// File with the issuer's public keys, for an issuer that the cluster cannot reach.
    #[arg(long, value_name = "FILE", conflicts_with = "jwks_uri")]
    jwks_file: Option<PathBuf>,
    /// Accept each token only once.
    #[arg(long)]
    single_use: bool,
    /// Label of the credential, unique in the application [default: the name of the platform].
    #[arg(long, value_name = "TEXT")]
    label: Option<String>,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave app federated-credentials add pipeline --github-repository-id 456789 --branch main
  conclave app federated-credentials add pipeline --gitlab-project-id 20 --tag 'v*' --claim ref_protected=true
  conclave app federated-credentials add pipeline --kubernetes-service-account ci/deployer \\
    --issuer https://kubernetes.default.svc --jwks-file jwks.json
  conclave app federated-credentials test pipeline --token-file token.jwt";

const COLUMNS: Columns = &[
    ("ID", |credential| text(credential, "id")),
    ("LABEL", |credential| text(credential, "label")),
    ("ISSUER", |credential| text(credential, "issuer")),
    ("CLAIMS", describe_claims),
];

const RESULT_COLUMNS: Columns = &[
    ("CREDENTIAL", |result| text(result, "label")),
    ("RESULT", |result| if is_accepted(result) { "accepted" } else { "rejected" }.to_owned()),
    ("FAILED RULE", |result| text(result, "failed_rule")),
    ("REASON", |result| text(result, "reason")),
];

const COLLECTION: &str = "federated-credentials";
/// The node may wait for the keys of each credential.
const TEST_TIME_LIMIT: Duration = Duration::from_mins(1);

pub(super) async fn run(api: &mut Connection, command: FederatedCredentialCommand) -> Result<(), Failure> {
    match command {
        FederatedCredentialCommand::List(app) => {
            let id = app.id(api).await?;
            let page = api.send(get(&["clients", &id, COLLECTION])).await?;
            for credential in items(&page).iter().filter(|credential| credential.get("warning").is_some()) {
                let warning = format!(
                    "warning: replace {}: {}",
                    text(credential, "label"),
                    text(credential, "warning")
                );
                crate::terminal::note(&warning);
            }
            print_rows(COLUMNS, items(&page), api.prints_json)
        }
        FederatedCredentialCommand::Add { app, credential } => {
            let body = credential.build()?;
            let id = app.id(api).await?;

            let added =
                api.send(Request::new(Method::POST, &["clients", &id, COLLECTION]).json(body)).await?;
            api.report(&added, &format!("Added the federated credential {} to {id}", text(&added, "label")))
        }
        FederatedCredentialCommand::Delete { app, credential, confirmation } => {
            let id = app.id(api).await?;
            delete(api, &id, &credential, confirmation).await
        }
        FederatedCredentialCommand::Test { app, token_file } => {
            let token = read_token(&token_file).await?;
            let id = app.id(api).await?;
            test_token(api, &id, &token).await
        }
    }
}

async fn delete(
    api: &mut Connection,
    app: &str,
    name: &str,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let page = api.send(get(&["clients", app, COLLECTION])).await?;
    let find = |field: &str| items(&page).iter().find(|credential| text(credential, field) == name);
    let Some(credential) = find("id").or_else(|| find("label")) else {
        let advice = format!("see `conclave app federated-credentials list {app}`");
        return Err(printable(&format!("{app} has no federated credential {name}: {advice}")).into());
    };

    let what = format!("the federated credential {} of {app}", text(credential, "label"));
    api.confirm(confirmation, &format!("Delete {what}")).await?;

    let request = Request::new(Method::DELETE, &["clients", app, COLLECTION, &text(credential, "id")]);
    api.change(request, &format!("Deleted {what}")).await
}

async fn read_token(file: &Path) -> Result<Secret<String>, BadInput> {
    let token = if !is_standard_stream(file) {
        ClientAssertion::from_file(file).read().await
    } else if io::stdin().is_terminal() {
        return Err(BadInput(
            "pass the token with --token-file FILE, or pipe it to standard input".to_owned(),
        ));
    } else {
        ClientAssertion::extract_token(io::stdin(), "standard input")
    };
    token.map_err(|error| BadInput(printable(&error.to_string())))
}

async fn test_token(api: &mut Connection, app: &str, token: &Secret<String>) -> Result<(), Failure> {
    let request =
        Request::new(Method::POST, &["clients", app, COLLECTION, "test"]).time_limit(TEST_TIME_LIMIT);
    let outcome = api.send(request.json(json!({"token": token.expose()})).read_only()).await?;

    let results = list(&outcome, "results");
    let printed =
        if api.prints_json { print::json(&outcome) } else { print_rows(RESULT_COLUMNS, results, false) };
    // A closed pipe must not turn a rejection into a success.
    if is_accepted(&outcome) {
        printed
    } else if results.is_empty() {
        Err(printable(&format!("{app} has no federated credentials")).into())
    } else {
        Err("no federated credential accepts the token".into())
    }
}

fn print_rows(columns: Columns, rows: &[Value], as_json: bool) -> Result<(), Failure> {
    let mut listing = Listing::new(columns, as_json);
    listing.add(rows)?;
    listing.finish()
}

fn is_accepted(result: &Value) -> bool {
    text(result, "accepted") == "true"
}

/// `ref=refs/heads/main, refs/tags/*; repository_id=456789`.
fn describe_claims(credential: &Value) -> String {
    let claims = credential.get("claims").and_then(Value::as_object).into_iter().flatten();
    claims.map(|(name, values)| format!("{name}={}", plain(values))).collect::<Vec<_>>().join("; ")
}

impl CredentialArgs {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The body of a new credential.
    pub(super) fn build(&self) -> Result<Value, BadInput> {
        let mut credential = self.select_platform()?;
        for (name, values) in self.collect_claims()? {
            // As an alternative, it would widen what the other flag has narrowed.
            if credential.claims.contains_key(&name) {
                return Err(BadInput(printable(&format!("--claim {name}: another flag sets this claim"))));
            }
            credential.claims.insert(name, values);
        }

        if let Some(label) = &self.label {
            credential.label.clone_from(label);
        }
        if let Some(issuer) = &self.issuer {
            credential.issuer.clone_from(issuer);
        }
        credential.audience.clone_from(&self.audience);
        credential.jwks_uri.clone_from(&self.jwks_uri);
        credential.jwks = self.jwks_file.as_deref().map(read_jwks).transpose()?;
        credential.single_use = self.single_use;
        Ok(json!(credential))
    }

    fn select_platform(&self) -> Result<NewFederatedCredential, BadInput> {
        let branches = split_names("--branch", &self.branches)?;
        let tags = split_names("--tag", &self.tags)?;
        let branch_refs = branches.iter().map(|name| qualify_ref("refs/heads/", name));
        let refs: Vec<String> =
            branch_refs.chain(tags.iter().map(|name| qualify_ref("refs/tags/", name))).collect();

        if let Some(id) = self.github_repository_id {
            let preset = NewFederatedCredential::github("GitHub Actions", id, &refs);
            return self.complete_pipeline(preset, "event_name");
        }
        if let Some(id) = self.gitlab_project_id {
            let preset = NewFederatedCredential::gitlab("GitLab CI", id, &refs);
            return self.complete_pipeline(preset, "pipeline_source");
        }
        if !refs.is_empty() || !self.triggers.is_empty() {
            return Err(BadInput(
                "--branch, --tag and --trigger require --github-repository-id or --gitlab-project-id"
                    .to_owned(),
            ));
        }

        let issuer = self.issuer.as_deref().ok_or_else(|| BadInput(NO_PLATFORM.to_owned()))?;
        let Some(service_account) = &self.kubernetes_service_account else {
            return Ok(NewFederatedCredential::new("Workload", issuer));
        };
        let parts =
            service_account.split_once('/').filter(|(space, name)| !space.is_empty() && !name.is_empty());
        let (namespace, name) =
            parts.ok_or_else(|| BadInput("--kubernetes-service-account takes NAMESPACE/NAME".to_owned()))?;
        Ok(NewFederatedCredential::kubernetes("Kubernetes", issuer, namespace, name))
    }

    fn complete_pipeline(
        &self,
        mut preset: NewFederatedCredential,
        trigger_claim: &str,
    ) -> Result<NewFederatedCredential, BadInput> {
        if self.branches.is_empty() && self.tags.is_empty() {
            return Err(BadInput("name a --branch or --tag: whoever can push there can sign in".to_owned()));
        }
        if !self.triggers.is_empty() {
            preset.claims.insert(trigger_claim.to_owned(), split_names("--trigger", &self.triggers)?);
        }
        Ok(preset)
    }

    fn collect_claims(&self) -> Result<BTreeMap<String, Vec<String>>, BadInput> {
        let mut claims = BTreeMap::<String, Vec<String>>::new();
        for pair in &self.claims {
            let (name, value) =
                pair.split_once('=').ok_or_else(|| BadInput("--claim takes NAME=VALUE".to_owned()))?;
            claims.entry(name.to_owned()).or_default().push(value.to_owned());
        }
        Ok(claims)
    }
}

const NO_PLATFORM: &str =
    "a federated credential requires --github-repository-id, --gitlab-project-id or --issuer";

/// People also pass a list, such as `main,dev`.
fn split_names(flag: &str, values: &[String]) -> Result<Vec<String>, BadInput> {
    let parts = values.iter().flat_map(|value| value.split(|c: char| c == ',' || c.is_whitespace()));
    let names: Vec<String> = parts.filter(|name| !name.is_empty()).map(str::to_owned).collect();
    if names.is_empty() && !values.is_empty() {
        return Err(BadInput(format!("{flag} takes a name")));
    }
    Ok(names)
}

/// People also pass the whole ref, such as `refs/pull/*`.
fn qualify_ref(prefix: &str, name: &str) -> String {
    if name.starts_with("refs/") { name.to_owned() } else { format!("{prefix}{name}") }
}

fn read_jwks(file: &Path) -> Result<Value, BadInput> {
    let content = read_text(file).map_err(|error| BadInput::unreadable(file, &error))?;
    if content.contains("-----BEGIN ") && !content.trim_start().starts_with('{') {
        let advice = r#"--jwks-file takes a JWKS, of the form {"keys": [...]}"#;
        return Err(BadInput(format!("{} is a PEM file: {advice}", file.display())));
    }
    serde_json::from_str(&content)
        .map_err(|error| BadInput(format!("{} is not JSON: {error}", file.display())))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        credential: CredentialArgs,
    }

    fn build(flags: &str) -> Result<Value, String> {
        let line = Line::try_parse_from(format!("add {flags}").split_whitespace());
        line.map_err(|error| error.to_string())?.credential.build().map_err(|error| error.0)
    }

    #[test]
    fn the_flags_of_a_platform_become_its_claims() {
        let github =
            build("--github-repository-id 7 --branch refs/heads/main --tag v* --claim a=1 --claim a=b=c");
        let claims = json!({
            "repository_id": "7",
            "ref": ["refs/heads/main", "refs/tags/v*"],
            "event_name": ["push", "workflow_dispatch", "schedule"],
            "a": ["1", "b=c"],
        });
        let issuer = "https://token.actions.githubusercontent.com";
        assert_eq!(github.unwrap(), json!({"label": "GitHub Actions", "issuer": issuer, "claims": claims}));

        let gitlab = build("--gitlab-project-id 20 --branch main --issuer https://git.example.com").unwrap();
        assert_eq!(gitlab["issuer"], "https://git.example.com");
        let sources = ["push", "web", "schedule"];
        assert_eq!(
            gitlab["claims"],
            json!({"project_id": "20", "ref_path": "refs/heads/main", "pipeline_source": sources})
        );

        let reviews = build("--github-repository-id 7 --branch refs/pull/* --trigger pull_request").unwrap();
        assert_eq!(
            reviews["claims"],
            json!({"repository_id": "7", "ref": "refs/pull/*", "event_name": "pull_request"})
        );

        let pods =
            build("--kubernetes-service-account ci/deployer --issuer https://k8s.example.com").unwrap();
        assert_eq!(pods["claims"], json!({"sub": "system:serviceaccount:ci:deployer"}));
    }

    #[test]
    fn no_flag_is_dropped_silently() {
        for (flags, problem) in [
            ("--github-repository-id 7 --branch ,", "--branch takes a name"),
            ("--label Deploy", "requires --github-repository-id"),
            ("--github-repository-id acme/shop", "invalid value"),
            ("--github-repository-id 7", "name a --branch or --tag"),
            ("--gitlab-project-id 7 --claim environment=production", "name a --branch or --tag"),
            ("--github-repository-id 7 --branch main --claim repository_id=8", "another flag"),
            ("--github-repository-id 7 --branch main --claim ref", "NAME=VALUE"),
            ("--issuer https://ci.example.com --branch main", "require --github-repository-id"),
            ("--issuer https://ci.example.com --trigger push", "require --github-repository-id"),
            ("--issuer https://k8s.example.com --kubernetes-service-account deployer", "NAMESPACE/NAME"),
        ] {
            assert!(build(flags).unwrap_err().contains(problem), "{flags}");
        }
    }

    #[test]
    fn a_list_in_one_flag_is_split() {
        let listed = build("--github-repository-id 7 --branch main,dev --trigger push,schedule").unwrap();

        assert_eq!(listed["claims"]["ref"], json!(["refs/heads/main", "refs/heads/dev"]));
        assert_eq!(listed["claims"]["event_name"], json!(["push", "schedule"]));
    }
}
