//! `conclave organization`.

mod domains;
mod invitations;
mod members;

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;

use super::connection::{Confirmation, Connection, Limit, get};
use super::fields::{Body, SetArgs};
use super::objects::Kind;
use super::print::{self, text};
use crate::Failure;

pub(super) const EXAMPLES: &str = "Examples:
  conclave organization create acme --name Acme --set attributes.plan=pro
  conclave organization invitations create acme maya@acme.example --role editor --administrator
  conclave organization members list acme
  conclave organization domains add acme acme.example
  conclave organization update acme --require aal2";

#[derive(Debug, Subcommand)]
pub(crate) enum OrganizationCommand {
    /// List organizations.
    #[command(alias = "ls")]
    List {
        /// Only those whose slug begins with this.
        #[arg(long, value_name = "TEXT")]
        prefix: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show an organization, with its domains, identity providers and SCIM clients.
    #[command(alias = "view")]
    Show(OrganizationArg),
    /// Create an organization.
    Create {
        /// Its name in URLs and tokens. It cannot change, and is never reused.
        slug: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change an organization.
    #[command(alias = "edit")]
    Update {
        #[command(flatten)]
        of: OrganizationArg,
        #[command(flatten)]
        fields: Fields,
    },
    /// Delete an organization, and end its sessions. Its users stay.
    Delete {
        #[command(flatten)]
        of: OrganizationArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// List, add and remove members, and set their roles.
    #[command(subcommand, alias = "member")]
    Members(members::MemberCommand),
    /// Invite people by email, and list or revoke invitations.
    #[command(subcommand, alias = "invitation")]
    Invitations(invitations::InvitationCommand),
    /// Add, verify and remove email domains.
    #[command(subcommand, alias = "domain")]
    Domains(domains::DomainCommand),
}

#[derive(Debug, Args)]
pub(crate) struct OrganizationArg {
    /// Slug or ID of the organization.
    organization: String,
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// Display name [default for a new organization: its slug].
    #[arg(long)]
    name: Option<String>,
    /// How strongly members must sign in: with any method, with MFA, or with a passkey.
    #[arg(long, value_name = "LEVEL", value_parser = ["aal1", "aal2", "phr"])]
    require: Option<String>,
    #[command(flatten)]
    set: SetArgs,
}

const KIND: Kind = Kind {
    command: "organization",
    noun: "organization",
    collection: "organizations",
    columns: &[
        ("SLUG", |organization| text(organization, "slug")),
        ("NAME", |organization| text(organization, "name")),
        ("ID", |organization| text(organization, "id")),
    ],
    has_pages: true,
};

pub(super) async fn run(api: &mut Connection, command: OrganizationCommand) -> Result<(), Failure> {
    match command {
        OrganizationCommand::List { prefix, limit } => {
            api.list(get(&[KIND.collection]).query("prefix", prefix), limit, KIND.columns).await
        }
        OrganizationCommand::Show(of) => show(api, &of).await,
        OrganizationCommand::Create { slug, fields } => {
            let body = Body::default().with("slug", Some(slug.clone())).with("name", Some(slug));
            KIND.create(api, fields.finish(body)?, &["id", "slug"]).await
        }
        OrganizationCommand::Update { of, fields } => {
            let current = KIND.read(api, &of.organization).await?;
            let body = Body::keeping(&current, fields.set.objects());
            KIND.update(api, &of.organization, fields.finish(body)?).await
        }
        OrganizationCommand::Delete { of, confirmation } => {
            api.confirm(confirmation, &format!("Delete the organization {}", of.organization)).await?;
            let message = format!("Deleted the organization {}", of.organization);
            api.change(of.request(Method::DELETE, &[]), &message).await
        }
        OrganizationCommand::Members(command) => members::run(api, command).await,
        OrganizationCommand::Invitations(command) => invitations::run(api, command).await,
        OrganizationCommand::Domains(command) => domains::run(api, command).await,
    }
}

impl OrganizationArg {
    /// A request for a path below the organization.
    fn request(&self, method: Method, below: &[&str]) -> Request {
        Request::new(method, &[&[KIND.collection, self.organization.as_str()], below].concat())
    }
}

impl Fields {
    fn finish(self, body: Body) -> Result<Value, Failure> {
        Ok(body.with("name", self.name).with("require", self.require).finish(&self.set)?)
    }
}

async fn show(api: &mut Connection, of: &OrganizationArg) -> Result<(), Failure> {
    let organization = KIND.read(api, &of.organization).await?;
    if api.prints_json {
        return print::json(&organization);
    }

    let with_status = |domain: &Value| format!("{} ({})", text(domain, "domain"), text(domain, "status"));
    let domains = api.names(of.request(Method::GET, &["domains"]), with_status).await?;
    let providers =
        api.names(of.request(Method::GET, &["identity-providers"]), |one| text(one, "id")).await?;
    let directories = api.names(of.request(Method::GET, &["directories"]), |one| text(one, "name")).await?;
    print::details(
        &organization,
        &[("domains", domains), ("providers", providers), ("directories", directories)],
    )
}
