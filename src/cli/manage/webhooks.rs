//! `conclave webhook`.

use clap::{Args, Subcommand};
use serde_json::{Value, json};

use super::connection::Connection;
use super::fields::{Body, SetArgs};
use super::objects::{Kind, ObjectCommand, report_fields};
use super::print::{member, text};
use crate::{BadInput, Failure, secret_input};

pub(super) const EXAMPLES: &str = "Examples:
  conclave webhook create https://hr.example.com/hooks --event 'user.*'
  conclave webhook list
  conclave webhook test ID";

#[derive(Debug, Subcommand)]
pub(crate) enum WebhookCommand {
    #[command(flatten)]
    Object(ObjectCommand),
    /// Create a webhook, and print the secret that signs its deliveries.
    Create {
        /// URL of the receiver.
        #[arg(value_name = "URL")]
        receiver: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change a webhook.
    #[command(alias = "edit")]
    Update {
        /// ID of the webhook.
        id: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Send a test event. If the receiver does not accept it, the exit code is 1.
    Test {
        /// ID of the webhook.
        id: String,
    },
    /// Create a new signing secret, and print it.
    RotateSecret {
        /// ID of the webhook.
        id: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Event type to send, such as `user.*`. Can be repeated. A new webhook without any gets all events.
    #[arg(long = "event", value_name = "TYPE", value_delimiter = ',')]
    events: Vec<String>,
    /// Send this header with every delivery. Its value is read from standard input.
    #[arg(long, value_name = "NAME")]
    header: Option<String>,
    #[command(flatten)]
    set: SetArgs,
}

const KIND: Kind = Kind {
    command: "webhook",
    noun: "webhook",
    collection: "webhooks",
    columns: &[
        ("ID", |webhook| text(webhook, "id")),
        ("URL", |webhook| text(webhook, "url")),
        ("STATE", |webhook| text(webhook, "state")),
        ("EVENTS", |webhook| text(webhook, "types")),
    ],
    has_pages: false,
};

pub(super) async fn run(api: &mut Connection, command: WebhookCommand) -> Result<(), Failure> {
    match command {
        WebhookCommand::Object(command) => KIND.run(api, command).await,
        WebhookCommand::Create { receiver, fields } => {
            let body = fields.finish(Body::default().with("url", Some(receiver)))?;
            KIND.create(api, body, &["id", "secret"]).await
        }
        WebhookCommand::Update { id, fields } => KIND.update(api, &id, fields.finish(Body::default())?).await,
        WebhookCommand::Test { id } => {
            let result = api.send(KIND.post(&id, "test")).await?;
            api.report(&result, &text(&result, "answer"))?;
            if member(&result, "delivered") == true {
                Ok(())
            } else {
                Err("the event was not delivered".into())
            }
        }
        WebhookCommand::RotateSecret { id } => {
            let rotated = api.send(KIND.post(&id, "secret")).await?;
            report_fields(api, &rotated, "Rotated the secret", &["secret"])
        }
    }
}

impl Fields {
    fn finish(&self, body: Body) -> Result<Value, Failure> {
        if self.set.fills("header") {
            return Err(BadInput("other users can see arguments: use --header".to_owned()).into());
        }

        let value = self.header.as_ref().map(|_| secret_input::from_stdin("header's value")).transpose()?;
        let header = value.map(|value| json!({"name": self.header, "value": value.expose()}));
        Ok(body.list("types", &self.events).with("header", header).finish(&self.set)?)
    }
}
