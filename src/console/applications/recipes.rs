//! Creates an application from a recipe, and shows the product's configuration with its values filled in.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde_json::{Map, Value};

use super::create::controls::{NewControls, RARE};
use super::fields::{ALLOW_HTTP, HOME_PAGE, ID, NAME};
use super::first_rule::{self, ALLOW, ALLOWED_GROUPS, Rule};
use super::page_of;
use super::saml::Details;
use super::shared_groups::{self, Warning};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::client_settings;
use crate::api::recipes::{BaseUrl, Connection, Recipe, SECRET_PLACEHOLDER, Step};
use crate::app::Failure;
use crate::controls::{Field, Input, ON, Rejected, Values, field_error};
use crate::domain::Rejection;
use crate::domain::openid::client::{self, Client, ClientId, ClientType, NewClient};
use crate::domain::openid::{options, pattern};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;

const URL: Field = Field::new(
    HOME_PAGE.name,
    "Application URL",
    Input::Code("https://"),
    "Where the product runs. Its tile in My apps leads here, and its other URLs follow from it.",
)
.required();

fn fields(recipe: &Recipe) -> Vec<Field> {
    // A service that has the same URL for everyone needs one only for its tile.
    let url = if recipe.example_url.is_some() { URL } else { HOME_PAGE };
    let mut fields = vec![NAME, url, ALLOW, ALLOWED_GROUPS, ID];
    fields.extend((!recipe.is_public()).then_some(ALLOW_HTTP));
    fields
}

fn rule_of(recipe: &Recipe) -> Rule {
    if recipe.is_saml() { Rule::Required } else { Rule::Optional }
}

#[derive(Template)]
#[template(path = "recipe_form.html", config = "pages/askama.toml")]
struct RecipeForm {
    frame: Frame,
    recipe: &'static Recipe,
    controls: NewControls,
    notes: Notes,
    /// The body of the equivalent API request.
    example: String,
}

#[derive(Template)]
#[template(path = "recipe_created.html", config = "pages/askama.toml")]
struct Created<'c> {
    frame: Frame,
    client: &'c Client,
    secret: Option<&'c str>,
    warnings: Vec<Warning>,
    setup: Setup,
    back: String,
}

/// The instructions of a recipe for one client.
#[derive(Template)]
#[template(path = "recipe_setup.html", config = "pages/askama.toml")]
pub(super) struct Setup {
    recipe: &'static Recipe,
    steps: Vec<Step>,
    notes: Notes,
    /// What stands for the secret, if the client has one that is not shown.
    placeholder: Option<&'static str>,
    /// Whether the steps have the example URL, because the client's home page is missing or not safe to paste.
    lacks_url: bool,
}

impl HtmlSafe for Setup {}

#[derive(Template)]
#[template(path = "recipe_notes.html", config = "pages/askama.toml")]
struct Notes {
    recipe: &'static Recipe,
}

impl HtmlSafe for Notes {}

impl Setup {
    pub(super) fn new(
        page: &Page<'_>,
        recipe: &'static Recipe,
        client: &Client,
        secret: Option<&str>,
        saml: Option<&Details>,
    ) -> Self {
        let url = client.home_page.as_ref().and_then(|url| BaseUrl::parse(url.as_str()));
        let lacks_url = url.is_none() && recipe.example_url.is_some();
        let saml = saml.filter(|_| recipe.is_saml());
        let certificate = saml.map(|saml| saml.key.certificate.pem());
        let steps = recipe.steps(&Connection {
            url: &url.unwrap_or_else(|| recipe.example()),
            issuer: saml.map_or(&page.issuer.issuer, |saml| &saml.entity_id),
            endpoints: &page.issuer.endpoints,
            client_id: client.id.as_str(),
            client_secret: secret,
            certificate: certificate.as_deref(),
        });
        let hides_secret =
            !recipe.is_saml() && secret.is_none() && client.client_type == ClientType::Confidential;
        Self {
            recipe,
            steps,
            notes: Notes { recipe },
            placeholder: hides_secret.then_some(SECRET_PLACEHOLDER),
            lacks_url,
        }
    }
}

