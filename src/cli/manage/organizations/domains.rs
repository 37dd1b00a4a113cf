//! `conclave organization domains`.

use clap::{Args, Subcommand};
use hyper::Method;
use serde_json::json;

use super::OrganizationArg;
use crate::Failure;
use crate::manage::connection::{Confirmation, Connection};
use crate::manage::objects::{list_all, report_fields};
use crate::manage::print::{self, Columns, member, text};

#[derive(Debug, Subcommand)]
pub(crate) enum DomainCommand {
    /// List the domains, with their TXT records.
    #[command(alias = "ls")]
    List(OrganizationArg),
    /// Add a domain, and print the TXT record to publish.
    Add(DomainArgs),
    /// Verify a domain by its TXT record.
    Verify {
        #[command(flatten)]
        args: DomainArgs,
        /// Verify it without a record. Requires the permission `*`.
        #[arg(long)]
        skip_dns: bool,
    },
    /// Remove a domain. SSO and SCIM no longer accept addresses there.
    Remove {
        #[command(flatten)]
        args: DomainArgs,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct DomainArgs {
    #[command(flatten)]
    of: OrganizationArg,
    /// The part of an email address after the @.
    domain: String,
}

const COLUMNS: Columns = &[
    ("DOMAIN", |domain| text(domain, "domain")),
    ("STATUS", |domain| text(domain, "status")),
    ("TXT NAME", |domain| text(member(domain, "txt_record"), "name")),
    ("TXT VALUE", |domain| text(member(domain, "txt_record"), "value")),
];

pub(super) async fn run(api: &mut Connection, command: DomainCommand) -> Result<(), Failure> {
    match command {
        DomainCommand::List(of) => list_all(api, of.request(Method::GET, &["domains"]), COLUMNS).await,
        DomainCommand::Add(DomainArgs { of, domain }) => {
            let added =
                api.send(of.request(Method::POST, &["domains"]).json(json!({"domain": domain}))).await?;
            if api.prints_json {
                return print::json(&added);
            }
            let message = format!("Added {domain}. Publish this TXT record, then verify the domain");
            report_fields(api, member(&added, "txt_record"), &message, &["name", "value"])
        }
        DomainCommand::Verify { args: DomainArgs { of, domain }, skip_dns } => {
            let request = of.request(Method::POST, &["domains", &domain, "verify"]);
            api.change(request.json(json!({"skip_dns": skip_dns})), &format!("Verified {domain}")).await
        }
        DomainCommand::Remove { args: DomainArgs { of, domain }, confirmation } => {
            api.confirm(confirmation, &format!("Remove {domain} from {}", of.organization)).await?;
            let message = format!("Removed {domain} from {}", of.organization);
            api.change(of.request(Method::DELETE, &["domains", &domain]), &message).await
        }
    }
}
