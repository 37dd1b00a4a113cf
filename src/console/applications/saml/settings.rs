//! The forms with the members of `saml`. They have a URL of their own, because forward auth has a `session_seconds` too.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{Submitted, json_of};
use crate::api::Answer;
use crate::api::native::client_settings;
use crate::applications::detail::{Context, show};
use crate::applications::existing;
use crate::applications::tab::Tab;
use crate::controls::Input::{Certificate, Certificates, Choice, Code, Duration, Lines};
use crate::controls::{Controls, FLAG, Field, Values};
use crate::domain::openid::client::Client;
use crate::http::problem::Problem;
use crate::page::Page;

pub(super) const ENTITY_ID: Field = Field::new(
    "entity_id",
    "Entity ID of the application",
    Code("https://orders.example.com/saml"),
    "The issuer of its requests, and the audience of its assertions.",
);
pub(super) const ACS_URLS: Field = Field::new(
    "acs_urls",
    "ACS URLs",
    Lines("https://orders.example.com/saml/acs"),
    "Where assertions are posted, also called reply URLs. One per line, the default first. Each must match exactly.",
);
pub(super) const METADATA_URL: Field = Field::new(
    "metadata_url",
    "Metadata URL of the application",
    Code("https://orders.example.com/saml/metadata"),
    "Its entity ID, URLs and certificates are imported when you set this. The certificates are then updated daily.",
);
const CERTIFICATES: Field = Field::new(
    "certificates",
    "Signing certificates",
    Certificates,
    "Optional: the application’s certificates. With any, each signature on its requests must be valid.",
);

const CONNECTION: [Field; 6] = [
    ENTITY_ID,
    ACS_URLS,
    METADATA_URL,
    Field::new(
        "name_id",
        "NameID",
        Choice(&[
            ("persistent", "User ID (persistent)"),
            ("email", "Email address"),
            ("unspecified", "Username"),
            ("transient", "Transient"),
        ]),
        "How the application identifies users. An email address or a username can pass to someone else; the ID cannot.",
    ),
    Field::new(
        "relay_state",
        "Default RelayState",
        Code(""),
        "Optional: sent with an IdP-initiated sign-in.",
    ),
    Field::new(
        "idp_initiated",
        "Allow IdP-initiated sign-in",
        FLAG,
        "Users can start at the start URL or in My apps, without a request from the application.",
    ),
];
const SECURITY: [Field; 5] = [
    Field::new(
        "sign",
        "Sign",
        Choice(&[("both", "Response and assertion"), ("assertion", "Assertion"), ("response", "Response")]),
        "Change this only if the application rejects two signatures.",
    ),
    CERTIFICATES,
    Field::new(
        "encryption_certificate",
        "Encryption certificate",
        Certificate,
        "Optional. Default: the first signing certificate.",
    ),
    Field::new("require_signed_requests", "Require signed requests", FLAG, "Requires a signing certificate."),
    Field::new(
        "encrypt",
        "Encrypt assertions",
        FLAG,
        "With RSA-OAEP and AES-256-GCM. Requires a certificate with an RSA key.",
    ),
];
const LOGOUT: [Field; 4] = [
    Field::new(
        "session_seconds",
        "Session lifetime",
        Duration("8 hours"),
        "Sent as SessionNotOnOrAfter. Many applications ignore it and keep their own session.",
    ),
    Field::new(
        "logout_url",
        "Single logout URL of the application",
        Code(""),
        "Optional: receives a logout request when a user signs out.",
    ),
    Field::new(
        "logout_response_url",
        "Logout response URL",
        Code(""),
        "Optional. Default: the single logout URL.",
    ),
    Field::new(
        "logout_binding",
        "Logout binding",
        Choice(&[("redirect", "HTTP-Redirect"), ("post", "HTTP-POST")]),
        "",
    ),
];

/// The SAML settings of one tab.
#[derive(Template)]
#[template(path = "application_saml_form.html", config = "pages/askama.toml")]
pub(in crate::applications) struct SamlForm {
    here: String,
    /// The idempotency key.
    once: String,
    revision: u64,
    tab: Tab,
    controls: Controls,
    may_edit: bool,
}

impl HtmlSafe for SamlForm {}

#[derive(Deserialize)]
struct Hidden {
    revision: u64,
    /// The form of earlier releases names no tab, and has the fields of all.
    tab: Option<String>,
}

impl SamlForm {
    pub(in crate::applications) fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, client, revision, tab, may_edit, .. } = *context;
        let fields = fields_of(Some(tab));
        let rejected = context.rejected.filter(|rejected| fields.iter().any(|field| rejected.has(field)));
        let controls = Controls::new(&fields, &values_of(page, rows, client)?, rejected);

        Ok(Self {
            here: context.here(),
            once: context.once()?,
            revision,
            tab,
            controls: controls.disabled_unless(may_edit),
            may_edit,
        })
    }
}

/// The fields of a tab, or of all.
fn fields_of(tab: Option<Tab>) -> Vec<Field> {
    let all: [(Tab, &[Field]); 3] =
        [(Tab::Saml, &CONNECTION), (Tab::SamlSecurity, &SECURITY), (Tab::SamlLogout, &LOGOUT)];
    let selected = all.into_iter().filter(|(own, _)| tab.is_none_or(|tab| tab == *own));
    selected.flat_map(|(_, fields)| fields).copied().collect()
}

fn values_of(page: &Page<'_>, rows: &View, client: &Client) -> Result<Values, Problem> {
    Ok(Values::of_json(&fields_of(None), &json_of(page, rows, client)?))
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let hidden: Hidden = page.form()?;
    let tab = hidden.tab.as_deref().map(Tab::named);
    let fields = fields_of(tab);
    let tab = tab.unwrap_or(Tab::Saml);
    let typed = Values::typed(&fields, page.call.form_text()?);

    let rows = page.rows()?;
    let row = existing(&page.permit_at(&rows)?, page.call)?;
    let stored = values_of(page, &rows, &row.value)?;
    if hidden.revision != row.revision {
        let shown = rows.as_of(hidden.revision).ok().and_then(|then| values_of(page, &then, &row.value).ok());
        if typed.overwrites(&fields, &stored, shown.as_ref()) {
            return show(page, &rows, tab, Some(&typed.stale())).await;
        }
    }

    let patch = typed.parse_changes(&fields, &stored, |members| {
        let patch = patch_of(members);
        client_settings(&patch, &rows, page.caller).map(|_| patch)
    });
    match patch {
        Ok(patch) => Submitted { tab, fields: &fields, typed: &typed }.save(page, &rows, &row, patch).await,
        Err(rejected) => show(page, &rows, tab, Some(&rejected)).await,
    }
}

fn patch_of(mut members: Map<String, Value>) -> Value {
    // One entry may hold several certificates.
    if let Some(text) = members.get_mut(CERTIFICATES.name).filter(|text| text.is_string()) {
        *text = Value::Array(vec![text.take()]);
    }
    json!({"saml": members})
}
