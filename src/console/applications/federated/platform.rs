//! The presets of a federated credential. Each asks for the few values of its platform, and makes the claims of them.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::app::openid::workload::parse_issuer_keys;
use crate::controls::Input::{Block, Code, Json, Lines, Text};
use crate::controls::{FLAG, Field, ON, Rejected, Values, entries, field_error};
use crate::domain::openid::federated::{Trust, WorkloadIssuer, is_numeric_id};
use crate::domain::{Label, Rejection};
use crate::members::quoted;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Platform {
    GitHub,
    GitLab,
    Kubernetes,
    Other,
}

/// How pages present a platform.
pub(super) struct About {
    /// Its name in URLs.
    pub(super) name: &'static str,
    pub(super) label: &'static str,
    pub(super) icon: &'static str,
    /// How a workload gets its token. Backticks enclose code.
    pub(super) setup: &'static str,
}

type Claims = BTreeMap<String, Vec<String>>;

const GITHUB_ISSUER: &str = "https://token.actions.githubusercontent.com";

pub(super) const LABEL: Field =
    Field::new("label", "Label", Text("Deploy to production"), "Unique in this application.").required();
const ISSUER: Field = Field::new(
    "issuer",
    "Issuer URL",
    Code("https://issuer.example.com"),
    "Exactly as in the claim iss of its tokens.",
)
.required();
const GITLAB_URL: Field = Field::new(
    ISSUER.name,
    "GitLab URL",
    Code("https://gitlab.com"),
    "Change it for a self-managed instance.",
)
.required();
const CLUSTER_ISSUER: Field = Field::new(
    ISSUER.name,
    "Issuer URL",
    Code("https://kubernetes.default.svc.cluster.local"),
    "The issuer in the output of: kubectl get --raw /.well-known/openid-configuration",
)
.required();
const REPOSITORY_ID: Field = Field::new(
    "repository_id",
    "Repository ID",
    Code("456789"),
    "A name can pass to somebody else, the ID cannot. To find it, run: gh api repos/OWNER/NAME --jq .id",
)
.required();
const PROJECT_ID: Field = Field::new(
    "project_id",
    "Project ID",
    Code("456789"),
    "A path can pass to somebody else, the ID cannot. It is in the project’s general settings.",
)
.required();
const REFS: Field = Field::new(
    "refs",
    "Branches and tags",
    Lines("refs/heads/main"),
    "One per line, such as refs/heads/main or refs/tags/*. Whoever can push there can sign in.",
)
.required();
const EVENTS: Field = Field::new(
    "event_name",
    "Events",
    Lines("push"),
    "One per line. Strangers can start others on your default branch, such as pull_request_target and issue_comment.",
)
.required();
const PIPELINE_SOURCES: Field = Field::new(
    "pipeline_source",
    "Pipeline sources",
    Lines("push"),
    "One per line. With merge_request_event, the code may come from a fork.",
)
.required();
const ENVIRONMENT: Field = Field::new(
    "environment",
    "Environment",
    Code("production"),
    "Optional: accept only jobs of this environment.",
);
const NAMESPACE: Field = Field::new("namespace", "Namespace", Code("deploy"), "").required();
const SERVICE_ACCOUNT: Field = Field::new(
    "service_account",
    "Kubernetes service account",
    Code("conclave-config"),
    "Whoever can create pods in its namespace can sign in.",
)
.required();
const CLAIMS: Field = Field::new(
    "claims",
    "Claims",
    Block("sub = deployer"),
    "One NAME = VALUE per line. All names must match; repeat a name for alternatives. A final * is a wildcard, and a name \
     that begins with / is a JSON pointer.",
)
.required();
const CLUSTER_KEYS: Field = Field::new(
    JWKS.name,
    "JWKS",
    Json("{\"keys\": [ … ]}"),
    "Leave it empty if the issuer URL is public. Otherwise paste the output of: kubectl get --raw /openid/v1/jwks",
);
const JWKS_URI: Field =
    Field::new("jwks_uri", "JWKS URL", Code("Found by discovery"), "For an issuer without OIDC discovery.");
const JWKS: Field = Field::new("jwks", "JWKS", Json("{\"keys\": [ … ]}"), "Or paste its public keys here.");
const AUDIENCE: Field = Field::new(
    "audience",
    "Audience",
    Code("The issuer of this account"),
    "What the claim aud must contain.",
);
const SINGLE_USE: Field = Field::new(
    "single_use",
    "Single use",
    FLAG,
    "Accept each token only once. The workload then needs a new token for each sign-in.",
);

