//! The subcommands that identity providers, SCIM clients, webhooks and service accounts have in common.

use clap::Subcommand;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;

use super::connection::{Confirmation, Connection, Limit, get, items};
use super::print::{self, Columns, Listing, text};
use crate::Failure;
use crate::terminal::note;

/// A collection of the API.
pub(super) struct Kind {
    /// Its command, such as `scim`.
    pub(super) command: &'static str,
    pub(super) noun: &'static str,
    pub(super) collection: &'static str,
    pub(super) columns: Columns,
    /// The others reject the parameters of pagination.
    pub(super) has_pages: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ObjectCommand {
    /// List them.
    #[command(alias = "ls")]
    List,
    /// Show one of them.
    #[command(alias = "view")]
    Show {
        /// The first column of `list`.
        name: String,
    },
    /// Delete one of them.
    Delete {
        /// The first column of `list`.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

impl Kind {
    pub(super) async fn run(&self, api: &mut Connection, command: ObjectCommand) -> Result<(), Failure> {
        match command {
            ObjectCommand::List if self.has_pages => {
                api.list(get(&[self.collection]), Limit::default(), self.columns).await
            }
            ObjectCommand::List => list_all(api, get(&[self.collection]), self.columns).await,
            ObjectCommand::Show { name } => {
                let found = self.read(api, &name).await?;
                api.show(&found)
            }
            ObjectCommand::Delete { name, confirmation } => {
                api.confirm(confirmation, &format!("Delete the {} {name}", self.noun)).await?;
                let request = Request::new(Method::DELETE, &[self.collection, name.as_str()]);
                api.change(request, &format!("Deleted the {} {name}", self.noun)).await
            }
        }
    }

    pub(super) async fn read(&self, api: &mut Connection, name: &str) -> Result<Value, Failure> {
        let found = api.find(get(&[self.collection, name])).await?;
        found.ok_or_else(|| api.unknown(self.command, name))
    }

    /// Prints these fields of the response.
    pub(super) async fn create(
        &self,
        api: &mut Connection,
        body: Value,
        fields: &[&str],
    ) -> Result<(), Failure> {
        let created = api.send(Request::new(Method::POST, &[self.collection]).json(body)).await?;
        report_fields(api, &created, &format!("Created the {}", self.noun), fields)
    }

    pub(super) async fn update(&self, api: &mut Connection, name: &str, body: Value) -> Result<(), Failure> {
        let request = Request::new(Method::PATCH, &[self.collection, name]).json(body);
        api.change(request, &format!("Updated the {} {name}", self.noun)).await
    }

    /// A request such as `POST webhooks/ID/test`.
    pub(super) fn post(&self, name: &str, action: &str) -> Request {
        Request::new(Method::POST, &[self.collection, name, action])
    }
}

/// Prints a list that has no pages.
pub(super) async fn list_all(
    api: &mut Connection,
    request: Request,
    columns: Columns,
) -> Result<(), Failure> {
    let page = api.send(request).await?;
    let mut listing = Listing::new(columns, api.prints_json);
    listing.add(items(&page))?;
    listing.finish()
}

pub(super) fn report_fields(
    api: &Connection,
    response: &Value,
    message: &str,
    fields: &[&str],
) -> Result<(), Failure> {
    if api.prints_json {
        return print::json(response);
    }

    print::line(message)?;
    print::pairs(&fields.iter().map(|field| (*field, text(response, field))).collect::<Vec<_>>())?;
    if fields.iter().any(|field| matches!(*field, "api_key" | "secret")) {
        note("The secret is shown only once.");
    }
    Ok(())
}
