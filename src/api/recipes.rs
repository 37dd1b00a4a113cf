//! Recipes: the client settings and the configuration that connect a known product. Each is a file in `recipes/`, from which
//! both the console's pages and those in `docs/connect/recipes/` are made.
//!
//! Texts in `client` and `steps` may contain the placeholders `@URL@`, `@ISSUER@`, `@ENDPOINTS@`, `@CLIENT_ID@` and
//! `@CLIENT_SECRET@`. For SAML, `@ISSUER@` is the identity provider's entity ID, and `@CERTIFICATE@` its certificate as PEM. Other
//! texts mark code with backticks.

use std::sync::LazyLock;

use serde::Deserialize;
use serde_json::{Map, Value, json};

macro_rules! sources {
    ($($name:literal),* $(,)?) => { &[$(($name, include_str!(concat!("recipes/", $name, ".toml")))),*] };
}

/// The name and the file of each recipe. Clients store the name, so it must not change.
const SOURCES: &[(&str, &str)] = sources![
    "argo-cd",
    "aspnet-core",
    "atlassian",
    "authjs",
    "aws",
    "django",
    "express",
    "flask",
    "forgejo",
    "gitea",
    "gitlab",
    "gitlab-saml",
    "go",
    "google-workspace",
    "grafana",
    "harbor",
    "immich",
    "jupyterhub",
    "kubernetes",
    "minio",
    "nextcloud",
    "oauth2-proxy",
    "oidc-client-ts",
    "openbao",
    "outline",
    "proxmox",
    "salesforce",
    "slack",
    "spring-boot",
    "synapse",
    "vault",
];

/// A test makes sure that every file parses.
static ALL: LazyLock<Vec<Recipe>> =
    LazyLock::new(|| SOURCES.iter().filter_map(|(name, text)| Recipe::parse(name, text).ok()).collect());

/// How to connect one product.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recipe {
    /// Its name in URLs, and in the member `recipe` of a client.
    #[serde(skip)]
    pub name: &'static str,
    pub label: String,
    pub category: Category,
    /// `None` for a service that has the same URL for everyone.
    pub example_url: Option<String>,
    /// The version with which `tests/run recipes` has passed, and what it checks. Without it, the recipe is untested.
    pub tested: Option<String>,
    /// The documentation or source code with which an untested recipe was compared.
    pub compared: Option<String>,
    /// What groups mean to the product with this configuration.
    pub groups: Option<String>,
    /// The groups that this configuration names.
    #[serde(default)]
    pub group_names: Vec<String>,
    pub notes: Vec<String>,
    /// The members of a `createClient` request that differ between products.
    client: Map<String, Value>,
    steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Category {
    Development,
    Infrastructure,
    Collaboration,
    Frameworks,
    /// All products that are connected by SAML instead of OIDC.
    Saml,
}

/// An instruction, with the code or the values to paste, if any.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub text: String,
    /// The language of the code block in Markdown.
    #[serde(default)]
    pub language: String,
    #[serde(default)]
    pub code: String,
    /// The label and the value of each field in the product's form.
    #[serde(default)]
    pub values: Vec<(String, String)>,
}

/// The values of the placeholders.
pub struct Connection<'c> {
    pub url: &'c BaseUrl,
    pub issuer: &'c str,
    /// The beginning of the URLs of the issuer's endpoints.
    pub endpoints: &'c str,
    pub client_id: &'c str,
    /// `None` leaves [`SECRET_PLACEHOLDER`] in its place.
    pub client_secret: Option<&'c str>,
    /// The certificate of a SAML application, as PEM. `None` leaves [`CERTIFICATE_PLACEHOLDER`] in its place.
    pub certificate: Option<&'c str>,
}

/// Stands for a secret that is not known.
pub const SECRET_PLACEHOLDER: &str = "YOUR_CLIENT_SECRET";
pub const CERTIFICATE_PLACEHOLDER: &str = "YOUR_CERTIFICATE";

/// The URL of an application without a trailing slash. It has no character that ends a string or starts a substitution in a
/// shell, in a configuration file or in source code.
#[derive(Debug, PartialEq, Eq)]
pub struct BaseUrl(String);

impl BaseUrl {
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim().trim_end_matches('/');
        let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"))?;
        (!rest.starts_with(['/', ':']) && rest.chars().all(is_inert)).then(|| Self(text.to_owned()))
    }

    pub fn has_tls(&self) -> bool {
        self.0.starts_with("https://")
    }
}

fn is_inert(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-._~:/[]".contains(character)
}

impl Category {
    pub const ALL: [Self; 5] =
        [Self::Development, Self::Infrastructure, Self::Collaboration, Self::Frameworks, Self::Saml];

    pub const fn label(self) -> &'static str {
        match self {
            Self::Development => "Development",
            Self::Infrastructure => "Infrastructure",
            Self::Collaboration => "Collaboration",
            Self::Frameworks => "Frameworks",
            Self::Saml => "SAML",
        }
    }

    pub fn recipes(self) -> Vec<&'static Recipe> {
        Recipe::all().iter().filter(|recipe| recipe.category == self).collect()
    }
}

impl Recipe {
    fn parse(name: &'static str, text: &str) -> Result<Self, toml::de::Error> {
        Ok(Self { name, ..toml::from_str::<Self>(text)? })
    }

