//! `conclave app`.

use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Map, Value, json};

use super::access::{self, UsersArgs};
use super::connection::{Confirmation, Connection, Limit, get, items};
use super::federated_credentials::{self, CredentialArgs, FederatedCredentialCommand};
use super::fields::{Body, SetArgs};
use super::preview::{self, DryRun};
use super::print::{self, Columns, Listing, text};
use super::provisioning::{self, ProvisioningCommand};
use crate::terminal::note;
use crate::{BadInput, Failure, secret_input};

/// Makes the body of a new client from the name of a recipe and the URL of the product. The error is for the user.
pub type RecipeClient = fn(&str, Option<&str>) -> Result<Map<String, Value>, String>;

#[derive(Debug, Subcommand)]
pub(crate) enum AppCommand {
    /// List applications.
    #[command(alias = "ls")]
    List(Limit),
    /// Show the settings of an application.
    #[command(alias = "view")]
    Show(AppArg),
    /// List the users who may use an application, with why they may and who granted it.
    #[command(after_help = access::HELP)]
    Users {
        #[command(flatten)]
        app: AppArg,
        /// Only users without a known sign-in to this application in so many days.
        #[arg(long, value_name = "DAYS")]
        unused_days: Option<u32>,
        #[command(flatten)]
        args: UsersArgs,
    },
    /// Create an application, and print its credentials.
    #[command(after_help = CREATE_EXAMPLES)]
    Create(CreateArgs),
    /// Change an application. A list replaces the current one, and an empty value clears a field.
    #[command(alias = "edit")]
    Update {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        fields: Fields,
        #[command(flatten)]
        preview: DryRun,
    },
    /// Delete an application, and revoke its tokens.
    Delete {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        confirmation: Confirmation,
        #[command(flatten)]
        preview: DryRun,
    },
    /// Create, list or revoke client secrets. A new secret leaves the others valid.
    Secret(SecretArgs),
    /// Let workloads sign in with the token of their platform, without a stored secret.
    #[command(subcommand, alias = "federated-credential", after_help = federated_credentials::EXAMPLES)]
    FederatedCredentials(FederatedCredentialCommand),
    /// Send users and groups to an application by SCIM, and deactivate those who lose access.
    #[command(subcommand, after_help = provisioning::EXAMPLES)]
    Provisioning(ProvisioningCommand),
    /// Show the claims or SAML attributes that an application would get for a user.
    Preview {
        #[command(flatten)]
        app: AppArg,
        /// Username, email address or ID.
        #[arg(long, default_value = "me")]
        user: String,
        /// Scopes, separated by spaces.
        #[arg(long, default_value = "openid profile email")]
        scope: String,
        /// The API that the access token is for.
        #[arg(long, value_name = "URI")]
        resource: Option<String>,
        /// Sample values for the mappings from hooks, as a JSON object.
        #[arg(long, value_name = "JSON", value_parser = |text: &str| serde_json::from_str::<Value>(text))]
        hook_values: Option<Value>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct AppArg {
    /// Client ID or name.
    app: String,
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Client ID, such as `grafana`.
    id: String,
    /// Type of the application: web, browser (also mobile), device (also CLI) or machine.
    #[arg(long = "type", value_name = "TYPE", default_value = "web", hide_possible_values = true)]
    #[arg(requires_if("machine", "service_account"))]
    kind: Kind,
    /// Use the settings for a known product, such as `grafana`. An unknown name lists all recipes.
    #[arg(long, value_name = "NAME", conflicts_with = "kind")]
    recipe: Option<String>,
    /// Read the client secret from standard input, instead of generating one.
    #[arg(long)]
    secret_stdin: bool,
    #[command(flatten)]
    fields: Fields,
    #[command(flatten)]
    credential: Box<CredentialArgs>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    #[value(alias = "confidential")]
    Web,
    #[value(aliases = ["public", "mobile"])]
    Browser,
    Device,
    Machine,
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Name that users see.
    #[arg(long)]
    name: Option<String>,
    /// URL of the application, which its tile in My apps opens. A recipe derives its other URLs from this one.
    #[arg(long, value_name = "URL")]
    home_page: Option<String>,
    /// Redirect URI. Can be repeated.
    #[arg(long = "redirect-uri", value_name = "URI")]
    redirect_uris: Vec<String>,
    /// Post-logout redirect URI. Can be repeated.
    #[arg(long = "logout-uri", value_name = "URI")]
    logout_uris: Vec<String>,
    /// Service account that the application acts as with client credentials.
    #[arg(long, value_name = "NAME")]
    service_account: Option<String>,
    /// Security profile: `fapi2`. It requires `jwks` or `jwks_uri`, and revokes the application's secrets and sessions.
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    #[command(flatten)]
    set: SetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct SecretArgs {
    #[command(flatten)]
    app: AppArg,
    /// Label of the new secret.
    #[arg(long, value_name = "TEXT")]
    label: Option<String>,
    /// Lifetime of the new secret, such as `90d` [default: unlimited].
    #[arg(long, value_name = "DURATION", value_parser = crate::date::parse_duration)]
    expires_in: Option<Duration>,
    /// List the secrets instead.
    #[arg(long, conflicts_with_all = ["label", "expires_in", "revoke"])]
    list: bool,
    /// Revoke this secret instead.
    #[arg(long, value_name = "ID", conflicts_with_all = ["label", "expires_in"])]
    revoke: Option<String>,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave app create grafana --redirect-uri https://grafana.example.com/login/generic_oauth
  conclave app update grafana --set access_token_seconds=300
  conclave app users grafana --csv > grafana.csv
  conclave app preview grafana --user maya
  conclave app secret grafana --expires-in 90d > secret.txt";

const CREATE_EXAMPLES: &str = "Examples:
  conclave app create wiki --name Wiki --redirect-uri https://wiki.example.com/callback
  conclave app create grafana --recipe grafana --home-page https://grafana.example.com
  conclave app create shop --type browser --redirect-uri https://shop.example.com/callback
  conclave app create billing --type machine --service-account billing
  conclave app create pipeline --type machine --service-account pipeline --github-repository-id 456789 --branch main";

const COLUMNS: Columns = &[
    ("CLIENT ID", |app| text(app, "id")),
    ("TYPE", kind),
    ("STATUS", |app| if text(app, "enabled") == "true" { "active" } else { "disabled" }.to_owned()),
    ("NAME", |app| text(app, "name")),
];

const SECRET_COLUMNS: Columns = &[
    ("ID", |secret| text(secret, "secret_id")),
    ("CREATED", |secret| text(secret, "created_at")),
    ("EXPIRES", |secret| text(secret, "expires_at")),
    ("LABEL", |secret| text(secret, "label")),
];

pub(super) async fn run(
    api: &mut Connection,
    command: AppCommand,
    recipe_client: RecipeClient,
) -> Result<(), Failure> {
    match command {
        AppCommand::List(limit) => api.list(get(&["clients"]), limit, COLUMNS).await,
        AppCommand::Show(app) => {
            let id = app.id(api).await?;
            api.send(get(&["clients", &id])).await.and_then(|app| api.show(&app))
        }
        AppCommand::Users { app, unused_days, args } => {
            let id = app.id(api).await?;
            access::list_application_users(api, &id, unused_days, args).await
        }
        AppCommand::Create(args) => create(api, args, recipe_client).await,
        AppCommand::Update { app, fields, preview } if preview.dry_run => {
            preview_update(api, &app, fields).await
        }
        AppCommand::Update { app, fields, .. } => {
            let id = app.id(api).await?;
            let request =
                Request::new(Method::PATCH, &["clients", &id]).json(fields.finish(Body::default())?);
            api.change(request, &format!("Updated the application {id}")).await
        }
        AppCommand::Delete { app, confirmation, preview } => {
            let id = app.id(api).await?;
            let action = json!({"action": "delete_client", "client": id});
            if preview.dry_run {
                return preview::show(api, action).await;
            }
            preview::confirm(api, confirmation, action, &format!("Delete the application {id}")).await?;
            api.change(
                Request::new(Method::DELETE, &["clients", &id]),
                &format!("Deleted the application {id}"),
            )
            .await
        }
        AppCommand::Secret(args) => secret(api, args).await,
        AppCommand::FederatedCredentials(command) => Box::pin(federated_credentials::run(api, command)).await,
        AppCommand::Provisioning(command) => Box::pin(provisioning::run(api, command)).await,
        AppCommand::Preview { app, user, scope, resource, hook_values } => {
            let id = app.id(api).await?;
            if has_only_saml(&api.send(get(&["clients", &id])).await?) {
                let request = get(&["clients", &id, "saml", "preview"]).query("user", Some(user));
                return print::json(&api.send(request).await?);
            }
            let request = Request::new(Method::POST, &["clients", &id, "preview"]);
            let mut body = json!({"user": user, "scope": scope, "resource": resource});
            // An earlier release rejects a field that it does not know.
            if let (Some(members), Some(values)) = (body.as_object_mut(), hook_values) {
                members.insert("hook_values".to_owned(), values);
            }
            print::json(&api.send(request.json(body)).await?)
        }
    }
}

async fn preview_update(api: &mut Connection, app: &AppArg, fields: Fields) -> Result<(), Failure> {
    let changes = fields.finish(Body::default())?;
    let is_about_access = |name: &String| name == "access" || name == "enabled";
    if !changes.as_object().is_some_and(|fields| fields.keys().all(is_about_access)) {
        return Err(BadInput("--dry-run previews only the fields access and enabled".to_owned()).into());
    }

    let id = app.id(api).await?;
    preview::show(api, json!({"action": "update_client", "client": id, "changes": changes})).await
}

impl AppArg {
    pub(super) async fn id(&self, api: &mut Connection) -> Result<String, Failure> {
        if !api.lacks("clients", &self.app).await? {
            return Ok(self.app.clone());
        }
        let mut named = api.all(get(&["clients"])).await?;
        named.retain(|app| text(app, "name").to_lowercase() == self.app.to_lowercase());
        if named.len() > 1 {
            return Err(
                "several applications have this name: use the client ID from `conclave app list`".into()
            );
        }
        named.first().map(|app| text(app, "id")).ok_or_else(|| api.unknown("app", &self.app))
    }
}

impl Fields {
    fn finish(self, body: Body) -> Result<Value, Failure> {
        let body = body.with("name", self.name).text("service_account", self.service_account);
        Ok(body
            .text("home_page", self.home_page)
            .text("profile", self.profile)
            .list("redirect_uris", &self.redirect_uris)
            .list("logout_uris", &self.logout_uris)
            .finish(&self.set)?)
    }
}

/// The OAuth client type if that matters, and the other protocols: `confidential`, `saml` or `public,proxy`.
fn kind(app: &Value) -> String {
    let others = ["saml", "proxy", "ldap"].into_iter().filter(|name| has(app, name));
    let mut names: Vec<String> = others.map(str::to_owned).collect();
    if names.is_empty() || !text(app, "grant_types").is_empty() {
        names.insert(0, text(app, "type"));
    }
    names.join(",")
}

fn has(app: &Value, protocol: &str) -> bool {
    app.get(protocol).is_some_and(Value::is_object)
}

fn has_only_saml(app: &Value) -> bool {
    has(app, "saml") && text(app, "grant_types").is_empty()
}

impl CreateArgs {
    /// The settings that follow from the recipe or the type. The other flags override them.
    fn defaults(&self, recipe_client: RecipeClient) -> Result<Body, BadInput> {
        if let Some(recipe) = &self.recipe {
            return recipe_client(recipe, self.fields.home_page.as_deref()).map(Body::from).map_err(BadInput);
        }

        let (client_type, grants) = match self.kind {
            Kind::Web => ("confidential", None),
            Kind::Browser => ("public", None),
            Kind::Device => ("public", Some(vec!["device_code", "refresh_token"])),
            Kind::Machine => ("confidential", Some(vec!["client_credentials"])),
        };
        Ok(Body::default()
            .with("name", Some(self.id.as_str()))
            .with("type", Some(client_type))
            .with("grant_types", grants)
            .with("groups_claim", Some("groups")))
    }
}

async fn create(api: &mut Connection, args: CreateArgs, recipe_client: RecipeClient) -> Result<(), Failure> {
    let defaults = args.defaults(recipe_client)?;
    let federated = if args.credential.is_empty() { None } else { Some(vec![args.credential.build()?]) };
    let chosen = args.secret_stdin.then(|| secret_input::from_stdin("client secret")).transpose()?;
    let body = defaults
        .with("id", Some(args.id.as_str()))
        .with("federated_credentials", federated)
        .with("client_secret", chosen.as_ref().map(|secret| secret.expose().as_str()));

    let mut app = api.send(Request::new(Method::POST, &["clients"]).json(args.fields.finish(body)?)).await?;
    // The caller has this secret already, and the output may go to a log.
    if let (Some(_), Some(fields)) = (chosen, app.as_object_mut()) {
        fields.remove("client_secret");
    }
    if api.prints_json {
        return print::json(&app);
    }
    // Without an issuer, the cluster has no URL yet.
    let mut credentials = if has_only_saml(&app) && app.get("issuer").is_some() {
        let endpoints = api.send(get(&["clients", &args.id, "saml"])).await?;
        ["entity_id", "metadata_url", "sso_url"].map(|name| (name, text(&endpoints, name))).into()
    } else {
        vec![("issuer", text(&app, "issuer")), ("client_id", text(&app, "id"))]
    };
    credentials.push(("client_secret", text(&app, "client_secret")));
    if args.recipe.is_some() {
        let (url, account) = (api.remote.url().trim_end_matches('/'), api.remote.name());
        credentials
            .push(("setup_steps", format!("{url}/console/{account}/applications/{}?tab=setup", args.id)));
    }
    credentials.retain(|(_, value)| !value.is_empty());
    print::line(&format!("Created the application {}", args.id))?;
    print::pairs(&credentials)
}

async fn secret(api: &mut Connection, args: SecretArgs) -> Result<(), Failure> {
    let id = args.app.id(api).await?;
    if args.list {
        let mut listing = Listing::new(SECRET_COLUMNS, api.prints_json);
        listing.add(items(&api.send(get(&["clients", &id, "secrets"])).await?))?;
        return listing.finish();
    }
    if let Some(secret) = &args.revoke {
        let request = Request::new(Method::DELETE, &["clients", &id, "secrets", secret]);
        return api.change(request, &format!("Revoked the secret {secret}")).await;
    }
    let body = json!({"label": args.label, "expires_in": args.expires_in.map(|lifetime| lifetime.as_secs())});
    let new = api.send(Request::new(Method::POST, &["clients", &id, "secrets"]).json(body)).await?;
    if !api.prints_json {
        note("This secret is shown only once. The others stay valid until you revoke them.");
    }
    api.report(&new, &text(&new, "client_secret"))
}
