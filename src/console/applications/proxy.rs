//! Forward auth: the settings of an application behind a reverse proxy, and the proxy's configuration.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::page_of;
use crate::api::forward_auth::configuration::{PRODUCTS, Product, UPSTREAM, check_path};
use crate::controls::Input::{Duration, Lines};
use crate::controls::{FLAG, Field, Values};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::proxy::{self, Proxy, SIGN_OUT};
use crate::http::problem::Problem;
use crate::page::Page;

pub(super) const ORIGINS: Field = Field::new(
    "origins",
    "Origins",
    Lines("https://wiki.example.com"),
    "The URLs at which users open the application, without a path. One per line.",
);
pub(super) const PUBLIC_PATHS: Field = Field::new(
    "public_paths",
    "Public paths",
    Lines("/health"),
    "Optional: paths that require no sign-in, each with all paths below it. One per line.",
);
pub(super) const SESSION_SECONDS: Field = Field::new(
    "session_seconds",
    "Session lifetime",
    Duration("12 hours"),
    "1 minute to 30 days. Afterwards, users who are still signed in get a new session without a prompt.",
);
pub(super) const ALLOW_PREFLIGHT: Field = Field::new(
    "allow_preflight",
    "Allow CORS preflight requests",
    FLAG,
    "For pages on other origins that call the application. Anybody can then send it OPTIONS requests, without an identity.",
);
pub(super) const SENDS_ADDRESS: Field = Field::new(
    "sends_address",
    "Check the IP address of each request",
    FLAG,
    "For access policies. The proxy must overwrite X-Forwarded-For, and be a trusted proxy of the nodes.",
);

/// The members of `proxy`.
pub(super) const FIELDS: [Field; 5] =
    [ORIGINS, PUBLIC_PATHS, SESSION_SECONDS, ALLOW_PREFLIGHT, SENDS_ADDRESS];

/// The configuration of one proxy, filled in.
#[derive(Template)]
#[template(path = "application_proxy.html", config = "pages/askama.toml")]
pub(super) struct ProxySetup {
    here: String,
    products: &'static [Product],
    selected: &'static str,
    /// Where each text goes, and the text.
    files: Vec<(&'static str, String)>,
    upstream: &'static str,
    check_url: String,
    sign_out_url: String,
}

impl HtmlSafe for ProxySetup {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    proxy: String,
}

impl ProxySetup {
    /// `None` for a client without forward auth.
    pub(super) fn of(page: &Page<'_>, rows: &View, client: &ClientId) -> Result<Option<Self>, Problem> {
        let origins = proxy::of(rows, page.account, client)?.unwrap_or_default().origins;
        let Some(origin) = origins.first() else { return Ok(None) };
        let selected: Selected = page.call.query()?;
        let [first, ..] = &PRODUCTS;
        let product = PRODUCTS.iter().find(|product| product.name == selected.proxy).unwrap_or(first);
        let base = page.issuer.endpoints.split("/oidc/").next().unwrap_or_default();
        let path = check_path(page.account, client);
        Ok(Some(Self {
            here: page_of(page.account, client),
            products: &PRODUCTS,
            selected: product.name,
            files: product.files(base, &path, origin.as_str()),
            upstream: UPSTREAM,
            check_url: format!("{base}{path}"),
            sign_out_url: format!("{origin}{SIGN_OUT}"),
        }))
    }
}

/// Adds the members of `proxy` to the values of a client's form.
pub(super) fn add_values(values: &mut Values, client: &Value) {
    let own = Values::of_json(&FIELDS, client.get("proxy").unwrap_or(&Value::Null));
    for field in FIELDS {
        values.set(field.name, own.text(field.name));
    }
}

/// Moves the fields of a form into the member `proxy` of its patch. Clearing the origins removes forward auth.
pub(super) fn nested(mut patch: Map<String, Value>) -> Map<String, Value> {
    let mut members: Map<String, Value> =
        FIELDS.iter().filter_map(|field| patch.remove_entry(field.name)).collect();
    if let Some(seconds) = members.get_mut(SESSION_SECONDS.name).filter(|seconds| seconds.is_null()) {
        *seconds = json!(Proxy::default().session.seconds());
    }
    if members.get(ORIGINS.name) == Some(&json!([])) {
        patch.insert("proxy".to_owned(), Value::Null);
    } else if !members.is_empty() {
        patch.insert("proxy".to_owned(), Value::Object(members));
    }
    patch
}

/// The patch of a new application. Its first origin becomes its home page.
pub(super) fn of_new(mut patch: Map<String, Value>) -> Map<String, Value> {
    let first = patch.get(ORIGINS.name).and_then(|origins| proxy::parse_origin(origins.get(0)?.as_str()?));
    patch.extend(first.map(|origin| ("home_page".to_owned(), json!(origin.as_str()))));
    nested(patch)
}