    pub fn all() -> &'static [Self] {
        &ALL
    }

    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().iter().find(|recipe| recipe.name == name)
    }

    pub fn example(&self) -> BaseUrl {
        BaseUrl(self.example_url.clone().unwrap_or_default())
    }

    pub fn is_saml(&self) -> bool {
        self.category == Category::Saml
    }

    /// Whether its client has no secret.
    pub fn is_public(&self) -> bool {
        self.is_saml() || self.client.get("type").is_some_and(|kind| kind == "public")
    }

    /// Whether the recipe was tested, and how.
    pub fn status(&self) -> String {
        match (&self.tested, &self.compared) {
            (Some(how), _) => format!("Tested with {how}."),
            (None, Some(source)) => {
                format!("Untested: this recipe was not run, only compared with {source}.")
            }
            (None, None) => "Untested: this recipe was neither run nor compared with a source.".to_owned(),
        }
    }

    /// The body of the `createClient` request for the product at this URL.
    pub fn client(&self, BaseUrl(url): &BaseUrl) -> Map<String, Value> {
        let mut common = vec![("name", json!(self.label)), ("recipe", json!(self.name))];
        common.extend(self.example_url.is_some().then(|| ("home_page", json!(url))));
        if self.is_saml() {
            common.extend([("type", json!("public")), ("access", json!({"users": ["me"]}))]);
        } else {
            common.push(("groups_claim", json!("groups")));
        }
        let mut body: Map<String, Value> =
            common.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        body.extend(self.client.iter().map(|(name, value)| (name.clone(), with_url(value, url))));
        body
    }

    /// The steps with their placeholders filled in.
    pub fn steps(&self, connection: &Connection<'_>) -> Vec<Step> {
        let values = [
            ("@URL@", connection.url.0.as_str()),
            ("@ISSUER@", connection.issuer),
            ("@ENDPOINTS@", connection.endpoints),
            ("@CLIENT_ID@", connection.client_id),
            ("@CLIENT_SECRET@", connection.client_secret.unwrap_or(SECRET_PLACEHOLDER)),
        ];
        // Valid values are inert already. This keeps the code safe to paste whatever their rules become.
        let values =
            values.map(|(placeholder, value)| (placeholder, value.replace(|c: char| !is_inert(c), "_")));
        let certificate = connection.certificate.unwrap_or(CERTIFICATE_PLACEHOLDER).trim_end();
        let fill = |code: &str| {
            let code = code.trim_end().replace("@CERTIFICATE@", certificate);
            values.iter().fold(code, |code, (placeholder, value)| code.replace(*placeholder, value))
        };
        let filled = |step: &Step| Step {
            code: fill(&step.code),
            values: step.values.iter().map(|(label, value)| (label.clone(), fill(value))).collect(),
            ..step.clone()
        };
        self.steps.iter().map(filled).collect()
    }
}

/// The body of the `createClient` request for a recipe's name and the URL of the product, or what is wrong with these.
pub fn client_of(name: &str, url: Option<&str>) -> Result<Map<String, Value>, String> {
    let names = || Recipe::all().iter().map(|recipe| recipe.name).collect::<Vec<_>>().join(", ");
    let recipe =
        Recipe::named(name).ok_or_else(|| format!("there is no such recipe: choose one of {}", names()))?;
    let url = match (&recipe.example_url, url) {
        (Some(example), url) => url.and_then(BaseUrl::parse).ok_or_else(|| {
            format!("this recipe requires the URL of {}, such as --home-page {example}", recipe.label)
        })?,
        (None, Some(_)) => {
            return Err(format!("{} has the same URL for everyone: omit --home-page", recipe.label));
        }
        (None, None) => recipe.example(),
    };

    let mut body = recipe.client(&url);
    if !url.has_tls() {
        // A loopback URL is valid for redirects, but not for logout tokens.
        body.remove("backchannel_logout_uri");
    }
    Ok(body)
}

fn with_url(value: &Value, url: &str) -> Value {
    match value {
        Value::String(text) => Value::String(text.replace("@URL@", url)),
        Value::Array(items) => items.iter().map(|item| with_url(item, url)).collect(),
        Value::Object(members) => {
            members.iter().map(|(name, one)| (name.clone(), with_url(one, url))).collect()
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_listed_and_parses() {
        for (name, text) in SOURCES {
            let recipe = Recipe::parse(name, text).unwrap();
            assert!(recipe.example_url.iter().all(|url| BaseUrl::parse(url) == Some(recipe.example())));
            assert_eq!(recipe.is_saml(), recipe.client.contains_key("saml"), "{name}");
            let groups = recipe.groups.unwrap_or_default();
            assert!(recipe.group_names.iter().all(|group| groups.contains(&format!("`{group}`"))), "{name}");
        }
        let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/recipes")).unwrap();
        assert_eq!(files.count(), Recipe::all().len());
    }

    #[test]
    fn a_base_url_has_only_inert_characters() {
        assert_eq!(
            BaseUrl::parse(" https://a.test:8/git/ "),
            Some(BaseUrl("https://a.test:8/git".to_owned()))
        );
        for text in ["", "a.test", "https://", "https:///a", "ftp://a.test", "https://ä.test"] {
            assert_eq!(BaseUrl::parse(text), None, "{text}");
        }
        for character in "'\"`$\\ \n;&|#?@%{}()<>*!,".chars() {
            assert_eq!(BaseUrl::parse(&format!("https://a.test/a{character}b")), None, "{character}");
        }
    }
}