impl Platform {
    pub(super) const ALL: [Self; 4] = [Self::GitHub, Self::GitLab, Self::Kubernetes, Self::Other];

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|platform| platform.about().name == name)
    }

    pub(super) const fn about(self) -> About {
        let (name, label, icon, setup) = match self {
            Self::GitHub => (
                "github",
                "GitHub Actions",
                "github",
                "Give the job the permission `id-token: write`, and request an ID token for this audience.",
            ),
            Self::GitLab => (
                "gitlab",
                "GitLab CI",
                "branch",
                "Declare a token under `id_tokens` in the job, with this audience as `aud`.",
            ),
            Self::Kubernetes => (
                "kubernetes",
                "Kubernetes",
                "cluster",
                "Mount a projected `serviceAccountToken` volume with this audience.",
            ),
            Self::Other => ("other", "Other", "key", "Get a JWT for this audience from the issuer."),
        };
        About { name, label, icon, setup }
    }

    pub(super) const fn fields(self) -> &'static [Field] {
        match self {
            Self::GitHub => &[LABEL, REPOSITORY_ID, REFS, EVENTS, ENVIRONMENT, AUDIENCE, SINGLE_USE],
            Self::GitLab => {
                &[LABEL, GITLAB_URL, PROJECT_ID, REFS, PIPELINE_SOURCES, ENVIRONMENT, AUDIENCE, SINGLE_USE]
            }
            Self::Kubernetes => &[LABEL, CLUSTER_ISSUER, NAMESPACE, SERVICE_ACCOUNT, CLUSTER_KEYS, AUDIENCE],
            Self::Other => &[LABEL, ISSUER, CLAIMS, AUDIENCE, JWKS_URI, JWKS, SINGLE_USE],
        }
    }

    /// Those of the fields that few need.
    pub(super) const fn rare_fields(self) -> &'static [Field] {
        match self {
            Self::GitHub | Self::GitLab | Self::Kubernetes => &[AUDIENCE, SINGLE_USE],
            Self::Other => &[JWKS_URI, JWKS, SINGLE_USE],
        }
    }

    pub(super) fn initial_values(self) -> Values {
        let mut values = Values::default();
        values.set(REFS.name, "refs/heads/main");
        values.set(EVENTS.name, "push\nworkflow_dispatch\nschedule");
        values.set(PIPELINE_SOURCES.name, "push\nweb\nschedule");
        if self == Self::GitLab {
            values.set(ISSUER.name, "https://gitlab.com");
        }
        values
    }

    /// The credential of a submitted form. [`Trust::check`] has the rules about its claims.
    pub(super) fn parse(self, typed: &Values) -> Result<Trust, Rejected> {
        // Reports all empty required fields, and bad JSON.
        let given = typed.parse_changes(self.fields(), &Values::default(), Ok)?;
        let text = |field: Field| Some(typed.text(field.name).trim()).filter(|text| !text.is_empty());
        let invalid =
            |field: Field, rejection: Rejection| typed.invalid(field.name, field_error(&rejection.into()));

        let issuer = if self == Self::GitHub { GITHUB_ISSUER } else { text(ISSUER).unwrap_or_default() };
        // GitLab's own tokens never have the slash that browsers show.
        let issuer = if self == Self::GitLab { issuer.trim_end_matches('/') } else { issuer };
        let jwks: Option<&Value> = given.get(JWKS.name);
        let keys_field = if jwks.is_some() { JWKS } else { JWKS_URI };
        Ok(Trust {
            label: Label::parse(text(LABEL).unwrap_or_default()).map_err(|error| invalid(LABEL, error))?,
            issuer: WorkloadIssuer::parse(issuer).map_err(|error| invalid(ISSUER, error))?,
            claims: self.parse_claims(typed)?,
            audience: text(AUDIENCE)
                .map(Label::parse)
                .transpose()
                .map_err(|error| invalid(AUDIENCE, error))?,
            keys: parse_issuer_keys(jwks, text(JWKS_URI)).map_err(|error| invalid(keys_field, error))?,
            is_single_use: typed.text(SINGLE_USE.name) == ON,
        })
    }

    fn parse_claims(self, typed: &Values) -> Result<Claims, Rejected> {
        match self {
            Self::GitHub => parse_pipeline(typed, &REPOSITORY_ID, "ref", &EVENTS),
            Self::GitLab => parse_pipeline(typed, &PROJECT_ID, "ref_path", &PIPELINE_SOURCES),
            Self::Kubernetes => {
                let namespace = typed.text(NAMESPACE.name).trim();
                let name = typed.text(SERVICE_ACCOUNT.name).trim();
                Ok(Claims::from([(
                    "sub".to_owned(),
                    vec![format!("system:serviceaccount:{namespace}:{name}")],
                )]))
            }
            Self::Other => parse_lines(typed),
        }
    }
}

