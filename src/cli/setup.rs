//! `conclave setup`: prints a link to the setup page, or sets the cluster up for an organization without a browser.

use clap::Args;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Failure, PlaceArgs, operator, say, secret_input};
use crate::config::Config;
use crate::secret::Secret;

#[derive(Debug, Args)]
pub(super) struct SetupArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// Name of your organization. With it, this command does the setup itself instead of printing a link.
    #[arg(long, value_name = "NAME", requires = "username")]
    organization: Option<String>,
    /// Username of the first administrator.
    #[arg(long, value_name = "NAME", requires = "organization")]
    username: Option<String>,
    /// Name of the account in URLs, such as `fernway`.
    #[arg(long, requires = "organization")]
    slug: Option<String>,
    /// URL at which browsers and applications reach the cluster. Default: the setting `public_url`.
    #[arg(long, requires = "organization")]
    url: Option<String>,
    /// Email address of the first administrator.
    #[arg(long, requires = "organization")]
    email: Option<String>,
    /// Read the administrator's password from standard input. Without this flag, a password is generated and printed.
    #[arg(long, requires = "organization")]
    password_stdin: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Deserialize)]
struct Offer {
    url: String,
    expires_at: String,
}

#[derive(Deserialize)]
struct Completed {
    username: String,
    link: String,
}

const OFFER: &str = "/v1/cluster/setup";

pub(super) async fn run(config: &Config, args: &SetupArgs) -> Result<(), Failure> {
    if let Some(name) = &args.organization {
        return set_up(config, name, args).await;
    }
    let response = operator::send(config, "POST", OFFER, None).await?;
    if args.json {
        say(response.trim_end());
        return Ok(());
    }
    let Offer { url, expires_at } = operator::read(&response)?;
    say(&format!(
        "Open this link before {expires_at} to name your organization and create its first administrator. It works \
         once:\n\n  {url}\n"
    ));
    Ok(())
}

async fn set_up(config: &Config, name: &str, args: &SetupArgs) -> Result<(), Failure> {
    let password = secret_input::password(args.password_stdin)?;
    let offer: Offer = operator::read(&operator::send(config, "POST", OFFER, None).await?)?;
    let body = json!({
        "secret": offer.url.split_once('#').unwrap_or_default().1,
        "username": args.username,
        "email": args.email,
        "password": password.expose(),
        "organization": {"name": name, "slug": args.slug, "url": args.url},
    });
    let body = Secret::new(body.to_string());
    let response = operator::send(config, "POST", "/v1/setup", Some(body.expose())).await?;
    let generated = (!args.password_stdin).then(|| password.expose());
    if args.json {
        let mut fields: serde_json::Map<String, Value> = operator::read(&response)?;
        fields.extend(generated.map(|password| ("password".to_owned(), json!(password))));
        say(&Value::Object(fields).to_string());
        return Ok(());
    }
    let Completed { username, link } = operator::read(&response)?;
    let url = link.split("/console/").next().unwrap_or_default();
    say(&format!("{name} is set up at {url}. Tenant creation is closed.\nadministrator: {username}"));
    if let Some(password) = generated {
        say(&format!("password: {password}\nThe password is shown only this once."));
    }
    say(&format!("\nThis link signs you in to the console, once, within 5 minutes:\n\n  {link}\n"));
    Ok(())
}
