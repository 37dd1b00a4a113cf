//! `conclave provider`.

use std::io;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::connection::{Connection, get};
use super::fields::{Body, SetArgs};
use super::objects::{Kind, ObjectCommand};
use super::print::{member, text};
use crate::secret::Secret;
use crate::{BadInput, Failure, secret_input};

pub(super) const EXAMPLES: &str = "Examples:
  conclave provider create google --kind google --name Google --set client_id=ID --secret-stdin
  conclave provider test google
  conclave provider sync corp --dry-run";

#[derive(Debug, Subcommand)]
pub(crate) enum ProviderCommand {
    #[command(flatten)]
    Object(ObjectCommand),
    /// Connect an identity provider or a directory.
    Create {
        /// ID of the provider, which appears in its URLs.
        id: String,
        /// Protocol or product.
        #[arg(long, value_parser = ["oidc", "google", "entra", "github", "apple", "saml", "ldap"])]
        kind: String,
        /// Name that users see.
        #[arg(long)]
        name: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change a provider.
    #[command(alias = "edit")]
    Update {
        /// ID of the provider.
        id: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Test the connection to a provider. If it fails, the exit code is 1.
    Test {
        /// ID of the provider.
        id: String,
    },
    /// Sync an LDAP provider, and wait for the report. If the sync fails or is held, the exit code is 1.
    Sync {
        /// ID of the provider.
        id: String,
        /// Only report what would change.
        #[arg(long)]
        dry_run: bool,
        /// Disable missing users and empty missing groups, however many they are.
        #[arg(long)]
        confirm: bool,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Read the secret from standard input: the client secret, LDAP's bind password, or Apple's private key.
    #[arg(long)]
    secret_stdin: bool,
    #[command(flatten)]
    set: SetArgs,
}

const KIND: Kind = Kind {
    command: "provider",
    noun: "identity provider",
    collection: "identity-providers",
    columns: &[
        ("ID", |provider| text(provider, "id")),
        ("KIND", |provider| text(provider, "kind")),
        ("NAME", |provider| text(provider, "name")),
        ("ENABLED", |provider| text(provider, "enabled")),
    ],
    has_pages: false,
};

const BIND_PASSWORD: &str = "bind_password";
const POLL: Duration = Duration::from_millis(500);

pub(super) async fn run(api: &mut Connection, command: ProviderCommand) -> Result<(), Failure> {
    match command {
        ProviderCommand::Object(command) => KIND.run(api, command).await,
        ProviderCommand::Create { id, kind, name, fields } => {
            let body =
                Body::default().with("id", Some(id)).with("kind", Some(&*kind)).with("name", Some(name));
            KIND.create(api, fields.finish(body, &kind)?, &["id", "kind"]).await
        }
        ProviderCommand::Update { id, fields } => {
            let current = KIND.read(api, &id).await?;
            let body = Body::keeping(&current, fields.set.objects());
            KIND.update(api, &id, fields.finish(body, &text(&current, "kind"))?).await
        }
        ProviderCommand::Test { id } => {
            let result = api.send(KIND.post(&id, "test")).await?;
            api.report(&result, &text(&result, "detail"))?;
            if member(&result, "ok") == true { Ok(()) } else { Err("the test has failed".into()) }
        }
        ProviderCommand::Sync { id, dry_run, confirm } => {
            sync(api, &id, json!({"dry_run": dry_run, "confirm": confirm})).await
        }
    }
}

async fn sync(api: &mut Connection, id: &str, body: Value) -> Result<(), Failure> {
    let mut report = api.send(KIND.post(id, "sync").json(body)).await?;
    while text(&report, "state") == "running" {
        sleep(POLL).await;
        report = api.send(get(&[KIND.collection, id, "sync"])).await?;
    }

    api.show(&report)?;
    match text(&report, "state").as_str() {
        "done" => Ok(()),
        "held" => Err("the sync is held: check what is missing, and repeat it with --confirm".into()),
        _ => Err("the sync has failed".into()),
    }
}

impl Fields {
    fn finish(&self, body: Body, kind: &str) -> Result<Value, Failure> {
        if self.set.fills(BIND_PASSWORD) {
            return Err(BadInput("other users can see arguments: use --secret-stdin".to_owned()).into());
        }
        if !self.secret_stdin {
            return Ok(body.finish(&self.set)?);
        }

        let (field, secret) = match kind {
            "ldap" => (BIND_PASSWORD, secret_input::from_stdin("bind password")?),
            "apple" => ("private_key", Secret::new(io::read_to_string(io::stdin())?)),
            _ => ("client_secret", secret_input::from_stdin("client secret")?),
        };
        Ok(body.with(field, Some(secret.expose().as_str())).finish(&self.set)?)
    }
}