/// The fields `id` and `triggers` have the names of their claims.
fn parse_pipeline(typed: &Values, id: &Field, ref_claim: &str, triggers: &Field) -> Result<Claims, Rejected> {
    let number = typed.text(id.name).trim();
    if !is_numeric_id(number) {
        return Err(typed.invalid(id.name, "Enter the numeric ID, not the name."));
    }
    let refs = parse_names(typed, &REFS)?;
    if let Some(short) = refs.iter().find(|one| !one.starts_with("refs/")) {
        let error =
            format!("{}: Enter the full name, such as refs/heads/main or refs/tags/*.", quoted(short));
        return Err(typed.invalid(REFS.name, error));
    }

    let mut claims = Claims::from([
        (id.name.to_owned(), vec![number.to_owned()]),
        (ref_claim.to_owned(), refs),
        (triggers.name.to_owned(), parse_names(typed, triggers)?),
    ]);
    let environment = typed.text(ENVIRONMENT.name).trim();
    if !environment.is_empty() {
        claims.insert(ENVIRONMENT.name.to_owned(), vec![environment.to_owned()]);
    }
    Ok(claims)
}

/// People also separate names with commas or spaces.
fn parse_names(typed: &Values, field: &Field) -> Result<Vec<String>, Rejected> {
    let parts = typed.text(field.name).split(|c: char| c == ',' || c.is_whitespace());
    let names: Vec<String> = parts.filter(|name| !name.is_empty()).map(str::to_owned).collect();
    if names.is_empty() {
        return Err(typed.invalid(field.name, "Enter at least one name."));
    }
    Ok(names)
}

fn parse_lines(typed: &Values) -> Result<Claims, Rejected> {
    let mut claims = Claims::new();
    for line in entries(typed.text(CLAIMS.name)) {
        let Some((name, value)) = line.split_once('=') else {
            return Err(typed.invalid(CLAIMS.name, format!("{}: Write it as NAME = VALUE.", quoted(line))));
        };
        claims.entry(name.trim().to_owned()).or_default().push(value.trim().to_owned());
    }
    Ok(claims)
}

#[cfg(test)]
mod tests {
    use conclave_client::native::NewFederatedCredential;
    use serde_json::json;

    use super::*;

    #[test]
    fn each_preset_makes_the_claims_of_its_platform() {
        for (platform, form, issuer, claims) in [
            (
                Platform::GitHub,
                "repository_id=7&refs=refs/heads/main,+refs/tags/*&event_name=push&environment=production",
                GITHUB_ISSUER,
                json!({"repository_id": ["7"], "ref": ["refs/heads/main", "refs/tags/*"], "event_name": ["push"], "environment": ["production"]}),
            ),
            (
                Platform::GitLab,
                "issuer=https://gitlab.example.com/&project_id=7&refs=refs/heads/main&pipeline_source=push%0D%0Aapi",
                "https://gitlab.example.com",
                json!({"project_id": ["7"], "ref_path": ["refs/heads/main"], "pipeline_source": ["push", "api"]}),
            ),
            (
                Platform::Kubernetes,
                "issuer=https://k8s.example.com&namespace=deploy&service_account=job",
                "https://k8s.example.com",
                json!({"sub": ["system:serviceaccount:deploy:job"]}),
            ),
            (
                Platform::Other,
                "issuer=https://ci.example.com/&claims=sub+%3D+a%3D1%0D%0Asub%3Db%0D%0A/team/id+%3D+7",
                "https://ci.example.com/",
                json!({"sub": ["a=1", "b"], "/team/id": ["7"]}),
            ),
        ] {
            let trust =
                platform.parse(&Values::typed(platform.fields(), &format!("label=Deploy&{form}"))).unwrap();

            assert_eq!((trust.issuer.as_str(), json!(trust.claims)), (issuer, claims));
            assert_eq!(trust.check(), Ok(()));
        }
    }

    /// The server does not link the client library, whose presets the CLI uses.
    #[test]
    fn the_presets_agree_with_those_of_the_client_library() {
        let refs = ["refs/heads/main"];
        for (platform, id, expected) in [
            (Platform::GitHub, REPOSITORY_ID, NewFederatedCredential::github("Deploy", 7, &refs)),
            (Platform::GitLab, PROJECT_ID, NewFederatedCredential::gitlab("Deploy", 7, &refs)),
        ] {
            let mut typed = platform.initial_values();
            typed.set(LABEL.name, "Deploy");
            typed.set(id.name, "7");
            let trust = platform.parse(&typed).unwrap();

            assert_eq!((trust.issuer.as_str(), &trust.claims), (expected.issuer.as_str(), &expected.claims));
        }
    }
}