/// The recipe that a client names, if this release has it.
pub(super) fn of(page: &Page<'_>, rows: &View, client: &Client) -> Result<Option<&'static Recipe>, Problem> {
    let name = options::integration(rows, page.account, &client.id)?.recipe;
    Ok(name.and_then(|name| Recipe::named(name.as_str())))
}

pub(super) fn form(page: &Page<'_>, recipe: &'static Recipe, rejected: Option<&Rejected>) -> Answer {
    let allowed = rule_of(recipe).default_choice().to_owned();
    let initial = Values::from_iter([(NAME.name, recipe.label.clone()), (ALLOW.name, allowed)]);
    let mut controls = NewControls::new(page, &fields(recipe), &RARE, &initial, rejected)?;
    controls.recipe_groups = &recipe.group_names;

    let template = RecipeForm {
        frame: Frame::new(page, Section::Applications, format!("Connect {}", recipe.label))?,
        recipe,
        controls,
        notes: Notes { recipe },
        example: format!("{:#}", Value::Object(recipe.client(&recipe.example()))),
    };
    page.render(Rejected::status(rejected), &template)
}

pub(super) async fn create(page: &Page<'_>, recipe: &'static Recipe) -> Answer {
    let (request, rows) = (page.request()?, page.rows()?);
    let typed = rule_of(recipe).read_form(page, &fields(recipe))?;
    let drawn = ClientId::parse(&page.app.draw_id(&request.step(2))?.simple().to_string())?;
    let new = match new_client(page, &rows, recipe, &typed, drawn) {
        Ok(new) => new,
        Err(rejected) => return form(page, recipe, Some(&rejected)),
    };
    let id = new.id.clone();
    let (minted, done) = match page.app.create_client_with_secret(page.caller, new, None, &request).await {
        Ok(created) => created,
        Err(Failure::Rejected(Rejection::NameTaken)) => {
            let rejected = typed.invalid(ID.name, "Another application has this client ID.");
            return form(page, recipe, Some(&rejected));
        }
        Err(failure) => {
            let Some(rejected) = typed.failed(&failure) else { return Err(page.problem(failure)) };
            return form(page, recipe, Some(&rejected));
        }
    };
    if recipe.is_saml() {
        let tab = format!("{}?tab=setup", page_of(page.account, &id));
        return page.done(&tab, "The application was created. Follow these steps to connect it.", None);
    }
    let client = client::find(&done.view, page.account, &id)?.ok_or_else(bad_id)?.value;
    let secret = minted.as_ref().map(|minted| minted.secret.expose().as_str());
    let is_limited = first_rule::names_groups(&typed);
    let warnings = if is_limited { shared_groups::warnings(page, &done.view, &client)? } else { Vec::new() };
    page.show(&Created {
        frame: Frame::new(page, Section::Applications, "Application created")?,
        client: &client,
        secret,
        warnings,
        setup: Setup::new(page, recipe, &client, secret, None),
        back: page_of(page.account, &id),
    })
}

/// The recipe's client, with the typed name and ID. Without an ID, it gets `drawn`.
fn new_client(
    page: &Page<'_>,
    rows: &View,
    recipe: &Recipe,
    typed: &Values,
    drawn: ClientId,
) -> Result<NewClient, Rejected> {
    let parse = |body: Map<String, Value>| -> Result<_, Problem> {
        let settings = client_settings(&Value::Object(body), rows, page.caller)?;
        pattern::check_settings(&settings, None)?;
        Ok(settings)
    };
    let own: Vec<Field> = fields(recipe).into_iter().filter(|field| !first_rule::is_field(field)).collect();
    let (id, typed_settings) = typed.parse_changes(&own, &Values::default(), |mut patch| {
        let id = patch.remove(ID.name).as_ref().and_then(Value::as_str).map(ClientId::parse).transpose()?;
        patch.retain(|name, _| name == NAME.name || (name == HOME_PAGE.name && recipe.example_url.is_none()));
        Ok((id, parse(patch)?))
    })?;
    let url = match &recipe.example_url {
        Some(example) => {
            let rule =
                format!("Enter a URL such as `{example}`, with only letters, digits and `- . _ ~ : /`.");
            BaseUrl::parse(typed.text(URL.name)).ok_or_else(|| typed.invalid(URL.name, rule))?
        }
        None => recipe.example(),
    };
    let mut body = recipe.client(&url);
    body.remove(NAME.name);
    body.remove("type");
    body.extend(rule_of(recipe).parse(page, rows, typed)?.map(|rule| ("access".to_owned(), rule)));
    if typed.text(ALLOW_HTTP.name) == ON {
        body.insert(ALLOW_HTTP.name.to_owned(), true.into());
    } else if !url.has_tls() {
        // A loopback URL is valid for redirects, but not for logout tokens.
        body.remove("backchannel_logout_uri");
    }
    let mut settings = parse(body).map_err(|problem| typed.invalid(URL.name, field_error(&problem)))?;
    settings.extend(typed_settings);
    let client_type = if recipe.is_public() { ClientType::Public } else { ClientType::Confidential };
    Ok(NewClient { id: id.unwrap_or(drawn), client_type, settings, secret: None })
}
